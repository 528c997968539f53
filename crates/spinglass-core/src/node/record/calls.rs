//! Calls in recordings.
//!
//! The earlier calls have entry types of their own. A later one is an *extension*: an entry of the
//! type of [`Call::Roots`] with two items, of which the first is [`EXTENSION`] and the second the
//! numbered call. No certificate has that form. Recordings of `be049dba` mark their later calls by
//! other sentinels, which are only read.

use alloc::vec::Vec;

use super::Argument as _;
use crate::id::MemberId;
use crate::node::call::Call;
use crate::time::Now;
use crate::wire::{Malformed, Put as _, Reader};

/// The entry type of [`Call::Roots`].
const ROOTS: u8 = 40;
const EXTENSION: &[u8] = b"extension";

/// Sentinels in the first item of [`Call::Roots`].
const OFFER_CERTIFICATE: &[u8] = b"offer certificate";
const SEND_DIRECT: &[u8] = b"send direct";
/// Sentinels in the factor of [`Call::Stretch`].
const FAST_REJOIN_OFF: usize = 0xca11_0000;
const FAST_REJOIN_ON: usize = 0xca11_0001;
const SKIP_STALE: usize = 0xca11_0002;
const REPLAY: usize = 0xca11_0003;
const ALLOW_JUMBO: usize = 0xca11_0004;

/// Appends the entry type, the time and the arguments.
pub(super) fn write(call: &Call<'_>, now: Now, buffer: &mut Vec<u8>) {
    buffer.put_u8(call.entry_type().unwrap_or(ROOTS));
    now.write(buffer);
    if call.entry_type().is_some() {
        call.write_arguments(buffer);
    } else {
        let mut numbered = Vec::new();
        call.write_arguments(&mut numbered);
        buffer.put_sized(EXTENSION);
        buffer.put_sized(&numbered);
    }
}

/// Reads the arguments of an entry of type `kind`.
pub(super) fn read<'a>(kind: u8, reader: &mut Reader<'a>) -> Result<Call<'a>, Malformed> {
    if kind == ROOTS
        && let Some(call) = read_disguised(Reader::new(reader.rest()))
    {
        *reader = Reader::new(&[]);
        return call;
    }
    Ok(match Call::read_entry(kind, reader)? {
        Call::Stretch { times: FAST_REJOIN_OFF, .. } => Call::SetFastRejoin { is_on: false },
        Call::Stretch { times: FAST_REJOIN_ON, .. } => Call::SetFastRejoin { is_on: true },
        Call::Stretch { times: SKIP_STALE, topic } => Call::SkipStale { topic },
        Call::Stretch { times: REPLAY, topic } => Call::Replay { topic },
        Call::Stretch { times: ALLOW_JUMBO, .. } => Call::AllowJumboDatagrams,
        call => call,
    })
}

/// Returns `None` if the items are real roots.
fn read_disguised(mut items: Reader<'_>) -> Option<Result<Call<'_>, Malformed>> {
    let (tag, body) = (items.sized().ok()?, items.sized().ok()?);
    match tag {
        _ if !items.is_empty() => None,
        EXTENSION => Some(Call::read_extension(body)),
        OFFER_CERTIFICATE => Some(Ok(Call::OfferCertificate { chain: body.into() })),
        SEND_DIRECT => Some(read_send_direct(Reader::new(body))),
        _ => None,
    }
}

fn read_send_direct(mut arguments: Reader<'_>) -> Result<Call<'_>, Malformed> {
    let (to, address) = (MemberId(arguments.array()?), arguments.address()?);
    Ok(Call::SendDirect { to, address, payload: arguments.rest().into() })
}

#[cfg(test)]
mod tests {
    use core::net::SocketAddr;

    use super::*;
    use crate::id::TopicId;
    use crate::node::record::Entry;

    fn assert_reads_as(written: Call<'_>, expected: &Call<'_>) {
        let now = Now { monotonic: crate::Instant::START, wall_ms: 1 };
        let mut bytes = Vec::new();
        Entry::Call { now, call: written }.encode(&mut bytes);
        assert_eq!(Entry::decode(&bytes).unwrap().0, Entry::Call { now, call: expected.clone() });
    }

    #[test]
    fn calls_are_read_from_extensions_and_from_sentinels() {
        let (topic, to) = (TopicId([7; 8]), MemberId([9; 16]));
        let address: SocketAddr = "192.0.2.1:7710".parse().unwrap();
        let stretch = |times| Call::Stretch { topic, times };
        let roots = |tag: &str, body| Call::Roots { roots: alloc::vec![tag.into(), body].into() };
        let mut direct = to.0.to_vec();
        direct.put_address(address);
        direct.put(b"job");
        for (former, call) in [
            (stretch(0xca11_0000), Call::SetFastRejoin { is_on: false }),
            (stretch(0xca11_0001), Call::SetFastRejoin { is_on: true }),
            (stretch(0xca11_0002), Call::SkipStale { topic }),
            (stretch(0xca11_0003), Call::Replay { topic }),
            (stretch(0xca11_0004), Call::AllowJumboDatagrams),
            (stretch(3), Call::Stretch { topic, times: 3 }),
            (
                roots("offer certificate", b"chain".into()),
                Call::OfferCertificate { chain: b"chain".into() },
            ),
            (
                roots("send direct", direct),
                Call::SendDirect { to, address, payload: b"job".into() },
            ),
        ] {
            assert_reads_as(former, &call);
            assert_reads_as(call.clone(), &call);
        }
    }
}
