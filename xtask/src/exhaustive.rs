//! Checks that new public structs and enums are `#[non_exhaustive]`, so that a later release can
//! add a field or a variant without breaking programs.
//!
//! It reads the sources: the lint `unreachable_pub` ensures that `pub` means public. A struct with
//! a private field needs no attribute, since programs can neither construct nor fully match it.

use std::collections::BTreeSet;
use std::fs;

use anyhow::Result;

use crate::shell::root;
use crate::tidy::Source;

/// The path of the list of public types that were released without `#[non_exhaustive]`, one `CRATE
/// TYPE` per line.
const RELEASED: &str = "tests/released/be049dba/exhaustive.txt";
/// The current names of exhaustive types that a release had under another name.
const RENAMED: [&str; 2] = ["spinglass_order MemberIncarnation", "spinglass_order MemberIndex"];

/// Returns an error message for each new public type that lacks `#[non_exhaustive]`.
pub(crate) fn faults(files: &[Source]) -> Result<Vec<String>> {
    let released = fs::read_to_string(root().join(RELEASED))?;
    let released: BTreeSet<&str> = released.lines().chain(RENAMED).collect();
    let mut faults = Vec::new();
    for file in files {
        let parts: Vec<&str> = file.path.iter().filter_map(|part| part.to_str()).collect();
        let ["crates", package, "src", rest @ ..] = parts.as_slice() else { continue };
        if rest.first() == Some(&"bin") {
            continue;
        }
        // These types were released in `spinglass-cli`, which re-exports them.
        let package = package.replace("spinglass-cli-common", "spinglass-cli");
        for (line, name) in exhaustive_types(&file.text) {
            if !released.contains(format!("{} {name}", package.replace('-', "_")).as_str()) {
                let advice = "is new and public: make it #[non_exhaustive], or pub(crate)";
                faults.push(format!("{}:{}: {name} {advice}", file.path.display(), line + 1));
            }
        }
    }
    Ok(faults)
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
            let mut words = rest.split(|it: char| !it.is_alphanumeric() && it != '_');
            found.push((at, words.next().unwrap_or_default()));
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
}
