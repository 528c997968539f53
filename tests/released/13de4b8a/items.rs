// Public items of the release: items.py wrote this file.
fn i1_all(it: &spinglass_summary::Bound) { match *it { spinglass_summary::Bound { output: _, input: _, kind: _ } => () } }
fn i1_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Bound>() }
fn i2_all(it: &spinglass_summary::BoundKind) { match *it { spinglass_summary::BoundKind::Min => (), spinglass_summary::BoundKind::Max => (), spinglass_summary::BoundKind::Any => (), spinglass_summary::BoundKind::All => (), spinglass_summary::BoundKind::Count => (), spinglass_summary::BoundKind::Union => (), spinglass_summary::BoundKind::Bloom => () } }
fn i2_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::BoundKind>() }
fn i3_all(it: &spinglass_summary::Budget) { match *it { spinglass_summary::Budget { steps: _, memory_bytes: _, output_bytes: _ } => () } }
fn i3_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Budget>() }
fn i4_all(it: &spinglass_summary::EvalError) { match *it { spinglass_summary::EvalError::Steps => (), spinglass_summary::EvalError::Memory => (), spinglass_summary::EvalError::Output { needed: _, left: _ } => (), spinglass_summary::EvalError::Groups { max: _ } => (), spinglass_summary::EvalError::Union { max: _ } => (), spinglass_summary::EvalError::Distinct { max: _ } => (), spinglass_summary::EvalError::Depth { max: _ } => (), _ => () } }
fn i4_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::EvalError>() }
fn i5_all(it: &spinglass_summary::Evaluation) { match *it { spinglass_summary::Evaluation { row: _, errors: _, steps: _ } => () } }
fn i5_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Evaluation>() }
fn i6_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Filter>() }
fn i7_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Float>() }
fn i8_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Function>() }
fn i10_all(it: &spinglass_summary::Malformed) { match *it { spinglass_summary::Malformed => () } }
fn i10_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Malformed>() }
fn i11_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Name>() }
fn i12_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Query>() }
fn i12_parse_over(a0: &str, a1: &str) -> core::result::Result<spinglass_summary::Query, spinglass_summary::SqlError> { <spinglass_summary::Query>::parse_over(a0, a1) }
fn i13_all(it: &spinglass_summary::Range) { match *it { spinglass_summary::Range { column: _, low: _, high: _ } => () } }
fn i13_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Range>() }
fn i14_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::hash::Hash + core::iter::FromIterator<(spinglass_summary::Name, spinglass_summary::Value,)> + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Row>() }
fn i14_decode_like(a0: &mut &[u8], a1: &spinglass_summary::Row) -> core::result::Result<spinglass_summary::Row, spinglass_summary::Malformed> { <spinglass_summary::Row>::decode_like(a0, a1) }
fn i15_traits() { fn is<T: core::convert::From<&'static spinglass_summary::Row> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::RowBuilder>() }
fn i16_all(it: &spinglass_summary::Selection) { match *it { spinglass_summary::Selection { found: _, steps: _, is_cut: _ } => () } }
fn i16_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Selection>() }
fn i17_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::SqlError>() }
fn i18_all(it: &spinglass_summary::SqlErrorKind) { match *it { spinglass_summary::SqlErrorKind::TooLarge => (), spinglass_summary::SqlErrorKind::Character => (), spinglass_summary::SqlErrorKind::Literal => (), spinglass_summary::SqlErrorKind::Syntax => (), spinglass_summary::SqlErrorKind::Unsupported => (), spinglass_summary::SqlErrorKind::UnknownFunction => (), spinglass_summary::SqlErrorKind::Arguments => (), spinglass_summary::SqlErrorKind::Kind => (), spinglass_summary::SqlErrorKind::NestedAggregate => (), spinglass_summary::SqlErrorKind::MisplacedAggregate => (), spinglass_summary::SqlErrorKind::BareColumn => (), spinglass_summary::SqlErrorKind::MissingName => (), spinglass_summary::SqlErrorKind::InvalidName => (), spinglass_summary::SqlErrorKind::DuplicateOutput => (), _ => () } }
fn i18_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::SqlErrorKind>() }
fn i19_all(it: &spinglass_summary::Time) { match *it { spinglass_summary::Time(_) => () } }
fn i19_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Time>() }
fn i20_all(it: &spinglass_summary::Value) { match *it { spinglass_summary::Value::Null => (), spinglass_summary::Value::Bool(_) => (), spinglass_summary::Value::Int(_) => (), spinglass_summary::Value::Float(_) => (), spinglass_summary::Value::Time(_) => (), spinglass_summary::Value::Text(_) => (), spinglass_summary::Value::Bytes(_) => (), spinglass_summary::Value::List(_) => () } }
fn i20_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::convert::From<&'static str> + core::convert::From<bool> + core::convert::From<f64> + core::convert::From<i64> + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_summary::Value>() }
fn i21_all(it: &spinglass_core::BadHeader) { match *it { spinglass_core::BadHeader(_) => () } }
fn i21_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::BadHeader>() }
fn i22<'a>(_: spinglass_core::Call<'a>) {}
fn i22_all<'a>(it: &spinglass_core::Call<'a>) { match *it { spinglass_core::Call::Publish { topic: _, draft: _ } => (), spinglass_core::Call::Subscribe { topic: _, start: _ } => (), spinglass_core::Call::Leave => (), spinglass_core::Call::SetAttributes { attributes: _ } => (), spinglass_core::Call::SetSummary { zone: _, name: _, lasts: _, sql: _ } => (), spinglass_core::Call::OfferSummary { zone: _, name: _, sql: _ } => (), spinglass_core::Call::Ask { question: _ } => (), spinglass_core::Call::PutObject { name: _, bytes: _ } => (), spinglass_core::Call::FetchObject { object: _ } => (), spinglass_core::Call::AddSeeds { seeds: _ } => (), spinglass_core::Call::Order { order: _ } => (), spinglass_core::Call::Renew { security: _ } => (), spinglass_core::Call::Heed { list: _ } => (), spinglass_core::Call::SetReplyPort { port: _ } => (), spinglass_core::Call::SetAddress { address: _ } => (), spinglass_core::Call::AskPath { whom: _, question: _ } => (), spinglass_core::Call::Roots { roots: _ } => (), spinglass_core::Call::Rate { topic: _, rating: _ } => (), spinglass_core::Call::Keep { topic: _, keep: _ } => (), spinglass_core::Call::Stretch { topic: _, times: _ } => (), spinglass_core::Call::Emptied => (), spinglass_core::Call::SubscribePattern { start: _, rating: _, pattern: _ } => () } }
fn i22v_Publish<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Publish { topic: _, draft: _, .. }) }
fn i22v_Subscribe<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Subscribe { topic: _, start: _, .. }) }
fn i22v_Leave<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Leave) }
fn i22v_SetAttributes<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::SetAttributes { attributes: _, .. }) }
fn i22v_SetSummary<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::SetSummary { zone: _, name: _, lasts: _, sql: _, .. }) }
fn i22v_OfferSummary<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::OfferSummary { zone: _, name: _, sql: _, .. }) }
fn i22v_Ask<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Ask { question: _, .. }) }
fn i22v_PutObject<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::PutObject { name: _, bytes: _, .. }) }
fn i22v_FetchObject<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::FetchObject { object: _, .. }) }
fn i22v_AddSeeds<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::AddSeeds { seeds: _, .. }) }
fn i22v_Order<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Order { order: _, .. }) }
fn i22v_Renew<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Renew { security: _, .. }) }
fn i22v_Heed<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Heed { list: _, .. }) }
fn i22v_SetReplyPort<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::SetReplyPort { port: _, .. }) }
fn i22v_SetAddress<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::SetAddress { address: _, .. }) }
fn i22v_AskPath<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::AskPath { whom: _, question: _, .. }) }
fn i22v_Roots<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Roots { roots: _, .. }) }
fn i22v_Rate<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Rate { topic: _, rating: _, .. }) }
fn i22v_Keep<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Keep { topic: _, keep: _, .. }) }
fn i22v_Stretch<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Stretch { topic: _, times: _, .. }) }
fn i22v_Emptied<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::Emptied) }
fn i22v_SubscribePattern<'a>(it: &spinglass_core::Call<'a>) -> bool { matches!(it, spinglass_core::Call::SubscribePattern { start: _, rating: _, pattern: _, .. }) }
fn i22_make<'a>(a0: spinglass_core::Call<'a>, a1: &mut spinglass_core::Node, a2: spinglass_core::Now) { <spinglass_core::Call<'a>>::make(a0, a1, a2) }
fn i22_at<'a>(a0: spinglass_core::Call<'a>, a1: spinglass_core::Now) -> spinglass_core::record::Entry<'a> { <spinglass_core::Call<'a>>::at(a0, a1) }
fn i23_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Checked>() }
fn i24_all(it: &spinglass_core::Config) { match *it { spinglass_core::Config { link: _, members: _, multicast: _, table: _, detector: _, discovery: _, objects: _, security: _, fixed_pace: _ } => () } }
fn i24_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Config>() }
fn i24f_fixed_pace(it: spinglass_core::Config) -> bool { it.fixed_pace }
fn i25_all(it: &spinglass_core::ConfigError) { match *it { spinglass_core::ConfigError { setting: _, value: _, low: _, high: _ } => () } }
fn i25_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::ConfigError>() }
const _: &str = spinglass_core::DIRECTIVES_TOPIC;
fn i30_all<'a>(it: &spinglass_core::Datagram<'a>) { match *it { spinglass_core::Datagram { from: _, bytes: _ } => () } }
fn i31_all(it: &spinglass_core::Denied) { match *it { spinglass_core::Denied { rule: _ } => () } }
fn i31_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Denied>() }
fn i32_all(it: &spinglass_core::Destinations) { match *it { spinglass_core::Destinations::Members(_) => (), spinglass_core::Destinations::Multicast => (), spinglass_core::Destinations::Own(_) => (), spinglass_core::Destinations::Fresh(_) => () } }
fn i32_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Destinations>() }
fn i33_all(it: &spinglass_core::DetectorConfig) { match *it { spinglass_core::DetectorConfig { probe_timeout: _, observers: _, return_rounds: _ } => () } }
fn i33_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::DetectorConfig>() }
fn i34_all(it: &spinglass_core::DiscoveryConfig) { match *it { spinglass_core::DiscoveryConfig { turn: _ } => () } }
fn i34_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::DiscoveryConfig>() }
fn i35_all(it: &spinglass_core::Dissemination) { match *it { spinglass_core::Dissemination::Trees => (), spinglass_core::Dissemination::Multicast => (), spinglass_core::Dissemination::Both => (), spinglass_core::Dissemination::Gossip => () } }
fn i35_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Dissemination>() }
fn i35v_Gossip(it: &spinglass_core::Dissemination) -> bool { matches!(it, spinglass_core::Dissemination::Gossip) }
fn i36_all(it: &spinglass_core::DownReason) { match *it { spinglass_core::DownReason::Left => (), spinglass_core::DownReason::Silent => (), spinglass_core::DownReason::Restarted => () } }
fn i36_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::DownReason>() }
fn i37_all(it: &spinglass_core::Draft) { match *it { spinglass_core::Draft { headers: _, payload: _ } => () } }
fn i37_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<&'static [u8]> + core::convert::From<&'static str> + core::convert::From<bytes::Bytes> + core::convert::From<bytes::BytesMut> + core::convert::From<std::boxed::Box<[u8]>> + core::convert::From<std::string::String> + core::convert::From<std::vec::Vec<u8>> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Draft>() }
fn i38_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_core::Driver>() }
fn i38_emptied(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now) { <spinglass_core::Driver>::emptied(a0, a1) }
fn i38_call(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::Call<'_>) { <spinglass_core::Driver>::call(a0, a1, a2) }
fn i38_stretch(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::TopicId, a3: usize) { <spinglass_core::Driver>::stretch(a0, a1, a2, a3) }
fn i38_offer_summary(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: &spinglass_core::table::ZonePath, a3: &str, a4: &str) -> core::result::Result<(), spinglass_core::table::SetError> { <spinglass_core::Driver>::offer_summary(a0, a1, a2, a3, a4) }
fn i38_give_directive(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::directives::NewDirective) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Driver>::give_directive(a0, a1, a2) }
fn i38_give_order(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: spinglass_core::directives::NewDirective) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Driver>::give_order(a0, a1, a2) }
fn i38_heed_revocations(a0: &mut spinglass_core::Driver, a1: spinglass_core::Now, a2: &[u8]) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Driver>::heed_revocations(a0, a1, a2) }
fn i39_all(it: &spinglass_core::Event) { match *it { spinglass_core::Event::Message(_) => (), spinglass_core::Event::Gap(_) => (), spinglass_core::Event::Kept { stream: _, until: _ } => (), spinglass_core::Event::MemberUp(_) => (), spinglass_core::Event::MemberDown { id: _, incarnation: _, reason: _ } => (), spinglass_core::Event::Quarantined { id: _, offence: _ } => (), spinglass_core::Event::FalseSummary { zone: _, issuer: _ } => () } }
fn i39_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Event>() }
fn i40_all(it: &spinglass_core::Gap) { match *it { spinglass_core::Gap { stream: _, from: _, packets: _ } => () } }
fn i40_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Gap>() }
struct I42<T>(T); impl<T> spinglass_core::Host for I42<T> { fn transmit(self: &mut Self, _: &spinglass_core::Transmit, _: &[u8]) -> core::ops::ControlFlow<()> { loop {} } fn deliver(self: &mut Self, _: spinglass_core::Event) { loop {} } fn segments_max(self: &Self) -> usize { loop {} } }
fn i43_all(it: &spinglass_core::Identity) { match *it { spinglass_core::Identity { incarnation: _, salt: _, address: _, region: _, name: _ } => () } }
fn i43_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Identity>() }
fn i44_all(it: &spinglass_core::Incarnation) { match *it { spinglass_core::Incarnation(_) => () } }
fn i44_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Incarnation>() }
fn i45_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::ops::Add<core::time::Duration> + core::ops::Sub<core::time::Duration> + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Instant>() }
fn i46_all(it: &spinglass_core::Keep) { match *it { spinglass_core::Keep::Last(_) => (), spinglass_core::Keep::Latest(_) => () } }
fn i46_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Keep>() }
fn i47_all(it: &spinglass_core::LinkConfig) { match *it { spinglass_core::LinkConfig { datagram_bytes: _, epoch: _, rotate_every: _, keyless: _ } => () } }
fn i47_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::LinkConfig>() }
fn i48_all(it: &spinglass_core::Load) { match *it { spinglass_core::Load(_) => () } }
fn i48_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Load>() }
fn i50_all(it: &spinglass_core::Member) { match *it { spinglass_core::Member { id: _, incarnation: _, address: _, region: _ } => () } }
fn i50_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Member>() }
fn i51_all(it: &spinglass_core::MemberId) { match *it { spinglass_core::MemberId(_) => () } }
fn i51_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::MemberId>() }
fn i52_all(it: &spinglass_core::MembersConfig) { match *it { spinglass_core::MembersConfig { records_max: _ } => () } }
fn i52_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::MembersConfig>() }
fn i53_all(it: &spinglass_core::Message) { match *it { spinglass_core::Message { stream: _, first: _, last: _, headers: _, payload: _ } => () } }
fn i53_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Message>() }
fn i54_all(it: &spinglass_core::MulticastConfig) { match *it { spinglass_core::MulticastConfig { round: _, rounds_aligned: _, digest_fanout: _, reliability: _, give_up_rounds_min: _, give_up_rounds_max: _, idle_rounds: _, long_term_bufferers: _, buffer_bytes_max: _, repair_bytes_per_round: _, solicit_bytes_per_round: _, solicit_on_arrival: _, push_old: _, pull_offered: _, gap_wait: _, solicit_retry: _, tail_wait: _, dissemination: _, tree_arity: _, tree_spares: _, send_rate: _, send_burst_bytes: _, send_queue_bytes: _, receive_rate_max: _, streams_max: _ } => () } }
fn i54_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::MulticastConfig>() }
fn i54f_pull_offered(it: spinglass_core::MulticastConfig) -> bool { it.pull_offered }
fn i54_catch_up_bytes_max(a0: &spinglass_core::MulticastConfig) -> usize { <spinglass_core::MulticastConfig>::catch_up_bytes_max(a0) }
fn i56_all(it: &spinglass_core::NoShare) { match *it { spinglass_core::NoShare => () } }
fn i56_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::NoShare>() }
fn i57_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_core::Node>() }
fn i57_date(a0: &spinglass_core::Node, a1: spinglass_core::Now) -> spinglass_core::Now { <spinglass_core::Node>::date(a0, a1) }
fn i57_clock_correction_ms(a0: &spinglass_core::Node) -> i64 { <spinglass_core::Node>::clock_correction_ms(a0) }
fn i57_give_directive(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::directives::NewDirective) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Node>::give_directive(a0, a1, a2) }
fn i57_give_order(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::directives::NewDirective) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Node>::give_order(a0, a1, a2) }
fn i57_heed_revocations(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: &[u8]) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_core::Node>::heed_revocations(a0, a1, a2) }
fn i57_strangers(a0: &spinglass_core::Node) -> impl core::iter::Iterator<Item = spinglass_core::link::Stranger> + '_ { <spinglass_core::Node>::strangers(a0) }
fn i57_seeds(a0: &spinglass_core::Node) -> std::vec::Vec<core::net::SocketAddr> { <spinglass_core::Node>::seeds(a0) }
fn i57_hears_nobody(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::hears_nobody(a0) }
fn i57_doubted(a0: &spinglass_core::Node) -> std::collections::BTreeSet<spinglass_core::table::RowKey> { <spinglass_core::Node>::doubted(a0) }
fn i57_silent(a0: &spinglass_core::Node) -> std::collections::BTreeSet<spinglass_core::table::RowKey> { <spinglass_core::Node>::silent(a0) }
fn i57_queue_bytes_max(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::queue_bytes_max(a0) }
fn i57_urgent_bytes_max(a0: &spinglass_core::Node) -> usize { <spinglass_core::Node>::urgent_bytes_max(a0) }
fn i57_is_held_back(a0: &spinglass_core::Node) -> bool { <spinglass_core::Node>::is_held_back(a0) }
fn i57_gathering(a0: &spinglass_core::Node) -> core::option::Option<(spinglass_core::TopicId, usize,)> { <spinglass_core::Node>::gathering(a0) }
fn i57_lives_elsewhere(a0: &spinglass_core::Node) -> core::option::Option<spinglass_core::Incarnation> { <spinglass_core::Node>::lives_elsewhere(a0) }
fn i57_twin(a0: &spinglass_core::Node) -> core::option::Option<core::net::SocketAddr> { <spinglass_core::Node>::twin(a0) }
fn i57_offer_summary(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: &spinglass_core::table::ZonePath, a3: &str, a4: &str) -> core::result::Result<(), spinglass_core::table::SetError> { <spinglass_core::Node>::offer_summary(a0, a1, a2, a3, a4) }
fn i57_own_reader(a0: &spinglass_core::Node, a1: spinglass_core::TopicId, a2: spinglass_core::Start) -> spinglass_core::multicast::OwnReader { <spinglass_core::Node>::own_reader(a0, a1, a2) }
fn i57_read_own(a0: &spinglass_core::Node, a1: &mut spinglass_core::multicast::OwnReader, a2: impl core::ops::FnMut(spinglass_core::Event)) { <spinglass_core::Node>::read_own(a0, a1, a2) }
fn i57_own_topics(a0: &spinglass_core::Node) -> impl core::iter::Iterator<Item = spinglass_core::TopicId> + '_ { <spinglass_core::Node>::own_topics(a0) }
fn i57_has_published(a0: &spinglass_core::Node, a1: spinglass_core::TopicId) -> bool { <spinglass_core::Node>::has_published(a0, a1) }
fn i57_is_taken_by_others(a0: &spinglass_core::Node, a1: spinglass_core::TopicId) -> bool { <spinglass_core::Node>::is_taken_by_others(a0, a1) }
fn i57_packets_published(a0: &spinglass_core::Node) -> u64 { <spinglass_core::Node>::packets_published(a0) }
fn i57_stretch(a0: &mut spinglass_core::Node, a1: spinglass_core::Now, a2: spinglass_core::TopicId, a3: usize) { <spinglass_core::Node>::stretch(a0, a1, a2, a3) }
fn i57_allows(a0: &spinglass_core::Node, a1: spinglass_core::MemberId, a2: &spinglass_core::rules::Action<'_>) -> core::option::Option<bool> { <spinglass_core::Node>::allows(a0, a1, a2) }
fn i57_emptied(a0: &mut spinglass_core::Node, a1: spinglass_core::Now) { <spinglass_core::Node>::emptied(a0, a1) }
fn i58_all(it: &spinglass_core::NodeError) { match *it { spinglass_core::NodeError::Config(_) => (), spinglass_core::NodeError::Certificate(_) => (), spinglass_core::NodeError::Roots(_) => (), spinglass_core::NodeError::ChainTooLarge { limit: _, got: _ } => (), spinglass_core::NodeError::OtherKey => (), spinglass_core::NodeError::OtherRegion { certified: _ } => (), spinglass_core::NodeError::OtherName { certified: _ } => (), spinglass_core::NodeError::NotCertified => (), spinglass_core::NodeError::Denied(_) => (), _ => () } }
fn i58_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass_core::ConfigError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::NodeError>() }
fn i59_all(it: &spinglass_core::Now) { match *it { spinglass_core::Now { monotonic: _, wall_ms: _ } => () } }
fn i59_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Now>() }
fn i62_all(it: &spinglass_core::ObjectsConfig) { match *it { spinglass_core::ObjectsConfig { round: _, fetch_bytes_per_round: _, serve_bytes_per_round: _, store_bytes_max: _ } => () } }
fn i62_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::ObjectsConfig>() }
fn i63_all(it: &spinglass_core::Offence) { match *it { spinglass_core::Offence::TwoPackets => (), spinglass_core::Offence::TwoRows => () } }
fn i63_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Offence>() }
fn i65_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Pattern>() }
fn i66_all(it: &spinglass_core::PatternError) { match *it { spinglass_core::PatternError::Length => (), spinglass_core::PatternError::TooManyLevels => (), spinglass_core::PatternError::PartOfLevel => (), spinglass_core::PatternError::NotLast => (), spinglass_core::PatternError::TooMany => (), _ => () } }
fn i66_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::PatternError>() }
fn i67_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Prng>() }
fn i68_all(it: &spinglass_core::PublishError) { match *it { spinglass_core::PublishError::TooLarge(_) => (), spinglass_core::PublishError::Full { limit: _ } => (), spinglass_core::PublishError::Left => (), spinglass_core::PublishError::Denied(_) => () } }
fn i68_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::PublishError>() }
fn i71_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_core::Rating>() }
fn i71_of_topic(a0: spinglass_core::Rating, a1: spinglass_core::TopicId) -> spinglass_core::Rating { <spinglass_core::Rating>::of_topic(a0, a1) }
fn i72_all(it: &spinglass_core::Reject) { match *it { spinglass_core::Reject::Length => (), spinglass_core::Reject::Version => (), spinglass_core::Reject::Epoch => (), spinglass_core::Reject::UnknownBoot => (), spinglass_core::Reject::Replayed => (), spinglass_core::Reject::Unsealed => (), spinglass_core::Reject::Malformed => (), spinglass_core::Reject::Forged => (), spinglass_core::Reject::UnknownSender => (), spinglass_core::Reject::StaleIncarnation => (), spinglass_core::Reject::Own => (), spinglass_core::Reject::Misplaced => (), spinglass_core::Reject::Uncertified => (), spinglass_core::Reject::BadCertificate => (), spinglass_core::Reject::Misnamed => (), spinglass_core::Reject::Expired => (), spinglass_core::Reject::Denied => (), spinglass_core::Reject::Revoked => (), spinglass_core::Reject::Quarantined => () } }
fn i72_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Reject>() }
fn i73_all(it: &spinglass_core::Reliability) { match *it { spinglass_core::Reliability { nines: _ } => () } }
fn i73_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Reliability>() }
fn i75_all(it: &spinglass_core::Security) { match *it { spinglass_core::Security { chain: _, policy: _ } => () } }
fn i75_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Security>() }
fn i76_all(it: &spinglass_core::Seen) { match *it { spinglass_core::Seen::Made { waited: _ } => (), spinglass_core::Seen::Received { from: _, repaired: _ } => (), spinglass_core::Seen::Delivered { last: _, bytes: _ } => (), spinglass_core::Seen::Lost => () } }
fn i76_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Seen>() }
fn i77_all(it: &spinglass_core::Sequence) { match *it { spinglass_core::Sequence(_) => () } }
fn i77_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Sequence>() }
fn i78_all(it: &spinglass_core::Share) { match *it { spinglass_core::Share { rating: _, ceiling: _ } => () } }
fn i78_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Share>() }
fn i79_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Sieve>() }
fn i80_all(it: &spinglass_core::Sighting) { match *it { spinglass_core::Sighting { at: _, stream: _, sequence: _, seen: _ } => () } }
fn i80_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Sighting>() }
fn i81_all(it: &spinglass_core::Start) { match *it { spinglass_core::Start::Live => (), spinglass_core::Start::Buffered => () } }
fn i81_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Start>() }
fn i82_all(it: &spinglass_core::Stats) { match *it { spinglass_core::Stats { inputs: _, datagrams_received: _, bytes_received: _, datagrams_sent: _, bytes_sent: _, rejected: _, frames_skipped: _, rounds: _, digests_sent: _, digests_received: _, tails_sent: _, solicits_sent: _, packets_solicited: _, solicits_received: _, solicits_late: _, solicits_repeated: _, repairs_over_budget: _, repairs_sent: _, repair_bytes_sent: _, repairs_multicast: _, repairs_received: _, repairs_surplus: _, spread_surplus: _, packets_untaken: _, packet_bytes_received: _, packets_received: _, packets_published: _, pace_bytes: _, pace_brakes: _, pace_asks_sent: _, pace_tells_sent: _, pace_strains: _, pace_strained_ppm: _, strained_rounds: _, packets_forwarded: _, sightings_missed: _, messages_published: _, messages_delivered: _, bytes_delivered: _, packets_lost: _, packets_thinned: _, gaps: _, introductions: _, table_digests_received: _, table_digests_sent: _, table_inventories_sent: _, table_over_budget: _, table_full: _, rows_issued: _, rows_sent: _, rows_received: _, rows_merged: _, rows_surplus: _, probes_sent: _, accusations_made: _, agents_removed: _, announcements_sent: _, announcements_received: _, questions_asked: _, questions_taken: _, questions_refused: _, asks_sent: _, pieces_sent: _, pieces_over_budget: _, object_seeks_sent: _, object_pieces_asked: _, object_pieces_received: _, object_pieces_surplus: _, object_pieces_sent: _, objects_over_budget: _, objects_fetched: _, certificates_taken: _, certificates_asked: _, certificates_sent: _, quarantined: _, false_summaries: _, exhibits_sent: _, exhibits_received: _, exhibits_over_budget: _, signatures_made: _, signatures_checked: _, buffered_bytes: _, buffered_packets: _, orders_given: _, keys_asked: _, keys_given: _, knocks_sent: _, strangers_welcomed: _, epochs_entered: _, members_shunned: _, loss_ppm: _, give_up_rounds: _ } => () } }
fn i82_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Stats>() }
fn i82f_pace_bytes(it: spinglass_core::Stats) -> u64 { it.pace_bytes }
fn i82f_pace_brakes(it: spinglass_core::Stats) -> u64 { it.pace_brakes }
fn i82f_pace_asks_sent(it: spinglass_core::Stats) -> u64 { it.pace_asks_sent }
fn i82f_pace_tells_sent(it: spinglass_core::Stats) -> u64 { it.pace_tells_sent }
fn i82f_pace_strains(it: spinglass_core::Stats) -> [u64; 3] { it.pace_strains }
fn i82f_pace_strained_ppm(it: spinglass_core::Stats) -> u32 { it.pace_strained_ppm }
fn i82f_strained_rounds(it: spinglass_core::Stats) -> u64 { it.strained_rounds }
fn i83_all(it: &spinglass_core::StreamId) { match *it { spinglass_core::StreamId { topic: _, sender: _, incarnation: _ } => () } }
fn i83_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::StreamId>() }
fn i84_all(it: &spinglass_core::TableConfig) { match *it { spinglass_core::TableConfig { round: _, refresh_rounds: _, silent_rounds: _, gone_rounds: _, bytes_per_round: _, rows_max: _ } => () } }
fn i84_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::TableConfig>() }
fn i85_all(it: &spinglass_core::TooLarge) { match *it { spinglass_core::TooLarge { is_headers: _, got: _ } => () } }
fn i85_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::TooLarge>() }
fn i86_all(it: &spinglass_core::TopicId) { match *it { spinglass_core::TopicId(_) => () } }
fn i86_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::TopicId>() }
fn i87_all(it: &spinglass_core::Transmit) { match *it { spinglass_core::Transmit { to: _, segment_bytes: _ } => () } }
fn i87_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::Transmit>() }
fn i88(_: spinglass_core::adhoc::BadConfig) {}
fn i88_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::BadConfig>() }
fn i89(_: spinglass_core::adhoc::Boot) {}
fn i89_all(it: &spinglass_core::adhoc::Boot) { match *it { spinglass_core::adhoc::Boot(_) => () } }
fn i89_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Boot>() }
fn i89f_0(it: spinglass_core::adhoc::Boot) -> [u8; 12] { it.0 }
fn i90(_: spinglass_core::adhoc::Config) {}
fn i90_all(it: &spinglass_core::adhoc::Config) { match *it { spinglass_core::adhoc::Config { spread: _, air_bytes_per_second: _, frame_bytes: _, keep: _, keep_bytes: _, wait: _, carries: _, repairs: _, hello: _, epoch: _ } => () } }
fn i90_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Config>() }
fn i90f_spread(it: spinglass_core::adhoc::Config) -> spinglass_core::adhoc::Spread { it.spread }
fn i90f_air_bytes_per_second(it: spinglass_core::adhoc::Config) -> u32 { it.air_bytes_per_second }
fn i90f_frame_bytes(it: spinglass_core::adhoc::Config) -> usize { it.frame_bytes }
fn i90f_keep(it: spinglass_core::adhoc::Config) -> core::time::Duration { it.keep }
fn i90f_keep_bytes(it: spinglass_core::adhoc::Config) -> usize { it.keep_bytes }
fn i90f_wait(it: spinglass_core::adhoc::Config) -> core::time::Duration { it.wait }
fn i90f_carries(it: spinglass_core::adhoc::Config) -> bool { it.carries }
fn i90f_repairs(it: spinglass_core::adhoc::Config) -> bool { it.repairs }
fn i90f_hello(it: spinglass_core::adhoc::Config) -> core::time::Duration { it.hello }
fn i90f_epoch(it: spinglass_core::adhoc::Config) -> spinglass_core::crypto::Epoch { it.epoch }
fn i90_message_bytes_max(a0: &spinglass_core::adhoc::Config) -> usize { <spinglass_core::adhoc::Config>::message_bytes_max(a0) }
fn i90_beat(a0: &spinglass_core::adhoc::Config) -> core::time::Duration { <spinglass_core::adhoc::Config>::beat(a0) }
fn i91(_: spinglass_core::adhoc::Event) {}
fn i91_all(it: &spinglass_core::adhoc::Event) { match *it { spinglass_core::adhoc::Event::Message(_) => (), spinglass_core::adhoc::Event::Gap(_) => () } }
fn i91_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Event>() }
fn i91v_Message(it: &spinglass_core::adhoc::Event) -> bool { matches!(it, spinglass_core::adhoc::Event::Message(_)) }
fn i91v_Gap(it: &spinglass_core::adhoc::Event) -> bool { matches!(it, spinglass_core::adhoc::Event::Gap(_)) }
fn i92(_: spinglass_core::adhoc::Gap) {}
fn i92_all(it: &spinglass_core::adhoc::Gap) { match *it { spinglass_core::adhoc::Gap { source: _, packets: _ } => () } }
fn i92_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Gap>() }
fn i92f_source(it: spinglass_core::adhoc::Gap) -> std::sync::Arc<spinglass_core::adhoc::Source> { it.source }
fn i92f_packets(it: spinglass_core::adhoc::Gap) -> core::ops::Range<u32> { it.packets }
fn i93(_: spinglass_core::adhoc::Message) {}
fn i93_all(it: &spinglass_core::adhoc::Message) { match *it { spinglass_core::adhoc::Message { source: _, sequence: _, age: _, payload: _ } => () } }
fn i93_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Message>() }
fn i93f_source(it: spinglass_core::adhoc::Message) -> std::sync::Arc<spinglass_core::adhoc::Source> { it.source }
fn i93f_sequence(it: spinglass_core::adhoc::Message) -> u32 { it.sequence }
fn i93f_age(it: spinglass_core::adhoc::Message) -> core::time::Duration { it.age }
fn i93f_payload(it: spinglass_core::adhoc::Message) -> bytes::Bytes { it.payload }
fn i94(_: spinglass_core::adhoc::Node) {}
fn i94_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_core::adhoc::Node>() }
fn i94_new(a0: spinglass_core::Instant, a1: spinglass_core::adhoc::Config, a2: std::boxed::Box<(dyn spinglass_core::crypto::Crypto)>, a3: spinglass_core::adhoc::Boot) -> core::result::Result<spinglass_core::adhoc::Node, spinglass_core::adhoc::BadConfig> { <spinglass_core::adhoc::Node>::new(a0, a1, a2, a3) }
fn i94_config(a0: &spinglass_core::adhoc::Node) -> &spinglass_core::adhoc::Config { <spinglass_core::adhoc::Node>::config(a0) }
fn i94_stats(a0: &spinglass_core::adhoc::Node) -> &spinglass_core::adhoc::Stats { <spinglass_core::adhoc::Node>::stats(a0) }
fn i94_neighbours(a0: &spinglass_core::adhoc::Node) -> impl core::iter::Iterator<Item = (spinglass_core::adhoc::frame::Tag, bool,)> { <spinglass_core::adhoc::Node>::neighbours(a0) }
fn i94_kept(a0: &spinglass_core::adhoc::Node) -> (usize, usize,) { <spinglass_core::adhoc::Node>::kept(a0) }
fn i94_publish(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Instant, a2: &str, a3: core::option::Option<spinglass_core::MemberId>, a4: &[u8]) -> core::result::Result<(), spinglass_core::adhoc::NotPublished> { <spinglass_core::adhoc::Node>::publish(a0, a1, a2, a3, a4) }
fn i94_handle_datagram(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Instant, a2: &mut [u8]) -> core::result::Result<(), spinglass_core::Reject> { <spinglass_core::adhoc::Node>::handle_datagram(a0, a1, a2) }
fn i94_poll_timeout(a0: &spinglass_core::adhoc::Node) -> spinglass_core::Instant { <spinglass_core::adhoc::Node>::poll_timeout(a0) }
fn i94_handle_timeout(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Instant) { <spinglass_core::adhoc::Node>::handle_timeout(a0, a1) }
fn i94_subscribe(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Pattern, a2: bool) -> spinglass_core::adhoc::Reader { <spinglass_core::adhoc::Node>::subscribe(a0, a1, a2) }
fn i94_unsubscribe(a0: &mut spinglass_core::adhoc::Node, a1: &spinglass_core::adhoc::Reader) { <spinglass_core::adhoc::Node>::unsubscribe(a0, a1) }
fn i94_read(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Instant, a2: &mut spinglass_core::adhoc::Reader) -> core::option::Option<spinglass_core::adhoc::Event> { <spinglass_core::adhoc::Node>::read(a0, a1, a2) }
fn i94_is_flushed(a0: &spinglass_core::adhoc::Node) -> bool { <spinglass_core::adhoc::Node>::is_flushed(a0) }
fn i94_poll_transmit(a0: &mut spinglass_core::adhoc::Node, a1: spinglass_core::Instant) -> core::option::Option<std::vec::Vec<u8>> { <spinglass_core::adhoc::Node>::poll_transmit(a0, a1) }
fn i95(_: spinglass_core::adhoc::NotPublished) {}
fn i95_all(it: &spinglass_core::adhoc::NotPublished) { match *it { spinglass_core::adhoc::NotPublished::Topic => (), spinglass_core::adhoc::NotPublished::TooLarge(_) => (), spinglass_core::adhoc::NotPublished::Busy => (), spinglass_core::adhoc::NotPublished::Streams => () } }
fn i95_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::NotPublished>() }
fn i95v_Topic(it: &spinglass_core::adhoc::NotPublished) -> bool { matches!(it, spinglass_core::adhoc::NotPublished::Topic) }
fn i95v_TooLarge(it: &spinglass_core::adhoc::NotPublished) -> bool { matches!(it, spinglass_core::adhoc::NotPublished::TooLarge(_)) }
fn i95v_Busy(it: &spinglass_core::adhoc::NotPublished) -> bool { matches!(it, spinglass_core::adhoc::NotPublished::Busy) }
fn i95v_Streams(it: &spinglass_core::adhoc::NotPublished) -> bool { matches!(it, spinglass_core::adhoc::NotPublished::Streams) }
fn i96(_: spinglass_core::adhoc::Reader) {}
fn i96_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Reader>() }
fn i97(_: spinglass_core::adhoc::Source) {}
fn i97_all(it: &spinglass_core::adhoc::Source) { match *it { spinglass_core::adhoc::Source { origin: _, topic: _, stream: _, bridged: _ } => () } }
fn i97_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Source>() }
fn i97f_origin(it: spinglass_core::adhoc::Source) -> spinglass_core::MemberId { it.origin }
fn i97f_topic(it: spinglass_core::adhoc::Source) -> std::string::String { it.topic }
fn i97f_stream(it: spinglass_core::adhoc::Source) -> u64 { it.stream }
fn i97f_bridged(it: spinglass_core::adhoc::Source) -> core::option::Option<spinglass_core::MemberId> { it.bridged }
fn i98(_: spinglass_core::adhoc::Spread) {}
fn i98_all(it: &spinglass_core::adhoc::Spread) { match *it { spinglass_core::adhoc::Spread::Flood => (), spinglass_core::adhoc::Spread::Relays => (), spinglass_core::adhoc::Spread::Tree => () } }
fn i98_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Spread>() }
fn i98v_Flood(it: &spinglass_core::adhoc::Spread) -> bool { matches!(it, spinglass_core::adhoc::Spread::Flood) }
fn i98v_Relays(it: &spinglass_core::adhoc::Spread) -> bool { matches!(it, spinglass_core::adhoc::Spread::Relays) }
fn i98v_Tree(it: &spinglass_core::adhoc::Spread) -> bool { matches!(it, spinglass_core::adhoc::Spread::Tree) }
fn i99(_: spinglass_core::adhoc::Stats) {}
fn i99_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::Stats>() }
fn i99f_datagrams_sent(it: spinglass_core::adhoc::Stats) -> u64 { it.datagrams_sent }
fn i99f_datagrams_heard(it: spinglass_core::adhoc::Stats) -> u64 { it.datagrams_heard }
fn i99f_bytes_sent(it: spinglass_core::adhoc::Stats) -> u64 { it.bytes_sent }
fn i99f_data_bytes_sent(it: spinglass_core::adhoc::Stats) -> u64 { it.data_bytes_sent }
fn i99f_repair_bytes_sent(it: spinglass_core::adhoc::Stats) -> u64 { it.repair_bytes_sent }
fn i99f_packets_published(it: spinglass_core::adhoc::Stats) -> u64 { it.packets_published }
fn i99f_packets_spread(it: spinglass_core::adhoc::Stats) -> u64 { it.packets_spread }
fn i99f_packets_heard(it: spinglass_core::adhoc::Stats) -> u64 { it.packets_heard }
fn i99f_packets_repaired(it: spinglass_core::adhoc::Stats) -> u64 { it.packets_repaired }
fn i99f_packets_lost(it: spinglass_core::adhoc::Stats) -> u64 { it.packets_lost }
fn i99f_questions_sent(it: spinglass_core::adhoc::Stats) -> u64 { it.questions_sent }
fn i99f_answers_heard(it: spinglass_core::adhoc::Stats) -> u64 { it.answers_heard }
fn i99f_answers_useful(it: spinglass_core::adhoc::Stats) -> u64 { it.answers_useful }
fn i99f_dropped(it: spinglass_core::adhoc::Stats) -> u64 { it.dropped }
fn i99f_oversized(it: spinglass_core::adhoc::Stats) -> u64 { it.oversized }
fn i99f_unsealed(it: spinglass_core::adhoc::Stats) -> u64 { it.unsealed }
fn i99f_replayed(it: spinglass_core::adhoc::Stats) -> u64 { it.replayed }
fn i99f_malformed(it: spinglass_core::adhoc::Stats) -> u64 { it.malformed }
fn i99f_forged(it: spinglass_core::adhoc::Stats) -> u64 { it.forged }
fn i99_iter(a0: &spinglass_core::adhoc::Stats) -> impl core::iter::Iterator<Item = (&'static str, &'static str, u64,)> { <spinglass_core::adhoc::Stats>::iter(a0) }
fn i100(a0: &str) -> core::result::Result<(), spinglass_core::adhoc::NotPublished> { spinglass_core::adhoc::check_topic(a0) }
fn i101(_: spinglass_core::adhoc::frame::Control) {}
fn i101_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::frame::Control>() }
fn i102<'a>(_: spinglass_core::adhoc::frame::Frame<'a>) {}
fn i102_all<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) { match *it { spinglass_core::adhoc::frame::Frame::Data(_, _) => (), spinglass_core::adhoc::frame::Frame::Hello(_, _) => (), spinglass_core::adhoc::frame::Frame::Walk(_) => (), spinglass_core::adhoc::frame::Frame::Answer(_, _, _) => (), spinglass_core::adhoc::frame::Frame::Record(_) => (), spinglass_core::adhoc::frame::Frame::Have(_, _) => (), spinglass_core::adhoc::frame::Frame::Tree(_) => (), spinglass_core::adhoc::frame::Frame::Unknown(_, _) => () } }
fn i102v_Data<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Data(_, _)) }
fn i102v_Hello<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Hello(_, _)) }
fn i102v_Walk<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Walk(_)) }
fn i102v_Answer<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Answer(_, _, _)) }
fn i102v_Record<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Record(_)) }
fn i102v_Have<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Have(_, _)) }
fn i102v_Tree<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Tree(_)) }
fn i102v_Unknown<'a>(it: &spinglass_core::adhoc::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::adhoc::frame::Frame::Unknown(_, _)) }
fn i102_parse<'a>(a0: &mut spinglass_core::wire::Reader<'a>) -> core::result::Result<spinglass_core::adhoc::frame::Frame<'a>, spinglass_core::wire::Malformed> { <spinglass_core::adhoc::frame::Frame<'a>>::parse(a0) }
fn i102_encode<'a>(a0: &spinglass_core::adhoc::frame::Frame<'a>) -> std::vec::Vec<u8> { <spinglass_core::adhoc::frame::Frame<'a>>::encode(a0) }
fn i103<'a>(_: spinglass_core::adhoc::frame::Packet<'a>) {}
fn i104(_: spinglass_core::adhoc::frame::Rank) {}
fn i104_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::frame::Rank>() }
fn i105(_: spinglass_core::adhoc::frame::Record) {}
fn i105_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::frame::Record>() }
use spinglass_core::adhoc::frame::StreamTag as _;
const _: usize = spinglass_core::adhoc::frame::TOPIC_BYTES_MAX;
use spinglass_core::adhoc::frame::Tag as _;
fn i109(_: spinglass_core::adhoc::frame::Walk) {}
fn i109_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::adhoc::frame::Walk>() }
struct I110<T>(T); impl<T> spinglass_core::crypto::Crypto for I110<T> where Self: core::marker::Send { fn public_key(self: &Self) -> spinglass_core::crypto::PublicKey { loop {} } fn sign(self: &mut Self, _: &[u8]) -> spinglass_core::crypto::Signature { loop {} } fn verify(self: &mut Self, _: &spinglass_core::crypto::PublicKey, _: &[u8], _: &spinglass_core::crypto::Signature) -> bool { loop {} } fn hash(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[u8]) -> spinglass_core::crypto::Hash { loop {} } fn hash_many(self: &mut Self, _: spinglass_core::crypto::Domain, _: &[&[u8]], _: &mut std::vec::Vec<spinglass_core::crypto::Hash>) { loop {} } fn link_key(self: &mut Self, _: spinglass_core::crypto::Epoch, _: &spinglass_core::MemberId, _: &spinglass_core::crypto::Salt, _: u32) -> core::option::Option<spinglass_core::crypto::LinkKey> { loop {} } fn forget(self: &mut Self, _: spinglass_core::crypto::LinkKey) { loop {} } fn seal(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> [u8; 16] { loop {} } fn open(self: &mut Self, _: spinglass_core::crypto::LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> bool { loop {} } }
fn i111_all(it: &spinglass_core::crypto::Domain) { match *it { spinglass_core::crypto::Domain::Leaf => (), spinglass_core::crypto::Domain::Node => (), spinglass_core::crypto::Domain::Member => (), spinglass_core::crypto::Domain::Topic => (), spinglass_core::crypto::Domain::Boot => (), spinglass_core::crypto::Domain::Row => (), spinglass_core::crypto::Domain::Line => (), spinglass_core::crypto::Domain::Piece => (), spinglass_core::crypto::Domain::Object => (), spinglass_core::crypto::Domain::Certificate => (), spinglass_core::crypto::Domain::EpochKey => (), spinglass_core::crypto::Domain::Cookie => (), spinglass_core::crypto::Domain::Sample => () } }
fn i111_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Domain>() }
fn i112_all(it: &spinglass_core::crypto::Epoch) { match *it { spinglass_core::crypto::Epoch(_) => () } }
fn i112_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Epoch>() }
fn i112_is_after(a0: spinglass_core::crypto::Epoch, a1: spinglass_core::crypto::Epoch) -> bool { <spinglass_core::crypto::Epoch>::is_after(a0, a1) }
fn i113_all(it: &spinglass_core::crypto::Hash) { match *it { spinglass_core::crypto::Hash(_) => () } }
fn i113_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Hash>() }
fn i114_all(it: &spinglass_core::crypto::LinkKey) { match *it { spinglass_core::crypto::LinkKey(_) => () } }
fn i114_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::LinkKey>() }
fn i115_all(it: &spinglass_core::crypto::Offer) { match *it { spinglass_core::crypto::Offer(_) => () } }
fn i115_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Offer>() }
fn i116_all(it: &spinglass_core::crypto::PublicKey) { match *it { spinglass_core::crypto::PublicKey(_) => () } }
fn i116_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::PublicKey>() }
fn i118_all(it: &spinglass_core::crypto::Salt) { match *it { spinglass_core::crypto::Salt(_) => () } }
fn i118_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Salt>() }
fn i119_all(it: &spinglass_core::crypto::SealedKey) { match *it { spinglass_core::crypto::SealedKey(_) => () } }
fn i119_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::SealedKey>() }
fn i120_all(it: &spinglass_core::crypto::Signature) { match *it { spinglass_core::crypto::Signature(_) => () } }
fn i120_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::crypto::Signature>() }
use spinglass_core::members::detector::ACCUSATIONS_MAX as _;
use spinglass_core::members::detector::Accusation as _;
fn i123_all(it: &spinglass_core::detector::Accusation) { match *it { spinglass_core::detector::Accusation { observer: _, counter: _, signature: _ } => () } }
fn i123_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::detector::Accusation>() }
use spinglass_core::members::detector::Verdict as _;
fn i124_all(it: &spinglass_core::detector::Verdict) { match *it { spinglass_core::detector::Verdict { zone: _, subject: _, incarnation: _, accusations: _ } => () } }
fn i124_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::detector::Verdict>() }
use spinglass_core::members::detector::accuse as _;
use spinglass_core::members::detector::is_genuine as _;
use spinglass_core::orders::Body as _;
fn i127(_: spinglass_core::directives::Body) {}
fn i127_all(it: &spinglass_core::directives::Body) { match *it { spinglass_core::directives::Body::Here(_) => (), spinglass_core::directives::Body::Object(_) => () } }
fn i127_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::directives::Body>() }
fn i127v_Here(it: &spinglass_core::directives::Body) -> bool { matches!(it, spinglass_core::directives::Body::Here(_)) }
fn i127v_Object(it: &spinglass_core::directives::Body) -> bool { matches!(it, spinglass_core::directives::Body::Object(_)) }
use spinglass_core::orders::DIRECTIVES_MAX as _;
const _: usize = spinglass_core::directives::DIRECTIVES_MAX;
use spinglass_core::orders::Directive as _;
fn i129(_: spinglass_core::directives::Directive) {}
fn i129_all(it: &spinglass_core::directives::Directive) { match *it { spinglass_core::directives::Directive::Rekey { epoch: _, hash: _ } => (), spinglass_core::directives::Directive::Revoke(_) => (), spinglass_core::directives::Directive::Quarantine(_) => (), spinglass_core::directives::Directive::Trees => (), spinglass_core::directives::Directive::Rules(_) => (), spinglass_core::directives::Directive::Clear => () } }
fn i129_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::directives::Directive>() }
fn i129v_Rekey(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Rekey { epoch: _, hash: _, .. }) }
fn i129v_Revoke(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Revoke(_)) }
fn i129v_Quarantine(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Quarantine(_)) }
fn i129v_Trees(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Trees) }
fn i129v_Rules(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Rules(_)) }
fn i129v_Clear(it: &spinglass_core::directives::Directive) -> bool { matches!(it, spinglass_core::directives::Directive::Clear) }
fn i129_of(a0: &spinglass_summary::Row) -> core::option::Option<spinglass_core::directives::Directive> { <spinglass_core::directives::Directive>::of(a0) }
use spinglass_core::orders::DirectiveError as _;
fn i130(_: spinglass_core::directives::DirectiveError) {}
fn i130_all(it: &spinglass_core::directives::DirectiveError) { match *it { spinglass_core::directives::DirectiveError::NotCertified => (), spinglass_core::directives::DirectiveError::Denied(_) => (), spinglass_core::directives::DirectiveError::UnderWay => (), spinglass_core::directives::DirectiveError::List(_) => (), spinglass_core::directives::DirectiveError::NoRules => (), spinglass_core::directives::DirectiveError::NoSuchOrder => (), spinglass_core::directives::DirectiveError::NoKey => (), spinglass_core::directives::DirectiveError::Table(_) => (), _ => () } }
fn i130_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::directives::DirectiveError>() }
fn i130v_NotCertified(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::NotCertified) }
fn i130v_Denied(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::Denied(_)) }
fn i130v_UnderWay(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::UnderWay) }
fn i130v_List(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::List(_)) }
fn i130v_NoRules(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::NoRules) }
fn i130v_NoSuchOrder(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::NoSuchOrder) }
fn i130v_NoKey(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::NoKey) }
fn i130v_Table(it: &spinglass_core::directives::DirectiveError) -> bool { matches!(it, spinglass_core::directives::DirectiveError::Table(_)) }
use spinglass_core::orders::NewDirective as _;
fn i131(_: spinglass_core::directives::NewDirective) {}
fn i131_all(it: &spinglass_core::directives::NewDirective) { match *it { spinglass_core::directives::NewDirective::Rotate => (), spinglass_core::directives::NewDirective::Revoke(_) => (), spinglass_core::directives::NewDirective::Quarantine { who: _, lasts: _ } => (), spinglass_core::directives::NewDirective::Release(_) => (), spinglass_core::directives::NewDirective::Trees(_) => (), spinglass_core::directives::NewDirective::Rules(_) => (), spinglass_core::directives::NewDirective::Clear => () } }
fn i131_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::directives::NewDirective>() }
fn i131v_Rotate(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Rotate) }
fn i131v_Revoke(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Revoke(_)) }
fn i131v_Quarantine(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Quarantine { who: _, lasts: _, .. }) }
fn i131v_Release(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Release(_)) }
fn i131v_Trees(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Trees(_)) }
fn i131v_Rules(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Rules(_)) }
fn i131v_Clear(it: &spinglass_core::directives::NewDirective) -> bool { matches!(it, spinglass_core::directives::NewDirective::Clear) }
use spinglass_core::orders::NewOrder as _;
use spinglass_core::directives::NewOrder as _;
use spinglass_core::orders::ORDERS_MAX as _;
const _: usize = spinglass_core::directives::ORDERS_MAX;
use spinglass_core::orders::Order as _;
use spinglass_core::directives::Order as _;
use spinglass_core::orders::OrderError as _;
use spinglass_core::directives::OrderError as _;
fn i136_all(it: &spinglass_core::epochs::KeyAsk) { match *it { spinglass_core::epochs::KeyAsk { epoch: _, offer: _, signature: _ } => () } }
fn i136_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::epochs::KeyAsk>() }
fn i137_all(it: &spinglass_core::epochs::KeyGive) { match *it { spinglass_core::epochs::KeyGive { epoch: _, sealed: _ } => () } }
fn i137_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::epochs::KeyGive>() }
use spinglass_core::quarantine::ExhibitRef as _;
fn i138<'a>(_: spinglass_core::equivocation::ExhibitRef<'a>) {}
fn i138_all<'a>(it: &spinglass_core::equivocation::ExhibitRef<'a>) { match *it { spinglass_core::equivocation::ExhibitRef::Packet(_) => (), spinglass_core::equivocation::ExhibitRef::Row(_) => () } }
fn i138v_Packet<'a>(it: &spinglass_core::equivocation::ExhibitRef<'a>) -> bool { matches!(it, spinglass_core::equivocation::ExhibitRef::Packet(_)) }
fn i138v_Row<'a>(it: &spinglass_core::equivocation::ExhibitRef<'a>) -> bool { matches!(it, spinglass_core::equivocation::ExhibitRef::Row(_)) }
use spinglass_core::quarantine::PROOFS_MAX as _;
const _: usize = spinglass_core::equivocation::PROOFS_MAX;
use spinglass_core::quarantine::PROVEN_MAX as _;
const _: usize = spinglass_core::equivocation::PROVEN_MAX;
use spinglass_core::quarantine::Proven as _;
fn i141(_: spinglass_core::equivocation::Proven) {}
fn i141_all(it: &spinglass_core::equivocation::Proven) { match *it { spinglass_core::equivocation::Proven { is_question: _, members: _ } => () } }
fn i141_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::equivocation::Proven>() }
fn i141f_is_question(it: spinglass_core::equivocation::Proven) -> bool { it.is_question }
fn i141f_members(it: spinglass_core::equivocation::Proven) -> std::vec::Vec<spinglass_core::MemberId> { it.members }
fn i141_encode(a0: &spinglass_core::equivocation::Proven, a1: &mut std::vec::Vec<u8>) { <spinglass_core::equivocation::Proven>::encode(a0, a1) }
use spinglass_core::wire::frame::FRAME_HEADER_BYTES as _;
use spinglass_core::wire::frame::Frame as _;
fn i143_all<'a>(it: &spinglass_core::frame::Frame<'a>) { match *it { spinglass_core::frame::Frame::Spread(_) => (), spinglass_core::frame::Frame::Repair(_) => (), spinglass_core::frame::Frame::Digest(_) => (), spinglass_core::frame::Frame::Tail(_) => (), spinglass_core::frame::Frame::Solicit(_) => (), spinglass_core::frame::Frame::Record(_) => (), spinglass_core::frame::Frame::WhoIs(_) => (), spinglass_core::frame::Frame::TableDigest(_) => (), spinglass_core::frame::Frame::Inventory(_) => (), spinglass_core::frame::Frame::Want(_) => (), spinglass_core::frame::Frame::Row(_) => (), spinglass_core::frame::Frame::Probe(_) => (), spinglass_core::frame::Frame::Answer(_) => (), spinglass_core::frame::Frame::Doubt(_) => (), spinglass_core::frame::Frame::Accusations(_) => (), spinglass_core::frame::Frame::Seek(_) => (), spinglass_core::frame::Frame::Have(_) => (), spinglass_core::frame::Frame::Ask(_) => (), spinglass_core::frame::Frame::Piece(_) => (), spinglass_core::frame::Frame::Certificate(_) => (), spinglass_core::frame::Frame::Whose(_) => (), spinglass_core::frame::Frame::KeyAsk(_) => (), spinglass_core::frame::Frame::KeyGive(_) => (), spinglass_core::frame::Frame::ReplyPort(_) => (), spinglass_core::frame::Frame::PathQuestion(_) => (), spinglass_core::frame::Frame::PathAnswer(_) => (), spinglass_core::frame::Frame::WhatTopic(_) => (), spinglass_core::frame::Frame::Topic(_) => (), spinglass_core::frame::Frame::Time(_) => (), spinglass_core::frame::Frame::PaceAsk(_) => (), spinglass_core::frame::Frame::PaceTell(_) => (), spinglass_core::frame::Frame::Query(_) => (), spinglass_core::frame::Frame::Announce => (), spinglass_core::frame::Frame::Exhibit(_) => (), spinglass_core::frame::Frame::Proven(_) => (), spinglass_core::frame::Frame::Unknown => () } }
fn i143v_Time<'a>(it: &spinglass_core::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::frame::Frame::Time(_)) }
fn i143v_PaceAsk<'a>(it: &spinglass_core::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::frame::Frame::PaceAsk(_)) }
fn i143v_PaceTell<'a>(it: &spinglass_core::frame::Frame<'a>) -> bool { matches!(it, spinglass_core::frame::Frame::PaceTell(_)) }
use spinglass_core::wire::frame::PacketKind as _;
fn i144_all(it: &spinglass_core::frame::PacketKind) { match *it { spinglass_core::frame::PacketKind::Spread => (), spinglass_core::frame::PacketKind::Repair => () } }
fn i144_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::frame::PacketKind>() }
use spinglass_core::wire::frame::ReplyPort as _;
fn i145_all(it: &spinglass_core::frame::ReplyPort) { match *it { spinglass_core::frame::ReplyPort { port: _, has_met: _ } => () } }
fn i145_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::frame::ReplyPort>() }
use spinglass_core::wire::frame::TimeTold as _;
fn i146(_: spinglass_core::frame::TimeTold) {}
fn i146_all(it: &spinglass_core::frame::TimeTold) { match *it { spinglass_core::frame::TimeTold { number: _, wall_ms: _ } => () } }
fn i146_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::frame::TimeTold>() }
fn i146f_number(it: spinglass_core::frame::TimeTold) -> u64 { it.number }
fn i146f_wall_ms(it: spinglass_core::frame::TimeTold) -> u64 { it.wall_ms }
use spinglass_core::wire::frame::WHAT_TOPIC_MAX as _;
use spinglass_core::wire::frame::WHO_IS_MAX as _;
use spinglass_core::wire::frame::put_accusations as _;
use spinglass_core::wire::frame::put_announce as _;
use spinglass_core::wire::frame::put_answer as _;
use spinglass_core::wire::frame::put_ask as _;
use spinglass_core::wire::frame::put_certificate as _;
use spinglass_core::wire::frame::put_digest as _;
use spinglass_core::wire::frame::put_doubt as _;
use spinglass_core::wire::frame::put_exhibit as _;
use spinglass_core::wire::frame::put_have as _;
use spinglass_core::wire::frame::put_inventory as _;
use spinglass_core::wire::frame::put_key_ask as _;
use spinglass_core::wire::frame::put_key_give as _;
use spinglass_core::wire::frame::put_packet as _;
use spinglass_core::wire::frame::put_path_answer as _;
use spinglass_core::wire::frame::put_path_question as _;
use spinglass_core::wire::frame::put_piece as _;
use spinglass_core::wire::frame::put_probe as _;
use spinglass_core::wire::frame::put_proven as _;
use spinglass_core::wire::frame::put_query as _;
use spinglass_core::wire::frame::put_record as _;
use spinglass_core::wire::frame::put_reply_port as _;
use spinglass_core::wire::frame::put_row as _;
use spinglass_core::wire::frame::put_seek as _;
use spinglass_core::wire::frame::put_solicit as _;
use spinglass_core::wire::frame::put_table_digest as _;
use spinglass_core::wire::frame::put_topic as _;
use spinglass_core::wire::frame::put_want as _;
use spinglass_core::wire::frame::put_what_topic as _;
use spinglass_core::wire::frame::put_who_is as _;
use spinglass_core::wire::frame::put_whose as _;
fn i182_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::Certified>() }
fn i183_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::Chain>() }
fn i184_all(it: &spinglass_core::identity::Claims) { match *it { spinglass_core::identity::Claims { name: _, public_key: _, not_before: _, not_after: _, hash: _, scope: _ } => () } }
fn i184_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::Claims>() }
fn i186_all(it: &spinglass_core::identity::NameError) { match *it { spinglass_core::identity::NameError::Scheme => (), spinglass_core::identity::NameError::Domain => (), spinglass_core::identity::NameError::NoNode => (), spinglass_core::identity::NameError::Node => (), spinglass_core::identity::NameError::Zone(_) => () } }
fn i186_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::NameError>() }
fn i187_all(it: &spinglass_core::identity::Refusal) { match *it { spinglass_core::identity::Refusal::Malformed => (), spinglass_core::identity::Refusal::NotEd25519 => (), spinglass_core::identity::Refusal::UnknownIssuer => (), spinglass_core::identity::Refusal::BadSignature => (), spinglass_core::identity::Refusal::NotYet { not_before: _ } => (), spinglass_core::identity::Refusal::Expired { not_after: _ } => (), spinglass_core::identity::Refusal::NotAMember => (), spinglass_core::identity::Refusal::NotACertifier => (), spinglass_core::identity::Refusal::NotOneName => (), spinglass_core::identity::Refusal::BadName(_) => (), spinglass_core::identity::Refusal::ForeignDomain => (), spinglass_core::identity::Refusal::OutsideZone => (), spinglass_core::identity::Refusal::Revoked => (), spinglass_core::identity::Refusal::BadRevocations => (), _ => () } }
fn i187_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::Refusal>() }
fn i189_all(it: &spinglass_core::identity::Scope) { match *it { spinglass_core::identity::Scope { domain: _, zone: _ } => () } }
fn i189_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::Scope>() }
fn i190_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::SpiffeId>() }
fn i191_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::identity::TrustDomain>() }
struct I192<T>(T); impl<T> spinglass_core::identity::VerifyChain for I192<T> where Self: core::marker::Send { fn verify_chain(self: &Self, _: &spinglass_core::identity::Chain, _: u64) -> core::result::Result<spinglass_core::identity::Claims, spinglass_core::identity::Refusal> { loop {} } }
fn i193_all(it: &spinglass_core::knock::Nonce) { match *it { spinglass_core::knock::Nonce(_) => () } }
fn i193_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::knock::Nonce>() }
fn i194_all(it: &spinglass_core::knock::Petition) { match *it { spinglass_core::knock::Petition { nonce: _, cookie: _, rank: _, offer: _, chain: _, signature: _ } => () } }
fn i194_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::knock::Petition>() }
fn i195_all(it: &spinglass_core::knock::Rank) { match *it { spinglass_core::knock::Rank { is_shared: _, epoch: _, hash: _ } => () } }
fn i195_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::knock::Rank>() }
fn i197_all(it: &spinglass_core::knock::Strange) { match *it { spinglass_core::knock::Strange::Knock(_) => (), spinglass_core::knock::Strange::Cookie(_, _) => (), spinglass_core::knock::Strange::Petition(_) => (), spinglass_core::knock::Strange::Welcome(_) => () } }
fn i197_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::knock::Strange>() }
fn i198_all(it: &spinglass_core::knock::Welcome) { match *it { spinglass_core::knock::Welcome { nonce: _, rank: _, sealed: _, chain: _, signature: _ } => () } }
fn i198_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::knock::Welcome>() }
use spinglass_core::wire::link::Begun as _;
fn i199_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Begun>() }
use spinglass_core::wire::link::Boot as _;
fn i200_all(it: &spinglass_core::link::Boot) { match *it { spinglass_core::link::Boot { sender: _, salt: _, generation: _ } => () } }
fn i200_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Boot>() }
use spinglass_core::wire::link::BootName as _;
fn i201_all(it: &spinglass_core::link::BootName) { match *it { spinglass_core::link::BootName(_) => () } }
fn i201_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::BootName>() }
use spinglass_core::wire::link::HEADER_BYTES_MAX as _;
use spinglass_core::wire::link::Header as _;
fn i203_all(it: &spinglass_core::link::Header) { match *it { spinglass_core::link::Header { epoch: _, boot: _, counter: _ } => () } }
fn i203_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Header>() }
use spinglass_core::wire::link::HeaderBoot as _;
fn i204_all(it: &spinglass_core::link::HeaderBoot) { match *it { spinglass_core::link::HeaderBoot::Short(_) => (), spinglass_core::link::HeaderBoot::Long(_) => () } }
fn i204_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::HeaderBoot>() }
use spinglass_core::wire::link::LONG_HEADER_BYTES as _;
use spinglass_core::wire::link::Large as _;
fn i206_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Large>() }
use spinglass_core::wire::link::Link as _;
fn i207_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Link>() }
use spinglass_core::wire::link::OVERHEAD_BYTES as _;
use spinglass_core::wire::link::Opened as _;
fn i209_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Opened>() }
use spinglass_core::wire::link::SHORT_HEADER_BYTES as _;
use spinglass_core::wire::link::Sealer as _;
fn i211_all(it: &spinglass_core::link::Sealer) { match *it { spinglass_core::link::Sealer::Known(_) => (), spinglass_core::link::Sealer::Claimed(_) => () } }
fn i211_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Sealer>() }
use spinglass_core::wire::link::Stranger as _;
fn i212(_: spinglass_core::link::Stranger) {}
fn i212_all(it: &spinglass_core::link::Stranger) { match *it { spinglass_core::link::Stranger { address: _, epoch: _, is_of_another_group: _ } => () } }
fn i212_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Stranger>() }
fn i212f_address(it: spinglass_core::link::Stranger) -> core::net::SocketAddr { it.address }
fn i212f_epoch(it: spinglass_core::link::Stranger) -> spinglass_core::crypto::Epoch { it.epoch }
fn i212f_is_of_another_group(it: spinglass_core::link::Stranger) -> bool { it.is_of_another_group }
use spinglass_core::wire::link::VERSION as _;
use spinglass_core::wire::link::Window as _;
fn i214_all(it: &spinglass_core::link::Window) { match *it { spinglass_core::link::Window::Small { end: _, datagrams: _, bits: _ } => (), spinglass_core::link::Window::Large(_) => () } }
fn i214_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::link::Window>() }
fn i215_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::members::MemberRecord>() }
struct I217<T>(T); impl<T> spinglass_core::members::RecordPool for I217<T> where Self: core::marker::Send { fn share(self: &mut Self, _: std::sync::Arc<spinglass_core::members::MemberRecord>) -> std::sync::Arc<spinglass_core::members::MemberRecord> { loop {} } }
fn i218_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::members::UnverifiedRecord>() }
fn i219_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Assembler>() }
fn i221_all(it: &spinglass_core::multicast::Digest) { match *it { spinglass_core::multicast::Digest { round: _, entries: _ } => () } }
fn i221_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Digest>() }
fn i222_all(it: &spinglass_core::multicast::Entry) { match *it { spinglass_core::multicast::Entry { stream: _, high: _, low: _, missing: _, sample: _, share: _, quiet: _ } => () } }
fn i222_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Entry>() }
fn i223_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Framer>() }
fn i226_all(it: &spinglass_core::multicast::Misframed) { match *it { spinglass_core::multicast::Misframed => () } }
fn i226_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Misframed>() }
fn i228(_: spinglass_core::multicast::OwnReader) {}
fn i228_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::OwnReader>() }
fn i229(_: spinglass_core::multicast::PaceAsk) {}
fn i229_all(it: &spinglass_core::multicast::PaceAsk) { match *it { spinglass_core::multicast::PaceAsk { mark: _, rate: _, wants_more: _ } => () } }
fn i229_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::PaceAsk>() }
fn i229f_mark(it: spinglass_core::multicast::PaceAsk) -> u64 { it.mark }
fn i229f_rate(it: spinglass_core::multicast::PaceAsk) -> u32 { it.rate }
fn i229f_wants_more(it: spinglass_core::multicast::PaceAsk) -> bool { it.wants_more }
fn i230(_: spinglass_core::multicast::PaceTell) {}
fn i230_all(it: &spinglass_core::multicast::PaceTell) { match *it { spinglass_core::multicast::PaceTell { mark: _, strains: _, level: _, lost: _, behind: _ } => () } }
fn i230_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::PaceTell>() }
fn i230f_mark(it: spinglass_core::multicast::PaceTell) -> u64 { it.mark }
fn i230f_strains(it: spinglass_core::multicast::PaceTell) -> u8 { it.strains }
fn i230f_level(it: spinglass_core::multicast::PaceTell) -> u32 { it.level }
fn i230f_lost(it: spinglass_core::multicast::PaceTell) -> u8 { it.lost }
fn i230f_behind(it: spinglass_core::multicast::PaceTell) -> u8 { it.behind }
fn i231_all(it: &spinglass_core::multicast::PacketHeader) { match *it { spinglass_core::multicast::PacketHeader { stream: _, sequence: _, recent: _, first: _, kept: _, load: _ } => () } }
fn i231_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::PacketHeader>() }
fn i232_encode<'a>(a0: &spinglass_core::multicast::PacketRef<'a>, a1: &mut std::vec::Vec<u8>) { <spinglass_core::multicast::PacketRef<'a>>::encode(a0, a1) }
fn i234_all(it: &spinglass_core::multicast::Sample) { match *it { spinglass_core::multicast::Sample { sequence: _, print: _ } => () } }
fn i234_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Sample>() }
fn i235_all(it: &spinglass_core::multicast::Solicit) { match *it { spinglass_core::multicast::Solicit { round: _, stream: _, wanted: _ } => () } }
fn i235_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Solicit>() }
fn i236_all(it: &spinglass_core::multicast::TopicTally) { match *it { spinglass_core::multicast::TopicTally { subscribed: _, rating: _, streams: _, messages_published: _, bytes_published: _, packets_received: _, bytes_received: _, messages_delivered: _, bytes_delivered: _, packets_lost: _ } => () } }
fn i236_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::TopicTally>() }
fn i237_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::VerifiedBursts>() }
fn i238_all(it: &spinglass_core::multicast::Whole) { match *it { spinglass_core::multicast::Whole { first: _, last: _, draft: _ } => () } }
fn i238_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::multicast::Whole>() }
use spinglass_core::table::object::ASK_PIECES_MAX as _;
use spinglass_core::table::object::Ask as _;
fn i242_all(it: &spinglass_core::object::Ask) { match *it { spinglass_core::object::Ask { name: _, pieces: _ } => () } }
fn i242_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::Ask>() }
use spinglass_core::table::object::FETCHES_MAX as _;
use spinglass_core::table::object::Failure as _;
fn i244_all(it: &spinglass_core::object::Failure) { match *it { spinglass_core::object::Failure::NotFound => (), spinglass_core::object::Failure::NoAnswer => (), spinglass_core::object::Failure::StoreFull => () } }
fn i244_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::Failure>() }
use spinglass_core::table::object::OBJECT_BYTES_MAX as _;
use spinglass_core::table::object::ObjectError as _;
fn i246_all(it: &spinglass_core::object::ObjectError) { match *it { spinglass_core::object::ObjectError::TooLarge { limit: _, got: _ } => (), spinglass_core::object::ObjectError::StoreFull { limit: _ } => (), spinglass_core::object::ObjectError::Busy { limit: _ } => (), spinglass_core::object::ObjectError::Closed => () } }
fn i246_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::ObjectError>() }
use spinglass_core::table::object::ObjectName as _;
fn i247_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::ObjectName>() }
use spinglass_core::table::object::ObjectState as _;
fn i248_all(it: &spinglass_core::object::ObjectState) { match *it { spinglass_core::object::ObjectState::Held(_) => (), spinglass_core::object::ObjectState::Fetching { come: _, of: _ } => (), spinglass_core::object::ObjectState::Failed(_) => (), spinglass_core::object::ObjectState::Absent => () } }
fn i248_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::ObjectState>() }
use spinglass_core::table::object::Objects as _;
fn i249_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::Objects>() }
use spinglass_core::table::object::PIECE_BYTES as _;
use spinglass_core::table::object::PieceRef as _;
fn i251_all<'a>(it: &spinglass_core::object::PieceRef<'a>) { match *it { spinglass_core::object::PieceRef { name: _, index: _, path: _, content: _ } => () } }
use spinglass_core::table::object::Tree as _;
fn i252_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::object::Tree>() }
use spinglass_core::table::object::parse_name as _;
use spinglass_core::table::object::verify as _;
use spinglass_core::members::path::PathAnswer as _;
fn i255_all(it: &spinglass_core::path::PathAnswer) { match *it { spinglass_core::path::PathAnswer { number: _, is_try: _, address: _ } => () } }
fn i255_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::path::PathAnswer>() }
use spinglass_core::members::path::PathQuestion as _;
fn i256_all(it: &spinglass_core::path::PathQuestion) { match *it { spinglass_core::path::PathQuestion { number: _, task: _ } => () } }
fn i256_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::path::PathQuestion>() }
use spinglass_core::members::path::QUESTION_BYTES as _;
use spinglass_core::members::path::Task as _;
fn i258_all(it: &spinglass_core::path::Task) { match *it { spinglass_core::path::Task::Look => (), spinglass_core::path::Task::Try => (), spinglass_core::path::Task::Pass(_) => () } }
fn i258_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::path::Task>() }
use spinglass_core::multicast::plan::Load as _;
fn i259_all(it: &spinglass_core::plan::Load) { match *it { spinglass_core::plan::Load { messages_per_second: _, message_bytes: _, round_seconds: _, idle_rounds: _, bufferers: _ } => () } }
fn i259_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::plan::Load>() }
use spinglass_core::multicast::plan::Plan as _;
fn i260_all(it: &spinglass_core::plan::Plan) { match *it { spinglass_core::plan::Plan { rounds: _, mean_repair_rounds: _, miss: _, digests_per_second: _, solicits_per_second: _, repair_bytes_per_second: _, buffer_bytes: _, bufferers: _ } => () } }
fn i260_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::plan::Plan>() }
use spinglass_core::multicast::plan::PullRepair as _;
fn i261_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::plan::PullRepair>() }
use spinglass_core::multicast::plan::Question as _;
fn i262_all(it: &spinglass_core::plan::Question) { match *it { spinglass_core::plan::Question { members: _, loss_percent: _, nines: _, fanout: _ } => () } }
fn i262_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::plan::Question>() }
use spinglass_core::multicast::plan::crowd as _;
use spinglass_core::multicast::plan::fanout_needed as _;
use spinglass_core::multicast::plan::give_up_rounds as _;
use spinglass_core::multicast::plan::gossip_once as _;
use spinglass_core::multicast::plan::neither_few_nor_most as _;
use spinglass_core::multicast::plan::plan as _;
use spinglass_core::table::query::ANSWER_BYTES_MAX as _;
use spinglass_core::table::query::Answer as _;
fn i270_all(it: &spinglass_core::query::Answer) { match *it { spinglass_core::query::Answer { outcome: _, reach: _ } => () } }
fn i270_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Answer>() }
use spinglass_core::table::query::Ask as _;
fn i271_all(it: &spinglass_core::query::Ask) { match *it { spinglass_core::query::Ask { number: _, zone: _, depth: _, within_ms: _, sql: _ } => () } }
fn i271_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Ask>() }
use spinglass_core::table::query::AskError as _;
fn i272_all(it: &spinglass_core::query::AskError) { match *it { spinglass_core::query::AskError::Sql(_) => (), spinglass_core::query::AskError::TooLong { limit: _, got: _ } => (), spinglass_core::query::AskError::Busy { limit: _ } => (), spinglass_core::query::AskError::Closed => () } }
fn i272_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::AskError>() }
use spinglass_core::table::query::FETCH_MAX as _;
use spinglass_core::table::query::Fetch as _;
fn i274_all(it: &spinglass_core::query::Fetch) { match *it { spinglass_core::query::Fetch { number: _, indices: _ } => () } }
fn i274_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Fetch>() }
use spinglass_core::table::query::Found as _;
fn i275_all(it: &spinglass_core::query::Found) { match *it { spinglass_core::query::Found::Rows { rows: _, chains: _ } => (), spinglass_core::query::Found::Hosts(_) => (), spinglass_core::query::Found::NoSuchZone(_) => (), spinglass_core::query::Found::Refused => (), spinglass_core::query::Found::NotUnderstood => () } }
fn i275_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Found>() }
use spinglass_core::table::query::Message as _;
fn i276_all(it: &spinglass_core::query::Message) { match *it { spinglass_core::query::Message::Ask(_) => (), spinglass_core::query::Message::Heard(_) => (), spinglass_core::query::Message::Piece(_) => (), spinglass_core::query::Message::Fetch(_) => () } }
fn i276_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Message>() }
use spinglass_core::table::query::Outcome as _;
fn i277_all(it: &spinglass_core::query::Outcome) { match *it { spinglass_core::query::Outcome::Zone(_) => (), spinglass_core::query::Outcome::Hosts { columns: _, rows: _ } => (), spinglass_core::query::Outcome::NoSuchZone(_) => (), spinglass_core::query::Outcome::Silence => (), spinglass_core::query::Outcome::NotUnderstood => () } }
fn i277_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Outcome>() }
use spinglass_core::table::query::PIECES_MAX as _;
use spinglass_core::table::query::PIECE_BYTES_MAX as _;
use spinglass_core::table::query::Piece as _;
fn i280_all(it: &spinglass_core::query::Piece) { match *it { spinglass_core::query::Piece { number: _, index: _, count: _, bytes: _ } => () } }
fn i280_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Piece>() }
use spinglass_core::table::query::Queries as _;
fn i281_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Queries>() }
use spinglass_core::table::query::Question as _;
fn i282_all(it: &spinglass_core::query::Question) { match *it { spinglass_core::query::Question { zone: _, sql: _, within: _ } => () } }
fn i282_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Question>() }
use spinglass_core::table::query::QuestionId as _;
fn i283_all(it: &spinglass_core::query::QuestionId) { match *it { spinglass_core::query::QuestionId(_) => () } }
fn i283_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::QuestionId>() }
use spinglass_core::table::query::Reach as _;
fn i284_all(it: &spinglass_core::query::Reach) { match *it { spinglass_core::query::Reach { age_ms: _, asked: _, answered: _, ruled_out: _, is_cut: _ } => () } }
fn i284_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Reach>() }
use spinglass_core::table::query::Report as _;
fn i285_all(it: &spinglass_core::query::Report) { match *it { spinglass_core::query::Report { reach: _, found: _ } => () } }
fn i285_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::query::Report>() }
use spinglass_core::table::query::SQL_BYTES_MAX as _;
use spinglass_core::table::query::WITHIN_MAX as _;
fn i288_all(it: &spinglass_core::record::Beginnings) { match *it { spinglass_core::record::Beginnings { config: _, identity: _, public_key: _, seed: _, seeds: _, now: _ } => () } }
fn i288_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::record::Beginnings>() }
fn i289_all<'a>(it: &spinglass_core::record::Entry<'a>) { match *it { spinglass_core::record::Entry::Version(_) => (), spinglass_core::record::Entry::Beginnings(_) => (), spinglass_core::record::Entry::Datagrams { now: _, datagrams: _ } => (), spinglass_core::record::Entry::Timeout { now: _ } => (), spinglass_core::record::Entry::Topic(_) => (), spinglass_core::record::Entry::Transmit { now: _, segments_max: _, transmit: _, bytes: _ } => (), spinglass_core::record::Entry::Event { event: _ } => (), spinglass_core::record::Entry::Answered { question: _, reach: _, found: _ } => (), spinglass_core::record::Entry::Signed(_) => (), spinglass_core::record::Entry::Verified(_) => (), spinglass_core::record::Entry::Certified(_) => (), spinglass_core::record::Entry::Exchanged(_) => (), spinglass_core::record::Entry::LinkKey(_) => (), spinglass_core::record::Entry::Sealed { frames: _, bytes: _ } => (), spinglass_core::record::Entry::Opened(_) => (), spinglass_core::record::Entry::Publish { now: _, topic: _, draft: _ } => (), spinglass_core::record::Entry::Subscribe { now: _, topic: _, start: _ } => (), spinglass_core::record::Entry::Leave { now: _ } => (), spinglass_core::record::Entry::SetAttributes { now: _, attributes: _ } => (), spinglass_core::record::Entry::SetSummary { now: _, zone: _, name: _, lasts: _, sql: _ } => (), spinglass_core::record::Entry::OfferSummary { now: _, zone: _, name: _, sql: _ } => (), spinglass_core::record::Entry::Ask { now: _, question: _ } => (), spinglass_core::record::Entry::PutObject { now: _, name: _, bytes: _ } => (), spinglass_core::record::Entry::FetchObject { now: _, object: _ } => (), spinglass_core::record::Entry::AddSeeds { now: _, seeds: _ } => (), spinglass_core::record::Entry::Order { now: _, order: _ } => (), spinglass_core::record::Entry::Renew { now: _, security: _ } => (), spinglass_core::record::Entry::Heed { now: _, list: _ } => (), spinglass_core::record::Entry::SetReplyPort { now: _, port: _ } => (), spinglass_core::record::Entry::SetAddress { now: _, address: _ } => (), spinglass_core::record::Entry::AskPath { now: _, whom: _, question: _ } => (), spinglass_core::record::Entry::Roots { now: _, roots: _ } => (), spinglass_core::record::Entry::Rate { now: _, topic: _, rating: _ } => (), spinglass_core::record::Entry::Keep { now: _, topic: _, keep: _ } => (), spinglass_core::record::Entry::Stretch { now: _, topic: _, times: _ } => (), spinglass_core::record::Entry::Emptied { now: _ } => (), spinglass_core::record::Entry::SubscribePattern { now: _, start: _, rating: _, pattern: _ } => () } }
fn i289v_Version<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::Version(_)) }
fn i289v_SetSummary<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::SetSummary { now: _, zone: _, name: _, lasts: _, sql: _, .. }) }
fn i289v_OfferSummary<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::OfferSummary { now: _, zone: _, name: _, sql: _, .. }) }
fn i289v_Stretch<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::Stretch { now: _, topic: _, times: _, .. }) }
fn i289v_Emptied<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::Emptied { now: _, .. }) }
fn i289v_SubscribePattern<'a>(it: &spinglass_core::record::Entry<'a>) -> bool { matches!(it, spinglass_core::record::Entry::SubscribePattern { now: _, start: _, rating: _, pattern: _, .. }) }
fn i289_call<'a>(a0: &spinglass_core::record::Entry<'a>) -> core::option::Option<(spinglass_core::Now, spinglass_core::Call<'a>,)> { <spinglass_core::record::Entry<'a>>::call(a0) }
struct I290<T>(T); impl<T> spinglass_core::record::Recorder for I290<T> where Self: core::marker::Send { fn record(self: &mut Self, _: &spinglass_core::record::Entry<'_>) { loop {} } }
const _: &str = spinglass_core::record::VERSION;
fn i292(a0: &[u8]) -> bool { spinglass_core::record::is_cut_off(a0) }
fn i293_all<'a>(it: &spinglass_core::rules::Action<'a>) { match *it { spinglass_core::rules::Action::Join(_) => (), spinglass_core::rules::Action::Write { attribute: _, zone: _ } => (), spinglass_core::rules::Action::Publish(_) => (), spinglass_core::rules::Action::Subscribe(_) => (), spinglass_core::rules::Action::Keep(_) => (), spinglass_core::rules::Action::Recover(_) => (), spinglass_core::rules::Action::Install { function: _, zone: _ } => (), spinglass_core::rules::Action::Rotate => (), spinglass_core::rules::Action::Respond => (), spinglass_core::rules::Action::Govern => (), spinglass_core::rules::Action::Door(_) => () } }
fn i293v_Keep<'a>(it: &spinglass_core::rules::Action<'a>) -> bool { matches!(it, spinglass_core::rules::Action::Keep(_)) }
fn i293v_Recover<'a>(it: &spinglass_core::rules::Action<'a>) -> bool { matches!(it, spinglass_core::rules::Action::Recover(_)) }
fn i294_all(it: &spinglass_core::rules::ActionPattern) { match *it { spinglass_core::rules::ActionPattern::Join(_) => (), spinglass_core::rules::ActionPattern::Write { attribute: _, zone: _ } => (), spinglass_core::rules::ActionPattern::Publish(_) => (), spinglass_core::rules::ActionPattern::Subscribe(_) => (), spinglass_core::rules::ActionPattern::Install { function: _, zone: _, below: _ } => (), spinglass_core::rules::ActionPattern::Rotate => (), spinglass_core::rules::ActionPattern::Respond => (), spinglass_core::rules::ActionPattern::Govern => (), spinglass_core::rules::ActionPattern::Door(_) => () } }
fn i294_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::ActionPattern>() }
fn i295_all(it: &spinglass_core::rules::Decision) { match *it { spinglass_core::rules::Decision { allowed: _, rule: _ } => () } }
fn i295_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::Decision>() }
fn i296_all(it: &spinglass_core::rules::Effect) { match *it { spinglass_core::rules::Effect::Deny => (), spinglass_core::rules::Effect::Allow => () } }
fn i296_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::Effect>() }
fn i297_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::NamePattern>() }
fn i301_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::Policy>() }
fn i303_all(it: &spinglass_core::rules::Rule) { match *it { spinglass_core::rules::Rule { effect: _, who: _, what: _ } => () } }
fn i303_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::Rule>() }
fn i304_all(it: &spinglass_core::rules::RuleError) { match *it { spinglass_core::rules::RuleError::Verb => (), spinglass_core::rules::RuleError::Who => (), spinglass_core::rules::RuleError::Star => (), spinglass_core::rules::RuleError::Segment => (), spinglass_core::rules::RuleError::Zone => (), spinglass_core::rules::RuleError::Topic => (), spinglass_core::rules::RuleError::Word => (), spinglass_core::rules::RuleError::In => (), spinglass_core::rules::RuleError::Level => (), spinglass_core::rules::RuleError::Rest => (), spinglass_core::rules::RuleError::TooLong => (), spinglass_core::rules::RuleError::Empty => (), spinglass_core::rules::RuleError::TooMany => (), _ => () } }
fn i304_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::RuleError>() }
fn i305_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::TopicPattern>() }
fn i306_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::WordPattern>() }
fn i307_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::rules::ZonePattern>() }
fn i310_all(it: &spinglass_core::table::AgedRow) { match *it { spinglass_core::table::AgedRow { row: _, age_ms: _ } => () } }
fn i310_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::AgedRow>() }
fn i314_all(it: &spinglass_core::table::Excerpt) { match *it { spinglass_core::table::Excerpt { rows: _, functions: _, summary: _ } => () } }
fn i314_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Excerpt>() }
fn i315_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::InForce>() }
fn i316_all(it: &spinglass_core::table::Inventory) { match *it { spinglass_core::table::Inventory { depth: _, from: _, to: _, lines: _ } => () } }
fn i316_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Inventory>() }
fn i317_all(it: &spinglass_core::table::InventoryLine) { match *it { spinglass_core::table::InventoryLine { key: _, version: _, hash: _ } => () } }
fn i317_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::InventoryLine>() }
fn i318_all(it: &spinglass_core::table::Kind) { match *it { spinglass_core::table::Kind::Agent => (), spinglass_core::table::Kind::Zone => (), spinglass_core::table::Kind::Function => (), spinglass_core::table::Kind::Order => () } }
fn i318_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Kind>() }
fn i320_all<'a>(it: &spinglass_core::table::NewFunction<'a>) { match *it { spinglass_core::table::NewFunction { sql: _, lasts: _ } => () } }
const _: &str = spinglass_core::table::POLICY_PREFIX;
fn i322_all(it: &spinglass_core::table::PathError) { match *it { spinglass_core::table::PathError::TooLong => (), spinglass_core::table::PathError::TooDeep => (), spinglass_core::table::PathError::BadName => () } }
fn i322_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::PathError>() }
fn i324_all(it: &spinglass_core::table::RowKey) { match *it { spinglass_core::table::RowKey(_) => () } }
fn i324_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::RowKey>() }
struct I325<T>(T); impl<T> spinglass_core::table::RowPool for I325<T> where Self: core::marker::Send { fn find(self: &mut Self, _: &[u8]) -> core::option::Option<std::sync::Arc<spinglass_core::table::TableRow>> { loop {} } fn add(self: &mut Self, _: &std::sync::Arc<spinglass_core::table::TableRow>) { loop {} } }
fn i326_all(it: &spinglass_core::table::SetError) { match *it { spinglass_core::table::SetError::Reserved(_) => (), spinglass_core::table::SetError::TooLarge { limit: _, got: _ } => (), spinglass_core::table::SetError::NotOnPath(_) => (), spinglass_core::table::SetError::NoSuchFunction(_) => (), spinglass_core::table::SetError::BadName(_) => (), spinglass_core::table::SetError::Sql(_) => (), spinglass_core::table::SetError::NoTime => (), spinglass_core::table::SetError::Object(_) => (), spinglass_core::table::SetError::Denied(_) => (), spinglass_core::table::SetError::Closed => () } }
fn i326_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass_core::object::ObjectError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::SetError>() }
fn i327_all(it: &spinglass_core::table::Summary) { match *it { spinglass_core::table::Summary { attributes: _, errors: _ } => () } }
fn i327_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Summary>() }
fn i328_all(it: &spinglass_core::table::SummaryError) { match *it { spinglass_core::table::SummaryError::Evaluation(_) => (), spinglass_core::table::SummaryError::RowFull { needed: _, left: _ } => (), spinglass_core::table::SummaryError::GivenAlready => () } }
fn i328_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::SummaryError>() }
fn i329_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_core::table::Table>() }
fn i329_directives(a0: &spinglass_core::table::Table) -> impl core::iter::Iterator<Item = &std::sync::Arc<spinglass_core::table::TableRow>> { <spinglass_core::table::Table>::directives(a0) }
fn i329_is_searching(a0: &spinglass_core::table::Table) -> bool { <spinglass_core::table::Table>::is_searching(a0) }
fn i329_policies(a0: &spinglass_core::table::Table) -> std::collections::BTreeMap<std::string::String, std::sync::Arc<spinglass_core::table::TableRow>> { <spinglass_core::table::Table>::policies(a0) }
fn i329_own_host(a0: &spinglass_core::table::Table) -> core::option::Option<spinglass_summary::Row> { <spinglass_core::table::Table>::own_host(a0) }
fn i330_all(it: &spinglass_core::table::TableDigest) { match *it { spinglass_core::table::TableDigest { levels: _ } => () } }
fn i330_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::TableDigest>() }
fn i331_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::TableRow>() }
fn i333_all(it: &spinglass_core::table::Version) { match *it { spinglass_core::table::Version { incarnation: _, counter: _ } => () } }
fn i333_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Version>() }
fn i334_all(it: &spinglass_core::table::Want) { match *it { spinglass_core::table::Want { depth: _, keys: _ } => () } }
fn i334_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::Want>() }
fn i335_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::table::ZonePath>() }
fn i336(a0: &str) -> bool { spinglass_core::table::is_reserved(a0) }
fn i337(a0: &str) -> core::result::Result<spinglass_summary::Query, spinglass_summary::SqlError> { spinglass_core::table::parse_policy(a0) }
fn i338_all(it: &spinglass_core::wire::Malformed) { match *it { spinglass_core::wire::Malformed => () } }
fn i338_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_core::wire::Malformed>() }
struct I339<T>(T); impl<T> spinglass_core::wire::Put for I339<T> { fn put(self: &mut Self, _: &[u8]) { loop {} } }
fn i342(_: spinglass_crypto::Former) {}
fn i342_all(it: &spinglass_crypto::Former) { match *it { spinglass_crypto::Former::Stays => (), spinglass_crypto::Former::IsReplaced => () } }
fn i342_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::Former>() }
fn i342v_Stays(it: &spinglass_crypto::Former) -> bool { matches!(it, spinglass_crypto::Former::Stays) }
fn i342v_IsReplaced(it: &spinglass_crypto::Former) -> bool { matches!(it, spinglass_crypto::Former::IsReplaced) }
fn i343_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::GroupKeys>() }
fn i343_epochs(a0: &spinglass_crypto::GroupKeys) -> std::vec::Vec<spinglass_core::crypto::Epoch> { <spinglass_crypto::GroupKeys>::epochs(a0) }
fn i343_add_next(a0: &std::path::Path) -> core::result::Result<std::vec::Vec<spinglass_core::crypto::Epoch>, spinglass_crypto::KeyError> { <spinglass_crypto::GroupKeys>::add_next(a0) }
fn i343_drop_old(a0: &std::path::Path) -> core::result::Result<spinglass_core::crypto::Epoch, spinglass_crypto::KeyError> { <spinglass_crypto::GroupKeys>::drop_old(a0) }
fn i344_all(it: &spinglass_crypto::KeyError) { match *it { spinglass_crypto::KeyError::Io { path: _, source: _ } => (), spinglass_crypto::KeyError::Denied { path: _, user: _ } => (), spinglass_crypto::KeyError::Exposed { path: _, mode: _ } => (), spinglass_crypto::KeyError::Exists(_) => (), spinglass_crypto::KeyError::Line { path: _, line: _, what: _ } => (), spinglass_crypto::KeyError::Empty(_) => (), spinglass_crypto::KeyError::Change { path: _, what: _ } => (), _ => () } }
fn i344_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_crypto::KeyError>() }
fn i344v_Denied(it: &spinglass_crypto::KeyError) -> bool { matches!(it, spinglass_crypto::KeyError::Denied { path: _, user: _, .. }) }
fn i344v_Change(it: &spinglass_crypto::KeyError) -> bool { matches!(it, spinglass_crypto::KeyError::Change { path: _, what: _, .. }) }
fn i345_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::Marks>() }
fn i346_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + spinglass_core::crypto::Crypto>() {} is::<spinglass_crypto::RealCrypto>() }
fn i347_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::RelayKeys>() }
fn i348_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::SigningKey>() }
fn i349(a0: &std::path::Path, a1: &str) -> std::path::PathBuf { spinglass_crypto::beside(a0, a1) }
fn i350_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::certificates::Authority>() }
fn i352_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::certificates::Certificate>() }
fn i353_all(it: &spinglass_crypto::certificates::CertificateError) { match *it { spinglass_crypto::certificates::CertificateError::Io { path: _, source: _ } => (), spinglass_crypto::certificates::CertificateError::Nothing { path: _, what: _, begin: _ } => (), spinglass_crypto::certificates::CertificateError::Refused { path: _, refusal: _ } => (), spinglass_crypto::certificates::CertificateError::TooLong(_) => (), spinglass_crypto::certificates::CertificateError::NoRevocations => (), spinglass_crypto::certificates::CertificateError::InFile { path: _, source: _ } => (), spinglass_crypto::certificates::CertificateError::NotARoot(_) => (), spinglass_crypto::certificates::CertificateError::NoAnchor => (), spinglass_crypto::certificates::CertificateError::Name(_) => (), spinglass_crypto::certificates::CertificateError::OtherKey => (), spinglass_crypto::certificates::CertificateError::NotAnAuthority => (), spinglass_crypto::certificates::CertificateError::OutsideScope { name: _, scope: _ } => (), spinglass_crypto::certificates::CertificateError::EmptyLifetime => (), spinglass_crypto::certificates::CertificateError::RevocationsFull => (), spinglass_crypto::certificates::CertificateError::TooManyLists => (), spinglass_crypto::certificates::CertificateError::OtherIssuer { issuer: _ } => (), spinglass_crypto::certificates::CertificateError::Encoding(_) => (), _ => () } }
fn i353_traits() { fn is<T: core::convert::From<spinglass_core::identity::NameError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_crypto::certificates::CertificateError>() }
fn i354_all(it: &spinglass_crypto::certificates::Lifetime) { match *it { spinglass_crypto::certificates::Lifetime { now: _, seconds: _ } => () } }
fn i354_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::certificates::Lifetime>() }
fn i356_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_crypto::certificates::Revocations>() }
fn i357_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_core::identity::VerifyChain>() {} is::<spinglass_crypto::certificates::Verifier>() }
fn i366(a0: &std::path::Path, a1: &[u8]) -> std::io::Result<()> { spinglass_crypto::overwrite(a0, a1) }
fn i368(a0: &std::path::Path) -> std::io::Result<std::vec::Vec<u8>> { spinglass_crypto::read_pem(a0) }
fn i369(a0: &std::path::Path) -> std::io::Result<std::string::String> { spinglass_crypto::read_text(a0) }
fn i370(a0: std::vec::Vec<u8>) -> std::io::Result<std::string::String> { spinglass_crypto::text_of(a0) }
fn i372(a0: &std::path::Path, a1: &[u8], a2: u32, a3: spinglass_crypto::Former) -> std::io::Result<()> { spinglass_crypto::write_file(a0, a1, a2, a3) }
fn i373_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::ClientTls>() }
fn i374_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::Connection>() }
fn i375_all(it: &spinglass_relay::Counters) { match *it { spinglass_relay::Counters { connections: _, turned_away: _, failed: _, refused: _, admitted: _, ended: _, datagrams_out: _, bytes_out: _, datagrams_in: _, bytes_in: _, barred: _, foreign: _ } => () } }
fn i375_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Counters>() }
fn i376_all(it: &spinglass_relay::Credentials) { match *it { spinglass_relay::Credentials { key: _, relay_keys: _, chain: _ } => () } }
fn i376_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Credentials>() }
fn i377_all(it: &spinglass_relay::Door) { match *it { spinglass_relay::Door { tls: _, guard: _ } => () } }
fn i377_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::Door>() }
fn i378_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Doorkeeper>() }
fn i379_all(it: &spinglass_relay::Guard) { match *it { spinglass_relay::Guard::Keys(_) => (), spinglass_relay::Guard::Certified { verifier: _, policy: _ } => () } }
fn i379_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Guard>() }
fn i380_all(it: &spinglass_relay::Incoming) { match *it { spinglass_relay::Incoming { from: _, segment_bytes: _, bytes: _ } => () } }
fn i380_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Incoming>() }
fn i381_all(it: &spinglass_relay::Limits) { match *it { spinglass_relay::Limits { members_max: _, bytes_per_second: _ } => () } }
fn i381_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Limits>() }
fn i382_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_relay::Proxy>() }
fn i384_all(it: &spinglass_relay::Refusal) { match *it { spinglass_relay::Refusal::Version => (), spinglass_relay::Refusal::Unproven => (), spinglass_relay::Refusal::Denied => (), spinglass_relay::Refusal::Full => () } }
fn i384_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Refusal>() }
fn i385_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Relay>() }
fn i386_all(it: &spinglass_relay::RelayError) { match *it { spinglass_relay::RelayError::File { path: _, what: _ } => (), spinglass_relay::RelayError::NoRoots => (), spinglass_relay::RelayError::Tls(_) => (), spinglass_relay::RelayError::Proxy(_) => (), spinglass_relay::RelayError::Unreachable { url: _, what: _ } => (), spinglass_relay::RelayError::NoRelay { url: _, what: _ } => (), spinglass_relay::RelayError::Refused { url: _, refusal: _ } => (), spinglass_relay::RelayError::Listen { address: _, source: _ } => (), spinglass_relay::RelayError::NoPublicAddress(_) => (), _ => () } }
fn i386_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::RelayError>() }
fn i387_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_relay::RelayUrl>() }
fn i388_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::ServerTls>() }
fn i389_all(it: &spinglass_relay::Settings) { match *it { spinglass_relay::Settings { listen: _, public: _, ports: _, door: _, limits: _ } => () } }
fn i389_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::Settings>() }
fn i390_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Tunnel>() }
fn i391_all(it: &spinglass_relay::TunnelStats) { match *it { spinglass_relay::TunnelStats { connections: _, failures: _, dropped_out: _, dropped_in: _ } => () } }
fn i391_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::TunnelStats>() }
fn i392_all(it: &spinglass_relay::UrlError) { match *it { spinglass_relay::UrlError(_) => () } }
fn i392_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::UrlError>() }
fn i393_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::Watch>() }
fn i394_all(it: &spinglass_relay::Way) { match *it { spinglass_relay::Way { url: _, tls: _, proxy: _, credentials: _ } => () } }
fn i394_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_relay::Way>() }
fn i396_all(it: &spinglass_relay::message::FromRelay) { match *it { spinglass_relay::message::FromRelay::Challenge { version: _, nonce: _ } => (), spinglass_relay::message::FromRelay::Welcome(_) => (), spinglass_relay::message::FromRelay::Refusal(_) => () } }
fn i396_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::message::FromRelay>() }
fn i400_all<'a>(it: &spinglass_relay::message::Outgoing<'a>) { match *it { spinglass_relay::message::Outgoing { to: _, segment_bytes: _, bytes: _ } => () } }
fn i401_all(it: &spinglass_relay::message::Proof) { match *it { spinglass_relay::message::Proof { port: _, public_key: _, signature: _, mac: _, chain: _ } => () } }
fn i401_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_relay::message::Proof>() }
fn i406(a0: &spinglass_relay::RelayUrl, a1: impl core::ops::Fn(&str) -> core::option::Option<std::string::String>) -> core::option::Option<std::string::String> { spinglass_relay::proxy_for(a0, a1) }
fn i407_all(it: &spinglass_sim::Blind) { match *it { spinglass_sim::Blind => () } }
fn i407_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_sim::Observer>() {} is::<spinglass_sim::Blind>() }
fn i408_all(it: &spinglass_sim::Burst) { match *it { spinglass_sim::Burst { slot: _, bad_ppm: _, loss_ppm: _ } => () } }
fn i408_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Burst>() }
fn i409_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_sim::Observer>() {} is::<spinglass_sim::Checker>() }
use spinglass_sim::world::Costs as _;
fn i410(_: spinglass_sim::Costs) {}
fn i410_all(it: &spinglass_sim::Costs) { match *it { spinglass_sim::Costs { batch: _, datagram: _, received_kib: _, send: _, sent_kib: _, sign: _, check: _ } => () } }
fn i410_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Costs>() }
fn i410f_batch(it: spinglass_sim::Costs) -> core::time::Duration { it.batch }
fn i410f_datagram(it: spinglass_sim::Costs) -> core::time::Duration { it.datagram }
fn i410f_received_kib(it: spinglass_sim::Costs) -> core::time::Duration { it.received_kib }
fn i410f_send(it: spinglass_sim::Costs) -> core::time::Duration { it.send }
fn i410f_sent_kib(it: spinglass_sim::Costs) -> core::time::Duration { it.sent_kib }
fn i410f_sign(it: spinglass_sim::Costs) -> core::time::Duration { it.sign }
fn i410f_check(it: spinglass_sim::Costs) -> core::time::Duration { it.check }
fn i411_all(it: &spinglass_sim::Door) { match *it { spinglass_sim::Door { port: _, lets_in: _, relay: _, known: _ } => () } }
fn i411_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Door>() }
fn i412_all(it: &spinglass_sim::LetsIn) { match *it { spinglass_sim::LetsIn::Everybody => (), spinglass_sim::LetsIn::Known => (), spinglass_sim::LetsIn::Nobody => () } }
fn i412_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::LetsIn>() }
fn i413_all(it: &spinglass_sim::Link) { match *it { spinglass_sim::Link { delay: _, loss_ppm: _ } => () } }
fn i413_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Link>() }
fn i414_all(it: &spinglass_sim::Lossy) { match *it { spinglass_sim::Lossy { in_ppm: _, out_ppm: _ } => () } }
fn i414_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Lossy>() }
use spinglass_sim::world::Machine as _;
fn i415(_: spinglass_sim::Machine) {}
fn i415_all(it: &spinglass_sim::Machine) { match *it { spinglass_sim::Machine { cores: _, speed: _, costs: _ } => () } }
fn i415_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Machine>() }
fn i415f_cores(it: spinglass_sim::Machine) -> u32 { it.cores }
fn i415f_speed(it: spinglass_sim::Machine) -> f64 { it.speed }
fn i415f_costs(it: spinglass_sim::Machine) -> spinglass_sim::Costs { it.costs }
fn i415_new(a0: u32) -> spinglass_sim::Machine { <spinglass_sim::Machine>::new(a0) }
fn i416_all(it: &spinglass_sim::Network) { match *it { spinglass_sim::Network { delay_min: _, delay_max: _, loss_ppm: _, burst: _, duplicate_ppm: _, corrupt_ppm: _, replay_ppm: _, parts: _, lossy: _, blocked: _, topology: _, doors: _, thin: _ } => () } }
fn i416_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Network>() }
fn i416f_thin(it: spinglass_sim::Network) -> std::collections::BTreeMap<usize, spinglass_sim::Thin> { it.thin }
struct I417<T>(T); impl<T> spinglass_sim::Observer for I417<T> { fn event(self: &mut Self, _: spinglass_core::Instant, _: usize, _: u64, _: &spinglass_core::Event) { loop {} } }
use spinglass_sim::network::Pipe as _;
fn i418(_: spinglass_sim::Pipe) {}
fn i418_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Pipe>() }
fn i418_new(a0: u64, a1: u64) -> spinglass_sim::Pipe { <spinglass_sim::Pipe>::new(a0, a1) }
fn i419_all(it: &spinglass_sim::Setup) { match *it { spinglass_sim::Setup { members: _, config: _, seed: _, acquainted: _, real_crypto: _, tamper_ppm: _, region_members: _, zone_children: _, island_members: _, followed_one_in: _, caps: _, papers: _ } => () } }
fn i419_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Setup>() }
fn i420_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_sim::Observer>() {} is::<spinglass_sim::TableChecker>() }
use spinglass_sim::network::Thin as _;
fn i421(_: spinglass_sim::Thin) {}
fn i421_all(it: &spinglass_sim::Thin) { match *it { spinglass_sim::Thin { from: _, to: _ } => () } }
fn i421_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Thin>() }
fn i421f_from(it: spinglass_sim::Thin) -> core::option::Option<spinglass_sim::Pipe> { it.from }
fn i421f_to(it: spinglass_sim::Thin) -> core::option::Option<spinglass_sim::Pipe> { it.to }
fn i422_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::Topology>() }
fn i423_all(it: &spinglass_sim::Violation) { match *it { spinglass_sim::Violation { invariant: _, member: _, at: _, what: _ } => () } }
fn i423_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::Violation>() }
fn i424_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_sim::World>() }
fn i424_set_socket_bytes(a0: &mut spinglass_sim::World, a1: usize) { <spinglass_sim::World>::set_socket_bytes(a0, a1) }
fn i424_overflowed(a0: &spinglass_sim::World) -> u64 { <spinglass_sim::World>::overflowed(a0) }
fn i424_restart_earlier(a0: &mut spinglass_sim::World, a1: usize) { <spinglass_sim::World>::restart_earlier(a0, a1) }
fn i424_share_machine(a0: &mut spinglass_sim::World, a1: impl core::iter::IntoIterator<Item = usize>, a2: spinglass_sim::Machine) { <spinglass_sim::World>::share_machine(a0, a1, a2) }
fn i424_set_speed(a0: &mut spinglass_sim::World, a1: usize, a2: f64) { <spinglass_sim::World>::set_speed(a0, a1, a2) }
fn i424_unread_for(a0: &spinglass_sim::World, a1: usize) -> core::time::Duration { <spinglass_sim::World>::unread_for(a0, a1) }
fn i424_give_directive(a0: &mut spinglass_sim::World, a1: usize, a2: spinglass_core::directives::NewDirective, a3: &mut impl spinglass_sim::Observer) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_sim::World>::give_directive(a0, a1, a2, a3) }
fn i424_give_order(a0: &mut spinglass_sim::World, a1: usize, a2: spinglass_core::directives::NewDirective, a3: &mut impl spinglass_sim::Observer) -> core::result::Result<(), spinglass_core::directives::DirectiveError> { <spinglass_sim::World>::give_order(a0, a1, a2, a3) }
fn i425(_: spinglass_sim::adhoc::Field) {}
fn i425_all(it: &spinglass_sim::adhoc::Field) { match *it { spinglass_sim::adhoc::Field { ways: _, range: _ } => () } }
fn i425_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::adhoc::Field>() }
fn i425f_ways(it: spinglass_sim::adhoc::Field) -> std::vec::Vec<std::vec::Vec<(f64, spinglass_sim::adhoc::Place,)>> { it.ways }
fn i425f_range(it: spinglass_sim::adhoc::Field) -> f64 { it.range }
fn i425_places(a0: &spinglass_sim::adhoc::Field, a1: f64) -> std::vec::Vec<spinglass_sim::adhoc::Place> { <spinglass_sim::adhoc::Field>::places(a0, a1) }
fn i425_links(a0: &spinglass_sim::adhoc::Field, a1: f64) -> std::vec::Vec<std::vec::Vec<usize>> { <spinglass_sim::adhoc::Field>::links(a0, a1) }
fn i425_trace(a0: &spinglass_sim::adhoc::Field) -> std::string::String { <spinglass_sim::adhoc::Field>::trace(a0) }
fn i426(_: spinglass_sim::adhoc::Movement) {}
fn i426_all(it: &spinglass_sim::adhoc::Movement) { match *it { spinglass_sim::adhoc::Movement { side: _, speed: _, pause: _ } => () } }
fn i426_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::adhoc::Movement>() }
fn i426f_side(it: spinglass_sim::adhoc::Movement) -> f64 { it.side }
fn i426f_speed(it: spinglass_sim::adhoc::Movement) -> f64 { it.speed }
fn i426f_pause(it: spinglass_sim::adhoc::Movement) -> f64 { it.pause }
fn i426_way(a0: &spinglass_sim::adhoc::Movement, a1: f64, a2: &mut spinglass_core::Prng) -> std::vec::Vec<(f64, spinglass_sim::adhoc::Place,)> { <spinglass_sim::adhoc::Movement>::way(a0, a1, a2) }
fn i427(_: spinglass_sim::adhoc::Outcome) {}
fn i427_all(it: &spinglass_sim::adhoc::Outcome) { match *it { spinglass_sim::adhoc::Outcome { sent: _, received: _, mean: _, unasked: _, possible: _, frames_per_packet: _, repair_share: _, useful: _, bytes_per_second: _ } => () } }
fn i427_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::adhoc::Outcome>() }
fn i427f_sent(it: spinglass_sim::adhoc::Outcome) -> usize { it.sent }
fn i427f_received(it: spinglass_sim::adhoc::Outcome) -> std::vec::Vec<usize> { it.received }
fn i427f_mean(it: spinglass_sim::adhoc::Outcome) -> f64 { it.mean }
fn i427f_unasked(it: spinglass_sim::adhoc::Outcome) -> f64 { it.unasked }
fn i427f_possible(it: spinglass_sim::adhoc::Outcome) -> f64 { it.possible }
fn i427f_frames_per_packet(it: spinglass_sim::adhoc::Outcome) -> f64 { it.frames_per_packet }
fn i427f_repair_share(it: spinglass_sim::adhoc::Outcome) -> f64 { it.repair_share }
fn i427f_useful(it: spinglass_sim::adhoc::Outcome) -> f64 { it.useful }
fn i427f_bytes_per_second(it: spinglass_sim::adhoc::Outcome) -> f64 { it.bytes_per_second }
use spinglass_sim::adhoc::Place as _;
fn i429(_: spinglass_sim::adhoc::Running) {}
fn i429_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_sim::adhoc::Running>() }
fn i429f_swarm(it: spinglass_sim::adhoc::Running) -> spinglass_sim::adhoc::Swarm { it.swarm }
fn i429_step(a0: &mut spinglass_sim::adhoc::Running) -> bool { <spinglass_sim::adhoc::Running>::step(a0) }
fn i429_outcome(a0: &spinglass_sim::adhoc::Running) -> spinglass_sim::adhoc::Outcome { <spinglass_sim::adhoc::Running>::outcome(a0) }
fn i430(_: spinglass_sim::adhoc::Station) {}
fn i430_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_sim::adhoc::Station>() }
fn i430f_node(it: spinglass_sim::adhoc::Station) -> spinglass_core::adhoc::Node { it.node }
fn i430f_is_off(it: spinglass_sim::adhoc::Station) -> bool { it.is_off }
fn i430f_events(it: spinglass_sim::adhoc::Station) -> std::vec::Vec<(f64, spinglass_core::adhoc::Event,)> { it.events }
fn i430_messages(a0: &spinglass_sim::adhoc::Station) -> usize { <spinglass_sim::adhoc::Station>::messages(a0) }
fn i431(_: spinglass_sim::adhoc::Swarm) {}
fn i431_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_sim::adhoc::Swarm>() }
fn i431f_field(it: spinglass_sim::adhoc::Swarm) -> spinglass_sim::adhoc::Field { it.field }
fn i431f_stations(it: spinglass_sim::adhoc::Swarm) -> std::vec::Vec<spinglass_sim::adhoc::Station> { it.stations }
fn i431f_links(it: spinglass_sim::adhoc::Swarm) -> std::vec::Vec<std::vec::Vec<usize>> { it.links }
fn i431f_loss(it: spinglass_sim::adhoc::Swarm) -> f64 { it.loss }
fn i431_new(a0: spinglass_sim::adhoc::Field, a1: &spinglass_core::adhoc::Config, a2: f64, a3: u64) -> spinglass_sim::adhoc::Swarm { <spinglass_sim::adhoc::Swarm>::new(a0, a1, a2, a3) }
fn i431_start(a0: &mut spinglass_sim::adhoc::Swarm, a1: usize, a2: spinglass_core::adhoc::Config) { <spinglass_sim::adhoc::Swarm>::start(a0, a1, a2) }
fn i431_seconds(a0: &spinglass_sim::adhoc::Swarm) -> f64 { <spinglass_sim::adhoc::Swarm>::seconds(a0) }
fn i431_subscribe(a0: &mut spinglass_sim::adhoc::Swarm, a1: usize, a2: &str) { <spinglass_sim::adhoc::Swarm>::subscribe(a0, a1, a2) }
fn i431_publish(a0: &mut spinglass_sim::adhoc::Swarm, a1: usize, a2: &str, a3: &[u8]) -> core::result::Result<(), spinglass_core::adhoc::NotPublished> { <spinglass_sim::adhoc::Swarm>::publish(a0, a1, a2, a3) }
fn i431_run(a0: &mut spinglass_sim::adhoc::Swarm, a1: core::time::Duration) { <spinglass_sim::adhoc::Swarm>::run(a0, a1) }
fn i432(_: spinglass_sim::adhoc::Trial) {}
fn i432_all(it: &spinglass_sim::adhoc::Trial) { match *it { spinglass_sim::adhoc::Trial { nodes: _, range: _, movement: _, loss: _, times: _, config: _, seed: _ } => () } }
fn i432_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::adhoc::Trial>() }
fn i432f_nodes(it: spinglass_sim::adhoc::Trial) -> usize { it.nodes }
fn i432f_range(it: spinglass_sim::adhoc::Trial) -> f64 { it.range }
fn i432f_movement(it: spinglass_sim::adhoc::Trial) -> spinglass_sim::adhoc::Movement { it.movement }
fn i432f_loss(it: spinglass_sim::adhoc::Trial) -> f64 { it.loss }
fn i432f_times(it: spinglass_sim::adhoc::Trial) -> [u32; 3] { it.times }
fn i432f_config(it: spinglass_sim::adhoc::Trial) -> spinglass_core::adhoc::Config { it.config }
fn i432f_seed(it: spinglass_sim::adhoc::Trial) -> u64 { it.seed }
const _: core::time::Duration = <spinglass_sim::adhoc::Trial>::STEP;
fn i432_new(a0: usize, a1: f64, a2: f64, a3: u64) -> spinglass_sim::adhoc::Trial { <spinglass_sim::adhoc::Trial>::new(a0, a1, a2, a3) }
fn i432_receivers(a0: &spinglass_sim::adhoc::Trial) -> core::ops::Range<usize> { <spinglass_sim::adhoc::Trial>::receivers(a0) }
fn i432_field(a0: &spinglass_sim::adhoc::Trial) -> spinglass_sim::adhoc::Field { <spinglass_sim::adhoc::Trial>::field(a0) }
fn i432_start(a0: spinglass_sim::adhoc::Trial) -> spinglass_sim::adhoc::Running { <spinglass_sim::adhoc::Trial>::start(a0) }
fn i432_run(a0: spinglass_sim::adhoc::Trial) -> spinglass_sim::adhoc::Outcome { <spinglass_sim::adhoc::Trial>::run(a0) }
fn i433(a0: &spinglass_core::adhoc::Config, a1: u64) -> f64 { spinglass_sim::adhoc::islands(a0, a1) }
fn i434_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Unpin>() {} is::<spinglass_sim::badboy::Badboy>() }
fn i436_all(it: &spinglass_sim::badboy::Way) { match *it { spinglass_sim::badboy::Way::Drop => (), spinglass_sim::badboy::Way::Delay => (), spinglass_sim::badboy::Way::Boast => (), spinglass_sim::badboy::Way::Forge => (), spinglass_sim::badboy::Way::TwoPackets => (), spinglass_sim::badboy::Way::TwoRows => (), spinglass_sim::badboy::Way::Accuse => (), spinglass_sim::badboy::Way::FarFuture => (), spinglass_sim::badboy::Way::Abuse => (), spinglass_sim::badboy::Way::Mislead => (), spinglass_sim::badboy::Way::Groan => (), spinglass_sim::badboy::Way::Grin => (), spinglass_sim::badboy::Way::Mute => (), spinglass_sim::badboy::Way::BrokenPackets => (), spinglass_sim::badboy::Way::BrokenRows => () } }
fn i436_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::badboy::Way>() }
fn i436v_Groan(it: &spinglass_sim::badboy::Way) -> bool { matches!(it, spinglass_sim::badboy::Way::Groan) }
fn i436v_Grin(it: &spinglass_sim::badboy::Way) -> bool { matches!(it, spinglass_sim::badboy::Way::Grin) }
fn i436v_Mute(it: &spinglass_sim::badboy::Way) -> bool { matches!(it, spinglass_sim::badboy::Way::Mute) }
fn i440_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::crypto::Oracle>() }
fn i441_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_core::crypto::Crypto>() {} is::<spinglass_sim::crypto::SimCrypto>() }
fn i442_all(it: &spinglass_sim::crypto::Trust) { match *it { spinglass_sim::crypto::Trust::Authority(_) => (), spinglass_sim::crypto::Trust::Everybody(_) => () } }
fn i442_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::crypto::Trust>() }
fn i445_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::papers::Authority>() }
fn i448_all(it: &spinglass_sim::papers::Odd) { match *it { spinglass_sim::papers::Odd::Uncertified => (), spinglass_sim::papers::Odd::Foreign => (), spinglass_sim::papers::Odd::EndsAt(_) => (), spinglass_sim::papers::Odd::OutsideZone => (), spinglass_sim::papers::Odd::Stolen => (), spinglass_sim::papers::Odd::Denied => () } }
fn i448_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::papers::Odd>() }
fn i449_all(it: &spinglass_sim::papers::Paper) { match *it { spinglass_sim::papers::Paper { name: _, public_key: _, not_before: _, not_after: _, scope: _ } => () } }
fn i449_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::papers::Paper>() }
fn i450_all(it: &spinglass_sim::papers::Papers) { match *it { spinglass_sim::papers::Papers { certificate_bytes: _, policy: _, odd: _, keyless: _ } => () } }
fn i450_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::papers::Papers>() }
fn i454_all(it: &spinglass_sim::replay::ReplayError) { match *it { spinglass_sim::replay::ReplayError::Damaged(_) => (), spinglass_sim::replay::ReplayError::NoBeginnings => (), spinglass_sim::replay::ReplayError::Diverged { entry: _, what: _ } => (), _ => () } }
fn i454_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::replay::ReplayError>() }
fn i455_all(it: &spinglass_sim::replay::Report) { match *it { spinglass_sim::replay::Report { entries: _, inputs: _, transmits: _, datagrams: _, events: _, messages: _, seconds: _, recorded_by: _, is_compared: _, is_cut_short: _ } => () } }
fn i455_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::replay::Report>() }
fn i455f_recorded_by(it: spinglass_sim::replay::Report) -> core::option::Option<std::string::String> { it.recorded_by }
fn i455f_is_compared(it: spinglass_sim::replay::Report) -> bool { it.is_compared }
fn i455f_is_cut_short(it: spinglass_sim::replay::Report) -> bool { it.is_cut_short }
fn i457_all(it: &spinglass_sim::scenario::Summary) { match *it { spinglass_sim::scenario::Summary { samples: _, mean: _, min: _, max: _, variation: _ } => () } }
fn i457_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::Summary>() }
fn i458_all(it: &spinglass_sim::scenario::analysis::Parameters) { match *it { spinglass_sim::scenario::analysis::Parameters { members: _, missing: _, loss: _, rounds: _, groups: _, seed: _ } => () } }
fn i458_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::analysis::Parameters>() }
fn i459_all(it: &spinglass_sim::scenario::analysis::Report) { match *it { spinglass_sim::scenario::analysis::Report { parameters: _, rounds: _ } => () } }
fn i459_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::analysis::Report>() }
fn i460_all(it: &spinglass_sim::scenario::analysis::Round) { match *it { spinglass_sim::scenario::analysis::Round { round: _, model: _, counted: _, error: _, samples: _, agrees: _ } => () } }
fn i460_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::analysis::Round>() }
fn i462_all(it: &spinglass_sim::scenario::bimodality::Parameters) { match *it { spinglass_sim::scenario::bimodality::Parameters { members: _, messages: _, loss: _, crash: _, seed: _ } => () } }
fn i462_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::bimodality::Parameters>() }
fn i463_all(it: &spinglass_sim::scenario::bimodality::Report) { match *it { spinglass_sim::scenario::bimodality::Report { parameters: _, tenths: _, between: _, crashes: _, silent: _, gaps: _, bound: _ } => () } }
fn i463_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::bimodality::Report>() }
fn i465_all(it: &spinglass_sim::scenario::flat::Parameters) { match *it { spinglass_sim::scenario::flat::Parameters { members: _, rate: _, bytes: _, loss: _, warm_up_seconds: _, seconds: _, seed: _ } => () } }
fn i465_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::flat::Parameters>() }
fn i466_all(it: &spinglass_sim::scenario::flat::Report) { match *it { spinglass_sim::scenario::flat::Report { parameters: _, digests: _, requests: _, repairs: _, overhead_bytes: _, bytes_received: _, bytes_sent: _, datagrams: _, buffered_bytes: _, repair_imbalance: _ } => () } }
fn i466_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::flat::Report>() }
fn i469_all(it: &spinglass_sim::scenario::flood::Parameters) { match *it { spinglass_sim::scenario::flood::Parameters { members: _, attacked: _, fabricated: _, intake: _, loss: _, rate: _, seconds: _, variant: _, seed: _ } => () } }
fn i469_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::flood::Parameters>() }
fn i471_all(it: &spinglass_sim::scenario::flood::Report) { match *it { spinglass_sim::scenario::flood::Report { parameters: _, published: _, rounds: _, rounds_begun: _, rounds_p99: _, never: _, delivered: _, lost: _, sent: _, removed: _, trace: _ } => () } }
fn i471_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::flood::Report>() }
fn i472_all(it: &spinglass_sim::scenario::flood::Variant) { match *it { spinglass_sim::scenario::flood::Variant::Whole => (), spinglass_sim::scenario::flood::Variant::Gossip => (), spinglass_sim::scenario::flood::Variant::PushOnly => (), spinglass_sim::scenario::flood::Variant::PullOnly => (), spinglass_sim::scenario::flood::Variant::FixedPort => () } }
fn i472_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::flood::Variant>() }
fn i474_all(it: &spinglass_sim::scenario::insiders::Parameters) { match *it { spinglass_sim::scenario::insiders::Parameters { members: _, hostile_percent: _, messages: _, bytes: _, seed: _ } => () } }
fn i474_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::insiders::Parameters>() }
fn i475_all(it: &spinglass_sim::scenario::insiders::Report) { match *it { spinglass_sim::scenario::insiders::Report { parameters: _, hostile: _, expected: _, heard: _, heard_percent: _, incomplete: _, p50_ms: _, p99_ms: _, max_ms: _, forged_messages: _, forged_rows: _, honest_quarantined: _, forged: _, equivocators: _, equivocators_known: _, honest_absent_ppm: _, bytes_per_second: _, events: _, trace: _ } => () } }
fn i475_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::insiders::Report>() }
fn i477_all(it: &spinglass_sim::scenario::loss::Parameters) { match *it { spinglass_sim::scenario::loss::Parameters { members: _, loss: _, rate: _, bytes: _, seconds: _, multicast: _, seed: _ } => () } }
fn i477_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::loss::Parameters>() }
fn i478_all(it: &spinglass_sim::scenario::loss::Report) { match *it { spinglass_sim::scenario::loss::Report { parameters: _, published: _, delivered: _, silent: _, gaps: _, p50_ms: _, p99_ms: _, max_ms: _, repairs_per_loss: _ } => () } }
fn i478_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::loss::Report>() }
fn i480(_: spinglass_sim::scenario::pace::Beside) {}
fn i480_all(it: &spinglass_sim::scenario::pace::Beside) { match *it { spinglass_sim::scenario::pace::Beside::Best => (), spinglass_sim::scenario::pace::Beside::Calm => (), spinglass_sim::scenario::pace::Beside::Nothing => () } }
fn i480_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Beside>() }
fn i480v_Best(it: &spinglass_sim::scenario::pace::Beside) -> bool { matches!(it, spinglass_sim::scenario::pace::Beside::Best) }
fn i480v_Calm(it: &spinglass_sim::scenario::pace::Beside) -> bool { matches!(it, spinglass_sim::scenario::pace::Beside::Calm) }
fn i480v_Nothing(it: &spinglass_sim::scenario::pace::Beside) -> bool { matches!(it, spinglass_sim::scenario::pace::Beside::Nothing) }
const _: f64 = spinglass_sim::scenario::pace::CUT_AFTER_SECONDS;
const _: f64 = spinglass_sim::scenario::pace::CUT_SECONDS;
fn i483(_: spinglass_sim::scenario::pace::Claim) {}
fn i483_all(it: &spinglass_sim::scenario::pace::Claim) { match *it { spinglass_sim::scenario::pace::Claim::Strained => (), spinglass_sim::scenario::pace::Claim::Calm => (), spinglass_sim::scenario::pace::Claim::Nothing => () } }
fn i483_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Claim>() }
fn i483v_Strained(it: &spinglass_sim::scenario::pace::Claim) -> bool { matches!(it, spinglass_sim::scenario::pace::Claim::Strained) }
fn i483v_Calm(it: &spinglass_sim::scenario::pace::Claim) -> bool { matches!(it, spinglass_sim::scenario::pace::Claim::Calm) }
fn i483v_Nothing(it: &spinglass_sim::scenario::pace::Claim) -> bool { matches!(it, spinglass_sim::scenario::pace::Claim::Nothing) }
fn i484(_: spinglass_sim::scenario::pace::Conditions) {}
fn i484_all(it: &spinglass_sim::scenario::pace::Conditions) { match *it { spinglass_sim::scenario::pace::Conditions { loss: _, bursts: _, trip_ms: _, link_rate: _ } => () } }
fn i484_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Conditions>() }
fn i484f_loss(it: spinglass_sim::scenario::pace::Conditions) -> f64 { it.loss }
fn i484f_bursts(it: spinglass_sim::scenario::pace::Conditions) -> bool { it.bursts }
fn i484f_trip_ms(it: spinglass_sim::scenario::pace::Conditions) -> f64 { it.trip_ms }
fn i484f_link_rate(it: spinglass_sim::scenario::pace::Conditions) -> u64 { it.link_rate }
fn i485(_: spinglass_sim::scenario::pace::Fall) {}
fn i485_all(it: &spinglass_sim::scenario::pace::Fall) { match *it { spinglass_sim::scenario::pace::Fall { after_seconds: _, seconds: _, to: _ } => () } }
fn i485_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Fall>() }
fn i485f_after_seconds(it: spinglass_sim::scenario::pace::Fall) -> f64 { it.after_seconds }
fn i485f_seconds(it: spinglass_sim::scenario::pace::Fall) -> f64 { it.seconds }
fn i485f_to(it: spinglass_sim::scenario::pace::Fall) -> f64 { it.to }
fn i486(_: spinglass_sim::scenario::pace::Found) {}
fn i486_all(it: &spinglass_sim::scenario::pace::Found) { match *it { spinglass_sim::scenario::pace::Found { offer: _, find_seconds: _, rate: _, share: _, early_loss: _, gaps: _, untold: _, stall_seconds: _, fairness: _, below_seconds: _, back_seconds: _, brakes: _, violations: _ } => () } }
fn i486_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Found>() }
fn i486f_offer(it: spinglass_sim::scenario::pace::Found) -> f64 { it.offer }
fn i486f_find_seconds(it: spinglass_sim::scenario::pace::Found) -> core::option::Option<f64> { it.find_seconds }
fn i486f_rate(it: spinglass_sim::scenario::pace::Found) -> f64 { it.rate }
fn i486f_share(it: spinglass_sim::scenario::pace::Found) -> core::option::Option<f64> { it.share }
fn i486f_early_loss(it: spinglass_sim::scenario::pace::Found) -> f64 { it.early_loss }
fn i486f_gaps(it: spinglass_sim::scenario::pace::Found) -> u64 { it.gaps }
fn i486f_untold(it: spinglass_sim::scenario::pace::Found) -> u64 { it.untold }
fn i486f_stall_seconds(it: spinglass_sim::scenario::pace::Found) -> f64 { it.stall_seconds }
fn i486f_fairness(it: spinglass_sim::scenario::pace::Found) -> f64 { it.fairness }
fn i486f_below_seconds(it: spinglass_sim::scenario::pace::Found) -> core::option::Option<f64> { it.below_seconds }
fn i486f_back_seconds(it: spinglass_sim::scenario::pace::Found) -> core::option::Option<f64> { it.back_seconds }
fn i486f_brakes(it: spinglass_sim::scenario::pace::Found) -> u64 { it.brakes }
fn i486f_violations(it: spinglass_sim::scenario::pace::Found) -> std::vec::Vec<std::string::String> { it.violations }
fn i487(_: spinglass_sim::scenario::pace::Parameters) {}
fn i487_all(it: &spinglass_sim::scenario::pace::Parameters) { match *it { spinglass_sim::scenario::pace::Parameters { members: _, senders: _, stagger_seconds: _, bytes: _, multicast: _, cores: _, speed: _, socket_bytes: _, network: _, trouble: _, fall: _, offers: _, seconds: _, beside: _, seed: _ } => () } }
fn i487_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Parameters>() }
fn i487f_members(it: spinglass_sim::scenario::pace::Parameters) -> usize { it.members }
fn i487f_senders(it: spinglass_sim::scenario::pace::Parameters) -> usize { it.senders }
fn i487f_stagger_seconds(it: spinglass_sim::scenario::pace::Parameters) -> f64 { it.stagger_seconds }
fn i487f_bytes(it: spinglass_sim::scenario::pace::Parameters) -> usize { it.bytes }
fn i487f_multicast(it: spinglass_sim::scenario::pace::Parameters) -> bool { it.multicast }
fn i487f_cores(it: spinglass_sim::scenario::pace::Parameters) -> u32 { it.cores }
fn i487f_speed(it: spinglass_sim::scenario::pace::Parameters) -> f64 { it.speed }
fn i487f_socket_bytes(it: spinglass_sim::scenario::pace::Parameters) -> usize { it.socket_bytes }
fn i487f_network(it: spinglass_sim::scenario::pace::Parameters) -> spinglass_sim::scenario::pace::Conditions { it.network }
fn i487f_trouble(it: spinglass_sim::scenario::pace::Parameters) -> spinglass_sim::scenario::pace::Trouble { it.trouble }
fn i487f_fall(it: spinglass_sim::scenario::pace::Parameters) -> core::option::Option<spinglass_sim::scenario::pace::Fall> { it.fall }
fn i487f_offers(it: spinglass_sim::scenario::pace::Parameters) -> std::vec::Vec<f64> { it.offers }
fn i487f_seconds(it: spinglass_sim::scenario::pace::Parameters) -> u32 { it.seconds }
fn i487f_beside(it: spinglass_sim::scenario::pace::Parameters) -> spinglass_sim::scenario::pace::Beside { it.beside }
fn i487f_seed(it: spinglass_sim::scenario::pace::Parameters) -> u64 { it.seed }
fn i488(_: spinglass_sim::scenario::pace::Report) {}
fn i488_all(it: &spinglass_sim::scenario::pace::Report) { match *it { spinglass_sim::scenario::pace::Report { parameters: _, reference: _, trials: _, runs: _ } => () } }
fn i488_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Report>() }
fn i488f_parameters(it: spinglass_sim::scenario::pace::Report) -> spinglass_sim::scenario::pace::Parameters { it.parameters }
fn i488f_reference(it: spinglass_sim::scenario::pace::Report) -> f64 { it.reference }
fn i488f_trials(it: spinglass_sim::scenario::pace::Report) -> std::vec::Vec<spinglass_sim::scenario::pace::Trial> { it.trials }
fn i488f_runs(it: spinglass_sim::scenario::pace::Report) -> std::vec::Vec<spinglass_sim::scenario::pace::Found> { it.runs }
fn i489(_: spinglass_sim::scenario::pace::Trial) {}
fn i489_all(it: &spinglass_sim::scenario::pace::Trial) { match *it { spinglass_sim::scenario::pace::Trial { rate: _, holds: _, got: _ } => () } }
fn i489_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Trial>() }
fn i489f_rate(it: spinglass_sim::scenario::pace::Trial) -> u64 { it.rate }
fn i489f_holds(it: spinglass_sim::scenario::pace::Trial) -> bool { it.holds }
fn i489f_got(it: spinglass_sim::scenario::pace::Trial) -> f64 { it.got }
fn i490(_: spinglass_sim::scenario::pace::Trouble) {}
fn i490_all(it: &spinglass_sim::scenario::pace::Trouble) { match *it { spinglass_sim::scenario::pace::Trouble { asleep: _, probability: _, slow: _, slow_speed: _, hostile: _, claim: _, cut_off: _ } => () } }
fn i490_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::pace::Trouble>() }
fn i490f_asleep(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.asleep }
fn i490f_probability(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.probability }
fn i490f_slow(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.slow }
fn i490f_slow_speed(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.slow_speed }
fn i490f_hostile(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.hostile }
fn i490f_claim(it: spinglass_sim::scenario::pace::Trouble) -> spinglass_sim::scenario::pace::Claim { it.claim }
fn i490f_cut_off(it: spinglass_sim::scenario::pace::Trouble) -> f64 { it.cut_off }
fn i491(a0: &spinglass_sim::scenario::pace::Parameters, a1: &mut (dyn core::ops::FnMut(f64))) -> spinglass_sim::scenario::pace::Report { spinglass_sim::scenario::pace::run(a0, a1) }
fn i493_all(it: &spinglass_sim::scenario::partition::Cut) { match *it { spinglass_sim::scenario::partition::Cut::Along => (), spinglass_sim::scenario::partition::Cut::Through => () } }
fn i493_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::partition::Cut>() }
fn i494_all(it: &spinglass_sim::scenario::partition::Report) { match *it { spinglass_sim::scenario::partition::Report { seed: _, agents: _, cut: _, knobs: _, whole_seconds: _, returned: _, events: _, trace: _, violations: _, differences: _, replay: _ } => () } }
fn i494_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::partition::Report>() }
fn i497_all(it: &spinglass_sim::scenario::perturb::Parameters) { match *it { spinglass_sim::scenario::perturb::Parameters { members: _, sleeping_percent: _, probability: _, samples: _, rate: _, bytes: _, multicast: _, trouble: _, seed: _ } => () } }
fn i497_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::perturb::Parameters>() }
fn i498_all(it: &spinglass_sim::scenario::perturb::Report) { match *it { spinglass_sim::scenario::perturb::Report { parameters: _, throughput: _, share: _, healthy_gaps: _, repairs: _, events: _ } => () } }
fn i498_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::perturb::Report>() }
fn i500_all(it: &spinglass_sim::scenario::perturb::Trouble) { match *it { spinglass_sim::scenario::perturb::Trouble { others_asleep: _, loss: _, delay_ms: _ } => () } }
fn i500_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::perturb::Trouble>() }
fn i504_all(it: &spinglass_sim::scenario::rotation::Parameters) { match *it { spinglass_sim::scenario::rotation::Parameters { members: _, region: _, loss_percent: _, every_seconds: _, rotations: _, seed: _ } => () } }
fn i504_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::rotation::Parameters>() }
fn i505_all(it: &spinglass_sim::scenario::rotation::Report) { match *it { spinglass_sim::scenario::rotation::Report { parameters: _, published: _, lost: _, lost_after_return: _, left_behind: _, spread_seconds: _, evicted_read_seconds: _, last_spread_seconds: _ } => () } }
fn i505_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::rotation::Report>() }
fn i507_all(it: &spinglass_sim::scenario::rounds::Parameters) { match *it { spinglass_sim::scenario::rounds::Parameters { agents: _, branching: _, representatives: _, loss: _, crash: _, updates: _, seed: _ } => () } }
fn i507_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::rounds::Parameters>() }
fn i509_all(it: &spinglass_sim::scenario::rounds::Report) { match *it { spinglass_sim::scenario::rounds::Report { parameters: _, last_rounds: _, mean_rounds: _, model_rounds: _, dead_held: _, never: _, rows: _, row_bytes: _, bytes_per_round: _, datagrams_per_round: _, datagrams_per_round_most: _ } => () } }
fn i509_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::rounds::Report>() }
fn i514_all(it: &spinglass_sim::scenario::shares::Load) { match *it { spinglass_sim::scenario::shares::Load { constant: _, slope: _, r_squared: _, of_nothing_most: _ } => () } }
fn i514_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::shares::Load>() }
fn i515_all(it: &spinglass_sim::scenario::shares::OfRating) { match *it { spinglass_sim::scenario::shares::OfRating { rating: _, subscriptions: _, share: _, worst_off: _, worst_variation: _, p50_ms: _, p99_ms: _ } => () } }
fn i515_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::shares::OfRating>() }
fn i516_all(it: &spinglass_sim::scenario::shares::Parameters) { match *it { spinglass_sim::scenario::shares::Parameters { members: _, region_members: _, topics: _, ratings: _, most_topics: _, all_as_many: _, rate: _, bytes: _, seconds: _, loss: _, seed: _ } => () } }
fn i516_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::shares::Parameters>() }
fn i517_all(it: &spinglass_sim::scenario::shares::Report) { match *it { spinglass_sim::scenario::shares::Report { parameters: _, published: _, ratings: _, worst_off: _, worst_size_bias: _, load: _, bytes_per_second: _, sender_bytes_per_second: _, lost: _, unasked: _, untaken: _ } => () } }
fn i517_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::shares::Report>() }
fn i519_all(it: &spinglass_sim::scenario::speed::Determinism) { match *it { spinglass_sim::scenario::speed::Determinism { seed: _, runs: _, equal: _, trace: _ } => () } }
fn i519_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::speed::Determinism>() }
fn i520_all(it: &spinglass_sim::scenario::speed::Report) { match *it { spinglass_sim::scenario::speed::Report { members: _, seed: _, events: _, seconds: _, events_per_second: _ } => () } }
fn i520_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::speed::Report>() }
fn i523_all(it: &spinglass_sim::scenario::storm::OfCap) { match *it { spinglass_sim::scenario::storm::OfCap { cap: _, members: _, worst_over_cap: _, bytes_per_second: _, storm_share: _, worst_calm_share: _, variation: _, untold: _, lost: _ } => () } }
fn i523_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::storm::OfCap>() }
fn i524_all(it: &spinglass_sim::scenario::storm::Parameters) { match *it { spinglass_sim::scenario::storm::Parameters { members: _, region_members: _, topics: _, each: _, ratings: _, caps: _, rate: _, times: _, bytes: _, calm_seconds: _, storm_seconds: _, loss: _, seed: _ } => () } }
fn i524_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::storm::Parameters>() }
fn i525_all(it: &spinglass_sim::scenario::storm::Report) { match *it { spinglass_sim::scenario::storm::Report { parameters: _, published: _, caps: _, worst_over_cap: _, uncapped_lost: _, least_used: _, untold: _ } => () } }
fn i525_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::storm::Report>() }
fn i527_all(it: &spinglass_sim::scenario::suspicion::Detector) { match *it { spinglass_sim::scenario::suspicion::Detector::Spinglass => (), spinglass_sim::scenario::suspicion::Detector::Swim => (), spinglass_sim::scenario::suspicion::Detector::Lifeguard => () } }
fn i527_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::suspicion::Detector>() }
fn i528_all(it: &spinglass_sim::scenario::suspicion::Parameters) { match *it { spinglass_sim::scenario::suspicion::Parameters { detector: _, agents: _, troubled: _, trouble_ms: _, pause_ms: _, seconds: _, seed: _ } => () } }
fn i528_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::suspicion::Parameters>() }
fn i529_all(it: &spinglass_sim::scenario::suspicion::Report) { match *it { spinglass_sim::scenario::suspicion::Report { false_positives: _, false_at_healthy: _, first_seconds: _, full_seconds: _, bytes: _, agent_seconds: _ } => () } }
fn i529_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::suspicion::Report>() }
fn i531_all(it: &spinglass_sim::scenario::unstable::Parameters) { match *it { spinglass_sim::scenario::unstable::Parameters { trouble: _, agents: _, region: _, troubled: _, seconds: _, seed: _ } => () } }
fn i531_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::unstable::Parameters>() }
fn i532_all(it: &spinglass_sim::scenario::unstable::Report) { match *it { spinglass_sim::scenario::unstable::Report { parameters: _, healthy_removed: _, removed: _, returns: _, last_seconds: _, bytes_per_second: _ } => () } }
fn i532_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::unstable::Report>() }
fn i533_all(it: &spinglass_sim::scenario::unstable::Trouble) { match *it { spinglass_sim::scenario::unstable::Trouble::Crash => (), spinglass_sim::scenario::unstable::Trouble::FlipFlop => (), spinglass_sim::scenario::unstable::Trouble::LossyIn => (), spinglass_sim::scenario::unstable::Trouble::LossyOut => () } }
fn i533_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::unstable::Trouble>() }
fn i535_all(it: &spinglass_sim::scenario::wan::Parameters) { match *it { spinglass_sim::scenario::wan::Parameters { members: _, messages: _, loss: _, sleeping_percent: _, bytes: _, seed: _ } => () } }
fn i535_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::wan::Parameters>() }
fn i536_all(it: &spinglass_sim::scenario::wan::Report) { match *it { spinglass_sim::scenario::wan::Report { parameters: _, last_ms: _, incomplete: _, surplus: _, bytes_per_second: _ } => () } }
fn i536_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::scenario::wan::Report>() }
fn i538_all(it: &spinglass_sim::swarm::SwarmReport) { match *it { spinglass_sim::swarm::SwarmReport { seed: _, knobs: _, events: _, trace: _, messages: _, gaps: _, late: _, refused: _, violations: _, replay: _ } => () } }
fn i538_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::swarm::SwarmReport>() }
fn i540_all(it: &spinglass_sim::swim::Failure) { match *it { spinglass_sim::swim::Failure { at: _, by: _, about: _ } => () } }
fn i540_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::swim::Failure>() }
fn i541_all(it: &spinglass_sim::swim::Settings) { match *it { spinglass_sim::swim::Settings { agents: _, alpha: _, lifeguard: _, seed: _ } => () } }
fn i541_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::swim::Settings>() }
fn i542_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::swim::Swim>() }
fn i543_all(it: &spinglass_sim::table_swarm::TableSwarmReport) { match *it { spinglass_sim::table_swarm::TableSwarmReport { seed: _, knobs: _, events: _, trace: _, rows: _, removed: _, refused: _, violations: _, replay: _ } => () } }
fn i543_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_sim::table_swarm::TableSwarmReport>() }
fn i545_all(it: &spinglass_sim::table_truth::Difference) { match *it { spinglass_sim::table_truth::Difference { invariant: _, agent: _, what: _ } => () } }
fn i545_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::table_truth::Difference>() }
fn i546_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::table_truth::Truth>() }
fn i548_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_sim::world::Intake>() }
struct I550<T>(T); impl<T> spinglass_lab::experiment::Experiment for I550<T> where Self: core::marker::Sync { fn check(self: &Self) -> core::result::Result<(), spinglass_lab::experiment::SettingError> { loop {} } fn jobs(self: &Self) -> std::vec::Vec<spinglass_lab::experiment::Job> { loop {} } fn run(self: &Self, _: &spinglass_lab::experiment::Job) -> spinglass_lab::experiment::Measured { loop {} } fn report(self: &Self, _: &spinglass_lab::experiment::Results) -> spinglass_lab::report::Report { loop {} } }
fn i551_all(it: &spinglass_lab::experiment::Job) { match *it { spinglass_lab::experiment::Job { protocol: _, members: _, x: _, seed: _ } => () } }
fn i551_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::experiment::Job>() }
fn i553_all(it: &spinglass_lab::experiment::Point) { match *it { spinglass_lab::experiment::Point { x: _, mean: _, range: _, seeds: _ } => () } }
fn i553_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::experiment::Point>() }
fn i554_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::experiment::Results>() }
fn i555_all(it: &spinglass_lab::experiment::SettingError) { match *it { spinglass_lab::experiment::SettingError::Empty(_) => (), spinglass_lab::experiment::SettingError::OutOfBounds { name: _, value: _, least: _, most: _ } => () } }
fn i555_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::experiment::SettingError>() }
fn i556(_: spinglass_lab::experiment::adhoc::Adhoc) {}
fn i556_all(it: &spinglass_lab::experiment::adhoc::Adhoc) { match *it { spinglass_lab::experiment::adhoc::Adhoc { nodes: _, ranges: _, speeds: _, more_nodes: _, times: _, seeds: _ } => () } }
fn i556_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::adhoc::Adhoc>() }
fn i556f_nodes(it: spinglass_lab::experiment::adhoc::Adhoc) -> usize { it.nodes }
fn i556f_ranges(it: spinglass_lab::experiment::adhoc::Adhoc) -> std::vec::Vec<f64> { it.ranges }
fn i556f_speeds(it: spinglass_lab::experiment::adhoc::Adhoc) -> std::vec::Vec<f64> { it.speeds }
fn i556f_more_nodes(it: spinglass_lab::experiment::adhoc::Adhoc) -> std::vec::Vec<usize> { it.more_nodes }
fn i556f_times(it: spinglass_lab::experiment::adhoc::Adhoc) -> [u32; 3] { it.times }
fn i556f_seeds(it: spinglass_lab::experiment::adhoc::Adhoc) -> std::vec::Vec<u64> { it.seeds }
fn i557_all(it: &spinglass_lab::experiment::astrolabe::Astrolabe) { match *it { spinglass_lab::experiment::astrolabe::Astrolabe { known: _, agents: _, branching: _, representatives: _, loss: _, crash: _, updates: _, seeds: _ } => () } }
fn i557_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::astrolabe::Astrolabe>() }
fn i558_all(it: &spinglass_lab::experiment::astrolabe::Known) { match *it { spinglass_lab::experiment::astrolabe::Known { branching: _, contacts: _, loss: _, last: _ } => () } }
fn i558_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_lab::experiment::astrolabe::Known>() }
fn i559_all(it: &spinglass_lab::experiment::bimodality::Bimodality) { match *it { spinglass_lab::experiment::bimodality::Bimodality { members: _, fanouts: _, drawn_messages: _, computed_members: _, messages: _, pull_members: _, pull_groups: _, pull_rounds: _, seeds: _ } => () } }
fn i559_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::bimodality::Bimodality>() }
fn i560_all(it: &spinglass_lab::experiment::buffers::Buffers) { match *it { spinglass_lab::experiment::buffers::Buffers { bufferers: _, drawn_members: _, drawn_messages: _, counted_messages: _, members: _, seconds: _, rate: _, bytes: _, seeds: _ } => () } }
fn i560_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::buffers::Buffers>() }
fn i561_all(it: &spinglass_lab::experiment::detector::Detector) { match *it { spinglass_lab::experiment::detector::Detector { computed_members: _, runs: _, members: _, seeds: _ } => () } }
fn i561_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::detector::Detector>() }
fn i562_all(it: &spinglass_lab::experiment::fec::Fec) { match *it { spinglass_lab::experiment::fec::Fec { members: _, computed_members: _, block: _, blocks: _, loss: _, seeds: _, rate: _, bytes: _ } => () } }
fn i562_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::fec::Fec>() }
fn i563_all(it: &spinglass_lab::experiment::figure1::Figure1) { match *it { spinglass_lab::experiment::figure1::Figure1 { members: _, asleep: _, more: _, seeds: _, samples: _, load: _ } => () } }
fn i563_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::figure1::Figure1>() }
fn i564_all(it: &spinglass_lab::experiment::figure1::More) { match *it { spinglass_lab::experiment::figure1::More { members: _, asleep: _, samples: _ } => () } }
fn i564_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_lab::experiment::figure1::More>() }
fn i565_all(it: &spinglass_lab::experiment::figure2::Figure2) { match *it { spinglass_lab::experiment::figure2::Figure2 { width: _, levels: _, seeds: _, seconds: _, load: _, loss_ppm: _, asleep: _ } => () } }
fn i565_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::figure2::Figure2>() }
fn i566_all(it: &spinglass_lab::experiment::figure3::Figure3) { match *it { spinglass_lab::experiment::figure3::Figure3 { members: _, seeds: _, seconds: _, rate: _, bytes: _, levels: _, loss_ppm: _, delay_ms: _ } => () } }
fn i566_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::figure3::Figure3>() }
fn i567_all(it: &spinglass_lab::experiment::micropartitions::Micropartitions) { match *it { spinglass_lab::experiment::micropartitions::Micropartitions { members: _, patience: _, slow_asleep: _, others_asleep: _, seeds: _, samples: _, load: _ } => () } }
fn i567_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::micropartitions::Micropartitions>() }
fn i568_all(it: &spinglass_lab::experiment::ratings::Ratings) { match *it { spinglass_lab::experiment::ratings::Ratings { ratings: _, members_each: _, rounds: _, fit_messages: _, messages: _, ours_messages: _, loss: _, later_loss: _, window_messages: _, windows: _, gain: _, seeds: _ } => () } }
fn i568_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::ratings::Ratings>() }
fn i569_all(it: &spinglass_lab::experiment::scaling::Scaling) { match *it { spinglass_lab::experiment::scaling::Scaling { members: _, tree_members: _, classic_members: _, seeds: _, seconds: _, rate: _, bytes: _, loss: _ } => () } }
fn i569_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::scaling::Scaling>() }
fn i571_all(it: &spinglass_lab::experiment::troubles::Troubles) { match *it { spinglass_lab::experiment::troubles::Troubles { members: _, asleep: _, delay_ms: _, loss: _, seeds: _, samples: _, load: _ } => () } }
fn i571_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass_lab::experiment::Experiment>() {} is::<spinglass_lab::experiment::troubles::Troubles>() }
fn i575_all(it: &spinglass_lab::models::detection::Gossip) { match *it { spinglass_lab::models::detection::Gossip { members: _, failed: _, arrives: _, mistake: _ } => () } }
fn i575_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::detection::Gossip>() }
fn i584_all(it: &spinglass_lab::models::ratings::Class) { match *it { spinglass_lab::models::ratings::Class { members: _, rating: _ } => () } }
fn i584_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::ratings::Class>() }
fn i585_all(it: &spinglass_lab::models::ratings::Ratings) { match *it { spinglass_lab::models::ratings::Ratings { classes: _, susceptibility: _, rounds: _, gossip: _, loss: _ } => () } }
fn i585_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::ratings::Ratings>() }
fn i586_all(it: &spinglass_lab::models::ratings::Seen) { match *it { spinglass_lab::models::ratings::Seen { received: _, heard: _, sent: _, variation: _ } => () } }
fn i586_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::ratings::Seen>() }
fn i587_all(it: &spinglass_lab::models::spread::GossipOnce) { match *it { spinglass_lab::models::spread::GossipOnce { members: _, fanout: _, loss: _, failure: _, rounds: _ } => () } }
fn i587_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::spread::GossipOnce>() }
fn i588_all(it: &spinglass_lab::models::zones::Rounds) { match *it { spinglass_lab::models::zones::Rounds { last: _, mean: _ } => () } }
fn i588_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::zones::Rounds>() }
fn i589_all(it: &spinglass_lab::models::zones::Tree) { match *it { spinglass_lab::models::zones::Tree { branching: _, contacts: _, loss_ppm: _ } => () } }
fn i589_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::models::zones::Tree>() }
fn i590_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::fec::Fec>() }
fn i591_all(it: &spinglass_lab::opponents::fec::Message) { match *it { spinglass_lab::opponents::fec::Message::Part { block: _, index: _, bytes: _ } => (), spinglass_lab::opponents::fec::Message::Lacks { block: _, parts: _ } => (), spinglass_lab::opponents::fec::Message::Sent(_) => () } }
fn i591_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::fec::Message>() }
fn i592_all(it: &spinglass_lab::opponents::fec::Settings) { match *it { spinglass_lab::opponents::fec::Settings { block: _, ahead: _ } => () } }
fn i592_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::fec::Settings>() }
fn i593_all(it: &spinglass_lab::opponents::fec::Timer) { match *it { spinglass_lab::opponents::fec::Timer::Ask(_) => (), spinglass_lab::opponents::fec::Timer::Answer(_) => () } }
fn i593_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::fec::Timer>() }
fn i594_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::hierarchy::Hierarchy>() }
fn i596_all(it: &spinglass_lab::opponents::hierarchy::Shape) { match *it { spinglass_lab::opponents::hierarchy::Shape { width: _, levels: _ } => () } }
fn i596_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::hierarchy::Shape>() }
fn i598_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::push_gossip::PushGossip>() }
fn i599_all(it: &spinglass_lab::opponents::repair_tree::Message) { match *it { spinglass_lab::opponents::repair_tree::Message::Data { sequence: _, bytes: _, again: _ } => (), spinglass_lab::opponents::repair_tree::Message::Status { received: _, missing: _ } => (), spinglass_lab::opponents::repair_tree::Message::Newest(_) => () } }
fn i599_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::repair_tree::Message>() }
fn i600_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::repair_tree::RepairTree>() }
fn i602_all(it: &spinglass_lab::opponents::repair_tree::Timer) { match *it { spinglass_lab::opponents::repair_tree::Timer::Status => (), spinglass_lab::opponents::repair_tree::Timer::Repair => () } }
fn i602_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::repair_tree::Timer>() }
fn i603_all(it: &spinglass_lab::opponents::srm::Message) { match *it { spinglass_lab::opponents::srm::Message::Data { sequence: _, bytes: _, repair: _ } => (), spinglass_lab::opponents::srm::Message::Request { sequence: _, distance: _ } => (), spinglass_lab::opponents::srm::Message::Session { next: _ } => () } }
fn i603_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::srm::Message>() }
fn i604_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::srm::Srm>() }
fn i605_all(it: &spinglass_lab::opponents::srm::Timer) { match *it { spinglass_lab::opponents::srm::Timer::Session => (), spinglass_lab::opponents::srm::Timer::Request(_, _) => (), spinglass_lab::opponents::srm::Timer::Repair(_, _) => () } }
fn i605_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::srm::Timer>() }
fn i606_all(it: &spinglass_lab::opponents::srm::Timers) { match *it { spinglass_lab::opponents::srm::Timers::Plain => (), spinglass_lab::opponents::srm::Timers::Adaptive => () } }
fn i606_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::srm::Timers>() }
fn i607_all(it: &spinglass_lab::opponents::virtual_synchrony::Message) { match *it { spinglass_lab::opponents::virtual_synchrony::Message::Data { view: _, sequence: _, bytes: _, again: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Ack { view: _, bytes: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Nak { from: _, until: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Stable { view: _, received: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Ping { view: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Suspect { view: _, whom: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Flush { view: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Flushed { view: _, received: _ } => (), spinglass_lab::opponents::virtual_synchrony::Message::Next(_) => (), spinglass_lab::opponents::virtual_synchrony::Message::Join => () } }
fn i607_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::virtual_synchrony::Message>() }
fn i608_all(it: &spinglass_lab::opponents::virtual_synchrony::Settings) { match *it { spinglass_lab::opponents::virtual_synchrony::Settings { window_bytes: _, ack_bytes: _, overhead_bytes: _, buffer_bytes: _, stability_every: _, ping_every: _, suspect_after: _ } => () } }
fn i608_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::virtual_synchrony::Settings>() }
fn i609_all(it: &spinglass_lab::opponents::virtual_synchrony::Timer) { match *it { spinglass_lab::opponents::virtual_synchrony::Timer::Sweep => (), spinglass_lab::opponents::virtual_synchrony::Timer::Stability => (), spinglass_lab::opponents::virtual_synchrony::Timer::Nak => (), spinglass_lab::opponents::virtual_synchrony::Timer::Ack(_, _) => (), spinglass_lab::opponents::virtual_synchrony::Timer::Again => () } }
fn i609_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::virtual_synchrony::Timer>() }
fn i610_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::opponents::virtual_synchrony::View>() }
fn i611_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Protocol>() {} is::<spinglass_lab::opponents::virtual_synchrony::VirtualSynchrony>() }
fn i612_all(it: &spinglass_lab::report::Bar) { match *it { spinglass_lab::report::Bar { name: _, value: _, bound: _, at_least: _ } => () } }
fn i612_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_lab::report::Bar>() }
fn i613_all(it: &spinglass_lab::report::Plot) { match *it { spinglass_lab::report::Plot { title: _, x: _, y: _, y_most: _, logarithmic: _, series: _ } => () } }
fn i613_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::report::Plot>() }
fn i614_all(it: &spinglass_lab::report::Report) { match *it { spinglass_lab::report::Report { title: _, about: _, plots: _, notes: _, bars: _ } => () } }
fn i614_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::report::Report>() }
fn i615_all(it: &spinglass_lab::report::Series) { match *it { spinglass_lab::report::Series { name: _, points: _ } => () } }
fn i615_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::report::Series>() }
fn i621_all(it: &spinglass_lab::scenario::Extent) { match *it { spinglass_lab::scenario::Extent::Full => (), spinglass_lab::scenario::Extent::Small => () } }
fn i621_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::scenario::Extent>() }
fn i622_all(it: &spinglass_lab::scenario::ScenarioError) { match *it { spinglass_lab::scenario::ScenarioError::Toml(_) => (), spinglass_lab::scenario::ScenarioError::Setting(_) => () } }
fn i622_traits() { fn is<T: core::convert::From<spinglass_lab::experiment::SettingError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::scenario::ScenarioError>() }
fn i623() -> impl core::iter::Iterator<Item = (&'static str, &'static str,)> { spinglass_lab::scenario::built_in() }
struct I625<T>(T); impl<T> spinglass_lab::stage::Audience for I625<T> { fn delivered(self: &mut Self, _: u64, _: usize, _: usize, _: u64) { loop {} } }
fn i626_all(it: &spinglass_lab::stage::Costs) { match *it { spinglass_lab::stage::Costs { datagram: _, kibibyte: _ } => () } }
fn i626_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::stage::Costs>() }
fn i627_all(it: &spinglass_lab::stage::Counts) { match *it { spinglass_lab::stage::Counts { data: _, repairs: _, requests: _, control: _, bytes: _ } => () } }
fn i627_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::stage::Counts>() }
fn i630_all(it: &spinglass_lab::stage::Kind) { match *it { spinglass_lab::stage::Kind::Data => (), spinglass_lab::stage::Kind::Repair => (), spinglass_lab::stage::Kind::Request => (), spinglass_lab::stage::Kind::Control => () } }
fn i630_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::stage::Kind>() }
fn i631_all(it: &spinglass_lab::stage::Nobody) { match *it { spinglass_lab::stage::Nobody => () } }
fn i631_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass_lab::stage::Audience>() {} is::<spinglass_lab::stage::Nobody>() }
fn i636_all(it: &spinglass_lab::stage::Wires) { match *it { spinglass_lab::stage::Wires::Tree(_) => (), spinglass_lab::stage::Wires::Flat { least: _, most: _, loss_ppm: _ } => () } }
fn i636_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_lab::stage::Wires>() }
fn i637(_: spinglass::Absent) {}
fn i637_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Absent>() }
fn i637f_known(it: spinglass::Absent) -> usize { it.known }
fn i637f_wanted(it: spinglass::Absent) -> usize { it.wanted }
fn i637f_region(it: spinglass::Absent) -> std::string::String { it.region }
fn i637f_reasons(it: spinglass::Absent) -> std::vec::Vec<std::string::String> { it.reasons }
fn i638(_: spinglass::Alarm) {}
fn i638_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Alarm>() }
fn i638f_kind(it: spinglass::Alarm) -> &'static str { it.kind }
fn i638f_says(it: spinglass::Alarm) -> std::string::String { it.says }
fn i638f_advice(it: spinglass::Alarm) -> std::string::String { it.advice }
fn i638f_severe(it: spinglass::Alarm) -> bool { it.severe }
fn i638f_since(it: spinglass::Alarm) -> std::time::SystemTime { it.since }
fn i638_new(a0: &'static str, a1: impl core::convert::Into<std::string::String>, a2: impl core::convert::Into<std::string::String>) -> spinglass::Alarm { <spinglass::Alarm>::new(a0, a1, a2) }
fn i638_severe(a0: spinglass::Alarm) -> spinglass::Alarm { <spinglass::Alarm>::severe(a0) }
fn i639(_: spinglass::Assignment) {}
fn i639_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::Assignment>() }
fn i639_parse(a0: &[u8], a1: u64) -> core::option::Option<spinglass::Assignment> { <spinglass::Assignment>::parse(a0, a1) }
fn i639_encode(a0: &spinglass::Assignment) -> std::vec::Vec<u8> { <spinglass::Assignment>::encode(a0) }
fn i639_number(a0: &spinglass::Assignment) -> u64 { <spinglass::Assignment>::number(a0) }
fn i639_layout(a0: &spinglass::Assignment) -> spinglass::Layout { <spinglass::Assignment>::layout(a0) }
fn i639_roles<'s>(a0: &'s spinglass::Assignment, a1: u16) -> impl core::iter::Iterator<Item = (&'s spinglass::Server, spinglass::Role,)> { <spinglass::Assignment>::roles(a0, a1) }
fn i639_owner<'s>(a0: &'s spinglass::Assignment, a1: u16) -> core::option::Option<&'s spinglass::Server> { <spinglass::Assignment>::owner(a0, a1) }
fn i639_route(a0: &spinglass::Assignment, a1: &[u8]) -> spinglass::Route { <spinglass::Assignment>::route(a0, a1) }
fn i639_moves_with(a0: &spinglass::Assignment, a1: &[std::sync::Arc<spinglass::Instance>]) -> usize { <spinglass::Assignment>::moves_with(a0, a1) }
fn i640(_: spinglass::BadService) {}
fn i640_all(it: &spinglass::BadService) { match *it { spinglass::BadService::Name(_) => (), spinglass::BadService::Tag(_) => (), spinglass::BadService::Tags => (), spinglass::BadService::Port => (), spinglass::BadService::Address(_) => (), spinglass::BadService::Weight => (), _ => () } }
fn i640_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::BadService>() }
fn i640v_Name(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Name(_)) }
fn i640v_Tag(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Tag(_)) }
fn i640v_Tags(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Tags) }
fn i640v_Port(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Port) }
fn i640v_Address(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Address(_)) }
fn i640v_Weight(it: &spinglass::BadService) -> bool { matches!(it, spinglass::BadService::Weight) }
fn i641(_: spinglass::BadState) {}
fn i641_all(it: &spinglass::BadState) { match *it { spinglass::BadState => () } }
fn i641_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::BadState>() }
fn i642_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Builder>() }
fn i642_fixed_pace(a0: spinglass::Builder) -> spinglass::Builder { <spinglass::Builder>::fixed_pace(a0) }
fn i642_check(a0: spinglass::Builder) -> core::result::Result<(), spinglass::StartError> { <spinglass::Builder>::check(a0) }
fn i643(_: spinglass::Catalogue) {}
fn i643_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::iter::FromIterator<spinglass::Instance> + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Catalogue>() }
fn i643_names(a0: &spinglass::Catalogue) -> impl core::iter::Iterator<Item = &str> { <spinglass::Catalogue>::names(a0) }
fn i643_iter(a0: &spinglass::Catalogue) -> impl core::iter::Iterator<Item = (&str, &spinglass::Instances,)> { <spinglass::Catalogue>::iter(a0) }
fn i643_get(a0: &spinglass::Catalogue, a1: &str) -> spinglass::Instances { <spinglass::Catalogue>::get(a0, a1) }
fn i643_has_others(a0: &spinglass::Catalogue) -> bool { <spinglass::Catalogue>::has_others(a0) }
fn i644(_: spinglass::Causal) {}
fn i644_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Causal>() }
async fn i644_next(a0: &mut spinglass::Causal) -> core::option::Option<spinglass_core::Message> { <spinglass::Causal>::next(a0).await }
async fn i644_publish(a0: &spinglass::Causal, a1: impl core::convert::Into<spinglass_core::Draft>) -> core::result::Result<(), spinglass::PublishError> { <spinglass::Causal>::publish(a0, a1).await }
fn i644_sender(a0: &spinglass::Causal) -> spinglass::CausalSender { <spinglass::Causal>::sender(a0) }
fn i645(_: spinglass::CausalSender) {}
fn i645_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::CausalSender>() }
async fn i645_publish(a0: &spinglass::CausalSender, a1: impl core::convert::Into<spinglass_core::Draft>) -> core::result::Result<(), spinglass::PublishError> { <spinglass::CausalSender>::publish(a0, a1).await }
fn i646_all(it: &spinglass::Closed) { match *it { spinglass::Closed => () } }
fn i646_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Closed>() }
fn i647(_: spinglass::Contact) {}
fn i647_all(it: &spinglass::Contact) { match *it { spinglass::Contact::Answers => (), spinglass::Contact::Doubtful => (), spinglass::Contact::Silent => () } }
fn i647_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Contact>() }
fn i647v_Answers(it: &spinglass::Contact) -> bool { matches!(it, spinglass::Contact::Answers) }
fn i647v_Doubtful(it: &spinglass::Contact) -> bool { matches!(it, spinglass::Contact::Doubtful) }
fn i647v_Silent(it: &spinglass::Contact) -> bool { matches!(it, spinglass::Contact::Silent) }
use spinglass::Directive as _;
fn i650(_: spinglass::DirectiveError) {}
fn i650_all(it: &spinglass::DirectiveError) { match *it { spinglass::DirectiveError::Refused(_) => (), spinglass::DirectiveError::Closed => (), _ => () } }
fn i650_traits() { fn is<T: core::convert::From<spinglass_core::directives::DirectiveError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::DirectiveError>() }
fn i650v_Refused(it: &spinglass::DirectiveError) -> bool { matches!(it, spinglass::DirectiveError::Refused(_)) }
fn i650v_Closed(it: &spinglass::DirectiveError) -> bool { matches!(it, spinglass::DirectiveError::Closed) }
fn i651(_: spinglass::Directives) {}
fn i651_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Directives>() }
async fn i651_give(a0: &spinglass::Directives, a1: spinglass_core::directives::NewDirective) -> core::result::Result<(), spinglass::DirectiveError> { <spinglass::Directives>::give(a0, a1).await }
async fn i651_list(a0: &spinglass::Directives) -> core::result::Result<std::vec::Vec<spinglass::StandingDirective>, spinglass::Closed> { <spinglass::Directives>::list(a0).await }
async fn i651_epoch(a0: &spinglass::Directives) -> core::result::Result<u32, spinglass::Closed> { <spinglass::Directives>::epoch(a0).await }
fn i652(_: spinglass::Duty) {}
fn i652_all(it: &spinglass::Duty) { match *it { spinglass::Duty { step: _, partition: _, number: _, from: _ } => () } }
fn i652_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Duty>() }
fn i652f_step(it: spinglass::Duty) -> spinglass::Step { it.step }
fn i652f_partition(it: spinglass::Duty) -> u16 { it.partition }
fn i652f_number(it: spinglass::Duty) -> u64 { it.number }
fn i652f_from(it: spinglass::Duty) -> core::option::Option<core::net::SocketAddr> { it.from }
fn i653(_: spinglass::Entry) {}
fn i653_all(it: &spinglass::Entry) { match *it { spinglass::Entry { value: _, revision: _, lasts: _ } => () } }
fn i653_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Entry>() }
fn i653f_value(it: spinglass::Entry) -> bytes::Bytes { it.value }
fn i653f_revision(it: spinglass::Entry) -> spinglass::Position { it.revision }
fn i653f_lasts(it: spinglass::Entry) -> core::option::Option<core::time::Duration> { it.lasts }
fn i654_all(it: &spinglass::Event) { match *it { spinglass::Event::Message(_) => (), spinglass::Event::Gap(_) => (), spinglass::Event::Lagged(_) => (), spinglass::Event::MemberUp(_) => (), spinglass::Event::MemberDown { id: _, incarnation: _, reason: _ } => (), spinglass::Event::Quarantined { id: _, offence: _ } => (), spinglass::Event::FalseSummary { zone: _, issuer: _ } => () } }
fn i654_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Event>() }
fn i655(_: spinglass::Founders) {}
fn i655_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Founders>() }
fn i655_of(a0: u8) -> spinglass::Founders { <spinglass::Founders>::of(a0) }
fn i655_none() -> spinglass::Founders { <spinglass::Founders>::none() }
fn i656_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Group>() }
fn i656_causal(a0: &spinglass::Group) -> spinglass::Causal { <spinglass::Group>::causal(a0) }
async fn i656_is_taken(a0: &spinglass::Group) -> bool { <spinglass::Group>::is_taken(a0).await }
fn i656_ordered(a0: &spinglass::Group, a1: spinglass::Founders) -> spinglass::OrderedBuilder { <spinglass::Group>::ordered(a0, a1) }
fn i657_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Groups>() }
fn i658(_: spinglass::Guard) {}
fn i658_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Guard>() }
fn i658_fence(a0: &spinglass::Guard) -> spinglass::Position { <spinglass::Guard>::fence(a0) }
fn i658_is_held(a0: &spinglass::Guard) -> bool { <spinglass::Guard>::is_held(a0) }
async fn i658_lost(a0: &spinglass::Guard) { <spinglass::Guard>::lost(a0).await }
async fn i658_release(a0: spinglass::Guard, a1: bool) -> core::result::Result<(), spinglass::StoreError> { <spinglass::Guard>::release(a0, a1).await }
fn i659(_: spinglass::Health) {}
fn i659_all(it: &spinglass::Health) { match *it { spinglass::Health::Passing => (), spinglass::Health::Warning => (), spinglass::Health::Draining => (), spinglass::Health::Failing => () } }
fn i659_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Health>() }
fn i659v_Passing(it: &spinglass::Health) -> bool { matches!(it, spinglass::Health::Passing) }
fn i659v_Warning(it: &spinglass::Health) -> bool { matches!(it, spinglass::Health::Warning) }
fn i659v_Draining(it: &spinglass::Health) -> bool { matches!(it, spinglass::Health::Draining) }
fn i659v_Failing(it: &spinglass::Health) -> bool { matches!(it, spinglass::Health::Failing) }
fn i659_is_usable(a0: spinglass::Health) -> bool { <spinglass::Health>::is_usable(a0) }
fn i659_word(a0: spinglass::Health) -> &'static str { <spinglass::Health>::word(a0) }
fn i660(_: spinglass::Holder) {}
fn i660_all(it: &spinglass::Holder) { match *it { spinglass::Holder { member: _, session: _ } => () } }
fn i660_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Holder>() }
fn i660f_member(it: spinglass::Holder) -> spinglass_core::MemberId { it.member }
fn i660f_session(it: spinglass::Holder) -> u64 { it.session }
fn i661_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::HostPort>() }
fn i662_all(it: &spinglass::Hosts) { match *it { spinglass::Hosts { columns: _, rows: _, reach: _ } => () } }
fn i662_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Hosts>() }
fn i663(_: spinglass::Instance) {}
fn i663_all(it: &spinglass::Instance) { match *it { spinglass::Instance { service: _, agent: _, member: _, zone: _, address: _, contact: _, distance: _, attributes: _, policy_weight: _ } => () } }
fn i663_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Instance>() }
fn i663f_service(it: spinglass::Instance) -> spinglass::Service { it.service }
fn i663f_agent(it: spinglass::Instance) -> std::sync::Arc<str> { it.agent }
fn i663f_member(it: spinglass::Instance) -> core::option::Option<spinglass_core::MemberId> { it.member }
fn i663f_zone(it: spinglass::Instance) -> spinglass_core::table::ZonePath { it.zone }
fn i663f_address(it: spinglass::Instance) -> core::net::SocketAddr { it.address }
fn i663f_contact(it: spinglass::Instance) -> spinglass::Contact { it.contact }
fn i663f_distance(it: spinglass::Instance) -> usize { it.distance }
fn i663f_attributes(it: spinglass::Instance) -> core::option::Option<std::sync::Arc<spinglass_summary::Row>> { it.attributes }
fn i663f_policy_weight(it: spinglass::Instance) -> core::option::Option<u8> { it.policy_weight }
fn i663_new(a0: spinglass::Service, a1: impl core::convert::Into<std::sync::Arc<str>>, a2: core::net::SocketAddr) -> spinglass::Instance { <spinglass::Instance>::new(a0, a1, a2) }
fn i663_name(a0: &spinglass::Instance) -> std::string::String { <spinglass::Instance>::name(a0) }
fn i663_is_allowed(a0: &spinglass::Instance) -> bool { <spinglass::Instance>::is_allowed(a0) }
fn i663_row(a0: &spinglass::Instance) -> spinglass_summary::Row { <spinglass::Instance>::row(a0) }
use spinglass::Instances as _;
const _: usize = spinglass::KEY_BYTES_MAX;
fn i666(_: spinglass::KeyChange) {}
fn i666_all(it: &spinglass::KeyChange) { match *it { spinglass::KeyChange { key: _, expected: _, value: _, lasts: _ } => () } }
fn i666_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::KeyChange>() }
fn i666f_key(it: spinglass::KeyChange) -> std::string::String { it.key }
fn i666f_expected(it: spinglass::KeyChange) -> core::option::Option<spinglass::Position> { it.expected }
fn i666f_value(it: spinglass::KeyChange) -> core::option::Option<bytes::Bytes> { it.value }
fn i666f_lasts(it: spinglass::KeyChange) -> core::option::Option<core::time::Duration> { it.lasts }
fn i667_all(it: &spinglass::Lagged) { match *it { spinglass::Lagged { stream: _, messages: _, bytes: _, gap_packets: _ } => () } }
fn i667_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Lagged>() }
fn i668(_: spinglass::Layout) {}
fn i668_all(it: &spinglass::Layout) { match *it { spinglass::Layout { partitions: _, copies: _, spreads: _, has_data: _ } => () } }
fn i668_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::Layout>() }
fn i668f_partitions(it: spinglass::Layout) -> u16 { it.partitions }
fn i668f_copies(it: spinglass::Layout) -> u8 { it.copies }
fn i668f_spreads(it: spinglass::Layout) -> bool { it.spreads }
fn i668f_has_data(it: spinglass::Layout) -> bool { it.has_data }
fn i668_check(a0: &spinglass::Layout) -> core::result::Result<(), spinglass::PartitionError> { <spinglass::Layout>::check(a0) }
fn i669(_: spinglass::LentKeeper) {}
fn i669_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::LentKeeper>() }
fn i669_status(a0: &spinglass::LentKeeper) -> spinglass::OrderedStatus { <spinglass::LentKeeper>::status(a0) }
fn i670(_: spinglass::Lock) {}
fn i670_all(it: &spinglass::Lock) { match *it { spinglass::Lock { holder: _, fence: _, waiting: _ } => () } }
fn i670_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Lock>() }
fn i670f_holder(it: spinglass::Lock) -> spinglass::Holder { it.holder }
fn i670f_fence(it: spinglass::Lock) -> spinglass::Position { it.fence }
fn i670f_waiting(it: spinglass::Lock) -> std::collections::VecDeque<spinglass::Holder> { it.waiting }
fn i671(_: spinglass::Locked) {}
fn i671_all(it: &spinglass::Locked) { match *it { spinglass::Locked::Held(_) => (), spinglass::Locked::Busy => (), spinglass::Locked::WasDone => () } }
fn i671_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Locked>() }
fn i671v_Held(it: &spinglass::Locked) -> bool { matches!(it, spinglass::Locked::Held(_)) }
fn i671v_Busy(it: &spinglass::Locked) -> bool { matches!(it, spinglass::Locked::Busy) }
fn i671v_WasDone(it: &spinglass::Locked) -> bool { matches!(it, spinglass::Locked::WasDone) }
use spinglass::NewDirective as _;
fn i673_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Node>() }
async fn i673_wait_for_members_within(a0: &spinglass::Node, a1: usize, a2: core::time::Duration) -> core::result::Result<(), spinglass::WaitError> { <spinglass::Node>::wait_for_members_within(a0, a1, a2).await }
fn i673_services(a0: &spinglass::Node) -> spinglass::Services { <spinglass::Node>::services(a0) }
fn i673_directives(a0: &spinglass::Node) -> spinglass::Directives { <spinglass::Node>::directives(a0) }
fn i673_ordered_groups(a0: &spinglass::Node) -> std::vec::Vec<(std::string::String, spinglass::OrderedStatus,)> { <spinglass::Node>::ordered_groups(a0) }
fn i673_orders(a0: &spinglass::Node) -> spinglass::Directives { <spinglass::Node>::orders(a0) }
fn i673_alarms(a0: &spinglass::Node) -> std::vec::Vec<spinglass::Alarm> { <spinglass::Node>::alarms(a0) }
fn i673_raise_alarm(a0: &spinglass::Node, a1: spinglass::Alarm) { <spinglass::Node>::raise_alarm(a0, a1) }
fn i673_clear_alarm(a0: &spinglass::Node, a1: &str) { <spinglass::Node>::clear_alarm(a0, a1) }
async fn i673_leave(a0: &spinglass::Node, a1: core::time::Duration) -> core::result::Result<(), spinglass::Unsent> { <spinglass::Node>::leave(a0, a1).await }
fn i673_lend_keepers(a0: &spinglass::Node) -> impl core::future::Future<Output = ()> + core::marker::Send { <spinglass::Node>::lend_keepers(a0) }
fn i674(_: spinglass::Offer) {}
fn i674_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Offer>() }
fn i674_service(a0: &spinglass::Offer) -> spinglass::Service { <spinglass::Offer>::service(a0) }
async fn i674_name(a0: &spinglass::Offer) -> core::result::Result<std::string::String, spinglass::ServiceError> { <spinglass::Offer>::name(a0).await }
async fn i674_report(a0: &spinglass::Offer, a1: spinglass::Health, a2: &str) -> core::result::Result<(), spinglass::ServiceError> { <spinglass::Offer>::report(a0, a1, a2).await }
async fn i674_weigh(a0: &spinglass::Offer, a1: u8, a2: core::option::Option<u8>) -> core::result::Result<(), spinglass::ServiceError> { <spinglass::Offer>::weigh(a0, a1, a2).await }
async fn i674_mark(a0: &spinglass::Offer, a1: std::vec::Vec<std::string::String>) -> core::result::Result<(), spinglass::ServiceError> { <spinglass::Offer>::mark(a0, a1).await }
use spinglass::OrderError as _;
fn i676(_: spinglass::Ordered) {}
fn i676_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Ordered>() }
async fn i676_survivors(a0: &spinglass::Ordered) -> core::result::Result<spinglass::Survivors, spinglass::OrderedError> { <spinglass::Ordered>::survivors(a0).await }
async fn i676_recover(a0: &spinglass::Ordered) -> core::result::Result<(), spinglass::OrderedError> { <spinglass::Ordered>::recover(a0).await }
async fn i676_publish(a0: &spinglass::Ordered, a1: impl core::convert::Into<bytes::Bytes>) -> core::result::Result<spinglass::Position, spinglass::OrderedError> { <spinglass::Ordered>::publish(a0, a1).await }
async fn i676_send(a0: &spinglass::Ordered, a1: impl core::convert::Into<bytes::Bytes>) -> core::result::Result<spinglass::Sent, spinglass::OrderedError> { <spinglass::Ordered>::send(a0, a1).await }
async fn i676_subscribe(a0: &spinglass::Ordered) -> core::result::Result<spinglass::OrderedEvents, spinglass::OrderedError> { <spinglass::Ordered>::subscribe(a0).await }
fn i676_status(a0: &spinglass::Ordered) -> spinglass::OrderedStatus { <spinglass::Ordered>::status(a0) }
fn i677(_: spinglass::OrderedBuilder) {}
fn i677_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedBuilder>() }
fn i677_wide(a0: spinglass::OrderedBuilder) -> spinglass::OrderedBuilder { <spinglass::OrderedBuilder>::wide(a0) }
fn i677_keepers(a0: spinglass::OrderedBuilder, a1: usize) -> spinglass::OrderedBuilder { <spinglass::OrderedBuilder>::keepers(a0, a1) }
fn i677_on_disk(a0: spinglass::OrderedBuilder, a1: impl core::convert::Into<std::path::PathBuf>) -> spinglass::OrderedBuilder { <spinglass::OrderedBuilder>::on_disk(a0, a1) }
async fn i677_join(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Ordered, spinglass::OrderedError> { <spinglass::OrderedBuilder>::join(a0).await }
async fn i677_follow(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Ordered, spinglass::OrderedError> { <spinglass::OrderedBuilder>::follow(a0).await }
async fn i677_lend(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::LentKeeper, spinglass::OrderedError> { <spinglass::OrderedBuilder>::lend(a0).await }
async fn i677_fifo(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Synchronous, spinglass::OrderedError> { <spinglass::OrderedBuilder>::fifo(a0).await }
async fn i677_causal(a0: spinglass::OrderedBuilder) -> core::result::Result<spinglass::Synchronous, spinglass::OrderedError> { <spinglass::OrderedBuilder>::causal(a0).await }
fn i678(_: spinglass::OrderedError) {}
fn i678_all(it: &spinglass::OrderedError) { match *it { spinglass::OrderedError::TooLarge(_) => (), spinglass::OrderedError::LeftOut => (), spinglass::OrderedError::Unknown => (), spinglass::OrderedError::Denied { topic: _, denied: _ } => (), spinglass::OrderedError::Forbidden { action: _, denied: _ } => (), spinglass::OrderedError::NoMember => (), spinglass::OrderedError::BadFounders(_) => (), spinglass::OrderedError::OtherFounders { ours: _, theirs: _ } => (), spinglass::OrderedError::Joined => (), spinglass::OrderedError::Started => (), spinglass::OrderedError::NotLost => (), spinglass::OrderedError::NotRecovered => (), spinglass::OrderedError::File { path: _, cause: _ } => (), spinglass::OrderedError::Closed => (), _ => () } }
fn i678_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedError>() }
fn i678v_TooLarge(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::TooLarge(_)) }
fn i678v_LeftOut(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::LeftOut) }
fn i678v_Unknown(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Unknown) }
fn i678v_Denied(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Denied { topic: _, denied: _, .. }) }
fn i678v_Forbidden(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Forbidden { action: _, denied: _, .. }) }
fn i678v_NoMember(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::NoMember) }
fn i678v_BadFounders(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::BadFounders(_)) }
fn i678v_OtherFounders(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::OtherFounders { ours: _, theirs: _, .. }) }
fn i678v_Joined(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Joined) }
fn i678v_Started(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Started) }
fn i678v_NotLost(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::NotLost) }
fn i678v_NotRecovered(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::NotRecovered) }
fn i678v_File(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::File { path: _, cause: _, .. }) }
fn i678v_Closed(it: &spinglass::OrderedError) -> bool { matches!(it, spinglass::OrderedError::Closed) }
fn i679(_: spinglass::OrderedEvent) {}
fn i679_all(it: &spinglass::OrderedEvent) { match *it { spinglass::OrderedEvent::Message(_) => (), spinglass::OrderedEvent::View(_) => (), spinglass::OrderedEvent::Paused => (), spinglass::OrderedEvent::Resumed => (), spinglass::OrderedEvent::Skipped { until: _ } => (), spinglass::OrderedEvent::Overrun => (), _ => () } }
fn i679_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedEvent>() }
fn i679v_Message(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::Message(_)) }
fn i679v_View(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::View(_)) }
fn i679v_Paused(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::Paused) }
fn i679v_Resumed(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::Resumed) }
fn i679v_Skipped(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::Skipped { until: _, .. }) }
fn i679v_Overrun(it: &spinglass::OrderedEvent) -> bool { matches!(it, spinglass::OrderedEvent::Overrun) }
fn i680(_: spinglass::OrderedEvents) {}
fn i680_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedEvents>() }
async fn i680_next(a0: &mut spinglass::OrderedEvents) -> core::option::Option<spinglass::OrderedEvent> { <spinglass::OrderedEvents>::next(a0).await }
async fn i680_next_batch(a0: &mut spinglass::OrderedEvents, a1: &mut std::vec::Vec<spinglass::OrderedEvent>) -> usize { <spinglass::OrderedEvents>::next_batch(a0, a1).await }
fn i681(_: spinglass::OrderedMessage) {}
fn i681_all(it: &spinglass::OrderedMessage) { match *it { spinglass::OrderedMessage { position: _, from: _, payload: _ } => () } }
fn i681_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedMessage>() }
fn i681f_position(it: spinglass::OrderedMessage) -> spinglass::Position { it.position }
fn i681f_from(it: spinglass::OrderedMessage) -> spinglass_core::MemberId { it.from }
fn i681f_payload(it: spinglass::OrderedMessage) -> bytes::Bytes { it.payload }
fn i682(_: spinglass::OrderedStatus) {}
fn i682_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedStatus>() }
fn i682f_is_member(it: spinglass::OrderedStatus) -> bool { it.is_member }
fn i682f_is_follower(it: spinglass::OrderedStatus) -> bool { it.is_follower }
fn i682f_is_lent(it: spinglass::OrderedStatus) -> bool { it.is_lent }
fn i682f_is_returning(it: spinglass::OrderedStatus) -> bool { it.is_returning }
fn i682f_view(it: spinglass::OrderedStatus) -> spinglass::OrderedView { it.view }
fn i682f_sequencer(it: spinglass::OrderedStatus) -> spinglass_core::MemberId { it.sequencer }
fn i682f_is_paused(it: spinglass::OrderedStatus) -> bool { it.is_paused }
fn i682f_lag(it: spinglass::OrderedStatus) -> usize { it.lag }
fn i682f_position(it: spinglass::OrderedStatus) -> spinglass::Position { it.position }
fn i682f_other_founders(it: spinglass::OrderedStatus) -> core::option::Option<u8> { it.other_founders }
fn i682f_survivors(it: spinglass::OrderedStatus) -> core::option::Option<spinglass::Survivors> { it.survivors }
fn i683(_: spinglass::OrderedView) {}
fn i683_all(it: &spinglass::OrderedView) { match *it { spinglass::OrderedView { position: _, number: _, members: _, keepers: _ } => () } }
fn i683_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::OrderedView>() }
fn i683f_position(it: spinglass::OrderedView) -> spinglass::Position { it.position }
fn i683f_number(it: spinglass::OrderedView) -> u64 { it.number }
fn i683f_members(it: spinglass::OrderedView) -> std::vec::Vec<spinglass_core::MemberId> { it.members }
fn i683f_keepers(it: spinglass::OrderedView) -> std::vec::Vec<spinglass_core::MemberId> { it.keepers }
use spinglass::Orders as _;
fn i686(_: spinglass::PartitionError) {}
fn i686_all(it: &spinglass::PartitionError) { match *it { spinglass::PartitionError::Layout => (), spinglass::PartitionError::Unknown(_) => (), spinglass::PartitionError::Count { own: _, running: _ } => (), spinglass::PartitionError::Data => (), spinglass::PartitionError::Unreadable(_) => (), spinglass::PartitionError::NotDown(_) => (), spinglass::PartitionError::Silent => (), spinglass::PartitionError::Store(_) => (), spinglass::PartitionError::Service(_) => (), _ => () } }
fn i686_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::ServiceError> + core::convert::From<spinglass::StoreError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::PartitionError>() }
fn i686v_Layout(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Layout) }
fn i686v_Unknown(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Unknown(_)) }
fn i686v_Count(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Count { own: _, running: _, .. }) }
fn i686v_Data(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Data) }
fn i686v_Unreadable(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Unreadable(_)) }
fn i686v_NotDown(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::NotDown(_)) }
fn i686v_Silent(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Silent) }
fn i686v_Store(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Store(_)) }
fn i686v_Service(it: &spinglass::PartitionError) -> bool { matches!(it, spinglass::PartitionError::Service(_)) }
fn i687_run<It: spinglass::PartitionHooks>(a0: &It, a1: spinglass::Duty) -> impl core::future::Future<Output = core::result::Result<(), std::string::String>> + core::marker::Send { <It as spinglass::PartitionHooks>::run(a0, a1) }
use spinglass::PartitionHooks as _;
fn i688(_: spinglass::Partitions) {}
fn i688_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Partitions>() }
fn i688_new(a0: &spinglass::Node, a1: &spinglass::Store) -> spinglass::Partitions { <spinglass::Partitions>::new(a0, a1) }
async fn i688_serve(a0: &spinglass::Partitions, a1: &spinglass::Offer, a2: spinglass::Layout, a3: &impl spinglass::PartitionHooks, a4: impl core::future::Future<Output = ()>) -> core::result::Result<(), spinglass::PartitionError> { <spinglass::Partitions>::serve(a0, a1, a2, a3, a4).await }
async fn i688_assignment(a0: &spinglass::Partitions, a1: &str) -> core::result::Result<std::sync::Arc<spinglass::Assignment>, spinglass::PartitionError> { <spinglass::Partitions>::assignment(a0, a1).await }
async fn i688_route(a0: &spinglass::Partitions, a1: &str, a2: impl core::convert::AsRef<[u8]>) -> core::result::Result<spinglass::Route, spinglass::PartitionError> { <spinglass::Partitions>::route(a0, a1, a2).await }
async fn i688_forget(a0: &spinglass::Partitions, a1: &str, a2: &str) -> core::result::Result<(), spinglass::PartitionError> { <spinglass::Partitions>::forget(a0, a1, a2).await }
fn i689_all(it: &spinglass::PathChoice) { match *it { spinglass::PathChoice::Auto => (), spinglass::PathChoice::Direct => (), spinglass::PathChoice::Relay => (), _ => () } }
fn i689_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::PathChoice>() }
fn i690_all(it: &spinglass::PolicyError) { match *it { spinglass::PolicyError::Io { path: _, source: _ } => (), spinglass::PolicyError::TooLarge(_) => (), spinglass::PolicyError::Syntax { path: _, line: _, what: _ } => (), spinglass::PolicyError::Rule { path: _, line: _, what: _, error: _ } => (), spinglass::PolicyError::Policy { path: _, error: _ } => (), _ => () } }
fn i690_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::PolicyError>() }
fn i691_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::PolicyFile>() }
fn i692(_: spinglass::PolicyInForce) {}
fn i692_all(it: &spinglass::PolicyInForce) { match *it { spinglass::PolicyInForce { service: _, installed: _, left: _ } => () } }
fn i692_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::PolicyInForce>() }
fn i692f_service(it: spinglass::PolicyInForce) -> std::string::String { it.service }
fn i692f_installed(it: spinglass::PolicyInForce) -> core::option::Option<(spinglass_core::table::ZonePath, std::string::String,)> { it.installed }
fn i692f_left(it: spinglass::PolicyInForce) -> core::option::Option<core::time::Duration> { it.left }
fn i693(_: spinglass::Position) {}
fn i693_all(it: &spinglass::Position) { match *it { spinglass::Position(_) => () } }
fn i693_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Position>() }
fn i693f_0(it: spinglass::Position) -> u64 { it.0 }
fn i694_all(it: &spinglass::PublishError) { match *it { spinglass::PublishError::TooLarge(_) => (), spinglass::PublishError::Denied(_) => (), spinglass::PublishError::Closed => (), _ => () } }
fn i694_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass_core::TooLarge> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::PublishError>() }
fn i696<T>(_: spinglass::Replicated<T>) {}
async fn i696_join<T: spinglass::StateMachine>(a0: &spinglass::Ordered, a1: T) -> core::result::Result<spinglass::Replicated<T>, spinglass::OrderedError> { <spinglass::Replicated<T>>::join(a0, a1).await }
async fn i696_call<T: spinglass::StateMachine>(a0: &spinglass::Replicated<T>, a1: impl core::convert::AsRef<[u8]>) -> core::result::Result<T::Answer, spinglass::OrderedError> { <spinglass::Replicated<T>>::call(a0, a1).await }
fn i696_read<T: spinglass::StateMachine, R>(a0: &spinglass::Replicated<T>, a1: impl core::ops::FnOnce(&T) -> R) -> R { <spinglass::Replicated<T>>::read(a0, a1) }
async fn i696_sync<T: spinglass::StateMachine>(a0: &spinglass::Replicated<T>) -> core::result::Result<spinglass::Position, spinglass::OrderedError> { <spinglass::Replicated<T>>::sync(a0).await }
fn i696_group<T: spinglass::StateMachine>(a0: &spinglass::Replicated<T>) -> &spinglass::Ordered { <spinglass::Replicated<T>>::group(a0) }
fn i697_all(it: &spinglass::ReplyPorts) { match *it { spinglass::ReplyPorts::Never => (), spinglass::ReplyPorts::WhenFlooded => (), spinglass::ReplyPorts::Always => () } }
fn i697_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::ReplyPorts>() }
fn i698(_: spinglass::Role) {}
fn i698_all(it: &spinglass::Role) { match *it { spinglass::Role::Copying => (), spinglass::Role::Copy => (), spinglass::Role::Taking => (), spinglass::Role::Owner => (), spinglass::Role::Releasing => (), spinglass::Role::Dropping => () } }
fn i698_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::Role>() }
fn i698v_Copying(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Copying) }
fn i698v_Copy(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Copy) }
fn i698v_Taking(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Taking) }
fn i698v_Owner(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Owner) }
fn i698v_Releasing(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Releasing) }
fn i698v_Dropping(it: &spinglass::Role) -> bool { matches!(it, spinglass::Role::Dropping) }
fn i698_word(a0: spinglass::Role) -> &'static str { <spinglass::Role>::word(a0) }
fn i698_may_serve(a0: spinglass::Role) -> bool { <spinglass::Role>::may_serve(a0) }
fn i699(_: spinglass::Route) {}
fn i699_all(it: &spinglass::Route) { match *it { spinglass::Route { partition: _, number: _, owner: _, copies: _ } => () } }
fn i699_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::Route>() }
fn i699f_partition(it: spinglass::Route) -> u16 { it.partition }
fn i699f_number(it: spinglass::Route) -> u64 { it.number }
fn i699f_owner(it: spinglass::Route) -> core::option::Option<spinglass::Server> { it.owner }
fn i699f_copies(it: spinglass::Route) -> std::vec::Vec<spinglass::Server> { it.copies }
fn i700_all(it: &spinglass::RuntimeStats) { match *it { spinglass::RuntimeStats { turns: _, sends: _, sends_blocked: _, receives: _, datagrams_direct: _, reply_datagrams: _, dropped_on_purpose: _, messages_lagged: _, sightings_missed: _, publish_wait_us: _, queue_wait_us: _, errors_refused: _, errors_denied: _, errors_no_buffers: _, errors_too_large: _, errors_unreachable: _, errors_other: _ } => () } }
fn i700_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::RuntimeStats>() }
fn i700f_publish_wait_us(it: spinglass::RuntimeStats) -> u64 { it.publish_wait_us }
fn i700f_queue_wait_us(it: spinglass::RuntimeStats) -> u64 { it.queue_wait_us }
const _: &str = spinglass::SERVICES_ATTRIBUTE;
const _: usize = spinglass::SERVICES_MAX;
const _: usize = spinglass::STATE_BYTES_MAX;
const _: usize = spinglass::STORE_BYTES_MAX;
fn i705_all(it: &spinglass::SecurityError) { match *it { spinglass::SecurityError::Certificate(_) => (), spinglass::SecurityError::Policy(_) => (), spinglass::SecurityError::Refused { path: _, refusal: _ } => (), spinglass::SecurityError::NoCertificate => (), spinglass::SecurityError::NoTrust => (), spinglass::SecurityError::NoIdentity => (), _ => () } }
fn i705_traits() { fn is<T: core::convert::From<spinglass::PolicyError> + core::convert::From<spinglass_crypto::certificates::CertificateError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::SecurityError>() }
fn i706_all(it: &spinglass::Seed) { match *it { spinglass::Seed::Address(_) => (), spinglass::Seed::Name(_) => () } }
fn i706_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::convert::From<core::net::SocketAddr> + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass::Seed>() }
fn i707_all(it: &spinglass::SeedError) { match *it { spinglass::SeedError(_) => () } }
fn i707_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::SeedError>() }
fn i708(_: spinglass::Sent) {}
fn i708_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Sent>() }
async fn i708_place(a0: spinglass::Sent) -> core::result::Result<spinglass::Position, spinglass::OrderedError> { <spinglass::Sent>::place(a0).await }
fn i709(_: spinglass::Server) {}
fn i709_all(it: &spinglass::Server) { match *it { spinglass::Server { name: _, address: _ } => () } }
fn i709_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass::Server>() }
fn i709f_name(it: spinglass::Server) -> std::string::String { it.name }
fn i709f_address(it: spinglass::Server) -> core::net::SocketAddr { it.address }
fn i710(_: spinglass::Service) {}
fn i710_all(it: &spinglass::Service) { match *it { spinglass::Service { name: _, port: _, address: _, tags: _, weight: _, load: _, partitions: _, health: _, reason: _ } => () } }
fn i710_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Service>() }
fn i710f_name(it: spinglass::Service) -> std::string::String { it.name }
fn i710f_port(it: spinglass::Service) -> u16 { it.port }
fn i710f_address(it: spinglass::Service) -> core::option::Option<core::net::IpAddr> { it.address }
fn i710f_tags(it: spinglass::Service) -> std::vec::Vec<std::string::String> { it.tags }
fn i710f_weight(it: spinglass::Service) -> u8 { it.weight }
fn i710f_load(it: spinglass::Service) -> core::option::Option<u8> { it.load }
fn i710f_partitions(it: spinglass::Service) -> core::option::Option<u16> { it.partitions }
fn i710f_health(it: spinglass::Service) -> spinglass::Health { it.health }
fn i710f_reason(it: spinglass::Service) -> std::string::String { it.reason }
fn i710_new(a0: &str, a1: u16) -> spinglass::Service { <spinglass::Service>::new(a0, a1) }
fn i710_tag(a0: spinglass::Service, a1: &str) -> spinglass::Service { <spinglass::Service>::tag(a0, a1) }
fn i710_has_tag(a0: &spinglass::Service, a1: &str) -> bool { <spinglass::Service>::has_tag(a0, a1) }
fn i710_check(a0: &spinglass::Service) -> core::result::Result<(), spinglass::BadService> { <spinglass::Service>::check(a0) }
fn i710_parse(a0: &str) -> core::option::Option<spinglass::Service> { <spinglass::Service>::parse(a0) }
fn i711(_: spinglass::ServiceError) {}
fn i711_all(it: &spinglass::ServiceError) { match *it { spinglass::ServiceError::Bad(_) => (), spinglass::ServiceError::Offered { name: _, port: _ } => (), spinglass::ServiceError::Taken => (), spinglass::ServiceError::TooMany => (), spinglass::ServiceError::Row(_) => (), spinglass::ServiceError::Closed => (), _ => () } }
fn i711_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::BadService> + core::convert::From<spinglass_core::table::SetError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::ServiceError>() }
fn i711v_Bad(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::Bad(_)) }
fn i711v_Offered(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::Offered { name: _, port: _, .. }) }
fn i711v_Taken(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::Taken) }
fn i711v_TooMany(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::TooMany) }
fn i711v_Row(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::Row(_)) }
fn i711v_Closed(it: &spinglass::ServiceError) -> bool { matches!(it, spinglass::ServiceError::Closed) }
fn i712_weigh<It: spinglass::ServicePolicy>(a0: &It, a1: &[std::sync::Arc<spinglass::Instance>]) -> core::result::Result<std::vec::Vec<f64>, std::string::String> { <It as spinglass::ServicePolicy>::weigh(a0, a1) }
struct I712<T>(T); impl<T> spinglass::ServicePolicy for I712<T> where Self: core::marker::Send + core::marker::Sync + 'static { fn weigh(self: &Self, _: &[std::sync::Arc<spinglass::Instance>]) -> core::result::Result<std::vec::Vec<f64>, std::string::String> { loop {} } }
use spinglass::ServicePolicy as _;
fn i713(_: spinglass::Services) {}
fn i713_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Services>() }
fn i713_set_policy(a0: &spinglass::Services, a1: &str, a2: core::option::Option<std::sync::Arc<(dyn spinglass::ServicePolicy)>>) { <spinglass::Services>::set_policy(a0, a1, a2) }
async fn i713_install_policy(a0: &spinglass::Services, a1: &spinglass_core::table::ZonePath, a2: &str, a3: &spinglass::SqlPolicy, a4: core::option::Option<core::time::Duration>) -> core::result::Result<(), spinglass::TableError> { <spinglass::Services>::install_policy(a0, a1, a2, a3, a4).await }
async fn i713_remove_policy(a0: &spinglass::Services, a1: &spinglass_core::table::ZonePath, a2: &str) -> core::result::Result<(), spinglass::TableError> { <spinglass::Services>::remove_policy(a0, a1, a2).await }
async fn i713_policies(a0: &spinglass::Services) -> core::result::Result<std::vec::Vec<spinglass::PolicyInForce>, spinglass::TableError> { <spinglass::Services>::policies(a0).await }
async fn i713_offer(a0: &spinglass::Services, a1: spinglass::Service) -> core::result::Result<spinglass::Offer, spinglass::ServiceError> { <spinglass::Services>::offer(a0, a1).await }
async fn i713_near(a0: &spinglass::Services) -> core::result::Result<std::sync::Arc<spinglass::Catalogue>, spinglass::Closed> { <spinglass::Services>::near(a0).await }
fn i713_watch(a0: &spinglass::Services) -> tokio::sync::watch::Receiver<std::sync::Arc<spinglass::Catalogue>> { <spinglass::Services>::watch(a0) }
async fn i713_find(a0: &spinglass::Services, a1: &str) -> core::result::Result<spinglass::Instances, spinglass::Closed> { <spinglass::Services>::find(a0, a1).await }
async fn i713_find_in(a0: &spinglass::Services, a1: &spinglass_core::table::ZonePath, a2: &str) -> core::result::Result<spinglass::Instances, spinglass::Closed> { <spinglass::Services>::find_in(a0, a1, a2).await }
async fn i713_in_detail(a0: &spinglass::Services, a1: &str) -> core::result::Result<spinglass::Instances, spinglass::Closed> { <spinglass::Services>::in_detail(a0, a1).await }
async fn i713_everywhere(a0: &spinglass::Services) -> core::result::Result<std::sync::Arc<spinglass::Catalogue>, spinglass::TableError> { <spinglass::Services>::everywhere(a0).await }
async fn i713_pick(a0: &spinglass::Services, a1: &str) -> core::result::Result<core::option::Option<std::sync::Arc<spinglass::Instance>>, spinglass::Closed> { <spinglass::Services>::pick(a0, a1).await }
fn i714_all(it: &spinglass::Sighting) { match *it { spinglass::Sighting { time: _, stream: _, first: _, topic: _, seen: _ } => () } }
fn i714_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Sighting>() }
fn i715_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Sightings>() }
fn i716(_: spinglass::SqlPolicy) {}
fn i716_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + spinglass::ServicePolicy>() {} is::<spinglass::SqlPolicy>() }
fn i716_parse(a0: &str) -> core::result::Result<spinglass::SqlPolicy, std::string::String> { <spinglass::SqlPolicy>::parse(a0) }
fn i716_sql(a0: &spinglass::SqlPolicy) -> &str { <spinglass::SqlPolicy>::sql(a0) }
fn i716_unknown_columns(a0: &spinglass::SqlPolicy, a1: &[std::sync::Arc<spinglass::Instance>]) -> std::vec::Vec<std::string::String> { <spinglass::SqlPolicy>::unknown_columns(a0, a1) }
fn i717(_: spinglass::StandingDirective) {}
fn i717_all(it: &spinglass::StandingDirective) { match *it { spinglass::StandingDirective { name: _, order: _, given_by: _, given_ms: _, lapses_ms: _ } => () } }
fn i717_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::StandingDirective>() }
fn i717f_name(it: spinglass::StandingDirective) -> std::string::String { it.name }
fn i717f_order(it: spinglass::StandingDirective) -> spinglass_core::directives::Directive { it.order }
fn i717f_given_by(it: spinglass::StandingDirective) -> spinglass_core::MemberId { it.given_by }
fn i717f_given_ms(it: spinglass::StandingDirective) -> u64 { it.given_ms }
fn i717f_lapses_ms(it: spinglass::StandingDirective) -> core::option::Option<u64> { it.lapses_ms }
use spinglass::StandingOrder as _;
fn i719_all(it: &spinglass::StartError) { match *it { spinglass::StartError::Config(_) => (), spinglass::StartError::Node(_) => (), spinglass::StartError::Seed(_) => (), spinglass::StartError::Region(_) => (), spinglass::StartError::Security(_) => (), spinglass::StartError::Relay(_) => (), spinglass::StartError::RelayUrl(_) => (), spinglass::StartError::Key(_) => (), spinglass::StartError::NoGroupKey(_) => (), spinglass::StartError::NoGroupKeyForRelay => (), spinglass::StartError::AddressInUse(_) => (), spinglass::StartError::AddressNotHere(_) => (), spinglass::StartError::NothingToAdvertise(_) => (), spinglass::StartError::SeedsBeyondLoopback { bind: _, seed: _ } => (), spinglass::StartError::NoMulticastInterface => (), spinglass::StartError::Multicast { group: _, interface: _, source: _ } => (), spinglass::StartError::DropProbability(_) => (), spinglass::StartError::Socket { address: _, source: _ } => (), spinglass::StartError::State { path: _, source: _ } => (), spinglass::StartError::Record { path: _, source: _ } => (), _ => () } }
fn i719_traits() { fn is<T: core::convert::From<spinglass::SecurityError> + core::convert::From<spinglass::SeedError> + core::convert::From<spinglass_core::ConfigError> + core::convert::From<spinglass_core::NodeError> + core::convert::From<spinglass_core::table::PathError> + core::convert::From<spinglass_crypto::KeyError> + core::convert::From<spinglass_relay::RelayError> + core::convert::From<spinglass_relay::UrlError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::StartError>() }
fn i719v_SeedsBeyondLoopback(it: &spinglass::StartError) -> bool { matches!(it, spinglass::StartError::SeedsBeyondLoopback { bind: _, seed: _, .. }) }
fn i720_apply<It: spinglass::StateMachine>(a0: &mut It, a1: spinglass::Position, a2: spinglass_core::MemberId, a3: &[u8]) -> It::Answer { <It as spinglass::StateMachine>::apply(a0, a1, a2, a3) }
fn i720_members<It: spinglass::StateMachine>(a0: &mut It, a1: spinglass::Position, a2: &[spinglass_core::MemberId]) { <It as spinglass::StateMachine>::members(a0, a1, a2) }
fn i720_save<It: spinglass::StateMachine>(a0: &It) -> bytes::Bytes { <It as spinglass::StateMachine>::save(a0) }
fn i720_snapshot<It: spinglass::StateMachine>(a0: &It) -> core::option::Option<It> { <It as spinglass::StateMachine>::snapshot(a0) }
fn i720_load<It: spinglass::StateMachine>(a0: &mut It, a1: &[u8]) -> core::result::Result<(), spinglass::BadState> { <It as spinglass::StateMachine>::load(a0, a1) }
use spinglass::StateMachine as _;
fn i721_all(it: &spinglass::Stats) { match *it { spinglass::Stats { protocol: _, runtime: _, relay: _ } => () } }
fn i721_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Stats>() }
fn i722(_: spinglass::Step) {}
fn i722_all(it: &spinglass::Step) { match *it { spinglass::Step::Copy => (), spinglass::Step::Own => (), spinglass::Step::Release => (), spinglass::Step::Drop => () } }
fn i722_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Step>() }
fn i722v_Copy(it: &spinglass::Step) -> bool { matches!(it, spinglass::Step::Copy) }
fn i722v_Own(it: &spinglass::Step) -> bool { matches!(it, spinglass::Step::Own) }
fn i722v_Release(it: &spinglass::Step) -> bool { matches!(it, spinglass::Step::Release) }
fn i722v_Drop(it: &spinglass::Step) -> bool { matches!(it, spinglass::Step::Drop) }
fn i723(_: spinglass::Store) {}
fn i723_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Store>() }
async fn i723_ordered(a0: &spinglass::Store, a1: &str) -> core::result::Result<std::sync::Arc<spinglass::Ordered>, spinglass::StoreError> { <spinglass::Store>::ordered(a0, a1).await }
fn i723_new(a0: &spinglass::Node) -> spinglass::Store { <spinglass::Store>::new(a0) }
fn i723_held_by_all_of(a0: &spinglass::Node, a1: usize) -> spinglass::Store { <spinglass::Store>::held_by_all_of(a0, a1) }
async fn i723_get(a0: &spinglass::Store, a1: &str) -> core::result::Result<core::option::Option<spinglass::Entry>, spinglass::StoreError> { <spinglass::Store>::get(a0, a1).await }
async fn i723_list(a0: &spinglass::Store, a1: &str) -> core::result::Result<std::vec::Vec<(std::string::String, spinglass::Entry,)>, spinglass::StoreError> { <spinglass::Store>::list(a0, a1).await }
async fn i723_set(a0: &spinglass::Store, a1: &str, a2: impl core::convert::Into<bytes::Bytes>, a3: core::option::Option<spinglass::Position>) -> core::result::Result<spinglass::Position, spinglass::StoreError> { <spinglass::Store>::set(a0, a1, a2, a3).await }
async fn i723_delete(a0: &spinglass::Store, a1: &str, a2: core::option::Option<spinglass::Position>) -> core::result::Result<spinglass::Position, spinglass::StoreError> { <spinglass::Store>::delete(a0, a1, a2).await }
async fn i723_change(a0: &spinglass::Store, a1: std::vec::Vec<spinglass::KeyChange>) -> core::result::Result<spinglass::Position, spinglass::StoreError> { <spinglass::Store>::change(a0, a1).await }
async fn i723_locks(a0: &spinglass::Store) -> core::result::Result<std::vec::Vec<(std::string::String, spinglass::Lock,)>, spinglass::StoreError> { <spinglass::Store>::locks(a0).await }
async fn i723_lock(a0: &spinglass::Store, a1: &str, a2: bool, a3: core::option::Option<&str>) -> core::result::Result<spinglass::Locked, spinglass::StoreError> { <spinglass::Store>::lock(a0, a1, a2, a3).await }
async fn i723_changed(a0: &spinglass::Store, a1: spinglass::Position) -> core::result::Result<spinglass::Position, spinglass::StoreError> { <spinglass::Store>::changed(a0, a1).await }
fn i723_status(a0: &spinglass::Store) -> core::option::Option<spinglass::OrderedStatus> { <spinglass::Store>::status(a0) }
async fn i723_survivors(a0: &spinglass::Store) -> core::result::Result<spinglass::Survivors, spinglass::StoreError> { <spinglass::Store>::survivors(a0).await }
async fn i723_recover(a0: &spinglass::Store) -> core::result::Result<(), spinglass::StoreError> { <spinglass::Store>::recover(a0).await }
fn i724(_: spinglass::StoreError) {}
fn i724_all(it: &spinglass::StoreError) { match *it { spinglass::StoreError::BadKey => (), spinglass::StoreError::TooLarge => (), spinglass::StoreError::Conflict(_) => (), spinglass::StoreError::LockLost => (), spinglass::StoreError::Full => (), spinglass::StoreError::HeldElsewhere => (), spinglass::StoreError::TooNew => (), spinglass::StoreError::Group(_) => (), _ => () } }
fn i724_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::OrderedError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::StoreError>() }
fn i724v_BadKey(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::BadKey) }
fn i724v_TooLarge(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::TooLarge) }
fn i724v_Conflict(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::Conflict(_)) }
fn i724v_LockLost(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::LockLost) }
fn i724v_Full(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::Full) }
fn i724v_HeldElsewhere(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::HeldElsewhere) }
fn i724v_TooNew(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::TooNew) }
fn i724v_Group(it: &spinglass::StoreError) -> bool { matches!(it, spinglass::StoreError::Group(_)) }
fn i725_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Subscription>() }
fn i726_all(it: &spinglass::SummaryFunction) { match *it { spinglass::SummaryFunction { name: _, since: _, sql: _, steps_per_row: _, left: _ } => () } }
fn i726_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::SummaryFunction>() }
fn i727(_: spinglass::Survivors) {}
fn i727_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Survivors>() }
fn i727f_left(it: spinglass::Survivors) -> std::vec::Vec<spinglass_core::MemberId> { it.left }
fn i727f_members(it: spinglass::Survivors) -> usize { it.members }
fn i727f_is_complete(it: spinglass::Survivors) -> bool { it.is_complete }
fn i728(_: spinglass::Synchronous) {}
fn i728_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Synchronous>() }
async fn i728_next(a0: &spinglass::Synchronous) -> core::option::Option<spinglass::SynchronousEvent> { <spinglass::Synchronous>::next(a0).await }
async fn i728_publish(a0: &spinglass::Synchronous, a1: impl core::convert::Into<bytes::Bytes>) -> core::result::Result<(), spinglass::PublishError> { <spinglass::Synchronous>::publish(a0, a1).await }
fn i728_status(a0: &spinglass::Synchronous) -> spinglass::OrderedStatus { <spinglass::Synchronous>::status(a0) }
fn i729(_: spinglass::SynchronousEvent) {}
fn i729_all(it: &spinglass::SynchronousEvent) { match *it { spinglass::SynchronousEvent::Message(_) => (), spinglass::SynchronousEvent::View(_) => (), spinglass::SynchronousEvent::Skipped => (), spinglass::SynchronousEvent::Paused => (), spinglass::SynchronousEvent::Resumed => (), _ => () } }
fn i729_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::SynchronousEvent>() }
fn i729v_Message(it: &spinglass::SynchronousEvent) -> bool { matches!(it, spinglass::SynchronousEvent::Message(_)) }
fn i729v_View(it: &spinglass::SynchronousEvent) -> bool { matches!(it, spinglass::SynchronousEvent::View(_)) }
fn i729v_Skipped(it: &spinglass::SynchronousEvent) -> bool { matches!(it, spinglass::SynchronousEvent::Skipped) }
fn i729v_Paused(it: &spinglass::SynchronousEvent) -> bool { matches!(it, spinglass::SynchronousEvent::Paused) }
fn i729v_Resumed(it: &spinglass::SynchronousEvent) -> bool { matches!(it, spinglass::SynchronousEvent::Resumed) }
fn i730(_: spinglass::SynchronousMessage) {}
fn i730_all(it: &spinglass::SynchronousMessage) { match *it { spinglass::SynchronousMessage { from: _, payload: _ } => () } }
fn i730_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::SynchronousMessage>() }
fn i730f_from(it: spinglass::SynchronousMessage) -> spinglass_core::MemberId { it.from }
fn i730f_payload(it: spinglass::SynchronousMessage) -> bytes::Bytes { it.payload }
fn i731_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Table>() }
fn i731_check(a0: &str) -> core::result::Result<(), spinglass::TableError> { <spinglass::Table>::check(a0) }
async fn i731_offer(a0: &spinglass::Table, a1: &spinglass_core::table::ZonePath, a2: &str, a3: &str) -> core::result::Result<(), spinglass::TableError> { <spinglass::Table>::offer(a0, a1, a2, a3).await }
async fn i731_rows(a0: &spinglass::Table) -> core::result::Result<std::vec::Vec<(spinglass_core::table::ZonePath, std::vec::Vec<std::sync::Arc<spinglass_core::table::TableRow>>,)>, spinglass::TableError> { <spinglass::Table>::rows(a0).await }
fn i732_all(it: &spinglass::TableError) { match *it { spinglass::TableError::BadName(_) => (), spinglass::TableError::Set(_) => (), spinglass::TableError::NoSuchZone(_) => (), spinglass::TableError::Silence(_) => (), spinglass::TableError::NotUnderstood(_) => (), spinglass::TableError::Ask(_) => (), spinglass::TableError::NoObject(_) => (), spinglass::TableError::Object(_) => (), spinglass::TableError::NotFetched { object: _, failure: _ } => (), spinglass::TableError::Closed => (), _ => () } }
fn i732_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass_core::object::ObjectError> + core::convert::From<spinglass_core::query::AskError> + core::convert::From<spinglass_core::table::SetError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::TableError>() }
fn i733_all(it: &spinglass::Topic) { match *it { spinglass::Topic { id: _, text: _, tally: _ } => () } }
fn i733_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Topic>() }
fn i734_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Traffic>() }
fn i735_all(it: &spinglass::TryPublishError) { match *it { spinglass::TryPublishError::Full(_) => (), spinglass::TryPublishError::Refused(_) => (), _ => () } }
fn i735_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::PublishError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::TryPublishError>() }
fn i736_all(it: &spinglass::Unsent) { match *it { spinglass::Unsent { bytes: _ } => () } }
fn i736_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Unsent>() }
const _: usize = spinglass::VALUE_BYTES_MAX;
fn i738(_: spinglass::WaitError) {}
fn i738_all(it: &spinglass::WaitError) { match *it { spinglass::WaitError::Absent(_) => (), spinglass::WaitError::Closed(_) => (), _ => () } }
fn i738_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::Absent> + core::convert::From<spinglass::Closed> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::WaitError>() }
fn i738v_Absent(it: &spinglass::WaitError) -> bool { matches!(it, spinglass::WaitError::Absent(_)) }
fn i738v_Closed(it: &spinglass::WaitError) -> bool { matches!(it, spinglass::WaitError::Closed(_)) }
fn i739_traits() { fn is<T: core::convert::From<spinglass_core::Start> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::Wanted>() }
fn i739_with_own(a0: spinglass::Wanted) -> spinglass::Wanted { <spinglass::Wanted>::with_own(a0) }
fn i739_share(a0: spinglass::Wanted, a1: spinglass_core::Rating) -> spinglass::Wanted { <spinglass::Wanted>::share(a0, a1) }
fn i740_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::Zone>() }
fn i741_all(it: &spinglass::ZoneRow) { match *it { spinglass::ZoneRow { row: _, age: _ } => () } }
fn i741_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::ZoneRow>() }
fn i742(_: spinglass::adhoc::AdHoc) {}
fn i742_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::adhoc::AdHoc>() }
fn i742_builder(a0: spinglass_crypto::GroupKeys) -> spinglass::adhoc::Builder { <spinglass::adhoc::AdHoc>::builder(a0) }
fn i742_id(a0: &spinglass::adhoc::AdHoc) -> spinglass_core::MemberId { <spinglass::adhoc::AdHoc>::id(a0) }
async fn i742_publish(a0: &spinglass::adhoc::AdHoc, a1: &str, a2: impl core::convert::AsRef<[u8]>) -> core::result::Result<(), spinglass::adhoc::Error> { <spinglass::adhoc::AdHoc>::publish(a0, a1, a2).await }
async fn i742_publish_for(a0: &spinglass::adhoc::AdHoc, a1: core::option::Option<spinglass_core::MemberId>, a2: &str, a3: &[u8]) -> core::result::Result<(), spinglass::adhoc::Error> { <spinglass::adhoc::AdHoc>::publish_for(a0, a1, a2, a3).await }
async fn i742_flush(a0: &spinglass::adhoc::AdHoc) { <spinglass::adhoc::AdHoc>::flush(a0).await }
fn i742_subscribe(a0: &spinglass::adhoc::AdHoc, a1: &str) -> core::result::Result<spinglass::adhoc::Subscription, spinglass::adhoc::Error> { <spinglass::adhoc::AdHoc>::subscribe(a0, a1) }
fn i742_subscribe_to_new(a0: &spinglass::adhoc::AdHoc, a1: &str) -> core::result::Result<spinglass::adhoc::Subscription, spinglass::adhoc::Error> { <spinglass::adhoc::AdHoc>::subscribe_to_new(a0, a1) }
fn i742_stats(a0: &spinglass::adhoc::AdHoc) -> spinglass_core::adhoc::Stats { <spinglass::adhoc::AdHoc>::stats(a0) }
fn i742_figures(a0: &spinglass::adhoc::AdHoc) -> std::vec::Vec<spinglass::adhoc::Figure> { <spinglass::adhoc::AdHoc>::figures(a0) }
fn i742_alarms(a0: &spinglass::adhoc::AdHoc) -> std::vec::Vec<spinglass::Alarm> { <spinglass::adhoc::AdHoc>::alarms(a0) }
use spinglass::adhoc::BadConfig as _;
fn i743(_: spinglass::adhoc::Builder) {}
fn i743_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::adhoc::Builder>() }
fn i743_interface(a0: spinglass::adhoc::Builder, a1: impl core::convert::Into<std::string::String>) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::interface(a0, a1) }
fn i743_modem(a0: spinglass::adhoc::Builder, a1: core::net::SocketAddr) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::modem(a0, a1) }
fn i743_multicast(a0: spinglass::adhoc::Builder, a1: core::net::IpAddr) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::multicast(a0, a1) }
fn i743_port(a0: spinglass::adhoc::Builder, a1: u16) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::port(a0, a1) }
fn i743_signing_key(a0: spinglass::adhoc::Builder, a1: spinglass_crypto::SigningKey) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::signing_key(a0, a1) }
fn i743_config(a0: spinglass::adhoc::Builder, a1: spinglass_core::adhoc::Config) -> spinglass::adhoc::Builder { <spinglass::adhoc::Builder>::config(a0, a1) }
fn i743_start(a0: spinglass::adhoc::Builder) -> core::result::Result<spinglass::adhoc::AdHoc, spinglass::adhoc::Error> { <spinglass::adhoc::Builder>::start(a0) }
use spinglass::adhoc::Config as _;
fn i744(_: spinglass::adhoc::Error) {}
fn i744_all(it: &spinglass::adhoc::Error) { match *it { spinglass::adhoc::Error::NoCarrier => (), spinglass::adhoc::Error::Group(_) => (), spinglass::adhoc::Error::Carrier(_, _) => (), spinglass::adhoc::Error::Config(_) => (), spinglass::adhoc::Error::NotPublished(_) => (), spinglass::adhoc::Error::Pattern(_) => (), _ => () } }
fn i744_traits() { fn is<T: core::convert::From<spinglass_core::PatternError> + core::convert::From<spinglass_core::adhoc::BadConfig> + core::convert::From<spinglass_core::adhoc::NotPublished> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass::adhoc::Error>() }
fn i744v_NoCarrier(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::NoCarrier) }
fn i744v_Group(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::Group(_)) }
fn i744v_Carrier(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::Carrier(_, _)) }
fn i744v_Config(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::Config(_)) }
fn i744v_NotPublished(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::NotPublished(_)) }
fn i744v_Pattern(it: &spinglass::adhoc::Error) -> bool { matches!(it, spinglass::adhoc::Error::Pattern(_)) }
use spinglass::adhoc::Event as _;
fn i745(_: spinglass::adhoc::Figure) {}
fn i745_all(it: &spinglass::adhoc::Figure) { match *it { spinglass::adhoc::Figure { name: _, about: _, value: _, is_counter: _ } => () } }
fn i745_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::adhoc::Figure>() }
fn i745f_name(it: spinglass::adhoc::Figure) -> &'static str { it.name }
fn i745f_about(it: spinglass::adhoc::Figure) -> &'static str { it.about }
fn i745f_value(it: spinglass::adhoc::Figure) -> u64 { it.value }
fn i745f_is_counter(it: spinglass::adhoc::Figure) -> bool { it.is_counter }
use spinglass::adhoc::Gap as _;
use spinglass::adhoc::Message as _;
use spinglass::adhoc::NotPublished as _;
const _: u16 = spinglass::adhoc::PORT;
use spinglass::adhoc::Source as _;
use spinglass::adhoc::Spread as _;
use spinglass::adhoc::Stats as _;
fn i747(_: spinglass::adhoc::Subscription) {}
fn i747_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass::adhoc::Subscription>() }
async fn i747_next(a0: &mut spinglass::adhoc::Subscription) -> core::option::Option<spinglass_core::adhoc::Event> { <spinglass::adhoc::Subscription>::next(a0).await }
use spinglass::adhoc::check_topic as _;
fn i748(a0: &[std::sync::Arc<spinglass::Instance>], a1: u64) -> core::option::Option<usize> { spinglass::drawn(a0, a1) }
fn i749(a0: &[std::sync::Arc<spinglass::Instance>]) -> bool { spinglass::needs_others(a0) }
fn i750(a0: &[std::sync::Arc<spinglass::Instance>]) -> std::vec::Vec<std::sync::Arc<spinglass::Instance>> { spinglass::usable(a0) }
fn i751(a0: &(dyn spinglass::ServicePolicy), a1: &[std::sync::Arc<spinglass::Instance>]) -> core::result::Result<spinglass::Instances, std::string::String> { spinglass::weighed(a0, a1) }
fn i753(_: spinglass_doors::dns::Counts) {}
fn i753_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::dns::Counts>() }
fn i753_iter(a0: &spinglass_doors::dns::Counts) -> impl core::iter::Iterator<Item = (&'static str, u64,)> { <spinglass_doors::dns::Counts>::iter(a0) }
fn i754(_: spinglass_doors::dns::Settings) {}
fn i754_all(it: &spinglass_doors::dns::Settings) { match *it { spinglass_doors::dns::Settings { domain: _, counts: _, partitions: _ } => () } }
fn i754_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::dns::Settings>() }
fn i754f_domain(it: spinglass_doors::dns::Settings) -> std::string::String { it.domain }
fn i754f_counts(it: spinglass_doors::dns::Settings) -> spinglass_doors::dns::Counts { it.counts }
fn i754f_partitions(it: spinglass_doors::dns::Settings) -> spinglass::Partitions { it.partitions }
async fn i755(a0: tokio::net::UdpSocket, a1: tokio::net::TcpListener, a2: std::sync::Weak<spinglass::Node>, a3: spinglass_doors::dns::Settings) { spinglass_doors::dns::serve(a0, a1, a2, a3).await }
fn i758(_: spinglass_doors::http::NoOrigin) {}
fn i758_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::http::NoOrigin>() }
fn i759(_: spinglass_doors::http::Origin) {}
fn i759_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_doors::http::Origin>() }
fn i760_all(it: &spinglass_doors::http::Settings) { match *it { spinglass_doors::http::Settings { has_seeds: _, token: _, is_open: _, claims: _, experiment: _, store: _, keeper: _, dns: _ } => () } }
fn i760_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::http::Settings>() }
fn i760f_store(it: spinglass_doors::http::Settings) -> core::option::Option<spinglass::Store> { it.store }
fn i760f_keeper(it: spinglass_doors::http::Settings) -> core::option::Option<spinglass_doors::services::Keeper> { it.keeper }
fn i760f_dns(it: spinglass_doors::http::Settings) -> spinglass_doors::dns::Counts { it.dns }
fn i762_all(it: &spinglass_doors::http::experiment::Experiment) { match *it { spinglass_doors::http::experiment::Experiment { told: _, knobs: _ } => () } }
fn i762_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::http::experiment::Experiment>() }
fn i763_all(it: &spinglass_doors::http::experiment::Knobs) { match *it { spinglass_doors::http::experiment::Knobs { sleepers: _, asleep: _, loss: _ } => () } }
fn i763_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::http::experiment::Knobs>() }
fn i764_all(it: &spinglass_doors::http::experiment::Moment) { match *it { spinglass_doors::http::experiment::Moment { at: _, offered: _, healthy_least: _, healthy: _, sleeping: _, repairs: _, gaps: _ } => () } }
fn i764_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::http::experiment::Moment>() }
fn i765_all(it: &spinglass_doors::http::experiment::Told) { match *it { spinglass_doors::http::experiment::Told { members: _, sleepers: _, knobs: _, most: _, moments: _ } => () } }
fn i765_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::http::experiment::Told>() }
async fn i767(a0: tokio::net::TcpListener, a1: spinglass::adhoc::AdHoc) { spinglass_doors::http::serve_adhoc(a0, a1).await }
async fn i768(a0: std::vec::Vec<spinglass_doors::http::Origin>, a1: tokio::net::TcpListener, a2: std::sync::Weak<spinglass::Node>, a3: spinglass_doors::http::Settings) { spinglass_doors::http::serve_behind(a0, a1, a2, a3).await }
async fn i769(a0: tokio::net::TcpListener, a1: std::sync::Weak<spinglass::Node>, a2: bool, a3: spinglass_doors::dns::Counts) { spinglass_doors::http::serve_metrics(a0, a1, a2, a3).await }
async fn i770(a0: spinglass_doors::recorder::Recorder, a1: std::vec::Vec<spinglass_doors::http::Origin>, a2: tokio::net::TcpListener, a3: std::sync::Weak<spinglass::Node>, a4: spinglass_doors::http::Settings) { spinglass_doors::http::serve_recorded(a0, a1, a2, a3, a4).await }
fn i771_all(it: &spinglass_doors::json::NoValue) { match *it { spinglass_doors::json::NoValue => () } }
fn i771_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::json::NoValue>() }
fn i775(_: spinglass_doors::ordered::GroupTold) {}
fn i775_all(it: &spinglass_doors::ordered::GroupTold) { match *it { spinglass_doors::ordered::GroupTold { topic: _, view: _, members: _, keepers: _, sequencer: _, position: _, lag: _, paused: _, part: _ } => () } }
fn i775_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::ordered::GroupTold>() }
fn i775f_topic(it: spinglass_doors::ordered::GroupTold) -> std::string::String { it.topic }
fn i775f_view(it: spinglass_doors::ordered::GroupTold) -> u64 { it.view }
fn i775f_members(it: spinglass_doors::ordered::GroupTold) -> std::vec::Vec<std::string::String> { it.members }
fn i775f_keepers(it: spinglass_doors::ordered::GroupTold) -> std::vec::Vec<std::string::String> { it.keepers }
fn i775f_sequencer(it: spinglass_doors::ordered::GroupTold) -> std::string::String { it.sequencer }
fn i775f_position(it: spinglass_doors::ordered::GroupTold) -> u64 { it.position }
fn i775f_lag(it: spinglass_doors::ordered::GroupTold) -> usize { it.lag }
fn i775f_paused(it: spinglass_doors::ordered::GroupTold) -> bool { it.paused }
fn i775f_part(it: spinglass_doors::ordered::GroupTold) -> spinglass_doors::ordered::PartTold { it.part }
fn i776(_: spinglass_doors::ordered::OrderedTold) {}
fn i776_all(it: &spinglass_doors::ordered::OrderedTold) { match *it { spinglass_doors::ordered::OrderedTold::Message { position: _, from: _, value: _ } => (), spinglass_doors::ordered::OrderedTold::Members(_) => (), spinglass_doors::ordered::OrderedTold::Paused => (), spinglass_doors::ordered::OrderedTold::Resumed => (), spinglass_doors::ordered::OrderedTold::Skipped(_) => (), spinglass_doors::ordered::OrderedTold::Overrun => () } }
fn i776_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::ordered::OrderedTold>() }
fn i776v_Message(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Message { position: _, from: _, value: _, .. }) }
fn i776v_Members(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Members(_)) }
fn i776v_Paused(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Paused) }
fn i776v_Resumed(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Resumed) }
fn i776v_Skipped(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Skipped(_)) }
fn i776v_Overrun(it: &spinglass_doors::ordered::OrderedTold) -> bool { matches!(it, spinglass_doors::ordered::OrderedTold::Overrun) }
fn i777(_: spinglass_doors::ordered::PartTold) {}
fn i777_all(it: &spinglass_doors::ordered::PartTold) { match *it { spinglass_doors::ordered::PartTold::Member => (), spinglass_doors::ordered::PartTold::Follower => (), spinglass_doors::ordered::PartTold::Lent => () } }
fn i777_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::ordered::PartTold>() }
fn i777v_Member(it: &spinglass_doors::ordered::PartTold) -> bool { matches!(it, spinglass_doors::ordered::PartTold::Member) }
fn i777v_Follower(it: &spinglass_doors::ordered::PartTold) -> bool { matches!(it, spinglass_doors::ordered::PartTold::Follower) }
fn i777v_Lent(it: &spinglass_doors::ordered::PartTold) -> bool { matches!(it, spinglass_doors::ordered::PartTold::Lent) }
fn i777_name(a0: spinglass_doors::ordered::PartTold) -> &'static str { <spinglass_doors::ordered::PartTold>::name(a0) }
fn i778(a0: &spinglass::Node) -> std::vec::Vec<spinglass_doors::ordered::GroupTold> { spinglass_doors::ordered::groups(a0) }
fn i779(a0: spinglass::OrderedEvent) -> core::option::Option<spinglass_doors::ordered::OrderedTold> { spinglass_doors::ordered::told(a0) }
fn i780(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_doors::plain::header(a0) }
fn i781(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_doors::plain::plain(a0) }
fn i782(a0: &str) -> std::borrow::Cow<'_, str> { spinglass_doors::plain::plain_lines(a0) }
fn i783(_: spinglass_doors::recorder::ChartsTold) {}
fn i783_all(it: &spinglass_doors::recorder::ChartsTold) { match *it { spinglass_doors::recorder::ChartsTold { every: _, ends: _, series: _ } => () } }
fn i783_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::recorder::ChartsTold>() }
fn i783f_every(it: spinglass_doors::recorder::ChartsTold) -> u64 { it.every }
fn i783f_ends(it: spinglass_doors::recorder::ChartsTold) -> std::string::String { it.ends }
fn i783f_series(it: spinglass_doors::recorder::ChartsTold) -> std::collections::BTreeMap<std::string::String, std::vec::Vec<core::option::Option<f64>>> { it.series }
fn i784(_: spinglass_doors::recorder::EventKind) {}
fn i784_all(it: &spinglass_doors::recorder::EventKind) { match *it { spinglass_doors::recorder::EventKind::Joined => (), spinglass_doors::recorder::EventKind::Left => (), spinglass_doors::recorder::EventKind::Failed => (), spinglass_doors::recorder::EventKind::Restarted => (), spinglass_doors::recorder::EventKind::Doubtful => (), spinglass_doors::recorder::EventKind::Equivocated => (), spinglass_doors::recorder::EventKind::FalseSummary => (), spinglass_doors::recorder::EventKind::Alarm => (), spinglass_doors::recorder::EventKind::AlarmOver => (), spinglass_doors::recorder::EventKind::Grew => (), spinglass_doors::recorder::EventKind::Shrank => () } }
fn i784_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::recorder::EventKind>() }
fn i784v_Joined(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Joined) }
fn i784v_Left(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Left) }
fn i784v_Failed(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Failed) }
fn i784v_Restarted(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Restarted) }
fn i784v_Doubtful(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Doubtful) }
fn i784v_Equivocated(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Equivocated) }
fn i784v_FalseSummary(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::FalseSummary) }
fn i784v_Alarm(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Alarm) }
fn i784v_AlarmOver(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::AlarmOver) }
fn i784v_Grew(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Grew) }
fn i784v_Shrank(it: &spinglass_doors::recorder::EventKind) -> bool { matches!(it, spinglass_doors::recorder::EventKind::Shrank) }
fn i785(_: spinglass_doors::recorder::EventTold) {}
fn i785_all(it: &spinglass_doors::recorder::EventTold) { match *it { spinglass_doors::recorder::EventTold { at: _, kind: _, zone: _, name: _, member: _, detail: _ } => () } }
fn i785_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::recorder::EventTold>() }
fn i785f_at(it: spinglass_doors::recorder::EventTold) -> std::string::String { it.at }
fn i785f_kind(it: spinglass_doors::recorder::EventTold) -> spinglass_doors::recorder::EventKind { it.kind }
fn i785f_zone(it: spinglass_doors::recorder::EventTold) -> std::string::String { it.zone }
fn i785f_name(it: spinglass_doors::recorder::EventTold) -> std::string::String { it.name }
fn i785f_member(it: spinglass_doors::recorder::EventTold) -> core::option::Option<std::string::String> { it.member }
fn i785f_detail(it: spinglass_doors::recorder::EventTold) -> std::string::String { it.detail }
fn i786(_: spinglass_doors::recorder::HistoryTold) {}
fn i786_all(it: &spinglass_doors::recorder::HistoryTold) { match *it { spinglass_doors::recorder::HistoryTold { begins: _, events: _ } => () } }
fn i786_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::recorder::HistoryTold>() }
fn i786f_begins(it: spinglass_doors::recorder::HistoryTold) -> std::string::String { it.begins }
fn i786f_events(it: spinglass_doors::recorder::HistoryTold) -> std::vec::Vec<spinglass_doors::recorder::EventTold> { it.events }
fn i787(_: spinglass_doors::recorder::LostTold) {}
fn i787_all(it: &spinglass_doors::recorder::LostTold) { match *it { spinglass_doors::recorder::LostTold { name: _, zone: _, member: _, since: _, reason: _, attributes: _ } => () } }
fn i787_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::recorder::LostTold>() }
fn i787f_name(it: spinglass_doors::recorder::LostTold) -> std::string::String { it.name }
fn i787f_zone(it: spinglass_doors::recorder::LostTold) -> std::string::String { it.zone }
fn i787f_member(it: spinglass_doors::recorder::LostTold) -> std::string::String { it.member }
fn i787f_since(it: spinglass_doors::recorder::LostTold) -> std::string::String { it.since }
fn i787f_reason(it: spinglass_doors::recorder::LostTold) -> spinglass_doors::recorder::EventKind { it.reason }
fn i787f_attributes(it: spinglass_doors::recorder::LostTold) -> serde_json::Map<std::string::String, serde_json::Value> { it.attributes }
fn i788(_: spinglass_doors::recorder::Recorder) {}
fn i788_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::recorder::Recorder>() }
fn i788_history(a0: &spinglass_doors::recorder::Recorder, a1: core::option::Option<std::time::SystemTime>) -> spinglass_doors::recorder::HistoryTold { <spinglass_doors::recorder::Recorder>::history(a0, a1) }
fn i788_charts(a0: &spinglass_doors::recorder::Recorder) -> spinglass_doors::recorder::ChartsTold { <spinglass_doors::recorder::Recorder>::charts(a0) }
fn i788_lost(a0: &spinglass_doors::recorder::Recorder) -> std::vec::Vec<spinglass_doors::recorder::LostTold> { <spinglass_doors::recorder::Recorder>::lost(a0) }
fn i788_lost_within(a0: &spinglass_doors::recorder::Recorder, a1: core::time::Duration) -> usize { <spinglass_doors::recorder::Recorder>::lost_within(a0, a1) }
async fn i788_record(a0: &spinglass_doors::recorder::Recorder, a1: std::sync::Weak<spinglass::Node>) { <spinglass_doors::recorder::Recorder>::record(a0, a1).await }
fn i789(_: spinglass_doors::services::AssignmentTold) {}
fn i789_all(it: &spinglass_doors::services::AssignmentTold) { match *it { spinglass_doors::services::AssignmentTold { number: _, partitions: _ } => () } }
fn i789_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::AssignmentTold>() }
fn i789f_number(it: spinglass_doors::services::AssignmentTold) -> u64 { it.number }
fn i789f_partitions(it: spinglass_doors::services::AssignmentTold) -> std::vec::Vec<std::vec::Vec<spinglass_doors::services::PartTold>> { it.partitions }
fn i789_new(a0: &spinglass::Assignment) -> spinglass_doors::services::AssignmentTold { <spinglass_doors::services::AssignmentTold>::new(a0) }
fn i790(_: spinglass_doors::services::Check) {}
fn i790_all(it: &spinglass_doors::services::Check) { match *it { spinglass_doors::services::Check { kind: _, every: _, timeout: _, fall: _, rise: _ } => () } }
fn i790_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr + serde::Serialize>() {} is::<spinglass_doors::services::Check>() }
fn i790f_kind(it: spinglass_doors::services::Check) -> spinglass_doors::services::Kind { it.kind }
fn i790f_every(it: spinglass_doors::services::Check) -> core::option::Option<spinglass_doors::services::Span> { it.every }
fn i790f_timeout(it: spinglass_doors::services::Check) -> core::option::Option<spinglass_doors::services::Span> { it.timeout }
fn i790f_fall(it: spinglass_doors::services::Check) -> core::option::Option<u8> { it.fall }
fn i790f_rise(it: spinglass_doors::services::Check) -> core::option::Option<u8> { it.rise }
fn i790_new(a0: spinglass_doors::services::Kind) -> spinglass_doors::services::Check { <spinglass_doors::services::Check>::new(a0) }
fn i791(_: spinglass_doors::services::Declaration) {}
fn i791_all(it: &spinglass_doors::services::Declaration) { match *it { spinglass_doors::services::Declaration { port: _, address: _, tags: _, weight: _, load: _, pack: _, partitions: _, copies: _, spread: _, moves: _, check: _, drain: _ } => () } }
fn i791_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::Declaration>() }
fn i791f_port(it: spinglass_doors::services::Declaration) -> u16 { it.port }
fn i791f_address(it: spinglass_doors::services::Declaration) -> core::option::Option<core::net::IpAddr> { it.address }
fn i791f_tags(it: spinglass_doors::services::Declaration) -> std::vec::Vec<std::string::String> { it.tags }
fn i791f_weight(it: spinglass_doors::services::Declaration) -> core::option::Option<u8> { it.weight }
fn i791f_load(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Load> { it.load }
fn i791f_pack(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Pack> { it.pack }
fn i791f_partitions(it: spinglass_doors::services::Declaration) -> core::option::Option<u16> { it.partitions }
fn i791f_copies(it: spinglass_doors::services::Declaration) -> core::option::Option<u8> { it.copies }
fn i791f_spread(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Spread> { it.spread }
fn i791f_moves(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Moves> { it.moves }
fn i791f_check(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Check> { it.check }
fn i791f_drain(it: spinglass_doors::services::Declaration) -> core::option::Option<spinglass_doors::services::Span> { it.drain }
fn i791_new(a0: u16) -> spinglass_doors::services::Declaration { <spinglass_doors::services::Declaration>::new(a0) }
fn i791_service(a0: &spinglass_doors::services::Declaration, a1: &str) -> spinglass::Service { <spinglass_doors::services::Declaration>::service(a0, a1) }
fn i791_check(a0: &spinglass_doors::services::Declaration) -> spinglass_doors::services::Check { <spinglass_doors::services::Declaration>::check(a0) }
fn i791_drain(a0: &spinglass_doors::services::Declaration) -> core::time::Duration { <spinglass_doors::services::Declaration>::drain(a0) }
fn i791_layout(a0: &spinglass_doors::services::Declaration) -> core::option::Option<spinglass::Layout> { <spinglass_doors::services::Declaration>::layout(a0) }
fn i791_runs_commands(a0: &spinglass_doors::services::Declaration) -> bool { <spinglass_doors::services::Declaration>::runs_commands(a0) }
fn i791_mistakes(a0: &spinglass_doors::services::Declaration, a1: &str) -> core::result::Result<(), std::string::String> { <spinglass_doors::services::Declaration>::mistakes(a0, a1) }
fn i792(_: spinglass_doors::services::InstanceTold) {}
fn i792_all(it: &spinglass_doors::services::InstanceTold) { match *it { spinglass_doors::services::InstanceTold { service: _, agent: _, zone: _, address: _, state: _, weight: _, tags: _, used: _, why: _ } => () } }
fn i792_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::InstanceTold>() }
fn i792f_service(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.service }
fn i792f_agent(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.agent }
fn i792f_zone(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.zone }
fn i792f_address(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.address }
fn i792f_state(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.state }
fn i792f_weight(it: spinglass_doors::services::InstanceTold) -> u8 { it.weight }
fn i792f_tags(it: spinglass_doors::services::InstanceTold) -> std::vec::Vec<std::string::String> { it.tags }
fn i792f_used(it: spinglass_doors::services::InstanceTold) -> bool { it.used }
fn i792f_why(it: spinglass_doors::services::InstanceTold) -> std::string::String { it.why }
fn i793(_: spinglass_doors::services::Keeper) {}
fn i793_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::services::Keeper>() }
fn i793_new(a0: &std::sync::Arc<spinglass::Node>, a1: spinglass::Store, a2: core::option::Option<std::path::PathBuf>) -> spinglass_doors::services::Keeper { <spinglass_doors::services::Keeper>::new(a0, a1, a2) }
fn i793_services(a0: &spinglass_doors::services::Keeper) -> &spinglass::Services { <spinglass_doors::services::Keeper>::services(a0) }
fn i793_partitions(a0: &spinglass_doors::services::Keeper) -> &spinglass::Partitions { <spinglass_doors::services::Keeper>::partitions(a0) }
async fn i793_restore(a0: &spinglass_doors::services::Keeper) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_doors::services::Keeper>::restore(a0).await }
async fn i793_add(a0: &spinglass_doors::services::Keeper, a1: &str, a2: spinglass_doors::services::Declaration, a3: spinglass_doors::services::Origin) -> core::result::Result<spinglass_doors::services::OwnTold, spinglass_doors::services::NotKept> { <spinglass_doors::services::Keeper>::add(a0, a1, a2, a3).await }
async fn i793_remove(a0: &spinglass_doors::services::Keeper, a1: &str, a2: core::option::Option<u16>) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_doors::services::Keeper>::remove(a0, a1, a2).await }
async fn i793_drain(a0: &spinglass_doors::services::Keeper, a1: &str, a2: core::option::Option<u16>, a3: bool) -> core::result::Result<core::time::Duration, spinglass_doors::services::NotKept> { <spinglass_doors::services::Keeper>::drain(a0, a1, a2, a3).await }
async fn i793_owned(a0: &spinglass_doors::services::Keeper, a1: &str, a2: core::option::Option<u16>) -> core::result::Result<usize, spinglass::PartitionError> { <spinglass_doors::services::Keeper>::owned(a0, a1, a2).await }
fn i793_report(a0: &spinglass_doors::services::Keeper, a1: &str, a2: core::option::Option<u16>, a3: spinglass::Health, a4: &str) -> core::result::Result<(), spinglass_doors::services::NotKept> { <spinglass_doors::services::Keeper>::report(a0, a1, a2, a3, a4) }
fn i793_own(a0: &spinglass_doors::services::Keeper) -> std::vec::Vec<spinglass_doors::services::OwnTold> { <spinglass_doors::services::Keeper>::own(a0) }
async fn i793_close(a0: &spinglass_doors::services::Keeper) { <spinglass_doors::services::Keeper>::close(a0).await }
fn i794(_: spinglass_doors::services::Kind) {}
fn i794_all(it: &spinglass_doors::services::Kind) { match *it { spinglass_doors::services::Kind::Http(_) => (), spinglass_doors::services::Kind::Tcp => (), spinglass_doors::services::Kind::Run(_) => (), spinglass_doors::services::Kind::Ttl(_) => (), spinglass_doors::services::Kind::Systemd(_) => (), spinglass_doors::services::Kind::Docker(_) => (), spinglass_doors::services::Kind::None => () } }
fn i794_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::services::Kind>() }
fn i794v_Http(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Http(_)) }
fn i794v_Tcp(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Tcp) }
fn i794v_Run(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Run(_)) }
fn i794v_Ttl(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Ttl(_)) }
fn i794v_Systemd(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Systemd(_)) }
fn i794v_Docker(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::Docker(_)) }
fn i794v_None(it: &spinglass_doors::services::Kind) -> bool { matches!(it, spinglass_doors::services::Kind::None) }
fn i795(_: spinglass_doors::services::Load) {}
fn i795_all(it: &spinglass_doors::services::Load) { match *it { spinglass_doors::services::Load::Cpu => (), spinglass_doors::services::Load::Http(_) => (), spinglass_doors::services::Load::Run(_) => () } }
fn i795_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr + serde::Serialize>() {} is::<spinglass_doors::services::Load>() }
fn i795v_Cpu(it: &spinglass_doors::services::Load) -> bool { matches!(it, spinglass_doors::services::Load::Cpu) }
fn i795v_Http(it: &spinglass_doors::services::Load) -> bool { matches!(it, spinglass_doors::services::Load::Http(_)) }
fn i795v_Run(it: &spinglass_doors::services::Load) -> bool { matches!(it, spinglass_doors::services::Load::Run(_)) }
fn i796(_: spinglass_doors::services::Moves) {}
fn i796_all(it: &spinglass_doors::services::Moves) { match *it { spinglass_doors::services::Moves { copy: _, own: _, release: _, drop: _ } => () } }
fn i796_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass::PartitionHooks>() {} is::<spinglass_doors::services::Moves>() }
fn i796f_copy(it: spinglass_doors::services::Moves) -> core::option::Option<std::string::String> { it.copy }
fn i796f_own(it: spinglass_doors::services::Moves) -> core::option::Option<std::string::String> { it.own }
fn i796f_release(it: spinglass_doors::services::Moves) -> core::option::Option<std::string::String> { it.release }
fn i796f_drop(it: spinglass_doors::services::Moves) -> core::option::Option<std::string::String> { it.drop }
fn i797(_: spinglass_doors::services::NotKept) {}
fn i797_all(it: &spinglass_doors::services::NotKept) { match *it { spinglass_doors::services::NotKept::Mistake(_) => (), spinglass_doors::services::NotKept::Declared(_) => (), spinglass_doors::services::NotKept::Nothing(_) => (), spinglass_doors::services::NotKept::Reports(_) => (), spinglass_doors::services::NotKept::Late => (), spinglass_doors::services::NotKept::Refused(_) => (), spinglass_doors::services::NotKept::File(_) => (), _ => () } }
fn i797_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::ServiceError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::services::NotKept>() }
fn i797v_Mistake(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Mistake(_)) }
fn i797v_Declared(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Declared(_)) }
fn i797v_Nothing(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Nothing(_)) }
fn i797v_Reports(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Reports(_)) }
fn i797v_Late(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Late) }
fn i797v_Refused(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::Refused(_)) }
fn i797v_File(it: &spinglass_doors::services::NotKept) -> bool { matches!(it, spinglass_doors::services::NotKept::File(_)) }
fn i798(_: spinglass_doors::services::Origin) {}
fn i798_all(it: &spinglass_doors::services::Origin) { match *it { spinglass_doors::services::Origin::Command => (), spinglass_doors::services::Origin::File(_) => () } }
fn i798_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::services::Origin>() }
fn i798v_Command(it: &spinglass_doors::services::Origin) -> bool { matches!(it, spinglass_doors::services::Origin::Command) }
fn i798v_File(it: &spinglass_doors::services::Origin) -> bool { matches!(it, spinglass_doors::services::Origin::File(_)) }
fn i799(_: spinglass_doors::services::OwnTold) {}
fn i799_all(it: &spinglass_doors::services::OwnTold) { match *it { spinglass_doors::services::OwnTold { name: _, port: _, state: _, reason: _, check: _, declared: _ } => () } }
fn i799_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::OwnTold>() }
fn i799f_name(it: spinglass_doors::services::OwnTold) -> std::string::String { it.name }
fn i799f_port(it: spinglass_doors::services::OwnTold) -> u16 { it.port }
fn i799f_state(it: spinglass_doors::services::OwnTold) -> std::string::String { it.state }
fn i799f_reason(it: spinglass_doors::services::OwnTold) -> std::string::String { it.reason }
fn i799f_check(it: spinglass_doors::services::OwnTold) -> std::string::String { it.check }
fn i799f_declared(it: spinglass_doors::services::OwnTold) -> core::option::Option<std::string::String> { it.declared }
fn i800(_: spinglass_doors::services::Pack) {}
fn i800_all(it: &spinglass_doors::services::Pack) { match *it { spinglass_doors::services::Pack { promote: _, demote: _, follow: _ } => () } }
fn i800_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::Pack>() }
fn i800f_promote(it: spinglass_doors::services::Pack) -> std::string::String { it.promote }
fn i800f_demote(it: spinglass_doors::services::Pack) -> std::string::String { it.demote }
fn i800f_follow(it: spinglass_doors::services::Pack) -> core::option::Option<std::string::String> { it.follow }
fn i801(_: spinglass_doors::services::PartTold) {}
fn i801_all(it: &spinglass_doors::services::PartTold) { match *it { spinglass_doors::services::PartTold { name: _, address: _, role: _ } => () } }
fn i801_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::PartTold>() }
fn i801f_name(it: spinglass_doors::services::PartTold) -> std::string::String { it.name }
fn i801f_address(it: spinglass_doors::services::PartTold) -> std::string::String { it.address }
fn i801f_role(it: spinglass_doors::services::PartTold) -> spinglass::Role { it.role }
fn i802(_: spinglass_doors::services::PolicyProgram) {}
fn i802_all(it: &spinglass_doors::services::PolicyProgram) { match *it { spinglass_doors::services::PolicyProgram { service: _, command: _ } => () } }
fn i802_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_doors::services::PolicyProgram>() }
fn i802f_service(it: spinglass_doors::services::PolicyProgram) -> std::string::String { it.service }
fn i802f_command(it: spinglass_doors::services::PolicyProgram) -> std::string::String { it.command }
async fn i802_keep_weighing(a0: spinglass_doors::services::PolicyProgram, a1: std::sync::Weak<spinglass::Node>) { <spinglass_doors::services::PolicyProgram>::keep_weighing(a0, a1).await }
fn i803(_: spinglass_doors::services::ProcessGroup) {}
fn i803_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::services::ProcessGroup>() }
const _: () = { let _ = <spinglass_doors::services::ProcessGroup>::of; };
fn i804(_: spinglass_doors::services::Question) {}
fn i804_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::Question>() }
fn i804_new(a0: &str, a1: &[std::sync::Arc<spinglass::Instance>]) -> spinglass_doors::services::Question { <spinglass_doors::services::Question>::new(a0, a1) }
async fn i804_ask(a0: &spinglass_doors::services::Question, a1: &str) -> core::result::Result<spinglass_doors::services::Weights, std::string::String> { <spinglass_doors::services::Question>::ask(a0, a1).await }
use spinglass_doors::services::Read as _;
fn i806(_: spinglass_doors::services::ServiceTold) {}
fn i806_all(it: &spinglass_doors::services::ServiceTold) { match *it { spinglass_doors::services::ServiceTold { name: _, instances: _, usable: _, tags: _ } => () } }
fn i806_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::ServiceTold>() }
fn i806f_name(it: spinglass_doors::services::ServiceTold) -> std::string::String { it.name }
fn i806f_instances(it: spinglass_doors::services::ServiceTold) -> usize { it.instances }
fn i806f_usable(it: spinglass_doors::services::ServiceTold) -> usize { it.usable }
fn i806f_tags(it: spinglass_doors::services::ServiceTold) -> std::vec::Vec<std::string::String> { it.tags }
fn i807(_: spinglass_doors::services::Span) {}
fn i807_all(it: &spinglass_doors::services::Span) { match *it { spinglass_doors::services::Span(_) => () } }
fn i807_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::Span>() }
fn i807f_0(it: spinglass_doors::services::Span) -> core::time::Duration { it.0 }
fn i807_parse(a0: &str) -> core::result::Result<spinglass_doors::services::Span, std::string::String> { <spinglass_doors::services::Span>::parse(a0) }
fn i808(_: spinglass_doors::services::Spread) {}
fn i808_all(it: &spinglass_doors::services::Spread) { match *it { spinglass_doors::services::Spread::Zone => () } }
fn i808_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::services::Spread>() }
fn i808v_Zone(it: &spinglass_doors::services::Spread) -> bool { matches!(it, spinglass_doors::services::Spread::Zone) }
fn i809(_: spinglass_doors::services::Weights) {}
fn i809_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize + spinglass::ServicePolicy>() {} is::<spinglass_doors::services::Weights>() }
async fn i810(a0: &spinglass::Services) -> core::result::Result<std::vec::Vec<spinglass_doors::services::InstanceTold>, spinglass::Closed> { spinglass_doors::services::all_instances(a0).await }
async fn i811(a0: &spinglass::Services, a1: &str, a2: core::option::Option<&spinglass_core::table::ZonePath>) -> core::result::Result<std::vec::Vec<spinglass_doors::services::InstanceTold>, spinglass::Closed> { spinglass_doors::services::instances(a0, a1, a2).await }
async fn i812(a0: spinglass_doors::services::Keeper, a1: std::path::PathBuf, a2: spinglass_doors::services::Read) { spinglass_doors::services::keep_reading(a0, a1, a2).await }
fn i813(a0: &str) -> core::result::Result<std::vec::Vec<(std::string::String, spinglass_doors::services::Declaration,)>, std::string::String> { spinglass_doors::services::read(a0) }
async fn i814(a0: &spinglass::Services) -> core::result::Result<std::vec::Vec<spinglass_doors::services::ServiceTold>, spinglass::Closed> { spinglass_doors::services::services(a0).await }
fn i815(a0: &std::path::Path, a1: spinglass_doors::services::Read) -> core::result::Result<std::string::String, std::string::String> { spinglass_doors::services::text_of(a0, a1) }
fn i816(a0: &[std::sync::Arc<spinglass::Instance>]) -> std::vec::Vec<spinglass_doors::services::InstanceTold> { spinglass_doors::services::told(a0) }
fn i817_all(it: &spinglass_doors::sql::Access) { match *it { spinglass_doors::sql::Access { users: _, tls: _ } => () } }
fn i817_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::sql::Access>() }
fn i818_all(it: &spinglass_doors::sql::Settings) { match *it { spinglass_doors::sql::Settings { access: _, is_open: _, claims: _, store: _ } => () } }
fn i818_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::sql::Settings>() }
fn i818f_store(it: spinglass_doors::sql::Settings) -> core::option::Option<spinglass::Store> { it.store }
fn i819_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::sql::Users>() }
fn i819_parse(a0: &str, a1: &std::path::Path) -> core::result::Result<spinglass_doors::sql::Users, spinglass_doors::sql::UsersError> { <spinglass_doors::sql::Users>::parse(a0, a1) }
fn i820_all(it: &spinglass_doors::sql::UsersError) { match *it { spinglass_doors::sql::UsersError::Unreadable(_, _) => (), spinglass_doors::sql::UsersError::Malformed(_, _) => () } }
fn i820_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::sql::UsersError>() }
fn i823(_: spinglass_doors::stored::ChangeTold) {}
fn i823_all(it: &spinglass_doors::stored::ChangeTold) { match *it { spinglass_doors::stored::ChangeTold::Set(_) => (), spinglass_doors::stored::ChangeTold::Deleted(_) => () } }
fn i823_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::stored::ChangeTold>() }
fn i823v_Set(it: &spinglass_doors::stored::ChangeTold) -> bool { matches!(it, spinglass_doors::stored::ChangeTold::Set(_)) }
fn i823v_Deleted(it: &spinglass_doors::stored::ChangeTold) -> bool { matches!(it, spinglass_doors::stored::ChangeTold::Deleted(_)) }
fn i824(_: spinglass_doors::stored::EntryTold) {}
fn i824_all(it: &spinglass_doors::stored::EntryTold) { match *it { spinglass_doors::stored::EntryTold { key: _, revision: _, ttl: _, value: _ } => () } }
fn i824_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::stored::EntryTold>() }
fn i824f_key(it: spinglass_doors::stored::EntryTold) -> std::string::String { it.key }
fn i824f_revision(it: spinglass_doors::stored::EntryTold) -> u64 { it.revision }
fn i824f_ttl(it: spinglass_doors::stored::EntryTold) -> core::option::Option<u64> { it.ttl }
fn i824f_value(it: spinglass_doors::stored::EntryTold) -> spinglass_doors::stored::ValueTold { it.value }
fn i824_new(a0: std::string::String, a1: &spinglass::Entry) -> spinglass_doors::stored::EntryTold { <spinglass_doors::stored::EntryTold>::new(a0, a1) }
fn i825(_: spinglass_doors::stored::LockTold) {}
fn i825_all(it: &spinglass_doors::stored::LockTold) { match *it { spinglass_doors::stored::LockTold { name: _, holder: _, fence: _, waiting: _ } => () } }
fn i825_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::stored::LockTold>() }
fn i825f_name(it: spinglass_doors::stored::LockTold) -> std::string::String { it.name }
fn i825f_holder(it: spinglass_doors::stored::LockTold) -> std::string::String { it.holder }
fn i825f_fence(it: spinglass_doors::stored::LockTold) -> u64 { it.fence }
fn i825f_waiting(it: spinglass_doors::stored::LockTold) -> usize { it.waiting }
fn i826(_: spinglass_doors::stored::NotStored) {}
fn i826_all(it: &spinglass_doors::stored::NotStored) { match *it { spinglass_doors::stored::NotStored::Refused(_) => (), spinglass_doors::stored::NotStored::Silent => () } }
fn i826_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<spinglass::StoreError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::stored::NotStored>() }
fn i826v_Refused(it: &spinglass_doors::stored::NotStored) -> bool { matches!(it, spinglass_doors::stored::NotStored::Refused(_)) }
fn i826v_Silent(it: &spinglass_doors::stored::NotStored) -> bool { matches!(it, spinglass_doors::stored::NotStored::Silent) }
fn i827(_: spinglass_doors::stored::ValueTold) {}
fn i827_all(it: &spinglass_doors::stored::ValueTold) { match *it { spinglass_doors::stored::ValueTold::Text(_) => (), spinglass_doors::stored::ValueTold::Hex(_) => () } }
fn i827_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::stored::ValueTold>() }
fn i827v_Text(it: &spinglass_doors::stored::ValueTold) -> bool { matches!(it, spinglass_doors::stored::ValueTold::Text(_)) }
fn i827v_Hex(it: &spinglass_doors::stored::ValueTold) -> bool { matches!(it, spinglass_doors::stored::ValueTold::Hex(_)) }
fn i827_new(a0: &[u8]) -> spinglass_doors::stored::ValueTold { <spinglass_doors::stored::ValueTold>::new(a0) }
fn i828(_: spinglass_doors::stored::Watch) {}
fn i828_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_doors::stored::Watch>() }
fn i828_new(a0: spinglass::Store, a1: std::string::String) -> spinglass_doors::stored::Watch { <spinglass_doors::stored::Watch>::new(a0, a1) }
async fn i828_next(a0: &mut spinglass_doors::stored::Watch) -> core::option::Option<spinglass_doors::stored::ChangeTold> { <spinglass_doors::stored::Watch>::next(a0).await }
async fn i829(a0: &spinglass::Store, a1: &str) -> core::result::Result<std::vec::Vec<spinglass_doors::stored::EntryTold>, spinglass_doors::stored::NotStored> { spinglass_doors::stored::entries(a0, a1).await }
async fn i830(a0: &spinglass::Store) -> core::result::Result<std::vec::Vec<spinglass_doors::stored::LockTold>, spinglass_doors::stored::NotStored> { spinglass_doors::stored::locks(a0).await }
async fn i831<T>(a0: impl core::future::Future<Output = core::result::Result<T, spinglass::StoreError>>) -> core::result::Result<T, spinglass_doors::stored::NotStored> { spinglass_doors::stored::soon(a0).await }
fn i832(_: spinglass_doors::told::AlarmTold) {}
fn i832_all(it: &spinglass_doors::told::AlarmTold) { match *it { spinglass_doors::told::AlarmTold { kind: _, says: _, advice: _, severe: _, since: _ } => () } }
fn i832_traits() { fn is<T: core::clone::Clone + core::convert::From<spinglass::Alarm> + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::AlarmTold>() }
fn i832f_kind(it: spinglass_doors::told::AlarmTold) -> std::string::String { it.kind }
fn i832f_says(it: spinglass_doors::told::AlarmTold) -> std::string::String { it.says }
fn i832f_advice(it: spinglass_doors::told::AlarmTold) -> std::string::String { it.advice }
fn i832f_severe(it: spinglass_doors::told::AlarmTold) -> bool { it.severe }
fn i832f_since(it: spinglass_doors::told::AlarmTold) -> std::string::String { it.since }
fn i833_all(it: &spinglass_doors::told::Explained) { match *it { spinglass_doors::told::Explained { zone: _, sql: _, inputs: _, outputs: _, steps_per_row: _, rows: _, steps: _, steps_max: _, bytes: _, bytes_max: _, yields: _, errors: _ } => () } }
fn i833_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::Explained>() }
fn i834_all(it: &spinglass_doors::told::HostsTold) { match *it { spinglass_doors::told::HostsTold { columns: _, rows: _, whole: _, age: _, asked: _, answered: _, silent: _, ruled_out: _, cut: _ } => () } }
fn i834_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::HostsTold>() }
fn i835_all(it: &spinglass_doors::told::MemberTold) { match *it { spinglass_doors::told::MemberTold { id: _, address: _, region: _, sent_bytes: _, received_bytes: _, heard: _ } => () } }
fn i835_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::MemberTold>() }
fn i836(_: spinglass_doors::told::NotOne) {}
fn i836_all(it: &spinglass_doors::told::NotOne) { match *it { spinglass_doors::told::NotOne::Nothing { zone: _, called: _ } => (), spinglass_doors::told::NotOne::Several { zone: _, called: _, those: _ } => () } }
fn i836_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::told::NotOne>() }
fn i836v_Nothing(it: &spinglass_doors::told::NotOne) -> bool { matches!(it, spinglass_doors::told::NotOne::Nothing { zone: _, called: _, .. }) }
fn i836v_Several(it: &spinglass_doors::told::NotOne) -> bool { matches!(it, spinglass_doors::told::NotOne::Several { zone: _, called: _, those: _, .. }) }
fn i837_all(it: &spinglass_doors::told::Refused) { match *it { spinglass_doors::told::Refused::Table(_) => (), spinglass_doors::told::Refused::Path(_) => (), spinglass_doors::told::Refused::Sql(_) => () } }
fn i837_traits() { fn is<T: core::clone::Clone + core::convert::From<spinglass::TableError> + core::convert::From<spinglass_core::table::PathError> + core::convert::From<spinglass_summary::SqlError> + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::told::Refused>() }
fn i838_all(it: &spinglass_doors::told::RowTold) { match *it { spinglass_doors::told::RowTold { name: _, member: _, own: _, age: _, attributes: _ } => () } }
fn i838_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::RowTold>() }
fn i838f_member(it: spinglass_doors::told::RowTold) -> core::option::Option<std::string::String> { it.member }
fn i839_all(it: &spinglass_doors::told::SummaryTold) { match *it { spinglass_doors::told::SummaryTold { name: _, zone: _, sql: _, steps_per_row: _, seconds_left: _ } => () } }
fn i839_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::SummaryTold>() }
fn i840_all(it: &spinglass_doors::told::TopicTold) { match *it { spinglass_doors::told::TopicTold { topic: _, subscribed: _, rating: _, senders: _, messages_published: _, bytes_published: _, messages_delivered: _, bytes_delivered: _, packets_received: _, bytes_received: _, packets_lost: _ } => () } }
fn i840_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::TopicTold>() }
fn i841_all(it: &spinglass_doors::told::ZoneTold) { match *it { spinglass_doors::told::ZoneTold { path: _, region: _, rows: _, summary: _, errors: _, whole: _ } => () } }
fn i841_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_doors::told::ZoneTold>() }
fn i841_find<'s>(a0: &'s spinglass_doors::told::ZoneTold, a1: &str) -> core::result::Result<&'s spinglass_doors::told::RowTold, spinglass_doors::told::NotOne> { <spinglass_doors::told::ZoneTold>::find(a0, a1) }
fn i842(a0: &spinglass::Node) -> std::vec::Vec<spinglass_doors::told::AlarmTold> { spinglass_doors::told::alarms(a0) }
fn i846(a0: std::time::SystemTime) -> std::string::String { spinglass_doors::told::iso_8601(a0) }
fn i852_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + core::str::FromStr>() {} is::<spinglass_doors::traces::Collector>() }
fn i853_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::traces::CollectorError>() }
fn i854_all(it: &spinglass_doors::traces::Settings) { match *it { spinglass_doors::traces::Settings { collector: _, one_in: _ } => () } }
fn i854_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_doors::traces::Settings>() }
fn i856(_: spinglass_order::Damaged) {}
fn i856_all(it: &spinglass_order::Damaged) { match *it { spinglass_order::Damaged => () } }
fn i856_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Damaged>() }
fn i857(_: spinglass_order::Delivery) {}
fn i857_all(it: &spinglass_order::Delivery) { match *it { spinglass_order::Delivery::Run { at: _, sender: _, packets: _ } => (), spinglass_order::Delivery::Skip { at: _, sender: _, packets: _ } => (), spinglass_order::Delivery::View(_) => (), spinglass_order::Delivery::StateWanted { at: _ } => () } }
fn i857_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Delivery>() }
fn i857v_Run(it: &spinglass_order::Delivery) -> bool { matches!(it, spinglass_order::Delivery::Run { at: _, sender: _, packets: _, .. }) }
fn i857v_Skip(it: &spinglass_order::Delivery) -> bool { matches!(it, spinglass_order::Delivery::Skip { at: _, sender: _, packets: _, .. }) }
fn i857v_View(it: &spinglass_order::Delivery) -> bool { matches!(it, spinglass_order::Delivery::View(_)) }
fn i857v_StateWanted(it: &spinglass_order::Delivery) -> bool { matches!(it, spinglass_order::Delivery::StateWanted { at: _, .. }) }
fn i858(_: spinglass_order::Epoch) {}
fn i858_all(it: &spinglass_order::Epoch) { match *it { spinglass_order::Epoch(_) => () } }
fn i858_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Epoch>() }
fn i858f_0(it: spinglass_order::Epoch) -> u64 { it.0 }
fn i858_next(a0: spinglass_order::Epoch) -> spinglass_order::Epoch { <spinglass_order::Epoch>::next(a0) }
const _: usize = spinglass_order::FORMER_MAX;
const _: usize = spinglass_order::GAPS_MAX;
fn i861(_: spinglass_order::Generation) {}
fn i861_all(it: &spinglass_order::Generation) { match *it { spinglass_order::Generation { number: _, founder: _ } => () } }
fn i861_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Generation>() }
fn i861f_number(it: spinglass_order::Generation) -> u16 { it.number }
fn i861f_founder(it: spinglass_order::Generation) -> spinglass_order::Life { it.founder }
fn i861_yields_to(a0: spinglass_order::Generation, a1: spinglass_order::Generation) -> bool { <spinglass_order::Generation>::yields_to(a0, a1) }
fn i862(_: spinglass_order::Incarnation) {}
fn i862_all(it: &spinglass_order::Incarnation) { match *it { spinglass_order::Incarnation(_) => () } }
fn i862_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Incarnation>() }
fn i862f_0(it: spinglass_order::Incarnation) -> u64 { it.0 }
fn i863(_: spinglass_order::Index) {}
fn i863_all(it: &spinglass_order::Index) { match *it { spinglass_order::Index(_) => () } }
fn i863_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Index>() }
fn i863f_0(it: spinglass_order::Index) -> u64 { it.0 }
fn i863_next(a0: spinglass_order::Index) -> spinglass_order::Index { <spinglass_order::Index>::next(a0) }
fn i863_plus(a0: spinglass_order::Index, a1: u64) -> spinglass_order::Index { <spinglass_order::Index>::plus(a0, a1) }
fn i863_since(a0: spinglass_order::Index, a1: spinglass_order::Index) -> usize { <spinglass_order::Index>::since(a0, a1) }
fn i864(_: spinglass_order::Input) {}
fn i864_all(it: &spinglass_order::Input) { match *it { spinglass_order::Input::Message { from: _, message: _, signature: _ } => (), spinglass_order::Input::Timer(_) => (), spinglass_order::Input::Woke => (), spinglass_order::Input::Arrived { sender: _, until: _ } => (), spinglass_order::Input::Lost { sender: _, packets: _ } => (), spinglass_order::Input::Fetched { sender: _, packets: _ } => (), spinglass_order::Input::Unfetched { sender: _, packets: _ } => (), spinglass_order::Input::Overrun => (), spinglass_order::Input::Down(_) => (), spinglass_order::Input::Barred(_, _) => (), spinglass_order::Input::Healthy(_) => (), spinglass_order::Input::Join(_) => (), spinglass_order::Input::Follow => (), spinglass_order::Input::Resume { next: _ } => (), spinglass_order::Input::Stored(_) => (), spinglass_order::Input::Checkpoint => (), spinglass_order::Input::Leave => (), spinglass_order::Input::StateMade { at: _, state: _ } => (), spinglass_order::Input::StateLoaded { at: _ } => (), spinglass_order::Input::StateFailed => (), spinglass_order::Input::Recall => (), spinglass_order::Input::Recover => (), spinglass_order::Input::Trust(_) => (), spinglass_order::Input::Dissolve => () } }
fn i864_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Input>() }
fn i864v_Message(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Message { from: _, message: _, signature: _, .. }) }
fn i864v_Timer(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Timer(_)) }
fn i864v_Woke(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Woke) }
fn i864v_Arrived(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Arrived { sender: _, until: _, .. }) }
fn i864v_Lost(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Lost { sender: _, packets: _, .. }) }
fn i864v_Fetched(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Fetched { sender: _, packets: _, .. }) }
fn i864v_Unfetched(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Unfetched { sender: _, packets: _, .. }) }
fn i864v_Overrun(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Overrun) }
fn i864v_Down(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Down(_)) }
fn i864v_Barred(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Barred(_, _)) }
fn i864v_Healthy(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Healthy(_)) }
fn i864v_Join(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Join(_)) }
fn i864v_Follow(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Follow) }
fn i864v_Resume(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Resume { next: _, .. }) }
fn i864v_Stored(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Stored(_)) }
fn i864v_Checkpoint(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Checkpoint) }
fn i864v_Leave(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Leave) }
fn i864v_StateMade(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::StateMade { at: _, state: _, .. }) }
fn i864v_StateLoaded(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::StateLoaded { at: _, .. }) }
fn i864v_StateFailed(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::StateFailed) }
fn i864v_Recall(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Recall) }
fn i864v_Recover(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Recover) }
fn i864v_Trust(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Trust(_)) }
fn i864v_Dissolve(it: &spinglass_order::Input) -> bool { matches!(it, spinglass_order::Input::Dissolve) }
const _: usize = spinglass_order::KEEPERS_MAX;
fn i866(_: spinglass_order::Keep) {}
fn i866_all(it: &spinglass_order::Keep) { match *it { spinglass_order::Keep::Nothing => (), spinglass_order::Keep::Promises => (), spinglass_order::Keep::Log => () } }
fn i866_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Keep>() }
fn i866v_Nothing(it: &spinglass_order::Keep) -> bool { matches!(it, spinglass_order::Keep::Nothing) }
fn i866v_Promises(it: &spinglass_order::Keep) -> bool { matches!(it, spinglass_order::Keep::Promises) }
fn i866v_Log(it: &spinglass_order::Keep) -> bool { matches!(it, spinglass_order::Keep::Log) }
fn i867(_: spinglass_order::Life) {}
fn i867_all(it: &spinglass_order::Life) { match *it { spinglass_order::Life { member: _, incarnation: _ } => () } }
fn i867_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Life>() }
fn i867f_member(it: spinglass_order::Life) -> spinglass_order::MemberId { it.member }
fn i867f_incarnation(it: spinglass_order::Life) -> spinglass_order::Incarnation { it.incarnation }
const _: usize = spinglass_order::MEMBERS_MAX;
fn i869(_: spinglass_order::Member) {}
fn i869_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Member>() }
fn i869_new(a0: spinglass_order::Life, a1: spinglass_order::Settings, a2: u64) -> spinglass_order::Member { <spinglass_order::Member>::new(a0, a1, a2) }
fn i869_restore(a0: spinglass_order::Life, a1: spinglass_order::Settings, a2: u64, a3: spinglass_order::Saved) -> spinglass_order::Member { <spinglass_order::Member>::restore(a0, a1, a2, a3) }
fn i869_after(a0: spinglass_order::Member, a1: u32) -> spinglass_order::Member { <spinglass_order::Member>::after(a0, a1) }
fn i869_handle(a0: &mut spinglass_order::Member, a1: core::time::Duration, a2: spinglass_order::Input) -> core::result::Result<(), spinglass_order::Reject> { <spinglass_order::Member>::handle(a0, a1, a2) }
fn i869_handle_timeout(a0: &mut spinglass_order::Member, a1: core::time::Duration) { <spinglass_order::Member>::handle_timeout(a0, a1) }
fn i869_poll_message(a0: &mut spinglass_order::Member) -> core::option::Option<(spinglass_order::message::To, spinglass_order::message::Message,)> { <spinglass_order::Member>::poll_message(a0) }
fn i869_poll_notice(a0: &mut spinglass_order::Member) -> core::option::Option<spinglass_order::Notice> { <spinglass_order::Member>::poll_notice(a0) }
fn i869_poll_record(a0: &mut spinglass_order::Member) -> core::option::Option<spinglass_order::Record> { <spinglass_order::Member>::poll_record(a0) }
fn i869_poll_delivery(a0: &mut spinglass_order::Member, a1: core::time::Duration) -> core::option::Option<spinglass_order::Delivery> { <spinglass_order::Member>::poll_delivery(a0, a1) }
fn i869_poll_timeout(a0: &spinglass_order::Member) -> core::option::Option<core::time::Duration> { <spinglass_order::Member>::poll_timeout(a0) }
fn i869_protocol(a0: &spinglass_order::Member) -> &spinglass_order::Protocol { <spinglass_order::Member>::protocol(a0) }
fn i870(_: spinglass_order::MemberId) {}
fn i870_all(it: &spinglass_order::MemberId) { match *it { spinglass_order::MemberId(_) => () } }
fn i870_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::MemberId>() }
fn i870f_0(it: spinglass_order::MemberId) -> [u8; 16] { it.0 }
fn i871(_: spinglass_order::Notice) {}
fn i871_all(it: &spinglass_order::Notice) { match *it { spinglass_order::Notice::Paused => (), spinglass_order::Notice::Resumed => (), spinglass_order::Notice::Following(_) => (), spinglass_order::Notice::PacketsWanted { sender: _, packets: _ } => (), spinglass_order::Notice::StateOffered { at: _, state: _, provider: _ } => (), spinglass_order::Notice::Out => (), spinglass_order::Notice::OtherFounders { theirs: _ } => (), spinglass_order::Notice::Rival { generation: _, from: _ } => (), spinglass_order::Notice::Estranged { from: _ } => (), spinglass_order::Notice::Unanswered => (), spinglass_order::Notice::Survivors { lives: _, members: _, is_complete: _ } => () } }
fn i871_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Notice>() }
fn i871v_Paused(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Paused) }
fn i871v_Resumed(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Resumed) }
fn i871v_Following(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Following(_)) }
fn i871v_PacketsWanted(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::PacketsWanted { sender: _, packets: _, .. }) }
fn i871v_StateOffered(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::StateOffered { at: _, state: _, provider: _, .. }) }
fn i871v_Out(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Out) }
fn i871v_OtherFounders(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::OtherFounders { theirs: _, .. }) }
fn i871v_Rival(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Rival { generation: _, from: _, .. }) }
fn i871v_Estranged(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Estranged { from: _, .. }) }
fn i871v_Unanswered(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Unanswered) }
fn i871v_Survivors(it: &spinglass_order::Notice) -> bool { matches!(it, spinglass_order::Notice::Survivors { lives: _, members: _, is_complete: _, .. }) }
fn i872(_: spinglass_order::Outbox) {}
fn i872_all(it: &spinglass_order::Outbox) { match *it { spinglass_order::Outbox { messages: _, notices: _, records: _, timers: _ } => () } }
fn i872_traits() { fn is<T: core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Outbox>() }
fn i872f_messages(it: spinglass_order::Outbox) -> std::collections::VecDeque<(spinglass_order::message::To, spinglass_order::message::Message,)> { it.messages }
fn i872f_notices(it: spinglass_order::Outbox) -> std::collections::VecDeque<spinglass_order::Notice> { it.notices }
fn i872f_records(it: spinglass_order::Outbox) -> std::collections::VecDeque<spinglass_order::Record> { it.records }
fn i872f_timers(it: spinglass_order::Outbox) -> std::collections::VecDeque<(spinglass_order::Timer, spinglass_order::Set,)> { it.timers }
fn i873(_: spinglass_order::Packets) {}
fn i873_all(it: &spinglass_order::Packets) { match *it { spinglass_order::Packets { from: _, until: _ } => () } }
fn i873_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Packets>() }
fn i873f_from(it: spinglass_order::Packets) -> u64 { it.from }
fn i873f_until(it: spinglass_order::Packets) -> u64 { it.until }
fn i873_is_empty(a0: spinglass_order::Packets) -> bool { <spinglass_order::Packets>::is_empty(a0) }
fn i873_overlaps(a0: spinglass_order::Packets, a1: spinglass_order::Packets) -> bool { <spinglass_order::Packets>::overlaps(a0, a1) }
fn i874(_: spinglass_order::Protocol) {}
fn i874_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Protocol>() }
fn i874_poll_delivery(a0: &mut spinglass_order::Protocol, a1: &mut spinglass_order::Outbox) -> core::option::Option<spinglass_order::Delivery> { <spinglass_order::Protocol>::poll_delivery(a0, a1) }
fn i874_is_follower(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_follower(a0) }
fn i874_restore(a0: spinglass_order::Life, a1: spinglass_order::Settings, a2: spinglass_order::Saved) -> spinglass_order::Protocol { <spinglass_order::Protocol>::restore(a0, a1, a2) }
fn i874_is_lent(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_lent(a0) }
fn i874_new(a0: spinglass_order::Life, a1: spinglass_order::Settings) -> spinglass_order::Protocol { <spinglass_order::Protocol>::new(a0, a1) }
fn i874_after(a0: spinglass_order::Protocol, a1: u32) -> spinglass_order::Protocol { <spinglass_order::Protocol>::after(a0, a1) }
fn i874_attempts(a0: &spinglass_order::Protocol) -> u32 { <spinglass_order::Protocol>::attempts(a0) }
fn i874_handle(a0: &mut spinglass_order::Protocol, a1: spinglass_order::Input, a2: &mut spinglass_order::Outbox) -> core::result::Result<(), spinglass_order::Reject> { <spinglass_order::Protocol>::handle(a0, a1, a2) }
fn i874_is_inside(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_inside(a0) }
fn i874_own(a0: &spinglass_order::Protocol) -> spinglass_order::Life { <spinglass_order::Protocol>::own(a0) }
fn i874_latest(a0: &spinglass_order::Protocol) -> &spinglass_order::Roster { <spinglass_order::Protocol>::latest(a0) }
fn i874_settings(a0: &spinglass_order::Protocol) -> &spinglass_order::Settings { <spinglass_order::Protocol>::settings(a0) }
fn i874_delivered(a0: &spinglass_order::Protocol) -> &spinglass_order::Roster { <spinglass_order::Protocol>::delivered(a0) }
fn i874_settled(a0: &spinglass_order::Protocol) -> spinglass_order::Index { <spinglass_order::Protocol>::settled(a0) }
fn i874_oldest(a0: &spinglass_order::Protocol) -> spinglass_order::Index { <spinglass_order::Protocol>::oldest(a0) }
fn i874_needs_state(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::needs_state(a0) }
fn i874_is_returning(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_returning(a0) }
fn i874_is_sequencer(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_sequencer(a0) }
fn i874_is_paused(a0: &spinglass_order::Protocol) -> bool { <spinglass_order::Protocol>::is_paused(a0) }
fn i874_spare_keepers(a0: &spinglass_order::Protocol) -> usize { <spinglass_order::Protocol>::spare_keepers(a0) }
fn i874_check_invariants(a0: &spinglass_order::Protocol) { <spinglass_order::Protocol>::check_invariants(a0) }
fn i875(_: spinglass_order::Reach) {}
fn i875_all(it: &spinglass_order::Reach) { match *it { spinglass_order::Reach { epoch: _, index: _ } => () } }
fn i875_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Reach>() }
fn i875f_epoch(it: spinglass_order::Reach) -> spinglass_order::Epoch { it.epoch }
fn i875f_index(it: spinglass_order::Reach) -> spinglass_order::Index { it.index }
fn i876(_: spinglass_order::Record) {}
fn i876_all(it: &spinglass_order::Record) { match *it { spinglass_order::Record { number: _, bytes: _, state: _ } => () } }
fn i876_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Record>() }
fn i876f_number(it: spinglass_order::Record) -> u64 { it.number }
fn i876f_bytes(it: spinglass_order::Record) -> std::vec::Vec<u8> { it.bytes }
fn i876f_state(it: spinglass_order::Record) -> core::option::Option<spinglass_order::Index> { it.state }
fn i877(_: spinglass_order::Reject) {}
fn i877_all(it: &spinglass_order::Reject) { match *it { spinglass_order::Reject::Stale => (), spinglass_order::Reject::Unwarranted => (), spinglass_order::Reject::Stranger => (), spinglass_order::Reject::Rival => (), spinglass_order::Reject::Contradicts => (), spinglass_order::Reject::Unasked => () } }
fn i877_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::error::Error + core::fmt::Debug + core::fmt::Display + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Reject>() }
fn i877v_Stale(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Stale) }
fn i877v_Unwarranted(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Unwarranted) }
fn i877v_Stranger(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Stranger) }
fn i877v_Rival(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Rival) }
fn i877v_Contradicts(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Contradicts) }
fn i877v_Unasked(it: &spinglass_order::Reject) -> bool { matches!(it, spinglass_order::Reject::Unasked) }
fn i878(_: spinglass_order::Roster) {}
fn i878_all(it: &spinglass_order::Roster) { match *it { spinglass_order::Roster { at: _, generation: _, view: _, since: _, opened: _, next_seat: _, members: _, former: _, outgoing: _ } => () } }
fn i878_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Roster>() }
fn i878f_at(it: spinglass_order::Roster) -> spinglass_order::Reach { it.at }
fn i878f_generation(it: spinglass_order::Roster) -> spinglass_order::Generation { it.generation }
fn i878f_view(it: spinglass_order::Roster) -> u64 { it.view }
fn i878f_since(it: spinglass_order::Roster) -> spinglass_order::Index { it.since }
fn i878f_opened(it: spinglass_order::Roster) -> (spinglass_order::Epoch, spinglass_order::Life,) { it.opened }
fn i878f_next_seat(it: spinglass_order::Roster) -> spinglass_order::Seat { it.next_seat }
fn i878f_members(it: spinglass_order::Roster) -> std::vec::Vec<spinglass_order::ViewMember> { it.members }
fn i878f_former(it: spinglass_order::Roster) -> std::vec::Vec<(spinglass_order::Life, u32,)> { it.former }
fn i878f_outgoing(it: spinglass_order::Roster) -> std::vec::Vec<spinglass_order::Life> { it.outgoing }
fn i878_member<'s>(a0: &'s spinglass_order::Roster, a1: spinglass_order::Life) -> core::option::Option<&'s spinglass_order::ViewMember> { <spinglass_order::Roster>::member(a0, a1) }
fn i878_seated<'s>(a0: &'s spinglass_order::Roster, a1: spinglass_order::Seat) -> core::option::Option<&'s spinglass_order::ViewMember> { <spinglass_order::Roster>::seated(a0, a1) }
fn i878_keepers(a0: &spinglass_order::Roster) -> impl core::iter::Iterator<Item = &spinglass_order::ViewMember> + core::clone::Clone { <spinglass_order::Roster>::keepers(a0) }
fn i878_is_keeper(a0: &spinglass_order::Roster, a1: spinglass_order::Life) -> bool { <spinglass_order::Roster>::is_keeper(a0, a1) }
const _: usize = spinglass_order::SIGNATURE_BYTES;
const _: usize = spinglass_order::SLICE_MAX;
const _: usize = spinglass_order::STREAMS_MAX;
fn i882(_: spinglass_order::Saved) {}
fn i882_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Saved>() }
fn i882f_intact(it: spinglass_order::Saved) -> usize { it.intact }
fn i882_state(a0: &spinglass_order::Saved) -> core::option::Option<spinglass_order::Index> { <spinglass_order::Saved>::state(a0) }
fn i882_life(a0: &spinglass_order::Saved) -> core::option::Option<spinglass_order::Life> { <spinglass_order::Saved>::life(a0) }
fn i883(_: spinglass_order::Seat) {}
fn i883_all(it: &spinglass_order::Seat) { match *it { spinglass_order::Seat(_) => () } }
fn i883_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Seat>() }
fn i883f_0(it: spinglass_order::Seat) -> u32 { it.0 }
fn i884(_: spinglass_order::Set) {}
fn i884_all(it: &spinglass_order::Set) { match *it { spinglass_order::Set::After { least: _, spread: _ } => (), spinglass_order::Set::Within(_) => (), spinglass_order::Set::Never => () } }
fn i884_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Set>() }
fn i884v_After(it: &spinglass_order::Set) -> bool { matches!(it, spinglass_order::Set::After { least: _, spread: _, .. }) }
fn i884v_Within(it: &spinglass_order::Set) -> bool { matches!(it, spinglass_order::Set::Within(_)) }
fn i884v_Never(it: &spinglass_order::Set) -> bool { matches!(it, spinglass_order::Set::Never) }
fn i885(_: spinglass_order::Settings) {}
fn i885_all(it: &spinglass_order::Settings) { match *it { spinglass_order::Settings { keep: _, keepers: _, log_entries_max: _, silence: _, idle_silence: _, patience: _, claim_spread: _, claim_wait: _, pause_after: _, log_gap: _, beat: _, idle_beat: _, absent_beats: _, join_every: _, view_batch: _, state_wait: _, want_every: _ } => () } }
fn i885_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Settings>() }
fn i885f_keep(it: spinglass_order::Settings) -> spinglass_order::Keep { it.keep }
fn i885f_keepers(it: spinglass_order::Settings) -> usize { it.keepers }
fn i885f_log_entries_max(it: spinglass_order::Settings) -> usize { it.log_entries_max }
fn i885f_silence(it: spinglass_order::Settings) -> core::time::Duration { it.silence }
fn i885f_idle_silence(it: spinglass_order::Settings) -> core::time::Duration { it.idle_silence }
fn i885f_patience(it: spinglass_order::Settings) -> core::time::Duration { it.patience }
fn i885f_claim_spread(it: spinglass_order::Settings) -> core::time::Duration { it.claim_spread }
fn i885f_claim_wait(it: spinglass_order::Settings) -> core::time::Duration { it.claim_wait }
fn i885f_pause_after(it: spinglass_order::Settings) -> core::time::Duration { it.pause_after }
fn i885f_log_gap(it: spinglass_order::Settings) -> core::time::Duration { it.log_gap }
fn i885f_beat(it: spinglass_order::Settings) -> core::time::Duration { it.beat }
fn i885f_idle_beat(it: spinglass_order::Settings) -> core::time::Duration { it.idle_beat }
fn i885f_absent_beats(it: spinglass_order::Settings) -> u8 { it.absent_beats }
fn i885f_join_every(it: spinglass_order::Settings) -> core::time::Duration { it.join_every }
fn i885f_view_batch(it: spinglass_order::Settings) -> core::time::Duration { it.view_batch }
fn i885f_state_wait(it: spinglass_order::Settings) -> core::time::Duration { it.state_wait }
fn i885f_want_every(it: spinglass_order::Settings) -> core::time::Duration { it.want_every }
fn i885_lan() -> spinglass_order::Settings { <spinglass_order::Settings>::lan() }
fn i885_wan() -> spinglass_order::Settings { <spinglass_order::Settings>::wan() }
fn i886(_: spinglass_order::Signature) {}
fn i886_all(it: &spinglass_order::Signature) { match *it { spinglass_order::Signature(_) => () } }
fn i886_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Signature>() }
fn i886f_0(it: spinglass_order::Signature) -> [u8; 96] { it.0 }
fn i887(_: spinglass_order::Timer) {}
fn i887_all(it: &spinglass_order::Timer) { match *it { spinglass_order::Timer::Trust => (), spinglass_order::Timer::Progress => (), spinglass_order::Timer::Claim => (), spinglass_order::Timer::Pause => (), spinglass_order::Timer::Pace => (), spinglass_order::Timer::Beat => (), spinglass_order::Timer::Sweep => (), spinglass_order::Timer::View => (), spinglass_order::Timer::Word => (), spinglass_order::Timer::Join => (), spinglass_order::Timer::Want => (), spinglass_order::Timer::Fetch => () } }
fn i887_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::Timer>() }
fn i887v_Trust(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Trust) }
fn i887v_Progress(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Progress) }
fn i887v_Claim(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Claim) }
fn i887v_Pause(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Pause) }
fn i887v_Pace(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Pace) }
fn i887v_Beat(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Beat) }
fn i887v_Sweep(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Sweep) }
fn i887v_View(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::View) }
fn i887v_Word(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Word) }
fn i887v_Join(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Join) }
fn i887v_Want(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Want) }
fn i887v_Fetch(it: &spinglass_order::Timer) -> bool { matches!(it, spinglass_order::Timer::Fetch) }
const _: [spinglass_order::Timer; 12] = <spinglass_order::Timer>::ALL;
const _: usize = spinglass_order::UNSETTLED_MAX;
fn i889(_: spinglass_order::View) {}
fn i889_all(it: &spinglass_order::View) { match *it { spinglass_order::View { at: _, generation: _, number: _, members: _, keepers: _ } => () } }
fn i889_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::View>() }
fn i889f_at(it: spinglass_order::View) -> spinglass_order::Index { it.at }
fn i889f_generation(it: spinglass_order::View) -> spinglass_order::Generation { it.generation }
fn i889f_number(it: spinglass_order::View) -> u64 { it.number }
fn i889f_members(it: spinglass_order::View) -> std::vec::Vec<spinglass_order::ViewMember> { it.members }
fn i889f_keepers(it: spinglass_order::View) -> std::vec::Vec<spinglass_order::Life> { it.keepers }
fn i889_of(a0: &spinglass_order::Roster) -> spinglass_order::View { <spinglass_order::View>::of(a0) }
fn i890(_: spinglass_order::ViewMember) {}
fn i890_all(it: &spinglass_order::ViewMember) { match *it { spinglass_order::ViewMember { seat: _, life: _, place: _, is_keeper: _, next: _, is_lent: _, attempt: _, stream: _ } => () } }
fn i890_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::ViewMember>() }
fn i890f_seat(it: spinglass_order::ViewMember) -> spinglass_order::Seat { it.seat }
fn i890f_life(it: spinglass_order::ViewMember) -> spinglass_order::Life { it.life }
fn i890f_place(it: spinglass_order::ViewMember) -> u32 { it.place }
fn i890f_is_keeper(it: spinglass_order::ViewMember) -> bool { it.is_keeper }
fn i890f_next(it: spinglass_order::ViewMember) -> u64 { it.next }
fn i890f_is_lent(it: spinglass_order::ViewMember) -> bool { it.is_lent }
fn i890f_attempt(it: spinglass_order::ViewMember) -> u32 { it.attempt }
fn i890f_stream(it: spinglass_order::ViewMember) -> spinglass_order::Incarnation { it.stream }
fn i890_sender(a0: &spinglass_order::ViewMember) -> spinglass_order::Life { <spinglass_order::ViewMember>::sender(a0) }
fn i891(_: spinglass_order::codec::Granted) {}
fn i891_all(it: &spinglass_order::codec::Granted) { match *it { spinglass_order::codec::Granted { by: _, text: _, signature: _ } => () } }
fn i891_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::codec::Granted>() }
fn i891f_by(it: spinglass_order::codec::Granted) -> spinglass_order::Life { it.by }
fn i891f_text(it: spinglass_order::codec::Granted) -> std::vec::Vec<u8> { it.text }
fn i891f_signature(it: spinglass_order::codec::Granted) -> spinglass_order::Signature { it.signature }
fn i892(_: spinglass_order::codec::Malformed) {}
fn i892_all(it: &spinglass_order::codec::Malformed) { match *it { spinglass_order::codec::Malformed => () } }
fn i892_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::codec::Malformed>() }
const _: u64 = spinglass_order::codec::NUMBER_MAX;
fn i894(a0: spinglass_order::Life, a1: &spinglass_order::message::Message) -> std::vec::Vec<u8> { spinglass_order::codec::encode(a0, a1) }
fn i895(a0: [u8; 8], a1: &spinglass_order::message::Message) -> std::vec::Vec<spinglass_order::codec::Granted> { spinglass_order::codec::grants(a0, a1) }
fn i896(a0: spinglass_order::MemberId, a1: &[u8]) -> core::result::Result<(spinglass_order::Life, spinglass_order::message::Message,), spinglass_order::codec::Malformed> { spinglass_order::codec::parse(a0, a1) }
fn i897(a0: [u8; 8], a1: spinglass_order::Life, a2: &spinglass_order::message::Message) -> std::vec::Vec<u8> { spinglass_order::codec::signed_text(a0, a1, a2) }
fn i898(_: spinglass_order::entry::Change) {}
fn i898_all(it: &spinglass_order::entry::Change) { match *it { spinglass_order::entry::Change { founds: _, joined: _, left: _, keepers: _, provider: _ } => () } }
fn i898_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Change>() }
fn i898f_founds(it: spinglass_order::entry::Change) -> bool { it.founds }
fn i898f_joined(it: spinglass_order::entry::Change) -> std::vec::Vec<spinglass_order::entry::Joined> { it.joined }
fn i898f_left(it: spinglass_order::entry::Change) -> std::vec::Vec<spinglass_order::Seat> { it.left }
fn i898f_keepers(it: spinglass_order::entry::Change) -> std::vec::Vec<spinglass_order::Seat> { it.keepers }
fn i898f_provider(it: spinglass_order::entry::Change) -> core::option::Option<spinglass_order::Seat> { it.provider }
fn i899(_: spinglass_order::entry::Entry) {}
fn i899_all(it: &spinglass_order::entry::Entry) { match *it { spinglass_order::entry::Entry { epoch: _, kind: _ } => () } }
fn i899_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Entry>() }
fn i899f_epoch(it: spinglass_order::entry::Entry) -> spinglass_order::Epoch { it.epoch }
fn i899f_kind(it: spinglass_order::entry::Entry) -> spinglass_order::entry::Kind { it.kind }
fn i900(_: spinglass_order::entry::Joined) {}
fn i900_all(it: &spinglass_order::entry::Joined) { match *it { spinglass_order::entry::Joined { life: _, place: _, next: _, is_lent: _, attempt: _, stream: _ } => () } }
fn i900_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Joined>() }
fn i900f_life(it: spinglass_order::entry::Joined) -> spinglass_order::Life { it.life }
fn i900f_place(it: spinglass_order::entry::Joined) -> u32 { it.place }
fn i900f_next(it: spinglass_order::entry::Joined) -> u64 { it.next }
fn i900f_is_lent(it: spinglass_order::entry::Joined) -> bool { it.is_lent }
fn i900f_attempt(it: spinglass_order::entry::Joined) -> u32 { it.attempt }
fn i900f_stream(it: spinglass_order::entry::Joined) -> spinglass_order::Incarnation { it.stream }
fn i900_new(a0: spinglass_order::Life, a1: spinglass_order::message::Join) -> spinglass_order::entry::Joined { <spinglass_order::entry::Joined>::new(a0, a1) }
fn i901(_: spinglass_order::entry::Kind) {}
fn i901_all(it: &spinglass_order::entry::Kind) { match *it { spinglass_order::entry::Kind::Opened(_) => (), spinglass_order::entry::Kind::Run { seat: _, until: _ } => (), spinglass_order::entry::Kind::Skip { seat: _, until: _ } => (), spinglass_order::entry::Kind::Resumed { seat: _, stream: _, next: _ } => (), spinglass_order::entry::Kind::View(_) => () } }
fn i901_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Kind>() }
fn i901v_Opened(it: &spinglass_order::entry::Kind) -> bool { matches!(it, spinglass_order::entry::Kind::Opened(_)) }
fn i901v_Run(it: &spinglass_order::entry::Kind) -> bool { matches!(it, spinglass_order::entry::Kind::Run { seat: _, until: _, .. }) }
fn i901v_Skip(it: &spinglass_order::entry::Kind) -> bool { matches!(it, spinglass_order::entry::Kind::Skip { seat: _, until: _, .. }) }
fn i901v_Resumed(it: &spinglass_order::entry::Kind) -> bool { matches!(it, spinglass_order::entry::Kind::Resumed { seat: _, stream: _, next: _, .. }) }
fn i901v_View(it: &spinglass_order::entry::Kind) -> bool { matches!(it, spinglass_order::entry::Kind::View(_)) }
fn i902(_: spinglass_order::entry::Slice) {}
fn i902_all(it: &spinglass_order::entry::Slice) { match *it { spinglass_order::entry::Slice { before: _, entries: _ } => () } }
fn i902_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Slice>() }
fn i902f_before(it: spinglass_order::entry::Slice) -> spinglass_order::Reach { it.before }
fn i902f_entries(it: spinglass_order::entry::Slice) -> std::vec::Vec<spinglass_order::entry::Entry> { it.entries }
fn i902_last(a0: &spinglass_order::entry::Slice) -> spinglass_order::Reach { <spinglass_order::entry::Slice>::last(a0) }
fn i903(_: spinglass_order::entry::Warrant) {}
fn i903_all(it: &spinglass_order::entry::Warrant) { match *it { spinglass_order::entry::Warrant { generation: _, view: _, intent: _, claimer: _, grants: _ } => () } }
fn i903_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::entry::Warrant>() }
fn i903f_generation(it: spinglass_order::entry::Warrant) -> spinglass_order::Generation { it.generation }
fn i903f_view(it: spinglass_order::entry::Warrant) -> u64 { it.view }
fn i903f_intent(it: spinglass_order::entry::Warrant) -> spinglass_order::message::Intent { it.intent }
fn i903f_claimer(it: spinglass_order::entry::Warrant) -> spinglass_order::Life { it.claimer }
fn i903f_grants(it: spinglass_order::entry::Warrant) -> std::vec::Vec<(spinglass_order::Life, spinglass_order::Signature,)> { it.grants }
fn i904(_: spinglass_order::message::Append) {}
fn i904_all(it: &spinglass_order::message::Append) { match *it { spinglass_order::message::Append { epoch: _, settled: _, slice: _ } => () } }
fn i904_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Append>() }
fn i904f_epoch(it: spinglass_order::message::Append) -> spinglass_order::Epoch { it.epoch }
fn i904f_settled(it: spinglass_order::message::Append) -> spinglass_order::Index { it.settled }
fn i904f_slice(it: spinglass_order::message::Append) -> spinglass_order::entry::Slice { it.slice }
fn i905(_: spinglass_order::message::Body) {}
fn i905_all(it: &spinglass_order::message::Body) { match *it { spinglass_order::message::Body::Join(_) => (), spinglass_order::message::Body::NeedState => (), spinglass_order::message::Body::LeftOut => (), spinglass_order::message::Body::Leave => (), spinglass_order::message::Body::Resume { stream: _, next: _ } => (), spinglass_order::message::Body::Append(_) => (), spinglass_order::message::Body::Offer { at: _, state: _ } => (), spinglass_order::message::Body::Held(_) => (), spinglass_order::message::Body::Claim(_) => (), spinglass_order::message::Body::Grant(_) => (), spinglass_order::message::Body::Want { after: _ } => (), spinglass_order::message::Body::Segment(_) => (), spinglass_order::message::Body::Gone => (), spinglass_order::message::Body::Welcome(_) => (), spinglass_order::message::Body::Follow { state_from: _ } => () } }
fn i905_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Body>() }
fn i905v_Join(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Join(_)) }
fn i905v_NeedState(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::NeedState) }
fn i905v_LeftOut(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::LeftOut) }
fn i905v_Leave(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Leave) }
fn i905v_Resume(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Resume { stream: _, next: _, .. }) }
fn i905v_Append(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Append(_)) }
fn i905v_Offer(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Offer { at: _, state: _, .. }) }
fn i905v_Held(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Held(_)) }
fn i905v_Claim(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Claim(_)) }
fn i905v_Grant(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Grant(_)) }
fn i905v_Want(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Want { after: _, .. }) }
fn i905v_Segment(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Segment(_)) }
fn i905v_Gone(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Gone) }
fn i905v_Welcome(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Welcome(_)) }
fn i905v_Follow(it: &spinglass_order::message::Body) -> bool { matches!(it, spinglass_order::message::Body::Follow { state_from: _, .. }) }
fn i906(_: spinglass_order::message::Claim) {}
fn i906_all(it: &spinglass_order::message::Claim) { match *it { spinglass_order::message::Claim { epoch: _, view: _, last: _, intent: _ } => () } }
fn i906_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Claim>() }
fn i906f_epoch(it: spinglass_order::message::Claim) -> spinglass_order::Epoch { it.epoch }
fn i906f_view(it: spinglass_order::message::Claim) -> u64 { it.view }
fn i906f_last(it: spinglass_order::message::Claim) -> spinglass_order::Reach { it.last }
fn i906f_intent(it: spinglass_order::message::Claim) -> spinglass_order::message::Intent { it.intent }
fn i907(_: spinglass_order::message::Grant) {}
fn i907_all(it: &spinglass_order::message::Grant) { match *it { spinglass_order::message::Grant { epoch: _, view: _, claimer: _, intent: _ } => () } }
fn i907_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Grant>() }
fn i907f_epoch(it: spinglass_order::message::Grant) -> spinglass_order::Epoch { it.epoch }
fn i907f_view(it: spinglass_order::message::Grant) -> u64 { it.view }
fn i907f_claimer(it: spinglass_order::message::Grant) -> spinglass_order::Life { it.claimer }
fn i907f_intent(it: spinglass_order::message::Grant) -> spinglass_order::message::Intent { it.intent }
fn i908(_: spinglass_order::message::Held) {}
fn i908_all(it: &spinglass_order::message::Held) { match *it { spinglass_order::message::Held { epoch: _, attempt: _, index: _, settled: _ } => () } }
fn i908_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Held>() }
fn i908f_epoch(it: spinglass_order::message::Held) -> spinglass_order::Epoch { it.epoch }
fn i908f_attempt(it: spinglass_order::message::Held) -> u32 { it.attempt }
fn i908f_index(it: spinglass_order::message::Held) -> spinglass_order::Index { it.index }
fn i908f_settled(it: spinglass_order::message::Held) -> spinglass_order::Index { it.settled }
fn i909(_: spinglass_order::message::Intent) {}
fn i909_all(it: &spinglass_order::message::Intent) { match *it { spinglass_order::message::Intent::Ask => (), spinglass_order::message::Intent::Lead => (), spinglass_order::message::Intent::Recover => () } }
fn i909_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Intent>() }
fn i909v_Ask(it: &spinglass_order::message::Intent) -> bool { matches!(it, spinglass_order::message::Intent::Ask) }
fn i909v_Lead(it: &spinglass_order::message::Intent) -> bool { matches!(it, spinglass_order::message::Intent::Lead) }
fn i909v_Recover(it: &spinglass_order::message::Intent) -> bool { matches!(it, spinglass_order::message::Intent::Recover) }
fn i910(_: spinglass_order::message::Join) {}
fn i910_all(it: &spinglass_order::message::Join) { match *it { spinglass_order::message::Join { founders: _, place: _, next: _, is_lent: _, attempt: _, stream: _ } => () } }
fn i910_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::default::Default + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Join>() }
fn i910f_founders(it: spinglass_order::message::Join) -> u8 { it.founders }
fn i910f_place(it: spinglass_order::message::Join) -> u32 { it.place }
fn i910f_next(it: spinglass_order::message::Join) -> u64 { it.next }
fn i910f_is_lent(it: spinglass_order::message::Join) -> bool { it.is_lent }
fn i910f_attempt(it: spinglass_order::message::Join) -> u32 { it.attempt }
fn i910f_stream(it: spinglass_order::message::Join) -> spinglass_order::Incarnation { it.stream }
use spinglass_order::message::Letters as _;
fn i912(_: spinglass_order::message::Message) {}
fn i912_all(it: &spinglass_order::message::Message) { match *it { spinglass_order::message::Message { generation: _, body: _ } => () } }
fn i912_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Message>() }
fn i912f_generation(it: spinglass_order::message::Message) -> spinglass_order::Generation { it.generation }
fn i912f_body(it: spinglass_order::message::Message) -> spinglass_order::message::Body { it.body }
fn i913(_: spinglass_order::message::Segment) {}
fn i913_all(it: &spinglass_order::message::Segment) { match *it { spinglass_order::message::Segment { settled: _, slice: _ } => () } }
fn i913_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::Segment>() }
fn i913f_settled(it: spinglass_order::message::Segment) -> spinglass_order::Index { it.settled }
fn i913f_slice(it: spinglass_order::message::Segment) -> spinglass_order::entry::Slice { it.slice }
fn i914(_: spinglass_order::message::StateName) {}
fn i914_all(it: &spinglass_order::message::StateName) { match *it { spinglass_order::message::StateName { root: _, bytes: _ } => () } }
fn i914_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::StateName>() }
fn i914f_root(it: spinglass_order::message::StateName) -> [u8; 16] { it.root }
fn i914f_bytes(it: spinglass_order::message::StateName) -> u64 { it.bytes }
fn i915(_: spinglass_order::message::To) {}
fn i915_all(it: &spinglass_order::message::To) { match *it { spinglass_order::message::To::All => (), spinglass_order::message::To::One(_) => () } }
fn i915_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::Ord + core::cmp::PartialEq + core::cmp::PartialOrd + core::fmt::Debug + core::hash::Hash + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_order::message::To>() }
fn i915v_All(it: &spinglass_order::message::To) -> bool { matches!(it, spinglass_order::message::To::All) }
fn i915v_One(it: &spinglass_order::message::To) -> bool { matches!(it, spinglass_order::message::To::One(_)) }
fn i916(a0: &[u8]) -> core::result::Result<spinglass_order::Saved, spinglass_order::Damaged> { spinglass_order::read(a0) }
fn i917(_: spinglass_cli::AdhocDemo) {}
fn i917_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::AdhocDemo>() }
fn i917f_nodes(it: spinglass_cli::AdhocDemo) -> u16 { it.nodes }
fn i917f_range(it: spinglass_cli::AdhocDemo) -> u16 { it.range }
fn i917f_speed(it: spinglass_cli::AdhocDemo) -> u16 { it.speed }
fn i917f_seconds(it: spinglass_cli::AdhocDemo) -> u32 { it.seconds }
fn i917f_seed(it: spinglass_cli::AdhocDemo) -> u64 { it.seed }
fn i917f_page(it: spinglass_cli::AdhocDemo) -> core::option::Option<std::path::PathBuf> { it.page }
fn i917_spread(a0: &spinglass_cli::AdhocDemo) -> spinglass_core::adhoc::Spread { <spinglass_cli::AdhocDemo>::spread(a0) }
fn i918() -> u64 { spinglass_cli::clock::monotonic_ns() }
fn i919() -> clap::Command { spinglass_cli::command_line() }
use spinglass_cli::member::payload::HEADER_BYTES as _;
const _: usize = spinglass_cli::member::HEADER_BYTES;
fn i921(_: spinglass_cli::member::Orders) {}
fn i921_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::Orders>() }
async fn i921_start() -> anyhow::Result<(spinglass_cli::member::protocol::Setup, spinglass_cli::member::Orders,)> { <spinglass_cli::member::Orders>::start().await }
async fn i921_next(a0: &mut spinglass_cli::member::Orders) -> anyhow::Result<core::option::Option<spinglass_cli::member::protocol::Order>> { <spinglass_cli::member::Orders>::next(a0).await }
use spinglass_cli::member::node::builder as _;
fn i922(a0: &spinglass_cli::member::protocol::Setup) -> spinglass::Builder { spinglass_cli::member::builder(a0) }
use spinglass_cli::member::load::Emission as _;
fn i923(_: spinglass_cli::member::emit::Emission) {}
fn i923_all(it: &spinglass_cli::member::emit::Emission) { match *it { spinglass_cli::member::emit::Emission { step: _, count: _, bytes: _, rate: _, tick: _, time: _ } => () } }
fn i923_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::emit::Emission>() }
fn i923f_step(it: spinglass_cli::member::emit::Emission) -> u32 { it.step }
fn i923f_count(it: spinglass_cli::member::emit::Emission) -> u64 { it.count }
fn i923f_bytes(it: spinglass_cli::member::emit::Emission) -> usize { it.bytes }
fn i923f_rate(it: spinglass_cli::member::emit::Emission) -> f64 { it.rate }
fn i923f_tick(it: spinglass_cli::member::emit::Emission) -> core::time::Duration { it.tick }
fn i923f_time(it: spinglass_cli::member::emit::Emission) -> core::time::Duration { it.time }
fn i923_eager(a0: u32, a1: usize, a2: f64) -> spinglass_cli::member::emit::Emission { <spinglass_cli::member::emit::Emission>::eager(a0, a1, a2) }
async fn i924(a0: spinglass::Group, a1: u32, a2: std::path::PathBuf, a3: usize, a4: f64) -> anyhow::Result<u64> { spinglass_cli::member::emit::file(a0, a1, a2, a3, a4).await }
use spinglass_cli::member::load::in_background as _;
fn i925<P: core::convert::Into<spinglass_cli::member::load::Published>>(a0: impl core::future::Future<Output = anyhow::Result<P>> + core::marker::Send + 'static) { spinglass_cli::member::emit::in_background(a0) }
async fn i926(a0: &spinglass::Group, a1: u32, a2: &str) -> anyhow::Result<()> { spinglass_cli::member::emit::line(a0, a1, a2).await }
async fn i927(a0: std::vec::Vec<spinglass::Group>, a1: spinglass_cli::member::emit::Emission) -> anyhow::Result<spinglass_cli::member::load::Published> { spinglass_cli::member::emit::numbered(a0, a1).await }
fn i928(_: spinglass_cli::member::load::Published) {}
fn i928_all(it: &spinglass_cli::member::load::Published) { match *it { spinglass_cli::member::load::Published { count: _, held: _ } => () } }
fn i928_traits() { fn is<T: core::convert::From<u64> + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::load::Published>() }
fn i928f_count(it: spinglass_cli::member::load::Published) -> u64 { it.count }
fn i928f_held(it: spinglass_cli::member::load::Published) -> spinglass_cli::statistics::Histogram { it.held }
fn i929_offer<It: spinglass_cli::member::load::Publisher>(a0: &It, a1: std::vec::Vec<u8>) -> impl core::future::Future<Output = anyhow::Result<()>> + core::marker::Send { <It as spinglass_cli::member::load::Publisher>::offer(a0, a1) }
use spinglass_cli::member::load::Publisher as _;
fn i930(_: spinglass_cli::member::load::Schedule) {}
fn i930_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::load::Schedule>() }
fn i930_new(a0: f64, a1: core::time::Duration) -> anyhow::Result<spinglass_cli::member::load::Schedule> { <spinglass_cli::member::load::Schedule>::new(a0, a1) }
async fn i930_await_turn(a0: &spinglass_cli::member::load::Schedule, a1: u64) -> anyhow::Result<u64> { <spinglass_cli::member::load::Schedule>::await_turn(a0, a1).await }
async fn i931<P: spinglass_cli::member::load::Publisher>(a0: &[P], a1: spinglass_cli::member::emit::Emission) -> anyhow::Result<spinglass_cli::member::load::Published> { spinglass_cli::member::load::numbered(a0, a1).await }
async fn i932(a0: &spinglass::Node) -> spinglass_cli::member::protocol::Counters { spinglass_cli::member::node::counters(a0).await }
async fn i933(a0: &spinglass_cli::member::protocol::Setup, a1: spinglass::Builder, a2: &mut spinglass_cli::member::Orders) -> anyhow::Result<()> { spinglass_cli::member::node::run(a0, a1, a2).await }
async fn i934(a0: &spinglass_cli::member::protocol::Setup, a1: spinglass::Builder) -> anyhow::Result<spinglass::Node> { spinglass_cli::member::node::start(a0, a1).await }
fn i935(_: spinglass_cli::member::payload::Header) {}
fn i935_all(it: &spinglass_cli::member::payload::Header) { match *it { spinglass_cli::member::payload::Header { kind: _, step: _, number: _, sent_ns: _ } => () } }
fn i935_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::payload::Header>() }
fn i935f_kind(it: spinglass_cli::member::payload::Header) -> spinglass_cli::member::payload::Kind { it.kind }
fn i935f_step(it: spinglass_cli::member::payload::Header) -> u32 { it.step }
fn i935f_number(it: spinglass_cli::member::payload::Header) -> u64 { it.number }
fn i935f_sent_ns(it: spinglass_cli::member::payload::Header) -> u64 { it.sent_ns }
fn i935_with(a0: spinglass_cli::member::payload::Header, a1: &[u8]) -> std::vec::Vec<u8> { <spinglass_cli::member::payload::Header>::with(a0, a1) }
fn i935_split(a0: &[u8]) -> core::option::Option<(spinglass_cli::member::payload::Header, &[u8],)> { <spinglass_cli::member::payload::Header>::split(a0) }
fn i936(_: spinglass_cli::member::payload::Kind) {}
fn i936_all(it: &spinglass_cli::member::payload::Kind) { match *it { spinglass_cli::member::payload::Kind::Counted => (), spinglass_cli::member::payload::Kind::Piece => (), spinglass_cli::member::payload::Kind::End => (), spinglass_cli::member::payload::Kind::Line => () } }
fn i936_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::member::payload::Kind>() }
fn i936v_Counted(it: &spinglass_cli::member::payload::Kind) -> bool { matches!(it, spinglass_cli::member::payload::Kind::Counted) }
fn i936v_Piece(it: &spinglass_cli::member::payload::Kind) -> bool { matches!(it, spinglass_cli::member::payload::Kind::Piece) }
fn i936v_End(it: &spinglass_cli::member::payload::Kind) -> bool { matches!(it, spinglass_cli::member::payload::Kind::End) }
fn i936v_Line(it: &spinglass_cli::member::payload::Kind) -> bool { matches!(it, spinglass_cli::member::payload::Kind::Line) }
fn i937(_: spinglass_cli::member::protocol::About) {}
fn i937_all(it: &spinglass_cli::member::protocol::About) { match *it { spinglass_cli::member::protocol::About { name: _, protection: _, processes: _ } => () } }
fn i937_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::About>() }
fn i937f_name(it: spinglass_cli::member::protocol::About) -> std::string::String { it.name }
fn i937f_protection(it: spinglass_cli::member::protocol::About) -> std::string::String { it.protection }
fn i937f_processes(it: spinglass_cli::member::protocol::About) -> std::vec::Vec<i32> { it.processes }
fn i938(_: spinglass_cli::member::protocol::Counters) {}
fn i938_all(it: &spinglass_cli::member::protocol::Counters) { match *it { spinglass_cli::member::protocol::Counters { bytes_sent: _, datagrams_sent: _, repairs_sent: _, repairs_received: _, surplus: _, signatures_checked: _, refused: _, reply_datagrams: _, removed: _, loss_ppm: _, untaken: _ } => () } }
fn i938_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Counters>() }
fn i938f_bytes_sent(it: spinglass_cli::member::protocol::Counters) -> u64 { it.bytes_sent }
fn i938f_datagrams_sent(it: spinglass_cli::member::protocol::Counters) -> u64 { it.datagrams_sent }
fn i938f_repairs_sent(it: spinglass_cli::member::protocol::Counters) -> u64 { it.repairs_sent }
fn i938f_repairs_received(it: spinglass_cli::member::protocol::Counters) -> u64 { it.repairs_received }
fn i938f_surplus(it: spinglass_cli::member::protocol::Counters) -> u64 { it.surplus }
fn i938f_signatures_checked(it: spinglass_cli::member::protocol::Counters) -> u64 { it.signatures_checked }
fn i938f_refused(it: spinglass_cli::member::protocol::Counters) -> u64 { it.refused }
fn i938f_reply_datagrams(it: spinglass_cli::member::protocol::Counters) -> u64 { it.reply_datagrams }
fn i938f_removed(it: spinglass_cli::member::protocol::Counters) -> u64 { it.removed }
fn i938f_loss_ppm(it: spinglass_cli::member::protocol::Counters) -> u32 { it.loss_ppm }
fn i938f_untaken(it: spinglass_cli::member::protocol::Counters) -> u64 { it.untaken }
fn i939(_: spinglass_cli::member::protocol::Order) {}
fn i939_all(it: &spinglass_cli::member::protocol::Order) { match *it { spinglass_cli::member::protocol::Order::Await { members: _, peers: _ } => (), spinglass_cli::member::protocol::Order::Step(_) => (), spinglass_cli::member::protocol::Order::Emit { count: _, bytes: _, rate: _, tick_us: _ } => (), spinglass_cli::member::protocol::Order::Eager { bytes: _, seconds: _ } => (), spinglass_cli::member::protocol::Order::Stream { file: _, piece_bytes: _, rate: _ } => (), spinglass_cli::member::protocol::Order::Line { text: _ } => (), spinglass_cli::member::protocol::Order::Flood { to: _, segment_bytes: _, seconds: _ } => (), spinglass_cli::member::protocol::Order::Tell => (), spinglass_cli::member::protocol::Order::Load { load: _ } => (), spinglass_cli::member::protocol::Order::Install { name: _, sql: _ } => (), spinglass_cli::member::protocol::Order::Drop { share: _ } => (), spinglass_cli::member::protocol::Order::WatchRoot => (), spinglass_cli::member::protocol::Order::Watch(_) => () } }
fn i939_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Order>() }
fn i939v_Await(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Await { members: _, peers: _, .. }) }
fn i939v_Step(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Step(_)) }
fn i939v_Emit(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Emit { count: _, bytes: _, rate: _, tick_us: _, .. }) }
fn i939v_Eager(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Eager { bytes: _, seconds: _, .. }) }
fn i939v_Stream(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Stream { file: _, piece_bytes: _, rate: _, .. }) }
fn i939v_Line(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Line { text: _, .. }) }
fn i939v_Flood(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Flood { to: _, segment_bytes: _, seconds: _, .. }) }
fn i939v_Tell(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Tell) }
fn i939v_Load(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Load { load: _, .. }) }
fn i939v_Install(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Install { name: _, sql: _, .. }) }
fn i939v_Drop(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Drop { share: _, .. }) }
fn i939v_WatchRoot(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::WatchRoot) }
fn i939v_Watch(it: &spinglass_cli::member::protocol::Order) -> bool { matches!(it, spinglass_cli::member::protocol::Order::Watch(_)) }
fn i940(_: spinglass_cli::member::protocol::Progress) {}
fn i940_all(it: &spinglass_cli::member::protocol::Progress) { match *it { spinglass_cli::member::protocol::Progress { messages: _, gaps: _, repairs_sent: _, repairs_received: _ } => () } }
fn i940_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Progress>() }
fn i940f_messages(it: spinglass_cli::member::protocol::Progress) -> u64 { it.messages }
fn i940f_gaps(it: spinglass_cli::member::protocol::Progress) -> u64 { it.gaps }
fn i940f_repairs_sent(it: spinglass_cli::member::protocol::Progress) -> u64 { it.repairs_sent }
fn i940f_repairs_received(it: spinglass_cli::member::protocol::Progress) -> u64 { it.repairs_received }
fn i941(_: spinglass_cli::member::protocol::Report) {}
fn i941_all(it: &spinglass_cli::member::protocol::Report) { match *it { spinglass_cli::member::protocol::Report::About(_) => (), spinglass_cli::member::protocol::Report::Bound { address: _, datagram_bytes: _ } => (), spinglass_cli::member::protocol::Report::Ready => (), spinglass_cli::member::protocol::Report::Published { count: _, seconds: _, held: _ } => (), spinglass_cli::member::protocol::Report::Progress(_) => (), spinglass_cli::member::protocol::Report::Tally(_) => (), spinglass_cli::member::protocol::Report::Changed { at_ns: _ } => (), spinglass_cli::member::protocol::Report::Root(_) => (), spinglass_cli::member::protocol::Report::Reached { at_ns: _ } => (), spinglass_cli::member::protocol::Report::Trouble(_) => () } }
fn i941_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Report>() }
fn i941v_About(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::About(_)) }
fn i941v_Bound(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Bound { address: _, datagram_bytes: _, .. }) }
fn i941v_Ready(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Ready) }
fn i941v_Published(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Published { count: _, seconds: _, held: _, .. }) }
fn i941v_Progress(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Progress(_)) }
fn i941v_Tally(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Tally(_)) }
fn i941v_Changed(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Changed { at_ns: _, .. }) }
fn i941v_Root(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Root(_)) }
fn i941v_Reached(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Reached { at_ns: _, .. }) }
fn i941v_Trouble(it: &spinglass_cli::member::protocol::Report) -> bool { matches!(it, spinglass_cli::member::protocol::Report::Trouble(_)) }
fn i942(_: spinglass_cli::member::protocol::Root) {}
fn i942_all(it: &spinglass_cli::member::protocol::Root) { match *it { spinglass_cli::member::protocol::Root { at_ns: _, zones: _ } => () } }
fn i942_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Root>() }
fn i942f_at_ns(it: spinglass_cli::member::protocol::Root) -> u64 { it.at_ns }
fn i942f_zones(it: spinglass_cli::member::protocol::Root) -> std::vec::Vec<spinglass_cli::member::protocol::RootZone> { it.zones }
fn i943(_: spinglass_cli::member::protocol::RootZone) {}
fn i943_all(it: &spinglass_cli::member::protocol::RootZone) { match *it { spinglass_cli::member::protocol::RootZone { name: _, members: _, load: _ } => () } }
fn i943_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::RootZone>() }
fn i943f_name(it: spinglass_cli::member::protocol::RootZone) -> std::string::String { it.name }
fn i943f_members(it: spinglass_cli::member::protocol::RootZone) -> i64 { it.members }
fn i943f_load(it: spinglass_cli::member::protocol::RootZone) -> core::option::Option<f64> { it.load }
fn i944(_: spinglass_cli::member::protocol::Setup) {}
fn i944_all(it: &spinglass_cli::member::protocol::Setup) { match *it { spinglass_cli::member::protocol::Setup { seeds: _, group_key: _, datagram_bytes: _, multicast: _, drop_probability: _, nines: _, raw: _, progress_ms: _, record: _, regions: _, index: _, table_round_ms: _, round_ms: _, finds_pace: _, bind: _, state: _, fixed_port: _, credentials: _, keyless: _, hostile: _, ratings: _, topics: _, usual: _, ordered: _, founder: _ } => () } }
fn i944_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Setup>() }
fn i944f_seeds(it: spinglass_cli::member::protocol::Setup) -> std::vec::Vec<core::net::SocketAddr> { it.seeds }
fn i944f_group_key(it: spinglass_cli::member::protocol::Setup) -> [u8; 32] { it.group_key }
fn i944f_datagram_bytes(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<usize> { it.datagram_bytes }
fn i944f_multicast(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<core::net::SocketAddr> { it.multicast }
fn i944f_drop_probability(it: spinglass_cli::member::protocol::Setup) -> f64 { it.drop_probability }
fn i944f_nines(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<u8> { it.nines }
fn i944f_raw(it: spinglass_cli::member::protocol::Setup) -> bool { it.raw }
fn i944f_progress_ms(it: spinglass_cli::member::protocol::Setup) -> u64 { it.progress_ms }
fn i944f_record(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.record }
fn i944f_regions(it: spinglass_cli::member::protocol::Setup) -> std::vec::Vec<std::string::String> { it.regions }
fn i944f_index(it: spinglass_cli::member::protocol::Setup) -> usize { it.index }
fn i944f_table_round_ms(it: spinglass_cli::member::protocol::Setup) -> u64 { it.table_round_ms }
fn i944f_round_ms(it: spinglass_cli::member::protocol::Setup) -> u64 { it.round_ms }
fn i944f_finds_pace(it: spinglass_cli::member::protocol::Setup) -> bool { it.finds_pace }
fn i944f_bind(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<core::net::SocketAddr> { it.bind }
fn i944f_state(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.state }
fn i944f_fixed_port(it: spinglass_cli::member::protocol::Setup) -> bool { it.fixed_port }
fn i944f_credentials(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<std::path::PathBuf> { it.credentials }
fn i944f_keyless(it: spinglass_cli::member::protocol::Setup) -> bool { it.keyless }
fn i944f_hostile(it: spinglass_cli::member::protocol::Setup) -> bool { it.hostile }
fn i944f_ratings(it: spinglass_cli::member::protocol::Setup) -> std::vec::Vec<f64> { it.ratings }
fn i944f_topics(it: spinglass_cli::member::protocol::Setup) -> core::option::Option<spinglass_cli::member::protocol::Topics> { it.topics }
fn i944f_usual(it: spinglass_cli::member::protocol::Setup) -> bool { it.usual }
fn i944f_ordered(it: spinglass_cli::member::protocol::Setup) -> bool { it.ordered }
fn i944f_founder(it: spinglass_cli::member::protocol::Setup) -> usize { it.founder }
fn i944_is_plain(a0: &spinglass_cli::member::protocol::Setup) -> bool { <spinglass_cli::member::protocol::Setup>::is_plain(a0) }
fn i945(_: spinglass_cli::member::protocol::Step) {}
fn i945_all(it: &spinglass_cli::member::protocol::Step) { match *it { spinglass_cli::member::protocol::Step { number: _, begin_ns: _, bin_ns: _ } => () } }
fn i945_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Step>() }
fn i945f_number(it: spinglass_cli::member::protocol::Step) -> u32 { it.number }
fn i945f_begin_ns(it: spinglass_cli::member::protocol::Step) -> u64 { it.begin_ns }
fn i945f_bin_ns(it: spinglass_cli::member::protocol::Step) -> u64 { it.bin_ns }
fn i946(_: spinglass_cli::member::protocol::Tally) {}
fn i946_all(it: &spinglass_cli::member::protocol::Tally) { match *it { spinglass_cli::member::protocol::Tally { step: _, messages: _, bytes: _, lines: _, next: _, missing: _, missing_untold: _, disordered: _, gaps: _, packets_lost: _, gap_at_end: _, announced: _, hash_matches: _, worst_off: _, first_ns: _, last_ns: _, bins: _, ages: _, queued: _, stats: _ } => () } }
fn i946_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Tally>() }
fn i946f_step(it: spinglass_cli::member::protocol::Tally) -> u32 { it.step }
fn i946f_messages(it: spinglass_cli::member::protocol::Tally) -> u64 { it.messages }
fn i946f_bytes(it: spinglass_cli::member::protocol::Tally) -> u64 { it.bytes }
fn i946f_lines(it: spinglass_cli::member::protocol::Tally) -> u64 { it.lines }
fn i946f_next(it: spinglass_cli::member::protocol::Tally) -> u64 { it.next }
fn i946f_missing(it: spinglass_cli::member::protocol::Tally) -> u64 { it.missing }
fn i946f_missing_untold(it: spinglass_cli::member::protocol::Tally) -> u64 { it.missing_untold }
fn i946f_disordered(it: spinglass_cli::member::protocol::Tally) -> u64 { it.disordered }
fn i946f_gaps(it: spinglass_cli::member::protocol::Tally) -> u64 { it.gaps }
fn i946f_packets_lost(it: spinglass_cli::member::protocol::Tally) -> u64 { it.packets_lost }
fn i946f_gap_at_end(it: spinglass_cli::member::protocol::Tally) -> bool { it.gap_at_end }
fn i946f_announced(it: spinglass_cli::member::protocol::Tally) -> core::option::Option<u64> { it.announced }
fn i946f_hash_matches(it: spinglass_cli::member::protocol::Tally) -> core::option::Option<bool> { it.hash_matches }
fn i946f_worst_off(it: spinglass_cli::member::protocol::Tally) -> f64 { it.worst_off }
fn i946f_first_ns(it: spinglass_cli::member::protocol::Tally) -> u64 { it.first_ns }
fn i946f_last_ns(it: spinglass_cli::member::protocol::Tally) -> u64 { it.last_ns }
fn i946f_bins(it: spinglass_cli::member::protocol::Tally) -> std::vec::Vec<u32> { it.bins }
fn i946f_ages(it: spinglass_cli::member::protocol::Tally) -> std::vec::Vec<(u32, u64,)> { it.ages }
fn i946f_queued(it: spinglass_cli::member::protocol::Tally) -> std::vec::Vec<(u32, u64,)> { it.queued }
fn i946f_stats(it: spinglass_cli::member::protocol::Tally) -> spinglass_cli::member::protocol::Counters { it.stats }
fn i947(_: spinglass_cli::member::protocol::Topics) {}
fn i947_all(it: &spinglass_cli::member::protocol::Topics) { match *it { spinglass_cli::member::protocol::Topics { count: _, each: _, members: _ } => () } }
fn i947_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Topics>() }
fn i947f_count(it: spinglass_cli::member::protocol::Topics) -> usize { it.count }
fn i947f_each(it: spinglass_cli::member::protocol::Topics) -> usize { it.each }
fn i947f_members(it: spinglass_cli::member::protocol::Topics) -> usize { it.members }
fn i948(_: spinglass_cli::member::protocol::Watch) {}
fn i948_all(it: &spinglass_cli::member::protocol::Watch) { match *it { spinglass_cli::member::protocol::Watch { name: _, number: _ } => () } }
fn i948_traits() { fn is<T: core::clone::Clone + core::cmp::PartialEq + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe + serde::Serialize>() {} is::<spinglass_cli::member::protocol::Watch>() }
fn i948f_name(it: spinglass_cli::member::protocol::Watch) -> std::string::String { it.name }
fn i948f_number(it: spinglass_cli::member::protocol::Watch) -> f64 { it.number }
use spinglass_cli::member::node::reach as _;
async fn i949(a0: &mut spinglass::Table, a1: core::option::Option<&spinglass_cli::member::protocol::Watch>) -> anyhow::Result<u64> { spinglass_cli::member::reach(a0, a1).await }
fn i950(a0: &spinglass_cli::member::protocol::Report) -> anyhow::Result<()> { spinglass_cli::member::tell(a0) }
async fn i951(a0: impl core::future::Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> { spinglass_cli::member::telling(a0).await }
fn i952(_: spinglass_cli::network::Mode) {}
fn i952_all(it: &spinglass_cli::network::Mode) { match *it { spinglass_cli::network::Mode::Auto => (), spinglass_cli::network::Mode::Multicast => (), spinglass_cli::network::Mode::Trees => () } }
fn i952_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::network::Mode>() }
fn i952v_Auto(it: &spinglass_cli::network::Mode) -> bool { matches!(it, spinglass_cli::network::Mode::Auto) }
fn i952v_Multicast(it: &spinglass_cli::network::Mode) -> bool { matches!(it, spinglass_cli::network::Mode::Multicast) }
fn i952v_Trees(it: &spinglass_cli::network::Mode) -> bool { matches!(it, spinglass_cli::network::Mode::Trees) }
fn i953(_: spinglass_cli::network::Spread) {}
fn i953_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::network::Spread>() }
fn i953_choose(a0: spinglass_cli::network::Mode) -> anyhow::Result<spinglass_cli::network::Spread> { <spinglass_cli::network::Spread>::choose(a0) }
fn i953_name(a0: &spinglass_cli::network::Spread) -> &'static str { <spinglass_cli::network::Spread>::name(a0) }
fn i953_multicast(a0: &spinglass_cli::network::Spread) -> core::option::Option<core::net::SocketAddr> { <spinglass_cli::network::Spread>::multicast(a0) }
fn i953_setup(a0: &spinglass_cli::network::Spread, a1: core::option::Option<usize>) -> spinglass_cli::member::protocol::Setup { <spinglass_cli::network::Spread>::setup(a0, a1) }
fn i954(_: spinglass_cli::output::Format) {}
fn i954_all(it: &spinglass_cli::output::Format) { match *it { spinglass_cli::output::Format::Text => (), spinglass_cli::output::Format::Json => () } }
fn i954_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::output::Format>() }
fn i954v_Text(it: &spinglass_cli::output::Format) -> bool { matches!(it, spinglass_cli::output::Format::Text) }
fn i954v_Json(it: &spinglass_cli::output::Format) -> bool { matches!(it, spinglass_cli::output::Format::Json) }
fn i954_new(a0: bool) -> spinglass_cli::output::Format { <spinglass_cli::output::Format>::new(a0) }
fn i954_print<R: serde::Serialize>(a0: spinglass_cli::output::Format, a1: &R, a2: impl core::ops::FnOnce(&R) -> std::string::String) -> anyhow::Result<()> { <spinglass_cli::output::Format>::print(a0, a1, a2) }
const _: () = { let _ = <spinglass_cli::output::Format>::bar; };
fn i954_say(a0: spinglass_cli::output::Format, a1: &str) { <spinglass_cli::output::Format>::say(a0, a1) }
fn i955(_: spinglass_cli::output::Unread) {}
fn i955_all(it: &spinglass_cli::output::Unread) { match *it { spinglass_cli::output::Unread => () } }
fn i955_traits() { fn is<T: core::error::Error + core::fmt::Debug + core::fmt::Display + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::output::Unread>() }
fn i956(_: spinglass_cli::output::Verdict) {}
fn i956_all(it: &spinglass_cli::output::Verdict) { match *it { spinglass_cli::output::Verdict::Good => (), spinglass_cli::output::Verdict::Bad => (), spinglass_cli::output::Verdict::Interrupted => (), spinglass_cli::output::Verdict::Ended(_) => () } }
fn i956_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::convert::From<bool> + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::output::Verdict>() }
fn i956v_Good(it: &spinglass_cli::output::Verdict) -> bool { matches!(it, spinglass_cli::output::Verdict::Good) }
fn i956v_Bad(it: &spinglass_cli::output::Verdict) -> bool { matches!(it, spinglass_cli::output::Verdict::Bad) }
fn i956v_Interrupted(it: &spinglass_cli::output::Verdict) -> bool { matches!(it, spinglass_cli::output::Verdict::Interrupted) }
fn i956v_Ended(it: &spinglass_cli::output::Verdict) -> bool { matches!(it, spinglass_cli::output::Verdict::Ended(_)) }
fn i957(a0: &str, a1: usize) -> std::string::String { spinglass_cli::output::cut(a0, a1) }
fn i958() -> core::option::Option<usize> { spinglass_cli::output::of_terminal() }
fn i959(a0: &str, a1: usize) -> std::string::String { spinglass_cli::output::padded(a0, a1) }
fn i960(a0: &[&str], a1: &[std::vec::Vec<std::string::String>]) -> std::string::String { spinglass_cli::output::table(a0, a1) }
fn i961(a0: std::io::Error) -> anyhow::Error { spinglass_cli::output::unwritten(a0) }
fn i962(a0: &str) -> usize { spinglass_cli::output::width(a0) }
fn i963(a0: &[u8]) -> anyhow::Result<()> { spinglass_cli::output::write(a0) }
fn i964(a0: &str) -> anyhow::Result<usize, std::string::String> { spinglass_cli::plan::group_size(a0) }
fn i965(a0: &str) -> anyhow::Result<f64, std::string::String> { spinglass_cli::plan::share(a0) }
fn i966(_: spinglass_cli::processes::Launcher) {}
fn i966_all(it: &spinglass_cli::processes::Launcher) { match *it { spinglass_cli::processes::Launcher { program: _, places: _ } => () } }
fn i966_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::processes::Launcher>() }
fn i966f_program(it: spinglass_cli::processes::Launcher) -> spinglass_cli::processes::Program { it.program }
fn i966f_places(it: spinglass_cli::processes::Launcher) -> std::vec::Vec<(std::string::String, core::net::SocketAddr,)> { it.places }
fn i967(_: spinglass_cli::processes::Processes) {}
fn i967_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin>() {} is::<spinglass_cli::processes::Processes>() }
async fn i967_start(a0: usize, a1: &spinglass_cli::member::protocol::Setup) -> anyhow::Result<spinglass_cli::processes::Processes> { <spinglass_cli::processes::Processes>::start(a0, a1).await }
async fn i967_start_with(a0: usize, a1: usize, a2: &spinglass_cli::member::protocol::Setup) -> anyhow::Result<spinglass_cli::processes::Processes> { <spinglass_cli::processes::Processes>::start_with(a0, a1, a2).await }
async fn i967_launch(a0: &spinglass_cli::processes::Launcher, a1: usize, a2: usize, a3: &spinglass_cli::member::protocol::Setup) -> anyhow::Result<spinglass_cli::processes::Processes> { <spinglass_cli::processes::Processes>::launch(a0, a1, a2, a3).await }
async fn i967_start_each(a0: &spinglass_cli::processes::Launcher, a1: &[spinglass_cli::member::protocol::Setup], a2: usize) -> anyhow::Result<spinglass_cli::processes::Processes> { <spinglass_cli::processes::Processes>::start_each(a0, a1, a2).await }
fn i967_count(a0: &spinglass_cli::processes::Processes) -> usize { <spinglass_cli::processes::Processes>::count(a0) }
fn i967_datagram_bytes(a0: &spinglass_cli::processes::Processes) -> usize { <spinglass_cli::processes::Processes>::datagram_bytes(a0) }
fn i967_about(a0: &spinglass_cli::processes::Processes) -> core::option::Option<&spinglass_cli::member::protocol::About> { <spinglass_cli::processes::Processes>::about(a0) }
const _: () = { let _ = <spinglass_cli::processes::Processes>::pids; };
fn i967_addresses(a0: &spinglass_cli::processes::Processes) -> std::vec::Vec<core::net::SocketAddr> { <spinglass_cli::processes::Processes>::addresses(a0) }
fn i967_progress(a0: &spinglass_cli::processes::Processes) -> impl core::iter::Iterator<Item = &spinglass_cli::member::protocol::Progress> { <spinglass_cli::processes::Processes>::progress(a0) }
const _: () = { let _ = <spinglass_cli::processes::Processes>::progress_told; };
fn i967_roots(a0: &spinglass_cli::processes::Processes) -> &[spinglass_cli::member::protocol::Root] { <spinglass_cli::processes::Processes>::roots(a0) }
fn i967_change_of(a0: &spinglass_cli::processes::Processes, a1: usize) -> core::option::Option<u64> { <spinglass_cli::processes::Processes>::change_of(a0, a1) }
fn i967_forget_changes(a0: &mut spinglass_cli::processes::Processes) { <spinglass_cli::processes::Processes>::forget_changes(a0) }
async fn i967_order(a0: &mut spinglass_cli::processes::Processes, a1: usize, a2: &spinglass_cli::member::protocol::Order) -> anyhow::Result<()> { <spinglass_cli::processes::Processes>::order(a0, a1, a2).await }
async fn i967_order_all(a0: &mut spinglass_cli::processes::Processes, a1: &spinglass_cli::member::protocol::Order) -> anyhow::Result<()> { <spinglass_cli::processes::Processes>::order_all(a0, a1).await }
async fn i967_begin_step(a0: &mut spinglass_cli::processes::Processes, a1: core::time::Duration) -> anyhow::Result<spinglass_cli::member::protocol::Step> { <spinglass_cli::processes::Processes>::begin_step(a0, a1).await }
async fn i967_await_published(a0: &mut spinglass_cli::processes::Processes, a1: core::time::Duration) -> anyhow::Result<(spinglass_cli::member::load::Published, f64,)> { <spinglass_cli::processes::Processes>::await_published(a0, a1).await }
async fn i967_await_reached(a0: &mut spinglass_cli::processes::Processes, a1: core::time::Duration) -> anyhow::Result<u64> { <spinglass_cli::processes::Processes>::await_reached(a0, a1).await }
async fn i967_tallies(a0: &mut spinglass_cli::processes::Processes) -> anyhow::Result<std::vec::Vec<spinglass_cli::member::protocol::Tally>> { <spinglass_cli::processes::Processes>::tallies(a0).await }
async fn i967_tallies_of(a0: &mut spinglass_cli::processes::Processes, a1: &[usize]) -> anyhow::Result<std::vec::Vec<spinglass_cli::member::protocol::Tally>> { <spinglass_cli::processes::Processes>::tallies_of(a0, a1).await }
const _: () = { let _ = <spinglass_cli::processes::Processes>::watch_until; };
fn i967_processor_seconds(a0: &spinglass_cli::processes::Processes) -> f64 { <spinglass_cli::processes::Processes>::processor_seconds(a0) }
fn i967_resident(a0: &spinglass_cli::processes::Processes) -> std::vec::Vec<spinglass_cli::processes::Resident> { <spinglass_cli::processes::Processes>::resident(a0) }
async fn i967_end(a0: spinglass_cli::processes::Processes) { <spinglass_cli::processes::Processes>::end(a0).await }
fn i968(_: spinglass_cli::processes::Program) {}
fn i968_all(it: &spinglass_cli::processes::Program) { match *it { spinglass_cli::processes::Program::Own => (), spinglass_cli::processes::Program::Ours(_) => (), spinglass_cli::processes::Program::Theirs(_) => () } }
fn i968_traits() { fn is<T: core::clone::Clone + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::processes::Program>() }
fn i968v_Own(it: &spinglass_cli::processes::Program) -> bool { matches!(it, spinglass_cli::processes::Program::Own) }
fn i968v_Ours(it: &spinglass_cli::processes::Program) -> bool { matches!(it, spinglass_cli::processes::Program::Ours(_)) }
fn i968v_Theirs(it: &spinglass_cli::processes::Program) -> bool { matches!(it, spinglass_cli::processes::Program::Theirs(_)) }
fn i969(_: spinglass_cli::processes::Resident) {}
fn i969_all(it: &spinglass_cli::processes::Resident) { match *it { spinglass_cli::processes::Resident { bytes: _, private_bytes: _ } => () } }
fn i969_traits() { fn is<T: core::clone::Clone + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::processes::Resident>() }
fn i969f_bytes(it: spinglass_cli::processes::Resident) -> u64 { it.bytes }
fn i969f_private_bytes(it: spinglass_cli::processes::Resident) -> u64 { it.private_bytes }
fn i970(a0: &std::path::Path) -> anyhow::Result<()> { spinglass_cli::processes::check_theirs(a0) }
const _: () = { let _ = spinglass_cli::processes::processor_seconds; };
const _: () = { let _ = spinglass_cli::processes::resident; };
const _: () = { let _ = spinglass_cli::processes::set_stopped; };
const _: &str = spinglass_cli::programs::AGENT;
const _: &str = spinglass_cli::programs::LABORATORY;
fn i976(a0: &str) -> core::option::Option<std::path::PathBuf> { spinglass_cli::programs::find(a0) }
fn i977() -> std::process::ExitCode { spinglass_cli::run() }
fn i978(_: spinglass_cli::running::Manner) {}
fn i978_all(it: &spinglass_cli::running::Manner) { match *it { spinglass_cli::running::Manner::Waits => (), spinglass_cli::running::Manner::Computes => (), spinglass_cli::running::Manner::Serves { ends_at_hang_up: _ } => () } }
fn i978_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::fmt::Debug + core::marker::Copy + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::running::Manner>() }
fn i978v_Waits(it: &spinglass_cli::running::Manner) -> bool { matches!(it, spinglass_cli::running::Manner::Waits) }
fn i978v_Computes(it: &spinglass_cli::running::Manner) -> bool { matches!(it, spinglass_cli::running::Manner::Computes) }
fn i978v_Serves(it: &spinglass_cli::running::Manner) -> bool { matches!(it, spinglass_cli::running::Manner::Serves { ends_at_hang_up: _, .. }) }
fn i979(a0: &anyhow::Error) { spinglass_cli::running::complain(a0) }
fn i980(a0: impl core::future::Future<Output = anyhow::Result<spinglass_cli::output::Verdict>> + core::marker::Send + 'static, a1: spinglass_cli::running::Manner) -> std::process::ExitCode { spinglass_cli::running::run(a0, a1) }
fn i981(_: spinglass_cli::shell::Completions) {}
fn i981_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::shell::Completions>() }
fn i982(_: spinglass_cli::shell::Man) {}
fn i982_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::shell::Man>() }
fn i983(a0: &spinglass_cli::shell::Completions, a1: clap::Command) -> anyhow::Result<spinglass_cli::output::Verdict> { spinglass_cli::shell::completions(a0, a1) }
fn i984(a0: &spinglass_cli::shell::Man, a1: clap::Command, a2: spinglass_cli::output::Format) -> anyhow::Result<spinglass_cli::output::Verdict> { spinglass_cli::shell::man(a0, a1, a2) }
const _: core::time::Duration = spinglass_cli::sleepers::SLOT;
fn i986(_: spinglass_cli::sleepers::Sleepers) {}
fn i986_traits() { fn is<T: core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::sleepers::Sleepers>() }
const _: () = { let _ = <spinglass_cli::sleepers::Sleepers>::start; };
fn i986_wake(a0: &spinglass_cli::sleepers::Sleepers) { <spinglass_cli::sleepers::Sleepers>::wake(a0) }
fn i987(_: spinglass_cli::statistics::Histogram) {}
fn i987_traits() { fn is<T: core::clone::Clone + core::cmp::Eq + core::cmp::PartialEq + core::default::Default + core::fmt::Debug + core::marker::Send + core::marker::Sync + core::marker::Unpin + core::panic::RefUnwindSafe + core::panic::UnwindSafe>() {} is::<spinglass_cli::statistics::Histogram>() }
fn i987_from_buckets(a0: &[(u32, u64,)]) -> spinglass_cli::statistics::Histogram { <spinglass_cli::statistics::Histogram>::from_buckets(a0) }
fn i987_buckets(a0: &spinglass_cli::statistics::Histogram) -> std::vec::Vec<(u32, u64,)> { <spinglass_cli::statistics::Histogram>::buckets(a0) }
fn i987_add(a0: &mut spinglass_cli::statistics::Histogram, a1: u64) { <spinglass_cli::statistics::Histogram>::add(a0, a1) }
fn i987_merge(a0: &mut spinglass_cli::statistics::Histogram, a1: &spinglass_cli::statistics::Histogram) { <spinglass_cli::statistics::Histogram>::merge(a0, a1) }
fn i987_count(a0: &spinglass_cli::statistics::Histogram) -> u64 { <spinglass_cli::statistics::Histogram>::count(a0) }
fn i987_quantile(a0: &spinglass_cli::statistics::Histogram, a1: f64) -> u64 { <spinglass_cli::statistics::Histogram>::quantile(a0, a1) }
fn i987_quantile_ms(a0: &spinglass_cli::statistics::Histogram, a1: f64) -> f64 { <spinglass_cli::statistics::Histogram>::quantile_ms(a0, a1) }
fn i988(a0: &[f64]) -> f64 { spinglass_cli::statistics::coefficient_of_variation(a0) }
fn i989(a0: &[f64]) -> f64 { spinglass_cli::statistics::mean(a0) }
fn i990(a0: std::vec::Vec<f64>) -> f64 { spinglass_cli::statistics::median(a0) }
