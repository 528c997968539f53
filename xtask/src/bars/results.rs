//! The file of recorded results: for each run the latest one, with its commit and machine.

use std::collections::BTreeMap;
use std::process::Command;
use std::{env, fmt, fs, thread};

use anyhow::{Context as _, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::catalogue::Run;
use crate::shell::{root, run_quietly};

pub(super) const FILE: &str = "docs/lab/benchmarks.json";

/// The latest results, by the name of their run.
#[derive(Debug, Deserialize)]
pub(super) struct Results(pub(super) BTreeMap<String, Recorded>);

/// The result of one run. It has a report if its bar says `keep`, and otherwise figures.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Recorded {
    pub(super) source: Source,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) figures: BTreeMap<String, f64>,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub(super) report: Value,
}

/// The code and the machine of a result. Early results lack the commit, or both.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Source {
    commit: Option<String>,
    machine: Value,
}

impl Source {
    /// Describes this checkout and this machine.
    pub(super) fn current() -> Result<Self> {
        let output = |words: &str| {
            let mut command = Command::new("env");
            run_quietly(command.args(words.split(' ')).current_dir(root())).map(|it| it.stdout)
        };
        let mut commit = output("git rev-parse --short=8 HEAD")?.concat();
        ensure!(!commit.is_empty(), "--record needs a git checkout");
        // Recording itself changes the pages.
        if !output("git status --porcelain -- . :!docs :!*.md")?.is_empty() {
            commit.push_str("-dirty");
        }
        let read = |path| fs::read_to_string(path).unwrap_or_default();
        let field = |path, name| {
            let text = read(path);
            let line = text.lines().find(|line| line.starts_with(name))?;
            Some(line.split_once(':')?.1.trim().to_owned())
        };
        let processor = field("/proc/cpuinfo", "model name");
        let memory = field("/proc/meminfo", "MemTotal");
        let kib = memory.and_then(|it| it.trim_end_matches(" kB").parse::<u64>().ok());
        let packages = output("dpkg-query --show etcd-server mosquitto nats-server")?;
        let machine = json!({
            "processor": processor.as_deref().unwrap_or(env::consts::ARCH),
            "cores": thread::available_parallelism()?,
            "memory_gib": kib.map(|kib| (kib + (1 << 19)) >> 20),
            "linux": read("/proc/sys/kernel/osrelease").trim().split('-').next(),
            "tcp": read("/proc/sys/net/ipv4/tcp_congestion_control").trim(),
            "packages": BTreeMap::from_iter(packages.iter().filter_map(|it| it.split_once('\t'))),
        });
        Ok(Self { commit: Some(commit), machine })
    }
}

impl fmt::Display for Source {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let processor = self.machine["processor"].as_str().unwrap_or("–");
        match (&self.commit, &self.machine["cores"]) {
            (Some(commit), cores) => write!(formatter, "`{commit}`, {processor}, {cores} cores"),
            (None, _) => formatter.write_str(processor),
        }
    }
}

impl Results {
    pub(super) fn load() -> Result<Self> {
        let text = fs::read_to_string(root().join(FILE))?;
        serde_json::from_str(&text).with_context(|| format!("{FILE} is invalid"))
    }

    /// Replaces a run's result, and saves the file with one line for each run.
    pub(super) fn record(&mut self, run: &Run, report: &Value, source: &Source) -> Result<()> {
        self.0.insert(run.name.clone(), Recorded::new(run, report, source));
        let line = |(name, it)| Ok(format!("{}: {}", json!(name), serde_json::to_string(it)?));
        let lines: Vec<String> = self.0.iter().map(line).collect::<Result<_>>()?;
        Ok(fs::write(root().join(FILE), format!("{{\n{}\n}}\n", lines.join(",\n")))?)
    }
}

impl Recorded {
    pub(super) fn new(run: &Run, report: &Value, source: &Source) -> Self {
        let (source, mut report) = (source.clone(), report.clone());
        if run.keep.is_empty() {
            let measured = run.figures.iter().filter_map(|figure| {
                let (value, _) = figure.measure(&report).ok()?;
                value.is_finite().then(|| (figure.name.clone(), value))
            });
            return Self { source, figures: measured.collect(), report: Value::Null };
        }
        if let Some(members) = report.as_object_mut().filter(|_| run.keep != ["*"]) {
            members.retain(|name, _| run.keep.contains(name));
        }
        Self { source, figures: BTreeMap::new(), report }
    }
}
