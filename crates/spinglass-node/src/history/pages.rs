//! Fetches pages so that a link carries each about once.
//!
//! After an outage, all subscriptions of a member lack the same pages, and often all members of a
//! region do. So a member caches what it has fetched, and for a publisher in another region one
//! member fetches on behalf of all. The publisher signs such pages.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_core::crypto::Domain;
use spinglass_core::internal::{HISTORY_READERS, subscribers};
use tokio::sync::OnceCell;

use super::Service;
use super::wire::{Call, Page, Read};
use crate::connection::{CallError, Priority};
use crate::delivery::topics::id_of;
use crate::env::Instant;
use crate::history_log::record::Record;

/// A page is cached for this long, within these bytes. An entry counts as `ENTRY_BYTES` more.
pub(super) const KEPT: Duration = Duration::from_secs(20);
const BYTES_MAX: usize = 16 << 20;
const ENTRY_BYTES: usize = 512;
/// The time without progress that a call may take if it needs the publisher's disk.
pub(super) const DISK_PATIENCE: Duration = Duration::from_secs(10);
/// A relay shows no progress while it fetches.
const RELAY_PATIENCE: Duration = Duration::from_secs(60);

/// A publisher, and the encoded call for one of its pages.
type Key = (MemberId, Vec<u8>);

#[derive(Debug, Default)]
pub(super) struct Cache(Mutex<Entries>);

#[derive(Debug, Default)]
struct Entries {
    pages: BTreeMap<Key, Arc<OnceCell<Page>>>,
    /// When each entry was made, and its size, the oldest first.
    order: VecDeque<(Instant, Key, usize)>,
    bytes: usize,
}

/// The way on which a subscription gets a publisher's pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    /// From a publisher in this region.
    Near,
    /// From a publisher in another region.
    Far,
    /// Through this other member of the region.
    Relay(MemberId),
}

impl Cache {
    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn expire(&self) {
        self.lock().trim();
    }
}

impl Entries {
    fn charge(&mut self, key: Key, bytes: usize) {
        self.bytes += bytes;
        self.order.push_back((Instant::now(), key, bytes));
        self.trim();
    }

    fn trim(&mut self) {
        while self.order.front().is_some_and(|it| self.bytes > BYTES_MAX || it.0.elapsed() > KEPT)
            && let Some((_, key, bytes)) = self.order.pop_front()
        {
            self.bytes -= bytes;
            self.pages.remove(&key);
        }
    }
}

impl Service {
    /// Chooses the member of this region that fetches a publisher's pages, as all its members do.
    pub(super) async fn route(&self, publisher: MemberId) -> Option<Route> {
        let own = self.shared.id();
        let choose = self.shared.inspect(move |node| {
            if publisher == own || node.is_near(publisher) {
                return Route::Near;
            }
            let (readers, _) = subscribers(node, id_of(HISTORY_READERS));
            let rank = |it: &MemberId| {
                spinglass_crypto::hash(Domain::Member, &[it.0, publisher.0].concat()).0
            };
            match readers.into_iter().chain([own]).min_by_key(rank) {
                Some(relay) if relay != own => Route::Relay(relay),
                _ => Route::Far,
            }
        });
        choose.await
    }

    pub(super) async fn fetch(
        &self,
        publisher: MemberId,
        route: Route,
        read: Read,
    ) -> Result<Page, CallError> {
        let key = (publisher, Call::Read(read.clone()).encode());
        let cell = {
            let mut cache = self.cache.lock();
            let is_new = !cache.pages.contains_key(&key);
            let cell = Arc::clone(cache.pages.entry(key.clone()).or_default());
            if is_new {
                cache.charge(key.clone(), ENTRY_BYTES + 2 * key.1.len());
            }
            cell
        };
        let fetch = async || {
            let page = self.fetch_uncached(publisher, route, read).await?;
            self.cache.lock().charge(key, page.bytes());
            Ok(page)
        };
        cell.get_or_try_init(fetch).await.cloned()
    }

    async fn fetch_uncached(
        &self,
        publisher: MemberId,
        route: Route,
        read: Read,
    ) -> Result<Page, CallError> {
        let Route::Relay(relay) = route else {
            let answer =
                self.call(publisher, &Call::Read(read), Priority::Normal, DISK_PATIENCE).await?;
            return Page::parse(&answer).map_err(|_| CallError::Refused);
        };
        let call = Call::Relay { publisher, read: read.clone() };
        let answer = self.call(relay, &call, Priority::Normal, RELAY_PATIENCE).await?;
        let page = Page::parse(&answer).map_err(|_| CallError::Refused)?;
        // The relay may have been denied a topic that this member may read.
        let is_whole = !page.is_filtered && page.is_signed_by(publisher, &read);
        if is_whole { Ok(page) } else { Err(CallError::Refused) }
    }

    /// Answers a member of this region with a page, if it may read all of that.
    pub(super) async fn relay(
        &self,
        caller: MemberId,
        publisher: MemberId,
        read: &Read,
    ) -> Option<Bytes> {
        let is_meant =
            move |node: &spinglass_core::Node| node.is_near(caller) && !node.is_near(publisher);
        self.shared.inspect(is_meant).await?.then_some(())?;
        let may_read = self.may_read(caller).await?;
        let page = self.fetch(publisher, Route::Far, read.clone()).await.ok()?;
        for body in page.bodies().ok()? {
            Record::parse(&body)
                .ok()?
                .topic()
                .is_none_or(|(_, name)| may_read(name))
                .then_some(())?;
        }
        Some(page.encode())
    }
}
