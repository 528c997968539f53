//! Finds and reads the records that a reader wants.
//!
//! A reader first gets a *listing*: the ranges of indices, or *pages*, in which it lacks records.
//! Pages begin where blocks do, so their size is bounded, and readers with the same topics ask for
//! the same ones. It can then fetch several at once, and share them with others.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::History;
use super::record::{Index, Record, SETTLED, Source, Span, is_needed};
use super::summary::{Summary, Wants};
use crate::env;
use crate::storage::records;

/// The most pages in a listing, which is also the most blocks that are scanned at once.
pub const PAGES_MAX: usize = 256;
/// A page has at most one block of each lane, which is far below this.
pub const PAGE_BYTES_MAX: usize = 8 << 20;
/// A listing ends after this many scans without a wanted record.
const SCANS_MAX: usize = 32;

/// Gives the packet before which a reader has all of a stream, or 0.
pub type Positions = dyn Fn(Source) -> u64 + Send + Sync;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listing {
    /// The ranges below `until` in which the reader lacks records, in order.
    pub pages: Vec<Range<Index>>,
    pub until: Index,
    /// The index after the history's last record.
    pub end: Index,
}

/// A segment that may have records on a reader's topics.
struct Candidate {
    summary: Arc<Summary>,
    lack: Lack,
}

/// The records of a segment that a reader lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Lack {
    None,
    All {
        from: Index,
    },
    /// Only a scan shows which.
    Some {
        from: Index,
    },
}

struct Reader<'a> {
    wants: &'a Wants,
    positions: &'a Positions,
}

impl Reader<'_> {
    fn lacks_span(&self, source: Source, span: &Span) -> bool {
        (self.wants)(source.topic, &span.name)
            && is_needed(span.packets.end, span.is_open, (self.positions)(source))
    }

    fn lacks(&self, record: &Record<'_>) -> bool {
        match record {
            Record::Run { source, name, run, .. } => {
                (self.wants)(source.topic, name)
                    && is_needed(run.end(), run.is_open, (self.positions)(*source))
            }
            Record::Evicted { source, span } => self.lacks_span(*source, span),
            Record::Forgotten(_) => true,
        }
    }
}

impl History {
    /// Lists the first pages from `from` on in which a reader lacks records.
    pub async fn list(
        &self,
        from: Index,
        wants: &Wants,
        positions: &Positions,
    ) -> io::Result<Listing> {
        let reader = Reader { wants, positions };
        let (end, summaries, evicted) = {
            let log = &self.lock().log;
            let summaries = log.segments.values().map(|segment| segment.summary());
            let summaries: Vec<_> = summaries.filter(|it| it.last() >= from).cloned().collect();
            (log.last() + 1, summaries, log.evicted.records(&(from..Index::MAX)))
        };
        let evicted = evicted.iter().filter(|record| reader.lacks(record));
        let evicted: Vec<Index> = evicted.map(Record::index).collect();
        let mut candidates = Vec::new();
        for summary in summaries.into_iter().filter(|summary| summary.may_have(from, wants)) {
            candidates.push(Candidate { lack: self.lack_in(&summary, &reader).await?, summary });
        }
        let mut listing = Listing { pages: Vec::new(), until: from, end };
        for _ in 0..SCANS_MAX {
            if listing.until >= end || !listing.pages.is_empty() {
                break;
            }
            self.scan(&mut listing, &candidates, &evicted, &reader).await?;
        }
        Ok(listing)
    }

    async fn lack_in(&self, summary: &Summary, reader: &Reader<'_>) -> io::Result<Lack> {
        if summary.has_other_streams() {
            return Ok(Lack::Some { from: summary.first() });
        }
        let streams = summary.streams();
        let lacked = || streams.iter().filter(|(source, span)| reader.lacks_span(**source, span));
        let Some(from) = lacked().map(|(_, span)| span.first).min() else { return Ok(Lack::None) };
        let whole =
            lacked().filter(|(source, span)| (reader.positions)(**source) <= span.packets.start);
        if whole.count() == streams.len() {
            return Ok(Lack::All { from });
        } else if streams.len() > 1 {
            return Ok(Lack::Some { from });
        }
        // The records of one stream are in order, so a binary search finds the first that it lacks.
        let (mut blocks, mut from) = (summary.blocks(), summary.last());
        while !blocks.is_empty() {
            let (earlier, later) = blocks.split_at(blocks.len() / 2);
            let bytes = summary.bytes_of(&(later[0].index..later[0].index + 1));
            let bodies = self.read_blocks(summary, bytes).await?;
            let mut records = bodies.iter().filter_map(|body| Record::parse(body).ok());
            match records.find(|record| reader.lacks(record)) {
                Some(record) => (blocks, from) = (earlier, record.index()),
                None => blocks = &later[1..],
            }
        }
        Ok(Lack::All { from })
    }

    /// Extends a listing by up to [`PAGES_MAX`] blocks, from the first that the reader may lack.
    async fn scan(
        &self,
        listing: &mut Listing,
        candidates: &[Candidate],
        evicted: &[Index],
        reader: &Reader<'_>,
    ) -> io::Result<()> {
        let mut start = evicted.iter().copied().filter(|it| *it >= listing.until).min();
        for Candidate { summary, lack } in candidates {
            if let Lack::All { from } | Lack::Some { from } = lack
                && summary.last() >= listing.until
            {
                start = start.into_iter().chain([listing.until.max(*from)]).min();
            }
        }
        let start = start.unwrap_or(listing.end).min(listing.end);
        let mut bounds = vec![start, listing.end];
        for Candidate { summary, .. } in candidates {
            let later = summary.blocks().iter().map(|block| block.index);
            let passed = summary.blocks().partition_point(|block| block.index <= start);
            bounds.extend(later.skip(passed).take(PAGES_MAX));
        }
        bounds.sort_unstable();
        bounds.dedup();
        bounds.truncate(PAGES_MAX + 1);
        let window = start..bounds.last().copied().unwrap_or(listing.end);
        let mut lacked = evicted.to_vec();
        for Candidate { summary, lack } in candidates {
            match *lack {
                Lack::All { from } => {
                    let indices = from.max(start)..=summary.last();
                    let starts = bounds.iter().copied().chain([*indices.start()]);
                    lacked.extend(starts.filter(|index| indices.contains(index)));
                }
                Lack::Some { from } if from < window.end => {
                    for body in self.read_blocks(summary, summary.bytes_of(&window)).await? {
                        let record = Record::parse(&body).ok().filter(|it| reader.lacks(it));
                        lacked.extend(record.as_ref().map(Record::index));
                    }
                }
                Lack::Some { .. } | Lack::None => (),
            }
        }
        lacked.sort_unstable();
        for page in bounds.windows(2) {
            let first = lacked.get(lacked.partition_point(|index| *index < page[0]));
            listing.pages.extend(first.filter(|first| **first < page[1]).map(|it| *it..page[1]));
        }
        listing.until = window.end;
        Ok(())
    }

    /// The bodies of the wanted records in a page, in order.
    pub async fn read(&self, page: Range<Index>, wants: &Wants) -> io::Result<Vec<Bytes>> {
        let (summaries, evicted) = {
            let log = &self.lock().log;
            let summaries = log.segments.range(..page.end).map(|(_, segment)| segment.summary());
            let summaries: Vec<_> =
                summaries.filter(|it| it.last() >= page.start).cloned().collect();
            (summaries, log.evicted.records(&page))
        };
        let mut bodies: Vec<Bytes> = evicted.iter().map(Record::encode).collect();
        let mut left = PAGE_BYTES_MAX as u64;
        for summary in summaries.iter().filter(|summary| summary.may_have(page.start, wants)) {
            let bytes = summary.bytes_of(&page);
            left = left.checked_sub(bytes.end - bytes.start).ok_or(ErrorKind::InvalidInput)?;
            bodies.extend(self.read_blocks(summary, bytes).await?);
        }
        let mut wanted = Vec::new();
        for body in &bodies {
            let Ok(record) = Record::parse(body) else { continue };
            if page.contains(&record.index())
                && record.topic().is_none_or(|(topic, name)| wants(topic, name))
            {
                // A stream's last record precedes the notice of a power failure at the same index.
                wanted.push((record.index(), !matches!(record, Record::Run { .. }), body.clone()));
            }
        }
        wanted.sort_by_key(|(index, is_notice, _)| (*index, *is_notice));
        Ok(wanted.into_iter().map(|(.., body)| body).collect())
    }

    /// The bodies of the records in some blocks of a segment. Damage appears as a forgotten record.
    async fn read_blocks(&self, summary: &Summary, bytes: Range<u64>) -> io::Result<Vec<Bytes>> {
        let first = summary.first();
        let part = self.lock().log.segments.get(&first).map(|it| it.part(bytes.clone()));
        // The reader asks again, and then learns of the eviction.
        let part = part.ok_or(ErrorKind::Interrupted)?;
        let content = match part.on_disk.is_empty() {
            true => part.read(),
            false => env::blocking(move || part.read()).await.map_err(io::Error::other)?,
        };
        if content.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            // Another program has deleted the file.
            self.change(|state, _| state.log.evict(first));
        }
        let content = content?;
        let (mut bodies, mut end) = (Vec::new(), 0);
        let report_damage = |offset: usize, bodies: &mut Vec<Bytes>| {
            let offset = bytes.start + offset as u64;
            let blocks = summary.blocks();
            let next = blocks.get(blocks.partition_point(|block| block.offset <= offset));
            let index = next.map_or_else(|| summary.last(), |block| block.index - 1);
            bodies.push(Record::Forgotten(index).encode());
        };
        for body in records::intact(&content, bytes.start) {
            if body.start + 1 - records::FRAME_BYTES > end {
                report_damage(end, &mut bodies);
            }
            end = body.end + 1;
            if content[body.clone()] != [SETTLED] {
                bodies.push(content.slice(body));
            }
        }
        if end < content.len() {
            report_damage(end, &mut bodies);
        }
        Ok(bodies)
    }
}
