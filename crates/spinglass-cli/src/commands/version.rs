//! `spinglass version`.

use anyhow::Result;
use serde_json::json;

use crate::output::{Format, Verdict};

pub(crate) fn run(format: Format) -> Result<Verdict> {
    let version = env!("CARGO_PKG_VERSION");
    format.print(&json!({ "version": version }), |_| format!("spinglass {version}\n"))?;
    Ok(Verdict::Good)
}
