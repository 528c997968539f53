//! Bars of ad hoc networks: simulated, with real processes, and beside ns-3.

use super::Program::{self, Spinglass, Test};
use super::table::{at_least, at_most};
use super::{Bar, Run};

const fn test(name: &'static str) -> Program {
    Test { package: "spinglass-cli", name, setting: ("ADHOC_FULL", "1") }
}

/// The benchmark targets for ad hoc radio networks.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: "adhoc.paper",
        about: "loss and cost over range, speed and size, beside MAODV and flooding",
        runs: &[Run {
            label: "",
            full: Spinglass("lab run adhoc --again --output target/lab/adhoc"),
            quick: None,
            figures: &[
                at_least("of_possible", "/bars/of_possible/value", 0.99),
                at_least("maodv_gossip_of_possible", "/bars/maodv_gossip_of_possible/value", 0.99),
                at_least("less_loss_55", "/bars/less_loss_55/value", 10.0),
                at_least("less_loss_65", "/bars/less_loss_65/value", 100.0),
                at_least("least_member_45", "/bars/least_member_45/value", 0.95),
                at_least("least_member_55", "/bars/least_member_55/value", 0.99),
                at_least("useful", "/bars/useful/value", 0.9),
                at_least("outage_of_possible", "/bars/outage_of_possible/value", 0.999),
                at_most("relay_frames", "/bars/relay_frames/value", 15.0),
                at_most("relays_behind_flood", "/bars/relays_behind_flood/value", 0.01),
                at_most("repair_share", "/bars/repair_share/value", 0.1),
                at_most("flood_gossip_lost", "/bars/flood_gossip_lost/value", 6.0),
                at_most("bytes_growth", "/bars/bytes_growth/value", 1.2),
                at_most("islands_s", "/bars/islands_s/value", 10.0),
            ],
            context: &["/runs"],
        }],
    },
    Bar {
        name: "adhoc.real",
        about: "20 processes whose links change for five minutes, beside the simulator",
        runs: &[Run {
            label: "",
            full: test("mobile_ad_hoc_nodes_receive"),
            quick: None,
            figures: &[
                at_most("points_apart", "/points_apart", 2.0),
                at_most("memory", "/memory", 8e6),
            ],
            context: &["/delivered/*", "/unasked/*"],
        }],
    },
    Bar {
        name: "adhoc.ns3",
        about: "a flood in ns-3 and in the simulator, on the same 20 movements",
        runs: &[Run {
            label: "",
            full: test("flooding_delivers_about_as_many_messages_in_our_simulator_as_in_ns3"),
            quick: None,
            figures: &[at_most("points_apart", "/points_apart", 3.0)],
            context: &["/delivered/*"],
        }],
    },
];
