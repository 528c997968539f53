//! The functions of one row, with their names, arguments and results.

use alloc::string::String;
use core::ops::RangeInclusive;

use crate::kinds::Kinds;

/// A built-in SQL scalar function, which operates on the values of one row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scalar {
    Abs,
    BloomHas,
    Ceil,
    Coalesce,
    Contains,
    Element,
    Exp,
    Floor,
    Greatest,
    Least,
    Length,
    Ln,
    Lower,
    NullIf,
    Pow,
    Replace,
    Round,
    Sqrt,
    StartsWith,
    Substr,
    TimeBucket,
    Trim,
    TypeOf,
    Upper,
}

/// The name, argument types and result types of a SQL scalar function.
#[derive(Debug)]
pub(crate) struct Signature {
    pub(crate) name: &'static str,
    pub(crate) scalar: Scalar,
    /// The allowed types of each argument. The last entry also applies to all further arguments.
    pub(crate) takes: &'static [Kinds],
    pub(crate) arguments_min: usize,
    pub(crate) arguments_max: usize,
    /// The function's possible result types, besides null.
    pub(crate) gives: Kinds,
}

/// The maximum argument count of a variadic SQL function.
const MANY: usize = 64;

const fn signature(
    name: &'static str,
    scalar: Scalar,
    takes: &'static [Kinds],
    arguments: RangeInclusive<usize>,
    gives: Kinds,
) -> Signature {
    Signature {
        name,
        scalar,
        takes,
        arguments_min: *arguments.start(),
        arguments_max: *arguments.end(),
        gives,
    }
}

const ANY: &[Kinds] = &[Kinds::ANY];
const NUMBER: &[Kinds] = &[Kinds::NUMBER];
const TEXT: &[Kinds] = &[Kinds::TEXT];

/// The signatures of all SQL scalar functions, sorted by name.
pub(crate) const SIGNATURES: [Signature; 26] = [
    signature("ABS", Scalar::Abs, NUMBER, 1..=1, Kinds::NUMBER),
    signature("BLOOM_HAS", Scalar::BloomHas, &[Kinds::BYTES, Kinds::ANY], 2..=2, Kinds::BOOL),
    signature("CEIL", Scalar::Ceil, NUMBER, 1..=1, Kinds::NUMBER),
    signature("COALESCE", Scalar::Coalesce, ANY, 2..=MANY, Kinds::ANY),
    signature("CONTAINS", Scalar::Contains, &[Kinds::RUN, Kinds::ANY], 2..=2, Kinds::BOOL),
    signature("ELEMENT", Scalar::Element, &[Kinds::LIST, Kinds::NUMBER], 2..=2, Kinds::ANY),
    signature("EXP", Scalar::Exp, NUMBER, 1..=1, Kinds::FLOAT),
    signature("FLOOR", Scalar::Floor, NUMBER, 1..=1, Kinds::NUMBER),
    signature("GREATEST", Scalar::Greatest, ANY, 2..=MANY, Kinds::ANY),
    signature("IFNULL", Scalar::Coalesce, ANY, 2..=2, Kinds::ANY),
    signature("LEAST", Scalar::Least, ANY, 2..=MANY, Kinds::ANY),
    signature("LENGTH", Scalar::Length, &[Kinds::LONG], 1..=1, Kinds::INT),
    signature("LN", Scalar::Ln, NUMBER, 1..=1, Kinds::FLOAT),
    signature("LOWER", Scalar::Lower, TEXT, 1..=1, Kinds::TEXT),
    signature("NULLIF", Scalar::NullIf, ANY, 2..=2, Kinds::ANY),
    signature("POW", Scalar::Pow, NUMBER, 2..=2, Kinds::FLOAT),
    signature("POWER", Scalar::Pow, NUMBER, 2..=2, Kinds::FLOAT),
    signature("REPLACE", Scalar::Replace, TEXT, 3..=3, Kinds::TEXT),
    signature("ROUND", Scalar::Round, NUMBER, 1..=2, Kinds::FLOAT),
    signature("SQRT", Scalar::Sqrt, NUMBER, 1..=1, Kinds::FLOAT),
    signature("STARTS_WITH", Scalar::StartsWith, TEXT, 2..=2, Kinds::BOOL),
    signature("SUBSTR", Scalar::Substr, &[Kinds::TEXT, Kinds::NUMBER], 2..=3, Kinds::TEXT),
    signature("TIME_BUCKET", Scalar::TimeBucket, &[Kinds::NUMBER, Kinds::TIME], 2..=2, Kinds::TIME),
    signature("TRIM", Scalar::Trim, TEXT, 1..=2, Kinds::TEXT),
    signature("TYPEOF", Scalar::TypeOf, ANY, 1..=1, Kinds::TEXT),
    signature("UPPER", Scalar::Upper, TEXT, 1..=1, Kinds::TEXT),
];

/// Looks up a scalar function's signature by name, ignoring case.
pub(crate) fn find(name: &str) -> Option<&'static Signature> {
    SIGNATURES.iter().find(|signature| signature.name.eq_ignore_ascii_case(name))
}

/// The names of all scalar functions, plus `CAST` and `EXTRACT`, which have their own syntax.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    SIGNATURES.iter().map(|signature| signature.name).chain(["CAST", "EXTRACT"])
}

impl Scalar {
    /// The cost of one call in evaluation steps, excluding its arguments. Transcendental functions
    /// are slow and cost more.
    pub(crate) const fn steps(self) -> u32 {
        match self {
            Self::Exp | Self::Ln | Self::Pow | Self::Round => 8,
            Self::BloomHas => 4,
            _ => 1,
        }
    }
}

/// The name that differs least from a misspelt one, if any is close.
pub(crate) fn nearest(
    misspelt: &str,
    names: impl Iterator<Item = &'static str>,
) -> Option<&'static str> {
    let misspelt: String = misspelt.chars().take(32).collect::<String>().to_ascii_uppercase();
    let tolerated = 1 + misspelt.len() / 4;
    names
        .map(|name| (distance(&misspelt, name), name))
        .filter(|(distance, _)| *distance <= tolerated)
        .min()
        .map(|(_, name)| name)
}

/// The Levenshtein edit distance between two words.
fn distance(left: &str, right: &str) -> usize {
    let mut costs: alloc::vec::Vec<usize> = (0..=right.len()).collect();
    for (row, own) in left.bytes().enumerate() {
        let mut diagonal = row;
        let mut before = row + 1;
        let mut pairs = right.bytes().zip(costs.iter_mut().skip(1));
        for (other, cost) in &mut pairs {
            let replaced = diagonal + usize::from(own != other);
            diagonal = *cost;
            *cost = replaced.min(diagonal + 1).min(before + 1);
            before = *cost;
        }
    }
    costs.last().copied().unwrap_or(left.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_of_scalar_sql_functions_is_sorted_by_name() {
        assert!(SIGNATURES.is_sorted_by_key(|signature| signature.name));
    }

    #[test]
    fn a_misspelt_function_name_suggests_the_closest_known_name() {
        assert_eq!(nearest("lenght", names()), Some("LENGTH"));
        assert_eq!(nearest("coalesc", names()), Some("COALESCE"));
        assert_eq!(nearest("zzzzz", names()), None);
    }

    #[test]
    fn edit_distances_match_known_values() {
        assert_eq!(distance("", "ABC"), 3);
        assert_eq!(distance("KITTEN", "SITTING"), 3);
        assert_eq!(distance("ABC", "ABC"), 0);
    }
}
