//! The scenario of `--check`: a partition, its healing, and a late viewer.

use std::sync::atomic::Ordering::Relaxed;

use anyhow::Result;

use super::STEP;
use super::demo::{Check, wait_until};
use super::stations::{Harbour, View, view};

/// Partitions the middle station for `steps` position updates, heals the partition, and checks that
/// all nodes converge.
pub(super) async fn run(harbour: &Harbour, steps: u32) -> Result<Vec<Check>> {
    harbour.step().await?;
    wait_until("the stations agree", async || harbour.verify().await).await?;
    let before = harbour.published.lock().await.clone();

    let cut = &harbour.stations[1];
    cut.link.is_cut.store(true, Relaxed);
    for _ in 0..steps {
        harbour.step().await?;
        tokio::time::sleep(STEP).await;
        harbour.verify().await?;
    }
    let after = harbour.published.lock().await.clone();
    for station in &harbour.stations {
        let reaches = |publisher: &str| (publisher == cut.name) == (station.name == cut.name);
        let near = after.clone().into_iter().filter(|((publisher, _), _)| reaches(publisher));
        let far = before.clone().into_iter().filter(|((publisher, _), _)| !reaches(publisher));
        let expected: View = near.chain(far).collect();
        let what = format!("{} has the changes of its own side, and no others", station.name);
        wait_until(&what, async || Ok(view(&station.node).await? == expected)).await?;
    }

    // Nothing is published from here on, so the nodes have to fetch what they lack.
    cut.link.is_cut.store(false, Relaxed);
    let healed = wait_until("the stations agree again", async || harbour.verify().await).await?;
    let (viewer, _) = harbour.network.join("viewer").await?;
    let has_all = async || Ok(view(&viewer).await? == after);
    let fetched = wait_until("a late viewer has all vessels", has_all).await?;

    let (vessels, dropped) = (after.len(), cut.link.dropped.load(Relaxed));
    let deleted = before.keys().filter(|id| !after.contains_key(id)).count();
    Ok(vec![
        Check::exact(
            dropped > 0,
            format!("both sides went on: {dropped} datagrams dropped, {deleted} items deleted"),
        ),
        Check::timed(
            healed.as_secs() < 30,
            format!("all stations agreed {healed:.1?} after healing (target: 30s)"),
        ),
        Check::timed(
            fetched.as_secs() < 5,
            format!("a late viewer had all {vessels} vessels after {fetched:.1?} (target: 5s)"),
        ),
    ])
}

#[tokio::test]
async fn both_sides_of_a_partition_keep_working_and_converge() {
    let harbour = Harbour::start(super::tracks::generate()).await.unwrap();
    let checks = run(&harbour, 3).await.unwrap();
    assert!(checks.iter().all(|check| check.passed || check.is_timed), "{checks:#?}");
}
