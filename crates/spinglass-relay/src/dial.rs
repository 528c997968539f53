//! TCP connections to a name with several addresses, by the method of RFC 8305 ("happy eyeballs"):
//! an address that doesn't answer costs [`NEXT_AFTER`], not the connection.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::sleep;

/// The delay before a parallel connection attempt to the host's next address starts (Happy
/// Eyeballs) [RFC 8305 §5].
const NEXT_AFTER: Duration = Duration::from_millis(250);
/// The maximum number of resolved addresses to dial for one host name. With attempts [`NEXT_AFTER`]
/// apart, all start within the relay handshake timeout.
const ADDRESSES_MAX: usize = 16;

/// Connects to the address of the host that answers first.
///
/// # Errors
/// The name has no address, or no address accepts: the error is then that of the first failure.
pub(crate) async fn dial(host: &str, port: u16) -> io::Result<TcpStream> {
    dial_any(in_turn(lookup_host((host, port)).await?.collect())).await
}

async fn dial_any(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut waiting = addresses.into_iter().take(ADDRESSES_MAX);
    let mut trying = FuturesUnordered::new();
    let mut failure = None;
    loop {
        let Some(address) = waiting.next() else {
            // All addresses have been tried: wait for the first that accepts.
            while let Some(tried) = trying.next().await {
                match tried {
                    Ok(stream) => return Ok(stream),
                    Err(error) => failure = failure.or(Some(error)),
                }
            }
            let nowhere = || io::Error::new(io::ErrorKind::NotFound, "the name has no address");
            return Err(failure.unwrap_or_else(nowhere));
        };
        trying.push(TcpStream::connect(address));
        tokio::select! {
            Some(tried) = trying.next() => match tried {
                Ok(stream) => return Ok(stream),
                Err(error) => failure = failure.or(Some(error)),
            },
            () = sleep(NEXT_AFTER) => (),
        }
    }
}

/// Interleaves IPv6 and IPv4 addresses, keeping the resolver's order within each family, because a
/// whole family is often unreachable.
fn in_turn(addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let is_first_kind =
        |it: &SocketAddr| addresses.first().map(SocketAddr::is_ipv6) == Some(it.is_ipv6());
    let (mut first, mut second) = (Vec::new(), Vec::new());
    for address in &addresses {
        if is_first_kind(address) { first.push(*address) } else { second.push(*address) }
    }
    let mut ordered = Vec::with_capacity(addresses.len());
    let (mut first, mut second) = (first.into_iter(), second.into_iter());
    loop {
        let pair = (first.next(), second.next());
        if pair == (None, None) {
            return ordered;
        }
        ordered.extend(pair.0.into_iter().chain(pair.1));
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn dialing_alternates_between_ipv6_and_ipv4_addresses() {
        let order = |addresses: &str| {
            let addresses = addresses.split(' ').map(|it| it.parse().unwrap()).collect();
            let ordered = in_turn(addresses).into_iter().map(|it| it.to_string());
            ordered.collect::<Vec<_>>().join(" ")
        };
        let (six, four) = ("[::1]:1 [::2]:1 [::3]:1", "1.0.0.1:1 1.0.0.2:1");
        assert_eq!(order(six), six);
        assert_eq!(order(&format!("{six} {four}")), "[::1]:1 1.0.0.1:1 [::2]:1 1.0.0.2:1 [::3]:1");
        assert_eq!(order(&format!("{four} [::1]:1")), "1.0.0.1:1 [::1]:1 1.0.0.2:1");
    }

    /// Checks that dialing moves past an unresponsive address. A listener with a full backlog
    /// stands in for a host that is down, as it ignores connection attempts.
    #[tokio::test]
    async fn an_unresponsive_address_does_not_block_dialing_the_next_one() {
        let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None);
        let socket = socket.unwrap();
        socket.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        socket.listen(0).unwrap();
        let silent: SocketAddr = socket.local_addr().unwrap().as_socket().unwrap();
        let _fills = std::net::TcpStream::connect(silent).unwrap();
        let there = TcpListener::bind("127.0.0.1:0").unwrap();
        let there = there.local_addr().unwrap();
        let refuses = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let stream = dial_any(vec![silent, refuses, there]).await.unwrap();
        assert_eq!(stream.peer_addr().unwrap(), there);
        let error = dial_any(vec![refuses]).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
        assert_eq!(dial_any(Vec::new()).await.unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
