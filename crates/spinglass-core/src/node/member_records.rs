//! A node's part in member records: it handles them, asks for them and sends them.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{Identity, Node};
use crate::budget::take_one;
use crate::crypto::Hash;
use crate::event::Reject;
use crate::id::MemberId;
use crate::members::{Learned, MemberRecord, RecordPool, UnverifiedRecord};
use crate::time::Now;
use crate::wire::Reader;
use crate::wire::frame::WHO_IS_MAX;
use crate::wire::frame::types::Frame;
use crate::wire::link::{Boot, Opened};
use crate::wire::members::record::RECORDS_PER_DATAGRAM;
use crate::wire::origin::{Origin, Peer};
use crate::wire::outbox::Content;

impl Node {
    /// Processes the optional certificate chain and the member record that start a datagram from an
    /// unknown sender process. Returns whether to read further frames: `false` if the chain came
    /// alone, because both did not fit.
    pub(super) fn on_first_frames(
        &mut self,
        reader: &mut Reader<'_>,
        boot: Boot,
        opened: &Opened,
        origin: &Origin,
        now: Now,
    ) -> Result<bool, Reject> {
        let mut is_first = true;
        loop {
            match Frame::next(reader).transpose()? {
                Some(Frame::Record(record)) => {
                    self.on_introduction(record, boot, opened, origin, now)?;
                    return Ok(true);
                }
                Some(Frame::Certificate(chain)) if is_first => self.on_certificate(chain, now)?,
                None if !is_first => return Ok(false),
                _ => return Err(Reject::UnknownBoot),
            }
            is_first = false;
        }
    }

    /// Verifies the member record in a datagram from an unknown process start (boot), and accepts
    /// that sender's datagrams if the record matches.
    fn on_introduction(
        &mut self,
        record: UnverifiedRecord,
        boot: Boot,
        opened: &Opened,
        origin: &Origin,
        now: Now,
    ) -> Result<(), Reject> {
        match self.on_record(record, origin, now)? {
            Some(record) if record.boot() == boot => {
                self.link.admit(opened, &record, &mut *self.crypto);
                Ok(())
            }
            _ => Err(Reject::UnknownBoot),
        }
    }

    /// Verifies and stores a received member record. Returns the stored copy if it is that member's
    /// latest.
    pub(super) fn on_record(
        &mut self,
        mut record: UnverifiedRecord,
        origin: &Origin,
        now: Now,
    ) -> Result<Option<Arc<MemberRecord>>, Reject> {
        let from = origin.member;
        let id = record.name(&mut *self.crypto);
        if id == self.own.id() {
            return self.on_own_record(record, from, now).map(|()| None);
        }
        if let Some(known) = self.members.find(id).filter(|known| record.equals(known)) {
            let known = Arc::clone(known);
            self.check_record(&known, from, now)?;
            let name = known.boot().name(&mut *self.crypto);
            // A repeated record counts, too: members that are mentioned are not forgotten first.
            self.members.on_record(&known, name);
            return Ok(Some(known));
        }
        self.stats.signatures_checked += 1;
        let Some(record) = record.verify(&mut *self.crypto) else {
            return Err(Reject::Forged);
        };
        self.check_record(&record, from, now)?;
        let record = self.members.shared(Arc::new(record));
        let name = record.boot().name(&mut *self.crypto);
        match self.members.on_record(&record, name) {
            Learned::Newer => {
                self.link.forget(id, &mut *self.crypto);
                self.reply_ports.forget(record.address);
            }
            Learned::New | Learned::Known => (),
            Learned::Stale if from == id => {
                self.send_later_incarnation(id, origin.source, now);
                return Err(Reject::StaleIncarnation);
            }
            Learned::Stale => return Ok(None),
        }
        Ok(Some(record))
    }

    /// Requests the signed records of `members` from `whom`. `asker` is the peer whose frame
    /// mentioned them, if it may want the request at its reply port.
    pub(super) fn ask_who_is(
        &mut self,
        asker: Option<&Peer>,
        whom: MemberId,
        members: Vec<MemberId>,
    ) {
        let Some(to) = self.members.address_of(whom) else { return };
        if take_one(&mut self.who_is_left) {
            self.outbox.post(asker).ask(to, &[Frame::WhoIs(members)]);
        }
    }

    pub(super) fn on_who_is(&mut self, from: &Peer, members: &[MemberId]) {
        if self.trust.is_some() {
            // An asker without the record lacks the certificate, too: they are sent together.
            return self.on_whose(from, members);
        }
        let found = members.iter().filter_map(|id| self.members.find(*id));
        let records: Vec<_> = found.take(WHO_IS_MAX).cloned().collect();
        for records in records.chunks(RECORDS_PER_DATAGRAM) {
            let records = Content::Records(records.to_vec());
            self.outbox.post(Some(from)).later(from.address, records);
        }
    }

    /// Lets agents of one process share the memory of records that they verified.
    pub fn share_records(&mut self, pool: Box<dyn RecordPool>) {
        self.own = self.members.share_with(pool);
    }

    /// Signs this member's record anew, after a change.
    pub(super) fn renew_record(&mut self) {
        self.sign_record(self.own.certificate);
    }

    /// Signs this member's record anew, with the given certificate hash.
    pub(super) fn sign_record(&mut self, certificate: Option<Hash>) {
        let Identity { incarnation, address, region, .. } = &self.identity;
        let boot = self.link.boot();
        let own = MemberRecord::sign(
            &boot,
            *incarnation,
            *address,
            region.clone(),
            certificate,
            &mut *self.crypto,
        );
        self.stats.signatures_made += 1;
        self.own = Arc::new(own);
        self.members.renew_own(&self.own);
    }
}
