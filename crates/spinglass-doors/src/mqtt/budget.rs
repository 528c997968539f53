//! The limit on received but unhandled bytes, for all connections together.
//!
//! Connections are charged for bytes that have arrived, never for announced lengths. At the limit
//! only the oldest packet may grow, so one can always complete, and connections whose packet is
//! older than [`PATIENCE`] are evicted, oldest first. Small packets are never held up.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::time::Duration;

use tokio::time::Instant;

/// An MQTT connection that buffers fewer bytes than this does not count against the shared
/// receive-memory budget.
pub(super) const FREE_BYTES: usize = 4 << 10;
/// The limit on received but unhandled bytes, summed over all MQTT connections.
const BYTES_MAX: usize = 64 << 20;
/// How long an incomplete MQTT packet may hold memory that another connection needs, before its own
/// connection is evicted.
const PATIENCE: Duration = Duration::from_secs(5);

struct Charge {
    bytes: usize,
    since: Instant,
    waker: Waker,
}

#[derive(Default)]
struct Ledger {
    total: usize,
    last_ticket: u64,
    /// The bytes that each connection has buffered, keyed by an increasing ticket number, so the
    /// oldest comes first.
    charges: BTreeMap<u64, Charge>,
}

/// The memory budget for received but unhandled bytes, shared by all connections of an MQTT server.
#[derive(Clone, Default)]
pub(super) struct Budget(Arc<Mutex<Ledger>>);

impl Budget {
    pub(super) fn account(&self) -> Account {
        Account { budget: self.clone(), ticket: None }
    }

    fn lock(&self) -> MutexGuard<'_, Ledger> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One MQTT connection's handle for charging its buffered bytes to the shared receive-memory
/// budget.
pub(super) struct Account {
    budget: Budget,
    ticket: Option<u64>,
}

impl Account {
    /// Whether the shared receive-memory budget lets this MQTT connection buffer more than
    /// [`FREE_BYTES`] now. May evict other connections to make room.
    pub(super) fn may_grow(&self, now: Instant) -> bool {
        let ledger = &mut *self.budget.lock();
        while ledger.total >= BYTES_MAX
            && let Some(oldest) = ledger.charges.first_entry()
            && Some(*oldest.key()) != self.ticket
        {
            if self.ticket.is_none() || now < oldest.get().since + PATIENCE {
                return false;
            }
            let evicted = oldest.remove();
            ledger.total -= evicted.bytes;
            evicted.waker.wake();
        }
        true
    }

    /// Charges this MQTT connection's buffered bytes to the shared memory budget. Returns `false`
    /// if the connection was evicted.
    pub(super) fn charge(&mut self, bytes: usize, now: Instant, waker: &Waker) -> bool {
        if bytes < FREE_BYTES {
            self.release();
            return true;
        }
        let ledger = &mut *self.budget.lock();
        let ticket = self.ticket.get_or_insert_with(|| {
            ledger.last_ticket += 1;
            let charge = Charge { bytes: 0, since: now, waker: waker.clone() };
            ledger.charges.insert(ledger.last_ticket, charge);
            ledger.last_ticket
        });
        let Some(charge) = ledger.charges.get_mut(ticket) else { return false };
        ledger.total = ledger.total - charge.bytes + bytes;
        charge.bytes = bytes;
        true
    }

    /// Returns this connection's buffered bytes to the shared budget, and wakes the next connection
    /// in line.
    pub(super) fn release(&mut self) {
        let Some(ticket) = self.ticket.take() else { return };
        let ledger = &mut *self.budget.lock();
        ledger.total -= ledger.charges.remove(&ticket).map_or(0, |charge| charge.bytes);
        // The next in line may have been paused.
        if let Some((_, next)) = ledger.charges.first_key_value().filter(|it| *it.0 > ticket) {
            next.waker.wake_by_ref();
        }
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        self.release();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_the_mqtt_memory_limit_only_the_oldest_partial_packet_is_read_until_it_times_out() {
        let (budget, now, waker) = (Budget::default(), Instant::now(), Waker::noop());
        let [mut oldest, mut second, mut newest] = [(); 3].map(|()| budget.account());
        assert!(oldest.charge(BYTES_MAX / 2, now, waker) && second.may_grow(now));
        assert!(second.charge(BYTES_MAX / 2, now, waker) && newest.charge(FREE_BYTES, now, waker));
        assert!(oldest.may_grow(now) && !second.may_grow(now) && !newest.may_grow(now));

        assert!(newest.may_grow(now + PATIENCE));
        assert!(!oldest.charge(BYTES_MAX / 2, now, waker));
        assert!(second.charge(BYTES_MAX / 2, now, waker));
        drop((oldest, second, newest));
        assert_eq!(budget.lock().total, 0);
    }
}
