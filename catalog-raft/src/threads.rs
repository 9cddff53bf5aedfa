//! Runs blocking or long work outside Raft's tasks.
//!
//! A simulation has a single thread and a simulated disk. There the work runs inline, and the simulated clock advances
//! by the time that it would take.

#[cfg_attr(feature = "simulation", path = "threads/simulated.rs")]
mod real;

pub use real::*;
