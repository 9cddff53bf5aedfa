//! A segment: consecutive entries of the Raft log. Its stored form is a version byte followed by bincode, in a zstd
//! frame with a checksum.

use std::io::{self, Read, Write};

use bytes::Bytes;
use catalog_model::{
    Revision,
    encoding::{decode, encode},
    frame::invalid,
};
use serde::{Deserialize, Serialize};

use crate::{
    checksum::Checksum,
    encryption::{Identities, Keys, Recipients},
    names::{HistoryId, SegmentName},
};

/// The version of the stored format of a segment.
const VERSION: u8 = 1;
/// The limit on a decompressed segment: twice what a replica can send. It bounds the memory that a damaged object can
/// use.
const MAX_BYTES: u64 = 64 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    pub history: HistoryId,
    pub first: Revision,
    pub last: Revision,
    /// The latest time of the entries, in milliseconds since the Unix epoch, or 0 if no entry has a time.
    pub time_ms: u64,
    /// Whether any entry erases a customer's data.
    pub has_erasure: bool,
    /// The checksum of the replica's state at revision `last`, if the replica was at that revision when it sent the
    /// segment.
    pub state_hash: Option<u128>,
    /// The log entries, encoded as replicas store them.
    pub entries: Vec<Bytes>,
}

impl Segment {
    fn name(&self, keys: Keys, checksum: Option<Checksum>) -> SegmentName {
        let Self { history, first, last, time_ms, has_erasure, .. } = *self;
        SegmentName { history, first, last, time_ms, has_erasure, keys, checksum }
    }

    /// Compresses and encrypts the segment. Returns the name and the content of the object to store.
    pub fn pack(&self, recipients: &Recipients) -> io::Result<(SegmentName, Vec<u8>)> {
        let mut object = Vec::new();
        recipients.encrypt(&mut object, |output| {
            let mut writer = snapshot_file::compressor(output)?;
            writer.write_all(&[VERSION])?;
            writer.write_all(&encode(self))?;
            writer.finish().map(drop)
        })?;
        Ok((self.name(recipients.keys(), Some(Checksum::of(&object))), object))
    }

    /// Decrypts and decodes an object that [`Segment::pack`] made.
    ///
    /// # Errors
    /// If the object is damaged, does not match its name, or needs another private key.
    pub fn unpack(name: &SegmentName, object: &[u8], identities: &Identities) -> io::Result<Self> {
        // Verify the checksum before decrypting: a damaged header would be reported as a wrong key.
        if name.checksum.is_some_and(|checksum| checksum != Checksum::of(object)) {
            return Err(invalid(
                "it is damaged: its checksum differs from the one in its name (check the archive's storage)",
            ));
        }
        let mut bytes = Vec::new();
        let input = identities.decrypt(object, name.keys)?;
        let read = snapshot_file::decompressor(input)?.take(MAX_BYTES).read_to_end(&mut bytes);
        read.map_err(|error| invalid(format!("it is damaged: {error} (check the archive's storage)")))?;
        let segment: Self = match bytes.split_first() {
            Some((&VERSION, rest)) => decode(rest)?,
            Some((version, _)) => return Err(invalid(format!("it is of version {version}: use a newer release"))),
            None => return Err(invalid("it is empty (check the archive's storage)")),
        };
        if segment.name(name.keys, name.checksum) != *name || segment.entries.len() as u64 != name.last - name.first + 1
        {
            let Self { history, first, last, .. } = segment;
            return Err(invalid(format!(
                "it is another segment: revisions {first} to {last} of history {history} (undo the object's renaming)"
            )));
        }
        Ok(segment)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn segment() -> Segment {
        let (history, entries) = (HistoryId::of(9).unwrap(), vec![Bytes::from("one"), Bytes::from("two")]);
        Segment { history, first: 4, last: 5, time_ms: 77, has_erasure: true, state_hash: Some(3), entries }
    }

    #[test]
    fn a_segment_keeps_its_bytes() {
        assert_eq!(encode(&segment()), b"\x09\x04\x05\x4d\x01\x01\x03\x02\x03one\x03two");
    }

    #[test]
    fn a_segment_under_another_name_is_refused() {
        let (name, object) = segment().pack(&Recipients::default()).unwrap();
        let why = |name| Segment::unpack(&name, &object, &Identities::default()).unwrap_err().to_string();
        assert!(why(SegmentName { first: 3, ..name }).contains("it is another segment"));
        assert!(why(SegmentName { checksum: Some(Checksum::of(b"")), ..name }).contains("its checksum differs"));
    }

    #[test]
    fn no_flipped_bit_and_no_cut_gives_other_entries() {
        let (name, object) = segment().pack(&Recipients::default()).unwrap();
        assert!(Segment::unpack(&name, &object, &Identities::default()).is_ok());
        // As version 1.1.0 named it.
        let name = SegmentName { checksum: None, ..name };
        let unpack = |object: &[u8]| Segment::unpack(&name, object, &Identities::default()).ok();
        assert_eq!(unpack(&object), Some(segment()));
        for bit in 0..object.len() * 8 {
            let mut damaged = object.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            // Some bits of a zstd header do not change the content.
            assert!(unpack(&damaged).is_none_or(|read| read == segment()), "bit {bit}");
            assert_eq!(unpack(&object[..bit / 8]), None);
        }
    }
}
