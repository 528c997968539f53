//! Frames of IEEE C37.118.2, for a sensor with one voltage phasor in polar floating-point form.
//!
//! A frame has a sync byte, its kind and version, size, stream id, time, a body and a CRC.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Result, ensure};
use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt as _};

// Kinds of frames.
pub(super) const DATA: u8 = 0;
pub(super) const CONFIG_2: u8 = 3;
const COMMAND: u8 = 4;

// Commands.
pub(super) const STOP: u16 = 1;
pub(super) const START: u16 = 2;
pub(super) const SEND_CONFIG_2: u16 = 5;

const SYNC: u8 = 0xAA;
const VERSION: u8 = 1;
const HEADER_BYTES: usize = 14;
const CRC_BYTES: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Reading {
    pub(super) volts: f32,
    pub(super) radians: f32,
    pub(super) hz: f32,
    pub(super) hz_per_second: f32,
}

/// A whole frame with a valid size and CRC.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Frame(Bytes);

impl Frame {
    fn new(kind: u8, id: u16, unix_time: Duration, body: &[u8]) -> Self {
        let mut bytes = vec![SYNC, (kind << 4) | VERSION];
        bytes.put_u16((HEADER_BYTES + body.len() + CRC_BYTES) as u16);
        bytes.put_u16(id);
        bytes.put_u32(unix_time.as_secs() as u32);
        bytes.put_u32(unix_time.subsec_micros());
        bytes.put_slice(body);
        Self::seal(bytes)
    }

    fn seal(mut bytes: Vec<u8>) -> Self {
        bytes.put_u16(crc(&bytes));
        Self(bytes.into())
    }

    pub(super) fn data(id: u16, unix_time: Duration, reading: Reading) -> Self {
        let mut body = vec![0, 0]; // STAT: valid and synchronised
        body.put_f32(reading.volts);
        body.put_f32(reading.radians);
        body.put_i16(((reading.hz - 60.0) * 1000.0).round() as i16);
        body.put_i16((reading.hz_per_second * 100.0).round() as i16);
        Self::new(DATA, id, unix_time, &body)
    }

    pub(super) fn config(id: u16, rate: u16) -> Self {
        let mut body = Vec::new();
        body.put_u32(1_000_000); // TIME_BASE
        body.put_u16(1); // NUM_PMU
        body.put_slice(format!("BUS {id:<12}").as_bytes());
        body.put_u16(id);
        body.put_u16(0b0011); // FORMAT: the frequency is an integer, as pyc37 needs it
        body.put_slice(&[0, 1, 0, 0, 0, 0]); // one phasor, no analog or digital values
        body.put_slice(format!("{:16}", "V1").as_bytes());
        body.put_u32(1); // PHUNIT: a voltage
        body.put_u16(0); // FNOM: 60 Hz
        body.put_u16(0); // CFGCNT
        body.put_u16(rate);
        Self::new(CONFIG_2, id, UNIX_EPOCH.elapsed().unwrap_or_default(), &body)
    }

    pub(super) fn command(id: u16, code: u16) -> Self {
        Self::new(COMMAND, id, UNIX_EPOCH.elapsed().unwrap_or_default(), &code.to_be_bytes())
    }

    /// Returns a copy of this configuration frame with the data rate, its last field, set to
    /// `rate`.
    pub(super) fn with_rate(&self, rate: u16) -> Self {
        Self::seal([&self.0[..self.0.len() - CRC_BYTES - 2], &rate.to_be_bytes()].concat())
    }

    pub(super) fn parse(bytes: Bytes) -> Result<Self> {
        let is_whole = bytes.len() >= HEADER_BYTES + CRC_BYTES && size(&bytes) == Some(bytes.len());
        ensure!(is_whole && bytes[0] == SYNC, "not a C37.118 frame");
        ensure!(crc(&bytes) == 0, "a C37.118 frame has a wrong CRC");
        Ok(Self(bytes))
    }

    /// The next frame of a stream, or `None` at its end. Cancelling this call loses nothing.
    pub(super) async fn read(
        stream: &mut (impl AsyncRead + Unpin),
        buffer: &mut BytesMut,
    ) -> Result<Option<Self>> {
        loop {
            if let Some(size) = size(buffer).filter(|size| *size <= buffer.len()) {
                return Self::parse(buffer.split_to(size).freeze()).map(Some);
            } else if stream.read_buf(buffer).await? == 0 {
                ensure!(buffer.is_empty(), "the stream ends inside a frame");
                return Ok(None);
            }
        }
    }

    pub(super) fn bytes(&self) -> Bytes {
        self.0.clone()
    }

    pub(super) fn kind(&self) -> u8 {
        self.0[1] >> 4
    }

    pub(super) fn id(&self) -> u16 {
        (&self.0[4..]).get_u16()
    }

    pub(super) fn second(&self) -> u32 {
        (&self.0[6..]).get_u32()
    }

    pub(super) fn is_at_full_second(&self) -> bool {
        self.0[11..HEADER_BYTES] == [0; 3]
    }

    pub(super) fn as_command(&self) -> Option<u16> {
        self.body(COMMAND)?.try_get_u16().ok()
    }

    pub(super) fn as_reading(&self) -> Option<Reading> {
        let mut values = self.body(DATA)?.get(2..14)?;
        Some(Reading {
            volts: values.get_f32(),
            radians: values.get_f32(),
            hz: 60.0 + f32::from(values.get_i16()) / 1000.0,
            hz_per_second: f32::from(values.get_i16()) / 100.0,
        })
    }

    fn body(&self, kind: u8) -> Option<&[u8]> {
        (self.kind() == kind).then(|| &self.0[HEADER_BYTES..self.0.len() - CRC_BYTES])
    }
}

fn size(bytes: &[u8]) -> Option<usize> {
    Some(bytes.get(2..4)?.get_u16().into())
}

/// CRC-CCITT. It is 0 for bytes that end in their own CRC.
fn crc(bytes: &[u8]) -> u16 {
    let shift = |crc: u16, _| (crc << 1) ^ if crc & 0x8000 == 0 { 0 } else { 0x1021 };
    bytes.iter().fold(0xFFFF, |crc, byte| (0..8).fold(crc ^ (u16::from(*byte) << 8), shift))
}

#[tokio::test]
async fn c37_frames_round_trip_and_truncated_or_corrupted_ones_are_rejected() {
    assert_eq!(crc(b"123456789"), 0x29B1);
    let reading = Reading { volts: 2e5, radians: -0.5, hz: 59.9, hz_per_second: 0.1 };
    let data = Frame::data(7, Duration::from_secs(1), reading);
    assert_eq!(data.as_reading(), Some(reading));
    let read = async |mut bytes: &[u8]| Frame::read(&mut bytes, &mut BytesMut::new()).await;
    let mut rng = spinglass_core::Prng::new(1);
    for frame in [data, Frame::config(7, 30).with_rate(6), Frame::command(7, START)] {
        assert_eq!(read(&frame.0).await.unwrap().as_ref(), Some(&frame));
        for _ in 0..1_000 {
            let (mut bytes, at) = (frame.0.to_vec(), rng.index(frame.0.len()));
            assert!(read(&bytes[..at.max(1)]).await.is_err());
            bytes[at] ^= 1 + rng.below(255) as u8;
            assert!(Frame::parse(bytes.into()).is_err());
        }
    }
}
