//! Counters of an ad hoc node.

macro_rules! counters {
    ($($name:ident: $about:literal,)*) => {
        /// Counters since the node's start.
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        #[non_exhaustive]
        pub struct Stats {
            $(#[doc = $about] pub $name: u64,)*
        }

        impl Stats {
            /// Each counter's name, description and value.
            pub fn iter(&self) -> impl Iterator<Item = (&'static str, &'static str, u64)> + use<> {
                [$((stringify!($name), $about, self.$name),)*].into_iter()
            }
        }
    };
}

counters! {
    datagrams_sent: "Datagrams sent",
    datagrams_heard: "Datagrams heard from other nodes",
    bytes_sent: "Bytes of all datagrams sent",
    data_bytes_sent: "Bytes of the frames among them that spread new packets",
    repair_bytes_sent: "Bytes of the frames among them that ask and answer",
    packets_published: "Own packets",
    packets_spread: "New packets sent or repeated",
    packets_heard: "Packets that came unasked",
    packets_repaired: "Packets that came in answers, also in those for others",
    packets_lost: "Packets in the gaps that readers got",
    questions_sent: "Questions that this node began",
    offers_heard: "Hellos' entries with packets that this node lacks",
    answers_heard: "Packets in answers to them",
    answers_useful: "Those of these packets that were still missing",
    dropped: "Frames and streams for which there was no room, or no budget in time",
    oversized: "Datagrams that were larger than this node's frames",
    unsealed: "Datagrams of another group, or damaged ones",
    replayed: "Datagrams that came again",
    malformed: "Datagrams with a malformed frame",
    forged: "Packets that their origin did not sign",
}
