//! Tests of a copy's recovery, of the stored formats, and of their parsers.

use std::fs;
use std::path::{Path, PathBuf};

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::frame::{self, Frame, Kind};
use super::*;
use crate::client::{JournalEvent, parse_page};
use crate::descriptor::Version;
use crate::state::State;

fn descriptor(epoch: u64) -> Descriptor {
    Descriptor {
        level: "sales".into(),
        id: 7,
        origin: 7,
        version: Version { generation: 1, epoch, change: 0 },
        created_ms: 0,
        floor: 0,
        leader: [1; 16],
        holders: vec![[1; 16]],
    }
}

fn reopen(folder: &Path) -> Log {
    let (id, found) = files::list(folder).unwrap().pop_first().unwrap();
    Log::open(folder, id, found).unwrap().unwrap()
}

/// A request that appends to the only segment of a log.
fn append_at(lsn: Lsn, number: u64) -> Append {
    let segment = Segment { start: 0, epoch: 1, first_offset: 1, unix_ms: 0 };
    let previous_epoch = (lsn > 0).then_some(1);
    Append { epoch: 1, number, lsn, previous_epoch, segment, start: 0, is_complete: true }
}

/// Writes three frames. Returns the log, and the end of each.
fn written(folder: &Path, is_committed: bool) -> (Log, Vec<Lsn>) {
    let mut log = Log::create(folder, descriptor(1), Completeness::Founded).unwrap();
    let mut ends = Vec::new();
    for number in 1..=3 {
        let commit = if is_committed { log.end() } else { 0 };
        let frame = Frame { kind: Kind::Batch, commit, content: b"content" }.encode(log.end());
        assert!(log.append(&append_at(log.end(), number), &frame).unwrap());
        ends.push(log.end());
    }
    (log, ends)
}

#[test]
fn a_file_that_is_cut_anywhere_opens_with_its_whole_frames() {
    let folder = tempfile::tempdir().unwrap();
    let (log, ends) = written(folder.path(), true);
    let path = log.files().path(&log.segments()[0]);
    let file = fs::read(&path).unwrap();
    for length in ends[0]..=ends[2] {
        fs::write(&path, &file[..files::FIRST_LINE.len() + length as usize]).unwrap();
        let log = reopen(folder.path());
        assert_eq!(Some(&log.end()), ends.iter().rfind(|end| **end <= length));
        assert_eq!(log.completeness(), Completeness::Whole);
    }
}

#[test]
fn an_unreadable_frame_is_a_hole_that_may_be_torn_only_if_it_is_blank_and_not_committed() {
    for (is_committed, byte, frame, may_be_torn) in
        [(false, 0, 1, true), (true, 0, 1, false), (false, 1, 1, false), (true, 1, 2, false)]
    {
        let folder = tempfile::tempdir().unwrap();
        let (log, ends) = written(folder.path(), is_committed);
        let path = log.files().path(&log.segments()[0]);
        let (start, end) = (ends[frame - 1], ends[frame]);
        let mut file = fs::read(&path).unwrap();
        file[files::FIRST_LINE.len()..][end as usize - 3..end as usize].fill(byte);
        fs::write(&path, file).unwrap();
        let log = reopen(folder.path());
        assert_eq!((log.end(), log.completeness()), (ends[2], Completeness::Whole));
        assert_eq!(log.holes(), [Hole { start, end, may_be_torn }]);
    }
}

#[test]
fn damage_that_hides_the_end_costs_a_copy_its_vote() {
    let folder = tempfile::tempdir().unwrap();
    let (log, ends) = written(folder.path(), true);
    let path = log.files().path(&log.segments()[0]);
    let mut file = fs::read(&path).unwrap();
    file[files::FIRST_LINE.len() + ends[1] as usize + 2] ^= 1;
    fs::write(&path, file).unwrap();
    let log = reopen(folder.path());
    assert_eq!((log.end(), log.completeness()), (ends[1], Completeness::Partial));
}

#[test]
fn a_delayed_append_and_one_of_a_fenced_leader_change_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let (mut log, ends) = written(folder.path(), true);
    assert!(!log.append(&append_at(ends[0], 2), &[]).unwrap());
    log.adopt(&descriptor(2)).unwrap();
    let mut log = reopen(folder.path());
    assert!(!log.append(&append_at(ends[0], 9), &[]).unwrap());
    assert_eq!(log.end(), ends[2]);
}

#[test]
fn the_files_of_a_later_version_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let (log, _) = written(folder.path(), true);
    fs::write(log.files().meta(), "spinglass journal 2\n").unwrap();
    let (id, found) = files::list(folder.path()).unwrap().pop_first().unwrap();
    assert!(Log::open(folder.path(), id, found).unwrap_err().to_string().contains("later version"));
}

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/format-1").join(name)
}

/// The parts of the fixture's log, each with its place.
fn fixture_log() -> Vec<(Lsn, Vec<u8>)> {
    let folder = tempfile::tempdir().unwrap();
    for file in fs::read_dir(fixture("state.journals")).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let log = reopen(folder.path());
    assert_eq!(
        (log.descriptor().level.as_str(), log.completeness()),
        ("sales", Completeness::Whole)
    );
    let read = |it: &Segment| (it.start, log.read(it, it.start, usize::MAX).unwrap());
    log.segments().iter().map(read).collect()
}

fn assert_fixture_messages(events: &[JournalEvent]) {
    let describe = |event: &JournalEvent| match event {
        JournalEvent::Message(it) => {
            format!("{} {} {} {:?}", it.offset, it.topic, it.headers.len(), it.payload)
        }
        other => format!("{other:?}"),
    };
    let expected =
        [r#"1 sales/new 1 b"apple""#, r#"2 sales/new 0 b"pear""#, r#"3 sales/old 0 b"plum""#];
    assert_eq!(events.iter().map(describe).collect::<Vec<_>>(), expected);
}

#[test]
fn the_stored_files_of_format_1_open_whole() {
    let (mut state, mut events) = (State::default(), Vec::new());
    for (start, part) in fixture_log() {
        for (lsn, frame) in frame::frames(&part, start).unwrap() {
            state.replay(&frame, lsn).unwrap();
            if frame.has_entries() {
                parse_page(&frame.content.to_vec().into(), &mut events).unwrap();
            }
        }
    }
    assert_fixture_messages(&events);
    assert_eq!((state.cursors()["ledger"].next, state.limits().bytes), (2, 5 << 20));
    let id = spinglass_crypto::hash(spinglass_core::crypto::Domain::Topic, b"receipt-17");
    assert_eq!(state.ids().offset_of(&id.0), Some(1));
    let known: Vec<Descriptor> = files::load(&fixture("state.journals/known")).unwrap().unwrap();
    assert_eq!(Descriptor::parse(&fs::read(fixture("key")).unwrap()).unwrap().id, known[0].id);
}

#[test]
fn an_export_of_format_1_reads_whole() {
    let (level, pages) =
        crate::client::parse_export(&fs::read(fixture("export")).unwrap()).unwrap();
    let mut events = Vec::new();
    for page in pages {
        parse_page(&page, &mut events).unwrap();
    }
    assert_eq!(level, "sales");
    assert_fixture_messages(&events);
}

#[test]
fn no_mutation_of_a_valid_input_makes_a_parser_panic() {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus/journal");
    let mut paths: Vec<_> =
        fs::read_dir(corpus).unwrap().map(|file| file.unwrap().path()).collect();
    paths.sort();
    let inputs: Vec<Vec<u8>> = paths.iter().map(|path| fs::read(path).unwrap()).collect();
    let runs = prop::collection::vec(prop_oneof![any::<u8>(), Just(0xff)], 0..12);
    let changes = prop::collection::vec((any::<prop::sample::Index>(), 0..3_usize, runs), 0..4);
    let config =
        ProptestConfig { cases: 5000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() };
    proptest!(config, |(mut input in prop::sample::select(inputs), changes in changes)| {
        for (place, removed, added) in changes {
            let start = place.index(input.len() + 1);
            input.splice(start..(start + removed).min(input.len()), added);
        }
        crate::parse_all(&input);
    });
}
