//! Reads the rows of an import file, and computes a digest of its bytes. A resumed import uses the digest to check that
//! the file is unchanged.

use std::{
    fmt,
    io::{self, Read},
};

pub use item_files::{Found, Row, Unreadable};
use xxhash_rust::xxh3::Xxh3;

#[derive(Debug)]
pub struct Rows<R>(item_files::Rows<Digested<R>>);

impl<R: Read> Rows<R> {
    pub fn new(source: R) -> Result<Self, Unreadable> {
        item_files::Rows::new(Digested { inner: source, digest: Xxh3::new(), bytes: 0 }).map(Self)
    }

    pub fn read(&mut self) -> Option<Result<Found, Unreadable>> {
        self.0.read()
    }

    /// Returns the limit per customer in the last valid row. The outer `None` means that the file has no such column.
    pub fn per_customer(&self) -> Option<Option<u64>> {
        self.0.has_limits().then(|| self.0.per_customer())
    }

    /// Returns sentences for the user about the rows read so far: their totals, and what was ignored or looks damaged.
    pub fn remarks(&self) -> Vec<String> {
        [self.0.summary(), self.0.remarks()].concat()
    }

    /// Returns the currency that the rows read so far declare for their prices.
    pub fn currency(&self) -> Option<String> {
        self.0.currency().map(Into::into)
    }

    /// Returns the digest of the bytes read so far. After the last row, this is the digest of the whole file.
    pub fn digest(&self) -> String {
        format!("{:032x}", self.0.source().digest.digest128())
    }

    /// Number of bytes read so far.
    pub fn bytes(&self) -> u64 {
        self.0.source().bytes
    }
}

/// The digest of a whole file.
pub fn digest_of(source: impl Read) -> io::Result<String> {
    let mut source = Digested { inner: source, digest: Xxh3::new(), bytes: 0 };
    io::copy(&mut source, &mut io::sink())?;
    Ok(format!("{:032x}", source.digest.digest128()))
}

struct Digested<R> {
    inner: R,
    digest: Xxh3,
    bytes: u64,
}

impl<R> fmt::Debug for Digested<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.bytes)
    }
}

impl<R: Read> Read for Digested<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.digest.update(&buffer[..count]);
        self.bytes += count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_covers_every_byte_in_any_encoding() {
        let digest = |file: &[u8]| {
            let mut rows = Rows::new(file).expect("a header");
            while rows.read().is_some() {}
            assert_eq!(rows.bytes(), file.len() as u64);
            rows.digest()
        };
        let text = "item_number,title,topic,cost,quantity\n1,a,t,1,1\n";
        let wide: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (file, other) in
            [(text.as_bytes(), [text, "\n"].concat().into_bytes()), (&wide[..], [&wide[..], b"\n\0"].concat())]
        {
            // Another version of this program may have written the progress file.
            assert_eq!(digest(file), format!("{:032x}", xxhash_rust::xxh3::xxh3_128(file)));
            assert_ne!(digest(file), digest(&other));
        }
    }
}
