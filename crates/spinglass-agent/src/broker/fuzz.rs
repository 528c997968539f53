//! Drives a broker with arbitrary input from clients, other agents and the disk.

use std::task::Waker;

use super::state::{Rules, State};
use super::wire::{Envelope, Header, Heartbeat, Presence};
use super::{Connect, Message, Rights, SubscribeOptions, log};

/// A fleet without rules.
pub(super) struct AllowAll;

impl Rules for AllowAll {
    fn may_publish(&self, _: &str) -> bool {
        true
    }

    fn may_subscribe(&self, _: &str) -> bool {
        true
    }
}

/// Reads each line as an operation, an argument and a body. Panics at a broken invariant.
#[doc(hidden)]
pub fn exercise(input: &[u8]) {
    let mut state = State::new(0, Box::new(AllowAll), 1_800_000_000_000, log::parse(input).0);
    let mut links = Vec::new();
    for line in input.split(|byte| *byte == b'\n') {
        let &[operation, argument, ref body @ ..] = line else { continue };
        let (text, envelope) = (String::from_utf8_lossy(body), Envelope::parse(body).ok());
        let message = envelope.as_ref().map(|it| Message::clone(&it.message));
        let encoded = envelope.as_ref().and_then(|it| Envelope::parse(&it.to_bytes()).ok());
        assert_eq!(encoded.as_ref().map(|it| &*it.message), message.as_ref());
        let (agent, small) = (u64::from(argument % 3), argument >> 5);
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
                Heartbeat::parse(body)
                    .into_iter()
                    .for_each(|it| state.receive_heartbeat(agent, it));
                let Ok((header, envelopes)) = Header::parse(body) else { continue };
                state.receive_batch(agent, header, small.into());
                envelopes.for_each(|it| state.receive(&it));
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
                    SubscribeOptions { qos: small % 2, no_local: small > 5, ..Default::default() };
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
    state.clock.ms += 60_000;
    state.tick();
    let stats = state.stats();
    assert_eq!((stats.clients, stats.sessions, stats.queued_bytes), (0, 0, 0));
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_corpus_breaks_no_invariant_with_any_byte_changed() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/broker/seed-session");
        let corpus = std::fs::read(path).unwrap();
        for (at, byte) in (0..corpus.len()).flat_map(|at| [(at, 0), (at, 0xff)]) {
            super::exercise(&[&corpus[..at], &[byte], &corpus[at + 1..]].concat());
        }
    }
}
