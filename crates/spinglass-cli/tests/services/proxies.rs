//! Servers behind HAProxy and Envoy with the settings of their guides: a server that dies and a
//! rolling restart cost no request. Each machine is a network namespace.
//!
//! `SERVICES_FULL=1` makes the load a real one. The figures are printed as JSON, for the bars.

use std::fs;
use std::io::Read as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use spinglass_testbed::{HANG_LIMIT, Process, Signal, wait_for};

use crate::machines::chaos::number;
use crate::machines::fleet::{Fleet, address};
use crate::machines::require::{Need, clients, require};

/// The number of the machine that runs the proxy. The backend servers run on the higher-numbered
/// machines.
const PROXY: usize = 1;
const PORT: u16 = 8000;

/// Returns the first fenced code block of `language` in the proxy guides that contains `words`.
fn documented(language: &str, words: &str) -> String {
    let document = concat!(
        include_str!("../../../../docs/guides/haproxy.md"),
        include_str!("../../../../docs/guides/envoy-traefik.md")
    );
    let begin = format!("```{language}\n");
    let mut blocks = document.split(&begin).skip(1).filter_map(|block| block.split("```").next());
    blocks.find(|block| block.contains(words)).expect("the manual has the block").to_owned()
}

/// Starts a server that answers with its machine's name, and logs the load generator's requests.
fn server(fleet: &Fleet, machine: usize) -> Process {
    let folder = fleet.folder.join(format!("www{machine}"));
    fs::create_dir_all(&folder).expect("mkdir succeeds");
    let at = folder.display();
    // A process without workers: none outlives it. It ends what is under way before it stops.
    let settings = format!(
        "daemon off;\nmaster_process off;\nuser root;\npid {at}/pid;\nerror_log stderr;\n\
         events {{}}\nhttp {{\nmap $host $is_load {{ web 1; }}\n\
         access_log {at}/load combined if=$is_load;\n\
         server {{ listen 8080; location / {{ return 200 'n{machine}\\n'; }} }}\n}}\n"
    );
    fs::write(folder.join("nginx.conf"), settings).expect("the file is written");
    let mut nginx = fleet.run_at(machine, "nginx");
    nginx.args(["-c", &format!("{at}/nginx.conf"), "-p", &at.to_string()]);
    fleet.start(machine, nginx)
}

/// Returns the path of the Envoy binary among the installed third-party test clients, or `None` if
/// it is missing: see [`require`].
pub(crate) fn envoy() -> Option<PathBuf> {
    if !require(&[Need::Clients]) {
        return None;
    }
    let libraries = clients().expect("clients are installed").join("lib");
    let libraries = fs::read_dir(libraries).expect("the clients have libraries");
    let mut found = libraries.filter_map(|entry| {
        let envoy = entry.ok()?.path().join("site-packages/envoy/_bin/envoy");
        envoy.exists().then_some(envoy)
    });
    let envoy = found.next();
    require(&[Need::Other("Envoy among the clients", envoy.is_some())]).then_some(envoy)?
}

/// Starts HAProxy, and the command that keeps its servers up to date.
pub(super) fn haproxy(fleet: &Fleet) -> Vec<Process> {
    let socket = fleet.folder.join("haproxy.sock").display().to_string();
    let settings =
        documented("haproxy", "server-template").replace("/run/haproxy/admin.sock", &socket);
    fs::write(fleet.folder.join("haproxy.cfg"), settings).expect("the file is written");
    let mut proxy = fleet.run_at(PROXY, "haproxy");
    proxy.args(["-f", "haproxy.cfg", "-db"]);
    let proxy = fleet.start(PROXY, proxy);
    let feeds = fleet.start(PROXY, fleet.ours(PROXY, &format!("service haproxy {socket} web")));
    vec![proxy, feeds]
}

/// Starts Envoy with the documented configuration.
pub(super) fn through_envoy(fleet: &Fleet, program: &str) -> Vec<Process> {
    let settings = documented("yaml", "type: EDS");
    fs::write(fleet.folder.join("envoy.yaml"), settings).expect("the file is written");
    let mut proxy = fleet.run_at(PROXY, program);
    proxy.args(["-c", "envoy.yaml", "--concurrency", "1", "--log-level", "warn"]);
    proxy.args(["--disable-hot-restart"]);
    vec![fleet.start(PROXY, proxy)]
}

/// Sends `rate` requests per second through the proxy for `seconds`, running `happens` meanwhile.
/// Returns the load generator's JSON report.
pub(super) fn under_load(fleet: &Fleet, rate: u64, seconds: u64, happens: impl FnOnce()) -> Value {
    let mut load = fleet.run_at(PROXY, "python3");
    load.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/services/load.py"));
    load.args([PORT.to_string(), rate.to_string(), seconds.to_string()]);
    let mut load = load.stdout(Stdio::piped()).spawn().expect("python3 is installed");
    load.stdout.as_mut().expect("stdout is piped").read_exact(&mut [0]).expect("the load starts");
    sleep(Duration::from_secs(1));
    happens();
    let output = load.wait_with_output().expect("the load generator exits");
    serde_json::from_slice(&output.stdout).expect("the report is JSON")
}

fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is after 1970").as_secs_f64()
}

fn nothing_is_lost(name: &str, start: impl FnOnce(&Fleet) -> Vec<Process>) {
    let is_full = number("SERVICES_FULL", 0) > 0;
    let (count, rate, seconds) = if is_full { (10, 1000, 60) } else { (3, 200, 4) };
    let Some(fleet) = Fleet::new(name, count + 1) else { return };
    let all = PROXY..=count + 1;
    let mut agents: Vec<Process> =
        all.clone().map(|machine| fleet.agent(machine, "--no-sql")).collect();
    for machine in all.clone() {
        fleet.wait_for_members(machine, count + 1);
    }
    let mut servers: Vec<Process> = all.skip(1).map(|machine| server(&fleet, machine)).collect();
    let offer = |machine: usize| {
        wait_for("the server works", || {
            let words = "service add web --port 8080 --check http:/ --every 500ms --drain 1s";
            fleet.says(machine, words).contains("passing")
        });
    };
    for number in 2..=count + 1 {
        offer(number);
    }
    let _proxy = start(&fleet);
    let ask = || fleet.run_at(PROXY, "curl").args(["-s", &format!("127.0.0.1:{PORT}")]).output();
    let answers =
        || String::from_utf8_lossy(&ask().expect("curl is installed").stdout).into_owned();
    let uses = |machine: usize| (0..3 * count).any(|_| answers() == format!("n{machine}\n"));
    wait_for("the proxy has all servers", || (2..=count + 1).all(uses));

    // Retries would hide a server that is not taken out, unless it keeps its port open.
    assert!(fleet.says(2, "service add web --port 8080 --check ttl:1s").contains("failing"));
    wait_for("a failing server gets no request", || !uses(2));
    offer(2);
    wait_for("it gets requests again", || uses(2));

    let mut died = 0.0;
    let death = under_load(&fleet, rate, seconds, || {
        let log = fleet.folder.join("www2/load");
        wait_for("n2 serves the load", || fs::metadata(&log).is_ok_and(|it| it.len() > 0));
        died = now();
        servers[0].signal(Signal::KILL);
    });
    let last = death["last"]["n2"].as_f64().expect("n2 served requests");
    servers[0] = server(&fleet, 2);
    let used = || {
        let shown =
            fleet.ours(PROXY, "service show web --json").output().expect("spinglass runs").stdout;
        let shown: Value = serde_json::from_slice(&shown).unwrap_or_default();
        shown.as_array().map_or(0, |all| all.iter().filter(|it| it["used"] == true).count())
    };
    wait_for("the server is back", || used() == count && uses(2));
    let (rounds, duration) = if is_full { (3, 100) } else { (1, 11) };
    let restarts = under_load(&fleet, rate, duration, || {
        for machine in (0..rounds).flat_map(|_| 2..=count + 1) {
            assert!(fleet.says(machine, "service drain web").contains("drained"));
            let old = &mut servers[machine - 2];
            old.signal(Signal::QUIT);
            old.wait().expect("the server exits");
            *old = server(&fleet, machine);
            wait_for("it works again", || {
                fleet.says(machine, "service undrain web").contains("accepting new clients")
            });
            wait_for("the proxy uses it again", || uses(machine));
        }
    });
    let agent = under_load(&fleet, rate, 4, || {
        agents.remove(0).terminate();
        agents.push(fleet.agent(PROXY, &format!("--no-sql --seeds {}", address(2))));
    });
    assert_eq!(agent["failed"], 0, "while the proxy's agent restarts: {agent}");
    wait_for("all are in use", || used() == count);
    let mut gone = Duration::ZERO;
    let machine = under_load(&fleet, rate, seconds.max(8), || {
        let cut = Instant::now();
        fleet.namespace(0).ip("link set p3 down");
        // The report has this time, so it polls more often than `wait_for` would.
        while used() == count && cut.elapsed() < HANG_LIMIT {
            sleep(Duration::from_millis(50));
        }
        gone = cut.elapsed();
        assert!(gone < HANG_LIMIT, "the machine stays in use");
    });
    let report = json!({
        "proxy": name,
        "servers": count,
        "requests_per_second": rate,
        "death": { "failed": death["failed"], "answered": death["answered"],
            "failures": death["failures"], "last_request_s": last - died },
        "machine": { "failed": machine["failed"], "answered": machine["answered"],
            "failures": machine["failures"], "gone_after_s": gone.as_secs_f64() },
        "restarts": { "failed": restarts["failed"], "answered": restarts["answered"],
            "failures": restarts["failures"] },
    });
    println!("\n{report}");
    for part in ["death", "restarts"] {
        assert_eq!(report[part]["failed"], 0, "{report}");
    }
    drop(agents);
}

#[test]
fn haproxy_loses_no_request_during_a_server_crash_or_a_rolling_restart() {
    if !require(&[Need::Program("haproxy"), Need::Program("nginx")]) {
        return;
    }
    nothing_is_lost("haproxy", haproxy);
}

#[test]
fn envoy_loses_no_request_during_a_server_crash_or_a_rolling_restart() {
    if !require(&[Need::Program("nginx")]) {
        return;
    }
    let Some(program) = envoy() else { return };
    assert!(Command::new(&program).arg("--version").output().expect("Envoy runs").status.success());
    nothing_is_lost("envoy", |fleet| through_envoy(fleet, &program.display().to_string()));
}
