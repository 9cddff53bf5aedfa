//! This crate has no code. Its manifest turns on the features that only tests and benchmarks need.
//!
//! Cargo resolves features for the packages that a command selects. If one feature differs between `make up` and `make test`, that
//! dependency and everything above it is compiled twice. Every program depends on this crate through `cluster-config`, so both
//! resolve the same features. `.ci/check/features.py` names what is missing here.
