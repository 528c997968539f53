//! The output of `spinglass recv --queue`.

use std::io::{self, Write as _};

use anyhow::Result;
use serde_json::json;
use spinglass_agent::json::MessageJson;

use crate::output::{Format, unwritten};
use crate::socket::delivery::Form;
use crate::socket::protocol::Hex;
use crate::socket::requests::{JobInfo, Outcome};

/// Prints a message received through a queue group, and returns the outcome that marks it as done.
pub(crate) fn print_job(job: JobInfo, form: Form, format: Format) -> Result<Outcome> {
    let payload = job.payload.bytes()?;
    if format == Format::Json {
        let metadata = json!({
            "event": "message", "topic": job.topic, "from": job.sender, "id": job.id.to_string(),
            "again": job.again, "bytes": payload.len(), "headers": job.headers,
        });
        let line = json!(MessageJson::for_command(metadata, &payload));
        format.print(&line, |_| String::new())?;
    } else {
        let mut out = io::stdout().lock();
        form.write(&payload, &mut out).and_then(|()| out.flush()).map_err(unwritten)?;
    }
    Ok(Outcome::Reply(Hex::of(&[])))
}
