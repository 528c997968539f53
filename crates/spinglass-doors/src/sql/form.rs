//! Checks that a client's message is well-formed, by its type in PostgreSQL's protocol 3.0.
//!
//! `pgwire` trusts the lengths and counts inside messages, and panics if they lead beyond the
//! message. So no such message may reach it.

/// The code that a PostgreSQL cancel request carries in place of the protocol version. The next two
/// constants are the codes of encryption requests.
const CANCEL: u32 = 80_877_102;
const TLS: u32 = 80_877_103;
const KERBEROS: u32 = 80_877_104;
/// Maximum length of the key in a request to cancel (protocol 3.2).
const CANCEL_KEY_MAX: usize = 256;

/// The kind of a message that a PostgreSQL client sends at the start of a connection, without a
/// type byte.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum First {
    /// A request for TLS or Kerberos encryption. Another message without a type byte follows.
    Request,
    /// A startup message, or a request to cancel the statement of another connection.
    Start,
}

/// Classifies a connection's opening message, which has no type byte. Returns `None` if it is
/// malformed.
pub(super) fn first(body: &[u8]) -> Option<First> {
    let mut form = Form(body);
    match form.number()? {
        TLS | KERBEROS => form.end().then_some(First::Request),
        CANCEL => (8..=4 + CANCEL_KEY_MAX).contains(&form.0.len()).then_some(First::Start),
        _ => {
            // Pairs of names and values, ended by an empty name.
            while !form.text()?.is_empty() {
                form.text()?;
            }
            form.end().then_some(First::Start)
        }
    }
}

/// Whether a message's body is well-formed for its type.
pub(super) fn is_good(kind: u8, body: &[u8]) -> bool {
    let mut form = Form(body);
    let read = match kind {
        b'Q' | b'f' => form.text().map(drop),
        b'P' => form.parse(),
        b'B' => form.bind(),
        b'C' | b'D' => form.take(1).and_then(|_| form.text()).map(drop),
        b'E' => form.text().and_then(|_| form.number()).map(drop),
        b'H' | b'S' | b'X' | b'c' => Some(()),
        b'p' | b'd' => return true,
        _ => None,
    };
    read.is_some() && form.end()
}

/// Whether a message can be the first one of a SASL login.
pub(super) fn is_login(body: &[u8]) -> bool {
    let mut form = Form(body);
    form.text().and_then(|_| form.value()).is_some() && form.end()
}

/// A cursor over the unread part of a message's body, used to validate its fields.
struct Form<'a>(&'a [u8]);

impl<'a> Form<'a> {
    fn take(&mut self, bytes: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(bytes)?;
        self.0 = rest;
        Some(taken)
    }

    fn number(&mut self) -> Option<u32> {
        self.take(4)?.try_into().ok().map(u32::from_be_bytes)
    }

    fn count(&mut self) -> Option<usize> {
        let bytes = self.take(2)?.try_into().ok()?;
        Some(usize::from(u16::from_be_bytes(bytes)))
    }

    /// Reads a NUL-terminated string, and returns it without the terminator.
    fn text(&mut self) -> Option<&'a [u8]> {
        let length = self.0.iter().position(|byte| *byte == 0)?;
        let text = self.take(length)?;
        self.take(1)?;
        Some(text)
    }

    /// Skips a length-prefixed value. The length -1 stands for NULL.
    fn value(&mut self) -> Option<()> {
        match i32::from_be_bytes(self.number()?.to_be_bytes()) {
            -1 => Some(()),
            length => self.take(usize::try_from(length).ok()?).map(drop),
        }
    }

    fn parse(&mut self) -> Option<()> {
        self.text()?;
        self.text()?;
        let types = self.count()?;
        self.take(4 * types).map(drop)
    }

    fn bind(&mut self) -> Option<()> {
        self.text()?;
        self.text()?;
        let formats = self.count()?;
        self.take(2 * formats)?;
        for _ in 0..self.count()? {
            self.value()?;
        }
        let formats = self.count()?;
        self.take(2 * formats).map(drop)
    }

    const fn end(&self) -> bool {
        self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn postgres_client_messages_are_valid_only_at_their_exact_length() {
        let bind = b"\0p\0\0\x01\0\x01\0\x02\0\0\0\x01a\xff\xff\xff\xff\0\x01\0\0";
        let messages: [(u8, &[u8]); 8] = [
            (b'Q', b"SELECT 1\0"),
            (b'P', b"p\0SELECT $1\0\0\x01\0\0\0\x17"),
            (b'B', bind),
            (b'C', b"Sp\0"),
            (b'D', b"P\0"),
            (b'E', b"\0\0\0\0\x07"),
            (b'S', b""),
            (b'f', b"no\0"),
        ];
        for (kind, body) in messages {
            assert!(is_good(kind, body), "{}", char::from(kind));
            assert!(!is_good(kind, &[body, b"\0"].concat()), "{} and more", char::from(kind));
            for length in 0..body.len() {
                assert!(!is_good(kind, &body[..length]), "{length} of {}", char::from(kind));
            }
        }
        assert!(!is_good(b'?', b""));
        let negative = b"\0\0\0\0\0\x01\xff\xff\xff\xfe\0\0";
        assert!(!is_good(b'B', negative), "only -1 is a length below 0");
    }

    #[test]
    fn startup_tls_and_cancel_requests_are_recognized_as_first_messages() {
        let start = b"\0\x03\0\0user\0me\0\0";
        assert_eq!(first(start), Some(First::Start));
        assert_eq!(first(&start[..10]), None);
        assert_eq!(first(&TLS.to_be_bytes()), Some(First::Request));
        let cancel = [&CANCEL.to_be_bytes()[..], &[0; 8]].concat();
        assert_eq!(first(&cancel), Some(First::Start));
        assert_eq!(first(&cancel[..8]), None);
        assert_eq!(first(b""), None);
    }

    #[test]
    fn a_sasl_initial_response_needs_a_mechanism_and_a_correct_length() {
        assert!(is_login(b"SCRAM-SHA-256\0\0\0\0\x03n,,"));
        assert!(is_login(b"SCRAM-SHA-256\0\xff\xff\xff\xff"));
        assert!(!is_login(b"SCRAM-SHA-256\0\0\0\0\x04n,,"));
        assert!(!is_login(b"SCRAM-SHA-256\0\0\0"));
    }
}
