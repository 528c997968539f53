//! Commands and their options.

use super::{lines, said, spinglass};

/// An invalid option appended to test a command line without running it: the parser reports it only
/// if it accepted everything before it.
const UNKNOWN: &str = "--no-such-option";

/// Checks that the current parser accepts each line of `commands.txt`, which lists the commands of
/// earlier releases with all their options and sample values.
#[test]
fn all_commands_and_options_of_earlier_releases_are_still_accepted() {
    for line in lines("commands.txt") {
        let output = spinglass().args(words(&line)).arg(UNKNOWN).output().expect("spinglass runs");
        let (said, code) = (said(&output), output.status.code());
        let complaint = said.lines().next().unwrap_or_default();
        assert!(code == Some(2) && complaint.contains(UNKNOWN), "{line}: {complaint}");
    }
}

/// Splits a command line into arguments at whitespace, keeping single-quoted text together.
fn words(line: &str) -> Vec<String> {
    let parts = line.split('\'').enumerate();
    let words = parts.flat_map(|(at, part)| {
        let is_quoted = at % 2 == 1;
        if is_quoted { vec![part] } else { part.split_whitespace().collect() }
    });
    words.map(str::to_owned).collect()
}

/// Checks that `--help` succeeds for every command listed in `commands.txt`.
#[test]
fn all_commands_of_earlier_releases_still_have_help() {
    for line in lines("commands.txt") {
        let names =
            line.split(' ').take_while(|word| word.bytes().all(|it| it.is_ascii_lowercase()));
        let names: Vec<&str> = names.take(2).collect();
        let output = spinglass().args(&names).arg("--help").output().expect("spinglass runs");
        assert!(output.status.success(), "{names:?}: {}", said(&output));
    }
}
