//! The search: words, and comparisons such as `role=db` or `load > 4`, all of which must hold. The
//! console understands the same.

use serde_json::Value as Json;

use super::fleet::Entry;
use crate::values::shown;

/// Comparison operators. Each comes before any operator that is a prefix of it.
const SIGNS: [&str; 6] = ["!=", "<=", ">=", "=", "<", ">"];
/// Maximum number of machines that a search finds in other zones.
const FOUND_MAX: usize = 200;

/// A parsed search, all of whose terms must match.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Search(Vec<Term>);

#[derive(Debug, PartialEq)]
enum Term {
    /// A lowercase word that matches part of a machine or zone name, or a health state such as
    /// `down`.
    Word(String),
    Comparison {
        name: String,
        sign: &'static str,
        value: String,
    },
}

impl Search {
    /// Parses search text into words and comparisons. A comparison whose value has not been typed
    /// yet is ignored.
    pub(super) fn parse(text: &str) -> Self {
        let mut joined = text.to_owned();
        for sign in SIGNS {
            for spaced in [format!(" {sign}"), format!("{sign} ")] {
                while joined.contains(&spaced) {
                    joined = joined.replace(&spaced, sign);
                }
            }
        }
        Self(joined.split_whitespace().filter_map(Term::parse).collect())
    }

    pub(super) fn matches(&self, entry: &Entry) -> bool {
        self.0.iter().all(|term| term.matches(entry))
    }

    /// Translates the search into an SQL query over `hosts`; `None` if it has no terms.
    pub(super) fn sql(&self) -> Option<String> {
        let terms: Vec<String> = self.0.iter().map(Term::sql).collect();
        let condition = terms.join(" AND ");
        (!terms.is_empty())
            .then(|| format!("SELECT * FROM hosts WHERE {condition} LIMIT {FOUND_MAX}"))
    }
}

impl Term {
    fn parse(text: &str) -> Option<Self> {
        let found = SIGNS.iter().filter_map(|sign| Some((text.find(sign)?, *sign)));
        // At the same place, the longer sign is meant.
        let first = found.min_by_key(|(at, sign)| (*at, usize::MAX - sign.len()));
        let is_name = |name: &str| {
            !name.is_empty()
                && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"_.".contains(&it))
        };
        let Some((at, sign)) = first.filter(|(at, _)| is_name(&text[..*at])) else {
            return Some(Self::Word(text.to_lowercase()));
        };
        let name = match text[..at].to_ascii_lowercase().as_str() {
            "name" | "machine" => "id".into(),
            "region" => "zone".into(),
            name => name.to_owned(),
        };
        let value = text[at + sign.len()..].to_owned();
        (!value.is_empty()).then_some(Self::Comparison { name, sign, value })
    }

    fn matches(&self, entry: &Entry) -> bool {
        match self {
            Self::Word(word) => {
                entry.name.to_lowercase().contains(word)
                    || entry.zone.contains(word.as_str())
                    || entry.health.word() == word
            }
            Self::Comparison { name, sign, value } => {
                let own = match name.as_str() {
                    "id" => Some(Json::from(entry.name.as_str())),
                    "zone" => Some(Json::from(entry.zone.as_str())),
                    // The column shows the version alone.
                    "version" => entry
                        .attributes
                        .get("agent")
                        .map(|agent| Json::from(shown(agent).trim_start_matches("spinglass "))),
                    _ => entry.attributes.get(name).cloned(),
                };
                holds(own.as_ref(), sign, value)
            }
        }
    }

    fn sql(&self) -> String {
        match self {
            Self::Word(word) => {
                let word = text(word);
                format!("(CONTAINS(LOWER(id), {word}) OR CONTAINS(zone, {word}))")
            }
            Self::Comparison { name, sign, value } => {
                let (name, of_text) = match name.as_str() {
                    "version" => ("agent", text(&format!("spinglass {value}"))),
                    name => (name, text(value)),
                };
                let other = match value.as_str() {
                    "true" | "false" => Some(value.to_uppercase()),
                    _ => number(value),
                };
                if !["=", "!="].contains(sign) {
                    // Only numbers have an order here.
                    let bound = number(value);
                    let compared = bound.map(|bound| format!("\"{name}\" {sign} {bound}"));
                    return compared.unwrap_or_else(|| "FALSE".into());
                }
                let other = other.map(|other| format!(" OR \"{name}\" = {other}"));
                let is_equal = format!("\"{name}\" = {of_text}{}", other.unwrap_or_default());
                if *sign == "=" {
                    format!("({is_equal})")
                } else {
                    format!("NOT COALESCE({is_equal}, FALSE)")
                }
            }
        }
    }
}

/// Formats `text` as an SQL numeric literal; `None` if it is not a finite number.
fn number(text: &str) -> Option<String> {
    let number = text.parse::<f64>().ok().filter(|number| number.is_finite())?;
    // Very large ones need an exponent.
    Some(if number.abs() < 1e15 { format!("{number}") } else { format!("{number:e}") })
}

/// Quotes text as a SQL string literal.
fn text(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

fn holds(own: Option<&Json>, sign: &str, value: &str) -> bool {
    let numbers = own.and_then(Json::as_f64).zip(value.parse::<f64>().ok());
    let is_equal = numbers.is_some_and(|(own, value)| own == value)
        || own.is_some_and(|own| shown(own) == value);
    match (sign, numbers) {
        ("=", _) => is_equal,
        ("!=", _) => !is_equal,
        ("<", Some((own, value))) => own < value,
        ("<=", Some((own, value))) => own <= value,
        (">", Some((own, value))) => own > value,
        (">=", Some((own, value))) => own >= value,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use spinglass::Query;

    use super::*;
    use crate::top::samples::machine;

    #[test]
    fn a_search_requires_all_words_and_comparisons_to_match() {
        let attributes = json!({"role": "db", "load": 4.5, "agent": "spinglass 0.2.0", "up": true});
        let entry = machine("Web-12", "/eu/paris", &attributes);
        for text in [
            "",
            "web",
            "12 paris",
            "up",
            "role=db",
            "role = db eu",
            "load>4",
            "load >= 4.5 load<5",
            "load=4.5",
            "role!=web",
            "rack!=7",
            "version=0.2.0",
            "name=Web-12",
            "region=/eu/paris",
            "up=true",
            "load>",
        ] {
            assert!(Search::parse(text).matches(&entry), "{text}");
        }
        for text in ["db", "web rome", "down", "role=d", "load<4", "load>x", "rack=7", "=web"] {
            assert!(!Search::parse(text).matches(&entry), "{text}");
        }
    }

    #[test]
    fn every_search_translates_to_valid_sql() {
        assert_eq!(Search::parse(" load> ").sql(), None);
        let expected = "SELECT * FROM hosts WHERE (CONTAINS(LOWER(id), 'o''x') OR \
                        CONTAINS(zone, 'o''x')) AND \"load\" > 4 LIMIT 200";
        assert_eq!(Search::parse("O'x load > 4").sql().unwrap(), expected);
        for text in [
            "web -- ; (\\",
            "role=db",
            "rack=7",
            "rack!=7",
            "load<=-.5",
            "order=1e3",
            "x=inf",
            "x=+5",
            "x<nan",
            "a.b=true",
            "version!=0.1.0",
            "a=b=c",
            "\u{202e}'\"",
        ] {
            let sql = Search::parse(text).sql().unwrap();
            assert!(Query::parse(&sql).is_ok(), "{sql}: {:?}", Query::parse(&sql).err());
        }
    }
}
