//! Reports of experiments, with plots, notes and targets: as Markdown with SVG files, and as a
//! single self-contained HTML page.

use std::fmt::Write as _;

use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use serde::Serialize;

use crate::experiment::Point;

/// Size of a plot, in pixels.
const SIZE: (u32, u32) = (760, 460);
/// A generous estimate of a character's width in a plot's legend, in pixels. The next constants are
/// the indent and height of a legend entry.
const NAME_WIDTH: usize = 8;
const NAME_INDENT: usize = 60;
const NAME_HEIGHT: usize = 26;
/// The number of points sampled on each line segment when choosing the corner in which the legend
/// hides the least.
const PLACES_PER_PIECE: u32 = 16;
/// Colours that are distinct for any colour vision (Okabe and Ito), on light and on dark.
const COLOURS: [RGBColor; 8] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(230, 159, 0),
    RGBColor(86, 180, 233),
    RGBColor(120, 120, 120),
    RGBColor(150, 75, 0),
];

/// The plots, notes and benchmark targets of a finished experiment, which can be rendered as
/// Markdown or HTML.
#[derive(Debug, Clone)]
pub struct Report {
    /// The title shown at the top of the report.
    pub title: String,
    /// A description of the experiment.
    pub about: String,
    /// The charts of the results, in the order in which the report shows them.
    pub plots: Vec<Plot>,
    /// Remarks on the results, shown as a bulleted list below the plots.
    pub notes: Vec<String>,
    /// The experiment's benchmark targets, each with the value that was measured.
    pub bars: Vec<Bar>,
}

/// A line chart of an experiment's results.
#[derive(Debug, Clone)]
pub struct Plot {
    /// The title drawn above the chart.
    pub title: String,
    /// The label of the horizontal axis.
    pub x: String,
    /// The label of the vertical axis.
    pub y: String,
    /// The top of the vertical axis; `None` fits it to the values.
    pub y_most: Option<f64>,
    /// Whether the horizontal and the vertical axis are logarithmic.
    pub logarithmic: (bool, bool),
    /// The data series, each drawn as one line.
    pub series: Vec<Series>,
}

/// A named data series, drawn as one line of a plot.
#[derive(Debug, Clone)]
pub struct Series {
    /// The name of the series in the legend.
    pub name: String,
    /// The points of the series, in order.
    pub points: Vec<Point>,
}

/// A benchmark target: a measured value, and the minimum or maximum that it must meet.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Bar {
    /// The name of the benchmark target.
    pub name: String,
    /// The measured value.
    pub value: f64,
    /// The threshold that `value` must meet: a minimum if `at_least` is set, otherwise a maximum.
    pub bound: f64,
    /// Whether the benchmark target is a minimum for the measured value, as opposed to a maximum.
    pub at_least: bool,
}

impl Bar {
    /// Creates a benchmark target that is met if `value >= bound`.
    #[must_use]
    pub(crate) fn at_least(name: &str, value: f64, bound: f64) -> Self {
        Self { name: name.into(), value, bound, at_least: true }
    }

    /// Creates a benchmark target that is met if `value <= bound`.
    #[must_use]
    pub(crate) fn at_most(name: &str, value: f64, bound: f64) -> Self {
        Self { name: name.into(), value, bound, at_least: false }
    }

    /// Formats the benchmark target as text, such as `>= 0.98`.
    #[must_use]
    pub fn wanted(&self) -> String {
        format!("{} {}", if self.at_least { ">=" } else { "<=" }, self.bound)
    }

    /// Whether the measured value meets the benchmark target.
    #[must_use]
    pub fn holds(&self) -> bool {
        if self.at_least { self.value >= self.bound } else { self.value <= self.bound }
    }
}

impl Plot {
    /// Creates an empty plot with a title and the labels of its two axes.
    #[must_use]
    pub fn new(title: &str, x: &str, y: &str) -> Self {
        let (title, x, y) = (title.into(), x.into(), y.into());
        Self { title, x, y, y_most: None, logarithmic: (false, false), series: Vec::new() }
    }

    /// Makes the horizontal or vertical axis logarithmic. Values that are not above zero are left
    /// out.
    #[must_use]
    pub(crate) fn logarithmic(mut self, x: bool, y: bool) -> Self {
        self.logarithmic = (x, y);
        self
    }

    /// Each series' name and its points in drawing coordinates, that is, as log10 on logarithmic
    /// axes. Omits points that are not finite.
    fn placed(&self) -> Vec<(&str, Vec<Point>)> {
        let (x_log, y_log) = self.logarithmic;
        let on = |log: bool, value: f64| if log { value.log10() } else { value };
        let place = |point: &Point| Point {
            x: on(x_log, point.x),
            mean: on(y_log, point.mean),
            range: (on(y_log, point.range.0.max(f64::MIN_POSITIVE)), on(y_log, point.range.1)),
            seeds: point.seeds,
        };
        let has_place = |point: &Point| point.x.is_finite() && point.mean.is_finite();
        let points = |series: &Series| series.points.iter().map(place).filter(has_place).collect();
        self.series.iter().map(|series| (series.name.as_str(), points(series))).collect()
    }

    /// Draws the figure as SVG.
    ///
    /// # Errors
    /// Fails with the drawing library's message.
    pub(crate) fn svg(&self) -> Result<String, String> {
        let mut text = String::new();
        self.draw(&mut text).map_err(|error| error.to_string())?;
        Ok(text)
    }

    /// The corner in which the legend hides the least of the lines.
    fn empty_corner(placed: &[(&str, Vec<Point>)], x: Axis, y: Axis) -> SeriesLabelPosition {
        let longest = placed.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let wide = ((longest * NAME_WIDTH + NAME_INDENT) as f64 / f64::from(SIZE.0)).min(1.0);
        let high = ((placed.len() * NAME_HEIGHT) as f64 / f64::from(SIZE.1)).min(1.0);
        let hidden = |right: bool, upper: bool| {
            let is_within = |at: &(f64, f64)| {
                let (from_side, from_edge) =
                    (if right { 1.0 - at.0 } else { at.0 }, if upper { 1.0 - at.1 } else { at.1 });
                from_side < wide && from_edge < high
            };
            let lines = placed.iter().map(|(_, points)| along(points, x, y));
            lines.map(|line| line.iter().filter(|at| is_within(at)).count()).sum::<usize>()
        };
        let corners = [
            (hidden(false, true), SeriesLabelPosition::UpperLeft),
            (hidden(true, true), SeriesLabelPosition::UpperRight),
            (hidden(false, false), SeriesLabelPosition::LowerLeft),
            (hidden(true, false), SeriesLabelPosition::LowerRight),
        ];
        let least = corners.into_iter().min_by_key(|(hidden, _)| *hidden);
        least.map_or(SeriesLabelPosition::UpperLeft, |(_, corner)| corner)
    }

    fn draw(&self, text: &mut String) -> Result<(), Box<dyn std::error::Error>> {
        let placed = self.placed();
        let all = || placed.iter().flat_map(|(_, points)| points);
        let x = Axis::of(all().map(|point| point.x), self.logarithmic.0, 1.02);
        let mut y = Axis::of(all().map(|point| point.mean), self.logarithmic.1, 1.1);
        y.most = match self.y_most {
            Some(most) => most,
            None => all().map(|point| point.range.1 * 1.05).fold(y.most, f64::max),
        };
        let area = SVGBackend::with_string(text, SIZE).into_drawing_area();
        area.fill(&WHITE)?;
        let mut chart = ChartBuilder::on(&area)
            .caption(&self.title, ("sans-serif", 20))
            .margin(12)
            .x_label_area_size(44)
            .y_label_area_size(60)
            .build_cartesian_2d(x.least..x.most, y.least..y.most)?;
        let words = ("sans-serif", 14).into_text_style(&area);
        chart
            .configure_mesh()
            .light_line_style(TRANSPARENT)
            .x_desc(&self.x)
            .y_desc(&self.y)
            .x_label_formatter(&|value| x.label(*value))
            .y_label_formatter(&|value| y.label(*value))
            .label_style(words.clone())
            .draw()?;
        for ((name, points), colour) in placed.iter().zip(COLOURS.iter().cycle()) {
            let places = points.iter().map(|point| (point.x, point.mean));
            let line = LineSeries::new(places.clone(), colour.stroke_width(2));
            chart.draw_series(line)?.label(*name).legend(move |(x, y)| {
                PathElement::new(vec![(x, y), (x + 18, y)], colour.stroke_width(2))
            });
            chart.draw_series(places.map(|at| Circle::new(at, 3, colour.filled())))?;
            let ranges = points.iter().filter(|point| point.seeds > 1);
            chart.draw_series(ranges.map(|point| {
                let ends = [point.range.0.max(y.least), point.range.1];
                let ends = ends.map(|end| (point.x, end)).to_vec();
                PathElement::new(ends, colour.stroke_width(1))
            }))?;
        }
        chart
            .configure_series_labels()
            .label_font(words.pos(Pos::new(HPos::Left, VPos::Center)))
            .background_style(WHITE.mix(0.85))
            .border_style(BLACK.mix(0.2))
            .position(Self::empty_corner(&placed, x, y))
            .draw()?;
        area.present()?;
        Ok(())
    }
}

/// Samples positions along the line through `points`, as fractions of each axis's range.
fn along(points: &[Point], x: Axis, y: Axis) -> Vec<(f64, f64)> {
    let place = |at: &Point| (x.share(at.x), y.share(at.mean));
    let pieces = points.windows(2).flat_map(|ends| {
        let (from, to) = (place(&ends[0]), place(&ends[1]));
        (0..PLACES_PER_PIECE).map(move |step| {
            let share = f64::from(step) / f64::from(PLACES_PER_PIECE);
            (from.0 + (to.0 - from.0) * share, from.1 + (to.1 - from.1) * share)
        })
    });
    pieces.chain(points.last().map(place)).collect()
}

/// The range of a plot's axis. On a logarithmic axis, the bounds are base-10 exponents.
#[derive(Debug, Clone, Copy)]
struct Axis {
    least: f64,
    most: f64,
    is_logarithmic: bool,
}

impl Axis {
    /// Creates an axis that covers `values`: widened by the factor `room` if linear, or to whole
    /// powers of ten if logarithmic.
    fn of(values: impl Iterator<Item = f64> + Clone, is_logarithmic: bool, room: f64) -> Self {
        let most = values.clone().fold(f64::NEG_INFINITY, f64::max);
        let least = values.fold(f64::INFINITY, f64::min);
        let (least, most) = match is_logarithmic {
            true => (least.floor(), most.ceil().max(least.floor() + 1.0)),
            false => (least.min(0.0) * room, most.max(f64::MIN_POSITIVE) * room),
        };
        match least.is_finite() && most.is_finite() {
            true => Self { least, most, is_logarithmic },
            // There are no values.
            false => Self { least: 0.0, most: 1.0, is_logarithmic },
        }
    }

    fn share(self, place: f64) -> f64 {
        (place - self.least) / (self.most - self.least)
    }

    fn label(self, place: f64) -> String {
        // Only whole powers of ten get a label.
        if self.is_logarithmic && (place - place.round()).abs() > 1e-6 {
            return String::new();
        }
        let value = if self.is_logarithmic { 10_f64.powf(place) } else { place };
        match value.abs() {
            1e-3..1e6 => {
                let text = format!("{value:.3}");
                text.trim_end_matches('0').trim_end_matches('.').to_owned()
            }
            0.0 => "0".into(),
            _ => format!("{value:.0e}"),
        }
    }
}

impl Series {
    /// Creates a data series from its name in the legend and its points.
    #[must_use]
    pub fn new(name: &str, points: Vec<Point>) -> Self {
        Self { name: name.into(), points }
    }
}

impl Report {
    /// The plots as SVG, each with its file name.
    ///
    /// # Errors
    /// Fails if a plot can't be drawn.
    pub fn drawings(&self, name: &str) -> Result<Vec<(String, String)>, String> {
        let drawn =
            |(at, plot): (usize, &Plot)| Ok((format!("{name}-{}.svg", at + 1), plot.svg()?));
        self.plots.iter().enumerate().map(drawn).collect()
    }

    /// The report as Markdown, which refers to the SVG files beside it.
    #[must_use]
    pub fn markdown(&self, name: &str, how: &str) -> String {
        let mut text = format!("# {}\n\n{}\n", self.title, self.about);
        for (at, plot) in self.plots.iter().enumerate() {
            let _ = writeln!(text, "\n![{}]({name}-{}.svg)", plot.title, at + 1);
        }
        if !self.notes.is_empty() {
            text.push('\n');
            for note in &self.notes {
                text.push_str(&format!("- {note}\n"));
            }
        }
        text.push_str("\n| what | measured | was to be | |\n|---|---|---|---|\n");
        for bar in &self.bars {
            let verdict = if bar.holds() { "holds" } else { "**does not hold**" };
            let (name, value, wanted) = (&bar.name, bar.value, bar.wanted());
            let _ = writeln!(text, "| {name} | {value:.4} | {wanted} | {verdict} |");
        }
        let _ = writeln!(text, "\n{how}");
        text
    }

    /// The report as a single HTML page.
    ///
    /// # Errors
    /// Fails if a plot can't be drawn.
    pub fn page(&self, name: &str, how: &str) -> Result<String, String> {
        let mut body = format!("<h1>{}</h1><p>{}</p>", escaped(&self.title), escaped(&self.about));
        for (_, svg) in self.drawings(name)? {
            let _ = write!(body, "<figure>{svg}</figure>");
        }
        let notes = self.notes.iter().map(|note| format!("<li>{}</li>", escaped(note)));
        let _ = write!(body, "<ul>{}</ul>", notes.collect::<String>());
        body.push_str("<table><tr><th>what<th>measured<th>was to be<th></tr>");
        for bar in &self.bars {
            let verdict = if bar.holds() { "holds" } else { "<b>does not hold</b>" };
            let (name, value, wanted) = (escaped(&bar.name), bar.value, escaped(&bar.wanted()));
            let row = format!("<tr><td>{name}<td>{value:.4}<td>{wanted}<td>{verdict}</tr>");
            body.push_str(&row);
        }
        let _ = write!(body, "</table><p>{}</p>", escaped(how));
        let title = escaped(&self.title);
        Ok(format!(
            "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title>\
             <meta name=\"viewport\" content=\"width=device-width\"><style>{STYLE}</style>\
             <main>{body}</main></html>\n"
        ))
    }
}

const STYLE: &str = "body{font:16px/1.5 system-ui,sans-serif;margin:0;background:#fff;\
color:#1b1f23}main{max-width:60rem;margin:auto;padding:1rem}figure{margin:1rem 0}\
svg{max-width:100%;height:auto}table{border-collapse:collapse}\
td,th{padding:.2rem .8rem;border-bottom:1px solid #ddd;text-align:left}";

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report() -> Report {
        let point = |x| Point { x, mean: 2.0 * x, range: (1.9 * x, 2.1 * x), seeds: 3 };
        let mut plot = Plot::new("a < b", "x", "y");
        plot.series.push(Series::new("one", vec![point(1.0), point(2.0)]));
        plot.series.push(Series::new("none", Vec::new()));
        let bars = vec![Bar::at_least("high", 1.0, 2.0), Bar::at_most("low", 1.0, 2.0)];
        let (title, about) = ("T & T".into(), "about".into());
        Report { title, about, plots: vec![plot], notes: vec!["note".into()], bars }
    }

    #[test]
    fn the_html_report_is_complete_and_self_contained() {
        let page = report().page("name", "how").unwrap();
        for part in ["T &amp; T", "<svg", "note", "does not hold", "how"] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("src=") && !page.contains("href="), "it refers to nothing");
    }

    #[test]
    fn the_markdown_report_links_all_plots_and_shows_the_verdicts() {
        let text = report().markdown("name", "how");
        let drawings = report().drawings("name").unwrap();
        assert!(drawings.iter().all(|(file, _)| text.contains(file.as_str())));
        assert!(text.contains("| high | 1.0000 | >= 2 | **does not hold** |"));
        assert!(text.contains("| low | 1.0000 | <= 2 | holds |"));
    }

    #[test]
    fn logarithmic_axes_have_value_labels_and_omit_zero_points() {
        let point = |x, mean| Point { x, mean, range: (0.0, mean), seeds: 2 };
        let mut plot = Plot::new("log", "x", "y").logarithmic(true, true);
        plot.series.push(Series::new("one", vec![point(10.0, 1e-4), point(1e4, 0.0)]));
        assert_eq!(plot.placed()[0].1.len(), 1);
        let svg = plot.svg().unwrap();
        assert!(svg.contains("1e-4") && svg.contains("100"), "{svg}");
    }

    #[test]
    fn an_empty_plot_renders_as_svg() {
        assert!(Plot::new("empty", "x", "y").svg().unwrap().contains("<svg"));
    }
}
