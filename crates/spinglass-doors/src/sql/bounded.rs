//! A socket with limits on a client: no message is too large or malformed, and no rows wait forever
//! for a slow reader.

use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use spinglass_agent::budget::{Budget, Charge};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use super::form::{self, First};

/// Maximum size of a client's message: a statement and its parameters.
pub(super) const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// Maximum size of a PostgreSQL client's startup message, in bytes.
const STARTUP_BYTES_MAX: usize = 10_000;
/// The number of bytes to read at a time.
const READ_BYTES: usize = 8 << 10;
/// The write timeout: how long a client may leave pending output unread before the write fails.
const TAKEN_WITHIN: Duration = Duration::from_secs(30);

/// A buffer of a SQL client's input that awaits the protocol decoder: complete messages, possibly
/// followed by a partial one.
#[derive(Debug, Default)]
struct Messages {
    bytes: BytesMut,
    /// The number of buffered bytes that belong to complete, validated messages.
    whole: usize,
    /// Whether the PostgreSQL startup message has arrived, after which every message begins with a
    /// type byte.
    has_begun: bool,
    /// Whether the first authentication message has arrived. The format of later ones depends on
    /// the authentication mechanism.
    has_login: bool,
}

impl Messages {
    /// Buffers bytes read from the socket, and validates each message that they complete.
    ///
    /// # Errors
    /// A message is too long, or malformed.
    fn admit(&mut self, read: &[u8]) -> io::Result<()> {
        self.bytes.extend_from_slice(read);
        while let Some(length) = self.next_length()? {
            self.whole += length;
        }
        Ok(())
    }

    /// The length of the next message, if it is complete.
    fn next_length(&mut self) -> io::Result<Option<usize>> {
        let rest = self.bytes.get(self.whole..).unwrap_or(&[]);
        let typed = usize::from(self.has_begun);
        let Some(declared) = rest.get(typed..).and_then(<[u8]>::first_chunk::<4>) else {
            return Ok(None);
        };
        let declared = u32::from_be_bytes(*declared) as usize;
        let most = if self.has_begun { MESSAGE_BYTES_MAX } else { STARTUP_BYTES_MAX };
        if declared > most {
            return Err(io::Error::other(format!("a message has {most} bytes at most")));
        }
        let head = typed + size_of::<u32>();
        let Some(message) = rest.get(..typed + declared) else { return Ok(None) };
        let body = message.get(head..).ok_or_else(malformed)?;
        let is_good = match message.first() {
            Some(kind) if self.has_begun => {
                let is_first_login = *kind == b'p' && !std::mem::replace(&mut self.has_login, true);
                if is_first_login { form::is_login(body) } else { form::is_good(*kind, body) }
            }
            _ => match form::first(body) {
                Some(first) => {
                    self.has_begun = first == First::Start;
                    true
                }
                None => false,
            },
        };
        if is_good { Ok(Some(message.len())) } else { Err(malformed()) }
    }

    /// Moves as many bytes of complete messages into `buffer` as fit. Returns whether any were
    /// moved.
    fn hand_on(&mut self, buffer: &mut ReadBuf<'_>) -> bool {
        let bytes = self.whole.min(buffer.remaining());
        buffer.put_slice(&self.bytes.split_to(bytes));
        self.whole -= bytes;
        if self.bytes.is_empty() {
            // Frees the memory of a long message.
            self.bytes = BytesMut::new();
        }
        bytes > 0
    }
}

fn malformed() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "a message does not have the form of its type")
}

/// A SQL client's socket that rejects oversized or malformed messages and times out stalled writes.
pub(super) struct Bounded<S> {
    inner: S,
    messages: Messages,
    /// The memory of a long message that is still arriving.
    charge: Charge,
    /// The time limit of a write that makes no progress.
    stuck: Option<Pin<Box<Sleep>>>,
    /// Whether writes have that limit.
    has_timeout: bool,
}

impl<S> Bounded<S> {
    /// Wraps a socket from which some bytes have been read already.
    ///
    /// # Errors
    /// These bytes are not a client's messages.
    pub(super) fn new(inner: S, read: &[u8], budget: &Budget) -> io::Result<Self> {
        let mut messages = Messages::default();
        messages.admit(read)?;
        Ok(Self { inner, messages, charge: budget.account(), stuck: None, has_timeout: true })
    }

    pub(super) const fn set_write_timeout(&mut self, has_timeout: bool) {
        self.has_timeout = has_timeout;
    }

    fn update_charge(&mut self) -> io::Result<()> {
        self.charge.resize_buffer(self.messages.bytes.capacity()).map_err(io::Error::other)
    }

    /// Applies the write timeout to `poll`: starts the timer if the write is pending, and clears it
    /// when the write makes progress.
    fn progress<T>(
        &mut self,
        cx: &mut Context<'_>,
        poll: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if poll.is_ready() || !self.has_timeout {
            self.stuck = None;
            return poll;
        }
        let stuck = self.stuck.get_or_insert_with(|| Box::pin(sleep(TAKEN_WITHIN)));
        ready!(stuck.as_mut().poll(cx));
        stuck.as_mut().reset(Instant::now() + TAKEN_WITHIN);
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Bounded<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let mut piece = [MaybeUninit::uninit(); READ_BYTES];
        while !self.messages.hand_on(buffer) {
            let mut read = ReadBuf::uninit(&mut piece);
            ready!(Pin::new(&mut self.inner).poll_read(cx, &mut read))?;
            if read.filled().is_empty() {
                break;
            }
            self.messages.admit(read.filled())?;
            self.update_charge()?;
        }
        self.update_charge()?;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Bounded<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.inner).poll_write(cx, bytes);
        self.progress(cx, poll)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let poll = Pin::new(&mut self.inner).poll_flush(cx);
        self.progress(cx, poll)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::io::AsyncWriteExt as _;

    use super::*;

    fn message(kind: u8, body: &[u8]) -> Vec<u8> {
        let length = u32::try_from(body.len() + 4).unwrap().to_be_bytes();
        [&[kind], &length[..], body].concat()
    }

    /// Feeds `bytes` to the message validator in chunks of `piece` bytes, and returns the bytes
    /// that it lets through.
    fn passed(bytes: &[u8], piece: usize) -> io::Result<Vec<u8>> {
        let (mut messages, mut all) = (Messages::default(), Vec::new());
        for piece in bytes.chunks(piece) {
            messages.admit(piece)?;
            let mut space = [0; 7];
            let mut buffer = ReadBuf::new(&mut space);
            while messages.hand_on(&mut buffer) {
                all.extend_from_slice(buffer.filled());
                buffer.clear();
            }
        }
        Ok(all)
    }

    #[tokio::test]
    async fn a_blocked_write_starts_the_timeout_only_if_that_is_on() {
        let (ours, _theirs) = tokio::io::duplex(1);
        let mut socket = Bounded::new(ours, &[], &Budget::default()).unwrap();
        for has_timeout in [false, true] {
            socket.set_write_timeout(has_timeout);
            assert!(socket.write_all(b"ab").now_or_never().is_none());
            assert_eq!(socket.stuck.is_some(), has_timeout);
        }
    }

    #[test]
    fn the_postgres_reader_yields_only_complete_valid_messages_at_any_read_size() {
        let mut all = [8_u32.to_be_bytes(), [4, 210, 22, 47]].concat();
        all.extend([9_u32.to_be_bytes().as_slice(), &[0, 3, 0, 0, 0]].concat());
        all.extend(message(b'Q', &[&[b'a'; 99][..], b"\0"].concat()));
        all.extend(message(b'S', b""));
        let long = [&all[..], b"Q", &(1_u32 << 21).to_be_bytes()].concat();
        let short = [&all[..], b"S\0\0\0\x03"].concat();
        let odd = [&all[..], &message(b'E', b"\0\0\0")].concat();
        for piece in 1..20 {
            assert_eq!(passed(&all, piece).unwrap(), all);
            let end = all.len() - 1;
            assert_eq!(passed(&all[..end], piece).unwrap(), all[..end - 4], "no part of one");
            for bad in [&long, &short, &odd] {
                assert!(passed(bad, piece).is_err());
            }
        }
        assert!(passed(&20_000_u32.to_be_bytes(), 4).is_err());
    }
}
