//! Standard clients of PostgreSQL, and a browser, against live agents: two in one region, one in
//! another.
//!
//! `cargo xtask test` installs them, and sets `SPINGLASS_CLIENTS` to the folder of the Python
//! clients. Without it their tests are skipped: `cargo test` alone needs nothing but psql.

mod crowds;
mod front_ends;
mod spreadsheets;
mod values;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use spinglass_testbed::{Agent, SHELL_WAITS, observe, wait_for};

use crate::agents::{PATIENT_SQL, psql_command};
use crate::machines::require::{Need, clients, require};

fn start(name: &str, region: &str, seed: Option<&str>, more: &[&str]) -> Agent {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["agent", "--json", "--bind", "127.0.0.1:0", "--name", name]);
    command.args(["--region", region, "--sql", "127.0.0.1:0", "--http", "127.0.0.1:0"]);
    command.arg("--socket").arg(folder().join(format!("{name}.sock"))).args(more);
    Agent::start(
        command.args(seed.map(|seed| format!("--seeds={seed}"))).args(["--set", "up=true"]),
    )
}

/// Creates and returns a temporary directory private to this test process.
fn folder() -> PathBuf {
    let folder = spinglass_testbed::scratch("clients");
    std::fs::create_dir_all(&folder).expect("mkdir succeeds");
    folder
}

/// Starts three agents in two regions, and waits until each sees all three in `hosts`.
fn fleet() -> [Agent; 3] {
    let first = start("web1", "/usa/ithaca", None, &[]);
    let seed = first.address.clone();
    let second = start("web2", "/usa/ithaca", Some(&seed), &[]);
    let third = start("web3", "/usa/boston", Some(&seed), &[]);
    for agent in [&first, &second, &third] {
        wait_for_answer(agent, "SELECT count(cpus) FROM hosts WHERE up", "3");
    }
    wait_for_answer(&first, "SELECT count(*) FROM members WHERE region = '/usa/ithaca'", "2");
    wait_for_answer(&first, "SELECT min(kind) FROM events", "up");
    [first, second, third]
}

fn psql(agent: &Agent, user: &str, arguments: &[&str]) -> Output {
    let mut command = psql_command();
    command.args(["-X", "-h", "127.0.0.1", "-p", agent.port("sql"), "-U", user, "-d", "spinglass"]);
    command.env_remove("PGPASSWORD").args(arguments).output().expect("psql is installed")
}

fn answer(agent: &Agent, sql: &str) -> String {
    let Output { stdout, stderr, .. } = psql(agent, "me", &["-At", "-c", sql]);
    String::from_utf8_lossy(&[stdout, stderr].concat()).trim().to_owned()
}

#[track_caller]
fn wait_for_answer(agent: &Agent, sql: &str, expected: &str) {
    wait_for(&format!("{sql} gives {expected}"), || observe(answer(agent, sql)) == expected);
}

fn run(mut command: Command) {
    let Output { status, stdout, stderr } = command.output().expect("the program runs");
    let said = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
    assert!(status.success(), "{command:?}\n{said}");
    print!("{said}");
}

/// Runs a script in the Python environment that has the third-party clients installed, or skips it
/// if there is none.
fn run_python(script: &str, arguments: &[&str]) {
    if !require(&[Need::Clients]) {
        return;
    }
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients");
    let mut command = Command::new(clients().expect("clients are installed").join("bin/python"));
    command.arg(folder.join(script)).args(arguments).envs([PATIENT_SQL]);
    run(command);
}

#[test]
fn psql_can_query_update_and_describe_the_fleet_tables() {
    let fleet = fleet();
    let [first, second, _] = &fleet;
    let by_zone = "SELECT zone, count(*) FROM hosts GROUP BY zone ORDER BY zone";
    assert_eq!(answer(first, by_zone), "/usa/boston|1\n/usa/ithaca|2");
    assert_eq!(answer(first, "SELECT name FROM \"/usa\" ORDER BY name"), "boston\nithaca");
    // A zone that is not on this agent's path.
    let elsewhere = answer(first, "SELECT name, age >= 0 FROM \"/usa/boston\"");
    assert!(elsewhere.starts_with("web3|t"), "{elsewhere}");
    let join = "SELECT h.id FROM hosts h JOIN zones z ON z.name = h.id WHERE z.own ORDER BY 1";
    assert_eq!(answer(first, join), "web1");
    assert_eq!(answer(first, "UPDATE self SET role = 'db', n = 1 + 2 WHERE up"), "UPDATE 1");
    assert_eq!(answer(first, "SELECT role, n FROM self"), "db|3");
    // A transaction changes all or nothing.
    assert!(answer(first, "UPDATE self SET n = 4, id = 'x'").contains("id"));
    assert_eq!(answer(first, "SELECT n FROM self"), "3");
    wait_for_answer(second, "SELECT role FROM hosts WHERE id = 'web1'", "db");
    let install = "SELECT summary_install('/usa', 'most', 'SELECT MAX(n) AS most FROM zone')";
    assert_eq!(answer(first, install), "installed");
    wait_for_answer(second, "SELECT most FROM \"/usa\" WHERE name = 'ithaca'", "3");
    assert_eq!(answer(first, "SELECT summary_remove('/usa', 'most')"), "removed");
    for (sql, expected) in [
        ("\\dt", "public|hosts|table"),
        ("\\dt+", "|0 bytes|"),
        ("\\dv", "public|/usa/ithaca|view"),
        ("\\d hosts", "cpus|bigint"),
        ("\\d+ self", "own|boolean"),
        ("\\dn", "public"),
        ("\\l", "spinglass"),
        ("\\l+", "|0 bytes|pg_default|"),
        ("\\du", "spinglass"),
        ("\\conninfo", "spinglass"),
        ("\\copy (SELECT id, role FROM hosts WHERE id = 'web1') TO STDOUT CSV HEADER", "web1,db"),
        ("SHOW server_version", "16"),
        ("SELECT * FROM nowhere", "no such table: nowhere"),
        ("SELEC 1", "syntax error"),
        ("DELETE FROM hosts", "not for these tables"),
        ("UPDATE hosts SET a = 1", "its own row alone"),
        ("UPDATE self SET id = 'x'", "id"),
        ("SELECT load_extension('x')", "not authorized"),
        ("SELECT * FROM sqlite_master", "prohibited"),
        ("SELECT * FROM pragma_database_list", "not authorized"),
    ] {
        let said = answer(first, sql);
        assert!(said.contains(expected), "{sql}\n{said}");
    }
    let bomb = "SET statement_timeout = '100ms'; WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT \
                n + 1 FROM r) SELECT count(*) FROM r";
    assert!(answer(first, bomb).contains("took too long"));
    let bomb = "SELECT hex(zeroblob(100000000))";
    assert!(answer(first, bomb).contains("too big"), "{}", answer(first, bomb));
}

#[test]
fn password_authenticated_sql_users_get_the_permissions_in_the_users_file() {
    let file = folder().join("users.toml");
    let mut users = std::fs::File::create(&file).expect("the file is created");
    for (name, more) in [("reader", ""), ("writer", "changes = true\n")] {
        let mut keygen = Command::new(env!("CARGO_BIN_EXE_spinglass"));
        keygen
            .args(["keygen", "--sql-password", name])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut keygen = keygen.spawn().expect("the program that cargo built runs");
        let mut input = keygen.stdin.take().expect("stdin is piped");
        writeln!(input, "secret of {name}").expect("keygen reads the password");
        drop(input);
        let output = keygen.wait_with_output().expect("keygen exits");
        assert!(output.status.success() && !output.stdout.windows(6).any(|it| it == b"secret"));
        users.write_all(&output.stdout).expect("the file is written");
        users.write_all(more.as_bytes()).expect("the file is written");
    }
    let file = file.display().to_string();
    let agent = start("guarded", "/", None, &["--sql-users", &file]);
    let ask = |user: &str, password: &str, sql: &str| {
        let at = format!("host=127.0.0.1 port={} dbname=spinglass user={user}", agent.port("sql"));
        let mut command = psql_command();
        command.args(["-X", "-w", "-At", "-d", &at, "-c", sql]).env("PGPASSWORD", password);
        let Output { stdout, stderr, .. } = command.output().expect("psql is installed");
        String::from_utf8_lossy(&[stdout, stderr].concat()).trim().to_owned()
    };
    assert_eq!(ask("reader", "secret of reader", "SELECT id FROM self"), "guarded");
    for sql in ["UPDATE self SET a = 1", "NOTIFY a", "SELECT summary_remove('/', 'a')"] {
        assert!(ask("reader", "secret of reader", sql).contains("permission denied"), "{sql}");
    }
    assert_eq!(ask("writer", "secret of writer", "UPDATE self SET a = 1"), "UPDATE 1");
    for (user, password) in [("writer", "secret of reader"), ("nobody", "x")] {
        assert!(ask(user, password, "SELECT 1").contains("authentication failed"), "{user}");
    }
}

#[test]
fn psycopg_works_with_the_agents_sql_server() {
    let [first, second, _third] = &fleet();
    run_python("with_psycopg.py", &[first.port("sql"), second.port("sql")]);
}

#[test]
fn asyncpg_sqlalchemy_and_odbc_work_with_the_agents_sql_server() {
    let [first, _second, _third] = &fleet();
    run_python("with_asyncpg.py", &[first.port("sql")]);
    run_python("with_sqlalchemy.py", &[first.port("sql")]);
    run_python("with_odbc.py", &[first.port("sql")]);
}

#[test]
fn a_browser_shows_the_console() {
    let file = folder().join("token");
    let file = file.display().to_string();
    std::fs::write(&file, "a-token-of-the-test\n").expect("the file is written");
    let first = start("web1", "/usa/ithaca", None, &[]);
    let more = ["--http-token", &file];
    let second = start("web2", "/usa/ithaca", Some(&first.address), &more);
    wait_for_answer(&first, "SELECT count(cpus) FROM hosts WHERE up", "2");
    run_python("with_browser.py", &[first.port("http"), second.port("http"), &file]);
}

#[test]
fn a_browser_shows_failed_machines() {
    run_python("with_fleet.py", &[env!("CARGO_BIN_EXE_spinglass"), "3", "0"]);
}

#[test]
fn a_browser_shows_what_the_other_front_ends_show() {
    run_python("with_operator.py", &[env!("CARGO_BIN_EXE_spinglass"), "Running", "LoneStore"]);
}

#[test]
fn a_browser_follows_restarts_and_deaths() {
    run_python("with_operator.py", &[env!("CARGO_BIN_EXE_spinglass"), "Restart", "Deaths"]);
}

#[test]
fn a_browser_operates_the_demo_controls() {
    run_python("with_demo.py", &[env!("CARGO_BIN_EXE_spinglass")]);
}

/// Defines the shell function `expect`, which retries a command until its output contains all the
/// given words.
const EXPECT: &str = r#"
set -m
says() {
    local said word
    said=$(eval "$1" 2>&1)
    for word in $2; do [[ $said = *"$word"* ]] || { echo "$said"; return 1; }; done
}
expect() { eventually says "$@" || { kill $(jobs -p); exit 1; }; }
"#;

/// Runs every command of docs/start/tutorial.md in one shell, inside a private network namespace.
#[test]
fn the_tutorials_commands_produce_their_documented_output() {
    if !require(&[Need::UserNamespaces]) {
        return;
    }
    let text = include_str!("../../../../docs/start/tutorial.md");
    let mut script = EXPECT.to_owned();
    let mut commands = 0;
    for block in text.split("```sh\n").skip(1) {
        let block = block.split("```").next().expect("a split has a first part");
        for line in block.lines() {
            commands += 1;
            match line.split_once(" # ") {
                Some((command, words)) => {
                    let quoted = command.replace('\'', "'\\''");
                    script += &format!("expect '{quoted}' '{words}'\n");
                }
                None => script += &format!("{line}\n"),
            }
        }
    }
    assert!(commands >= 15, "the tutorial has commands: {commands}");
    run(in_a_network_of_its_own(&script));
}

/// Builds a command that runs `script` in a private network namespace, with `spinglass` on the
/// `PATH`.
fn in_a_network_of_its_own(script: &str) -> Command {
    let program = Path::new(env!("CARGO_BIN_EXE_spinglass"));
    let folder = program.parent().expect("the path has a parent").display();
    let path = std::env::var("PATH").unwrap_or_default();
    let mut shell = Command::new("unshare");
    shell.args(["-r", "-n", "bash", "-c"]).arg(format!("{SHELL_WAITS}ip link set lo up\n{script}"));
    shell.env("PATH", format!("{folder}:{path}")).env_remove("SPINGLASS_SOCKET");
    shell.envs([PATIENT_SQL]);
    shell
}

/// A script that tests remote SQL logins: by TLS and password, by certificate, and by neither. A
/// certificate that names no user needs a password; one from another CA is rejected.
const FROM_AFAR: &str = r#"
ip addr add 10.9.9.9/32 dev lo
cd "$FOLDER"
spinglass keygen --group group.key > said
{ echo secret | spinglass keygen --sql-password alice; echo '[users.carol]'; } > users.toml
chmod 600 *.key
spinglass agent --group-key group.key --bind 127.0.0.1:0 --no-http --socket afar.sock \
    --sql 10.9.9.9:7754 --sql-users users.toml --sql-tls-cert afar.crt --sql-tls-key afar.key \
    --sql-tls-clients certifier.crt &
agent=$!
ask() { PGPASSWORD=$2 psql -X -w -At "host=10.9.9.9 port=7754 user=alice dbname=x sslmode=$1" \
    -c '\conninfo' -c 'SELECT 1' 2>&1; }
watched[$agent]=agent
eventually ask require secret
ask require secret > said
shown() { psql -X -w -At "host=10.9.9.9 port=7754 user=$1 dbname=x sslmode=require \
    sslcert=$2.crt sslkey=$2.key" -c 'SELECT 1' 2>&1; }
failed=
grep -q 'TLSv1.3' said && grep -qx 1 said || failed="TLS: $(cat said)"
ask disable secret | grep -q 'speaks TLS only' || failed="$failed clear: $(ask disable secret)"
ask require wrong | grep -q 'authentication failed' || failed="$failed $(ask require wrong)"
[ "$(shown carol carol)" = 1 ] || failed="$failed $(shown carol carol)"
shown alice carol | grep -q 'certificate is of carol, not of alice' || \
    failed="$failed $(shown alice carol)"
shown alice stranger | grep -q 'no password' || failed="$failed $(shown alice stranger)"
shown carol forger | grep -q 'alert' || failed="$failed $(shown carol forger)"
kill $agent
wait $agent
echo "$failed"
[ -z "$failed" ]
"#;

#[test]
fn remote_sql_clients_need_tls_and_a_password_or_a_certificate() {
    if !require(&[Need::UserNamespaces]) {
        return;
    }
    let folder = folder();
    let made = rcgen::generate_simple_self_signed(["afar".to_owned()]).expect("signing succeeds");
    let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
    std::fs::write(folder.join("afar.crt"), certificate).expect("the file is written");
    std::fs::write(folder.join("afar.key"), key).expect("the file is written");
    write_clients(&folder);
    let mut shell = in_a_network_of_its_own(FROM_AFAR);
    shell.env("FOLDER", folder);
    run(shell);
}

#[test]
fn the_helm_chart_renders_settings_that_an_agent_accepts() {
    let chart = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/helm/spinglass");
    let folder = folder().join("helm");
    std::fs::create_dir_all(&folder).expect("mkdir succeeds");
    let arguments = [Path::new(env!("CARGO_BIN_EXE_spinglass")), &chart, &folder];
    run_python("with_helm.py", &arguments.map(|path| path.to_str().expect("a UTF-8 path")));
}

/// Writes a CA and three client certificates to `folder`: one for a known SQL user, one for an
/// unknown name, and one from an untrusted CA.
fn write_clients(folder: &Path) {
    let certifier = || {
        let mut params = CertificateParams::new(Vec::new()).expect("valid parameters");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key is generated"))
            .expect("signing succeeds")
    };
    let (certifier, other) = (certifier(), certifier());
    std::fs::write(folder.join("certifier.crt"), certifier.pem()).expect("the file is written");
    let clients = [
        ("carol", "carol", &certifier),
        ("stranger", "stranger", &certifier),
        ("forger", "carol", &other),
    ];
    for (file, name, by) in clients {
        let mut params = CertificateParams::new(Vec::new()).expect("valid parameters");
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().expect("a key is generated");
        let certificate = params.signed_by(&key, by).expect("signing succeeds");
        std::fs::write(folder.join(format!("{file}.crt")), certificate.pem())
            .expect("the file is written");
        std::fs::write(folder.join(format!("{file}.key")), key.serialize_pem())
            .expect("the file is written");
    }
}

#[test]
fn jdbc_and_isql_work_with_the_agents_sql_server() {
    if !require(&[Need::Clients, Need::Program("java"), Need::Program("isql")]) {
        return;
    }
    let [first, _second, _third] = &fleet();
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/WithJdbc.java");
    let mut java = Command::new("java");
    java.args(["-cp", "/usr/share/java/postgresql.jar"]).arg(program).arg(first.port("sql"));
    run(java);
    let place = format!(
        "DRIVER={{PostgreSQL Unicode}};SERVER=127.0.0.1;PORT={};DATABASE=spinglass;UID=me;PWD=none",
        first.port("sql")
    );
    let mut isql = Command::new("isql");
    isql.args(["-k", &place, "-b", "-d|"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut isql = isql.spawn().expect("isql is installed");
    let mut input = isql.stdin.take().expect("stdin is piped");
    writeln!(input, "SELECT id, cpus > 0 FROM hosts ORDER BY id").expect("isql reads its input");
    drop(input);
    let said = isql.wait_with_output().expect("isql exits").stdout;
    let said = String::from_utf8_lossy(&said).into_owned();
    assert!(said.contains("web1|1") && said.contains("web3|1"), "{said}");
}
