//! Records a node's run, so that the simulator can replay it bit for bit.
//!
//! One log has the calls to the core and the answers of the cryptography, in their order. A
//! separate thread writes it, so that the disk slows the task only if it is slower than the
//! recording. A disk that fails or hangs ends the recording, and the node continues.

use std::borrow::Cow;
use std::fmt;
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, Offer, PublicKey, Salt, SealedKey, Signature, TAG_BYTES,
};
use spinglass_core::identity::{Chain, Claims, Refusal};
use spinglass_core::record::{Entry, Recorder};

use crate::alarms::{Alarm, Alarms};
use crate::env::Instant;

/// The number of recorded bytes to buffer before passing them to the writer thread.
const CHUNK_BYTES: usize = 256 << 10;
/// The age at which a partly filled buffer goes to the writer thread, so that a crash loses little
/// of the recording.
const CHUNK_AGE_MAX: Duration = Duration::from_secs(1);
/// The maximum number of recording chunks queued for the disk: 64 MiB, or four minutes on an idle
/// node. Beyond it the event loop blocks, since a recording must have no gaps.
const CHUNKS_MAX: usize = 256;
/// The longest that the event loop blocks on the recording's disk: far below the time after which
/// other members would suspect this one.
const STALL_MAX: Duration = Duration::from_secs(1);
/// The longest wait for each chunk of the recording to be written at shutdown, when the node has
/// nothing else to do.
const CLOSING_STALL_MAX: Duration = Duration::from_secs(10);

/// The recording of one node's run, for replay in the simulator. Clones append to the same file.
#[derive(Clone)]
pub(crate) struct Log(Arc<Mutex<Gathered>>);

struct Gathered {
    bytes: Vec<u8>,
    since: Instant,
    /// The handle to the writer thread; `None` once the recording has ended.
    writer: Option<Writer>,
    path: PathBuf,
    alarms: Arc<Alarms>,
}

/// The event loop's handle to the thread that writes the recording to disk.
struct Writer {
    chunks: Sender<Vec<u8>>,
    results: Receiver<io::Result<()>>,
    /// The number of chunks sent to the writer thread whose write results are outstanding.
    pending: usize,
}

impl Log {
    /// Starts recording the node's run to a file for later replay, overwriting any existing file.
    ///
    /// # Errors
    /// The file can't be made.
    pub(crate) fn create(path: &Path, alarms: &Arc<Alarms>) -> io::Result<Self> {
        // A recording has messages in the clear.
        let file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        if file.metadata()?.is_file() {
            // An earlier file keeps its mode. Some file systems have no modes.
            let _ = file.set_permissions(Permissions::from_mode(0o600));
        }
        Self::start(file, path, alarms)
    }

    fn start(
        file: impl Write + Send + 'static,
        path: &Path,
        alarms: &Arc<Alarms>,
    ) -> io::Result<Self> {
        Ok(Self(Arc::new(Mutex::new(Gathered {
            bytes: Vec::new(),
            since: Instant::now(),
            writer: Some(Writer::start(file)?),
            path: path.to_owned(),
            alarms: Arc::clone(alarms),
        }))))
    }

    fn lock(&self) -> MutexGuard<'_, Gathered> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn append(&self, entry: &Entry<'_>) {
        let mut gathered = self.lock();
        if gathered.writer.is_none() {
            return;
        }
        entry.encode(&mut gathered.bytes);
        if gathered.bytes.len() >= CHUNK_BYTES || gathered.since.elapsed() >= CHUNK_AGE_MAX {
            gathered.hand_over(CHUNKS_MAX, STALL_MAX);
        }
    }
}

impl Gathered {
    /// Passes the buffered bytes to the writer thread. If writing fails, ends the recording and
    /// raises an alarm.
    fn hand_over(&mut self, pending_max: usize, timeout: Duration) {
        let Some(writer) = &mut self.writer else { return };
        let capacity = self.bytes.capacity();
        let chunk = std::mem::replace(&mut self.bytes, Vec::with_capacity(capacity));
        self.since = Instant::now();
        if let Err(error) = writer.write(chunk, pending_max, timeout) {
            let problem = format!("the recording {} ends here: {error}", self.path.display());
            let advice = "the recorded part can be replayed; check the disk and its free space, \
                          and restart for a new recording";
            self.alarms.raise(Alarm::new("record", problem, advice));
            self.writer = None;
        }
    }
}

impl Drop for Gathered {
    fn drop(&mut self) {
        self.hand_over(0, CLOSING_STALL_MAX);
    }
}

impl Writer {
    fn start(mut file: impl Write + Send + 'static) -> io::Result<Self> {
        let ((chunks, waiting), (written, results)) = (channel::<Vec<u8>>(), channel());
        std::thread::Builder::new().name("spinglass-record".into()).spawn(move || {
            for chunk in waiting {
                let result = file.write_all(&chunk);
                let has_failed = result.is_err();
                // After a stall nobody receives it, and the waiting chunks are still worth writing.
                let _ = written.send(result);
                if has_failed {
                    return;
                }
            }
        })?;
        Ok(Self { chunks, results, pending: 0 })
    }

    /// Queues a chunk of the recording for the writer thread, and blocks until at most
    /// `pending_max` chunks are unwritten.
    fn write(&mut self, chunk: Vec<u8>, pending_max: usize, timeout: Duration) -> io::Result<()> {
        // If the thread has ended, its error is among the results.
        let _ = self.chunks.send(chunk);
        self.pending += 1;
        for result in self.results.try_iter() {
            self.pending -= 1;
            result?;
        }
        while self.pending > pending_max {
            let stalled = |_| io::Error::new(io::ErrorKind::TimedOut, "the disk does not respond");
            self.results.recv_timeout(timeout).map_err(stalled)??;
            self.pending -= 1;
        }
        Ok(())
    }
}

impl fmt::Debug for Log {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Log")
    }
}

impl Recorder for Log {
    fn record(&mut self, entry: &Entry<'_>) {
        self.append(entry);
    }
}

/// Wraps a cryptography provider and records the results of its calls for replay, but never a
/// secret key.
#[derive(Debug)]
pub struct RecordingCrypto<C> {
    crypto: C,
    log: Log,
}

impl<C: Crypto> RecordingCrypto<C> {
    pub(crate) const fn new(crypto: C, log: Log) -> Self {
        Self { crypto, log }
    }

    fn exchanged(&self, answer: Option<&[u8]>) {
        self.log.append(&Entry::Exchanged(answer.map(Cow::Borrowed)));
    }
}

impl<C: Crypto> Crypto for RecordingCrypto<C> {
    fn public_key(&self) -> PublicKey {
        self.crypto.public_key()
    }

    fn sign(&mut self, message: &[u8]) -> Signature {
        let signature = self.crypto.sign(message);
        self.log.append(&Entry::Signed(signature.0));
        signature
    }

    fn verify(&mut self, signer: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        let good = self.crypto.verify(signer, message, signature);
        self.log.append(&Entry::Verified(good));
        good
    }

    /// Hashes a message without recording the result, since a replay computes the same hash.
    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        self.crypto.hash(domain, message)
    }

    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        self.crypto.hash_many(domain, messages, hashes);
    }

    fn link_key(
        &mut self,
        epoch: Epoch,
        sender: &MemberId,
        salt: &Salt,
        generation: u32,
    ) -> Option<LinkKey> {
        let key = self.crypto.link_key(epoch, sender, salt, generation);
        self.log.append(&Entry::LinkKey(key.map(|key| key.0)));
        key
    }

    fn forget(&mut self, key: LinkKey) {
        self.crypto.forget(key);
    }

    fn new_epoch(&mut self, epoch: Epoch) -> Option<Hash> {
        let hash = self.crypto.new_epoch(epoch);
        self.exchanged(hash.as_ref().map(|hash| &hash.0[..]));
        hash
    }

    fn epoch_hash(&mut self, epoch: Epoch) -> Option<Hash> {
        let hash = self.crypto.epoch_hash(epoch);
        self.exchanged(hash.as_ref().map(|hash| &hash.0[..]));
        hash
    }

    fn offer(&mut self) -> Offer {
        let offer = self.crypto.offer();
        self.exchanged(Some(&offer.0));
        offer
    }

    fn seal_epoch(&mut self, epoch: Epoch, to: &Offer, context: &[u8]) -> Option<SealedKey> {
        let sealed = self.crypto.seal_epoch(epoch, to, context);
        self.exchanged(sealed.as_ref().map(|sealed| &sealed.0[..]));
        sealed
    }

    fn open_epoch(
        &mut self,
        epoch: Epoch,
        sealed: &SealedKey,
        context: &[u8],
        expected: &Hash,
    ) -> bool {
        let is_it = self.crypto.open_epoch(epoch, sealed, context, expected);
        self.exchanged(is_it.then_some(&[]));
        is_it
    }

    fn forget_epoch(&mut self, epoch: Epoch) {
        self.crypto.forget_epoch(epoch);
    }

    fn add_revocations(&mut self, list: &[u8], certifiers: &[&[u8]]) -> Result<Hash, Refusal> {
        let issuer = self.crypto.add_revocations(list, certifiers);
        self.exchanged(issuer.as_ref().ok().map(|issuer| &issuer.0[..]));
        issuer
    }

    fn trust_roots(&mut self, roots: &[Vec<u8>]) -> Result<(), Refusal> {
        let trusted = self.crypto.trust_roots(roots);
        self.exchanged(trusted.is_ok().then_some(&[]));
        trusted
    }

    fn is_revoked(&mut self, chain: &Chain, wall_s: u64) -> bool {
        let is_revoked = self.crypto.is_revoked(chain, wall_s);
        self.exchanged(is_revoked.then_some(&[]));
        is_revoked
    }

    fn seal(
        &mut self,
        key: LinkKey,
        counter: u64,
        header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        let hash = self.crypto.hash(Domain::Leaf, frames);
        self.log.append(&Entry::Sealed { frames: hash, bytes: frames.len() });
        self.crypto.seal(key, counter, header, frames)
    }

    fn verify_certificate(&mut self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal> {
        let answer = self.crypto.verify_certificate(chain, wall_s);
        self.log.append(&Entry::Certified(answer.clone().map(Box::new)));
        answer
    }

    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool {
        let good = self.crypto.open(key, counter, header, sealed);
        let frames = sealed.get(..sealed.len().saturating_sub(TAG_BYTES)).unwrap_or_default();
        self.log.append(&Entry::Opened(good.then_some(Cow::Borrowed(frames))));
        good
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::os::unix::net::UnixStream;

    use super::*;

    /// Starts a recording that writes to a socket, and returns it with the peer socket, which
    /// stands in for the disk.
    fn start(alarms: &Arc<Alarms>) -> (Log, UnixStream) {
        let (file, disk) = UnixStream::pair().unwrap();
        disk.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        (Log::start(file, Path::new("recording"), alarms).unwrap(), disk)
    }

    #[test]
    fn a_hung_disk_ends_the_recording_with_an_alarm() {
        let alarms = Arc::new(Alarms::default());
        let (log, _disk) = start(&alarms);
        let entry = Entry::Opened(Some(vec![0; CHUNK_BYTES].into()));
        for _ in 0..2 * CHUNKS_MAX {
            log.append(&entry);
        }
        drop(log);
        assert!(format!("{:?}", alarms.active()).contains("the disk does not respond"));
    }

    #[test]
    fn a_recording_loses_nothing_when_the_disk_stalls_for_seconds() {
        let alarms = Arc::new(Alarms::default());
        let (log, mut disk) = start(&alarms);
        let reader = std::thread::spawn(move || {
            std::thread::sleep(3 * STALL_MAX);
            io::copy(&mut disk, &mut io::sink()).unwrap()
        });
        let entry = Entry::Opened(Some(vec![0; CHUNK_BYTES].into()));
        for _ in 0..40 {
            log.append(&entry);
        }
        drop(log);
        assert!(alarms.active().is_empty());
        assert!(reader.join().unwrap() > 40 * CHUNK_BYTES as u64);
    }

    #[test]
    fn an_idle_node_flushes_its_recording_before_a_chunk_is_full() {
        let (log, mut disk) = start(&Arc::default());
        log.lock().since = Instant::now() - CHUNK_AGE_MAX;
        log.append(&Entry::Verified(true));
        assert!(disk.read(&mut [0; 8]).unwrap() > 0);
    }
}
