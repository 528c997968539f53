//! `spinglass service`: the services of this machine and of others, by this machine's agent.

mod haproxy;
mod partitions;
mod policy;
mod proxy;
mod render;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;
use spinglass_agent::services::{
    self, Check, Declaration, HttpOptions, InstanceInfo, Load, LocalServiceInfo, ServiceInfo, Span,
};
use spinglass_crypto::read_text;

use self::haproxy::Haproxy;
use self::policy::PolicyCommand;
use self::render::Render;
use crate::duration;
use crate::error::Code;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, ServiceRequest};

/// The subcommands of `spinglass service`, which register and discover services.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass service add web --port 8080 --check http:/healthz
  spinglass service show web                        each instance, and why clients use it or not
  dig +short @127.0.0.1 -p 7753 web.service.spinglass
  spinglass service drain web && systemctl restart web && spinglass service undrain web
  spinglass service render nginx.tmpl /etc/nginx/web.conf --then 'nginx -s reload'

Without --check, a service is healthy while its port accepts connections. Checks are http:/PATH,
https:/PATH, tcp, run:COMMAND (exit code 0 passes, 1 warns), ttl:30s (it reports itself),
systemd:UNIT, docker:CONTAINER and none. Files declare services, too: --services-from of
`spinglass agent`.")]
pub(crate) enum ServiceCommand {
    /// Register a service of this machine
    Add(Add),
    /// List the services of all regions, with the number of healthy instances
    List {
        /// List only this machine's services, with their health checks
        #[arg(long)]
        own: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Show a service's instances, and why each is used or not used by clients here
    Show {
        /// The service
        name: String,
        /// All instances in this zone, such as /, and not only those that clients here need
        #[arg(long, value_name = "ZONE")]
        zone: Option<String>,
        #[command(flatten)]
        client: Client,
    },
    /// Deregister a service of this machine
    Remove(Which),
    /// Stop sending new clients to an instance, and wait for that to take effect
    Drain {
        #[command(flatten)]
        which: Which,
        /// Return without waiting for clients to move
        #[arg(long)]
        no_wait: bool,
    },
    /// Send clients to a drained instance again
    Undrain(Which),
    /// Report the health of a service that has a TTL check
    Report {
        /// The service, or NAME:PORT
        name: String,
        /// The service's health
        state: Reported,
        /// A note that is shown with the state
        #[arg(default_value = "")]
        reason: String,
        #[command(flatten)]
        client: Client,
    },
    /// Manage load-balancing policies, written in SQL or as a program
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Print the address of the instance that serves a key of a partitioned service
    Route {
        /// The service
        name: String,
        /// The key
        key: String,
        #[command(flatten)]
        client: Client,
    },
    /// Show how many partitions each instance holds, and how many move
    Partitions {
        /// The service
        name: String,
        /// Remove a server that is permanently lost; partitions that only it held restart empty
        #[arg(long, value_name = "SERVER")]
        forget: Option<String>,
        #[command(flatten)]
        client: Client,
    },
    /// Validate files of service definitions
    Check {
        /// The TOML files to validate
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// Render a file, such as a proxy's configuration, whenever services or keys change
    Render(Render),
    /// Keep the servers of a running HAProxy up to date through its runtime socket
    Haproxy(Haproxy),
}

/// The command-line arguments of `service add`, which describe the service instance to register.
#[derive(Debug, Args)]
pub(crate) struct Add {
    /// The service's name: up to 63 characters of a-z, 0-9 and '-'
    name: String,
    /// The port on which the service listens
    #[arg(long)]
    port: u16,
    /// The service's address [default: the agent's]
    #[arg(long, value_name = "ADDRESS")]
    address: Option<std::net::IpAddr>,
    /// A tag by which clients select instances, such as v2; may be repeated
    #[arg(long = "tag", value_name = "TAG")]
    tags: Vec<String>,
    /// The instance's load-balancing weight, from 1 to 255 [default: 100]
    #[arg(long)]
    weight: Option<u8>,
    /// Adjust the weight to the load, as measured by cpu, http:/PATH or run:COMMAND, from 0 (idle)
    /// to 1 [default: the weight is fixed]
    #[arg(long)]
    load: Option<Load>,
    /// The health check: tcp, http:/PATH, https:/PATH, run:COMMAND, ttl:TIME, systemd:UNIT,
    /// docker:CONTAINER or none [default: tcp]
    #[arg(long)]
    check: Option<Check>,
    #[command(flatten)]
    http: Box<HttpCheck>,
    /// The time between two checks, such as 500ms [default: 1s, or 10s for programs]
    #[arg(long, value_name = "TIME", value_parser = Span::parse)]
    every: Option<Span>,
    /// Divide this many partitions among the instances, such as 256; hooks require a definition
    /// file
    #[arg(long, value_name = "N")]
    partitions: Option<u16>,
    /// How long `drain` waits for clients to go elsewhere [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = Span::parse)]
    drain: Option<Span>,
    #[command(flatten)]
    client: Client,
}

/// Options of an HTTP or HTTPS check.
#[derive(Debug, Args)]
struct HttpCheck {
    /// The method of an HTTP check [default: GET]
    #[arg(long, value_name = "METHOD")]
    check_method: Option<String>,
    /// A header of an HTTP check, such as 'Host: example.org'; may be repeated
    #[arg(long, value_name = "NAME: VALUE")]
    check_header: Vec<String>,
    /// The CAs that an HTTPS check trusts, in PEM [default: the system's]
    #[arg(long, value_name = "FILE")]
    check_ca: Option<PathBuf>,
    /// Do not verify the certificate in an HTTPS check
    #[arg(long)]
    check_insecure: bool,
}

impl HttpCheck {
    fn options(&self) -> Result<HttpOptions> {
        let mut options = HttpOptions::default();
        options.method.clone_from(&self.check_method);
        options.ca = self.check_ca.as_ref().map(std::path::absolute).transpose()?;
        options.verify = self.check_insecure.then_some(false);
        for header in &self.check_header {
            let (name, value) =
                header.split_once(':').context("write a header as 'NAME: VALUE'")?;
            options.headers.insert(name.trim().into(), value.trim().into());
        }
        Ok(options)
    }
}

/// The command-line arguments that select a service registered on this machine.
#[derive(Debug, Args)]
pub(crate) struct Which {
    /// The service; NAME:PORT for one of several instances
    name: String,
    #[command(flatten)]
    client: Client,
}

/// The health status that a service reports about itself for its TTL check.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Reported {
    /// Healthy
    Pass,
    /// Usable, with a warning
    Warn,
    /// Unhealthy
    Fail,
}

/// The JSON output of a subcommand that changes a service and has nothing to report but success.
#[derive(Debug, Serialize)]
pub(super) struct Done {
    pub(super) done: bool,
}

/// Runs a `spinglass service` subcommand and prints its result.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn service(command: &ServiceCommand, format: Format) -> Result<Verdict> {
    match command {
        ServiceCommand::Add(add) => return self::add(add, format).await,
        ServiceCommand::List { own: false, client } => list(client, format).await?,
        ServiceCommand::List { own: true, client } => {
            let Answer::Own(own) = client.call_services(ServiceRequest::Own).await? else {
                return Err(unexpected());
            };
            format.print(&own, |own| own_table(own))?;
        }
        ServiceCommand::Show { name, zone, client } => {
            return show(name, zone.as_deref(), client, format).await;
        }
        ServiceCommand::Remove(Which { name, client }) => {
            let (name, port) = named(name)?;
            client.call_services(ServiceRequest::Remove { name, port }).await?;
            format.print(&Done { done: true }, |_| String::from("deregistered\n"))?;
        }
        ServiceCommand::Drain { which: Which { name, client }, no_wait } => {
            let delay = drained(name, true, client).await?;
            if !no_wait {
                let (name, port) = named(name)?;
                partitions::wait_until_handed_over(name, port, client, format).await?;
                format.say(&format!("draining; waiting {}", duration::shown(delay)));
                tokio::time::sleep(delay).await;
            }
            format.print(&Done { done: true }, |_| String::from("drained\n"))?;
        }
        ServiceCommand::Undrain(Which { name, client }) => {
            drained(name, false, client).await?;
            format.print(&Done { done: true }, |_| String::from("accepting new clients\n"))?;
        }
        ServiceCommand::Report { name, state, reason, client } => {
            let (name, port) = named(name)?;
            let state = match state {
                Reported::Pass => "pass",
                Reported::Warn => "warn",
                Reported::Fail => "fail",
            };
            let (state, reason) = (state.into(), reason.clone());
            client.call_services(ServiceRequest::Report { name, port, state, reason }).await?;
            format.print(&Done { done: true }, |_| String::new())?;
        }
        ServiceCommand::Policy(command) => return policy::run(command, format).await,
        ServiceCommand::Route { name, key, client } => {
            partitions::route(name, key, client, format).await?;
        }
        ServiceCommand::Partitions { name, forget: None, client } => {
            return partitions::show(name, client, format).await;
        }
        ServiceCommand::Partitions { name, forget: Some(server), client } => {
            client
                .call_services(ServiceRequest::Forget {
                    name: name.clone(),
                    server: server.clone(),
                })
                .await?;
            format.print(&Done { done: true }, |_| String::from("forgotten\n"))?;
        }
        ServiceCommand::Check { files } => return check(files, format),
        ServiceCommand::Render(options) => return render::render(options, format).await,
        ServiceCommand::Haproxy(options) => return haproxy::haproxy(options, format).await,
    }
    Ok(Verdict::Good)
}

impl Client {
    pub(super) async fn call_services(&self, about: ServiceRequest) -> Result<Answer> {
        self.call(&Request::Services(about)).await
    }

    /// Fetches the list of services in all regions from the local agent.
    pub(super) async fn all_services(&self) -> Result<Vec<ServiceInfo>> {
        let answer = self.call_services(ServiceRequest::ListAll).await?;
        if let Answer::Services(all) = answer { Ok(all) } else { Err(unexpected()) }
    }
}

/// Splits a `NAME` or `NAME:PORT` argument into the service name and the optional port.
fn named(text: &str) -> Result<(String, Option<u16>)> {
    let Some((name, port)) = text.split_once(':') else { return Ok((text.into(), None)) };
    let port =
        port.parse().with_context(|| Code::Invalid.with(format!("invalid port {port:?}")))?;
    Ok((name.into(), Some(port)))
}

async fn add(add: &Add, format: Format) -> Result<Verdict> {
    let Add {
        name,
        port,
        address,
        tags,
        weight,
        load,
        check,
        http,
        every,
        partitions,
        drain,
        client,
    } = add;
    let mut declaration = Declaration::new(*port);
    (declaration.address, declaration.weight, declaration.drain) = (*address, *weight, *drain);
    declaration.partitions = *partitions;
    declaration.tags.clone_from(tags);
    declaration.load.clone_from(load);
    declaration.check.clone_from(check);
    let complete = Check { every: *every, ..declaration.check() };
    let complete = complete.with_http_options(http.options()?).map_err(anyhow::Error::msg)?;
    if complete != declaration.check() {
        declaration.check = Some(complete);
    }
    if let Err(mistake) = declaration.mistakes(name) {
        bail!(Code::Invalid.with(mistake));
    }
    let answer = client
        .call_services(ServiceRequest::Add { name: name.clone(), declaration: declaration.into() })
        .await?;
    let Answer::Own(own) = answer else { return Err(unexpected()) };
    let Some(own) = own.first() else { return Err(unexpected()) };
    format.print(own, |LocalServiceInfo { name, port, state, reason, .. }| {
        let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
        format!("{name} at port {port} is {state}{reason}\n")
    })?;
    Ok(Verdict::Good)
}

async fn list(client: &Client, format: Format) -> Result<()> {
    let all = client.all_services().await?;
    format.print(&all, |all| {
        if all.is_empty() {
            return String::from(
                "no service is registered: spinglass service add web --port 8080\n",
            );
        }
        let row = |it: &ServiceInfo| {
            let counts = [it.usable, it.instances].map(|count| count.to_string());
            let [usable, instances] = counts;
            vec![it.name.clone(), usable, instances, it.tags.join(" ")]
        };
        let rows: Vec<Vec<String>> = all.iter().map(row).collect();
        crate::output::table(&["service", "healthy", "instances", "tags"], &rows)
    })
}

fn own_table(own: &[LocalServiceInfo]) -> String {
    let row = |it: &LocalServiceInfo| {
        let by = it.declared.clone().unwrap_or_else(|| "a command".into());
        let port = it.port.to_string();
        vec![it.name.clone(), port, it.state.clone(), it.check.clone(), by, it.reason.clone()]
    };
    let rows: Vec<Vec<String>> = own.iter().map(row).collect();
    crate::output::table(&["service", "port", "state", "check", "source", "reason"], &rows)
}

async fn show(name: &str, zone: Option<&str>, client: &Client, format: Format) -> Result<Verdict> {
    let about = ServiceRequest::Show { name: name.into(), zone: zone.map(Into::into) };
    let Answer::Instances(all) = client.call_services(about).await? else {
        return Err(unexpected());
    };
    let advice = "`spinglass service list` shows what there is";
    let unknown =
        || Code::NotFound.with(format!("no instance of {name:?} is registered: {advice}"));
    if all.is_empty() && format == Format::Text {
        bail!(unknown());
    }
    format.print(&all, |all| {
        let row = |it: &InstanceInfo| {
            let used = if it.used { "yes" } else { "no" };
            vec![
                it.address.clone(),
                it.agent.clone(),
                it.zone.clone(),
                it.state.clone(),
                it.weight.to_string(),
                used.into(),
                it.why.clone(),
            ]
        };
        let rows: Vec<Vec<String>> = all.iter().map(row).collect();
        crate::output::table(
            &["address", "agent", "zone", "state", "weight", "routed", "reason"],
            &rows,
        )
    })?;
    if all.is_empty() {
        bail!(unknown());
    }
    Ok(Verdict::from(all.iter().any(|it| it.used)))
}

async fn drained(name: &str, is_drained: bool, client: &Client) -> Result<Duration> {
    let (name, port) = named(name)?;
    let about = ServiceRequest::Drain { name, port, is_drained };
    let Answer::Lasts(ms) = client.call_services(about).await? else { return Err(unexpected()) };
    Ok(Duration::from_millis(ms))
}

/// The result of validating one file of service definitions with `service check`.
#[derive(Debug, Serialize)]
struct Checked {
    file: String,
    services: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

fn check(files: &[PathBuf], format: Format) -> Result<Verdict> {
    let check = |file: &PathBuf| {
        let read = services::text_of(file, read_text).and_then(|text| services::read(&text));
        let (services, error) = match read {
            Ok(all) => (all.len(), None),
            Err(error) => (0, Some(error)),
        };
        Checked { file: file.display().to_string(), services, error }
    };
    let checked: Vec<Checked> = files.iter().map(check).collect();
    format.print(&checked, |checked| {
        let line = |it: &Checked| match &it.error {
            Some(error) => format!("{}: {error}\n", it.file),
            None => format!("{}: {} services, all valid\n", it.file, it.services),
        };
        checked.iter().map(line).collect()
    })?;
    Ok(Verdict::from(checked.iter().all(|it| it.error.is_none())))
}
