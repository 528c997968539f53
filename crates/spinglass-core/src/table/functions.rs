//! Summary functions in force, and the summaries that they compute from a zone's rows.
//!
//! A function is a row in a zone's table and applies to that zone and all zones below it, so it
//! spreads as all rows do. Of two functions with one name, the one of the deeper zone applies. They
//! are evaluated in order of their names; if two yield the same attribute, the first one wins.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::OnceCell;

use spinglass_summary::{Budget, EvalError, Function, Name, Row, RowBuilder, Value};

use super::level::{Level, Line};
use super::text::Texts;
use super::{CAPPED, VIA, edges};
use crate::interest::{self, Interest, TOPICS};
use crate::wire::table::row::{ATTRIBUTE_BYTES_MAX, Kind, TableRow};
use crate::zone::ZonePath;

/// Name of the built-in function that counts a zone's agents and elects its representatives. An
/// installed function of this name replaces it.
pub const CORE: &str = "core";
/// SQL of the built-in function. It elects three representatives, since fewer are slow
/// under crashes. Agents that cap their receive rate are elected last, since a representative
/// carries its zone's traffic.
pub const CORE_SQL: &str = "SELECT SUM(nmembers) AS nmembers, \
                            FIRST(3, contacts ORDER BY COALESCE(capped, 0)) AS contacts, \
                            MAX(depth) + 1 AS depth FROM zone";
/// Maximum number of functions evaluated for one zone; further ones, by name, are ignored.
pub(crate) const FUNCTIONS_MAX: usize = 64;
/// Resource limits for evaluating one summary function. All functions of a zone together may use
/// [`FUNCTIONS_MAX`] times as much; the resulting row has its own size limit.
const BUDGET: Budget =
    Budget { steps: 250_000, memory_bytes: 1 << 20, output_bytes: ATTRIBUTE_BYTES_MAX as u32 };

/// Name of the zone-row attribute that lists, as 4-byte tags, the functions which computed this row
/// and those of all zones below it. Only their outputs are reliable bounds on hosts' attributes.
/// The outputs of a function whose SQL has changed, or that a lower zone overrides, are not.
pub(crate) const PROVED: &str = "&functions";
/// Maximum number of functions listed in a zone row's `PROVED` attribute. Queries cannot use
/// further ones, in name order, to skip zones.
const PROVED_MAX: usize = 32;

/// A summary function (an SQL aggregation over a zone's rows) that currently applies to a zone.
#[derive(Debug, Clone)]
pub struct InForce {
    /// The function's name.
    pub name: String,
    /// The zone in which the summary function is installed, or `None` for the built-in function.
    pub since: Option<ZonePath>,
    /// The parsed function.
    pub function: Function,
    /// When the summary function expires, in Unix milliseconds, or `None` if it applies until
    /// removed.
    pub lapses_ms: Option<u64>,
    /// The first four bytes of the hash of the function's table row, which identify its SQL. `None`
    /// for the built-in function.
    pub(crate) tag: Option<[u8; 4]>,
}

/// The summary of a zone's rows.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Summary {
    /// The zone's attributes; `id` is its name.
    pub attributes: Row,
    /// The attributes missing from the summary, each as function name, attribute name and error.
    pub errors: Vec<(String, Name, SummaryError)>,
}

/// Why an attribute is missing from a summary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SummaryError {
    /// The evaluation of the summary's function failed.
    Evaluation(EvalError),
    /// The zone's row is full.
    RowFull {
        /// Bytes that the attribute takes.
        needed: usize,
        /// The bytes that were still free in the zone's summary row.
        left: usize,
    },
    /// Another summary function, whose name sorts earlier, already produces this attribute.
    GivenAlready,
}

impl core::fmt::Display for SummaryError {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::Evaluation(error) => error.fmt(formatter),
            Self::RowFull { needed, left } => {
                write!(formatter, "needs {needed} bytes, but the zone's row has {left} left")
            }
            Self::GivenAlready => {
                formatter.write_str("is given by a function whose name comes earlier")
            }
        }
    }
}

/// Evaluates the summary functions of the zones that enclose an agent.
#[derive(Debug, Default)]
pub(crate) struct Summaries {
    core: OnceCell<Function>,
    texts: Texts,
}

impl Summaries {
    pub(super) const fn texts(&self) -> &Texts {
        &self.texts
    }

    pub(super) const fn texts_mut(&mut self) -> &mut Texts {
        &mut self.texts
    }

    /// Returns the summary functions that apply to the enclosing zone at `depth`, sorted by name.
    pub(crate) fn in_force(&self, levels: &[Level], depth: usize) -> Vec<InForce> {
        let mut nearest = BTreeMap::<&str, &Arc<TableRow>>::new();
        for level in levels.iter().take(depth + 1) {
            // Deeper levels come later, and override.
            for row in level.functions() {
                // A function whose text is still on its way replaces nothing yet.
                let is_here = !self.texts.awaits(row) || self.texts.in_force(row).is_some();
                if is_here {
                    nearest.insert(row.name(), row);
                }
            }
        }
        let mut functions: Vec<InForce> = nearest
            .into_iter()
            .filter_map(|(name, row)| {
                let (row, function) = self.texts.in_force(row)?;
                let [a, b, c, d, ..] = row.hash().0;
                Some(InForce {
                    name: name.into(),
                    since: Some(row.zone().clone()),
                    function: function.clone(),
                    lapses_ms: row.lapses_ms(),
                    tag: Some([a, b, c, d]),
                })
            })
            .collect();
        if !functions.iter().any(|function| function.name == CORE) {
            let (name, function) = (CORE.into(), self.core());
            let core = InForce { name, since: None, function, lapses_ms: None, tag: None };
            let at = functions.partition_point(|function| function.name.as_str() < CORE);
            functions.insert(at, core);
        }
        functions.truncate(FUNCTIONS_MAX);
        functions
    }

    fn core(&self) -> Function {
        let parse = || Function::parse(CORE_SQL).expect("the built-in function parses");
        self.core.get_or_init(parse).clone()
    }

    /// Computes the summary of the enclosing zone at `depth` from the child rows received in round
    /// `since` or later.
    pub(crate) fn summarize(&self, levels: &[Level], depth: usize, since: u32) -> Summary {
        let Some(level) = levels.get(depth) else { return Summary::default() };
        let mut lines: Vec<&Line> =
            level.children().filter(|line| line.last_seen >= since).collect();
        lines.sort_by_key(|line| line.row.name());
        let rows: Vec<(&str, &Row)> =
            lines.iter().map(|line| (line.row.name(), line.row.attributes())).collect();
        let mut builder = RowBuilder::default();
        // The attributes' count takes 2 bytes. The name is the zone's.
        let mut left = ATTRIBUTE_BYTES_MAX - 2;
        let id = Value::text(level.zone().last_name());
        left -= attribute_bytes(&name_id(), id.encoded_bytes());
        builder.set(name_id(), id);
        // The function that yields each attribute. No function may set the name, the proof or the
        // topics.
        let proof = Name::new(PROVED).expect("the name is valid");
        let mut makers = BTreeMap::from([(name_id(), usize::MAX), (proof.clone(), usize::MAX)]);
        makers.insert(Name::new(TOPICS).expect("the name is valid"), usize::MAX);
        let mut errors = Vec::new();
        let functions = self.in_force(levels, depth);
        let mut proved = Vec::new();
        for (index, InForce { name, function, .. }) in functions.iter().enumerate() {
            let evaluation = function.evaluate(&rows, BUDGET);
            let errors_before = errors.len();
            for (column, error) in evaluation.errors {
                errors.push((name.clone(), column, SummaryError::Evaluation(error)));
            }
            for (column, value) in evaluation.row.iter() {
                let outcome = if makers.contains_key(column) {
                    Err(SummaryError::GivenAlready)
                } else {
                    makers.insert(column.clone(), index);
                    put(&mut builder, &mut left, column, value)
                };
                if let Err(error) = outcome {
                    errors.push((name.clone(), column.clone(), error));
                }
            }
            if errors.len() == errors_before {
                proved.push(index);
            }
        }
        proved.retain(|index| {
            let made = |output: &Name| makers.get(output).is_none_or(|maker| maker == index);
            let proves = |function: &InForce| {
                function.function.outputs().all(made) && is_proved(function, &lines)
            };
            functions.get(*index).is_some_and(proves)
        });
        let tags = proved.into_iter().filter_map(|index| functions.get(index)?.tag);
        let tags: Vec<u8> = tags.take(PROVED_MAX).flatten().collect();
        let has_history = !rows.iter().any(|(_, row)| interest::lacks_history(row));
        if has_history && lines.iter().any(|line| line.row.is_edge()) {
            let summary = builder.build();
            builder = RowBuilder::from(&summary);
            let forwarders = edges::of_zone(&summary, &lines).into_iter();
            for (name, value) in forwarders.flat_map(|it| [(VIA, it), (CAPPED, Value::Int(1))]) {
                if let Some(name) = Name::new(name).filter(|name| !makers.contains_key(name)) {
                    let _ = put(&mut builder, &mut left, &name, &value);
                }
            }
        }
        // Without this attribute, others assume that the zone takes every topic.
        let topics = Name::new(TOPICS).expect("the name is valid");
        let capacity = left.saturating_sub(attribute_bytes(&topics, 0));
        let encoded = Interest::of_rows(rows.iter().map(|(_, row)| *row)).encode(capacity);
        let scales = rows.iter().any(|(_, row)| interest::scales(row))
            && !rows.iter().any(|(_, row)| interest::lacks_scales(row));
        let with_features = |it| interest::with_features(it, has_history, capacity);
        let encoded = encoded.map(|it| if scales { with_features(it) } else { it });
        for value in encoded.iter().filter(|_| !rows.is_empty()) {
            let _ = put(&mut builder, &mut left, &topics, value);
        }
        // A summary that leaves out some rows proves nothing about them.
        if !tags.is_empty() && lines.len() == level.children().count() {
            // Without room for the proof, queries ask more zones than necessary, but miss no
            // answer.
            let _ = put(&mut builder, &mut left, &proof, &Value::bytes(&tags));
        }
        Summary { attributes: builder.build(), errors }
    }
}

impl InForce {
    /// Whether this very function computed a zone's row, and the rows of all zones below it.
    pub(crate) fn made(&self, zone_row: &Row) -> bool {
        let Some(Value::Bytes(tags)) = zone_row.get(PROVED) else { return false };
        let (tags, _) = tags.as_chunks::<4>();
        self.tag.is_some_and(|tag| tags.contains(&tag))
    }
}

/// Whether a function's outputs for these rows hold for every host below: the same function
/// computed the child zones' rows, and no host has set an attribute with an output's name.
fn is_proved(function: &InForce, lines: &[&Line]) -> bool {
    let mut bounds = function.function.bounds().peekable();
    let strangers = |row: &Row| {
        let mut outputs = function.function.bounds().filter(|bound| bound.input != bound.output);
        outputs.any(|bound| row.get(bound.output.as_str()).is_some())
    };
    let follows = |line: &&Line| match line.row.kind() {
        Kind::Zone => function.made(line.row.attributes()),
        Kind::Agent | Kind::Function | Kind::Order => !strangers(line.row.attributes()),
    };
    bounds.peek().is_some() && lines.iter().all(follows)
}

/// Adds an attribute to a zone's summary row, or fails if it needs more than the `left` bytes that
/// remain.
fn put(
    builder: &mut RowBuilder,
    left: &mut usize,
    name: &Name,
    value: &Value,
) -> Result<(), SummaryError> {
    let needed = attribute_bytes(name, value.encoded_bytes());
    if needed > *left {
        return Err(SummaryError::RowFull { needed, left: *left });
    }
    *left -= needed;
    builder.set(name.clone(), value.clone());
    Ok(())
}

/// Bytes that an attribute with a value of this size takes in a row.
pub(super) fn attribute_bytes(name: &Name, value_bytes: usize) -> usize {
    1 + name.as_str().len() + value_bytes
}

pub(crate) fn name_id() -> Name {
    Name::new("id").expect("the name is valid")
}
