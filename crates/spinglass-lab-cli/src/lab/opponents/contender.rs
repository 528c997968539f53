//! The systems that take part in a run, and how their groups start.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde::Serialize;

use super::{Opponents, What, tls};
use crate::member::agent::{self, Through};
use crate::member::protocol::Setup;
use crate::network::Mode;
use crate::processes::{Processes, Program};
use crate::scratch::scratch;
use crate::testbed::Testbed;

/// Whether a benchmarked system is the Spinglass under test, a baseline version of it, or a
/// competitor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Role {
    /// The Spinglass build under test, with which all other benchmarked systems are compared.
    Ours,
    /// Another version of Spinglass, benchmarked as a baseline.
    Baseline,
    /// A competing messaging system with its default settings.
    Peer,
    /// A competing messaging system with TLS enabled.
    PeerTls,
}

/// The labels shown with a benchmarked system's results: its name, and how it encrypts or
/// authenticates messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct System {
    pub(super) name: String,
    pub(super) protection: String,
    pub(super) ours: bool,
    pub(super) role: Role,
}

/// A messaging system to benchmark, with the executable and options for starting its members.
#[derive(Debug)]
pub(super) struct Contender<'a> {
    options: &'a Opponents,
    role: Role,
    /// The executable that runs this system's members. `None` means the current program.
    program: Option<&'a Path>,
    mode: Mode,
    through: Through,
}

/// The running member processes of one benchmarked system, and their temporary files.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) processes: Processes,
    pub(super) system: System,
    _files: Option<tempfile::TempDir>,
}

impl<'a> Contender<'a> {
    /// Lists all systems to benchmark in the order in which they run, starting with the Spinglass
    /// under test.
    pub(super) fn all(options: &'a Opponents) -> Vec<Self> {
        let mode = options.mode.first().copied().unwrap_or(Mode::Auto);
        let through = options.through.first().copied().unwrap_or(Through::Library);
        let program = options.program.as_deref();
        let first = Self { options, role: Role::Ours, program, mode, through };
        let mut all = Vec::new();
        for &through in &options.through {
            all.extend(options.mode.iter().map(|&mode| Self { mode, through, ..first }));
        }
        let other = |role, program: &'a Path| Self { role, program: Some(program), ..first };
        all.extend(options.baseline.iter().map(|program| other(Role::Baseline, program)));
        for program in &options.against {
            all.push(other(Role::Peer, program));
            if options.tls {
                all.push(other(Role::PeerTls, program));
            }
        }
        all
    }

    /// Starts the benchmarked system's member processes, and waits until they have discovered one
    /// another.
    pub(super) async fn start(&self, testbed: &Testbed) -> Result<Group> {
        let spread = self.options.network.spread(self.mode)?;
        let setup = Setup { usual: true, ordered: self.options.ordered, ..spread.setup(None) };
        match (self.role, self.program) {
            (Role::Peer | Role::PeerTls, Some(program)) => {
                let name = program.file_stem().unwrap_or_default().to_string_lossy();
                let group = self.start_peer(testbed, setup, program, &name).await;
                group.with_context(|| format!("cannot start {name}"))
            }
            _ => {
                let name = if self.role == Role::Ours { "Spinglass" } else { "Baseline" };
                let way = if setup.ordered { "one order" } else { spread.name() };
                let group = self.start_spinglass(testbed, setup, format!("{name}, {way}")).await;
                group.with_context(|| format!("cannot start {name}"))
            }
        }
    }

    async fn start_spinglass(
        &self,
        testbed: &Testbed,
        mut setup: Setup,
        mut name: String,
    ) -> Result<Group> {
        let (program, arguments, files) = if self.through == Through::Library {
            (self.program.map_or(Program::Own, |path| Program::Ours(path.into())), Vec::new(), None)
        } else {
            let agent = self.program.map_or_else(crate::agent_program, |path| Ok(path.into()))?;
            let files = scratch("agents")?;
            setup.state = Some(files.path().into());
            name = format!("{name}, by {}", self.through.name());
            (
                Program::Own,
                agent::arguments(agent, self.through, self.options.all_send),
                Some(files),
            )
        };
        let (launcher, members) = (testbed.launcher(program), testbed.members());
        let processes = Processes::launch_with(&launcher, &arguments, members, 0, &setup).await?;
        Ok(Group { processes, system: self.system(&name, "signed and sealed"), _files: files })
    }

    async fn start_peer(
        &self,
        testbed: &Testbed,
        mut setup: Setup,
        program: &Path,
        name: &str,
    ) -> Result<Group> {
        let with_tls = self.role == Role::PeerTls;
        let files = with_tls.then(|| tls::issue(&testbed.addresses())).transpose()?;
        setup.finds_pace = self.options.what == What::Eager;
        setup.credentials = files.as_ref().map(|files| files.path().into());
        let launcher = testbed.launcher(Program::Theirs(program.into()));
        let processes = Processes::launch(&launcher, testbed.members(), 0, &setup).await?;
        let system = match processes.about() {
            Some(about) => self.system(&about.name, &about.protection),
            None => self.system(name, "unknown"),
        };
        ensure!(!with_tls || system.protection.contains("TLS"), "it does not support --tls");
        Ok(Group { processes, system, _files: files })
    }

    fn system(&self, name: &str, protection: &str) -> System {
        let role = self.role;
        System { name: name.into(), protection: protection.into(), ours: role == Role::Ours, role }
    }
}
