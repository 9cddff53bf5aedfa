//! The frame format of connections and snapshot files: length, checksum, kind and payload.

use std::io;

use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The maximum payload of a frame, in bytes.
pub const MAX_PAYLOAD: usize = 32 << 20;
/// The size of a frame's header in bytes: length (4), checksum (4) and kind (1).
pub const HEADER: usize = 9;

/// One message on a connection, or one block of a snapshot file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// The type of the payload.
    pub kind: u8,
    /// The frame's content, without the header.
    pub payload: Bytes,
}

/// Appends a frame to `out`.
pub fn put_frame(out: &mut BytesMut, kind: u8, payload: &[u8]) {
    out.reserve(HEADER + payload.len());
    out.put_u32_le(u32::try_from(payload.len()).expect("a payload is at most MAX_PAYLOAD bytes long"));
    out.put_u32_le(checksum(kind, payload));
    out.put_u8(kind);
    out.put_slice(payload);
}

/// Removes a complete frame from the start of `buffer`. Returns `None` if more bytes are needed.
///
/// # Errors
/// `InvalidData` if the frame is too long or its checksum is wrong. The connection cannot be used after that.
pub fn take_frame(buffer: &mut BytesMut) -> io::Result<Option<Frame>> {
    take_bounded(buffer, MAX_PAYLOAD)
}

/// Removes a complete frame from the start of `buffer`, allowing a payload of at most `max` bytes. Returns `None` if
/// more bytes are needed.
///
/// # Errors
/// `InvalidData` if the payload is longer than `max` or its checksum is wrong.
pub fn take_bounded(buffer: &mut BytesMut, max: usize) -> io::Result<Option<Frame>> {
    if buffer.len() < HEADER {
        return Ok(None);
    }
    let length = u32::from_le_bytes([buffer[0], buffer[1], buffer[2], buffer[3]]) as usize;
    if length > max {
        return Err(invalid(format!("the frame has {length} bytes, more than {max}")));
    }
    if buffer.len() < HEADER + length {
        return Ok(None);
    }
    let mut frame = buffer.split_to(HEADER + length).freeze();
    frame.advance(4);
    let expected = frame.get_u32_le();
    let kind = frame.get_u8();
    if checksum(kind, &frame) != expected {
        return Err(invalid("the frame has a wrong checksum"));
    }
    Ok(Some(Frame { kind, payload: frame }))
}

fn checksum(kind: u8, payload: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[kind]);
    hasher.update(payload);
    hasher.finalize()
}

/// Creates an `InvalidData` error for bytes that are not a valid frame or message.
pub fn invalid(message: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flipped_bit_is_always_detected() {
        let mut good = BytesMut::new();
        put_frame(&mut good, 7, b"payload");
        for bit in 0..good.len() * 8 {
            let mut bad = good.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            if let Ok(Some(frame)) = take_frame(&mut bad) {
                panic!("bit {bit} flipped went unnoticed: {frame:?}");
            }
        }
    }
}
