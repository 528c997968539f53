//! The commands of the service's unit and of the image. Each runs as its user, in a root folder
//! with nothing but the program, its libraries, and the files of the package or the image.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use spinglass_testbed::{Process, wait_for};

use super::{repository, run};
use crate::machines::fleet::Fleet;
use crate::machines::require::{Need, require};

const UNIT: &str = include_str!("../../../../deploy/spinglass.service");
const IMAGE: &str = include_str!("../../../../deploy/Dockerfile");
/// The numeric user id under which these tests run the systemd service; the real package creates a
/// named user.
const USER: u32 = 7710;
/// The id of the non-root user under which the container image runs.
const NONROOT: u32 = 65532;
/// A Python script that lets one more user read a file through an ACL, as systemd does for
/// credentials. It writes the kernel's format: version 2, then each entry's tag, permissions and
/// id.
const GRANT: &str = "\
import os, struct, sys
no_id = 0xFFFFFFFF
entries = [(1, 4, no_id), (2, 4, int(sys.argv[2])), (4, 0, no_id), (16, 4, no_id), (32, 0, no_id)]
acl = struct.pack('<I', 2) + b''.join(struct.pack('<HHI', *entry) for entry in entries)
os.setxattr(sys.argv[1], 'system.posix_acl_access', acl)";

/// A minimal chroot directory that contains the `spinglass` binary and its libraries.
struct Root<'a> {
    fleet: &'a Fleet,
    path: PathBuf,
}

impl<'a> Root<'a> {
    fn new(fleet: &'a Fleet) -> Self {
        let root = Self { fleet, path: fleet.folder.join("root") };
        let program = Path::new(env!("CARGO_BIN_EXE_spinglass"));
        root.copy(program, "/usr/bin/spinglass");
        let libraries = run(Command::new("ldd").arg(program));
        let libraries = libraries.split_whitespace().filter(|word| word.starts_with('/'));
        for library in libraries {
            root.copy(Path::new(library), library);
        }
        root.folder("/tmp", 0, 0o1777);
        root.folder("/proc", 0, 0o555);
        root
    }

    fn at(&self, path: &str) -> PathBuf {
        self.path.join(path.trim_start_matches('/'))
    }

    fn copy(&self, from: &Path, to: &str) {
        let to = self.at(to);
        fs::create_dir_all(to.parent().expect("the path has a parent")).expect("mkdir succeeds");
        fs::copy(from, to).expect("the file is copied");
    }

    fn folder(&self, path: &str, owner: u32, mode: u32) {
        fs::create_dir_all(self.at(path)).expect("mkdir succeeds");
        self.give(path, (owner, owner, mode));
    }

    fn give(&self, path: &str, (owner, group, mode): (u32, u32, u32)) {
        let path = self.at(path);
        chown(&path, Some(owner), Some(group)).expect("chown succeeds");
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("chmod succeeds");
    }

    /// Starts the command `line` in the chroot on the first test machine, as the unprivileged
    /// `user`.
    fn start(&self, user: u32, line: &str, environment: &[String]) -> Process {
        // `ip netns exec` gives the command its own mounts.
        let enter = "mount -t proc proc \"$1/proc\" && shift && exec env -i \"$@\"";
        let mut command = self.fleet.run_at(1, "sh");
        command.args(["-ec", enter, "sh"]).arg(&self.path).args(environment);
        command.args(["/usr/sbin/chroot", &format!("--userspec={user}:{user}"), "--groups="]);
        command.arg(&self.path).args(line.split_whitespace());
        self.fleet.start(1, command).watched("the agent")
    }

    /// Waits until the agent in the chroot answers over HTTP, and returns its member id.
    fn id(&self) -> String {
        wait_for("the agent answers", || self.fleet.http(1, "/healthz").0 == 200);
        let (_, info) = self.fleet.http(1, "/v1/agent");
        let info: serde_json::Value = serde_json::from_str(&info).expect("valid JSON");
        info["id"].as_str().expect("`id` is a string").to_owned()
    }
}

/// Returns the value of `key` in the shipped systemd unit file.
fn unit(key: &str) -> &'static str {
    let mut lines = UNIT.lines().filter_map(|line| line.strip_prefix(key)?.strip_prefix('='));
    lines.next().unwrap_or_else(|| panic!("the unit has no {key}"))
}

#[test]
fn the_systemd_service_reads_its_key_and_keeps_its_member_id() {
    let Some(fleet) = Fleet::new("unit", 1) else { return };
    assert_eq!((unit("User"), unit("StateDirectory")), ("spinglass", "spinglass"));
    let root = Root::new(&fleet);
    // Folders that systemd makes before it starts the service.
    root.folder("/var/lib/spinglass", USER, 0o750);
    root.folder("/run/spinglass", USER, 0o755);
    // Files from the package and the administrator.
    root.folder("/etc/spinglass", 0, 0o755);
    let key = "/etc/spinglass/group.key";
    root.copy(&fleet.folder.join("key"), key);
    let settings = include_str!("../../../../deploy/agent.toml");
    let settings =
        settings.replacen("[attributes]", &format!("group_key = {key:?}\n[attributes]"), 1);
    fs::write(root.at("/etc/spinglass/agent.toml"), settings).expect("the file is written");
    let environment = [unit("Environment").to_owned()];
    let mut ids = Vec::new();
    // The owner and mode from the unit's first lines, and another usual choice.
    for given in [(USER, USER, 0o400), (0, USER, 0o640)] {
        root.give(key, given);
        let agent = root.start(USER, unit("ExecStart"), &environment);
        ids.push(root.id());
        agent.terminate();
    }
    assert_eq!(ids[0], ids[1], "a restart is no new member");

    // The key as a systemd credential: root owns the file, and an ACL lets the service read it.
    let credentials = "/run/credentials/spinglass.service";
    let credential = format!("{credentials}/group.key");
    root.copy(&root.at(key), &credential);
    root.folder(credentials, 0, 0o755);
    root.give(&credential, (0, 0, 0o400));
    run(Command::new("python3")
        .args(["-c", GRANT])
        .arg(root.at(&credential))
        .arg(USER.to_string()));
    fs::remove_file(root.at(key)).expect("the file is removed");
    let documented = UNIT.lines().find_map(|line| line.strip_prefix("#   Environment="));
    let variable = documented.expect("the unit documents the variable").replace("%d", credentials);
    let environment = [environment[0].clone(), variable];
    let agent = root.start(USER, unit("ExecStart"), &environment);
    assert_eq!(root.id(), ids[0]);
    agent.terminate();

    // The agent refuses a key that everybody can read. If it can't read the key itself, the error
    // says what helps.
    for (given, says) in [((0, 0, 0o444), "can be read by others"), ((0, 0, 0o400), "chown 7710")] {
        root.give(&credential, given);
        root.start(USER, unit("ExecStart"), &environment).finish();
        assert!(fleet.log(1).contains(says), "{}", fleet.log(1));
    }
}

#[test]
fn the_shipped_unit_file_passes_systemd_analyze_verify() {
    if !require(&[Need::Program("systemd-analyze")]) {
        return;
    }
    let Some(fleet) = Fleet::new("verify", 1) else { return };
    let path = fleet.folder.join("spinglass.service");
    let program = env!("CARGO_BIN_EXE_spinglass");
    fs::write(&path, UNIT.replace("/usr/bin/spinglass", program)).expect("the file is written");
    let said = run(Command::new("systemd-analyze").args(["verify", "--man=no"]).arg(&path));
    assert!(!said.contains("spinglass.service"), "{said}");
}

/// Runs the Debian package's `postinst` script twice, as for an install and an upgrade, on a copy
/// of this machine's `/etc`. Then runs it where only the group exists.
#[test]
fn the_debian_postinst_script_creates_the_service_user_idempotently() {
    let Some(fleet) = Fleet::new("package", 0) else { return };
    let script = repository().join("deploy/debian/postinst");
    let etc = fleet.folder.join("etc");
    run(Command::new("cp").args(["-a", "/etc"]).arg(&etc));
    let steps = "mount --bind \"$1\" /etc && sh \"$2\" configure && sh \"$2\" configure 0.1.0 && \
                 userdel spinglass && groupadd -f spinglass && sh \"$2\" configure && \
                 getent passwd spinglass && getent group spinglass";
    let mut unshare = Command::new("unshare");
    unshare.args(["--mount", "sh", "-ec", steps, "sh"]).arg(&etc).arg(script);
    let said = run(&mut unshare);
    assert!(said.contains(":/var/lib/spinglass:/usr/sbin/nologin\nspinglass:x:"), "{said}");
}

/// Returns the arguments of a Dockerfile instruction in JSON form, such as `CMD`.
fn image(instruction: &str) -> Vec<String> {
    let line = IMAGE.lines().find_map(|line| line.strip_prefix(instruction)?.strip_prefix(' '));
    serde_json::from_str(line.expect("the instruction exists")).expect("valid JSON")
}

#[test]
fn the_container_image_runs_with_defaults_and_keeps_its_state() {
    let Some(fleet) = Fleet::new("image", 1) else { return };
    let root = Root::new(&fleet);
    // The image has `COPY --chown=OWNER:GROUP FROM TO`, and then a volume, which begins as a copy
    // of that folder.
    let copied = IMAGE.lines().find_map(|line| line.strip_prefix("COPY --from=build --chown="));
    let words: Vec<&str> = copied.expect("the image copies a folder").split([':', ' ']).collect();
    let [owner, _, _, folder] = words[..] else { panic!("{words:?}") };
    assert!(IMAGE.contains(&format!("\nVOLUME {folder}\n")));
    root.folder(folder, owner.parse().expect("a numeric owner"), 0o755);
    let variables =
        IMAGE.split("\nENV ").nth(1).expect("the image has ENV").split("\nVOLUME").next();
    let variables = variables.expect("a split has a first part").replace('\\', " ");
    let variables: Vec<String> = variables.split_whitespace().map(str::to_owned).collect();
    let line = [image("ENTRYPOINT"), image("CMD")].concat().join(" ");
    let ids = [(); 2].map(|()| {
        let agent = root.start(NONROOT, &line, &variables);
        let id = root.id();
        agent.terminate();
        id
    });
    assert_eq!(ids[0], ids[1], "a restart is no new member");
    assert!(root.at(folder).join("state").exists());
}
