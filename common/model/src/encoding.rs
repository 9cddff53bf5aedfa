//! Encodes and decodes the bincode payloads of frames.

use std::io;

use bincode::{BorrowDecode, de::BorrowDecoder, error::DecodeError, serde::BorrowCompat};
use serde::{Serialize, de::DeserializeOwned};

use crate::frame::{MAX_PAYLOAD, invalid};

/// The lower bound of the limit on a value's decoded size, in bytes. It applies however short the encoded input is.
const MAX_CLAIM: usize = 1 << 20;
/// The maximum ratio of decoded to encoded size: a small `u128` has 16 bytes, but is encoded in one.
const BYTES_PER_BYTE: usize = 16;
/// The limit on the decoded size of a value that fills a frame, in bytes.
const LARGEST_LIMIT: usize = MAX_PAYLOAD * BYTES_PER_BYTE;

/// The initial capacity of an encoding buffer, in bytes. It avoids reallocations for typical values.
const ENCODED: usize = 1024;

/// Encodes a value as bincode.
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    encode_with_room(value, ENCODED)
}

/// Encodes a value as bincode into a buffer with the given initial capacity, in bytes.
pub fn encode_with_room<T: Serialize>(value: &T, room: usize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(room);
    encode_onto(&mut bytes, value);
    bytes
}

/// Appends the bincode encoding of `value` to `bytes`.
pub fn encode_onto<T: Serialize>(bytes: &mut Vec<u8>, value: &T) {
    bincode::serde::encode_into_std_write(value, bytes, bincode::config::standard())
        .expect("message types can always be encoded, and writing to a Vec does not fail");
}

/// Decodes exactly one value from `bytes`. A string or byte string with an impossibly large length prefix is rejected
/// before any memory is allocated for it.
///
/// # Errors
/// `InvalidData` if `bytes` is not exactly one value.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    only_value(bytes, decode_first(bytes)?)
}

/// Like [`decode`], for a value of which the caller knows more. Decoding stops once the value has more than `limit`
/// bytes, counting each integer and each length at its full width. That bounds the entries of all its lists together.
///
/// # Errors
/// `QuotaExceeded` beyond the limit, and otherwise those of [`decode`].
pub fn decode_within<T: DeserializeOwned>(bytes: &[u8], limit: usize) -> io::Result<T> {
    match decode_limited(bytes, limit.min(limit_for(bytes))) {
        Ok(decoded) => only_value(bytes, decoded),
        Err(DecodeError::LimitExceeded) if limit < limit_for(bytes) => Err(io::ErrorKind::QuotaExceeded.into()),
        Err(error) => Err(invalid(error.to_string())),
    }
}

fn only_value<T>(bytes: &[u8], decoded: (T, &[u8])) -> io::Result<T> {
    match decoded {
        (value, []) => Ok(value),
        (_, rest) => Err(invalid(format!("{} bytes after a value of {}", rest.len(), bytes.len() - rest.len()))),
    }
}

/// Decodes the first value in `bytes`, and returns it with the remaining bytes: another value, or fields that a later
/// release has added. Limits allocations as [`decode`] does.
///
/// # Errors
/// `InvalidData` if `bytes` does not begin with a valid value.
pub fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<(T, &[u8])> {
    decode_limited(bytes, limit_for(bytes)).map_err(|error| invalid(error.to_string()))
}

fn limit_for(bytes: &[u8]) -> usize {
    bytes.len().saturating_mul(BYTES_PER_BYTE).clamp(MAX_CLAIM, LARGEST_LIMIT)
}

fn decode_limited<T: DeserializeOwned>(bytes: &[u8], limit: usize) -> Result<(T, &[u8]), DecodeError> {
    let config = bincode::config::standard().with_limit::<LARGEST_LIMIT>();
    let surplus = Surplus(LARGEST_LIMIT - limit);
    let (Limited(value), read) = bincode::borrow_decode_from_slice_with_context(bytes, config, surplus)?;
    Ok((value, &bytes[read..]))
}

/// The number of bytes to deduct from [`LARGEST_LIMIT`] before decoding, which lowers the size limit for one value.
struct Surplus(usize);

/// Decodes a `T` under a size limit that is chosen at run time, by first deducting the [`Surplus`] from bincode's
/// limit.
///
/// bincode allocates whatever length a string declares, up to its limit on decoded bytes. That limit is a constant in
/// the decoder's type, so each additional limit would compile every decoder once more.
struct Limited<T>(T);

impl<'de, T: DeserializeOwned> BorrowDecode<'de, Surplus> for Limited<T> {
    fn borrow_decode<D: BorrowDecoder<'de, Context = Surplus>>(decoder: &mut D) -> Result<Self, DecodeError> {
        let surplus = decoder.context().0;
        decoder.claim_bytes_read(surplus)?;
        let BorrowCompat(value) = BorrowCompat::borrow_decode(decoder)?;
        Ok(Self(value))
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn a_short_value_cannot_claim_more_than_a_mebibyte() {
        let claim = |length: usize, rest: usize| {
            let mut bytes = encode(&length);
            bytes.resize(bytes.len() + rest, b'x');
            let string = decode::<String>(&bytes).unwrap_err().to_string();
            let vec = decode::<Bytes>(&bytes).unwrap_err().to_string();
            assert_eq!(string, vec);
            string
        };
        let too_much = "LimitExceeded";
        assert!(claim(MAX_CLAIM, 3).contains(too_much));
        assert!(claim(usize::MAX, 3).contains(too_much));
        assert!(claim(MAX_PAYLOAD * BYTES_PER_BYTE, MAX_PAYLOAD / 2).contains(too_much));
        assert!(!claim(1000, 3).contains(too_much));
        // The limit grows with the input, and no faster.
        assert!(!claim(15 * MAX_CLAIM, MAX_CLAIM).contains(too_much));
        assert!(claim(17 * MAX_CLAIM, MAX_CLAIM).contains(too_much));
    }

    /// One encoded byte can stand for sixteen decoded ones, so the limit must allow that at every length.
    #[test]
    fn valid_values_of_any_length_can_be_decoded() {
        for count in [0, 1, 65_530, 65_540, 524_280, 524_290, 4_194_300, 4_194_310] {
            let small = vec![1_u128; count];
            assert!(decode::<Vec<u128>>(&encode(&small)).unwrap() == small, "{count} small numbers");
        }
        let text = "x".repeat(MAX_PAYLOAD - 5);
        assert!(decode::<String>(&encode(&text)).unwrap() == text, "a text as long as a frame");
    }
}
