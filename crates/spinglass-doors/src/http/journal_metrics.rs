//! The metrics of journals. Each holder reports its disk use, and the leader all else, so that a
//! scrape makes no call.

use std::collections::BTreeMap;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use spinglass::{JournalStatus, Journals};
use spinglass_agent::Agent;

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Level {
    level: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Reader {
    level: String,
    reader: String,
}

/// The name, help text and accessor of a gauge that a journal's leader exports.
type LeaderGauge = (&'static str, &'static str, fn(&JournalStatus) -> u64);

const LEADER_GAUGES: [LeaderGauge; 5] = [
    ("journal_has_quorum", "1 while a journal that this agent leads has a quorum", |it| {
        it.is_available.into()
    }),
    ("journal_holders", "Holders of a journal that this agent leads", |it| it.holders.len() as u64),
    ("journal_tolerated_failures", "Further holders of a journal that may fail", |it| {
        it.tolerated_failures() as u64
    }),
    ("journal_next_offset", "Offset of a journal's next message", |it| it.next_offset),
    ("journal_max_bytes", "Size that a journal may reach", |it| it.limits.bytes),
];

fn signed(value: u64) -> i64 {
    i64::try_from(value).unwrap_or(i64::MAX)
}

pub(super) fn register(registry: &mut Registry, agent: &Agent) {
    let journals = agent.journals().ok();
    let held = journals.as_ref().map_or_default(Journals::held_bytes);
    register_values(registry, held, &journals.as_ref().map_or_default(Journals::led));
}

pub(super) fn register_values(
    registry: &mut Registry,
    held: BTreeMap<String, u64>,
    led: &[JournalStatus],
) {
    let sizes = Family::<Level, Gauge>::default();
    for (level, bytes) in held {
        sizes.get_or_create(&Level { level }).set(signed(bytes));
    }
    registry.register("journal_bytes", "Size of this agent's copy of a journal", sizes);
    for (name, help, value) in LEADER_GAUGES {
        let family = Family::<Level, Gauge>::default();
        for journal in led {
            family
                .get_or_create(&Level { level: journal.level.clone() })
                .set(signed(value(journal)));
        }
        registry.register(name, help, family);
    }
    let [lags, losses] = <[Family<Reader, Gauge>; 2]>::default();
    for journal in led {
        for cursor in &journal.cursors {
            let reader = Reader { level: journal.level.clone(), reader: cursor.name.clone() };
            lags.get_or_create(&reader).set(signed(cursor.lag));
            let dropped = journal.first_offset.saturating_sub(cursor.next_offset);
            losses.get_or_create(&reader).set(signed(dropped));
        }
    }
    registry.register(
        "journal_reader_lag",
        "Offsets that a named reader has not acknowledged",
        lags,
    );
    registry.register(
        "journal_reader_dropped",
        "Offsets that a journal has dropped before a named reader acknowledged them",
        losses,
    );
}
