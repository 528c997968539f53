//! Networks of namespaces, switches and links. They need root and `ip`, and leave the machine's
//! own network untouched.

use std::ffi::{OsStr, c_int};
use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{io, panic, thread};

use rustix::process::{Pid, Signal, kill_process};

/// A network namespace: a machine, a router, or a place for switches. It is deleted with its last
/// clone.
#[derive(Debug, Clone)]
pub struct Namespace(Arc<Name>);

#[derive(Debug)]
struct Name {
    text: String,
    is_owned: bool,
}

impl Namespace {
    /// Creates a namespace with only a loopback interface, which is up.
    #[track_caller]
    pub fn create() -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let text = format!("sg{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        run(Command::new("ip").args(["netns", "add", &text]));
        let namespace = Self(Arc::new(Name { text, is_owned: true }));
        namespace.ip("link set lo up");
        namespace
    }

    /// Creates two namespaces with these addresses in a /24, joined by a link named `lan0`.
    #[track_caller]
    pub fn pair(addresses: [&str; 2]) -> [Self; 2] {
        let pair = [Self::create(), Self::create()];
        let end = |at: usize| pair[at].interface("lan0").address(addresses[at]);
        connect(&end(0), &end(1));
        pair
    }

    /// Refers to a namespace that another process has created, and will delete.
    pub fn existing(name: &str) -> Self {
        Self(Arc::new(Name { text: name.to_owned(), is_owned: false }))
    }

    /// Builds a command that runs `program` in this network namespace.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.0.text]).arg(program);
        command
    }

    /// Runs `ip` with the space-separated arguments `words` in this namespace, and panics if it
    /// fails.
    #[track_caller]
    pub fn ip(&self, words: &str) {
        run(&mut self.ip_command(words));
    }

    /// Like [`Self::ip`], but returns whether it succeeded.
    pub(crate) fn try_ip(&self, words: &str) -> bool {
        self.ip_command(words).output().is_ok_and(|output| output.status.success())
    }

    fn ip_command(&self, words: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["-n", &self.0.text]).args(words.split_whitespace());
        command
    }

    /// Creates the Linux bridge `name` unless it exists, and brings it up.
    #[track_caller]
    pub fn add_switch(&self, name: &str) {
        self.try_ip(&format!("link add {name} type bridge"));
        self.ip(&format!("link set {name} up"));
    }

    /// Describes an interface that [`connect`] or [`crate::Link::new`] is to create here.
    pub fn interface(&self, name: &str) -> Interface {
        Interface { namespace: self.clone(), name: name.to_owned(), setup: Vec::new() }
    }

    /// Sends a signal to every process in this namespace. Returns whether there was any.
    pub fn signal_all(&self, signal: Signal) -> bool {
        let listed = run(Command::new("ip").args(["netns", "pids", &self.0.text]));
        for id in listed.split_whitespace().filter_map(|id| Pid::from_raw(id.parse().ok()?)) {
            // It may have ended since.
            let _ = kill_process(id, signal);
        }
        !listed.is_empty()
    }

    /// Calls a function on a thread in this namespace. Sockets that it opens stay there.
    pub fn enter<T: Send>(&self, function: impl FnOnce() -> T + Send) -> T {
        let file = File::open(format!("/run/netns/{}", self.0.text)).expect("the namespace exists");
        let inside = || {
            set_namespace(&file).expect("root may enter a namespace");
            function()
        };
        let result = thread::scope(|scope| scope.spawn(inside).join());
        result.unwrap_or_else(|cause| panic::resume_unwind(cause))
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        if self.is_owned {
            let _ = Command::new("ip").args(["netns", "delete", &self.text]).output();
        }
    }
}

/// The description of a network interface in a namespace, which forms one end of a link.
#[derive(Debug, Clone)]
pub struct Interface {
    pub(crate) namespace: Namespace,
    pub(crate) name: String,
    /// Commands for `ip`, which run before the interface goes up.
    setup: Vec<String>,
}

impl Interface {
    /// Gives the interface an IPv4 address in a /24.
    #[must_use]
    pub fn address(mut self, address: &str) -> Self {
        self.setup.push(format!("address add {address}/24 dev {}", self.name));
        self
    }

    /// Makes the interface a port of a switch in its namespace.
    #[must_use]
    pub fn port_of(mut self, switch: &str) -> Self {
        self.setup.push(format!("link set {} master {switch}", self.name));
        self
    }

    #[track_caller]
    pub(crate) fn set_up(&self) {
        for words in &self.setup {
            self.namespace.ip(words);
        }
        self.namespace.ip(&format!("link set {} up", self.name));
    }
}

/// Creates two interfaces, joined by a link with an MTU of 1,500 and without delay, limit or loss.
#[track_caller]
pub fn connect(near: &Interface, far: &Interface) {
    let peer = format!("peer name {} netns {}", far.name, far.namespace.0.text);
    near.namespace.ip(&format!("link add name {} type veth {peer}", near.name));
    near.set_up();
    far.set_up();
}

/// Runs a command that must succeed. Returns its standard output.
#[track_caller]
fn run(command: &mut Command) -> String {
    let output = command.output().expect("`ip` is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Moves the calling thread to a namespace.
#[expect(unsafe_code, reason = "the product's features of rustix do not include `setns`")]
fn set_namespace(namespace: &File) -> io::Result<()> {
    // SAFETY: this is the signature in the C library. The call takes no pointers.
    unsafe extern "C" {
        safe fn setns(descriptor: c_int, kind: c_int) -> c_int;
    }
    if setns(namespace.as_raw_fd(), 0) == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
