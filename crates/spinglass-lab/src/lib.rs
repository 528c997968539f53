//! Experiments from the papers: older protocols and Spinglass in the same networks, with figures.
//!
//! ```text
//!  scenario (TOML) ─▶ experiment ─▶ jobs ─▶ run ─▶ results (CSV) ─▶ report (Markdown, HTML, SVG)
//!                         │
//!                         ├─ baselines on a stage of their own
//!                         └─ Spinglass, in spinglass_sim's world
//! ```
//!
//! A job is a function of its protocol, group size, x and seed, so that results are reproducible.

pub mod baselines;
pub mod experiment;
mod gaps;
pub mod models;
pub mod report;
pub mod run;
pub mod scenario;
pub mod stage;
