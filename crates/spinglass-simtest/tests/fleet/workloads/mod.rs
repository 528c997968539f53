//! The clients of a run. Each workload uses one feature, and checks what users can observe of it.

mod items;
mod jobs;
mod light_topic;
mod membership;
mod mqtt;
mod ordered;
mod requests;
mod retained;
mod services;
mod store;
mod table;
mod topics;

use std::fmt::Display;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use crate::findings::Promise;
use crate::fleet::Fleet;
use crate::member::Member;
use crate::plan::Plan;
use crate::world::World;

pub(crate) type Task<T> = Pin<Box<dyn Future<Output = T>>>;
pub(crate) type Probe = Task<Result<(), Failure>>;

pub(crate) trait Workload {
    /// Returns the guarantee that counts as violated if this workload's `probe` never returns.
    fn promise(&self) -> Promise;

    /// Starts this workload's clients at a member that has just started.
    fn attach(self: Rc<Self>, _member: &Rc<Member>) {}

    /// Checks, in a member's process, that the member has received everything guaranteed to it, and
    /// that this workload's calls succeed there.
    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe;

    /// Runs the workload's final checks on its recorded history of operations, and frees that
    /// history.
    fn finish(self: Rc<Self>, _fleet: Rc<Fleet>) -> Task<()> {
        Box::pin(async {})
    }
}

/// The reason why a probe has not succeeded yet.
pub(crate) struct Failure {
    pub(crate) promise: Promise,
    pub(crate) detail: String,
}

impl Failure {
    pub(crate) fn new(promise: Promise, detail: impl Display) -> Self {
        Self { promise, detail: detail.to_string() }
    }
}

/// The time after which the manual promises that a subscription or a worker is known everywhere.
pub(crate) fn subscription_delay(plan: &Plan) -> Duration {
    Duration::from_secs(10) + plan.longest_round_trip() * 10
}

/// The workloads that a plan has switched on.
pub(crate) fn of(world: &Rc<World>) -> Vec<Rc<dyn Workload>> {
    let (features, world) = (world.plan.features, || Rc::clone(world));
    let all: [Option<Rc<dyn Workload>>; 15] = [
        Some(Rc::new(membership::Membership(world()))),
        features.topics.map(|load| Rc::new(topics::Topics::new(world(), load)) as _),
        features.topics.map(|_| Rc::new(light_topic::LightTopic(world())) as _),
        features.retained.map(|bytes| Rc::new(retained::Retained::new(world(), bytes)) as _),
        features.table.then(|| Rc::new(table::Table::new(world())) as _),
        features.services.then(|| Rc::new(services::Services::new(world())) as _),
        features.store.then(|| Rc::new(store::Keys::new(world())) as _),
        features.store.then(|| Rc::new(store::Locks::new(world())) as _),
        features.store.then(|| Rc::new(store::Expiry(world())) as _),
        features.large_value.map(|bytes| Rc::new(store::LargeValue::new(world(), bytes)) as _),
        features.ordered.then(|| Rc::new(ordered::OrderedTopic::new(world())) as _),
        features.items.then(|| Rc::new(items::Items::new(world())) as _),
        features.requests.then(|| Rc::new(requests::Requests(world())) as _),
        features.jobs.then(|| Rc::new(jobs::Jobs::new(world())) as _),
        features.mqtt.then(|| mqtt::Mqtt::start(world()) as _),
    ];
    all.into_iter().flatten().collect()
}
