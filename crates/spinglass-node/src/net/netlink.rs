//! Lists interface addresses through Linux's `rtnetlink(7)`.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType};

use crate::net::interfaces::InterfaceAddress;

/// The `NLMSG_DONE` message type of `rtnetlink(7)`, which ends a dump. Further message types and
/// flags follow.
const END: u16 = 3;
const NEW_ADDRESS: u16 = 20;
const GET_ADDRESSES: u16 = 22;
const REQUEST_ALL: u16 = 0x301;
/// The netlink attribute for an interface's address, or its peer's on a point-to-point link.
/// `IFA_LOCAL` is the local address.
const IFA_ADDRESS: u16 = 1;
const IFA_LOCAL: u16 = 2;
/// The netlink flags of an address that is still tentative, or that failed duplicate address
/// detection.
const IFA_UNUSABLE: u8 = 0x40 | 0x08;
/// The size in bytes of a netlink message header. `ADDRESS_HEAD` is that of the address header that
/// follows it.
const MESSAGE_HEAD: usize = 16;
const ADDRESS_HEAD: usize = 8;
/// The size of the kernel's largest netlink response. At most `ANSWERS_MAX` are read, enough for
/// about 30,000 addresses.
const ANSWER_BYTES: usize = 32 << 10;
const ANSWERS_MAX: usize = 64;

/// The addresses of all interfaces.
///
/// # Errors
/// The system does not let this process ask.
pub(crate) fn addresses() -> io::Result<Vec<InterfaceAddress>> {
    let (family, flags) = (AddressFamily::NETLINK, SocketFlags::CLOEXEC);
    let socket = rustix::net::socket_with(family, SocketType::RAW, flags, None)?;
    let mut request = Vec::with_capacity(MESSAGE_HEAD + ADDRESS_HEAD);
    request.extend(((MESSAGE_HEAD + ADDRESS_HEAD) as u32).to_ne_bytes());
    request.extend(GET_ADDRESSES.to_ne_bytes());
    request.extend(REQUEST_ALL.to_ne_bytes());
    request.resize(MESSAGE_HEAD + ADDRESS_HEAD, 0);
    rustix::net::send(&socket, &request, SendFlags::empty())?;
    let (mut found, mut answer) = (Vec::new(), vec![0; ANSWER_BYTES]);
    for _ in 0..ANSWERS_MAX {
        let (bytes, _) = rustix::net::recv(&socket, answer.as_mut_slice(), RecvFlags::DONTWAIT)?;
        if read(answer.get(..bytes).unwrap_or_default(), &mut found) {
            break;
        }
    }
    Ok(found)
}

/// Parses a netlink response and appends its addresses to `found`. Returns whether the listing has
/// ended.
fn read(mut messages: &[u8], found: &mut Vec<InterfaceAddress>) -> bool {
    while let Some((head, kind)) = number(messages, 0).zip(short(messages, 4)) {
        if kind != NEW_ADDRESS {
            // The end of the list, or an error, which ends it, too.
            return kind <= END;
        }
        let length = head as usize;
        let Some(body) = messages.get(MESSAGE_HEAD..length) else { return true };
        found.extend(address(body));
        messages = messages.get(length.next_multiple_of(4)..).unwrap_or_default();
    }
    false
}

/// Parses the body of a netlink address message; `None` if it is malformed or the address is
/// unusable.
fn address(body: &[u8]) -> Option<InterfaceAddress> {
    let (flags, interface) = (*body.get(2)?, number(body, 4)?);
    let (mut own, mut attributes) = (None, body.get(ADDRESS_HEAD..)?);
    while let Some((length, kind)) = short(attributes, 0).zip(short(attributes, 2)) {
        let Some(value) = attributes.get(4..length.into()) else { break };
        if kind == IFA_LOCAL || kind == IFA_ADDRESS && own.is_none() {
            own = ip(value);
        }
        attributes = attributes.get(usize::from(length).next_multiple_of(4)..).unwrap_or_default();
    }
    own.filter(|_| flags & IFA_UNUSABLE == 0).map(|ip| InterfaceAddress { interface, ip })
}

fn ip(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(|it| Ipv4Addr::from(it).into());
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(|it| Ipv6Addr::from(it).into())).ok()
}

fn number(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_ne_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

fn short(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_ne_bytes(bytes.get(at..at + 2)?.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsing_terminates_on_truncated_or_malformed_netlink_messages() {
        let mut message = Vec::new();
        message.extend(32_u32.to_ne_bytes());
        message.extend(NEW_ADDRESS.to_ne_bytes());
        message.resize(MESSAGE_HEAD, 0);
        message.extend([2, 24, 0, 0, 7, 0, 0, 0]);
        message.extend(8_u16.to_ne_bytes());
        message.extend(IFA_LOCAL.to_ne_bytes());
        message.extend([192, 0, 2, 1]);
        let mut found = Vec::new();
        assert!(!read(&message, &mut found));
        let interface = u32::from_ne_bytes([7, 0, 0, 0]);
        assert_eq!(found, [InterfaceAddress { interface, ip: [192, 0, 2, 1].into() }]);
        for length in 0..message.len() {
            read(&message[..length], &mut found);
        }
        message[0] = 0;
        assert!(read(&message, &mut found), "a message that ends before it begins");
    }
}
