//! Fetches the services and keys that a template asks for.
//!
//! Invariant: while the agent or the store cannot answer a call, its last result holds, so the
//! template still follows everything else.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use minijinja::Value;
use minijinja::value::Serde;
use spinglass_agent::types::ValueInfo;
use tokio::time::{sleep, timeout};

use super::template::{Call, Results, evaluate, servers};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, StoreRequest};

/// Maximum number of distinct function calls in one template.
const CALLS_MAX: usize = 4096;
/// The timeout of a store read when a cached result is available as a fallback.
const STORE_TIMEOUT: Duration = Duration::from_secs(2);
const STARTING_POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct Sources<'a> {
    client: &'a Client,
    /// Whether the output file already exists. If so, rendering waits for a starting agent instead
    /// of overwriting the file with empty results.
    has_file: bool,
    last: Results,
    store_error: Option<String>,
}

impl<'a> Sources<'a> {
    pub(super) const fn new(client: &'a Client, has_file: bool) -> Self {
        Self { client, has_file, last: Results::new(), store_error: None }
    }

    pub(super) fn store_problem(&self) -> Option<String> {
        self.store_error.as_ref().map(|it| format!("a template uses old values of keys: {it}"))
    }

    /// Renders a template. Its data needs show only during evaluation, so it is evaluated
    /// repeatedly until every call has a result.
    pub(super) async fn render(&mut self, source: &str) -> Result<String> {
        self.store_error = None;
        let (_, mut missing) = evaluate(source, &self.last);
        let mut results = Results::new();
        loop {
            let count = results.len() + missing.len();
            ensure!(
                count <= CALLS_MAX,
                "the template reads more than {CALLS_MAX} services and keys"
            );
            for call in missing {
                results.insert(call.clone(), self.fetch(&call).await?);
            }
            let (text, calls) = evaluate(source, &results);
            missing = calls.into_iter().filter(|call| !results.contains_key(call)).collect();
            if missing.is_empty() {
                self.last = results;
                return text.map_err(|error| self.explain(error));
            }
        }
    }

    fn explain(&self, error: minijinja::Error) -> anyhow::Error {
        let empty = self.last.iter().filter(|(_, it)| it.is_undefined() || it.len() == Some(0));
        let hints = empty.filter_map(|(call, value)| match call {
            Call::Service { name, .. } => Some(format!("; {name:?} has no working instance")),
            Call::Key(key) if value.is_undefined() => Some(format!("; there is no key {key:?}")),
            _ => None,
        });
        anyhow::anyhow!("{error}{}", hints.collect::<String>())
    }

    async fn fetch(&mut self, call: &Call) -> Result<Value> {
        loop {
            let fresh = match call {
                Call::Services => self.client.proxy_names().await?.map(Value::from),
                Call::Service { name, all } => {
                    self.client.proxy_instances(name).await?.map(|it| servers(&it, *all))
                }
                Call::Key(key) => {
                    let found = self.read(call, StoreRequest::Get { key: key.clone() }).await?;
                    found.map(|mut it| it.remove(key).map_or(Value::UNDEFINED, Value::from))
                }
                Call::Keys(prefix) => {
                    let found =
                        self.read(call, StoreRequest::List { prefix: prefix.clone() }).await?;
                    found.map(|it| Value::from(Serde(it)))
                }
            };
            match fresh.or_else(|| self.last.get(call).cloned()) {
                Some(value) => return Ok(value),
                None if self.has_file => sleep(STARTING_POLL_INTERVAL).await,
                None => return Ok(call.empty()),
            }
        }
    }

    /// Reads the store keys for a template function call. Returns `None` if the read fails and the
    /// call has a cached result to fall back on.
    async fn read(
        &mut self,
        call: &Call,
        asked: StoreRequest,
    ) -> Result<Option<BTreeMap<String, String>>> {
        let request = Request::Store(asked);
        let answer = if !self.last.contains_key(call) {
            self.client.call(&request).await?
        } else if self.store_error.is_some() {
            return Ok(None);
        } else {
            let answer = timeout(STORE_TIMEOUT, self.client.call(&request)).await;
            let answer = answer.unwrap_or_else(|_| bail!("the store does not answer"));
            self.store_error = answer.as_ref().err().map(|error| format!("{error:#}"));
            let Ok(answer) = answer else { return Ok(None) };
            answer
        };
        let Answer::Entries(entries) = answer else { return Err(unexpected()) };
        let texts = entries.into_iter().map(|entry| match entry.value {
            ValueInfo::Text(text) => Ok((entry.key, text)),
            ValueInfo::Hex(_) => bail!("the value of {:?} is not UTF-8 text", entry.key),
        });
        texts.collect::<Result<_>>().map(Some)
    }
}
