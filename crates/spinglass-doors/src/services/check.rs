//! Checks whether a service works.

use std::fmt;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::process::{ExitStatus, Stdio};
use std::str::FromStr;
use std::time::Duration;

use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::body::Bytes;
use hyper::header::{HOST, USER_AGENT};
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use rustix::process::{Pid, Signal, kill_process_group};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spinglass::Health;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::declared::Span;

/// The usual time between two checks: of a port, and by a program, which costs more.
const EVERY: Duration = Duration::from_secs(1);
const RUN_EVERY: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(1);
const RUN_TIMEOUT: Duration = Duration::from_secs(5);
/// Checks in a row that must differ from the state for it to change.
const FALL: u8 = 2;
const RISE: u8 = 2;
/// The most bytes that are read of a program's output.
const OUTPUT_BYTES_MAX: u64 = 4096;
/// Exit code of a program that found something wrong with a service that works.
const WARNS: i32 = 1;

/// A check, and how often it runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The thing that it looks at.
    pub kind: Kind,
    /// The time between two looks.
    pub every: Option<Span>,
    /// The time limit of one.
    pub timeout: Option<Span>,
    /// Looks that must fail before the service counts as failing.
    pub fall: Option<u8>,
    /// Looks that must succeed before it passes again.
    pub rise: Option<u8>,
}

/// A kind of check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    /// An HTTP path at the service's port, or a whole address: any status from 200 to 299 passes.
    Http(String),
    /// The port accepts connections.
    Tcp,
    /// A shell command: exit code 0 passes, 1 warns, others fail.
    Run(String),
    /// The service itself reports, at least so often.
    Ttl(Span),
    /// A systemd unit is active.
    Systemd(String),
    /// A Docker container runs, and is healthy if it has a check of its own.
    Docker(String),
    /// Nothing: it passes for as long as its agent lives.
    None,
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Http(path) => write!(formatter, "http:{path}"),
            Self::Tcp => formatter.write_str("tcp"),
            Self::Run(command) => write!(formatter, "run:{command}"),
            Self::Ttl(ttl) => write!(formatter, "ttl:{ttl}"),
            Self::Systemd(unit) => write!(formatter, "systemd:{unit}"),
            Self::Docker(name) => write!(formatter, "docker:{name}"),
            Self::None => formatter.write_str("none"),
        }
    }
}

impl fmt::Display for Check {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.kind.fmt(formatter)
    }
}

/// Reads the short form, such as `http:/healthz`.
impl FromStr for Check {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (kind, rest) = text.split_once(':').unwrap_or((text, ""));
        let kind = match (kind, rest) {
            ("http" | "https", path) if path.starts_with("//") => Kind::Http(text.into()),
            ("http", path) if !path.is_empty() => Kind::Http(path.into()),
            ("tcp", "") => Kind::Tcp,
            ("none", "") => Kind::None,
            ("run", command) if !command.is_empty() => Kind::Run(command.into()),
            ("ttl", ttl) => Kind::Ttl(Span::parse(ttl)?),
            ("systemd", unit) if !unit.is_empty() => Kind::Systemd(unit.into()),
            ("docker", name) if !name.is_empty() => Kind::Docker(name.into()),
            _ => {
                return Err(format!(
                    "{text:?} is no check: write http:/PATH, tcp, run:COMMAND, ttl:30s, \
                     systemd:UNIT, docker:CONTAINER or none"
                ));
            }
        };
        let check = Self::new(kind);
        check.mistakes().map(|()| check)
    }
}

/// The long form, a table.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Form {
    #[serde(skip_serializing_if = "Option::is_none")]
    http: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tcp: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    run: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ttl: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    systemd: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    docker: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    every: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    timeout: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fall: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rise: Option<u8>,
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { kind, every, timeout, fall, rise } = self.clone();
        let mut form = Form { every, timeout, fall, rise, ..Form::default() };
        match kind {
            Kind::Http(path) => form.http = Some(path),
            Kind::Tcp => form.tcp = Some(true),
            Kind::Run(command) => form.run = Some(command),
            Kind::Ttl(ttl) => form.ttl = Some(ttl),
            Kind::Systemd(unit) => form.systemd = Some(unit),
            Kind::Docker(name) => form.docker = Some(name),
            Kind::None => return serializer.collect_str(&Kind::None),
        }
        form.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Check {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;
        impl<'de> serde::de::Visitor<'de> for Either {
            type Value = Check;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a check such as \"http:/healthz\" or { http = \"/healthz\" }")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Check, E> {
                text.parse().map_err(E::custom)
            }

            fn visit_map<A: serde::de::MapAccess<'de>>(self, map: A) -> Result<Check, A::Error> {
                let form = Form::deserialize(serde::de::value::MapAccessDeserializer::new(map))?;
                form.check().map_err(A::Error::custom)
            }
        }
        deserializer.deserialize_any(Either)
    }
}

impl Form {
    fn check(self) -> Result<Check, String> {
        let Self { http, tcp, run, ttl, systemd, docker, every, timeout, fall, rise } = self;
        let kinds = [
            http.map(Kind::Http),
            tcp.filter(|is_wanted| *is_wanted).map(|_| Kind::Tcp),
            run.map(Kind::Run),
            ttl.map(Kind::Ttl),
            systemd.map(Kind::Systemd),
            docker.map(Kind::Docker),
        ];
        let mut kinds = kinds.into_iter().flatten();
        let (Some(kind), None) = (kinds.next(), kinds.next()) else {
            return Err("a check needs one of http, tcp, run, ttl, systemd and docker".into());
        };
        Ok(Check { kind, every, timeout, fall, rise })
    }
}

/// The result of one look.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) health: Health,
    pub(super) reason: String,
    /// Whether it needs no second look: nobody listens at the port.
    pub(super) is_certain: bool,
}

impl Finding {
    fn new(health: Health, reason: impl Into<String>) -> Self {
        Self { health, reason: reason.into(), is_certain: false }
    }

    const fn passing() -> Self {
        Self { health: Health::Passing, reason: String::new(), is_certain: false }
    }
}

impl Check {
    /// A check at the usual pace.
    #[must_use]
    pub const fn new(kind: Kind) -> Self {
        Self { kind, every: None, timeout: None, fall: None, rise: None }
    }

    const fn runs_program(&self) -> bool {
        matches!(self.kind, Kind::Run(_) | Kind::Systemd(_) | Kind::Docker(_))
    }

    /// The time between two looks.
    pub(super) fn every(&self) -> Duration {
        let usual = if self.runs_program() { RUN_EVERY } else { EVERY };
        self.every.map_or(usual, |every| every.0)
    }

    fn timeout(&self) -> Duration {
        let usual = if self.runs_program() { RUN_TIMEOUT } else { TIMEOUT };
        self.timeout.map_or_else(|| usual.min(self.every()), |timeout| timeout.0)
    }

    /// Looks that must differ from the state before it changes to `health`.
    pub(super) fn needed(&self, health: Health) -> u8 {
        let (fall, rise) = (self.fall.unwrap_or(FALL), self.rise.unwrap_or(RISE));
        if health == Health::Failing { fall } else { rise }
    }

    pub(super) fn mistakes(&self) -> Result<(), String> {
        if self.timeout() > self.every() {
            return Err("the timeout of a check may not exceed the time between two".into());
        }
        if self.fall == Some(0) || self.rise == Some(0) {
            return Err("fall and rise are at least 1".into());
        }
        if let Kind::Http(path) = &self.kind {
            if path.starts_with("https:") {
                return Err("a check speaks http alone: for https use run:curl".into());
            }
            let is_address = path.parse::<Uri>().is_ok();
            let is_whole = path.starts_with('/') || path.starts_with("http://");
            if !is_address || !is_whole {
                return Err(format!("{path:?} is no path: begin with a slash"));
            }
        }
        Ok(())
    }

    /// Looks once. The service listens at one of these addresses.
    pub(super) async fn look(&self, service: &[SocketAddr]) -> Finding {
        let limit = self.timeout();
        let looked = timeout(limit, async {
            match &self.kind {
                Kind::Http(path) => by_http(path, service).await,
                Kind::Tcp => by_tcp(service).await,
                Kind::Run(command) => by_command(command).await,
                Kind::Systemd(unit) => of_unit(unit).await,
                Kind::Docker(name) => of_container(name).await,
                Kind::Ttl(_) | Kind::None => Finding::passing(),
            }
        });
        let late = || Finding::new(Health::Failing, format!("no answer in {}", Span(limit)));
        looked.await.unwrap_or_else(|_| late())
    }
}

async fn connected(addresses: &[SocketAddr]) -> Result<TcpStream, Finding> {
    TcpStream::connect(addresses).await.map_err(|error| {
        let is_certain = error.kind() == ErrorKind::ConnectionRefused;
        let reason = if is_certain {
            let port = addresses.first().map_or(0, SocketAddr::port);
            format!("nobody listens at port {port}")
        } else {
            error.kind().to_string()
        };
        Finding { is_certain, ..Finding::new(Health::Failing, reason) }
    })
}

async fn by_tcp(service: &[SocketAddr]) -> Finding {
    connected(service).await.map_or_else(|failure| failure, |_| Finding::passing())
}

async fn by_http(path: &str, service: &[SocketAddr]) -> Finding {
    match get(path, service).await {
        Ok(answer) if answer.status().is_success() => Finding::passing(),
        Ok(answer) if answer.status() == StatusCode::TOO_MANY_REQUESTS => {
            Finding::new(Health::Warning, "HTTP 429")
        }
        Ok(answer) => Finding::new(Health::Failing, format!("HTTP {}", answer.status().as_u16())),
        Err(failure) => failure,
    }
}

/// Asks for a path of a service, or for a whole address. Returns the answer with the start of its
/// body.
pub(super) async fn get(path: &str, service: &[SocketAddr]) -> Result<Response<Bytes>, Finding> {
    let uri: Uri = path.parse().unwrap_or_default();
    let authority = uri.authority().map(|it| (it.host().to_owned(), it.port_u16().unwrap_or(80)));
    let (host, addresses) = match authority {
        Some((host, port)) => {
            let name = host.trim_start_matches('[').trim_end_matches(']').to_owned();
            let found = tokio::net::lookup_host((name, port)).await;
            let found: Vec<_> = found.into_iter().flatten().collect();
            if found.is_empty() {
                return Err(Finding::new(Health::Failing, format!("{host} has no address")));
            }
            (format!("{host}:{port}"), found)
        }
        None => {
            let port = service.first().map_or(0, SocketAddr::port);
            (format!("localhost:{port}"), service.to_vec())
        }
    };
    let stream = connected(&addresses).await?;
    let path = uri.path_and_query().map_or("/", |it| it.as_str());
    let request = Request::get(path).header(HOST, host).header(USER_AGENT, "spinglass-check");
    let unread = |_| Finding::new(Health::Failing, "no answer in HTTP");
    let request = request.body(Empty::<Bytes>::new()).map_err(|_| unread(()))?;
    let handshake = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await;
    let (mut sender, connection) = handshake.map_err(|_| unread(()))?;
    // The connection ends with this function.
    let mut driven = JoinSet::new();
    driven.spawn(connection);
    let answer = sender.send_request(request).await.map_err(|_| unread(()))?;
    let (head, body) = answer.into_parts();
    // A long body, or one that is cut off, says nothing about the status.
    let body = Limited::new(body, OUTPUT_BYTES_MAX as usize).collect().await;
    Ok(Response::from_parts(head, body.map(|body| body.to_bytes()).unwrap_or_default()))
}

/// Runs a shell command, and reads its exit code and its first line.
async fn by_command(command: &str) -> Finding {
    let (status, said) = match ran("sh", &["-c", &format!("exec 2>&1; {command}")]).await {
        Ok(ran) => ran,
        Err(failure) => return failure,
    };
    let said = said.lines().next().unwrap_or_default().trim();
    match status.code() {
        Some(0) => Finding::passing(),
        Some(WARNS) => Finding::new(Health::Warning, said),
        _ if said.is_empty() => Finding::new(Health::Failing, status.to_string()),
        _ => Finding::new(Health::Failing, said),
    }
}

/// The process group of a program that was begun with one of its own. It ends with this value, so
/// that a program that hangs leaves nothing behind.
#[derive(Debug)]
pub struct ProcessGroup(Option<Pid>);

impl ProcessGroup {
    /// The group of this program.
    #[must_use]
    pub fn of(child: &Child) -> Self {
        Self(child.id().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?)))
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // It may have ended already.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// Runs a program in a group of its own. Returns its status, and the start of its output. It may
/// print `ignored` bytes more.
pub(super) async fn finished(
    mut command: Command,
    ignored: u64,
) -> io::Result<(ExitStatus, String)> {
    command.stdout(Stdio::piped()).process_group(0).kill_on_drop(true);
    let mut child = command.spawn()?;
    // Closes this process's copy of the program's standard input.
    drop(command);
    let _group = ProcessGroup::of(&child);
    let mut said = Vec::new();
    if let Some(mut out) = child.stdout.take() {
        (&mut out).take(OUTPUT_BYTES_MAX).read_to_end(&mut said).await?;
        // The pipe closes after that, which ends a program that writes on and on.
        tokio::io::copy(&mut out.take(ignored), &mut tokio::io::sink()).await?;
    }
    Ok((child.wait().await?, String::from_utf8_lossy(&said).trim().to_owned()))
}

/// Runs a program with these arguments, as a look at a service.
pub(super) async fn ran(
    program: &str,
    arguments: &[&str],
) -> Result<(ExitStatus, String), Finding> {
    let failure = |error: io::Error| {
        Finding::new(Health::Failing, format!("{program} can't run: {}", error.kind()))
    };
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stderr(Stdio::null());
    finished(command, 0).await.map_err(failure)
}

async fn of_unit(unit: &str) -> Finding {
    let state = match ran("systemctl", &["is-active", "--", unit]).await {
        Ok((_, state)) => state,
        Err(failure) => return failure,
    };
    match state.as_str() {
        "active" => Finding::passing(),
        "reloading" | "refreshing" => Finding::new(Health::Warning, state),
        "" => Finding::new(Health::Failing, "systemctl does not answer"),
        _ => Finding { is_certain: true, ..Finding::new(Health::Failing, state) },
    }
}

async fn of_container(name: &str) -> Finding {
    let form = "{{.State.Status}} {{if .State.Health}}{{.State.Health.Status}}{{end}}";
    let state = match ran("docker", &["inspect", "--format", form, "--", name]).await {
        Ok((_, state)) => state,
        Err(failure) => return failure,
    };
    match state.as_str() {
        "running" | "running healthy" => Finding::passing(),
        "running starting" => Finding::new(Health::Failing, "starting"),
        "" => Finding::new(Health::Failing, "there is no such container"),
        _ => Finding::new(Health::Failing, state),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use tokio::io::AsyncWriteExt as _;
    use tokio::net::TcpListener;

    use super::*;

    async fn look(check: &str, port: u16) -> (Health, String) {
        let check: Check = check.parse().unwrap();
        let Finding { health, reason, .. } = check.look(&[([127, 0, 0, 1], port).into()]).await;
        (health, reason)
    }

    /// A server that gives each client the same answer.
    async fn server(answer: &'static str) -> (u16, JoinSet<()>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let mut task = JoinSet::new();
        task.spawn(async move {
            while let Ok((mut client, _)) = listener.accept().await {
                let mut asked = [0; 1024];
                let _ = client.read(&mut asked).await;
                let _ = client.write_all(answer.as_bytes()).await;
            }
        });
        (port, task)
    }

    #[tokio::test]
    async fn ports_and_paths_are_checked() {
        let (port, _up) = server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").await;
        assert_eq!(look("http:/healthz?a=1", port).await, (Health::Passing, String::new()));
        assert_eq!(look("tcp", port).await.0, Health::Passing);
        assert_eq!(look(&format!("http://localhost:{port}/"), 1).await.0, Health::Passing);
        let (busy, _up) = server("HTTP/1.1 429 Slow\r\n\r\n").await;
        assert_eq!(look("http:/", busy).await.0, Health::Warning);
        let (broken, _up) = server("HTTP/1.1 503 Down\r\n\r\n").await;
        assert_eq!(look("http:/", broken).await, (Health::Failing, "HTTP 503".into()));
        let (strange, _up) = server("hello\r\n").await;
        assert_eq!(look("http:/", strange).await.1, "no answer in HTTP");
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let silent_port = silent.local_addr().unwrap().port();
        assert_eq!(look("http:/", silent_port).await.1, "no answer in 1s");
        drop(silent);
        let refused = look("tcp", silent_port).await.1;
        assert_eq!(refused, format!("nobody listens at port {silent_port}"));
    }

    #[tokio::test]
    async fn programs_say_how_it_is() {
        assert_eq!(look("run:true", 1).await.0, Health::Passing);
        let full = look("run:echo disk is nearly full; exit 1", 1).await;
        assert_eq!(full, (Health::Warning, "disk is nearly full".into()));
        assert_eq!(
            look("run:echo broken >&2; exit 2", 1).await,
            (Health::Failing, "broken".into())
        );
        assert_eq!(look("run:yes", 1).await.0, Health::Failing);
        assert_eq!(look("docker:no-such-container", 1).await.0, Health::Failing);
        assert_eq!(look("systemd:no-such-unit.service", 1).await.0, Health::Failing);
    }

    #[tokio::test]
    async fn a_program_that_hangs_leaves_nothing_behind() {
        let mark = format!("{}", 1000 + std::process::id());
        let mut check: Check = format!("run:sleep {mark} & sleep {mark}").parse().unwrap();
        check.timeout = Some(Span(Duration::from_millis(200)));
        let begun = Instant::now();
        assert_eq!(check.look(&[]).await.reason, "no answer in 200ms");
        assert!(begun.elapsed() < Duration::from_secs(100));
        let mut left = std::process::Command::new("pgrep");
        left.args(["-f", &format!("^sleep {mark}")]);
        // The killed processes may take a moment to go.
        let is_gone = (0..100).any(|_| {
            std::thread::sleep(Duration::from_millis(20));
            left.output().unwrap().stdout.is_empty()
        });
        assert!(is_gone);
    }

    #[test]
    fn checks_are_written_briefly() {
        for text in
            ["http:/a", "tcp", "run:a b", "ttl:30s", "systemd:a.service", "docker:a", "none"]
        {
            assert_eq!(text.parse::<Check>().unwrap().to_string(), text);
        }
        for text in ["", "http:", "http:a", "https://a/", "ttl:", "run:", "tcp:80", "ping"] {
            assert!(text.parse::<Check>().is_err(), "{text}");
        }
    }
}
