//! Checks whether options configure this command's own member. If so, the command does not go
//! through this machine's agent.

use spinglass::Value;

use super::{Join, ReplyPortsMode};

impl Join {
    /// Defaults the region to `/` unless an option or a certificate sets one. This keeps a new
    /// agent from joining the group of another agent on the same machine.
    pub(crate) fn default_to_root_region(&mut self) {
        if self.region.is_empty() && self.certificate.is_none() {
            self.region = "/".into();
        }
    }

    /// Marks the member as an agent (daemon), which never gives up its port. An agent with
    /// persistent state also saves its identity key, which the store's log needs after a restart.
    pub(crate) fn run_as_agent(&mut self, attributes: Vec<(String, Value)>) {
        self.is_agent = true;
        self.attributes = attributes;
    }

    /// Whether any join option is set, so that the command must start its own node instead of using
    /// the local agent.
    pub(crate) fn configures_member(&self) -> bool {
        let Self {
            bind,
            advertise,
            seeds,
            group_key,
            identity,
            state,
            data_dir,
            certificate,
            trust,
            revoked,
            policy,
            rotate_every,
            region,
            name,
            interface,
            multicast,
            relay,
            path: _,
            relay_trust,
            relay_proxy,
            datagram,
            pace,
            receive_max,
            streams_max,
            region_max,
            members_max,
            buffer_max,
            history_max,
            history_age,
            wan,
            nines,
            reply_ports,
            record,
            keep_identity,
            in_memory: _,
            is_agent: _,
            attributes: _,
        } = self;
        let files = [group_key, identity, state, data_dir, certificate, policy, record];
        let places =
            [bind.is_some(), advertise.is_some(), interface.is_some(), multicast.is_some()];
        let lists = [!seeds.is_empty(), !trust.is_empty(), !revoked.is_empty()];
        let relayed = [relay.is_some(), !relay_trust.is_empty(), relay_proxy.is_some()];
        let paces = [datagram.is_some(), pace.is_some(), receive_max.is_some(), nines.is_some()];
        files.iter().any(|file| file.is_some())
            || places.contains(&true)
            || lists.contains(&true)
            || relayed.contains(&true)
            || paces.contains(&true)
            || [streams_max, region_max, members_max, buffer_max].iter().any(|it| it.is_some())
            || [region, name].iter().any(|text| !text.is_empty())
            || history_max.is_some()
            || history_age.is_some()
            || rotate_every.is_some()
            || *wan
            || *keep_identity
            || *reply_ports != ReplyPortsMode::Flooded
    }
}
