//! Detectors in virtual time: one test for each safety property, and a fleet under seeded faults.
//! `SEEDS` chooses the seeds.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::json;
use spinglass_agent::items::{ItemInfo, ItemWrite};
use spinglass_core::Prng;

use crate::Key;
use crate::address::Address;
use crate::config::Config;
use crate::detector::{Detector, REPUBLISH_MS, SKEW_MS};
use crate::items::{OrderKind, evidence, order};
use crate::ledger::{ENTRIES_MAX, SHARED_MAX};
use crate::protocol::{EVIDENCE_TOPIC, Reporter};

const SETTINGS: &str = "operators = ['ops']\nallow = ['10.0.0.0/8']\n\
    [guard.ssh]\nallow = ['2001:db8::1']";
const NOW: u64 = 1_800_000_000_000;
const WITHIN: u64 = 600_000;
const BAN: u64 = 3_600_000;
const CLIENT: Key = key(7);

const fn key(number: u32) -> Key {
    Key { rule: 0, address: Address::V4(std::net::Ipv4Addr::from_bits(0xc612_0000 + number)) }
}

fn reporter(machine: &str, id: u64) -> Reporter {
    Reporter { machine: machine.into(), id: format!("{machine}-{id}") }
}

fn detector(own: Reporter) -> Detector {
    Detector::new(Arc::new(Config::parse(SETTINGS, std::path::Path::new("/")).unwrap()), own)
}

fn here() -> Detector {
    detector(reporter("here", 0))
}

fn item(by: &Reporter, write: ItemWrite, now: u64) -> ItemInfo {
    let ItemWrite::Put { topic, key, json, ttl_ms } = write else { panic!("a deletion") };
    let item = json!({
        "topic": topic, "key": key, "text": json, "fields": {},
        "publisher": by.id, "publisher_id": by.id, "certified": by.machine,
        "updated_ms": now, "expires_ms": now + ttl_ms, "age": 0, "expires_in": 0,
    });
    serde_json::from_value(item).unwrap()
}

/// Feeds `guard` a report from each of `machines` of ten login failures by `address`, ending at
/// `time`.
fn report(guard: &mut Detector, machines: &[&str], address: Address, time: u64) {
    let write = evidence("ssh", address, 0, &Vec::from_iter(time - 9..=time), 9 * BAN);
    for machine in machines {
        guard.on_item(&item(&reporter(machine, 0), write.clone(), NOW), true, NOW);
    }
}

fn give(guard: &mut Detector, machine: &str, kind: OrderKind, address: Address, time: u64) {
    guard.on_item(&item(&reporter(machine, 0), order(kind, address, None, BAN), time), true, NOW);
}

fn bans(guard: &mut Detector, now: u64) -> usize {
    guard.update(now);
    guard.bans().len()
}

#[test]
fn login_failures_reported_by_one_machine_under_many_ids_cause_only_a_local_ban() {
    let (mut guard, mut other) = (here(), detector(reporter("other", 0)));
    for id in 0..100 {
        guard.on_failures(CLIENT, 10, NOW + id);
        let (_, write) = guard.next_write(NOW + id).unwrap();
        other.on_item(&item(&reporter("here", id), write, NOW), true, NOW);
    }
    assert_eq!((bans(&mut guard, NOW), bans(&mut other, NOW)), (1, 0));
    // Nor can another machine prolong a local ban.
    report(&mut guard, &["other"], CLIENT.address, NOW + WITHIN / 2);
    assert_eq!(bans(&mut guard, NOW + BAN + 100), 0);
}

#[test]
fn allow_listed_addresses_are_not_banned_by_failures_or_by_operators() {
    let mut guard = here();
    for text in ["10.1.2.3", "::ffff:10.1.2.3", "2001:db8::2", "127.0.0.9", "::1", "fe80::1"] {
        let address = text.parse().unwrap();
        guard.on_failures(Key { rule: 0, address }, 100, NOW);
        report(&mut guard, &["a", "b", "c"], address, NOW);
        give(&mut guard, "ops", OrderKind::Ban, address, NOW);
        assert_eq!(bans(&mut guard, NOW), 0, "{text}");
        assert!(guard.next_write(NOW).is_none());
    }
}

#[test]
fn only_operators_and_the_local_machine_can_ban_or_unban_an_address() {
    for (machine, obeyed) in [("ops", 1), ("here", 1), ("other", 0)] {
        let mut guard = here();
        give(&mut guard, machine, OrderKind::Ban, CLIENT.address, NOW);
        assert_eq!(bans(&mut guard, NOW), obeyed);
        report(&mut guard, &["a", "b", "c"], CLIENT.address, NOW);
        give(&mut guard, machine, OrderKind::Pardon, CLIENT.address, NOW + 1);
        assert_eq!(bans(&mut guard, NOW + 1), 1 - obeyed);
        report(&mut guard, &["a", "b", "c"], CLIENT.address, NOW + 100);
        assert_eq!(bans(&mut guard, NOW + 100), 1);
    }
}

#[test]
fn future_dated_login_failures_and_unbans_are_ignored_until_their_timestamp() {
    let mut guard = here();
    report(&mut guard, &["a", "b", "c"], CLIENT.address, NOW + BAN);
    report(&mut guard, &["d", "e", "f", "here"], CLIENT.address, u64::MAX);
    give(&mut guard, "ops", OrderKind::Pardon, CLIENT.address, NOW + 3 * BAN);
    let times = [NOW, NOW + BAN - SKEW_MS - 10, NOW + BAN, NOW + 2 * BAN - 1, NOW + 2 * BAN];
    assert_eq!(times.map(|now| bans(&mut guard, now)), [0, 0, 1, 1, 0]);
}

#[test]
fn further_login_failures_do_not_lift_an_address_ban() {
    let (mut guard, mut other) = (here(), detector(reporter("other", 0)));
    report(&mut other, &["a", "b"], CLIENT.address, NOW);
    for now in (NOW..NOW + BAN).step_by(60_000) {
        guard.on_failures(CLIENT, 20, now);
        other.on_item(
            &item(&reporter("here", 0), guard.next_write(now).unwrap().1, now),
            true,
            now,
        );
        assert_eq!(bans(&mut other, now), 1);
    }
}

#[test]
fn after_reconnecting_the_login_guard_keeps_bans_until_resync_plus_a_grace_period() {
    let mut guard = here();
    report(&mut guard, &["a", "b", "c"], CLIENT.address, NOW);
    guard.on_failures(key(8), 10, NOW);
    give(&mut guard, "here", OrderKind::Pardon, key(8).address, NOW);
    guard.on_reconnect(reporter("here", 1));
    assert_eq!(bans(&mut guard, NOW), 1);
    guard.on_complete(NOW);
    assert_eq!([NOW, NOW + REPUBLISH_MS].map(|now| bans(&mut guard, now)), [1, 0]);
    guard.on_reconnect(reporter("renamed", 2));
    assert!(guard.next_write(NOW).is_none());
}

#[test]
fn a_republished_unban_does_not_cancel_later_login_failures() {
    let (mut guard, mut other) = (detector(reporter("ops", 0)), here());
    give(&mut guard, "ops", OrderKind::Pardon, CLIENT.address, NOW);
    assert_eq!(guard.orders().missing(NOW).count(), 0);
    let (own, later) = (reporter("ops", 1), NOW + WITHIN);
    guard.on_reconnect(own.clone());
    let pardon = item(&own, guard.orders().missing(later).next().unwrap(), later);
    assert_eq!(pardon.expires_ms, NOW + BAN);
    guard.on_item(&pardon, true, later);
    assert_eq!(guard.orders().missing(later).count(), 0);
    other.on_item(&pardon, true, later);
    for (time, expected) in [(NOW, 0), (NOW + 100, 1)] {
        report(&mut other, &["a", "b", "c"], CLIENT.address, time);
        assert_eq!(bans(&mut other, later), expected);
    }
}

#[test]
fn a_restarted_guard_obeys_its_saved_pardons_before_any_agent_has_them() {
    let mut guard = here();
    give(&mut guard, "ops", OrderKind::Pardon, key(1).address, NOW);
    give(&mut guard, "here", OrderKind::Pardon, key(2).address, NOW - BAN / 2);
    guard.on_pardon(key(2).address, NOW);
    give(&mut guard, "other", OrderKind::Pardon, key(3).address, NOW);
    assert!(guard.take_pardons_changed() && !guard.take_pardons_changed());
    let saved = guard.pardons();
    assert_eq!(saved.len(), 2);

    let mut guard = detector(reporter("here", 1));
    for pardon in saved {
        guard.add_pardon(pardon);
    }
    for number in 1..=3 {
        report(&mut guard, &["a", "b", "c"], key(number).address, NOW);
    }
    guard.on_complete(NOW);
    guard.update(NOW + REPUBLISH_MS);
    assert_eq!(Vec::from_iter(guard.bans().keys()), [&key(3)]);
    assert_eq!(guard.orders().missing(NOW).count(), 1, "only its own pardon is published");
    report(&mut guard, &["a", "b", "c"], key(1).address, NOW + WITHIN);
    assert_eq!(bans(&mut guard, NOW + WITHIN), 2, "later failures count");
}

#[test]
fn bans_keep_their_remaining_time_across_clock_jumps() {
    for hours in [&[2][..], &[-2], &[2, -2], &[-2, 2]] {
        let (mut guard, mut now) = (here(), NOW);
        guard.on_failures(CLIENT, 10, now);
        give(&mut guard, "ops", OrderKind::Ban, key(8).address, now);
        guard.update(now);
        for step_ms in hours.iter().map(|it| it * 3_600_000) {
            now = now.saturating_add_signed(step_ms);
            guard.on_clock_step(step_ms);
            assert_eq!(bans(&mut guard, now), 2);
        }
        guard.on_pardon(key(8).address, now + 1);
        assert_eq!([1, BAN - 1, BAN].map(|it| bans(&mut guard, now + it)), [1, 1, 0]);
    }
}

#[test]
fn a_repeat_offender_is_reported_and_banned_despite_a_flood_of_addresses() {
    let mut guard = here();
    for number in 0..ENTRIES_MAX as u32 + 100 {
        guard.on_failures(key(100 + number), 1, NOW);
        assert_eq!(guard.counters.dropped > 0, number >= ENTRIES_MAX as u32);
    }
    for _ in 0..10 {
        guard.on_failures(CLIENT, 1, NOW);
    }
    let shared = Vec::from_iter(std::iter::from_fn(|| Some(guard.next_write(NOW)?.0)));
    assert_eq!(shared[SHARED_MAX / 2..], [CLIENT]);
    assert_eq!(bans(&mut guard, NOW), 1);
    assert!(guard.counters.dropped > 0);
}

#[test]
fn corrupted_failure_reports_from_one_machine_cause_no_ban() {
    let (mut guard, mut rng) = (here(), Prng::new(1));
    let json = json!({ "failures_ms": [0, NOW, NOW, NOW - 1, u64::MAX] }).to_string();
    for id in 0..500 {
        let [key, json] = ["ssh 2001:db8:7::/64 1", &json].map(|text| {
            let (mut text, at) = (text.to_owned(), rng.index(text.len()));
            let new = ["", "9", "-", ",", " ", "]", "é"][rng.index(7)];
            text.replace_range(at..at + rng.index(2), new);
            text
        });
        let write = ItemWrite::Put { topic: EVIDENCE_TOPIC.into(), key, json, ttl_ms: BAN };
        guard.on_item(&item(&reporter("other", id), write, NOW), true, NOW);
        assert_eq!(bans(&mut guard, NOW), 0);
    }
}

/// A reference model that computes by brute force when the ban on machine `own` ends, given each
/// failure's true time and machine. Returns 0 if there is no ban.
fn model(failures: &[(u64, usize)], own: usize) -> u64 {
    let justifies = |&&(end, at): &&(u64, usize)| {
        let mut counts = BTreeMap::<_, usize>::new();
        for (_, machine) in failures.iter().filter(|it| it.0 <= end && end - it.0 < WITHIN) {
            *counts.entry(*machine).or_default() += 1;
        }
        counts.values().sum::<usize>() >= 10 && counts.len() >= 3 || at == own && counts[&own] >= 10
    };
    failures.iter().filter(justifies).map(|it| it.0 + BAN).max().unwrap_or(0)
}

/// Simulates five guards with delayed, duplicated and reordered reports, partitions, clock skew and
/// restarts, and checks their bans against `model`. Returns the final number of bans.
fn run_fleet(seed: u64) -> usize {
    let mut rng = Prng::new(seed);
    let mut names = ["a", "b", "c", "d", "e"].map(|name| reporter(name, 0));
    let mut guards = names.clone().map(detector);
    let skews = [(); 5].map(|()| rng.below(SKEW_MS));
    let mut items = BTreeMap::<(usize, String, String), ItemInfo>::new();
    let mut truth = BTreeMap::from([0, 1, 2].map(|number| (key(number), Vec::new())));
    let (mut time, mut cut, mut pardoned) = (NOW, 0, 0);
    let (pace, attacked) = (1 + rng.below(60_000), 1 + rng.index(5));
    for step in 1..=150 {
        time += 10 + rng.below(pace);
        let action = rng.below(20);
        let at = rng.index(if action < 11 { attacked } else { 5 });
        let (guard, own, now) = (&mut guards[at], &mut names[at], time + skews[at]);
        match action {
            0..11 => {
                let key = key(rng.below(3) as u32);
                guard.on_failures(key, 1, now);
                truth.get_mut(&key).unwrap().push((now, at));
            }
            11 => cut = rng.index(5),
            12 => {
                *own = reporter(&own.machine, step);
                guard.on_reconnect(own.clone());
            }
            13 => {
                *guard = detector(own.clone());
                // A machine that is cut off cannot fetch its earlier items.
                let held = items.values().filter(|item| item.publisher_id == own.id && at >= cut);
                for item in held {
                    guard.on_item(item, true, now);
                }
            }
            14 => {
                let write = order(OrderKind::Pardon, key(0).address, None, 99 * BAN);
                items.insert(Default::default(), item(&reporter("ops", 0), write, now));
                pardoned = now;
            }
            _ => (),
        }
        while let Some((_, write)) = guard.next_write(now) {
            let item = item(own, write, now);
            items.insert((at, own.id.clone(), item.key.clone()), item);
        }
        for ((from, ..), item) in &items {
            if (*from < cut) == (at < cut) && rng.below(4) == 0 {
                guard.on_item(item, item.expires_ms > now, now);
            }
        }
        guard.update(now);
        for (key, ban) in guard.bans() {
            let justified = now + 1..=model(&truth[key], at);
            assert!(justified.contains(&ban.until_ms), "seed {seed}: a wrong ban in step {step}");
        }
    }
    time += SKEW_MS;
    truth.get_mut(&key(0)).unwrap().retain(|it| it.0 > pardoned);
    for (at, guard) in guards.iter_mut().enumerate() {
        for item in items.values() {
            guard.on_item(item, item.expires_ms > time, time);
        }
        guard.on_complete(time);
        guard.update(time);
        for (key, failures) in &truth {
            let until = guard.bans().get(key).map_or(time, |ban| ban.until_ms);
            let expected = model(failures, at).max(time);
            // Thinned or expired failures can shorten a ban by less than one window.
            let is_whole = time - NOW < BAN && failures.len() <= 20 && *key != self::key(0);
            let slack = if is_whole { 0 } else { WITHIN };
            assert!((expected - slack..=expected).contains(&until), "seed {seed}: {key:?} at {at}");
        }
    }
    guards.iter().map(|guard| guard.bans().len()).sum()
}

#[test]
fn guards_ban_no_address_wrongly_and_converge_despite_partitions_and_restarts() {
    let seeds = spinglass_testbed::seeds(0..30);
    let count = seeds.end - seeds.start;
    let bans = seeds.map(run_fleet).sum::<usize>() as u64;
    assert!(
        count < 30 || (count..14 * count).contains(&bans),
        "{bans} bans: the seeds miss one outcome"
    );
}
