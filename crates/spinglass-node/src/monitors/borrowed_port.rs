//! Lets a program use a seed's address until that address's agent starts.
//!
//! The program listens at an abstract Unix socket that is named after the address. Such names, like
//! ports, belong to a network namespace and end with their process. A member that must have the
//! address sends a datagram there, and the program moves to another port.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::net::UnixDatagram;

use crate::env::sleep;
use crate::error::StartError;
use crate::net::listeners::loan_name;
use crate::net::socket::{BatchedSocket, MulticastPath};
use crate::net::{abstract_socket, interfaces};
use crate::runtime::inbox::Command;
use crate::shared::Shared;

/// The maximum number of attempts to bind an address that another local member holds temporarily.
/// On a busy machine it may be slow to release it.
const ATTEMPTS: u32 = 250;
const RETRY_AFTER: Duration = Duration::from_millis(20);

/// A temporarily held seed address, with the Unix socket on which another local member can request
/// its release.
#[derive(Debug)]
pub(crate) struct Loan {
    address: SocketAddr,
    requests: UnixDatagram,
}

/// A member's bound UDP socket, with whether its address is held temporarily or was taken over from
/// another local member.
#[derive(Debug)]
pub(crate) struct Bound {
    pub(crate) socket: BatchedSocket,
    /// Listens for requests to release a temporarily held address. If `None`, no other member can
    /// claim the address.
    pub(crate) loan: Option<Loan>,
    /// Whether another member has just given the address up, and will now contact this one.
    pub(crate) had_borrower: bool,
}

/// Binds a free address temporarily, and opens a socket on which another local member can request
/// its release.
pub(crate) fn borrow(
    address: SocketAddr,
    multicast: Option<MulticastPath>,
) -> Result<Bound, StartError> {
    let socket = BatchedSocket::bind(address, multicast)?;
    let requests = abstract_socket::bind(&loan_name(address)).and_then(UnixDatagram::from_std);
    let loan = requests.ok().map(|requests| Loan { address, requests });
    Ok(Bound { socket, loan, had_borrower: false })
}

/// Binds a socket to `address`, first asking any local member that holds it temporarily to move to
/// another port.
pub(crate) async fn claim(
    address: SocketAddr,
    multicast: Option<MulticastPath>,
) -> Result<Bound, StartError> {
    let bind = |had_borrower| {
        let socket = BatchedSocket::bind(address, multicast)?;
        Ok(Bound { socket, loan: None, had_borrower })
    };
    let mut was_borrowed = false;
    for attempt in 0..ATTEMPTS {
        match bind(attempt > 0) {
            Err(StartError::AddressInUse(_)) => (),
            bound => return bound,
        }
        // One more attempt covers a borrower that is between binding its two sockets, or has just
        // closed one of them.
        let is_borrowed = ask_borrowers(address);
        sleep(RETRY_AFTER).await;
        if !std::mem::replace(&mut was_borrowed, is_borrowed) && !is_borrowed {
            break;
        }
    }
    bind(true)
}

/// Asks local members that temporarily hold an address overlapping `address` to release it. Returns
/// whether there are any.
fn ask_borrowers(address: SocketAddr) -> bool {
    let mut ips = vec![address.ip()];
    if address.ip().is_unspecified() {
        ips.push(Ipv4Addr::LOCALHOST.into());
        ips.extend(interfaces::addresses().unwrap_or_default().iter().map(|entry| entry.ip));
    }
    let ask = |ip| abstract_socket::notify(&loan_name(SocketAddr::new(ip, address.port())));
    ips.into_iter().fold(false, |any, ip| ask(ip) | any)
}

impl Loan {
    /// Waits until another member claims the temporarily held address, then moves this member to a
    /// free port on the same IP.
    pub(crate) async fn serve(self, multicast: Option<MulticastPath>, shared: Arc<Shared>) {
        while self.requests.recv(&mut [0]).await.is_ok() {
            let Ok(socket) = BatchedSocket::bind((self.address.ip(), 0).into(), multicast) else {
                continue;
            };
            tracing::info!(address = %self.address, "giving up the seed's address");
            shared.seeds.lose_own();
            if shared.inbox.command(Command::MovePort(Box::new(socket))).is_ok() {
                // The claimant goes on trying for as long as this loan listens.
                shared.act(move |driver, now| driver.add_seeds(now, &[self.address])).await;
            }
            return;
        }
    }
}
