//! `item watch`: prints changes, and continues after a restart of the agent.
//!
//! Invariant: an item enters before it changes or leaves, and the lines up to a complete `synced`
//! add up to the agent's matches.

use std::collections::BTreeMap;

use anyhow::Result;
use spinglass_agent::items::{ItemInfo, ItemUpdate};

use super::{Read, line};
use crate::output::{Format, Verdict};
use crate::socket::reconnect::Outage;

/// Prints item updates until an error or an interruption.
pub(super) async fn run(read: &Read, format: Format) -> Result<Verdict> {
    let mut stream = read.client.watch_items(read.selection()).await?;
    let (mut matches, mut outage) = (Matches::default(), Outage::default());
    let print = |update: ItemUpdate| format.print(&update, text);
    loop {
        while let Some(update) = stream.next().await? {
            outage.end();
            matches.apply(update).into_iter().try_for_each(print)?;
        }
        matches.disconnect().map(print).transpose()?;
        stream = outage.reconnect(format, || read.client.watch_items(read.selection())).await?;
    }
}

fn text(update: &ItemUpdate) -> String {
    let detail = match update {
        ItemUpdate::Entered(item) | ItemUpdate::Changed(item) | ItemUpdate::Left(item) => {
            line(item)
        }
        ItemUpdate::Synced { complete: true } => "complete\n".into(),
        _ => "incomplete\n".into(),
    };
    format!("{}\t{detail}", update.name())
}

/// Items by topic, key and publisher.
type Items = BTreeMap<[String; 3], ItemInfo>;

/// Tracks a watch's matching items across reconnections to the agent, so that only real changes are
/// printed after one.
#[derive(Default)]
struct Matches {
    current: Items,
    /// The matching items as last printed before the agent disconnected, kept until it has
    /// resynced. Output is suppressed meanwhile, since the agent may report outdated versions while
    /// it catches up.
    printed: Option<Items>,
    is_complete: bool,
}

impl Matches {
    /// Applies an item update from the agent, and returns the updates to print. After a
    /// reconnection, only the differences are returned, once the agent has synced.
    fn apply(&mut self, update: ItemUpdate) -> Vec<ItemUpdate> {
        let id = |it: &ItemInfo| [&it.topic, &it.key, &it.publisher_id].map(String::clone);
        let mut lines = Vec::new();
        match &update {
            ItemUpdate::Entered(item) | ItemUpdate::Changed(item) => {
                self.current.insert(id(item), item.clone());
            }
            ItemUpdate::Left(item) => drop(self.current.remove(&id(item))),
            ItemUpdate::Synced { complete } => {
                self.is_complete = *complete;
                if let Some(printed) = self.printed.take() {
                    lines = differences(printed, &self.current);
                }
            }
            _ => (),
        }
        if self.printed.is_none() {
            lines.push(update);
        }
        lines
    }

    fn disconnect(&mut self) -> Option<ItemUpdate> {
        let current = std::mem::take(&mut self.current);
        self.printed.get_or_insert(current);
        std::mem::take(&mut self.is_complete).then_some(ItemUpdate::Synced { complete: false })
    }
}

fn differences(mut old: Items, new: &Items) -> Vec<ItemUpdate> {
    let mut lines = Vec::new();
    for (id, item) in new {
        match old.remove(id) {
            None => lines.push(ItemUpdate::Entered(item.clone())),
            Some(old) if is_same_version(&old, item) => (),
            Some(_) => lines.push(ItemUpdate::Changed(item.clone())),
        }
    }
    lines.extend(old.into_values().map(ItemUpdate::Left));
    lines
}

fn is_same_version(one: &ItemInfo, other: &ItemInfo) -> bool {
    (one.updated_ms, one.expires_ms, &one.fields, &one.payload)
        == (other.updated_ms, other.expires_ms, &other.fields, &other.payload)
}
