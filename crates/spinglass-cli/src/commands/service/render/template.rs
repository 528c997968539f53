//! Evaluates a template, given the data that it has asked for so far.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Kwargs, Serde};
use minijinja::{Environment, Error, UndefinedBehavior, Value};
use serde::Serialize;
use spinglass_agent::services::InstanceInfo;

/// The maximum number of evaluation steps (fuel) for a template. A loop over thousands of servers
/// needs a few hundred thousand.
const STEPS_MAX: u64 = 50_000_000;

/// A call of a template function.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Call {
    Services,
    Service { name: String, all: bool },
    Key(String),
    Keys(String),
}

impl Call {
    /// Returns the empty value that this template function call yields when there is no data for
    /// it.
    pub(super) fn empty(&self) -> Value {
        match self {
            Self::Services | Self::Service { .. } => servers(&[], false),
            Self::Key(_) => Value::UNDEFINED,
            Self::Keys(_) => Value::from(Serde(BTreeMap::<String, String>::new())),
        }
    }
}

pub(super) type Results = BTreeMap<Call, Value>;

/// A service instance, with the fields that a template can read.
#[derive(Debug, Serialize)]
struct Server {
    address: String,
    host: String,
    port: u16,
    weight: u8,
    tags: Vec<String>,
    agent: String,
    zone: String,
    state: String,
    used: bool,
}

impl Server {
    fn new(it: &InstanceInfo) -> Self {
        let (host, port) = it.address.rsplit_once(':').unwrap_or((&it.address, "0"));
        Self {
            address: it.address.clone(),
            host: host.trim_matches(['[', ']']).into(),
            port: port.parse().unwrap_or_default(),
            weight: it.weight,
            tags: it.tags.clone(),
            agent: it.agent.clone(),
            zone: it.zone.clone(),
            state: it.state.clone(),
            used: it.used,
        }
    }
}

/// Builds the return value of the template function `service`: the instances that clients should
/// use, or every instance if `all` is set.
pub(super) fn servers(instances: &[InstanceInfo], all: bool) -> Value {
    let servers = instances.iter().filter(|it| all || it.used).map(Server::new);
    Value::from(Serde(servers.collect::<Vec<_>>()))
}

fn environment() -> Result<Environment<'static>, Error> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_fuel(Some(STEPS_MAX));
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .lstrip_blocks(true)
        .keep_trailing_newline(true)
        .build()?;
    environment.set_syntax(syntax);
    environment.set_unknown_method_callback(minijinja_contrib::pycompat::unknown_method_callback);
    minijinja_contrib::add_to_environment(&mut environment);
    super::filters::add_to(&mut environment);
    Ok(environment)
}

/// Checks a template for errors that do not depend on service or store data, such as syntax errors.
pub(super) fn check(source: &str) -> Result<(), Error> {
    let (text, calls) = evaluate(source, &Results::new());
    if calls.is_empty() { text.map(drop) } else { Ok(()) }
}

/// Renders a template and returns the outcome and the function calls it made. Calls missing from
/// `results` yield empty values, so the outcome is valid only if none was missing.
pub(super) fn evaluate(source: &str, results: &Results) -> (Result<String, Error>, BTreeSet<Call>) {
    let calls = Arc::new(Mutex::new(BTreeSet::new()));
    let (made, results) = (Arc::clone(&calls), Arc::new(results.clone()));
    let call = move |call: Call| {
        let result = results.get(&call).cloned().unwrap_or_else(|| call.empty());
        made.lock().unwrap_or_else(PoisonError::into_inner).insert(call);
        result
    };
    let text = environment().and_then(|mut environment| {
        let [services, key, keys] = [(); 3].map(|()| call.clone());
        environment.add_function("services", move || services(Call::Services));
        environment.add_function("key", move |name: String| key(Call::Key(name)));
        environment.add_function("keys", move |prefix: String| keys(Call::Keys(prefix)));
        environment.add_function("service", move |name: String, options: Kwargs| {
            let all = options.get::<Option<bool>>("all")?.unwrap_or_default();
            options.assert_all_used().map(|()| call(Call::Service { name, all }))
        });
        environment.render_str(source, ())
    });
    (text, std::mem::take(&mut calls.lock().unwrap_or_else(PoisonError::into_inner)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instance(address: &str, used: bool) -> InstanceInfo {
        InstanceInfo {
            service: "web".into(),
            agent: "web1".into(),
            zone: "/".into(),
            address: address.into(),
            state: "passing".into(),
            weight: 100,
            tags: vec!["v2".into()],
            used,
            why: String::new(),
        }
    }

    #[test]
    fn a_template_renders_service_instances_and_records_the_lookups_that_it_makes() {
        let source = "{% for it in service('web') %}{{ it.host }} {{ it.port }}\n{% else %}none\n\
                      {% endfor %}{{ services() }}{{ service('web', all=true)|length }}";
        let (text, calls) = evaluate(source, &Results::new());
        assert!(text.unwrap().starts_with("none"));
        let instances = [instance("10.0.0.4:80", true), instance("[fe80::1]:81", false)];
        let web = |all| (Call::Service { name: "web".into(), all }, servers(&instances, all));
        let results = Results::from([web(false), web(true), (Call::Services, vec!["web"].into())]);
        assert!(results.keys().eq(&calls));
        assert_eq!(evaluate(source, &results).0.unwrap(), "10.0.0.4 80\n['web']2");
    }

    /// Renders `source` while the key `k` has this text.
    fn render(source: &str, stored: &str) -> Option<String> {
        evaluate(source, &Results::from([(Call::Key("k".into()), stored.into())])).0.ok()
    }

    #[test]
    fn the_usual_means_of_jinja_work() {
        for (source, expected) in [
            ("{{ {'a': key('k')} | tojson }}", r#"{"a": "x \"1\",y\n"}"#),
            ("{{ key('k') | urlencode }}", "x%20%221%22%2Cy%0A"),
            ("{% macro m(a) %}{{ a }};{% endmacro %}{{ m(1) }}{{ m(2) }}", "1;2;"),
            ("{% for a, b in {'x': 1}.items() %}{{ a }}{{ b }}{% endfor %}", "x1"),
            ("{{ key('k').strip().split(',')[-1] }}", "y"),
            ("{% for a in [1, 2] %}{{ a }}{% break %}{% endfor %}", "1"),
            ("{% set c = joiner() %}{{ c() }}a{{ c() }}b", "a, b"),
        ] {
            assert_eq!(render(source, "x \"1\",y\n").as_deref(), Some(expected), "{source}");
        }
    }

    #[test]
    fn a_converted_text_is_what_its_author_meant_or_an_error() {
        for (filter, stored, expected) in [
            ("int + 1", "8080\n", Some("8081")),
            ("int", "\u{feff} -010\r\n", Some("-10")),
            ("int", "9007199254740993\n", Some("9007199254740993")),
            ("int", "2.0", Some("2")),
            ("int(base=16)", "0x1f\n", Some("31")),
            ("int(0, 16)", "1e400", Some("123904")),
            ("int(7)", "8\n", Some("8")),
            ("int(default=7)", "nan", Some("7")),
            ("int(base=8)", "9", None),
            ("int", "nan", None),
            ("int", "1e40", None),
            ("int", "1,000", None),
            ("int", "\n", None),
            ("float * 2", "0.25\n", Some("0.5")),
            ("float(1.5)", "many", Some("1.5")),
            ("float", "1e400", None),
            ("bool | tojson", "False\n", Some("false")),
            ("bool | tojson", "0", Some("false")),
            ("bool | tojson", "on\n", Some("true")),
            ("bool", "flase", None),
            ("split | map('int') | sum", "1 2\n", Some("3")),
        ] {
            let text = render(&format!("{{{{ key('k') | {filter} }}}}"), stored);
            assert_eq!(text.as_deref(), expected, "{stored:?} | {filter}");
        }
    }

    #[test]
    fn a_missing_key_is_not_converted() {
        for filter in ["int", "float", "bool", "tojson", "urlencode"] {
            assert_eq!(render(&format!("{{{{ key('no') | {filter} }}}}"), ""), None, "{filter}");
        }
        assert_eq!(render("{{ {'a': [key('no')]} | tojson }}", ""), None);
        assert_eq!(render("{{ key('no') | default(none) | tojson }}", "").unwrap(), "null");
    }

    #[test]
    fn template_checking_reports_syntax_errors_undefined_variables_and_runaway_loops() {
        let error = |source: &str| format!("{:#}", check(source).unwrap_err());
        assert!(error("a\n{% for %}").contains("in <string>:2"), "{}", error("a\n{% for %}"));
        assert!(error("{{ nothing.at_all }}").contains("undefined"));
        assert!(
            error(
                "{% for a in range(99999) %}{% for b in range(99999) %}x{% endfor %}{% endfor %}"
            )
            .len()
                > 5
        );
    }
}
