//! Scans of the table `items`. Cells are computed on demand: the table is wide, long and sparse.

use std::sync::Arc;
use std::time::Instant;

use rusqlite::Result;
use rusqlite::types::Value as Cell;
use spinglass_agent::items::INCOMPLETE;

use super::{Fetched, LiveCursor, Rows, failed};
use crate::sql::error::table_error;
use crate::sql::live::Condition;
use crate::sql::live::items::{ALL, TOPIC, TOPICS_MAX, pattern};

const NOT_A_TOPIC: &str =
    "no topic contains the wildcards + and #: select several by LIKE, as in LIKE 'harbour/%'";

impl LiveCursor {
    /// Fetches the rows of `items` for the topics that match `conditions`, reusing an earlier fetch
    /// of the same statement.
    pub(super) fn fetch_items(&self, conditions: &[Condition]) -> Result<Arc<Rows>> {
        let mut run = self.desk.run();
        let narrowest = conditions.iter().min_by_key(|it| it.operator != "=");
        let topics = match narrowest.map(|it| (&it.value, it.operator)) {
            Some((Cell::Null, _)) => return Ok(Arc::default()),
            Some((Cell::Text(text), operator)) => pattern(text, operator == "LIKE"),
            _ => Some(ALL.into()),
        };
        let Some(mut topics) = topics else {
            run.remark(super::Remark::Warning(NOT_A_TOPIC.into()));
            return Ok(Arc::default());
        };
        let mut fetched = run.fetched.iter().filter(|it| it.table == self.shape.name);
        if fetched.clone().count() >= TOPICS_MAX {
            topics = ALL.into();
        }
        let value = topics.clone().into();
        let conditions = vec![Condition { column: TOPIC, operator: "=", value }];
        if let Some(before) = fetched.find(|it| it.conditions == conditions) {
            return Ok(Arc::clone(&before.rows));
        }
        let within = run.deadline.min(run.items_deadline).saturating_duration_since(Instant::now());
        drop(run);
        let listings = self.desk.live.items(&[topics], within);
        let Some(listing) = listings.map_err(|error| failed(&table_error(error)))?.pop() else {
            return Ok(Arc::default());
        };
        run = self.desk.run();
        if !listing.complete {
            run.remark(super::Remark::Warning(INCOMPLETE.into()));
        }
        let (table, rows) = (self.shape.name.clone(), Arc::new(Rows::Items(listing)));
        run.fetched.push(Fetched { table, plan: 0, conditions, rows: Arc::clone(&rows) });
        Ok(rows)
    }
}
