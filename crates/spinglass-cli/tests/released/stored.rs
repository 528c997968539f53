//! Files that the release's program stored.

use std::fs;

use serde_json::Value as Json;
use spinglass_testbed::wait_for;

use super::running::HttpAgent;
use super::{Folder, for_releases_since, lines, said, spinglass};

/// The secret fixture files written by an earlier release: keys, a token, SQL users and agent
/// state.
const PRIVATE: [&str; 9] = [
    "group.key",
    "relay.key",
    "n1.key",
    "n2.key",
    "n3.key",
    "n4.key",
    "token",
    "users.toml",
    "state",
];
const PUBLIC: [&str; 8] =
    ["n1.crt", "n2.crt", "n3.crt", "n4.crt", "n5.crt", "policy.toml", "n1.pub", "state.peers"];

/// Creates a temporary directory with copies of the keys, certificates and state files that an
/// earlier release wrote.
fn folder(name: &str) -> Folder {
    let folder = Folder::new(name);
    for file in PRIVATE.iter().chain(&PUBLIC) {
        folder.copy(&format!("stored/{file}"));
    }
    for authority in ["ca", "usa"] {
        fs::create_dir(folder.0.join(authority)).expect("mkdir succeeds");
        for file in ["ca.crt", "ca.key"] {
            let copied = folder.copy(&format!("stored/{authority}/{file}"));
            fs::rename(copied, folder.0.join(authority).join(file)).expect("the file is renamed");
        }
    }
    folder.copy("stored/usa/revoked.crl");
    folder
}

fn json(folder: &Folder, words: &str) -> Json {
    serde_json::from_str(&folder.run(&format!("{words} --json"))).expect("valid JSON")
}

/// Checks that an earlier release's certificates and revocation list still apply, and that its CAs
/// can issue new certificates.
#[test]
fn certificates_and_cas_created_by_an_earlier_release_remain_usable() {
    let folder = folder("authorities");
    for (member, name) in [("n1", "usa/n1"), ("n3", "eu/n3"), ("n4", "usa/n4")] {
        let verify = format!("ca verify {member}.crt --root ca/ca.crt --revoked revoked.crl");
        assert_eq!(json(&folder, &verify)["name"], format!("spiffe://example.org/{name}"));
    }
    let revoked = "ca verify n5.crt --root ca/ca.crt --revoked revoked.crl";
    let output = spinglass().args(revoked.split(' ')).current_dir(&folder.0).output();
    let output = output.expect("spinglass runs");
    assert_eq!(output.status.code(), Some(1), "{}", said(&output));
    folder.run("ca issue /usa/new --ca usa --public-key n1.pub --out new");
    folder.run("ca verify new.crt --root ca/ca.crt");
    folder.run("ca certify-zone /asia --ca ca --dir asia");
    assert_eq!(json(&folder, "policy show --policy policy.toml").as_array().map(Vec::len), Some(2));
}

/// Checks that `ca revoke` finds earlier certificates in an `issued.txt` that it has added to.
#[test]
fn revoking_a_renewal_also_revokes_the_certificates_that_an_earlier_release_issued() {
    for_releases_since("49de5fac", revoke_renewal);
}

fn revoke_renewal(release: &str) {
    let folder = Folder::new(&format!("{release}-issued"));
    for file in
        ["ca.crt", "ca.key", "issued.txt", "first.key", "first.crt", "renewed.crt", "other.crt"]
    {
        folder.copy(&format!("{release}/stored/authority/{file}"));
    }
    folder.run("ca issue /usa/n1 --ca . --out today --identity first.key");
    folder.run("ca revoke today.crt --ca .");
    for (name, code) in [("first", 1), ("renewed", 1), ("today", 1), ("other", 0)] {
        let verify = format!("ca verify {name}.crt --root ca.crt");
        folder.run(&verify);
        let mut command = spinglass();
        command.args(verify.split(' ')).args(["--revoked", "revoked.crl"]).current_dir(&folder.0);
        let output = command.output().expect("spinglass runs");
        assert_eq!(output.status.code(), Some(code), "{name}: {}", said(&output));
    }
}

/// Checks that an agent restarts, with a new incarnation number, from the identity, state and
/// certificate files of an earlier release.
#[test]
fn an_agent_restarts_from_the_identity_and_state_files_of_an_earlier_release() {
    let folder = folder("agent");
    let path = |name: &str| folder.0.join(name).display().to_string();
    let incarnation = || -> u64 {
        let text = fs::read_to_string(folder.0.join("state")).expect("the file is read");
        text.trim_end()
            .rsplit('=')
            .next()
            .and_then(|it| it.parse().ok())
            .expect("a numeric incarnation")
    };
    let before = incarnation();
    let files = [
        ("--identity", "n2.key"),
        ("--group-key", "group.key"),
        ("--state", "state"),
        ("--certificate", "n2.crt"),
        ("--trust", "ca/ca.crt"),
        ("--revoked", "revoked.crl"),
        ("--policy", "policy.toml"),
        ("--http-token", "token"),
        ("--sql-users", "users.toml"),
    ];
    let files: Vec<String> =
        files.iter().flat_map(|(option, file)| [(*option).to_owned(), path(file)]).collect();
    let mut options: Vec<&str> = files.iter().map(String::as_str).collect();
    options.extend(["--region", "/usa", "--seeds", "127.0.0.1:9"]);
    let agent = HttpAgent::start(&folder, "n2", &options);
    assert_eq!(agent.started["id"], super::read("stored/n2.id").trim_end());
    assert!(incarnation() > before, "{} is not a new incarnation after {before}", incarnation());
    wait_for("the row has the certificate's region", || {
        agent.json("/v1/agent")["region"] == "/usa"
    });
}

/// Guards against truncated fixtures: the recorded lists of commands, HTTP fields, metrics and SQL
/// columns must have a minimum length.
#[test]
fn the_backward_compatibility_fixture_lists_are_not_truncated() {
    assert!(lines("commands.txt").len() > 100 && lines("http.txt").len() > 100);
    assert!(lines("metrics.txt").len() > 60 && lines("sql.txt").len() > 20);
}
