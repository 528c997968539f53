//! Members write and delete items, and all watch them.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::items::{Item, ItemEvent};
use spinglass_agent::items::QUERY_TIMEOUT;
use spinglass_agent::{Caller, Error, ErrorKind};

use super::{Failure, Probe, Workload};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::member::Member;
use crate::world::World;

const TOPIC: &str = "ships";
const TTL: Duration = Duration::from_secs(86_400);

pub(super) struct Items {
    world: Rc<World>,
    /// The version that each member has written last under a key; `None` if it has deleted it.
    latest: RefCell<BTreeMap<(usize, String), Option<u64>>>,
    version: Cell<u64>,
}

fn version_of(item: &Item) -> u64 {
    u64::from_le_bytes(*item.payload().first_chunk().expect("each item has a version"))
}

impl Items {
    pub(super) fn new(world: Rc<World>) -> Self {
        Self { world, latest: RefCell::default(), version: Cell::new(0) }
    }

    async fn write(self: Rc<Self>, member: Rc<Member>) {
        let (agent, caller, keys) = (member.agent(), Caller::owner(), dice::count(1, 20));
        while self.world.pause_in_load(seconds(0.2, 10.0)).await {
            let key = format!("{}/{}", member.name(), dice::index(keys));
            let version = self.version.replace(self.version.get() + 1);
            let version = (!chance(0.2)).then_some(version);
            let written = if let Some(version) = version {
                let mut payload = version.to_le_bytes().to_vec();
                payload.resize(dice::count(8, 1000), 0);
                agent.put_item(&caller, TOPIC, &key, payload.into(), TTL).await
            } else {
                agent.delete_item(&caller, TOPIC, &key).await.map(drop)
            };
            // The change is then made, and only its saving waits for the disk.
            let faults = self.world.plan.faults;
            let is_unsaved = |error: &Error| {
                error.kind() == ErrorKind::UnknownOutcome
                    && (faults.hung_disks || faults.full_disks)
            };
            match written.or_else(|error| if is_unsaved(&error) { Ok(()) } else { Err(error) }) {
                Ok(()) => drop(self.latest.borrow_mut().insert((member.number, key), version)),
                Err(error) => {
                    self.world.report(Promise::CallsSucceed, format!("{member} writes: {error}"));
                }
            }
        }
    }

    async fn watch(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let items = member.node().items();
        let (mut watch, mut seen) = (items.watch(TOPIC, None).await.ok()?, BTreeMap::new());
        loop {
            if let ItemEvent::Entered(item) | ItemEvent::Changed(item) = watch.next().await.ok()?
                && seen.insert(item.key().to_owned(), version_of(&item)) > Some(version_of(&item))
            {
                self.world
                    .report(Promise::ItemOrder, format!("{member} sees an older {}", item.key()));
            }
        }
    }
}

impl Workload for Items {
    fn promise(&self) -> Promise {
        Promise::Items
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        member.spawn(Rc::clone(&self).write(Rc::clone(member)));
        let watch = self.watch(Rc::clone(member));
        member.spawn(async move { _ = watch.await });
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let listing = member.agent().query_items(TOPIC, None, QUERY_TIMEOUT).await;
            let listing = listing.map_err(|error| Failure::new(self.promise(), error))?;
            let found: BTreeMap<_, _> =
                listing.items.iter().map(|it| (it.key(), version_of(it))).collect();
            for ((writer, key), latest) in &*self.latest.borrow() {
                let found = found.get(key.as_str());
                if self.world.member(*writer).is_running() && found != latest.as_ref() {
                    let detail = format!("{key} has version {found:?} instead of {latest:?}");
                    return Err(Failure::new(self.promise(), detail));
                }
            }
            // The last member cannot know whether the others have died, or are out of its reach.
            let is_last = self.world.running().len() == 1 && member.has_alarm("cut_off");
            match listing.complete || is_last {
                true => Ok(()),
                false => Err(Failure::new(self.promise(), "the answer is marked incomplete")),
            }
        })
    }
}
