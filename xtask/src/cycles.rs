//! The check that the top-level modules of the library's crates import each other in one direction
//! only. Tests may import anything.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::tidy::Source;

const CRATES: [&str; 6] = [
    "crates/spinglass/src",
    "crates/spinglass-core/src",
    "crates/spinglass-journal/src",
    "crates/spinglass-mqtt/src",
    "crates/spinglass-node/src",
    "crates/spinglass-store/src",
];

/// For each top-level module, the others that it imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

/// Returns one cycle of each crate that has any.
pub(crate) fn faults(files: &[Source]) -> Vec<String> {
    let mut faults = Vec::new();
    for folder in CRATES {
        if let Some(cycle) = find_cycle(&imports(folder, files)) {
            faults.push(format!("{folder}: {}: move the shared part down", cycle.join(" uses ")));
        }
    }
    faults
}

fn imports(folder: &str, files: &[Source]) -> Imports {
    let root = files.iter().find(|file| file.path == Path::new(folder).join("lib.rs"));
    let exports = root.map(|root| exports(&code(root))).unwrap_or_default();
    let mut imports = Imports::new();
    for file in files {
        let Ok(path) = file.path.strip_prefix(folder) else { continue };
        let path = path.with_extension("").to_string_lossy().into_owned();
        let parts: Vec<&str> = path.trim_end_matches("/mod").split('/').collect();
        if path == "lib" || parts.iter().any(|part| ["simulation", "tests"].contains(part)) {
            continue;
        }
        let code = code(file);
        let mut names = names_after("crate::", &code);
        names.extend(names_after(&"super::".repeat(parts.len()), &code));
        for name in names {
            let module = exports.get(&name).unwrap_or(&name);
            if module != parts[0] {
                imports.entry(parts[0].into()).or_default().insert(module.clone());
            }
        }
    }
    imports
}

/// A file's text without comments, and without its module of tests.
fn code(file: &Source) -> String {
    let text = file.text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines: Vec<&str> = text.lines().filter(|it| !it.trim_start().starts_with("//")).collect();
    lines.join("\n")
}

/// Maps each name that a crate's root exports to the module that defines it.
fn exports(root: &str) -> BTreeMap<String, String> {
    let mut exports = BTreeMap::new();
    for statement in root.split("pub use ").skip(1) {
        let statement = statement.split(';').next().unwrap_or_default();
        let words = statement.split(|letter| !is_in_name(letter));
        let mut words = words.filter(|word| !word.is_empty() && *word != "self");
        let module = words.next().unwrap_or_default();
        for name in words.filter(|word| word.starts_with(char::is_uppercase)) {
            exports.insert(name.into(), module.into());
        }
    }
    exports
}

/// The first segments of the paths that follow `prefix`, also within braces.
fn names_after(prefix: &str, code: &str) -> Vec<String> {
    let mut names = Vec::new();
    for rest in code.split(prefix).skip(1) {
        let paths = match rest.strip_prefix('{') {
            Some(group) => group.split('}').next().unwrap_or_default().split(',').collect(),
            None => vec![rest],
        };
        for path in paths {
            names.push(path.trim_start().chars().take_while(|it| is_in_name(*it)).collect());
        }
    }
    names
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Removes modules that import nothing until none is left. If some remain, each of them imports
/// another, so a walk along their imports must return.
fn find_cycle(imports: &Imports) -> Option<Vec<String>> {
    let mut left: BTreeSet<&String> = imports.keys().collect();
    let next = |module: &String, left: &BTreeSet<&String>| {
        imports[module].iter().find(|imported| left.contains(imported))
    };
    while let Some(leaf) = left.iter().copied().find(|module| next(module, &left).is_none()) {
        left.remove(leaf);
    }
    let mut walk = vec![(*left.first()?).clone()];
    loop {
        let module = next(walk.last()?, &left)?;
        let start = walk.iter().position(|visited| visited == module);
        walk.push(module.clone());
        if let Some(start) = start {
            return Some(walk.split_off(start));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(&str, &str)]) -> Vec<String> {
        let source = |(path, text): &(&str, &str)| Source {
            path: Path::new(CRATES[0]).join(path),
            text: (*text).into(),
        };
        faults(&files.iter().map(source).collect::<Vec<_>>())
    }

    #[test]
    fn a_cycle_is_found_however_its_imports_are_written() {
        let root = ("lib.rs", "pub use top::{Facade, Other};");
        let (top, middle) =
            (("top/mod.rs", "use crate::middle::A;"), ("middle.rs", "use super::low;"));
        for text in ["use crate::top::B;", "use crate::{env, Facade};", "use super::super::top;"] {
            let faults = check(&[root, top, middle, ("low/part.rs", text)]);
            assert_eq!(faults.len(), 1, "{text}");
            assert!(faults[0].contains("low uses top uses middle uses low"), "{faults:?}");
        }
        for text in ["use super::top;", "// crate::top", "\n#[cfg(test)]\nmod tests { crate::top }"]
        {
            assert!(check(&[root, top, middle, ("low/part.rs", text)]).is_empty(), "{text}");
        }
    }
}
