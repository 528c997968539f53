//! The names of members, for messages to people.
//!
//! A message is most often about a member that has failed, whose table row is gone. So a node
//! remembers the names that it has seen, also [across a restart](file). Code that builds a message
//! writes the member's id; alarms and front ends then [substitute](MemberNames::substitute) it.

mod file;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use spinglass_core::table::{Kind, Row, Value};
use spinglass_core::{MemberId, Node as CoreNode};

pub(crate) use self::file::NamesFile;

/// The maximum number of remembered names. The least recently used are evicted.
const NAMES_MAX: usize = 4_096;
const NAME_BYTES_MAX: usize = 255;
const ID_DIGITS: usize = 32;

/// Where a name comes from. A name is not replaced by one from a less trusted source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// Another member has passed it on, or it was saved before a restart.
    Indirect,
    /// The member has announced it, or its row was fetched from another region.
    Remote,
    /// The member's row in this region's table, which is kept up to date.
    Table,
}

#[derive(Debug)]
struct Entry {
    name: String,
    source: Source,
    used: u64,
}

#[derive(Debug, Default)]
struct Entries {
    by_id: BTreeMap<MemberId, Entry>,
    /// The logical clock for [`Entry::used`].
    uses: u64,
    /// The number of times that a name was added or changed.
    revision: u64,
    /// The table's revision when its rows were last read.
    table_revision: Option<u64>,
}

/// The last known name of each member that a node has met.
#[derive(Debug, Default)]
pub struct MemberNames(Mutex<Entries>);

impl MemberNames {
    /// Returns the member's last known name. It has no control characters.
    #[must_use]
    pub fn get(&self, member: MemberId) -> Option<String> {
        let Entries { by_id, uses, .. } = &mut *self.lock();
        let entry = by_id.get_mut(&member)?;
        *uses += 1;
        entry.used = *uses;
        Some(entry.name.clone())
    }

    /// Like [`get`](Self::get), for an id in hexadecimal.
    #[must_use]
    pub fn get_by_hex(&self, id: &str) -> Option<String> {
        self.get(parse_id(id)?)
    }

    /// Returns all names, the least recently used first.
    #[must_use]
    pub fn all(&self) -> Vec<(MemberId, String)> {
        let entries = self.lock();
        let mut all: Vec<_> = entries.by_id.iter().collect();
        all.sort_by_key(|(_, entry)| entry.used);
        all.into_iter().map(|(id, entry)| (*id, entry.name.clone())).collect()
    }

    /// Replaces each member id in `message` by the member's name, if that is known. An id in
    /// quotes, in a path or in a topic is left alone, since it is part of another name there.
    #[must_use]
    pub fn substitute(&self, message: &str) -> String {
        let substitute = |word: &str| {
            let id = word.trim_start_matches('(').trim_end_matches([' ', ',', '.', ':', ';', ')']);
            self.get_by_hex(id).map_or_else(|| word.into(), |name| word.replacen(id, &name, 1))
        };
        message.split_inclusive(' ').map(substitute).collect()
    }

    /// Remembers the name of a member of another region, by its id in hexadecimal.
    pub fn learn_remote(&self, id: &str, name: &str) {
        if let Some(member) = parse_id(id) {
            self.learn(member, name, Source::Remote);
        }
    }

    pub fn learn(&self, member: MemberId, name: &str, source: Source) {
        let name = printable(name);
        if !(1..=NAME_BYTES_MAX).contains(&name.len()) {
            return;
        }
        let Entries { by_id, uses, revision, .. } = &mut *self.lock();
        *uses += 1;
        let entry = by_id.entry(member).or_insert(Entry { name: String::new(), source, used: 0 });
        entry.used = *uses;
        if source >= entry.source {
            *revision += u64::from(entry.name != name);
            (entry.name, entry.source) = (name, source);
        }
        if by_id.len() > NAMES_MAX {
            let oldest = by_id.iter().min_by_key(|(_, entry)| entry.used).map(|(id, _)| *id);
            oldest.and_then(|id| by_id.remove(&id));
        }
    }

    /// Learns the names of this node and of the other members of its region.
    pub(crate) fn read_table(&self, node: &CoreNode) {
        let (own, table) = (node.id(), node.table());
        // The node's own row enters the table only in the next round.
        self.learn(own, display_name(own, &table.own_next()), Source::Table);
        if self.lock().table_revision.replace(table.revision()) == Some(table.revision()) {
            return;
        }
        let agents = table.held().filter(|row| row.kind() == Kind::Agent && !row.is_removed());
        for row in agents.filter(|row| row.member() != own) {
            self.learn(row.member(), display_name(row.member(), row.attributes()), Source::Table);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns a member's name for display, or its hostname if the name is just a prefix of its id.
pub fn display_name(id: MemberId, row: &Row) -> &str {
    let text = |key| row.get(key).and_then(Value::as_text).filter(|it| it.len() <= u8::MAX.into());
    let name = text("id").unwrap_or_default();
    text("hostname").filter(|_| id.to_string().get(..8) == Some(name)).unwrap_or(name)
}

fn parse_id(text: &str) -> Option<MemberId> {
    let is_id = text.len() == ID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let number = is_id.then(|| u128::from_str_radix(text, 16))?.ok()?;
    Some(MemberId(number.to_be_bytes()))
}

/// Escapes all that could move a cursor or start a line: members choose their own names.
fn printable(name: &str) -> String {
    let mut text = String::with_capacity(name.len());
    for letter in name.chars() {
        if letter.is_alphanumeric() || matches!(letter, ' '..='~') {
            text.push(letter);
        } else {
            text.extend(letter.escape_default());
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn id(number: usize) -> MemberId {
        MemberId((number as u128).to_be_bytes())
    }

    #[test]
    fn known_ids_in_a_message_are_replaced_unless_they_are_part_of_another_name() {
        let (names, known, unknown) = (MemberNames::default(), id(1), id(2));
        names.learn(known, "db1", Source::Table);
        let message = format!("{known}: ask {unknown}, or ({known}), or {known}.");
        assert_eq!(names.substitute(&message), format!("db1: ask {unknown}, or (db1), or db1."));
        let others = format!("\"{known}\" calls/{known} {known}.json {known}0");
        assert_eq!(names.substitute(&others), others);
    }

    #[test]
    fn a_name_is_not_replaced_from_a_less_trusted_source() {
        let names = MemberNames::default();
        for (name, source, expected) in [
            ("saved", Source::Indirect, "saved"),
            ("row", Source::Table, "row"),
            ("claimed", Source::Remote, "row"),
            ("renamed", Source::Table, "renamed"),
            ("", Source::Table, "renamed"),
            ("a\n\x1b[2J\u{202e}", Source::Table, "a\\n\\u{1b}[2J\\u{202e}"),
        ] {
            names.learn(id(1), name, source);
            assert_eq!(names.get(id(1)).unwrap(), expected);
        }
    }

    #[test]
    fn a_name_in_use_outlasts_any_number_of_passing_members() {
        let names = MemberNames::default();
        names.learn(id(0), "crashed", Source::Table);
        for number in 1..NAMES_MAX + 10 {
            names.learn(id(number), "script", Source::Table);
            assert!(names.get(id(0)).is_some());
        }
        assert_eq!((names.all().len(), names.get(id(1))), (NAMES_MAX, None));
    }

    proptest! {
        #[test]
        fn a_message_without_known_ids_is_unchanged(message in "([0-9a-f]{32}|[ (.,+ü]){0,9}") {
            prop_assert_eq!(MemberNames::default().substitute(&message), message);
        }
    }
}
