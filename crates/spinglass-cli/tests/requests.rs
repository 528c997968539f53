//! Requests and queue groups by the command line and HTTP, against agents that are processes.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use serde_json::Value;
use spinglass::{JsonPayload as _, MESSAGE_BYTES_MAX, Node};
use spinglass_testbed::{HANG_LIMIT, Process, Signal, observe, patiently, wait_for};
use tokio::task::JoinSet;

use crate::released::running::HttpAgent;
use crate::released::{Folder, spinglass};

/// A script that creates the file `held`, and waits until it is removed.
const HOLD: &str = "echo $$ > held; for _ in $(seq 3000); do [ -e held ] || break; sleep .1; done";

/// Spawns the worker `command` in `folder`, and waits until it logs that it is serving requests.
pub(crate) fn start_worker(folder: &Folder, command: &mut Command) -> Process {
    let log = (0..).map(|at| folder.0.join(format!("{at}.log"))).find(|it| !it.exists()).unwrap();
    let worker = Process::spawn(command.current_dir(&folder.0).stderr(File::create(&log).unwrap()));
    wait_for("the worker serves", || observe(read(&log)).contains("serving"));
    worker
}

fn read(file: impl AsRef<Path>) -> String {
    fs::read_to_string(file).unwrap_or_default()
}

fn first(name: &str) -> (Folder, HttpAgent) {
    let folder = Folder::new(&format!("requests-{name}"));
    let agent = HttpAgent::start(&folder, "a", &["--no-dns"]);
    (folder, agent)
}

fn peer(folder: &Folder, name: &str, seed: &HttpAgent) -> HttpAgent {
    HttpAgent::start(folder, name, &["--no-dns", "--seeds", seed.at("address")])
}

fn via(agent: &HttpAgent, words: &str) -> Command {
    agent.command(&Vec::from_iter(words.split(' ')))
}

/// Builds a `spinglass` command that starts its own node and joins `seed`, instead of using an
/// agent's socket.
fn beside(seed: &HttpAgent, words: &str) -> Command {
    let mut command = spinglass();
    command.args(words.split(' ')).args(["--bind", "127.0.0.1:0", "--seeds", seed.at("address")]);
    command
}

fn serve(folder: &Folder, mut command: Command, script: &str) -> Process {
    start_worker(folder, command.args(["--", "sh", "-c", script]))
}

fn start(mut command: Command, input: &[u8]) -> Child {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    child
}

fn run(command: Command, input: &[u8]) -> Output {
    start(command, input).wait_with_output().unwrap()
}

/// Waits for `child`, and returns its standard output on success, or else its JSON error code or
/// raw standard error.
fn result(child: Child) -> String {
    let Output { status, stdout, stderr } = child.wait_with_output().unwrap();
    match serde_json::from_slice::<Value>(&stderr) {
        _ if status.success() => String::from_utf8(stdout).unwrap(),
        Ok(json) => json["error"]["code"].as_str().unwrap().into(),
        Err(_) => String::from_utf8(stderr).unwrap(),
    }
}

fn ask(agent: &HttpAgent, words: &str) -> String {
    observe(result(start(via(agent, words), b"")))
}

/// Waits until a job's script blocks in [`HOLD`]. Returns a closure that checks whether the
/// script's process has exited.
fn held(folder: &Folder) -> impl Fn() -> bool + use<> {
    wait_for("a job runs", || read(folder.0.join("held")).ends_with('\n'));
    let stat = format!("/proc/{}/stat", read(folder.0.join("held")).trim());
    move || fs::read_to_string(&stat).ok().is_none_or(|it| it.contains(") Z"))
}

fn release(folder: &Folder) {
    fs::remove_file(folder.0.join("held")).unwrap();
}

fn serving_members(agent: &HttpAgent) -> usize {
    let found = agent.json("/v1/query?sql=SELECT+id+FROM+hosts+WHERE+%22%26serves%22+IS+NOT+NULL");
    found["rows"].as_array().unwrap().len()
}

#[test]
fn serve_passes_each_request_to_its_command_and_replies_with_the_output() {
    let (folder, agent) = first("command");
    let script = format!(
        r#"case $SPINGLASS_TOPIC in
        t/cat) cat;;
        t/env) echo "$SPINGLASS_SENDER $SPINGLASS_AGAIN" ${{SPINGLASS_JOB_ID:+id}} \
            "$SPINGLASS_HEADERS";;
        t/fail) seq 100000 >&2; printf '\033[2J' >&2; exit 3;;
        t/large) head -c {} /dev/zero;;
        esac"#,
        MESSAGE_BYTES_MAX + 1
    );
    let _worker = serve(&folder, via(&agent, "serve t/+ --concurrency 3"), &script);
    let bytes = Vec::from_iter((0..=255).cycle().take(500_000));
    for child in [(); 3].map(|()| start(via(&agent, "request t/cat --timeout 1h"), &bytes)) {
        assert!(child.wait_with_output().unwrap().stdout == bytes);
    }
    let expected = format!("{} 0 id {{\"n\":2}}\n", agent.at("id"));
    assert_eq!(ask(&agent, "request t/env --timeout 1h --header n=2"), expected);
    let failure = ask(&agent, "request t/fail --timeout 1h");
    assert!(failure.contains("status: 3") && failure.contains(r"100000\n\u{1b}[2J"), "{failure}");
    for (words, code) in [
        ("request t/large --timeout 1h", "worker_failed"),
        ("request other --timeout 1h", "no_responders"),
        ("request t/+", "invalid"),
        ("request t/cat --header a/b=1", "invalid"),
        ("request t/cat --all --retry", "usage"),
        ("request t/cat --timeout 0s", "usage"),
        ("serve t -- ./absent", "not_found"),
        ("serve &t -- cat", "invalid"),
        ("recv a b --queue q", "invalid"),
        ("table set &Serves 1", "invalid"),
    ] {
        assert_eq!(ask(&agent, &format!("--json {words}")), code, "{words}");
    }
}

#[test]
fn the_http_request_endpoint_maps_each_worker_outcome_to_a_status_code() {
    let (folder, agent) = first("http");
    let _upper = serve(&folder, via(&agent, "serve upper"), "tr a-z A-Z; echo $SPINGLASS_HEADERS");
    let _fail = serve(&folder, via(&agent, "serve fail"), "false");
    let _slow = serve(&folder, via(&agent, "serve slow"), HOLD);
    let post =
        |topic, query| agent.http("POST", &format!("/v1/topics/{topic}/request?{query}"), "");
    let mut reply = String::new();
    let path = "/v1/topics/upper/request?timeout=1h&retry=true";
    agent.request("POST", path, "hi").read_to_string(&mut reply).unwrap();
    for part in ["spinglass-worker: a\r", "application/octet-stream", "\nHI{\"price\":2}"] {
        assert!(reply.contains(part), "{reply}");
    }
    assert!(agent.http("GET", "/metrics", "").1.contains("rpc_requests_total 1\n"));
    for (topic, query, status) in [
        ("other", "timeout=1h", 503),
        ("fail", "timeout=1h", 502),
        ("upper", "all=true&retry=true", 400),
        ("upper", "timeout=25h", 400),
        ("upper", "within=1", 400),
        ("slow", "timeout=3s", 504),
    ] {
        assert_eq!(post(topic, query).0, status, "{topic} {query}");
    }
    wait_for("the late command is killed", held(&folder));
    release(&folder);
    let _open = agent.request("POST", "/v1/topics/slow/request?timeout=1h", "");
    let _ = held(&folder);
    assert_eq!(post("slow", "").0, 429);
}

#[test]
fn a_request_to_all_workers_reports_which_members_failed_to_reply() {
    let (folder, agent) = first("all");
    let _good = serve(&folder, via(&agent, "serve load"), "seq 2");
    assert_eq!(ask(&agent, "request --all load --timeout 1h"), "a\t1\na\t2\n");
    let _bad = serve(&folder, beside(&agent, "serve load --name b"), "false");
    wait_for("both are asked", || {
        ask(&agent, "request --all load --timeout 1h --json") == "incomplete"
    });
    let output = run(beside(&agent, "request --all load --timeout 1h"), b"");
    assert_eq!((output.status.code(), &*output.stdout), (Some(1), &b"a\t1\na\t2\n"[..]));
    assert!(String::from_utf8_lossy(&output.stderr).contains("spinglass: b: "), "{output:?}");
}

#[test]
fn a_worker_finishes_its_jobs_after_one_sigterm_and_kills_them_after_a_second() {
    let (folder, agent) = first("signal");
    for (signals, expected, code) in [(1, "done", 0), (2, "worker_lost", 130)] {
        let mut worker = serve(&folder, via(&agent, "serve t"), &format!("{HOLD}; cat"));
        let request = start(via(&agent, "request t --json --timeout 1h"), b"done");
        let has_ended = held(&folder);
        worker.signal(Signal::TERM);
        wait_for("it withdraws", || ask(&agent, "request t --json") == "no_responders");
        if signals == 1 {
            release(&folder);
        } else {
            worker.signal(Signal::TERM);
        }
        let result = result(request);
        assert!(result.contains(expected), "{result}");
        assert_eq!(worker.finish().code(), Some(code));
        wait_for("the command ends", has_ended);
    }
}

#[test]
fn the_job_of_a_killed_worker_runs_again_with_retry() {
    let (folder, agent) = first("killed");
    let worker = serve(&folder, via(&agent, "serve t"), HOLD);
    let request = start(via(&agent, "request t --retry --timeout 1h"), b"");
    let _ = held(&folder);
    let _other = serve(&folder, via(&agent, "serve t"), "echo $SPINGLASS_AGAIN");
    drop(worker);
    assert_eq!(result(request), "1\n");
}

#[test]
fn a_job_whose_command_is_killed_is_repeated() {
    let (folder, agent) = first("command-killed");
    let script = "echo $SPINGLASS_AGAIN >> runs; [ $SPINGLASS_AGAIN = 1 ] || kill -9 $$";
    let _worker = serve(&folder, via(&agent, "serve t --queue g --repeats 1"), script);
    let output = run(via(&agent, "send t --wait"), b"job\n");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(read(folder.0.join("runs")), "0\n1\n");
}

#[test]
fn a_worker_continues_after_a_restart_of_its_agent() {
    let folder = Folder::new("requests-restart");
    let data = folder.0.join("data");
    let restart =
        || HttpAgent::start(&folder, "a", &["--no-dns", "--data-dir", data.to_str().unwrap()]);
    let agent = restart();
    let worker = serve(&folder, via(&agent, "serve t"), "cat");
    drop(agent);
    let agent = restart();
    wait_for("it serves again", || ask(&agent, "request t back") == "back");
    wait_for("the row announces it", || serving_members(&agent) == 1);
    ask(&agent, "leave");
    drop(worker);
    assert_eq!(serving_members(&restart()), 0);
}

#[test]
fn each_queue_group_gets_each_message_once() {
    let (folder, agent) = first("queue");
    let other = peer(&folder, "b", &agent);
    let _billing = [&agent, &other]
        .map(|it| serve(&folder, via(it, "serve orders --queue billing"), "echo $(cat) >> billed"));
    let file = File::options().create(true).append(true).open(folder.0.join("printed")).unwrap();
    let mut printers = [1, 39].map(|count| {
        let mut command = via(&other, &format!("recv orders --queue print --count {count}"));
        start_worker(&folder, command.stdout(file.try_clone().unwrap()))
    });
    // One attribute announces all workers of a member, so a reply proves that they are known.
    let _probe = serve(&folder, via(&other, "serve probe"), "cat");
    wait_for("the groups are known", || ask(&agent, "request probe x") == "x");
    for (command, numbers) in
        [(via(&agent, "send orders"), 0..20), (beside(&agent, "send orders"), 20..40)]
    {
        let output =
            run(command, String::from_iter(numbers.map(|it| format!("{it}\n"))).as_bytes());
        assert!(output.status.success(), "{output:?}");
    }
    for file in ["billed", "printed"] {
        wait_for(file, || read(folder.0.join(file)).lines().count() >= 40);
        let mut numbers: Vec<u32> =
            read(folder.0.join(file)).lines().map(|it| it.parse().unwrap()).collect();
        numbers.sort_unstable();
        assert_eq!(numbers, Vec::from_iter(0..40), "{file}");
    }
    assert_eq!(printers.each_mut().map(|it| it.finish().code()), [Some(0); 2]);
}

#[test]
fn the_send_command_with_the_wait_flag_fails_unless_all_jobs_complete() {
    let (folder, agent) = first("wait");
    let send = |lines: &[u8]| result(start(via(&agent, "send --json --wait --members 1 t"), lines));
    assert_eq!(send(b"0\n"), "incomplete", "there is no worker");
    let script = "sleep .2; echo >> done; exit $(cat)";
    let _worker = serve(&folder, via(&agent, "serve t --queue q"), script);
    assert_eq!(send(b"0\n1\n"), "incomplete");
    assert!(send(b"0\n0\n").contains(r#""messages":2"#));
    assert_eq!(read(folder.0.join("done")).len(), 4);
}

#[test]
fn send_waits_for_its_own_jobs_only_and_queues_shows_the_others() {
    let (folder, agent) = first("own-jobs");
    let script =
        format!("job=$(cat); [ $job != fails ] || exit 1; [ $job != held ] || {{ {HOLD}; }}");
    let _worker = serve(&folder, via(&agent, "serve t --queue q --concurrency 3"), &script);
    let mut own = via(&agent, "send t --wait").stdin(Stdio::piped()).spawn().unwrap();
    own.stdin.as_mut().unwrap().write_all(b"held\n").unwrap();
    let _ = held(&folder);
    assert!(!run(via(&agent, "send t --wait"), b"fails\n").status.success());
    assert!(run(via(&agent, "send t --wait"), b"works\n").status.success());
    let list: Value = serde_json::from_str(&ask(&agent, "queues --json")).unwrap();
    let fields =
        ["group", "topic", "workers", "backlog"].map(|it| list["queues"][0][it].to_string());
    assert_eq!(fields, [r#""q""#, r#""t""#, "1", "1"]);
    release(&folder);
    drop(own.stdin.take());
    assert!(own.wait().unwrap().success());
}

#[test]
fn with_redelivery_100_000_jobs_complete_while_workers_are_killed_paused_and_added() {
    const JOBS: usize = 100_000;
    let (folder, agent) = first("repeats");
    let file = |number: usize| folder.0.join(format!("{number}.json"));
    let add = |number| {
        let mut command = beside(&agent, "recv --json t --queue q --repeats 20");
        Process::spawn(command.stdout(File::create(file(number)).unwrap()))
    };
    let mut workers = vec![add(0), add(1)];
    wait_for("the rows announce them", || serving_members(&agent) == 2);
    let mut sender = via(&agent, "send --wait t").stdin(Stdio::piped()).spawn().unwrap();
    let mut lines = (0..JOBS).map(|it| format!("{it}\n"));
    for (victim, signal) in
        [Signal::KILL, Signal::TERM, Signal::STOP, Signal::KILL].into_iter().enumerate()
    {
        workers.push(add(victim + 2));
        let (part, before) =
            (String::from_iter(lines.by_ref().take(JOBS / 4)), read(file(victim)).len());
        sender.stdin.as_mut().unwrap().write_all(part.as_bytes()).unwrap();
        wait_for("the victim works", || read(file(victim)).len() > before);
        workers[victim].signal(signal);
    }
    assert!(sender.wait().unwrap().success());
    let mut runs = vec![Vec::new(); JOBS];
    for text in (0..workers.len()).map(|it| read(file(it))) {
        // A killed worker may leave half a line.
        for job in text.lines().filter_map(|it| serde_json::from_str::<Value>(it).ok()) {
            runs[job["text"].as_str().unwrap().parse::<usize>().unwrap()]
                .push(job["again"] == true);
        }
    }
    let is_wrong =
        |marks: &Vec<bool>| marks.is_empty() || marks.iter().filter(|it| !**it).count() > 1;
    assert_eq!(runs.iter().position(is_wrong), None);
}

#[test]
fn send_without_an_agent_fails_if_a_queue_group_does_not_accept_all_jobs() {
    let (folder, agent) = first("unsent");
    let _worker = serve(&folder, via(&agent, "serve t --queue q"), HOLD);
    wait_for("the row announces it", || serving_members(&agent) == 1);
    let output = run(beside(&agent, "send t"), b"1\n2\n");
    let _ = held(&folder);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
}

#[tokio::test]
async fn no_request_with_retry_fails_when_one_of_four_workers_is_killed() {
    let (folder, seed) = first("load");
    let slow = format!("if [ -e stall ]; then {HOLD}; fi; exec cat");
    let mut workers = Vec::from(["b", "c", "d", "victim"].map(|name| {
        let agent = peer(&folder, name, &seed);
        let mut command = via(&agent, "serve t --concurrency 16");
        let worker = match name {
            "victim" => serve(&folder, command, &slow),
            _ => start_worker(&folder, command.args(["--", "cat"])),
        };
        // The agent is killed first, so that it cannot report its worker's death.
        (agent, worker)
    }));
    wait_for("all workers are known", || ask(&seed, "request --all t").matches('\t').count() == 4);
    let builder = Node::builder().bind(SocketAddr::from(([127, 0, 0, 1], 0)));
    let node = builder.seed_names([seed.at("address")]).start().await.unwrap();
    patiently(node.wait_for_members(6)).await.unwrap();
    let (mut open, mut ticks) = (JoinSet::new(), tokio::time::interval(Duration::from_millis(1)));
    let mut after_kill = 0;
    for number in 0..30_000 {
        ticks.tick().await;
        let request = node.topic("t").request(number.to_string()).timeout(HANG_LIMIT);
        open.spawn(async move {
            assert_eq!(request.retry().await.unwrap().payload, number.to_string());
        });
        // A machine that cannot keep the rate slows the sender down.
        if open.len() > 2000 {
            open.join_next().await.unwrap().unwrap();
        }
        if number == 1000 {
            File::create(folder.0.join("stall")).unwrap();
        } else if folder.0.join("held").exists() {
            workers.truncate(3);
            after_kill += 1;
        }
        if after_kill == 2000 {
            break;
        }
    }
    open.join_all().await;
    assert!(after_kill == 2000 && node.rpc_stats().failovers > 0, "{:?}", node.rpc_stats());
}

async fn add(node: &Node) -> Result<f64, Box<dyn std::error::Error>> {
    let mut worker = node.topic("sum").serve().await?;
    tokio::spawn(async move {
        while let Some(job) = worker.next().await {
            match job.json::<(f64, f64)>().and_then(|(a, b)| spinglass::json(&(a + b))) {
                Ok(sum) => job.reply(sum).expect("a number fits into a reply"),
                Err(error) => job.fail(&error.to_string()),
            }
        }
    });
    let reply = node.topic("sum").request(spinglass::json(&(1.5, 2.0))?).retry().await?;
    Ok(reply.json()?)
}

#[tokio::test]
async fn the_rust_example_in_the_requests_guide_runs() {
    let (_, example) =
        include_str!("../../../docs/guides/requests.md").split_once("async fn").unwrap();
    assert!(include_str!("requests.rs").contains(example.split_once("```").unwrap().0));
    let node = Node::builder().bind(SocketAddr::from(([127, 0, 0, 1], 0))).start().await.unwrap();
    assert_eq!(add(&node).await.unwrap(), 3.5);
}
