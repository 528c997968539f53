//! A node's construction in a recording.

use alloc::string::String;
use alloc::vec::Vec;

use super::certificates::{put_security, security};
use super::settings::{NUMBERS, config, numbers};
use super::{Argument, Beginnings};
use crate::config::Config;
use crate::crypto::{PublicKey, Salt};
use crate::id::Incarnation;
use crate::node::{Identity, NAME_BYTES_MAX};
use crate::table::ZonePath;
use crate::wire::{Malformed, Put as _, Reader};

/// Encodes a node's construction parameters. The seed addresses come last and extend to the end of
/// the recording entry.
impl Argument<'_> for Beginnings {
    fn write(&self, buffer: &mut Vec<u8>) {
        let Self { config, identity, public_key, seed, seeds, now } = self;
        for number in &numbers(config) {
            buffer.put_u64(*number);
        }
        put_security(config.security.as_deref(), buffer);
        buffer.put_u64(identity.incarnation.0);
        buffer.put(&identity.salt.0);
        identity.address.write(buffer);
        identity.region.write(buffer);
        buffer.put_text(&identity.name);
        buffer.put(&public_key.0);
        buffer.put_u64(*seed);
        now.write(buffer);
        seeds.write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut numbers = [0; NUMBERS];
        for number in &mut numbers {
            *number = reader.u64()?;
        }
        let config = Config { security: security(reader)?, ..config(&numbers)? };
        let identity = Identity {
            incarnation: Incarnation(reader.u64()?),
            salt: Salt(reader.array()?),
            address: reader.address()?,
            region: ZonePath::read(reader)?,
            name: String::from(reader.text(NAME_BYTES_MAX)?),
        };
        Ok(Self {
            config,
            identity,
            public_key: PublicKey(reader.array()?),
            seed: reader.u64()?,
            now: Argument::read(reader)?,
            seeds: Argument::read(reader)?,
        })
    }
}
