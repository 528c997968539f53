//! An agent's settings from a file and the environment, beside its command line.
//!
//! Each option of `spinglass agent` is also a key of the file and a variable: `--rotate-every 12h`
//! is `rotate_every = "12h"` and `SPINGLASS_ROTATE_EVERY=12h`. The parser's table of options
//! defines them all: `--help` shows it, `--print-config` writes it, and the file's keys are checked
//! against it. The command line overrides the environment, which overrides the file.
//!
//! An agent with a settings file works in that file's directory. Paths in the file start there, and
//! those of the command line and the environment where the agent was started.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use anyhow::{Context as _, Result, bail};
use clap::builder::{BoolishValueParser, PathBufValueParser, TypedValueParser as _};
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use spinglass::Value;
use spinglass_crypto::read_text;
use toml::Value as Toml;
use toml::de::DeTable;

use crate::error::exit_with_usage;

/// The name of the `agent` subcommand and its alias.
pub(super) const NAMES: [&str; 2] = ["agent", "join"];
/// The name of the settings file's TOML table of initial attributes, the equivalent of `--set`.
const ATTRIBUTES: &str = "attributes";
/// The settings key for event handlers, which may also be written as `[[on]]` TOML tables.
const HANDLERS: &str = "on";
/// Command-line options that apply to a single invocation and have no key in the settings file.
const NO_KEYS: [&str; 7] =
    ["config", "print-config", "check-config", "set", "json", "help", "version"];
/// Minimum similarity of an unknown key and a known one for the latter to be suggested.
const LIKENESS_MIN: f64 = 0.7;
/// The maximum width of comments in the settings file that `--print-config` prints, in columns.
const COMMENT_COLUMNS: usize = 90;

/// The directory in which the process was started. A reload needs it after the agent has left it.
static STARTED_IN: LazyLock<PathBuf> =
    LazyLock::new(|| std::env::current_dir().unwrap_or_default());

/// An agent's settings after merging the command line, the environment and the settings file.
#[derive(Debug)]
pub(crate) struct Completed {
    /// The parsed values of all options, merged from the command line, the environment and the
    /// settings file.
    pub(crate) matches: ArgMatches,
    /// The initial row attributes from the settings file's `[attributes]` table.
    pub(crate) attributes: Vec<(String, Value)>,
}

/// Whether the unparsed `arguments` contain the name or alias of the `agent` subcommand.
pub(crate) fn is_named_in(arguments: &[OsString]) -> bool {
    place_in(arguments).is_some()
}

fn place_in(arguments: &[OsString]) -> Option<usize> {
    arguments.iter().position(|argument| NAMES.iter().any(|name| argument == name))
}

/// Attaches a `SPINGLASS_*` environment variable to each option of the `agent` subcommand that is
/// also a setting.
pub(crate) fn with_variables(command: Command) -> Command {
    command.mut_subcommand(NAMES[0], |agent| {
        agent.mut_args(|mut argument| match key_of(&argument) {
            // clap keeps the name for the lifetime of the process.
            Some(key) => {
                let name: &str = variable(&key).leak();
                if matches!(argument.get_action(), ArgAction::SetTrue) {
                    // Variables are also switched on by `1` or `yes`.
                    argument = argument.value_parser(BoolishValueParser::new());
                }
                argument.env(name).hide_env(true)
            }
            None => argument,
        })
    })
}

/// Parses an agent's command line, completed by its environment and by the settings file that it
/// names, if any. An error in the command line alone ends the process, as with any other command.
///
/// # Errors
/// The file can't be read, or a setting in it or in the environment is invalid. The error names the
/// line or the variable, and the likely correction.
pub(crate) fn complete(command: &Command, arguments: &[OsString]) -> Result<Completed> {
    // clap knows how options are written only after `build`.
    let mut built = command.clone();
    built.build();
    let settings = built.find_subcommand(NAMES[0]).context("there is a command agent")?;
    let command = &without_overridden_variables(command, settings, arguments);
    let looked = look_at(command, arguments);
    let given = looked.subcommand_matches(NAMES[0]);
    let file = given.and_then(|given| given.get_one::<PathBuf>("config"));
    let read = match (given, file) {
        (Some(given), Some(file)) => read(&STARTED_IN.join(file), settings, given)
            .with_context(|| file.display().to_string())?,
        _ => FromFile::default(),
    };
    let command = &if file.is_some() { with_absolute_paths(command) } else { command.clone() };
    let place = place_in(arguments).context("the command is named")?;
    let (before, after) = arguments.split_at(place + 1);
    let all = |but: Option<usize>| {
        let from_file = read.options.iter().enumerate().filter(move |(at, _)| Some(*at) != but);
        let from_file = from_file.flat_map(|(_, option)| &option.arguments);
        let all = before.iter().chain(from_file).chain(after).cloned();
        command.clone().try_get_matches_from(all)
    };
    let error = match all(None) {
        Ok(matches) => return Ok(Completed { matches, attributes: read.attributes }),
        Err(error) => error,
    };
    // Finds the setting that requires the missing ones: without it, nothing is missing.
    let is_missing = |error: &clap::Error| error.kind() == ErrorKind::MissingRequiredArgument;
    let mut places = 0..read.options.len();
    let needs = places.find(|at| !all(Some(*at)).is_err_and(|error| is_missing(&error)));
    let needs = needs.filter(|_| is_missing(&error)).and_then(|at| read.options.get(at));
    let (message, is_elsewhere) = explained(&error, settings, &read, given);
    match (file, needs) {
        (Some(file), Some(FileOption { key, line, .. })) => {
            let (_, missing) = message.split_once(": ").unwrap_or(("", &message));
            bail!("{}, line {line}: {key} needs more settings: {missing}", file.display())
        }
        (Some(file), None) => bail!("{}: {message}", file.display()),
        (None, _) if is_elsewhere => bail!(message),
        (None, _) => exit_with_usage(&error),
    }
}

/// The directory of a settings file; `None` if the settings come through a pipe.
pub(super) fn directory_of(file: &Path) -> Option<PathBuf> {
    Some(file.parent().filter(|_| file.is_file() && !file.starts_with("/dev"))?.into())
}

fn is_path(argument: &Arg) -> bool {
    argument.get_value_parser().type_id() == TypeId::of::<PathBuf>()
}

/// Makes the agent's relative paths start where it was started, even after it has left there.
fn with_absolute_paths(command: &Command) -> Command {
    let absolute = PathBufValueParser::new().map(|path| STARTED_IN.join(path));
    command.clone().mut_subcommand(NAMES[0], |agent| {
        agent.mut_args(|it| if is_path(&it) { it.value_parser(absolute.clone()) } else { it })
    })
}

/// Resolves a path of a settings file in `directory`.
///
/// # Errors
/// It exists only in the directory of the start. An agent that went on would begin with an empty
/// state, for example, beside the one that was meant.
fn resolve(path: &str, directory: &Path) -> Result<OsString> {
    let (resolved, at_start) = (directory.join(path), STARTED_IN.join(path));
    if !resolved.exists() && at_start.exists() {
        bail!(
            "{path:?} starts at this file's directory, but exists only as {}: \
             write an absolute path",
            at_start.display()
        );
    }
    Ok(resolved.into())
}

/// Parses the command line while ignoring errors, since the settings file may still supply required
/// options.
fn look_at(command: &Command, arguments: &[OsString]) -> ArgMatches {
    let looked = command.clone().ignore_errors(true).try_get_matches_from(arguments);
    looked.unwrap_or_else(|error| exit_with_usage(&error))
}

/// Makes `command` ignore environment variables that conflict with command-line options, such as
/// `SPINGLASS_STATE` when `--data-dir` is given.
fn without_overridden_variables(
    command: &Command,
    agent: &Command,
    arguments: &[OsString],
) -> Command {
    let looked = look_at(command, arguments);
    let Some(given) = looked.subcommand_matches(NAMES[0]) else { return command.clone() };
    let overrides = |one: &Arg, other: &Arg| match given.value_source(one.get_id().as_str()) {
        Some(ValueSource::CommandLine) => conflict(one, other, agent),
        // The container image sets `SPINGLASS_STATE`, and its users cannot unset that.
        Some(ValueSource::EnvVariable) => {
            let is_on = || given.try_get_one::<bool>("in_memory").is_ok_and(|it| it == Some(&true));
            let is_place = one.get_id() == "data_dir" || one.get_id() == "in_memory" && is_on();
            is_place && other.get_id() == "state"
        }
        _ => false,
    };
    let is_overridden = |other: &Arg| agent.get_arguments().any(|one| overrides(one, other));
    let overridden: Vec<&Arg> = agent.get_arguments().filter(|it| is_overridden(it)).collect();
    command.clone().mut_subcommand(NAMES[0], |agent| {
        agent.mut_args(|it| if overridden.contains(&&it) { it.env(None) } else { it })
    })
}

/// Rewrites a parser error to name each setting as the user wrote it: file key and line,
/// environment variable or option. Also returns whether any name was rewritten.
fn explained(
    error: &clap::Error,
    agent: &Command,
    read: &FromFile,
    given: Option<&ArgMatches>,
) -> (String, bool) {
    let text = error.to_string();
    let mut lines = text.lines().map(str::trim).take_while(|line| !line.is_empty());
    let first = lines.next().unwrap_or_default();
    // clap lists missing arguments one per line.
    let between = if error.kind() == ErrorKind::MissingRequiredArgument { ", " } else { " " };
    let mut message = format!("{first} {}", lines.collect::<Vec<_>>().join(between));
    message = message.trim_start_matches("error: ").trim_end().to_owned();
    let mut is_elsewhere = false;
    for argument in agent.get_arguments() {
        let (Some(key), name) = (key_of(argument), argument.to_string()) else { continue };
        let source = given.and_then(|given| given.value_source(argument.get_id().as_str()));
        let written = match (read.options.iter().find(|option| option.key == key), source) {
            (Some(option), _) => format!("{key} (line {})", option.line),
            (None, Some(ValueSource::EnvVariable)) => variable(&key),
            (None, Some(ValueSource::CommandLine)) => continue,
            // A missing setting is named like the others: by its key if the file has any.
            _ if read.options.is_empty() => continue,
            _ => key,
        };
        let renamed = message.replace(&format!("'{name}'"), &written).replace(&name, &written);
        is_elsewhere |= renamed != message;
        message = renamed;
    }
    (message, is_elsewhere)
}

/// Collects the raw value of each agent setting, whether it came from the command line, the
/// environment, the file or a default.
pub(crate) fn given(command: &Command, matches: &ArgMatches) -> GivenValues {
    let agent = command.find_subcommand(NAMES[0]).zip(matches.subcommand_matches(NAMES[0]));
    let Some((agent, matches)) = agent else { return GivenValues::default() };
    let given = |argument: &Arg| {
        let raw = matches.get_raw(argument.get_id().as_str())?;
        Some((key_of(argument)?, raw.map(ToOwned::to_owned).collect()))
    };
    GivenValues(agent.get_arguments().filter_map(given).collect())
}

/// The raw values of the agent's options by settings key, kept to detect changes on a reload.
#[derive(Debug, Clone, Default)]
pub(crate) struct GivenValues(BTreeMap<String, Vec<OsString>>);

impl GivenValues {
    /// Returns the keys of the settings whose values differ between `self` and `other`.
    pub(super) fn differences(&self, other: &Self) -> Vec<String> {
        let keys: BTreeSet<&String> = self.0.keys().chain(other.0.keys()).collect();
        keys.into_iter().filter(|key| self.0.get(*key) != other.0.get(*key)).cloned().collect()
    }
}

/// Generates the settings file for `--print-config`, with every key explained and commented out.
pub(crate) fn template(command: &Command) -> String {
    let mut text = String::from(
        "# Settings of a Spinglass agent: spinglass agent --config FILE\n\
         # Each is also an option (--rotate-every) and a variable (SPINGLASS_ROTATE_EVERY); the\n\
         # command line overrides the environment, which overrides this file.\n",
    );
    let agent = command.find_subcommand(NAMES[0]);
    for argument in agent.into_iter().flat_map(Command::get_arguments) {
        let Some(key) = key_of(argument) else { continue };
        let help = argument.get_help().map(ToString::to_string).unwrap_or_default();
        let _ = writeln!(text, "\n{}# {key} = {}", commented(&help), example(argument));
    }
    let _ = writeln!(
        text,
        "\n# Attributes of the agent's row to begin with. They come last: every line below\n\
         # this heading is an attribute, not a setting.\n[{ATTRIBUTES}]\n# role = \"db\""
    );
    text
}

/// The settings from a file, without those that another source overrides.
#[derive(Debug, Default)]
struct FromFile {
    options: Vec<FileOption>,
    attributes: Vec<(String, Value)>,
}

/// One entry of the settings file, with its line number and the equivalent command-line arguments.
#[derive(Debug)]
struct FileOption {
    key: String,
    line: usize,
    /// The command-line arguments that are equivalent to this settings file entry.
    arguments: Vec<OsString>,
}

fn read(file: &Path, agent: &Command, given: &ArgMatches) -> Result<FromFile> {
    let text = read_text(file).context("it can't be read")?;
    let table: toml::Table = text.parse()?;
    let mut read = FromFile::default();
    for (written, value) in &table {
        if written == ATTRIBUTES {
            read.attributes = attributes(value)?;
            // Only a warning: `region` or `name` may be meant as an attribute.
            let is_setting = |name: &str| {
                agent.get_arguments().any(|it| key_of(it) == Some(name.replace('-', "_")))
            };
            for (name, _) in read.attributes.iter().filter(|(name, _)| is_setting(name)) {
                let _ = writeln!(
                    std::io::stderr(),
                    "spinglass: {}: {name} is below [{ATTRIBUTES}], so it is an attribute: if you \
                     mean the setting, move it above that line",
                    file.display()
                );
            }
            continue;
        }
        let line = line(&text, written);
        // Also accepts the option's spelling, such as `rotate-every`.
        let key = &written.replace('-', "_");
        let of_key = |argument: &&Arg| key_of(argument).as_deref() == Some(key);
        let Some(argument) = agent.get_arguments().find(of_key) else {
            bail!("line {line}: there is no setting {written:?}{}", nearest(agent, key));
        };
        if is_given(argument, given) || is_excluded(argument, agent, given) {
            continue;
        }
        let arguments = options(argument, key, value, directory_of(file).as_deref())
            .with_context(|| format!("line {line}"))?;
        read.options.push(FileOption { key: key.clone(), line, arguments });
    }
    Ok(read)
}

/// Whether the command line or the environment sets an option.
fn is_given(argument: &Arg, given: &ArgMatches) -> bool {
    let source = given.value_source(argument.get_id().as_str());
    matches!(source, Some(ValueSource::CommandLine | ValueSource::EnvVariable))
}

/// Whether the command line or the environment sets an option that excludes this one, such as
/// `--no-http` if the file has `http`.
fn is_excluded(argument: &Arg, agent: &Command, given: &ArgMatches) -> bool {
    let mut others = agent.get_arguments().filter(|other| is_given(other, given));
    others.any(|other| conflict(argument, other, agent))
}

/// Whether either of two options excludes the other.
fn conflict(one: &Arg, other: &Arg, agent: &Command) -> bool {
    let excludes = |one: &Arg, other: &Arg| {
        agent.get_arg_conflicts_with(one).iter().any(|it| it.get_id() == other.get_id())
    };
    excludes(one, other) || excludes(other, one)
}

/// Returns the settings file key of a command-line option, such as `rotate_every` for
/// `--rotate-every`, if it has one.
fn key_of(argument: &Arg) -> Option<String> {
    let long = argument.get_long().filter(|long| !NO_KEYS.contains(long))?;
    Some(long.replace('-', "_"))
}

/// Returns the environment variable for a settings key, such as `SPINGLASS_ROTATE_EVERY` for
/// `rotate_every`.
fn variable(key: &str) -> String {
    format!("SPINGLASS_{}", key.to_uppercase())
}

fn is_list(argument: &Arg) -> bool {
    matches!(argument.get_action(), ArgAction::Append)
}

/// Converts a settings file entry into the equivalent command-line arguments.
fn options(
    argument: &Arg,
    key: &str,
    value: &Toml,
    directory: Option<&Path>,
) -> Result<Vec<OsString>> {
    let long = argument.get_long().unwrap_or_default();
    if matches!(argument.get_action(), ArgAction::SetTrue) {
        let Toml::Boolean(is_on) = value else { bail!("{key} is true or false") };
        return Ok(is_on.then(|| format!("--{long}").into()).into_iter().collect());
    }
    let values = match value {
        Toml::Array(values) if is_list(argument) => values.as_slice(),
        Toml::Array(_) => bail!("{key} takes one value, and no list"),
        one => std::slice::from_ref(one),
    };
    let given = values.iter().map(|value| {
        let text = match value {
            Toml::Table(table) if key == HANDLERS => handler(table)?,
            Toml::String(text) => text.clone(),
            Toml::Integer(number) => number.to_string(),
            Toml::Float(number) => number.to_string(),
            Toml::Boolean(truth) => truth.to_string(),
            Toml::Array(_) | Toml::Table(_) | Toml::Datetime(_) => {
                bail!("{key} takes a text, a number, or a list of these")
            }
        };
        let mut option = OsString::from(format!("--{long}="));
        match directory.filter(|_| is_path(argument) && !text.is_empty()) {
            Some(directory) => option.push(resolve(&text, directory)?),
            None => option.push(text),
        }
        Ok(option)
    });
    given.collect()
}

/// Converts an `[[on]]` TOML table into the `EVENT=COMMAND` syntax of `--on`.
fn handler(table: &toml::Table) -> Result<String> {
    if let Some(other) = table.keys().find(|name| !["event", "run", "once"].contains(&&***name)) {
        bail!("[[on]] has no setting {other:?}: there are event, run and once");
    }
    let events: Vec<&str> = match table.get("event") {
        Some(Toml::String(event)) => vec![event],
        Some(Toml::Array(events)) => events.iter().filter_map(Toml::as_str).collect(),
        _ => bail!("[[on]] needs an event, such as event = \"member-failed\""),
    };
    let run = table.get("run").and_then(Toml::as_str);
    let run = run.context("[[on]] needs a command: run = \"/usr/local/bin/page\"")?;
    let once = table.get("once").and_then(Toml::as_bool).unwrap_or_default();
    let once = if once { ",once" } else { "" };
    Ok(format!("{}{once}={run}", events.join(",")))
}

fn attributes(value: &Toml) -> Result<Vec<(String, Value)>> {
    let table = value.as_table().context("attributes are a table: [attributes]")?;
    let given = |(name, value): (&String, &Toml)| {
        let value = attribute(value).with_context(|| format!("the attribute {name}"))?;
        Ok((name.clone(), value))
    };
    table.iter().map(given).collect()
}

fn attribute(value: &Toml) -> Result<Value> {
    Ok(match value {
        Toml::String(text) => Value::text(text),
        Toml::Integer(number) => Value::Int(*number),
        Toml::Float(number) => Value::float(*number),
        Toml::Boolean(truth) => Value::Bool(*truth),
        Toml::Array(items) => Value::list(items.iter().map(attribute).collect::<Result<Vec<_>>>()?),
        Toml::Datetime(_) | Toml::Table(_) => {
            bail!("a value is true, false, a number, a text or a list of these")
        }
    })
}

/// The number of the line that holds a key.
fn line(text: &str, key: &str) -> usize {
    let table = DeTable::parse(text).ok();
    let mut keys = table.iter().flat_map(|table| table.get_ref().keys());
    let start = keys.find(|it| it.get_ref() == key).map_or(0, |it| it.span().start);
    1 + text.get(..start).unwrap_or_default().matches('\n').count()
}

/// Returns an error message suffix that suggests the known setting most similar to the unknown
/// `key`, or else `--print-config`.
fn nearest(agent: &Command, key: &str) -> String {
    let keys = agent.get_arguments().filter_map(key_of).chain([ATTRIBUTES.to_owned()]);
    let scored = keys.map(|known| (strsim::jaro_winkler(&known, key), known));
    let best = scored.max_by(|(a, _), (b, _)| a.total_cmp(b));
    match best {
        Some((likeness, known)) if likeness >= LIKENESS_MIN => {
            format!("; do you mean {known:?}?")
        }
        _ => String::from("; `spinglass agent --print-config` shows all"),
    }
}

/// An example of an option's value.
fn example(argument: &Arg) -> String {
    if matches!(argument.get_action(), ArgAction::SetTrue) {
        return String::from("false");
    }
    let names = argument.get_value_names().unwrap_or_default();
    let name = names.first().map_or("VALUE", |name| name.as_str());
    let default = argument.get_default_values().first().and_then(|value| value.to_str());
    let shown = default.filter(|default| !default.is_empty()).unwrap_or(name);
    let allowed: Vec<String> = argument
        .get_possible_values()
        .iter()
        .filter(|value| !value.is_hide_set())
        .map(|value| value.get_name().to_owned())
        .collect();
    let allowed =
        if allowed.is_empty() { String::new() } else { format!("    # {}", allowed.join(", ")) };
    if is_list(argument) { format!("[{shown:?}]{allowed}") } else { format!("{shown:?}{allowed}") }
}

/// Formats a text as lines of comment.
fn commented(text: &str) -> String {
    let mut lines = vec![String::from("#")];
    for word in text.split_whitespace() {
        let last = lines.last_mut().expect("`lines` starts non-empty");
        if last.len() + 1 + word.len() > COMMENT_COLUMNS {
            lines.push(format!("# {word}"));
        } else {
            last.push(' ');
            last.push_str(word);
        }
    }
    lines.iter().map(|line| format!("{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses agent settings from a temporary file with the content `file`, plus the command-line
    /// arguments in `words`.
    fn given_by(name: &str, file: &[u8], words: &str) -> Result<GivenValues> {
        let path = spinglass_testbed::scratch(name);
        std::fs::write(&path, file)?;
        let line = format!("spinglass agent --config {} {words}", path.display());
        let arguments: Vec<OsString> = line.split_whitespace().map(Into::into).collect();
        let command = with_variables(crate::command_line());
        let completed = complete(&command, &arguments);
        std::fs::remove_file(path)?;
        Ok(given(&command, &completed?.matches))
    }

    fn wrong(name: &str, file: &[u8], words: &str) -> String {
        format!("{:#}", given_by(name, file, words).expect_err("it is wrong"))
    }

    #[test]
    fn settings_errors_name_the_key_and_line() {
        let lonely = wrong("lonely", b"\nname = \"a\"\nrotate_every = \"1d\"\n", "");
        assert!(lonely.contains("line 3: rotate_every needs"), "{lonely}");
        assert!(lonely.contains("certificate") && !lonely.contains("--"), "{lonely}");
        let invalid = wrong("invalid", b"# ours\nrotate_every = \"often\"\n", "");
        assert!(invalid.contains("rotate_every (line 2)") && invalid.contains("30d"), "{invalid}");
        let unknown = wrong("unknown", b"rotate_evry = 1\n", "");
        assert!(unknown.contains("line 1") && unknown.contains("\"rotate_every\""), "{unknown}");
    }

    #[test]
    fn settings_from_the_file_and_the_command_line_are_merged() {
        let file = b"certificate = \"me.crt\"\nidentity = \"me.key\"\ntrust = [\"root.crt\"]\n";
        let given = given_by("half", file, "--rotate-every 1d").unwrap();
        assert!(given.0.contains_key("rotate_every") && given.0.contains_key("trust"));
    }

    #[test]
    fn settings_files_accept_a_bom_crlf_and_utf16() {
        let text = "name = \"a\"\r\nrotate-every\t= \"1d\"\r\ntrust = \"r\"\r\n\
                    certificate = \"c\"\r\nidentity = \"i\"\r\n";
        let marked = [b"\xef\xbb\xbf", text.as_bytes()].concat();
        let plain = given_by("plain", text.replace('\r', "").as_bytes(), "").unwrap();
        let marked = given_by("marked", &marked, "").unwrap();
        assert!(plain.0.contains_key("rotate_every"));
        let differences = plain.differences(&marked);
        assert_eq!(differences, ["config"; 0]);
        let wide: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let wide = given_by("wide", &[&b"\xff\xfe"[..], &wide].concat(), "").unwrap();
        assert_eq!(plain.differences(&wide), ["config"; 0]);
    }
}
