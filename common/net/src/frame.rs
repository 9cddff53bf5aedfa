//! Frames on a replica's peer port, and the handshake that opens a connection.
//!
//! A frame has a length, a checksum, a kind and a payload. Payloads are bincode (standard configuration). Enums are
//! append-only; raise [`VERSION`] when the meaning of bytes changes.
//!
//! Memory use follows the bytes that have arrived, not the lengths that a peer claims.

mod framing;
mod handshake;
pub mod progress;
#[cfg(test)]
mod tests;

pub use self::{
    framing::{FrameReader, write_frame},
    handshake::{
        Connected, HANDSHAKE, HELLO_TIMEOUT, Hello, MAGIC, MAX_CHUNK, MAX_HANDSHAKE, MAX_REQUEST, Purpose,
        RAFT_VERSION, ReplicaProgram, VERSION, Welcome, accept, answer_hello, connect, connect_for_level, connect_over,
        is_stalled_handshake, welcome,
    },
    progress::write_frame_unless_stalled,
};
