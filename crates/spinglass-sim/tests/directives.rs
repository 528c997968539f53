//! Directives: new link keys while traffic flows, revocations, bans.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::DirectiveError;
use spinglass_core::directives::NewDirective;
use spinglass_core::rules::{ActionPattern, Effect, NamePattern, Policy, Rule};
use spinglass_core::table::{Kind, ZonePath};
use spinglass_core::{
    Config, DIRECTIVES_TOPIC, Dissemination, Event, Instant, Reject, Start, TopicId,
};
use spinglass_sim::papers::{Odd, Papers};
use spinglass_sim::{Blind, Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const AGENTS: usize = 18;
const ALL: &str = "spiffe://sim.example/**";
const EVERYTHING: &[&str] = &[
    "join /**",
    "write * in /**",
    "publish **",
    "subscribe **",
    "install * in /**",
    "rotate",
    "respond",
];

fn rule(effect: Effect, who: &str, what: &[&str]) -> Rule {
    Rule {
        effect,
        who: vec![NamePattern::parse(who).unwrap()],
        what: what.iter().map(|what| ActionPattern::parse(what).unwrap()).collect(),
    }
}

fn setup(seed: u64) -> Setup {
    let mut setup = Setup::new(AGENTS, Config::lan(), seed);
    (setup.region_members, setup.zone_children) = (6, 2);
    setup.papers = Some(Papers::default());
    if seed % 2 == 1 {
        // Then every member receives every datagram, whatever its destination.
        setup.config.multicast.dissemination = Dissemination::Multicast;
    }
    setup
}

fn world(seed: u64, loss_ppm: u32) -> World {
    World::new(setup(seed), Network { loss_ppm, ..Network::default() })
}

/// Creates a simulated fleet whose members know each other and subscribe to the returned topic.
fn listening(seed: u64, loss_ppm: u32) -> (World, TopicId) {
    let mut world = world(seed, loss_ppm);
    let topic = world.topic("news");
    for agent in 0..AGENTS {
        world.subscribe(agent, topic, Start::Live);
    }
    world.run(Duration::from_secs(20), &mut Blind);
    (world, topic)
}

/// Counts of delivered messages by receiver and sender, and of lost packets by receiver.
#[derive(Default)]
struct Received {
    messages: BTreeMap<(usize, u8), u64>,
    gaps: BTreeMap<usize, u64>,
}

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                *self.messages.entry((member, message.payload[0])).or_default() += 1;
            }
            Event::Gap(gap) => *self.gaps.entry(member).or_default() += gap.packets,
            _ => (),
        }
    }
}

impl Received {
    fn count(&self, receiver: usize, sender: usize) -> u64 {
        let sender = u8::try_from(sender).unwrap();
        self.messages.get(&(receiver, sender)).copied().unwrap_or(0)
    }
}

/// Runs the simulation for `seconds` while each of `senders` publishes ten messages a second.
fn talk(
    world: &mut World,
    topic: TopicId,
    senders: &[usize],
    seconds: u64,
    received: &mut Received,
) {
    for _ in 0..seconds * 10 {
        for sender in senders {
            let payload = Bytes::from(vec![u8::try_from(*sender).unwrap(); 100]);
            world.publish(*sender, topic, payload, received).unwrap();
        }
        world.run(Duration::from_millis(100), received);
    }
}

fn epochs(world: &World) -> Vec<u32> {
    (0..world.len()).filter_map(|agent| Some(world.node(agent)?.epoch())).collect()
}

#[test]
fn rotating_the_group_key_under_traffic_loses_no_message() {
    for seed in sweep(0..2, 0..6) {
        let (mut world, topic) = listening(seed, [0, 100_000][usize::try_from(seed % 2).unwrap()]);
        let mut received = Received::default();
        let senders = [0, 7, 13];
        talk(&mut world, topic, &senders, 3, &mut received);
        for epoch in 1..=3 {
            world.give_directive(epoch as usize, NewDirective::Rotate, &mut received).unwrap();
            talk(&mut world, topic, &senders, 10, &mut received);
            assert_eq!(epochs(&world), vec![epoch; AGENTS], "seed {seed}");
        }
        talk(&mut world, topic, &senders, 1, &mut received);
        world.run(Duration::from_secs(10), &mut received);
        assert_eq!(received.gaps, BTreeMap::new(), "seed {seed}");
        for receiver in 0..AGENTS {
            for sender in senders.into_iter().filter(|sender| *sender != receiver) {
                assert_eq!(
                    received.count(receiver, sender),
                    340,
                    "seed {seed}: {receiver} {sender}"
                );
            }
            world.node(receiver).unwrap().check_invariants();
        }
    }
}

/// Whether any other member still holds a table row published by `agent`.
fn is_held(world: &World, agent: usize) -> bool {
    let id = world.node(agent).unwrap().id();
    let others = (0..AGENTS).filter(|other| *other != agent);
    let tables = others.filter_map(|other| Some(world.node(other)?.table()));
    tables.into_iter().any(|table| table.held().any(|row| row.member() == id))
}

#[test]
fn a_revoked_member_is_ignored_and_cannot_decrypt_after_the_next_key_rotation() {
    for seed in sweep(0..2, 0..6) {
        let (mut world, topic) = listening(seed, [0, 100_000][usize::try_from(seed % 2).unwrap()]);
        let mut received = Received::default();
        talk(&mut world, topic, &[0, 4], 3, &mut received);
        world.run(Duration::from_secs(3), &mut received);
        assert!((0..AGENTS).all(|agent| agent == 4 || received.count(agent, 4) == 30), "{seed}");
        let list = world.revocations(&[4]);
        world.give_directive(0, NewDirective::Revoke(list), &mut received).unwrap();
        // The directive reaches all members within some seconds.
        world.run(Duration::from_secs(5), &mut received);
        assert!(!is_held(&world, 4), "seed {seed}: its row is gone");
        world.give_directive(0, NewDirective::Rotate, &mut received).unwrap();
        talk(&mut world, topic, &[0, 4], 5, &mut received);
        let mut late = Received::default();
        talk(&mut world, topic, &[0, 4], 10, &mut late);
        world.run(Duration::from_secs(5), &mut late);
        for agent in (0..AGENTS).filter(|agent| *agent != 4) {
            assert_eq!(received.count(agent, 4), 30, "seed {seed}: {agent} receives no more");
            assert_eq!(late.count(agent, 4), 0, "seed {seed}: {agent}");
            assert!(agent == 0 || late.count(agent, 0) == 100, "seed {seed}: {agent}");
            assert_eq!(world.node(agent).unwrap().epoch(), 1, "seed {seed}: {agent}");
        }
        assert_eq!(late.count(4, 0), 0, "seed {seed}: it reads nothing");
        assert_eq!(world.node(4).unwrap().epoch(), 0, "seed {seed}: nobody gave it the key");
        assert!(!is_held(&world, 4), "seed {seed}: its row does not come back");
    }
}

#[test]
fn a_member_gets_no_key_from_those_that_still_fetch_the_list_that_revokes_it() {
    for seed in sweep(0..4, 0..40) {
        let (mut world, _) = listening(seed, 0);
        // A list this long travels as an object, and the rotation overtakes it.
        let list = world.revocations(&[16; 40]);
        world.give_directive(0, NewDirective::Revoke(list), &mut Blind).unwrap();
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(20), &mut Blind);
        let expected: Vec<u32> = (0..AGENTS).map(|agent| (agent != 16).into()).collect();
        assert_eq!(epochs(&world), expected, "seed {seed}");
    }
}

#[test]
fn a_revocation_reaches_a_restarted_member_after_its_issuer_was_banned() {
    for seed in sweep(0..2, 0..6) {
        let (mut world, _) = listening(seed, 0);
        let list = world.revocations(&[4]);
        world.give_directive(1, NewDirective::Revoke(list), &mut Blind).unwrap();
        world.run(Duration::from_secs(5), &mut Blind);
        world.give_directive(0, ban(1), &mut Blind).unwrap();
        world.run(Duration::from_secs(5), &mut Blind);
        world.crash(5);
        world.restart(5);
        world.run(Duration::from_secs(30), &mut Blind);
        assert!(is_held(&world, 5) && !is_held(&world, 4), "seed {seed}");
    }
}

/// Asserts that all agents but `excluded` use one key, which those lack, and ignore them.
fn assert_locked_out(world: &World, excluded: &[usize], seed: u64) {
    let epochs = epochs(world);
    let newest = epochs.iter().copied().max().unwrap();
    let without_key: Vec<usize> = (0..AGENTS).filter(|agent| epochs[*agent] < newest).collect();
    assert_eq!(without_key, excluded, "seed {seed}");
    for agent in (0..AGENTS).filter(|agent| !excluded.contains(agent)) {
        let mut rows =
            world.node(agent).unwrap().table().held().filter(|it| it.kind() == Kind::Agent);
        let is_excluded = |id| excluded.iter().any(|it| world.node(*it).unwrap().id() == id);
        assert!(!rows.any(|row| is_excluded(row.member())), "seed {seed}: agent {agent}");
    }
}

fn ban(agent: usize) -> NewDirective {
    let who = NamePattern::parse(&format!("spiffe://sim.example/*/*/n{agent:07}")).unwrap();
    NewDirective::Quarantine { who, lasts: None }
}

#[test]
fn an_older_list_that_is_given_at_the_same_time_does_not_replace_a_newer_one() {
    for seed in sweep(0..6, 0..60) {
        let (mut world, _) = listening(seed, 0);
        world.crash(5);
        let copies = if seed % 3 == 0 { 1 } else { 40 };
        let (older, newer) = (vec![17; copies], [vec![17; copies], vec![16]].concat());
        let (older, newer) = (world.revocations(&older), world.revocations(&newer));
        world.give_directive(0, NewDirective::Revoke(newer), &mut Blind).unwrap();
        // Its second directive has the higher version.
        for _ in 0..2 {
            world.give_directive(7, NewDirective::Revoke(older.clone()), &mut Blind).unwrap();
        }
        world.run(Duration::from_millis(200), &mut Blind);
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        world.restart(5);
        world.run(Duration::from_secs(30), &mut Blind);
        assert_locked_out(&world, &[16, 17], seed);
    }
}

#[test]
fn a_list_outlasts_its_sender_if_any_member_has_received_it_before_the_ban() {
    for seed in sweep(0..6, 0..60) {
        let (mut world, _) = listening(seed, 0);
        // The ban comes from a member that has not seen the list.
        world.crash(0);
        let list = world.revocations(&[16; 40]);
        world.give_directive(1, NewDirective::Revoke(list), &mut Blind).unwrap();
        world.run(Duration::from_millis(200), &mut Blind);
        world.restart(0);
        world.give_directive(0, ban(1), &mut Blind).unwrap();
        world.run(Duration::from_secs(30), &mut Blind);
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(20), &mut Blind);
        assert_locked_out(&world, &[1, 16], seed);
    }
}

#[test]
fn a_list_that_is_lost_with_its_sender_refuses_rotations_until_the_sender_is_banned() {
    for seed in sweep(0..2, 0..20) {
        let (mut world, _) = listening(seed, 0);
        let list = world.revocations(&[16; 40]);
        world.give_directive(1, NewDirective::Revoke(list), &mut Blind).unwrap();
        world.crash(1);
        world.run(Duration::from_secs(3), &mut Blind);
        let refused = world.give_directive(0, NewDirective::Rotate, &mut Blind);
        assert_eq!(refused, Err(DirectiveError::ListMissing), "seed {seed}");
        world.give_directive(0, ban(1), &mut Blind).unwrap();
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        assert_eq!(epochs(&world), [1; AGENTS - 1], "seed {seed}");
    }
}

#[test]
fn an_earlier_list_returns_if_the_next_one_is_lost_with_its_sender() {
    for seed in sweep(0..2, 0..20) {
        let (mut world, _) = listening(seed, 0);
        let earlier = world.revocations(&[16; 40]);
        world.give_directive(0, NewDirective::Revoke(earlier), &mut Blind).unwrap();
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        let lost = world.revocations(&[vec![16; 40], vec![17]].concat());
        world.give_directive(1, NewDirective::Revoke(lost), &mut Blind).unwrap();
        world.crash(1);
        world.run(Duration::from_secs(130), &mut Blind);
        world.crash(15);
        world.restart(15);
        world.run(Duration::from_secs(60), &mut Blind);
        let epoch = |agent| world.node(agent).unwrap().epoch();
        assert_eq!((epoch(15), epoch(16), is_held(&world, 16)), (1, 0, false), "seed {seed}");
    }
}

#[test]
fn a_quarantined_member_is_ignored_until_it_is_released_or_the_quarantine_expires() {
    for seed in sweep(0..2, 0..4) {
        let (mut world, topic) = listening(seed, 50_000);
        let who = || NamePattern::parse("spiffe://sim.example/*/*/n0000004").unwrap();
        let duration = (seed % 2 == 1).then_some(Duration::from_secs(20));
        let directive = NewDirective::Quarantine { who: who(), lasts: duration };
        world.give_directive(9, directive, &mut Blind).unwrap();
        world.run(Duration::from_secs(5), &mut Blind);
        assert!(!is_held(&world, 4), "seed {seed}");
        let mut received = Received::default();
        talk(&mut world, topic, &[4], 5, &mut received);
        assert_eq!(received.messages, BTreeMap::new(), "seed {seed}");
        if duration.is_none() {
            world.give_directive(9, NewDirective::Release(who()), &mut Blind).unwrap();
        }
        world.run(Duration::from_secs(40), &mut Blind);
        talk(&mut world, topic, &[4], 5, &mut received);
        world.run(Duration::from_secs(5), &mut received);
        let all = (0..AGENTS).filter(|agent| *agent != 4);
        for agent in all {
            assert_eq!(received.count(agent, 4), 50, "seed {seed}: {agent}");
        }
        assert_eq!(
            world.give_directive(9, NewDirective::Release(who()), &mut Blind).is_ok(),
            duration.is_some(),
            "what was lifted is lifted once"
        );
    }
}

#[test]
fn admin_directives_are_accepted_only_from_authorized_members() {
    for seed in sweep(0..2, 0..4) {
        let policy = Policy::new(vec![
            rule(Effect::Deny, "spiffe://sim.example/*/*/n0000005", &["rotate", "respond"]),
            rule(Effect::Allow, "spiffe://sim.example/*/*/n0000000", &["rotate", "respond"]),
            rule(Effect::Allow, ALL, &["join /**", "publish **", "subscribe **"]),
        ]);
        let mut setup = setup(seed);
        // Its own rules allow it everything, and it accepts all certificates.
        let odd = BTreeMap::from([(5, Odd::Denied)]);
        setup.papers = Some(Papers { policy: Some(policy.unwrap()), odd, ..Papers::default() });
        let mut world = World::new(setup, Network::default());
        world.run(Duration::from_secs(20), &mut Blind);
        let denied = world.give_directive(1, NewDirective::Rotate, &mut Blind);
        assert!(matches!(denied, Err(DirectiveError::Denied(_))), "seed {seed}: {denied:?}");
        world.give_directive(5, NewDirective::Rotate, &mut Blind).unwrap();
        let who = NamePattern::parse("spiffe://sim.example/**").unwrap();
        world.give_directive(5, NewDirective::Quarantine { who, lasts: None }, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        for agent in (0..AGENTS).filter(|agent| *agent != 5) {
            let node = world.node(agent).unwrap();
            assert_eq!((node.epoch(), node.table().directives().count()), (0, 0), "seed {seed}");
        }
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        let others = (0..AGENTS).filter(|agent| *agent != 5);
        for agent in others {
            assert_eq!(world.node(agent).unwrap().epoch(), 1, "seed {seed}");
        }
    }
}

/// The members' initial rules: they allow everything, but only agent 0 may issue other rules.
fn one_governs() -> Policy {
    let zero = "spiffe://sim.example/*/*/n0000000";
    Policy::new(vec![rule(Effect::Allow, zero, &["govern"]), rule(Effect::Allow, ALL, EVERYTHING)])
        .unwrap()
}

/// Returns access rules that allow everything, except that agent 4 may not publish on `news` and
/// agent 0 may not change rules or rotate keys. With `are_long`, they are padded to exceed the size
/// of one signed command (directive).
fn against_four(are_long: bool) -> Policy {
    let four = "spiffe://sim.example/*/*/n0000004";
    let zero = "spiffe://sim.example/*/*/n0000000";
    let mut rules = vec![
        rule(Effect::Deny, four, &["publish news"]),
        rule(Effect::Deny, zero, &["govern", "rotate"]),
    ];
    let doors: Vec<String> =
        (0..if are_long { 60 } else { 0 }).map(|n| format!("door d{n}")).collect();
    rules.extend(doors.iter().map(|door| rule(Effect::Deny, four, &[door])));
    rules.push(rule(Effect::Allow, ALL, EVERYTHING));
    Policy::new(rules).unwrap()
}

/// Registers the topic name `news` at all members and subscribes them to it.
fn news(world: &mut World) -> TopicId {
    let topic = world.topic("news");
    for agent in 0..AGENTS {
        assert_eq!(world.register_topic(agent, "news"), Some(topic));
        world.subscribe(agent, topic, Start::Live);
    }
    topic
}

#[test]
fn access_rules_set_by_a_directive_apply_to_all_members_until_withdrawn() {
    for seed in sweep(1..3, 0..4) {
        let mut setup = setup(seed);
        setup.papers = Some(Papers { policy: Some(one_governs()), ..Papers::default() });
        let mut world = World::new(setup, Network { loss_ppm: 50_000, ..Network::default() });
        let topic = news(&mut world);
        world.run(Duration::from_secs(20), &mut Blind);
        let directive = || NewDirective::Rules(Some(against_four(seed >= 2)));
        let denied = world.give_directive(5, directive(), &mut Blind);
        assert!(matches!(denied, Err(DirectiveError::Denied(_))), "seed {seed}: {denied:?}");
        world.give_directive(0, directive(), &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        assert!(world.publish(4, topic, Bytes::from_static(b"news"), &mut Blind).is_err());
        let denied = world.give_directive(0, NewDirective::Rotate, &mut Blind);
        assert!(matches!(denied, Err(DirectiveError::Denied(_))), "seed {seed}: {denied:?}");
        // A restarted member learns the rules, too.
        world.crash(4);
        world.run(Duration::from_secs(20), &mut Blind);
        world.restart(4);
        assert_eq!(world.register_topic(4, "news"), Some(topic));
        world.subscribe(4, topic, Start::Live);
        world.run(Duration::from_secs(30), &mut Blind);
        assert!(world.publish(4, topic, Bytes::from_static(b"news"), &mut Blind).is_err());
        // They deny agent 0 the right to issue rules, but do not apply to rules themselves.
        world.give_directive(0, NewDirective::Rules(None), &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        let mut received = Received::default();
        talk(&mut world, topic, &[4], 5, &mut received);
        world.run(Duration::from_secs(5), &mut received);
        let all = (0..AGENTS).filter(|agent| *agent != 4);
        for agent in all {
            assert_eq!(received.count(agent, 4), 50, "seed {seed}: {agent}");
        }
    }
}

#[test]
fn receivers_drop_messages_that_violate_access_rules_set_by_a_directive() {
    for seed in sweep(0..2, 0..4) {
        let mut setup = setup(seed);
        // Its own rules allow it everything, and it ignores directives.
        let odd = BTreeMap::from([(4, Odd::Denied)]);
        let papers = Papers { policy: Some(one_governs()), odd, ..Papers::default() };
        setup.papers = Some(papers);
        let mut world = World::new(setup, Network::default());
        let topic = news(&mut world);
        world.run(Duration::from_secs(20), &mut Blind);
        let mut received = Received::default();
        talk(&mut world, topic, &[4], 2, &mut received);
        world.run(Duration::from_secs(5), &mut received);
        assert_eq!(received.count(0, 4), 20, "seed {seed}");
        let rules = NewDirective::Rules(Some(against_four(false)));
        world.give_directive(0, rules, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        let mut received = Received::default();
        talk(&mut world, topic, &[4], 2, &mut received);
        world.run(Duration::from_secs(5), &mut received);
        assert_eq!(received.messages, BTreeMap::new(), "seed {seed}");
    }
}

#[test]
fn a_command_to_update_access_rules_is_refused_in_a_group_without_configured_rules() {
    let (mut world, _) = listening(0, 0);
    let given = world.give_directive(0, NewDirective::Rules(Some(one_governs())), &mut Blind);
    assert_eq!(given, Err(DirectiveError::NoRules));
}

/// Counts the table rows at `agent` that were issued at or before the time `ms`, excluding rows
/// that carry signed commands (directives).
fn held_of_before(world: &World, agent: usize, ms: u64) -> usize {
    let held = world.node(agent).unwrap().table().held();
    held.filter(|row| row.kind() != Kind::Order && row.issued_ms() <= ms).count()
}

fn functions(world: &World, agent: usize) -> usize {
    let table = world.node(agent).unwrap().table();
    table.functions(&ZonePath::root()).unwrap().iter().filter(|held| held.name == "odd").count()
}

#[test]
fn a_fleet_wide_clear_command_permanently_removes_table_rows_signed_before_it() {
    for seed in sweep(0..2, 0..6) {
        let (mut world, _) = listening(seed, [0, 100_000][usize::try_from(seed % 2).unwrap()]);
        let odd = "SELECT MAX(odd) AS odd FROM zone";
        let install = |world: &mut World, agent| {
            world.set_summary(agent, &ZonePath::root(), "odd", Some(odd)).unwrap();
            world.run(Duration::from_secs(20), &mut Blind);
        };
        install(&mut world, 3);
        assert!((0..AGENTS).all(|agent| functions(&world, agent) == 1), "seed {seed}");
        // One agent is cut off meanwhile, and another one's clock is behind.
        world.block(9, Duration::from_secs(15));
        world.set_clock(7, -20_000);
        world.give_directive(1, NewDirective::Clear, &mut Blind).unwrap();
        let node = world.node(1).unwrap();
        let given = node.table().directives().next().unwrap().issued_ms();
        for second in 0..60 {
            world.run(Duration::from_secs(1), &mut Blind);
            // No agent loses another one because of it.
            for agent in (0..AGENTS).filter(|agent| *agent != 9) {
                let members = world.node(agent).unwrap().member_count();
                assert!(members >= AGENTS - 1, "seed {seed}, {second} s: {members} at {agent}");
            }
        }
        for agent in 0..AGENTS {
            assert_eq!(held_of_before(&world, agent, given), 0, "seed {seed}: {agent}");
            assert_eq!(functions(&world, agent), 0, "seed {seed}: {agent}");
            assert_eq!(world.node(agent).unwrap().member_count(), AGENTS, "seed {seed}: {agent}");
        }
        install(&mut world, 7);
        assert!((0..AGENTS).all(|agent| functions(&world, agent) == 1), "seed {seed}");
    }
}

#[test]
fn a_member_that_missed_key_rotations_rejoins_with_its_certificate_alone() {
    for seed in sweep(0..2, 0..6) {
        let (mut world, topic) = listening(seed, 100_000);
        // One member is cut off for a while; another one crashes, and forgets everything.
        world.block(4, Duration::from_secs(45));
        world.crash(11);
        let mut received = Received::default();
        for rotator in [0, 8, 17] {
            world.give_directive(rotator, NewDirective::Rotate, &mut received).unwrap();
            talk(&mut world, topic, &[0], 15, &mut received);
        }
        world.restart(11);
        world.subscribe(11, topic, Start::Live);
        // A member that was silent for long returns only after as long a time again.
        world.run(Duration::from_secs(90), &mut Blind);
        assert_eq!(epochs(&world), vec![3; AGENTS], "seed {seed}");
        let mut received = Received::default();
        talk(&mut world, topic, &[0, 4, 11], 5, &mut received);
        world.run(Duration::from_secs(5), &mut received);
        for receiver in 0..AGENTS {
            for sender in [0, 4, 11].into_iter().filter(|sender| *sender != receiver) {
                assert_eq!(
                    received.count(receiver, sender),
                    50,
                    "seed {seed}: {receiver} {sender}"
                );
            }
            assert_eq!(world.node(receiver).unwrap().member_count(), AGENTS, "seed {seed}");
        }
    }
}

#[test]
fn members_that_start_without_a_group_key_agree_on_one() {
    for seed in sweep(2..4, 0..6) {
        let mut setup = setup(seed);
        setup.acquainted = false;
        setup.papers = Some(Papers { keyless: true, ..Papers::default() });
        let loss_ppm = [0, 100_000][usize::try_from(seed / 3 % 2).unwrap()];
        let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
        world.run(Duration::from_secs(60), &mut Blind);
        let counts: Vec<_> =
            (0..AGENTS).map(|agent| world.node(agent).unwrap().member_count()).collect();
        assert_eq!(counts, vec![AGENTS; AGENTS], "seed {seed}");
        world.crash(6);
        world.run(Duration::from_secs(30), &mut Blind);
        world.restart(6);
        world.run(Duration::from_secs(30), &mut Blind);
        let all = (0..AGENTS).map(|agent| world.node(agent).unwrap().member_count());
        assert_eq!(all.collect::<Vec<_>>(), vec![AGENTS; AGENTS], "seed {seed}");
    }
}

/// Agreeing on a group key needs no permission to rotate keys: members that were isolated adopt the
/// key that the others share.
#[test]
fn members_without_a_group_key_or_the_right_to_rotate_agree_on_a_key() {
    for seed in sweep(0..6, 0..24) {
        let mut setup = Setup::new(32, Config::lan(), seed);
        setup.acquainted = false;
        setup.papers =
            Some(Papers { keyless: true, policy: Some(no_rotation()), ..Papers::default() });
        let mut world = World::new(setup, Network { loss_ppm: 50_000, ..Network::default() });
        // Half of the members are cut off, with keys that they drew themselves.
        world.network.parts = (0..32).map(|agent| u8::from(agent % 2 == 1)).collect();
        world.run(Duration::from_secs(5), &mut Blind);
        world.network.parts.clear();
        world.run(Duration::from_secs(30), &mut Blind);
        let counts = (0..32).map(|agent| world.node(agent).unwrap().member_count());
        assert_eq!(counts.collect::<Vec<_>>(), vec![32; 32], "seed {seed}");
    }
}

/// Returns access rules that allow all ordinary actions, but not rotating the group key.
fn no_rotation() -> Policy {
    let who = vec![NamePattern::parse("spiffe://sim.example/**").unwrap()];
    let allowed = ["join /**", "write * in /**", "publish **", "subscribe **", "install * in /**"];
    let what = allowed.map(|action| ActionPattern::parse(action).unwrap()).to_vec();
    Policy::new(vec![Rule { effect: Effect::Allow, who, what }]).unwrap()
}

#[test]
fn partitions_that_rotated_to_different_keys_merge_again() {
    for seed in sweep(2..4, 0..6) {
        let mut world = world(seed, 20_000);
        world.run(Duration::from_secs(20), &mut Blind);
        // The cut runs between zones, or through a region.
        let cut = [12, 8][usize::try_from(seed / 3 % 2).unwrap()];
        world.network.parts = (0..AGENTS).map(|agent| u8::from(agent >= cut)).collect();
        world.run(Duration::from_secs(5), &mut Blind);
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        world.give_directive(17, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(15), &mut Blind);
        if seed % 2 == 0 {
            world.give_directive(1, NewDirective::Rotate, &mut Blind).unwrap();
        }
        world.run(Duration::from_secs(40), &mut Blind);
        world.network.parts.clear();
        let mut seconds = 0;
        let whole = |world: &World| {
            let counts = (0..AGENTS).map(|agent| world.node(agent).unwrap().member_count());
            counts.into_iter().all(|count| count == AGENTS)
        };
        while !whole(&world) {
            assert!(seconds < 120, "seed {seed}: {:?}", epochs(&world));
            world.run(Duration::from_secs(1), &mut Blind);
            seconds += 1;
        }
        world.run(Duration::from_secs(10), &mut Blind);
        let epoch = if seed % 2 == 0 { 2 } else { 1 };
        assert_eq!(epochs(&world), vec![epoch; AGENTS], "seed {seed}");
        world.give_directive(9, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        assert_eq!(epochs(&world), vec![epoch + 1; AGENTS], "seed {seed}");
    }
}

#[test]
fn a_member_that_renews_its_certificate_before_expiry_loses_no_message() {
    for seed in sweep(0..1, 0..3) {
        let mut setup = setup(seed);
        let odd = BTreeMap::from([(4, Odd::EndsAt(60))]);
        setup.papers = Some(Papers { odd, ..Papers::default() });
        let mut world = World::new(setup, Network { loss_ppm: 50_000, ..Network::default() });
        let topic = world.topic("news");
        for agent in 0..AGENTS {
            world.subscribe(agent, topic, Start::Live);
        }
        world.run(Duration::from_secs(30), &mut Blind);
        world.renew(4, 3600, &mut Blind).unwrap();
        let mut received = Received::default();
        talk(&mut world, topic, &[4], 120, &mut received);
        world.run(Duration::from_secs(10), &mut received);
        for agent in (0..AGENTS).filter(|agent| *agent != 4) {
            assert_eq!(received.count(agent, 4), 1200, "seed {seed}: {agent}");
            assert_eq!(world.stats(agent).rejected(Reject::Expired), 0, "seed {seed}: {agent}");
        }
    }
}

#[test]
fn a_group_key_rotation_whose_key_was_lost_is_superseded_by_the_next_rotation() {
    for seed in sweep(0..2, 0..4) {
        let mut world = world(seed, 50_000);
        world.run(Duration::from_secs(20), &mut Blind);
        world.give_directive(0, NewDirective::Rotate, &mut Blind).unwrap();
        let again = world.give_directive(0, NewDirective::Rotate, &mut Blind);
        assert_eq!(again, Err(DirectiveError::UnderWay), "seed {seed}");
        // The directive is on its way, but its key is lost with the member that drew it.
        world.crash(0);
        world.run(Duration::from_secs(5), &mut Blind);
        assert!(epochs(&world).iter().all(|epoch| *epoch == 0), "seed {seed}");
        world.give_directive(7, NewDirective::Rotate, &mut Blind).unwrap();
        world.run(Duration::from_secs(10), &mut Blind);
        assert_eq!(epochs(&world), vec![2; AGENTS - 1], "seed {seed}");
    }
}

/// Counts the events on one topic that members deliver to their applications.
struct Leaks {
    topic: TopicId,
    events: u64,
}

impl Observer for Leaks {
    fn event(&mut self, _: Instant, _: usize, _: u64, event: &Event) {
        let stream = match event {
            Event::Message(message) => message.stream,
            Event::Gap(gap) => gap.stream,
            Event::Kept { stream, .. } => *stream,
            _ => return,
        };
        self.events += u64::from(stream.topic == self.topic);
    }
}

#[test]
fn applications_get_no_events_from_the_internal_topic_for_admin_commands() {
    for seed in sweep(0..2, 0..4) {
        let (mut world, _) = listening(seed, 200_000);
        let mut leaks = Leaks { topic: world.topic(DIRECTIVES_TOPIC), events: 0 };
        // Others stop repairing this member's losses, so it gives packets up and goes on.
        let who = NamePattern::parse("spiffe://sim.example/*/*/n0000004").unwrap();
        world.give_directive(3, NewDirective::Quarantine { who, lasts: None }, &mut leaks).unwrap();
        for turn in 0..40 {
            world.give_directive(3, NewDirective::Trees(turn % 2 == 0), &mut leaks).unwrap();
            world.run(Duration::from_millis(300), &mut leaks);
        }
        world.run(Duration::from_secs(15), &mut leaks);
        assert_eq!(leaks.events, 0, "seed {seed}");
    }
}
