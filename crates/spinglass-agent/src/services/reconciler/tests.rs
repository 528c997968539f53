//! The reconciler under seeded histories: edits, renames, invalid files, commands, restarts, and
//! checks that are slow or never end. `SEEDS=0..10000` chooses the seeds.

use std::collections::BTreeSet;

use spinglass_core::Prng;

use super::*;
use crate::services::saved;

const SECOND: Duration = Duration::from_secs(1);
const TTL: Duration = Duration::from_secs(30);
const CHECKS: [&str; 6] = ["none", "ttl:30s", "run:quick", "run:slow", "run:hang", "run:broken"];
/// The time after which even the slow health check has produced enough results for every instance's
/// health to be settled.
const CONVERGENCE: Duration = Duration::from_secs(46);

/// A reconciler under test, with its simulated clock, files and probes, and a model of the state
/// that users have requested.
#[derive(Default)]
struct World {
    reconciler: Reconciler,
    now: Duration,
    folder: BTreeMap<PathBuf, Result<Declarations, String>>,
    /// The model's record of the last valid declarations in each service file.
    loaded: BTreeMap<PathBuf, Declarations>,
    commands: BTreeMap<Key, Declaration>,
    drained: BTreeSet<Key>,
    reports: BTreeMap<Key, Duration>,
    /// The failure reason of each simulated server that is currently down. `has_failed` holds all
    /// that ever were.
    outages: BTreeMap<Key, String>,
    has_failed: BTreeSet<Key>,
    /// Pending probe results, keyed by arrival time and check id. Results of superseded checks are
    /// delivered too.
    results: BTreeMap<(Duration, u64), (Key, Finding)>,
    published: BTreeMap<Key, Target>,
}

fn draw(rng: &mut Prng) -> (String, Declaration) {
    let declaration = Declaration {
        weight: Some(1 + rng.below(3) as u8),
        check: CHECKS[rng.index(CHECKS.len())].parse().ok(),
        ..Declaration::new(1 + rng.below(2) as u16)
    };
    (["web", "db"][rng.index(2)].into(), declaration)
}

impl World {
    fn in_files(&self, key: &Key) -> Vec<&Declaration> {
        let all = self.loaded.values().flatten();
        all.filter(|(name, it)| (name, it.port) == (&key.0, key.1)).map(|it| &it.1).collect()
    }

    fn declared(&self) -> BTreeSet<Key> {
        let in_files = self.loaded.values().flatten().map(|(name, it)| (name.clone(), it.port));
        in_files.chain(self.commands.keys().cloned()).collect()
    }

    fn has_fault(&self) -> bool {
        self.folder.values().any(Result::is_err)
            || self.declared().iter().any(|key| self.in_files(key).len() > 1)
    }

    fn scan(&mut self) {
        self.loaded.retain(|path, _| self.folder.contains_key(path));
        self.loaded
            .extend(self.folder.clone().into_iter().filter_map(|it| Some((it.0, it.1.ok()?))));
        for (name, declaration) in self.loaded.values().flatten() {
            self.commands.remove(&(name.clone(), declaration.port));
        }
        if !self.has_fault() {
            let declared = self.declared();
            self.drained.retain(|key| declared.contains(key));
            self.reports.retain(|key, _| declared.contains(key));
        }
        self.reconciler.on_scan(Ok(self.folder.clone()));
    }

    fn restart(&mut self, downtime: Duration) {
        let file = saved::encode(&self.reconciler.snapshot(), |at| at);
        (self.results, self.published) = Default::default();
        (self.reconciler, self.now) = (Reconciler::new(true), self.now + downtime);
        self.reconciler.restore(saved::decode(&file, |at| at).unwrap());
        self.scan();
    }

    fn edit(&mut self, rng: &mut Prng) {
        let [path, other] = [(); 2].map(|()| PathBuf::from(format!("{}.toml", rng.index(3))));
        let mut content = self.loaded.get(&path).cloned().unwrap_or_default();
        let old = self.folder.remove(&path);
        let new = match rng.index(8) {
            0 => None,
            1 => {
                // A file that gets a new name keeps its last valid content.
                if !self.folder.contains_key(&other) {
                    let last_valid = self.loaded.remove(&path);
                    self.loaded.extend(last_valid.map(|it| (other.clone(), it)));
                }
                old.map(|content| (other, content))
            }
            2 => Some((path, Err("line 1: invalid".into()))),
            3 | 4 => {
                for it in &mut content {
                    it.1.weight = draw(rng).1.weight;
                }
                Some((path, Ok(content)))
            }
            _ => {
                let new = draw(rng);
                content.retain(|it| (&it.0, it.1.port) != (&new.0, new.1.port));
                if rng.index(4) > 0 {
                    content.push(new);
                }
                Some((path, Ok(content)))
            }
        };
        self.folder.extend(new);
        self.scan();
    }

    fn act(&mut self, rng: &mut Prng) {
        let (name, declaration) = draw(rng);
        let (key, port) = ((name.clone(), declaration.port), Some(declaration.port));
        match rng.index(13) {
            0..4 => self.edit(rng),
            4 | 5 => {
                let result = self.reconciler.declare(&name, declaration.clone(), Origin::Command);
                assert_eq!(result.is_ok(), self.in_files(&key).is_empty());
                self.commands.extend(result.ok().map(|key| (key, declaration)));
            }
            6 => {
                let invalid = Declaration { address: "::1".parse().ok(), ..declaration };
                assert!(self.reconciler.declare(&name, invalid, Origin::Command).is_err());
            }
            7 => assert_eq!(
                self.reconciler.remove(&name, port).is_ok(),
                self.commands.remove(&key).is_some()
            ),
            8 => {
                let drains = !self.drained.contains(&key);
                if self.reconciler.drain(&name, port, drains).is_ok() && !self.drained.remove(&key)
                {
                    self.drained.insert(key);
                }
            }
            9 | 10 => {
                let keys = self.reconciler.report(&name, None, Health::Passing, "", self.now);
                self.reports.extend(keys.into_iter().flatten().map(|key| (key, self.now)));
            }
            11 => {
                self.has_failed.insert(key.clone());
                self.outages.remove(&key);
                if rng.index(3) > 0 {
                    self.outages.insert(key, format!("{:?}", self.now));
                }
            }
            _ => self.restart(SECOND * rng.below(20) as u32),
        }
    }

    fn finding(&self, key: &Key, check: &str) -> Finding {
        match check {
            "run:broken" => Finding::failing("broken"),
            _ => self.outages.get(key).map_or_else(Finding::passing, Finding::failing),
        }
    }

    fn carry_out(&mut self, key: Key, action: Action) {
        match action {
            Action::Check(id, declaration) => {
                let check = declaration.check().to_string();
                let seconds = match check.as_str() {
                    "run:hang" => return,
                    "run:slow" | "run:broken" => 15,
                    _ => 0,
                };
                let finding = self.finding(&key, &check);
                self.results.insert((self.now + SECOND * seconds, id), (key, finding));
            }
            Action::Withdraw => {
                assert!(!self.declared().contains(&key), "{key:?} is withdrawn while declared");
                self.published.remove(&key);
                self.drained.remove(&key);
                self.reports.remove(&key);
            }
            Action::Publish(target) => {
                let check = target.declaration.check().to_string();
                let may_fail =
                    matches!(&*check, "ttl:30s" | "run:broken") || self.has_failed.contains(&key);
                let fails = target.health == Health::Failing;
                match self.published.insert(key, target) {
                    None => assert!(fails || !check.starts_with("run:"), "in use before a check"),
                    Some(old) => assert!(
                        !fails || may_fail || old.health == Health::Failing,
                        "a change took it out"
                    ),
                }
            }
        }
    }

    fn run(&mut self, time: Duration) {
        let end = self.now + time;
        loop {
            for (key, it) in self.reconciler.step(self.now) {
                self.carry_out(key, it);
            }
            let result = self.results.keys().next().map(|(at, _)| *at);
            let next = result.into_iter().chain(self.reconciler.deadline()).min();
            let Some(next) = next.filter(|next| *next <= end) else { break };
            self.now = next;
            if result == Some(next) {
                let ((_, id), (key, finding)) = self.results.pop_first().unwrap();
                self.reconciler.on_result(&key, id, finding);
            }
        }
        self.now = end;
        self.verify(time >= CONVERGENCE);
    }

    fn verify(&self, has_converged: bool) {
        assert!(self.published.keys().eq(&self.declared()));
        assert_eq!(self.reconciler.faults().next().is_some(), self.has_fault());
        for (key, Target { declaration, health, reason }) in &self.published {
            assert!(
                self.in_files(key).contains(&declaration)
                    || self.commands.get(key) == Some(declaration)
            );
            let is_drained = self.drained.contains(key);
            assert!(*health == Health::Failing || (*health == Health::Draining) == is_drained);
            let works = match declaration.check().to_string().as_str() {
                "none" => true,
                "ttl:30s" => self.reports.get(key).is_some_and(|at| self.now < *at + TTL),
                check if has_converged && check != "run:hang" => {
                    assert_eq!(*reason, self.finding(key, check).reason);
                    reason.is_empty()
                }
                _ => continue,
            };
            assert_eq!(*health != Health::Failing, works, "{key:?}");
        }
    }
}

#[test]
fn published_services_match_their_declarations_under_random_edits_and_restarts() {
    for seed in spinglass_testbed::sweep(0..20, 0..300) {
        println!("seed {seed}");
        let mut rng = Prng::new(seed);
        let mut world = World { reconciler: Reconciler::new(true), ..World::default() };
        for _ in 0..60 {
            world.act(&mut rng);
            world.run([Duration::ZERO, SECOND, SECOND, 9 * SECOND, CONVERGENCE][rng.index(5)]);
        }
    }
}

#[test]
fn the_too_many_services_fault_clears_when_a_service_is_removed() {
    let mut reconciler = Reconciler::new(false);
    reconciler.declare("first", Declaration::new(1), Origin::Command).unwrap();
    let many: Declarations =
        (1..=SERVICES_MAX as u16).map(|port| ("web".into(), Declaration::new(port))).collect();
    for _ in 0..2 {
        reconciler.on_scan(Ok([("many.toml".into(), Ok(many.clone()))].into()));
        assert_eq!(reconciler.faults().count(), 1);
    }
    reconciler.remove("first", None).unwrap();
    assert_eq!((reconciler.faults().count(), reconciler.instances().len()), (0, SERVICES_MAX));
}
