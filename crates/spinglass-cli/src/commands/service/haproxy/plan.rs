//! Reads a backend's state, and computes the commands that bring it in line with a service.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};

use anyhow::{Context as _, Result, bail};
use spinglass_agent::services::InstanceInfo;

/// Bits of a server's administrative state that mean maintenance: forced, inherited, or for lack of
/// an address. 0x04 only records that the configuration says `disabled`, and is never cleared.
const MAINTENANCE: u32 = 0x23;
/// Bits of a server's administrative state that mean that it is drained.
const DRAINED: u32 = 0x18;

/// The current address, state and weight of one of the fixed server slots in an `HAProxy` backend.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Slot {
    name: String,
    address: Option<SocketAddr>,
    admin: u32,
    weight: u32,
}

impl Slot {
    const fn is_off(&self) -> bool {
        self.admin & MAINTENANCE != 0
    }
}

/// Reads the answer to `show servers state`: a version, a line of names, and a line per server.
pub(super) fn slots(text: &str) -> Result<Vec<Slot>> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    if lines.next().is_none_or(|version| version.trim() != "1") {
        bail!("HAProxy says: {}", text.trim());
    }
    let names: Vec<&str> =
        lines.next().unwrap_or_default().trim_start_matches("# ").split_whitespace().collect();
    let column = |name: &str| {
        let at = names.iter().position(|it| *it == name);
        at.with_context(|| format!("this HAProxy does not report {name}: use version 1.8 or later"))
    };
    let (name, address, admin, weight, port) = (
        column("srv_name")?,
        column("srv_addr")?,
        column("srv_admin_state")?,
        column("srv_uweight")?,
        column("srv_port")?,
    );
    let slot = |line: &str| {
        let cells: Vec<&str> = line.split_whitespace().collect();
        let cell = |at: usize| cells.get(at).copied().unwrap_or_default();
        let ip = cell(address).parse::<IpAddr>().ok();
        let socket = ip.zip(cell(port).parse().ok()).map(|(ip, port)| SocketAddr::new(ip, port));
        Slot {
            name: cell(name).into(),
            address: socket,
            admin: cell(admin).parse().unwrap_or_default(),
            weight: cell(weight).parse().unwrap_or_default(),
        }
    };
    Ok(lines.map(slot).collect())
}

/// One `set server` command for `HAProxy`, which changes a server's address, weight or state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Address(SocketAddr),
    Weight(u8),
    State(&'static str),
}

impl fmt::Display for Step {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(at) => write!(formatter, "addr {} port {}", at.ip(), at.port()),
            Self::Weight(weight) => write!(formatter, "weight {weight}"),
            Self::State(state) => write!(formatter, "state {state}"),
        }
    }
}

#[derive(Debug)]
pub(super) struct Plan<'a> {
    /// The changes to apply in order, each with the name of its server slot. Those that take
    /// servers out of use come first.
    pub(super) steps: Vec<(&'a str, Step)>,
    /// An error message, set if the backend has fewer server slots than there are instances in use.
    pub(super) shortage: Option<String>,
}

impl<'a> Plan<'a> {
    /// Computes the changes that make `slots` match the service's instances. Each instance keeps
    /// its slot; an unused one loses it only if no other slot is free.
    pub(super) fn new(slots: &'a [Slot], all: &[InstanceInfo]) -> Result<Self> {
        let mut unplaced = BTreeMap::<SocketAddr, &InstanceInfo>::new();
        for it in all {
            // Several agents may offer one address.
            let known = unplaced.entry(it.address.parse().context("an instance's address")?);
            known.and_modify(|known| *known = if it.used { it } else { known }).or_insert(it);
        }
        let needed = unplaced.values().filter(|it| it.used).count();
        let (mut steps, mut additions, mut free) = (Vec::new(), Vec::new(), Vec::new());
        for slot in slots {
            let holder = slot.address.and_then(|address| unplaced.remove(&address));
            if let Some(holder) = holder.filter(|it| it.used) {
                additions.extend(activate(slot, holder, false));
                continue;
            }
            let drains = holder.is_some_and(|it| it.state == "draining");
            let state = match drains {
                true => (slot.is_off() || slot.admin & DRAINED == 0).then_some("drain"),
                false => (!slot.is_off()).then_some("maint"),
            };
            steps.extend(state.map(|state| (&*slot.name, Step::State(state))));
            free.push(((holder.is_some(), drains), slot));
        }
        free.sort_by_key(|(rank, _)| *rank);
        steps.append(&mut additions);
        for ((address, new), (_, slot)) in unplaced.into_iter().filter(|it| it.1.used).zip(free) {
            steps.push((&slot.name, Step::Address(address)));
            steps.extend(activate(slot, new, true));
        }
        let shortage = (needed > slots.len()).then(|| {
            let (count, advice) = (slots.len(), "raise the number in server-template");
            format!("it has slots for {count} servers, and {needed} are needed: {advice}")
        });
        Ok(Self { steps, shortage })
    }
}

/// Returns the changes needed to give `slot` the instance's weight and make it ready for requests.
fn activate<'a>(slot: &'a Slot, it: &InstanceInfo, is_new: bool) -> Vec<(&'a str, Step)> {
    let weight = (slot.weight != u32::from(it.weight)).then_some(Step::Weight(it.weight));
    let is_idle = is_new || slot.admin & (MAINTENANCE | DRAINED) != 0;
    let steps = weight.into_iter().chain(is_idle.then_some(Step::State("ready")));
    steps.map(|step| (&*slot.name, step)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const STATE: &str = "1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state \
        srv_uweight srv_iweight srv_time_since_last_change srv_check_status srv_check_result \
        srv_check_health srv_check_state srv_agent_state bk_f_forced_id srv_f_forced_id srv_fqdn \
        srv_port srvrecord srv_use_ssl srv_check_port srv_check_addr srv_agent_addr \
        srv_agent_port\n\
        3 web 1 web1 10.0.0.4 2 0 100 100 9 1 0 0 0 0 0 0 - 80 - 0 0 - - 0\n\
        3 web 2 web2 10.0.0.5 2 0 100 100 9 1 0 0 0 0 0 0 - 80 - 0 0 - - 0\n\
        3 web 3 web3 127.0.0.1 0 5 100 100 9 1 0 0 0 0 0 0 - 1 - 0 0 - - 0\n\n";

    fn instance(address: &str, state: &str) -> InstanceInfo {
        InstanceInfo {
            service: "web".into(),
            agent: "web1".into(),
            zone: "/".into(),
            address: address.into(),
            state: state.into(),
            weight: 100,
            tags: Vec::new(),
            used: state == "passing",
            why: String::new(),
        }
    }

    fn changes(slots: &[Slot], all: &[InstanceInfo]) -> Vec<String> {
        let steps = Plan::new(slots, all).unwrap().steps;
        steps.iter().map(|(server, step)| format!("set server web/{server} {step}")).collect()
    }

    #[test]
    fn the_slot_of_a_server_configured_as_disabled_is_reused() {
        let slots = slots(&STATE.replace(" 2 0 100", " 2 4 100")).unwrap();
        let all =
            [("10.0.0.4:80", "failing"), ("10.0.0.5:80", "passing"), ("10.0.0.6:80", "passing")];
        let expected = ["state maint", "addr 10.0.0.6 port 80", "state ready"];
        assert_eq!(
            changes(&slots[..2], &all.map(|it| instance(it.0, it.1))),
            expected.map(|it| format!("set server web/web1 {it}"))
        );
    }

    #[test]
    fn instances_keep_their_haproxy_slots() {
        let slots = slots(STATE).unwrap();
        assert_eq!(slots[2].address, "127.0.0.1:1".parse().ok());
        let same = [instance("10.0.0.4:80", "passing"), instance("10.0.0.5:80", "passing")];
        assert!(changes(&slots, &same).is_empty());
        let mut light = instance("10.0.0.6:81", "passing");
        light.weight = 50;
        let new = [instance("10.0.0.5:80", "draining"), light];
        let expected = [
            "set server web/web1 state maint",
            "set server web/web2 state drain",
            "set server web/web1 addr 10.0.0.6 port 81",
            "set server web/web1 weight 50",
            "set server web/web1 state ready",
        ];
        assert_eq!(changes(&slots, &new), expected);
        let many: Vec<_> =
            (0..4).map(|it| instance(&format!("10.0.1.{it}:80"), "passing")).collect();
        let error = Plan::new(&slots, &many).unwrap().shortage.unwrap();
        assert_eq!(changes(&slots, &many).iter().filter(|it| it.ends_with("ready")).count(), 3);
        assert!(error.contains("slots for 3 servers, and 4 are needed"), "{error}");
    }

    #[test]
    fn commands_rejected_by_haproxy_are_reported() {
        let error = slots("Can't find backend.\n").unwrap_err().to_string();
        assert_eq!(error, "HAProxy says: Can't find backend.");
    }
}
