//! Interest: which topics an agent or a zone's agents subscribe to, and how much of each, as rows
//! of the table state it (section 6 of the paper: shares decide which member forwards what to
//! whom).
//!
//! ```text
//!  list      'L' | ceiling u8 | patterns | (tag 4 | passed over varint)…   by rising tag
//!  filter    'F' | ceiling u8 | patterns | passed over varint | bits 192   3 bits per topic
//!  patterns  count u8 | (tag 4 | passed over varint)…                      by rising tag
//! ```
//!
//! The ceiling is the highest load ([`Load`]) of a stream that an agent takes its full share of; a
//! zone's ceiling is the highest of its agents'.
//!
//! A tag is the front of a topic's name. If two topics share a tag, subscribers of one also receive
//! the other's packets, but no message is lost. Patterns have [tags of their own](Pattern); a row
//! with too many of them says "anything". Filters have false positives. So rows may state too much
//! interest, never too little. A row without the attribute may subscribe to everything.

pub(crate) mod demand;
pub(crate) mod load;
pub(crate) mod pattern;
pub(crate) mod share;

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter::Take;

use spinglass_summary::{Row, Value};

use crate::codec::{Put, Reader};
use crate::id::TopicId;
use crate::interest::load::Load;
use crate::interest::pattern::{Matching, Pattern, Tag};
use crate::interest::share::{Rating, Share};
use crate::rng::mix;

/// The row attribute that holds the subscriptions.
pub(crate) const TOPICS: &str = "&topics";
/// Maximum size of the encoded subscriptions in a table row: 90 topics received in full, or 64
/// sampled ones.
const BYTES_MAX: usize = 453;
const LIST: u8 = b'L';
/// The byte offset of the pattern count in encoded subscriptions.
const PATTERNS_AT: usize = 2;
const FILTER: u8 = b'F';
/// Size of the Bloom filter of subscribed topics: with 300 topics, 9 % of other topics are false
/// positives.
const FILTER_BYTES: usize = 192;
const FILTER_BITS: u64 = FILTER_BYTES as u64 * 8;
/// Number of bits that each topic sets in the Bloom filter.
const FILTER_HASHES: u64 = 3;
/// Maximum number of wildcard subscriptions that a table row lists.
const PATTERNS_MAX: usize = 24;
/// A Bloom filter with more bits set than this is omitted: a quarter of all topics would be false
/// positives.
const FILTER_FULL: u32 = FILTER_BITS as u32 * 5 / 8;

/// Feature flag: the agent supports rotating the forwarding role less often for fast streams. It
/// takes effect only if all other agents have the flag too.
const LONG_TURNS: u8 = 1;
/// Feature flag: the agent frees idle streams, and sends joining members a listing of its
/// membership table. A zone has the flag if all its agents do.
const SCALES: u8 = 2;
/// Feature flag: the agent reads histories, and hides the header that orders messages across
/// topics. A zone has the flag if all its agents do.
const HISTORY: u8 = 4;
/// The most bytes that the feature flags add: their own, and one of the value's length.
pub(crate) const FEATURES_BYTES: usize = 2;

type Filter = [u8; FILTER_BYTES];

/// The subscriptions of a member, or of all members of a zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Interest {
    topics: Topics,
    patterns: BTreeMap<Tag, Rating>,
    ceiling: Load,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Topics {
    /// An exact list of topics, each with the fraction of its messages that is subscribed to.
    Some(BTreeMap<Tag, Rating>),
    /// A Bloom filter of topics, and the largest fraction of messages subscribed to on any of them.
    Many(Box<Filter>, Rating),
    /// Every topic counts as subscribed in full.
    All,
}

impl Interest {
    /// Creates a member's subscription set from topics with their sampling fractions, and its
    /// per-stream rate ceiling.
    pub(crate) fn of(topics: impl Iterator<Item = (TopicId, Rating)>, ceiling: Load) -> Self {
        let (mut taken, patterns) = (Topics::Some(BTreeMap::new()), BTreeMap::new());
        for (topic, fraction) in topics {
            taken.add(tag(topic), fraction);
        }
        Self { topics: taken, patterns, ceiling }
    }

    /// Adds a subscription to the given `fraction` of every topic that `pattern` matches.
    pub(crate) fn and(mut self, pattern: &Pattern, fraction: Rating) -> Self {
        add(&mut self.patterns, pattern.tag(), fraction);
        self
    }

    /// The union of the subscriptions in these table rows of agents or zones.
    pub(crate) fn of_rows<'a>(rows: impl Iterator<Item = &'a Row>) -> Self {
        let mut all = Self::of(core::iter::empty(), Load::NONE);
        for row in rows {
            let said = Said::read(said(row).map(AsRef::as_ref));
            let topics = &mut all.topics;
            match said.topics {
                SaidTopics::All => {
                    return Self { topics: Topics::All, ..Self::of([].into_iter(), Load::ANY) };
                }
                SaidTopics::Some(entries) => {
                    for (tag, it) in entries {
                        topics.add(tag, it);
                    }
                }
                SaidTopics::Many(filter, fraction) => topics.unite(filter, fraction),
            }
            for (tag, fraction) in said.patterns {
                add(&mut all.patterns, tag, fraction);
            }
            all.ceiling = all.ceiling.max(said.ceiling);
        }
        all
    }

    /// Encodes the subscriptions in at most `capacity` bytes, as a topic list or else a Bloom
    /// filter. `None` if they cover all topics or do not fit.
    pub(crate) fn encode(self, capacity: usize) -> Option<Value> {
        let Self { topics, patterns, ceiling } = self;
        if patterns.len() > PATTERNS_MAX {
            return None;
        }
        let head = |kind| {
            let mut bytes = alloc::vec![kind, ceiling.0, patterns.len() as u8];
            for (tag, fraction) in &patterns {
                put_entry(tag, fraction, &mut bytes);
            }
            bytes
        };
        let fits = |bytes: &Vec<u8>| Value::bytes(bytes).encoded_bytes() <= capacity.min(BYTES_MAX);
        if let Topics::Some(topics) = &topics {
            let mut bytes = head(LIST);
            for (tag, fraction) in topics {
                put_entry(tag, fraction, &mut bytes);
            }
            if fits(&bytes) {
                return Some(Value::bytes(&bytes));
            }
        }
        let (filter, fraction) = topics.into_filter()?;
        if filter.iter().map(|byte| byte.count_ones()).sum::<u32>() > FILTER_FULL {
            return None;
        }
        let mut bytes = head(FILTER);
        put_fraction(fraction, &mut bytes);
        bytes.put(&*filter);
        fits(&bytes).then(|| Value::bytes(&bytes))
    }
}

impl Topics {
    fn add(&mut self, tag: Tag, fraction: Rating) {
        match self {
            _ if fraction == Rating::NONE => (),
            Self::Some(topics) => add(topics, tag, fraction),
            Self::Many(filter, most) => {
                for (byte, bit) in bits(tag) {
                    set(filter, byte, bit);
                }
                *most = fraction.max(*most);
            }
            Self::All => (),
        }
    }

    fn unite(&mut self, other: &Filter, fraction: Rating) {
        *self = match core::mem::replace(self, Self::All).into_filter() {
            Some((mut filter, most)) => {
                for (own, other) in filter.iter_mut().zip(other) {
                    *own |= other;
                }
                Self::Many(filter, most.max(fraction))
            }
            None => Self::All,
        };
    }

    /// Converts the topics to a Bloom filter and their largest sampling fraction. `None` if all
    /// topics are subscribed.
    fn into_filter(self) -> Option<(Box<Filter>, Rating)> {
        match self {
            Self::All => None,
            Self::Many(filter, fraction) => Some((filter, fraction)),
            Self::Some(topics) => {
                let mut many = Self::Many(Box::new([0; FILTER_BYTES]), Rating::NONE);
                for (tag, fraction) in topics {
                    many.add(tag, fraction);
                }
                many.into_filter()
            }
        }
    }
}

fn add(fractions: &mut BTreeMap<Tag, Rating>, tag: Tag, fraction: Rating) {
    if fraction > Rating::NONE {
        let known = fractions.entry(tag).or_insert(fraction);
        *known = fraction.union(*known);
    }
}

fn put_entry(tag: &Tag, fraction: &Rating, buffer: &mut Vec<u8>) {
    buffer.put(tag);
    put_fraction(*fraction, buffer);
}

/// Adds the feature flags byte to encoded subscriptions, if the result fits in `capacity` bytes. It
/// goes after a list, or before a filter's bits.
pub(crate) fn with_features(encoded: Value, has_history: bool, capacity: usize) -> Value {
    let Value::Bytes(bytes) = &encoded else { return encoded };
    let bits = if bytes.first() == Some(&FILTER) { FILTER_BYTES } else { 0 };
    let mut bytes = bytes.to_vec();
    bytes.insert(bytes.len() - bits, LONG_TURNS | SCALES | if has_history { HISTORY } else { 0 });
    Some(Value::bytes(&bytes)).filter(|it| it.encoded_bytes() <= capacity).unwrap_or(encoded)
}

/// Whether an agent's encoded subscriptions carry the feature flag [`LONG_TURNS`].
pub(crate) fn has_long_turns(said: Option<&[u8]>) -> bool {
    features(said) & LONG_TURNS != 0
}

/// Whether a table row carries the feature flag [`SCALES`]: its agents free idle streams and list
/// their tables for joining members.
pub(crate) fn scales(row: &Row) -> bool {
    features(said(row).map(AsRef::as_ref)) & SCALES != 0
}

/// Whether a table row lists subscriptions without the flag [`SCALES`]. A joining member's row has
/// neither.
pub(crate) fn lacks_scales(row: &Row) -> bool {
    said(row).is_some() && !scales(row)
}

/// Whether a table row lists subscriptions without the flag [`HISTORY`].
pub(crate) fn lacks_history(row: &Row) -> bool {
    said(row).is_some_and(|said| features(Some(said)) & HISTORY == 0)
}

fn features(said: Option<&[u8]>) -> u8 {
    let Said { topics, mut spare, .. } = Said::read(said);
    if let SaidTopics::Some(mut entries) = topics {
        while entries.next().is_some() {
            spare = entries.0.rest();
        }
    }
    if let [features] = spare { *features } else { 0 }
}

/// Returns the encoded subscriptions of a table row, if it has that attribute.
pub(crate) fn said(row: &Row) -> Option<&Arc<[u8]>> {
    match row.get(TOPICS) {
        Some(Value::Bytes(bytes)) => Some(bytes),
        _ => None,
    }
}

/// Whether the encoded subscriptions include wildcard patterns.
pub(crate) fn has_patterns(said: Option<&[u8]>) -> bool {
    said.and_then(|bytes| bytes.get(PATTERNS_AT)).is_some_and(|count| *count > 0)
}

/// Returns the sampling fraction and rate limit with which the encoded subscriptions receive
/// `topic`. `matching` holds the wildcard patterns that match the topic.
pub(crate) fn share_in(said: Option<&[u8]>, topic: TopicId, matching: &Matching) -> Share {
    let wanted = tag(topic);
    let Said { topics, patterns, ceiling, .. } = Said::read(said);
    let matched =
        patterns.filter(|(tag, _)| matching.has(*tag)).map(|(_, fraction)| fraction).max();
    let fraction = match topics {
        SaidTopics::All => Rating::ALL,
        SaidTopics::Some(mut entries) => {
            entries.find(|(tag, _)| *tag == wanted).map_or(Rating::NONE, |(_, fraction)| fraction)
        }
        SaidTopics::Many(filter, fraction) => {
            let is_set = |(byte, bit): (usize, u8)| filter.get(byte).is_some_and(|it| it & bit > 0);
            if bits(wanted).all(is_set) { fraction } else { Rating::NONE }
        }
    };
    let fraction = matched.map_or(fraction, |matched| fraction.max(matched));
    Share { rating: fraction.of_topic(topic), ceiling }
}

/// A parsed view of the subscriptions that a table row advertises.
struct Said<'a> {
    topics: SaidTopics<'a>,
    patterns: Take<Entries<'a>>,
    ceiling: Load,
    /// The part of the encoded subscriptions whose last byte may hold the feature flags: the topic
    /// list and its trailer, or the bytes before a Bloom filter's bits.
    spare: &'a [u8],
}

enum SaidTopics<'a> {
    Some(Entries<'a>),
    Many(&'a Filter, Rating),
    All,
}

/// Iterates over an encoded subscription list, stopping at the first malformed entry.
struct Entries<'a>(Reader<'a>);

impl Iterator for Entries<'_> {
    type Item = (Tag, Rating);

    fn next(&mut self) -> Option<Self::Item> {
        Some((self.0.array().ok()?, read_fraction(&mut self.0)?))
    }
}

impl<'a> Said<'a> {
    fn read(said: Option<&'a [u8]>) -> Self {
        said.and_then(Self::parse).unwrap_or_else(|| {
            let patterns = Entries(Reader::new(&[])).take(0);
            Self { topics: SaidTopics::All, patterns, ceiling: Load::ANY, spare: &[] }
        })
    }

    fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let kind = reader.u8().ok()?;
        let (ceiling, count) = (Load(reader.u8().ok()?), reader.u8().ok()?.into());
        let patterns = Entries(Reader::new(reader.rest())).take(count);
        for _ in 0..count {
            reader.array::<4>().ok()?;
            read_fraction(&mut reader)?;
        }
        let topics = match kind {
            LIST => SaidTopics::Some(Entries(reader)),
            FILTER => SaidTopics::Many(bytes.last_chunk()?, read_fraction(&mut reader)?),
            _ => return None,
        };
        let bits = if kind == FILTER { FILTER_BYTES } else { 0 };
        let (spare, _) = reader.rest().split_at(reader.rest().len().saturating_sub(bits));
        Some(Self { topics, patterns, ceiling, spare })
    }
}

fn tag(topic: TopicId) -> Tag {
    let [a, b, c, d, ..] = topic.0;
    [a, b, c, d]
}

/// Returns the Bloom filter bits of a topic, each as a byte index and a bit mask.
fn bits(tag: Tag) -> impl Iterator<Item = (usize, u8)> {
    let drawn = (0..FILTER_HASHES).map(move |number| mix(u32::from_le_bytes(tag).into(), number));
    drawn.map(|drawn| drawn % FILTER_BITS).map(|bit| ((bit / 8) as usize, 1 << (bit % 8)))
}

fn set(filter: &mut Filter, byte: usize, bit: u8) {
    for byte in filter.iter_mut().skip(byte).take(1) {
        *byte |= bit;
    }
}

/// Encodes a sampling fraction as its complement in millionths, so that a subscription to all
/// messages takes one byte.
fn put_fraction(fraction: Rating, buffer: &mut Vec<u8>) {
    buffer.put_varint((Rating::ALL.millionths() - fraction.millionths()).into());
}

fn read_fraction(reader: &mut Reader<'_>) -> Option<Rating> {
    let passed_over = u32::try_from(reader.varint().ok()?).ok()?;
    let millionths = Rating::ALL.millionths().checked_sub(passed_over)?;
    Rating::from_millionths(millionths).ok()
}

#[cfg(test)]
mod tests {
    use alloc::format;

    use spinglass_summary::{Name, RowBuilder};

    use super::*;

    fn topic(number: u32) -> TopicId {
        let [a, b, c, d] = number.wrapping_mul(2_654_435_761).to_le_bytes();
        TopicId([a, b, c, d, 0, 0, 0, 0])
    }

    fn row(interest: Interest) -> Row {
        let mut builder = RowBuilder::default();
        let value = interest.encode(usize::MAX);
        if let Some(value) = value {
            builder.set(Name::new(TOPICS).unwrap(), value);
        }
        builder.build()
    }

    fn of_topics(topics: impl Iterator<Item = (TopicId, Rating)>) -> Interest {
        Interest::of(topics, Load::ANY)
    }

    fn of(row: &Row, number: u32) -> Rating {
        share_in(said(row).map(AsRef::as_ref), topic(number), &Matching::Any).rating
    }

    fn share(share: f64) -> Rating {
        Rating::new(share).unwrap()
    }

    /// The row of an agent that subscribes to the given topics in full.
    fn subscriber(topics: core::ops::Range<u32>) -> Row {
        row(of_topics(topics.map(|number| (topic(number), Rating::ALL))))
    }

    #[test]
    fn a_members_gossiped_row_lists_its_sampling_rate_for_each_topic() {
        let taken = [(topic(1), Rating::ALL), (topic(2), share(0.01)), (topic(3), Rating::NONE)];
        let row = row(of_topics(taken.into_iter()));
        let read = [1, 2, 3, 4].map(|number| of(&row, number));
        assert_eq!(read, [Rating::ALL, share(0.01), Rating::NONE, Rating::NONE]);
    }

    #[test]
    fn a_member_that_advertises_missing_or_malformed_subscriptions_is_sent_every_topic() {
        assert_eq!(of(&Row::default(), 1), Rating::ALL);
        for bytes in [&b""[..], b"?", b"F", b"F\x00\x00\x01", b"L\x00\x01abcd"] {
            let mut builder = RowBuilder::default();
            builder.set(Name::new(TOPICS).unwrap(), Value::bytes(bytes));
            assert_eq!(of(&builder.build(), 1), Rating::ALL, "{bytes:?}");
        }
    }

    #[test]
    fn a_zone_subscribes_to_a_topic_at_the_highest_sampling_rate_of_its_members() {
        let one = row(of_topics([(topic(1), share(0.2)), (topic(2), share(0.5))].into_iter()));
        let other = row(of_topics([(topic(1), share(0.3))].into_iter()));
        let zone = row(Interest::of_rows([&one, &other].into_iter()));
        let read = [1, 2, 3].map(|number| of(&zone, number));
        assert_eq!(read, [share(0.3), share(0.5), Rating::NONE]);
        let all = Interest::of_rows([&one, &Row::default()].into_iter());
        assert_eq!(all.topics, Topics::All);
    }

    #[test]
    fn a_zone_advertises_the_highest_per_stream_rate_limit_of_its_members() {
        let bearing = |ceiling| row(Interest::of([(topic(1), share(0.2))].into_iter(), ceiling));
        let rows = [bearing(Load(40)), bearing(Load(60)), bearing(Load(20))];
        let zone = row(Interest::of_rows(rows.iter()));
        let taken = share_in(said(&zone).map(AsRef::as_ref), topic(1), &Matching::Any);
        assert_eq!(taken, Share { rating: share(0.2), ceiling: Load(60) });
    }

    #[test]
    fn no_subscription_is_lost_when_the_topic_list_overflows() {
        let zone = row(Interest::of_rows([&subscriber(0..80), &subscriber(80..300)].into_iter()));
        assert!((0..300).all(|number| of(&zone, number) == Rating::ALL));
        let others = (1_000..2_000).filter(|number| of(&zone, *number) > Rating::NONE);
        let others = others.count();
        assert!((1..200).contains(&others), "{others} of 1,000 others");
        let samples = (0..200).map(|number| (topic(number), share(0.1)));
        assert_eq!(of(&row(of_topics(samples)), 7), share(0.1));
        assert_eq!(of(&subscriber(0..2_000), 5_000), Rating::ALL, "too many to list");
    }

    #[test]
    fn wildcard_subscriptions_are_advertised_with_exact_topics_and_merged_per_zone() {
        let pattern = |text| Pattern::new(text).unwrap();
        let of = |row: &Row, matching: &Matching| {
            share_in(said(row).map(AsRef::as_ref), topic(9), matching).rating
        };
        let taking = |pattern: &Pattern, topics| {
            row(of_topics((0..topics).map(|it| (topic(it + 10), Rating::ALL)))
                .and(pattern, share(0.2)))
        };
        let matching = Matching::of("grid/ny/hz");
        for topics in [0, 3, 200] {
            let (one, other) = (pattern("grid/+/hz"), pattern("trade/#"));
            let [one, other] = [taking(&one, topics), taking(&other, topics)];
            let rest = of(&other, &matching);
            assert_eq!(of(&one, &matching), rest.max(share(0.2)), "{topics} topics");
            assert!(topics > 3 || rest == Rating::NONE);
            let zone = row(Interest::of_rows([&one, &other].into_iter()));
            assert!(has_patterns(said(&zone).map(AsRef::as_ref)));
            assert!(of(&zone, &matching) >= share(0.2) && of(&zone, &Matching::Any) >= share(0.2));
        }
        assert!(!has_patterns(said(&subscriber(0..9)).map(AsRef::as_ref)));
        let many = (0..30).map(|at| Pattern::new(&format!("{at}/#")).unwrap());
        let many = many.fold(of_topics([].into_iter()), |all, it| all.and(&it, share(0.1)));
        assert_eq!(of(&row(many), &matching), Rating::ALL, "too many to list");
    }

    #[test]
    fn subscriptions_shrink_to_a_bloom_filter_or_are_omitted_when_space_is_short() {
        let taking = |topics: u32| of_topics((0..topics).map(|it| (topic(it), Rating::ALL)));
        let bytes =
            |interest: Interest, capacity| interest.encode(capacity).map(|it| it.encoded_bytes());
        assert!(bytes(taking(80), 250).unwrap() < 250, "a filter");
        assert_eq!(bytes(taking(80), 100), None);
        assert!(bytes(taking(10), 100).unwrap() < 100, "a list");
    }

    #[test]
    fn feature_flags_are_advertised_only_if_they_fit_and_leave_subscriptions_unchanged() {
        let topic = |number: u64| TopicId(mix(1, number).to_le_bytes());
        let bytes = |value: Value| match value {
            Value::Bytes(bytes) => bytes,
            other => panic!("{other:?}"),
        };
        for topics in [0, 1, 80, 200] {
            let interest = Interest::of((0..topics).map(|it| (topic(it), Rating::ALL)), Load::ANY);
            let plain = interest.encode(600).expect("the interest fits in 600 bytes");
            assert_eq!(with_features(plain.clone(), true, plain.encoded_bytes()), plain);
            let both = [plain.clone(), with_features(plain, true, 600)].map(bytes);
            assert_eq!(both.each_ref().map(|it| has_long_turns(Some(it))), [false, true]);
            for topic in (0..300).map(topic) {
                let [old, new] =
                    both.each_ref().map(|it| share_in(Some(it), topic, &Matching::Any));
                assert_eq!(old, new);
            }
        }
        assert!(!has_long_turns(None));
    }
}
