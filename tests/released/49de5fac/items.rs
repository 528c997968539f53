// Public items of the release: items.py wrote this file.
fn i22_make(a0: spinglass_core::Call<'_>, a1: &mut spinglass_core::Node, a2: spinglass_core::Now) { <spinglass_core::Call<'_>>::make(a0, a1, a2) }
fn i31_has_stream_limit(a0: &spinglass_core::Demand) -> bool { <spinglass_core::Demand>::has_stream_limit(a0) }
fn i41_release_topic(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Driver>::release_topic(a0, a1, a2) }
fn i41_unsubscribe(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Driver>::unsubscribe(a0, a1, a2) }
fn i41_measure_path(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::MemberId) { <spinglass_core::Driver>::measure_path(a0, a1, a2) }
fn i41_measure_zones(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now) { <spinglass_core::Driver>::measure_zones(a0, a1) }
fn i41_send_unsigned(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: core::net::SocketAddr, a3: bool, a4: &[u8]) { <spinglass_core::Driver>::send_unsigned(a0, a1, a2, a3, a4) }
fn i41_seal_signal(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: &[u8], a3: usize) -> std::vec::Vec<u8> { <spinglass_core::Driver>::seal_signal(a0, a1, a2, a3) }
fn i41_seal_certificate(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now) -> core::option::Option<std::vec::Vec<u8>> { <spinglass_core::Driver>::seal_certificate(a0, a1) }
fn i41_limit_topic_names(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: usize) { <spinglass_core::Driver>::limit_topic_names(a0, a1, a2) }
fn i45_deliver_batch<It: spinglass_core::Host>(a0: &mut It, a1: spinglass_core::MessageBatch) { <It as spinglass_core::Host>::deliver_batch(a0, a1) }
fn i45_match_idle<It: spinglass_core::Host>(a0: &mut It, a1: spinglass_core::TopicId) { <It as spinglass_core::Host>::match_idle(a0, a1) }
fn i45_missed<It: spinglass_core::Host>(a0: &mut It, a1: spinglass_core::Gap, a2: core::option::Option<&str>, a3: spinglass_core::Start) { <It as spinglass_core::Host>::missed(a0, a1, a2, a3) }
fn i50(_: spinglass_core::LimitStats) {}
fn i50_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::LimitStats>() }
fn i50f_streams(it: spinglass_core::LimitStats) -> u64 { it.streams }
fn i50f_active_streams(it: spinglass_core::LimitStats) -> u64 { it.active_streams }
fn i50f_positions(it: spinglass_core::LimitStats) -> u64 { it.positions }
fn i50f_topic_names(it: spinglass_core::LimitStats) -> u64 { it.topic_names }
fn i50f_streams_evicted(it: spinglass_core::LimitStats) -> u64 { it.streams_evicted }
fn i50f_positions_evicted(it: spinglass_core::LimitStats) -> u64 { it.positions_evicted }
fn i50f_retained_dropped(it: spinglass_core::LimitStats) -> u64 { it.retained_dropped }
fn i50f_topics_unnamed(it: spinglass_core::LimitStats) -> u64 { it.topics_unnamed }
fn i50f_records_evicted(it: spinglass_core::LimitStats) -> u64 { it.records_evicted }
fn i50f_claims_dropped(it: spinglass_core::LimitStats) -> u64 { it.claims_dropped }
fn i50f_packets_dropped(it: spinglass_core::LimitStats) -> u64 { it.packets_dropped }
fn i50f_packets_resent(it: spinglass_core::LimitStats) -> u64 { it.packets_resent }
use spinglass_core::multicast::MessageBatch as _;
fn i58(_: spinglass_core::MessageBatch) {}
fn i58_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::iter::ExactSizeIterator + core::iter::Iterator + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::MessageBatch>() }
fn i58_stream(a0: &spinglass_core::MessageBatch) -> &spinglass_core::StreamId { <spinglass_core::MessageBatch>::stream(a0) }
fn i58_payload_bytes(a0: &spinglass_core::MessageBatch) -> usize { <spinglass_core::MessageBatch>::payload_bytes(a0) }
fn i62_is_clock_disputed(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::is_clock_disputed(a0) }
fn i62_unsigned_bytes_max(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::unsigned_bytes_max(a0) }
fn i62_direct_room(a0: &spinglass_core::Node, a1: spinglass_core::Now, a2: core::net::SocketAddr, a3: usize) -> usize { <spinglass_core::Node>::direct_room(a0, a1, a2, a3) }
fn i62_unsigned_room(a0: &spinglass_core::Node, a1: spinglass_core::Now, a2: core::net::SocketAddr, a3: bool, a4: usize) -> usize { <spinglass_core::Node>::unsigned_room(a0, a1, a2, a3, a4) }
fn i62_send_unsigned(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: core::net::SocketAddr, a3: bool, a4: &[u8]) { <spinglass_core::Node>::send_unsigned(a0, a1, a2, a3, a4) }
fn i62_poll_unsigned(a0: &mut spinglass_core::Node) -> core::option::Option<(spinglass_core::MemberId, std::vec::Vec<u8>,)> { <spinglass_core::Node>::poll_unsigned(a0) }
fn i62_limit_stats(a0: &spinglass_core::Node) -> spinglass_core::LimitStats { <spinglass_core::Node>::limit_stats(a0) }
fn i62_address_of(a0: &spinglass_core::Node, a1: spinglass_core::MemberId) -> core::option::Option<core::net::SocketAddr> { <spinglass_core::Node>::address_of(a0, a1) }
fn i62_is_isolated(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::is_isolated(a0) }
fn i62_shared_queue_bytes(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::shared_queue_bytes(a0) }
fn i62_duplicate_incarnation(a0: &spinglass_core::Node) -> core::option::Option<spinglass_core::Incarnation> { <spinglass_core::Node>::duplicate_incarnation(a0) }
fn i62_seal_signal(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: &[u8], a3: usize) -> std::vec::Vec<u8> { <spinglass_core::Node>::seal_signal(a0, a1, a2, a3) }
fn i62_seal_certificate(a0: &mut spinglass_core::Node, a1: spinglass_core::Now) -> core::option::Option<std::vec::Vec<u8>> { <spinglass_core::Node>::seal_certificate(a0, a1) }
fn i62_poll_signal(a0: &mut spinglass_core::Node) -> core::option::Option<spinglass_core::Signal> { <spinglass_core::Node>::poll_signal(a0) }
fn i62_unsubscribe(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::TopicId) { <spinglass_core::Node>::unsubscribe(a0, a1, a2) }
fn i62_release_topic(a0: &mut spinglass_core::Node, a1: spinglass_core::TopicId) { <spinglass_core::Node>::release_topic(a0, a1) }
fn i62_evicted_retained(a0: &spinglass_core::Node, a1: &spinglass_core::Pattern) -> std::vec::Vec<spinglass_core::Gap> { <spinglass_core::Node>::evicted_retained(a0, a1) }
fn i62_is_stalled(a0: &spinglass_core::Node, a1: spinglass_core::TopicId) -> bool { <spinglass_core::Node>::is_stalled(a0, a1) }
fn i62_has_room(a0: &spinglass_core::Node, a1: spinglass_core::TopicId, a2: usize) -> bool { <spinglass_core::Node>::has_room(a0, a1, a2) }
fn i62_is_arriving(a0: &spinglass_core::Node, a1: spinglass_core::TopicId, a2: spinglass_core::MemberId, a3: spinglass_core::Instant) -> bool { <spinglass_core::Node>::is_arriving(a0, a1, a2, a3) }
fn i62_sent_topics(a0: &spinglass_core::Node) -> impl core::iter::Iterator<Item = spinglass_core::TopicId> + '_ { <spinglass_core::Node>::sent_topics(a0) }
fn i62_is_sending(a0: &spinglass_core::Node, a1: spinglass_core::TopicId) -> bool { <spinglass_core::Node>::is_sending(a0, a1) }
fn i62_measure_path(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::MemberId) { <spinglass_core::Node>::measure_path(a0, a1, a2) }
fn i62_rtt(a0: &spinglass_core::Node, a1: spinglass_core::MemberId) -> core::option::Option<spinglass_core::transport::Rtt> { <spinglass_core::Node>::rtt(a0, a1) }
fn i62_longest_rtt(a0: &spinglass_core::Node) -> core::time::Duration { <spinglass_core::Node>::longest_rtt(a0) }
fn i62_has_lossy_link(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::has_lossy_link(a0) }
fn i62_measure_zones(a0: &mut spinglass_core::Node, a1: spinglass_core::Now) { <spinglass_core::Node>::measure_zones(a0, a1) }
fn i62_zone_paths(a0: &spinglass_core::Node, a1: spinglass_core::Now) -> std::vec::Vec<(spinglass_core::table::ZonePath, spinglass_core::transport::PathStats,)> { <spinglass_core::Node>::zone_paths(a0, a1) }
fn i62_queued_packets(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::queued_packets(a0) }
fn i62_queued_bytes(a0: &spinglass_core::Node, a1: spinglass_core::Instant) -> usize { <spinglass_core::Node>::queued_bytes(a0, a1) }
use spinglass_core::REPLY_PORT_TTL as _;
fn i86(_: spinglass_core::Signal) {}
fn i86_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Signal>() }
fn i86f_sender(it: spinglass_core::Signal) -> std::sync::Arc<spinglass_core::members::MemberRecord> { it.sender }
fn i86f_source(it: spinglass_core::Signal) -> core::net::SocketAddr { it.source }
fn i86f_payload(it: spinglass_core::Signal) -> std::vec::Vec<u8> { it.payload }
fn i116_expect_signatures<It: spinglass_core::crypto::Crypto>(a0: &mut It, a1: &spinglass_core::crypto::PublicKey) { <It as spinglass_core::crypto::Crypto>::expect_signatures(a0, a1) }
struct I116<T>(T); impl<Own> spinglass_core::crypto::Crypto for I116<Own> where Self: core::marker::Send { fn public_key(self: &Self) -> spinglass_core::crypto::PublicKey { loop {} } fn sign(self: &mut Self, _: &[u8]) -> spinglass_core::crypto::Signature { loop {} } fn verify(self: &mut Self, _: &spinglass_core::crypto::PublicKey, _: &[u8], _: &spinglass_core::crypto::Signature) -> bool { loop {} } fn hash(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[u8]) -> spinglass_core::crypto::Hash { loop {} } fn hash_many(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[&[u8]], _: &mut std::vec::Vec<spinglass_core::crypto::Hash>) { loop {} } fn link_key(self: &mut Self, _: spinglass_core::crypto::Epoch, _: &spinglass_core::MemberId, _: &spinglass_core::crypto::Salt, _: u32) -> core::option::Option<spinglass_core::crypto::LinkKey> { loop {} } fn forget(self: &mut Self, _: spinglass_core::crypto::LinkKey) { loop {} } fn seal(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> [u8; 16] { loop {} } fn open(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> bool { loop {} } }
fn i149_all<'a>(it: &spinglass_core::frame::Frame<'a>) { match *it { spinglass_core::frame::Frame::Spread(_) => (), spinglass_core::frame::Frame::Repair(_) => (), spinglass_core::frame::Frame::Digest(_) => (), spinglass_core::frame::Frame::Tail(_) => (), spinglass_core::frame::Frame::Solicit(_) => (), spinglass_core::frame::Frame::Record(_) => (), spinglass_core::frame::Frame::WhoIs(_) => (), spinglass_core::frame::Frame::TableDigest(_) => (), spinglass_core::frame::Frame::Inventory(_) => (), spinglass_core::frame::Frame::Want(_) => (), spinglass_core::frame::Frame::Row(_) => (), spinglass_core::frame::Frame::Probe(_) => (), spinglass_core::frame::Frame::Answer(_) => (), spinglass_core::frame::Frame::Doubt(_) => (), spinglass_core::frame::Frame::Accusations(_) => (), spinglass_core::frame::Frame::Seek(_) => (), spinglass_core::frame::Frame::Have(_) => (), spinglass_core::frame::Frame::Ask(_) => (), spinglass_core::frame::Frame::Piece(_) => (), spinglass_core::frame::Frame::Certificate(_) => (), spinglass_core::frame::Frame::Whose(_) => (), spinglass_core::frame::Frame::KeyAsk(_) => (), spinglass_core::frame::Frame::KeyGive(_) => (), spinglass_core::frame::Frame::ReplyPort(_) => (), spinglass_core::frame::Frame::PathQuestion(_) => (), spinglass_core::frame::Frame::PathAnswer(_) => (), spinglass_core::frame::Frame::WhatTopic(_) => (), spinglass_core::frame::Frame::Topic(_) => (), spinglass_core::frame::Frame::Time(_) => (), spinglass_core::frame::Frame::PaceAsk(_) => (), spinglass_core::frame::Frame::PaceTell(_) => (), spinglass_core::frame::Frame::Query(_) => (), spinglass_core::frame::Frame::Exhibit(_) => (), spinglass_core::frame::Frame::Proven(_) => (), spinglass_core::frame::Frame::Announce => (), spinglass_core::frame::Frame::Unknown => () } }
struct I205<T>(T); impl<Own> spinglass_core::identity::VerifyChain for I205<Own> where Self: core::marker::Send { fn verify_chain(self: &Self, _: &spinglass_core::identity::Chain, _: u64) -> core::result::Result<spinglass_core::identity::Claims, spinglass_core::identity::Refusal> { loop {} } }
struct I225<T>(T); impl<Own> spinglass_core::members::RecordPool for I225<Own> where Self: core::marker::Send { fn share(self: &mut Self, _: std::sync::Arc<spinglass_core::members::MemberRecord>) -> std::sync::Arc<spinglass_core::members::MemberRecord> { loop {} } }
struct I299<T>(T); impl<Own> spinglass_core::record::Recorder for I299<Own> where Self: core::marker::Send { fn record(self: &mut Self, _: &spinglass_core::record::Entry<'_>) { loop {} } }
struct I334<T>(T); impl<Own> spinglass_core::table::RowPool for I334<Own> where Self: core::marker::Send { fn find(self: &mut Self, _: &[u8]) -> core::option::Option<std::sync::Arc<spinglass_core::table::TableRow>> { loop {} } fn add(self: &mut Self, _: &std::sync::Arc<spinglass_core::table::TableRow>) { loop {} } }
fn i338_knows_members(a0: &spinglass_core::table::Table) -> bool { <spinglass_core::table::Table>::knows_members(a0) }
fn i338_has_refused(a0: &spinglass_core::table::Table) -> bool { <spinglass_core::table::Table>::has_refused(a0) }
fn i338_join_round_trip(a0: &spinglass_core::table::Table) -> core::time::Duration { <spinglass_core::table::Table>::join_round_trip(a0) }
fn i338_region_size(a0: &spinglass_core::table::Table) -> usize { <spinglass_core::table::Table>::region_size(a0) }
fn i347(_: spinglass_core::transport::PathStats) {}
fn i347_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::transport::PathStats>() }
fn i347f_rtt(it: spinglass_core::transport::PathStats) -> core::option::Option<spinglass_core::transport::Rtt> { it.rtt }
fn i347f_loss_ppm(it: spinglass_core::transport::PathStats) -> u32 { it.loss_ppm }
fn i347f_delivery_rate(it: spinglass_core::transport::PathStats) -> core::option::Option<u64> { it.delivery_rate }
fn i347f_is_limiting(it: spinglass_core::transport::PathStats) -> bool { it.is_limiting }
fn i347f_queued_bytes(it: spinglass_core::transport::PathStats) -> u64 { it.queued_bytes }
const _: core::time::Duration = spinglass_core::transport::RTT_MAX;
fn i349(_: spinglass_core::transport::Rtt) {}
fn i349_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::transport::Rtt>() }
fn i349_with_sample(a0: core::option::Option<spinglass_core::transport::Rtt>, a1: core::time::Duration) -> spinglass_core::transport::Rtt { <spinglass_core::transport::Rtt>::with_sample(a0, a1) }
fn i349_min(a0: &spinglass_core::transport::Rtt) -> core::time::Duration { <spinglass_core::transport::Rtt>::min(a0) }
fn i349_latest(a0: &spinglass_core::transport::Rtt) -> core::time::Duration { <spinglass_core::transport::Rtt>::latest(a0) }
fn i349_smoothed(a0: &spinglass_core::transport::Rtt) -> core::time::Duration { <spinglass_core::transport::Rtt>::smoothed(a0) }
fn i349_timeout(a0: &spinglass_core::transport::Rtt) -> core::time::Duration { <spinglass_core::transport::Rtt>::timeout(a0) }
struct I351<T>(T); impl<Own> spinglass_core::wire::Put for I351<Own> { fn put(self: &mut Self, _: &[u8]) { loop {} } }
fn i357(_: spinglass_crypto::KeyShare) {}
fn i357_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::KeyShare>() }
fn i357_from_seed(a0: [u8; 32]) -> spinglass_crypto::KeyShare { <spinglass_crypto::KeyShare>::from_seed(a0) }
fn i357_public(a0: &spinglass_crypto::KeyShare) -> [u8; 32] { <spinglass_crypto::KeyShare>::public(a0) }
fn i357_session_key(a0: &spinglass_crypto::KeyShare, a1: &[u8; 32]) -> spinglass_crypto::SessionKey { <spinglass_crypto::KeyShare>::session_key(a0, a1) }
const _: usize = spinglass_crypto::SESSION_TAG_BYTES;
fn i362(_: spinglass_crypto::SessionKey) {}
fn i362_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::SessionKey>() }
fn i362_tag(a0: &spinglass_crypto::SessionKey, a1: &[u8]) -> [u8; 16] { <spinglass_crypto::SessionKey>::tag(a0, a1) }
fn i362_verify(a0: &spinglass_crypto::SessionKey, a1: &[u8], a2: &[u8; 16]) -> bool { <spinglass_crypto::SessionKey>::verify(a0, a1, a2) }
fn i385(a0: &std::path::Path, a1: &[u8], a2: u32) -> std::io::Result<()> { spinglass_crypto::replace_content(a0, a1, a2) }
const _: () = { let _ = <spinglass_relay::ServerTls>::client_verifier; };
struct I433<T>(T); impl<Own> spinglass_sim::Observer for I433<Own> { fn event(self: &mut Self, _: spinglass_core::Instant, _: usize, _: u64, _: &spinglass_core::Event) { loop {} } }
fn i440_incarnation(a0: &spinglass_sim::World, a1: usize) -> u64 { <spinglass_sim::World>::incarnation(a0, a1) }
fn i481(_: spinglass_sim::scenario::churn::Parameters) {}
fn i481_all(it: &spinglass_sim::scenario::churn::Parameters) { match *it { spinglass_sim::scenario::churn::Parameters { agents: _, replaced: _, seconds: _, seed: _ } => () } }
fn i481_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::churn::Parameters>() }
fn i481f_agents(it: spinglass_sim::scenario::churn::Parameters) -> usize { it.agents }
fn i481f_replaced(it: spinglass_sim::scenario::churn::Parameters) -> f64 { it.replaced }
fn i481f_seconds(it: spinglass_sim::scenario::churn::Parameters) -> u64 { it.seconds }
fn i481f_seed(it: spinglass_sim::scenario::churn::Parameters) -> u64 { it.seed }
fn i482(_: spinglass_sim::scenario::churn::Period) {}
fn i482_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::churn::Period>() }
fn i482f_bytes_per_second(it: spinglass_sim::scenario::churn::Period) -> f64 { it.bytes_per_second }
fn i482f_update_seconds(it: spinglass_sim::scenario::churn::Period) -> f64 { it.update_seconds }
fn i482f_false_removals(it: spinglass_sim::scenario::churn::Period) -> usize { it.false_removals }
fn i483(_: spinglass_sim::scenario::churn::Report) {}
fn i483_all(it: &spinglass_sim::scenario::churn::Report) { match *it { spinglass_sim::scenario::churn::Report { parameters: _, calm: _, churn: _ } => () } }
fn i483_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::churn::Report>() }
fn i483f_parameters(it: spinglass_sim::scenario::churn::Report) -> spinglass_sim::scenario::churn::Parameters { it.parameters }
fn i483f_calm(it: spinglass_sim::scenario::churn::Report) -> spinglass_sim::scenario::churn::Period { it.calm }
fn i483f_churn(it: spinglass_sim::scenario::churn::Report) -> spinglass_sim::scenario::churn::Period { it.churn }
fn i484(a0: &spinglass_sim::scenario::churn::Parameters) -> spinglass_sim::scenario::churn::Report { spinglass_sim::scenario::churn::run(a0) }
struct I592<T>(T); impl<Own> spinglass_lab::experiment::Experiment for I592<Own> where Self: core::marker::Sync { fn check(self: &Self) -> core::result::Result<(), spinglass_lab::experiment::SettingError> { loop {} } fn jobs(self: &Self) -> std::vec::Vec<spinglass_lab::experiment::Job> { loop {} } fn run(self: &Self, _: &spinglass_lab::experiment::Job) -> spinglass_lab::experiment::Measured { loop {} } fn report(self: &Self, _: &spinglass_lab::experiment::Results) -> spinglass_lab::report::Report { loop {} } }
struct I645<T>(T); impl<Own> spinglass_lab::stage::Audience for I645<Own> { fn delivered(self: &mut Self, _: u64, _: usize, _: usize, _: u64) { loop {} } }
fn i655_received<P: spinglass_lab::stage::Protocol>(a0: &spinglass_lab::stage::Stage<P>, a1: usize) -> spinglass_lab::stage::Counts { <spinglass_lab::stage::Stage<P>>::received(a0, a1) }
fn i660_all(it: &spinglass::Availability) { match *it { spinglass::Availability::Available => (), spinglass::Availability::Unused => (), spinglass::Availability::Starting => (), spinglass::Availability::NoPeers => (), spinglass::Availability::TooFewAgents { seen: _, expected: _ } => (), spinglass::Availability::NoQuorum => (), spinglass::Availability::Unreachable => (), spinglass::Availability::Stopped => (), spinglass::Availability::Denied => (), spinglass::Availability::NoServer => (), _ => () } }
fn i660v_NoServer(it: &spinglass::Availability) -> bool { matches!(it, spinglass::Availability::NoServer) }
fn i663_borrow(a0: spinglass::Builder, a1: core::net::SocketAddr) -> spinglass::Builder { <spinglass::Builder>::borrow(a0, a1) }
fn i663_streams_max(a0: spinglass::Builder, a1: usize) -> spinglass::Builder { <spinglass::Builder>::streams_max(a0, a1) }
fn i663_region_max(a0: spinglass::Builder, a1: usize) -> spinglass::Builder { <spinglass::Builder>::region_max(a0, a1) }
fn i663_members_max(a0: spinglass::Builder, a1: usize) -> spinglass::Builder { <spinglass::Builder>::members_max(a0, a1) }
fn i663_buffer_bytes_max(a0: spinglass::Builder, a1: usize) -> spinglass::Builder { <spinglass::Builder>::buffer_bytes_max(a0, a1) }
fn i663_topic_names_max(a0: spinglass::Builder, a1: usize) -> spinglass::Builder { <spinglass::Builder>::topic_names_max(a0, a1) }
fn i677_set_share(a0: &spinglass::Group, a1: spinglass_core::Rating) { <spinglass::Group>::set_share(a0, a1) }
fn i677_job_counts(a0: &spinglass::Group) -> spinglass::rpc::JobCounts { <spinglass::Group>::job_counts(a0) }
async fn i677_wait_for_jobs(a0: &spinglass::Group) -> core::result::Result<spinglass::rpc::JobCounts, spinglass::Closed> { <spinglass::Group>::wait_for_jobs(a0).await }
fn i678_set_share(a0: &mut spinglass::Groups, a1: spinglass_core::Rating) { <spinglass::Groups>::set_share(a0, a1) }
fn i686(_: spinglass::InvalidRole) {}
fn i686_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::InvalidRole>() }
struct I688<T>(T); impl<Own> spinglass::JsonPayload for I688<Own> { fn json<'a, T: serde::Deserialize<'a>>(self: &'a Self) -> core::result::Result<T, serde_json::Error> { loop {} } }
use spinglass::LimitStats as _;
fn i699_probe_absent_seeds(a0: &spinglass::Node) { <spinglass::Node>::probe_absent_seeds(a0) }
async fn i699_knows_members(a0: &spinglass::Node) -> bool { <spinglass::Node>::knows_members(a0).await }
fn i699_gateway_with(a0: &spinglass::Node, a1: spinglass::gateway::ItemSpace) -> spinglass::gateway::Gateway { <spinglass::Node>::gateway_with(a0, a1) }
fn i699_disk(a0: &spinglass::Node) -> spinglass::env::Disk { <spinglass::Node>::disk(a0) }
async fn i699_limit_stats(a0: &spinglass::Node) -> spinglass_core::LimitStats { <spinglass::Node>::limit_stats(a0).await }
async fn i699_zone_paths(a0: &spinglass::Node) -> std::vec::Vec<(spinglass_core::table::ZonePath, spinglass_core::transport::PathStats,)> { <spinglass::Node>::zone_paths(a0).await }
use spinglass::PathStats as _;
use spinglass::Rtt as _;
struct I738<T>(T); impl<Own> spinglass::ServicePolicy for I738<Own> where Self: core::marker::Send + core::marker::Sync + 'static { fn weigh(self: &Self, _: &[std::sync::Arc<spinglass::Instance>]) -> core::result::Result<std::vec::Vec<f64>, std::string::String> { loop {} } }
fn i746_all(it: &spinglass::StartError) { match *it { spinglass::StartError::Config(_) => (), spinglass::StartError::Node(_) => (), spinglass::StartError::Seed(_) => (), spinglass::StartError::Region(_) => (), spinglass::StartError::Security(_) => (), spinglass::StartError::Relay(_) => (), spinglass::StartError::RelayUrl(_) => (), spinglass::StartError::Key(_) => (), spinglass::StartError::NoGroupKey(_) => (), spinglass::StartError::NoGroupKeyForRelay => (), spinglass::StartError::AddressInUse(_) => (), spinglass::StartError::AddressNotHere(_) => (), spinglass::StartError::NothingToAdvertise(_) => (), spinglass::StartError::SeedsBeyondLoopback { bind: _, seed: _ } => (), spinglass::StartError::NoMulticastInterface => (), spinglass::StartError::Multicast { group: _, interface: _, source: _ } => (), spinglass::StartError::DropProbability(_) => (), spinglass::StartError::Socket { address: _, source: _ } => (), spinglass::StartError::StateInUse(_) => (), spinglass::StartError::IdentityInUse(_) => (), spinglass::StartError::State { path: _, source: _ } => (), spinglass::StartError::Record { path: _, source: _ } => (), _ => () } }
fn i746v_IdentityInUse(it: &spinglass::StartError) -> bool { matches!(it, spinglass::StartError::IdentityInUse(_)) }
async fn i750_stop(a0: &spinglass::Store) { <spinglass::Store>::stop(a0).await }
fn i751_all(it: &spinglass::StoreError) { match *it { spinglass::StoreError::BadKey => (), spinglass::StoreError::TooLarge => (), spinglass::StoreError::Conflict(_) => (), spinglass::StoreError::LockLost => (), spinglass::StoreError::Full => (), spinglass::StoreError::HeldElsewhere => (), spinglass::StoreError::TooNew => (), spinglass::StoreError::Replaced => (), spinglass::StoreError::RecoverElsewhere(_) => (), spinglass::StoreError::ClientRole => (), spinglass::StoreError::Group(_) => (), _ => () } }
fn i751v_ClientRole(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::ClientRole) }
fn i753_role(a0: spinglass::StoreOptions, a1: spinglass::VotingRole) -> spinglass::StoreOptions { <spinglass::StoreOptions>::role(a0, a1) }
fn i753_agent(a0: spinglass::StoreOptions) -> spinglass::StoreOptions { <spinglass::StoreOptions>::agent(a0) }
fn i753_machine(a0: spinglass::StoreOptions, a1: &str) -> spinglass::StoreOptions { <spinglass::StoreOptions>::machine(a0, a1) }
fn i754f_machines(it: spinglass::StoreReport) -> usize { it.machines }
fn i754f_failing_keepers(it: spinglass::StoreReport) -> std::vec::Vec<spinglass_core::MemberId> { it.failing_keepers }
fn i756_hide_own(a0: &spinglass::Subscription, a1: impl core::ops::Fn(&spinglass_core::Message) -> bool + core::marker::Send + 'static) { <spinglass::Subscription>::hide_own(a0, a1) }
fn i770(_: spinglass::VotingRole) {}
fn i770_all(it: &spinglass::VotingRole) { match *it { spinglass::VotingRole::Auto => (), spinglass::VotingRole::Server => (), spinglass::VotingRole::Client => (), _ => () } }
fn i770_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass::VotingRole>() }
fn i770v_Auto(it: &spinglass::VotingRole) -> bool { matches!(it, spinglass::VotingRole::Auto) }
fn i770v_Server(it: &spinglass::VotingRole) -> bool { matches!(it, spinglass::VotingRole::Server) }
fn i770v_Client(it: &spinglass::VotingRole) -> bool { matches!(it, spinglass::VotingRole::Client) }
fn i770_name(a0: spinglass::VotingRole) -> &'static str { <spinglass::VotingRole>::name(a0) }
fn i784(_: spinglass::agent_socket::AgentSocket) {}
fn i784_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::agent_socket::AgentSocket>() }
fn i784_new(a0: core::option::Option<std::path::PathBuf>) -> spinglass::agent_socket::AgentSocket { <spinglass::agent_socket::AgentSocket>::new(a0) }
fn i784_candidates(a0: core::option::Option<std::path::PathBuf>) -> std::vec::Vec<spinglass::agent_socket::AgentSocket> { <spinglass::agent_socket::AgentSocket>::candidates(a0) }
fn i784_with_suffix(a0: &spinglass::agent_socket::AgentSocket, a1: &str) -> spinglass::agent_socket::AgentSocket { <spinglass::agent_socket::AgentSocket>::with_suffix(a0, a1) }
fn i784_path(a0: &spinglass::agent_socket::AgentSocket) -> &std::path::Path { <spinglass::agent_socket::AgentSocket>::path(a0) }
fn i784_exists(a0: &spinglass::agent_socket::AgentSocket) -> bool { <spinglass::agent_socket::AgentSocket>::exists(a0) }
fn i784_is_foreign(a0: &spinglass::agent_socket::AgentSocket) -> bool { <spinglass::agent_socket::AgentSocket>::is_foreign(a0) }
async fn i784_connect(a0: &spinglass::agent_socket::AgentSocket) -> std::io::Result<tokio::net::UnixStream> { <spinglass::agent_socket::AgentSocket>::connect(a0).await }
fn i786(_: spinglass::env::Disk) {}
fn i786_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::Disk>() }
async fn i786_run<T: core::marker::Send + 'static>(a0: &spinglass::env::Disk, a1: impl core::ops::FnOnce() -> T + core::marker::Send + 'static) -> core::result::Result<T, tokio::sync::oneshot::error::RecvError> { <spinglass::env::Disk>::run(a0, a1).await }
fn i787(_: spinglass::env::Instant) {}
fn i787_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::ops::Add<core::time::Duration> + core::ops::Sub + core::ops::Sub<core::time::Duration> + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::Instant>() }
fn i787_now() -> spinglass::env::Instant { <spinglass::env::Instant>::now() }
fn i787_elapsed(a0: spinglass::env::Instant) -> core::time::Duration { <spinglass::env::Instant>::elapsed(a0) }
fn i787_since(a0: spinglass::env::Instant, a1: spinglass::env::Instant) -> core::time::Duration { <spinglass::env::Instant>::since(a0, a1) }
fn i788(_: spinglass::env::LogFile) {}
fn i788_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass::env::LogFile>() }
fn i788_new(a0: &std::path::Path, a1: u64, a2: u64) -> spinglass::env::LogFile { <spinglass::env::LogFile>::new(a0, a1, a2) }
fn i788_path(a0: &spinglass::env::LogFile) -> &std::path::Path { <spinglass::env::LogFile>::path(a0) }
fn i788_end(a0: &spinglass::env::LogFile) -> u64 { <spinglass::env::LogFile>::end(a0) }
fn i788_replace(a0: &mut spinglass::env::LogFile, a1: &[u8], a2: fn(&std::path::Path, &[u8]) -> std::io::Result<()>) -> std::io::Result<()> { <spinglass::env::LogFile>::replace(a0, a1, a2) }
fn i788_append(a0: &mut spinglass::env::LogFile, a1: &[u8]) -> std::io::Result<()> { <spinglass::env::LogFile>::append(a0, a1) }
fn i789(_: spinglass::env::Scoped) {}
fn i789_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::Scoped>() }
fn i789_spawn(a0: impl core::future::Future<Output = ()> + core::marker::Send + 'static) -> spinglass::env::Scoped { <spinglass::env::Scoped>::spawn(a0) }
fn i789_is_finished(a0: &spinglass::env::Scoped) -> bool { <spinglass::env::Scoped>::is_finished(a0) }
async fn i789_join(a0: spinglass::env::Scoped) { <spinglass::env::Scoped>::join(a0).await }
async fn i789_cancel(a0: spinglass::env::Scoped) { <spinglass::env::Scoped>::cancel(a0).await }
fn i790(_: spinglass::env::Sleep) {}
fn i790_traits() { fn is<T: core::fmt::Debug + core::future::Future + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::env::Sleep>() }
fn i791(_: spinglass::env::Ticks) {}
fn i791_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::Ticks>() }
fn i791_every(a0: core::time::Duration) -> spinglass::env::Ticks { <spinglass::env::Ticks>::every(a0) }
async fn i791_tick(a0: &mut spinglass::env::Ticks) { <spinglass::env::Ticks>::tick(a0).await }
fn i792<T: core::marker::Send + 'static>(a0: impl core::ops::FnOnce() -> T + core::marker::Send + 'static) -> tokio::sync::oneshot::Receiver<T> { spinglass::env::blocking(a0) }
fn i793_set_len<It: spinglass::env::fs::File>(a0: &mut It, a1: u64) -> std::io::Result<()> { <It as spinglass::env::fs::File>::set_len(a0, a1) }
fn i793_write_at<It: spinglass::env::fs::File>(a0: &mut It, a1: u64, a2: &[u8]) -> std::io::Result<()> { <It as spinglass::env::fs::File>::write_at(a0, a1, a2) }
fn i793_sync<It: spinglass::env::fs::File>(a0: &mut It) -> std::io::Result<()> { <It as spinglass::env::fs::File>::sync(a0) }
struct I793<T>(T); impl<Own> spinglass::env::fs::File for I793<Own> where Self: core::marker::Send + core::fmt::Debug { fn set_len(self: &mut Self, _: u64) -> std::io::Result<()> { loop {} } fn write_at(self: &mut Self, _: u64, _: &[u8]) -> std::io::Result<()> { loop {} } fn sync(self: &mut Self) -> std::io::Result<()> { loop {} } }
use spinglass::env::fs::File as _;
use spinglass::env::fs::beside as _;
fn i794(a0: &std::path::Path) -> std::io::Result<std::boxed::Box<(dyn spinglass::env::fs::File)>> { spinglass::env::fs::open(a0) }
fn i795(a0: &std::path::Path) -> std::io::Result<core::option::Option<std::vec::Vec<u8>>> { spinglass::env::fs::read(a0) }
fn i796(a0: &std::path::Path, a1: &[u8], a2: impl core::ops::FnOnce(&std::path::Path, &[u8]) -> std::io::Result<()>) -> std::io::Result<()> { spinglass::env::fs::replace_by(a0, a1, a2) }
use spinglass::env::fs::replace_content as _;
fn i797(_: spinglass::env::simulated::Process) {}
fn i797_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::simulated::Process>() }
fn i797_start(a0: usize, a1: core::time::Duration, a2: f64) -> spinglass::env::simulated::Process { <spinglass::env::simulated::Process>::start(a0, a1, a2) }
fn i797_current() -> core::option::Option<spinglass::env::simulated::Process> { <spinglass::env::simulated::Process>::current() }
fn i797_polls(a0: spinglass::env::simulated::Process) -> u64 { <spinglass::env::simulated::Process>::polls(a0) }
fn i797_enter<T>(a0: spinglass::env::simulated::Process, a1: impl core::ops::FnOnce() -> T) -> T { <spinglass::env::simulated::Process>::enter(a0, a1) }
fn i797_kill(a0: spinglass::env::simulated::Process) { <spinglass::env::simulated::Process>::kill(a0) }
fn i797_is_dead(a0: spinglass::env::simulated::Process) -> bool { <spinglass::env::simulated::Process>::is_dead(a0) }
fn i797_set_paused(a0: spinglass::env::simulated::Process, a1: bool) { <spinglass::env::simulated::Process>::set_paused(a0, a1) }
fn i797_is_paused(a0: spinglass::env::simulated::Process) -> bool { <spinglass::env::simulated::Process>::is_paused(a0) }
fn i798(_: spinglass::env::simulated::Simulation) {}
fn i798_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::simulated::Simulation>() }
fn i798_new(a0: u64) -> spinglass::env::simulated::Simulation { <spinglass::env::simulated::Simulation>::new(a0) }
fn i798_set_network(a0: &spinglass::env::simulated::Simulation, a1: impl spinglass::env::simulated::net::Network + 'static) { <spinglass::env::simulated::Simulation>::set_network(a0, a1) }
fn i798_add_machine(a0: &spinglass::env::simulated::Simulation, a1: usize, a2: core::net::IpAddr, a3: i64) { <spinglass::env::simulated::Simulation>::add_machine(a0, a1, a2, a3) }
fn i798_block_on<T: 'static>(a0: &spinglass::env::simulated::Simulation, a1: impl core::future::Future<Output = T> + 'static) -> T { <spinglass::env::simulated::Simulation>::block_on(a0, a1) }
fn i798_fingerprint(a0: &spinglass::env::simulated::Simulation) -> u64 { <spinglass::env::simulated::Simulation>::fingerprint(a0) }
fn i798_disk_bytes(a0: &spinglass::env::simulated::Simulation) -> usize { <spinglass::env::simulated::Simulation>::disk_bytes(a0) }
fn i799(_: spinglass::env::simulated::disk::Disk) {}
fn i799_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::env::simulated::disk::Disk>() }
fn i799f_is_hung(it: spinglass::env::simulated::disk::Disk) -> bool { it.is_hung }
fn i799f_is_full(it: spinglass::env::simulated::disk::Disk) -> bool { it.is_full }
fn i799f_sync_time(it: spinglass::env::simulated::disk::Disk) -> core::option::Option<core::time::Duration> { it.sync_time }
fn i799f_delay(it: spinglass::env::simulated::disk::Disk) -> core::time::Duration { it.delay }
fn i799_fail_soon(a0: &mut spinglass::env::simulated::disk::Disk) { <spinglass::env::simulated::disk::Disk>::fail_soon(a0) }
fn i799_power_off(a0: &mut spinglass::env::simulated::disk::Disk) { <spinglass::env::simulated::disk::Disk>::power_off(a0) }
fn i800_translate<It: spinglass::env::simulated::net::Network>(a0: &mut It, a1: (core::net::SocketAddr, core::net::SocketAddr,)) -> core::option::Option<(core::net::SocketAddr, core::net::SocketAddr,)> { <It as spinglass::env::simulated::net::Network>::translate(a0, a1) }
fn i800_carry<It: spinglass::env::simulated::net::Network>(a0: &mut It, a1: core::time::Duration, a2: (core::net::SocketAddr, core::net::SocketAddr,), a3: usize, a4: &mut std::vec::Vec<core::time::Duration>) { <It as spinglass::env::simulated::net::Network>::carry(a0, a1, a2, a3, a4) }
struct I800<T>(T); impl<Own> spinglass::env::simulated::net::Network for I800<Own> { fn carry(self: &mut Self, _: core::time::Duration, _: (core::net::SocketAddr, core::net::SocketAddr,), _: usize, _: &mut std::vec::Vec<core::time::Duration>) { loop {} } }
use spinglass::env::simulated::net::Network as _;
fn i801<T: 'static>(a0: u64, a1: impl core::future::Future<Output = T> + 'static) -> T { spinglass::env::simulated::run(a0, a1) }
fn i802(a0: impl core::future::Future<Output = ()> + 'static) { spinglass::env::simulated::spawn(a0) }
fn i803() -> core::time::Duration { spinglass::env::simulated::time() }
fn i804(a0: core::time::Duration) -> core::time::Duration { spinglass::env::simulated::true_duration(a0) }
fn i805<T>(a0: impl core::ops::FnOnce(&mut spinglass::env::simulated::disk::Disk) -> T) -> T { spinglass::env::simulated::with_disk(a0) }
fn i806(a0: core::time::Duration) -> spinglass::env::Sleep { spinglass::env::sleep(a0) }
fn i807(a0: spinglass::env::Instant) -> spinglass::env::Sleep { spinglass::env::sleep_until(a0) }
fn i808(a0: impl core::future::Future<Output = ()> + core::marker::Send + 'static) { spinglass::env::spawn(a0) }
fn i809<T: core::marker::Send + 'static>(a0: impl core::future::Future<Output = T> + core::marker::Send + 'static) -> tokio::sync::oneshot::Receiver<T> { spinglass::env::spawn_with_result(a0) }
fn i810<F: core::future::IntoFuture>(a0: core::time::Duration, a1: F) -> impl core::future::Future<Output = core::option::Option<F::Output>> { spinglass::env::timeout(a0, a1) }
async fn i811<F: core::future::Future>(a0: spinglass::env::Instant, a1: F) -> core::option::Option<F::Output> { spinglass::env::timeout_at(a0, a1).await }
fn i812() -> std::time::SystemTime { spinglass::env::wall() }
fn i813(_: spinglass::gateway::Calls) {}
fn i813_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::gateway::Calls>() }
async fn i813_next(a0: &mut spinglass::gateway::Calls) -> core::option::Option<spinglass::gateway::IncomingCall> { <spinglass::gateway::Calls>::next(a0).await }
struct I814<T>(T); impl<Own> spinglass::gateway::Forward for I814<Own> { fn topic(self: &Self) -> &std::sync::Arc<str> { loop {} } fn plain(self: &Self) -> spinglass_core::Draft { loop {} } fn encoded(self: &Self) -> spinglass_core::Draft { loop {} } }
async fn i815_call(a0: &spinglass::gateway::Gateway, a1: spinglass_core::MemberId, a2: &str, a3: std::vec::Vec<u8>, a4: bool, a5: core::time::Duration) -> core::option::Option<bytes::Bytes> { <spinglass::gateway::Gateway>::call(a0, a1, a2, a3, a4, a5).await }
fn i815_listen(a0: &spinglass::gateway::Gateway, a1: &str) -> spinglass::gateway::Calls { <spinglass::gateway::Gateway>::listen(a0, a1) }
async fn i815_may_member_subscribe(a0: &spinglass::gateway::Gateway, a1: spinglass_core::MemberId, a2: &'static str) -> bool { <spinglass::gateway::Gateway>::may_member_subscribe(a0, a1, a2).await }
fn i815_queue_groups(a0: &spinglass::gateway::Gateway, a1: &str) -> core::option::Option<std::vec::Vec<u32>> { <spinglass::gateway::Gateway>::queue_groups(a0, a1) }
fn i815_queue_group_id(a0: &str) -> u32 { <spinglass::gateway::Gateway>::queue_group_id(a0) }
fn i816(_: spinglass::gateway::IncomingCall) {}
fn i816_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::gateway::IncomingCall>() }
fn i816_caller(a0: &spinglass::gateway::IncomingCall) -> spinglass_core::MemberId { <spinglass::gateway::IncomingCall>::caller(a0) }
fn i816_request(a0: &spinglass::gateway::IncomingCall) -> &[u8] { <spinglass::gateway::IncomingCall>::request(a0) }
fn i816_respond(a0: spinglass::gateway::IncomingCall, a1: std::vec::Vec<u8>, a2: bool) { <spinglass::gateway::IncomingCall>::respond(a0, a1, a2) }
use spinglass::items::ItemSpace as _;
fn i817(_: spinglass::gateway::ItemSpace) {}
fn i817_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::gateway::ItemSpace>() }
fn i817_new(a0: &'static str) -> spinglass::gateway::ItemSpace { <spinglass::gateway::ItemSpace>::new(a0) }
fn i817_quota(a0: spinglass::gateway::ItemSpace, a1: usize, a2: usize, a3: usize) -> spinglass::gateway::ItemSpace { <spinglass::gateway::ItemSpace>::quota(a0, a1, a2, a3) }
fn i817_memory(a0: spinglass::gateway::ItemSpace, a1: usize, a2: usize) -> spinglass::gateway::ItemSpace { <spinglass::gateway::ItemSpace>::memory(a0, a1, a2) }
fn i817_alarm(a0: spinglass::gateway::ItemSpace, a1: &'static str, a2: &'static str, a3: &'static str) -> spinglass::gateway::ItemSpace { <spinglass::gateway::ItemSpace>::alarm(a0, a1, a2, a3) }
fn i838(_: spinglass::rpc::JobCounts) {}
fn i838_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::rpc::JobCounts>() }
fn i838f_done(it: spinglass::rpc::JobCounts) -> u64 { it.done }
fn i838f_failed(it: spinglass::rpc::JobCounts) -> u64 { it.failed }
fn i838f_lost(it: spinglass::rpc::JobCounts) -> u64 { it.lost }
const _: u32 = spinglass::rpc::REPEATS_MAX;
const _: core::time::Duration = spinglass::rpc::TIMEOUT_DEFAULT_MAX;
fn i851_longest_wait(a0: &spinglass::rpc::Worker) -> core::time::Duration { <spinglass::rpc::Worker>::longest_wait(a0) }
fn i852_repeats(a0: spinglass::rpc::WorkerBuilder, a1: u32) -> spinglass::rpc::WorkerBuilder { <spinglass::rpc::WorkerBuilder>::repeats(a0, a1) }
fn i863f_remote(it: spinglass_doors::http::Options) -> core::option::Option<tokio::net::TcpListener> { it.remote }
fn i881(_: spinglass_doors::mqtt::Encryption) {}
fn i881_all(it: &spinglass_doors::mqtt::Encryption) { match *it { spinglass_doors::mqtt::Encryption::AsConfigured => (), spinglass_doors::mqtt::Encryption::Plain => (), spinglass_doors::mqtt::Encryption::Tls => (), _ => () } }
fn i881_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::mqtt::Encryption>() }
fn i881v_AsConfigured(it: &spinglass_doors::mqtt::Encryption) -> bool { matches!(it, spinglass_doors::mqtt::Encryption::AsConfigured) }
fn i881v_Plain(it: &spinglass_doors::mqtt::Encryption) -> bool { matches!(it, spinglass_doors::mqtt::Encryption::Plain) }
fn i881v_Tls(it: &spinglass_doors::mqtt::Encryption) -> bool { matches!(it, spinglass_doors::mqtt::Encryption::Tls) }
async fn i889(a0: impl core::future::Future<Output = std::vec::Vec<(tokio::net::TcpListener, spinglass_doors::mqtt::Encryption,)>>, a1: spinglass_agent::Agent, a2: spinglass_doors::mqtt::Options, a3: impl core::future::Future<Output = ()>) { spinglass_doors::mqtt::serve_all(a0, a1, a2, a3).await }
use spinglass_order::MemberIncarnation as _;
fn i939_allow_founding(a0: &mut spinglass_order::Member) { <spinglass_order::Member>::allow_founding(a0) }
fn i939_set_profiles(a0: &mut spinglass_order::Member, a1: core::time::Duration, a2: std::collections::BTreeMap<spinglass_order::MemberId, spinglass_order::placement::Profile>) { <spinglass_order::Member>::set_profiles(a0, a1, a2) }
fn i939_set_round_trips(a0: &mut spinglass_order::Member, a1: spinglass_order::RoundTrips) { <spinglass_order::Member>::set_round_trips(a0, a1) }
fn i939_survey(a0: &mut spinglass_order::Member, a1: bool) -> core::result::Result<(), spinglass_order::Reject> { <spinglass_order::Member>::survey(a0, a1) }
fn i939_yield_when_paused(a0: &mut spinglass_order::Member) { <spinglass_order::Member>::yield_when_paused(a0) }
use spinglass_order::Seat as _;
fn i941(_: spinglass_order::MemberIndex) {}
fn i941_all(it: &spinglass_order::MemberIndex) { match *it { spinglass_order::MemberIndex(_) => () } }
fn i941_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::MemberIndex>() }
fn i941f_0(it: spinglass_order::MemberIndex) -> u32 { it.0 }
fn i945_confirmed(a0: &spinglass_order::Protocol) -> std::vec::Vec<(spinglass_order::Life, spinglass_order::Index,)> { <spinglass_order::Protocol>::confirmed(a0) }
fn i945_round_trips(a0: &spinglass_order::Protocol) -> spinglass_order::RoundTrips { <spinglass_order::Protocol>::round_trips(a0) }
fn i945_has_leader(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::has_leader(a0) }
fn i951f_next_seat(it: spinglass_order::Roster) -> spinglass_order::MemberIndex { it.next_seat }
fn i951_member_at<'s>(a0: &'s spinglass_order::Roster, a1: spinglass_order::MemberIndex) -> core::option::Option<&'s spinglass_order::ViewMember> { <spinglass_order::Roster>::member_at(a0, a1) }
fn i951_seated<'s>(a0: &'s spinglass_order::Roster, a1: spinglass_order::MemberIndex) -> core::option::Option<&'s spinglass_order::ViewMember> { <spinglass_order::Roster>::seated(a0, a1) }
fn i952(_: spinglass_order::RoundTrips) {}
fn i952_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::RoundTrips>() }
fn i952f_leader(it: spinglass_order::RoundTrips) -> core::time::Duration { it.leader }
fn i952f_quorum(it: spinglass_order::RoundTrips) -> core::time::Duration { it.quorum }
fn i952f_farthest(it: spinglass_order::RoundTrips) -> core::time::Duration { it.farthest }
fn i952_new(a0: core::time::Duration, a1: core::time::Duration, a2: core::time::Duration) -> spinglass_order::RoundTrips { <spinglass_order::RoundTrips>::new(a0, a1, a2) }
fn i952_longest(a0: spinglass_order::RoundTrips) -> core::time::Duration { <spinglass_order::RoundTrips>::longest(a0) }
fn i956_incarnation(a0: &spinglass_order::Saved) -> core::option::Option<spinglass_order::Life> { <spinglass_order::Saved>::incarnation(a0) }
fn i964f_seat(it: spinglass_order::ViewMember) -> spinglass_order::MemberIndex { it.seat }
fn i974f_left(it: spinglass_order::entry::Change) -> std::vec::Vec<spinglass_order::MemberIndex> { it.left }
fn i974f_keepers(it: spinglass_order::entry::Change) -> std::vec::Vec<spinglass_order::MemberIndex> { it.keepers }
fn i974f_provider(it: spinglass_order::entry::Change) -> core::option::Option<spinglass_order::MemberIndex> { it.provider }
fn i995(_: spinglass_order::placement::Profile) {}
fn i995_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::placement::Profile>() }
fn i995f_machine(it: spinglass_order::placement::Profile) -> u64 { it.machine }
fn i995f_is_durable(it: spinglass_order::placement::Profile) -> bool { it.is_durable }
fn i995f_is_preferred(it: spinglass_order::placement::Profile) -> bool { it.is_preferred }
fn i995f_is_fallback(it: spinglass_order::placement::Profile) -> bool { it.is_fallback }
fn i995f_is_excluded(it: spinglass_order::placement::Profile) -> bool { it.is_excluded }
fn i995f_keeps_vote(it: spinglass_order::placement::Profile) -> bool { it.keeps_vote }
fn i996(a0: impl core::iter::Iterator<Item = spinglass_order::placement::Profile>, a1: &spinglass_order::Settings) -> usize { spinglass_order::placement::keeper_count(a0, a1) }
fn i997(a0: impl core::iter::Iterator<Item = (u64, bool,)>) -> usize { spinglass_order::placement::tolerated_failures(a0) }
use spinglass_cli::AdhocDemo as _;
use spinglass_cli::clock as _;
use spinglass_cli::exit_with_usage as _;
use spinglass_cli::member as _;
use spinglass_cli::network as _;
use spinglass_cli::output as _;
use spinglass_cli::plan as _;
use spinglass_cli::processes as _;
use spinglass_cli::programs as _;
use spinglass_cli::running as _;
use spinglass_cli::shell as _;
use spinglass_cli::sleepers as _;
use spinglass_cli::statistics as _;
async fn i1001_write_item(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: spinglass_agent::items::ItemWrite) -> spinglass_agent::Result<bool> { <spinglass_agent::Agent>::write_item(a0, a1, a2).await }
async fn i1001_request_within(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: spinglass_core::Draft, a4: core::option::Option<core::time::Duration>, a5: bool) -> spinglass_agent::Result<spinglass::rpc::Reply> { <spinglass_agent::Agent>::request_within(a0, a1, a2, a3, a4, a5).await }
async fn i1001_request_all_within(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: spinglass_core::Draft, a4: core::option::Option<core::time::Duration>) -> spinglass_agent::Result<spinglass::rpc::Replies> { <spinglass_agent::Agent>::request_all_within(a0, a1, a2, a3, a4).await }
fn i1001_worker(a0: &spinglass_agent::Agent, a1: &spinglass_agent::Caller, a2: &str, a3: core::option::Option<&str>) -> spinglass_agent::Result<spinglass::rpc::WorkerBuilder> { <spinglass_agent::Agent>::worker(a0, a1, a2, a3) }
async fn i1001_job_counts(a0: &spinglass_agent::Agent, a1: &str, a2: bool) -> spinglass_agent::Result<spinglass::rpc::JobCounts> { <spinglass_agent::Agent>::job_counts(a0, a1, a2).await }
async fn i1001_paths(a0: &spinglass_agent::Agent, a1: core::time::Duration) -> spinglass_agent::Result<std::vec::Vec<spinglass_agent::types::PathInfo>> { <spinglass_agent::Agent>::paths(a0, a1).await }
use spinglass_agent::atomic_file::replace as _;
async fn i1011_start_with(a0: &spinglass::Node, a1: core::option::Option<std::path::PathBuf>, a2: spinglass_agent::broker::Limits) -> spinglass_agent::Result<spinglass_agent::broker::Broker> { <spinglass_agent::broker::Broker>::start_with(a0, a1, a2).await }
fn i1011_limits(a0: &spinglass_agent::broker::Broker) -> spinglass_agent::broker::Limits { <spinglass_agent::broker::Broker>::limits(a0) }
async fn i1011_admit(a0: &spinglass_agent::broker::Broker, a1: spinglass_agent::broker::Connect) -> core::result::Result<spinglass_agent::broker::Client, spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Broker>::admit(a0, a1).await }
async fn i1011_fetch_session(a0: &spinglass_agent::broker::Broker, a1: &mut spinglass_agent::broker::Connect) -> core::result::Result<(), spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Broker>::fetch_session(a0, a1).await }
fn i1011_update_rights(a0: &spinglass_agent::broker::Broker, a1: impl core::ops::Fn(&str) -> core::option::Option<spinglass_agent::broker::Rights>) { <spinglass_agent::broker::Broker>::update_rights(a0, a1) }
fn i1011_end_sessions_of(a0: &spinglass_agent::broker::Broker, a1: impl core::ops::Fn(&str) -> bool) { <spinglass_agent::broker::Broker>::end_sessions_of(a0, a1) }
fn i1011_report_limit(a0: &spinglass_agent::broker::Broker, a1: &str) { <spinglass_agent::broker::Broker>::report_limit(a0, a1) }
fn i1013_reuse_packet_id(a0: &mut spinglass_agent::broker::Client, a1: u16) { <spinglass_agent::broker::Client>::reuse_packet_id(a0, a1) }
fn i1013_check_open(a0: &spinglass_agent::broker::Client) -> core::result::Result<(), spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Client>::check_open(a0) }
fn i1013_set_rights(a0: &mut spinglass_agent::broker::Client, a1: &spinglass_agent::broker::Rights) { <spinglass_agent::broker::Client>::set_rights(a0, a1) }
fn i1013_mark_received(a0: &mut spinglass_agent::broker::Client, a1: u16) -> core::result::Result<bool, spinglass_agent::broker::Refusal> { <spinglass_agent::broker::Client>::mark_received(a0, a1) }
fn i1015f_supports_qos_2(it: spinglass_agent::broker::Connect) -> bool { it.supports_qos_2 }
fn i1016f_qos(it: spinglass_agent::broker::Delivery) -> u8 { it.qos }
fn i1016f_is_release(it: spinglass_agent::broker::Delivery) -> bool { it.is_release }
fn i1017(_: spinglass_agent::broker::Limits) {}
fn i1017_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::Limits>() }
fn i1017f_packet_bytes(it: spinglass_agent::broker::Limits) -> usize { it.packet_bytes }
fn i1017f_subscriptions(it: spinglass_agent::broker::Limits) -> usize { it.subscriptions }
fn i1017f_shared_subscriptions(it: spinglass_agent::broker::Limits) -> usize { it.shared_subscriptions }
fn i1017f_history_bytes(it: spinglass_agent::broker::Limits) -> usize { it.history_bytes }
const _: usize = <spinglass_agent::broker::Limits>::PACKET_BYTES_CEILING;
const _: spinglass_agent::broker::Limits = <spinglass_agent::broker::Limits>::DEFAULT;
fn i1022_all(it: &spinglass_agent::broker::Refusal) { match *it { spinglass_agent::broker::Refusal::ClientId => (), spinglass_agent::broker::Refusal::TopicName => (), spinglass_agent::broker::Refusal::TopicFilter => (), spinglass_agent::broker::Refusal::NotAuthorized => (), spinglass_agent::broker::Refusal::Quota(_) => (), spinglass_agent::broker::Refusal::TakenOver => (), spinglass_agent::broker::Refusal::ShuttingDown => (), spinglass_agent::broker::Refusal::SessionUnavailable => (), _ => () } }
fn i1022v_SessionUnavailable(it: &spinglass_agent::broker::Refusal) -> bool { matches!(it, spinglass_agent::broker::Refusal::SessionUnavailable) }
fn i1024_with_limits(a0: spinglass_agent::broker::Rights, a1: spinglass_agent::broker::UserLimits) -> spinglass_agent::broker::Rights { <spinglass_agent::broker::Rights>::with_limits(a0, a1) }
fn i1027(_: spinglass_agent::broker::UserLimits) {}
fn i1027_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_agent::broker::UserLimits>() }
fn i1027f_connections(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.connections }
fn i1027f_sessions(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.sessions }
fn i1027f_subscriptions(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.subscriptions }
fn i1027f_shared_subscriptions(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.shared_subscriptions }
fn i1027f_queued_bytes(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.queued_bytes }
fn i1027f_retained_bytes(it: spinglass_agent::broker::UserLimits) -> core::option::Option<usize> { it.retained_bytes }
fn i1037(a0: &str) -> core::result::Result<core::time::Duration, std::string::String> { spinglass_agent::duration::parse_whole_seconds(a0) }
fn i1058(_: spinglass_agent::items::ItemWrite) {}
fn i1058_all(it: &spinglass_agent::items::ItemWrite) { match *it { spinglass_agent::items::ItemWrite::Put { topic: _, key: _, json: _, ttl_ms: _ } => (), spinglass_agent::items::ItemWrite::Delete { topic: _, key: _ } => (), _ => () } }
fn i1058_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + serde::Serialize>() {} is::<spinglass_agent::items::ItemWrite>() }
fn i1058v_Put(it: &spinglass_agent::items::ItemWrite) -> bool { matches!(it, spinglass_agent::items::ItemWrite::Put { topic: _, key: _, json: _, ttl_ms: _, .. }) }
fn i1058v_Delete(it: &spinglass_agent::items::ItemWrite) -> bool { matches!(it, spinglass_agent::items::ItemWrite::Delete { topic: _, key: _, .. }) }
fn i1065<'a, Metadata>(_: spinglass_agent::json::MessageJson<'a, Metadata>) {}
fn i1065_for_http<'a, Metadata>(a0: Metadata, a1: &'a [u8]) -> spinglass_agent::json::MessageJson<'a, Metadata> { <spinglass_agent::json::MessageJson<'a, Metadata>>::for_http(a0, a1) }
fn i1065_for_command<'a, Metadata>(a0: Metadata, a1: &'a [u8]) -> spinglass_agent::json::MessageJson<'a, Metadata> { <spinglass_agent::json::MessageJson<'a, Metadata>>::for_command(a0, a1) }
fn i1080f_version(it: spinglass_agent::machines::Machine) -> core::option::Option<std::string::String> { it.version }
fn i1142(_: spinglass_agent::types::PathInfo) {}
fn i1142_traits() { fn is<T: core::clone::Clone + core::convert::From<(spinglass_core::table::ZonePath, spinglass_core::transport::PathStats,)> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_agent::types::PathInfo>() }
fn i1142f_zone(it: spinglass_agent::types::PathInfo) -> std::string::String { it.zone }
fn i1142f_rtt(it: spinglass_agent::types::PathInfo) -> core::option::Option<f64> { it.rtt }
fn i1142f_min_rtt(it: spinglass_agent::types::PathInfo) -> core::option::Option<f64> { it.min_rtt }
fn i1142f_loss(it: spinglass_agent::types::PathInfo) -> f64 { it.loss }
fn i1142f_rate(it: spinglass_agent::types::PathInfo) -> core::option::Option<u64> { it.rate }
fn i1142f_full(it: spinglass_agent::types::PathInfo) -> bool { it.full }
fn i1142f_queued_bytes(it: spinglass_agent::types::PathInfo) -> u64 { it.queued_bytes }
fn i1151(_: spinglass_guard::address::Address) {}
fn i1151_all(it: &spinglass_guard::address::Address) { match *it { spinglass_guard::address::Address::V4(_) => (), spinglass_guard::address::Address::V6(_) => (), _ => () } }
fn i1151_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::convert::From<core::net::IpAddr> + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_guard::address::Address>() }
fn i1151v_V4(it: &spinglass_guard::address::Address) -> bool { matches!(it, spinglass_guard::address::Address::V4(_)) }
fn i1151v_V6(it: &spinglass_guard::address::Address) -> bool { matches!(it, spinglass_guard::address::Address::V6(_)) }
fn i1151_is_reserved(a0: spinglass_guard::address::Address) -> bool { <spinglass_guard::address::Address>::is_reserved(a0) }
fn i1152(_: spinglass_guard::config::Config) {}
fn i1152_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::config::Config>() }
fn i1152f_rules(it: spinglass_guard::config::Config) -> std::vec::Vec<spinglass_guard::config::Rule> { it.rules }
fn i1152_read(a0: &std::path::Path) -> anyhow::Result<spinglass_guard::config::Config> { <spinglass_guard::config::Config>::read(a0) }
fn i1153(_: spinglass_guard::config::Rule) {}
fn i1153_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::config::Rule>() }
fn i1153f_name(it: spinglass_guard::config::Rule) -> std::string::String { it.name }
fn i1153f_input(it: spinglass_guard::config::Rule) -> core::option::Option<(spinglass_guard::source::Source, spinglass_guard::pattern::Pattern,)> { it.input }
fn i1153_allows(a0: &spinglass_guard::config::Rule, a1: spinglass_guard::address::Address) -> bool { <spinglass_guard::config::Rule>::allows(a0, a1) }
fn i1154<'a>(_: spinglass_guard::items::Content<'a>) {}
fn i1154_all<'a>(it: &spinglass_guard::items::Content<'a>) { match *it { spinglass_guard::items::Content::Evidence { rule: _, series: _, times: _ } => (), spinglass_guard::items::Content::Order { kind: _, given_ms: _ } => (), _ => () } }
fn i1154v_Evidence<'a>(it: &spinglass_guard::items::Content<'a>) -> bool { matches!(it, spinglass_guard::items::Content::Evidence { rule: _, series: _, times: _, .. }) }
fn i1154v_Order<'a>(it: &spinglass_guard::items::Content<'a>) -> bool { matches!(it, spinglass_guard::items::Content::Order { kind: _, given_ms: _, .. }) }
fn i1155(_: spinglass_guard::items::OrderKind) {}
fn i1155_all(it: &spinglass_guard::items::OrderKind) { match *it { spinglass_guard::items::OrderKind::Ban => (), spinglass_guard::items::OrderKind::Pardon => (), _ => () } }
fn i1155_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_guard::items::OrderKind>() }
fn i1155v_Ban(it: &spinglass_guard::items::OrderKind) -> bool { matches!(it, spinglass_guard::items::OrderKind::Ban) }
fn i1155v_Pardon(it: &spinglass_guard::items::OrderKind) -> bool { matches!(it, spinglass_guard::items::OrderKind::Pardon) }
fn i1155_name(a0: spinglass_guard::items::OrderKind) -> &'static str { <spinglass_guard::items::OrderKind>::name(a0) }
fn i1156(a0: &spinglass_agent::items::ItemInfo) -> core::option::Option<(spinglass_guard::address::Address, spinglass_guard::items::Content<'_>,)> { spinglass_guard::items::decode(a0) }
fn i1157(a0: spinglass_guard::items::OrderKind, a1: spinglass_guard::address::Address, a2: core::option::Option<u64>, a3: u64) -> spinglass_agent::items::ItemWrite { spinglass_guard::items::order(a0, a1, a2, a3) }
fn i1158(_: spinglass_guard::pattern::Match) {}
fn i1158_traits() { fn is<T: core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::pattern::Match>() }
fn i1158f_address(it: spinglass_guard::pattern::Match) -> spinglass_guard::address::Address { it.address }
fn i1158f_count(it: spinglass_guard::pattern::Match) -> usize { it.count }
fn i1159(_: spinglass_guard::pattern::Pattern) {}
fn i1159_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::pattern::Pattern>() }
fn i1159_find(a0: &mut spinglass_guard::pattern::Pattern, a1: &str) -> core::option::Option<spinglass_guard::pattern::Match> { <spinglass_guard::pattern::Pattern>::find(a0, a1) }
fn i1160_has_orders<It: spinglass_guard::protocol::AgentLink>(a0: &It) -> bool { <It as spinglass_guard::protocol::AgentLink>::has_orders(a0) }
fn i1160_has_evidence<It: spinglass_guard::protocol::AgentLink>(a0: &It) -> bool { <It as spinglass_guard::protocol::AgentLink>::has_evidence(a0) }
fn i1160_is_complete<It: spinglass_guard::protocol::AgentLink>(a0: &It) -> bool { <It as spinglass_guard::protocol::AgentLink>::is_complete(a0) }
fn i1160_next<It: spinglass_guard::protocol::AgentLink>(a0: &mut It) -> impl core::future::Future<Output = anyhow::Result<spinglass_agent::items::ItemUpdate>> + core::marker::Send { <It as spinglass_guard::protocol::AgentLink>::next(a0) }
fn i1160_report<It: spinglass_guard::protocol::AgentLink>(a0: &mut It, a1: &spinglass_guard::protocol::GuardReport) -> impl core::future::Future<Output = anyhow::Result<spinglass_guard::protocol::GuardAck>> + core::marker::Send { <It as spinglass_guard::protocol::AgentLink>::report(a0, a1) }
fn i1160_write<It: spinglass_guard::protocol::AgentLink>(a0: &It, a1: &[spinglass_agent::items::ItemWrite]) -> impl core::future::Future<Output = anyhow::Result<std::vec::Vec<core::option::Option<std::string::String>>>> + core::marker::Send { <It as spinglass_guard::protocol::AgentLink>::write(a0, a1) }
fn i1160_is_denied<It: spinglass_guard::protocol::AgentLink>(a0: &anyhow::Error) -> bool { <It as spinglass_guard::protocol::AgentLink>::is_denied(a0) }
use spinglass_guard::protocol::AgentLink as _;
const _: &str = spinglass_guard::protocol::EVIDENCE_TOPIC;
fn i1162(_: spinglass_guard::protocol::GuardAck) {}
fn i1162_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_guard::protocol::GuardAck>() }
fn i1162f_own(it: spinglass_guard::protocol::GuardAck) -> spinglass_guard::protocol::Reporter { it.own }
fn i1162f_clock_offset_ms(it: spinglass_guard::protocol::GuardAck) -> i64 { it.clock_offset_ms }
fn i1162_new(a0: spinglass_guard::protocol::Reporter, a1: i64) -> spinglass_guard::protocol::GuardAck { <spinglass_guard::protocol::GuardAck>::new(a0, a1) }
fn i1163(_: spinglass_guard::protocol::GuardReport) {}
fn i1163_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_guard::protocol::GuardReport>() }
fn i1163f_banned(it: spinglass_guard::protocol::GuardReport) -> std::vec::Vec<spinglass_agent::bans::BanInfo> { it.banned }
fn i1163f_lifted(it: spinglass_guard::protocol::GuardReport) -> std::vec::Vec<(std::string::String, std::string::String,)> { it.lifted }
fn i1163f_counters(it: spinglass_guard::protocol::GuardReport) -> spinglass_agent::bans::GuardCounters { it.counters }
fn i1163f_alarms(it: spinglass_guard::protocol::GuardReport) -> std::vec::Vec<std::string::String> { it.alarms }
const _: &str = spinglass_guard::protocol::ORDERS_TOPIC;
fn i1165(_: spinglass_guard::protocol::Reporter) {}
fn i1165_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_guard::protocol::Reporter>() }
fn i1165f_machine(it: spinglass_guard::protocol::Reporter) -> std::string::String { it.machine }
fn i1165f_id(it: spinglass_guard::protocol::Reporter) -> std::string::String { it.id }
fn i1165_of(a0: &spinglass_agent::items::ItemInfo) -> spinglass_guard::protocol::Reporter { <spinglass_guard::protocol::Reporter>::of(a0) }
async fn i1166<Link: spinglass_guard::protocol::AgentLink, Attempt>(a0: std::sync::Arc<spinglass_guard::config::Config>, a1: (Link, spinglass_guard::protocol::GuardAck,), a2: impl core::ops::Fn() -> Attempt, a3: tokio::sync::mpsc::Receiver<spinglass_guard::address::Address>) -> anyhow::Result<core::convert::Infallible> where Attempt: core::future::Future<Output = anyhow::Result<(Link, spinglass_guard::protocol::GuardAck,)>> + core::marker::Send + 'static { spinglass_guard::run::run(a0, a1, a2, a3).await }
fn i1167(_: spinglass_guard::source::Lines) {}
fn i1167_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::source::Lines>() }
fn i1167_push(a0: &mut spinglass_guard::source::Lines, a1: &[u8]) -> std::vec::Vec<std::string::String> { <spinglass_guard::source::Lines>::push(a0, a1) }
const _: usize = spinglass_guard::source::READ_BYTES;
fn i1169(_: spinglass_guard::source::Source) {}
fn i1169_all(it: &spinglass_guard::source::Source) { match *it { spinglass_guard::source::Source::File(_) => (), spinglass_guard::source::Source::Command(_) => (), spinglass_guard::source::Source::Stdin => (), _ => () } }
fn i1169_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_guard::source::Source>() }
fn i1169v_File(it: &spinglass_guard::source::Source) -> bool { matches!(it, spinglass_guard::source::Source::File(_)) }
fn i1169v_Command(it: &spinglass_guard::source::Source) -> bool { matches!(it, spinglass_guard::source::Source::Command(_)) }
fn i1169v_Stdin(it: &spinglass_guard::source::Source) -> bool { matches!(it, spinglass_guard::source::Source::Stdin) }
fn i1170(_: spinglass_cli_common::adhoc::Demo) {}
fn i1170f_nodes(it: spinglass_cli_common::adhoc::Demo) -> u16 { it.nodes }
fn i1170f_range(it: spinglass_cli_common::adhoc::Demo) -> u16 { it.range }
fn i1170f_speed(it: spinglass_cli_common::adhoc::Demo) -> u16 { it.speed }
fn i1170f_seconds(it: spinglass_cli_common::adhoc::Demo) -> u32 { it.seconds }
fn i1170f_seed(it: spinglass_cli_common::adhoc::Demo) -> u64 { it.seed }
fn i1170f_page(it: spinglass_cli_common::adhoc::Demo) -> core::option::Option<std::path::PathBuf> { it.page }
fn i1171(_: spinglass_cli_common::adhoc::Spreading) {}
fn i1171_all(it: &spinglass_cli_common::adhoc::Spreading) { match *it { spinglass_cli_common::adhoc::Spreading::Flood => (), spinglass_cli_common::adhoc::Spreading::Relays => (), spinglass_cli_common::adhoc::Spreading::Tree => (), _ => () } }
fn i1171_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::adhoc::Spreading>() }
fn i1171v_Flood(it: &spinglass_cli_common::adhoc::Spreading) -> bool { matches!(it, spinglass_cli_common::adhoc::Spreading::Flood) }
fn i1171v_Relays(it: &spinglass_cli_common::adhoc::Spreading) -> bool { matches!(it, spinglass_cli_common::adhoc::Spreading::Relays) }
fn i1171v_Tree(it: &spinglass_cli_common::adhoc::Spreading) -> bool { matches!(it, spinglass_cli_common::adhoc::Spreading::Tree) }
async fn i1172() { spinglass_cli_common::allocator::keep_giving_back().await }
fn i1173() -> u64 { spinglass_cli_common::clock::monotonic_ns() }
const _: u8 = spinglass_cli_common::ending::INTERRUPTED;
const _: core::time::Duration = spinglass_cli_common::ending::STOP_TIMEOUT;
async fn i1176(a0: bool) -> std::io::Result<()> { spinglass_cli_common::ending::interruption(a0).await }
async fn i1177() -> core::convert::Infallible { spinglass_cli_common::ending::keep_postponing().await }
fn i1178(_: spinglass_cli_common::error::Code) {}
fn i1178_all(it: &spinglass_cli_common::error::Code) { match *it { spinglass_cli_common::error::Code::Usage => (), spinglass_cli_common::error::Code::NoAgent => (), spinglass_cli_common::error::Code::Invalid => (), spinglass_cli_common::error::Code::Denied => (), spinglass_cli_common::error::Code::NotFound => (), spinglass_cli_common::error::Code::Conflict => (), spinglass_cli_common::error::Code::Exhausted => (), spinglass_cli_common::error::Code::Unavailable => (), spinglass_cli_common::error::Code::UnknownOutcome => (), spinglass_cli_common::error::Code::Unsupported => (), spinglass_cli_common::error::Code::NoResponders => (), spinglass_cli_common::error::Code::Timeout => (), spinglass_cli_common::error::Code::Busy => (), spinglass_cli_common::error::Code::WorkerFailed => (), spinglass_cli_common::error::Code::WorkerLost => (), spinglass_cli_common::error::Code::Incomplete => (), spinglass_cli_common::error::Code::Failed => (), _ => () } }
fn i1178_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::error::Code>() }
fn i1178v_Usage(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Usage) }
fn i1178v_NoAgent(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::NoAgent) }
fn i1178v_Invalid(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Invalid) }
fn i1178v_Denied(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Denied) }
fn i1178v_NotFound(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::NotFound) }
fn i1178v_Conflict(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Conflict) }
fn i1178v_Exhausted(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Exhausted) }
fn i1178v_Unavailable(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Unavailable) }
fn i1178v_UnknownOutcome(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::UnknownOutcome) }
fn i1178v_Unsupported(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Unsupported) }
fn i1178v_NoResponders(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::NoResponders) }
fn i1178v_Timeout(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Timeout) }
fn i1178v_Busy(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Busy) }
fn i1178v_WorkerFailed(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::WorkerFailed) }
fn i1178v_WorkerLost(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::WorkerLost) }
fn i1178v_Incomplete(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Incomplete) }
fn i1178v_Failed(it: &spinglass_cli_common::error::Code) -> bool { matches!(it, spinglass_cli_common::error::Code::Failed) }
fn i1178_with(a0: spinglass_cli_common::error::Code, a1: impl core::convert::Into<std::string::String>) -> spinglass_cli_common::error::Failure { <spinglass_cli_common::error::Code>::with(a0, a1) }
fn i1178_of(a0: &anyhow::Error) -> spinglass_cli_common::error::Code { <spinglass_cli_common::error::Code>::of(a0) }
fn i1179(_: spinglass_cli_common::error::Failure) {}
fn i1179_traits() { fn is<T: core::clone::Clone + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::error::Failure>() }
fn i1179_of(a0: &anyhow::Error) -> spinglass_cli_common::error::Failure { <spinglass_cli_common::error::Failure>::of(a0) }
fn i1179_print(a0: &spinglass_cli_common::error::Failure) { <spinglass_cli_common::error::Failure>::print(a0) }
fn i1180(_: spinglass_cli_common::error::NoAnswer) {}
fn i1180_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::error::NoAnswer>() }
fn i1180_new(a0: impl core::convert::Into<std::string::String>) -> spinglass_cli_common::error::NoAnswer { <spinglass_cli_common::error::NoAnswer>::new(a0) }
const _: () = { let _ = spinglass_cli_common::error::exit_with_usage; };
use spinglass_cli_common::member::payload::HEADER_BYTES as _;
const _: usize = spinglass_cli_common::member::HEADER_BYTES;
fn i1183(_: spinglass_cli_common::member::Orders) {}
fn i1183_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::Orders>() }
async fn i1183_start() -> anyhow::Result<(spinglass_cli_common::member::protocol::Setup, spinglass_cli_common::member::Orders,)> { <spinglass_cli_common::member::Orders>::start().await }
async fn i1183_next(a0: &mut spinglass_cli_common::member::Orders) -> anyhow::Result<core::option::Option<spinglass_cli_common::member::protocol::Order>> { <spinglass_cli_common::member::Orders>::next(a0).await }
fn i1184_join<It: spinglass_cli_common::member::adapter::Client>(a0: &mut It, a1: usize, a2: &[core::net::SocketAddr]) -> impl core::future::Future<Output = anyhow::Result<It::Publisher>> { <It as spinglass_cli_common::member::adapter::Client>::join(a0, a1, a2) }
fn i1184_hear<It: spinglass_cli_common::member::adapter::Client>(a0: &mut It, a1: impl core::ops::FnMut(&[u8])) -> impl core::future::Future<Output = anyhow::Result<()>> { <It as spinglass_cli_common::member::adapter::Client>::hear(a0, a1) }
use spinglass_cli_common::member::adapter::Client as _;
async fn i1185(a0: impl spinglass_cli_common::member::adapter::Client, a1: usize, a2: core::net::SocketAddr, a3: &mut spinglass_cli_common::member::Orders) -> anyhow::Result<()> { spinglass_cli_common::member::adapter::serve(a0, a1, a2, a3).await }
use spinglass_cli_common::member::node::builder as _;
fn i1186(a0: &spinglass_cli_common::member::protocol::Setup) -> spinglass::Builder { spinglass_cli_common::member::builder(a0) }
use spinglass_cli_common::member::load::Emission as _;
fn i1187(_: spinglass_cli_common::member::emit::Emission) {}
fn i1187_all(it: &spinglass_cli_common::member::emit::Emission) { match *it { spinglass_cli_common::member::emit::Emission { step: _, count: _, bytes: _, rate: _, tick: _, time: _ } => () } }
fn i1187_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::emit::Emission>() }
fn i1187f_step(it: spinglass_cli_common::member::emit::Emission) -> u32 { it.step }
fn i1187f_count(it: spinglass_cli_common::member::emit::Emission) -> u64 { it.count }
fn i1187f_bytes(it: spinglass_cli_common::member::emit::Emission) -> usize { it.bytes }
fn i1187f_rate(it: spinglass_cli_common::member::emit::Emission) -> f64 { it.rate }
fn i1187f_tick(it: spinglass_cli_common::member::emit::Emission) -> core::time::Duration { it.tick }
fn i1187f_time(it: spinglass_cli_common::member::emit::Emission) -> core::time::Duration { it.time }
fn i1187_eager(a0: u32, a1: usize, a2: f64) -> spinglass_cli_common::member::emit::Emission { <spinglass_cli_common::member::emit::Emission>::eager(a0, a1, a2) }
async fn i1188(a0: spinglass::Group, a1: u32, a2: std::path::PathBuf, a3: usize, a4: f64) -> anyhow::Result<u64> { spinglass_cli_common::member::emit::file(a0, a1, a2, a3, a4).await }
use spinglass_cli_common::member::load::in_background as _;
fn i1189<P: core::convert::Into<spinglass_cli_common::member::load::Published>>(a0: impl core::future::Future<Output = anyhow::Result<P>> + core::marker::Send + 'static) { spinglass_cli_common::member::emit::in_background(a0) }
async fn i1190(a0: &spinglass::Group, a1: u32, a2: &str) -> anyhow::Result<()> { spinglass_cli_common::member::emit::line(a0, a1, a2).await }
async fn i1191(a0: std::vec::Vec<spinglass::Group>, a1: spinglass_cli_common::member::emit::Emission) -> anyhow::Result<spinglass_cli_common::member::load::Published> { spinglass_cli_common::member::emit::numbered(a0, a1).await }
fn i1192(_: spinglass_cli_common::member::load::Published) {}
fn i1192_all(it: &spinglass_cli_common::member::load::Published) { match *it { spinglass_cli_common::member::load::Published { count: _, held: _ } => () } }
fn i1192_traits() { fn is<T: core::convert::From<u64> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::load::Published>() }
fn i1192f_count(it: spinglass_cli_common::member::load::Published) -> u64 { it.count }
fn i1192f_held(it: spinglass_cli_common::member::load::Published) -> spinglass_cli_common::statistics::Histogram { it.held }
fn i1193_offer<It: spinglass_cli_common::member::load::Publisher>(a0: &It, a1: std::vec::Vec<u8>) -> impl core::future::Future<Output = anyhow::Result<()>> + core::marker::Send { <It as spinglass_cli_common::member::load::Publisher>::offer(a0, a1) }
use spinglass_cli_common::member::load::Publisher as _;
fn i1194(_: spinglass_cli_common::member::load::Schedule) {}
fn i1194_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::load::Schedule>() }
fn i1194_new(a0: f64, a1: core::time::Duration) -> anyhow::Result<spinglass_cli_common::member::load::Schedule> { <spinglass_cli_common::member::load::Schedule>::new(a0, a1) }
async fn i1194_await_turn(a0: &spinglass_cli_common::member::load::Schedule, a1: u64) -> anyhow::Result<u64> { <spinglass_cli_common::member::load::Schedule>::await_turn(a0, a1).await }
async fn i1195<P: spinglass_cli_common::member::load::Publisher>(a0: &[P], a1: spinglass_cli_common::member::emit::Emission) -> anyhow::Result<spinglass_cli_common::member::load::Published> { spinglass_cli_common::member::load::numbered(a0, a1).await }
async fn i1196(a0: &spinglass::Node) -> spinglass_cli_common::member::protocol::Counters { spinglass_cli_common::member::node::counters(a0).await }
async fn i1197(a0: &spinglass_cli_common::member::protocol::Setup, a1: spinglass::Builder, a2: &mut spinglass_cli_common::member::Orders) -> anyhow::Result<()> { spinglass_cli_common::member::node::run(a0, a1, a2).await }
async fn i1198(a0: &spinglass_cli_common::member::protocol::Setup, a1: spinglass::Builder) -> anyhow::Result<spinglass::Node> { spinglass_cli_common::member::node::start(a0, a1).await }
fn i1199(_: spinglass_cli_common::member::payload::Header) {}
fn i1199_all(it: &spinglass_cli_common::member::payload::Header) { match *it { spinglass_cli_common::member::payload::Header { kind: _, step: _, number: _, sent_ns: _ } => () } }
fn i1199_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::payload::Header>() }
fn i1199f_kind(it: spinglass_cli_common::member::payload::Header) -> spinglass_cli_common::member::payload::Kind { it.kind }
fn i1199f_step(it: spinglass_cli_common::member::payload::Header) -> u32 { it.step }
fn i1199f_number(it: spinglass_cli_common::member::payload::Header) -> u64 { it.number }
fn i1199f_sent_ns(it: spinglass_cli_common::member::payload::Header) -> u64 { it.sent_ns }
fn i1199_sender(a0: &spinglass_cli_common::member::payload::Header) -> usize { <spinglass_cli_common::member::payload::Header>::sender(a0) }
fn i1199_with(a0: spinglass_cli_common::member::payload::Header, a1: &[u8]) -> std::vec::Vec<u8> { <spinglass_cli_common::member::payload::Header>::with(a0, a1) }
fn i1199_split(a0: &[u8]) -> core::option::Option<(spinglass_cli_common::member::payload::Header, &[u8],)> { <spinglass_cli_common::member::payload::Header>::split(a0) }
fn i1200(_: spinglass_cli_common::member::payload::Kind) {}
fn i1200_all(it: &spinglass_cli_common::member::payload::Kind) { match *it { spinglass_cli_common::member::payload::Kind::Counted => (), spinglass_cli_common::member::payload::Kind::Piece => (), spinglass_cli_common::member::payload::Kind::End => (), spinglass_cli_common::member::payload::Kind::Line => () } }
fn i1200_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::member::payload::Kind>() }
fn i1200v_Counted(it: &spinglass_cli_common::member::payload::Kind) -> bool { matches!(it, spinglass_cli_common::member::payload::Kind::Counted) }
fn i1200v_Piece(it: &spinglass_cli_common::member::payload::Kind) -> bool { matches!(it, spinglass_cli_common::member::payload::Kind::Piece) }
fn i1200v_End(it: &spinglass_cli_common::member::payload::Kind) -> bool { matches!(it, spinglass_cli_common::member::payload::Kind::End) }
fn i1200v_Line(it: &spinglass_cli_common::member::payload::Kind) -> bool { matches!(it, spinglass_cli_common::member::payload::Kind::Line) }
fn i1201(a0: usize) -> u64 { spinglass_cli_common::member::payload::first_number(a0) }
fn i1202(_: spinglass_cli_common::member::protocol::About) {}
fn i1202_all(it: &spinglass_cli_common::member::protocol::About) { match *it { spinglass_cli_common::member::protocol::About { name: _, protection: _, processes: _ } => () } }
fn i1202_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::About>() }
fn i1202f_name(it: spinglass_cli_common::member::protocol::About) -> std::string::String { it.name }
fn i1202f_protection(it: spinglass_cli_common::member::protocol::About) -> std::string::String { it.protection }
fn i1202f_processes(it: spinglass_cli_common::member::protocol::About) -> std::vec::Vec<i32> { it.processes }
fn i1203(_: spinglass_cli_common::member::protocol::Counters) {}
fn i1203_all(it: &spinglass_cli_common::member::protocol::Counters) { match *it { spinglass_cli_common::member::protocol::Counters { bytes_sent: _, datagrams_sent: _, repairs_sent: _, repairs_received: _, surplus: _, signatures_checked: _, refused: _, reply_datagrams: _, removed: _, loss_ppm: _, untaken: _ } => () } }
fn i1203_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Counters>() }
fn i1203f_bytes_sent(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.bytes_sent }
fn i1203f_datagrams_sent(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.datagrams_sent }
fn i1203f_repairs_sent(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.repairs_sent }
fn i1203f_repairs_received(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.repairs_received }
fn i1203f_surplus(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.surplus }
fn i1203f_signatures_checked(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.signatures_checked }
fn i1203f_refused(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.refused }
fn i1203f_reply_datagrams(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.reply_datagrams }
fn i1203f_removed(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.removed }
fn i1203f_loss_ppm(it: spinglass_cli_common::member::protocol::Counters) -> u32 { it.loss_ppm }
fn i1203f_untaken(it: spinglass_cli_common::member::protocol::Counters) -> u64 { it.untaken }
fn i1204(_: spinglass_cli_common::member::protocol::Order) {}
fn i1204_all(it: &spinglass_cli_common::member::protocol::Order) { match *it { spinglass_cli_common::member::protocol::Order::Await { members: _, peers: _ } => (), spinglass_cli_common::member::protocol::Order::Step(_) => (), spinglass_cli_common::member::protocol::Order::Emit { count: _, bytes: _, rate: _, tick_us: _ } => (), spinglass_cli_common::member::protocol::Order::Eager { bytes: _, seconds: _ } => (), spinglass_cli_common::member::protocol::Order::Stream { file: _, piece_bytes: _, rate: _ } => (), spinglass_cli_common::member::protocol::Order::Line { text: _ } => (), spinglass_cli_common::member::protocol::Order::Flood { to: _, segment_bytes: _, seconds: _ } => (), spinglass_cli_common::member::protocol::Order::Tell => (), spinglass_cli_common::member::protocol::Order::Load { load: _ } => (), spinglass_cli_common::member::protocol::Order::Install { name: _, sql: _ } => (), spinglass_cli_common::member::protocol::Order::Drop { share: _ } => (), spinglass_cli_common::member::protocol::Order::WatchRoot => (), spinglass_cli_common::member::protocol::Order::Watch(_) => () } }
fn i1204_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Order>() }
fn i1204v_Await(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Await { members: _, peers: _, .. }) }
fn i1204v_Step(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Step(_)) }
fn i1204v_Emit(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Emit { count: _, bytes: _, rate: _, tick_us: _, .. }) }
fn i1204v_Eager(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Eager { bytes: _, seconds: _, .. }) }
fn i1204v_Stream(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Stream { file: _, piece_bytes: _, rate: _, .. }) }
fn i1204v_Line(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Line { text: _, .. }) }
fn i1204v_Flood(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Flood { to: _, segment_bytes: _, seconds: _, .. }) }
fn i1204v_Tell(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Tell) }
fn i1204v_Load(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Load { load: _, .. }) }
fn i1204v_Install(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Install { name: _, sql: _, .. }) }
fn i1204v_Drop(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Drop { share: _, .. }) }
fn i1204v_WatchRoot(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::WatchRoot) }
fn i1204v_Watch(it: &spinglass_cli_common::member::protocol::Order) -> bool { matches!(it, spinglass_cli_common::member::protocol::Order::Watch(_)) }
fn i1205(_: spinglass_cli_common::member::protocol::Progress) {}
fn i1205_all(it: &spinglass_cli_common::member::protocol::Progress) { match *it { spinglass_cli_common::member::protocol::Progress { messages: _, gaps: _, repairs_sent: _, repairs_received: _ } => () } }
fn i1205_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Progress>() }
fn i1205f_messages(it: spinglass_cli_common::member::protocol::Progress) -> u64 { it.messages }
fn i1205f_gaps(it: spinglass_cli_common::member::protocol::Progress) -> u64 { it.gaps }
fn i1205f_repairs_sent(it: spinglass_cli_common::member::protocol::Progress) -> u64 { it.repairs_sent }
fn i1205f_repairs_received(it: spinglass_cli_common::member::protocol::Progress) -> u64 { it.repairs_received }
fn i1206(_: spinglass_cli_common::member::protocol::Report) {}
fn i1206_all(it: &spinglass_cli_common::member::protocol::Report) { match *it { spinglass_cli_common::member::protocol::Report::About(_) => (), spinglass_cli_common::member::protocol::Report::Bound { address: _, datagram_bytes: _ } => (), spinglass_cli_common::member::protocol::Report::Ready => (), spinglass_cli_common::member::protocol::Report::Published { count: _, seconds: _, held: _ } => (), spinglass_cli_common::member::protocol::Report::Progress(_) => (), spinglass_cli_common::member::protocol::Report::Tally(_) => (), spinglass_cli_common::member::protocol::Report::Changed { at_ns: _ } => (), spinglass_cli_common::member::protocol::Report::Root(_) => (), spinglass_cli_common::member::protocol::Report::Reached { at_ns: _ } => (), spinglass_cli_common::member::protocol::Report::Trouble(_) => () } }
fn i1206_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Report>() }
fn i1206v_About(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::About(_)) }
fn i1206v_Bound(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Bound { address: _, datagram_bytes: _, .. }) }
fn i1206v_Ready(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Ready) }
fn i1206v_Published(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Published { count: _, seconds: _, held: _, .. }) }
fn i1206v_Progress(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Progress(_)) }
fn i1206v_Tally(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Tally(_)) }
fn i1206v_Changed(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Changed { at_ns: _, .. }) }
fn i1206v_Root(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Root(_)) }
fn i1206v_Reached(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Reached { at_ns: _, .. }) }
fn i1206v_Trouble(it: &spinglass_cli_common::member::protocol::Report) -> bool { matches!(it, spinglass_cli_common::member::protocol::Report::Trouble(_)) }
fn i1207(_: spinglass_cli_common::member::protocol::Root) {}
fn i1207_all(it: &spinglass_cli_common::member::protocol::Root) { match *it { spinglass_cli_common::member::protocol::Root { at_ns: _, zones: _ } => () } }
fn i1207_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Root>() }
fn i1207f_at_ns(it: spinglass_cli_common::member::protocol::Root) -> u64 { it.at_ns }
fn i1207f_zones(it: spinglass_cli_common::member::protocol::Root) -> std::vec::Vec<spinglass_cli_common::member::protocol::RootZone> { it.zones }
fn i1208(_: spinglass_cli_common::member::protocol::RootZone) {}
fn i1208_all(it: &spinglass_cli_common::member::protocol::RootZone) { match *it { spinglass_cli_common::member::protocol::RootZone { name: _, members: _, load: _ } => () } }
fn i1208_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::RootZone>() }
fn i1208f_name(it: spinglass_cli_common::member::protocol::RootZone) -> std::string::String { it.name }
fn i1208f_members(it: spinglass_cli_common::member::protocol::RootZone) -> i64 { it.members }
fn i1208f_load(it: spinglass_cli_common::member::protocol::RootZone) -> core::option::Option<f64> { it.load }
fn i1209(_: spinglass_cli_common::member::protocol::Setup) {}
fn i1209_all(it: &spinglass_cli_common::member::protocol::Setup) { match *it { spinglass_cli_common::member::protocol::Setup { seeds: _, group_key: _, datagram_bytes: _, multicast: _, drop_probability: _, nines: _, raw: _, progress_ms: _, record: _, regions: _, index: _, table_round_ms: _, round_ms: _, finds_pace: _, bind: _, state: _, fixed_port: _, credentials: _, keyless: _, hostile: _, ratings: _, topics: _, usual: _, ordered: _, founder: _ } => () } }
fn i1209_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Setup>() }
fn i1209f_seeds(it: spinglass_cli_common::member::protocol::Setup) -> std::vec::Vec<core::net::SocketAddr> { it.seeds }
fn i1209f_group_key(it: spinglass_cli_common::member::protocol::Setup) -> [u8; 32] { it.group_key }
fn i1209f_datagram_bytes(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<usize> { it.datagram_bytes }
fn i1209f_multicast(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<core::net::SocketAddr> { it.multicast }
fn i1209f_drop_probability(it: spinglass_cli_common::member::protocol::Setup) -> f64 { it.drop_probability }
fn i1209f_nines(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<u8> { it.nines }
fn i1209f_raw(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.raw }
fn i1209f_progress_ms(it: spinglass_cli_common::member::protocol::Setup) -> u64 { it.progress_ms }
fn i1209f_record(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.record }
fn i1209f_regions(it: spinglass_cli_common::member::protocol::Setup) -> std::vec::Vec<std::string::String> { it.regions }
fn i1209f_index(it: spinglass_cli_common::member::protocol::Setup) -> usize { it.index }
fn i1209f_table_round_ms(it: spinglass_cli_common::member::protocol::Setup) -> u64 { it.table_round_ms }
fn i1209f_round_ms(it: spinglass_cli_common::member::protocol::Setup) -> u64 { it.round_ms }
fn i1209f_finds_pace(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.finds_pace }
fn i1209f_bind(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<core::net::SocketAddr> { it.bind }
fn i1209f_state(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.state }
fn i1209f_fixed_port(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.fixed_port }
fn i1209f_credentials(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.credentials }
fn i1209f_keyless(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.keyless }
fn i1209f_hostile(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.hostile }
fn i1209f_ratings(it: spinglass_cli_common::member::protocol::Setup) -> std::vec::Vec<f64> { it.ratings }
fn i1209f_topics(it: spinglass_cli_common::member::protocol::Setup) -> core::option::Option<spinglass_cli_common::member::protocol::Topics> { it.topics }
fn i1209f_usual(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.usual }
fn i1209f_ordered(it: spinglass_cli_common::member::protocol::Setup) -> bool { it.ordered }
fn i1209f_founder(it: spinglass_cli_common::member::protocol::Setup) -> usize { it.founder }
fn i1209_is_plain(a0: &spinglass_cli_common::member::protocol::Setup) -> bool { <spinglass_cli_common::member::protocol::Setup>::is_plain(a0) }
fn i1210(_: spinglass_cli_common::member::protocol::Step) {}
fn i1210_all(it: &spinglass_cli_common::member::protocol::Step) { match *it { spinglass_cli_common::member::protocol::Step { number: _, begin_ns: _, bin_ns: _ } => () } }
fn i1210_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Step>() }
fn i1210f_number(it: spinglass_cli_common::member::protocol::Step) -> u32 { it.number }
fn i1210f_begin_ns(it: spinglass_cli_common::member::protocol::Step) -> u64 { it.begin_ns }
fn i1210f_bin_ns(it: spinglass_cli_common::member::protocol::Step) -> u64 { it.bin_ns }
fn i1211(_: spinglass_cli_common::member::protocol::Tally) {}
fn i1211_all(it: &spinglass_cli_common::member::protocol::Tally) { match *it { spinglass_cli_common::member::protocol::Tally { step: _, messages: _, bytes: _, lines: _, next: _, missing: _, missing_untold: _, disordered: _, gaps: _, packets_lost: _, gap_at_end: _, announced: _, hash_matches: _, worst_off: _, first_ns: _, last_ns: _, bins: _, ages: _, queued: _, stats: _ } => () } }
fn i1211_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Tally>() }
fn i1211f_step(it: spinglass_cli_common::member::protocol::Tally) -> u32 { it.step }
fn i1211f_messages(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.messages }
fn i1211f_bytes(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.bytes }
fn i1211f_lines(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.lines }
fn i1211f_next(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.next }
fn i1211f_missing(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.missing }
fn i1211f_missing_untold(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.missing_untold }
fn i1211f_disordered(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.disordered }
fn i1211f_gaps(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.gaps }
fn i1211f_packets_lost(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.packets_lost }
fn i1211f_gap_at_end(it: spinglass_cli_common::member::protocol::Tally) -> bool { it.gap_at_end }
fn i1211f_announced(it: spinglass_cli_common::member::protocol::Tally) -> core::option::Option<u64> { it.announced }
fn i1211f_hash_matches(it: spinglass_cli_common::member::protocol::Tally) -> core::option::Option<bool> { it.hash_matches }
fn i1211f_worst_off(it: spinglass_cli_common::member::protocol::Tally) -> f64 { it.worst_off }
fn i1211f_first_ns(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.first_ns }
fn i1211f_last_ns(it: spinglass_cli_common::member::protocol::Tally) -> u64 { it.last_ns }
fn i1211f_bins(it: spinglass_cli_common::member::protocol::Tally) -> std::vec::Vec<u32> { it.bins }
fn i1211f_ages(it: spinglass_cli_common::member::protocol::Tally) -> std::vec::Vec<(u32, u64,)> { it.ages }
fn i1211f_queued(it: spinglass_cli_common::member::protocol::Tally) -> std::vec::Vec<(u32, u64,)> { it.queued }
fn i1211f_stats(it: spinglass_cli_common::member::protocol::Tally) -> spinglass_cli_common::member::protocol::Counters { it.stats }
fn i1212(_: spinglass_cli_common::member::protocol::Topics) {}
fn i1212_all(it: &spinglass_cli_common::member::protocol::Topics) { match *it { spinglass_cli_common::member::protocol::Topics { count: _, each: _, members: _ } => () } }
fn i1212_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Topics>() }
fn i1212f_count(it: spinglass_cli_common::member::protocol::Topics) -> usize { it.count }
fn i1212f_each(it: spinglass_cli_common::member::protocol::Topics) -> usize { it.each }
fn i1212f_members(it: spinglass_cli_common::member::protocol::Topics) -> usize { it.members }
fn i1213(_: spinglass_cli_common::member::protocol::Watch) {}
fn i1213_all(it: &spinglass_cli_common::member::protocol::Watch) { match *it { spinglass_cli_common::member::protocol::Watch { name: _, number: _ } => () } }
fn i1213_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli_common::member::protocol::Watch>() }
fn i1213f_name(it: spinglass_cli_common::member::protocol::Watch) -> std::string::String { it.name }
fn i1213f_number(it: spinglass_cli_common::member::protocol::Watch) -> f64 { it.number }
use spinglass_cli_common::member::node::reach as _;
async fn i1214(a0: &mut spinglass::Table, a1: core::option::Option<&spinglass_cli_common::member::protocol::Watch>) -> anyhow::Result<u64> { spinglass_cli_common::member::reach(a0, a1).await }
async fn i1215(a0: impl core::future::Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> { spinglass_cli_common::member::report_failure(a0).await }
async fn i1216(a0: core::option::Option<core::net::SocketAddr>) -> anyhow::Result<()> { spinglass_cli_common::member::run(a0).await }
fn i1217(a0: &spinglass_cli_common::member::protocol::Report) -> anyhow::Result<()> { spinglass_cli_common::member::send_report(a0) }
fn i1218(a0: &spinglass_cli_common::member::protocol::Report) -> anyhow::Result<()> { spinglass_cli_common::member::tell(a0) }
async fn i1219(a0: impl core::future::Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> { spinglass_cli_common::member::telling(a0).await }
fn i1220(_: spinglass_cli_common::network::Mode) {}
fn i1220_all(it: &spinglass_cli_common::network::Mode) { match *it { spinglass_cli_common::network::Mode::Auto => (), spinglass_cli_common::network::Mode::Multicast => (), spinglass_cli_common::network::Mode::Trees => () } }
fn i1220_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::network::Mode>() }
fn i1220v_Auto(it: &spinglass_cli_common::network::Mode) -> bool { matches!(it, spinglass_cli_common::network::Mode::Auto) }
fn i1220v_Multicast(it: &spinglass_cli_common::network::Mode) -> bool { matches!(it, spinglass_cli_common::network::Mode::Multicast) }
fn i1220v_Trees(it: &spinglass_cli_common::network::Mode) -> bool { matches!(it, spinglass_cli_common::network::Mode::Trees) }
fn i1221(_: spinglass_cli_common::network::Spread) {}
fn i1221_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::network::Spread>() }
fn i1221_choose(a0: spinglass_cli_common::network::Mode) -> anyhow::Result<spinglass_cli_common::network::Spread> { <spinglass_cli_common::network::Spread>::choose(a0) }
fn i1221_by_group(a0: core::net::SocketAddr) -> spinglass_cli_common::network::Spread { <spinglass_cli_common::network::Spread>::by_group(a0) }
fn i1221_name(a0: &spinglass_cli_common::network::Spread) -> &'static str { <spinglass_cli_common::network::Spread>::name(a0) }
fn i1221_multicast(a0: &spinglass_cli_common::network::Spread) -> core::option::Option<core::net::SocketAddr> { <spinglass_cli_common::network::Spread>::multicast(a0) }
fn i1221_setup(a0: &spinglass_cli_common::network::Spread, a1: core::option::Option<usize>) -> spinglass_cli_common::member::protocol::Setup { <spinglass_cli_common::network::Spread>::setup(a0, a1) }
fn i1222(_: spinglass_cli_common::output::Format) {}
fn i1222_all(it: &spinglass_cli_common::output::Format) { match *it { spinglass_cli_common::output::Format::Text => (), spinglass_cli_common::output::Format::Json => () } }
fn i1222_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::output::Format>() }
fn i1222v_Text(it: &spinglass_cli_common::output::Format) -> bool { matches!(it, spinglass_cli_common::output::Format::Text) }
fn i1222v_Json(it: &spinglass_cli_common::output::Format) -> bool { matches!(it, spinglass_cli_common::output::Format::Json) }
fn i1222_new(a0: bool) -> spinglass_cli_common::output::Format { <spinglass_cli_common::output::Format>::new(a0) }
fn i1222_print<R: serde::Serialize>(a0: spinglass_cli_common::output::Format, a1: &R, a2: impl core::ops::FnOnce(&R) -> std::string::String) -> anyhow::Result<()> { <spinglass_cli_common::output::Format>::print(a0, a1, a2) }
const _: () = { let _ = <spinglass_cli_common::output::Format>::bar; };
fn i1222_say(a0: spinglass_cli_common::output::Format, a1: &str) { <spinglass_cli_common::output::Format>::say(a0, a1) }
fn i1223(_: spinglass_cli_common::output::Unread) {}
fn i1223_all(it: &spinglass_cli_common::output::Unread) { match *it { spinglass_cli_common::output::Unread => () } }
fn i1223_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::output::Unread>() }
fn i1224(_: spinglass_cli_common::output::Verdict) {}
fn i1224_all(it: &spinglass_cli_common::output::Verdict) { match *it { spinglass_cli_common::output::Verdict::Good => (), spinglass_cli_common::output::Verdict::Bad => (), spinglass_cli_common::output::Verdict::Interrupted => (), spinglass_cli_common::output::Verdict::Ended(_) => () } }
fn i1224_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<bool> + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::output::Verdict>() }
fn i1224v_Good(it: &spinglass_cli_common::output::Verdict) -> bool { matches!(it, spinglass_cli_common::output::Verdict::Good) }
fn i1224v_Bad(it: &spinglass_cli_common::output::Verdict) -> bool { matches!(it, spinglass_cli_common::output::Verdict::Bad) }
fn i1224v_Interrupted(it: &spinglass_cli_common::output::Verdict) -> bool { matches!(it, spinglass_cli_common::output::Verdict::Interrupted) }
fn i1224v_Ended(it: &spinglass_cli_common::output::Verdict) -> bool { matches!(it, spinglass_cli_common::output::Verdict::Ended(_)) }
fn i1225(a0: &str, a1: usize) -> std::string::String { spinglass_cli_common::output::cut(a0, a1) }
fn i1226() -> core::option::Option<usize> { spinglass_cli_common::output::of_terminal() }
fn i1227(a0: &str, a1: usize) -> std::string::String { spinglass_cli_common::output::padded(a0, a1) }
fn i1228(a0: &[&str], a1: &[std::vec::Vec<std::string::String>]) -> std::string::String { spinglass_cli_common::output::table(a0, a1) }
fn i1229(a0: std::io::Error) -> anyhow::Error { spinglass_cli_common::output::unwritten(a0) }
fn i1230(a0: &str) -> usize { spinglass_cli_common::output::width(a0) }
fn i1231(a0: &[u8]) -> anyhow::Result<()> { spinglass_cli_common::output::write(a0) }
fn i1232(_: spinglass_cli_common::plan::PlanOptions) {}
fn i1232_traits() { fn is<T: core::fmt::Debug>() {} is::<spinglass_cli_common::plan::PlanOptions>() }
fn i1233(a0: &str) -> anyhow::Result<usize, std::string::String> { spinglass_cli_common::plan::group_size(a0) }
fn i1234(a0: &spinglass_cli_common::plan::PlanOptions, a1: spinglass_cli_common::output::Format) -> anyhow::Result<spinglass_cli_common::output::Verdict> { spinglass_cli_common::plan::run(a0, a1) }
fn i1235(a0: &str) -> anyhow::Result<f64, std::string::String> { spinglass_cli_common::plan::share(a0) }
fn i1236(_: spinglass_cli_common::processes::Launcher) {}
fn i1236_all(it: &spinglass_cli_common::processes::Launcher) { match *it { spinglass_cli_common::processes::Launcher { program: _, places: _ } => () } }
fn i1236_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::processes::Launcher>() }
fn i1236f_program(it: spinglass_cli_common::processes::Launcher) -> spinglass_cli_common::processes::Program { it.program }
fn i1236f_places(it: spinglass_cli_common::processes::Launcher) -> std::vec::Vec<(std::string::String, core::net::SocketAddr,)> { it.places }
fn i1237(_: spinglass_cli_common::processes::Processes) {}
fn i1237_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_cli_common::processes::Processes>() }
async fn i1237_start(a0: usize, a1: &spinglass_cli_common::member::protocol::Setup) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::start(a0, a1).await }
async fn i1237_start_with(a0: usize, a1: usize, a2: &spinglass_cli_common::member::protocol::Setup) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::start_with(a0, a1, a2).await }
async fn i1237_launch(a0: &spinglass_cli_common::processes::Launcher, a1: usize, a2: usize, a3: &spinglass_cli_common::member::protocol::Setup) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::launch(a0, a1, a2, a3).await }
async fn i1237_launch_with(a0: &spinglass_cli_common::processes::Launcher, a1: &[std::ffi::OsString], a2: usize, a3: usize, a4: &spinglass_cli_common::member::protocol::Setup) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::launch_with(a0, a1, a2, a3, a4).await }
async fn i1237_start_advertising(a0: &[core::net::SocketAddr], a1: &[core::net::SocketAddr], a2: &spinglass_cli_common::member::protocol::Setup) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::start_advertising(a0, a1, a2).await }
async fn i1237_start_each(a0: &spinglass_cli_common::processes::Launcher, a1: &[spinglass_cli_common::member::protocol::Setup], a2: usize) -> anyhow::Result<spinglass_cli_common::processes::Processes> { <spinglass_cli_common::processes::Processes>::start_each(a0, a1, a2).await }
fn i1237_count(a0: &spinglass_cli_common::processes::Processes) -> usize { <spinglass_cli_common::processes::Processes>::count(a0) }
fn i1237_datagram_bytes(a0: &spinglass_cli_common::processes::Processes) -> usize { <spinglass_cli_common::processes::Processes>::datagram_bytes(a0) }
fn i1237_about(a0: &spinglass_cli_common::processes::Processes) -> core::option::Option<&spinglass_cli_common::member::protocol::About> { <spinglass_cli_common::processes::Processes>::about(a0) }
const _: () = { let _ = <spinglass_cli_common::processes::Processes>::pids; };
fn i1237_addresses(a0: &spinglass_cli_common::processes::Processes) -> std::vec::Vec<core::net::SocketAddr> { <spinglass_cli_common::processes::Processes>::addresses(a0) }
fn i1237_progress(a0: &spinglass_cli_common::processes::Processes) -> impl core::iter::Iterator<Item = &spinglass_cli_common::member::protocol::Progress> { <spinglass_cli_common::processes::Processes>::progress(a0) }
fn i1237_progress_with_times(a0: &spinglass_cli_common::processes::Processes) -> impl core::iter::Iterator<Item = (&spinglass_cli_common::member::protocol::Progress, tokio::time::Instant,)> { <spinglass_cli_common::processes::Processes>::progress_with_times(a0) }
fn i1237_progress_told(a0: &spinglass_cli_common::processes::Processes) -> impl core::iter::Iterator<Item = (&spinglass_cli_common::member::protocol::Progress, tokio::time::Instant,)> { <spinglass_cli_common::processes::Processes>::progress_told(a0) }
fn i1237_roots(a0: &spinglass_cli_common::processes::Processes) -> &[spinglass_cli_common::member::protocol::Root] { <spinglass_cli_common::processes::Processes>::roots(a0) }
fn i1237_change_of(a0: &spinglass_cli_common::processes::Processes, a1: usize) -> core::option::Option<u64> { <spinglass_cli_common::processes::Processes>::change_of(a0, a1) }
fn i1237_forget_changes(a0: &mut spinglass_cli_common::processes::Processes) { <spinglass_cli_common::processes::Processes>::forget_changes(a0) }
async fn i1237_order(a0: &mut spinglass_cli_common::processes::Processes, a1: usize, a2: &spinglass_cli_common::member::protocol::Order) -> anyhow::Result<()> { <spinglass_cli_common::processes::Processes>::order(a0, a1, a2).await }
async fn i1237_order_all(a0: &mut spinglass_cli_common::processes::Processes, a1: &spinglass_cli_common::member::protocol::Order) -> anyhow::Result<()> { <spinglass_cli_common::processes::Processes>::order_all(a0, a1).await }
async fn i1237_begin_step(a0: &mut spinglass_cli_common::processes::Processes, a1: core::time::Duration) -> anyhow::Result<spinglass_cli_common::member::protocol::Step> { <spinglass_cli_common::processes::Processes>::begin_step(a0, a1).await }
async fn i1237_begin_step_confirmed(a0: &mut spinglass_cli_common::processes::Processes, a1: core::time::Duration, a2: &[usize]) -> anyhow::Result<spinglass_cli_common::member::protocol::Step> { <spinglass_cli_common::processes::Processes>::begin_step_confirmed(a0, a1, a2).await }
async fn i1237_await_published(a0: &mut spinglass_cli_common::processes::Processes, a1: core::time::Duration) -> anyhow::Result<(spinglass_cli_common::member::load::Published, f64,)> { <spinglass_cli_common::processes::Processes>::await_published(a0, a1).await }
async fn i1237_await_senders(a0: &mut spinglass_cli_common::processes::Processes, a1: usize, a2: core::time::Duration) -> anyhow::Result<std::vec::Vec<(spinglass_cli_common::member::load::Published, f64,)>> { <spinglass_cli_common::processes::Processes>::await_senders(a0, a1, a2).await }
async fn i1237_await_reached(a0: &mut spinglass_cli_common::processes::Processes, a1: core::time::Duration) -> anyhow::Result<u64> { <spinglass_cli_common::processes::Processes>::await_reached(a0, a1).await }
async fn i1237_tallies(a0: &mut spinglass_cli_common::processes::Processes) -> anyhow::Result<std::vec::Vec<spinglass_cli_common::member::protocol::Tally>> { <spinglass_cli_common::processes::Processes>::tallies(a0).await }
async fn i1237_tallies_of(a0: &mut spinglass_cli_common::processes::Processes, a1: &[usize]) -> anyhow::Result<std::vec::Vec<spinglass_cli_common::member::protocol::Tally>> { <spinglass_cli_common::processes::Processes>::tallies_of(a0, a1).await }
async fn i1237_watch_until(a0: &mut spinglass_cli_common::processes::Processes, a1: tokio::time::Instant) -> anyhow::Result<bool> { <spinglass_cli_common::processes::Processes>::watch_until(a0, a1).await }
fn i1237_processor_seconds(a0: &spinglass_cli_common::processes::Processes) -> f64 { <spinglass_cli_common::processes::Processes>::processor_seconds(a0) }
fn i1237_resident(a0: &spinglass_cli_common::processes::Processes) -> std::vec::Vec<spinglass_cli_common::processes::Resident> { <spinglass_cli_common::processes::Processes>::resident(a0) }
async fn i1237_end(a0: spinglass_cli_common::processes::Processes) { <spinglass_cli_common::processes::Processes>::end(a0).await }
fn i1238(_: spinglass_cli_common::processes::Program) {}
fn i1238_all(it: &spinglass_cli_common::processes::Program) { match *it { spinglass_cli_common::processes::Program::Own => (), spinglass_cli_common::processes::Program::Ours(_) => (), spinglass_cli_common::processes::Program::Theirs(_) => () } }
fn i1238_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::processes::Program>() }
fn i1238v_Own(it: &spinglass_cli_common::processes::Program) -> bool { matches!(it, spinglass_cli_common::processes::Program::Own) }
fn i1238v_Ours(it: &spinglass_cli_common::processes::Program) -> bool { matches!(it, spinglass_cli_common::processes::Program::Ours(_)) }
fn i1238v_Theirs(it: &spinglass_cli_common::processes::Program) -> bool { matches!(it, spinglass_cli_common::processes::Program::Theirs(_)) }
fn i1239(_: spinglass_cli_common::processes::Resident) {}
fn i1239_all(it: &spinglass_cli_common::processes::Resident) { match *it { spinglass_cli_common::processes::Resident { bytes: _, private_bytes: _ } => () } }
fn i1239_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::processes::Resident>() }
fn i1239f_bytes(it: spinglass_cli_common::processes::Resident) -> u64 { it.bytes }
fn i1239f_private_bytes(it: spinglass_cli_common::processes::Resident) -> u64 { it.private_bytes }
fn i1240(a0: &std::path::Path) -> anyhow::Result<()> { spinglass_cli_common::processes::check_theirs(a0) }
const _: () = { let _ = spinglass_cli_common::processes::processor_seconds; };
const _: () = { let _ = spinglass_cli_common::processes::resident; };
const _: () = { let _ = spinglass_cli_common::processes::set_stopped; };
const _: &str = spinglass_cli_common::programs::AGENT;
const _: &str = spinglass_cli_common::programs::LABORATORY;
fn i1246(a0: &[std::ffi::OsString]) -> std::process::ExitCode { spinglass_cli_common::programs::become_laboratory(a0) }
fn i1247(a0: &str) -> core::option::Option<std::path::PathBuf> { spinglass_cli_common::programs::find(a0) }
fn i1248(a0: &[std::ffi::OsString]) -> bool { spinglass_cli_common::programs::is_for_laboratory(a0) }
fn i1249(_: spinglass_cli_common::running::Manner) {}
fn i1249_all(it: &spinglass_cli_common::running::Manner) { match *it { spinglass_cli_common::running::Manner::Waits => (), spinglass_cli_common::running::Manner::Computes => (), spinglass_cli_common::running::Manner::Serves { ends_at_hang_up: _ } => () } }
fn i1249_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::running::Manner>() }
fn i1249v_Waits(it: &spinglass_cli_common::running::Manner) -> bool { matches!(it, spinglass_cli_common::running::Manner::Waits) }
fn i1249v_Computes(it: &spinglass_cli_common::running::Manner) -> bool { matches!(it, spinglass_cli_common::running::Manner::Computes) }
fn i1249v_Serves(it: &spinglass_cli_common::running::Manner) -> bool { matches!(it, spinglass_cli_common::running::Manner::Serves { ends_at_hang_up: _, .. }) }
fn i1250(a0: &anyhow::Error) { spinglass_cli_common::running::complain(a0) }
fn i1251(a0: &anyhow::Error) -> std::string::String { spinglass_cli_common::running::describe(a0) }
fn i1252(a0: impl core::future::Future<Output = anyhow::Result<spinglass_cli_common::output::Verdict>> + core::marker::Send + 'static, a1: spinglass_cli_common::running::Manner) -> std::process::ExitCode { spinglass_cli_common::running::run(a0, a1) }
fn i1253(a0: impl core::future::Future<Output = anyhow::Result<spinglass_cli_common::output::Verdict>> + core::marker::Send + 'static, a1: spinglass_cli_common::running::Manner, a2: bool) -> std::process::ExitCode { spinglass_cli_common::running::run_with(a0, a1, a2) }
fn i1254(_: spinglass_cli_common::shell::Completions) {}
fn i1254_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::shell::Completions>() }
fn i1255(_: spinglass_cli_common::shell::Man) {}
fn i1255_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::shell::Man>() }
fn i1256(a0: &spinglass_cli_common::shell::Completions, a1: clap::Command) -> anyhow::Result<spinglass_cli_common::output::Verdict> { spinglass_cli_common::shell::completions(a0, a1) }
fn i1257(a0: &spinglass_cli_common::shell::Man, a1: clap::Command, a2: spinglass_cli_common::output::Format) -> anyhow::Result<spinglass_cli_common::output::Verdict> { spinglass_cli_common::shell::man(a0, a1, a2) }
const _: core::time::Duration = spinglass_cli_common::sleepers::SLOT;
fn i1259(_: spinglass_cli_common::sleepers::Sleepers) {}
fn i1259_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::sleepers::Sleepers>() }
const _: () = { let _ = <spinglass_cli_common::sleepers::Sleepers>::start; };
fn i1259_wake(a0: &spinglass_cli_common::sleepers::Sleepers) { <spinglass_cli_common::sleepers::Sleepers>::wake(a0) }
fn i1260(_: spinglass_cli_common::statistics::Histogram) {}
fn i1260_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli_common::statistics::Histogram>() }
fn i1260_from_buckets(a0: &[(u32, u64,)]) -> spinglass_cli_common::statistics::Histogram { <spinglass_cli_common::statistics::Histogram>::from_buckets(a0) }
fn i1260_buckets(a0: &spinglass_cli_common::statistics::Histogram) -> std::vec::Vec<(u32, u64,)> { <spinglass_cli_common::statistics::Histogram>::buckets(a0) }
fn i1260_add(a0: &mut spinglass_cli_common::statistics::Histogram, a1: u64) { <spinglass_cli_common::statistics::Histogram>::add(a0, a1) }
fn i1260_merge(a0: &mut spinglass_cli_common::statistics::Histogram, a1: &spinglass_cli_common::statistics::Histogram) { <spinglass_cli_common::statistics::Histogram>::merge(a0, a1) }
fn i1260_count(a0: &spinglass_cli_common::statistics::Histogram) -> u64 { <spinglass_cli_common::statistics::Histogram>::count(a0) }
fn i1260_quantile(a0: &spinglass_cli_common::statistics::Histogram, a1: f64) -> u64 { <spinglass_cli_common::statistics::Histogram>::quantile(a0, a1) }
fn i1260_quantile_ms(a0: &spinglass_cli_common::statistics::Histogram, a1: f64) -> f64 { <spinglass_cli_common::statistics::Histogram>::quantile_ms(a0, a1) }
fn i1261(a0: &[f64]) -> f64 { spinglass_cli_common::statistics::coefficient_of_variation(a0) }
fn i1262(a0: &[f64]) -> f64 { spinglass_cli_common::statistics::mean(a0) }
fn i1263(a0: std::vec::Vec<f64>) -> f64 { spinglass_cli_common::statistics::median(a0) }
fn i1264(a0: fn() -> clap::Command) -> std::process::ExitCode { spinglass_lab_cli::run(a0) }
