//! The benchmark target for rolling upgrades.

use anyhow::Result;

use super::figure::Line;
use crate::upgrade;

/// Runs the rolling upgrade tests on fleets of mixed versions, with a group key and with
/// certificates.
pub(super) fn run_upgrade(bar: &str) -> Result<bool> {
    let good = upgrade::upgrade(&[])?;
    let verdict = if good { "passes" } else { "fails" };
    println!("{}", Line::yes_or_no(bar.to_owned(), verdict, "passes", String::new()));
    Ok(good)
}
