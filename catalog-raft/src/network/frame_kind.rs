//! Checks that a frame from another replica has the kind that the protocol allows next.

use std::io;

use catalog_model::frame::Frame;

pub(super) fn expected(frame: Frame, kind: u8) -> io::Result<Frame> {
    if frame.kind == kind { Ok(frame) } else { Err(unexpected_frame(frame.kind)) }
}

/// The error for a frame whose kind is not allowed at this point of a connection.
pub fn unexpected_frame(kind: u8) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("an unexpected frame {kind}: check the sender's version"))
}
