//! Fuzz targets for all readers of bytes from the network or from an operator's files.
//!
//! `PROPTEST_CASES=200000 cargo test -p fuzzing -- --nocapture` runs them longer.

mod bodies;
mod encoded;
mod frames;
mod layouts;
mod paths;
