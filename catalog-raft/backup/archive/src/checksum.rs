//! The size and the MD5 hash of an object, which reveal damage without a decryption key. S3 verifies the MD5 hash on
//! upload, and usually lists it as the ETag.

use std::{fmt, io, str::FromStr};

use base64::{Engine, engine::general_purpose::STANDARD};
use md5::{Digest, Md5};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Checksum {
    pub bytes: u64,
    md5: u128,
}

impl Checksum {
    pub fn of(content: &[u8]) -> Self {
        let mut hasher = Hasher::default();
        hasher.add(content);
        hasher.finish()
    }

    pub(crate) fn short(self) -> u32 {
        (self.md5 >> 96) as u32
    }

    /// The MD5 hash in Base64, as the header `Content-MD5` requires.
    pub(crate) fn header(self) -> String {
        STANDARD.encode(self.md5.to_be_bytes())
    }

    /// Whether S3's `etag` equals this MD5 hash. The ETag is not an MD5 hash after a multipart upload, or in a bucket
    /// that uses KMS.
    pub(crate) fn is_etag(self, etag: &str) -> bool {
        u128::from_str_radix(etag.trim_matches('"'), 16) == Ok(self.md5)
    }
}

impl fmt::Display for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:032x}", self.bytes, self.md5)
    }
}

impl FromStr for Checksum {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (bytes, md5) = text.split_once('-').unwrap_or_default();
        Ok(Self { bytes: bytes.parse()?, md5: u128::from_str_radix(md5, 16)? })
    }
}

/// Computes a [`Checksum`] incrementally.
#[derive(Debug, Default)]
pub struct Hasher {
    bytes: u64,
    md5: Md5,
}

impl Hasher {
    pub fn add(&mut self, piece: &[u8]) {
        self.bytes += piece.len() as u64;
        self.md5.update(piece);
    }

    pub fn finish(self) -> Checksum {
        Checksum { bytes: self.bytes, md5: u128::from_be_bytes(self.md5.finalize().into()) }
    }
}

impl io::Write for Hasher {
    fn write(&mut self, piece: &[u8]) -> io::Result<usize> {
        self.add(piece);
        Ok(piece.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_the_md5_of_rfc_1321() {
        let checksum = Checksum::of(b"abc");
        assert_eq!("3-900150983cd24fb0d6963f7d28e17f72".parse(), Ok(checksum));
        assert_eq!(checksum.header(), "kAFQmDzST7DWlj99KOF/cg==");
        assert!(checksum.is_etag("\"900150983cd24fb0d6963f7d28e17f72\""));
        assert!(!checksum.is_etag("\"900150983cd24fb0d6963f7d28e17f72-1\""));
    }
}
