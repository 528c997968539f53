//! The alarms of a holder. Each kind names one of the journals that have its trouble.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use spinglass_node::alarms::{Alarm, Alarms};

use crate::link::lock;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    Disk,
    Full,
    Holder,
    Orphan,
    Quorum,
    Reader,
}

impl Trouble {
    const ALL: [Self; 6] =
        [Self::Disk, Self::Full, Self::Holder, Self::Orphan, Self::Quorum, Self::Reader];

    fn alarm(self, says: &str) -> Alarm {
        match self {
            Self::Disk => Alarm::new(
                "journal_disk",
                format!("the files of a journal cannot be used: {says}"),
                "free space or repair the disk. The agent keeps trying",
            ),
            Self::Full => Alarm::new(
                "journal_full",
                says,
                "free space, or lower a limit with `spinglass journal set LEVEL --max SIZE`",
            ),
            Self::Holder => Alarm::new(
                "journal_holder",
                says,
                "start that agent or mend its disk, or add a machine that can take its place",
            ),
            Self::Orphan => Alarm::new(
                "journal_orphan",
                says,
                "if you do not need it, stop the agent and delete those files",
            ),
            Self::Quorum => Alarm::new(
                "journal_quorum",
                says,
                "start its holders, and check the store. If most holders are gone for good, run \
                 `spinglass journal recover LEVEL`",
            ),
            Self::Reader => Alarm::new(
                "journal_reader",
                says,
                "speed that reader up, or raise the limit with `spinglass journal set`",
            ),
        }
    }
}

#[derive(Debug)]
pub(super) struct Troubles {
    alarms: Arc<Alarms>,
    /// The text for each trouble of each journal, by its id.
    active: Mutex<BTreeMap<(Trouble, u64), String>>,
}

impl Troubles {
    pub(super) fn new(alarms: Arc<Alarms>) -> Self {
        Self { alarms, active: Mutex::default() }
    }

    pub(super) fn raise(&self, trouble: Trouble, journal: u64, says: String) {
        self.set(trouble, journal, Some(says));
    }

    pub(super) fn clear(&self, trouble: Trouble, journal: u64) {
        self.set(trouble, journal, None);
    }

    pub(super) fn clear_all(&self, journal: u64) {
        for trouble in Trouble::ALL {
            self.clear(trouble, journal);
        }
    }

    pub(super) fn set(&self, trouble: Trouble, journal: u64, says: Option<String>) {
        let mut active = lock(&self.active);
        if active.get(&(trouble, journal)) == says.as_ref() {
            return;
        }
        match says {
            Some(says) => active.insert((trouble, journal), says),
            None => active.remove(&(trouble, journal)),
        };
        match active.range((trouble, 0)..=(trouble, u64::MAX)).next() {
            Some((_, says)) => self.alarms.raise(trouble.alarm(says)),
            None => self.alarms.clear(trouble.alarm("").kind),
        }
    }

    /// Reports frames that no holder can read.
    pub(super) fn report_loss(&self, level: &str, bytes: u64) {
        let says = format!("{bytes} bytes of the journal {level:?} are damaged at all its holders");
        let advice = "check their disks. Readers get a gap";
        self.alarms.raise(Alarm::new("journal_damaged", says, advice).loss());
    }
}
