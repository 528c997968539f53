//! Fits the budget for clients to the memory that the agent's process has left.

use std::time::Duration;

use rustix::process::{Resource, getrlimit};
use spinglass::Alarm;
use spinglass_agent::Agent;
use sysinfo::{Pid, Process, ProcessRefreshKind, ProcessesToUpdate, System};

const ALARM: &str = "memory_short";
/// Clients fill no more than this in a millisecond. So the next sample can wait until they might
/// have reached the watermark, and an agent with much room hardly wakes up.
const FILL_BYTES_PER_MS: u64 = 2 << 20;
const INTERVAL_MIN: Duration = Duration::from_millis(50);
const INTERVAL_MAX: Duration = Duration::from_secs(5);

struct Gauge {
    system: System,
    pid: Pid,
}

impl Gauge {
    fn new() -> Option<Self> {
        let mut system = System::new().ok()?;
        system.refresh_memory();
        Some(Self { system, pid: sysinfo::get_current_pid().ok()? })
    }

    fn process(&mut self) -> Option<&Process> {
        let memory = ProcessRefreshKind::nothing().without_tasks().with_memory();
        self.system.refresh_processes_specifics(
            ProcessesToUpdate::Some(&[self.pid]),
            false,
            memory,
        );
        self.system.process(self.pid)
    }

    /// The least of the machine's memory, the control group's limit and the process's own.
    fn limit(&mut self) -> u64 {
        let group = self.process().and_then(Process::cgroup_limits).map(|it| it.total_memory);
        // This one also counts the pages that the allocator has mapped, but not filled.
        let own = getrlimit(Resource::Data).current.map(|bytes| bytes / 8 * 7);
        let limits = [group, own, Some(self.system.total_memory())];
        limits.into_iter().flatten().filter(|bytes| *bytes > 0).min().unwrap_or(u64::MAX)
    }
}

/// Runs until the node is dropped.
pub(super) async fn watch(agent: Agent) {
    let Some(mut gauge) = Gauge::new() else { return };
    let limit = gauge.limit();
    // The other half is for what is under way or cannot be refused, and for the allocator's waste.
    let watermark = limit / 2;
    let mut has_alarm = false;
    while let Some(resident) = gauge.process().map(Process::memory) {
        let Ok(node) = agent.node() else { return };
        agent.budget().fit(as_size(resident), as_size(watermark));
        if !has_alarm && resident > watermark {
            node.raise_alarm(alarm(limit));
            has_alarm = true;
        } else if has_alarm && resident < watermark / 8 * 7 {
            // Only well below the watermark, around which a busy agent's memory swings.
            node.clear_alarm(ALARM);
            has_alarm = false;
        }
        drop(node);
        let room_for = watermark.saturating_sub(resident) / FILL_BYTES_PER_MS;
        tokio::time::sleep(Duration::from_millis(room_for).clamp(INTERVAL_MIN, INTERVAL_MAX)).await;
    }
}

fn as_size(bytes: u64) -> usize {
    usize::try_from(bytes).unwrap_or(usize::MAX)
}

fn alarm(limit: u64) -> Alarm {
    let says = format!(
        "the agent uses half of its {} MiB of memory, so it refuses requests that need much more",
        limit >> 20
    );
    Alarm::new(ALARM, says, "give it more memory, or close clients that do not read")
}
