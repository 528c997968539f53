//! The fuzz targets as ordinary tests: every file of the corpus, and thousands of mutations of
//! each, through the same bodies that `fuzz/` gives to libFuzzer.

#[expect(unreachable_pub, reason = "the crate in fuzz/ includes the same file and exports it")]
mod bodies;
#[expect(unreachable_pub, reason = "as above")]
mod member;
mod seeds;

use std::fs;
use std::path::{Path, PathBuf};

use spinglass_core::Prng;
use spinglass_core::record::Entry;

/// The number of random mutations of each fuzz corpus file that one test run tries.
const MUTATIONS: usize = 20_000;
/// The number of mutations per input for the fuzz target that runs a whole member. It is lower than
/// for other targets, since each run takes a thousand times as long.
const MEMBER_MUTATIONS: usize = 3000;

type Body = fn(&[u8]);

/// Each fuzz target of this crate: its name, its function, and the number of mutations to try per
/// seed file.
const TARGETS: [(&str, Body, usize); 18] = [
    ("header", bodies::header, MUTATIONS),
    ("frames", bodies::frames, MUTATIONS),
    ("packet", bodies::packet, MUTATIONS),
    ("digest", bodies::digest, MUTATIONS),
    ("solicit", bodies::solicit, MUTATIONS),
    ("record", bodies::record, MUTATIONS),
    ("row", bodies::row, MUTATIONS),
    ("history", bodies::history, MUTATIONS),
    ("strange", bodies::strange, MUTATIONS),
    ("question", bodies::question, MUTATIONS),
    ("report", bodies::report, MUTATIONS),
    ("object", bodies::object, MUTATIONS),
    ("values", bodies::values, MUTATIONS),
    ("messages", bodies::messages, MUTATIONS),
    ("recording", bodies::recording, MUTATIONS),
    ("identity", bodies::identity, MUTATIONS),
    ("policy", bodies::policy, MUTATIONS),
    ("member", bodies::member, MEMBER_MUTATIONS),
];

fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus")
}

/// Returns the name and content of each file in a fuzz target's corpus, sorted by name. Files named
/// `seed-*` are in the repository; others come from local fuzzing.
fn files(target: &str) -> Vec<(String, Vec<u8>)> {
    let directory = fs::read_dir(corpus().join(target)).expect("each target has a corpus");
    let mut paths: Vec<PathBuf> =
        directory.map(|entry| entry.expect("the corpus is listable").path()).collect();
    paths.sort();
    let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    paths.iter().map(|path| (name(path), fs::read(path).expect("the seed is readable"))).collect()
}

/// Applies a few random mutations to some bytes.
fn mutate(bytes: &mut Vec<u8>, rng: &mut Prng) {
    for _ in 0..=rng.index(4) {
        let at = rng.index(bytes.len());
        let byte = rng.next_u64() as u8;
        match (rng.index(7), bytes.is_empty()) {
            (0, false) => bytes[at] ^= 1 << (byte % 8),
            (1, false) => bytes[at] = byte,
            (2, false) => bytes[at] = [0, 1, 0x7f, 0x80, 0xff][usize::from(byte) % 5],
            (3, false) => bytes.truncate(at),
            (4, false) => {
                bytes.remove(at);
            }
            (5, false) => {
                let end = bytes.len().min(at + 1 + usize::from(byte % 16));
                let piece = bytes[at..end].to_vec();
                let to = rng.index(bytes.len());
                bytes.splice(to..to, piece);
            }
            _ => bytes.insert(at, byte),
        }
    }
}

#[test]
fn the_fuzz_corpus_matches_the_encoders() {
    let bless = std::env::var_os("SPINGLASS_BLESS").is_some();
    for (target, name, bytes) in seeds::seeds() {
        assert!(TARGETS.iter().any(|(known, ..)| *known == target), "{target}");
        let path = corpus().join(target).join(format!("seed-{name}"));
        if bless {
            fs::create_dir_all(corpus().join(target)).expect("the corpus is writable");
            fs::write(&path, &bytes).expect("the seed is writable");
        }
        let stored = fs::read(&path).expect("run once with SPINGLASS_BLESS=1 to write it");
        // This one begins with the default settings, which may change. Its other entries must not:
        // recordings of earlier versions have them.
        let is_recording = (target, name) == ("recording", "every-entry");
        let settings =
            if is_recording { Entry::decode(&bytes).expect("the entry decodes").1 } else { 0 };
        let is_same = stored.len() == bytes.len() && stored[settings..] == bytes[settings..];
        assert!(is_same, "{target}/seed-{name} has changed: SPINGLASS_BLESS=1 rewrites it");
    }
}

#[test]
fn no_fuzz_target_panics_on_the_corpus_or_its_mutations() {
    for (target, body, mutations) in TARGETS {
        let mut rng = Prng::new(2026).fork(target);
        for (name, file) in files(target) {
            body(&file);
            let mutations = if name.starts_with("seed-") { mutations } else { 0 };
            for _ in 0..mutations {
                let mut bytes = file.clone();
                mutate(&mut bytes, &mut rng);
                body(&bytes);
            }
        }
    }
}

#[test]
fn replaying_the_member_fuzz_seed_delivers_all_four_of_its_messages() {
    let seed = fs::read(corpus().join("member/seed-a-life")).expect("the seed is readable");
    assert_eq!(member::member_messages(&seed), 4, "the seed reaches behind every check");
}

#[test]
fn random_bytes_cause_no_parser_panic() {
    let mut rng = Prng::new(11);
    for _ in 0..MUTATIONS {
        let bytes: Vec<u8> = (0..rng.index(200)).map(|_| rng.next_u64() as u8).collect();
        for (_, body, _) in TARGETS.iter().filter(|(name, ..)| *name != "member") {
            body(&bytes);
        }
    }
}
