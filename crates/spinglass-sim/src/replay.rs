//! Replays a recording from real sockets through the same core, byte for byte.
//!
//! The recorded calls are repeated in their order. Cryptographic answers come from the recording,
//! so no key is needed. All outputs are compared: frames before sealing, destinations, events. The
//! first difference ends the replay.
//!
//! Another version of the core may rightly behave differently. If another one made the recording,
//! the same calls are made, with the recorded datagrams, but outputs are only counted.

mod crypto;

use std::collections::VecDeque;
use std::net::SocketAddr;

use serde::Serialize;
use spinglass_core::Call;
use spinglass_core::record::{Beginnings, Entry, VERSION, is_cut_off};
use spinglass_core::{Datagram, Event, Node, Now};

use self::crypto::{Answer, Answers, ReplayCrypto};

/// Reasons why a recording does not replay.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReplayError {
    /// The entry with this number cannot be decoded: the file is damaged or is not a recording.
    #[error("entry {0} is damaged, or the file is not a recording")]
    Damaged(usize),
    /// The recording lacks the entry with the node's initial parameters, so the node cannot be
    /// recreated.
    #[error("the recording does not say how its member was made")]
    NoBeginnings,
    /// The core's output differs from the recorded one.
    #[error("at entry {entry}: {what}")]
    Diverged {
        /// The entry's number, from 0.
        entry: usize,
        /// A description of how the replayed output differs from the recorded one.
        what: String,
    },
}

/// Statistics of a complete replay.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Report {
    /// Entries in the recording.
    pub entries: usize,
    /// The number of recorded inputs that the replay passed to the protocol core.
    pub inputs: u64,
    /// The number of datagram batches that the protocol core sent during the replay.
    pub transmits: u64,
    /// The number of datagrams that the protocol core encrypted during the replay.
    pub datagrams: u64,
    /// Events that the core delivered.
    pub events: u64,
    /// The number of delivered events that were application messages.
    pub messages: u64,
    /// Seconds that the recording spans.
    pub seconds: f64,
    /// The version that made the recording; `None` for the first release, which does not say so.
    pub recorded_by: Option<String>,
    /// Whether the replayed outputs were compared with the recorded ones and matched. They are
    /// compared only if this version made the recording.
    pub is_compared: bool,
    /// Whether the recording ends before its member left, as that of a killed run does. It was
    /// replayed up to its last whole entry.
    pub is_cut_short: bool,
}

/// One step of a replay: the index of a recorded entry, and the input call or expected output that
/// it holds.
type Step<'a> = (usize, Entry<'a>);

/// The content of a recording.
#[derive(Default)]
struct Recording<'a> {
    entries: usize,
    version: Option<String>,
    beginnings: Option<Box<Beginnings>>,
    steps: Vec<Step<'a>>,
    answers: VecDeque<(usize, Answer)>,
    /// Whether the recording is truncated: it ends within an entry, or before the member left.
    is_cut_short: bool,
}

/// Replays a recording. One that was cut short is replayed up to its last whole entry.
///
/// # Errors
/// Fails if the recording is damaged, or at the first entry where the core behaves differently from
/// the same version before.
pub fn replay(recording: &[u8]) -> Result<Report, ReplayError> {
    let recording = Recording::read(recording)?;
    let Recording { entries, version, beginnings, steps, answers, is_cut_short } = recording;
    let beginnings = beginnings.ok_or(ReplayError::NoBeginnings)?;
    let is_compared = version.as_deref() == Some(VERSION);
    let start = beginnings.now;
    let mut replay = Replay::new(*beginnings, Answers::new(answers, is_compared), is_compared)?;
    let mut steps = steps.into_iter().peekable();
    while let Some((entry, step)) = steps.next() {
        let next = steps.peek().map(|(next, _)| *next);
        replay.crypto.lock().begin(entry, next.unwrap_or(entries));
        let different = replay.step(step);
        let mut answers = replay.crypto.lock();
        // The answers to the last call may be missing with the end.
        let unanswered = answers.unanswered.take().filter(|_| next.is_some() || !is_cut_short);
        let unanswered =
            unanswered.map(|asked| format!("the core asked for {asked} after the recording's end"));
        let different = different.or(unanswered).map(|what| (entry, what));
        if let Some((entry, what)) = answers.diverged.take().or(different) {
            return Err(ReplayError::Diverged { entry, what });
        }
    }
    Ok(Report {
        entries,
        inputs: replay.node.stats().inputs,
        transmits: replay.transmits,
        datagrams: replay.crypto.lock().sealed,
        events: replay.events,
        messages: replay.messages,
        seconds: replay.now.monotonic.since(start.monotonic).as_secs_f64(),
        recorded_by: version,
        is_compared,
        is_cut_short,
    })
}

impl<'a> Recording<'a> {
    /// Parses a recording into two ordered lists: the inputs and outputs to replay, and the results
    /// of cryptographic calls.
    fn read(mut bytes: &'a [u8]) -> Result<Self, ReplayError> {
        let mut read = Self::default();
        let mut has_left = false;
        while !bytes.is_empty() && !is_cut_off(bytes) {
            let entry = read.entries;
            let (step, taken) = Entry::decode(bytes).map_err(|_| ReplayError::Damaged(entry))?;
            bytes = bytes.split_at(taken).1;
            read.entries += 1;
            let answer = match step {
                Entry::Version(version) => {
                    read.version = Some(version.into_owned());
                    continue;
                }
                Entry::Beginnings(found) => {
                    read.beginnings = Some(found);
                    continue;
                }
                Entry::Signed(signature) => Answer::Signed(signature),
                Entry::Verified(good) => Answer::Verified(good),
                Entry::Certified(answer) => Answer::Certified(answer),
                Entry::LinkKey(key) => Answer::LinkKey(key),
                Entry::Exchanged(answer) => Answer::Exchanged(answer.map(Into::into)),
                Entry::Sealed { frames, bytes } => Answer::Sealed(frames, bytes),
                Entry::Opened(frames) => Answer::Opened(frames.map(Into::into)),
                step => {
                    has_left |= matches!(step, Entry::Call { call: Call::Leave, .. });
                    read.steps.push((entry, step));
                    continue;
                }
            };
            read.answers.push_back((entry, answer));
        }
        read.is_cut_short = !has_left || !bytes.is_empty();
        Ok(read)
    }
}

struct Replay {
    node: Node,
    crypto: ReplayCrypto,
    /// Whether the replayed outputs must match the recorded ones. Otherwise they are only counted.
    is_exact: bool,
    /// The time of the last step.
    now: Now,
    buffer: Vec<u8>,
    transmits: u64,
    events: u64,
    messages: u64,
}

impl Replay {
    fn new(beginnings: Beginnings, answers: Answers, is_exact: bool) -> Result<Self, ReplayError> {
        let Beginnings { config, identity, public_key, seed, seeds, now } = beginnings;
        let diverged = |what: String| ReplayError::Diverged { entry: 0, what };
        let config = config.check().map_err(|error| diverged(error.to_string()))?;
        let crypto = ReplayCrypto::new(public_key, answers);
        let node = Node::new(config, identity, Box::new(crypto.clone()), seed, seeds, now)
            .map_err(|error| diverged(error.to_string()))?;
        let buffer = Vec::new();
        Ok(Self { node, crypto, is_exact, now, buffer, transmits: 0, events: 0, messages: 0 })
    }

    /// Replays one recorded input, or checks one recorded output against the node's. Returns a
    /// description of any mismatch.
    fn step(&mut self, step: Entry<'_>) -> Option<String> {
        match step {
            Entry::Call { now, call } => {
                self.now = now;
                call.make(&mut self.node, now);
                None
            }
            Entry::Datagrams { now, datagrams } => {
                self.now = now;
                self.datagrams(now, &datagrams);
                None
            }
            Entry::Timeout { now } => {
                self.now = now;
                self.node.handle_timeout(now);
                None
            }
            Entry::Topic(text) => {
                self.node.topic(&text);
                None
            }
            Entry::Transmit { now, segments_max, .. } if !self.is_exact => {
                self.now = now;
                self.take_outputs(segments_max);
                None
            }
            Entry::Event { .. } | Entry::Answered { .. } if !self.is_exact => None,
            Entry::Transmit { now, segments_max, transmit, bytes } => {
                self.now = now;
                self.transmits += u64::from(transmit.is_some());
                self.buffer.clear();
                let got = self.node.poll_transmit(now, segments_max, &mut self.buffer);
                let got_bytes = if got.is_some() { self.buffer.len() } else { bytes };
                ((&got, got_bytes) != (&transmit, bytes)).then(|| {
                    format!("sent {got:?}, {got_bytes} B; recorded: {transmit:?}, {bytes} B")
                })
            }
            Entry::Event { event } => {
                self.count(&event);
                let got = self.node.poll_event().map(Event::recorded);
                (got.as_ref() != Some(&event))
                    .then(|| format!("delivered {got:?}; recorded: {event:?}"))
            }
            Entry::Answered { question, reach, found } => {
                let got = self.node.poll_answer();
                let got =
                    got.map(|(question, answer)| (question, answer.reach, answer.fingerprint()));
                (got != Some((question, reach, found))).then(|| {
                    format!("answered {got:?}; recorded: {question:?}, {reach:?}, {found:?}")
                })
            }
            other => Some(format!("{other:?} is not a call")),
        }
    }

    /// Drains the node's pending outputs, and counts its transmissions and events without comparing
    /// them to the recording.
    fn take_outputs(&mut self, segments_max: usize) {
        self.buffer.clear();
        while self.node.poll_transmit(self.now, segments_max, &mut self.buffer).is_some() {
            self.transmits += 1;
            self.buffer.clear();
        }
        while let Some(event) = self.node.poll_event() {
            self.count(&event);
        }
        while self.node.poll_answer().is_some() {}
    }

    fn count(&mut self, event: &Event) {
        self.events += 1;
        self.messages += u64::from(matches!(event, Event::Message(_)));
    }

    /// Rebuilds recorded incoming datagrams for replay from their plaintext headers, with zeros in
    /// place of the encrypted part.
    fn datagrams(&mut self, now: Now, recorded: &[(SocketAddr, impl AsRef<[u8]>, usize)]) {
        let mut bytes: Vec<Vec<u8>> = recorded
            .iter()
            .map(|(_, header, length)| {
                let mut datagram = header.as_ref().to_vec();
                datagram.resize(*length, 0);
                datagram
            })
            .collect();
        let mut batch: Vec<Datagram<'_>> = recorded
            .iter()
            .zip(&mut bytes)
            .map(|((from, ..), bytes)| Datagram { from: *from, bytes })
            .collect();
        self.node.handle_datagrams(now, &mut batch);
    }
}
