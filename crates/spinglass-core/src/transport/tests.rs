//! The windows of one member, on paths that share a link.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::windows::Windows;
use super::{Answer, Due, Sent, Subtree, Traffic, Unicast};
use crate::id::StreamId;
use crate::multicast::Solicit;
use crate::rng::Prng;
use crate::time::Instant;
use crate::wire::outbox::{Content, Envelope, PacketRequest, Route};

const DATAGRAM: usize = 1200;
const GOSSIP_BYTES: u64 = 200;
/// The duration of both a gossip round and a network round trip in these tests.
const ROUND: Duration = Duration::from_millis(100);

fn address(port: u16) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, 1], port))
}

fn envelope(to: SocketAddr, content: Content) -> Envelope {
    Envelope { route: Route::to(to), content }
}

fn tail() -> Content {
    Content::Tail(StreamId::default())
}

fn request(packets: u64) -> Content {
    let wanted = core::iter::once(0..packets).collect();
    let solicit = Solicit { round: 7, stream: StreamId::default(), wanted };
    Content::Solicit(Box::new(PacketRequest { solicit, is_for_holes: true }))
}

/// A test fixture that simulates one member's congestion windows and the peers that acknowledge its
/// gossip.
struct Member {
    windows: Windows,
    now: Instant,
    rng: Prng,
    received: BTreeMap<SocketAddr, u64>,
    /// The simulated acknowledgments to deliver in the next round.
    answers: Vec<(SocketAddr, Answer)>,
}

impl Member {
    fn new() -> Self {
        let (windows, now, rng) = (Windows::new(DATAGRAM), Instant::START, Prng::new(1));
        Self { windows, now, rng, received: BTreeMap::new(), answers: Vec::new() }
    }

    /// Simulates one round that offers `datagrams` to each of `paths`, and returns how many are
    /// sent. `loss_ppm` maps that count to a loss rate.
    fn round(
        &mut self,
        (paths, datagrams): (u16, usize),
        loss_ppm: impl Fn(usize) -> u32,
    ) -> usize {
        self.now = self.now + ROUND;
        let Self { windows, now, .. } = self;
        for (from, it) in self.answers.drain(..) {
            windows.on_ack(from, it, *now);
        }
        windows.on_round(*now);
        // With their bytes, and the numbers of their requests.
        let mut sent = Vec::new();
        for to in (1..=paths).flat_map(|port| core::iter::repeat_n(address(port), datagrams)) {
            if windows.admit_gossip(to, envelope(to, tail()), *now).is_some() {
                let is_due = windows.on_gossip(to, GOSSIP_BYTES, *now);
                sent.push((
                    to,
                    GOSSIP_BYTES,
                    is_due.then(|| windows.on_request(to, false, *now).number),
                ));
            }
        }
        let count = sent.len();
        while let Due::Request(to) = windows.poll(*now) {
            sent.push((to, 0, Some(windows.on_request(to, false, *now).number)));
        }
        for (to, bytes, number) in sent {
            if !self.rng.chance_ppm(loss_ppm(count)) {
                let received = self.received.entry(to).or_default();
                *received += bytes;
                let (received, is_busy) = (*received, false);
                self.answers.extend(number.map(|number| {
                    (to, Answer { number, received, subtree: Subtree::default(), is_busy })
                }));
            }
        }
        count
    }

    /// Simulates `load`, and returns the mean number of datagrams sent per round after a ten-second
    /// warm-up.
    fn rate(load: (u16, usize), loss_ppm: impl Fn(usize) -> u32) -> f64 {
        let mut member = Self::new();
        let counts: Vec<usize> = (0..400).map(|_| member.round(load, &loss_ppm)).collect();
        counts[100..].iter().sum::<usize>() as f64 / 300.0
    }
}

#[test]
fn paths_that_share_a_link_together_send_less_than_twice_its_capacity() {
    // The link carries 16 datagrams in a round, which is 256 kbit/s.
    let loss_ppm = |count: usize| (count.saturating_sub(16) * 1_000_000 / count.max(1)) as u32;
    let loads = [1, 4, 16, 64].map(|paths| Member::rate((paths, 100), loss_ppm) / 16.0);
    // Few paths overshoot and then pause, so they do not fill the link.
    assert!(loads.iter().all(|load| (0.1..2.0).contains(load)), "{loads:?}");
}

#[test]
fn random_loss_throttles_gossip_only_above_the_tolerated_loss() {
    let share = |loss_ppm| Member::rate((1, 100), |_| loss_ppm) / 100.0;
    assert!(share(50_000) > 0.9);
    assert!(share(200_000) > 0.9);
    let shares = [share(400_000), share(600_000)];
    assert!(shares.iter().all(|share| *share > 0.0 && *share < 0.05), "{shares:?}");
}

#[test]
fn paths_recover_within_two_seconds_of_an_outage() {
    let (mut member, load) = (Member::new(), (16, 10));
    let mut round = |loss_ppm| member.round(load, |_| loss_ppm);
    assert_eq!((0..50).map(|_| round(0)).last(), Some(160));
    assert!((0..200).map(|_| round(1_000_000)).skip(100).sum::<usize>() < 100);
    assert_eq!((0..20).map(|_| round(0)).last(), Some(160));
}

#[test]
fn paths_with_total_loss_stop_gossiping_and_spare_healthy_and_new_paths() {
    let (mut member, healthy, new) = (Member::new(), address(100), address(101));
    for round in 1..=30 {
        let Member { windows, now, .. } = &mut member;
        assert!(windows.admits(healthy, 0, *now), "in round {round}");
        windows.on_sent(healthy, Sent { bytes: 300, stream: None, has_waited: false }, *now);
        let (number, received) = (windows.on_request(healthy, false, *now).number, 300 * round);
        member.answers.push((
            healthy,
            Answer { number, received, subtree: Subtree::default(), is_busy: false },
        ));
        member.round((16, 10), |_| 1_000_000);
    }
    assert!(member.round((16, 10), |_| 1_000_000) < 4);
    assert!([healthy, new].iter().all(|to| member.windows.admits(*to, 0, member.now)));
}

#[test]
fn a_lightly_used_path_requests_no_acks_and_its_congestion_state_is_dropped() {
    let mut member = Member::new();
    for round in 0..100 {
        member.round((1, usize::from(round % 10 == 0)), |_| 0);
        assert!(member.answers.is_empty());
    }
    assert!(member.windows.get(address(1)).is_none());
}

#[test]
fn a_sender_requests_another_ack_if_its_ack_request_arrived_before_the_data() {
    let (mut windows, to, mut now) = (Windows::new(DATAGRAM), address(1), Instant::START);
    let mut exchange = |windows: &mut Windows, bytes, received| {
        windows.on_sent(to, Sent { bytes, stream: None, has_waited: false }, now);
        let (number, received) = (windows.on_request(to, false, now).number, received);
        now = now + ROUND;
        windows.on_ack(
            to,
            Answer { number, received, subtree: Subtree::default(), is_busy: false },
            now,
        );
        now
    };
    exchange(&mut windows, 0, 0);
    exchange(&mut windows, 0, 0);
    let now = exchange(&mut windows, 5_000, 0);
    windows.enqueue_direct(to, Unicast::Pieces, now);
    assert!(matches!(windows.poll(now), Due::Request(_)));
    let now = exchange(&mut windows, 0, 5_000);
    assert!(matches!(windows.poll(now), Due::SendDirect(_)));
}

#[test]
fn send_credit_for_reordered_data_is_refunded_even_if_acked_together_with_gossip() {
    let (mut windows, to, mut now) = (Windows::new(DATAGRAM), address(1), Instant::START);
    for (data, gossip, received) in [(0, 0, 0), (0, 0, 0), (4_000, 0, 0), (0, 40, 4_040)] {
        windows.on_sent(to, Sent { bytes: data, stream: None, has_waited: false }, now);
        windows.on_gossip(to, gossip, now);
        let (number, received) = (windows.on_request(to, false, now).number, received);
        now = now + ROUND;
        windows.on_ack(
            to,
            Answer { number, received, subtree: Subtree::default(), is_busy: false },
            now,
        );
    }
    assert!(windows.get(to).unwrap().credit.available() >= 4_000);
}

#[test]
fn many_new_network_paths_share_one_initial_send_budget() {
    let first_round = |paths| Member::new().round((paths, 100), |_| 0);
    assert!(first_round(40) < 4 * first_round(4), "{}", first_round(40));
}

#[test]
fn urgent_datagrams_are_sent_first_and_each_traffic_class_has_its_own_queue_space() {
    let (mut windows, to, now) = (Windows::new(DATAGRAM), address(1), Instant::START);
    let kinds = [Traffic::Unsigned, Traffic::Requests, Traffic::Urgent];
    for traffic in kinds {
        assert!(windows.direct_room(to, traffic, 0, now) > 0);
        while windows.direct_room(to, traffic, 0, now) > 0 {
            windows.enqueue_direct(to, Unicast::Frame(traffic, alloc::vec![0; DATAGRAM]), now);
        }
    }
    let traffic = |entry| if let Unicast::Frame(traffic, _) = entry { Some(traffic) } else { None };
    let mut order: Vec<_> = core::iter::from_fn(|| traffic(windows.pop_direct(to)?)).collect();
    order.dedup();
    assert_eq!(order, [Traffic::Urgent, Traffic::Unsigned, Traffic::Requests]);
}

#[test]
fn the_gossip_queue_is_bounded_and_sends_table_digests_and_small_requests_first() {
    let (mut windows, to, now) = (Windows::new(DATAGRAM), address(1), Instant::START);
    windows.admit_gossip(to, envelope(to, request(1)), now);
    windows.on_gossip(to, 4 << 10, now);
    let contents = [request(9), request(2), Content::TableDigest];
    for content in contents.into_iter().chain((0..2_000).map(|_| request(30))) {
        assert!(windows.admit_gossip(to, envelope(to, content), now).is_none());
    }
    assert_eq!((windows.pop_gossip().is_none(), windows.take_dropped()), (true, 2_003 - 1_024));
    windows.on_round(now);
    windows.on_round(now + ROUND / 2);
    let packets = |envelope: Envelope| match envelope.content {
        Content::Solicit(request) => (request.solicit.packets(), request.solicit.round),
        _ => (0, 0),
    };
    let first: Vec<_> = core::iter::from_fn(|| windows.pop_gossip()).map(packets).take(3).collect();
    assert_eq!(first, [(0, 0), (2, 0), (9, 0)]);
    windows.on_round(now + ROUND);
    assert!(windows.pop_gossip().is_none());
}

#[test]
fn the_queue_of_point_to_point_datagrams_is_bounded_and_counts_its_drops() {
    let (mut windows, to) = (Windows::new(DATAGRAM), address(1));
    for _ in 0..2_000 {
        windows.enqueue_direct(to, Unicast::Pieces, Instant::START);
    }
    let waiting = core::iter::from_fn(|| windows.pop_direct(to)).count();
    assert_eq!((waiting, windows.take_dropped()), (1_024, 2_000 - 1_024));
}

/// Jitter hides the shortest round trip, so BBR measures it again every ten seconds.
#[test]
fn a_low_rate_stream_can_still_burst_after_bbr_remeasures_the_minimum_rtt() {
    let (mut windows, to, mut now) = (Windows::new(DATAGRAM), address(1), Instant::START);
    for round in 1..=130 {
        windows.on_sent(to, Sent { bytes: 300, stream: None, has_waited: false }, now);
        let (number, received) = (windows.on_request(to, false, now).number, 300 * round);
        now = now + if round == 1 { ROUND * 3 / 4 } else { ROUND };
        windows.on_ack(
            to,
            Answer { number, received, subtree: Subtree::default(), is_busy: false },
            now,
        );
    }
    assert!(windows.burst_bytes(to) >= Some(12 * DATAGRAM as u64));
}

/// Simulates an acknowledgment request that is answered after `rtt`.
fn acknowledge(windows: &mut Windows, received: u64, rtt: Duration, now: &mut Instant) {
    let to = address(1);
    let number = windows.on_request(to, false, *now).number;
    *now = *now + rtt;
    windows.on_ack(
        to,
        Answer { number, received, subtree: Subtree::default(), is_busy: false },
        *now,
    );
}

#[test]
fn a_path_behind_a_long_queue_sends_no_more_than_its_credit() {
    let admits_after = |rtt| {
        let (mut windows, to, mut now) = (Windows::new(DATAGRAM), address(1), Instant::START);
        acknowledge(&mut windows, 0, ROUND, &mut now);
        acknowledge(&mut windows, 0, rtt, &mut now);
        windows.on_sent(to, Sent { bytes: 5_000, stream: None, has_waited: false }, now);
        windows.admits(to, 0, now)
    };
    assert_eq!([2 * ROUND, 3 * ROUND].map(admits_after), [true, false]);
}

#[test]
fn a_local_path_slows_to_a_traffic_policers_rate_but_ignores_random_loss() {
    const TICK: Duration = Duration::from_millis(1);
    let (mut windows, mut now, mut rng) = (Windows::new(DATAGRAM), Instant::START, Prng::new(1));
    let (to, bytes, mut received) = (address(1), DATAGRAM as u64, 0);
    // The datagrams that leave in the last of three seconds, of 10,000 that are offered.
    let mut sent = |arrives: &mut dyn FnMut(u32) -> bool| -> u32 {
        let tick = |_| {
            let mut count = 0;
            while count < 10 && windows.admits(to, 0, now) {
                windows.on_sent(to, Sent { bytes, stream: None, has_waited: true }, now);
                received += bytes * u64::from(arrives(count));
                count += 1;
            }
            acknowledge(&mut windows, received, TICK, &mut now);
            count
        };
        (0..3_000).map(tick).collect::<Vec<_>>()[2_000..].iter().sum()
    };
    let policed = sent(&mut |in_tick| in_tick == 0);
    let lossy = sent(&mut |_| !rng.chance_ppm(450_000));
    assert!((800..1_250).contains(&policed) && lossy > 9_000, "{policed}, then {lossy}");
}
