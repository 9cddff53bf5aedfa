//! The front end's cache, which is kept coherent with the catalog.
//!
//! `entries`, `coherence` and `invalidation` are pure, and decide which responses may be served. `state` combines those
//! three, `follow` applies the catalog's changes, and `fill` reads from the replicas on a cache miss.

pub mod coherence;
pub mod entries;
pub mod fill;
pub mod follow;
pub mod invalidation;
pub mod response;
pub mod state;
