//! Services by DNS, for clients that know nothing else: `web.service.spinglass` gives the machines
//! that serve `web`, drawn by weight.
//!
//! Answers come from memory. Other agents are asked only for a service that nobody near offers, and
//! few such questions wait at a time. This is no resolver: other domains are refused.

mod answers;
mod names;
mod recent;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use spinglass::{
    Catalogue, Instance, Instances, Node, Partitions, RowKind, Server, Service, Services, ZonePath,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use self::answers::{Found, Refusal, Request};
use self::names::{Asked, asked};
use self::recent::Recent;
use crate::accept::accept;

/// The largest request.
const REQUEST_BYTES_MAX: usize = 4096;
/// Questions that wait for other agents at a time; more get the answer that is in memory.
const SLOW_MAX: usize = 64;
/// TCP clients at a time, and how long one may say nothing.
const CLIENTS_MAX: usize = 64;
const IDLE_MAX: Duration = Duration::from_secs(10);
/// The pause after the socket failed.
const AGAIN: Duration = Duration::from_millis(100);

/// Settings of the door.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The domain, such as `spinglass`.
    pub domain: String,
    /// The numbers of answers.
    pub counts: Counts,
    /// The assignments of partitioned services.
    pub partitions: Partitions,
}

/// The numbers of answers since the start.
#[derive(Debug, Clone, Default)]
pub struct Counts(Arc<[AtomicU64; 4]>);

impl Counts {
    const CODES: [&'static str; 4] = ["noerror", "nxdomain", "refused", "formerr"];

    /// Each response code with its number.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, u64)> {
        Self::CODES.into_iter().zip(self.0.iter().map(|it| it.load(Ordering::Relaxed)))
    }

    fn add(&self, found: Option<&Found>) {
        let at = match found {
            Some(Found::NoName) => 1,
            Some(Found::Foreign) => 2,
            Some(_) => 0,
            None => 3,
        };
        self.0[at].fetch_add(1, Ordering::Relaxed);
    }
}

#[derive(Debug)]
struct Resolver {
    node: Weak<Node>,
    services: Services,
    seen: watch::Receiver<Arc<Catalogue>>,
    settings: Settings,
    /// The domain's labels.
    domain: Vec<String>,
    random: AtomicU64,
}

/// Serves by UDP and TCP until the task ends.
pub async fn serve(udp: UdpSocket, tcp: TcpListener, node: Weak<Node>, settings: Settings) {
    let Some(services) = node.upgrade().map(|node| node.services()) else { return };
    // The first answer waits for the first look at the table.
    if services.near().await.is_err() {
        return;
    }
    let resolver = Arc::new(Resolver {
        seen: services.watch(),
        domain: settings.domain.split('.').map(str::to_ascii_lowercase).collect(),
        random: AtomicU64::new(u64::from(std::process::id())),
        node,
        services,
        settings,
    });
    let converse = |stream| Arc::clone(&resolver).converse(stream);
    tokio::join!(Arc::clone(&resolver).by_udp(udp), accept(tcp, CLIENTS_MAX, converse));
}

impl Resolver {
    async fn by_udp(self: Arc<Self>, socket: UdpSocket) {
        let (socket, room) = (Arc::new(socket), Arc::new(Semaphore::new(SLOW_MAX)));
        let mut slow = JoinSet::new();
        let (mut buffer, mut spare) = (vec![0; REQUEST_BYTES_MAX], Vec::new());
        let (mut seen, mut recent) = (self.seen.clone(), Recent::default());
        loop {
            while slow.try_join_next().is_some() {}
            let Ok((length, client)) = socket.recv_from(&mut buffer).await else {
                tokio::time::sleep(AGAIN).await;
                continue;
            };
            let bytes = buffer.get(..length).unwrap_or_default();
            // A change that comes right after this look concerns the next question.
            if seen.has_changed().unwrap_or(true) {
                seen.mark_unchanged();
                recent.clear();
            }
            if let Some(answer) = recent.find(bytes, self.random()) {
                self.settings.counts.add(Some(&Found::Domain));
                let _ = socket.send_to(answer, client).await;
                continue;
            }
            let request = match self.read(bytes, &mut spare) {
                Ok(request) => request,
                Err(Refusal::Silence) => continue,
                Err(Refusal::Answer(answer)) => {
                    // A client that is gone needs no answer.
                    let _ = socket.send_to(&answer, client).await;
                    continue;
                }
            };
            let asked = self.asked(&request.labels);
            let mut found = self.at_once(asked.as_ref());
            let permit = match found {
                None => Arc::clone(&room).try_acquire_owned().ok(),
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
            let is_known = found.is_some();
            let found = found.take().unwrap_or(Found::Instances(Vec::new()));
            self.settings.counts.add(Some(&found));
            let answer = request.answer(&found, &self.settings.domain, None);
            if is_known && matches!(found, Found::Instances(_)) {
                recent.keep(bytes, &answer);
            }
            let _ = socket.send_to(&answer, client).await;
        }
    }

    /// Answers one TCP client's requests, each behind its length.
    async fn converse(self: Arc<Self>, mut stream: TcpStream) {
        let _ = stream.set_nodelay(true);
        while let Ok(Ok(request)) = timeout(IDLE_MAX, next(&mut stream)).await {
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
        if matches!(request, Err(Refusal::Answer(_))) {
            self.settings.counts.add(None);
        }
        request
    }

    /// Answers a request, and asks other agents for that if need be. `None`: it gets no answer.
    async fn answer(&self, bytes: &[u8], most: Option<usize>) -> Option<Vec<u8>> {
        let mut spare = Vec::new();
        let request = match self.read(bytes, &mut spare) {
            Ok(request) => request,
            Err(Refusal::Answer(answer)) => return Some(answer),
            Err(Refusal::Silence) => return None,
        };
        let asked = self.asked(&request.labels);
        let found = match self.at_once(asked.as_ref()) {
            Some(found) => found,
            None => self.slowly(asked.as_ref()).await,
        };
        self.settings.counts.add(Some(&found));
        Some(request.answer(&found, &self.settings.domain, most))
    }

    /// The meaning of a name; `None` if it is in another domain.
    fn asked(&self, labels: &[String]) -> Option<Asked> {
        let inner = labels.len().checked_sub(self.domain.len())?;
        let (inner, domain) = labels.split_at(inner);
        (domain == self.domain)
            .then(|| asked(&inner.iter().map(String::as_str).collect::<Vec<_>>()))
    }

    /// The answer from memory. `None`: others know more.
    fn at_once(&self, asked: Option<&Asked>) -> Option<Found> {
        let Some(asked) = asked else { return Some(Found::Foreign) };
        match asked {
            Asked::Domain => Some(Found::Domain),
            Asked::Between => Some(Found::Addresses(Vec::new())),
            Asked::Nothing => Some(Found::NoName),
            Asked::Address(address) => Some(Found::Addresses(vec![*address])),
            Asked::Node(_) | Asked::Service { zone: Some(_), .. } => None,
            Asked::Service { name, tag, zone: None } => {
                let seen = self.seen.borrow();
                let all = seen.get(name);
                if partition(&all, tag.as_deref()).is_some() {
                    return None;
                }
                let found = self.chosen(&all, tag.as_deref());
                let is_enough =
                    !seen.has_others() || !found.is_empty() && !spinglass::needs_others(&all);
                is_enough
                    .then(|| if all.is_empty() { Found::NoName } else { Found::Instances(found) })
            }
        }
    }

    async fn slowly(&self, asked: Option<&Asked>) -> Found {
        match asked {
            Some(Asked::Service { name, tag, zone }) => {
                let all = match zone {
                    Some(zone) => self.services.find_in(zone, name).await,
                    None => self.services.find(name).await,
                };
                let all = all.unwrap_or_default();
                if all.is_empty() {
                    return Found::NoName;
                }
                if let Some(partition) = partition(&all, tag.as_deref()) {
                    return self.owner(name, partition).await;
                }
                let found = self.chosen(&all, tag.as_deref());
                if !found.is_empty() || tag.is_none() || zone.is_some() {
                    return Found::Instances(found);
                }
                // The instances with this tag, such as a primary, may all be further away.
                let all = self.services.find_in(&ZonePath::root(), name).await;
                Found::Instances(self.chosen(&all.unwrap_or_default(), tag.as_deref()))
            }
            Some(Asked::Node(name)) => self.machine(name).await,
            _ => Found::NoName,
        }
    }

    /// The owner of a partition. It has none while it changes hands.
    async fn owner(&self, service: &str, partition: u16) -> Found {
        let Ok(plan) = self.settings.partitions.assignment(service).await else {
            return Found::Instances(Vec::new());
        };
        if partition >= plan.layout().partitions {
            return Found::NoName;
        }
        let instance =
            |it: &Server| Instance::new(Service::new(service, it.address.port()), "", it.address);
        Found::Instances(plan.owner(partition).map(instance).map(Arc::new).into_iter().collect())
    }

    /// The usable instances in the order in which clients should try them: a greater weight comes
    /// first more often.
    fn chosen(&self, all: &Instances, tag: Option<&str>) -> Vec<Arc<Instance>> {
        let has_tag = |it: &&Arc<Instance>| tag.is_none_or(|tag| it.service.has_tag(tag));
        let tagged: Vec<_> = all.iter().filter(has_tag).cloned().collect();
        let mut left = spinglass::usable(&tagged);
        let mut chosen = Vec::with_capacity(left.len());
        while let Some(at) = spinglass::drawn(&left, self.random()) {
            chosen.push(left.swap_remove(at));
        }
        chosen
    }

    /// A random number, by SplitMix64.
    fn random(&self) -> u64 {
        const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
        let mut word = self.random.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^ (word >> 31)
    }

    /// The addresses of the region's agents of this name.
    async fn machine(&self, name: &str) -> Found {
        let Some(node) = self.node.upgrade() else { return Found::NoName };
        let rows = node.table().rows().await.unwrap_or_default();
        let region = rows.last().map(|(_, rows)| rows.as_slice()).unwrap_or_default();
        let agents = region.iter().filter(|row| row.kind() == RowKind::Agent);
        let agents = agents.filter(|row| row.name().eq_ignore_ascii_case(name));
        let addresses: Vec<IpAddr> =
            agents.flat_map(|row| row.contacts().first()).map(SocketAddr::ip).collect();
        if addresses.is_empty() { Found::NoName } else { Found::Addresses(addresses) }
    }
}

/// The partition that a label such as `p17` names, if the service has partitions.
fn partition(instances: &Instances, tag: Option<&str>) -> Option<u16> {
    let partition = tag?.strip_prefix('p')?.parse().ok()?;
    instances.iter().any(|it| it.service.partitions.is_some()).then_some(partition)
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
