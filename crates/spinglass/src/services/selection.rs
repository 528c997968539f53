//! Chooses the instances that new clients are sent to, and their shares.

use std::sync::Arc;

use super::instance::{Contact, Instance};

/// The divisor applied to an instance's weight while its machine has missed some probes.
const DOUBTFUL_PART: u8 = 10;

/// Selects the instances that new clients may use, with their effective weights at this node.
///
/// - The service's policy holds, unless it leaves none that works.
/// - Only the nearest ones are used. If they are too busy, the next ones get the excess.
/// - A machine in doubt gets few clients, and a silent one none. If more than half do not answer,
///   this agent's own network is the likelier cause, and all are used.
#[must_use]
pub fn usable(instances: &[Arc<Instance>]) -> Vec<Arc<Instance>> {
    let mut usable: Vec<_> = instances.iter().filter_map(allowed).collect();
    if usable.is_empty() {
        usable.extend(instances.iter().filter(|it| it.service.health.is_usable()).cloned());
    }
    let at = |distance: usize| {
        answering(usable.iter().filter(|it| it.distance == distance).cloned().collect())
    };
    let distances = usable.iter().map(|it| it.distance);
    let Some(nearest) = distances.clone().min() else { return Vec::new() };
    let mut near = at(nearest);
    let overflow = distances.filter(|it| *it > nearest).min();
    let (Some(excess), Some(overflow)) = (excess(&near), overflow) else { return near };
    let weight = |all: &[Arc<Instance>]| all.iter().map(|it| f64::from(it.service.weight)).sum();
    let (far, own): (_, f64) = (at(overflow), weight(&near));
    let part = own * excess / (1.0 - excess) / weight(&far);
    let share = |it: &Instance| (f64::from(it.service.weight) * part).round() as u8;
    near.extend(far.iter().map(|it| with_weight(it, share(it))));
    near
}

fn allowed(it: &Arc<Instance>) -> Option<Arc<Instance>> {
    it.is_allowed().then(|| with_weight(it, it.policy_weight.unwrap_or(it.service.weight)))
}

fn answering(all: Vec<Arc<Instance>>) -> Vec<Arc<Instance>> {
    if all.iter().filter(|it| it.contact == Contact::Answers).count() * 2 < all.len() {
        return all;
    }
    let judged = |it: Arc<Instance>| match it.contact {
        Contact::Answers => Some(it),
        Contact::Doubtful => Some(with_weight(&it, it.service.weight / DOUBTFUL_PART)),
        Contact::Silent => None,
    };
    all.into_iter().filter_map(judged).collect()
}

fn with_weight(instance: &Arc<Instance>, weight: u8) -> Arc<Instance> {
    let mut instance = Arc::clone(instance);
    if instance.service.weight != weight {
        Arc::make_mut(&mut instance).service.weight = weight.max(1);
    }
    instance
}

/// The mean load of the nearest instances, in percent, above which some clients are sent to more
/// distant ones.
const BUSY: f64 = 80.0;
/// The largest share of clients that is sent to more distant instances.
const EXCESS_MAX: f64 = 0.5;

/// Returns the fraction of clients to divert from these instances; `None` unless they report a mean
/// load above `BUSY`.
fn excess(instances: &[Arc<Instance>]) -> Option<f64> {
    let loads: Vec<f64> =
        instances.iter().filter_map(|it| it.service.load.map(f64::from)).collect();
    let mean = loads.iter().sum::<f64>() / loads.len().max(1) as f64;
    (mean > BUSY).then(|| ((mean - BUSY) / mean).min(EXCESS_MAX))
}

/// Whether the local instances of a service are unusable or too busy, so that clients need
/// instances in other regions.
#[must_use]
pub fn needs_others(near: &[Arc<Instance>]) -> bool {
    !near.iter().any(|it| it.is_allowed()) || excess(&usable(near)).is_some()
}

/// The index of one of these instances, drawn by weight with a random number.
#[must_use]
pub fn drawn(instances: &[Arc<Instance>], random: u64) -> Option<usize> {
    let all: u64 = instances.iter().map(|it| u64::from(it.service.weight)).sum();
    let mut left = random.checked_rem(all)?;
    instances.iter().position(|it| {
        let weight = u64::from(it.service.weight);
        let is_it = left < weight;
        left = left.saturating_sub(weight);
        is_it
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Service;

    fn instance(distance: usize, load: Option<u8>, is_silent: bool) -> Arc<Instance> {
        let mut service = Service::new("web", 80);
        service.load = load;
        let contact = if is_silent { Contact::Silent } else { Contact::Answers };
        let plain = Instance::new(service, "a", ([10, 0, 0, 1], 80).into());
        Arc::new(Instance { contact, distance, ..plain })
    }

    #[test]
    fn nearby_service_instances_are_preferred_until_they_are_busy() {
        let weights = |all: &[Arc<Instance>]| -> Vec<(usize, u8)> {
            usable(all).iter().map(|it| (it.distance, it.service.weight)).collect()
        };
        let far = [instance(1, None, false), instance(1, None, false), instance(2, None, false)];
        let with = |near: &[Arc<Instance>]| [near, &far[..]].concat();
        assert_eq!(weights(&with(&[instance(0, Some(79), false)])), [(0, 100)]);
        // A fifth of the clients is too much: two far ones share it.
        assert_eq!(weights(&with(&[instance(0, Some(100), false)])), [(0, 100), (1, 13), (1, 13)]);
        assert_eq!(weights(&far), [(1, 100), (1, 100)]);
        assert!(weights(&[]).is_empty());
    }

    #[test]
    fn a_few_lost_probes_lower_an_instances_weight_without_removing_it() {
        let good = instance(0, None, false);
        let doubtful = Arc::new(Instance { contact: Contact::Doubtful, ..Instance::clone(&good) });
        let weights = usable(&[good, doubtful]).into_iter().map(|it| it.service.weight);
        assert_eq!(weights.collect::<Vec<_>>(), [100, 10]);
    }

    #[test]
    fn unresponsive_instances_are_excluded_unless_they_are_the_majority() {
        let (good, doubtful) = (instance(0, None, false), instance(0, None, true));
        let all = |these: &[&Arc<Instance>]| {
            usable(&these.iter().map(|it| Arc::clone(it)).collect::<Vec<_>>()).len()
        };
        assert_eq!(all(&[&good, &good, &doubtful]), 2);
        assert_eq!(all(&[&good, &doubtful]), 1);
        assert_eq!(all(&[&good, &doubtful, &doubtful]), 3);
        assert_eq!(all(&[&doubtful]), 1);
    }
}
