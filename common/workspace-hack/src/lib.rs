//! This crate has no code. Its manifest turns on the features that only tests, or only some of the programs, need.
//!
//! Cargo resolves features for the packages that a command selects: `make up` selects the five programs, `make test`
//! everything, and `cargo install` one program after the other. If a dependency's features differ between these
//! commands, Cargo recompiles it and everything that depends on it. Every program depends on this crate through
//! `cluster-config`, so all resolve the same features. `.ci/check/features.py` reports features that are missing here.
