//! Reduces any number of topic filters to a few patterns, by which the node subscribes.

use spinglass::Pattern;

use crate::protocol::topic::covers_levels;

/// The maximum number of wildcard patterns that the broker subscribes with: half of what an agent's
/// table row can list.
const PATTERNS_MAX: usize = 12;
const LEVELS_MAX: usize = 8;

/// A pattern that matches at least the topics of a valid filter.
pub(crate) fn pattern_for(filter: &str) -> Option<Pattern> {
    Pattern::new(filter).ok().or_else(|| truncate(filter, LEVELS_MAX - 1))
}

/// Returns a wildcard pattern made of at most the first `levels` levels of `filter`, followed by
/// `#`.
fn truncate(filter: &str, levels: usize) -> Option<Pattern> {
    (0..=levels).rev().find_map(|levels| {
        let levels: Vec<_> = filter.split('/').take(levels).chain(["#"]).collect();
        Pattern::new(&levels.join("/")).ok()
    })
}

/// Extends `patterns` to cover `filter`. Beyond `PATTERNS_MAX`, the two most similar patterns are
/// merged into a broader one.
pub(super) fn add(patterns: &mut Vec<Pattern>, filter: &str) {
    if filter.starts_with("$SYS/") || patterns.iter().any(|it| covers_levels(it.as_str(), filter)) {
        return;
    }
    let Some(new) = pattern_for(filter) else { return };
    patterns.retain(|it| !covers_levels(new.as_str(), it.as_str()));
    patterns.push(new);
    if patterns.len() > PATTERNS_MAX {
        patterns.sort();
        let pairs = patterns.windows(2).map(|pair| {
            let levels = pair[0].as_str().split('/').zip(pair[1].as_str().split('/'));
            (levels.take_while(|(one, other)| one == other).count(), pair[0].as_str())
        });
        if let Some(joined) = pairs.max().and_then(|(levels, filter)| truncate(filter, levels)) {
            add(patterns, joined.as_str());
        }
    }
}
