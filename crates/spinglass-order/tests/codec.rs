//! Laws of the codec, for all messages and all bytes.

use proptest::collection::vec;
use proptest::prelude::*;
use spinglass_order::codec::{NUMBER_MAX, encode, parse, signed_text, votes};
use spinglass_order::entry::{Change, ElectionCertificate, Entry, Joined, Kind, Slice};
use spinglass_order::message::{
    Append, Body, Held, Intent, Join, Message, Segment, StateName, Vote, VoteRequest,
};
use spinglass_order::{
    Generation, Incarnation, Index, MemberId, MemberIncarnation, MemberIndex, Reach, Roster,
    Signature, Term, ViewMember,
};

fn incarnation() -> impl Strategy<Value = MemberIncarnation> {
    (any::<[u8; 16]>(), any::<u64>()).prop_map(|(member, incarnation)| MemberIncarnation {
        member: MemberId(member),
        incarnation: Incarnation(incarnation),
    })
}

fn generation() -> impl Strategy<Value = Generation> {
    let known =
        (1_u16.., incarnation()).prop_map(|(number, founder)| Generation { number, founder });
    prop_oneof![Just(Generation::default()), known]
}

fn index() -> impl Strategy<Value = Index> {
    (0..=NUMBER_MAX).prop_map(Index)
}

fn reach() -> impl Strategy<Value = Reach> {
    (0..NUMBER_MAX / 2, index()).prop_map(|(epoch, index)| Reach { epoch: Term(epoch), index })
}

fn member_index() -> impl Strategy<Value = MemberIndex> {
    any::<u32>().prop_map(MemberIndex)
}

fn intent() -> impl Strategy<Value = Intent> {
    prop_oneof![Just(Intent::Ask), Just(Intent::Lead), Just(Intent::Recover)]
}

fn signature() -> impl Strategy<Value = Signature> {
    vec(any::<u8>(), 96).prop_map(|bytes| Signature(bytes.try_into().expect("96 bytes")))
}

fn join() -> impl Strategy<Value = Join> {
    let numbers = (any::<u8>(), any::<u32>(), any::<u64>(), any::<u32>());
    (numbers, any::<bool>(), any::<u64>()).prop_map(
        |((founders, place, next, attempt), is_lent, stream)| {
            let stream = Incarnation(stream);
            Join { founders, place, next, is_lent, attempt, stream }
        },
    )
}

fn kind() -> impl Strategy<Value = Kind> {
    let certificate = (
        generation(),
        0..NUMBER_MAX,
        intent(),
        incarnation(),
        vec((incarnation(), signature()), 0..7),
    );
    let joined = (incarnation(), join()).prop_map(|(id, join)| Joined::new(id, join));
    let member_indexes = || vec(member_index(), 0..7);
    let provider = proptest::option::of(member_index());
    let change = (any::<bool>(), vec(joined, 0..5), member_indexes(), member_indexes(), provider);
    prop_oneof![
        (member_index(), any::<u64>()).prop_map(|(index, until)| Kind::Run { seat: index, until }),
        (member_index(), any::<u64>()).prop_map(|(index, until)| Kind::Skip { seat: index, until }),
        (member_index(), any::<[u64; 2]>()).prop_map(|(index, [stream, next])| {
            Kind::Resumed { seat: index, stream: Incarnation(stream), next }
        }),
        certificate.prop_map(|(generation, view, intent, claimer, grants)| {
            Kind::Opened(ElectionCertificate { generation, view, intent, claimer, grants })
        }),
        change.prop_map(|(founds, joined, left, keepers, provider)| {
            Kind::View(Change { founds, joined, left, keepers, provider })
        }),
    ]
}

fn slice() -> impl Strategy<Value = Slice> {
    (reach(), vec((0_u64..3, kind()), 0..9)).prop_map(|(before, kinds)| {
        let mut epoch = before.epoch.0;
        let entry = |(later, kind)| {
            epoch += later;
            Entry { epoch: Term(epoch), kind }
        };
        Slice { before, entries: kinds.into_iter().map(entry).collect() }
    })
}

fn roster() -> impl Strategy<Value = Roster> {
    let members = vec((incarnation(), join(), any::<bool>()), 0..9);
    let former = (vec((incarnation(), any::<u32>()), 0..9), vec(incarnation(), 0..7));
    (reach(), generation(), 0..NUMBER_MAX, index(), incarnation(), members, former).prop_map(
        |(at, generation, view, since, sequencer, members, (former, outgoing))| {
            let member =
                |(member_index, (id, join, is_keeper)): (u32, (MemberIncarnation, Join, bool))| {
                    let Join { place, next, is_lent, attempt, stream, .. } = join;
                    let member_index = MemberIndex(member_index);
                    ViewMember {
                        seat: member_index,
                        life: id,
                        place,
                        is_keeper,
                        next,
                        is_lent,
                        attempt,
                        stream,
                    }
                };
            let next_index = MemberIndex(members.len() as u32 + 3);
            let members = (2..).zip(members).map(member).collect();
            Roster {
                at,
                generation,
                view,
                since,
                opened: (at.epoch, sequencer),
                next_seat: next_index,
                members,
                former,
                outgoing,
            }
        },
    )
}

fn body() -> impl Strategy<Value = Body> {
    let state = (any::<[u8; 16]>(), any::<u64>());
    let state = state.prop_map(|(root, bytes)| StateName { root, bytes });
    let held = (reach(), any::<u32>(), reach()).prop_map(|(at, attempt, known)| {
        let (Reach { epoch, index }, settled) = (at, known.index);
        Held { epoch, attempt, index, settled }
    });
    let claim = (reach(), 0..NUMBER_MAX, reach(), intent());
    let claim = claim.prop_map(|(at, view, last, intent)| VoteRequest {
        epoch: at.epoch,
        view,
        last,
        intent,
    });
    let grant = (reach(), 0..NUMBER_MAX, incarnation(), intent())
        .prop_map(|(at, view, claimer, intent)| Vote { epoch: at.epoch, view, claimer, intent });
    prop_oneof![
        join().prop_map(Body::Join),
        Just(Body::Leave),
        any::<[u64; 2]>()
            .prop_map(|[stream, next]| { Body::Resume { stream: Incarnation(stream), next } }),
        (reach(), slice()).prop_map(|(at, slice)| {
            Body::Append(Append { epoch: at.epoch, settled: at.index, slice })
        }),
        (index(), state).prop_map(|(at, state)| Body::Offer { at, state }),
        held.prop_map(Body::Held),
        claim.prop_map(Body::Claim),
        grant.prop_map(Body::Grant),
        index().prop_map(|after| Body::Want { after }),
        (index(), slice()).prop_map(|(settled, slice)| Body::Segment(Segment { settled, slice })),
        Just(Body::Gone),
        Just(Body::NeedState),
        Just(Body::LeftOut),
        prop::option::of(0..1_u64 << 48)
            .prop_map(|from| Body::Follow { state_from: from.map(Index) }),
        roster().prop_map(|roster| Body::Welcome(Box::new(roster))),
    ]
}

fn message() -> impl Strategy<Value = Message> {
    (generation(), body()).prop_map(|(generation, body)| Message { generation, body })
}

proptest! {
    #[test]
    fn messages_round_trip_and_truncated_ones_are_rejected(
        from in incarnation(), message in message(),
    ) {
        let bytes = encode(from, &message);
        prop_assert!(parse(from.member, &bytes[..bytes.len() - 1]).is_err());
        prop_assert_eq!(parse(from.member, &bytes), Ok((from, message)));
    }

    #[test]
    fn a_mutated_message_that_parses_encodes_to_the_same_bytes(
        from in incarnation(), message in message(), place: prop::sample::Index, byte: u8,
    ) {
        let mut bytes = encode(from, &message);
        let place = place.index(bytes.len());
        bytes[place] = byte;
        if let Ok((from, other)) = parse(from.member, &bytes) {
            prop_assert_eq!(encode(from, &other), bytes);
        }
    }

    #[test]
    fn arbitrary_bytes_are_rejected_as_consensus_messages_or_round_trip(
        bytes in vec(any::<u8>(), 0..200),
    ) {
        if let Ok((from, message)) = parse(MemberId([1; 16]), &bytes) {
            prop_assert_eq!(encode(from, &message), bytes);
        }
    }

    #[test]
    fn the_bytes_to_sign_differ_if_the_message_or_sender_or_topic_differs(
        one in message(), other in message(), from in incarnation(), by in incarnation(),
    ) {
        let text = signed_text([1; 8], from, &one);
        prop_assert_eq!(one == other, text == signed_text([1; 8], from, &other));
        prop_assert_eq!(from == by, text == signed_text([1; 8], by, &one));
        prop_assert_ne!(text, signed_text([2; 8], from, &one));
    }
}

/// A vote's signature must be verifiable from the election certificate alone, without the original
/// vote message.
#[test]
fn an_election_certificate_yields_the_signed_bytes_and_signature_of_each_vote() {
    let member =
        |number| MemberIncarnation { member: MemberId([number; 16]), incarnation: Incarnation(1) };
    let generation = Generation { number: 1, founder: member(1) };
    let (epoch, view, claimer, intent) = (Term(7), 3, member(1), Intent::Lead);
    let body = Body::Grant(Vote { epoch, view, claimer, intent });
    let signed = signed_text([9; 8], member(2), &Message { generation, body });
    let grants_made = vec![(member(2), Signature([5; 96]))];
    let certificate =
        ElectionCertificate { generation, view, intent, claimer, grants: grants_made };
    let entries = vec![Entry { epoch, kind: Kind::Opened(certificate) }];
    let slice = Slice { before: Reach::default(), entries };
    let body = Body::Append(Append { epoch, settled: Index(0), slice });
    let found = votes([9; 8], &Message { generation, body });
    assert_eq!(found.len(), 1);
    assert_eq!((found[0].by, &found[0].text), (member(2), &signed));
    assert_eq!(found[0].signature, Signature([5; 96]));
}
