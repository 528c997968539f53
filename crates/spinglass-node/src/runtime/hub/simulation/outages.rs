//! Histories in which agent 0 publishes during a network outage, on a stream that agent 1 may never
//! have received. Each message that a reader at agent 1 misses must be reported as a gap.

use spinglass_core::{Keep, Prng};
use spinglass_testbed::sweep;

use super::model::{Model, Options, Publication, SETTLE_MS};
use super::{BUFFERED, pick, retained};

const LIVE: Options = Options { is_buffered: false, ..BUFFERED };

/// A series of ten messages before the readers subscribe.
struct Prelude {
    /// A reader that ends with the series.
    reader: Option<Options>,
    quiet_ms: u64,
}

pub(super) struct Outage {
    agents: usize,
    loss_ppm: u32,
    keep: Keep,
    prelude: Option<Prelude>,
    readers: Vec<Options>,
    /// How long the readers have been subscribed when the outage begins.
    subscribed_ms: u64,
    isolated: usize,
    /// Whether the publisher restarts when the outage begins.
    restarts: bool,
    /// The number of messages during the outage, five per second.
    messages: usize,
    /// How long the outage continues after those messages.
    overrun_ms: u64,
    /// How long after the outage the publisher resumes.
    quiet_ms: u64,
}

impl Outage {
    pub(super) fn draw(seed: u64) -> Self {
        let rng = &mut Prng::new(seed).fork("outage");
        let reader = |rng: &mut Prng| Options {
            topic: pick(rng, &[Some(0), None]),
            is_buffered: rng.index(3) == 0,
            ..BUFFERED
        };
        Self {
            agents: 2 + rng.index(3),
            loss_ppm: pick(rng, &[0, 0, 20_000]),
            keep: pick(rng, &[Keep::Last(0), Keep::Last(0), Keep::Last(3), Keep::Latest(b'=')]),
            prelude: (rng.index(2) == 0).then(|| Prelude {
                reader: (rng.index(2) == 0).then(|| reader(rng)),
                quiet_ms: pick(rng, &[3000, 15_000]),
            }),
            readers: (0..=rng.index(2)).map(|_| reader(rng)).collect(),
            subscribed_ms: pick(rng, &[2000, 15_000]),
            isolated: rng.index(2),
            restarts: rng.index(2) == 0,
            messages: pick(rng, &[10, 60]),
            overrun_ms: pick(rng, &[0, 3000, 12_000, 40_000]),
            quiet_ms: pick(rng, &[0, 20_000]),
        }
    }

    /// The seed chooses only the members' identities and the network's delays and losses.
    pub(super) fn run(&self, seed: u64) -> Model {
        let mut model = Model::new(seed, self.agents, self.loss_ppm);
        let slowly = |count| Publication { pause_ms: 200, ..retained(self.keep, count) };
        if let Some(Prelude { reader, quiet_ms }) = self.prelude {
            if let Some(it) = reader {
                model.subscribe(Some(1), it);
            }
            model.publish(Some(0), slowly(10));
            model.unsubscribe(0);
            model.run(quiet_ms);
        }
        for it in &self.readers {
            model.subscribe(Some(1), *it);
        }
        model.run(self.subscribed_ms);
        model.isolate(Some(self.isolated));
        if self.restarts {
            model.restart(0);
        }
        model.publish(Some(0), slowly(self.messages));
        model.run(self.overrun_ms);
        model.isolate(None);
        model.run(self.quiet_ms);
        model.publish(Some(0), Publication { pause_ms: 3000, ..slowly(15) });
        model.run(SETTLE_MS);
        model
    }

    fn verify(&self) {
        for seed in sweep(0..2, 0..20) {
            let owed = self.run(seed).verify().unwrap_or_else(|it| panic!("seed {seed}: {it}"));
            assert!(owed >= self.messages, "seed {seed}: only {owed} messages were owed");
        }
    }
}

#[test]
fn an_outage_is_reported_on_a_stream_first_seen_through_old_retained_packets() {
    let outage = Outage {
        agents: 2,
        loss_ppm: 0,
        keep: Keep::Latest(b'='),
        prelude: Some(Prelude { reader: None, quiet_ms: 15_000 }),
        readers: vec![LIVE],
        subscribed_ms: 2000,
        isolated: 0,
        restarts: false,
        messages: 60,
        overrun_ms: 3000,
        quiet_ms: 20_000,
    };
    outage.verify();
}

#[test]
fn an_outage_is_reported_to_a_wildcard_subscription_that_follows_an_exact_one() {
    let outage = Outage {
        agents: 2,
        loss_ppm: 20_000,
        keep: Keep::Last(0),
        prelude: Some(Prelude { reader: Some(LIVE), quiet_ms: 3000 }),
        readers: vec![Options { topic: None, ..LIVE }],
        subscribed_ms: 15_000,
        isolated: 0,
        restarts: true,
        messages: 60,
        overrun_ms: 40_000,
        quiet_ms: 20_000,
    };
    outage.verify();
}

#[test]
fn an_outage_is_reported_to_a_live_and_a_buffered_subscriber_at_one_agent() {
    let outage = Outage {
        agents: 4,
        loss_ppm: 0,
        keep: Keep::Last(0),
        prelude: Some(Prelude { reader: Some(LIVE), quiet_ms: 15_000 }),
        readers: vec![LIVE, BUFFERED],
        subscribed_ms: 15_000,
        isolated: 1,
        restarts: false,
        messages: 10,
        overrun_ms: 0,
        quiet_ms: 20_000,
    };
    outage.verify();
}

/// The other two agents remove the subscriber's, and the publisher resumes before they readmit it.
#[test]
fn an_outage_is_reported_to_a_sole_subscriber_that_awaits_readmission() {
    let outage = Outage {
        agents: 3,
        loss_ppm: 20_000,
        keep: Keep::Last(0),
        prelude: Some(Prelude { reader: None, quiet_ms: 3000 }),
        readers: vec![LIVE],
        subscribed_ms: 15_000,
        isolated: 1,
        restarts: false,
        messages: 60,
        overrun_ms: 40_000,
        quiet_ms: 0,
    };
    outage.verify();
}
