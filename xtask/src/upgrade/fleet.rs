//! A fleet of four agents in two regions, with its traffic and its watch.

use std::fs;
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::agent::{Member, Settings};
use super::credentials::Credentials;
use super::programs::{Programs, Version};
use super::traffic::{Tally, Traffic};
use super::watch::{Missing, Watch};
use super::{Mode, until};

/// The agents' names and regions.
const AGENTS: [(&str, &str); 4] = [("a1", "/usa"), ("a2", "/usa"), ("b1", "/eu"), ("b2", "/eu")];
/// The bearer token that authorizes writes through the agents' HTTP API; any long string will do.
const TOKEN: &str = "only-for-this-fleet-on-loopback";
/// The time limit for every agent's table to list all agents after a start: many gossip rounds.
const SETTLED: Duration = Duration::from_secs(60);

/// The four agents of an upgrade test, with their background traffic and membership monitor. They
/// are killed on drop.
#[derive(Debug)]
pub(super) struct Fleet<'a> {
    pub(super) programs: &'a Programs,
    pub(super) credentials: Credentials,
    /// The agents, in the order of [`AGENTS`]. `None` during a restart.
    agents: Vec<Option<Member>>,
    traffic: Traffic,
    watch: Watch,
    folder: Folder,
}

/// A folder for the fleet's files, removed at the end.
#[derive(Debug)]
struct Folder {
    path: PathBuf,
    is_kept: bool,
}

impl Drop for Folder {
    fn drop(&mut self) {
        if !self.is_kept {
            // Leftovers in the folder for temporary files do no harm.
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

/// An address on loopback that was free a moment ago. Agents keep it across restarts.
pub(super) fn free_address() -> Result<SocketAddr> {
    Ok(UdpSocket::bind("127.0.0.1:0")?.local_addr()?)
}

impl<'a> Fleet<'a> {
    /// Starts all agents with the earlier version's binary and these extra command-line options.
    pub(super) fn start(
        programs: &'a Programs,
        mode: Mode,
        label: &str,
        more: &[&str],
    ) -> Result<Self> {
        let path = tempfile::TempDir::with_prefix(format!("spinglass-upgrade-{label}-"))?.keep();
        let folder = Folder { path, is_kept: false };
        fs::write(folder.path.join("token"), TOKEN)?;
        let credentials = Credentials::new(programs, mode, &folder.path)?;
        let addresses = AGENTS.map(|_| free_address());
        let addresses = addresses.into_iter().collect::<Result<Vec<_>>>()?;
        let seeds: Vec<String> = addresses.iter().map(ToString::to_string).collect();
        let (traffic, watch) = (Traffic::new(AGENTS.len()), Watch::new(AGENTS.len()));
        let mut fleet = Self { programs, credentials, agents: Vec::new(), traffic, watch, folder };
        for (place, ((name, region), bind)) in AGENTS.into_iter().zip(addresses).enumerate() {
            // Members of both versions accept the credentials that either version issues.
            let issuer = Version::BOTH[place % 2];
            let mut options = fleet.credentials.issue(programs, issuer, name, region)?;
            options.extend(["--seeds".to_owned(), seeds.join(",")]);
            options.extend(more.iter().map(ToString::to_string));
            let (name, region) = (name.to_owned(), region.to_owned());
            let settings = Settings { name, region, bind, options };
            let agent = fleet.start_agent(Version::Released, settings)?;
            fleet.agents.push(Some(agent));
            // Certified members that start together would begin groups of their own.
            fleet.settle(place + 1)?;
        }
        Ok(fleet)
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder.path
    }

    /// Preserves the test agents' logs for later inspection.
    pub(super) fn keep_files(&mut self) {
        eprintln!("xtask: the agents' logs are in {}", self.folder.path.display());
        self.folder.is_kept = true;
    }

    pub(super) fn start_agent(&self, version: Version, settings: Settings) -> Result<Member> {
        Member::start(self.programs, version, settings, self.folder(), TOKEN)
    }

    /// The running agents.
    pub(super) fn agents(&self) -> impl Iterator<Item = &Member> {
        self.agents.iter().flatten()
    }

    /// The agent with this index, unless it failed to restart.
    pub(super) fn at(&self, index: usize) -> Result<&Member> {
        self.agents.get(index).and_then(Option::as_ref).context("the agent does not run")
    }

    /// Returns a running test agent that has the given version and region.
    pub(super) fn agent(&self, version: Version, region: &str) -> Result<&Member> {
        let is_it = |agent: &&Member| agent.version == version && agent.settings.region == region;
        self.agents().find(is_it).with_context(|| format!("no {version:?} agent in {region}"))
    }

    /// Waits until all agents' tables list this many agents.
    pub(super) fn settle(&self, members: usize) -> Result<()> {
        for agent in self.agents() {
            let what = format!("{} lists {members} agents", agent.settings.name);
            until(&what, SETTLED, || {
                let listed = agent.members()?;
                ensure!(listed == members as u64, "{listed}");
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Restarts an agent with the program of a version, and waits until all agents list it again.
    pub(super) fn restart(&mut self, place: usize, version: Version) -> Result<()> {
        let agent = self.agents.get_mut(place).and_then(Option::take).context("it runs")?;
        self.traffic.pause(place)?;
        self.watch.pause(place);
        let begun = Instant::now();
        let settings = agent.stop()?;
        if version == Version::Released {
            // The manual's way back: the release cannot read these files.
            for file in ["state.mqtt", "state.mqtt.sessions"] {
                fs::remove_file(self.folder().join(format!("{}.{file}", settings.name))).ok();
            }
        }
        let agent = self.start_agent(version, settings)?;
        self.watch.restarted(place, agent.door.clone(), begun.elapsed());
        self.traffic.resume(place, &agent.door);
        if let Some(place) = self.agents.get_mut(place) {
            *place = Some(agent);
        }
        self.settle(AGENTS.len())
    }

    /// Starts background publishing and receiving at every agent, and starts monitoring their
    /// membership tables.
    pub(super) fn begin_traffic(&mut self) {
        for (place, agent) in self.agents.iter().enumerate() {
            if let Some(agent) = agent {
                self.watch.watch(place, agent.door.clone());
                self.traffic.resume(place, &agent.door);
            }
        }
    }

    /// Stops the background traffic, waits a bounded time for delivery, and returns the received
    /// count and the gaps.
    pub(super) fn end_traffic(&mut self) -> Tally {
        self.traffic.end()
    }

    /// Stops monitoring the membership tables, and reports the periods in which an agent was
    /// missing from one for too long.
    pub(super) fn missing(&mut self) -> Missing {
        self.watch.end(&AGENTS.map(|(name, _)| name))
    }
}
