//! Checks that new public structs and enums are `#[non_exhaustive]`, so that a later release can
//! add a field or a variant without breaking programs.
//!
//! It reads the sources: the lint `unreachable_pub` ensures that `pub` means public. A struct with
//! a private field needs no attribute, since programs can neither construct nor fully match it.
//! Nor does a type of a module `internal`, which is not promised to programs.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Result;

use crate::shell::root;
use crate::tidy::Source;

/// The path of the list of public types that were released without `#[non_exhaustive]`, one `CRATE
/// TYPE` per line.
const RELEASED: &str = "tests/released/49de5fac/exhaustive.txt";

/// Returns an error message for each new public type that lacks `#[non_exhaustive]`.
pub(crate) fn faults(files: &[Source]) -> Result<Vec<String>> {
    let released = fs::read_to_string(root().join(RELEASED))?;
    Ok(faults_beyond(&released, files))
}

fn faults_beyond(released: &str, files: &[Source]) -> Vec<String> {
    let files = files.iter().filter_map(|file| Some((library_of(&file.path)?, file)));
    let mut exempt: BTreeSet<String> = released.lines().map(str::to_owned).collect();
    for (library, file) in files.clone() {
        exempt.extend(internal_names(file).iter().map(|name| format!("{library} {name}")));
    }
    let mut faults = Vec::new();
    for (library, file) in files {
        for (line, name) in exhaustive_types(&file.text) {
            if !exempt.contains(&format!("{library} {name}")) {
                let advice = "is new and public: make it #[non_exhaustive], pub(crate) or internal";
                faults.push(format!("{}:{}: {name} {advice}", file.path.display(), line + 1));
            }
        }
    }
    faults
}

/// Returns the name of the library that a source file is part of, if any.
fn library_of(path: &Path) -> Option<String> {
    match path.iter().filter_map(|part| part.to_str()).collect::<Vec<_>>().as_slice() {
        ["crates", package, "src", first, ..] if *first != "bin" => Some(package.replace('-', "_")),
        _ => None,
    }
}

/// Returns the names that a file defines or re-exports in a module `internal`.
fn internal_names(file: &Source) -> Vec<&str> {
    let module = if file.path.with_extension("").iter().any(|part| part == "internal") {
        &file.text
    } else {
        let rest = file.text.split_once("\npub mod internal {").map_or("", |(_, rest)| rest);
        rest.split_once("\n}").map_or("", |(body, _)| body)
    };
    let exports = module.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next());
    let defined = exhaustive_types(module).into_iter().map(|(_, name)| name);
    exports.flat_map(words).chain(defined).collect()
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric() && it != '_')
}

/// Returns the public types in a formatted source file that downstream code can match exhaustively,
/// with their line numbers.
fn exhaustive_types(text: &str) -> Vec<(usize, &str)> {
    let lines: Vec<&str> = text.lines().collect();
    let mut found = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let (structure, enumeration) =
            (line.strip_prefix("pub struct "), line.strip_prefix("pub enum "));
        let Some(rest) = structure.or(enumeration) else { continue };
        let mut attributes = lines[..at].iter().rev().take_while(|line| !line.is_empty());
        let is_marked = attributes.any(|line| *line == "#[non_exhaustive]");
        if !is_marked && (enumeration.is_some() || has_only_public_fields(&lines[at..])) {
            found.push((at, words(rest).next().unwrap_or_default()));
        }
    }
    found
}

/// Whether the struct with which these lines begin has fields, and all of them are public.
fn has_only_public_fields(lines: &[&str]) -> bool {
    let Some((first, rest)) = lines.split_first() else { return false };
    if first.ends_with([';', '}']) {
        // A tuple struct on one line, or a struct without fields.
        let fields = first.split_once('(').map_or("", |(_, fields)| fields);
        return fields.split(", ").all(|field| field.starts_with("pub "));
    }
    let body = rest.iter().take_while(|line| !line.starts_with(['}', ')']));
    let mut fields = body
        .filter_map(|line| line.strip_prefix("    "))
        .filter(|line| line.starts_with(|it: char| it.is_alphabetic() || it == '_'));
    fields.all(|field| field.starts_with("pub "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lint_flags_only_public_types_that_can_be_matched_exhaustively() {
        let text = [
            "pub enum Open {\n    A,\n}",
            "#[non_exhaustive]\n#[derive(Debug)]\npub enum Marked {\n    A,\n}",
            "pub struct Plain<T> {\n    /// A field.\n    pub a: T,\n}",
            "pub struct Private {\n    pub a: u8,\n    pub(crate) b: u8,\n}",
            "pub struct Tuple(pub u8);",
            "pub struct Opaque(u8);",
            "pub(crate) enum Internal {\n    A,\n}",
        ];
        let text = text.join("\n\n");
        let names: Vec<&str> = exhaustive_types(&text).into_iter().map(|(_, name)| name).collect();
        assert_eq!(names, ["Open", "Plain", "Tuple"]);
    }

    #[test]
    fn released_and_internal_types_need_no_attribute() {
        let root = "#[doc(hidden)]\npub mod internal {\n    pub use a::{Exported, b};\n}\n\n\
                    pub use a::New;";
        let types = "pub enum Released {}\n\npub enum Exported {}\n\npub enum New {}";
        let files = [
            ("crates/one/src/lib.rs", root),
            ("crates/one/src/a.rs", types),
            ("crates/two/src/internal.rs", "pub use a::Released;\n\npub enum Defined {}"),
            ("crates/two/src/internal/b.rs", "pub enum Nested {}"),
            ("crates/two/src/a.rs", types),
        ];
        let files = files.map(|(path, text)| Source { path: path.into(), text: text.to_owned() });
        let faults = faults_beyond("one Released", &files);
        let places: Vec<&str> = faults.iter().filter_map(|it| it.split(": ").next()).collect();
        let new = ["crates/one/src/a.rs:5", "crates/two/src/a.rs:3", "crates/two/src/a.rs:5"];
        assert_eq!(places, new);
    }
}
