//! Arbitrary input at an agent's listeners: the agent closes the connection, or answers, and serves
//! the next client.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use spinglass::Node;
use spinglass_doors::sql::{Access, Users};
use spinglass_doors::{http, sql as sql_door};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// The number of fuzz inputs between two checks that the servers still accept clients.
const LOOK_EVERY: u64 = 64;
/// How long a server may stay silent, without closing, after the client stops sending. It allows
/// for a statement that computes or waits for other agents.
const DONE_WITHIN: Duration = Duration::from_secs(20);

/// How long the fuzzer's HTTP client waits for a response before closing its sending side, after
/// which the server no longer answers.
const ANSWER_WITHIN: Duration = Duration::from_millis(2);
/// The content type of server-sent events, whose response ends only when the client disconnects.
const STREAM: &[u8] = b"text/event-stream";
/// A PostgreSQL 3.0 startup message for the user `me` and the database `spinglass`.
pub const LOGIN: &[u8] = b"\0\0\0\x24\0\x03\0\0user\0me\0database\0spinglass\0\0";

struct Doors {
    http: SocketAddr,
    sql: SocketAddr,
    /// The address of a second SQL server, which requires a password.
    guarded: SocketAddr,
    /// The runtime and node, held only to keep the servers under test running.
    _serving: (Runtime, Arc<Node>),
}

/// Whether any task has panicked. No client would notice a panic in a connection's task.
static PANICKED: AtomicBool = AtomicBool::new(false);

fn doors() -> &'static Doors {
    static DOORS: OnceLock<Doors> = OnceLock::new();
    DOORS.get_or_init(|| {
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICKED.store(true, Ordering::Relaxed);
            before(panic);
        }));
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("runtime should start");
        let (node, [http, sql, guarded]) = runtime.block_on(async {
            // Programs that do not begin in Rust end by this signal when a client is gone.
            let _ = signal(SignalKind::pipe()).expect("SIGPIPE handler should install");
            let bind = SocketAddr::from(([127, 0, 0, 1], 0));
            let node =
                Arc::new(Node::builder().bind(bind).start().await.expect("node should start"));
            let open = async || TcpListener::bind(bind).await.expect("bind should succeed");
            let (http, sql, guarded) = (open().await, open().await, open().await);
            let at =
                [&http, &sql, &guarded].map(|door| door.local_addr().expect("socket is bound"));
            let (_, token) = watch::channel(None);
            let (_, access) = watch::channel(Access::default());
            let (_, strict) = watch::channel(Access { users: Some(users()), tls: None });
            let claims: spinglass_doors::Claims = Arc::new(|_: &str| ());
            let (is_open, has_seeds) = (true, false);
            let settings = http::Settings {
                has_seeds,
                token,
                is_open,
                claims: Arc::clone(&claims),
                experiment: None,
                store: None,
                keeper: None,
                dns: spinglass_doors::dns::Counts::default(),
            };
            tokio::spawn(http::serve(http, Arc::downgrade(&node), settings));
            for (door, access) in [(sql, access), (guarded, strict)] {
                let claims = Arc::clone(&claims);
                let settings = sql_door::Settings { access, is_open, claims, store: None };
                tokio::spawn(sql_door::serve(door, Arc::downgrade(&node), settings));
            }
            (node, at)
        });
        Doors { http, sql, guarded, _serving: (runtime, node) }
    })
}

/// Creates a SQL user list with the single user `me`, whose password no test supplies.
fn users() -> Users {
    let file = spinglass_testbed::scratch("strange");
    let verifier = sql_door::verifier("secret").expect("the OS should supply a salt");
    std::fs::write(&file, format!("[users.me]\npassword = \"{verifier}\"\n"))
        .expect("users file is writable");
    let users = Users::load(&file).expect("users file should load");
    std::fs::remove_file(file).expect("users file should be removable");
    users
}

/// Sends `bytes` to a server, waits up to `wait` for a response to begin, and half-closes the
/// connection. Returns everything received until the server closes it.
fn say(door: SocketAddr, bytes: &[u8], wait: Duration) -> Vec<u8> {
    let mut stream = TcpStream::connect(door).expect("server should accept");
    // A server may close before it has read everything.
    let _ = stream.write_all(bytes);
    if !wait.is_zero() {
        stream.set_read_timeout(Some(wait)).expect("timeout should be nonzero");
        let _ = stream.peek(&mut [0]);
    }
    let _ = stream.shutdown(Shutdown::Write);
    stream.set_read_timeout(Some(DONE_WITHIN)).expect("timeout should be nonzero");
    let mut answer = Vec::new();
    let mut piece = [0; 1 << 14];
    loop {
        assert!(!PANICKED.load(Ordering::Relaxed), "{} made a door panic", bytes.escape_ascii());
        match stream.read(&mut piece) {
            Ok(0) => return answer,
            Ok(bytes) => answer.extend_from_slice(piece.get(..bytes).unwrap_or_default()),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                let (said, answer) = (bytes.escape_ascii(), answer.escape_ascii());
                panic!("after {DONE_WITHIN:?} the door holds on: {said} gives {answer}")
            }
            // A fuzzer's timer interrupts reads.
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // The server may reset the connection if it has unread data.
            Err(_) => return answer,
        }
        let is_http = answer.starts_with(b"HTTP/");
        if is_http && answer.windows(STREAM.len()).any(|bytes| bytes == STREAM) {
            return answer;
        }
    }
}

fn look_now_and_then() {
    static INPUTS: AtomicU64 = AtomicU64::new(0);
    if INPUTS.fetch_add(1, Ordering::Relaxed).is_multiple_of(LOOK_EVERY) {
        let health =
            say(doors().http, b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", DONE_WITHIN);
        assert!(health.starts_with(b"HTTP/1.1 200"), "{}", String::from_utf8_lossy(&health));
        let one = say(doors().sql, &[LOGIN, &query("SELECT 1")].concat(), Duration::ZERO);
        assert!(one.ends_with(b"SELECT 1\0Z\0\0\0\x05I"), "{}", String::from_utf8_lossy(&one));
    }
}

/// Encodes `sql` as a PostgreSQL simple query message.
pub fn query(sql: &str) -> Vec<u8> {
    message(b'Q', &[sql.as_bytes(), b"\0"].concat())
}

/// Frames `body` as a PostgreSQL protocol message with the type byte `kind`.
pub fn message(kind: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 4).expect("length should fit in 32 bits").to_be_bytes();
    [&[kind], &length[..], body].concat()
}

/// Sends bytes to the HTTP server.
pub fn http(bytes: &[u8]) {
    look_now_and_then();
    let answer = say(doors().http, bytes, ANSWER_WITHIN);
    assert!(answer.is_empty() || answer.starts_with(b"HTTP/1."), "{answer:?}");
}

/// Fuzz target: sends `bytes` to the SQL server. The first byte selects whether the rest is sent
/// before login, after login, during password authentication, or as a typed parameter.
pub fn sql(bytes: &[u8]) {
    look_now_and_then();
    let Some((first, rest)) = bytes.split_first() else { return };
    let logged_in = [LOGIN, rest].concat();
    match first % 4 {
        0 => drop(say(doors().sql, rest, Duration::ZERO)),
        1 => drop(say(doors().sql, &logged_in, Duration::ZERO)),
        2 => drop(say(doors().guarded, &logged_in, Duration::ZERO)),
        _ => typed(rest),
    }
}

/// SQL statements that take one parameter, `$1`, to which the fuzzer binds its values.
const WITH_PARAMETER: [&str; 6] = [
    "SELECT $1",
    "SELECT count(*) FROM events WHERE at > $1",
    "SELECT kind FROM events WHERE at BETWEEN $1 AND now() ORDER BY at - $1",
    "SELECT count(*) FROM members WHERE id = ANY($1)",
    "SELECT $1::text, $1::timestamptz, $1::date, $1::int[]",
    "UPDATE self SET value = $1",
];
/// The PostgreSQL types with their own value format whose parameters are fuzzed, each as its OID
/// and the OID of its array type.
const TYPES: [(i32, i32); 18] = [
    (16, 1000),
    (17, 1001),
    (20, 1016),
    (21, 1005),
    (23, 1007),
    (25, 1009),
    (26, 1028),
    (114, 199),
    (700, 1021),
    (701, 1022),
    (1082, 1182),
    (1083, 1183),
    (1114, 1115),
    (1184, 1185),
    (1186, 1187),
    (1266, 1270),
    (1700, 1231),
    (3802, 3807),
];

/// Runs a statement with a parameter of a declared type. The first byte selects the statement and
/// the parameter's format. The following bytes build the value piece by piece, so that a few bytes
/// reach the limits of any type, and arrays within arrays.
fn typed(bytes: &[u8]) {
    let Some((first, rest)) = bytes.split_first() else { return };
    let (mut of, mut value) = (TYPES[0], Vec::new());
    let mut rest = rest.iter();
    while let Some(piece) = rest.next() {
        match piece % 10 {
            0 => {
                let next = rest.next().copied().unwrap_or_default();
                (of, value) = (TYPES[usize::from(next) % TYPES.len()], Vec::new());
            }
            1 => value.extend(rest.next()),
            2 => value.extend(i32::from(rest.next().copied().unwrap_or_default()).to_be_bytes()),
            3 => value.extend(i32::MAX.to_be_bytes()),
            4 => value.extend(i32::MIN.to_be_bytes()),
            5 => value.extend(i64::MAX.to_be_bytes()),
            6 => value.extend(i64::MIN.to_be_bytes()),
            7 => value.extend((-1_i32).to_be_bytes()),
            // An array with one element: the value so far.
            _ => {
                let length = i32::try_from(value.len()).expect("length should fit in 32 bits");
                let head = [1, 0, of.0, 1, 1, length].map(i32::to_be_bytes).concat();
                value = [head, value].concat();
                of.0 = of.1;
            }
        }
    }
    let sql = WITH_PARAMETER[usize::from(first / 2) % WITH_PARAMETER.len()];
    let parse = [b"\0", sql.as_bytes(), b"\0\0\x01", &of.0.to_be_bytes()].concat();
    let length = i32::try_from(value.len()).expect("length should fit in 32 bits").to_be_bytes();
    let form = [first % 2];
    let bind: [&[u8]; 6] = [b"\0\0\0\x01\0", &form, b"\0\x01", &length, &value, b"\0\0"];
    let messages = [
        LOGIN.to_vec(),
        message(b'P', &parse),
        message(b'B', &bind.concat()),
        message(b'E', b"\0\0\0\0\0"),
        message(b'S', b""),
        query("SELECT 'after'"),
    ];
    let answer = say(doors().sql, &messages.concat(), Duration::ZERO);
    let is_answered = answer.windows(5).any(|bytes| bytes == b"after");
    assert!(is_answered, "{bytes:?}, {of:?}: {}", String::from_utf8_lossy(&answer));
}

/// Sends a statement to the SQL server, and checks that it answers this one and the next one.
pub fn statement(bytes: &[u8]) {
    look_now_and_then();
    let text = String::from_utf8_lossy(bytes).replace('\0', " ");
    // Ends a transaction or a COPY that the statement began.
    let messages = [LOGIN, b"", &query("SET statement_timeout = '200ms'"), &query(&text)].concat();
    let messages = [&messages[..], &query("ROLLBACK"), &query("SELECT 'after'")].concat();
    let answer = say(doors().sql, &messages, Duration::ZERO);
    let is_answered = answer.windows(5).any(|bytes| bytes == b"after");
    assert!(is_answered, "{text:?}: {}", String::from_utf8_lossy(&answer));
}
