//! Drives a broker with arbitrary input from clients, other agents and the disk.

use std::sync::Arc;
use std::task::Waker;

use crate::protocol::calls::{Call, Changes, Page, SessionCopy};
use crate::protocol::codec::Codec;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::{Envelope, Heartbeat, Presence};
use crate::state::{Answer, Link, Rules, State};
use crate::{Connect, Limits, Message, Rights, SubscribeOptions, log};

/// Access rules that allow publishing and subscribing on every topic.
pub(super) struct AllowAll;

impl Rules for AllowAll {
    fn may_publish(&self, _: &str) -> bool {
        true
    }

    fn may_subscribe(&self, _: &str) -> bool {
        true
    }
}

/// Fuzzes the broker's state: runs each line of `input` as an operation byte, an argument byte and
/// a body. Panics if an invariant breaks.
#[doc(hidden)]
pub fn exercise(input: &[u8]) {
    let mut state = start(log::parse_v1(input).0);
    let mut links = Vec::new();
    for line in input.split(|byte| *byte == b'\n') {
        state.check_invariants();
        let &[operation, argument, ref body @ ..] = line else { continue };
        let (text, envelope) = (String::from_utf8_lossy(body), Envelope::parse(body).ok());
        let message = envelope.as_ref().map(|it| Message::clone(&it.message));
        let encoded = envelope.as_ref().and_then(|it| Envelope::parse(&it.to_bytes()).ok());
        assert_eq!(encoded.as_ref().map(|it| &*it.message), message.as_ref());
        let (agent, small) = (u64::from(argument % 3), argument >> 5);
        if operation >= 0x80 {
            let client = links.last().map_or(0, |link: &Arc<Link>| link.client);
            exchange(&mut state, operation, agent, client, body);
            continue;
        }
        match (operation % 13, links.iter().rev().nth(usize::from(argument % 4)).cloned()) {
            (0, _) => links.extend(state.connect(Connect {
                id: agent.to_string(),
                rights: Rights::all(),
                clean_start: argument & 4 > 0,
                session_expiry: small.into(),
                receive_maximum: Some(small.into()),
                will: message,
                will_delay: u32::from(argument & 8) / 4,
                ..Connect::default()
            })),
            (1, _) => {
                for _ in 0..argument {
                    state.clock.ms += 10_u64.pow(body.len().min(7) as u32);
                    state.tick();
                }
                drop((state.take_retained_writes(), state.take_unsaved(small > 0), state.stats()));
            }
            (2, _) => {
                if let Ok(heartbeat) = Heartbeat::from_message(body) {
                    state.receive_heartbeat(agent, heartbeat);
                }
                state.receive_batch(agent, body, &|_| true);
                while state.deliver_next().is_some() {}
            }
            (3, _) => {
                let topic = message.as_ref().map_or(&*text, |it| &it.topic);
                state.receive_retained(agent, topic, envelope.as_ref());
            }
            (4, Some(link)) => {
                state.receive_presence(agent, link.client, Presence::parse(body).ok());
            }
            (5, Some(link)) => {
                drop(state.publish(&link, message.unwrap_or_default(), Some(small.into())));
            }
            (6, Some(link)) => {
                let options =
                    SubscribeOptions { qos: small % 3, no_local: small > 5, ..Default::default() };
                _ = state.subscribe(&link, &text, options, None);
            }
            (7, Some(link)) => _ = state.unsubscribe(&link, &text),
            (8, Some(link)) => _ = state.poll_deliveries(&link, Waker::noop(), &mut Vec::new()),
            (9, Some(link)) => state.acknowledge(&link, small.into()),
            (10, Some(link)) => _ = state.release(&link, small.into()),
            (11, Some(link)) => state.disconnect(&link, u64::from(small) * 1000),
            (_, Some(link)) => state.discard_will(&link),
            (_, None) => (),
        }
    }
    state.stop();
    state.clock.ms += 8 * 24 * 3_600_000;
    state.tick();
    let stats = state.stats();
    assert_eq!((stats.clients, stats.sessions, stats.queued_bytes), (0, 0, 0));
}

fn start(saved: Vec<log::Record>) -> State {
    State::new(0, Box::new(AllowAll), Limits::DEFAULT, 1_800_000_000_000, saved)
}

/// Encodes `value`, overwrites bytes according to the (offset, byte) pairs in `patch`, and parses
/// the result.
fn patched<T: Codec + std::fmt::Debug>(value: &T, patch: &[u8]) -> Option<T> {
    let mut bytes = value.to_bytes();
    assert_eq!(T::parse(&bytes).map(|it| it.to_bytes()).as_ref(), Ok(&bytes), "{value:?}");
    for [place, byte] in patch.as_chunks().0 {
        let place = usize::from(*place) % bytes.len();
        bytes[place] = *byte;
    }
    T::parse(&bytes).ok()
}

/// Feeds the broker a peer's call, a response or stored sessions, made from arbitrary bytes or by
/// mutating the broker's own output.
fn exchange(state: &mut State, operation: u8, agent: u64, client: u64, body: &[u8]) {
    let may_publish = &|_: &str| agent > 0;
    match operation % 6 {
        0 => match Call::parse(body) {
            Ok(Call::Fetch(fetch)) => drop(patched(&state.page(&fetch), &[])),
            Ok(Call::Copy(client, wanted)) => drop(state.copy_session(client, wanted)),
            Ok(Call::Stop(run, messages)) => state.receive_last_messages((agent, run), &messages),
            _ => state.receive_positions(&Vec::parse(body).unwrap_or_default()),
        },
        1 => {
            for (holder, call) in state.take_catch_up_calls() {
                let Call::Fetch(fetch) = call else { continue };
                state.receive_page(holder, &fetch, Page::parse(body).ok(), may_publish);
            }
            for (holder, fetch) in state.take_backfills() {
                state.receive_backfill(holder, &fetch, Page::parse(body).ok(), may_publish);
            }
            for request in state.take_chunk_requests() {
                state.receive_chunk(request, Vec::parse(body).ok(), may_publish);
            }
        }
        2 => {
            let changes =
                Changes { run: state.run, since: 0, completed: None, wants_first_messages: true };
            let page = state.changes(changes).and_then(|page| patched(&page, body));
            state.receive_replicas(page.unwrap_or_default());
        }
        kind @ (3 | 4) => {
            let own = patched(&state.on_remote_connect(client, 0..u64::MAX, false), body);
            let Some(copy) = SessionCopy::parse(body).ok().or(own) else { return };
            let login =
                Connect { id: agent.to_string(), rights: Rights::all(), ..Connect::default() };
            if kind == 4 {
                state.import(client, 1, Answer { copy, may_publish });
            } else if let Some(search) = state.begin_search(&login) {
                state.finish_search(search, &login, vec![Answer { copy, may_publish }], true);
            }
        }
        _ => {
            let own: Option<Vec<SessionRecord>> = patched(&state.take_unsaved_sessions(true), body);
            let mut restarted = start(Vec::new());
            restarted.restore_sessions(own.unwrap_or_default(), &mut |_| 0);
            restarted.tick();
        }
    }
    while state.deliver_next().is_some() {}
}

#[cfg(test)]
mod tests {
    #[test]
    fn changing_any_byte_of_the_fuzz_corpus_breaks_no_broker_invariant() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/broker/seed-session");
        let corpus = std::fs::read(path).unwrap();
        for (at, byte) in (0..corpus.len()).flat_map(|at| [(at, 0), (at, 0xff)]) {
            super::exercise(&[&corpus[..at], &[byte], &corpus[at + 1..]].concat());
        }
    }

    #[test]
    fn mutated_peer_calls_and_stored_sessions_break_no_broker_invariant() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/broker/seed-move");
        let corpus = std::fs::read(path).unwrap();
        for seed in spinglass_testbed::seeds(0..500) {
            let (mut rng, mut input) = (spinglass_core::Prng::new(seed), corpus.clone());
            for _ in 0..8 {
                input.extend([b'\n', 0x80 + rng.below(6) as u8]);
                for _ in 0..=rng.below(16) {
                    input.push((rng.below(256) >> (rng.below(2) * 6)) as u8);
                }
            }
            super::exercise(&input);
        }
    }
}
