//! Charges the bodies of requests and responses to the agent's budget for clients.
//!
//! A small body needs no charge, so `/healthz` and ordinary calls work however full the budget is.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::Response;
use hyper::body::Frame;
use spinglass_agent::budget::{Budget, Charge, SMALL_BYTES};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::PollSemaphore;

use super::sse::{self, SseEvent};
use super::{BODY_BYTES_MAX, Problem};

/// The frames of a stream that may wait unsent. hyper would take 16.
const UNSENT_FRAMES_MAX: usize = 2;

/// Refuses a request or its answer if the budget has no room for it.
pub(super) async fn within_budget(
    State(budget): State<Budget>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let declared = request.body().size_hint().upper().unwrap_or(u64::MAX);
    let received = budget.charge_buffer(declared.min(BODY_BYTES_MAX as u64) as usize)?;
    let response = next.run(request).await;
    drop(received);
    let is_event_stream =
        response.headers().get(header::CONTENT_TYPE).is_some_and(|it| it == sse::MEDIA_TYPE);
    let (parts, body) = response.into_parts();
    let body = match body.size_hint().exact() {
        Some(bytes) if bytes <= SMALL_BYTES as u64 => body,
        Some(_) => {
            // A body of known size is in memory already.
            let whole = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
            let charge = budget.charge_buffer(whole.len())?;
            Bytes::from_owner(Unsent { bytes: whole, _charge: charge, _place: None }).into()
        }
        None => {
            let places = PollSemaphore::new(Arc::new(Semaphore::new(UNSENT_FRAMES_MAX)));
            Body::new(Metered { body, budget, places, is_event_stream })
        }
    };
    Ok(Response::from_parts(parts, body))
}

/// Bytes that hyper drops once it has written them.
struct Unsent {
    bytes: Bytes,
    _charge: Charge,
    _place: Option<OwnedSemaphorePermit>,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// A streamed body that makes each frame only when the client has taken the earlier ones.
struct Metered {
    body: Body,
    budget: Budget,
    places: PollSemaphore,
    is_event_stream: bool,
}

impl HttpBody for Metered {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let place = ready!(self.places.poll_acquire(cx));
        let bytes = match ready!(Pin::new(&mut self.body).poll_frame(cx)) {
            Some(Ok(frame)) if frame.is_data() => frame.into_data().unwrap_or_default(),
            other => return Poll::Ready(other),
        };
        let bytes = match self.budget.charge_buffer(bytes.len()) {
            Ok(charge) => Bytes::from_owner(Unsent { bytes, _charge: charge, _place: place }),
            Err(refusal) if self.is_event_stream => {
                self.body = Body::empty();
                SseEvent::refusal(refusal).into_frame()
            }
            Err(refusal) => return Poll::Ready(Some(Err(axum::Error::new(refusal)))),
        };
        Poll::Ready(Some(Ok(Frame::data(bytes))))
    }
}

#[cfg(test)]
mod tests {
    use axum::routing::{get, put};
    use axum::{Router, middleware};
    use futures_util::{FutureExt as _, StreamExt as _, stream};
    use hyper::service::Service as _;
    use hyper_util::service::TowerToHyperService;

    use super::*;

    const LARGE: usize = 400 << 10;

    async fn call(budget: &Budget, method: &str, path: &str, body: Vec<u8>) -> Response {
        let events =
            |bytes| sse::answer(stream::repeat_with(move || SseEvent::message(&"x".repeat(bytes))));
        let router = Router::new()
            .route("/small", get(async || "here"))
            .route("/large", get(async || vec![0; LARGE]))
            .route("/upload", put(async |_: Bytes| ()))
            .route("/events/small", get(async move || events(100)))
            .route("/events/large", get(async move || events(LARGE)))
            .layer(middleware::from_fn_with_state(budget.clone(), within_budget));
        let request = Request::builder().method(method).uri(path).body(Body::from(body)).unwrap();
        TowerToHyperService::new(router).call(request).await.unwrap()
    }

    #[tokio::test]
    async fn unread_answers_refuse_further_large_ones_until_they_are_dropped() {
        let budget = Budget::new(1 << 20);
        let get = async |path| call(&budget, "GET", path, Vec::new()).await;
        let unread = [get("/large").await, get("/large").await];
        assert_eq!(get("/large").await.status(), 503);
        assert_eq!(call(&budget, "PUT", "/upload", vec![0; LARGE]).await.status(), 503);
        assert_eq!(get("/small").await.status(), 200);
        let frames: Vec<_> =
            get("/events/large").await.into_body().into_data_stream().collect().await;
        let [Ok(last)] = &frames[..] else { panic!("{} frames", frames.len()) };
        assert!(last.starts_with(b"event: error\ndata: {\"detail\":\"the agent's 1 MiB"));
        drop(unread);
        assert_eq!(budget.used(), 0);
        assert_eq!(get("/large").await.status(), 200);
    }

    #[tokio::test]
    async fn a_stream_makes_a_frame_only_when_an_earlier_one_is_written() {
        let response = call(&Budget::default(), "GET", "/events/small", Vec::new()).await;
        let mut frames = response.into_body().into_data_stream();
        let unsent = (frames.next().await, frames.next().await);
        assert!(frames.next().now_or_never().is_none());
        drop(unsent);
        assert!(frames.next().await.is_some());
    }
}
