//! Policies that are programs: a line of JSON with the instances goes in, their weights come out.
//!
//! Invariant: while a program fails, its last answer holds, and an alarm says so.

use std::collections::BTreeMap;
use std::process::Stdio;
use std::str::FromStr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use spinglass::{Alarm, Instance, Node, Service, ServicePolicy, ZonePath};
use tokio::time::sleep;

use crate::child::{Child, Cleanup, shell};
use crate::json::row_to_json;

const ALARM: &str = "policy_program";
/// The time limit for one run of a policy program, and the minimum pause between runs.
const WITHIN: Duration = Duration::from_secs(1);
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// The polling interval for a service's instances when other regions have to be queried too.
const FAR_EVERY: Duration = Duration::from_secs(5);

/// A service policy implemented by a shell command, which computes the weights of the service's
/// instances.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PolicyProgram {
    /// The name of the service whose instances the program weights.
    pub service: String,
    /// The command that runs the policy program.
    pub command: String,
}

impl FromStr for PolicyProgram {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('=').filter(|(_, command)| !command.trim().is_empty());
        let (service, command) = parts.ok_or("write SERVICE=COMMAND, as in web=/etc/web/weigh")?;
        Service::new(service.trim(), 1).check().map_err(|error| error.to_string())?;
        Ok(Self { service: service.trim().into(), command: command.into() })
    }
}

/// The weights that a policy program returned, by instance name. An unlisted instance has weight 0
/// until the program's next run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Weights(Option<BTreeMap<String, f64>>);

impl ServicePolicy for Weights {
    fn weigh(&self, instances: &[Arc<Instance>]) -> Result<Vec<f64>, String> {
        let weight = |it: &Arc<Instance>| match &self.0 {
            Some(weights) => weights.get(&it.name()).copied().unwrap_or_default(),
            None => it.service.weight.into(),
        };
        Ok(instances.iter().map(weight).collect())
    }
}

#[derive(Deserialize)]
struct Answer {
    weights: Vec<f64>,
}

/// The JSON line passed to a policy program, and the names of the service instances that it
/// describes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    line: String,
    names: Vec<String>,
}

impl Question {
    /// Builds a policy program's JSON input from these instances of `service`.
    #[must_use]
    pub fn new(service: &str, instances: &[Arc<Instance>]) -> Self {
        let rows: Vec<_> = instances.iter().map(|it| row_to_json(&it.row())).collect();
        let line = format!("{}\n", json!({ "service": service, "instances": rows }));
        Self { line, names: instances.iter().map(|it| it.name()).collect() }
    }

    /// Runs the policy program `command` with this input, and parses the weights that it prints.
    ///
    /// # Errors
    /// It fails, is too slow, or gives no weight for each instance.
    pub async fn ask(&self, command: &str) -> Result<Weights, String> {
        let said = self.output(command).await.map_err(|error| error.to_string())?;
        let said = spinglass::internal::text_of(&said).map_err(|error| error.to_string())?;
        let Answer { weights } = serde_json::from_str(&said)
            .map_err(|error| format!(r#"it must print {{"weights": [100, 0]}}: {error}"#))?;
        if weights.len() != self.names.len() {
            return Err(format!(
                "it gives {} weights for {} instances",
                weights.len(),
                self.names.len()
            ));
        }
        Ok(Weights(Some(self.names.iter().cloned().zip(weights).collect())))
    }

    async fn output(&self, command: &str) -> std::io::Result<Vec<u8>> {
        let mut command = shell(command);
        command.stdin(Stdio::piped());
        let child = Child::spawn(command, Cleanup::Always)?;
        let output = child.finish(self.line.as_bytes(), WITHIN, ANSWER_BYTES_MAX).await?;
        Err(std::io::Error::other(match output.status {
            _ if output.is_truncated => "it prints more than 1 MiB".into(),
            None => "it takes more than 1s".into(),
            Some(status) if status.success() => return Ok(output.stdout),
            Some(status) => status.to_string(),
        }))
    }
}

impl PolicyProgram {
    /// Reruns the policy program to recompute load-balancing weights whenever the service's
    /// instances change, until the node is dropped.
    pub async fn keep_weighing(self, node: Weak<Node>) {
        let Self { service, command } = self;
        let Some(services) = node.upgrade().map(|node| node.services()) else { return };
        // Instances have their machines' attributes once there is a policy.
        services.set_policy(&service, Some(Arc::new(Weights::default())));
        let (mut answered, mut has_failed, seen) = (None, false, services.watch());
        while let Ok(all) = services.find_in(&ZonePath::root(), &service).await {
            let question = Question::new(&service, &all);
            let is_whole = !all.is_empty() && all.iter().all(|it| it.attributes.is_some());
            if is_whole && answered.as_ref() != Some(&question) {
                let answer = question.ask(&command).await;
                let Some(node) = node.upgrade() else { return };
                answered = answer.is_ok().then_some(question);
                if std::mem::replace(&mut has_failed, answer.is_err()) && answer.is_ok() {
                    node.clear_alarm(ALARM);
                }
                match answer {
                    Ok(weights) => services.set_policy(&service, Some(Arc::new(weights))),
                    Err(error) => node.raise_alarm(Alarm::new(
                        ALARM,
                        format!("the policy program of {service} fails: {error}"),
                        "its last answer holds: try it by `spinglass service policy try --run`",
                    )),
                }
            }
            let pause = if seen.borrow().has_others() { FAR_EVERY } else { WITHIN };
            sleep(pause).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_policy_program_that_hangs_fails_or_prints_bad_output_returns_an_error() {
        let all =
            [Arc::new(Instance::new(Service::new("web", 80), "a", ([10, 0, 0, 1], 80).into()))];
        let question = Question::new("web", &all);
        let weights = question.ask(r#"grep -q '"port":80' && echo '{"weights": [7]}'"#).await;
        assert_eq!(weights.unwrap().weigh(&all), Ok(vec![7.0]));
        for (command, expected) in [
            ("sleep 9", "more than 1s"),
            ("yes", "more than 1 MiB"),
            ("exit 3", "exit status: 3"),
            ("echo 7", "it must print"),
            (r#"echo '{"weights": [1, 2]}'"#, "2 weights for 1"),
        ] {
            let error = question.ask(command).await.unwrap_err();
            assert!(error.contains(expected), "{command}: {error}");
        }
    }
}
