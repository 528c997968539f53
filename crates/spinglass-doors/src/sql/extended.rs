//! Statements in steps: `Parse` prepares one, `Bind` sets its parameters, and `Execute` runs it and
//! fetches as many rows as it asks for.

use std::sync::Arc;

use futures_util::SinkExt as _;
use pgwire::api::Type;
use pgwire::api::portal::Format;
use pgwire::api::results::Tag;
use pgwire::error::PgWireResult;
use pgwire::messages::PgWireBackendMessage as Reply;
use pgwire::messages::data::{NoData, ParameterDescription};
use pgwire::messages::extendedquery::{
    Bind, BindComplete, Close, CloseComplete, Describe, Execute, Parse, ParseComplete,
    PortalSuspended, TARGET_TYPE_BYTE_STATEMENT,
};
use pgwire::messages::response::EmptyQueryResponse;
use rusqlite::types::Value as Cell;

use super::conversation::{Conversation, check_length};
use super::error::PgError;
use super::infer;
use super::lexer::{statements, tokens};
use super::numerals::is_spelled_number;
use super::portals::{Portal, Prepared, Wanted, bytes_of};
use super::quota::Reservation;
use super::session::{Answer, Session, Taken, no_statement};
use super::statement::{Parsed, Verb};
use super::types::{fields, guessed, list, parameter};

/// The maximum length of the name of a prepared statement or a portal, in bytes.
const NAME_BYTES_MAX: usize = 1024;
/// The type byte of the PostgreSQL protocol's `Sync` message.
const SYNC: u8 = b'S';

impl Conversation {
    pub(super) async fn parse(&mut self, parse: Parse) -> PgWireResult<()> {
        check_length(&parse.query)?;
        let name = named(parse.name)?;
        if !name.is_empty() {
            self.session.check_new(&name)?;
        }
        let mut found = statements(tokens(&parse.query));
        let mut statement = found.pop();
        if !found.is_empty() {
            let text = "cannot insert multiple commands into a prepared statement";
            return Err(PgError::new("42601", text).into());
        }
        let bytes = statement.as_deref().map_or(0, bytes_of) + name.len();
        let held = self.session.share.hold(bytes)?;
        let declared: Vec<_> = parse.type_oids.iter().map(|oid| Type::from_oid(*oid)).collect();
        infer::note_types(statement.as_deref_mut().unwrap_or_default(), &declared);
        let parsed = statement.map(Parsed::read).transpose()?;
        let prepared = prepared(&self.session, parsed, &declared, held);
        self.session.prepared.insert(name, prepared);
        Ok(self.socket.feed(Reply::ParseComplete(ParseComplete::new())).await?)
    }

    pub(super) async fn bind(&mut self, bind: Bind) -> PgWireResult<()> {
        let name = named(bind.portal_name)?;
        let of = bind.statement_name.unwrap_or_default();
        let prepared = self.session.prepared.get(&of).ok_or_else(|| no_statement(&of))?;
        let wanted = &prepared.wanted;
        if bind.parameters.len() != wanted.len() {
            let text = format!(
                "bind message supplies {} parameters, but prepared statement \"{of}\" requires {}",
                bind.parameters.len(),
                wanted.len()
            );
            return Err(PgError::new("08P01", &text).into());
        }
        let bytes: usize = bind.parameters.iter().flatten().map(bytes::Bytes::len).sum();
        let bytes = bytes + size_of::<Cell>() * wanted.len() + name.len();
        let held = Some(self.session.share.hold(bytes)?);
        let formats = formats(bind.parameter_format_codes);
        let values = bind.parameters.iter().enumerate();
        let values = values.map(|(at, bytes)| (bytes.as_deref(), is_binary(&formats, at)));
        let (parsed, parameters) = bound(prepared, values)?;
        let parameters = Some(parameters);
        let format = self::formats(bind.result_column_format_codes);
        let portal = Portal { parsed, parameters, format, rows: None, is_held: false, held };
        self.session.portals.add(&name, portal)?;
        Ok(self.socket.feed(Reply::BindComplete(BindComplete::new())).await?)
    }

    pub(super) async fn describe(&mut self, describe: Describe) -> PgWireResult<()> {
        let name = describe.name.unwrap_or_default();
        let (parsed, format, known) = if describe.target_type == TARGET_TYPE_BYTE_STATEMENT {
            let found = self.session.prepared.get(&name).ok_or_else(|| no_statement(&name))?;
            let oid = |wanted: &Wanted| match &wanted.of {
                of if *of == Type::UNKNOWN => Type::TEXT.oid(),
                of => of.oid(),
            };
            let types = ParameterDescription::new(found.wanted.iter().map(oid).collect());
            let parsed = found.parsed.clone();
            self.socket.feed(Reply::ParameterDescription(types)).await?;
            (parsed, Format::UnifiedText, None)
        } else {
            let portal = self.session.portals.get(&name)?;
            let known = portal.rows.as_ref().map(|rows| rows.columns.clone());
            (portal.parsed.clone(), portal.format.clone(), known)
        };
        let columns = match (known, parsed) {
            (Some(columns), _) => columns,
            (None, Some(parsed)) => self.session.columns(&parsed).await?,
            (None, None) => Vec::new(),
        };
        if columns.is_empty() {
            return Ok(self.socket.feed(Reply::NoData(NoData::new())).await?);
        }
        Ok(self.describe_rows(&fields(&columns, &format)).await?)
    }

    /// Runs a portal that has not run yet, and sends as many of its rows as the client asks for.
    pub(super) async fn execute(&mut self, execute: Execute) -> PgWireResult<()> {
        let name = execute.name.unwrap_or_default();
        let most = usize::try_from(execute.max_rows).ok().filter(|most| *most > 0);
        let portal = self.session.portals.get(&name)?;
        if let Some(parameters) = portal.parameters.take() {
            let Some(parsed) = portal.parsed.clone() else {
                return Ok(self
                    .socket
                    .feed(Reply::EmptyQueryResponse(EmptyQueryResponse::new()))
                    .await?);
            };
            let taken = if most.is_some() { Taken::InParts } else { Taken::AtOnce };
            let answer = self.session.perform(&parsed.verb, parameters, taken).await?;
            if self.is_last() {
                // The answer must say whether the commit succeeds.
                self.session.settle().await?;
            }
            self.remark().await?;
            match answer {
                Answer::Rows(mut rows) => {
                    // The columns stay as they were described to the client.
                    if let Some(declared) =
                        parsed.described.get().filter(|declared| !declared.is_empty())
                    {
                        rows.conform_to(declared);
                    }
                    self.session.portals.get(&name)?.rows = Some(rows);
                }
                other => return self.send(other).await,
            }
        }
        self.send_part(&name, most.unwrap_or(usize::MAX)).await
    }

    async fn send_part(&mut self, name: &str, most: usize) -> PgWireResult<()> {
        let portal = self.session.portals.get(name)?;
        let format = portal.format.clone();
        let Some(mut rows) = portal.rows.take() else {
            return Err(PgError::new("55000", &format!("portal \"{name}\" cannot be run")).into());
        };
        let fields = fields(&rows.columns, &format);
        let mut count = 0;
        while count < most {
            let Some(row) = rows.next() else { break };
            self.send_row(&row, &fields).await?;
            count += 1;
        }
        let tag = Tag::new(rows.tag).with_rows(count);
        self.session.portals.get(name)?.rows = Some(rows);
        if count == most {
            return Ok(self.socket.feed(Reply::PortalSuspended(PortalSuspended::new())).await?);
        }
        Ok(self.complete(tag).await?)
    }

    /// Whether the client's next message has arrived and is a `Sync`.
    fn is_last(&self) -> bool {
        self.socket.read_buffer().first() == Some(&SYNC)
    }

    pub(super) async fn close(&mut self, close: Close) -> PgWireResult<()> {
        let name = close.name.unwrap_or_default();
        if close.target_type == TARGET_TYPE_BYTE_STATEMENT {
            self.session.prepared.remove(&name);
        } else {
            self.session.portals.close(&name);
        }
        Ok(self.socket.feed(Reply::CloseComplete(CloseComplete::new())).await?)
    }
}

fn named(name: Option<String>) -> Result<String, PgError> {
    let name = name.unwrap_or_default();
    if name.len() > NAME_BYTES_MAX {
        return Err(PgError::new("42622", &format!("a name has {NAME_BYTES_MAX} bytes at most")));
    }
    Ok(name)
}

/// Prepares a statement. `declared` holds the types of parameters that the client has declared.
pub(super) fn prepared(
    session: &Session,
    mut parsed: Option<Parsed>,
    declared: &[Option<Type>],
    held: Reservation,
) -> Prepared {
    let wanted = parameters_of(session, parsed.as_ref(), declared);
    note_types(parsed.as_mut(), wanted.iter().map(|it| &it.of));
    Prepared { parsed, wanted, held }
}

/// Decodes the parameter values of a prepared statement, each given as bytes and a binary-format
/// flag. Also returns the statement, annotated with the types guessed from the values.
pub(super) fn bound<'a>(
    prepared: &Prepared,
    values: impl Iterator<Item = (Option<&'a [u8]>, bool)>,
) -> Result<(Option<Parsed>, Vec<Cell>), PgError> {
    let (mut parameters, mut types) = (Vec::new(), Vec::new());
    for (at, ((bytes, is_binary), wanted)) in values.zip(&prepared.wanted).enumerate() {
        let (cell, of) = match bytes {
            Some(bytes) => read(bytes, wanted, is_binary, at + 1)?,
            None => (Cell::Null, wanted.of.clone()),
        };
        parameters.push(cell);
        types.push(of);
    }
    let mut parsed = prepared.parsed.clone();
    if prepared.wanted.iter().any(|it| it.of == Type::UNKNOWN) {
        note_types(parsed.as_mut(), types.iter());
    }
    Ok((parsed, parameters))
}

/// The types of a statement's parameters: those that the client has declared, or else those that
/// the statement implies.
fn parameters_of(
    session: &Session,
    parsed: Option<&Parsed>,
    declared: &[Option<Type>],
) -> Vec<Wanted> {
    let query = parsed.and_then(|parsed| match &parsed.verb {
        Verb::Declare { query, .. } | Verb::Copy { query, .. } => Some(query),
        _ => parsed.query(),
    });
    let Some(query) = query else { return wanted(Vec::new(), Vec::new(), declared) };
    let columns = session.columns_of(query);
    let column = |name: &str| columns.get(name);
    let is_update = parsed.is_some_and(|it| matches!(it.verb, Verb::Update { .. }));
    let assigned = if is_update { infer::assigned(query) } else { Vec::new() };
    let assigned = assigned
        .into_iter()
        .filter_map(|(at, name)| Some((infer::number(query.get(at)?)?, column(&name))));
    wanted(infer::parameters(query, &column), assigned.collect(), declared)
}

/// Chooses each parameter's type: the one the client declared, else the one inferred from the
/// statement, else that of the column it is assigned to.
fn wanted(
    inferred: Vec<Option<Type>>,
    assigned: Vec<(usize, Option<Type>)>,
    declared: &[Option<Type>],
) -> Vec<Wanted> {
    let count = inferred.len().max(declared.len());
    let mut inferred = inferred.into_iter();
    let wanted = (0..count).map(|at| {
        let inferred = inferred.next().flatten();
        let assigned = assigned.iter().find(|(index, _)| *index == at).map(|(_, of)| of.clone());
        let is_assigned = assigned.is_some();
        let explicit = declared.get(at).cloned().flatten().filter(|of| *of != Type::UNKNOWN);
        let is_inferred = inferred.is_some();
        let implied = inferred.or_else(|| assigned.flatten());
        // A driver that declares no types at all may send a number as a text. One that declares
        // some, and leaves this one open, sends a text.
        let other = if is_assigned && declared.is_empty() { Type::UNKNOWN } else { Type::TEXT };
        let is_implied_by_column = is_assigned && explicit.is_none() && !is_inferred;
        let of = explicit.or(implied).unwrap_or(other);
        Wanted { of, is_assigned, is_implied_by_column }
    });
    wanted.collect()
}

/// Annotates the parameters of an `UPDATE` with their types, which the assigned attributes then
/// take. Leaves other statements unchanged.
fn note_types<'a>(parsed: Option<&mut Parsed>, types: impl Iterator<Item = &'a Type>) {
    if let Some(Parsed { verb: Verb::Update { values, .. }, .. }) = parsed {
        let types: Vec<_> = types.cloned().map(Some).collect();
        infer::note_types(Arc::make_mut(values).as_mut_slice(), &types);
    }
}

/// Decodes one bound parameter and returns its value and type. An unknown type is guessed from the
/// value's text.
fn read(
    bytes: &[u8],
    wanted: &Wanted,
    is_binary: bool,
    number: usize,
) -> Result<(Cell, Type), PgError> {
    let text = || String::from_utf8_lossy(bytes);
    let of = match &wanted.of {
        of if *of == Type::UNKNOWN && !is_binary => guessed(&text()),
        _ if wanted.is_implied_by_column && !is_binary && is_spelled_number(&text()) => Type::TEXT,
        of => of.clone(),
    };
    let is_plain = matches!(of, Type::BOOL | Type::INT2 | Type::INT4 | Type::INT8 | Type::FLOAT8);
    match parameter(bytes, &of, is_binary) {
        None if is_binary => {
            let text = format!("parameter ${number} is not a valid {}", of.name());
            Err(PgError::new("22P03", &text).with_hint("send it as a text"))
        }
        None => Err(PgError::no_value(&text(), &of)),
        Some(Cell::Text(text)) if is_plain && !wanted.is_assigned => {
            Err(PgError::no_value(&text, &of))
        }
        Some(Cell::Text(text)) if of == Type::JSON && wanted.is_assigned => {
            Ok((Cell::Text(list(&text)), of))
        }
        Some(cell) => Ok((cell, of)),
    }
}

/// Interprets a PostgreSQL client's text or binary format codes. No code means text for all values,
/// and a single code applies to all.
fn formats(codes: Vec<i16>) -> Format {
    match codes[..] {
        [] => Format::UnifiedText,
        [code] => Format::from(code),
        _ => Format::Individual(codes),
    }
}

fn is_binary(formats: &Format, at: usize) -> bool {
    match formats {
        Format::UnifiedText => false,
        Format::UnifiedBinary => true,
        Format::Individual(codes) => codes.get(at).is_some_and(|code| *code != 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sql_parameters_assigned_to_a_column_take_its_type() {
        let assigned = || vec![(0, Some(Type::FLOAT8)), (1, None)];
        let types = |declared: &[Option<Type>]| -> Vec<Type> {
            let wanted = wanted(vec![None; 3], assigned(), declared);
            wanted.into_iter().map(|it| it.of).collect()
        };
        assert_eq!(types(&[]), [Type::FLOAT8, Type::UNKNOWN, Type::TEXT]);
        assert_eq!(types(&[None, None]), [Type::FLOAT8, Type::TEXT, Type::TEXT]);
        assert_eq!(types(&[Some(Type::INT4), Some(Type::BOOL)])[..2], [Type::INT4, Type::BOOL]);
    }

    #[test]
    fn a_sql_parameter_is_decoded_as_its_type_or_rejected() {
        let text = |text: &str| Cell::Text(text.into());
        let read = |text: &str, of: &Type, is_assigned| {
            let wanted = Wanted { of: of.clone(), is_assigned, is_implied_by_column: false };
            read(text.as_bytes(), &wanted, false, 1).map_err(|fault| fault.code)
        };
        assert_eq!(read("5", &Type::UNKNOWN, true), Ok((Cell::Integer(5), Type::INT8)));
        assert_eq!(read("true", &Type::UNKNOWN, true), Ok((Cell::Integer(1), Type::BOOL)));
        assert_eq!(read("05", &Type::UNKNOWN, true), Ok((text("05"), Type::TEXT)));
        assert_eq!(read("{\"a\",5}", &Type::JSON, true), Ok((text("[\"a\",5]"), Type::JSON)));
        // An attribute may have any type, but a number is compared with numbers alone.
        assert_eq!(read("db", &Type::INT8, true), Ok((text("db"), Type::INT8)));
        assert_eq!(read("db", &Type::INT8, false), Err("22P02"));
        assert_eq!(read("maybe", &Type::BOOL, false), Err("22P02"));
        assert_eq!(read("later", &Type::TIMESTAMPTZ, false), Err("22007"));
        assert_eq!(read("{a", &Type::TEXT_ARRAY, false), Err("22P02"));
    }
}
