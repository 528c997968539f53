//! Summary functions: SQL that computes a zone's row in its parent's table from the rows of the
//! zone's own table (Astrolabe §3).

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;

use crate::aggregate::{Aggregate, Fold, GROUPS_MAX, Table, map};
use crate::dialect::Dialect;
use crate::error::{EvalError, SqlError};
use crate::eval::Frame;
use crate::expr::Expr;
use crate::meter::{Budget, Meter};
use crate::order;
use crate::row::{Name, Row, RowBuilder};
use crate::scalar::Scalar;
use crate::statement::{self, Output};
use crate::value::{LIST_DEPTH_MAX, Value};

/// A compiled summary function: SQL that aggregates the rows of a zone into one row. It is
/// immutable, and cheap to clone.
#[derive(Debug, Clone)]
pub struct Function {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    sql: String,
    /// The input columns; expressions refer to them by index.
    columns: Vec<Name>,
    outputs: Vec<Output>,
    filter: Option<Expr>,
    group: Option<Expr>,
    bounds: Vec<Bound>,
}

/// A summary function's output column, such as `MIN(load)`, that constrains an attribute's values
/// on all hosts in a zone, at every level of the zone tree.
///
/// Such a function has no `WHERE` and no `GROUP BY`, and reads its own output at the next level:
/// `MIN(load) AS load`, or `MIN(COALESCE(minload, load)) AS minload`. The bound is valid only for
/// hosts that don't set `output` themselves (unless it is the input, too), and for zones in which
/// the function ended without an error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bound {
    /// The attribute of the zone's summary row that holds the bound.
    pub output: Name,
    /// The attribute of the hosts' rows whose values are bounded.
    pub input: Name,
    /// How `output` bounds the hosts' values of `input`, for example as their minimum.
    pub kind: BoundKind,
}

/// How an attribute of a zone's summary bounds the values of the hosts in that zone. Some hosts may
/// lack the attribute.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BoundKind {
    /// No host's value is less than the summary's value.
    Min,
    /// No host's value is greater than the summary's value.
    Max,
    /// The summary's value is true if any host's value is true.
    Any,
    /// The summary's value is true only if no host's value is false.
    All,
    /// The summary's value is a count, which is 0 if no host has the attribute.
    Count,
    /// The summary's value is a list of all hosts' values. A host's value that is itself a list
    /// contributes its items.
    Union,
    /// The summary's value is a Bloom filter of all hosts' values. A host's value that is itself a
    /// list contributes its items.
    Bloom,
}

/// The result of evaluating a summary function: the summary row, the errors of individual outputs,
/// and the cost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evaluation {
    /// The summary row, with an attribute for each output column that has a value.
    pub row: Row,
    /// The name and error of each output column whose value is missing or unknown because its
    /// evaluation failed.
    pub errors: Vec<(Name, EvalError)>,
    /// The number of steps of the evaluation budget that were used.
    pub steps: u32,
}

impl Function {
    /// The maximum length of a summary function's SQL source, in bytes.
    pub const SQL_BYTES_MAX: usize = 4096;

    /// Parses, checks and compiles the SQL source of a summary function.
    ///
    /// # Errors
    /// The function is invalid. The error gives the position and the remedy.
    pub fn parse(sql: &str) -> Result<Self, SqlError> {
        let text = statement::function(sql)?;
        let is_whole = text.filter.is_none() && text.group.is_none();
        let bound = |output| bound_of(output, &text.columns).filter(|_| is_whole);
        Ok(Self {
            inner: Arc::new(Inner {
                sql: String::from(sql),
                bounds: text.outputs.iter().filter_map(bound).collect(),
                columns: text.columns,
                outputs: text.outputs,
                filter: text.filter,
                group: text.group,
            }),
        })
    }

    /// Returns the SQL source from which this function was parsed.
    #[must_use]
    pub fn sql(&self) -> &str {
        &self.inner.sql
    }

    /// The columns that the function produces, in the order of the text.
    pub fn outputs(&self) -> impl Iterator<Item = &Name> {
        self.inner.outputs.iter().map(|output| &output.name)
    }

    /// The columns that the function reads.
    pub fn inputs(&self) -> impl Iterator<Item = &Name> {
        self.inner.columns.iter()
    }

    /// Estimates the cost per input row, in steps of the evaluation budget. Long text values cost
    /// more, and rows that `WHERE` drops cost less.
    #[must_use]
    pub fn steps_per_row(&self) -> u32 {
        let columns = u32::try_from(self.inner.columns.len()).unwrap_or(u32::MAX);
        let clauses = [&self.inner.filter, &self.inner.group].into_iter().flatten();
        let aggregates = self.inner.outputs.iter().flat_map(|output| &output.aggregates);
        clauses
            .map(Expr::steps)
            .chain(aggregates.map(Aggregate::steps))
            .fold(columns.saturating_add(1), u32::saturating_add)
    }

    /// Iterates over the output columns, such as `MIN(load)`, that constrain an attribute's values
    /// on all hosts in a zone.
    pub fn bounds(&self) -> impl Iterator<Item = &Bound> {
        self.inner.bounds.iter()
    }

    /// Computes one row from a zone's rows, each given with the name of its child zone. `FIRST`
    /// reads the rows in the order of these names; their order in the slice does not matter.
    ///
    /// Outputs have equal shares of the budget, and pass the unused part on to the next ones. So an
    /// output that exceeds its share does not affect the others.
    #[must_use]
    pub fn evaluate(&self, rows: &[(&str, &Row)], budget: Budget) -> Evaluation {
        let mut meter = Meter::new(budget);
        let mut outcome = Outcome::new(budget.output_bytes as usize);
        match self.groups(rows, &mut meter) {
            Err(error) => {
                outcome.errors = self.outputs().map(|name| (name.clone(), error)).collect();
            }
            Ok(groups) => {
                let outputs = &self.inner.outputs;
                for (index, output) in outputs.iter().enumerate() {
                    let share = meter.share(outputs.len() - index);
                    let mut left = share;
                    let value = self.output(output, &groups, &mut left);
                    meter.settle(share, left);
                    outcome.put(&output.name, value);
                }
            }
        }
        let steps = budget.steps - meter.steps;
        Evaluation { row: outcome.row.build(), errors: outcome.errors, steps }
    }

    /// The rows that `WHERE` keeps, by group. Without `GROUP BY` there is one group, without a key.
    fn groups<'a>(
        &self,
        rows: &[(&str, &'a Row)],
        meter: &mut Meter,
    ) -> Result<Vec<(Value, Table<'a>)>, EvalError> {
        let Inner { columns, filter, group, .. } = &*self.inner;
        let rows = sorted(rows, meter)?;
        meter.allocate(rows.len() * columns.len() * size_of::<Option<&Value>>())?;
        let mut groups = Vec::new();
        if group.is_none() {
            groups.push((Value::Null, Table::with_capacity(columns.len(), rows.len())));
        }
        let mut group_of_key: BTreeMap<Value, usize> = BTreeMap::new();
        let mut hints = vec![0; columns.len()];
        let mut cells = Vec::with_capacity(columns.len());
        for (_, row) in rows.iter() {
            meter.step(1 + columns.len())?;
            cells.clear();
            cells.extend(columns.iter().zip(&mut hints).map(|(name, hint)| cell(row, name, hint)));
            let frame = Frame::of_row(&cells, Dialect::Sqlite);
            if let Some(filter) = filter
                && filter.truth(frame, meter)? != Some(true)
            {
                continue;
            }
            let mut index = 0;
            if let Some(group) = group {
                let key = group.evaluate(frame, meter)?;
                meter.read(&key)?;
                meter.step(8)?;
                let key = order::canonical(&key);
                index = group_of_key.get(&key).copied().unwrap_or(groups.len());
                if index == GROUPS_MAX {
                    return Err(EvalError::Groups { max: GROUPS_MAX });
                }
                if index == groups.len() {
                    group_of_key.insert(key.clone(), index);
                    groups.push((key, Table::with_capacity(columns.len(), 1)));
                }
            }
            if let Some((_, table)) = groups.get_mut(index) {
                table.push(&cells);
            }
        }
        Ok(groups)
    }

    /// Computes one output column. With `GROUP BY`, the result maps each group's key to that
    /// group's value.
    fn output(
        &self,
        output: &Output,
        groups: &[(Value, Table<'_>)],
        meter: &mut Meter,
    ) -> Result<Value, EvalError> {
        if self.inner.group.is_none() {
            let [(_, table)] = groups else { return Ok(Value::Null) };
            return column(output, table, meter);
        }
        meter.allocate(groups.len() * 4 * size_of::<Value>())?;
        if output.is_group {
            let mut keys: Vec<Value> = groups.iter().map(|(key, _)| key.clone()).collect();
            keys.sort_by(order::total);
            return Ok(if keys.is_empty() { Value::Null } else { Value::list(keys) });
        }
        let mut pairs = Vec::with_capacity(groups.len());
        for (key, table) in groups {
            pairs.push((key.clone(), column(output, table, meter)?));
        }
        Ok(map(pairs.into_iter()))
    }
}

/// Computes one output column over the rows of one group, by evaluating its aggregates and then its
/// expression.
fn column(output: &Output, table: &Table<'_>, meter: &mut Meter) -> Result<Value, EvalError> {
    if let (Expr::Aggregate(0), [aggregate]) = (&output.expr, &*output.aggregates) {
        return aggregate.evaluate(table, meter);
    }
    let aggregates: Result<Vec<Value>, _> =
        output.aggregates.iter().map(|aggregate| aggregate.evaluate(table, meter)).collect();
    let frame = Frame { columns: &[], aggregates: &aggregates?, dialect: Dialect::Sqlite };
    output.expr.evaluate(frame, meter).map(Cow::into_owned)
}

/// Looks up the attribute `name` in a row. Returns `None` if it is missing or NaN.
#[inline]
pub(crate) fn cell<'a>(row: &'a Row, name: &Name, hint: &mut usize) -> Option<&'a Value> {
    row.find(name, hint).filter(|value| match value {
        Value::Float(number) => !number.get().is_nan(),
        _ => true,
    })
}

/// Sorts rows by key. Rows with equal keys, which no table has, are sorted by content.
fn sorted<'r, 'a>(
    rows: &'r [(&'r str, &'a Row)],
    meter: &mut Meter,
) -> Result<Cow<'r, [(&'r str, &'a Row)]>, EvalError> {
    meter.step(rows.len())?;
    // Taken even if nothing is sorted: the result must not depend on the rows' order.
    meter.allocate(size_of_val(rows))?;
    if rows.is_sorted_by(|(left, _), (right, _)| left < right) {
        return Ok(Cow::Borrowed(rows));
    }
    let mut sorted = rows.to_vec();
    sorted.sort_by(|(left, left_row), (right, right_row)| {
        left.cmp(right).then_with(|| left_row.iter().cmp(right_row.iter()))
    });
    Ok(Cow::Owned(sorted))
}

/// The summary row under construction, with the errors so far and the bytes that remain of its size
/// limit.
struct Outcome {
    row: RowBuilder,
    errors: Vec<(Name, EvalError)>,
    bytes_left: usize,
}

impl Outcome {
    fn new(output_bytes: usize) -> Self {
        // One byte holds the number of attributes.
        let bytes_left = output_bytes.saturating_sub(1);
        Self { row: RowBuilder::default(), errors: Vec::new(), bytes_left }
    }

    fn put(&mut self, name: &Name, value: Result<Value, EvalError>) {
        let value = match value {
            Ok(value) => value,
            Err(error) => {
                self.errors.push((name.clone(), error));
                // A set of unknown values. At the next level it makes the whole result unknown,
                // too.
                match error {
                    EvalError::Union { .. } => Value::list([Value::Null]),
                    _ => return,
                }
            }
        };
        if value == Value::Null {
            return;
        }
        if value.depth() > LIST_DEPTH_MAX {
            self.errors.push((name.clone(), EvalError::Depth { max: LIST_DEPTH_MAX }));
            return;
        }
        let needed = 1 + name.as_str().len() + value.encoded_bytes();
        match self.bytes_left.checked_sub(needed) {
            Some(left) => {
                self.bytes_left = left;
                self.row.set(name.clone(), value);
            }
            None => {
                let error = EvalError::Output { needed, left: self.bytes_left };
                self.errors.push((name.clone(), error));
            }
        }
    }
}

/// Returns the bound on a host attribute that an output such as `MIN(load) AS load` provides, if
/// any. Valid only for functions without `WHERE` and `GROUP BY`.
fn bound_of(output: &Output, columns: &[Name]) -> Option<Bound> {
    let (Expr::Aggregate(0), [Aggregate { fold, input }]) = (&output.expr, &*output.aggregates)
    else {
        return None;
    };
    let kind = match fold {
        Fold::Min => BoundKind::Min,
        Fold::Max => BoundKind::Max,
        Fold::Any => BoundKind::Any,
        Fold::All => BoundKind::All,
        Fold::Count => BoundKind::Count,
        Fold::Union { .. } => BoundKind::Union,
        Fold::Bloom { .. } => BoundKind::Bloom,
        _ => return None,
    };
    let name = |expr: &Expr| match expr {
        Expr::Column(slot) => columns.get(*slot),
        _ => None,
    };
    let input = match input {
        Expr::Call(Scalar::Coalesce, arguments) => match &**arguments {
            [own, input] if name(own) == Some(&output.name) => name(input)?,
            _ => return None,
        },
        _ => name(input).filter(|input| **input == output.name)?,
    };
    Some(Bound { output: output.name.clone(), input: input.clone(), kind })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::SqlErrorKind;
    use std::string::ToString;

    fn row(attributes: &[(&str, Value)]) -> Row {
        let named = |(name, value): &(&str, Value)| (Name::new(name).unwrap(), value.clone());
        attributes.iter().map(named).collect()
    }

    /// Evaluates the SQL expression `aggregate` over rows whose only attribute, `x`, has these
    /// values.
    fn over(aggregate: &str, values: &[Value]) -> Value {
        let sql = "SELECT ".to_string() + aggregate + " AS y FROM zone";
        let rows: Vec<(String, Row)> = values
            .iter()
            .enumerate()
            .map(|(index, value)| (std::format!("{index:03}"), row(&[("x", value.clone())])))
            .collect();
        let rows: Vec<(&str, &Row)> = rows.iter().map(|(key, row)| (&**key, row)).collect();
        let function = Function::parse(&sql).unwrap();
        function.evaluate(&rows, Budget::default()).row.get("y").cloned().unwrap_or_default()
    }

    fn ints(numbers: &[i64]) -> Vec<Value> {
        numbers.iter().copied().map(Value::Int).collect()
    }

    fn list(numbers: &[i64]) -> Value {
        Value::list(ints(numbers))
    }

    #[test]
    fn each_aggregate_computes_the_expected_value_over_integer_rows() {
        let values = ints(&[3, 1, 2, 2]);
        assert_eq!(over("MIN(x)", &values), Value::Int(1));
        assert_eq!(over("MAX(x)", &values), Value::Int(3));
        assert_eq!(over("SUM(x)", &values), Value::Int(8));
        assert_eq!(over("AVG(x)", &values), Value::float(2.0));
        assert_eq!(over("AVG(x, x)", &values), Value::float(18.0 / 8.0));
        assert_eq!(over("STDDEV(x)", &values), Value::float(0.5_f64.sqrt()));
        assert_eq!(over("COUNT(DISTINCT x)", &values), Value::Int(3));
        assert_eq!(over("FIRST(2, x)", &values), list(&[3, 1]));
        assert_eq!(over("FIRST(9, x ORDER BY x)", &values), list(&[1, 2, 3]));
        assert_eq!(over("TOP(1, x BY x % 3)", &values), list(&[2]));
        assert_eq!(over("UNION(x)", &values), list(&[1, 2, 3]));
        assert_eq!(over("ANY(x > 2)", &values), Value::Bool(true));
        assert_eq!(over("ALL(x > 2)", &values), Value::Bool(false));
        assert_eq!(over("HISTOGRAM(x, 0, 4, 2)", &values), list(&[1, 3]));
        assert_eq!(over("APPROX_DISTINCT(x)", &values), Value::Int(3));
        assert_eq!(over("SUM(x) / COUNT(*)", &values), Value::Int(2));
    }

    #[test]
    fn aggregates_of_no_values_are_null_and_counts_are_zero() {
        for aggregate in [
            "MIN(x)",
            "SUM(x)",
            "AVG(x)",
            "STDDEV(x)",
            "ANY(x)",
            "UNION(x)",
            "FIRST(1, x)",
            "HISTOGRAM(x, 0, 1, 1)",
            "BLOOM(x)",
            "DISTINCT_SKETCH(x)",
            "MAP_SUM(x)",
        ] {
            assert_eq!(over(aggregate, &[]), Value::Null, "{aggregate}");
            assert_eq!(over(aggregate, &[Value::Null]), Value::Null, "{aggregate}");
        }
        for aggregate in ["COUNT(*)", "COUNT(x)", "COUNT(DISTINCT x)", "APPROX_DISTINCT(x)"] {
            assert_eq!(over(aggregate, &[]), Value::Int(0), "{aggregate}");
        }
    }

    #[test]
    fn aggregates_skip_values_that_they_cannot_use() {
        let values = [Value::Int(2), Value::text("x"), Value::float(f64::NAN), Value::Int(1)];
        assert_eq!(over("MIN(x)", &values), Value::Int(1));
        assert_eq!(over("SUM(x)", &values), Value::Int(3));
        assert_eq!(over("AVG(x)", &values), Value::float(1.5));
        assert_eq!(over("COUNT(x)", &values), Value::Int(3));
    }

    #[test]
    fn aggregates_merge_the_lists_maps_and_sketches_of_child_zones() {
        assert_eq!(over("FIRST(3, x)", &[list(&[1, 2]), list(&[2, 3, 4])]), list(&[1, 2, 3]));
        assert_eq!(over("UNION(x)", &[list(&[3, 1]), Value::Int(2)]), list(&[1, 2, 3]));
        assert_eq!(over("HISTOGRAM(x, 0, 2, 2)", &[list(&[1, 2]), Value::Int(0)]), list(&[2, 2]));
        let pairs = |pairs: &[[i64; 2]]| Value::list(pairs.iter().map(|pair| list(pair)));
        let maps = [pairs(&[[1, 10], [2, 20]]), pairs(&[[2, 5]]), list(&[7])];
        assert_eq!(over("MAP_SUM(x)", &maps), pairs(&[[1, 10], [2, 25]]));
        assert_eq!(over("MAP_MIN(x)", &maps), pairs(&[[1, 10], [2, 5]]));
        assert_eq!(over("MAP_MAX(x)", &maps), pairs(&[[1, 10], [2, 20]]));
        let halves = [&ints(&[1, 2, 3])[..], &ints(&[3, 4])[..]];
        for sketch in ["BLOOM(x)", "BLOOM(x, 64)", "DISTINCT_SKETCH(x)"] {
            let below = halves.map(|half| over(sketch, half));
            assert_eq!(over(sketch, &below), over(sketch, &ints(&[1, 2, 3, 4])), "{sketch}");
        }
    }

    #[test]
    fn an_overflowed_union_aggregate_makes_the_result_unknown_in_parent_zones() {
        let overflowed = over("UNION(x, 2)", &ints(&[1, 2, 3]));
        assert_eq!(overflowed, Value::list([Value::Null]));
        assert_eq!(over("UNION(x, 2)", &[overflowed.clone(), Value::Int(1)]), overflowed);
    }

    #[test]
    fn group_by_returns_each_output_as_a_map_from_group_key_to_value() {
        let sql = "SELECT v, COUNT(*) AS n, MAX(x) AS m FROM zone WHERE x > 0 GROUP BY v";
        let rows = [("b", 1), ("a", 2), ("b", 3), ("c", 0)]
            .map(|(v, x)| row(&[("v", Value::text(v)), ("x", Value::Int(x))]));
        let keyed: Vec<(&str, &Row)> = ["1", "2", "3", "4"].into_iter().zip(&rows).collect();
        let made = Function::parse(sql).unwrap().evaluate(&keyed, Budget::default()).row;
        assert_eq!(made.get("v").unwrap().to_string(), "['a', 'b']");
        assert_eq!(made.get("n").unwrap().to_string(), "[['a', 1], ['b', 2]]");
        assert_eq!(made.get("m").unwrap().to_string(), "[['a', 2], ['b', 3]]");
    }

    #[test]
    fn an_error_in_one_summary_column_does_not_affect_the_other_columns() {
        let sql = "SELECT MIN(x) AS a, FIRST(64, x || x || x) AS b, COUNT(*) AS c FROM zone";
        let long = row(&[("x", Value::text(&"y".repeat(1000)))]);
        let function = Function::parse(sql).unwrap();
        let budget = Budget { memory_bytes: 9000, output_bytes: 1100, ..Budget::default() };
        let made = function.evaluate(&[("1", &long), ("2", &long)], budget);
        assert_eq!(made.errors, [(Name::new("b").unwrap(), EvalError::Memory)]);
        assert_eq!(made.row.len(), 2);
        assert!(made.row.encoded_bytes() <= 1100);
        let budget = Budget { output_bytes: 100, ..Budget::default() };
        let made = function.evaluate(&[("1", &long)], budget);
        assert_eq!(made.errors.len(), 2);
        assert_eq!(made.row.get("c"), Some(&Value::Int(1)));
    }

    #[test]
    fn sql_evaluation_under_a_work_limit_does_not_depend_on_row_order() {
        let rows = [1, 2, 3].map(|x| row(&[("x", Value::Int(x))]));
        let sorted: Vec<(&str, &Row)> = ["1", "2", "3"].into_iter().zip(&rows).collect();
        let reversed: Vec<(&str, &Row)> = sorted.iter().rev().copied().collect();
        let function = Function::parse("SELECT FIRST(2, x) AS y FROM zone").unwrap();
        for steps in 0..40 {
            let budget = Budget { steps, ..Budget::default() };
            assert_eq!(function.evaluate(&sorted, budget), function.evaluate(&reversed, budget));
        }
    }

    #[test]
    fn only_aggregates_named_after_their_input_column_can_be_used_for_query_pruning() {
        let bounds = |sql: &str| -> Vec<String> {
            let function = Function::parse(sql).unwrap();
            let describe =
                |bound: &Bound| std::format!("{:?} {} {}", bound.kind, bound.output, bound.input);
            function.bounds().map(describe).collect()
        };
        assert_eq!(bounds("SELECT MIN(load) AS load FROM zone"), ["Min load load"]);
        assert_eq!(bounds("SELECT MAX(COALESCE(m, x)) AS m FROM zone"), ["Max m x"]);
        assert_eq!(bounds("SELECT MIN(load) AS minload FROM zone"), [""; 0]);
        assert_eq!(bounds("SELECT MIN(COALESCE(load, m)) AS m FROM zone"), [""; 0]);
        assert_eq!(bounds("SELECT MIN(load) AS load FROM zone WHERE up"), [""; 0]);
        assert_eq!(bounds("SELECT MIN(load) AS load FROM zone GROUP BY up"), [""; 0]);
        assert_eq!(bounds("SELECT MIN(load) + 1 AS load FROM zone"), [""; 0]);
    }

    #[test]
    fn summary_function_errors_name_the_cause_and_the_remedy() {
        let error = |sql: &str| Function::parse(sql).unwrap_err();
        let wrong = error("SELECT\n  MINN(load) AS load FROM zone");
        assert_eq!(wrong.kind, SqlErrorKind::UnknownFunction);
        assert_eq!(
            wrong.to_string(),
            "line 2, column 3: there is no function MINN: did you mean MIN?"
        );
        let wrong = error("SELECT load FROM zone");
        assert_eq!(wrong.kind, SqlErrorKind::BareColumn);
        assert!(wrong.to_string().contains("write MIN(load)"));
    }
}
