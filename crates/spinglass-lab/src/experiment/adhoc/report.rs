//! The figures, counts and targets of the ad hoc experiment.

use super::{
    Adhoc, COMPARED, FLOOD, FLOOD_GOSSIP, HELLO_MS, ISLANDS, LOSSY, OURS, OUTAGE, PAPER, RANGE,
    TREE, TUNINGS, at,
};
use crate::experiment::{Point, Results};
use crate::report::{Bar, Plot, Report, Series};

/// The radio range, in metres, below which delivery is limited mainly by network partitions.
const CONNECTED: f64 = 55.0;

/// A view of the results for one combination of node count, radio range and speed.
#[derive(Clone, Copy)]
struct Cell<'a> {
    results: &'a Results,
    nodes: usize,
    range: f64,
    speed: f64,
}

impl Cell<'_> {
    fn point(self, protocol: &str, measure: &str) -> Point {
        let points = self.results.along_x(&at(protocol, self.speed), self.nodes, measure);
        points
            .into_iter()
            .find(|it| it.x == self.range)
            .unwrap_or_else(|| Point::exact(self.range, 0.0))
    }

    /// The mean of `measure` for `protocol` over all random seeds.
    fn of(self, protocol: &str, measure: &str) -> f64 {
        self.point(protocol, measure).mean
    }

    fn ratio(self, protocol: &str, measure: &str, base: &str) -> f64 {
        self.of(protocol, measure) / self.of(protocol, base).max(1.0)
    }

    /// The factor by which gossip reduces MAODV's message loss. The loss with gossip counts as at
    /// least 0.1 messages.
    fn gain(self) -> f64 {
        self.of(TREE, "lost") / self.of(PAPER, "lost").max(0.1)
    }

    fn counts(self) -> String {
        let lost = COMPARED.map(|it| format!("{it} {:.1}", self.of(it, "lost"))).join(", ");
        let (sent, Self { range, speed, .. }) = (self.of(OURS, "sent"), self);
        let beyond = sent - self.of(OURS, "possible");
        format!(
            "At {range} m and {speed} m/s a member misses of {sent}: {lost}; \
             out of any reach {beyond:.1}."
        )
    }
}

/// Plots `measure` with one series per protocol. For `mean`, the error bars span the fewest to the
/// most messages that any member received.
fn plot(title: &str, axes: [&str; 2], measure: &str, cells: &[(f64, Cell<'_>)]) -> Plot {
    let series = COMPARED.map(|name| {
        let point = |(x, cell): &(f64, Cell<'_>)| {
            let point = Point { x: *x, ..cell.point(name, measure) };
            let members = (cell.of(name, "least"), cell.of(name, "most"));
            if measure == "mean" { Point { range: members, ..point } } else { point }
        };
        Series { name: name.into(), points: cells.iter().map(point).collect() }
    });
    Plot { series: series.into(), ..Plot::new(title, axes[0], axes[1]) }
}

fn bars(grid: &[Cell<'_>], usual: Cell<'_>, larger: &[(f64, Cell<'_>)]) -> Vec<Bar> {
    let values = |from: f64, below: f64, of: fn(Cell<'_>) -> f64| {
        grid.iter().copied().filter(move |it| (from..below).contains(&it.range)).map(of)
    };
    let least = |name, from, below, of, bound| {
        Some(Bar::at_least(name, values(from, below, of).reduce(f64::min)?, bound))
    };
    let most = |name, of, bound| {
        Some(Bar::at_most(name, values(RANGE, RANGE + 1.0, of).reduce(f64::max)?, bound))
    };
    let any = f64::INFINITY;
    let over_grid = [
        least("of_possible", 0.0, any, |it| it.ratio(OURS, "mean", "possible"), 0.99),
        least(
            "maodv_gossip_of_possible",
            0.0,
            CONNECTED,
            |it| it.ratio(PAPER, "mean", "possible"),
            0.99,
        ),
        least("less_loss_55", CONNECTED, RANGE, |it| it.gain(), 10.0),
        least("less_loss_65", RANGE, any, |it| it.gain(), 100.0),
        least("least_member_45", 0.0, CONNECTED, |it| it.ratio(OURS, "least", "mean"), 0.95),
        least("least_member_55", CONNECTED, any, |it| it.ratio(OURS, "least", "mean"), 0.99),
        least("useful", 0.0, any, |it| it.of(OURS, "useful"), 0.9),
        most("relay_frames", |it| it.of(OURS, "frames"), 15.0),
        most(
            "relays_behind_flood",
            |it| it.ratio(FLOOD, "unasked", "sent") - it.ratio(OURS, "unasked", "sent"),
            0.01,
        ),
        values(CONNECTED, any, |it| it.of(OURS, "repair_share"))
            .reduce(f64::max)
            .map(|it| Bar::at_most("repair_share", it, 0.1)),
    ];
    let shortest = Cell { range: values(0.0, any, |it| it.range).fold(any, f64::min), ..usual };
    let bytes = larger.iter().map(|(_, it)| it.of(OURS, "bytes")).fold(0.0, f64::max);
    let single = [
        Bar::at_most("flood_gossip_lost", shortest.of(FLOOD_GOSSIP, "lost"), 6.0),
        Bar::at_most("bytes_growth", bytes / usual.of(OURS, "bytes").max(1.0), 1.2),
        Bar::at_most("islands_s", usual.point(ISLANDS, "seconds").range.1, 10.0),
        Bar::at_least("outage_of_possible", usual.ratio(OUTAGE, "mean", "possible"), 0.999),
    ];
    over_grid.into_iter().flatten().chain(single).collect()
}

pub(super) fn of(settings: &Adhoc, results: &Results) -> Report {
    let [slow, fast] = settings.slow_and_fast();
    let usual = Cell { results, nodes: settings.nodes, range: RANGE, speed: fast };
    let ranges = [slow, fast].map(|speed| -> Vec<_> {
        settings.ranges.iter().map(|&range| (range, Cell { range, speed, ..usual })).collect()
    });
    let speeds: Vec<_> =
        settings.speeds.iter().map(|&speed| (speed, Cell { speed, ..usual })).collect();
    let sizes = [&settings.nodes].into_iter().chain(&settings.more_nodes);
    let sizes: Vec<_> = sizes.map(|&nodes| (nodes as f64, Cell { nodes, ..usual })).collect();
    let grid: Vec<Cell<'_>> = ranges.iter().flatten().map(|it| it.1).collect();
    let tunings = TUNINGS.into_iter().chain([(TREE, HELLO_MS)]).map(|(name, ms)| {
        format!("{ms} ms: {:.0} for {:.0} B/s", usual.of(name, "lost"), usual.of(name, "bytes"))
    });
    let mut notes: Vec<String> = grid.iter().map(|it| it.counts()).collect();
    notes.push(format!(
        "MAODV's loss by its hellos' interval: {}.",
        tunings.collect::<Vec<_>>().join(", ")
    ));
    let [lost, bytes, calm] =
        [(LOSSY, "lost"), (LOSSY, "bytes"), (OURS, "bytes")].map(|it| usual.of(it.0, it.1));
    notes.push(format!(
        "At 30 % loss relays miss {lost:.1}, and send {bytes:.0} B/s for {calm:.0}."
    ));
    let (range, got) = ("range (m)", "messages received");
    Report {
        title: "Anonymous Gossip".into(),
        about: format!(
            "One of {} nodes sends to a third of them. Bars reach from the least to the most that \
             a member got. Unless said otherwise, the range is {RANGE} m and the speed {fast} m/s.",
            settings.nodes
        ),
        plots: vec![
            plot(&format!("Received at up to {slow} m/s"), [range, got], "mean", &ranges[0]),
            plot(&format!("Received at up to {fast} m/s"), [range, got], "mean", &ranges[1]),
            plot("Missed, by speed", ["highest speed (m/s)", "messages missed"], "lost", &speeds),
            plot("Missed, by size", ["nodes", "messages missed"], "lost", &sizes),
            plot("Bytes on the air", ["nodes", "bytes a second and node"], "bytes", &sizes),
        ],
        notes,
        bars: bars(&grid, usual, &sizes),
    }
}
