//! All integration tests of this crate. They are one program, which is linked once.

#[path = "adhoc/main.rs"]
mod adhoc;
mod agents;
mod benchmarks;
mod beside;
mod certificates;
#[path = "clients/main.rs"]
mod clients;
mod commands;
#[path = "deploy/main.rs"]
mod deploy;
mod doors;
#[path = "drivers/main.rs"]
mod drivers;
mod ending;
#[path = "firewall/main.rs"]
mod firewall;
#[path = "guard/main.rs"]
mod guard;
mod items;
#[path = "kv/main.rs"]
mod kv;
#[path = "machines/main.rs"]
mod machines;
#[path = "mqtt/main.rs"]
mod mqtt;
mod mqtt_operation;
mod network;
#[path = "printed/main.rs"]
mod printed;
#[path = "reference/main.rs"]
mod reference;
mod relay;
#[path = "released/main.rs"]
mod released;
mod requests;
mod scale;
#[path = "scenarios/main.rs"]
mod scenarios;
#[path = "services/main.rs"]
mod services;
mod store;
mod top;
mod versions;
