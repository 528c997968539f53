//! Moves an agent's services towards their declared state. A state machine without I/O or clock:
//! `driver.rs` carries out its [actions](Action), and `tests.rs` runs it under seeds.
//!
//! Invariants:
//! - An instance is withdrawn only when nothing declares it. Any other change is made in place.
//! - No instance waits for another one, and each has at most one check under way.
//! - A declaration that is refused, or an invalid file, changes nothing.
//! - Faults follow from the current state, so they last exactly as long as their causes.

mod instance;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use spinglass::{Health, SERVICES_MAX, ServiceError};

pub(super) use self::instance::{Instance, Marks, Report, Target};
use super::check::{Finding, Kind};
use super::definition::Declaration;
use super::registry::{Origin, RegistryError};

/// Identifies a local service instance by service name and port.
pub(super) type Key = (String, u16);
/// The service declarations in one file, each with its service name.
pub(super) type Declarations = Vec<(String, Declaration)>;
/// The result of scanning the services folder: each file's service declarations or error, or an
/// error for the whole folder.
pub(super) type Scan = Result<BTreeMap<PathBuf, Result<Declarations, String>>, String>;

/// A side effect that the reconciler asks its driver to perform for one service instance.
#[derive(Debug)]
pub(super) enum Action {
    /// Start a health probe, replacing any that is running. Its result goes to
    /// [`Reconciler::on_result`], with this id.
    Check(u64, Declaration),
    Publish(Target),
    Withdraw,
}

/// The service registry's persistent state: declarations, drain flags and TTL reports, which
/// survive an agent restart.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Snapshot {
    pub(super) commands: BTreeMap<Key, Declaration>,
    pub(super) marks: BTreeMap<Key, Marks>,
    /// The last valid declarations of each service file, as a fallback if the file is invalid when
    /// the agent restarts.
    pub(super) files: BTreeMap<PathBuf, Declarations>,
}

/// A state machine without I/O that moves local services towards their declared state. Its times
/// count from an origin at least one TTL in the past.
#[derive(Debug, Default)]
pub(super) struct Reconciler {
    /// Whether other machines can reach the agent. If so, services may not be declared with a
    /// loopback address.
    is_networked: bool,
    instances: BTreeMap<Key, Instance>,
    /// The last successfully parsed declarations of each service file.
    files: BTreeMap<PathBuf, Declarations>,
    /// The error of each file that was invalid at the last scan.
    invalid_files: BTreeMap<PathBuf, String>,
    scan_faults: Vec<String>,
    /// An error message for each declaration in a service file that was rejected.
    refusals: Vec<String>,
    /// Drain flags and TTL reports restored from disk, for instances that no file has declared yet
    /// since the restart.
    restored: BTreeMap<Key, Marks>,
    /// The saved contents of service files, held until the first folder scan. Without a services
    /// folder they never take effect.
    restored_files: BTreeMap<PathBuf, Declarations>,
    withdrawn: Vec<Key>,
    checks_started: u64,
}

impl Reconciler {
    pub(super) fn new(is_networked: bool) -> Self {
        Self { is_networked, ..Self::default() }
    }

    pub(super) fn restore(&mut self, Snapshot { commands, marks, files }: Snapshot) {
        (self.restored, self.restored_files) = (marks, files);
        for (key, declaration) in commands {
            if !self.instances.contains_key(&key) {
                self.set(key, declaration, Origin::Command);
            }
        }
    }

    pub(super) fn snapshot(&self) -> Snapshot {
        let all = self.instances.iter();
        let commands = all.clone().filter(|(_, it)| it.origin == Origin::Command);
        let marks = all.map(|(key, it)| (key, &it.marks)).chain(&self.restored);
        let marks = marks.filter(|(_, marks)| **marks != Marks::default());
        Snapshot {
            files: self.files.clone().into_iter().chain(self.restored_files.clone()).collect(),
            commands: commands.map(|(key, it)| (key.clone(), it.declaration.clone())).collect(),
            marks: marks.map(|(key, marks)| (key.clone(), marks.clone())).collect(),
        }
    }

    pub(super) const fn instances(&self) -> &BTreeMap<Key, Instance> {
        &self.instances
    }

    pub(super) fn faults(&self) -> impl Iterator<Item = &String> {
        self.scan_faults.iter().chain(&self.refusals)
    }

    /// Adds a service instance, or updates the one with this name and port. A declaration from a
    /// file overrides one from a command.
    pub(super) fn declare(
        &mut self,
        name: &str,
        declaration: Declaration,
        origin: Origin,
    ) -> Result<Key, RegistryError> {
        declaration.mistakes(name).map_err(RegistryError::Mistake)?;
        if self.is_networked && declaration.address.is_some_and(|it| it.is_loopback()) {
            let mistake = "other machines can't reach an address of loopback: leave it out";
            return Err(RegistryError::Mistake(mistake.into()));
        }
        let key = (name.to_owned(), declaration.port);
        match self.instances.get(&key).map(|it| &it.origin) {
            Some(old @ Origin::File(file)) if *old != origin => {
                return Err(RegistryError::Declared(file.clone()));
            }
            None if self.instances.len() >= SERVICES_MAX => {
                return Err(ServiceError::TooMany.into());
            }
            _ => self.set(key.clone(), declaration, origin),
        }
        Ok(key)
    }

    fn set(&mut self, key: Key, declaration: Declaration, origin: Origin) {
        if let Some(instance) = self.instances.get_mut(&key) {
            return instance.change(declaration, origin);
        }
        let marks = self.restored.remove(&key).unwrap_or_default();
        self.instances.insert(key, Instance::new(declaration, origin, marks));
    }

    pub(super) fn withdraw(&mut self, key: &Key) {
        self.withdrawn.extend(self.instances.remove_entry(key).map(|(key, _)| key));
    }

    /// The instances of a service: all, or the one at a port.
    fn select(&self, name: &str, port: Option<u16>) -> Result<Vec<Key>, RegistryError> {
        let is_it = |key: &&Key| key.0 == name && port.is_none_or(|port| port == key.1);
        let keys: Vec<Key> = self.instances.keys().filter(is_it).cloned().collect();
        if keys.is_empty() { Err(RegistryError::Nothing(name.into())) } else { Ok(keys) }
    }

    pub(super) fn remove(
        &mut self,
        name: &str,
        port: Option<u16>,
    ) -> Result<Vec<Key>, RegistryError> {
        let keys = self.select(name, port)?;
        for key in &keys {
            if let Origin::File(file) = &self.instances[key].origin {
                return Err(RegistryError::Declared(file.clone()));
            }
        }
        for key in &keys {
            self.withdraw(key);
        }
        // There may be room for more now.
        self.apply_files();
        Ok(keys)
    }

    pub(super) fn drain(
        &mut self,
        name: &str,
        port: Option<u16>,
        is_drained: bool,
    ) -> Result<Vec<Key>, RegistryError> {
        let keys = self.select(name, port)?;
        self.mark(&keys, |marks| marks.is_drained = is_drained);
        Ok(keys)
    }

    pub(super) fn report(
        &mut self,
        name: &str,
        port: Option<u16>,
        health: Health,
        reason: &str,
        now: Duration,
    ) -> Result<Vec<Key>, RegistryError> {
        let mut keys = self.select(name, port)?;
        keys.retain(|key| matches!(self.instances[key].declaration.check().kind, Kind::Ttl(_)));
        if keys.is_empty() {
            return Err(RegistryError::Reports(name.into()));
        }
        self.mark(&keys, |marks| marks.report = Some(Report::new(now, health, reason)));
        Ok(keys)
    }

    fn mark(&mut self, keys: &[Key], change: impl Fn(&mut Marks)) {
        for key in keys {
            if let Some(it) = self.instances.get_mut(key) {
                it.mark(&change);
            }
        }
    }

    /// Applies a scan of the services folder by adding, updating and withdrawing instances. An
    /// invalid file keeps its last valid declarations.
    pub(super) fn on_scan(&mut self, scan: Scan) {
        self.scan_faults.clear();
        self.files.append(&mut self.restored_files);
        let scan = match scan {
            Ok(scan) => scan,
            Err(fault) => {
                self.scan_faults.push(fault);
                return self.apply_files();
            }
        };
        let before = std::mem::take(&mut self.files);
        let invalid = scan.iter().filter_map(|(path, it)| Some((path.clone(), it.clone().err()?)));
        let was_invalid = std::mem::replace(&mut self.invalid_files, invalid.collect());
        let present: BTreeSet<PathBuf> = scan.keys().cloned().collect();
        // An invalid file that was renamed is recognized by its error.
        let last_valid = |path: &PathBuf, error: &String| {
            let mut gone = was_invalid.iter().filter(|(old, _)| !present.contains(*old));
            let renamed = gone.find(|(_, it)| *it == error && !was_invalid.contains_key(path));
            before.get(path).or_else(|| before.get(renamed?.0)).cloned()
        };
        for (path, content) in scan {
            let fault = content.as_ref().err().map(|error| format!("{}: {error}", path.display()));
            self.scan_faults.extend(fault);
            let declarations = content.map_or_else(|error| last_valid(&path, &error), Some);
            self.files.extend(declarations.map(|it| (path, it)));
        }
        let mut undeclared = Vec::new();
        for (key, instance) in &mut self.instances {
            let Origin::File(origin) = &mut instance.origin else { continue };
            let declares =
                |all: &Declarations| all.iter().any(|it| it.1.port == key.1 && it.0 == key.0);
            if before.contains_key(origin) && !self.files.get(origin).is_some_and(declares) {
                match self.files.iter().find(|(_, all)| declares(all)) {
                    Some((path, _)) => origin.clone_from(path),
                    None => undeclared.push(key.clone()),
                }
            }
        }
        for key in &undeclared {
            self.withdraw(key);
        }
        self.apply_files();
        if self.faults().next().is_none() {
            self.restored.clear();
        }
    }

    fn apply_files(&mut self) {
        self.refusals.clear();
        for (path, declarations) in self.files.clone() {
            for (name, declaration) in declarations {
                if let Err(error) = self.declare(&name, declaration, Origin::File(path.clone())) {
                    self.refusals.push(format!("{}: {name}: {error}", path.display()));
                }
            }
        }
    }

    pub(super) fn on_result(&mut self, key: &Key, id: u64, finding: Finding) {
        if let Some(instance) = self.instances.get_mut(key) {
            instance.on_result(id, finding);
        }
    }

    /// Returns the health checks, publications and withdrawals that are due for local services.
    /// Must be called after each input, and at the [deadline](Self::deadline).
    pub(super) fn step(&mut self, now: Duration) -> Vec<(Key, Action)> {
        let mut actions: Vec<_> =
            self.withdrawn.drain(..).map(|key| (key, Action::Withdraw)).collect();
        for (key, instance) in &mut self.instances {
            let is_due = instance.deadline().is_some_and(|deadline| deadline <= now);
            if is_due && instance.on_deadline(self.checks_started, now) {
                let check = Action::Check(self.checks_started, instance.declaration.clone());
                actions.push((key.clone(), check));
                self.checks_started += 1;
            }
            actions.extend(instance.take_change().map(|it| (key.clone(), Action::Publish(it))));
        }
        actions
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.instances.values().filter_map(Instance::deadline).min()
    }
}
