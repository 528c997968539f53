//! `spinglass send` and `spinglass recv`: a pipe from one machine's standard input to the standard
//! output of many.

mod dedup;
mod feed;
mod input;
mod jobs;
mod ordered;
mod quorum;
mod recv;
mod replay;
mod send;
mod subject;

pub(crate) use self::input::Input;
pub(crate) use self::recv::{Recv, recv};
pub(crate) use self::send::{Send, send};

const NEEDS_AGENT: &str = "acknowledgements and journals need this machine's agent: start one, and \
                           leave out the options from Membership onwards";

/// Parses the character that ends a message's key.
fn separator(text: &str) -> Result<u8, String> {
    match text.as_bytes() {
        [separator] => Ok(*separator),
        _ => Err("the separator must be one character, such as = or a space".into()),
    }
}
