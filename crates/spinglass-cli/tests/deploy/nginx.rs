//! The console behind nginx, under a path, configured as in docs/guides/console-proxy.md.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use spinglass_testbed::{HANG_LIMIT, Process, observe, wait_for};

use super::{documented, run};
use crate::machines::fleet::Fleet;
use crate::machines::require::{Need, clients, require};

/// The reverse proxy's example URL, as used in docs/guides/console-proxy.md.
const SITE: &str = "https://fleet.example.org";
const TOKEN: &str = "a-token-of-the-test";

/// Starts nginx with the documented server, and with the other settings that nginx needs.
fn proxy(fleet: &Fleet) -> Process {
    let certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj \
                       /CN=fleet.example.org -keyout fleet.key -out fleet.crt";
    run(Command::new("openssl").args(certificate.split(' ')).current_dir(&fleet.folder));
    let password = run(Command::new("openssl").args(["passwd", "-apr1", "secret"]));
    fs::write(fleet.folder.join("spinglass.users"), format!("me:{password}"))
        .expect("the file is written");
    // Adds a second location without a trailing slash, for which nginx asks the agent for `//FILE`.
    let bare = "location /bare { proxy_pass http://127.0.0.1:7780/; }";
    let site =
        documented("nginx", "proxy_pass").replacen("location", &format!("{bare}\nlocation"), 1);
    let folder = fleet.folder.display();
    // Without a master process nginx has no workers that would outlive it.
    let settings = format!(
        "daemon off;\nmaster_process off;\nuser root;\npid {folder}/nginx.pid;\n\
         error_log stderr;\nevents {{}}\nhttp {{\naccess_log off;\n{site}\n}}\n"
    );
    fs::write(fleet.folder.join("nginx.conf"), settings).expect("the file is written");
    let mut nginx = fleet.run_at(1, "nginx");
    nginx.args(["-c", &format!("{folder}/nginx.conf"), "-p", &folder.to_string()]);
    let nginx = fleet.start(1, nginx).watched("nginx");
    wait_for("nginx answers", || ask(fleet, "/", &[]).0 != 0);
    nginx
}

fn curl(fleet: &Fleet, path: &str, more: &[&str]) -> Command {
    let mut curl = fleet.run_at(1, "curl");
    curl.args(["-sk", "-m", &HANG_LIMIT.as_secs().to_string(), "-u", "me:secret"]);
    curl.args(["--resolve", "fleet.example.org:443:127.0.0.1"]).args(more);
    curl.arg(format!("{SITE}{path}"));
    curl
}

/// Requests `path` through nginx with curl. Returns the HTTP status, or 0 if there is no response,
/// and the body.
fn ask(fleet: &Fleet, path: &str, more: &[&str]) -> (u16, String) {
    let output = curl(fleet, path, &[more, &["-w", "\n%{http_code}"]].concat()).output();
    let said = output.expect("curl is installed").stdout;
    let said = String::from_utf8_lossy(&said).into_owned();
    let (body, code) = said.rsplit_once('\n').expect("an HTTP status code");
    observe((code.parse().unwrap_or(0), body.to_owned()))
}

#[test]
fn the_console_is_shown_behind_nginx_under_a_path() {
    if !require(&[Need::Program("nginx")]) {
        return;
    }
    let Some(fleet) = Fleet::new("nginx", 1) else { return };
    fs::write(fleet.folder.join("token"), TOKEN).expect("the file is written");
    let agent = fleet.agent(1, "--http-token token");
    let _nginx = proxy(&fleet);
    wait_for("the agent answers", || ask(&fleet, "/spin/healthz", &[]).0 == 200);

    // All files that the page names are found under the proxy's path.
    let (status, page) = ask(&fleet, "/spin/", &[]);
    assert_eq!(status, 200, "{page}");
    let named = page.split(['"']).filter(|it| it.ends_with(".css") || it.ends_with(".js"));
    let named: Vec<&str> = named.collect();
    assert_eq!(named, ["console.css", "console.js"]);
    for file in named.iter().chain(&["openapi.json", "metrics", "v1/zones", "v1/agent"]) {
        assert_eq!(ask(&fleet, &format!("/spin/{file}"), &[]).0, 200, "{file}");
    }
    assert_eq!(ask(&fleet, "/spin", &["-L"]), (200, page));

    // The agent accepts a page's messages only from the origin in its settings.
    let token = format!("Spinglass-Token: {TOKEN}");
    let publish = |origin: &str| {
        let origin = format!("Origin: {origin}");
        ask(&fleet, "/spin/v1/topics/news", &["-d", "hello", "-H", &token, "-H", &origin])
    };
    let (status, said) = publish(SITE);
    assert!(status == 403 && said.contains("--http-origin"), "{said}");
    agent.terminate();
    let _agent = fleet.agent(1, &format!("--http-token token --http-origin {SITE}"));
    wait_for("the agent is back", || ask(&fleet, "/spin/healthz", &[]).0 == 200);
    assert_eq!(publish(SITE).0, 202);
    assert_eq!(publish("https://evil.example").0, 403);
    let (status, said) = ask(&fleet, "/spin/v1/topics/news", &["-d", "hello"]);
    assert!(status == 401 && said.contains("token"), "{said}");

    // Events come as they happen, not when a buffer is full.
    let mut events = curl(&fleet, "/spin/v1/events", &["-N", "-i"]);
    let mut events = Process::spawn(events.stdout(Stdio::piped()));
    let lines = BufReader::new(events.stdout.take().expect("stdout is piped")).lines();
    let mut lines = lines.map_while(Result::ok);
    assert!(lines.any(|line| line.is_empty()), "it begins with headers");
    let json = "Content-Type: application/json";
    let change = ["-X", "PATCH", "-H", &token, "-H", json, "-d", r#"{"mood": "splendid"}"#];
    assert_eq!(ask(&fleet, "/spin/v1/self", &change).0, 204);
    assert!(lines.any(|line| line == "event: table"), "{}", fleet.log(1));
    drop(events);
    in_a_browser(&fleet);
}

/// Tests the console behind nginx in Chromium, by running `with_nginx.py`.
fn in_a_browser(fleet: &Fleet) {
    if !require(&[Need::Clients]) {
        return;
    }
    let python = clients().expect("clients are installed").join("bin/python");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/deploy/with_nginx.py");
    let mut browser = fleet.run_at(1, &python.display().to_string());
    browser.args([script, SITE, TOKEN]);
    print!("{}", run(&mut browser));
}
