//! Disks that are full, or have lost their data: the agent runs, raises an alarm, and writes later.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use spinglass_testbed::{Process, wait_for};

use super::fleet::Fleet;

/// A 64 KiB tmpfs mount for simulating a full disk, unmounted on drop.
struct Disk(PathBuf);

impl Disk {
    fn new(fleet: &Fleet, name: &str) -> Self {
        let path = fleet.folder.join(name);
        fs::create_dir(&path).expect("mkdir succeeds");
        let disk = Self(path);
        assert!(disk.run("mount", &["-t", "tmpfs", "-o", "size=64k", "tmpfs"]));
        disk
    }

    fn run(&self, program: &str, words: &[&str]) -> bool {
        Command::new(program).args(words).arg(&self.0).status().expect("the program runs").success()
    }

    /// Fills the disk completely by writing a file that is too large for it.
    fn fill(&self) {
        let ballast = self.0.join(format!(
            "ballast{}",
            fs::read_dir(&self.0).expect("the folder is listed").count()
        ));
        assert!(fs::write(ballast, vec![1; 65 << 10]).is_err());
    }

    fn make_room(&self) {
        for entry in fs::read_dir(&self.0).expect("the folder is listed") {
            let path = entry.expect("the entry is readable").path();
            if path.to_string_lossy().contains("ballast") {
                fs::remove_file(path).expect("the file is removed");
            }
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        self.run("umount", &["-l"]);
    }
}

fn incarnation(path: &Path) -> Option<u64> {
    let text = fs::read_to_string(path).ok()?;
    text.trim_end().strip_prefix("spinglass-state v1 incarnation=")?.parse().ok()
}

fn has_alarm(fleet: &Fleet, machine: usize) -> bool {
    fleet.http(machine, "/v1/alarms").1.contains("\"state\"")
}

fn start(fleet: &Fleet) -> Process {
    let agent = fleet.agent(1, "--state disk/state");
    wait_for("the agent answers", || fleet.http(1, "/readyz").0 == 200);
    agent
}

#[test]
fn an_agent_starts_on_a_full_disk_and_reports_it_until_space_is_freed() {
    let Some(fleet) = Fleet::new("disk", 2) else { return };
    let disk = Disk::new(&fleet, "disk");
    let state = disk.0.join("state");
    start(&fleet).terminate();
    let first = incarnation(&state).unwrap();
    disk.fill();
    for torn in [None, Some(""), Some("\0\0\0\0"), Some("spinglass-state v1 inc")] {
        if let Some(torn) = torn {
            disk.make_room();
            fs::write(&state, torn).unwrap();
            disk.fill();
        }
        start(&fleet).terminate();
    }
    let agent = start(&fleet);
    let _other = fleet.agent(2, "");
    fleet.wait_for_members(2, 2);
    assert!(has_alarm(&fleet, 1), "{}", fleet.log(1));
    let doctor = fleet.says(1, "doctor");
    assert!(doctor.contains("disk/state") && doctor.contains("free space"), "{doctor}");
    disk.make_room();
    wait_for("the alarm ends", || !has_alarm(&fleet, 1));
    assert!(incarnation(&state).unwrap() > first);
    wait_for("it remembers whom it knows", || disk.0.join("state.peers").exists());
    agent.terminate();
    assert!(!disk.0.join("state.new").exists());
}

#[test]
fn an_unrecognized_state_file_is_kept_and_keygen_on_a_full_disk_keeps_the_old_key() {
    let Some(fleet) = Fleet::new("guard", 1) else { return };
    let disk = Disk::new(&fleet, "disk");
    let letter = disk.0.join("letter");
    fs::write(&letter, "Dear Ada,").unwrap();
    let said = fleet.says(1, "agent --bind 10.88.0.1:7710 --group-key key --state disk/letter");
    assert_eq!(said.matches("left as it is").count(), 1, "{said}");
    assert!(said.contains("disk/letter"), "{said}");
    assert_eq!(fs::read(&letter).unwrap(), b"Dear Ada,");
    fleet.says(1, "keygen --group disk/group");
    let key = fs::read(disk.0.join("group")).unwrap();
    disk.fill();
    for words in ["--group disk/group --force", "--group disk/other"] {
        let mut keygen = fleet.ours(1, &format!("keygen {words}"));
        assert!(!keygen.output().unwrap().status.success(), "{words}");
    }
    assert_eq!(fs::read(disk.0.join("group")).unwrap(), key);
    assert!(!disk.0.join("other").exists(), "no half of a key");
}
