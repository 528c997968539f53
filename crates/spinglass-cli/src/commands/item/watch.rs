//! `item watch`: prints changes, and continues after a restart of the agent.
//!
//! Invariant: an item enters before it changes or leaves, and the lines up to a complete `synced`
//! add up to the agent's matches.

use std::collections::BTreeMap;

use anyhow::Result;
use spinglass_agent::items::{ItemInfo, ItemUpdate};

use super::{Outage, Read, line};
use crate::output::{Format, Verdict};

/// Runs until it fails or is interrupted.
pub(super) async fn run(read: &Read, format: Format) -> Result<Verdict> {
    let mut stream = read.client.watch_items(read.selection()).await?;
    let (mut printed, mut outage) = (Printed::default(), Outage::default());
    let print = |update: ItemUpdate| format.print(&update, text);
    loop {
        while let Some(update) = stream.next().await? {
            outage = Outage::default();
            printed.apply(update).into_iter().try_for_each(print)?;
        }
        printed.disconnect().map(print).transpose()?;
        stream = loop {
            outage.wait(format).await?;
            if let Ok(stream) = read.client.watch_items(read.selection()).await {
                break stream;
            }
        };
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

/// The state that the printed lines add up to.
#[derive(Default)]
struct Printed {
    current: Items,
    /// Items from an earlier connection that this one has not reported yet.
    unconfirmed: Items,
    is_complete: bool,
}

impl Printed {
    /// The lines to print for an update from the agent.
    fn apply(&mut self, update: ItemUpdate) -> Vec<ItemUpdate> {
        let id = |it: &ItemInfo| [&it.topic, &it.key, &it.publisher_id].map(String::clone);
        match &update {
            ItemUpdate::Entered(item) | ItemUpdate::Changed(item) => {
                self.current.insert(id(item), item.clone());
                match self.unconfirmed.remove(&id(item)) {
                    Some(old) if is_same_version(&old, item) => return Vec::new(),
                    Some(_) => return vec![ItemUpdate::Changed(item.clone())],
                    None => (),
                }
            }
            ItemUpdate::Left(item) => drop(self.current.remove(&id(item))),
            ItemUpdate::Synced { complete } => {
                self.is_complete = *complete;
                let gone = std::mem::take(&mut self.unconfirmed).into_values();
                return gone.map(ItemUpdate::Left).chain([update]).collect();
            }
            _ => (),
        }
        vec![update]
    }

    fn disconnect(&mut self) -> Option<ItemUpdate> {
        self.unconfirmed.append(&mut self.current);
        std::mem::take(&mut self.is_complete).then_some(ItemUpdate::Synced { complete: false })
    }
}

fn is_same_version(one: &ItemInfo, other: &ItemInfo) -> bool {
    (one.updated_ms, one.expires_ms, &one.fields, &one.payload)
        == (other.updated_ms, other.expires_ms, &other.fields, &other.payload)
}
