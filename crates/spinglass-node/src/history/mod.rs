//! The calls by which a subscription that is [behind](crate::delivery::catch_up) reads a
//! publisher's [history](crate::history_log). `docs/internals/history.md` has the protocol.

mod allowance;
mod client;
mod lease;
pub mod own;
mod pages;
mod prefetch;
mod server;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use tokio::sync::{Semaphore, mpsc};

use self::pages::Cache;
use self::wire::Call;
pub use self::wire::reencode;
use crate::connection::{CallError, Incoming, Priority, Request, Responder, UNRESTRICTED};
use crate::delivery::queue::Read;
use crate::delivery::topics::id_of;
use crate::env::{self, Ticks};
use crate::history_log::PAGE_BYTES_MAX;
use crate::shared::Shared;

/// The service at which members read a history.
const SERVICE: &str = "&histories";
/// Further calls are declined, and repeated by their callers.
const CALLS_MAX: usize = 4096;
/// The number of calls that read the disk at once.
const READS_MAX: usize = 8;

/// The state of a member's reading and serving of histories.
#[derive(Debug)]
struct Service {
    shared: Arc<Shared>,
    cache: Cache,
    reads: Semaphore,
}

impl Service {
    /// Makes a call, which may be to this member.
    async fn call(
        &self,
        to: MemberId,
        call: &Call,
        priority: Priority,
        patience: Duration,
    ) -> Result<Bytes, CallError> {
        if to == self.shared.id() {
            return self.answer(to, call).await.ok_or(CallError::Refused);
        }
        let request = Request {
            to,
            service: id_of(SERVICE),
            answer_topic: UNRESTRICTED.into(),
            priority,
            body: call.encode().into(),
            answer_bytes_max: 2 * PAGE_BYTES_MAX,
        };
        Arc::clone(&self.shared.connections).fetch(request, patience).await
    }

    /// Refuses a call. A reader's first call is a hold, whose refusal means that there is no
    /// history. So a member that has one answers with nothing instead.
    fn decline(&self, call: &Call, responder: Responder) {
        if matches!(call, Call::Hold(_)) && self.shared.history.limits().bytes() > 0 {
            responder.respond(Priority::High, Bytes::new());
        }
    }
}

/// Serves this member's history, and reads those of others, until the node stops.
pub(crate) async fn run(shared: Arc<Shared>, mut reads: mpsc::UnboundedReceiver<Read>) {
    let mut calls = shared.connections.listen(id_of(SERVICE), UNRESTRICTED);
    let (cache, permits) = (Cache::default(), Arc::new(Semaphore::new(CALLS_MAX)));
    let service = Arc::new(Service { shared, cache, reads: Semaphore::new(READS_MAX) });
    let serve = async {
        while let Some(Incoming { caller, request, responder }) = calls.recv().await {
            let Ok(call) = Call::parse(&request) else { continue };
            let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
                service.decline(&call, responder);
                continue;
            };
            let service = Arc::clone(&service);
            env::spawn(async move {
                let (answer, priority) = match &call {
                    Call::Relay { publisher, read } => {
                        (service.relay(caller, *publisher, read).await, Priority::Normal)
                    }
                    Call::Hold(_) => (service.answer(caller, &call).await, Priority::High),
                    _ => (service.answer(caller, &call).await, Priority::Normal),
                };
                match answer {
                    Some(answer) => responder.respond(priority, answer),
                    None => service.decline(&call, responder),
                }
                drop(permit);
            });
        }
    };
    let read = async {
        while let Some(read) = reads.recv().await {
            env::spawn(client::catch_up(Arc::clone(&service), read));
        }
    };
    let expire = async {
        let mut ticks = Ticks::every(pages::KEPT / 2);
        loop {
            ticks.tick().await;
            service.cache.expire();
        }
    };
    tokio::join!(serve, read, expire);
}
