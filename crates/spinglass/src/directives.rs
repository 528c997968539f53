//! The handle to directives, by which an authorised member makes all members act.

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_core::directives::{Body, Directive, NewDirective};
use spinglass_core::internal::{awaits_directives, directives_revision};
use spinglass_core::table::TableRow;

use spinglass_node::env::{sleep, timeout};
use spinglass_node::error::{Closed, DirectiveError};
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared;

/// How long the issuer of a directive waits for the lists and rules of earlier ones. The wait has a
/// bound so that a member can be banned whose list never arrives.
const FETCH_WITHIN: Duration = Duration::from_secs(5);
const FETCH_POLL: Duration = Duration::from_millis(20);

/// A handle for issuing and listing directives: signed commands to all members, for group key
/// rotation, revocations, bans and packet dissemination.
#[derive(Debug, Clone)]
pub struct Directives {
    shared: Arc<Shared>,
}

/// A signed fleet-wide command (directive) that has neither expired nor been lifted.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StandingDirective {
    /// The name under which the directive is stored in the fleet-wide table.
    pub name: String,
    /// The command that members are to carry out, such as a key rotation or a ban.
    pub order: Directive,
    /// The member that issued the fleet-wide command (directive).
    pub given_by: MemberId,
    /// When the directive was issued, by the issuer's clock, in milliseconds since 1970.
    pub given_ms: u64,
    /// When the directive expires, by the issuer's clock, in milliseconds since 1970; `None` if it
    /// stays until it is lifted or replaced.
    pub lapses_ms: Option<u64>,
}

impl StandingDirective {
    fn of(row: &TableRow, now_ms: u64) -> Option<Self> {
        if row.is_removed() || row.has_lapsed(now_ms) {
            return None;
        }
        Some(Self {
            name: row.name().into(),
            order: Directive::of(row.attributes())?,
            given_by: row.member(),
            given_ms: row.issued_ms(),
            lapses_ms: row.lapses_ms(),
        })
    }
}

impl Directives {
    pub(crate) const fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }

    /// Issues a signed fleet-wide command (directive), which reaches all members within seconds.
    ///
    /// With a [state file](crate::Builder::state_file), it returns once this member has saved the
    /// directive. If it has none, or cannot write it, the directive holds all the same, and a
    /// warning is logged.
    ///
    /// # Errors
    /// This member may not issue the directive, it is invalid now, or the node is gone. Nothing
    /// changes then.
    pub async fn give(&self, directive: NewDirective) -> Result<(), DirectiveError> {
        // A directive may depend on earlier ones: a list must be newer, a ban must keep the lists
        // of its member, and a key must not reach revoked members.
        let awaits = || self.shared.act(|driver, now| awaits_directives(driver.node(), now));
        let is_rotation = directive == NewDirective::Rotate;
        let fetched = async {
            while awaits().await == Some(true) || is_rotation && self.has_fresh_list().await {
                sleep(FETCH_POLL).await;
            }
        };
        timeout(FETCH_WITHIN, fetched).await;
        let given = self.shared.act(|driver, now| driver.give_directive(now, directive)).await;
        given.ok_or(DirectiveError::Closed)??;
        if let Some(warning) = unsaved_directives(self).await {
            tracing::warn!("{warning}");
        }
        Ok(())
    }

    /// Returns the active fleet-wide commands (directives) that this member knows of, by name.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn list(&self) -> Result<Vec<StandingDirective>, Closed> {
        self.inspect(|node| {
            let wall = NodeStatus::of(node, None).wall();
            let now_ms = u64::try_from(wall.as_millis()).unwrap_or(u64::MAX);
            let rows = node.table().directives();
            let mut directives: Vec<_> =
                rows.filter_map(|row| StandingDirective::of(row, now_ms)).collect();
            directives.sort_by(|a, b| a.name.cmp(&b.name));
            directives
        })
        .await
    }

    /// Returns the generation number (epoch) of the group key with which this member encrypts its
    /// traffic.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn epoch(&self) -> Result<u32, Closed> {
        self.inspect(spinglass_core::Node::epoch).await
    }

    /// Whether a long list of revocations was given so lately that others may still fetch it.
    async fn has_fresh_list(&self) -> bool {
        let has_fresh = self.inspect(|node| {
            let now = NodeStatus::of(node, None).wall();
            node.table().directives().any(|row| {
                matches!(Directive::of(row.attributes()), Some(Directive::Revoke(Body::Object(_))))
                    && now.abs_diff(Duration::from_millis(row.issued_ms())) < FETCH_WITHIN
            })
        });
        has_fresh.await.unwrap_or(false)
    }

    async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&spinglass_core::Node) -> T + Send + 'static,
    ) -> Result<T, Closed> {
        self.shared.inspect(inspect).await.ok_or(Closed)
    }
}

/// Waits until a member has saved its directives. Returns a warning for the operator if it has not.
pub async fn unsaved_directives(directives: &Directives) -> Option<String> {
    let Some(progress) = directives.shared.directives_saved.clone() else {
        return Some(String::from(
            "this member runs in memory alone, so a restart of the whole fleet would forget the \
             directive, unless other agents have a data directory",
        ));
    };
    match directives.inspect(directives_revision).await {
        Ok(revision) => progress.wait(revision).await.err(),
        Err(Closed) => Some("this member has stopped before it saved the directive".into()),
    }
}
