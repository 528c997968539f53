//! Logs to standard error. Commands show warnings, each as one of their own lines; an agent logs in
//! its configured format and level.

use std::fmt;
use std::sync::OnceLock;

use clap::{Args, ValueEnum};
use spinglass_agent::escape::plain;
use tracing::level_filters::LevelFilter;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::{Format, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields, Layer};
use tracing_subscriber::layer::{Layer as _, SubscriberExt as _};
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Registry, reload};

use crate::help::heading;

/// The log target prefix to enable, which covers the library, the listeners, the relay and the
/// agent.
const SOURCE: &str = "spinglass";
/// The module excluded from logging, since CLI commands report its errors themselves.
const REPORTED_BY_COMMANDS: &str = "spinglass_node::start";

/// The format of log lines.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum LogFormat {
    /// Time, level, source and text
    Text,
    /// One JSON object per line
    Json,
}

/// The log's level.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum LogLevel {
    /// Failures
    Error,
    /// Also warnings
    Warn,
    /// Also changes of members, certificates and settings
    Info,
    /// Also errors of HTTP, SQL and DNS clients
    Debug,
    /// Everything
    Trace,
}

impl LogLevel {
    const fn filter(self) -> LevelFilter {
        match self {
            Self::Error => LevelFilter::ERROR,
            Self::Warn => LevelFilter::WARN,
            Self::Info => LevelFilter::INFO,
            Self::Debug => LevelFilter::DEBUG,
            Self::Trace => LevelFilter::TRACE,
        }
    }
}

/// The logging options of long-running commands.
#[derive(Debug, Clone, Args)]
pub(crate) struct Logging {
    /// The format of the log, on standard error
    #[arg(long, value_name = "FORMAT", default_value = "text", ignore_case = true)]
    #[arg(help_heading = heading::OBSERVABILITY)]
    log_format: LogFormat,
    /// The least severe level that is logged
    #[arg(long, value_name = "LEVEL", default_value = "info", ignore_case = true)]
    #[arg(help_heading = heading::OBSERVABILITY)]
    log_level: LogLevel,
}

/// The handle through which a settings reload changes the log level of a running agent.
static LEVEL: OnceLock<reload::Handle<Targets, Registry>> = OnceLock::new();

/// Installs a logger that prints warnings and errors to standard error, unless one is already
/// installed.
pub(crate) fn show_warnings() {
    let layer =
        Layer::new().with_writer(std::io::stderr).with_ansi(false).event_format(Plain(Line));
    let shown = layer.with_filter(from(LevelFilter::WARN));
    // This fails if the log has started.
    let _ = tracing_subscriber::registry().with(shown).try_init();
}

impl Logging {
    /// Installs the global logger, which writes to standard error in the configured format and
    /// level.
    pub(crate) fn start(&self) {
        let (filter, handle) = reload::Layer::new(from(self.log_level.filter()));
        let layer = Layer::new().with_writer(std::io::stderr).with_ansi(false);
        let layer = match self.log_format {
            LogFormat::Text => layer.event_format(Plain(Format::default().compact())).boxed(),
            LogFormat::Json => layer.json().flatten_event(true).boxed(),
        };
        if tracing_subscriber::registry().with(layer.with_filter(filter)).try_init().is_ok() {
            let _ = LEVEL.set(handle);
        }
    }

    /// Changes the log level of the running process.
    pub(crate) fn apply_level(&self) {
        if let Some(handle) = LEVEL.get() {
            // This fails only if the log has ended, which is when the process ends.
            let _ = handle.reload(from(self.log_level.filter()));
        }
    }
}

fn from(level: LevelFilter) -> Targets {
    Targets::new().with_target(SOURCE, level).with_target(REPORTED_BY_COMMANDS, LevelFilter::OFF)
}

/// Wraps a log formatter and escapes control characters, since events may contain untrusted text
/// from other members. Each event stays on one line.
#[derive(Debug)]
struct Plain<F>(F);

impl<S, N, F> FormatEvent<S, N> for Plain<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;
        writeln!(writer, "{}", plain(line.trim_end()))
    }
}

/// Formats an event like a command's own error: `spinglass: MESSAGE FIELDS`.
#[derive(Debug)]
struct Line;

impl<S, N> FormatEvent<S, N> for Line
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let level = *event.metadata().level();
        write!(writer, "spinglass: {}", if level == Level::ERROR { "error: " } else { "" })?;
        context.field_format().format_fields(writer.by_ref(), event)?;
        writeln!(writer)
    }
}
