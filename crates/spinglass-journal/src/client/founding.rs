//! Finds the member that creates a journal.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use spinglass_node::env::{self, Instant};

use crate::descriptor::Descriptor;
use crate::entry::Id;
use crate::error::JournalError;
use crate::link::{DISK_PATIENCE, Link, PATIENCE};
use crate::wire::{Failure, Founding, Profile, Request};

/// A member that has just started knows the agents that can hold journals after this time.
const SEARCH_TIME: Duration = Duration::from_secs(8);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// A founder probes links, and waits for disks and the store.
const FOUNDING_PATIENCE: Duration = DISK_PATIENCE.saturating_mul(3);

#[derive(Debug, Clone, Copy)]
pub(super) struct Wish<'a> {
    pub(super) topic: &'a str,
    pub(super) is_import: bool,
}

#[derive(Debug)]
pub(super) struct Founded {
    pub(super) descriptor: Descriptor,
    /// Whether it was created for this call.
    pub(super) is_new: bool,
}

pub(super) async fn found(link: &Arc<Link>, wish: Wish<'_>) -> Result<Founded, JournalError> {
    let mut last_offer = Instant::now();
    loop {
        match try_found(link, wish).await {
            Ok(Some(founded)) => return Ok(founded),
            Ok(None) if last_offer.elapsed() > SEARCH_TIME => return Err(JournalError::NoHolder),
            Ok(None) => (),
            Err(Failure::Unavailable) => last_offer = Instant::now(),
            Err(Failure::Error(error)) => return Err(error),
        }
        env::sleep(RETRY_PAUSE).await;
    }
}

/// Asks the candidates in turn; `None` if none is fit. If none reaches enough others by wide links,
/// the one with the best links creates the journal all the same.
async fn try_found(link: &Arc<Link>, wish: Wish<'_>) -> Result<Option<Founded>, Failure> {
    let mut best: Option<(Reverse<u64>, Duration, Id)> = None;
    let mut failure = None;
    for member in offers(link).await {
        match ask(link, member, wish, false).await {
            Ok(Founding::Narrow { holders, delay }) => {
                let offer = (Reverse(holders), delay, member);
                best = Some(best.map_or(offer, |best| best.min(offer)));
            }
            Ok(Founding::Ineligible) => (),
            Ok(founding) => return Ok(outcome(founding)),
            // Another member may have a better disk.
            Err(error @ Failure::Error(JournalError::Io(_))) => failure = Some(error),
            Err(error) => return Err(error),
        }
    }
    match (best, failure) {
        (Some((_, _, member)), _) => Ok(outcome(ask(link, member, wish, true).await?)),
        (None, Some(failure)) => Err(failure),
        (None, None) => Ok(None),
    }
}

/// The members that offer to hold journals: servers first, and then those that lead few.
async fn offers(link: &Arc<Link>) -> Vec<Id> {
    let members = link.candidates().await;
    let ask = |member: &Id| link.call::<Option<Profile>>(*member, &Request::Profile, PATIENCE);
    let mut offers = Vec::new();
    for (member, answer) in members.iter().zip(join_all(members.iter().map(ask)).await) {
        if let Ok(Some(profile)) = answer {
            offers.push((*member, profile));
        }
    }
    offers.sort_by_key(|(_, profile)| (!profile.is_server, profile.led));
    offers.into_iter().map(|(member, _)| member).collect()
}

async fn ask(
    link: &Arc<Link>,
    member: Id,
    wish: Wish<'_>,
    is_forced: bool,
) -> Result<Founding, Failure> {
    let request = Request::Found { topic: wish.topic.into(), is_forced, is_import: wish.is_import };
    link.call(member, &request, FOUNDING_PATIENCE).await
}

fn outcome(founding: Founding) -> Option<Founded> {
    match founding {
        Founding::Created(descriptor) => Some(Founded { descriptor, is_new: true }),
        Founding::Exists(descriptor) => Some(Founded { descriptor, is_new: false }),
        Founding::Ineligible | Founding::Narrow { .. } => None,
    }
}
