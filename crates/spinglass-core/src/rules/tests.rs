//! Policies: the order of rules, the default, and the canonical encoding.

use alloc::format;
use alloc::string::String;
use alloc::vec;

use proptest::prelude::*;

use super::*;

fn rule(effect: Effect, who: &str, what: &str) -> Rule {
    let who = NamePattern::parse(&format!("spiffe://example.org{who}")).unwrap();
    Rule { effect, who: vec![who], what: vec![ActionPattern::parse(what).unwrap()] }
}

fn decide(policy: &Policy, who: &str, action: &str) -> Decision {
    policy.decide(&SpiffeId::parse(who).unwrap(), &Action::parse(action).unwrap())
}

#[test]
fn the_first_matching_rule_decides_and_the_default_is_deny() {
    let policy = Policy::new(vec![
        rule(Effect::Deny, "/usa/bad", "publish **"),
        rule(Effect::Allow, "/usa/**", "publish grid/**"),
        rule(Effect::Deny, "/**", "publish grid/**"),
        rule(Effect::Allow, "/**", "publish **"),
    ])
    .unwrap();
    let check = |who, action, allowed, rule| {
        assert_eq!(decide(&policy, who, action), Decision { allowed, rule }, "{who} {action}");
    };
    check("spiffe://example.org/usa/n1", "publish grid/ny", true, Some(1));
    check("spiffe://example.org/usa/bad", "publish grid/ny", false, Some(0));
    check("spiffe://example.org/asia/n1", "publish grid/ny", false, Some(2));
    check("spiffe://example.org/asia/n1", "publish news", true, Some(3));
    check("spiffe://example.org/usa/n1", "subscribe news", false, None);
    check("spiffe://example.com/usa/n1", "publish news", false, None);
    let nothing = Policy::default();
    assert!(!decide(&nothing, "spiffe://example.org/usa/n1", "rotate").allowed);
}

#[test]
fn empty_rules_and_oversized_policies_are_rejected() {
    let good = rule(Effect::Allow, "/**", "rotate");
    let nobody = Rule { who: vec![], ..good.clone() };
    assert_eq!(Policy::new(vec![nobody]), Err(RuleError::Empty));
    assert_eq!(Policy::new(vec![good.clone(); RULES_MAX + 1]), Err(RuleError::TooMany));
    let who = vec![good.who[0].clone(); PATTERNS_MAX + 1];
    assert_eq!(Policy::new(vec![Rule { who, ..good.clone() }]), Err(RuleError::TooMany));
    let what = vec![ActionPattern::parse(&format!("publish {}", "x".repeat(240))).unwrap(); 32];
    let long = Rule { what, ..good.clone() };
    assert_eq!(Policy::new(vec![long; 3]), Err(RuleError::TooMany));
    let longest = ActionPattern::parse(&format!("publish {}", "x".repeat(255))).unwrap();
    assert_eq!(Policy::new(vec![Rule { what: vec![longest], ..good }]), Err(RuleError::TooLong));
}

#[test]
fn non_canonical_policy_encodings_are_rejected() {
    let bytes = |what: &str| {
        let mut bytes = vec![VERSION, 1, 1];
        bytes.put_text("spiffe://example.org/**");
        bytes.put_u8(1);
        bytes.put_text(what);
        bytes
    };
    assert!(Policy::parse(&bytes("write load in /usa")).is_ok());
    assert_eq!(Policy::parse(&bytes("write  load in /usa")), Err(Malformed));
    assert_eq!(Policy::parse(&bytes("rotate ")), Err(Malformed));
    assert_eq!(Policy::parse(&bytes("install x in / below 01")), Err(Malformed));
    assert_eq!(Policy::parse(&[]), Err(Malformed));
    assert_eq!(Policy::parse(&[2]), Err(Malformed));
    assert_eq!(Policy::parse(&[VERSION]), Ok(Policy::default()));
}

#[test]
fn a_signed_policy_is_read_even_if_a_file_may_not_have_its_rules() {
    let texts = ["subscribe a/#/b", "subscribe c#", "write Load in /", "subscribe secret/#"];
    let rules = texts.map(|what| rule(Effect::Deny, "/**", what));
    let mut bytes = Vec::new();
    Policy::new(rules.into()).unwrap().encode(&mut bytes);
    let policy = Policy::parse(&bytes).unwrap();
    let deciding = |action| decide(&policy, "spiffe://example.org/n1", action).rule;
    let actions = ["subscribe a/x/b", "subscribe c#", "subscribe secret/pay"];
    assert_eq!(actions.map(deciding), [None, Some(1), Some(3)]);
}

fn any_action() -> impl Strategy<Value = String> {
    let zone = "(/|(/[a-c*]){1,3}(/\\*\\*)?)";
    prop_oneof![
        zone.prop_map(|zone: String| format!("join {zone}")),
        ("[a-c.]{1,3}\\*?", zone).prop_map(|(word, zone)| format!("write {word} in {zone}")),
        "[a-c]/[a-c]/\\*\\*".prop_map(|topic: String| format!("publish {topic}")),
        "[a-c ]/[a-c]"
            .prop_filter("no blanks", |topic: &String| topic.trim() == topic)
            .prop_map(|topic: String| format!("subscribe {topic}")),
        ("[a-c]{1,3}\\*?", zone, 0..9_u8)
            .prop_map(|(word, zone, level)| format!("install {word} in {zone} below {level}")),
        Just("rotate".into()),
        Just("respond".into()),
        "[a-c]{1,3}".prop_map(|name: String| format!("door {name}")),
    ]
}

proptest! {
    #[test]
    fn plus_and_hash_match_the_same_topics_as_in_a_subscription(
        topics in "((a|&a|\\+)/){0,3}(a|&a|\\+|#)",
        topic in "((a|b|&a|)/){0,3}(a|b|&a)",
    ) {
        let expected = crate::Pattern::new(&topics).unwrap().matches(&topic);
        for verb in ["publish", "subscribe", "keep", "recover"] {
            let (text, action) = (format!("{verb} {topics}"), format!("{verb} {topic}"));
            let action = Action::parse(&action).unwrap();
            let written = ActionPattern::parse_strict(&text, Effect::Deny).unwrap();
            prop_assert_eq!(written.matches(&action), expected, "{}", written);
            prop_assert_eq!(ActionPattern::parse(&text).unwrap().matches(&action), expected);
        }
    }

    #[test]
    fn a_pattern_that_covers_another_matches_all_of_its_actions(
        wide in "(publish|keep) ((a|&a|\\+|\\*)/)?(a|\\+|#|\\*|\\*\\*)",
        narrow in "(publish|keep) ((a|&a|\\+|\\*)/)?(a|\\+|#|\\*|\\*\\*)",
    ) {
        let [wide, narrow] = [wide, narrow].map(|text| ActionPattern::parse(&text).unwrap());
        for topic in ["a", "b", "&a", "a/a", "a/b", "b/a", "&a/a", "&a/b", "a/a/a", "b/a/a"] {
            for action in [Action::Publish(topic), Action::Keep(topic)] {
                let is_missed = narrow.matches(&action) && !wide.matches(&action);
                prop_assert!(!(wide.covers(&narrow) && is_missed), "{}", action);
            }
        }
    }

    #[test]
    fn access_policies_round_trip(
        rules in proptest::collection::vec((any::<bool>(), any_action(), "(/[a-c*]){1,3}"), 0..9),
    ) {
        let effect = |allow| if allow { Effect::Allow } else { Effect::Deny };
        let rules = rules.iter().map(|(allow, what, who)| rule(effect(*allow), who, what));
        let policy = Policy::new(rules.collect()).unwrap();
        let mut bytes = Vec::new();
        policy.encode(&mut bytes);
        prop_assert_eq!(Policy::parse(&bytes), Ok(policy));
    }

    #[test]
    fn appending_a_rule_does_not_override_earlier_matching_rules(
        rules in proptest::collection::vec((any::<bool>(), any_action()), 0..6),
        topic in "[a-c]/[a-c]",
    ) {
        let effect = |allow| if allow { Effect::Allow } else { Effect::Deny };
        let rules: Vec<Rule> =
            rules.iter().map(|(allow, what)| rule(effect(*allow), "/**", what)).collect();
        let action = format!("publish {topic}");
        let who = "spiffe://example.org/a/n1";
        let before = decide(&Policy::new(rules.clone()).unwrap(), who, &action);
        let mut more = rules;
        more.push(rule(Effect::Allow, "/**", "publish **"));
        let after = decide(&Policy::new(more).unwrap(), who, &action);
        prop_assert!(before.rule.is_none() || before == after);
    }
}
