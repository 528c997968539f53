//! Shared parts of `service haproxy` and `service render`: lists that bridge restarts of agents,
//! and the alarm `proxy`.

use anyhow::Result;
use spinglass_agent::escape::plain;
use spinglass_agent::services::InstanceInfo;
use tokio::net::UnixStream;

use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, ServiceRequest};

impl Client {
    /// Fetches a service's instances for a proxy. Returns `None` while the agent is starting, so
    /// that the proxy keeps its current server list.
    pub(super) async fn proxy_instances(&self, name: &str) -> Result<Option<Vec<InstanceInfo>>> {
        match self.call_services(ServiceRequest::ProxyInstances { name: name.into() }).await? {
            Answer::Instances(all) => Ok(Some(all)),
            Answer::Starting => Ok(None),
            _ => Err(unexpected()),
        }
    }

    /// The names of the region's services. `None` while the agent is starting.
    pub(super) async fn proxy_names(&self) -> Result<Option<Vec<String>>> {
        match self.call_services(ServiceRequest::ProxyNames).await? {
            Answer::Names(names) => Ok(Some(names)),
            Answer::Starting => Ok(None),
            _ => Err(unexpected()),
        }
    }
}

/// The current errors of a command that keeps a proxy's configuration up to date. Each is printed
/// once, and raises an alarm at the agent until it is resolved.
#[derive(Debug, Default)]
pub(super) struct Problems {
    current: Vec<String>,
    /// The open control connection to the agent, which keeps the `proxy` alarm raised until it
    /// closes.
    alarm: Option<UnixStream>,
}

impl Problems {
    pub(super) async fn set(&mut self, problems: Vec<String>, client: &Client) {
        let is_held = self.alarm.as_ref().is_some_and(|it| !matches!(it.try_read(&mut [0]), Ok(0)));
        if problems == self.current && is_held {
            return;
        }
        for new in problems.iter().filter(|it| !self.current.contains(it)) {
            eprintln!("spinglass: {}", plain(new));
        }
        self.alarm = match problems.join("; ") {
            text if text.is_empty() => None,
            text => client
                .open_stream(&Request::ProxyAlarm { text })
                .await
                .ok()
                .map(|it| it.into_inner()),
        };
        self.current = problems;
    }
}
