//! The services that this node offers, and their attribute in its row.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use spinglass_core::table::{Name, SetError, Value};
use spinglass_core::{Driver, Node, Now};
use tokio::sync::oneshot;

use super::Shared;
use super::instance::instance_name;
use super::service::{Health, Service, written};
use super::{SERVICES_ATTRIBUTE as ATTRIBUTE, SERVICES_MAX, ServiceError};
use spinglass_node::runtime::inbox::{Act, Command};

/// The longest service list, in bytes, stored inline in the agent's table row, which holds about
/// 700 bytes in all. A longer list becomes an object that the row refers to.
const TEXT_BYTES_MAX: usize = 320;

/// A service of this node, by name and port.
type Key = (String, u16);
/// Services that are offered, by name and port.
pub(super) type Offered = Mutex<BTreeMap<Key, Service>>;

/// A service that this node offers. Dropping it withdraws the service.
#[derive(Debug)]
pub struct Offer {
    shared: Arc<Shared>,
    key: Key,
}

impl Offer {
    pub(super) async fn begin(shared: Arc<Shared>, service: Service) -> Result<Self, ServiceError> {
        service.check()?;
        let key = (service.name.clone(), service.port);
        let written = {
            let mut all = lock(&shared.services.own);
            if all.contains_key(&key) {
                return Err(ServiceError::Offered { name: key.0, port: key.1 });
            }
            if all.len() >= SERVICES_MAX {
                return Err(ServiceError::TooMany);
            }
            let is_first = all.is_empty();
            all.insert(key.clone(), service);
            write_attribute(&shared, &all, is_first)
        };
        // Dropping the offer withdraws it, if the row has no space for it.
        let offer = Self { shared, key };
        if let Err(error) = written.await.map_err(|_| ServiceError::Closed)? {
            if error == ServiceError::Taken {
                // Nothing was written, so there is nothing to undo.
                lock(&offer.shared.services.own).remove(&offer.key);
            }
            return Err(error);
        }
        Ok(offer)
    }

    /// Returns the service definition and health that this node currently advertises.
    #[must_use]
    pub fn service(&self) -> Service {
        let all = lock(&self.shared.services.own);
        all.get(&self.key).cloned().unwrap_or_else(|| Service::new(&self.key.0, self.key.1))
    }

    /// The [name](super::Instance::name) of this instance.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn name(&self) -> Result<String, ServiceError> {
        let own = self.shared.inspect(|node| (node.table().region().clone(), own_name(node)));
        let (region, agent) = own.await.ok_or(ServiceError::Closed)?;
        Ok(instance_name(&region, &agent, self.key.1))
    }

    /// Publishes the service's health. The reason may be empty.
    ///
    /// # Errors
    /// The agent's row has no space for it, or the node is gone.
    pub async fn report(&self, health: Health, reason: &str) -> Result<(), ServiceError> {
        let reason = if health == Health::Passing { "" } else { reason };
        self.change(|service| (service.health, service.reason) = (health, reason.into())).await
    }

    /// Sets the instance's load-balancing weight, from 1 to 255, and its reported load, in percent.
    ///
    /// # Errors
    /// As [`report`](Self::report).
    pub async fn weigh(&self, weight: u8, load: Option<u8>) -> Result<(), ServiceError> {
        self.change(|service| (service.weight, service.load) = (weight.max(1), load)).await
    }

    /// Replaces the tags advertised for this service instance.
    ///
    /// # Errors
    /// A tag is malformed, or as [`report`](Self::report).
    pub async fn mark(&self, tags: Vec<String>) -> Result<(), ServiceError> {
        let mut service = self.service();
        service.tags.clone_from(&tags);
        service.check()?;
        self.change(|service| service.tags = tags).await
    }

    /// Atomically replaces the advertised service, except its name and port, so that it never
    /// disappears from discovery.
    ///
    /// # Errors
    /// The service is malformed, or as [`report`](Self::report).
    pub async fn update(&self, service: Service) -> Result<(), ServiceError> {
        let service = Service { name: self.key.0.clone(), port: self.key.1, ..service };
        service.check()?;
        let written = {
            let mut all = lock(&self.shared.services.own);
            all.insert(self.key.clone(), service);
            write_attribute(&self.shared, &all, false)
        };
        written.await.map_err(|_| ServiceError::Closed)?
    }

    pub(crate) async fn change(
        &self,
        change: impl FnOnce(&mut Service) + Send,
    ) -> Result<(), ServiceError> {
        let written = {
            let mut all = lock(&self.shared.services.own);
            let Some(service) = all.get_mut(&self.key) else { return Ok(()) };
            let before = service.clone();
            change(service);
            if *service == before {
                return Ok(());
            }
            write_attribute(&self.shared, &all, false)
        };
        written.await.map_err(|_| ServiceError::Closed)?
    }
}

impl Drop for Offer {
    fn drop(&mut self) {
        let mut all = lock(&self.shared.services.own);
        if all.remove(&self.key).is_some() {
            drop(write_attribute(&self.shared, &all, false));
        }
    }
}

/// The name of this node's agent.
pub(super) fn own_name(node: &Node) -> String {
    node.table().own_next().get("id").and_then(Value::as_text).unwrap_or_default().into()
}

fn lock(offered: &Offered) -> std::sync::MutexGuard<'_, BTreeMap<Key, Service>> {
    offered.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Queues a write of the service list to this agent's table row. The caller holds the lock, which
/// keeps writes in order. With `is_first`, fails if a user has set the attribute.
fn write_attribute(
    shared: &Shared,
    all: &BTreeMap<Key, Service>,
    is_first: bool,
) -> oneshot::Receiver<Result<(), ServiceError>> {
    let text = written(all.values());
    let (answer, result) = oneshot::channel();
    let own_text = shared.services.own_text.clone();
    let set = move |driver: &mut Driver, now: Now| {
        let is_taken = is_first && driver.node().table().own_next().get(ATTRIBUTE).is_some();
        let set = if is_taken {
            Err(ServiceError::Taken)
        } else {
            put(driver, now, text.clone()).map_err(ServiceError::from)
        };
        if set.is_ok() {
            own_text.send_replace(Some(text));
        }
        drop(answer.send(set));
    };
    // A node that is gone drops the answer.
    drop(shared.inbox.command(Command::Act(Act(Box::new(set)))));
    result
}

fn put(driver: &mut Driver, now: Now, text: String) -> Result<(), SetError> {
    let name = Name::new(ATTRIBUTE).expect("a legal name");
    if text.len() <= TEXT_BYTES_MAX {
        let value = if text.is_empty() { Value::Null } else { Value::text(&text) };
        match driver.set_attributes(now, &[(name.clone(), value)]) {
            Err(SetError::TooLarge { .. }) => (),
            set => return set,
        }
    }
    driver.put_object(now, name, text.into()).map(drop)
}
