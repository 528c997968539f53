//! The file `STATE.losses`, which keeps the alarms about lost data over a restart.

use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use spinglass_crypto::beside;

use super::{Disk, SavedFile, Saver};
use crate::alarms::losses::{KINDS_MAX, Report, SaveLosses};
use crate::alarms::{Alarm, Alarms};
use crate::env;

const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Content {
    format: u32,
    losses: Vec<SavedReport>,
}

#[derive(Serialize, Deserialize)]
struct SavedReport {
    kind: String,
    says: String,
    advice: String,
    since: SystemTime,
    at: SystemTime,
}

#[derive(Debug)]
struct LossFile(Saver);

/// Raises the losses that are saved beside `state`, and saves all later ones there.
pub(crate) fn open(state: &Path, alarms: &Arc<Alarms>) {
    let (disk, risk) = (Disk::new(alarms), "a restart would end the alarms about losses");
    let file = SavedFile { path: beside(state, ".losses"), alarm: "losses_file", risk };
    let decode = |bytes: &[u8]| {
        serde_json::from_slice(bytes).ok().filter(|content: &Content| content.format == FORMAT)
    };
    let saved = file.read(&disk, decode).map(|content| content.losses).unwrap_or_default();
    let mut reports = Vec::new();
    for SavedReport { kind, says, advice, since, at } in saved.into_iter().take(KINDS_MAX) {
        // Kinds are static strings, and these few are read once for each start.
        let alarm = Alarm { since, ..Alarm::new(kind.leak(), says, advice).loss() };
        reports.push(Report { alarm, at });
    }
    alarms.restore_losses(reports, Box::new(LossFile(Saver::spawn(disk, file))));
}

impl SaveLosses for LossFile {
    fn save(&self, reports: Vec<Report>) {
        let mut losses = Vec::new();
        for Report { alarm, at } in reports {
            let Alarm { kind, says, advice, since, .. } = alarm;
            losses.push(SavedReport { kind: kind.into(), says, advice, since, at });
        }
        let content = Content { format: FORMAT, losses };
        let write = move |path: &Path| env::fs::replace(path, &serde_json::to_vec(&content)?);
        self.0.save(0, Arc::new(write));
    }

    fn finish(self: Box<Self>) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(self.0.finish())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alarms::losses::{gap, lagged};

    #[tokio::test]
    async fn a_loss_and_its_dismissal_outlast_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let start = || {
            let alarms = Arc::<Alarms>::default();
            open(&directory.path().join("state"), &alarms);
            alarms
        };
        let first = start();
        first.raise(lagged());
        first.finish_saving().await;

        let second = start();
        assert_eq!(second.active(), first.active());
        assert_eq!(second.dismiss_losses(), 1);
        second.raise(gap(Some("news")).unwrap());
        second.finish_saving().await;
        let kinds: Vec<&str> = start().active().iter().map(|alarm| alarm.kind).collect();
        assert_eq!(kinds, ["messages_lost"]);
    }
}
