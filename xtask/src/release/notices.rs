//! Licences of the libraries in the program: many require that their text comes with it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::done;
use crate::shell::cargo;
use crate::supply::host;

/// Prefixes of the names of licence files.
const BEGINNINGS: [&str; 5] = ["LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE"];

/// Returns each licence text once, below the names of all packages that have it.
///
/// # Errors
/// A call of cargo fails, or a package has no licence.
pub(super) fn text(product: &str) -> Result<String> {
    let tree = ["tree", "-p", product, "-e", "normal", "--prefix", "none", "--locked"];
    let mut inside = done(cargo(&tree).args(["--format", "{p}"]))?;
    inside.sort();
    inside.dedup();
    // cargo doesn't fetch packages that only other systems need.
    let ask = ["metadata", "--format-version", "1", "--locked", "--filter-platform", &host()?];
    let metadata = done(&mut cargo(&ask))?;
    let metadata: Value = serde_json::from_str(&metadata.concat())?;
    let mut texts: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for package in metadata["packages"].as_array().into_iter().flatten() {
        let text = |field: &str| package[field].as_str().unwrap_or_default();
        let name = format!("{} v{}", text("name"), text("version"));
        // The project's own packages have no source, and their licences are in the archive already.
        let is_inside = inside.iter().any(|line| line.split(" (").next() == Some(&name));
        if package["source"].is_null() || !is_inside {
            continue;
        }
        let manifest = Path::new(text("manifest_path"));
        let mut found = licences(manifest.parent().context("a manifest is in a folder")?)?;
        if found.is_empty() {
            ensure!(!text("license").is_empty(), "{name} says nothing of its licence");
            found.push(format!("{}\n", text("license")));
        }
        for found in found {
            texts.entry(found).or_default().push(name.clone());
        }
    }
    let parts = texts.into_iter().map(|(text, names)| {
        let line = "-".repeat(80);
        format!("{line}\n{}\n{line}\n\n{}\n\n", names.join(", "), text.trim_end())
    });
    Ok(parts.collect())
}

fn licences(folder: &Path) -> Result<Vec<String>> {
    let entries = fs::read_dir(folder).with_context(|| format!("{}", folder.display()))?;
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
        path.is_file() && BEGINNINGS.iter().any(|beginning| name.starts_with(beginning))
    });
    files.sort();
    let read = |path: &PathBuf| Ok(String::from_utf8_lossy(&fs::read(path)?).into_owned());
    files.iter().map(read).collect()
}
