//! Checks the documents: links lead to files and headings, and the book lists every page.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::shell::root;

/// The folder with the book's pages, and its table of contents.
const BOOK: &str = "docs";
const CONTENTS: &str = "SUMMARY.md";

/// Returns a message for each broken link in the Markdown pages, and each page missing from the
/// book's table of contents.
///
/// # Errors
/// A folder or a page can't be read.
pub(crate) fn faults() -> Result<Vec<String>> {
    let book = root().join(BOOK);
    let mut pages = pages_in(&root())?;
    let in_book = pages_below(&book)?;
    pages.extend(in_book.iter().cloned());
    let mut faults = Vec::new();
    for page in &pages {
        let text = fs::read_to_string(page).with_context(|| format!("{}", page.display()))?;
        let folder = page.parent().unwrap_or(page);
        let lost = links(&text).filter(|(file, heading)| !leads(page, folder, file, heading));
        let shown = page.strip_prefix(root()).unwrap_or(page).display();
        let faulty = lost.map(|(file, heading)| format!("{shown}: {file}#{heading} leads nowhere"));
        faults.extend(faulty);
    }
    let contents = fs::read_to_string(book.join(CONTENTS)).context("the book has no contents")?;
    for page in &in_book {
        let name = page.strip_prefix(&book).unwrap_or(page);
        let is_listed = links(&contents).any(|(link, _)| Path::new(link) == name);
        if name != Path::new(CONTENTS) && !is_listed {
            faults.push(format!("{BOOK}/{CONTENTS} does not list {}", name.display()));
        }
    }
    Ok(faults)
}

/// Lists the Markdown files directly in a folder, without recursing.
fn pages_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut pages = entries(folder)?;
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    Ok(pages)
}

/// Lists the Markdown files in a folder, recursively.
fn pages_below(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut pages = pages_in(folder)?;
    for path in entries(folder)? {
        if path.is_dir() {
            pages.extend(pages_below(&path)?);
        }
    }
    Ok(pages)
}

/// The sorted paths of everything in a folder.
fn entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("{}", folder.display()))? {
        paths.push(entry?.path());
    }
    paths.sort();
    Ok(paths)
}

/// Whether a link leads to a file and, if it names one, to a heading of that page.
fn leads(page: &Path, folder: &Path, file: &str, heading: &str) -> bool {
    let target = if file.is_empty() { page.to_owned() } else { folder.join(file) };
    if heading.is_empty() || target.extension().is_none_or(|extension| extension != "md") {
        return target.exists();
    }
    fs::read_to_string(target).is_ok_and(|text| headings(&text).any(|known| known == heading))
}

/// Returns the link anchors of a Markdown page's headings: lower case, with `-` for spaces.
fn headings(text: &str) -> impl Iterator<Item = String> {
    let mut in_block = false;
    let lines = text.lines().filter(move |line| {
        in_block ^= line.starts_with("```");
        !in_block && line.starts_with('#')
    });
    lines.map(|line| {
        let words = line.trim_start_matches('#').trim().to_lowercase();
        let kept = words.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
        kept.map(|c| if c == ' ' { '-' } else { c }).collect()
    })
}

/// Returns a Markdown page's links to files in this repository, with their heading anchors.
fn links(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let ours = targets.filter(|target| !target.is_empty() && !target.contains("://"));
    ours.map(|target| target.split_once('#').unwrap_or((target, "")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_links_are_split_into_file_and_anchor() {
        let text = "[a](a.md) [b](../b.md#part) [c](#part) [d](https://example.org/d)";
        let found: Vec<_> = links(text).collect();
        assert_eq!(found, [("a.md", ""), ("../b.md", "part"), ("", "part")]);
    }

    #[test]
    fn headings_are_converted_to_link_anchors() {
        let text = "# The `sql` door, and more\n```sh\n# a comment\n```\n## Limits\n";
        assert_eq!(headings(text).collect::<Vec<_>>(), ["the-sql-door-and-more", "limits"]);
    }

    #[test]
    fn only_the_recursive_listing_finds_markdown_pages_in_subfolders() {
        let book = root().join(BOOK);
        let page = book.join("lab/benchmarks.md");
        assert!(pages_below(&book).unwrap().contains(&page));
        assert!(!pages_in(&book).unwrap().contains(&page));
    }
}
