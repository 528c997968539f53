//! The layout of `--help`.

use clap::Command;

/// The commands in the order of `spinglass --help`, under their headings.
const GROUPS: [(&str, &[&str]); 9] = [
    ("Getting started", &["demo"]),
    ("Agent", &["agent", "status", "members", "doctor", "leave"]),
    (
        "Messaging",
        &["send", "recv", "journal", "lag", "request", "serve", "queues", "item", "on", "ordered"],
    ),
    ("Fleet table", &["table", "top", "query", "summary"]),
    ("Store and services", &["kv", "lock", "service"]),
    ("Security", &["keygen", "ca", "policy", "keys", "respond", "guard"]),
    ("Networks", &["relay", "adhoc"]),
    ("Experiments", &["plan", "bench", "lab", "replay"]),
    ("Other", &["version", "completions", "man"]),
];

/// The headings under which options are listed.
pub(crate) mod heading {
    pub(crate) const MESSAGES: &str = "Messages";
    pub(crate) const DELIVERY: &str = "Delivery";
    pub(crate) const SELECTION: &str = "Selection";
    pub(crate) const MEMBERSHIP: &str = "Membership";
    pub(crate) const STORAGE: &str = "Storage";
    pub(crate) const SECURITY: &str = "Security";
    pub(crate) const RELAY: &str = "Relay";
    pub(crate) const TUNING: &str = "Tuning";
    pub(crate) const OBSERVABILITY: &str = "Logs, metrics and traces";
    pub(crate) const ATTRIBUTES: &str = "Attributes";
    pub(crate) const HTTP: &str = "HTTP API";
    pub(crate) const SQL: &str = "SQL";
    pub(crate) const MQTT: &str = "MQTT";
    pub(crate) const SERVICES: &str = "Services and event handlers";
    pub(crate) const DNS: &str = "DNS";
}

/// Sets a help template that lists the subcommands under topic headings, since clap supports only
/// one heading for all of them.
pub(crate) fn with_groups(program: Command) -> Command {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut template = String::from("{about}\n\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let names = command.get_name_and_visible_aliases().join(", ");
            let about = command.get_about().unwrap_or_default();
            template += &format!("  {literal}{names:12}{literal:#} {about}\n");
        }
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_visible_command_is_listed_under_exactly_one_help_heading() {
        let program = crate::command_line();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut commands: Vec<_> = visible.map(Command::get_name).collect();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    #[test]
    fn every_command_and_option_has_help() {
        let mut commands = vec![crate::command_line()];
        while let Some(command) = commands.pop() {
            assert!(command.get_about().is_some(), "{command}");
            for argument in command.get_arguments() {
                assert!(argument.get_help().is_some(), "{command}: {}", argument.get_id());
            }
            commands.extend(command.get_subcommands().cloned());
        }
    }
}
