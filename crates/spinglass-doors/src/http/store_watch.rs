//! Changes of keys as server-sent events, which a client resumes with `Last-Event-ID`.
//!
//! Invariant: the latest id that a client has seen is never ahead of what it has received. Only the
//! last event of a revision or a state has an id: `REVISION@STORE`.

use axum::http::{HeaderMap, HeaderName};
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use serde_json::json;
use spinglass::Position;
use spinglass_agent::ErrorKind;
use spinglass_agent::kv::{Feed, Start, Update, UpdateKind};

use super::sse::{self, SseEvent};
use super::store::bad_request;
use super::{Api, Problem};

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
/// The event id sent while the client's keys match no revision, because it has a partial snapshot
/// or the store was replaced. Resuming from it causes a reset.
const INCOMPLETE: &str = "0";

/// Streams the changes of the keys with a prefix.
pub(super) fn watch(
    api: &Api,
    prefix: &str,
    from: Option<u64>,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    let (start, known) = start(from, headers)?;
    let (store, prefix, permit) = (api.agent.store()?.clone(), prefix.to_owned(), api.place()?);
    let budget = api.agent.budget().clone();
    let events = stream::once(async move {
        // The feed reports the same error.
        let (start, id) =
            start.in_store(&store, known.as_deref()).await.unwrap_or((Start::Reset, None));
        let state = (Feed::new(&store, &budget, &prefix, start), id, permit);
        stream::unfold(Some((state, start == Start::Current)), |state| async move {
            let ((mut feed, id, permit), begins_state) = state?;
            match feed.next().await {
                Ok(update) => {
                    let event = event(update, id.as_deref(), begins_state)?;
                    Some((event, Some(((feed, id, permit), false))))
                }
                // The agent is stopping. The client resumes at the next one.
                Err(error) if error.kind() == ErrorKind::Closed => None,
                Err(error) => {
                    let detail = json!({ "detail": error.to_string() }).to_string();
                    Some((SseEvent::of_kind("error", &detail).with_id(INCOMPLETE), None))
                }
            }
        })
    });
    Ok(sse::answer(events.flatten()))
}

/// Determines where a key watch resumes, and the id of the store that this refers to.
/// `Last-Event-ID` overrides `from`, since a reconnecting browser repeats the original query.
fn start(from: Option<u64>, headers: &HeaderMap) -> Result<(Start, Option<String>), Problem> {
    let Some(id) = headers.get(LAST_EVENT_ID).filter(|id| !id.is_empty()) else {
        return Ok((
            from.map_or(Start::Current, |revision| Start::After(Position(revision))),
            None,
        ));
    };
    let id = id.to_str().unwrap_or_default();
    if id == INCOMPLETE {
        return Ok((Start::Reset, None));
    }
    let (revision, store) = id.split_once('@').map_or((id, None), |(it, store)| (it, Some(store)));
    let invalid = |_| bad_request("invalid Last-Event-ID: send the id of an event, or a revision");
    Ok((Start::After(Position(revision.parse().map_err(invalid)?)), store.map(String::from)))
}

fn event(
    Update { kind, resume, .. }: Update,
    store: Option<&str>,
    begins_state: bool,
) -> Option<SseEvent> {
    let event = match &kind {
        UpdateKind::Reset => SseEvent::of_kind("reset", "{}"),
        UpdateKind::Set(entry) => SseEvent::of_kind("set", &serde_json::to_string(entry).ok()?),
        UpdateKind::Deleted { key, revision } => {
            SseEvent::of_kind("deleted", &json!({ "key": key, "revision": revision }).to_string())
        }
        // Progress: only the id advances.
        _ => SseEvent::empty(),
    };
    Some(match resume {
        Some(revision) => match store {
            Some(store) => event.with_id(&format!("{revision}@{store}")),
            None => event.with_id(&revision.to_string()),
        },
        None if begins_state || kind == UpdateKind::Reset => event.with_id(INCOMPLETE),
        None => event,
    })
}
