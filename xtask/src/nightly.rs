//! `cargo xtask nightly`: the checks that take too long for every change.

use anyhow::{Result, bail};

use crate::count::{Count, announce};
use crate::profile::Profile;
use crate::selection::{Crate, Selection};
use crate::shell::{cargo, run_shown};
use crate::{macos, release, runner, threats, upgrade};

/// A part's name on the command line, and the function that runs its stages.
type Part = (&'static str, fn(&mut Count, &Selection<'_>));

/// The parts, shortest first.
const PARTS: [Part; 6] = [
    ("packages", |count, _| {
        count.check("packages", || release::release(&["--check", "--quick"]));
    }),
    ("rustdoc", |count, _| {
        count.check("rustdoc", rustdoc);
    }),
    ("macos", |count, _| {
        count.stage("macos", check_macos);
    }),
    ("upgrades", |count, _| {
        count.check("upgrades", || upgrade::upgrade(&[]));
    }),
    ("threats", |count, _| {
        count.check("threats", || threats::threats(&[]));
    }),
    (SEEDS, |count, selection| runner::build_and_run(Profile::Sweep, selection, None, count)),
];
const SEEDS: &str = "seeds";

/// Runs the parts with which `words` begin, or all. The other words select the tests of `seeds`.
pub(crate) fn nightly(words: &[&str]) -> Result<bool> {
    let (parts, rest) = split(words)?;
    // Its tests start real processes, and take as long in any profile.
    let excluded = &["spinglass-cli"];
    let selection = Selection { excluded, ..Selection::parse(rest, &Crate::all()?)? };
    let mut count = Count::default();
    for (name, run) in PARTS {
        if parts.is_empty() || parts.contains(&name) {
            run(&mut count, &selection);
        }
    }
    Ok(count.conclude())
}

/// Splits a command line into the names of parts and the selection of tests.
fn split<'a>(words: &'a [&'a str]) -> Result<(&'a [&'a str], &'a [&'a str])> {
    let names = PARTS.map(|(name, _)| name);
    let (parts, rest) = words.split_at(words.iter().take_while(|it| names.contains(it)).count());
    if let Some(unknown) = rest.first().filter(|_| !parts.contains(&SEEDS)) {
        bail!("no part {unknown}: there are {}", names.join(", "));
    }
    Ok((parts, rest))
}

fn rustdoc() -> Result<bool> {
    let mut command = cargo(&["doc", "--workspace", "--no-deps", "--keep-going"]);
    announce("rustdoc", &command);
    Ok(run_shown(command.env("RUSTDOCFLAGS", "-D warnings"))?.success)
}

fn check_macos(count: &mut Count) -> Result<()> {
    match macos::check()? {
        Some(compiles) => count.one("the library compiles for macOS", compiles),
        None => count.requirement("macOS: rustup target add aarch64-apple-darwin", false),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_after_the_parts_are_accepted_only_with_seeds() {
        let (parts, rest) = split(&["seeds", "macos", "a", "threats"]).unwrap();
        assert_eq!((parts, rest), (&["seeds", "macos"][..], &["a", "threats"][..]));
        for words in [&["seed"][..], &["macos", "a"]] {
            assert!(split(words).unwrap_err().to_string().starts_with("no part"), "{words:?}");
        }
    }
}
