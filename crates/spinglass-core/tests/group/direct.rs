//! Direct datagrams.

use super::*;

#[test]
fn a_direct_datagram_is_accepted_only_unchanged_and_by_its_recipient() {
    let mut group = Group::new(3, &Config::lan(), 0);
    group.run(Duration::from_secs(3));
    let (now, ids) = (group.now(), [0, 1, 2].map(|at| group.nodes[at].0.node().id()));
    let payload = vec![7; group.nodes[0].0.node().direct_bytes_max()];
    // Any member can seal in another's name, so the changed datagrams have valid seals.
    for (to, named, last, is_accepted) in
        [(1, 1, 7, true), (2, 1, 7, false), (2, 2, 7, false), (1, 1, 8, false)]
    {
        let (sender, outside) = &mut group.nodes[0];
        sender.send_direct(now, ids[1], address(1), &payload);
        sender.drain(now, outside);
        // A request for an acknowledgment may follow it.
        let (_, mut bytes) = outside.sent.drain(..).max_by_key(|(_, bytes)| bytes.len()).unwrap();
        assert!(bytes.len() <= 1200);
        let header_bytes = if bytes[0] & 0x80 == 0 { 16 } else { 44 };
        let (header, sealed) = bytes.split_at_mut(header_bytes);
        let (frames, tag) = sealed.split_last_chunk_mut().unwrap();
        let recipient = frames.len() - payload.len() - 64 - 16;
        frames[recipient..][..16].copy_from_slice(&ids[named].0);
        *frames.last_mut().unwrap() = last;
        let counter = header.iter().rev().take(6).fold(0, |all, it| all << 8 | u64::from(*it));
        let mut crypto = Checksum { own: 0, keys: BTreeMap::new() };
        let key = crypto.link_key(Epoch(0), &ids[0], &Salt([0; 16]), 0).unwrap();
        *tag = crypto.seal(key, counter, header, frames);
        let receiver = group.nodes[to].0.node_mut();
        receiver.handle_datagrams(now, &mut [Datagram { from: address(0), bytes: &mut bytes }]);
        let received = receiver.poll_direct().map(|it| (it.sender, it.payload));
        assert_eq!(received, is_accepted.then(|| (ids[0], payload.clone())));
    }
}

#[test]
fn direct_datagrams_of_one_size_share_an_offloaded_send_and_arrive_in_order() {
    let mut group = Group::new(3, &Config::lan(), 0);
    group.run(Duration::from_secs(3));
    let (now, sender) = (group.now(), &mut group.nodes[0].0);
    let bytes = sender.node().unsigned_bytes_max();
    // A run ends at another member, before a longer datagram, and after a shorter one.
    let sizes = [(1, bytes), (1, bytes), (1, bytes), (2, bytes), (1, bytes - 1), (1, bytes)];
    let mut sent = [Vec::new(), Vec::new(), Vec::new()];
    for (number, (to, size)) in sizes.into_iter().enumerate() {
        let payload = vec![number as u8; size];
        sender.send_unsigned(now, address(to), false, &payload);
        sent[to].push(payload);
    }
    group.nodes[0].1.longest_run = 0;
    group.run(Duration::from_millis(50));
    assert!(group.nodes[0].1.longest_run >= 2);
    for to in [1, 2] {
        let received = std::iter::from_fn(|| group.nodes[to].0.node_mut().poll_unsigned());
        assert_eq!(Vec::from_iter(received.map(|(_, payload)| payload)), sent[to]);
    }
}
