//! Offers and finds services.

use std::sync::Arc;

use pyo3::prelude::*;
use spinglass::{BadService, Health, Instance, Service};

use crate::call::Call;
use crate::error::{Failure, Result};
use crate::runtime::Tied;

/// The tuple of field values from which Python builds a service `Instance` record (see
/// `_records.py`).
type InstanceFields = (String, String, u16, Vec<String>, u8, &'static str, String, String, String);

fn fields(instance: &Arc<Instance>) -> InstanceFields {
    let Service { name, tags, weight, health, reason, .. } = instance.service.clone();
    let (host, port) = (instance.address.ip().to_string(), instance.address.port());
    let (node, zone) = (instance.agent.to_string(), instance.zone.to_string());
    (name, host, port, tags, weight, health.word(), reason, node, zone)
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Services(pub(crate) Tied<spinglass::Services>);

#[pymethods]
impl Services {
    fn offer(
        &self,
        name: &str,
        port: i64,
        host: Option<&str>,
        tags: Vec<String>,
        weight: i64,
    ) -> Result<Call> {
        let port = port.try_into().map_err(|_| Failure::invalid(BadService::Port))?;
        let weight = weight.try_into().map_err(|_| Failure::invalid(BadService::Weight))?;
        let address = host.map(str::parse).transpose();
        let address = address.map_err(|_| Failure::invalid("host must be an IP address"))?;
        let service = Service { address, tags, weight, ..Service::new(name, port) };
        let runtime = Arc::clone(&self.0.runtime);
        self.0.call(|services| async move {
            Ok(Offer(runtime.tie(Arc::new(services.offer(service).await?))))
        })
    }

    fn find(&self, name: String) -> Result<Call> {
        self.0.call(|services| async move {
            let found = services.lookup(&name, None).await?;
            Ok((found.instances.iter().map(fields).collect::<Vec<_>>(), !found.is_partial))
        })
    }

    fn pick(&self, name: String) -> Result<Call> {
        self.0.call(|services| async move { Ok(services.pick(&name).await?.as_ref().map(fields)) })
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Offer(Tied<Arc<spinglass::Offer>>);

#[pymethods]
impl Offer {
    fn report(&self, health: &str, reason: String) -> Result<Call> {
        let all = [Health::Passing, Health::Warning, Health::Draining, Health::Failing];
        let Some(health) = all.into_iter().find(|it| it.word() == health) else {
            let words = all.map(Health::word).join(", ");
            return Err(Failure::invalid(format!("invalid health {health:?}: use one of {words}")));
        };
        self.0.call(|offer| async move { Ok(offer.report(health, &reason).await?) })
    }

    fn close(&self) {
        self.0.clear();
    }
}
