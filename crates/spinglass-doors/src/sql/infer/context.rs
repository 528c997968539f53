//! Infers the types of parameters and quoted texts from their context: a cast, the other side of a
//! comparison, or the column that they are assigned to.

use std::cell::RefCell;
use std::ops::Range;

use pgwire::api::Type;

use super::super::PARAMETERS_MAX;
use super::super::lexer::{Kind, Token};
use super::{
    BEFORE_TEXTS, Columns, OPERAND_MAX, at_depth_0, ends_operand, first, is_moment, named, number,
    of_expression, operand_after, operand_before,
};

/// Maximum number of tokens that type inference scans in the lower bound of a `BETWEEN`.
const BOUND_MAX: usize = 50;
/// The maximum number of parameter occurrences in a statement that type inference examines.
const TRIES_MAX: usize = 2 * PARAMETERS_MAX;
/// Operators that compare two values of the same type.
const COMPARES: [&str; 7] = ["=", "<>", "!=", "<", ">", "<=", ">="];
/// Pattern-matching and JSON operators and keywords, whose right operand is always a string.
const FINDS: [&str; 10] =
    ["~", "~*", "!~", "!~*", "->", "->>", "like", "ilike", "escape", "similar"];
/// Functions whose arguments all have the same type.
const ALIKE: [&str; 4] = ["coalesce", "greatest", "least", "nullif"];
/// Further type names that a cast may give to a parameter, although no column has these types.
const MORE: [(&str, Type); 5] = [
    ("uuid", Type::UUID),
    ("inet", Type::INET),
    ("cidr", Type::CIDR),
    ("time", Type::TIMETZ),
    ("timetz", Type::TIMETZ),
];

/// A statement prepared for type inference: its tokens, the column types, and the parenthesis or
/// `CASE` that encloses each token.
pub(super) struct Context<'a> {
    statement: &'a [Token],
    columns: &'a Columns<'a>,
    /// For each token, the index of the innermost parenthesis or CASE that contains it.
    around: Vec<Option<usize>>,
    /// Caches the type of the most recent left operand, because every item of an `IN` list looks up
    /// the same one.
    last: RefCell<Option<Operand>>,
}

/// The cached type of the operand that ends just before token index `end`.
struct Operand {
    end: usize,
    knows_columns: bool,
    of: Option<Type>,
}

impl<'a> Context<'a> {
    pub(super) fn new(statement: &'a [Token], columns: &'a Columns<'a>) -> Self {
        let mut open: Vec<usize> = Vec::new();
        let is_case = |at: &usize| statement.get(*at).is_some_and(|it| it.is("case"));
        let around = statement.iter().enumerate().map(|(at, token)| {
            if token.kind == Kind::Close {
                while open.pop().is_some_and(|at| is_case(&at)) {}
            } else if token.is("end") && open.last().is_some_and(is_case) {
                open.pop();
            }
            let around = open.last().copied();
            if token.kind == Kind::Open || token.is("case") {
                open.push(at);
            }
            around
        });
        Self { statement, columns, around: around.collect(), last: RefCell::default() }
    }

    /// The token range of the value at index `at`, widened over any redundant parentheses around
    /// it.
    pub(super) fn place(&'a self, at: usize) -> Place<'a> {
        self.place_of(at..at + 1)
    }

    /// The same for a value of several tokens.
    pub(super) fn place_of(&'a self, tokens: Range<usize>) -> Place<'a> {
        let (from, to) = (tokens.start, tokens.end);
        let mut place = Place { context: self, knows_columns: true, from, to };
        let groups = |before: Option<&Token>| {
            before.is_none_or(|it| !it.is_name() || ends_operand(it) && !it.is("in"))
        };
        while place.before(1).is_some_and(|it| it.text == "(")
            && place.after(0).is_some_and(|it| it.text == ")")
            && groups(place.before(2))
        {
            (place.from, place.to) = (place.from - 1, place.to + 1);
        }
        place
    }
}

/// The token range of a value, such as a parameter whose type is inferred from the surrounding
/// tokens.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    context: &'a Context<'a>,
    /// Whether inference may use the types of table columns. If false, it treats them all as
    /// unknown.
    knows_columns: bool,
    /// The index of the parameter's or literal's first token in the statement.
    from: usize,
    /// The index just past the parameter's or literal's last token in the statement.
    to: usize,
}

impl<'a> Place<'a> {
    pub(super) const fn tokens(&self) -> Range<usize> {
        self.from..self.to
    }

    pub(super) fn before(&self, less: usize) -> Option<&'a Token> {
        self.context.statement.get(self.from.checked_sub(less)?)
    }

    pub(super) fn after(&self, more: usize) -> Option<&'a Token> {
        self.context.statement.get(self.to + more)
    }

    /// Infers the type of a neighbouring operand. `None` if it is unknown, or if the operand has
    /// more than `OPERAND_MAX` tokens.
    fn type_of(&self, operand: &[Token]) -> Option<Type> {
        let columns = if self.knows_columns { self.context.columns } else { &|_: &str| None };
        if operand.len() > OPERAND_MAX { None } else { of_expression(operand, columns) }
    }

    /// The type of the operand that ends before the token at `end`.
    fn left(&self, end: usize) -> Option<Type> {
        let knows_columns = self.knows_columns;
        if let Some(last) = &*self.context.last.borrow()
            && (last.end, last.knows_columns) == (end, knows_columns)
        {
            return last.of.clone();
        }
        // One more token than allowed shows that the operand is too long.
        let near = end.saturating_sub(OPERAND_MAX + 1);
        let before = self.context.statement.get(near..end)?;
        let of = self.type_of(operand_before(before, before.len()));
        *self.context.last.borrow_mut() = Some(Operand { end, knows_columns, of: of.clone() });
        of
    }

    /// The type of the operand that begins with the token at `begin`.
    fn right(&self, begin: usize) -> Option<Type> {
        let after = self.context.statement.get(begin..)?;
        let near = after.get(..=OPERAND_MAX).unwrap_or(after);
        self.type_of(operand_after(near, 0))
    }

    /// Returns a copy that infers types as if no column's type were known.
    pub(super) fn without_columns(self) -> Self {
        Self { knows_columns: false, ..self }
    }

    /// Infers the type of this parameter or literal from the cast, keyword, comparison or
    /// arithmetic around it.
    pub(super) fn of(&self) -> Option<Type> {
        if self.is_cast() {
            return self.cast();
        }
        if let Some(of) = self.typed() {
            return Some(of);
        }
        if self.before(1).is_some_and(|it| it.is("limit") || it.is("offset")) {
            return Some(Type::INT8);
        }
        let finds = |it: &Token| FINDS.iter().any(|word| it.text.eq_ignore_ascii_case(word));
        if self.before(1).is_some_and(finds) {
            return Some(Type::TEXT);
        }
        let is_sign = |it: &Token| it.is_operator("-") || it.is_operator("+");
        let begins =
            |it: &Token| it.kind == Kind::Open || it.kind == Kind::Operator || ends_operand(it);
        if self.before(1).is_some_and(is_sign) && self.before(2).is_none_or(begins) {
            return Place { from: self.from - 1, ..*self }.of();
        }
        self.compared().or_else(|| self.reckoned())
    }

    pub(super) fn is_cast(&self) -> bool {
        self.after(0).is_some_and(|it| it.is_operator("::"))
    }

    /// The target type of the `::` cast that follows this parameter or literal.
    pub(super) fn cast(&self) -> Option<Type> {
        let rest = self.context.statement.get(self.to + 1..)?;
        let more = ["precision", "varying", "with", "without", "time", "zone"];
        let schema = if rest.get(1).is_some_and(|it| it.kind == Kind::Dot) { 2 } else { 0 };
        let words =
            rest.iter().skip(schema + 1).take_while(|it| more.iter().any(|word| it.is(word)));
        let end = schema + 1 + words.count();
        let name = rest.get(schema..end)?;
        let mut after = rest.get(end..)?;
        if after.first().is_some_and(|it| it.text == "(") {
            let close = after.iter().position(|it| it.kind == Kind::Close)?;
            after = after.get(close + 1..)?;
        }
        let of = named(name).or_else(|| {
            let name = name.first()?.bare();
            MORE.iter().find(|(known, _)| *known == name).map(|(_, of)| of.clone())
        })?;
        if after.first().is_some_and(|it| it.text == "[") {
            return super::super::catalogue::array_of(&of);
        }
        Some(of)
    }

    /// Infers a string literal's type from the keywords before it, as in `interval '1 day'` and `AT
    /// TIME ZONE 'UTC'`.
    pub(super) fn typed(&self) -> Option<Type> {
        let word = self.before(1)?;
        if word.is("zone") && self.before(2).is_some_and(|it| it.is("time")) {
            let name = self.context.statement.get(self.from.checked_sub(4)?..self.from)?;
            let is_type = self.before(3).is_some_and(|it| it.is("with") || it.is("without"));
            return Some(named(name).filter(|_| is_type).unwrap_or(Type::TEXT));
        }
        let is_text = self.context.statement.get(self.from).is_some_and(|it| it.kind == Kind::Text);
        let is_type = BEFORE_TEXTS.iter().any(|it| word.is(it));
        if is_text && is_type { named(std::slice::from_ref(word)) } else { None }
    }

    /// Whether this parameter or literal is a complete operand, rather than part of a larger
    /// expression such as a sum.
    pub(super) fn is_whole(&self) -> bool {
        let continues = |it: &Token| {
            let is_sign = it.kind == Kind::Operator && !COMPARES.contains(&&*it.text);
            is_sign || it.is("collate") || it.is("at") || it.text == "["
        };
        !self.before(1).is_some_and(|it| it.kind == Kind::Operator && continues(it))
            && !self.after(0).is_some_and(continues)
    }

    /// The type of the expression that this parameter or literal is compared with.
    pub(super) fn compared(&self) -> Option<Type> {
        let compares = |token: Option<&Token>| {
            token.is_some_and(|it| it.kind == Kind::Operator && COMPARES.contains(&&*it.text))
        };
        if compares(self.before(1)) {
            return self.left(self.from - 1);
        }
        if !self.is_whole() {
            return None;
        }
        if compares(self.after(0)) {
            return self.right(self.to + 1);
        }
        // `x IS [NOT] DISTINCT FROM $1`.
        if self.before(1).is_some_and(|it| it.is("from"))
            && self.before(2).is_some_and(|it| it.is("distinct"))
        {
            let is_not = usize::from(self.before(3).is_some_and(|it| it.is("not")));
            let is = self.from.checked_sub(3 + is_not)?;
            return self.left(is);
        }
        self.bound().or_else(|| self.listed())
    }

    /// Whether this value is compared by `<`, `BETWEEN` or their like.
    pub(super) fn is_ordered(&self) -> bool {
        let orders = |it: &Token| ["<", "<=", ">", ">="].iter().any(|sign| it.is_operator(sign));
        self.before(1).is_some_and(orders)
            || self.after(0).is_some_and(orders)
            || self.bound().is_some()
    }

    /// The type of `x` in `x BETWEEN $1 AND $2`.
    fn bound(&self) -> Option<Type> {
        let (statement, at) = (self.context.statement, self.from);
        let near = at.saturating_sub(BOUND_MAX);
        let between = near + statement.get(near..at)?.iter().rposition(|it| it.is("between"))?;
        let ands = statement.get(between..at)?.iter().filter(|it| it.is("and")).count();
        let is_bound = self.before(1).is_some_and(|it| it.is("between"))
            || ands == 1 && self.before(1).is_some_and(|it| it.is("and"));
        let is_not = statement.get(between.checked_sub(1)?).is_some_and(|it| it.is("not"));
        if is_bound { self.left(between - usize::from(is_not)) } else { None }
    }

    /// The type of the other items in a list, such as `x IN ($1, $2)`, `x = ANY ($1)`,
    /// `coalesce(x, $1)` and `CASE x WHEN $1 THEN ..`.
    fn listed(&self) -> Option<Type> {
        let statement = self.context.statement;
        let open = self.context.around.get(self.from).copied().flatten()?;
        if statement.get(open)?.is("case") {
            let is_condition = self.before(1).is_some_and(|it| it.is("when"));
            let is_first = statement.get(open + 1).is_some_and(|it| it.is("when"));
            return match (is_condition, is_first) {
                (true, true) => Some(Type::BOOL),
                (true, false) => self.right(open + 1),
                _ => None,
            };
        }
        let word = statement.get(open.checked_sub(1)?)?;
        if word.is("in") {
            let is_not = open.checked_sub(2).and_then(|at| statement.get(at));
            let is_not = usize::from(is_not.is_some_and(|it| it.is("not")));
            let is_item =
                self.before(1).is_some_and(|it| it.kind == Kind::Comma || it.kind == Kind::Open);
            return if is_item { self.left(open.checked_sub(1 + is_not)?) } else { None };
        }
        if ["any", "all", "some"].iter().any(|it| word.is(it)) && open + 1 == self.from {
            return Some(match self.left(open.checked_sub(2)?) {
                Some(Type::INT2 | Type::INT4 | Type::INT8) => Type::INT8_ARRAY,
                Some(Type::FLOAT8) => Type::FLOAT8_ARRAY,
                Some(Type::BOOL) => Type::BOOL_ARRAY,
                Some(Type::TIMESTAMPTZ) => Type::TIMESTAMPTZ_ARRAY,
                _ => Type::TEXT_ARRAY,
            });
        }
        if !ALIKE.iter().any(|it| word.is(it)) {
            return None;
        }
        let arguments = statement.get(open + 1..)?;
        let one = first(arguments);
        let is_first = self.from == open + 1;
        let other = if is_first { first(arguments.get(one.len() + 1..)?) } else { one };
        self.type_of(other)
    }

    /// Infers the type of this parameter or literal from the other operand of an adjacent
    /// arithmetic operator.
    fn reckoned(&self) -> Option<Type> {
        let reckons = |token: Option<&Token>| {
            token.is_some_and(|it| it.kind == Kind::Operator && it.text != "||")
        };
        let (operator, other) = if reckons(self.before(1)) {
            (self.before(1)?, self.left(self.from - 1))
        } else if reckons(self.after(0)) {
            (self.after(0)?, self.right(self.to + 1))
        } else {
            return None;
        };
        // An operand that is added to a time is an interval.
        let is_added = operator.is_operator("+") && other.as_ref().is_some_and(is_moment);
        if is_added { Some(Type::INTERVAL) } else { other }
    }
}

/// The types of `$1`, `$2` and so on. `of_column` looks up the type of a column.
pub(in super::super) fn parameters(
    statement: &[Token],
    of_column: &Columns<'_>,
) -> Vec<Option<Type>> {
    let context = Context::new(statement, of_column);
    let (mut types, mut tries) = (Vec::new(), 0);
    for (at, token) in statement.iter().enumerate() {
        let Some(index) = number(token).filter(|_| token.kind == Kind::Parameter) else {
            continue;
        };
        if index >= PARAMETERS_MAX {
            continue;
        }
        if types.len() <= index {
            types.resize(index + 1, None);
        }
        if let Some(of) = types.get_mut(index).filter(|of| of.is_none() && tries < TRIES_MAX) {
            tries += 1;
            *of = context.place(at).of();
        }
    }
    types
}

/// Collects the string literals that are compared with or cast to timestamps, and so must parse as
/// timestamps.
pub(in super::super) fn times(statement: &[Token], columns: &Columns<'_>) -> Vec<String> {
    let context = Context::new(statement, columns);
    let texts = statement.iter().enumerate().filter(|(_, token)| token.kind == Kind::Text);
    let times = texts.filter(|(at, _)| {
        let place = context.place(*at);
        (place.is_cast() || place.is_whole()) && place.of().is_some_and(|of| is_moment(&of))
    });
    times.map(|(_, text)| text.bare()).collect()
}

/// Finds the parameters and string literals that an `UPDATE` assigns directly, as token index and
/// column name. `values` is the query for the new values, `SELECT $1 AS "name", .. FROM self`.
pub(in super::super) fn assigned(values: &[Token]) -> Vec<(usize, String)> {
    let lone = at_depth_0(values).filter_map(|(at, token)| {
        let before = values.get(at.checked_sub(1)?)?;
        let begins = at == 1 || before.kind == Kind::Comma;
        let is_value = matches!(token.kind, Kind::Parameter | Kind::Text);
        let is_named = values.get(at + 1).is_some_and(|it| it.is("as"));
        let name = values.get(at + 2)?;
        (begins && is_value && is_named).then(|| (at, name.bare()))
    });
    lone.collect()
}
