//! The stations: each puts the vessels in its strip of the sea, and deletes those that leave it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use anyhow::Result;
use spinglass::{Draft, Node, Row};
use tokio::sync::Mutex;

use super::demo::TIMEOUT;
use super::network::{Link, Network};
use super::tracks::{Area, Position, Tracks};

pub(super) const TOPIC: &str = "harbour/ships";
const NAMES: [&str; 3] = ["west", "middle", "east"];
/// The TTL of vessel items. It outlasts the scenario, so that expiry cannot hide a lost deletion.
const TTL: Duration = Duration::from_secs(300);

/// A snapshot of the vessel records (items): the fields of each, by publisher and key.
pub(super) type View = BTreeMap<(String, String), Row>;

pub(super) struct Station {
    pub(super) name: &'static str,
    pub(super) node: Node,
    pub(super) link: Arc<Link>,
    /// Items that were missing, outdated or left over at the last [`Harbour::verify`].
    pub(super) differences: AtomicUsize,
}

pub(super) struct Harbour {
    pub(super) network: Network,
    pub(super) stations: Vec<Station>,
    pub(super) area: Area,
    /// The items that every station should hold, tracked outside the nodes as ground truth for
    /// checks.
    pub(super) published: Mutex<View>,
    tracks: Tracks,
    steps: AtomicUsize,
}

impl Harbour {
    pub(super) async fn start(tracks: Tracks) -> Result<Self> {
        let (network, mut stations) = (Network::default(), Vec::new());
        for name in NAMES {
            let (node, link) = network.join(name).await?;
            stations.push(Station { name, node, link, differences: 0.into() });
        }
        for station in &stations {
            station.node.wait_for_members_within(NAMES.len(), TIMEOUT).await?;
        }
        let area = Area::around(&tracks);
        Ok(Self { network, stations, area, published: Mutex::default(), tracks, steps: 0.into() })
    }

    /// Publishes the next position of each vessel.
    pub(super) async fn step(&self) -> Result<()> {
        let step = self.steps.fetch_add(1, Relaxed);
        let mut published = self.published.lock().await;
        for (mmsi, track) in &self.tracks {
            let (key, position) = (mmsi.to_string(), track[step % track.len()]);
            for (strip, station) in self.stations.iter().enumerate() {
                let id = (station.name.to_owned(), key.clone());
                if strip == self.area.strip(&position, NAMES.len()) {
                    let draft = draft(position)?;
                    published.insert(id, draft.headers.clone());
                    station.node.items().put(TOPIC, &key, draft, TTL).await?;
                } else if published.remove(&id).is_some() {
                    station.node.items().delete(TOPIC, &key).await?;
                }
            }
        }
        Ok(())
    }

    /// Compares each station's items with those actually published. Returns whether all stations
    /// match.
    pub(super) async fn verify(&self) -> Result<bool> {
        let published = self.published.lock().await;
        for station in &self.stations {
            let view = view(&station.node).await?;
            let behind = published.iter().filter(|(id, fields)| view.get(id) != Some(fields));
            let left_over = view.keys().filter(|id| !published.contains_key(id));
            station.differences.store(behind.count() + left_over.count(), Relaxed);
        }
        Ok(self.stations.iter().all(|station| station.differences.load(Relaxed) == 0))
    }
}

fn draft(Position { lat, lon, speed, course }: Position) -> Result<Draft> {
    let mut draft = Draft::from("").header("lat", lat)?.header("lon", lon)?;
    for (name, value) in [("speed", speed), ("course", course)] {
        if let Some(value) = value {
            draft = draft.header(name, value)?;
        }
    }
    Ok(draft)
}

/// The items that a node holds now.
pub(super) async fn view(node: &Node) -> Result<View> {
    let items = node.items().query(TOPIC, None, Duration::ZERO).await?.items.into_iter();
    Ok(items.map(|it| ((it.publisher().name.clone(), it.key().to_owned()), it.fields())).collect())
}
