//! The metrics of an ad hoc node.

use std::sync::Arc;

use axum::Router;
use axum::http::header;
use axum::routing::get;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use spinglass::adhoc::{AdHoc, Figure};
use tokio::net::TcpListener;

use super::connection::{Limits, serve_within};
use super::read::OPEN_METRICS_TYPE;

/// Serves `/metrics`, and nothing else.
pub async fn serve_adhoc(listener: TcpListener, node: AdHoc) {
    let metrics =
        move || async move { ([(header::CONTENT_TYPE, OPEN_METRICS_TYPE)], exposition(&node)) };
    serve_within(
        Limits::default(),
        listener,
        Router::new().route("/metrics", get(metrics)),
        Arc::default(),
    )
    .await;
}

fn exposition(node: &AdHoc) -> String {
    let (mut registry, mut text) = (Registry::with_prefix("spinglass_adhoc"), String::new());
    for Figure { name, about, value, is_counter, .. } in node.figures() {
        if is_counter {
            registry.register(name, about, ConstCounter::new(value));
        } else {
            registry.register(name, about, ConstGauge::new(value));
        }
    }
    registry.register("alarms", "Active alarms", ConstGauge::new(node.alarms().len() as u64));
    // Writing to a string cannot fail.
    let _ = encode(&mut text, &registry);
    text
}
