//! Hostile and careless clients of an agent's listeners.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use spinglass_core::Prng;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{timeout, timeout_at};

use super::client::Client;

/// The number of connections that the abuse phase opens to each listener without sending anything.
const HALF_OPEN: usize = 500;
/// The number of abusive SQL clients that request a large result and never read it.
const SLOW_READERS: usize = 20;
/// The number of abusive SQL clients that send one non-terminating query after another.
const GREEDY: usize = 6;
/// The number of connections on which the abuse phase sends malformed messages.
const MALFORMED: usize = 2000;
/// An SQL query with a result of several megabytes, sent by the test clients that never read their
/// response.
const MUCH: &str = "SELECT hex(zeroblob(900000)) FROM generate_series(1, 8)";
/// A query that runs until the agent stops it.
const ENDLESS: &str = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) \
                       SELECT count(*) FROM r a, r b";

/// Counts of the silent connections, malformed messages, endless queries and slow readers that the
/// abuse phase produced.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Done {
    pub(super) half_open: usize,
    pub(super) malformed: usize,
    pub(super) endless: usize,
    pub(super) slow: usize,
}

/// Stress-tests the agent's SQL and HTTP servers for the given duration: first with endless
/// queries, slow readers and malformed messages, then with enough idle connections to lock out
/// other clients.
pub(super) async fn abuse(
    sql: SocketAddr,
    http: SocketAddr,
    seed: u64,
    duration: Duration,
) -> Done {
    let until = Instant::now() + duration;
    let mut slow = JoinSet::new();
    for _ in 0..SLOW_READERS {
        slow.spawn(read_nothing(sql, until));
    }
    let mut greedy = JoinSet::new();
    for _ in 0..GREEDY {
        greedy.spawn(ask_endlessly(sql, until));
    }
    let malformed = send_nonsense([sql, http], seed, duration / 2).await;
    let half_open = say_nothing([sql, http], until).await;
    let slow = slow.join_all().await.into_iter().filter(|came_in| *came_in).count();
    let endless = greedy.join_all().await.into_iter().sum();
    Done { half_open, malformed, endless, slow }
}

/// Sends a query with a large answer, and does not read it.
async fn read_nothing(sql: SocketAddr, until: Instant) -> bool {
    let connected = timeout_at(until.into(), Client::connect(sql)).await;
    let Ok(Ok(mut client)) = connected else { return false };
    let sent = client.send(MUCH).await.is_ok();
    tokio::time::sleep_until(until.into()).await;
    sent
}

/// Sends endless queries. Returns how many of them the agent stopped.
async fn ask_endlessly(sql: SocketAddr, until: Instant) -> usize {
    let mut stopped = 0;
    while Instant::now() < until {
        let Ok(Ok(mut client)) = timeout_at(until.into(), Client::connect(sql)).await else {
            break;
        };
        let asked = timeout_at(until.into(), client.ask(ENDLESS)).await;
        stopped += usize::from(matches!(asked, Ok(Err(_))));
    }
    stopped
}

async fn send_nonsense(doors: [SocketAddr; 2], seed: u64, duration: Duration) -> usize {
    let mut rng = Prng::new(seed).fork("malformed");
    let until = Instant::now() + duration;
    let mut sent = 0;
    for turn in 0..MALFORMED {
        let bytes: Vec<u8> = (0..rng.index(400)).map(|_| rng.below(256) as u8).collect();
        let hello: &[u8] = match turn % 4 {
            // The beginnings of a login and of a request.
            0 => &[0, 0, 0, 16, 0, 3, 0, 0, b'u', b's', b'e', b'r', 0, b'x', 0, 0],
            1 => b"GET /v1/zones HTTP/1.1\r\nHost: localhost\r\n",
            _ => &[],
        };
        let Some(door) = doors.get(turn % doors.len()) else { continue };
        if let Ok(Ok(mut stream)) = timeout_at(until.into(), TcpStream::connect(door)).await {
            let _refused = stream.write_all(&[hello, &bytes].concat()).await;
            sent += 1;
        }
        let next = until - duration * (MALFORMED - turn - 1) as u32 / MALFORMED as u32;
        tokio::time::sleep_until(next.into()).await;
    }
    sent
}

async fn say_nothing(doors: [SocketAddr; 2], until: Instant) -> usize {
    let mut silent = Vec::new();
    for door in doors {
        for _ in 0..HALF_OPEN {
            if Instant::now() >= until {
                return silent.len();
            }
            // A listener with a full queue accepts no connection for a while.
            let within = Duration::from_millis(100);
            if let Ok(Ok(stream)) = timeout(within, TcpStream::connect(door)).await {
                silent.push(stream);
            }
        }
    }
    tokio::time::sleep_until(until.into()).await;
    silent.len()
}
