// Public items of the release: items.py wrote this file.
fn i31(_: spinglass_core::Demand) {}
fn i31_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Demand>() }
fn i31_kind(a0: &spinglass_core::Demand, a1: spinglass_core::TopicId, a2: &str) -> core::option::Option<spinglass_core::DemandKind> { <spinglass_core::Demand>::kind(a0, a1, a2) }
fn i32(_: spinglass_core::DemandKind) {}
fn i32_all(it: &spinglass_core::DemandKind) { match *it { spinglass_core::DemandKind::Possible => (), spinglass_core::DemandKind::Pattern => (), spinglass_core::DemandKind::Name => (), _ => () } }
fn i32_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::DemandKind>() }
fn i32v_Possible(it: &spinglass_core::DemandKind) -> bool { matches!(it, spinglass_core::DemandKind::Possible) }
fn i32v_Pattern(it: &spinglass_core::DemandKind) -> bool { matches!(it, spinglass_core::DemandKind::Pattern) }
fn i32v_Name(it: &spinglass_core::DemandKind) -> bool { matches!(it, spinglass_core::DemandKind::Name) }
fn i36(_: spinglass_core::Direct) {}
fn i36_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Direct>() }
fn i36f_sender(it: spinglass_core::Direct) -> spinglass_core::MemberId { it.sender }
fn i36f_address(it: spinglass_core::Direct) -> core::net::SocketAddr { it.address }
fn i36f_payload(it: spinglass_core::Direct) -> std::vec::Vec<u8> { it.payload }
fn i41_set_fast_rejoin(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: bool) { <spinglass_core::Driver>::set_fast_rejoin(a0, a1, a2) }
fn i41_allow_jumbo_datagrams(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now) { <spinglass_core::Driver>::allow_jumbo_datagrams(a0, a1) }
fn i41_skip_stale(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Driver>::skip_stale(a0, a1, a2) }
fn i41_offer_certificate(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: &[u8]) { <spinglass_core::Driver>::offer_certificate(a0, a1, a2) }
fn i41_send_direct(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::MemberId, a3: core::net::SocketAddr, a4: &[u8]) { <spinglass_core::Driver>::send_direct(a0, a1, a2, a3, a4) }
fn i41_replay(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Driver>::replay(a0, a1, a2) }
fn i41_drain_events(a0: &mut spinglass_core::Driver, a1: &mut impl spinglass_core::Host) { <spinglass_core::Driver>::drain_events(a0, a1) }
struct I45<T>(T); impl<Own> spinglass_core::Host for I45<Own> { fn transmit(self: &mut Self, _: &spinglass_core::Transmit, _: &[u8]) -> core::ops::ControlFlow<()> { loop {} } fn deliver(self: &mut Self, _: spinglass_core::Event) { loop {} } fn segments_max(self: &Self) -> usize { loop {} } }
fn i60_direct_bytes_max(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::direct_bytes_max(a0) }
fn i60_send_direct(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::MemberId, a3: core::net::SocketAddr, a4: &[u8]) { <spinglass_core::Node>::send_direct(a0, a1, a2, a3, a4) }
fn i60_poll_direct(a0: &mut spinglass_core::Node) -> core::option::Option<spinglass_core::Direct> { <spinglass_core::Node>::poll_direct(a0) }
fn i60_set_fast_rejoin(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: bool) { <spinglass_core::Node>::set_fast_rejoin(a0, a1, a2) }
fn i60_is_link_congested(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::is_link_congested(a0) }
fn i60_allow_jumbo_datagrams(a0: &mut spinglass_core::Node, a1: spinglass_core::Now) { <spinglass_core::Node>::allow_jumbo_datagrams(a0, a1) }
fn i60_path_asker(a0: &spinglass_core::Node) -> core::option::Option<core::net::SocketAddr> { <spinglass_core::Node>::path_asker(a0) }
fn i60_replay(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Node>::replay(a0, a1, a2) }
fn i60_delivery_position(a0: &spinglass_core::Node, a1: &spinglass_core::StreamId) -> core::option::Option<spinglass_core::Sequence> { <spinglass_core::Node>::delivery_position(a0, a1) }
fn i60_demand(a0: &spinglass_core::Node) -> spinglass_core::Demand { <spinglass_core::Node>::demand(a0) }
fn i60_skip_stale(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Node>::skip_stale(a0, a1, a2) }
fn i60_offer_certificate(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: &[u8]) { <spinglass_core::Node>::offer_certificate(a0, a1, a2) }
fn i60_certificate_of<'s>(a0: &'s spinglass_core::Node, a1: spinglass_core::MemberId, a2: spinglass_core::Now) -> core::result::Result<core::option::Option<(&'s spinglass_core::identity::SpiffeId, &'s spinglass_core::identity::Chain,)>, spinglass_core::Reject> { <spinglass_core::Node>::certificate_of(a0, a1, a2) }
const _: spinglass_core::Rating = <spinglass_core::Rating>::PASSIVE;
fn i74_union(a0: spinglass_core::Rating, a1: spinglass_core::Rating) -> spinglass_core::Rating { <spinglass_core::Rating>::union(a0, a1) }
fn i102f_offers_heard(it: spinglass_core::adhoc::Stats) -> u64 { it.offers_heard }
struct I113<T>(T); impl<Own> spinglass_core::crypto::Crypto for I113<Own> where Self: core::marker::Send { fn public_key(self: &Self) -> spinglass_core::crypto::PublicKey { loop {} } fn sign(self: &mut Self, _: &[u8]) -> spinglass_core::crypto::Signature { loop {} } fn verify(self: &mut Self, _: &spinglass_core::crypto::PublicKey, _: &[u8], _: &spinglass_core::crypto::Signature) -> bool { loop {} } fn hash(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[u8]) -> spinglass_core::crypto::Hash { loop {} } fn hash_many(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[&[u8]], _: &mut std::vec::Vec<spinglass_core::crypto::Hash>) { loop {} } fn link_key(self: &mut Self, _: spinglass_core::crypto::Epoch, _: &spinglass_core::MemberId, _: &spinglass_core::crypto::Salt, _: u32) -> core::option::Option<spinglass_core::crypto::LinkKey> { loop {} } fn forget(self: &mut Self, _: spinglass_core::crypto::LinkKey) { loop {} } fn seal(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> [u8; 16] { loop {} } fn open(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> bool { loop {} } }
use spinglass_core::wire::frame::TimeReport as _;
fn i149(_: spinglass_core::frame::TimeReport) {}
fn i149_all(it: &spinglass_core::frame::TimeReport) { match *it { spinglass_core::frame::TimeReport { number: _, wall_ms: _ } => () } }
fn i149_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::frame::TimeReport>() }
fn i149f_number(it: spinglass_core::frame::TimeReport) -> u64 { it.number }
fn i149f_wall_ms(it: spinglass_core::frame::TimeReport) -> u64 { it.wall_ms }
use spinglass_core::frame::TimeTold as _;
use spinglass_core::knock::Nonce as _;
fn i183(_: spinglass_core::handshake::Nonce) {}
fn i183_all(it: &spinglass_core::handshake::Nonce) { match *it { spinglass_core::handshake::Nonce(_) => () } }
fn i183_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::handshake::Nonce>() }
fn i183f_0(it: spinglass_core::handshake::Nonce) -> [u8; 16] { it.0 }
use spinglass_core::knock::Petition as _;
fn i184(_: spinglass_core::handshake::Petition) {}
fn i184_all(it: &spinglass_core::handshake::Petition) { match *it { spinglass_core::handshake::Petition { nonce: _, cookie: _, rank: _, offer: _, chain: _, signature: _ } => () } }
fn i184_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::handshake::Petition>() }
fn i184f_nonce(it: spinglass_core::handshake::Petition) -> spinglass_core::handshake::Nonce { it.nonce }
fn i184f_cookie(it: spinglass_core::handshake::Petition) -> spinglass_core::crypto::Hash { it.cookie }
fn i184f_rank(it: spinglass_core::handshake::Petition) -> spinglass_core::handshake::Rank { it.rank }
fn i184f_offer(it: spinglass_core::handshake::Petition) -> spinglass_core::crypto::Offer { it.offer }
fn i184f_chain(it: spinglass_core::handshake::Petition) -> spinglass_core::identity::Chain { it.chain }
fn i184f_signature(it: spinglass_core::handshake::Petition) -> spinglass_core::crypto::Signature { it.signature }
use spinglass_core::knock::Rank as _;
fn i185(_: spinglass_core::handshake::Rank) {}
fn i185_all(it: &spinglass_core::handshake::Rank) { match *it { spinglass_core::handshake::Rank { is_shared: _, epoch: _, hash: _ } => () } }
fn i185_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::handshake::Rank>() }
fn i185f_is_shared(it: spinglass_core::handshake::Rank) -> bool { it.is_shared }
fn i185f_epoch(it: spinglass_core::handshake::Rank) -> u32 { it.epoch }
fn i185f_hash(it: spinglass_core::handshake::Rank) -> spinglass_core::crypto::Hash { it.hash }
use spinglass_core::knock::STRANGER_BYTES_MAX as _;
const _: usize = spinglass_core::handshake::STRANGER_BYTES_MAX;
use spinglass_core::knock::Strange as _;
fn i187(_: spinglass_core::handshake::Strange) {}
fn i187_all(it: &spinglass_core::handshake::Strange) { match *it { spinglass_core::handshake::Strange::Knock(_) => (), spinglass_core::handshake::Strange::Cookie(_, _) => (), spinglass_core::handshake::Strange::Petition(_) => (), spinglass_core::handshake::Strange::Welcome(_) => () } }
fn i187_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::handshake::Strange>() }
fn i187v_Knock(it: &spinglass_core::handshake::Strange) -> bool { matches!(it, spinglass_core::handshake::Strange::Knock(_)) }
fn i187v_Cookie(it: &spinglass_core::handshake::Strange) -> bool { matches!(it, spinglass_core::handshake::Strange::Cookie(_, _)) }
fn i187v_Petition(it: &spinglass_core::handshake::Strange) -> bool { matches!(it, spinglass_core::handshake::Strange::Petition(_)) }
fn i187v_Welcome(it: &spinglass_core::handshake::Strange) -> bool { matches!(it, spinglass_core::handshake::Strange::Welcome(_)) }
fn i187_parse(a0: &[u8]) -> core::result::Result<spinglass_core::handshake::Strange, spinglass_core::wire::Malformed> { <spinglass_core::handshake::Strange>::parse(a0) }
fn i187_encode(a0: &spinglass_core::handshake::Strange, a1: &mut std::vec::Vec<u8>) { <spinglass_core::handshake::Strange>::encode(a0, a1) }
use spinglass_core::knock::Welcome as _;
fn i188(_: spinglass_core::handshake::Welcome) {}
fn i188_all(it: &spinglass_core::handshake::Welcome) { match *it { spinglass_core::handshake::Welcome { nonce: _, rank: _, sealed: _, chain: _, signature: _ } => () } }
fn i188_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::handshake::Welcome>() }
fn i188f_nonce(it: spinglass_core::handshake::Welcome) -> spinglass_core::handshake::Nonce { it.nonce }
fn i188f_rank(it: spinglass_core::handshake::Welcome) -> spinglass_core::handshake::Rank { it.rank }
fn i188f_sealed(it: spinglass_core::handshake::Welcome) -> spinglass_core::crypto::SealedKey { it.sealed }
fn i188f_chain(it: spinglass_core::handshake::Welcome) -> spinglass_core::identity::Chain { it.chain }
fn i188f_signature(it: spinglass_core::handshake::Welcome) -> spinglass_core::crypto::Signature { it.signature }
struct I202<T>(T); impl<Own> spinglass_core::identity::VerifyChain for I202<Own> where Self: core::marker::Send { fn verify_chain(self: &Self, _: &spinglass_core::identity::Chain, _: u64) -> core::result::Result<spinglass_core::identity::Claims, spinglass_core::identity::Refusal> { loop {} } }
use spinglass_core::wire::link::JUMBO_DATAGRAM_BYTES as _;
const _: usize = spinglass_core::link::JUMBO_DATAGRAM_BYTES;
struct I222<T>(T); impl<Own> spinglass_core::members::RecordPool for I222<Own> where Self: core::marker::Send { fn share(self: &mut Self, _: std::sync::Arc<spinglass_core::members::MemberRecord>) -> std::sync::Arc<spinglass_core::members::MemberRecord> { loop {} } }
fn i235(_: spinglass_core::multicast::PaceReport) {}
fn i235_all(it: &spinglass_core::multicast::PaceReport) { match *it { spinglass_core::multicast::PaceReport { mark: _, strains: _, level: _, lost: _, behind: _ } => () } }
fn i235_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::PaceReport>() }
fn i235f_mark(it: spinglass_core::multicast::PaceReport) -> u64 { it.mark }
fn i235f_strains(it: spinglass_core::multicast::PaceReport) -> u8 { it.strains }
fn i235f_level(it: spinglass_core::multicast::PaceReport) -> u32 { it.level }
fn i235f_lost(it: spinglass_core::multicast::PaceReport) -> u8 { it.lost }
fn i235f_behind(it: spinglass_core::multicast::PaceReport) -> u8 { it.behind }
use spinglass_core::multicast::PaceTell as _;
struct I296<T>(T); impl<Own> spinglass_core::record::Recorder for I296<Own> where Self: core::marker::Send { fn record(self: &mut Self, _: &spinglass_core::record::Entry<'_>) { loop {} } }
struct I331<T>(T); impl<Own> spinglass_core::table::RowPool for I331<Own> where Self: core::marker::Send { fn find(self: &mut Self, _: &[u8]) -> core::option::Option<std::sync::Arc<spinglass_core::table::TableRow>> { loop {} } fn add(self: &mut Self, _: &std::sync::Arc<spinglass_core::table::TableRow>) { loop {} } }
fn i335_is_synchronized(a0: &spinglass_core::table::Table) -> bool { <spinglass_core::table::Table>::is_synchronized(a0) }
struct I345<T>(T); impl<Own> spinglass_core::wire::Put for I345<Own> { fn put(self: &mut Self, _: &[u8]) { loop {} } }
struct I423<T>(T); impl<Own> spinglass_sim::Observer for I423<Own> { fn event(self: &mut Self, _: spinglass_core::Instant, _: usize, _: u64, _: &spinglass_core::Event) { loop {} } }
fn i430_register_topic(a0: &mut spinglass_sim::World, a1: usize, a2: &str) -> core::option::Option<spinglass_core::TopicId> { <spinglass_sim::World>::register_topic(a0, a1, a2) }
fn i430_recover_fast(a0: &mut spinglass_sim::World, a1: usize, a2: spinglass_core::TopicId) { <spinglass_sim::World>::recover_fast(a0, a1, a2) }
use spinglass_lab::opponents::fec::Fec as _;
fn i556(_: spinglass_lab::baselines::fec::Fec) {}
fn i556_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::fec::Fec>() }
fn i556_new(a0: spinglass_lab::baselines::fec::Settings, a1: usize) -> spinglass_lab::baselines::fec::Fec { <spinglass_lab::baselines::fec::Fec>::new(a0, a1) }
fn i556_whole(a0: &spinglass_lab::baselines::fec::Fec) -> u64 { <spinglass_lab::baselines::fec::Fec>::whole(a0) }
fn i556_parities(a0: &spinglass_lab::baselines::fec::Fec) -> u64 { <spinglass_lab::baselines::fec::Fec>::parities(a0) }
use spinglass_lab::opponents::fec::Message as _;
fn i557(_: spinglass_lab::baselines::fec::Message) {}
fn i557_all(it: &spinglass_lab::baselines::fec::Message) { match *it { spinglass_lab::baselines::fec::Message::Part { block: _, index: _, bytes: _ } => (), spinglass_lab::baselines::fec::Message::Lacks { block: _, parts: _ } => (), spinglass_lab::baselines::fec::Message::Sent(_) => () } }
fn i557_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::fec::Message>() }
fn i557v_Part(it: &spinglass_lab::baselines::fec::Message) -> bool { matches!(it, spinglass_lab::baselines::fec::Message::Part { block: _, index: _, bytes: _, .. }) }
fn i557v_Lacks(it: &spinglass_lab::baselines::fec::Message) -> bool { matches!(it, spinglass_lab::baselines::fec::Message::Lacks { block: _, parts: _, .. }) }
fn i557v_Sent(it: &spinglass_lab::baselines::fec::Message) -> bool { matches!(it, spinglass_lab::baselines::fec::Message::Sent(_)) }
use spinglass_lab::opponents::fec::Settings as _;
fn i558(_: spinglass_lab::baselines::fec::Settings) {}
fn i558_all(it: &spinglass_lab::baselines::fec::Settings) { match *it { spinglass_lab::baselines::fec::Settings { block: _, ahead: _ } => () } }
fn i558_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::fec::Settings>() }
fn i558f_block(it: spinglass_lab::baselines::fec::Settings) -> u64 { it.block }
fn i558f_ahead(it: spinglass_lab::baselines::fec::Settings) -> u64 { it.ahead }
use spinglass_lab::opponents::fec::Timer as _;
fn i559(_: spinglass_lab::baselines::fec::Timer) {}
fn i559_all(it: &spinglass_lab::baselines::fec::Timer) { match *it { spinglass_lab::baselines::fec::Timer::Ask(_) => (), spinglass_lab::baselines::fec::Timer::Answer(_) => () } }
fn i559_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::fec::Timer>() }
fn i559v_Ask(it: &spinglass_lab::baselines::fec::Timer) -> bool { matches!(it, spinglass_lab::baselines::fec::Timer::Ask(_)) }
fn i559v_Answer(it: &spinglass_lab::baselines::fec::Timer) -> bool { matches!(it, spinglass_lab::baselines::fec::Timer::Answer(_)) }
use spinglass_lab::opponents::hierarchy::Hierarchy as _;
fn i560(_: spinglass_lab::baselines::hierarchy::Hierarchy) {}
fn i560_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::hierarchy::Hierarchy>() }
fn i560_new(a0: usize, a1: spinglass_lab::baselines::hierarchy::Shape, a2: spinglass_lab::baselines::virtual_synchrony::Settings, a3: usize) -> spinglass_lab::baselines::hierarchy::Hierarchy { <spinglass_lab::baselines::hierarchy::Hierarchy>::new(a0, a1, a2, a3) }
fn i560_waiting_most(a0: &spinglass_lab::baselines::hierarchy::Hierarchy) -> usize { <spinglass_lab::baselines::hierarchy::Hierarchy>::waiting_most(a0) }
use spinglass_lab::baselines::hierarchy::Message as _;
use spinglass_lab::opponents::hierarchy::Shape as _;
fn i562(_: spinglass_lab::baselines::hierarchy::Shape) {}
fn i562_all(it: &spinglass_lab::baselines::hierarchy::Shape) { match *it { spinglass_lab::baselines::hierarchy::Shape { width: _, levels: _ } => () } }
fn i562_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::hierarchy::Shape>() }
fn i562f_width(it: spinglass_lab::baselines::hierarchy::Shape) -> usize { it.width }
fn i562f_levels(it: spinglass_lab::baselines::hierarchy::Shape) -> u32 { it.levels }
fn i562_members(a0: spinglass_lab::baselines::hierarchy::Shape) -> usize { <spinglass_lab::baselines::hierarchy::Shape>::members(a0) }
fn i562_level(a0: spinglass_lab::baselines::hierarchy::Shape, a1: usize) -> u32 { <spinglass_lab::baselines::hierarchy::Shape>::level(a0, a1) }
use spinglass_lab::baselines::hierarchy::Timer as _;
use spinglass_lab::opponents::push_gossip::PushGossip as _;
fn i564(_: spinglass_lab::baselines::push_gossip::PushGossip) {}
fn i564_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::push_gossip::PushGossip>() }
fn i564_new(a0: usize, a1: usize) -> spinglass_lab::baselines::push_gossip::PushGossip { <spinglass_lab::baselines::push_gossip::PushGossip>::new(a0, a1) }
fn i564_fanout(a0: usize, a1: f64, a2: f64) -> usize { <spinglass_lab::baselines::push_gossip::PushGossip>::fanout(a0, a1, a2) }
fn i564_delivered(a0: &spinglass_lab::baselines::push_gossip::PushGossip) -> u64 { <spinglass_lab::baselines::push_gossip::PushGossip>::delivered(a0) }
use spinglass_lab::opponents::repair_tree::Message as _;
fn i565(_: spinglass_lab::baselines::repair_tree::Message) {}
fn i565_all(it: &spinglass_lab::baselines::repair_tree::Message) { match *it { spinglass_lab::baselines::repair_tree::Message::Data { sequence: _, bytes: _, again: _ } => (), spinglass_lab::baselines::repair_tree::Message::Status { received: _, missing: _ } => (), spinglass_lab::baselines::repair_tree::Message::Newest(_) => () } }
fn i565_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::repair_tree::Message>() }
fn i565v_Data(it: &spinglass_lab::baselines::repair_tree::Message) -> bool { matches!(it, spinglass_lab::baselines::repair_tree::Message::Data { sequence: _, bytes: _, again: _, .. }) }
fn i565v_Status(it: &spinglass_lab::baselines::repair_tree::Message) -> bool { matches!(it, spinglass_lab::baselines::repair_tree::Message::Status { received: _, missing: _, .. }) }
fn i565v_Newest(it: &spinglass_lab::baselines::repair_tree::Message) -> bool { matches!(it, spinglass_lab::baselines::repair_tree::Message::Newest(_)) }
use spinglass_lab::opponents::repair_tree::RepairTree as _;
fn i566(_: spinglass_lab::baselines::repair_tree::RepairTree) {}
fn i566_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::repair_tree::RepairTree>() }
fn i566_new(a0: usize, a1: usize, a2: usize) -> spinglass_lab::baselines::repair_tree::RepairTree { <spinglass_lab::baselines::repair_tree::RepairTree>::new(a0, a1, a2) }
fn i566_delivered(a0: &spinglass_lab::baselines::repair_tree::RepairTree) -> u64 { <spinglass_lab::baselines::repair_tree::RepairTree>::delivered(a0) }
fn i566_buffered(a0: &spinglass_lab::baselines::repair_tree::RepairTree) -> usize { <spinglass_lab::baselines::repair_tree::RepairTree>::buffered(a0) }
use spinglass_lab::opponents::repair_tree::STATUS_EVERY as _;
const _: core::time::Duration = spinglass_lab::baselines::repair_tree::STATUS_EVERY;
use spinglass_lab::opponents::repair_tree::Timer as _;
fn i568(_: spinglass_lab::baselines::repair_tree::Timer) {}
fn i568_all(it: &spinglass_lab::baselines::repair_tree::Timer) { match *it { spinglass_lab::baselines::repair_tree::Timer::Status => (), spinglass_lab::baselines::repair_tree::Timer::Repair => () } }
fn i568_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::repair_tree::Timer>() }
fn i568v_Status(it: &spinglass_lab::baselines::repair_tree::Timer) -> bool { matches!(it, spinglass_lab::baselines::repair_tree::Timer::Status) }
fn i568v_Repair(it: &spinglass_lab::baselines::repair_tree::Timer) -> bool { matches!(it, spinglass_lab::baselines::repair_tree::Timer::Repair) }
use spinglass_lab::opponents::srm::Message as _;
fn i569(_: spinglass_lab::baselines::srm::Message) {}
fn i569_all(it: &spinglass_lab::baselines::srm::Message) { match *it { spinglass_lab::baselines::srm::Message::Data { sequence: _, bytes: _, repair: _ } => (), spinglass_lab::baselines::srm::Message::Request { sequence: _, distance: _ } => (), spinglass_lab::baselines::srm::Message::Session { next: _ } => () } }
fn i569_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::srm::Message>() }
fn i569v_Data(it: &spinglass_lab::baselines::srm::Message) -> bool { matches!(it, spinglass_lab::baselines::srm::Message::Data { sequence: _, bytes: _, repair: _, .. }) }
fn i569v_Request(it: &spinglass_lab::baselines::srm::Message) -> bool { matches!(it, spinglass_lab::baselines::srm::Message::Request { sequence: _, distance: _, .. }) }
fn i569v_Session(it: &spinglass_lab::baselines::srm::Message) -> bool { matches!(it, spinglass_lab::baselines::srm::Message::Session { next: _, .. }) }
use spinglass_lab::opponents::srm::Srm as _;
fn i570(_: spinglass_lab::baselines::srm::Srm) {}
fn i570_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::srm::Srm>() }
fn i570_new(a0: usize, a1: usize, a2: std::sync::Arc<spinglass_sim::Topology>, a3: spinglass_lab::baselines::srm::Timers) -> spinglass_lab::baselines::srm::Srm { <spinglass_lab::baselines::srm::Srm>::new(a0, a1, a2, a3) }
fn i570_delivered(a0: &spinglass_lab::baselines::srm::Srm) -> u64 { <spinglass_lab::baselines::srm::Srm>::delivered(a0) }
use spinglass_lab::opponents::srm::Timer as _;
fn i571(_: spinglass_lab::baselines::srm::Timer) {}
fn i571_all(it: &spinglass_lab::baselines::srm::Timer) { match *it { spinglass_lab::baselines::srm::Timer::Session => (), spinglass_lab::baselines::srm::Timer::Request(_, _) => (), spinglass_lab::baselines::srm::Timer::Repair(_, _) => () } }
fn i571_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::srm::Timer>() }
fn i571v_Session(it: &spinglass_lab::baselines::srm::Timer) -> bool { matches!(it, spinglass_lab::baselines::srm::Timer::Session) }
fn i571v_Request(it: &spinglass_lab::baselines::srm::Timer) -> bool { matches!(it, spinglass_lab::baselines::srm::Timer::Request(_, _)) }
fn i571v_Repair(it: &spinglass_lab::baselines::srm::Timer) -> bool { matches!(it, spinglass_lab::baselines::srm::Timer::Repair(_, _)) }
use spinglass_lab::opponents::srm::Timers as _;
fn i572(_: spinglass_lab::baselines::srm::Timers) {}
fn i572_all(it: &spinglass_lab::baselines::srm::Timers) { match *it { spinglass_lab::baselines::srm::Timers::Plain => (), spinglass_lab::baselines::srm::Timers::Adaptive => () } }
fn i572_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::srm::Timers>() }
fn i572v_Plain(it: &spinglass_lab::baselines::srm::Timers) -> bool { matches!(it, spinglass_lab::baselines::srm::Timers::Plain) }
fn i572v_Adaptive(it: &spinglass_lab::baselines::srm::Timers) -> bool { matches!(it, spinglass_lab::baselines::srm::Timers::Adaptive) }
use spinglass_lab::opponents::virtual_synchrony::Message as _;
fn i573(_: spinglass_lab::baselines::virtual_synchrony::Message) {}
fn i573_all(it: &spinglass_lab::baselines::virtual_synchrony::Message) { match *it { spinglass_lab::baselines::virtual_synchrony::Message::Data { view: _, sequence: _, bytes: _, again: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Ack { view: _, bytes: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Nak { from: _, until: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Stable { view: _, received: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Ping { view: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Suspect { view: _, whom: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Flush { view: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Flushed { view: _, received: _ } => (), spinglass_lab::baselines::virtual_synchrony::Message::Next(_) => (), spinglass_lab::baselines::virtual_synchrony::Message::Join => () } }
fn i573_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::virtual_synchrony::Message>() }
fn i573v_Data(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Data { view: _, sequence: _, bytes: _, again: _, .. }) }
fn i573v_Ack(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Ack { view: _, bytes: _, .. }) }
fn i573v_Nak(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Nak { from: _, until: _, .. }) }
fn i573v_Stable(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Stable { view: _, received: _, .. }) }
fn i573v_Ping(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Ping { view: _, .. }) }
fn i573v_Suspect(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Suspect { view: _, whom: _, .. }) }
fn i573v_Flush(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Flush { view: _, .. }) }
fn i573v_Flushed(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Flushed { view: _, received: _, .. }) }
fn i573v_Next(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Next(_)) }
fn i573v_Join(it: &spinglass_lab::baselines::virtual_synchrony::Message) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Message::Join) }
use spinglass_lab::opponents::virtual_synchrony::Settings as _;
fn i574(_: spinglass_lab::baselines::virtual_synchrony::Settings) {}
fn i574_all(it: &spinglass_lab::baselines::virtual_synchrony::Settings) { match *it { spinglass_lab::baselines::virtual_synchrony::Settings { window_bytes: _, ack_bytes: _, overhead_bytes: _, buffer_bytes: _, stability_every: _, ping_every: _, suspect_after: _ } => () } }
fn i574_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::virtual_synchrony::Settings>() }
fn i574f_window_bytes(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> usize { it.window_bytes }
fn i574f_ack_bytes(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> usize { it.ack_bytes }
fn i574f_overhead_bytes(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> usize { it.overhead_bytes }
fn i574f_buffer_bytes(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> usize { it.buffer_bytes }
fn i574f_stability_every(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> core::time::Duration { it.stability_every }
fn i574f_ping_every(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> core::time::Duration { it.ping_every }
fn i574f_suspect_after(it: spinglass_lab::baselines::virtual_synchrony::Settings) -> u32 { it.suspect_after }
fn i574_ensemble() -> spinglass_lab::baselines::virtual_synchrony::Settings { <spinglass_lab::baselines::virtual_synchrony::Settings>::ensemble() }
use spinglass_lab::opponents::virtual_synchrony::Timer as _;
fn i575(_: spinglass_lab::baselines::virtual_synchrony::Timer) {}
fn i575_all(it: &spinglass_lab::baselines::virtual_synchrony::Timer) { match *it { spinglass_lab::baselines::virtual_synchrony::Timer::Sweep => (), spinglass_lab::baselines::virtual_synchrony::Timer::Stability => (), spinglass_lab::baselines::virtual_synchrony::Timer::Nak => (), spinglass_lab::baselines::virtual_synchrony::Timer::Ack(_, _) => (), spinglass_lab::baselines::virtual_synchrony::Timer::Again => () } }
fn i575_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::virtual_synchrony::Timer>() }
fn i575v_Sweep(it: &spinglass_lab::baselines::virtual_synchrony::Timer) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Timer::Sweep) }
fn i575v_Stability(it: &spinglass_lab::baselines::virtual_synchrony::Timer) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Timer::Stability) }
fn i575v_Nak(it: &spinglass_lab::baselines::virtual_synchrony::Timer) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Timer::Nak) }
fn i575v_Ack(it: &spinglass_lab::baselines::virtual_synchrony::Timer) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Timer::Ack(_, _)) }
fn i575v_Again(it: &spinglass_lab::baselines::virtual_synchrony::Timer) -> bool { matches!(it, spinglass_lab::baselines::virtual_synchrony::Timer::Again) }
use spinglass_lab::opponents::virtual_synchrony::View as _;
fn i576(_: spinglass_lab::baselines::virtual_synchrony::View) {}
fn i576_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::baselines::virtual_synchrony::View>() }
fn i576f_number(it: spinglass_lab::baselines::virtual_synchrony::View) -> u64 { it.number }
fn i576f_members(it: spinglass_lab::baselines::virtual_synchrony::View) -> std::sync::Arc<[usize]> { it.members }
use spinglass_lab::opponents::virtual_synchrony::VirtualSynchrony as _;
fn i577(_: spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony) {}
fn i577_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>() }
fn i577_new(a0: usize, a1: usize, a2: spinglass_lab::baselines::virtual_synchrony::Settings) -> spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony { <spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>::new(a0, a1, a2) }
fn i577_view(a0: &spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony) -> &spinglass_lab::baselines::virtual_synchrony::View { <spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>::view(a0) }
fn i577_views(a0: &spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony) -> u64 { <spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>::views(a0) }
fn i577_is_outside(a0: &spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony) -> bool { <spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>::is_outside(a0) }
fn i577_buffered(a0: &spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony) -> usize { <spinglass_lab::baselines::virtual_synchrony::VirtualSynchrony>::buffered(a0) }
struct I578<T>(T); impl<Own> spinglass_lab::experiment::Experiment for I578<Own> where Self: core::marker::Sync { fn check(self: &Self) -> core::result::Result<(), spinglass_lab::experiment::SettingError> { loop {} } fn jobs(self: &Self) -> std::vec::Vec<spinglass_lab::experiment::Job> { loop {} } fn run(self: &Self, _: &spinglass_lab::experiment::Job) -> spinglass_lab::experiment::Measured { loop {} } fn report(self: &Self, _: &spinglass_lab::experiment::Results) -> spinglass_lab::report::Report { loop {} } }
struct I631<T>(T); impl<Own> spinglass_lab::stage::Audience for I631<Own> { fn delivered(self: &mut Self, _: u64, _: usize, _: usize, _: u64) { loop {} } }
fn i646(_: spinglass::Availability) {}
fn i646_all(it: &spinglass::Availability) { match *it { spinglass::Availability::Available => (), spinglass::Availability::Unused => (), spinglass::Availability::Starting => (), spinglass::Availability::NoPeers => (), spinglass::Availability::TooFewAgents { seen: _, expected: _ } => (), spinglass::Availability::NoQuorum => (), spinglass::Availability::Unreachable => (), spinglass::Availability::Stopped => (), spinglass::Availability::Denied => (), _ => () } }
fn i646_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Availability>() }
fn i646v_Available(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Available) }
fn i646v_Unused(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Unused) }
fn i646v_Starting(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Starting) }
fn i646v_NoPeers(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::NoPeers) }
fn i646v_TooFewAgents(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::TooFewAgents { seen: _, expected: _, .. }) }
fn i646v_NoQuorum(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::NoQuorum) }
fn i646v_Unreachable(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Unreachable) }
fn i646v_Stopped(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Stopped) }
fn i646v_Denied(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::Denied) }
fn i646_name(a0: &spinglass::Availability) -> &'static str { <spinglass::Availability>::name(a0) }
fn i663_backlog_bytes(a0: &spinglass::Group) -> usize { <spinglass::Group>::backlog_bytes(a0) }
async fn i663_has_subscribers(a0: &spinglass::Group) -> bool { <spinglass::Group>::has_subscribers(a0).await }
fn i663_request(a0: &spinglass::Group, a1: impl core::convert::Into<spinglass_core::Draft>) -> spinglass::rpc::Request { <spinglass::Group>::request(a0, a1) }
fn i663_request_all(a0: &spinglass::Group, a1: impl core::convert::Into<spinglass_core::Draft>) -> spinglass::rpc::RequestAll { <spinglass::Group>::request_all(a0, a1) }
fn i663_serve(a0: &spinglass::Group) -> spinglass::rpc::WorkerBuilder { <spinglass::Group>::serve(a0) }
fn i663_subscribe_queue(a0: &spinglass::Group, a1: &str) -> spinglass::rpc::WorkerBuilder { <spinglass::Group>::subscribe_queue(a0, a1) }
async fn i663_flush_queues(a0: &spinglass::Group) -> core::result::Result<(), spinglass::Closed> { <spinglass::Group>::flush_queues(a0).await }
fn i665_time_left(a0: &spinglass::Guard) -> core::time::Duration { <spinglass::Guard>::time_left(a0) }
fn i672(_: spinglass::InvalidSnapshot) {}
fn i672_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::InvalidSnapshot>() }
fn i673_json<'a, It: spinglass::JsonPayload, T: serde::Deserialize<'a>>(a0: &'a It) -> core::result::Result<T, serde_json::Error> { <It as spinglass::JsonPayload>::json(a0) }
struct I673<T>(T); impl<Own> spinglass::JsonPayload for I673<Own> { fn json<'a, T: serde::Deserialize<'a>>(self: &'a Self) -> core::result::Result<T, serde_json::Error> { loop {} } }
use spinglass::JsonPayload as _;
const _: core::time::Duration = spinglass::LOCK_GRACE;
use spinglass::LentKeeper as _;
fn i682(_: spinglass::Lookup) {}
fn i682_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<std::sync::Arc<[std::sync::Arc<spinglass::Instance>]>> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Lookup>() }
fn i682f_instances(it: spinglass::Lookup) -> spinglass::Instances { it.instances }
fn i682f_is_partial(it: spinglass::Lookup) -> bool { it.is_partial }
async fn i684_rendezvous(a0: &spinglass::Node) -> core::result::Result<(), spinglass::Closed> { <spinglass::Node>::rendezvous(a0).await }
async fn i684_wait_until_synchronized(a0: &spinglass::Node) -> core::result::Result<(), spinglass::Closed> { <spinglass::Node>::wait_until_synchronized(a0).await }
fn i684_gateway(a0: &spinglass::Node) -> spinglass::gateway::Gateway { <spinglass::Node>::gateway(a0) }
fn i684_topic(a0: &spinglass::Node, a1: &str) -> spinglass::TopicHandle { <spinglass::Node>::topic(a0, a1) }
fn i684_store(a0: &spinglass::Node) -> spinglass::Store { <spinglass::Node>::store(a0) }
fn i684_items(a0: &spinglass::Node) -> spinglass::items::Items { <spinglass::Node>::items(a0) }
fn i684_is_its_only_seed(a0: &spinglass::Node) -> bool { <spinglass::Node>::is_its_only_seed(a0) }
fn i684_rpc_stats(a0: &spinglass::Node) -> spinglass::rpc::RpcStats { <spinglass::Node>::rpc_stats(a0) }
fn i684_serve_as_witness(a0: &spinglass::Node) -> impl core::future::Future<Output = ()> + core::marker::Send { <spinglass::Node>::serve_as_witness(a0) }
async fn i685_update(a0: &spinglass::Offer, a1: spinglass::Service) -> core::result::Result<(), spinglass::ServiceError> { <spinglass::Offer>::update(a0, a1).await }
async fn i688_witness(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Witness, spinglass::OrderedError> { <spinglass::OrderedBuilder>::witness(a0).await }
async fn i688_lend(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Witness, spinglass::OrderedError> { <spinglass::OrderedBuilder>::lend(a0).await }
fn i698_extend_lease<It: spinglass::PartitionHooks>(a0: &It, a1: core::time::Duration) -> bool { <It as spinglass::PartitionHooks>::extend_lease(a0, a1) }
async fn i719_position(a0: spinglass::Sent) -> core::result::Result<spinglass::Position, spinglass::OrderedError> { <spinglass::Sent>::position(a0).await }
const _: &str = <spinglass::Service>::NOT_CHECKED;
struct I723<T>(T); impl<Own> spinglass::ServicePolicy for I723<Own> where Self: core::marker::Send + core::marker::Sync + 'static { fn weigh(self: &Self, _: &[std::sync::Arc<spinglass::Instance>]) -> core::result::Result<std::vec::Vec<f64>, std::string::String> { loop {} } }
async fn i724_find_for_proxy(a0: &spinglass::Services, a1: &str) -> core::result::Result<spinglass::Lookup, spinglass::Closed> { <spinglass::Services>::find_for_proxy(a0, a1).await }
async fn i724_all_for_proxy(a0: &spinglass::Services) -> core::result::Result<core::option::Option<std::collections::BTreeMap<std::string::String, spinglass::Instances>>, spinglass::Closed> { <spinglass::Services>::all_for_proxy(a0).await }
async fn i724_names_for_proxy(a0: &spinglass::Services) -> core::result::Result<core::option::Option<std::vec::Vec<std::string::String>>, spinglass::Closed> { <spinglass::Services>::names_for_proxy(a0).await }
async fn i724_lookup(a0: &spinglass::Services, a1: &str, a2: core::option::Option<&spinglass_core::table::ZonePath>) -> core::result::Result<spinglass::Lookup, spinglass::Closed> { <spinglass::Services>::lookup(a0, a1, a2).await }
fn i727(_: spinglass::Snapshot) {}
fn i727_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Snapshot>() }
fn i727f_revision(it: spinglass::Snapshot) -> spinglass::Position { it.revision }
fn i727f_entries(it: spinglass::Snapshot) -> std::vec::Vec<(std::string::String, spinglass::Entry,)> { it.entries }
fn i727_new(a0: spinglass::Position, a1: std::vec::Vec<(std::string::String, spinglass::Entry,)>) -> spinglass::Snapshot { <spinglass::Snapshot>::new(a0, a1) }
fn i727_write_json(a0: &spinglass::Snapshot, a1: impl std::io::Write) -> std::io::Result<()> { <spinglass::Snapshot>::write_json(a0, a1) }
fn i727_from_json(a0: &[u8]) -> core::result::Result<spinglass::Snapshot, spinglass::InvalidSnapshot> { <spinglass::Snapshot>::from_json(a0) }
fn i727_batches(a0: &spinglass::Snapshot) -> std::vec::Vec<std::vec::Vec<spinglass::KeyChange>> { <spinglass::Snapshot>::batches(a0) }
fn i731_all(it: &spinglass::StartError) { match *it { spinglass::StartError::Config(_) => (), spinglass::StartError::Node(_) => (), spinglass::StartError::Seed(_) => (), spinglass::StartError::Region(_) => (), spinglass::StartError::Security(_) => (), spinglass::StartError::Relay(_) => (), spinglass::StartError::RelayUrl(_) => (), spinglass::StartError::Key(_) => (), spinglass::StartError::NoGroupKey(_) => (), spinglass::StartError::NoGroupKeyForRelay => (), spinglass::StartError::AddressInUse(_) => (), spinglass::StartError::AddressNotHere(_) => (), spinglass::StartError::NothingToAdvertise(_) => (), spinglass::StartError::SeedsBeyondLoopback { bind: _, seed: _ } => (), spinglass::StartError::NoMulticastInterface => (), spinglass::StartError::Multicast { group: _, interface: _, source: _ } => (), spinglass::StartError::DropProbability(_) => (), spinglass::StartError::Socket { address: _, source: _ } => (), spinglass::StartError::StateInUse(_) => (), spinglass::StartError::State { path: _, source: _ } => (), spinglass::StartError::Record { path: _, source: _ } => (), _ => () } }
fn i731v_StateInUse(it: &spinglass::StartError) -> bool { matches!(it, spinglass::StartError::StateInUse(_)) }
fn i735_watch(a0: &spinglass::Store, a1: &str, a2: core::option::Option<spinglass::Position>) -> spinglass::Watch { <spinglass::Store>::watch(a0, a1, a2) }
fn i735_with_options(a0: &spinglass::Node, a1: spinglass::StoreOptions) -> spinglass::Store { <spinglass::Store>::with_options(a0, a1) }
async fn i735_snapshot(a0: &spinglass::Store, a1: &str) -> core::result::Result<spinglass::Snapshot, spinglass::StoreError> { <spinglass::Store>::snapshot(a0, a1).await }
async fn i735_delete_prefix(a0: &spinglass::Store, a1: &str) -> core::result::Result<usize, spinglass::StoreError> { <spinglass::Store>::delete_prefix(a0, a1).await }
async fn i735_import(a0: &spinglass::Store, a1: &spinglass::Snapshot) -> core::result::Result<(), spinglass::StoreError> { <spinglass::Store>::import(a0, a1).await }
fn i735_report(a0: &spinglass::Store) -> spinglass::StoreReport { <spinglass::Store>::report(a0) }
fn i735_is_ready(a0: &spinglass::Store) -> bool { <spinglass::Store>::is_ready(a0) }
async fn i735_leave(a0: &spinglass::Store) { <spinglass::Store>::leave(a0).await }
fn i735_displaced(a0: &spinglass::Store) -> core::option::Option<spinglass::Snapshot> { <spinglass::Store>::displaced(a0) }
async fn i735_dismiss(a0: &spinglass::Store) -> core::result::Result<(), spinglass::StoreError> { <spinglass::Store>::dismiss(a0).await }
fn i736_all(it: &spinglass::StoreError) { match *it { spinglass::StoreError::BadKey => (), spinglass::StoreError::TooLarge => (), spinglass::StoreError::Conflict(_) => (), spinglass::StoreError::LockLost => (), spinglass::StoreError::Full => (), spinglass::StoreError::HeldElsewhere => (), spinglass::StoreError::TooNew => (), spinglass::StoreError::Replaced => (), spinglass::StoreError::RecoverElsewhere(_) => (), spinglass::StoreError::Group(_) => (), _ => () } }
fn i736v_Replaced(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::Replaced) }
fn i736v_RecoverElsewhere(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::RecoverElsewhere(_)) }
fn i737(_: spinglass::StoreId) {}
fn i737_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::StoreId>() }
fn i738(_: spinglass::StoreOptions) {}
fn i738_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::StoreOptions>() }
fn i738_expect(a0: spinglass::StoreOptions, a1: usize) -> spinglass::StoreOptions { <spinglass::StoreOptions>::expect(a0, a1) }
fn i738_replicas_max(a0: spinglass::StoreOptions, a1: usize) -> spinglass::StoreOptions { <spinglass::StoreOptions>::replicas_max(a0, a1) }
fn i739(_: spinglass::StoreReport) {}
fn i739_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::StoreReport>() }
fn i739f_id(it: spinglass::StoreReport) -> core::option::Option<spinglass::StoreId> { it.id }
fn i739f_availability(it: spinglass::StoreReport) -> spinglass::Availability { it.availability }
fn i739f_role(it: spinglass::StoreReport) -> spinglass::StoreRole { it.role }
fn i739f_file(it: spinglass::StoreReport) -> core::option::Option<std::path::PathBuf> { it.file }
fn i739f_members(it: spinglass::StoreReport) -> usize { it.members }
fn i739f_keepers(it: spinglass::StoreReport) -> usize { it.keepers }
fn i739f_durable_keepers(it: spinglass::StoreReport) -> usize { it.durable_keepers }
fn i739f_tolerated_failures(it: spinglass::StoreReport) -> usize { it.tolerated_failures }
fn i739f_is_upgraded(it: spinglass::StoreReport) -> bool { it.is_upgraded }
fn i739f_revision(it: spinglass::StoreReport) -> spinglass::Position { it.revision }
fn i740(_: spinglass::StoreRole) {}
fn i740_all(it: &spinglass::StoreRole) { match *it { spinglass::StoreRole::Keeper => (), spinglass::StoreRole::Replica => (), spinglass::StoreRole::Client => (), spinglass::StoreRole::None => (), _ => () } }
fn i740_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::StoreRole>() }
fn i740v_Keeper(it: &spinglass::StoreRole) -> bool { matches!(it, spinglass::StoreRole::Keeper) }
fn i740v_Replica(it: &spinglass::StoreRole) -> bool { matches!(it, spinglass::StoreRole::Replica) }
fn i740v_Client(it: &spinglass::StoreRole) -> bool { matches!(it, spinglass::StoreRole::Client) }
fn i740v_None(it: &spinglass::StoreRole) -> bool { matches!(it, spinglass::StoreRole::None) }
use spinglass::TopicHandle as _;
fn i757(_: spinglass::Watch) {}
fn i757_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Watch>() }
async fn i757_next(a0: &mut spinglass::Watch) -> core::result::Result<spinglass::WatchEvent, spinglass::StoreError> { <spinglass::Watch>::next(a0).await }
fn i758(_: spinglass::WatchEvent) {}
fn i758_all(it: &spinglass::WatchEvent) { match *it { spinglass::WatchEvent::Snapshot { snapshot: _, is_reset: _ } => (), spinglass::WatchEvent::Changes { revision: _, changes: _ } => (), _ => () } }
fn i758_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::WatchEvent>() }
fn i758v_Snapshot(it: &spinglass::WatchEvent) -> bool { matches!(it, spinglass::WatchEvent::Snapshot { snapshot: _, is_reset: _, .. }) }
fn i758v_Changes(it: &spinglass::WatchEvent) -> bool { matches!(it, spinglass::WatchEvent::Changes { revision: _, changes: _, .. }) }
fn i759(_: spinglass::Witness) {}
fn i759_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Witness>() }
fn i759_status(a0: &spinglass::Witness) -> spinglass::OrderedStatus { <spinglass::Witness>::status(a0) }
fn i769_topic<It: spinglass::gateway::Forward>(a0: &It) -> &std::sync::Arc<str> { <It as spinglass::gateway::Forward>::topic(a0) }
fn i769_plain<It: spinglass::gateway::Forward>(a0: &It) -> spinglass_core::Draft { <It as spinglass::gateway::Forward>::plain(a0) }
fn i769_encoded<It: spinglass::gateway::Forward>(a0: &It) -> spinglass_core::Draft { <It as spinglass::gateway::Forward>::encoded(a0) }
struct I769<T>(T); impl<Own> spinglass::gateway::Forward for I769<Own> { fn topic(self: &Self) -> &std::sync::Arc<str> { loop {} } fn plain(self: &Self) -> spinglass_core::Draft { loop {} } fn encoded(self: &Self) -> spinglass_core::Draft { loop {} } }
use spinglass::gateway::Forward as _;
fn i770(_: spinglass::gateway::Gateway) {}
fn i770_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::gateway::Gateway>() }
fn i770_items(a0: &spinglass::gateway::Gateway) -> &spinglass::items::Items { <spinglass::gateway::Gateway>::items(a0) }
async fn i770_flush_items(a0: &spinglass::gateway::Gateway, a1: core::time::Duration) { <spinglass::gateway::Gateway>::flush_items(a0, a1).await }
fn i770_try_forward(a0: &spinglass::gateway::Gateway, a1: &impl spinglass::gateway::Forward) -> bool { <spinglass::gateway::Gateway>::try_forward(a0, a1) }
async fn i770_forward(a0: &spinglass::gateway::Gateway, a1: &impl spinglass::gateway::Forward) { <spinglass::gateway::Gateway>::forward(a0, a1).await }
fn i770_set_gateway_count(a0: &spinglass::gateway::Gateway, a1: usize) { <spinglass::gateway::Gateway>::set_gateway_count(a0, a1) }
fn i770_take_skipped_topic(a0: &spinglass::gateway::Gateway) -> core::option::Option<std::sync::Arc<str>> { <spinglass::gateway::Gateway>::take_skipped_topic(a0) }
fn i770_subscribe(a0: &spinglass::gateway::Gateway) -> (spinglass::gateway::PatternSet, spinglass::Subscription,) { <spinglass::gateway::Gateway>::subscribe(a0) }
fn i770_topic_name(a0: &spinglass::gateway::Gateway, a1: spinglass_core::TopicId) -> core::option::Option<std::sync::Arc<str>> { <spinglass::gateway::Gateway>::topic_name(a0, a1) }
fn i770_subscribe_queue(a0: &spinglass::gateway::Gateway, a1: &str, a2: &str) -> spinglass::rpc::WorkerBuilder { <spinglass::gateway::Gateway>::subscribe_queue(a0, a1, a2) }
fn i770_may_publish(a0: &spinglass::gateway::Gateway, a1: &str) -> bool { <spinglass::gateway::Gateway>::may_publish(a0, a1) }
fn i770_may_subscribe(a0: &spinglass::gateway::Gateway, a1: &str) -> bool { <spinglass::gateway::Gateway>::may_subscribe(a0, a1) }
async fn i770_certified_name(a0: &spinglass::gateway::Gateway, a1: spinglass_core::MemberId) -> core::option::Option<std::string::String> { <spinglass::gateway::Gateway>::certified_name(a0, a1).await }
fn i770_publish_check<'s>(a0: &'s spinglass::gateway::Gateway, a1: core::option::Option<&str>) -> impl core::ops::Fn(&'s str) -> bool { <spinglass::gateway::Gateway>::publish_check(a0, a1) }
fn i770_raise_alarm(a0: &spinglass::gateway::Gateway, a1: spinglass::Alarm) { <spinglass::gateway::Gateway>::raise_alarm(a0, a1) }
fn i770_clear_alarm(a0: &spinglass::gateway::Gateway, a1: &str) { <spinglass::gateway::Gateway>::clear_alarm(a0, a1) }
use spinglass::gateway::Malformed as _;
fn i771(_: spinglass::gateway::PatternSet) {}
fn i771_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::gateway::PatternSet>() }
fn i771_set(a0: &mut spinglass::gateway::PatternSet, a1: &[spinglass_core::Pattern]) { <spinglass::gateway::PatternSet>::set(a0, a1) }
use spinglass::gateway::Put as _;
use spinglass::gateway::Reader as _;
fn i772(_: spinglass::items::Answer) {}
fn i772_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::Answer>() }
fn i772f_items(it: spinglass::items::Answer) -> std::vec::Vec<spinglass::items::Item> { it.items }
fn i772f_complete(it: spinglass::items::Answer) -> bool { it.complete }
const _: usize = spinglass::items::ITEMS_MAX;
const _: usize = spinglass::items::ITEM_BYTES_MAX;
fn i775(_: spinglass::items::Item) {}
fn i775_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::Item>() }
fn i775_topic(a0: &spinglass::items::Item) -> &str { <spinglass::items::Item>::topic(a0) }
fn i775_key(a0: &spinglass::items::Item) -> &str { <spinglass::items::Item>::key(a0) }
fn i775_publisher(a0: &spinglass::items::Item) -> &spinglass::items::Publisher { <spinglass::items::Item>::publisher(a0) }
fn i775_fields(a0: &spinglass::items::Item) -> spinglass_summary::Row { <spinglass::items::Item>::fields(a0) }
fn i775_payload(a0: &spinglass::items::Item) -> &[u8] { <spinglass::items::Item>::payload(a0) }
fn i775_updated(a0: &spinglass::items::Item) -> std::time::SystemTime { <spinglass::items::Item>::updated(a0) }
fn i775_expires(a0: &spinglass::items::Item) -> std::time::SystemTime { <spinglass::items::Item>::expires(a0) }
fn i776(_: spinglass::items::ItemError) {}
fn i776_all(it: &spinglass::items::ItemError) { match *it { spinglass::items::ItemError::Invalid(_) => (), spinglass::items::ItemError::TooLarge(_) => (), spinglass::items::ItemError::Quota => (), spinglass::items::ItemError::Full => (), spinglass::items::ItemError::TooManyTopics => (), spinglass::items::ItemError::Denied(_) => (), spinglass::items::ItemError::Closed => (), _ => () } }
fn i776_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::ItemError>() }
fn i776v_Invalid(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::Invalid(_)) }
fn i776v_TooLarge(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::TooLarge(_)) }
fn i776v_Quota(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::Quota) }
fn i776v_Full(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::Full) }
fn i776v_TooManyTopics(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::TooManyTopics) }
fn i776v_Denied(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::Denied(_)) }
fn i776v_Closed(it: &spinglass::items::ItemError) -> bool { matches!(it, spinglass::items::ItemError::Closed) }
fn i777(_: spinglass::items::ItemEvent) {}
fn i777_all(it: &spinglass::items::ItemEvent) { match *it { spinglass::items::ItemEvent::Entered(_) => (), spinglass::items::ItemEvent::Changed(_) => (), spinglass::items::ItemEvent::Left(_) => (), spinglass::items::ItemEvent::Synced { complete: _ } => (), _ => () } }
fn i777_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::ItemEvent>() }
fn i777v_Entered(it: &spinglass::items::ItemEvent) -> bool { matches!(it, spinglass::items::ItemEvent::Entered(_)) }
fn i777v_Changed(it: &spinglass::items::ItemEvent) -> bool { matches!(it, spinglass::items::ItemEvent::Changed(_)) }
fn i777v_Left(it: &spinglass::items::ItemEvent) -> bool { matches!(it, spinglass::items::ItemEvent::Left(_)) }
fn i777v_Synced(it: &spinglass::items::ItemEvent) -> bool { matches!(it, spinglass::items::ItemEvent::Synced { complete: _, .. }) }
fn i778(_: spinglass::items::ItemStats) {}
fn i778_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::ItemStats>() }
fn i778f_items(it: spinglass::items::ItemStats) -> usize { it.items }
fn i778f_bytes(it: spinglass::items::ItemStats) -> usize { it.bytes }
fn i778f_followed(it: spinglass::items::ItemStats) -> std::vec::Vec<std::string::String> { it.followed }
fn i779(_: spinglass::items::ItemWatch) {}
fn i779_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::ItemWatch>() }
async fn i779_next(a0: &mut spinglass::items::ItemWatch) -> core::result::Result<spinglass::items::ItemEvent, spinglass::items::ItemError> { <spinglass::items::ItemWatch>::next(a0).await }
fn i780(_: spinglass::items::Items) {}
fn i780_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::Items>() }
async fn i780_put(a0: &spinglass::items::Items, a1: &str, a2: &str, a3: impl core::convert::Into<spinglass_core::Draft>, a4: core::time::Duration) -> core::result::Result<(), spinglass::items::ItemError> { <spinglass::items::Items>::put(a0, a1, a2, a3, a4).await }
async fn i780_delete(a0: &spinglass::items::Items, a1: &str, a2: &str) -> core::result::Result<bool, spinglass::items::ItemError> { <spinglass::items::Items>::delete(a0, a1, a2).await }
async fn i780_query(a0: &spinglass::items::Items, a1: &str, a2: core::option::Option<&spinglass_summary::Filter>, a3: core::time::Duration) -> core::result::Result<spinglass::items::Answer, spinglass::items::ItemError> { <spinglass::items::Items>::query(a0, a1, a2, a3).await }
async fn i780_watch(a0: &spinglass::items::Items, a1: &str, a2: core::option::Option<spinglass_summary::Filter>) -> core::result::Result<spinglass::items::ItemWatch, spinglass::items::ItemError> { <spinglass::items::Items>::watch(a0, a1, a2).await }
fn i780_now(a0: &spinglass::items::Items) -> std::time::SystemTime { <spinglass::items::Items>::now(a0) }
fn i780_stats(a0: &spinglass::items::Items) -> spinglass::items::ItemStats { <spinglass::items::Items>::stats(a0) }
const _: usize = spinglass::items::KEY_BYTES_MAX;
const _: usize = spinglass::items::PUBLISHER_BYTES_MAX;
fn i783(_: spinglass::items::Publisher) {}
fn i783_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::items::Publisher>() }
fn i783f_id(it: spinglass::items::Publisher) -> spinglass_core::MemberId { it.id }
fn i783f_name(it: spinglass::items::Publisher) -> std::string::String { it.name }
fn i783f_certified(it: spinglass::items::Publisher) -> core::option::Option<std::string::String> { it.certified }
const _: core::time::Duration = spinglass::items::TTL_MAX;
fn i785(a0: &[u8]) -> core::option::Option<std::vec::Vec<u8>> { spinglass::items::reencode(a0) }
fn i786<T: serde::Serialize + ?core::marker::Sized>(a0: &T) -> core::result::Result<spinglass_core::Draft, serde_json::Error> { spinglass::json(a0) }
const _: usize = spinglass::rpc::CAPACITY_DEFAULT;
const _: usize = spinglass::rpc::CAPACITY_MAX;
fn i790(_: spinglass::rpc::Job) {}
fn i790_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass::JsonPayload>() {} is::<spinglass::rpc::Job>() }
fn i790f_topic(it: spinglass::rpc::Job) -> std::sync::Arc<str> { it.topic }
fn i790f_sender(it: spinglass::rpc::Job) -> spinglass_core::MemberId { it.sender }
fn i790f_id(it: spinglass::rpc::Job) -> u64 { it.id }
fn i790f_again(it: spinglass::rpc::Job) -> bool { it.again }
fn i790f_headers(it: spinglass::rpc::Job) -> spinglass_summary::Row { it.headers }
fn i790f_payload(it: spinglass::rpc::Job) -> bytes::Bytes { it.payload }
fn i790_time_left(a0: &spinglass::rpc::Job) -> core::option::Option<core::time::Duration> { <spinglass::rpc::Job>::time_left(a0) }
fn i790_reply(a0: spinglass::rpc::Job, a1: impl core::convert::Into<spinglass_core::Draft>) -> core::result::Result<(), spinglass_core::TooLarge> { <spinglass::rpc::Job>::reply(a0, a1) }
fn i790_fail(a0: spinglass::rpc::Job, a1: &str) { <spinglass::rpc::Job>::fail(a0, a1) }
fn i790_abandon(a0: spinglass::rpc::Job) { <spinglass::rpc::Job>::abandon(a0) }
fn i791(_: spinglass::rpc::Replies) {}
fn i791_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::Replies>() }
fn i791f_replies(it: spinglass::rpc::Replies) -> std::vec::Vec<spinglass::rpc::Reply> { it.replies }
fn i791f_missing(it: spinglass::rpc::Replies) -> std::vec::Vec<(spinglass::rpc::Responder, spinglass::rpc::RpcError,)> { it.missing }
fn i791f_is_partial(it: spinglass::rpc::Replies) -> bool { it.is_partial }
fn i792(_: spinglass::rpc::Reply) {}
fn i792_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass::JsonPayload>() {} is::<spinglass::rpc::Reply>() }
fn i792f_worker(it: spinglass::rpc::Reply) -> spinglass::rpc::Responder { it.worker }
fn i792f_headers(it: spinglass::rpc::Reply) -> spinglass_summary::Row { it.headers }
fn i792f_payload(it: spinglass::rpc::Reply) -> bytes::Bytes { it.payload }
fn i793(_: spinglass::rpc::Request) {}
fn i793_traits() { fn is<T: core::fmt::Debug + core::future::IntoFuture + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::Request>() }
fn i793_timeout(a0: spinglass::rpc::Request, a1: core::time::Duration) -> spinglass::rpc::Request { <spinglass::rpc::Request>::timeout(a0, a1) }
fn i793_retry(a0: spinglass::rpc::Request) -> spinglass::rpc::Request { <spinglass::rpc::Request>::retry(a0) }
fn i794(_: spinglass::rpc::RequestAll) {}
fn i794_traits() { fn is<T: core::fmt::Debug + core::future::IntoFuture + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::RequestAll>() }
fn i794_timeout(a0: spinglass::rpc::RequestAll, a1: core::time::Duration) -> spinglass::rpc::RequestAll { <spinglass::rpc::RequestAll>::timeout(a0, a1) }
fn i795(_: spinglass::rpc::Responder) {}
fn i795_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::Responder>() }
fn i795f_name(it: spinglass::rpc::Responder) -> std::sync::Arc<str> { it.name }
fn i795f_id(it: spinglass::rpc::Responder) -> spinglass_core::MemberId { it.id }
fn i796(_: spinglass::rpc::RpcError) {}
fn i796_all(it: &spinglass::rpc::RpcError) { match *it { spinglass::rpc::RpcError::NoResponders => (), spinglass::rpc::RpcError::Timeout => (), spinglass::rpc::RpcError::Busy => (), spinglass::rpc::RpcError::WorkerLost => (), spinglass::rpc::RpcError::Failed { worker: _, reason: _ } => (), spinglass::rpc::RpcError::Denied(_) => (), spinglass::rpc::RpcError::TooLarge(_) => (), spinglass::rpc::RpcError::Overloaded => (), spinglass::rpc::RpcError::Invalid(_) => (), spinglass::rpc::RpcError::Closed => (), _ => () } }
fn i796_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass_core::TooLarge> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::RpcError>() }
fn i796v_NoResponders(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::NoResponders) }
fn i796v_Timeout(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Timeout) }
fn i796v_Busy(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Busy) }
fn i796v_WorkerLost(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::WorkerLost) }
fn i796v_Failed(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Failed { worker: _, reason: _, .. }) }
fn i796v_Denied(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Denied(_)) }
fn i796v_TooLarge(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::TooLarge(_)) }
fn i796v_Overloaded(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Overloaded) }
fn i796v_Invalid(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Invalid(_)) }
fn i796v_Closed(it: &spinglass::rpc::RpcError) -> bool { matches!(it, spinglass::rpc::RpcError::Closed) }
fn i797(_: spinglass::rpc::RpcStats) {}
fn i797_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::RpcStats>() }
fn i797f_requests(it: spinglass::rpc::RpcStats) -> u64 { it.requests }
fn i797f_requests_failed(it: spinglass::rpc::RpcStats) -> u64 { it.requests_failed }
fn i797f_queued(it: spinglass::rpc::RpcStats) -> u64 { it.queued }
fn i797f_queued_lost(it: spinglass::rpc::RpcStats) -> u64 { it.queued_lost }
fn i797f_failovers(it: spinglass::rpc::RpcStats) -> u64 { it.failovers }
fn i797f_jobs_accepted(it: spinglass::rpc::RpcStats) -> u64 { it.jobs_accepted }
const _: usize = spinglass::rpc::SERVED_MAX;
const _: core::time::Duration = spinglass::rpc::TIMEOUT_DEFAULT;
const _: core::time::Duration = spinglass::rpc::TIMEOUT_MAX;
fn i801(_: spinglass::rpc::Worker) {}
fn i801_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::Worker>() }
async fn i801_next(a0: &mut spinglass::rpc::Worker) -> core::option::Option<spinglass::rpc::Job> { <spinglass::rpc::Worker>::next(a0).await }
fn i801_try_next(a0: &mut spinglass::rpc::Worker) -> core::option::Option<spinglass::rpc::Job> { <spinglass::rpc::Worker>::try_next(a0) }
fn i801_close(a0: &spinglass::rpc::Worker) { <spinglass::rpc::Worker>::close(a0) }
fn i802(_: spinglass::rpc::WorkerBuilder) {}
fn i802_traits() { fn is<T: core::fmt::Debug + core::future::IntoFuture + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::WorkerBuilder>() }
fn i802_capacity(a0: spinglass::rpc::WorkerBuilder, a1: usize) -> spinglass::rpc::WorkerBuilder { <spinglass::rpc::WorkerBuilder>::capacity(a0, a1) }
fn i803(a0: &[u8]) -> std::vec::Vec<std::vec::Vec<u8>> { spinglass::rpc::reencode(a0) }
fn i807(_: spinglass_doors::dns::Clients) {}
fn i807_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::dns::Clients>() }
fn i807_new(a0: std::vec::Vec<spinglass_doors::dns::IpNet>, a1: core::num::NonZeroU32) -> spinglass_doors::dns::Clients { <spinglass_doors::dns::Clients>::new(a0, a1) }
use spinglass_doors::dns::IpNet as _;
async fn i811(a0: tokio::net::UdpSocket, a1: tokio::net::TcpListener, a2: spinglass_agent::Agent, a3: spinglass_doors::dns::Settings, a4: core::option::Option<spinglass_doors::dns::Clients>) { spinglass_doors::dns::serve_agent(a0, a1, a2, a3, a4).await }
use spinglass_doors::events::keep_logging as _;
use spinglass_doors::events::subscribe as _;
use spinglass_doors::http::NoOrigin as _;
fn i812(_: spinglass_doors::http::InvalidOrigin) {}
fn i812_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::http::InvalidOrigin>() }
fn i813(_: spinglass_doors::http::Options) {}
fn i813_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::http::Options>() }
fn i813f_has_seeds(it: spinglass_doors::http::Options) -> bool { it.has_seeds }
fn i813f_token(it: spinglass_doors::http::Options) -> tokio::sync::watch::Receiver<core::option::Option<std::string::String>> { it.token }
fn i813f_is_open(it: spinglass_doors::http::Options) -> bool { it.is_open }
fn i813f_proxied(it: spinglass_doors::http::Options) -> std::vec::Vec<spinglass_doors::http::Origin> { it.proxied }
fn i813f_dns(it: spinglass_doors::http::Options) -> spinglass_doors::dns::Counts { it.dns }
fn i813f_experiment(it: spinglass_doors::http::Options) -> core::option::Option<spinglass_doors::http::experiment::Experiment> { it.experiment }
fn i815f_keeper(it: spinglass_doors::http::Settings) -> core::option::Option<spinglass_agent::services::Registry> { it.keeper }
fn i817f_told(it: spinglass_doors::http::experiment::Experiment) -> tokio::sync::watch::Receiver<spinglass_doors::http::experiment::Status> { it.told }
fn i820(_: spinglass_doors::http::experiment::Status) {}
fn i820_all(it: &spinglass_doors::http::experiment::Status) { match *it { spinglass_doors::http::experiment::Status { members: _, sleepers: _, knobs: _, most: _, moments: _ } => () } }
fn i820_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::http::experiment::Status>() }
fn i820f_members(it: spinglass_doors::http::experiment::Status) -> usize { it.members }
fn i820f_sleepers(it: spinglass_doors::http::experiment::Status) -> usize { it.sleepers }
fn i820f_knobs(it: spinglass_doors::http::experiment::Status) -> spinglass_doors::http::experiment::Knobs { it.knobs }
fn i820f_most(it: spinglass_doors::http::experiment::Status) -> spinglass_doors::http::experiment::Knobs { it.most }
fn i820f_moments(it: spinglass_doors::http::experiment::Status) -> std::vec::Vec<spinglass_doors::http::experiment::Moment> { it.moments }
use spinglass_doors::http::experiment::Told as _;
async fn i824(a0: tokio::net::TcpListener, a1: spinglass_agent::Agent, a2: spinglass_doors::http::Options) { spinglass_doors::http::serve_agent(a0, a1, a2).await }
async fn i826(a0: tokio::net::TcpListener, a1: spinglass_agent::Agent, a2: bool, a3: spinglass_doors::dns::Counts) { spinglass_doors::http::serve_health(a0, a1, a2, a3).await }
use spinglass_doors::json::NoValue as _;
use spinglass_doors::json::of_json as _;
use spinglass_doors::json::row_to_json as _;
use spinglass_doors::json::to_json as _;
fn i829(_: spinglass_doors::mqtt::Access) {}
fn i829_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::mqtt::Access>() }
fn i829f_users(it: spinglass_doors::mqtt::Access) -> core::option::Option<spinglass_doors::mqtt::Users> { it.users }
fn i829f_tls(it: spinglass_doors::mqtt::Access) { let _ = it.tls; }
fn i829f_allows_plain(it: spinglass_doors::mqtt::Access) -> bool { it.allows_plain }
const _: usize = spinglass_doors::mqtt::CONNECTIONS_MAX;
const _: usize = spinglass_doors::mqtt::HANDSHAKES_MAX;
fn i832(_: spinglass_doors::mqtt::InvalidUsers) {}
fn i832_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::mqtt::InvalidUsers>() }
fn i833(_: spinglass_doors::mqtt::Options) {}
fn i833_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::mqtt::Options>() }
fn i833f_access(it: spinglass_doors::mqtt::Options) -> tokio::sync::watch::Receiver<spinglass_doors::mqtt::Access> { it.access }
fn i833f_origins(it: spinglass_doors::mqtt::Options) -> std::vec::Vec<spinglass_doors::http::Origin> { it.origins }
fn i833f_connections_max(it: spinglass_doors::mqtt::Options) -> usize { it.connections_max }
fn i833f_handshakes_max(it: spinglass_doors::mqtt::Options) -> usize { it.handshakes_max }
fn i833_new(a0: tokio::sync::watch::Receiver<spinglass_doors::mqtt::Access>) -> spinglass_doors::mqtt::Options { <spinglass_doors::mqtt::Options>::new(a0) }
fn i834(_: spinglass_doors::mqtt::Users) {}
fn i834_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::mqtt::Users>() }
fn i834_parse(a0: &str) -> core::result::Result<spinglass_doors::mqtt::Users, spinglass_doors::mqtt::InvalidUsers> { <spinglass_doors::mqtt::Users>::parse(a0) }
fn i834_is_valid_name(a0: &str) -> bool { <spinglass_doors::mqtt::Users>::is_valid_name(a0) }
fn i835(a0: &[u8]) { spinglass_doors::mqtt::fuzz(a0) }
const _: () = { let _ = spinglass_doors::mqtt::hash_password; };
async fn i837(a0: tokio::net::TcpListener, a1: spinglass_agent::Agent, a2: spinglass_doors::mqtt::Options, a3: impl core::future::Future<Output = ()>) { spinglass_doors::mqtt::serve(a0, a1, a2, a3).await }
use spinglass_doors::ordered::GroupTold as _;
use spinglass_doors::ordered::OrderedTold as _;
use spinglass_doors::ordered::PartTold as _;
use spinglass_doors::ordered::groups as _;
use spinglass_doors::ordered::told as _;
use spinglass_doors::plain::header as _;
use spinglass_doors::plain::plain as _;
use spinglass_doors::plain::plain_lines as _;
use spinglass_doors::recorder::ChartsTold as _;
use spinglass_doors::recorder::EventKind as _;
use spinglass_doors::recorder::EventTold as _;
use spinglass_doors::recorder::HistoryTold as _;
use spinglass_doors::recorder::LostTold as _;
use spinglass_doors::recorder::Recorder as _;
use spinglass_doors::services::AssignmentTold as _;
use spinglass_doors::services::Check as _;
use spinglass_doors::services::Declaration as _;
use spinglass_doors::services::InstanceTold as _;
use spinglass_doors::services::Keeper as _;
use spinglass_doors::services::Kind as _;
use spinglass_doors::services::Load as _;
use spinglass_doors::services::Moves as _;
use spinglass_doors::services::NotKept as _;
use spinglass_doors::services::Origin as _;
use spinglass_doors::services::OwnTold as _;
use spinglass_doors::services::Pack as _;
use spinglass_doors::services::PartTold as _;
use spinglass_doors::services::PolicyProgram as _;
use spinglass_doors::services::ProcessGroup as _;
use spinglass_doors::services::Question as _;
use spinglass_doors::services::ServiceTold as _;
use spinglass_doors::services::Span as _;
use spinglass_doors::services::Spread as _;
use spinglass_doors::services::Weights as _;
use spinglass_doors::services::all_instances as _;
use spinglass_doors::services::instances as _;
use spinglass_doors::services::keep_reading as _;
use spinglass_doors::services::read as _;
use spinglass_doors::services::services as _;
use spinglass_doors::services::text_of as _;
use spinglass_doors::services::told as _;
async fn i854(a0: tokio::net::TcpListener, a1: spinglass_agent::Agent, a2: tokio::sync::watch::Receiver<spinglass_doors::sql::Access>, a3: bool) { spinglass_doors::sql::serve_agent(a0, a1, a2, a3).await }
use spinglass_doors::stored::ChangeTold as _;
use spinglass_doors::stored::EntryTold as _;
use spinglass_doors::stored::LockTold as _;
use spinglass_doors::stored::ValueTold as _;
use spinglass_doors::stored::Watch as _;
async fn i859(a0: &spinglass::Store, a1: &str) -> core::result::Result<std::vec::Vec<spinglass_agent::types::EntryInfo>, spinglass_doors::stored::NotStored> { spinglass_doors::stored::entries(a0, a1).await }
async fn i860(a0: &spinglass::Store) -> core::result::Result<std::vec::Vec<spinglass_agent::types::LockInfo>, spinglass_doors::stored::NotStored> { spinglass_doors::stored::locks(a0).await }
use spinglass_doors::told::AlarmTold as _;
use spinglass_doors::told::Explained as _;
use spinglass_doors::told::HostsTold as _;
use spinglass_doors::told::MemberTold as _;
use spinglass_doors::told::NotOne as _;
use spinglass_doors::told::Refused as _;
use spinglass_doors::told::RowTold as _;
use spinglass_doors::told::SummaryTold as _;
use spinglass_doors::told::TopicTold as _;
use spinglass_doors::told::ZoneTold as _;
use spinglass_doors::told::alarms as _;
use spinglass_doors::told::explain as _;
use spinglass_doors::told::hosts as _;
use spinglass_doors::told::install as _;
use spinglass_doors::told::iso_8601 as _;
use spinglass_doors::told::members as _;
use spinglass_doors::told::remove as _;
use spinglass_doors::told::summaries as _;
use spinglass_doors::told::topics as _;
use spinglass_doors::told::zones as _;
async fn i872(a0: std::sync::Weak<spinglass::Node>, a1: spinglass_doors::traces::Settings) { spinglass_doors::traces::export_spans(a0, a1).await }
use spinglass_order::Term as _;
fn i887_found_now(a0: &mut spinglass_order::Member, a1: core::time::Duration) { <spinglass_order::Member>::found_now(a0, a1) }
fn i887_salvage(a0: &mut spinglass_order::Member) { <spinglass_order::Member>::salvage(a0) }
fn i887_set_durable(a0: &mut spinglass_order::Member, a1: spinglass_order::MemberId, a2: bool) { <spinglass_order::Member>::set_durable(a0, a1, a2) }
fn i887_retain_keepers(a0: &mut spinglass_order::Member, a1: bool) { <spinglass_order::Member>::retain_keepers(a0, a1) }
fn i892_is_learner(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_learner(a0) }
fn i892_read_status(a0: &spinglass_order::Protocol) -> core::option::Option<spinglass_order::ReadStatus> { <spinglass_order::Protocol>::read_status(a0) }
fn i892_begin_read(a0: &spinglass_order::Protocol) -> core::option::Option<(spinglass_order::ReadRound, std::vec::Vec<spinglass_order::message::To>,)> { <spinglass_order::Protocol>::begin_read(a0) }
fn i892_may_defer_records(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::may_defer_records(a0) }
fn i892_is_witness(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_witness(a0) }
fn i892_committed(a0: &spinglass_order::Protocol) -> spinglass_order::Index { <spinglass_order::Protocol>::committed(a0) }
fn i894(_: spinglass_order::ReadRound) {}
fn i894_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::ReadRound>() }
fn i894_record(a0: &mut spinglass_order::ReadRound, a1: spinglass_order::Life, a2: spinglass_order::ReadStatus) { <spinglass_order::ReadRound>::record(a0, a1, a2) }
fn i894_poll(a0: &spinglass_order::ReadRound, a1: &spinglass_order::Protocol) -> core::task::Poll<bool> { <spinglass_order::ReadRound>::poll(a0, a1) }
fn i895(_: spinglass_order::ReadStatus) {}
fn i895_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::ReadStatus>() }
fn i895_encode(a0: &spinglass_order::ReadStatus) -> std::vec::Vec<u8> { <spinglass_order::ReadStatus>::encode(a0) }
fn i895_parse(a0: &[u8]) -> core::result::Result<spinglass_order::ReadStatus, spinglass_order::codec::Malformed> { <spinglass_order::ReadStatus>::parse(a0) }
const _: usize = spinglass_order::UNCOMMITTED_MAX;
use spinglass_order::codec::Granted as _;
fn i915(_: spinglass_order::codec::SignedVote) {}
fn i915_all(it: &spinglass_order::codec::SignedVote) { match *it { spinglass_order::codec::SignedVote { by: _, text: _, signature: _ } => () } }
fn i915_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::codec::SignedVote>() }
fn i915f_by(it: spinglass_order::codec::SignedVote) -> spinglass_order::Life { it.by }
fn i915f_text(it: spinglass_order::codec::SignedVote) -> std::vec::Vec<u8> { it.text }
fn i915f_signature(it: spinglass_order::codec::SignedVote) -> spinglass_order::Signature { it.signature }
fn i917(a0: [u8; 8], a1: &spinglass_order::message::Message) -> std::vec::Vec<spinglass_order::codec::SignedVote> { spinglass_order::codec::grants(a0, a1) }
fn i920(a0: [u8; 8], a1: &spinglass_order::message::Message) -> std::vec::Vec<spinglass_order::codec::SignedVote> { spinglass_order::codec::votes(a0, a1) }
fn i922(_: spinglass_order::entry::ElectionCertificate) {}
fn i922_all(it: &spinglass_order::entry::ElectionCertificate) { match *it { spinglass_order::entry::ElectionCertificate { generation: _, view: _, intent: _, claimer: _, grants: _ } => () } }
fn i922_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::ElectionCertificate>() }
fn i922f_generation(it: spinglass_order::entry::ElectionCertificate) -> spinglass_order::Generation { it.generation }
fn i922f_view(it: spinglass_order::entry::ElectionCertificate) -> u64 { it.view }
fn i922f_intent(it: spinglass_order::entry::ElectionCertificate) -> spinglass_order::message::Intent { it.intent }
fn i922f_claimer(it: spinglass_order::entry::ElectionCertificate) -> spinglass_order::Life { it.claimer }
fn i922f_grants(it: spinglass_order::entry::ElectionCertificate) -> std::vec::Vec<(spinglass_order::Life, spinglass_order::Signature,)> { it.grants }
use spinglass_order::entry::Warrant as _;
use spinglass_order::message::Claim as _;
use spinglass_order::message::Grant as _;
fn i940(_: spinglass_order::message::Vote) {}
fn i940_all(it: &spinglass_order::message::Vote) { match *it { spinglass_order::message::Vote { epoch: _, view: _, claimer: _, intent: _ } => () } }
fn i940_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Vote>() }
fn i940f_epoch(it: spinglass_order::message::Vote) -> spinglass_order::Epoch { it.epoch }
fn i940f_view(it: spinglass_order::message::Vote) -> u64 { it.view }
fn i940f_claimer(it: spinglass_order::message::Vote) -> spinglass_order::Life { it.claimer }
fn i940f_intent(it: spinglass_order::message::Vote) -> spinglass_order::message::Intent { it.intent }
fn i941(_: spinglass_order::message::VoteRequest) {}
fn i941_all(it: &spinglass_order::message::VoteRequest) { match *it { spinglass_order::message::VoteRequest { epoch: _, view: _, last: _, intent: _ } => () } }
fn i941_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::VoteRequest>() }
fn i941f_epoch(it: spinglass_order::message::VoteRequest) -> spinglass_order::Epoch { it.epoch }
fn i941f_view(it: spinglass_order::message::VoteRequest) -> u64 { it.view }
fn i941f_last(it: spinglass_order::message::VoteRequest) -> spinglass_order::Reach { it.last }
fn i941f_intent(it: spinglass_order::message::VoteRequest) -> spinglass_order::message::Intent { it.intent }
const _: () = { let _ = spinglass_cli::exit_with_usage; };
fn i949_join<It: spinglass_cli::member::adapter::Client>(a0: &mut It, a1: usize, a2: &[core::net::SocketAddr]) -> impl core::future::Future<Output = anyhow::Result<It::Publisher>> { <It as spinglass_cli::member::adapter::Client>::join(a0, a1, a2) }
fn i949_hear<It: spinglass_cli::member::adapter::Client>(a0: &mut It, a1: impl core::ops::FnMut(&[u8])) -> impl core::future::Future<Output = anyhow::Result<()>> { <It as spinglass_cli::member::adapter::Client>::hear(a0, a1) }
use spinglass_cli::member::adapter::Client as _;
async fn i950(a0: impl spinglass_cli::member::adapter::Client, a1: usize, a2: core::net::SocketAddr, a3: &mut spinglass_cli::member::Orders) -> anyhow::Result<()> { spinglass_cli::member::adapter::serve(a0, a1, a2, a3).await }
fn i964_sender(a0: &spinglass_cli::member::payload::Header) -> usize { <spinglass_cli::member::payload::Header>::sender(a0) }
fn i966(a0: usize) -> u64 { spinglass_cli::member::payload::first_number(a0) }
async fn i980(a0: impl core::future::Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> { spinglass_cli::member::report_failure(a0).await }
fn i981(a0: &spinglass_cli::member::protocol::Report) -> anyhow::Result<()> { spinglass_cli::member::send_report(a0) }
fn i985_by_group(a0: core::net::SocketAddr) -> spinglass_cli::network::Spread { <spinglass_cli::network::Spread>::by_group(a0) }
async fn i999_launch_with(a0: &spinglass_cli::processes::Launcher, a1: &[std::ffi::OsString], a2: usize, a3: usize, a4: &spinglass_cli::member::protocol::Setup) -> anyhow::Result<spinglass_cli::processes::Processes> { <spinglass_cli::processes::Processes>::launch_with(a0, a1, a2, a3, a4).await }
const _: () = { let _ = <spinglass_cli::processes::Processes>::progress_with_times; };
async fn i999_begin_step_confirmed(a0: &mut spinglass_cli::processes::Processes, a1: core::time::Duration, a2: &[usize]) -> anyhow::Result<spinglass_cli::member::protocol::Step> { <spinglass_cli::processes::Processes>::begin_step_confirmed(a0, a1, a2).await }
async fn i999_await_senders(a0: &mut spinglass_cli::processes::Processes, a1: usize, a2: core::time::Duration) -> anyhow::Result<std::vec::Vec<(spinglass_cli::member::load::Published, f64,)>> { <spinglass_cli::processes::Processes>::await_senders(a0, a1, a2).await }
fn i1023(_: spinglass_agent::Agent) {}
fn i1023_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_agent::Agent>() }
fn i1023_new(a0: std::sync::Weak<spinglass::Node>) -> spinglass_agent::Agent { <spinglass_agent::Agent>::new(a0) }
fn i1023_with_store(a0: spinglass_agent::Agent, a1: impl core::convert::Into<core::option::Option<spinglass::Store>>) -> spinglass_agent::Agent { <spinglass_agent::Agent>::with_store(a0, a1) }
fn i1023_with_registry(a0: spinglass_agent::Agent, a1: impl core::convert::Into<core::option::Option<spinglass_agent::services::Registry>>) -> spinglass_agent::Agent { <spinglass_agent::Agent>::with_registry(a0, a1) }
fn i1023_with_broker(a0: spinglass_agent::Agent, a1: impl core::convert::Into<core::option::Option<spinglass_agent::broker::Broker>>) -> spinglass_agent::Agent { <spinglass_agent::Agent>::with_broker(a0, a1) }
fn i1023_broker(a0: &spinglass_agent::Agent) -> core::option::Option<&spinglass_agent::broker::Broker> { <spinglass_agent::Agent>::broker(a0) }
fn i1023_with_history(a0: spinglass_agent::Agent, a1: spinglass_doors::recorder::Recorder) -> spinglass_agent::Agent { <spinglass_agent::Agent>::with_history(a0, a1) }
fn i1023_node(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::sync::Arc<spinglass::Node>> { <spinglass_agent::Agent>::node(a0) }
fn i1023_store(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<&spinglass::Store> { <spinglass_agent::Agent>::store(a0) }
fn i1023_history(a0: &spinglass_agent::Agent) -> &spinglass_doors::recorder::Recorder { <spinglass_agent::Agent>::history(a0) }
async fn i1023_record_history(a0: spinglass_agent::Agent) { <spinglass_agent::Agent>::record_history(a0).await }
fn i1023_with_attribute_observer(a0: spinglass_agent::Agent, a1: std::sync::Arc<(dyn core::ops::Fn(&str) + core::marker::Send + core::marker::Sync)>) -> spinglass_agent::Agent { <spinglass_agent::Agent>::with_attribute_observer(a0, a1) }
async fn i1023_set_attributes(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: std::vec::Vec<(&str, spinglass_summary::Value,)>) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::set_attributes(a0, a1, a2).await }
async fn i1023_put_object(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: bytes::Bytes) -> spinglass_agent::Result<spinglass_core::object::ObjectName> { <spinglass_agent::Agent>::put_object(a0, a1, a2, a3).await }
async fn i1023_set_fact(a0: &spinglass_agent::Agent, a1: &str, a2: spinglass_summary::Value) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::set_fact(a0, a1, a2).await }
fn i1023_bans(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::bans::BanInfo>> { <spinglass_agent::Agent>::bans(a0) }
fn i1023_guard_counters(a0: &spinglass_agent::Agent) -> core::option::Option<spinglass_agent::bans::GuardCounters> { <spinglass_agent::Agent>::guard_counters(a0) }
fn i1023_attach_guard(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller) -> spinglass_agent::Result<spinglass_agent::bans::GuardHandle> { <spinglass_agent::Agent>::attach_guard(a0, a1) }
async fn i1023_put_item(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str, a4: spinglass_core::Draft, a5: core::time::Duration) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::put_item(a0, a1, a2, a3, a4, a5).await }
async fn i1023_delete_item(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str) -> spinglass_agent::Result<bool> { <spinglass_agent::Agent>::delete_item(a0, a1, a2, a3).await }
async fn i1023_query_items(a0: &spinglass_agent::Agent, a1: &str, a2: core::option::Option<&str>, a3: core::time::Duration) -> spinglass_agent::Result<spinglass_agent::items::Listing> { <spinglass_agent::Agent>::query_items(a0, a1, a2, a3).await }
async fn i1023_watch_items(a0: &spinglass_agent::Agent, a1: &str, a2: core::option::Option<&str>) -> spinglass_agent::Result<spinglass_agent::items::ItemFeed> { <spinglass_agent::Agent>::watch_items(a0, a1, a2).await }
fn i1023_item_stats(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<spinglass::items::ItemStats> { <spinglass_agent::Agent>::item_stats(a0) }
async fn i1023_get_key(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<core::option::Option<spinglass::Entry>> { <spinglass_agent::Agent>::get_key(a0, a1).await }
async fn i1023_snapshot(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<spinglass::Snapshot> { <spinglass_agent::Agent>::snapshot(a0, a1).await }
fn i1023_store_exists(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<bool> { <spinglass_agent::Agent>::store_exists(a0) }
async fn i1023_change_keys(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: std::vec::Vec<spinglass::KeyChange>) -> spinglass_agent::Result<spinglass::Position> { <spinglass_agent::Agent>::change_keys(a0, a1, a2).await }
async fn i1023_delete_key(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<spinglass::Position>) -> spinglass_agent::Result<spinglass::Position> { <spinglass_agent::Agent>::delete_key(a0, a1, a2, a3).await }
async fn i1023_delete_prefix(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str) -> spinglass_agent::Result<usize> { <spinglass_agent::Agent>::delete_prefix(a0, a1, a2).await }
async fn i1023_locks(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::LockInfo>> { <spinglass_agent::Agent>::locks(a0).await }
async fn i1023_lock(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: bool, a4: core::option::Option<&str>, a5: core::option::Option<core::time::Duration>) -> spinglass_agent::Result<spinglass::Locked> { <spinglass_agent::Agent>::lock(a0, a1, a2, a3, a4, a5).await }
async fn i1023_unlock(a0: &spinglass_agent::Agent, a1: spinglass::Guard, a2: bool) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::unlock(a0, a1, a2).await }
async fn i1023_dismiss_store_alarms(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::dismiss_store_alarms(a0, a1).await }
async fn i1023_recover_store(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::recover_store(a0, a1).await }
async fn i1023_machines(a0: &spinglass_agent::Agent, a1: core::option::Option<core::time::Duration>) -> spinglass_agent::Result<(std::vec::Vec<spinglass_agent::machines::Machine>, bool,)> { <spinglass_agent::Agent>::machines(a0, a1).await }
fn i1023_ordered_groups(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::ordered::GroupInfo>> { <spinglass_agent::Agent>::ordered_groups(a0) }
async fn i1023_publish_ordered(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: bytes::Bytes) -> spinglass_agent::Result<spinglass::Position> { <spinglass_agent::Agent>::publish_ordered(a0, a1, a2, a3).await }
async fn i1023_read_ordered(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<std::sync::Arc<spinglass::Ordered>> { <spinglass_agent::Agent>::read_ordered(a0, a1).await }
async fn i1023_join_ordered(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str) -> spinglass_agent::Result<std::sync::Arc<spinglass::Ordered>> { <spinglass_agent::Agent>::join_ordered(a0, a1, a2).await }
async fn i1023_request(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: spinglass_core::Draft, a4: core::time::Duration, a5: bool) -> spinglass_agent::Result<spinglass::rpc::Reply> { <spinglass_agent::Agent>::request(a0, a1, a2, a3, a4, a5).await }
async fn i1023_request_all(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: spinglass_core::Draft, a4: core::time::Duration) -> spinglass_agent::Result<spinglass::rpc::Replies> { <spinglass_agent::Agent>::request_all(a0, a1, a2, a3, a4).await }
async fn i1023_serve(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<&str>, a4: usize) -> spinglass_agent::Result<spinglass::rpc::Worker> { <spinglass_agent::Agent>::serve(a0, a1, a2, a3, a4).await }
fn i1023_rpc_stats(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<spinglass::rpc::RpcStats> { <spinglass_agent::Agent>::rpc_stats(a0) }
async fn i1023_services(a0: &spinglass_agent::Agent, a1: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::services::ServiceInfo>> { <spinglass_agent::Agent>::services(a0, a1).await }
async fn i1023_instances(a0: &spinglass_agent::Agent, a1: &str, a2: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::services::InstanceInfo>> { <spinglass_agent::Agent>::instances(a0, a1, a2).await }
fn i1023_local_services(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::services::LocalServiceInfo>> { <spinglass_agent::Agent>::local_services(a0) }
async fn i1023_add_service(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: spinglass_doors::services::Declaration) -> spinglass_agent::Result<spinglass_agent::services::LocalServiceInfo> { <spinglass_agent::Agent>::add_service(a0, a1, a2, a3).await }
async fn i1023_remove_service(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<u16>) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::remove_service(a0, a1, a2, a3).await }
async fn i1023_drain_service(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<u16>, a4: bool) -> spinglass_agent::Result<core::time::Duration> { <spinglass_agent::Agent>::drain_service(a0, a1, a2, a3, a4).await }
async fn i1023_report_health(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<u16>, a4: spinglass::Health, a5: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::report_health(a0, a1, a2, a3, a4, a5).await }
async fn i1023_route(a0: &spinglass_agent::Agent, a1: &str, a2: &str) -> spinglass_agent::Result<spinglass::Route> { <spinglass_agent::Agent>::route(a0, a1, a2).await }
async fn i1023_partitions(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<spinglass_agent::services::AssignmentInfo> { <spinglass_agent::Agent>::partitions(a0, a1).await }
async fn i1023_local_partitions(a0: &spinglass_agent::Agent, a1: &str, a2: core::option::Option<u16>) -> spinglass_agent::Result<usize> { <spinglass_agent::Agent>::local_partitions(a0, a1, a2).await }
async fn i1023_forget_server(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::forget_server(a0, a1, a2, a3).await }
async fn i1023_policies(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::services::PolicyInfo>> { <spinglass_agent::Agent>::policies(a0).await }
async fn i1023_policy_input(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<spinglass_doors::services::Question> { <spinglass_agent::Agent>::policy_input(a0, a1).await }
async fn i1023_try_weights(a0: &spinglass_agent::Agent, a1: &str, a2: &spinglass_doors::services::Weights) -> spinglass_agent::Result<spinglass_agent::services::Trial> { <spinglass_agent::Agent>::try_weights(a0, a1, a2).await }
async fn i1023_try_policy(a0: &spinglass_agent::Agent, a1: &str, a2: &str) -> spinglass_agent::Result<spinglass_agent::services::Trial> { <spinglass_agent::Agent>::try_policy(a0, a1, a2).await }
async fn i1023_install_policy(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str, a4: &str, a5: core::option::Option<core::time::Duration>) -> spinglass_agent::Result<spinglass_agent::services::Trial> { <spinglass_agent::Agent>::install_policy(a0, a1, a2, a3, a4, a5).await }
async fn i1023_remove_policy(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::remove_policy(a0, a1, a2).await }
fn i1023_alarms(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::AlarmInfo>> { <spinglass_agent::Agent>::alarms(a0) }
async fn i1023_members(a0: &spinglass_agent::Agent) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::MemberInfo>> { <spinglass_agent::Agent>::members(a0).await }
async fn i1023_topics(a0: &spinglass_agent::Agent, a1: bool) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::TopicInfo>> { <spinglass_agent::Agent>::topics(a0, a1).await }
async fn i1023_zones(a0: &spinglass_agent::Agent, a1: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::ZoneInfo>> { <spinglass_agent::Agent>::zones(a0, a1).await }
async fn i1023_query_hosts(a0: &spinglass_agent::Agent, a1: &str, a2: &str, a3: core::time::Duration) -> spinglass_agent::Result<spinglass_agent::types::HostsInfo> { <spinglass_agent::Agent>::query_hosts(a0, a1, a2, a3).await }
async fn i1023_summaries(a0: &spinglass_agent::Agent, a1: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::SummaryInfo>> { <spinglass_agent::Agent>::summaries(a0, a1).await }
async fn i1023_explain_summary(a0: &spinglass_agent::Agent, a1: &str, a2: &str) -> spinglass_agent::Result<spinglass_doors::told::Explained> { <spinglass_agent::Agent>::explain_summary(a0, a1, a2).await }
async fn i1023_install_summary(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str, a4: spinglass_core::table::NewFunction<'_>) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::install_summary(a0, a1, a2, a3, a4).await }
async fn i1023_remove_summary(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::remove_summary(a0, a1, a2, a3).await }
fn i1023_publisher(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str) -> spinglass_agent::Result<spinglass_agent::topics::Publisher> { <spinglass_agent::Agent>::publisher(a0, a1, a2) }
fn i1023_check_publish(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::check_publish(a0, a1) }
fn i1023_subscribe(a0: &spinglass_agent::Agent, a1: &str, a2: spinglass::Wanted) -> spinglass_agent::Result<spinglass_agent::topics::Subscriber> { <spinglass_agent::Agent>::subscribe(a0, a1, a2) }
fn i1023_check_subscribe(a0: &spinglass_agent::Agent, a1: &str) -> spinglass_agent::Result<()> { <spinglass_agent::Agent>::check_subscribe(a0, a1) }
fn i1024(_: spinglass_agent::Caller) {}
fn i1024_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::Caller>() }
fn i1024_client(a0: impl core::convert::Into<std::string::String>, a1: bool) -> spinglass_agent::Caller { <spinglass_agent::Caller>::client(a0, a1) }
fn i1024_owner() -> spinglass_agent::Caller { <spinglass_agent::Caller>::owner() }
fn i1024_has(a0: &spinglass_agent::Caller, a1: spinglass_agent::Permission) -> bool { <spinglass_agent::Caller>::has(a0, a1) }
fn i1024_authorize(a0: &spinglass_agent::Caller, a1: spinglass_agent::Permission) -> spinglass_agent::Result<()> { <spinglass_agent::Caller>::authorize(a0, a1) }
fn i1025(_: spinglass_agent::Error) {}
fn i1025_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::Closed> + core::convert::From<spinglass::OrderedError> + core::convert::From<spinglass::PartitionError> + core::convert::From<spinglass::PublishError> + core::convert::From<spinglass::ServiceError> + core::convert::From<spinglass::StoreError> + core::convert::From<spinglass::TableError> + core::convert::From<spinglass::items::ItemError> + core::convert::From<spinglass::rpc::RpcError> + core::convert::From<spinglass_core::PatternError> + core::convert::From<spinglass_core::table::PathError> + core::convert::From<spinglass_doors::services::NotKept> + core::convert::From<spinglass_doors::told::NotOne> + core::convert::From<spinglass_doors::told::Refused> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::Error>() }
fn i1025_new(a0: spinglass_agent::ErrorKind, a1: impl core::convert::Into<std::string::String>) -> spinglass_agent::Error { <spinglass_agent::Error>::new(a0, a1) }
fn i1025_invalid(a0: impl core::convert::Into<std::string::String>) -> spinglass_agent::Error { <spinglass_agent::Error>::invalid(a0) }
fn i1025_kind(a0: &spinglass_agent::Error) -> spinglass_agent::ErrorKind { <spinglass_agent::Error>::kind(a0) }
fn i1026(_: spinglass_agent::ErrorKind) {}
fn i1026_all(it: &spinglass_agent::ErrorKind) { match *it { spinglass_agent::ErrorKind::Invalid => (), spinglass_agent::ErrorKind::TooLarge => (), spinglass_agent::ErrorKind::Denied => (), spinglass_agent::ErrorKind::NotFound => (), spinglass_agent::ErrorKind::Conflict => (), spinglass_agent::ErrorKind::Exhausted => (), spinglass_agent::ErrorKind::Unsupported => (), spinglass_agent::ErrorKind::Unavailable => (), spinglass_agent::ErrorKind::Timeout => (), spinglass_agent::ErrorKind::UnknownOutcome => (), spinglass_agent::ErrorKind::Closed => (), spinglass_agent::ErrorKind::NoResponders => (), spinglass_agent::ErrorKind::NoReply => (), spinglass_agent::ErrorKind::Busy => (), spinglass_agent::ErrorKind::WorkerFailed => (), spinglass_agent::ErrorKind::WorkerLost => (), _ => () } }
fn i1026_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::ErrorKind>() }
fn i1026v_Invalid(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Invalid) }
fn i1026v_TooLarge(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::TooLarge) }
fn i1026v_Denied(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Denied) }
fn i1026v_NotFound(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::NotFound) }
fn i1026v_Conflict(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Conflict) }
fn i1026v_Exhausted(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Exhausted) }
fn i1026v_Unsupported(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Unsupported) }
fn i1026v_Unavailable(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Unavailable) }
fn i1026v_Timeout(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Timeout) }
fn i1026v_UnknownOutcome(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::UnknownOutcome) }
fn i1026v_Closed(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Closed) }
fn i1026v_NoResponders(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::NoResponders) }
fn i1026v_NoReply(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::NoReply) }
fn i1026v_Busy(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::Busy) }
fn i1026v_WorkerFailed(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::WorkerFailed) }
fn i1026v_WorkerLost(it: &spinglass_agent::ErrorKind) -> bool { matches!(it, spinglass_agent::ErrorKind::WorkerLost) }
fn i1027(_: spinglass_agent::Permission) {}
fn i1027_all(it: &spinglass_agent::Permission) { match *it { spinglass_agent::Permission::Read => (), spinglass_agent::Permission::Write => (), spinglass_agent::Permission::Admin => (), _ => () } }
fn i1027_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::Permission>() }
fn i1027v_Read(it: &spinglass_agent::Permission) -> bool { matches!(it, spinglass_agent::Permission::Read) }
fn i1027v_Write(it: &spinglass_agent::Permission) -> bool { matches!(it, spinglass_agent::Permission::Write) }
fn i1027v_Admin(it: &spinglass_agent::Permission) -> bool { matches!(it, spinglass_agent::Permission::Admin) }
use spinglass_agent::Result as _;
fn i1029(a0: &std::path::Path, a1: &[u8], a2: u32) -> std::io::Result<()> { spinglass_agent::atomic_file::replace(a0, a1, a2) }
const _: usize = spinglass_agent::bans::BANS_MAX;
fn i1031(_: spinglass_agent::bans::BanInfo) {}
fn i1031_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::bans::BanInfo>() }
fn i1031f_rule(it: spinglass_agent::bans::BanInfo) -> std::string::String { it.rule }
fn i1031f_address(it: spinglass_agent::bans::BanInfo) -> std::string::String { it.address }
fn i1031f_until(it: spinglass_agent::bans::BanInfo) -> f64 { it.until }
fn i1031f_failures(it: spinglass_agent::bans::BanInfo) -> u32 { it.failures }
fn i1031f_machines(it: spinglass_agent::bans::BanInfo) -> u32 { it.machines }
fn i1031f_enforced(it: spinglass_agent::bans::BanInfo) -> bool { it.enforced }
fn i1031f_manual(it: spinglass_agent::bans::BanInfo) -> bool { it.manual }
fn i1032(_: spinglass_agent::bans::GuardCounters) {}
fn i1032_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::bans::GuardCounters>() }
fn i1032f_lines(it: spinglass_agent::bans::GuardCounters) -> u64 { it.lines }
fn i1032f_failures(it: spinglass_agent::bans::GuardCounters) -> u64 { it.failures }
fn i1032f_bans(it: spinglass_agent::bans::GuardCounters) -> u64 { it.bans }
fn i1032f_dropped(it: spinglass_agent::bans::GuardCounters) -> u64 { it.dropped }
fn i1032f_firewall_errors(it: spinglass_agent::bans::GuardCounters) -> u64 { it.firewall_errors }
fn i1033(_: spinglass_agent::bans::GuardHandle) {}
fn i1033_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::bans::GuardHandle>() }
fn i1033_set_ban(a0: &spinglass_agent::bans::GuardHandle, a1: spinglass_agent::bans::BanInfo) { <spinglass_agent::bans::GuardHandle>::set_ban(a0, a1) }
fn i1033_remove_ban(a0: &spinglass_agent::bans::GuardHandle, a1: std::string::String, a2: std::string::String) { <spinglass_agent::bans::GuardHandle>::remove_ban(a0, a1, a2) }
fn i1033_set_counters(a0: &spinglass_agent::bans::GuardHandle, a1: spinglass_agent::bans::GuardCounters) { <spinglass_agent::bans::GuardHandle>::set_counters(a0, a1) }
fn i1034(_: spinglass_agent::broker::Broker) {}
fn i1034_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Broker>() }
async fn i1034_start(a0: &spinglass::Node, a1: core::option::Option<std::path::PathBuf>) -> spinglass_agent::Result<spinglass_agent::broker::Broker> { <spinglass_agent::broker::Broker>::start(a0, a1).await }
async fn i1034_ready(a0: &spinglass_agent::broker::Broker) { <spinglass_agent::broker::Broker>::ready(a0).await }
fn i1034_is_ready(a0: &spinglass_agent::broker::Broker) -> bool { <spinglass_agent::broker::Broker>::is_ready(a0) }
fn i1034_has_stalled(a0: &spinglass_agent::broker::Broker) -> bool { <spinglass_agent::broker::Broker>::has_stalled(a0) }
async fn i1034_stop(a0: &spinglass_agent::broker::Broker) { <spinglass_agent::broker::Broker>::stop(a0).await }
fn i1034_connect(a0: &spinglass_agent::broker::Broker, a1: spinglass_agent::broker::Connect) -> core::result::Result<spinglass_agent::broker::Client, spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Broker>::connect(a0, a1) }
fn i1034_count_refusal(a0: &spinglass_agent::broker::Broker) { <spinglass_agent::broker::Broker>::count_refusal(a0) }
fn i1034_stats(a0: &spinglass_agent::broker::Broker) -> spinglass_agent::broker::BrokerStats { <spinglass_agent::broker::Broker>::stats(a0) }
fn i1034_clients(a0: &spinglass_agent::broker::Broker) -> std::vec::Vec<spinglass_agent::broker::ClientInfo> { <spinglass_agent::broker::Broker>::clients(a0) }
fn i1035(_: spinglass_agent::broker::BrokerStats) {}
fn i1035_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::broker::BrokerStats>() }
fn i1035f_agents(it: spinglass_agent::broker::BrokerStats) -> u64 { it.agents }
fn i1035f_clients(it: spinglass_agent::broker::BrokerStats) -> u64 { it.clients }
fn i1035f_sessions(it: spinglass_agent::broker::BrokerStats) -> u64 { it.sessions }
fn i1035f_subscriptions(it: spinglass_agent::broker::BrokerStats) -> u64 { it.subscriptions }
fn i1035f_queued_bytes(it: spinglass_agent::broker::BrokerStats) -> u64 { it.queued_bytes }
fn i1035f_retained(it: spinglass_agent::broker::BrokerStats) -> u64 { it.retained }
fn i1035f_retained_bytes(it: spinglass_agent::broker::BrokerStats) -> u64 { it.retained_bytes }
fn i1035f_connections(it: spinglass_agent::broker::BrokerStats) -> u64 { it.connections }
fn i1035f_received(it: spinglass_agent::broker::BrokerStats) -> u64 { it.received }
fn i1035f_sent(it: spinglass_agent::broker::BrokerStats) -> u64 { it.sent }
fn i1035f_dropped(it: spinglass_agent::broker::BrokerStats) -> u64 { it.dropped }
fn i1035f_gaps(it: spinglass_agent::broker::BrokerStats) -> u64 { it.gaps }
fn i1035f_wills(it: spinglass_agent::broker::BrokerStats) -> u64 { it.wills }
fn i1035f_refused(it: spinglass_agent::broker::BrokerStats) -> u64 { it.refused }
fn i1036(_: spinglass_agent::broker::Client) {}
fn i1036_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Client>() }
fn i1036_id(a0: &spinglass_agent::broker::Client) -> &str { <spinglass_agent::broker::Client>::id(a0) }
fn i1036_session_present(a0: &spinglass_agent::broker::Client) -> bool { <spinglass_agent::broker::Client>::session_present(a0) }
fn i1036_session_expiry(a0: &spinglass_agent::broker::Client) -> u32 { <spinglass_agent::broker::Client>::session_expiry(a0) }
fn i1036_publish(a0: &mut spinglass_agent::broker::Client, a1: spinglass_agent::broker::Message, a2: core::option::Option<u16>) -> core::result::Result<(), spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Client>::publish(a0, a1, a2) }
fn i1036_is_batch_full(a0: &spinglass_agent::broker::Client) -> bool { <spinglass_agent::broker::Client>::is_batch_full(a0) }
const _: () = { let _ = <spinglass_agent::broker::Client>::commit; };
fn i1036_release(a0: &mut spinglass_agent::broker::Client, a1: u16) -> bool { <spinglass_agent::broker::Client>::release(a0, a1) }
async fn i1036_subscribe(a0: &mut spinglass_agent::broker::Client, a1: &[(std::string::String, spinglass_agent::broker::SubscribeOptions,)]) -> std::vec::Vec<core::result::Result<u8, spinglass_agent::broker::Refusal>> { <spinglass_agent::broker::Client>::subscribe(a0, a1).await }
fn i1036_unsubscribe(a0: &mut spinglass_agent::broker::Client, a1: &str) -> bool { <spinglass_agent::broker::Client>::unsubscribe(a0, a1) }
fn i1036_acknowledge(a0: &mut spinglass_agent::broker::Client, a1: u16) { <spinglass_agent::broker::Client>::acknowledge(a0, a1) }
fn i1036_skip(a0: &mut spinglass_agent::broker::Client, a1: &spinglass_agent::broker::Delivery) { <spinglass_agent::broker::Client>::skip(a0, a1) }
fn i1036_poll_deliveries(a0: &mut spinglass_agent::broker::Client, a1: &core::task::Context<'_>, a2: &mut std::vec::Vec<spinglass_agent::broker::Delivery>) -> core::task::Poll<core::result::Result<(), spinglass_agent::broker::Refusal>> { <spinglass_agent::broker::Client>::poll_deliveries(a0, a1, a2) }
fn i1036_poll_ended(a0: &mut spinglass_agent::broker::Client, a1: &core::task::Context<'_>) -> core::task::Poll<spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Client>::poll_ended(a0, a1) }
fn i1036_discard_will(a0: &mut spinglass_agent::broker::Client) { <spinglass_agent::broker::Client>::discard_will(a0) }
fn i1036_set_session_expiry(a0: &mut spinglass_agent::broker::Client, a1: u32) { <spinglass_agent::broker::Client>::set_session_expiry(a0, a1) }
fn i1036_time_out(a0: spinglass_agent::broker::Client, a1: core::time::Duration) { <spinglass_agent::broker::Client>::time_out(a0, a1) }
fn i1037(_: spinglass_agent::broker::ClientInfo) {}
fn i1037_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::broker::ClientInfo>() }
fn i1037f_id(it: spinglass_agent::broker::ClientInfo) -> std::string::String { it.id }
fn i1037f_user(it: spinglass_agent::broker::ClientInfo) -> core::option::Option<std::string::String> { it.user }
fn i1037f_address(it: spinglass_agent::broker::ClientInfo) -> core::option::Option<std::string::String> { it.address }
fn i1037f_version(it: spinglass_agent::broker::ClientInfo) -> std::string::String { it.version }
fn i1037f_transport(it: spinglass_agent::broker::ClientInfo) -> std::string::String { it.transport }
fn i1037f_connected(it: spinglass_agent::broker::ClientInfo) -> bool { it.connected }
fn i1037f_since(it: spinglass_agent::broker::ClientInfo) -> f64 { it.since }
fn i1037f_subscriptions(it: spinglass_agent::broker::ClientInfo) -> u64 { it.subscriptions }
fn i1037f_queued(it: spinglass_agent::broker::ClientInfo) -> u64 { it.queued }
fn i1037f_dropped(it: spinglass_agent::broker::ClientInfo) -> u64 { it.dropped }
fn i1038(_: spinglass_agent::broker::Connect) {}
fn i1038_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Connect>() }
fn i1038f_id(it: spinglass_agent::broker::Connect) -> std::string::String { it.id }
fn i1038f_user(it: spinglass_agent::broker::Connect) -> core::option::Option<std::string::String> { it.user }
fn i1038f_rights(it: spinglass_agent::broker::Connect) -> spinglass_agent::broker::Rights { it.rights }
fn i1038f_clean_start(it: spinglass_agent::broker::Connect) -> bool { it.clean_start }
fn i1038f_session_expiry(it: spinglass_agent::broker::Connect) -> u32 { it.session_expiry }
fn i1038f_receive_maximum(it: spinglass_agent::broker::Connect) -> core::option::Option<u16> { it.receive_maximum }
fn i1038f_will(it: spinglass_agent::broker::Connect) -> core::option::Option<spinglass_agent::broker::Message> { it.will }
fn i1038f_will_delay(it: spinglass_agent::broker::Connect) -> u32 { it.will_delay }
fn i1038f_address(it: spinglass_agent::broker::Connect) -> core::option::Option<core::net::SocketAddr> { it.address }
fn i1038f_version(it: spinglass_agent::broker::Connect) -> &'static str { it.version }
fn i1038f_transport(it: spinglass_agent::broker::Connect) -> &'static str { it.transport }
fn i1039(_: spinglass_agent::broker::Delivery) {}
fn i1039_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Delivery>() }
fn i1039f_message(it: spinglass_agent::broker::Delivery) -> std::sync::Arc<spinglass_agent::broker::Message> { it.message }
fn i1039f_packet_id(it: spinglass_agent::broker::Delivery) -> core::option::Option<u16> { it.packet_id }
fn i1039f_is_duplicate(it: spinglass_agent::broker::Delivery) -> bool { it.is_duplicate }
fn i1039f_retain(it: spinglass_agent::broker::Delivery) -> bool { it.retain }
fn i1039f_expiry(it: spinglass_agent::broker::Delivery) -> core::option::Option<u32> { it.expiry }
fn i1039f_identifiers(it: spinglass_agent::broker::Delivery) -> std::vec::Vec<u32> { it.identifiers }
fn i1040(_: spinglass_agent::broker::Message) {}
fn i1040_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Message>() }
fn i1040f_topic(it: spinglass_agent::broker::Message) -> std::sync::Arc<str> { it.topic }
fn i1040f_payload(it: spinglass_agent::broker::Message) -> bytes::Bytes { it.payload }
fn i1040f_qos(it: spinglass_agent::broker::Message) -> u8 { it.qos }
fn i1040f_retain(it: spinglass_agent::broker::Message) -> bool { it.retain }
fn i1040f_expiry(it: spinglass_agent::broker::Message) -> core::option::Option<u32> { it.expiry }
fn i1040f_properties(it: spinglass_agent::broker::Message) -> core::option::Option<std::boxed::Box<spinglass_agent::broker::Properties>> { it.properties }
const _: usize = spinglass_agent::broker::PACKET_BYTES_MAX;
fn i1042(_: spinglass_agent::broker::Properties) {}
fn i1042_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Properties>() }
fn i1042f_is_utf8(it: spinglass_agent::broker::Properties) -> core::option::Option<bool> { it.is_utf8 }
fn i1042f_content_type(it: spinglass_agent::broker::Properties) -> core::option::Option<std::string::String> { it.content_type }
fn i1042f_response_topic(it: spinglass_agent::broker::Properties) -> core::option::Option<std::string::String> { it.response_topic }
fn i1042f_correlation_data(it: spinglass_agent::broker::Properties) -> core::option::Option<std::vec::Vec<u8>> { it.correlation_data }
fn i1042f_user(it: spinglass_agent::broker::Properties) -> std::vec::Vec<(std::string::String, std::string::String,)> { it.user }
const _: u16 = spinglass_agent::broker::RECEIVE_MAX;
fn i1044(_: spinglass_agent::broker::Refusal) {}
fn i1044_all(it: &spinglass_agent::broker::Refusal) { match *it { spinglass_agent::broker::Refusal::ClientId => (), spinglass_agent::broker::Refusal::TopicName => (), spinglass_agent::broker::Refusal::TopicFilter => (), spinglass_agent::broker::Refusal::NotAuthorized => (), spinglass_agent::broker::Refusal::Quota(_) => (), spinglass_agent::broker::Refusal::TakenOver => (), spinglass_agent::broker::Refusal::ShuttingDown => (), _ => () } }
fn i1044_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Refusal>() }
fn i1044v_ClientId(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::ClientId) }
fn i1044v_TopicName(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::TopicName) }
fn i1044v_TopicFilter(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::TopicFilter) }
fn i1044v_NotAuthorized(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::NotAuthorized) }
fn i1044v_Quota(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::Quota(_)) }
fn i1044v_TakenOver(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::TakenOver) }
fn i1044v_ShuttingDown(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::ShuttingDown) }
fn i1045(_: spinglass_agent::broker::RetainHandling) {}
fn i1045_all(it: &spinglass_agent::broker::RetainHandling) { match *it { spinglass_agent::broker::RetainHandling::Always => (), spinglass_agent::broker::RetainHandling::IfNew => (), spinglass_agent::broker::RetainHandling::Never => (), _ => () } }
fn i1045_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::RetainHandling>() }
fn i1045v_Always(it: &spinglass_agent::broker::RetainHandling) -> bool { matches!(it, spinglass_agent::broker::RetainHandling::Always) }
fn i1045v_IfNew(it: &spinglass_agent::broker::RetainHandling) -> bool { matches!(it, spinglass_agent::broker::RetainHandling::IfNew) }
fn i1045v_Never(it: &spinglass_agent::broker::RetainHandling) -> bool { matches!(it, spinglass_agent::broker::RetainHandling::Never) }
fn i1046(_: spinglass_agent::broker::Rights) {}
fn i1046_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Rights>() }
fn i1046_all() -> spinglass_agent::broker::Rights { <spinglass_agent::broker::Rights>::all() }
fn i1046_new(a0: std::vec::Vec<std::string::String>, a1: std::vec::Vec<std::string::String>) -> core::result::Result<spinglass_agent::broker::Rights, std::string::String> { <spinglass_agent::broker::Rights>::new(a0, a1) }
fn i1047(_: spinglass_agent::broker::SubscribeOptions) {}
fn i1047_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::SubscribeOptions>() }
fn i1047f_qos(it: spinglass_agent::broker::SubscribeOptions) -> u8 { it.qos }
fn i1047f_no_local(it: spinglass_agent::broker::SubscribeOptions) -> bool { it.no_local }
fn i1047f_retain_as_published(it: spinglass_agent::broker::SubscribeOptions) -> bool { it.retain_as_published }
fn i1047f_retain_handling(it: spinglass_agent::broker::SubscribeOptions) -> spinglass_agent::broker::RetainHandling { it.retain_handling }
fn i1047f_identifier(it: spinglass_agent::broker::SubscribeOptions) -> core::option::Option<u32> { it.identifier }
const _: usize = spinglass_agent::broker::USER_PROPERTIES_MAX;
fn i1049(a0: &[u8]) { spinglass_agent::broker::exercise(a0) }
fn i1050(a0: &str) -> bool { spinglass_agent::broker::is_topic_filter(a0) }
fn i1051(a0: &str) -> bool { spinglass_agent::broker::is_topic_name(a0) }
fn i1052(_: spinglass_agent::child::Child) {}
fn i1052_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_agent::child::Child>() }
fn i1052_spawn(a0: tokio::process::Command, a1: spinglass_agent::child::Cleanup) -> std::io::Result<spinglass_agent::child::Child> { <spinglass_agent::child::Child>::spawn(a0, a1) }
fn i1052_keep_stderr_end(a0: spinglass_agent::child::Child, a1: usize) -> spinglass_agent::child::Child { <spinglass_agent::child::Child>::keep_stderr_end(a0, a1) }
async fn i1052_read_byte(a0: &mut spinglass_agent::child::Child) -> core::option::Option<u8> { <spinglass_agent::child::Child>::read_byte(a0).await }
async fn i1052_finish(a0: spinglass_agent::child::Child, a1: &[u8], a2: core::time::Duration, a3: usize) -> std::io::Result<spinglass_agent::child::Output> { <spinglass_agent::child::Child>::finish(a0, a1, a2, a3).await }
fn i1053(_: spinglass_agent::child::Cleanup) {}
fn i1053_all(it: &spinglass_agent::child::Cleanup) { match *it { spinglass_agent::child::Cleanup::Always => (), spinglass_agent::child::Cleanup::OnFailure => (), spinglass_agent::child::Cleanup::Supervisor => (), _ => () } }
fn i1053_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::child::Cleanup>() }
fn i1053v_Always(it: &spinglass_agent::child::Cleanup) -> bool { matches!(it, spinglass_agent::child::Cleanup::Always) }
fn i1053v_OnFailure(it: &spinglass_agent::child::Cleanup) -> bool { matches!(it, spinglass_agent::child::Cleanup::OnFailure) }
fn i1053v_Supervisor(it: &spinglass_agent::child::Cleanup) -> bool { matches!(it, spinglass_agent::child::Cleanup::Supervisor) }
fn i1054(_: spinglass_agent::child::Output) {}
fn i1054_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::child::Output>() }
fn i1054f_status(it: spinglass_agent::child::Output) -> core::option::Option<std::process::ExitStatus> { it.status }
fn i1054f_stdout(it: spinglass_agent::child::Output) -> std::vec::Vec<u8> { it.stdout }
fn i1054f_is_truncated(it: spinglass_agent::child::Output) -> bool { it.is_truncated }
fn i1054f_stderr(it: spinglass_agent::child::Output) -> std::vec::Vec<u8> { it.stderr }
fn i1054_text(a0: &spinglass_agent::child::Output) -> std::string::String { <spinglass_agent::child::Output>::text(a0) }
fn i1055(_: spinglass_agent::child::ProcessGroup) {}
fn i1055_of(a0: &tokio::process::Child) -> spinglass_doors::services::ProcessGroup { <spinglass_doors::services::ProcessGroup>::of(a0) }
fn i1056(a0: &str) -> tokio::process::Command { spinglass_agent::child::shell(a0) }
fn i1057(a0: &str) -> core::option::Option<core::time::Duration> { spinglass_agent::duration::parse(a0) }
fn i1058(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_agent::escape::header(a0) }
fn i1059(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_agent::escape::plain(a0) }
fn i1060(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_agent::escape::plain_lines(a0) }
fn i1061(_: spinglass_agent::events::MemberEvent) {}
fn i1061_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::events::MemberEvent>() }
fn i1061f_at(it: spinglass_agent::events::MemberEvent) -> std::string::String { it.at }
fn i1061f_kind(it: spinglass_agent::events::MemberEvent) -> &'static str { it.kind }
fn i1061f_member(it: spinglass_agent::events::MemberEvent) -> std::string::String { it.member }
fn i1061f_detail(it: spinglass_agent::events::MemberEvent) -> std::string::String { it.detail }
fn i1061_of(a0: &spinglass::Event) -> core::option::Option<spinglass_agent::events::MemberEvent> { <spinglass_agent::events::MemberEvent>::of(a0) }
async fn i1062(a0: spinglass::Subscription) { spinglass_agent::events::keep_logging(a0).await }
async fn i1063(a0: spinglass::Subscription, a1: spinglass::Table) { spinglass_agent::events::keep_logging_with_names(a0, a1).await }
fn i1064(a0: &spinglass::Node) -> spinglass::Subscription { spinglass_agent::events::subscribe(a0) }
fn i1065(a0: &str) -> core::option::Option<std::vec::Vec<u8>> { spinglass_agent::hex::decode(a0) }
fn i1066(a0: &[u8]) -> std::string::String { spinglass_agent::hex::encode(a0) }
fn i1067(_: spinglass_agent::history::ChartsInfo) {}
fn i1067_all(it: &spinglass_agent::history::ChartsInfo) { match *it { spinglass_agent::history::ChartsInfo { every: _, ends: _, series: _ } => () } }
fn i1067_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::history::ChartsInfo>() }
fn i1067f_every(it: spinglass_agent::history::ChartsInfo) -> u64 { it.every }
fn i1067f_ends(it: spinglass_agent::history::ChartsInfo) -> std::string::String { it.ends }
fn i1067f_series(it: spinglass_agent::history::ChartsInfo) -> std::collections::BTreeMap<std::string::String, std::vec::Vec<core::option::Option<f64>>> { it.series }
fn i1068(_: spinglass_agent::history::EventInfo) {}
fn i1068_all(it: &spinglass_agent::history::EventInfo) { match *it { spinglass_agent::history::EventInfo { at: _, kind: _, zone: _, name: _, member: _, detail: _ } => () } }
fn i1068_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::history::EventInfo>() }
fn i1068f_at(it: spinglass_agent::history::EventInfo) -> std::string::String { it.at }
fn i1068f_kind(it: spinglass_agent::history::EventInfo) -> spinglass_doors::recorder::EventKind { it.kind }
fn i1068f_zone(it: spinglass_agent::history::EventInfo) -> std::string::String { it.zone }
fn i1068f_name(it: spinglass_agent::history::EventInfo) -> std::string::String { it.name }
fn i1068f_member(it: spinglass_agent::history::EventInfo) -> core::option::Option<std::string::String> { it.member }
fn i1068f_detail(it: spinglass_agent::history::EventInfo) -> std::string::String { it.detail }
fn i1069(_: spinglass_agent::history::EventKind) {}
fn i1069_all(it: &spinglass_agent::history::EventKind) { match *it { spinglass_agent::history::EventKind::Joined => (), spinglass_agent::history::EventKind::Left => (), spinglass_agent::history::EventKind::Failed => (), spinglass_agent::history::EventKind::Restarted => (), spinglass_agent::history::EventKind::Doubtful => (), spinglass_agent::history::EventKind::Equivocated => (), spinglass_agent::history::EventKind::FalseSummary => (), spinglass_agent::history::EventKind::Alarm => (), spinglass_agent::history::EventKind::AlarmOver => (), spinglass_agent::history::EventKind::Grew => (), spinglass_agent::history::EventKind::Shrank => () } }
fn i1069v_Joined(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Joined) }
fn i1069v_Left(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Left) }
fn i1069v_Failed(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Failed) }
fn i1069v_Restarted(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Restarted) }
fn i1069v_Doubtful(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Doubtful) }
fn i1069v_Equivocated(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Equivocated) }
fn i1069v_FalseSummary(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::FalseSummary) }
fn i1069v_Alarm(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Alarm) }
fn i1069v_AlarmOver(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::AlarmOver) }
fn i1069v_Grew(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Grew) }
fn i1069v_Shrank(it: &spinglass_agent::history::EventKind) -> bool { matches!(it, spinglass_agent::history::EventKind::Shrank) }
fn i1070(_: spinglass_agent::history::EventStream) {}
fn i1070_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::history::EventStream>() }
async fn i1070_next(a0: &mut spinglass_agent::history::EventStream) -> core::option::Option<spinglass_agent::history::EventInfo> { <spinglass_agent::history::EventStream>::next(a0).await }
fn i1071(_: spinglass_agent::history::FailedMachineInfo) {}
fn i1071_all(it: &spinglass_agent::history::FailedMachineInfo) { match *it { spinglass_agent::history::FailedMachineInfo { name: _, zone: _, member: _, since: _, reason: _, attributes: _ } => () } }
fn i1071_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::history::FailedMachineInfo>() }
fn i1071f_name(it: spinglass_agent::history::FailedMachineInfo) -> std::string::String { it.name }
fn i1071f_zone(it: spinglass_agent::history::FailedMachineInfo) -> std::string::String { it.zone }
fn i1071f_member(it: spinglass_agent::history::FailedMachineInfo) -> std::string::String { it.member }
fn i1071f_since(it: spinglass_agent::history::FailedMachineInfo) -> std::string::String { it.since }
fn i1071f_reason(it: spinglass_agent::history::FailedMachineInfo) -> spinglass_doors::recorder::EventKind { it.reason }
fn i1071f_attributes(it: spinglass_agent::history::FailedMachineInfo) -> serde_json::Map<std::string::String, serde_json::Value> { it.attributes }
fn i1072(_: spinglass_agent::history::HistoryInfo) {}
fn i1072_all(it: &spinglass_agent::history::HistoryInfo) { match *it { spinglass_agent::history::HistoryInfo { begins: _, events: _ } => () } }
fn i1072_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::history::HistoryInfo>() }
fn i1072f_begins(it: spinglass_agent::history::HistoryInfo) -> std::string::String { it.begins }
fn i1072f_events(it: spinglass_agent::history::HistoryInfo) -> std::vec::Vec<spinglass_agent::history::EventInfo> { it.events }
fn i1073(_: spinglass_agent::history::Recorder) {}
fn i1073_history(a0: &spinglass_doors::recorder::Recorder, a1: core::option::Option<std::time::SystemTime>) -> spinglass_agent::history::HistoryInfo { <spinglass_doors::recorder::Recorder>::history(a0, a1) }
fn i1073_charts(a0: &spinglass_doors::recorder::Recorder) -> spinglass_agent::history::ChartsInfo { <spinglass_doors::recorder::Recorder>::charts(a0) }
fn i1073_lost(a0: &spinglass_doors::recorder::Recorder) -> std::vec::Vec<spinglass_agent::history::FailedMachineInfo> { <spinglass_doors::recorder::Recorder>::lost(a0) }
fn i1073_follow(a0: &spinglass_doors::recorder::Recorder) -> spinglass_agent::history::EventStream { <spinglass_doors::recorder::Recorder>::follow(a0) }
const _: &str = spinglass_agent::items::INCOMPLETE;
fn i1075(_: spinglass_agent::items::ItemFeed) {}
fn i1075_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::items::ItemFeed>() }
async fn i1075_next(a0: &mut spinglass_agent::items::ItemFeed) -> spinglass_agent::Result<spinglass_agent::items::ItemUpdate> { <spinglass_agent::items::ItemFeed>::next(a0).await }
fn i1076(_: spinglass_agent::items::ItemInfo) {}
fn i1076_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::items::ItemInfo>() }
fn i1076f_topic(it: spinglass_agent::items::ItemInfo) -> std::string::String { it.topic }
fn i1076f_key(it: spinglass_agent::items::ItemInfo) -> std::string::String { it.key }
fn i1076f_publisher(it: spinglass_agent::items::ItemInfo) -> std::string::String { it.publisher }
fn i1076f_publisher_id(it: spinglass_agent::items::ItemInfo) -> std::string::String { it.publisher_id }
fn i1076f_certified(it: spinglass_agent::items::ItemInfo) -> core::option::Option<std::string::String> { it.certified }
fn i1076f_updated_ms(it: spinglass_agent::items::ItemInfo) -> u64 { it.updated_ms }
fn i1076f_expires_ms(it: spinglass_agent::items::ItemInfo) -> u64 { it.expires_ms }
fn i1076f_age(it: spinglass_agent::items::ItemInfo) -> f64 { it.age }
fn i1076f_expires_in(it: spinglass_agent::items::ItemInfo) -> f64 { it.expires_in }
fn i1076f_fields(it: spinglass_agent::items::ItemInfo) -> serde_json::Map<std::string::String, serde_json::Value> { it.fields }
fn i1076f_payload(it: spinglass_agent::items::ItemInfo) -> spinglass_doors::stored::ValueTold { it.payload }
fn i1076_new(a0: &spinglass::items::Item, a1: std::time::SystemTime) -> spinglass_agent::items::ItemInfo { <spinglass_agent::items::ItemInfo>::new(a0, a1) }
fn i1077(_: spinglass_agent::items::ItemUpdate) {}
fn i1077_all(it: &spinglass_agent::items::ItemUpdate) { match *it { spinglass_agent::items::ItemUpdate::Entered(_) => (), spinglass_agent::items::ItemUpdate::Changed(_) => (), spinglass_agent::items::ItemUpdate::Left(_) => (), spinglass_agent::items::ItemUpdate::Synced { complete: _ } => (), _ => () } }
fn i1077_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::items::ItemUpdate>() }
fn i1077v_Entered(it: &spinglass_agent::items::ItemUpdate) -> bool { matches!(it, spinglass_agent::items::ItemUpdate::Entered(_)) }
fn i1077v_Changed(it: &spinglass_agent::items::ItemUpdate) -> bool { matches!(it, spinglass_agent::items::ItemUpdate::Changed(_)) }
fn i1077v_Left(it: &spinglass_agent::items::ItemUpdate) -> bool { matches!(it, spinglass_agent::items::ItemUpdate::Left(_)) }
fn i1077v_Synced(it: &spinglass_agent::items::ItemUpdate) -> bool { matches!(it, spinglass_agent::items::ItemUpdate::Synced { complete: _, .. }) }
fn i1077_name(a0: &spinglass_agent::items::ItemUpdate) -> &'static str { <spinglass_agent::items::ItemUpdate>::name(a0) }
fn i1078(_: spinglass_agent::items::Listing) {}
fn i1078_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::items::Listing>() }
fn i1078f_items(it: spinglass_agent::items::Listing) -> std::vec::Vec<spinglass::items::Item> { it.items }
fn i1078f_complete(it: spinglass_agent::items::Listing) -> bool { it.complete }
fn i1078f_now(it: spinglass_agent::items::Listing) -> std::time::SystemTime { it.now }
const _: core::time::Duration = spinglass_agent::items::QUERY_TIMEOUT;
const _: core::time::Duration = spinglass_agent::items::QUERY_TIMEOUT_MAX;
fn i1081(a0: &[u8]) -> spinglass_agent::Result<(spinglass_core::Draft, serde_json::Map<std::string::String, serde_json::Value>,)> { spinglass_agent::items::parse_object(a0) }
fn i1082(a0: &[u8]) -> &[u8] { spinglass_agent::items::trim(a0) }
fn i1083(_: spinglass_agent::json::InvalidValue) {}
fn i1083_all(it: &spinglass_agent::json::InvalidValue) { match *it { spinglass_agent::json::InvalidValue => () } }
fn i1084(a0: &serde_json::Value) -> core::result::Result<spinglass_summary::Value, spinglass_doors::json::NoValue> { spinglass_agent::json::of_json(a0) }
fn i1085(a0: &spinglass_summary::Row) -> serde_json::Map<std::string::String, serde_json::Value> { spinglass_agent::json::row_to_json(a0) }
fn i1086(a0: &spinglass_summary::Value) -> serde_json::Value { spinglass_agent::json::to_json(a0) }
fn i1087(_: spinglass_agent::kv::Feed) {}
fn i1087_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_agent::kv::Feed>() }
fn i1087_new(a0: &spinglass::Store, a1: &str, a2: spinglass_agent::kv::Start) -> spinglass_agent::kv::Feed { <spinglass_agent::kv::Feed>::new(a0, a1, a2) }
async fn i1087_next(a0: &mut spinglass_agent::kv::Feed) -> core::result::Result<spinglass_agent::kv::Update, spinglass::StoreError> { <spinglass_agent::kv::Feed>::next(a0).await }
const _: core::time::Duration = spinglass_agent::kv::SNAPSHOT_TIMEOUT;
fn i1089(_: spinglass_agent::kv::Start) {}
fn i1089_all(it: &spinglass_agent::kv::Start) { match *it { spinglass_agent::kv::Start::Current => (), spinglass_agent::kv::Start::After(_) => (), spinglass_agent::kv::Start::Reset => (), _ => () } }
fn i1089_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::kv::Start>() }
fn i1089v_Current(it: &spinglass_agent::kv::Start) -> bool { matches!(it, spinglass_agent::kv::Start::Current) }
fn i1089v_After(it: &spinglass_agent::kv::Start) -> bool { matches!(it, spinglass_agent::kv::Start::After(_)) }
fn i1089v_Reset(it: &spinglass_agent::kv::Start) -> bool { matches!(it, spinglass_agent::kv::Start::Reset) }
async fn i1089_in_store(a0: spinglass_agent::kv::Start, a1: &spinglass::Store, a2: core::option::Option<&str>) -> core::result::Result<(spinglass_agent::kv::Start, core::option::Option<std::string::String>,), spinglass::StoreError> { <spinglass_agent::kv::Start>::in_store(a0, a1, a2).await }
const _: core::time::Duration = spinglass_agent::kv::TIMEOUT;
const _: &str = spinglass_agent::kv::UNKNOWN_OUTCOME;
fn i1092(_: spinglass_agent::kv::Update) {}
fn i1092_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::kv::Update>() }
fn i1092f_kind(it: spinglass_agent::kv::Update) -> spinglass_agent::kv::UpdateKind { it.kind }
fn i1092f_resume(it: spinglass_agent::kv::Update) -> core::option::Option<u64> { it.resume }
fn i1093(_: spinglass_agent::kv::UpdateKind) {}
fn i1093_all(it: &spinglass_agent::kv::UpdateKind) { match *it { spinglass_agent::kv::UpdateKind::Reset => (), spinglass_agent::kv::UpdateKind::Set(_) => (), spinglass_agent::kv::UpdateKind::Deleted { key: _, revision: _ } => (), spinglass_agent::kv::UpdateKind::Progress => (), _ => () } }
fn i1093_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::kv::UpdateKind>() }
fn i1093v_Reset(it: &spinglass_agent::kv::UpdateKind) -> bool { matches!(it, spinglass_agent::kv::UpdateKind::Reset) }
fn i1093v_Set(it: &spinglass_agent::kv::UpdateKind) -> bool { matches!(it, spinglass_agent::kv::UpdateKind::Set(_)) }
fn i1093v_Deleted(it: &spinglass_agent::kv::UpdateKind) -> bool { matches!(it, spinglass_agent::kv::UpdateKind::Deleted { key: _, revision: _, .. }) }
fn i1093v_Progress(it: &spinglass_agent::kv::UpdateKind) -> bool { matches!(it, spinglass_agent::kv::UpdateKind::Progress) }
fn i1094(_: spinglass_agent::kv::Watch) {}
const _: () = { let _ = spinglass_agent::kv::batches; };
fn i1096(a0: &spinglass::Availability) -> bool { spinglass_agent::kv::is_usable(a0) }
fn i1097(a0: &spinglass::Store) -> core::option::Option<std::string::String> { spinglass_agent::kv::outage(a0) }
fn i1098(_: spinglass_agent::machines::Machine) {}
fn i1098_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<&'static spinglass_core::table::TableRow> + core::convert::From<spinglass_agent::history::FailedMachineInfo> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::machines::Machine>() }
fn i1098f_id(it: spinglass_agent::machines::Machine) -> std::string::String { it.id }
fn i1098f_address(it: spinglass_agent::machines::Machine) -> std::string::String { it.address }
fn i1098f_region(it: spinglass_agent::machines::Machine) -> std::string::String { it.region }
fn i1098f_name(it: spinglass_agent::machines::Machine) -> std::string::String { it.name }
fn i1098f_state(it: spinglass_agent::machines::Machine) -> std::string::String { it.state }
const _: core::time::Duration = spinglass_agent::machines::NAMES_TIMEOUT;
async fn i1100(a0: &spinglass::Node) -> std::collections::BTreeMap<std::string::String, std::string::String> { spinglass_agent::machines::names(a0).await }
fn i1101(_: spinglass_agent::ordered::GroupInfo) {}
fn i1101_all(it: &spinglass_agent::ordered::GroupInfo) { match *it { spinglass_agent::ordered::GroupInfo { topic: _, view: _, members: _, keepers: _, sequencer: _, position: _, lag: _, paused: _, part: _ } => () } }
fn i1101_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::ordered::GroupInfo>() }
fn i1101f_topic(it: spinglass_agent::ordered::GroupInfo) -> std::string::String { it.topic }
fn i1101f_view(it: spinglass_agent::ordered::GroupInfo) -> u64 { it.view }
fn i1101f_members(it: spinglass_agent::ordered::GroupInfo) -> std::vec::Vec<std::string::String> { it.members }
fn i1101f_keepers(it: spinglass_agent::ordered::GroupInfo) -> std::vec::Vec<std::string::String> { it.keepers }
fn i1101f_sequencer(it: spinglass_agent::ordered::GroupInfo) -> std::string::String { it.sequencer }
fn i1101f_position(it: spinglass_agent::ordered::GroupInfo) -> u64 { it.position }
fn i1101f_lag(it: spinglass_agent::ordered::GroupInfo) -> usize { it.lag }
fn i1101f_paused(it: spinglass_agent::ordered::GroupInfo) -> bool { it.paused }
fn i1101f_part(it: spinglass_agent::ordered::GroupInfo) -> spinglass_doors::ordered::PartTold { it.part }
fn i1102(_: spinglass_agent::ordered::GroupRole) {}
fn i1102_all(it: &spinglass_agent::ordered::GroupRole) { match *it { spinglass_agent::ordered::GroupRole::Member => (), spinglass_agent::ordered::GroupRole::Follower => (), spinglass_agent::ordered::GroupRole::Lent => () } }
fn i1102v_Member(it: &spinglass_agent::ordered::GroupRole) -> bool { matches!(it, spinglass_agent::ordered::GroupRole::Member) }
fn i1102v_Follower(it: &spinglass_agent::ordered::GroupRole) -> bool { matches!(it, spinglass_agent::ordered::GroupRole::Follower) }
fn i1102v_Lent(it: &spinglass_agent::ordered::GroupRole) -> bool { matches!(it, spinglass_agent::ordered::GroupRole::Lent) }
fn i1103(_: spinglass_agent::ordered::OrderedEventInfo) {}
fn i1103_all(it: &spinglass_agent::ordered::OrderedEventInfo) { match *it { spinglass_agent::ordered::OrderedEventInfo::Message { position: _, from: _, value: _ } => (), spinglass_agent::ordered::OrderedEventInfo::Members(_) => (), spinglass_agent::ordered::OrderedEventInfo::Paused => (), spinglass_agent::ordered::OrderedEventInfo::Resumed => (), spinglass_agent::ordered::OrderedEventInfo::Skipped(_) => (), spinglass_agent::ordered::OrderedEventInfo::Overrun => () } }
fn i1103v_Message(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Message { position: _, from: _, value: _, .. }) }
fn i1103v_Members(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Members(_)) }
fn i1103v_Paused(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Paused) }
fn i1103v_Resumed(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Resumed) }
fn i1103v_Skipped(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Skipped(_)) }
fn i1103v_Overrun(it: &spinglass_agent::ordered::OrderedEventInfo) -> bool { matches!(it, spinglass_agent::ordered::OrderedEventInfo::Overrun) }
fn i1104(a0: spinglass::OrderedEvent) -> core::option::Option<spinglass_doors::ordered::OrderedTold> { spinglass_agent::ordered::describe(a0) }
fn i1105(a0: &spinglass::Node) -> std::vec::Vec<spinglass_agent::ordered::GroupInfo> { spinglass_agent::ordered::groups(a0) }
fn i1106(_: spinglass_agent::requests::MissingInfo) {}
fn i1106_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::requests::MissingInfo>() }
fn i1106f_worker(it: spinglass_agent::requests::MissingInfo) -> std::string::String { it.worker }
fn i1106f_worker_id(it: spinglass_agent::requests::MissingInfo) -> std::string::String { it.worker_id }
fn i1106f_code(it: spinglass_agent::requests::MissingInfo) -> std::string::String { it.code }
fn i1106f_message(it: spinglass_agent::requests::MissingInfo) -> std::string::String { it.message }
fn i1107(_: spinglass_agent::requests::RepliesInfo) {}
fn i1107_traits() { fn is<T: core::clone::Clone + core::convert::From<spinglass::rpc::Replies> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::requests::RepliesInfo>() }
fn i1107f_complete(it: spinglass_agent::requests::RepliesInfo) -> bool { it.complete }
fn i1107f_replies(it: spinglass_agent::requests::RepliesInfo) -> std::vec::Vec<spinglass_agent::requests::ReplyInfo> { it.replies }
fn i1107f_missing(it: spinglass_agent::requests::RepliesInfo) -> std::vec::Vec<spinglass_agent::requests::MissingInfo> { it.missing }
fn i1108(_: spinglass_agent::requests::ReplyInfo) {}
fn i1108_traits() { fn is<T: core::clone::Clone + core::convert::From<spinglass::rpc::Reply> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::requests::ReplyInfo>() }
fn i1108f_worker(it: spinglass_agent::requests::ReplyInfo) -> std::string::String { it.worker }
fn i1108f_worker_id(it: spinglass_agent::requests::ReplyInfo) -> std::string::String { it.worker_id }
fn i1108f_headers(it: spinglass_agent::requests::ReplyInfo) -> serde_json::Map<std::string::String, serde_json::Value> { it.headers }
fn i1108f_payload(it: spinglass_agent::requests::ReplyInfo) -> spinglass_doors::stored::ValueTold { it.payload }
fn i1109(_: spinglass_agent::services::AssignmentInfo) {}
fn i1109_all(it: &spinglass_agent::services::AssignmentInfo) { match *it { spinglass_agent::services::AssignmentInfo { number: _, partitions: _ } => () } }
fn i1109_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::AssignmentInfo>() }
fn i1109f_number(it: spinglass_agent::services::AssignmentInfo) -> u64 { it.number }
fn i1109f_partitions(it: spinglass_agent::services::AssignmentInfo) -> std::vec::Vec<std::vec::Vec<spinglass_agent::services::PartitionInfo>> { it.partitions }
fn i1109_new(a0: &spinglass::Assignment) -> spinglass_agent::services::AssignmentInfo { <spinglass_agent::services::AssignmentInfo>::new(a0) }
fn i1110(_: spinglass_agent::services::Check) {}
fn i1110_all(it: &spinglass_agent::services::Check) { match *it { spinglass_agent::services::Check { kind: _, every: _, timeout: _, fall: _, rise: _ } => () } }
fn i1110f_kind(it: spinglass_agent::services::Check) -> spinglass_doors::services::Kind { it.kind }
fn i1110f_every(it: spinglass_agent::services::Check) -> core::option::Option<spinglass_doors::services::Span> { it.every }
fn i1110f_timeout(it: spinglass_agent::services::Check) -> core::option::Option<spinglass_doors::services::Span> { it.timeout }
fn i1110f_fall(it: spinglass_agent::services::Check) -> core::option::Option<u8> { it.fall }
fn i1110f_rise(it: spinglass_agent::services::Check) -> core::option::Option<u8> { it.rise }
fn i1110_with_http_options(a0: spinglass_doors::services::Check, a1: spinglass_agent::services::HttpOptions) -> core::result::Result<spinglass_doors::services::Check, std::string::String> { <spinglass_doors::services::Check>::with_http_options(a0, a1) }
fn i1111(_: spinglass_agent::services::Declaration) {}
fn i1111_all(it: &spinglass_agent::services::Declaration) { match *it { spinglass_agent::services::Declaration { port: _, address: _, tags: _, weight: _, load: _, pack: _, partitions: _, copies: _, spread: _, moves: _, check: _, drain: _ } => () } }
fn i1111f_port(it: spinglass_agent::services::Declaration) -> u16 { it.port }
fn i1111f_address(it: spinglass_agent::services::Declaration) -> core::option::Option<core::net::IpAddr> { it.address }
fn i1111f_tags(it: spinglass_agent::services::Declaration) -> std::vec::Vec<std::string::String> { it.tags }
fn i1111f_weight(it: spinglass_agent::services::Declaration) -> core::option::Option<u8> { it.weight }
fn i1111f_load(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Load> { it.load }
fn i1111f_pack(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Pack> { it.pack }
fn i1111f_partitions(it: spinglass_agent::services::Declaration) -> core::option::Option<u16> { it.partitions }
fn i1111f_copies(it: spinglass_agent::services::Declaration) -> core::option::Option<u8> { it.copies }
fn i1111f_spread(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Spread> { it.spread }
fn i1111f_moves(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Moves> { it.moves }
fn i1111f_check(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Check> { it.check }
fn i1111f_drain(it: spinglass_agent::services::Declaration) -> core::option::Option<spinglass_doors::services::Span> { it.drain }
fn i1112(_: spinglass_agent::services::HttpOptions) {}
fn i1112_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::HttpOptions>() }
fn i1112f_method(it: spinglass_agent::services::HttpOptions) -> core::option::Option<std::string::String> { it.method }
fn i1112f_headers(it: spinglass_agent::services::HttpOptions) -> std::collections::BTreeMap<std::string::String, std::string::String> { it.headers }
fn i1112f_ca(it: spinglass_agent::services::HttpOptions) -> core::option::Option<std::path::PathBuf> { it.ca }
fn i1112f_verify(it: spinglass_agent::services::HttpOptions) -> core::option::Option<bool> { it.verify }
fn i1113(_: spinglass_agent::services::InstanceInfo) {}
fn i1113_all(it: &spinglass_agent::services::InstanceInfo) { match *it { spinglass_agent::services::InstanceInfo { service: _, agent: _, zone: _, address: _, state: _, weight: _, tags: _, used: _, why: _ } => () } }
fn i1113_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::InstanceInfo>() }
fn i1113f_service(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.service }
fn i1113f_agent(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.agent }
fn i1113f_zone(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.zone }
fn i1113f_address(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.address }
fn i1113f_state(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.state }
fn i1113f_weight(it: spinglass_agent::services::InstanceInfo) -> u8 { it.weight }
fn i1113f_tags(it: spinglass_agent::services::InstanceInfo) -> std::vec::Vec<std::string::String> { it.tags }
fn i1113f_used(it: spinglass_agent::services::InstanceInfo) -> bool { it.used }
fn i1113f_why(it: spinglass_agent::services::InstanceInfo) -> std::string::String { it.why }
fn i1114(_: spinglass_agent::services::Kind) {}
fn i1114_all(it: &spinglass_agent::services::Kind) { match *it { spinglass_agent::services::Kind::Http(_) => (), spinglass_agent::services::Kind::Tcp => (), spinglass_agent::services::Kind::Run(_) => (), spinglass_agent::services::Kind::Ttl(_) => (), spinglass_agent::services::Kind::Systemd(_) => (), spinglass_agent::services::Kind::Docker(_) => (), spinglass_agent::services::Kind::None => () } }
fn i1114v_Http(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Http(_)) }
fn i1114v_Tcp(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Tcp) }
fn i1114v_Run(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Run(_)) }
fn i1114v_Ttl(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Ttl(_)) }
fn i1114v_Systemd(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Systemd(_)) }
fn i1114v_Docker(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::Docker(_)) }
fn i1114v_None(it: &spinglass_agent::services::Kind) -> bool { matches!(it, spinglass_agent::services::Kind::None) }
fn i1115(_: spinglass_agent::services::Load) {}
fn i1115_all(it: &spinglass_agent::services::Load) { match *it { spinglass_agent::services::Load::Cpu => (), spinglass_agent::services::Load::Http(_) => (), spinglass_agent::services::Load::Run(_) => () } }
fn i1115v_Cpu(it: &spinglass_agent::services::Load) -> bool { matches!(it, spinglass_agent::services::Load::Cpu) }
fn i1115v_Http(it: &spinglass_agent::services::Load) -> bool { matches!(it, spinglass_agent::services::Load::Http(_)) }
fn i1115v_Run(it: &spinglass_agent::services::Load) -> bool { matches!(it, spinglass_agent::services::Load::Run(_)) }
fn i1116(_: spinglass_agent::services::LocalServiceInfo) {}
fn i1116_all(it: &spinglass_agent::services::LocalServiceInfo) { match *it { spinglass_agent::services::LocalServiceInfo { name: _, port: _, state: _, reason: _, check: _, declared: _ } => () } }
fn i1116_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::LocalServiceInfo>() }
fn i1116f_name(it: spinglass_agent::services::LocalServiceInfo) -> std::string::String { it.name }
fn i1116f_port(it: spinglass_agent::services::LocalServiceInfo) -> u16 { it.port }
fn i1116f_state(it: spinglass_agent::services::LocalServiceInfo) -> std::string::String { it.state }
fn i1116f_reason(it: spinglass_agent::services::LocalServiceInfo) -> std::string::String { it.reason }
fn i1116f_check(it: spinglass_agent::services::LocalServiceInfo) -> std::string::String { it.check }
fn i1116f_declared(it: spinglass_agent::services::LocalServiceInfo) -> core::option::Option<std::string::String> { it.declared }
fn i1117(_: spinglass_agent::services::Moves) {}
fn i1117_all(it: &spinglass_agent::services::Moves) { match *it { spinglass_agent::services::Moves { copy: _, own: _, release: _, drop: _ } => () } }
fn i1117f_copy(it: spinglass_agent::services::Moves) -> core::option::Option<std::string::String> { it.copy }
fn i1117f_own(it: spinglass_agent::services::Moves) -> core::option::Option<std::string::String> { it.own }
fn i1117f_release(it: spinglass_agent::services::Moves) -> core::option::Option<std::string::String> { it.release }
fn i1117f_drop(it: spinglass_agent::services::Moves) -> core::option::Option<std::string::String> { it.drop }
fn i1118(_: spinglass_agent::services::Origin) {}
fn i1118_all(it: &spinglass_agent::services::Origin) { match *it { spinglass_agent::services::Origin::Command => (), spinglass_agent::services::Origin::File(_) => () } }
fn i1118v_Command(it: &spinglass_agent::services::Origin) -> bool { matches!(it, spinglass_agent::services::Origin::Command) }
fn i1118v_File(it: &spinglass_agent::services::Origin) -> bool { matches!(it, spinglass_agent::services::Origin::File(_)) }
fn i1119(_: spinglass_agent::services::Pack) {}
fn i1119_all(it: &spinglass_agent::services::Pack) { match *it { spinglass_agent::services::Pack { promote: _, demote: _, follow: _ } => () } }
fn i1119f_promote(it: spinglass_agent::services::Pack) -> std::string::String { it.promote }
fn i1119f_demote(it: spinglass_agent::services::Pack) -> std::string::String { it.demote }
fn i1119f_follow(it: spinglass_agent::services::Pack) -> core::option::Option<std::string::String> { it.follow }
fn i1120(_: spinglass_agent::services::PartitionInfo) {}
fn i1120_all(it: &spinglass_agent::services::PartitionInfo) { match *it { spinglass_agent::services::PartitionInfo { name: _, address: _, role: _ } => () } }
fn i1120_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::PartitionInfo>() }
fn i1120f_name(it: spinglass_agent::services::PartitionInfo) -> std::string::String { it.name }
fn i1120f_address(it: spinglass_agent::services::PartitionInfo) -> std::string::String { it.address }
fn i1120f_role(it: spinglass_agent::services::PartitionInfo) -> spinglass::Role { it.role }
fn i1121(_: spinglass_agent::services::PolicyInfo) {}
fn i1121_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::PolicyInfo>() }
fn i1121f_service(it: spinglass_agent::services::PolicyInfo) -> std::string::String { it.service }
fn i1121f_zone(it: spinglass_agent::services::PolicyInfo) -> core::option::Option<std::string::String> { it.zone }
fn i1121f_sql(it: spinglass_agent::services::PolicyInfo) -> core::option::Option<std::string::String> { it.sql }
fn i1121f_seconds_left(it: spinglass_agent::services::PolicyInfo) -> core::option::Option<u64> { it.seconds_left }
fn i1122(_: spinglass_agent::services::PolicyProgram) {}
fn i1122_all(it: &spinglass_agent::services::PolicyProgram) { match *it { spinglass_agent::services::PolicyProgram { service: _, command: _ } => () } }
fn i1122f_service(it: spinglass_agent::services::PolicyProgram) -> std::string::String { it.service }
fn i1122f_command(it: spinglass_agent::services::PolicyProgram) -> std::string::String { it.command }
fn i1123(_: spinglass_agent::services::Question) {}
use spinglass_agent::services::Read as _;
fn i1125(_: spinglass_agent::services::Registry) {}
fn i1125_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_agent::services::Registry>() }
fn i1125_new(a0: &std::sync::Arc<spinglass::Node>, a1: spinglass::Store, a2: core::option::Option<std::path::PathBuf>) -> spinglass_agent::services::Registry { <spinglass_agent::services::Registry>::new(a0, a1, a2) }
fn i1125_services(a0: &spinglass_agent::services::Registry) -> &spinglass::Services { <spinglass_agent::services::Registry>::services(a0) }
fn i1125_partitions(a0: &spinglass_agent::services::Registry) -> &spinglass::Partitions { <spinglass_agent::services::Registry>::partitions(a0) }
async fn i1125_restore(a0: &spinglass_agent::services::Registry) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::restore(a0).await }
async fn i1125_add(a0: &spinglass_agent::services::Registry, a1: &str, a2: spinglass_doors::services::Declaration, a3: spinglass_doors::services::Origin) -> core::result::Result<spinglass_agent::services::LocalServiceInfo, spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::add(a0, a1, a2, a3).await }
async fn i1125_remove(a0: &spinglass_agent::services::Registry, a1: &str, a2: core::option::Option<u16>) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::remove(a0, a1, a2).await }
async fn i1125_drain(a0: &spinglass_agent::services::Registry, a1: &str, a2: core::option::Option<u16>, a3: bool) -> core::result::Result<core::time::Duration, spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::drain(a0, a1, a2, a3).await }
async fn i1125_owned(a0: &spinglass_agent::services::Registry, a1: &str, a2: core::option::Option<u16>) -> core::result::Result<usize, spinglass::PartitionError> { <spinglass_agent::services::Registry>::owned(a0, a1, a2).await }
fn i1125_report(a0: &spinglass_agent::services::Registry, a1: &str, a2: core::option::Option<u16>, a3: spinglass::Health, a4: &str) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::report(a0, a1, a2, a3, a4) }
async fn i1125_report_and_wait(a0: &spinglass_agent::services::Registry, a1: &str, a2: core::option::Option<u16>, a3: spinglass::Health, a4: &str) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_agent::services::Registry>::report_and_wait(a0, a1, a2, a3, a4).await }
fn i1125_own(a0: &spinglass_agent::services::Registry) -> std::vec::Vec<spinglass_agent::services::LocalServiceInfo> { <spinglass_agent::services::Registry>::own(a0) }
async fn i1125_close(a0: &spinglass_agent::services::Registry) { <spinglass_agent::services::Registry>::close(a0).await }
fn i1126(_: spinglass_agent::services::RegistryError) {}
fn i1126_all(it: &spinglass_agent::services::RegistryError) { match *it { spinglass_agent::services::RegistryError::Mistake(_) => (), spinglass_agent::services::RegistryError::Declared(_) => (), spinglass_agent::services::RegistryError::Nothing(_) => (), spinglass_agent::services::RegistryError::Reports(_) => (), spinglass_agent::services::RegistryError::Late => (), spinglass_agent::services::RegistryError::NotVisible => (), spinglass_agent::services::RegistryError::Refused(_) => (), spinglass_agent::services::RegistryError::File(_) => (), _ => () } }
fn i1126v_Mistake(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Mistake(_)) }
fn i1126v_Declared(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Declared(_)) }
fn i1126v_Nothing(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Nothing(_)) }
fn i1126v_Reports(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Reports(_)) }
fn i1126v_Late(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Late) }
fn i1126v_NotVisible(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::NotVisible) }
fn i1126v_Refused(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::Refused(_)) }
fn i1126v_File(it: &spinglass_agent::services::RegistryError) -> bool { matches!(it, spinglass_agent::services::RegistryError::File(_)) }
fn i1127(_: spinglass_agent::services::ServiceInfo) {}
fn i1127_all(it: &spinglass_agent::services::ServiceInfo) { match *it { spinglass_agent::services::ServiceInfo { name: _, instances: _, usable: _, tags: _ } => () } }
fn i1127_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::ServiceInfo>() }
fn i1127f_name(it: spinglass_agent::services::ServiceInfo) -> std::string::String { it.name }
fn i1127f_instances(it: spinglass_agent::services::ServiceInfo) -> usize { it.instances }
fn i1127f_usable(it: spinglass_agent::services::ServiceInfo) -> usize { it.usable }
fn i1127f_tags(it: spinglass_agent::services::ServiceInfo) -> std::vec::Vec<std::string::String> { it.tags }
fn i1128(_: spinglass_agent::services::Span) {}
fn i1128_all(it: &spinglass_agent::services::Span) { match *it { spinglass_agent::services::Span(_) => () } }
fn i1128f_0(it: spinglass_agent::services::Span) -> core::time::Duration { it.0 }
fn i1129(_: spinglass_agent::services::Spread) {}
fn i1129_all(it: &spinglass_agent::services::Spread) { match *it { spinglass_agent::services::Spread::Zone => () } }
fn i1129v_Zone(it: &spinglass_agent::services::Spread) -> bool { matches!(it, spinglass_agent::services::Spread::Zone) }
fn i1130(_: spinglass_agent::services::Trial) {}
fn i1130_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::services::Trial>() }
fn i1130f_before(it: spinglass_agent::services::Trial) -> std::vec::Vec<spinglass_agent::services::InstanceInfo> { it.before }
fn i1130f_after(it: spinglass_agent::services::Trial) -> std::vec::Vec<spinglass_agent::services::InstanceInfo> { it.after }
fn i1130f_leaves_any(it: spinglass_agent::services::Trial) -> bool { it.leaves_any }
fn i1130f_moves(it: spinglass_agent::services::Trial) -> core::option::Option<usize> { it.moves }
fn i1130f_unknown_columns(it: spinglass_agent::services::Trial) -> std::vec::Vec<std::string::String> { it.unknown_columns }
fn i1131(_: spinglass_agent::services::Weights) {}
async fn i1132(a0: &spinglass::Services) -> core::result::Result<std::vec::Vec<spinglass_agent::services::InstanceInfo>, spinglass::Closed> { spinglass_agent::services::all_instances(a0).await }
fn i1133(a0: &[std::sync::Arc<spinglass::Instance>]) -> std::vec::Vec<spinglass_agent::services::InstanceInfo> { spinglass_agent::services::describe(a0) }
async fn i1134(a0: &spinglass::Services, a1: &str, a2: core::option::Option<&spinglass_core::table::ZonePath>) -> core::result::Result<std::vec::Vec<spinglass_agent::services::InstanceInfo>, spinglass::Closed> { spinglass_agent::services::instances(a0, a1, a2).await }
async fn i1135(a0: spinglass_agent::services::Registry, a1: std::path::PathBuf, a2: spinglass_doors::services::Read) { spinglass_agent::services::keep_reading(a0, a1, a2).await }
fn i1136(a0: &str) -> core::result::Result<std::vec::Vec<(std::string::String, spinglass_doors::services::Declaration,)>, std::string::String> { spinglass_agent::services::read(a0) }
async fn i1137(a0: &spinglass::Services) -> core::result::Result<std::vec::Vec<spinglass_agent::services::ServiceInfo>, spinglass::Closed> { spinglass_agent::services::services(a0).await }
fn i1138(a0: &std::path::Path, a1: spinglass_doors::services::Read) -> core::result::Result<std::string::String, std::string::String> { spinglass_agent::services::text_of(a0, a1) }
fn i1139(a0: &spinglass::Node) -> std::vec::Vec<spinglass_agent::types::AlarmInfo> { spinglass_agent::status::alarms(a0) }
async fn i1140(a0: &spinglass::Node) -> std::vec::Vec<spinglass_agent::types::MemberInfo> { spinglass_agent::status::members(a0).await }
async fn i1141(a0: &spinglass::Node) -> std::vec::Vec<spinglass_agent::types::TopicInfo> { spinglass_agent::status::topics(a0).await }
fn i1142(_: spinglass_agent::table::RequestError) {}
fn i1142_all(it: &spinglass_agent::table::RequestError) { match *it { spinglass_agent::table::RequestError::Table(_) => (), spinglass_agent::table::RequestError::Path(_) => (), spinglass_agent::table::RequestError::Sql(_) => () } }
fn i1142v_Table(it: &spinglass_agent::table::RequestError) -> bool { matches!(it, spinglass_agent::table::RequestError::Table(_)) }
fn i1142v_Path(it: &spinglass_agent::table::RequestError) -> bool { matches!(it, spinglass_agent::table::RequestError::Path(_)) }
fn i1142v_Sql(it: &spinglass_agent::table::RequestError) -> bool { matches!(it, spinglass_agent::table::RequestError::Sql(_)) }
async fn i1143(a0: &spinglass::Node, a1: &str, a2: &str) -> spinglass_agent::Result<spinglass_doors::told::Explained, spinglass_doors::told::Refused> { spinglass_agent::table::explain(a0, a1, a2).await }
async fn i1144(a0: &spinglass::Node, a1: &str, a2: &str, a3: core::time::Duration) -> spinglass_agent::Result<spinglass_agent::types::HostsInfo, spinglass_doors::told::Refused> { spinglass_agent::table::hosts(a0, a1, a2, a3).await }
async fn i1145(a0: &spinglass::Node, a1: &str, a2: &str, a3: spinglass_core::table::NewFunction<'_>) -> spinglass_agent::Result<(), spinglass_doors::told::Refused> { spinglass_agent::table::install(a0, a1, a2, a3).await }
fn i1146(a0: &spinglass_core::table::TableRow, a1: &spinglass_core::table::ZonePath, a2: core::net::SocketAddr) -> bool { spinglass_agent::table::is_own(a0, a1, a2) }
async fn i1147(a0: &spinglass::Node, a1: &str, a2: &str) -> spinglass_agent::Result<(), spinglass_doors::told::Refused> { spinglass_agent::table::remove(a0, a1, a2).await }
async fn i1148(a0: &spinglass::Node, a1: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::SummaryInfo>, spinglass_doors::told::Refused> { spinglass_agent::table::summaries(a0, a1).await }
async fn i1149(a0: &spinglass::Node, a1: core::option::Option<&str>) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::ZoneInfo>, spinglass_doors::told::Refused> { spinglass_agent::table::zones(a0, a1).await }
fn i1150(_: spinglass_agent::topics::Publisher) {}
fn i1150_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::topics::Publisher>() }
fn i1150_keep(a0: spinglass_agent::topics::Publisher, a1: core::option::Option<spinglass_core::Keep>) -> spinglass_agent::topics::Publisher { <spinglass_agent::topics::Publisher>::keep(a0, a1) }
fn i1150_for_all(a0: spinglass_agent::topics::Publisher, a1: bool) -> spinglass_agent::topics::Publisher { <spinglass_agent::topics::Publisher>::for_all(a0, a1) }
async fn i1150_publish(a0: &spinglass_agent::topics::Publisher, a1: impl core::convert::Into<spinglass_core::Draft>) -> spinglass_agent::Result<()> { <spinglass_agent::topics::Publisher>::publish(a0, a1).await }
async fn i1150_flush(a0: &spinglass_agent::topics::Publisher) -> spinglass_agent::Result<()> { <spinglass_agent::topics::Publisher>::flush(a0).await }
fn i1150_backlog_bytes(a0: &spinglass_agent::topics::Publisher) -> usize { <spinglass_agent::topics::Publisher>::backlog_bytes(a0) }
fn i1151(_: spinglass_agent::topics::Subscriber) {}
fn i1151_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_agent::topics::Subscriber>() }
fn i1151_suppress_echo(a0: &mut spinglass_agent::topics::Subscriber, a1: &mut spinglass_agent::topics::Publisher) { <spinglass_agent::topics::Subscriber>::suppress_echo(a0, a1) }
async fn i1151_next(a0: &mut spinglass_agent::topics::Subscriber) -> core::option::Option<spinglass::Event> { <spinglass_agent::topics::Subscriber>::next(a0).await }
async fn i1151_next_batch(a0: &mut spinglass_agent::topics::Subscriber, a1: &mut std::vec::Vec<spinglass::Event>) -> bool { <spinglass_agent::topics::Subscriber>::next_batch(a0, a1).await }
fn i1151_topic_of(a0: &spinglass_agent::topics::Subscriber, a1: &spinglass_core::StreamId) -> core::option::Option<std::string::String> { <spinglass_agent::topics::Subscriber>::topic_of(a0, a1) }
fn i1152(a0: &str) -> spinglass_agent::Result<()> { spinglass_agent::topics::check_name(a0) }
fn i1153(_: spinglass_agent::types::AlarmInfo) {}
fn i1153_all(it: &spinglass_agent::types::AlarmInfo) { match *it { spinglass_agent::types::AlarmInfo { kind: _, says: _, advice: _, severe: _, since: _ } => () } }
fn i1153_traits() { fn is<T: core::clone::Clone + core::convert::From<spinglass::Alarm> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::AlarmInfo>() }
fn i1153f_kind(it: spinglass_agent::types::AlarmInfo) -> std::string::String { it.kind }
fn i1153f_says(it: spinglass_agent::types::AlarmInfo) -> std::string::String { it.says }
fn i1153f_advice(it: spinglass_agent::types::AlarmInfo) -> std::string::String { it.advice }
fn i1153f_severe(it: spinglass_agent::types::AlarmInfo) -> bool { it.severe }
fn i1153f_since(it: spinglass_agent::types::AlarmInfo) -> std::string::String { it.since }
fn i1154(_: spinglass_agent::types::ChangeInfo) {}
fn i1154_all(it: &spinglass_agent::types::ChangeInfo) { match *it { spinglass_agent::types::ChangeInfo::Set(_) => (), spinglass_agent::types::ChangeInfo::Deleted(_) => () } }
fn i1154v_Set(it: &spinglass_agent::types::ChangeInfo) -> bool { matches!(it, spinglass_agent::types::ChangeInfo::Set(_)) }
fn i1154v_Deleted(it: &spinglass_agent::types::ChangeInfo) -> bool { matches!(it, spinglass_agent::types::ChangeInfo::Deleted(_)) }
fn i1155(_: spinglass_agent::types::EntryInfo) {}
fn i1155_all(it: &spinglass_agent::types::EntryInfo) { match *it { spinglass_agent::types::EntryInfo { key: _, revision: _, ttl: _, value: _ } => () } }
fn i1155_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::EntryInfo>() }
fn i1155f_key(it: spinglass_agent::types::EntryInfo) -> std::string::String { it.key }
fn i1155f_revision(it: spinglass_agent::types::EntryInfo) -> u64 { it.revision }
fn i1155f_ttl(it: spinglass_agent::types::EntryInfo) -> core::option::Option<u64> { it.ttl }
fn i1155f_value(it: spinglass_agent::types::EntryInfo) -> spinglass_doors::stored::ValueTold { it.value }
fn i1155_new(a0: std::string::String, a1: &spinglass::Entry) -> spinglass_agent::types::EntryInfo { <spinglass_agent::types::EntryInfo>::new(a0, a1) }
fn i1156(_: spinglass_agent::types::Explained) {}
fn i1156_all(it: &spinglass_agent::types::Explained) { match *it { spinglass_agent::types::Explained { zone: _, sql: _, inputs: _, outputs: _, steps_per_row: _, rows: _, steps: _, steps_max: _, bytes: _, bytes_max: _, yields: _, errors: _ } => () } }
fn i1156f_zone(it: spinglass_agent::types::Explained) -> std::string::String { it.zone }
fn i1156f_sql(it: spinglass_agent::types::Explained) -> std::string::String { it.sql }
fn i1156f_inputs(it: spinglass_agent::types::Explained) -> std::vec::Vec<std::string::String> { it.inputs }
fn i1156f_outputs(it: spinglass_agent::types::Explained) -> std::vec::Vec<std::string::String> { it.outputs }
fn i1156f_steps_per_row(it: spinglass_agent::types::Explained) -> u32 { it.steps_per_row }
fn i1156f_rows(it: spinglass_agent::types::Explained) -> usize { it.rows }
fn i1156f_steps(it: spinglass_agent::types::Explained) -> u32 { it.steps }
fn i1156f_steps_max(it: spinglass_agent::types::Explained) -> u32 { it.steps_max }
fn i1156f_bytes(it: spinglass_agent::types::Explained) -> usize { it.bytes }
fn i1156f_bytes_max(it: spinglass_agent::types::Explained) -> usize { it.bytes_max }
fn i1156f_yields(it: spinglass_agent::types::Explained) -> serde_json::Map<std::string::String, serde_json::Value> { it.yields }
fn i1156f_errors(it: spinglass_agent::types::Explained) -> std::vec::Vec<std::string::String> { it.errors }
fn i1157(_: spinglass_agent::types::HostsInfo) {}
fn i1157_all(it: &spinglass_agent::types::HostsInfo) { match *it { spinglass_agent::types::HostsInfo { columns: _, rows: _, whole: _, age: _, asked: _, answered: _, silent: _, ruled_out: _, cut: _ } => () } }
fn i1157_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::HostsInfo>() }
fn i1157f_columns(it: spinglass_agent::types::HostsInfo) -> std::vec::Vec<std::string::String> { it.columns }
fn i1157f_rows(it: spinglass_agent::types::HostsInfo) -> std::vec::Vec<serde_json::Map<std::string::String, serde_json::Value>> { it.rows }
fn i1157f_whole(it: spinglass_agent::types::HostsInfo) -> bool { it.whole }
fn i1157f_age(it: spinglass_agent::types::HostsInfo) -> f64 { it.age }
fn i1157f_asked(it: spinglass_agent::types::HostsInfo) -> u32 { it.asked }
fn i1157f_answered(it: spinglass_agent::types::HostsInfo) -> u32 { it.answered }
fn i1157f_silent(it: spinglass_agent::types::HostsInfo) -> u32 { it.silent }
fn i1157f_ruled_out(it: spinglass_agent::types::HostsInfo) -> u32 { it.ruled_out }
fn i1157f_cut(it: spinglass_agent::types::HostsInfo) -> bool { it.cut }
fn i1158(_: spinglass_agent::types::LockInfo) {}
fn i1158_all(it: &spinglass_agent::types::LockInfo) { match *it { spinglass_agent::types::LockInfo { name: _, holder: _, fence: _, waiting: _ } => () } }
fn i1158_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::LockInfo>() }
fn i1158f_name(it: spinglass_agent::types::LockInfo) -> std::string::String { it.name }
fn i1158f_holder(it: spinglass_agent::types::LockInfo) -> std::string::String { it.holder }
fn i1158f_fence(it: spinglass_agent::types::LockInfo) -> u64 { it.fence }
fn i1158f_waiting(it: spinglass_agent::types::LockInfo) -> usize { it.waiting }
fn i1159(_: spinglass_agent::types::MemberInfo) {}
fn i1159_all(it: &spinglass_agent::types::MemberInfo) { match *it { spinglass_agent::types::MemberInfo { id: _, address: _, region: _, sent_bytes: _, received_bytes: _, heard: _ } => () } }
fn i1159_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::MemberInfo>() }
fn i1159f_id(it: spinglass_agent::types::MemberInfo) -> std::string::String { it.id }
fn i1159f_address(it: spinglass_agent::types::MemberInfo) -> std::string::String { it.address }
fn i1159f_region(it: spinglass_agent::types::MemberInfo) -> std::string::String { it.region }
fn i1159f_sent_bytes(it: spinglass_agent::types::MemberInfo) -> u64 { it.sent_bytes }
fn i1159f_received_bytes(it: spinglass_agent::types::MemberInfo) -> u64 { it.received_bytes }
fn i1159f_heard(it: spinglass_agent::types::MemberInfo) -> core::option::Option<f64> { it.heard }
fn i1160(_: spinglass_agent::types::RowInfo) {}
fn i1160_all(it: &spinglass_agent::types::RowInfo) { match *it { spinglass_agent::types::RowInfo { name: _, member: _, own: _, age: _, attributes: _ } => () } }
fn i1160_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::RowInfo>() }
fn i1160f_name(it: spinglass_agent::types::RowInfo) -> std::string::String { it.name }
fn i1160f_member(it: spinglass_agent::types::RowInfo) -> core::option::Option<std::string::String> { it.member }
fn i1160f_own(it: spinglass_agent::types::RowInfo) -> bool { it.own }
fn i1160f_age(it: spinglass_agent::types::RowInfo) -> f64 { it.age }
fn i1160f_attributes(it: spinglass_agent::types::RowInfo) -> serde_json::Map<std::string::String, serde_json::Value> { it.attributes }
fn i1161(_: spinglass_agent::types::RowLookupError) {}
fn i1161_all(it: &spinglass_agent::types::RowLookupError) { match *it { spinglass_agent::types::RowLookupError::Nothing { zone: _, called: _ } => (), spinglass_agent::types::RowLookupError::Several { zone: _, called: _, those: _ } => () } }
fn i1161v_Nothing(it: &spinglass_agent::types::RowLookupError) -> bool { matches!(it, spinglass_agent::types::RowLookupError::Nothing { zone: _, called: _, .. }) }
fn i1161v_Several(it: &spinglass_agent::types::RowLookupError) -> bool { matches!(it, spinglass_agent::types::RowLookupError::Several { zone: _, called: _, those: _, .. }) }
fn i1162(_: spinglass_agent::types::SummaryInfo) {}
fn i1162_all(it: &spinglass_agent::types::SummaryInfo) { match *it { spinglass_agent::types::SummaryInfo { name: _, zone: _, sql: _, steps_per_row: _, seconds_left: _ } => () } }
fn i1162_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::SummaryInfo>() }
fn i1162f_name(it: spinglass_agent::types::SummaryInfo) -> std::string::String { it.name }
fn i1162f_zone(it: spinglass_agent::types::SummaryInfo) -> core::option::Option<std::string::String> { it.zone }
fn i1162f_sql(it: spinglass_agent::types::SummaryInfo) -> std::string::String { it.sql }
fn i1162f_steps_per_row(it: spinglass_agent::types::SummaryInfo) -> u32 { it.steps_per_row }
fn i1162f_seconds_left(it: spinglass_agent::types::SummaryInfo) -> core::option::Option<u64> { it.seconds_left }
fn i1163(_: spinglass_agent::types::TopicInfo) {}
fn i1163_all(it: &spinglass_agent::types::TopicInfo) { match *it { spinglass_agent::types::TopicInfo { topic: _, subscribed: _, rating: _, senders: _, messages_published: _, bytes_published: _, messages_delivered: _, bytes_delivered: _, packets_received: _, bytes_received: _, packets_lost: _ } => () } }
fn i1163_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::TopicInfo>() }
fn i1163f_topic(it: spinglass_agent::types::TopicInfo) -> std::string::String { it.topic }
fn i1163f_subscribed(it: spinglass_agent::types::TopicInfo) -> bool { it.subscribed }
fn i1163f_rating(it: spinglass_agent::types::TopicInfo) -> f64 { it.rating }
fn i1163f_senders(it: spinglass_agent::types::TopicInfo) -> usize { it.senders }
fn i1163f_messages_published(it: spinglass_agent::types::TopicInfo) -> u64 { it.messages_published }
fn i1163f_bytes_published(it: spinglass_agent::types::TopicInfo) -> u64 { it.bytes_published }
fn i1163f_messages_delivered(it: spinglass_agent::types::TopicInfo) -> u64 { it.messages_delivered }
fn i1163f_bytes_delivered(it: spinglass_agent::types::TopicInfo) -> u64 { it.bytes_delivered }
fn i1163f_packets_received(it: spinglass_agent::types::TopicInfo) -> u64 { it.packets_received }
fn i1163f_bytes_received(it: spinglass_agent::types::TopicInfo) -> u64 { it.bytes_received }
fn i1163f_packets_lost(it: spinglass_agent::types::TopicInfo) -> u64 { it.packets_lost }
fn i1164(_: spinglass_agent::types::ValueInfo) {}
fn i1164_all(it: &spinglass_agent::types::ValueInfo) { match *it { spinglass_agent::types::ValueInfo::Text(_) => (), spinglass_agent::types::ValueInfo::Hex(_) => () } }
fn i1164v_Text(it: &spinglass_agent::types::ValueInfo) -> bool { matches!(it, spinglass_agent::types::ValueInfo::Text(_)) }
fn i1164v_Hex(it: &spinglass_agent::types::ValueInfo) -> bool { matches!(it, spinglass_agent::types::ValueInfo::Hex(_)) }
fn i1165(_: spinglass_agent::types::ZoneInfo) {}
fn i1165_all(it: &spinglass_agent::types::ZoneInfo) { match *it { spinglass_agent::types::ZoneInfo { path: _, region: _, rows: _, summary: _, errors: _, whole: _ } => () } }
fn i1165_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::ZoneInfo>() }
fn i1165f_path(it: spinglass_agent::types::ZoneInfo) -> std::string::String { it.path }
fn i1165f_region(it: spinglass_agent::types::ZoneInfo) -> bool { it.region }
fn i1165f_rows(it: spinglass_agent::types::ZoneInfo) -> std::vec::Vec<spinglass_agent::types::RowInfo> { it.rows }
fn i1165f_summary(it: spinglass_agent::types::ZoneInfo) -> serde_json::Map<std::string::String, serde_json::Value> { it.summary }
fn i1165f_errors(it: spinglass_agent::types::ZoneInfo) -> std::vec::Vec<std::string::String> { it.errors }
fn i1165f_whole(it: spinglass_agent::types::ZoneInfo) -> bool { it.whole }
fn i1165_find<'s>(a0: &'s spinglass_agent::types::ZoneInfo, a1: &str) -> core::result::Result<&'s spinglass_agent::types::RowInfo, spinglass_doors::told::NotOne> { <spinglass_agent::types::ZoneInfo>::find(a0, a1) }
fn i1166(a0: std::vec::Vec<(std::string::String, spinglass::Lock,)>) -> std::vec::Vec<spinglass_agent::types::LockInfo> { spinglass_agent::types::describe_locks(a0) }
fn i1167(a0: std::time::SystemTime) -> std::string::String { spinglass_agent::types::iso_8601(a0) }
