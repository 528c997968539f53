//! Services by DNS, for clients that know nothing else: `web.service.spinglass` gives the machines
//! that serve `web`, drawn by weight.
//!
//! Answers come from memory. Other agents are asked only for a service that no nearby agent offers,
//! and few such questions wait at a time. This is no resolver: other domains are refused.

mod answers;
mod clients;
mod names;
mod query;
mod recent;
mod resolve;

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use spinglass::{Catalogue, Node, Partitions, Services};
use spinglass_agent::Agent;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use self::answers::{Found, Refusal, Request};
pub use self::clients::{Clients, IpNet};
use self::query::Code;
use self::recent::Recent;
use crate::listener::{Activity, Admission, accept, clients_max};

/// The maximum size of a DNS request.
const REQUEST_BYTES_MAX: usize = 4096;
/// Maximum number of UDP queries that may wait concurrently for data from other agents. Further
/// ones get SERVFAIL.
const SLOW_MAX: usize = 64;
/// How long a connection over TCP may be idle.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// The delay before receiving again after an error on the DNS server's UDP socket.
const AGAIN: Duration = Duration::from_millis(100);

/// The configuration and shared state of an agent's DNS server for service discovery.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The DNS domain under which service names are served, such as `spinglass`.
    pub domain: String,
    /// The counters in which the DNS server records its responses, by response code.
    pub counts: Counts,
    /// The source of partition assignments, used to resolve a service partition's DNS name to its
    /// owner.
    pub partitions: Partitions,
}

/// Shared counters of the DNS responses sent since startup, by response code.
#[derive(Debug, Clone, Default)]
pub struct Counts(Arc<[AtomicU64; 8]>);

impl Counts {
    const CODES: [(&'static str, Option<Code>); 8] = [
        ("noerror", Some(Code::NoError)),
        ("nxdomain", Some(Code::NxDomain)),
        ("refused", Some(Code::Refused)),
        ("formerr", Some(Code::FormErr)),
        ("servfail", Some(Code::ServFail)),
        ("notimp", Some(Code::NotImp)),
        ("badvers", Some(Code::BadVers)),
        ("dropped", None),
    ];

    /// Iterates over each DNS response code's name and count. `dropped` counts the queries that
    /// [`Clients`] rejected.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, u64)> {
        Self::CODES
            .into_iter()
            .map(|it| it.0)
            .zip(self.0.iter().map(|it| it.load(Ordering::Relaxed)))
    }

    fn add(&self, code: Option<Code>) {
        if let Some(at) = Self::CODES.iter().position(|it| it.1 == code) {
            self.0[at].fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[derive(Debug)]
struct Resolver {
    agent: Agent,
    services: Services,
    seen: watch::Receiver<Arc<Catalogue>>,
    settings: Settings,
    /// The labels of the served DNS domain, in lowercase.
    domain: Vec<String>,
    random: AtomicU64,
}

/// Serves DNS over UDP and TCP to any client, until the returned future is dropped.
pub async fn serve(udp: UdpSocket, tcp: TcpListener, node: Weak<Node>, settings: Settings) {
    serve_agent(udp, tcp, Agent::new(node), settings, None).await;
}

/// Serves DNS for an agent by UDP and TCP, until the task ends. If clients are given, only they are
/// served.
pub async fn serve_agent(
    udp: UdpSocket,
    tcp: TcpListener,
    agent: Agent,
    settings: Settings,
    clients: Option<Clients>,
) {
    let Ok(services) = agent.node().map(|node| node.services()) else { return };
    // The first answer waits for the first read of the table.
    if services.near().await.is_err() {
        return;
    }
    let resolver = Arc::new(Resolver {
        seen: services.watch(),
        domain: settings.domain.split('.').map(str::to_ascii_lowercase).collect(),
        random: AtomicU64::new(u64::from(std::process::id())),
        agent,
        services,
        settings,
    });
    let serve_connection = |stream: TcpStream, admission| {
        let allows = |it: &Clients| stream.peer_addr().is_ok_and(|peer| it.allows(peer.ip()));
        let resolver = clients.as_ref().is_none_or(allows).then(|| Arc::clone(&resolver));
        async move {
            // A server refuses by closing the connection [RFC 7766, section 6.2.3].
            if let (Some(resolver), Admission::Admitted(activity)) = (resolver, admission) {
                resolver.serve_connection(stream, activity).await;
            }
        }
    };
    tokio::join!(
        Arc::clone(&resolver).by_udp(udp, clients.clone()),
        accept(tcp, clients_max(), serve_connection)
    );
}

impl Resolver {
    async fn by_udp(self: Arc<Self>, socket: UdpSocket, mut clients: Option<Clients>) {
        let (socket, permits) = (Arc::new(socket), Arc::new(Semaphore::new(SLOW_MAX)));
        let mut slow = JoinSet::new();
        let (mut buffer, mut spare) = (vec![0; REQUEST_BYTES_MAX], Vec::new());
        let (mut seen, mut recent) = (self.seen.clone(), Recent::default());
        loop {
            while slow.try_join_next().is_some() {}
            let Ok((length, client)) = socket.recv_from(&mut buffer).await else {
                tokio::time::sleep(AGAIN).await;
                continue;
            };
            if clients.as_mut().is_some_and(|it| !it.admits(client.ip(), Instant::now)) {
                self.settings.counts.add(None);
                continue;
            }
            let bytes = buffer.get(..length).unwrap_or_default();
            // A change that comes right after this read concerns the next question.
            if seen.has_changed().unwrap_or(true) {
                seen.mark_unchanged();
                recent.clear();
            }
            if let Some(answer) = recent.find(bytes, self.random()) {
                self.settings.counts.add(Some(Code::NoError));
                let _ = socket.send_to(answer, client).await;
                continue;
            }
            let request = match self.read(bytes, &mut spare) {
                Ok(request) => request,
                Err(Refusal::Silence) => continue,
                Err(Refusal::Answer(_, answer)) => {
                    // A client that is gone needs no answer.
                    let _ = socket.send_to(&answer, client).await;
                    continue;
                }
            };
            let asked = self.asked(&request.labels);
            let found = self.at_once(asked.as_ref());
            let permit = match found {
                None => Arc::clone(&permits).try_acquire_owned().ok(),
                Some(_) => None,
            };
            if let Some(permit) = permit {
                let (resolver, socket) = (Arc::clone(&self), Arc::clone(&socket));
                let bytes = bytes.to_vec();
                slow.spawn(async move {
                    let answer = resolver.answer(&bytes, None).await;
                    let _ = socket.send_to(&answer.unwrap_or_default(), client).await;
                    drop(permit);
                });
                continue;
            }
            let found = found.unwrap_or(Found::Unknown);
            self.settings.counts.add(Some(found.code()));
            let answer = request.answer(&found, &self.settings.domain, None);
            if matches!(found, Found::Instances(_)) {
                recent.keep(bytes, &answer);
            }
            let _ = socket.send_to(&answer, client).await;
        }
    }

    /// Answers the length-prefixed DNS queries on one TCP connection, until it closes or idles out.
    async fn serve_connection(self: Arc<Self>, mut stream: TcpStream, activity: Activity) {
        let _ = stream.set_nodelay(true);
        while let Ok(Ok(request)) = timeout(IDLE_MAX, next(&mut stream)).await {
            let _busy = activity.busy();
            let Some(answer) = self.answer(&request, Some(usize::from(u16::MAX))).await else {
                return;
            };
            let length = u16::try_from(answer.len()).unwrap_or(u16::MAX);
            let framed = [&length.to_be_bytes()[..], &answer].concat();
            match timeout(IDLE_MAX, stream.write_all(&framed)).await {
                Ok(Ok(())) => (),
                _ => return,
            }
        }
    }

    fn read<'a>(&self, bytes: &'a [u8], spare: &'a mut Vec<u8>) -> Result<Request<'a>, Refusal> {
        let request = Request::read(bytes, spare);
        if let Err(Refusal::Answer(code, _)) = request {
            self.settings.counts.add(Some(code));
        }
        request
    }

    /// Resolves a DNS query, asking other agents if necessary. Returns the encoded response, or
    /// `None` if the query must be ignored.
    async fn answer(&self, bytes: &[u8], most: Option<usize>) -> Option<Vec<u8>> {
        let mut spare = Vec::new();
        let request = match self.read(bytes, &mut spare) {
            Ok(request) => request,
            Err(Refusal::Answer(_, answer)) => return Some(answer),
            Err(Refusal::Silence) => return None,
        };
        let asked = self.asked(&request.labels);
        let found = match self.at_once(asked.as_ref()) {
            Some(found) => found,
            None => self.slowly(asked.as_ref()).await,
        };
        self.settings.counts.add(Some(found.code()));
        Some(request.answer(&found, &self.settings.domain, most))
    }
}

async fn next(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length = usize::from(stream.read_u16().await?);
    if length > REQUEST_BYTES_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut request = vec![0; length];
    stream.read_exact(&mut request).await?;
    Ok(request)
}
