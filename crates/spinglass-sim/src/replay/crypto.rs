//! The cryptography of a replay: its answers come from the recording.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use spinglass_core::MemberId;
use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, Offer, PublicKey, Salt, SealedKey, Signature, TAG_BYTES,
};
use spinglass_core::identity::{Chain, Claims, Refusal};

/// A recorded result of a cryptographic call.
#[derive(Debug)]
pub(super) enum Answer {
    Signed([u8; 64]),
    Verified(bool),
    Certified(Result<Box<Claims>, Refusal>),
    LinkKey(Option<u32>),
    Exchanged(Option<Vec<u8>>),
    Sealed(Hash, usize),
    Opened(Option<Vec<u8>>),
}

/// The recorded results of cryptographic calls that the replay has not consumed yet, each with its
/// position in the recording.
#[derive(Debug, Default)]
pub(super) struct Answers {
    left: VecDeque<(usize, Answer)>,
    /// Whether the core must make exactly the recorded cryptographic calls, in order. If not, each
    /// call gets the step's next recorded result of its kind, or else a favourable default.
    is_exact: bool,
    /// The position of the next step in the recording. The cryptographic results of the current
    /// step come before it.
    until: usize,
    /// The number of datagrams that the core has encrypted during the replay.
    pub(super) sealed: u64,
    /// The name of the first cryptographic call for which the recording had no result left.
    pub(super) unanswered: Option<&'static str>,
    /// The first mismatch between replay and recording: the entry's number and a description.
    pub(super) diverged: Option<(usize, String)>,
}

impl Answers {
    pub(super) fn new(left: VecDeque<(usize, Answer)>, is_exact: bool) -> Self {
        Self { left, is_exact, until: usize::MAX, ..Self::default() }
    }

    /// Starts a replay step, whose cryptographic results are recorded between the entries `from`
    /// and `until`.
    pub(super) fn begin(&mut self, from: usize, until: usize) {
        self.until = until;
        if !self.is_exact {
            let unused = self.left.iter().take_while(|(entry, _)| *entry < from).count();
            self.left.drain(..unused);
        }
    }

    fn diverge(&mut self, entry: usize, what: String) {
        self.diverged.get_or_insert((entry, what));
    }

    /// Consumes the next recorded cryptographic result and converts it with `pick`. In an exact
    /// replay, a result of the wrong kind is a divergence.
    fn next<T>(&mut self, asked: &'static str, pick: impl Fn(&Answer) -> Option<T>) -> Option<T> {
        if !self.is_exact {
            let of_step = self.left.iter().take_while(|(entry, _)| *entry < self.until);
            let at = of_step.map(|(_, answer)| pick(answer)).position(|answer| answer.is_some())?;
            return self.left.remove(at).and_then(|(_, answer)| pick(&answer));
        }
        let Some((entry, answer)) = self.left.pop_front() else {
            self.unanswered.get_or_insert(asked);
            return None;
        };
        let picked = pick(&answer);
        if picked.is_none() {
            self.diverge(
                entry,
                format!("the core asked for {asked}, the recording has {answer:?}"),
            );
        }
        picked
    }
}

/// A `Crypto` implementation for replays, which returns the recorded results and so needs no key.
#[derive(Debug, Clone)]
pub(super) struct ReplayCrypto {
    own: PublicKey,
    answers: Arc<Mutex<Answers>>,
}

impl ReplayCrypto {
    pub(super) fn new(own: PublicKey, answers: Answers) -> Self {
        Self { own, answers: Arc::new(Mutex::new(answers)) }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Answers> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Consumes the recorded result of a group key or revocation operation. `None` means that the
    /// operation failed or returned false.
    fn exchanged<const BYTES: usize>(&self, asked: &'static str) -> Option<[u8; BYTES]> {
        let answer = self.lock().next(asked, |answer| match answer {
            Answer::Exchanged(answer) => Some(answer.clone()),
            _ => None,
        });
        answer.flatten()?.try_into().ok()
    }
}

impl Crypto for ReplayCrypto {
    fn public_key(&self) -> PublicKey {
        self.own
    }

    fn sign(&mut self, _message: &[u8]) -> Signature {
        let signed = self.lock().next("a signature", |answer| match answer {
            Answer::Signed(signature) => Some(*signature),
            _ => None,
        });
        Signature(signed.unwrap_or([0; 64]))
    }

    fn verify(&mut self, _signer: &PublicKey, _message: &[u8], _signature: &Signature) -> bool {
        let verified = self.lock().next("a signature check", |answer| match answer {
            Answer::Verified(good) => Some(*good),
            _ => None,
        });
        verified.unwrap_or(true)
    }

    fn verify_certificate(&mut self, _: &Chain, _: u64) -> Result<Claims, Refusal> {
        let certified = self.lock().next("a certificate check", |answer| match answer {
            Answer::Certified(answer) => Some(answer.clone().map(|claims| *claims)),
            _ => None,
        });
        certified.unwrap_or(Err(Refusal::Malformed))
    }

    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        spinglass_crypto::hash(domain, message)
    }

    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        spinglass_crypto::hash_many(domain, messages, hashes);
    }

    fn link_key(&mut self, _: Epoch, _: &MemberId, _: &Salt, _: u32) -> Option<LinkKey> {
        let key = self.lock().next("a link key", |answer| match answer {
            Answer::LinkKey(key) => Some(*key),
            _ => None,
        });
        key.unwrap_or(Some(0)).map(LinkKey)
    }

    fn new_epoch(&mut self, _: Epoch) -> Option<Hash> {
        self.exchanged("a new epoch's key").map(Hash)
    }

    fn epoch_hash(&mut self, _: Epoch) -> Option<Hash> {
        self.exchanged("an epoch's hash").map(Hash)
    }

    fn offer(&mut self) -> Offer {
        Offer(self.exchanged("an offer").unwrap_or([0; 32]))
    }

    fn seal_epoch(&mut self, _: Epoch, _: &Offer, _: &[u8]) -> Option<SealedKey> {
        self.exchanged("a sealed key").map(SealedKey)
    }

    fn open_epoch(&mut self, _: Epoch, _: &SealedKey, _: &[u8], _: &Hash) -> bool {
        self.exchanged::<0>("an opened key").is_some()
    }

    fn add_revocations(&mut self, _: &[u8], _: &[&[u8]]) -> Result<Hash, Refusal> {
        self.exchanged("a list of revocations").map(Hash).ok_or(Refusal::BadRevocations)
    }

    fn trust_roots(&mut self, _: &[Vec<u8>]) -> Result<(), Refusal> {
        self.exchanged::<0>("roots").map(|_| ()).ok_or(Refusal::UnknownIssuer)
    }

    fn is_revoked(&mut self, _: &Chain, _: u64) -> bool {
        self.exchanged::<0>("a revocation check").is_some()
    }

    fn forget(&mut self, _key: LinkKey) {}

    fn seal(
        &mut self,
        _key: LinkKey,
        _counter: u64,
        _header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        let mut answers = self.lock();
        answers.sealed += 1;
        if !answers.is_exact {
            return [0; TAG_BYTES];
        }
        let entry = answers.left.front().map_or(usize::MAX, |(entry, _)| *entry);
        let sealed = answers.next("a seal", |answer| match answer {
            Answer::Sealed(hash, bytes) => Some((*hash, *bytes)),
            _ => None,
        });
        let got = (spinglass_crypto::hash(Domain::Leaf, frames), frames.len());
        if sealed.is_some_and(|sealed| sealed != got) {
            let bytes = frames.len();
            answers.diverge(entry, format!("the sealed frames differ ({bytes} bytes)"));
        }
        [0; TAG_BYTES]
    }

    fn open(&mut self, _: LinkKey, _: u64, _: &[u8], sealed: &mut [u8]) -> bool {
        let bytes = sealed.len().saturating_sub(TAG_BYTES);
        let opened = self.lock().next("an opened datagram", |answer| match answer {
            Answer::Opened(Some(frames)) if frames.len() != bytes => None,
            Answer::Opened(frames) => Some(frames.clone()),
            _ => None,
        });
        let Some(frames) = opened.flatten() else { return false };
        for (to, from) in sealed.iter_mut().zip(frames) {
            *to = from;
        }
        true
    }
}
