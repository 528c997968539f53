//! `pg_rows(array, ..)`: the elements of up to [`LISTS_MAX`] arrays, side by side. The shorter
//! arrays end in NULLs. All columns are hidden, so that `*` leaves them out.

use std::borrow::Cow;
use std::ffi::{CStr, c_int};

use rusqlite::types::{FromSql as _, Value as Cell};
use rusqlite::vtab::{
    Context, Filters, IndexConstraintOp, IndexInfo, Module, VTab, VTabConnection, VTabCursor,
    sqlite3_vtab, sqlite3_vtab_cursor,
};
use rusqlite::{Connection, Result};
use serde_json::Value as Json;

use crate::sql::types::items;

/// Maximum number of arrays in one call of `pg_rows`, which has a fixed column for each.
pub(in crate::sql) const LISTS_MAX: usize = 4;
/// The estimated cost of scanning `pg_rows`, for SQLite's query planner.
const COST: f64 = 2.0;

/// Registers `pg_rows`, the table-valued function that expands arrays into rows.
pub(in crate::sql) fn load(connection: &Connection) -> Result<()> {
    const MODULE: Module<Rows> = Module::eponymous_only_module();
    connection.create_module(c"pg_rows", &MODULE, None)
}

#[repr(C)]
#[derive(Debug)]
struct Rows {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab,
}

// SAFETY: only SQLite uses the pointers in `base`, from the thread that holds the connection.
unsafe impl Send for Rows {}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTab for Rows {
    type Aux = ();
    type Cursor<'vtab> = Cursor;

    fn connect(
        _: &mut VTabConnection,
        _: Option<&()>,
        _: &str,
        _: &str,
        _: &str,
        _: &[&str],
    ) -> Result<(Cow<'static, CStr>, Self)> {
        let columns = c"CREATE TABLE x(pg_list1 HIDDEN, pg_list2 HIDDEN, pg_list3 HIDDEN, \
            pg_list4 HIDDEN, pg_item1 HIDDEN, pg_item2 HIDDEN, pg_item3 HIDDEN, pg_item4 HIDDEN)";
        Ok((Cow::Borrowed(columns), Self { base: sqlite3_vtab::default() }))
    }

    /// Plans a scan of `pg_rows`: passes its arguments, which SQLite presents as equality
    /// constraints, to the cursor. The index number is their count.
    fn best_index(&self, info: &mut IndexInfo) -> Result<bool> {
        let mut found = [None; LISTS_MAX];
        for (at, constraint) in info.constraints().enumerate() {
            let list = usize::try_from(constraint.column()).ok();
            let Some(list) = list.and_then(|it| found.get_mut(it)) else { continue };
            if constraint.operator() != IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_EQ {
                continue;
            }
            if !constraint.is_usable() {
                return Ok(false);
            }
            *list = Some(at);
        }
        let mut count = 0;
        for at in found.into_iter().map_while(|at| at) {
            count += 1;
            let mut usage = info.constraint_usage(at);
            usage.set_argv_index(count);
            usage.set_omit(true);
        }
        info.set_estimated_cost(COST);
        info.set_idx_num(count);
        Ok(true)
    }

    fn open(&self) -> Result<Cursor> {
        let base = sqlite3_vtab_cursor::default();
        Ok(Cursor { base, lists: Vec::new(), at: 0 })
    }
}

#[repr(C)]
#[derive(Debug)]
struct Cursor {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab_cursor,
    lists: Vec<Vec<Json>>,
    at: usize,
}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTabCursor for Cursor {
    fn filter(&mut self, _: c_int, _: Option<&CStr>, values: &Filters<'_>) -> Result<()> {
        self.lists.clear();
        self.at = 0;
        for value in values.iter() {
            self.lists.push(match Cell::column_result(value)? {
                Cell::Text(text) => items(&text),
                _ => Vec::new(),
            });
        }
        Ok(())
    }

    fn next(&mut self) -> Result<()> {
        self.at += 1;
        Ok(())
    }

    fn eof(&self) -> bool {
        self.lists.iter().all(|list| self.at >= list.len())
    }

    fn column(&self, context: &mut Context, column: c_int) -> Result<()> {
        let list = usize::try_from(column).ok().and_then(|it| it.checked_sub(LISTS_MAX));
        let item = list.and_then(|list| self.lists.get(list)?.get(self.at));
        context.set_result(item.map_or(Cell::Null, cell))
    }

    fn rowid(&self) -> Result<i64> {
        Ok(i64::try_from(self.at).unwrap_or(i64::MAX))
    }
}

fn cell(item: &Json) -> Cell {
    match item {
        Json::Null => Cell::Null,
        Json::Bool(truth) => Cell::Integer((*truth).into()),
        Json::Number(number) => match number.as_i64() {
            Some(number) => Cell::Integer(number),
            None => number.as_f64().map_or(Cell::Null, Cell::Real),
        },
        Json::String(text) => Cell::Text(text.clone()),
        list => Cell::Text(list.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pg_rows_zips_arrays_and_pads_them_with_null() {
        let connection = Connection::open_in_memory().unwrap();
        load(&connection).unwrap();
        let rows = |sql: &str| -> Vec<String> {
            let mut statement = connection.prepare(sql).unwrap();
            let rows = statement.query_map([], |row| row.get(0)).unwrap();
            rows.collect::<Result<_>>().unwrap()
        };
        let both = "SELECT quote(pg_item1) || quote(pg_item2) FROM pg_rows('[1,\"a\"]', '{b}')";
        assert_eq!(rows(both), ["1'b'", "'a'NULL"]);
        let beside = "WITH t(id, x) AS (VALUES ('a', '[1,2]'), ('b', '[]'), ('c', NULL)) \
                      SELECT * FROM t, pg_rows(x)";
        assert_eq!(rows(beside), ["a", "a"]);
        assert!(rows("SELECT 'a' FROM pg_rows").is_empty());
    }
}
