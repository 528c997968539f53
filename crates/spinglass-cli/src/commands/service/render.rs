//! `spinglass service render`: writes a file from a template whenever services or keys change.

mod filters;
mod sources;
mod template;
mod template_file;

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use serde::Serialize;
use spinglass_agent::child::{Child, Cleanup, shell};
use spinglass_agent::services::Span;
use spinglass_crypto::read_text;
use tokio::time::{Instant, sleep};

use self::sources::Sources;
use self::template_file::TemplateFile;
use super::proxy::Problems;
use crate::files;
use crate::output::{Format, Verdict, write};
use crate::socket::client::Client;

/// The time between two polls of the services.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum time between two rewrites of the output file, so that a proxy has time to reload it.
const WRITE_INTERVAL: Duration = Duration::from_secs(2);
/// The upper limit of the exponential backoff between retries of a failed `--then` command.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
const NEW_FILE_MODE: u32 = 0o666;

/// Command-line options of `spinglass service render`, which writes a file from a template.
#[derive(Debug, Args)]
#[command(after_help = "\
A template for nginx:

  upstream web {
  {% for it in service(\"web\") %}
      server {{ it.address }} weight={{ it.weight }};
  {% else %}
      server 127.0.0.1:9 down;
  {% endfor %}
  }

service(\"web\") has the instances that clients here should use, each with address, host, port,
weight, tags, agent and zone; service(\"web\", all=true) also others, with state. services() has all
names, key(\"app/mode\") a value of the store, and keys(\"app/\") all with this prefix, by key. The
language is Jinja; lines that contain only {% %} are removed. The file is replaced atomically (a
mounted one in place), at most every 2 s, and only if its content changes; then the command runs,
until it succeeds.")]
pub(crate) struct Render {
    /// The template file, in Jinja syntax
    template: PathBuf,
    /// The file to write; - is standard output, once
    file: PathBuf,
    /// A shell command to run after each change, such as 'nginx -s reload'
    #[arg(long, value_name = "COMMAND")]
    then: Option<String>,
    /// The timeout of the --then command
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = Span::parse)]
    then_timeout: Span,
    /// Write the file once and exit
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    client: Client,
}

/// The output of `render --once`, in JSON.
#[derive(Debug, Serialize)]
struct Written {
    file: String,
    changed: bool,
}

/// Runs `service render`: writes a file from a template, once or whenever the services or keys that
/// it uses change.
///
/// # Errors
/// The template is invalid; or, with `--once`, anything fails, the command included.
pub(super) async fn render(options: &Render, format: Format) -> Result<Verdict> {
    let Render { template, file, once, client, .. } = options;
    let shown = template.display();
    let source = read_text(template).with_context(|| format!("cannot read {shown}"))?;
    template::check(&source).with_context(|| shown.to_string())?;
    let is_printed = file == Path::new("-");
    let mut sources = Sources::new(client, !is_printed && file.exists());
    if !once && !is_printed {
        return options.follow(source, sources, format).await;
    }
    let text = sources.render(&source).await.with_context(|| shown.to_string())?;
    if is_printed {
        write(text.as_bytes())?;
        return Ok(Verdict::Good);
    }
    let changed = options.replace(&text, format)?;
    options.reload(changed).await?;
    format.print(&Written { file: file.display().to_string(), changed }, |_| String::new())?;
    Ok(Verdict::Good)
}

impl Render {
    async fn follow(
        &self,
        source: String,
        mut sources: Sources<'_>,
        format: Format,
    ) -> Result<Verdict> {
        let (mut problems, file) = (Problems::default(), self.file.display());
        let (mut failure, mut pause, mut retry_at) = (None, WRITE_INTERVAL, Instant::now());
        let mut template = TemplateFile::new(&self.template, source);
        loop {
            let invalid = template.refresh().err().map(|error| format!("{error:#}"));
            let text = sources.render(template.source()).await;
            let written = text.and_then(|it| self.replace(&it, format));
            let changed = matches!(written, Ok(true));
            if changed || Instant::now() >= retry_at {
                let is_due = changed || failure.is_some();
                failure = self.reload(is_due).await.err().map(|error| format!("{error:#}"));
                retry_at = Instant::now() + pause;
                pause =
                    if failure.is_some() { RETRY_PAUSE_MAX.min(pause * 2) } else { WRITE_INTERVAL };
            }
            let unwritten = written.err().map(|error| format!("{file} stays as it is: {error:#}"));
            let all = [invalid, unwritten, sources.store_problem(), failure.clone()];
            problems.set(all.into_iter().flatten().collect(), &self.client).await;
            sleep(if changed { WRITE_INTERVAL } else { POLL_INTERVAL }).await;
        }
    }

    /// Returns the path of an empty marker file that exists until the `--then` command has
    /// succeeded, so that a later run retries the command.
    fn reload_marker(&self) -> PathBuf {
        let name = self.file.file_name().unwrap_or_default().to_string_lossy();
        self.file.with_file_name(format!(".{name}.reload"))
    }

    /// Replaces the output file with `text` if the content differs, and returns whether it did.
    fn replace(&self, text: &str, format: Format) -> Result<bool> {
        let context = || format!("cannot write {}", self.file.display());
        // Reading a pipe would block.
        ensure!(
            fs::metadata(&self.file).map_or(true, |found| found.is_file()),
            "{}: it is not a regular file; use - to print",
            context()
        );
        match fs::read(&self.file) {
            Ok(old) if old == text.as_bytes() => return Ok(false),
            Err(error) if error.kind() != ErrorKind::NotFound => {
                return Err(error).with_context(context);
            }
            _ => (),
        }
        let marker = self.reload_marker();
        // The folder of a mounted file may accept no marker. Only this run then retries.
        let marks = self.then.is_some() && fs::File::create_new(&marker).is_ok();
        let replaced = files::replace(&self.file, text.as_bytes(), NEW_FILE_MODE);
        if marks && replaced.is_err() {
            let _ = fs::remove_file(marker);
        }
        replaced.with_context(context)?;
        format.say(&format!("{} is new", self.file.display()));
        Ok(true)
    }

    /// Runs the `--then` shell command if it `is_due` in this run, or has not succeeded since an
    /// earlier run changed the output file.
    async fn reload(&self, is_due: bool) -> Result<()> {
        let (marker, limit) = (self.reload_marker(), self.then_timeout);
        let is_marked = marker.exists();
        let Some(command) = self.then.as_ref().filter(|_| is_due || is_marked) else {
            return Ok(());
        };
        // A daemon that the command starts must not depend on a pipe to this process.
        let shell = shell(&format!("exec >/dev/null; {command}"));
        let child = Child::spawn(shell, Cleanup::OnFailure).context("cannot run sh")?;
        let status = child.finish(&[], limit.0, 0).await?.status;
        let status =
            status.with_context(|| format!("the command timed out ({limit}): {command}"))?;
        ensure!(status.success(), "the command failed ({status}): {command}");
        if is_marked {
            let context = || format!("cannot remove {}", marker.display());
            fs::remove_file(&marker).with_context(context)?;
        }
        Ok(())
    }
}
