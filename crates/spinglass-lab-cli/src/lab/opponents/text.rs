//! The results as text.

use super::compare::{Comparison, Medians};
use super::{Report, Run, What};
use crate::measure::Times;
use crate::output::table;

/// Formats a progress line with the rate, CPU cost and latency of a finished run.
pub(super) fn describe(run: &Run) -> String {
    let Times { p50_ms, p99_ms, queued_p50_ms, held_ms, .. } = run.times;
    if run.failed {
        let percent = run.delivered_share * 100.0;
        return format!("  {:?} sender: FAILED, a member got {percent:.3} %", run.sender);
    }
    format!(
        "  {:?} sender, {}: {:.0} messages/s{}, {:.2} us/delivery, p50 {p50_ms:.1} ms, p99 \
         {p99_ms:.1} ms (waiting for the pace {queued_p50_ms:.1} ms, publishing held back up to \
         {held_ms:.1} ms)",
        run.sender,
        run.system.protection,
        run.messages_per_second,
        if run.sustained { "" } else { ", some late or lost" },
        run.cpu_us_per_delivery,
    )
}

/// Formats the full report as text.
pub(super) fn report(report: &Report) -> String {
    let table = if report.what == What::Eager { medians(report) } else { runs(report) };
    table + &report.ours.iter().map(ratios).collect::<String>()
}

fn runs(report: &Report) -> String {
    let header = [
        "system",
        "messages are",
        "members",
        "sender",
        "messages/s",
        "counts",
        "CPU us/del.",
        "p50 ms",
        "p99 ms",
        "queued ms",
        "held ms",
    ];
    let row = |run: &Run| {
        vec![
            run.system.name.clone(),
            run.system.protection.clone(),
            run.members.to_string(),
            format!("{:?}", run.sender).to_lowercase(),
            format!("{:.0}", run.messages_per_second),
            if run.sustained { "yes" } else { "no" }.to_owned(),
            format!("{:.2}", run.cpu_us_per_delivery),
            format!("{:.1}", run.times.p50_ms),
            format!("{:.1}", run.times.p99_ms),
            format!("{:.1}", run.times.queued_p50_ms),
            format!("{:.1}", run.times.held_ms),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    table(&header, &rows)
}

fn medians(report: &Report) -> String {
    let header = [
        "system",
        "messages are",
        "members",
        "messages/s",
        "delivered",
        "CPU us/del.",
        "p50 ms",
        "p99 ms",
        "ramp s",
        "busiest us/msg",
        "busiest B/msg",
    ];
    let row = |medians: &Medians| {
        vec![
            medians.system.name.clone(),
            medians.system.protection.clone(),
            medians.members.to_string(),
            format!("{:.0}", medians.delivered_per_second),
            // Rounded down, so that any loss shows.
            format!("{:.1} %", (medians.delivered_share * 1000.0).floor() / 10.0),
            format!("{:.2}", medians.cpu_us_per_delivery),
            format!("{:.1}", medians.p50_ms),
            format!("{:.1}", medians.p99_ms),
            format!("{:.1}", medians.ramp_seconds.unwrap_or_default()),
            format!("{:.1}", medians.busiest_cpu_us_per_message),
            medians.busiest_bytes_per_message.map_or_else(|| "-".into(), |it| format!("{it:.0}")),
        ]
    };
    let ours = report.ours.iter().map(|ours| &ours.medians);
    let mut all: Vec<&Medians> = ours.chain(&report.others).collect();
    all.sort_by_key(|medians| medians.members);
    table(&header, &all.into_iter().map(row).collect::<Vec<_>>())
}

fn ratios(ours: &Comparison) -> String {
    let ratios = [
        (ours.rate_over_best, "best rate of the others"),
        (ours.rate_over_best_tls, "best with TLS"),
        (ours.rate_over_baseline, "baseline"),
        (ours.p50_over_best, "best p50"),
        (ours.cpu_over_best, "best processor time"),
    ];
    let times = |(ratio, of): (Option<f64>, &str)| Some(format!(", {:.2} times the {of}", ratio?));
    let ratios: String = ratios.into_iter().filter_map(times).collect();
    let Medians { system, members, sender, messages_per_second: rate, .. } = &ours.medians;
    format!("{}, {members} members, {sender:?} sender: {rate:.0} messages/s{ratios}\n", system.name)
}
