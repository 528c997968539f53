//! Locks by HTTP: a lock is held as long as its request stays open, and a lost lock ends the
//! connection.

use std::convert::Infallible;
use std::time::Duration;

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Guard, LOCK_GRACE, LockOptions, Locked};
use spinglass_agent::types::LockInfo;
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::auth::Authenticated;
use super::store::NoParameters;
use super::{Api, Problem};

/// Lists the locks that are held.
pub(super) async fn list(
    State(api): State<Api>,
    query: Result<Query<NoParameters>, QueryRejection>,
) -> Result<Json<Vec<LockInfo>>, Problem> {
    query?;
    Ok(Json(api.agent.locks().await?))
}

/// The parameters of a request for a lock.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Options {
    /// Whether the request waits while another caller holds the lock.
    #[serde(default)]
    wait: bool,
    /// The least length of the lease, in seconds.
    lease: Option<u64>,
}

/// Takes a lock, and holds it until the client closes the connection.
pub(super) async fn acquire(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    name: Result<Path<String>, PathRejection>,
    options: Result<Query<Options>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(name), Query(Options { wait, lease })) = (name?, options?);
    let permit = api.place()?;
    let options = LockOptions::default().wait(wait).lease(lease.map(Duration::from_secs));
    let Locked::Held(guard) = api.agent.lock_with(&caller, &name, &options, None).await? else {
        let detail = format!("somebody else holds {name:?}: ?wait=true waits for it");
        return Err(Problem::new(StatusCode::CONFLICT, detail));
    };
    let granted = json!({ "name": name, "fence": guard.fence().0 }).to_string() + "\n";
    let holder = Holder { guard: Some(guard), server: api.closed.clone() };
    let lost = async move {
        holder.lost().await;
        drop(permit);
        Bytes::from_static(b"{\"lost\":true}\n")
    };
    let lines = stream::iter([granted.into()]).chain(stream::once(lost)).map(Ok::<_, Infallible>);
    let headers = [(header::CONTENT_TYPE, "application/x-ndjson"), (header::CONNECTION, "close")];
    Ok((headers, Body::from_stream(lines)).into_response())
}

/// Holds a distributed lock for an HTTP client, and releases it when the connection closes.
struct Holder {
    guard: Option<Guard>,
    /// A shutdown signal: the channel's sender is dropped when the HTTP server stops.
    server: watch::Receiver<()>,
}

impl Holder {
    async fn lost(&self) {
        if let Some(guard) = &self.guard {
            guard.lost().await;
        }
    }
}

impl Drop for Holder {
    /// Delays releasing the lock by a grace period if the server is shutting down, since the client
    /// may still be working under it.
    fn drop(&mut self) {
        if self.server.has_changed().is_err()
            && let Ok(runtime) = Handle::try_current()
        {
            let guard = self.guard.take();
            runtime.spawn(async move {
                tokio::time::sleep(LOCK_GRACE).await;
                drop(guard);
            });
        }
    }
}
