//! The descendants of this process, as `/proc` shows them.

use std::collections::HashMap;
use std::path::Path;
use std::{fs, io};

use rustix::process::{
    Pid, Signal, WaitOptions, WaitStatus, getpid, kill_process, set_child_subreaper, wait,
};

/// A process, as `/proc/PID/stat` describes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Process {
    pub(super) pid: Pid,
    parent: i32,
    pub(super) group: i32,
    /// One bit for each ignored signal.
    ignored: u64,
}

impl Process {
    /// Reads a process's status; `None` if the process is gone.
    pub(super) fn read(pid: Pid) -> Option<Self> {
        let stat = fs::read(format!("/proc/{}/stat", pid.as_raw_nonzero())).ok()?;
        Self::parse(pid, &String::from_utf8_lossy(&stat))
    }

    fn parse(pid: Pid, stat: &str) -> Option<Self> {
        // The name, field 2 in proc_pid_stat(5), may contain spaces and parentheses.
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let field = |number: usize| fields.get(number - 3);
        let (parent, group) = (field(4)?.parse().ok()?, field(5)?.parse().ok()?);
        Some(Self { pid, parent, group, ignored: field(33)?.parse().ok()? })
    }

    pub(super) const fn ignores(&self, signal: Signal) -> bool {
        self.ignored & (1 << (signal.as_raw() - 1)) != 0
    }

    /// Sends a signal, and resumes the process if it is stopped, so that it can act on it.
    pub(super) fn signal(&self, signal: Signal) {
        // It may have exited, or belong to another user. Callers wait until it is gone.
        let _ = kill_process(self.pid, signal).and_then(|()| kill_process(self.pid, Signal::CONT));
    }
}

/// Makes this process the parent of all orphans among its descendants, so that none escapes by
/// `setsid` or a double fork.
///
/// # Errors
/// The descendants could not be found later, since `/proc` is missing or shows other processes.
pub(super) fn adopt_orphans() -> io::Result<()> {
    let own = getpid().as_raw_nonzero().to_string();
    if !fs::read_link("/proc/self").is_ok_and(|link| link == Path::new(&own)) {
        return Err(io::Error::other("/proc is not mounted for this PID namespace: mount it"));
    }
    Ok(set_child_subreaper(Some(getpid()))?)
}

/// All descendants, parents before their children, without the subtrees of `excluded`.
pub(super) fn descendants(excluded: &[Pid]) -> Vec<Process> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = entries.filter_map(|it| Pid::from_raw(it.file_name().to_str()?.parse().ok()?));
    let mut children: HashMap<i32, Vec<Process>> = HashMap::new();
    for process in pids.filter(|pid| !excluded.contains(pid)).filter_map(Process::read) {
        children.entry(process.parent).or_default().push(process);
    }
    let mut found = children.remove(&getpid().as_raw_pid()).unwrap_or_default();
    let mut next = 0;
    while let Some(process) = found.get(next) {
        found.extend(children.remove(&process.pid.as_raw_pid()).unwrap_or_default());
        next += 1;
    }
    found
}

/// Collects the children that have exited. Returns whether any child is left, which for a process
/// that adopts orphans means any descendant.
pub(super) fn reap(mut on_exit: impl FnMut(Pid, WaitStatus)) -> bool {
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some((pid, status))) => on_exit(pid, status),
            Ok(None) => return true,
            Err(error) => return error != rustix::io::Errno::CHILD,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_name_cannot_forge_later_proc_stat_fields() {
        let stat = format!("7 (a) S 1 1 (b) S 42 43 {}16385 0 0", "0 ".repeat(27));
        let process = Process::parse(getpid(), &stat).unwrap();
        assert_eq!((process.parent, process.group), (42, 43));
        let ignored = [Signal::HUP, Signal::INT, Signal::TERM].map(|it| process.ignores(it));
        assert_eq!(ignored, [true, false, true]);
    }
}
