//! Policies as files: rules in TOML.
//!
//! ```toml
//! [[rule]]
//! who = "spiffe://example.org/usa/**"
//! allow = ["join /usa/**", "publish grid/**"]
//!
//! [[rule]]
//! who = ["spiffe://example.org/**"]
//! deny = "rotate"
//! ```

use std::fs::File;
use std::io::{self, Read as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use spinglass_core::rules::{
    ActionPattern, Effect, NamePattern, OverriddenDeny, Policy, Rule, RuleError,
};
use spinglass_crypto::text_of;
use toml::Spanned;

/// The size limit of a policy file, in bytes: four times the limit of the policy itself.
const FILE_BYTES_MAX: usize = 65_536;

/// Why a policy file is invalid.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PolicyError {
    /// The access policy file can't be read.
    #[error("cannot read {path}")]
    Io {
        /// The path of the policy file that could not be read.
        path: PathBuf,
        /// The I/O error from reading the policy file.
        source: io::Error,
    },
    /// The file exceeds the size limit for policies.
    #[error("{0} has more than 65536 bytes: a policy has at most 256 rules")]
    TooLarge(PathBuf),
    /// The access policy file is not valid TOML, has unknown keys, or has a misplaced rule.
    #[error("{path}, line {line}: {what}")]
    Syntax {
        /// The path of the policy file with the syntax error.
        path: PathBuf,
        /// The 1-based line number of the syntax error in the policy file.
        line: usize,
        /// A description of the syntax error.
        what: String,
    },
    /// A rule has a pattern of members or actions that is malformed or can never match.
    #[error("{path}, line {line}: {what}: {error}")]
    Rule {
        /// The path of the policy file with the malformed rule.
        path: PathBuf,
        /// The 1-based line number of the malformed rule in the policy file.
        line: usize,
        /// The member name pattern or action pattern that failed to parse, in quotes.
        what: String,
        /// Why the pattern failed to parse.
        error: RuleError,
    },
    /// The file's rules do not form a valid policy.
    #[error("{path}: {error}")]
    Policy {
        /// The path of the invalid policy file.
        path: PathBuf,
        /// Why the rules do not form a valid policy.
        error: RuleError,
    },
}

/// A policy, and the line of each of its rules in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PolicyFile {
    policy: Policy,
    lines: Vec<usize>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    #[serde(default)]
    rule: Vec<Spanned<Entry>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    who: Spanned<OneOrMore>,
    allow: Option<Spanned<OneOrMore>>,
    deny: Option<Spanned<OneOrMore>>,
}

#[derive(Deserialize)]
#[serde(untagged, expecting = "a text, or a list of texts")]
enum OneOrMore {
    One(String),
    More(Vec<String>),
}

impl OneOrMore {
    fn texts(&self) -> &[String] {
        match self {
            Self::One(text) => core::slice::from_ref(text),
            Self::More(texts) => texts,
        }
    }
}

impl PolicyFile {
    /// Reads and parses a TOML file of access rules.
    ///
    /// # Errors
    /// The file can't be read, or is invalid.
    pub fn load(path: &Path) -> Result<Self, PolicyError> {
        let mut bytes = Vec::new();
        let limit = FILE_BYTES_MAX as u64 + 1;
        let io = |source| PolicyError::Io { path: path.into(), source };
        File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes)).map_err(io)?;
        if bytes.len() > FILE_BYTES_MAX {
            return Err(PolicyError::TooLarge(path.into()));
        }
        let text = text_of(&bytes).map_err(io)?;
        Self::parse(&text, path)
    }

    /// Parses access rules from TOML text; `path` only names the file in errors.
    ///
    /// # Errors
    /// The policy is invalid.
    pub fn parse(text: &str, path: &Path) -> Result<Self, PolicyError> {
        if text.len() > FILE_BYTES_MAX {
            return Err(PolicyError::TooLarge(path.into()));
        }
        let document: Document = toml::from_str(text).map_err(|error| {
            let line = error.span().map_or(1, |span| line_of(text, span));
            PolicyError::Syntax { path: path.into(), line, what: error.message().to_owned() }
        })?;
        let source = Source { text, path };
        let rules: Result<Vec<Rule>, _> =
            document.rule.iter().map(|one| source.rule(one)).collect();
        let policy = Policy::new(rules?)
            .map_err(|error| PolicyError::Policy { path: path.into(), error })?;
        let lines: Vec<_> = document.rule.iter().map(|one| line_of(text, one.span())).collect();
        if let Some(OverriddenDeny { deny, allow }) = policy.overridden_deny() {
            let what = format!(
                "this rule can never deny, since the first rule that matches decides: move it \
                 above the rule in line {}",
                lines[allow]
            );
            return Err(PolicyError::Syntax { path: path.into(), line: lines[deny], what });
        }
        Ok(Self { policy, lines })
    }

    /// The access rules parsed from the file.
    #[must_use]
    pub const fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Returns the 1-based line in the policy file at which the rule with this 0-based index
    /// begins.
    #[must_use]
    pub fn line(&self, rule: usize) -> Option<usize> {
        self.lines.get(rule).copied()
    }
}

/// An access policy file that is being parsed.
struct Source<'a> {
    text: &'a str,
    path: &'a Path,
}

impl Source<'_> {
    fn rule(&self, entry: &Spanned<Entry>) -> Result<Rule, PolicyError> {
        let Entry { who, allow, deny } = entry.get_ref();
        let (effect, what) = match (allow, deny) {
            (Some(what), None) => (Effect::Allow, what),
            (None, Some(what)) => (Effect::Deny, what),
            _ => {
                let what = "a rule has either `allow` or `deny`".to_owned();
                let line = line_of(self.text, entry.span());
                return Err(PolicyError::Syntax { path: self.path.into(), line, what });
            }
        };
        let who = self.patterns(who, NamePattern::parse_strict)?;
        let what = self.patterns(what, |text| ActionPattern::parse_strict(text, effect))?;
        Ok(Rule { effect, who, what })
    }

    fn patterns<T>(
        &self,
        texts: &Spanned<OneOrMore>,
        parse: impl Fn(&str) -> Result<T, RuleError>,
    ) -> Result<Vec<T>, PolicyError> {
        let parse = |text: &String| {
            parse(text).map_err(|error| PolicyError::Rule {
                path: self.path.into(),
                line: line_of(self.text, texts.span()),
                what: format!("{text:?}"),
                error,
            })
        };
        texts.get_ref().texts().iter().map(parse).collect()
    }
}

fn line_of(text: &str, span: Range<usize>) -> usize {
    text.bytes().take(span.start).filter(|byte| *byte == b'\n').count() + 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_core::identity::SpiffeId;
    use spinglass_core::rules::Action;

    fn parse(text: &str) -> Result<PolicyFile, PolicyError> {
        PolicyFile::parse(text, Path::new("policy.toml"))
    }

    #[test]
    fn parsed_access_rules_keep_their_order_and_line_numbers() {
        let file = parse(
            "# who may do what\n[[rule]]\nwho = \"spiffe://example.org/usa/bad\"\n\
             deny = \"publish **\"\n\n[[rule]]\nwho = [\"spiffe://example.org/usa/**\"]\n\
             allow = [\"publish grid/**\", \"rotate\"]\n",
        )
        .unwrap();
        let who = SpiffeId::parse("spiffe://example.org/usa/n1").unwrap();
        let decision = file.policy().decide(&who, &Action::Publish("grid/ny"));
        assert_eq!((decision.allowed, decision.rule), (true, Some(1)));
        assert_eq!([file.line(0), file.line(1), file.line(2)], [Some(2), Some(6), None]);
        assert_eq!(parse("").unwrap().policy(), &Policy::default());
    }

    #[test]
    fn policy_file_errors_report_their_line_number() {
        let who = "who = \"spiffe://example.org/**\"";
        let check = |text: &str, line: usize, what: &str| {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.starts_with(&format!("policy.toml, line {line}: ")), "{error}");
            assert!(error.contains(what), "{error}");
        };
        check("[[rule]]\n= 3", 2, "");
        check(&format!("[[rule]]\n{who}\nallows = \"rotate\""), 3, "allow");
        check(&format!("[[rule]]\n{who}"), 1, "either `allow` or `deny`");
        check(&format!("[[rule]]\n{who}\nallow = \"rotate\"\ndeny = \"rotate\""), 1, "either");
        check("[[rule]]\nallow = \"rotate\"", 1, "who");
        check(&format!("[[rule]]\n{who}\nallow = [\n \"rotate\",\n \"dance\"]"), 3, "join ZONE");
        check("[[rule]]\nwho = \"usa/**\"\nallow = \"rotate\"", 2, "spiffe://");
        check(&format!("[[rule]]\n{who}\nallow = 3"), 3, "a text, or a list of texts");
        let empty = parse(&format!("[[rule]]\n{who}\nallow = []")).unwrap_err().to_string();
        assert!(empty.contains("at least one member and one action"), "{empty}");
    }

    /// Returns a rule of three lines for the members below `spiffe://example.org`.
    fn rule(who: &str, effect: &str, what: &str) -> String {
        format!("[[rule]]\nwho = 'spiffe://example.org{who}'\n{effect} = ['{what}']\n")
    }

    #[test]
    fn a_rule_that_can_never_match_is_refused() {
        for (who, what) in [
            ("/**", "subscribe secret/#/pay"),
            ("/**", "publish #/pay"),
            ("/**", "keep a+/#"),
            ("/**", "write net.# in /**"),
            ("/**", "write Load in /**"),
            ("/**", "install + in /**"),
            ("/**", "install * in /usa below 1"),
            ("/**", "join /usa/#"),
            ("/**", "door #"),
            ("/USA/**", "rotate"),
            ("/usa/+", "rotate"),
        ] {
            for effect in ["allow", "deny"] {
                let error = parse(&rule(who, effect, what)).expect_err(what);
                assert!(matches!(error, PolicyError::Rule { .. }), "{error}");
            }
        }
    }

    #[test]
    fn a_deny_that_only_seems_to_protect_is_refused() {
        for what in ["subscribe secret#", "publish secret/pay+", "door http", "write id in /"] {
            parse(&rule("/**", "deny", what)).expect_err(what);
            parse(&rule("/**", "allow", what)).expect(what);
        }
    }

    #[test]
    fn a_deny_behind_a_rule_that_allows_all_of_it_is_refused() {
        let deny = rule("/dc1/guest", "deny", "subscribe secret/#");
        for what in ["subscribe **", "subscribe #", "subscribe +/#", "subscribe secret/**"] {
            let allow = rule("/dc1/*", "allow", what);
            let error = parse(&format!("{allow}{deny}")).expect_err(what).to_string();
            assert!(error.contains("line 4: ") && error.ends_with("in line 1"), "{error}");
            parse(&format!("{deny}{allow}")).unwrap();
        }
        for earlier in [
            rule("/**", "allow", "subscribe secret/+"),
            rule("/**", "allow", "publish **"),
            rule("/dc2/**", "allow", "subscribe **"),
            rule("/**", "deny", "subscribe **"),
        ] {
            parse(&format!("{earlier}{deny}")).unwrap();
        }
        let suspended = rule("/**", "deny", "publish **") + &rule("/n1", "allow", "publish a");
        parse(&suspended).unwrap();
    }

    #[test]
    fn both_spellings_of_a_pattern_give_the_same_signed_policy() {
        let policy = |what| parse(&rule("/**", "deny", what)).unwrap();
        assert_eq!(policy("subscribe secret/+/a/#"), policy("subscribe secret/*/a/**"));
        assert_ne!(policy("subscribe #"), policy("subscribe **"));
    }
}
