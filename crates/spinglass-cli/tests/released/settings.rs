//! Settings, in a file and in the environment.

use std::fs;

use super::{Folder, read_all, said, spinglass};

/// Some groups have a network address and no key, with which no agent has ever started.
const CHECK: [&str; 4] = ["agent", "--check-config", "--group-key", "group.key"];

/// Returns the settings of earlier releases as TOML snippets, each a set of mutually compatible
/// settings.
fn groups() -> Vec<String> {
    read_all("settings.toml").split("\n\n").map(str::to_owned).collect()
}

/// Checks that the current agent accepts every setting of earlier releases in a settings file.
#[test]
fn all_settings_of_earlier_releases_are_accepted_in_a_settings_file() {
    let folder = Folder::new("settings");
    let file = folder.0.join("agent.toml");
    for group in groups().into_iter().chain([read_all("handlers.toml")]) {
        fs::write(&file, &group).expect("the file is written");
        let mut command = spinglass();
        let output = command.args(CHECK).arg("--config").arg(&file).output();
        let output = output.expect("spinglass runs");
        assert!(output.status.success(), "{group}\n{}", said(&output));
    }
}

/// Checks that every setting of earlier releases, except `attributes`, is accepted as a
/// `SPINGLASS_*` environment variable.
#[test]
fn all_settings_of_earlier_releases_are_accepted_as_environment_variables() {
    for group in groups() {
        let table: toml::Table = group.parse().expect("valid TOML");
        let mut command = spinglass();
        command.args(CHECK);
        for (name, value) in table.iter().filter(|(name, _)| *name != "attributes") {
            let value = match value {
                toml::Value::String(text) => text.clone(),
                toml::Value::Array(items) => {
                    items[0].as_str().expect("lists of the release have texts").to_owned()
                }
                toml::Value::Boolean(truth) => truth.to_string(),
                toml::Value::Integer(number) => number.to_string(),
                other => panic!("{name}: {other:?}"),
            };
            command.env(format!("SPINGLASS_{}", name.to_uppercase()), value);
        }
        let output = command.output().expect("spinglass runs");
        assert!(output.status.success(), "{group}\n{}", said(&output));
    }
}

#[test]
fn the_guard_settings_file_of_an_earlier_release_is_still_valid() {
    let folder = Folder::new("guard");
    folder.copy("be049dba/guard.toml");
    let checked = folder.run("guard --config guard.toml --check-config");
    assert!(checked.contains("are valid"), "{checked}");
}
