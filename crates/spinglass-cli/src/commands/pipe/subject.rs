//! A hint for users who write a NATS subject, which is a valid topic but has no wildcards here.

/// Prints the equivalent Spinglass pattern on standard error if `topic` uses the NATS wildcards `*`
/// or `>`.
pub(super) fn hint_if_nats_subject(topic: &str) {
    if let Some(pattern) = equivalent_pattern(topic) {
        eprintln!(
            "spinglass: hint: {topic:?} is a literal topic. Levels are separated by /, and the \
             wildcards are + (one level) and # (all remaining levels), as in {pattern:?}"
        );
    }
}

fn equivalent_pattern(topic: &str) -> Option<String> {
    let levels: Vec<&str> = topic.split(['.', '/']).collect();
    let translate = |level| match level {
        "*" => "+",
        ">" => "#",
        other => other,
    };
    let translated: Vec<&str> = levels.iter().copied().map(translate).collect();
    (translated != levels).then(|| translated.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nats_wildcards_are_translated_only_when_they_form_a_whole_topic_level() {
        for (subject, pattern) in
            [("a.*", "a/+"), ("a.*.b.>", "a/+/b/#"), (">", "#"), ("a/*", "a/+")]
        {
            assert_eq!(equivalent_pattern(subject).as_deref(), Some(pattern));
        }
        for topic in ["", "orders.new", "orders/+", "a*b", "a->b"] {
            assert_eq!(equivalent_pattern(topic), None, "{topic}");
        }
    }
}
