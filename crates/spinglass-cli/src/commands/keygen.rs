//! `spinglass keygen`: a group's key, which all its members share, and a member's own identity key.

use std::io::{BufRead as _, Read as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::{ArgGroup, Args};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use serde::Serialize;
use spinglass_crypto::{GroupKeys, SigningKey};
use spinglass_doors::mqtt;

use super::ca;
use crate::output::{Format, Verdict};

/// The longest password that MQTT can carry.
const PASSWORD_BYTES_MAX: u64 = 65_535;

/// Command-line options of `spinglass keygen`, which generates keys and password hashes.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("derived").args(["public", "relay"]).multiple(true)))]
#[command(group(ArgGroup::new("source").args(["identity", "of"]).multiple(true)))]
#[command(after_help = "\
Examples:
  spinglass keygen --group group.key          once; copy it to every member over a secure channel
  spinglass keygen --identity me.key          on each member, where it stays
  spinglass keygen --identity me.key --public me.pub    me.pub goes to the authority
  spinglass keygen --public me.pub --of state.key       the same for an identity that exists
  spinglass keygen --group g.key --identity a.key --force
  spinglass keygen --relay relay.key --of group.key    what a relay needs, and no more
  spinglass keygen --sql-password alice >> users.toml  for `spinglass agent --sql-users users.toml`
  spinglass keygen --mqtt-password lamp >> mqtt.toml   for `spinglass agent --mqtt-users mqtt.toml`

  spinglass keygen --group group.key --next       a new key while traffic flows: copy the file to
  spinglass keygen --group group.key --drop-old   every member and restart it, after each of the two

The files can be read by their owner alone, and are refused if others can read them. Whoever holds
the group key can take part in the group; the identity key signs what its member publishes.")]
pub(crate) struct Keygen {
    /// Write a new group key to this file
    #[arg(long, value_name = "FILE")]
    #[arg(required_unless_present_any = ["identity", "derived", "sql_password", "mqtt_password"])]
    group: Option<PathBuf>,
    /// Add the next key to the group key file, beside the one in use
    #[arg(long, requires = "group",
          conflicts_with_all = ["force", "drop_old", "identity", "relay"])]
    next: bool,
    /// Remove the old key from the group key file, once every member has both
    #[arg(long, requires = "group", conflicts_with_all = ["force", "identity", "relay"])]
    drop_old: bool,
    /// Write a new identity key to this file
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    /// Write the identity key's public key to this file, in PEM, for `spinglass ca issue`
    #[arg(long, value_name = "FILE", requires = "source")]
    public: Option<PathBuf>,
    /// Write the relay key that is derived from a group's key: by it `spinglass relay` recognises
    /// the group's members, but can't read their messages
    #[arg(long, value_name = "FILE", requires = "of")]
    relay: Option<PathBuf>,
    /// The existing key file: the group key for --relay, or else the identity key for --public
    #[arg(long, value_name = "FILE", requires = "derived", conflicts_with = "group")]
    of: Option<PathBuf>,
    /// Read a password, and print the user's entry for the file of `agent --sql-users`
    #[arg(long, value_name = "USER", exclusive = true)]
    sql_password: Option<String>,
    /// Read a password, and print the user's entry for the file of `agent --mqtt-users`
    #[arg(long, value_name = "USER", exclusive = true)]
    mqtt_password: Option<String>,
    /// Overwrite existing files; their keys are lost
    #[arg(long)]
    force: bool,
}

/// The output of `keygen`: the paths of the new key files and the member id, but never key
/// material.
#[derive(Debug, Serialize)]
struct Created {
    group: Option<PathBuf>,
    identity: Option<PathBuf>,
    relay: Option<PathBuf>,
    member: Option<String>,
}

/// The key generations (epochs) that a group key file holds after `keygen --next` or `--drop-old`.
#[derive(Debug, Serialize)]
struct Changed {
    group: PathBuf,
    epochs: Vec<u8>,
}

/// Performs one step of rotating a group key file: adds the next key or, if `is_begun`, removes the
/// old one.
fn change(path: &Path, is_begun: bool, format: Format) -> Result<Verdict> {
    let epochs =
        if is_begun { vec![GroupKeys::drop_old(path)?] } else { GroupKeys::add_next(path)? };
    let epochs = epochs.into_iter().map(|epoch| epoch.0).collect();
    let changed = Changed { group: path.to_owned(), epochs };
    format.print(&changed, |Changed { group, epochs }| {
        let epochs: Vec<String> = epochs.iter().map(ToString::to_string).collect();
        let (held, then) = if is_begun {
            ("the new key alone, of epoch", "Then the old key is of no use any more.")
        } else {
            ("the keys of epochs", "When all have been, run this with --drop-old.")
        };
        let (group, epochs) = (group.display(), epochs.join(" and "));
        format!(
            "{group} has {held} {epochs}.\nCopy it to every member, and restart their agents one \
             by one. {then}\n"
        )
    })?;
    Ok(Verdict::Good)
}

/// Runs `spinglass keygen`: creates group, identity or relay keys, rotates a group key file, or
/// hashes a user's password.
///
/// # Errors
/// A file exists and `--force` was not given, or can't be written.
pub(crate) fn run(options: &Keygen, format: Format) -> Result<Verdict> {
    if let Some(user) = &options.sql_password {
        return sql_password(user, format);
    }
    if let Some(user) = &options.mqtt_password {
        return mqtt_password(user, format);
    }
    if let (Some(path), true) = (&options.group, options.next || options.drop_old) {
        return change(path, options.drop_old, format);
    }
    if options.public.is_some() {
        let has_existing = options.of.is_some() && options.relay.is_none();
        ensure!(
            options.identity.is_some() != has_existing,
            "--public needs one identity key: a new one by --identity, or an existing one by --of"
        );
    }
    let paths = [&options.group, &options.identity, &options.public, &options.relay];
    let paths: Vec<&Path> = paths.into_iter().filter_map(Option::as_deref).collect();
    ca::check_distinct(paths.iter().copied().chain(options.of.as_deref()))?;
    ca::check_new(&paths, options.force)?;
    if let Some(path) = &options.group {
        GroupKeys::generate().store(path, options.force)?;
    }
    if let (Some(path), Some(of)) = (&options.relay, &options.of) {
        GroupKeys::load(of)?.relay_keys().store(path, options.force)?;
    }
    let key = match (&options.identity, &options.public, &options.of) {
        (Some(path), ..) => {
            let key = SigningKey::generate();
            key.store(path, options.force)?;
            Some(key)
        }
        (None, Some(_), Some(of)) => Some(SigningKey::load(of)?),
        _ => None,
    };
    if let (Some(path), Some(key)) = (&options.public, &key) {
        ca::write(path, &key.public_pem(), options.force)?;
    }
    let made = Created {
        group: options.group.clone(),
        identity: options.identity.clone(),
        relay: options.relay.clone(),
        member: key.map(|key| key.member_id().to_string()),
    };
    format.print(&made, |made| {
        let mut text = String::new();
        if let Some(path) = &made.group {
            text += &format!(
                "group key:    {} (keep it secret; give it to every member)\n",
                path.display()
            );
        }
        if let (Some(path), Some(member)) = (&made.identity, &made.member) {
            text += &format!("identity key: {} (member {member})\n", path.display());
        }
        if let (Some(path), Some(member)) = (&options.public, &made.member) {
            text += &format!("public key:   {} (member {member})\n", path.display());
        }
        if let Some(path) = &made.relay {
            let path = path.display();
            text += &format!("relay key:    {path} (give it to whoever runs relays)\n");
        }
        text
    })?;
    Ok(Verdict::Good)
}

/// A user name and password hash, for the file of SQL or MQTT users.
#[derive(Debug, Serialize)]
struct UserEntry {
    user: String,
    password: String,
}

/// Reads a password from the first line of standard input, without terminal echo, and prints the
/// user's entry for the `--sql-users` file.
fn sql_password(user: &str, format: Format) -> Result<Verdict> {
    ensure!(is_bare_key(user), "a user's name has letters, digits, - and _ only");
    let password = read_hidden_line(&format!("password of {user}: "))?;
    ensure!(!password.is_empty(), "the password is empty");
    let password = spinglass_doors::sql::verifier(&password)?;
    let made = UserEntry { user: user.into(), password };
    format.print(&made, |UserEntry { user, password }| {
        format!("[users.{user}]\npassword = {password:?}\n# changes = true    # not only reads\n")
    })?;
    Ok(Verdict::Good)
}

/// Like [`sql_password`], but prints an entry for the `--mqtt-users` file. The entry allows no
/// topics until it is edited.
fn mqtt_password(user: &str, format: Format) -> Result<Verdict> {
    let is_valid = mqtt::Users::is_valid_name(user);
    ensure!(is_valid, "a user's name has 1 to 255 bytes and no control characters");
    let password = read_hidden_line(&format!("password of {user}: "))?;
    ensure!(!password.is_empty(), "the password is empty");
    let entry = UserEntry { user: user.into(), password: mqtt::hash_password(&password)? };
    // A JSON string is also a quoted key of TOML.
    let key = if is_bare_key(user) { user.into() } else { serde_json::to_string(user)? };
    format.print(&entry, |UserEntry { password, .. }| {
        format!(
            "[users.{key}]\npassword = {password:?}\n\
             # The user may use only the topics listed here. %u is its name, %c its client id.\n\
             # publish = [\"devices/%u/#\"]\n# subscribe = [\"#\"]\n"
        )
    })?;
    Ok(Verdict::Good)
}

/// Whether a name needs no quotes in TOML.
fn is_bare_key(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"_-".contains(&it))
}

/// Reads a line of standard input. A terminal shows the prompt, but not the line.
fn read_hidden_line(prompt: &str) -> Result<String> {
    let input = std::io::stdin();
    let before = tcgetattr(&input).ok();
    if let Some(before) = &before {
        eprint!("{prompt}");
        let mut unseen = before.clone();
        unseen.local_modes.remove(LocalModes::ECHO);
        tcsetattr(&input, OptionalActions::Flush, &unseen)?;
    }
    let mut line = String::new();
    let read = input.lock().take(PASSWORD_BYTES_MAX + 1).read_line(&mut line);
    if let Some(before) = &before {
        tcsetattr(&input, OptionalActions::Flush, before)?;
        eprintln!();
    }
    let bytes = read.context("no password was given")? as u64;
    ensure!(bytes <= PASSWORD_BYTES_MAX, "a password has at most {PASSWORD_BYTES_MAX} bytes");
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}
