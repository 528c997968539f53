//! Runs a health check once.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use hyper::StatusCode;
use spinglass::Health;
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio::time::timeout;

use super::check::{Check, Finding, Kind};
use super::definition::Span;
use super::http_check::HttpCheck;
use crate::child::{Child, Cleanup, Output};

/// The maximum number of bytes captured from a health check program's output.
const OUTPUT_BYTES_MAX: usize = 4096;
/// The exit code by which a health check command reports a warning rather than a failure.
const WARNS: i32 = 1;

impl Check {
    /// Runs one health probe against a service that listens at one of the given addresses.
    pub(super) async fn probe(&self, service: &[SocketAddr]) -> Finding {
        let limit = self.timeout();
        let probe = timeout(limit, async {
            match &self.kind {
                Kind::Http(check) => by_http(check, service).await,
                Kind::Tcp => connect(service).await.map(|_| Finding::passing()),
                Kind::Run(command) => by_command(command).await,
                Kind::Systemd(unit) => of_unit(unit).await,
                Kind::Docker(name) => of_container(name).await,
                Kind::Ttl(_) | Kind::None => Ok(Finding::passing()),
            }
        });
        match probe.await {
            Ok(Ok(finding) | Err(finding)) => finding,
            Err(_) => Finding::failing(format!("no answer in {}", Span(limit))),
        }
    }
}

pub(super) async fn connect(addresses: &[SocketAddr]) -> Result<TcpStream, Finding> {
    TcpStream::connect(addresses).await.map_err(|error| {
        let is_certain = error.kind() == ErrorKind::ConnectionRefused;
        let reason = match addresses.first().filter(|_| is_certain) {
            Some(at) if at.ip().is_loopback() => {
                format!("connection refused at port {}", at.port())
            }
            Some(at) => format!("connection refused at port {} of {}", at.port(), at.ip()),
            None => error.kind().to_string(),
        };
        Finding { is_certain, ..Finding::failing(reason) }
    })
}

async fn by_http(check: &HttpCheck, service: &[SocketAddr]) -> Result<Finding, Finding> {
    Ok(match check.send(service).await?.status() {
        status if status.is_success() => Finding::passing(),
        StatusCode::TOO_MANY_REQUESTS => Finding::new(Health::Warning, "HTTP 429"),
        status => Finding::failing(format!("HTTP {}", status.as_u16())),
    })
}

async fn by_command(command: &str) -> Result<Finding, Finding> {
    let output = run("sh", &["-c", &format!("exec 2>&1; {command}")]).await?;
    Ok(match output.status.and_then(|status| status.code()) {
        Some(0) => Finding::passing(),
        Some(WARNS) => Finding::new(Health::Warning, first_line(&output.stdout)),
        _ => failure(&output),
    })
}

/// Runs a program. The caller limits the time, by cancelling the call.
pub(super) async fn run(program: &str, arguments: &[&str]) -> Result<Output, Finding> {
    let failed = |error: io::Error| Finding::failing(format!("cannot run {program}: {error}"));
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stderr(Stdio::piped());
    let child = Child::spawn(command, Cleanup::Always).map_err(failed)?;
    child.finish(&[], Duration::MAX, OUTPUT_BYTES_MAX).await.map_err(failed)
}

fn first_line(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim().lines().next().unwrap_or_default().trim().to_owned()
}

/// Builds a failing probe result whose reason is the program's first line of output, or else its
/// exit status.
fn failure(output: &Output) -> Finding {
    let lines = [&output.stdout, &output.stderr].map(|bytes| first_line(bytes));
    let status = output.status.map(|status| status.to_string());
    Finding::failing(lines.into_iter().find(|it| !it.is_empty()).or(status).unwrap_or_default())
}

async fn of_unit(unit: &str) -> Result<Finding, Finding> {
    let output = run("systemctl", &["is-active", "--", unit]).await?;
    let reason = match output.text().as_str() {
        "active" => return Ok(Finding::passing()),
        state @ ("reloading" | "refreshing") => return Ok(Finding::new(Health::Warning, state)),
        "" => return Ok(failure(&output)),
        // A unit that does not exist is inactive, too.
        state => {
            match run("systemctl", &["show", "-p", "LoadState", "--", unit]).await?.text().as_str()
            {
                "LoadState=not-found" => "there is no such unit".to_owned(),
                _ => state.to_owned(),
            }
        }
    };
    Ok(Finding { is_certain: true, ..Finding::failing(reason) })
}

async fn of_container(name: &str) -> Result<Finding, Finding> {
    let form = "{{.State.Status}} {{if .State.Health}}{{.State.Health.Status}}{{end}}";
    let output =
        run("docker", &["inspect", "--type", "container", "--format", form, "--", name]).await?;
    Ok(match output.text().as_str() {
        "running" | "running healthy" => Finding::passing(),
        "running starting" => Finding::failing("starting"),
        _ => failure(&output),
    })
}

#[cfg(test)]
mod tests {
    use spinglass_testbed::{HANG_LIMIT, patiently, wait_until};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;
    use tokio::task::JoinSet;

    use super::*;

    async fn run_check(check: &str, port: u16) -> (Health, String) {
        let mut check: Check = check.parse().unwrap();
        check.timeout = Some(Span(HANG_LIMIT));
        let Finding { health, reason, .. } = check.probe(&[([127, 0, 0, 1], port).into()]).await;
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
    async fn tcp_and_http_checks_report_the_health_of_the_server() {
        let (port, _up) = server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").await;
        assert_eq!(run_check("http:/healthz?a=1", port).await, (Health::Passing, String::new()));
        assert_eq!(run_check("tcp", port).await.0, Health::Passing);
        assert_eq!(run_check(&format!("http://localhost:{port}/"), 1).await.0, Health::Passing);
        let (busy, _up) = server("HTTP/1.1 429 Slow\r\n\r\n").await;
        assert_eq!(run_check("http:/", busy).await.0, Health::Warning);
        let (broken, _up) = server("HTTP/1.1 503 Down\r\n\r\n").await;
        assert_eq!(run_check("http:/", broken).await, (Health::Failing, "HTTP 503".into()));
        let (strange, _up) = server("hello\r\n").await;
        assert_eq!(run_check("http:/", strange).await.1, "no answer in HTTP");
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let silent_port = silent.local_addr().unwrap().port();
        let usual: Check = "http:/".parse().unwrap();
        assert_eq!(usual.probe(&[silent.local_addr().unwrap()]).await.reason, "no answer in 1s");
        drop(silent);
        let refused = run_check("tcp", silent_port).await.1;
        assert_eq!(refused, format!("connection refused at port {silent_port}"));
    }

    #[tokio::test]
    async fn a_command_check_maps_exit_code_and_output_to_health_and_reason() {
        assert_eq!(run_check("run:true", 1).await.0, Health::Passing);
        let full = run_check("run:echo disk is nearly full; exit 1", 1).await;
        assert_eq!(full, (Health::Warning, "disk is nearly full".into()));
        assert_eq!(
            run_check("run:echo broken >&2; exit 2", 1).await,
            (Health::Failing, "broken".into())
        );
        let endless: Check = "run:yes".parse().unwrap();
        assert_eq!(endless.probe(&[]).await.health, Health::Failing);
        assert_eq!(run_check("docker:no-such-container", 1).await.0, Health::Failing);
        assert_eq!(run_check("systemd:no-such-unit.service", 1).await.0, Health::Failing);
    }

    #[tokio::test]
    async fn a_command_check_that_times_out_leaves_no_process_running() {
        let mark = format!("{}", 1000 + std::process::id());
        let mut check: Check = format!("run:sleep {mark} & sleep {mark}").parse().unwrap();
        check.timeout = Some(Span(Duration::from_millis(200)));
        assert_eq!(patiently(check.probe(&[])).await.reason, "no answer in 200ms");
        let mut left = std::process::Command::new("pgrep");
        left.args(["-f", &format!("^sleep {mark}")]);
        wait_until("they are gone", async || left.output().unwrap().stdout.is_empty()).await;
    }

    #[tokio::test]
    async fn a_command_check_tolerates_large_output() {
        assert_eq!(
            run_check("run:seq 100000 && sleep .1 && echo well", 1).await.0,
            Health::Passing
        );
    }
}
