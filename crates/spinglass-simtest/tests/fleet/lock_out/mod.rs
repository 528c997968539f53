//! Directives and link keys across restarts, in certified fleets.

mod site;

use std::path::Path;
use std::time::Duration;

use spinglass::env::fs;
use spinglass::env::simulated::with_disk;
use spinglass::internal::unsaved_directives;
use spinglass::{NamePattern, NewDirective, PolicyFile, StartError};

use self::site::{DAY_S, GONE_ROUNDS, Site, on_machine, pattern_of, simulate};

const S: Duration = Duration::from_secs(1);
/// The machine that is locked out.
const OUT: usize = 5;
const FILE: &str = "/simulated/state.directives";
/// Rules by which only machine 0 gives directives.
const ONE_OPERATOR: &str = r#"
[[rule]]
who = "spiffe://example.org/dc/a0"
allow = ["rotate", "respond", "govern"]

[[rule]]
who = "spiffe://example.org/**"
allow = ["join /**", "write * in /**"]
"#;

fn ban(machine: usize, lasts: Option<Duration>) -> NewDirective {
    NewDirective::Quarantine { who: pattern_of(machine), lasts }
}

/// Starts `machines`, and the one that is to be locked out.
async fn form(site: &mut Site, machines: &[usize]) {
    let all = [machines, &[OUT]].concat();
    site.start(&all).await;
    site.converge(&all, 0).await;
}

/// Follows the manual at machine 0: a revocation, and a rotation once `machines` have applied that.
async fn lock_out(site: &mut Site, machines: &[usize]) {
    site.give(0, site.revocation(OUT, 0)).await;
    site.converge(machines, 0).await;
    site.locked_out = Some(OUT);
    site.give(0, NewDirective::Rotate).await;
}

#[test]
fn a_lock_out_survives_a_power_cut_as_soon_as_the_command_has_returned() {
    simulate(async |site| {
        form(site, &[0, 1, 2]).await;
        lock_out(site, &[0, 1, 2]).await;
        site.kill(&[0, 1, 2, OUT]);
        site.start(&[OUT, 2, 1, 0]).await;
        site.settle(&[0, 1, 2], 1).await;
        for machine in [0, 1, 2] {
            site.kill(&[machine]);
            site.try_start(machine).await.unwrap();
            assert_eq!(site.epoch(machine).await, 1);
            assert_eq!(site.directives(machine).await.len(), 2);
            site.converge(&[0, 1, 2], 1).await;
        }
    });
}

#[test]
fn machines_that_missed_rotations_together_rejoin_a_restarted_fleet_without_a_rotator() {
    simulate(async |site| {
        site.write_rules("policy", ONE_OPERATOR);
        form(site, &[0, 1, 2, 3, 4]).await;
        site.kill(&[3, 4]);
        lock_out(site, &[0, 1, 2]).await;
        for epoch in 1..3 {
            site.converge(&[0, 1, 2], epoch).await;
            site.give(0, NewDirective::Rotate).await;
        }
        site.settle(&[0, 1, 2], 3).await;
        site.kill(&[0, 1, 2, OUT]);
        site.start(&[OUT, 3, 4]).await;
        site.converge(&[3, 4, OUT], 0).await;
        // Alone against three, it must not fall back to their key.
        site.start(&[1]).await;
        site.converge(&[1, 3, 4], 3).await;
        site.start(&[2]).await;
        site.settle(&[1, 2, 3, 4], 3).await;
    });
}

#[test]
fn agents_without_state_learn_the_lock_out_from_one_that_has_saved_it() {
    simulate(async |site| {
        site.stateless = vec![0, 1, 4];
        form(site, &[0, 1, 2, 4]).await;
        lock_out(site, &[0, 1, 2, 4]).await;
        let warning = unsaved_directives(&site.node(0).directives()).await.unwrap();
        assert!(warning.contains("restart of the whole fleet"), "{warning}");
        site.settle(&[0, 1, 2, 4], 1).await;
        site.kill(&[0, 1, 2, 4, OUT]);
        site.start(&[OUT, 0, 1, 4, 2]).await;
        site.settle(&[0, 1, 2, 4], 1).await;
    });
}

#[test]
fn directives_outlast_the_expiry_and_the_renewal_of_their_issuers_certificates() {
    simulate(async |site| {
        site.certify(0, 600);
        form(site, &[0, 1, 2]).await;
        site.give(0, ban(4, None)).await;
        // A list this long travels as an object.
        site.give(1, site.revocation(OUT, 40)).await;
        site.settle(&[0, 1, 2], 0).await;
        site.kill(&[0, 1, 2, OUT]);
        spinglass::env::sleep(3600 * S).await;
        site.certify(1, 60 * DAY_S);
        site.start(&[1, 2]).await;
        site.converge(&[1, 2], 0).await;
        site.start(&[3, 4, OUT]).await;
        site.settle(&[1, 2, 3], 0).await;
        assert_eq!(site.directives(3).await.len(), 2, "a newcomer accepts both");
    });
}

#[test]
fn an_outdated_list_of_revocations_is_refused() {
    simulate(async |site| {
        form(site, &[0, 1, 2]).await;
        let outdated = site.revocation(2, 0);
        site.run_for(2 * S).await;
        lock_out(site, &[0, 1, 2]).await;
        site.settle(&[0, 1, 2], 1).await;
        let error = site.node(1).directives().give(outdated).await.unwrap_err();
        assert!(error.to_string().contains("a newer list"), "{error}");
    });
}

#[test]
fn a_revocation_and_a_key_outlast_the_ban_of_their_issuer() {
    simulate(async |site| {
        form(site, &[0, 1, 2]).await;
        lock_out(site, &[0, 1, 2]).await;
        site.converge(&[0, 1, 2], 1).await;
        site.give(1, ban(0, None)).await;
        site.settle(&[1, 2], 1).await;
        site.kill(&[0, 1, 2, OUT]);
        site.start(&[OUT, 1, 2]).await;
        site.settle(&[1, 2], 1).await;
    });
}

#[test]
fn lifted_and_expired_bans_do_not_return_with_a_machine_that_was_off() {
    simulate(async |site| {
        form(site, &[0, 1, 2, 3]).await;
        site.give(0, ban(OUT, None)).await;
        site.give(0, ban(3, Some(60 * S))).await;
        site.settle(&[0, 1, 2], 0).await;
        site.kill(&[2]);
        site.give(0, NewDirective::Release(pattern_of(OUT))).await;
        site.run_for(3 * GONE_ROUNDS * S).await;
        // The files are written again, so that they have only what the agents still remember.
        site.give(0, NewDirective::Trees(true)).await;
        site.run_for(5 * S).await;
        site.kill(&[0, 1, 3]);
        site.try_start(2).await.unwrap();
        assert_eq!(site.directives(2).await.len(), 1, "it has missed the release");
        site.start(&[0, 1, 3]).await;
        site.settle(&[0, 1, 2, 3, OUT], 0).await;
        assert_eq!(site.directives(2).await, ["path"]);
    });
}

#[test]
fn expired_bans_leave_room_for_new_directives() {
    simulate(async |site| {
        site.start(&[1]).await;
        for number in 0..96 {
            let who = NamePattern::parse(&format!("spiffe://example.org/dc/b{number}")).unwrap();
            site.give(1, NewDirective::Quarantine { who, lasts: Some(S) }).await;
            site.run_for(3 * S).await;
        }
    });
}

#[test]
fn rules_apply_from_the_start_until_the_configuration_withdraws_the_right_to_govern() {
    simulate(async |site| {
        let filler = |number| {
            format!("[[rule]]\nwho = 'spiffe://example.org/dc/b{number}'\nallow = ['rotate']\n")
        };
        // Rules this long travel as an object.
        let strict = ONE_OPERATOR.replace("write *", "write load");
        let strict: String = [strict].into_iter().chain((0..30).map(filler)).collect();
        let strict = PolicyFile::load(&site.write_rules("strict", &strict)).unwrap();
        site.write_rules("policy", ONE_OPERATOR);
        form(site, &[0, 1]).await;
        site.give(0, NewDirective::Rules(Some(strict.policy().clone()))).await;
        site.settle(&[0, 1, OUT], 0).await;
        site.kill(&[0, 1, OUT]);
        site.try_start(1).await.unwrap();
        site.node(1).table().set("odd", 1).await.unwrap_err();
        site.kill(&[1]);
        site.write_rules("policy", &ONE_OPERATOR.replace(r#", "govern""#, ""));
        site.try_start(1).await.unwrap();
        site.node(1).table().set("odd", 1).await.unwrap();
    });
}

#[test]
fn a_full_disk_is_reported_and_the_lock_out_is_saved_once_there_is_room() {
    simulate(async |site| {
        let has_alarm =
            |site: &Site| site.node(0).alarms().iter().any(|it| it.kind == "directives_file");
        form(site, &[0, 1]).await;
        on_machine(0, || with_disk(|disk| disk.is_full = true));
        lock_out(site, &[0, 1]).await;
        let warning = unsaved_directives(&site.node(0).directives()).await.unwrap();
        assert!(warning.contains("free space") && has_alarm(site), "{warning}");
        on_machine(0, || with_disk(|disk| disk.is_full = false));
        site.settle(&[0, 1], 1).await;
        assert!(!has_alarm(site));
        site.kill(&[0, 1]);
        site.start(&[0]).await;
        site.settle(&[0], 1).await;
    });
}

#[test]
fn an_agent_refuses_a_damaged_or_later_file_and_starts_with_a_copy_of_another_agents() {
    simulate(async |site| {
        let read = |machine| on_machine(machine, || fs::read(Path::new(FILE)).unwrap().unwrap());
        let write = |bytes: &[u8]| {
            on_machine(0, || fs::replace_by(Path::new(FILE), bytes, |_, _| Ok(())).unwrap());
        };
        form(site, &[0, 1]).await;
        lock_out(site, &[0, 1]).await;
        site.settle(&[0, 1], 1).await;
        site.kill(&[0, 1]);
        let whole = read(0);
        let mut changed = whole.clone();
        changed[crate::dice::index(whole.len() - 30) + 30] ^= 1;
        let later = b"spinglass-directives v2 anything\n".to_vec();
        let cut = whole[..whole.len() - 1].to_vec();
        for (bytes, reason) in
            [(vec![], "damaged"), (cut, "damaged"), (changed, "damaged"), (later, "version 2")]
        {
            write(&bytes);
            let error = site.try_start(0).await.unwrap_err();
            assert!(matches!(error, StartError::Directives { .. }), "{error}");
            assert!(error.to_string().contains(reason), "{error}");
            assert_eq!(read(0), bytes);
        }
        write(&read(1));
        site.start(&[0]).await;
        site.settle(&[0], 1).await;
    });
}

#[test]
fn a_replaced_group_key_or_root_discards_the_saved_key_but_no_revocation() {
    simulate(async |site| {
        form(site, &[0, 1]).await;
        lock_out(site, &[0, 1]).await;
        site.settle(&[0, 1], 1).await;
        site.kill(&[0, 1, OUT]);
        (site.group_key, site.locked_out) = (Some([8; 32]), None);
        site.start(&[0, 1, OUT]).await;
        site.settle(&[0, 1], 0).await;
        site.give(0, NewDirective::Rotate).await;
        site.settle(&[0, 1], 1).await;
        site.kill(&[0, 1, OUT]);
        site.replace_root();
        site.start(&[0, 1, OUT]).await;
        site.settle(&[0, 1, OUT], 0).await;
    });
}
