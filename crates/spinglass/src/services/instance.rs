//! A service at a machine, as other agents see it.

use std::net::SocketAddr;
use std::sync::Arc;

use spinglass_core::MemberId;
use spinglass_core::table::{Row, ZonePath};

use super::service::Service;

/// Whether a machine answers this agent's probes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Contact {
    /// The machine answers probes, or this agent does not probe it.
    #[default]
    Answers,
    /// The machine missed some probes. They may have been lost.
    Doubtful,
    /// The machine missed more probes than packet loss explains.
    Silent,
}

/// One server of a service, with its address, location and health, as seen through service
/// discovery.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instance {
    /// The advertised service definition, with its health.
    pub service: Service,
    /// The name of the machine's agent.
    pub agent: Arc<str>,
    /// The member id of the instance's agent, if that agent is in this node's region.
    pub member: Option<MemberId>,
    /// The region of the instance's agent.
    pub zone: ZonePath,
    /// Where clients reach the instance.
    pub address: SocketAddr,
    /// Whether the instance's machine answers this agent just now.
    pub contact: Contact,
    /// The number of levels up the zone tree from this agent to a zone that also contains the
    /// instance; 0 in the same region.
    pub distance: usize,
    /// The table attributes of the instance's machine, provided only for weighting policies to
    /// read.
    pub attributes: Option<Arc<Row>>,
    /// The weight that the service's policy assigns, overriding the instance's own; 0 excludes the
    /// instance.
    pub policy_weight: Option<u8>,
}

/// All instances of a service, sorted by machine and port.
pub type Instances = Arc<[Arc<Instance>]>;

/// The result of a search for a service.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lookup {
    /// The instances that were found.
    pub instances: Instances,
    /// Whether there may be usable instances that are not known yet, as in a region that does not
    /// answer. An empty result then does not mean that there are none.
    pub is_partial: bool,
}

impl From<Instances> for Lookup {
    fn from(instances: Instances) -> Self {
        Self { instances, is_partial: false }
    }
}

impl Instance {
    /// Creates an instance in the root zone, with its machine marked as reachable.
    #[must_use]
    pub fn new(service: Service, agent: impl Into<Arc<str>>, address: SocketAddr) -> Self {
        Self {
            service,
            agent: agent.into(),
            member: None,
            zone: ZonePath::root(),
            address,
            contact: Contact::default(),
            distance: 0,
            attributes: None,
            policy_weight: None,
        }
    }

    /// The instance's name in the fleet, which outlasts restarts: `/eu/paris/web1:8080`.
    #[must_use]
    pub fn name(&self) -> String {
        instance_name(&self.zone, &self.agent, self.service.port)
    }

    /// Whether the service instance is healthy, and not excluded by the service's weighting policy.
    #[must_use]
    pub fn is_allowed(&self) -> bool {
        self.service.health.is_usable() && self.policy_weight != Some(0)
    }
}

pub(super) fn instance_name(region: &ZonePath, agent: &str, port: u16) -> String {
    format!("{}/{agent}:{port}", region.as_str().trim_end_matches('/'))
}
