//! Reads `state.jobs`, in which 0.1.4 saved the waiting jobs at a stop.

use bytes::Bytes;
use spinglass_core::wire::Reader;

use crate::rpc::wire::{Body, Message, Work};

const FIRST_LINE: &[u8] = b"spinglass jobs 1\n";

/// Returns the jobs before the first damaged record, and whether there is none. A record is
/// `length u32, CRC-32, message`.
pub(super) fn parse(file: &Bytes) -> (Vec<Work>, bool) {
    let Some(records) = file.strip_prefix(FIRST_LINE) else { return (Vec::new(), false) };
    let (mut reader, mut jobs) = (Reader::new(records), Vec::new());
    while !reader.is_empty() {
        let Some(work) = read_job(&mut reader, file) else { return (jobs, false) };
        jobs.push(work);
    }
    (jobs, true)
}

fn read_job(reader: &mut Reader<'_>, file: &Bytes) -> Option<Work> {
    let (length, checksum) = (reader.u32().ok()?, reader.u32().ok()?);
    let body = reader.bytes(length as usize).ok().filter(|it| crc32fast::hash(it) == checksum)?;
    match Message::parse(&file.slice_ref(body)).ok()?.body {
        Body::Job(work, _) => Some(work),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_file_gives_its_intact_jobs_and_says_so() {
        let file =
            include_bytes!("../../../../../tests/released/dff61fb9/stored/jobs/j1/state.jobs");
        let (jobs, is_whole) = parse(&Bytes::from_static(file));
        assert!(is_whole && jobs.len() > 1);
        for at in 0..file.len() {
            let mut damaged = file.to_vec();
            damaged[at] ^= 1;
            let (read, is_whole) = parse(&damaged.into());
            assert!(!is_whole && jobs.starts_with(&read), "byte {at}");
            assert!(at + 1 < file.len() || read.len() == jobs.len() - 1);
        }
    }
}
