//! Wakes Python without calling it: a socket that is readable while calls are ready to be polled.

use std::collections::BTreeSet;
use std::io::{self, Read as _, Write as _};
use std::os::fd::{AsRawFd as _, RawFd};
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};

use pyo3::prelude::*;

use crate::runtime::locked;

struct Shared {
    reader: UnixStream,
    writer: UnixStream,
    /// The tokens of the calls that have been woken and are ready to be polled, at most one per
    /// call.
    tokens: Mutex<BTreeSet<usize>>,
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Wakeups(Arc<Shared>);

impl Wakeups {
    pub(crate) fn waker(&self, token: usize) -> Waker {
        Arc::new(CallWaker { shared: Arc::clone(&self.0), token }).into()
    }
}

#[pymethods]
impl Wakeups {
    #[new]
    fn new() -> io::Result<Self> {
        let (reader, writer) = UnixStream::pair()?;
        reader.set_nonblocking(true)?;
        writer.set_nonblocking(true)?;
        Ok(Self(Arc::new(Shared { reader, writer, tokens: Mutex::default() })))
    }

    fn fileno(&self) -> RawFd {
        self.0.reader.as_raw_fd()
    }

    /// Drains and returns the tokens of the asynchronous calls that are ready to be polled again.
    fn take(&self) -> Vec<usize> {
        // The socket is read first: the other order could consume the byte of a later token.
        let _ = (&self.0.reader).read(&mut [0; 64]);
        std::mem::take(&mut *locked(&self.0.tokens)).into_iter().collect()
    }
}

struct CallWaker {
    shared: Arc<Shared>,
    token: usize,
}

impl Wake for CallWaker {
    fn wake(self: Arc<Self>) {
        let mut tokens = locked(&self.shared.tokens);
        let is_first = tokens.is_empty();
        tokens.insert(self.token);
        drop(tokens);
        if is_first {
            // A full socket is readable already.
            let _ = (&self.shared.writer).write(&[0]);
        }
    }
}
