//! `cargo xtask threats`: the attackers that the project defends against, and a test for each
//! defence.
//!
//! For each threat one test runs twice: with the normal code, when it must pass, and with a patch
//! that removes the defence (`xtask/bugs`), when it must fail. If it still passes, it does not test
//! the defence.

use std::fmt;

use anyhow::{Result, bail};

use crate::patches::Tree;
use crate::profile::{FULL_SWEEP, Profile};
#[cfg(test)]
use crate::shell::root;
use crate::shell::run_quietly;

/// An entry of the threat model: an attacker, and the defence against it.
#[derive(Debug)]
pub(crate) struct Threat {
    /// The threat's id in `SECURITY.md`, such as `T-01`.
    pub(crate) id: &'static str,
    /// The attacker's position and actions.
    pub(crate) attacker: &'static str,
    /// A description of the mechanism that stops this attacker.
    pub(crate) defence: &'static str,
    /// The name of the patch in `xtask/bugs` that removes the defence.
    pub(crate) bug: &'static str,
    /// The test that fails without the defence.
    test: Test,
}

/// A test, with the arguments by which cargo finds it.
#[derive(Debug)]
struct Test {
    package: &'static str,
    /// The name of the integration test file in the package's `tests` folder; empty for a unit
    /// test.
    file: &'static str,
    name: &'static str,
}

const fn test(package: &'static str, file: &'static str, name: &'static str) -> Test {
    Test { package, file, name }
}

/// The threat model: each attacker, with its defence and the test that verifies it.
pub(crate) const THREATS: [Threat; 26] = [
    Threat {
        id: "T-01",
        attacker: "outsider: any bytes from any address",
        defence: "a cookie proves the address before anything else is checked",
        bug: "cookie_unchecked",
        test: test(
            "spinglass-sim",
            "knocking",
            "a_join_request_is_accepted_only_unmodified_and_from_the_address_of_its_cookie",
        ),
    },
    Threat {
        id: "T-02",
        attacker: "outsider: a flood at a tenth of the members",
        defence: "answers go to ports that only the members asked know",
        bug: "port_untold",
        test: test(
            "spinglass-sim",
            "flood",
            "a_datagram_flood_of_any_size_barely_delays_delivery_and_removes_no_member",
        ),
    },
    Threat {
        id: "T-03",
        attacker: "outsider: a flood of requests for the link key",
        defence: "cookies are few per round, and need no memory",
        bug: "cookies_unbounded",
        test: test(
            "spinglass-sim",
            "knocking",
            "join_attempts_from_many_addresses_get_a_bounded_number_of_cookies_per_round",
        ),
    },
    Threat {
        id: "T-04",
        attacker: "on the path: reading",
        defence: "no key and counter seal two datagrams",
        bug: "counter_reused",
        test: test(
            "spinglass-sim",
            "swarm",
            "multicast_invariants_hold_under_all_kinds_of_fault_at_once",
        ),
    },
    Threat {
        id: "T-05",
        attacker: "on the path: changed datagrams",
        defence: "the seal covers the header, too",
        bug: "header_unauthenticated",
        test: test(
            "spinglass-crypto",
            "",
            "tests::decryption_fails_if_the_key_counter_header_or_ciphertext_differs",
        ),
    },
    Threat {
        id: "T-06",
        attacker: "on the path: repeated datagrams",
        defence: "each counter of a boot is accepted once",
        bug: "replay_window",
        test: test(
            "spinglass-core",
            "",
            "wire::link::window::tests::a_busy_senders_replay_window_grows_to_full_size",
        ),
    },
    Threat {
        id: "T-07",
        attacker: "on the path: cutting a member off from a few",
        defence: "a member that others reach is not removed",
        bug: "one_accuser",
        test: test(
            "spinglass-sim",
            "detector",
            "blocked_links_between_a_few_agents_cause_no_removal",
        ),
    },
    Threat {
        id: "T-08",
        attacker: "holder of the link key: forged packets",
        defence: "each packet has its sender's signature",
        bug: "signature_unchecked",
        test: test(
            "spinglass-sim",
            "insiders",
            "hostile_certified_members_can_neither_forge_messages_nor_prevent_delivery",
        ),
    },
    Threat {
        id: "T-09",
        attacker: "member with a revoked certificate",
        defence: "its signatures count for nothing after the directive",
        bug: "revoked_heard",
        test: test(
            "spinglass-sim",
            "directives",
            "a_revoked_member_is_ignored_and_cannot_decrypt_after_the_next_key_rotation",
        ),
    },
    Threat {
        id: "T-10",
        attacker: "insider: passing packets on late or never",
        defence: "missing packets are requested from others",
        bug: "holes_unasked",
        test: test(
            "spinglass-sim",
            "insiders",
            "hostile_certified_members_can_neither_forge_messages_nor_prevent_delivery",
        ),
    },
    Threat {
        id: "T-11",
        attacker: "insider: forged rows of others",
        defence: "each row has its issuer's signature",
        bug: "row_signature_unchecked",
        test: test(
            "spinglass-sim",
            "insiders",
            "hostile_certified_members_can_neither_forge_messages_nor_prevent_delivery",
        ),
    },
    Threat {
        id: "T-12",
        attacker: "insider: two contradicting signatures",
        defence: "they prove it, and the member is ignored",
        bug: "proof_ignored",
        test: test(
            "spinglass-sim",
            "equivocation",
            "a_sender_that_signs_two_packets_with_one_sequence_number_is_quarantined",
        ),
    },
    Threat {
        id: "T-13",
        attacker: "insider: accusing all others of being dead",
        defence: "one accuser removes no member",
        bug: "one_accuser",
        test: test(
            "spinglass-core",
            "",
            "members::detector::rings::tests::a_single_failure_report_removes_no_member",
        ),
    },
    Threat {
        id: "T-14",
        attacker: "insider: rows of the far future",
        defence: "they are refused",
        bug: "row_from_future",
        test: test(
            "spinglass-sim",
            "table_swarm",
            "table_invariants_hold_under_all_kinds_of_fault_at_once",
        ),
    },
    Threat {
        id: "T-15",
        attacker: "insider: asking for everything",
        defence: "work is limited per asker and in all",
        bug: "questions_unbounded",
        test: test(
            "spinglass-sim",
            "query",
            "queries_that_overloaded_agents_refuse_at_first_still_complete_in_time",
        ),
    },
    Threat {
        id: "T-16",
        attacker: "representative: a false summary of its zone",
        defence: "every agent in the zone compares it with its own table",
        bug: "summary_unaudited",
        test: test(
            "spinglass-sim",
            "audit",
            "an_agent_that_publishes_a_false_zone_summary_is_reported_within_a_few_rounds",
        ),
    },
    Threat {
        id: "T-17",
        attacker: "author of a function that never ends",
        defence: "steps and memory are limited",
        bug: "steps_unbounded",
        test: test(
            "spinglass-summary",
            "hostile",
            "each_hostile_statement_gives_its_expected_error_or_stays_within_budget",
        ),
    },
    Threat {
        id: "T-18",
        attacker: "insider: installing a function without the right",
        defence: "every member checks the rules",
        bug: "install_unchecked",
        test: test(
            "spinglass-sim",
            "certified",
            "access_rules_are_enforced_by_the_sender_and_by_every_receiver",
        ),
    },
    Threat {
        id: "T-19",
        attacker: "insiders: accusing one member together",
        defence: "its observers follow from all names",
        bug: "any_accuser",
        test: test(
            "spinglass-core",
            "",
            "members::detector::rings::tests::a_single_failure_report_removes_no_member",
        ),
    },
    Threat {
        id: "T-20",
        attacker: "attacker with many names",
        defence: "each name needs a certificate",
        bug: "uncertified_heard",
        test: test(
            "spinglass-sim",
            "certified",
            "messages_and_rows_of_members_without_a_valid_certificate_are_rejected",
        ),
    },
    Threat {
        id: "T-21",
        attacker: "thief of a zone's certifier",
        defence: "it certifies only names in its zone",
        bug: "zone_unbound",
        test: test(
            "spinglass-cli",
            "certificates",
            "nonconforming_openssl_certificates_are_rejected_with_the_specific_reason",
        ),
    },
    Threat {
        id: "T-22",
        attacker: "another user of the machine",
        defence: "only the agent's user can open its socket",
        bug: "socket_open",
        test: test(
            "spinglass-cli",
            "",
            "socket::endpoint::tests::the_agent_socket_has_owner_only_permissions",
        ),
    },
    Threat {
        id: "T-23",
        attacker: "damaged or outdated disk",
        defence: "what is read is checked, and no member depends on it",
        bug: "memory_unchecked",
        test: test(
            "spinglass-node",
            "",
            "runtime::state_file::tests::the_peer_file_round_trips_and_any_corruption_is_detected",
        ),
    },
    Threat {
        id: "T-24",
        attacker: "clock that was set back",
        defence: "the number of the last incarnation is also on disk, and rises",
        bug: "life_by_clock",
        test: test(
            "spinglass-node",
            "",
            "runtime::incarnation::tests::incarnations_increase_even_if_the_clock_does_not",
        ),
    },
    Threat {
        id: "T-25",
        attacker: "hostile code in a dependency",
        defence: "packages come from the registry, and only reviewed ones run build scripts",
        bug: "supply_unchecked",
        test: test(
            "xtask",
            "",
            "supply::tests::git_sources_banned_crates_and_new_build_scripts_are_flagged",
        ),
    },
    Threat {
        id: "T-26",
        attacker: "operator who forgets the key",
        defence: "no member starts beyond loopback without a key",
        bug: "key_optional",
        test: test("spinglass", "members", "a_node_with_an_invalid_configuration_fails_to_start"),
    },
];

/// The result of a threat's test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The security test passes normally, and fails as it should when the defence is removed.
    Holds,
    /// The security test fails even with the defence in place.
    Fails,
    /// The security test still passes when the defence is removed, so it does not verify the
    /// defence.
    ProvesNothing,
}

impl fmt::Display for Outcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Holds => "pass",
            Self::Fails => "FAIL: the test fails",
            Self::ProvesNothing => "FAIL: the test passes without the defence",
        })
    }
}

/// Runs the security tests of the given threat ids, or of all threats, and prints a table of
/// results.
pub(crate) fn threats(words: &[&str]) -> Result<bool> {
    let (options, ids): (Vec<&str>, Vec<&str>) =
        words.iter().partition(|word| word.starts_with('-'));
    if let Some(unknown) = options.iter().find(|word| **word != "--list") {
        bail!("no option {unknown}: there is --list");
    }
    if let Some(unknown) = ids.iter().find(|id| THREATS.iter().all(|threat| threat.id != **id)) {
        bail!("no threat {unknown}: see cargo xtask threats --list");
    }
    let mut failed = 0;
    for threat in THREATS.iter().filter(|threat| ids.is_empty() || ids.contains(&threat.id)) {
        let Threat { id, attacker, defence, bug, test } = threat;
        println!("{id}  {attacker}");
        println!("      {defence}");
        println!("      {}::{} against {bug}", test.place(), test.name);
        if options.is_empty() {
            let outcome = threat.outcome()?;
            println!("      {outcome}");
            failed += u32::from(outcome != Outcome::Holds);
        }
    }
    if options.is_empty() && failed > 0 {
        println!("{failed} failed");
    }
    Ok(failed == 0)
}

impl Threat {
    /// Runs a threat's security test twice: with its defence in place, and with the defence patched
    /// out.
    pub(crate) fn outcome(&self) -> Result<Outcome> {
        if !self.test.passes(&Tree::working()?)? {
            return Ok(Outcome::Fails);
        }
        Ok(if self.is_caught()? { Outcome::Holds } else { Outcome::ProvesNothing })
    }

    /// Whether a threat's security test fails when its defence is patched out.
    pub(crate) fn is_caught(&self) -> Result<bool> {
        Ok(!self.test.passes(&Tree::with_bug(self.bug)?)?)
    }
}

impl Test {
    fn place(&self) -> String {
        let Self { package, file, .. } = self;
        if file.is_empty() { (*package).to_owned() } else { format!("{package} {file}") }
    }

    /// Whether exactly this test ran and passed. If it does not exist or does not build, this is an
    /// error, not a failed test.
    fn passes(&self, tree: &Tree) -> Result<bool> {
        let mut words = vec!["test", "--quiet", "--package", self.package];
        match (self.file, self.package) {
            ("", "xtask") => words.push("--bins"),
            ("", _) => words.push("--lib"),
            _ => words.extend(["--test", "all"]),
        }
        let build: Vec<&str> = words.iter().copied().chain(["--no-run"]).collect();
        let built = run_quietly(&mut tree.enter(Profile::Dev.cargo(&build)))?;
        if !built.success {
            bail!("the tests do not build:\n{}", built.stderr.join("\n"));
        }
        let name = match self.file {
            "" => self.name.to_owned(),
            file => format!("{file}::{}", self.name),
        };
        words.extend(["--", "--exact", &name]);
        let run = run_quietly(tree.enter(Profile::Dev.cargo(&words)).envs([FULL_SWEEP]))?;
        let is_there = run.stdout.iter().any(|line| line.trim() == "running 1 test");
        if !is_there {
            bail!("{} has no test {}", self.place(), self.name);
        }
        Ok(run.success)
    }

    /// The source file of the test.
    #[cfg(test)]
    fn source(&self) -> std::path::PathBuf {
        let folder = match self.package {
            "xtask" => root().join("xtask"),
            package => root().join("crates").join(package),
        };
        if !self.file.is_empty() {
            return folder.join("tests").join(format!("{}.rs", self.file));
        }
        let mut modules: Vec<&str> = self.name.split("::").collect();
        modules.truncate(modules.len().saturating_sub(2));
        let path = if modules.is_empty() { "lib".to_owned() } else { modules.join("/") };
        folder.join("src").join(path).with_extension("rs")
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::patches::Bug;

    #[test]
    fn every_threat_has_a_patch_that_removes_its_defence() {
        for threat in &THREATS {
            Bug::of(threat.bug).unwrap();
        }
    }

    #[test]
    fn every_threat_is_numbered_in_order_and_listed_in_security_md() {
        let ids: Vec<String> = (1..=THREATS.len()).map(|id| format!("T-{id:02}")).collect();
        assert!(THREATS.iter().map(|threat| threat.id).eq(ids.iter().map(String::as_str)));
        let text = fs::read_to_string(root().join("SECURITY.md")).unwrap();
        for Threat { id, attacker, defence, .. } in &THREATS {
            // The row may say more about the defence.
            let row = format!("| {id} | {attacker} | {defence}");
            assert!(text.contains(&row), "SECURITY.md lacks: {row}");
        }
    }

    #[test]
    fn the_test_of_every_threat_exists() {
        for threat in &THREATS {
            let source = threat.test.source();
            let function = threat.test.name.rsplit("::").next().unwrap_or_default();
            let text = fs::read_to_string(&source).unwrap_or_default();
            let found = text.contains(&format!("fn {function}("));
            assert!(found, "{} has no test {function}", source.display());
        }
    }
}
