//! The harness for tests with real servers: clusters on free ports, an HTTP client, load, faults, and the checks that
//! judge a run.
//!
//! It starts processes through `cluster_config::launch`, as `make up` does. It knows servers only by their addresses,
//! files and process ids.

pub mod archive;
mod binaries;
pub mod checks;
pub mod client;
pub mod cluster;
pub mod disk;
pub mod eventually;
pub mod faults;
pub mod history;
pub mod lab;
pub mod load;
pub mod metrics;
#[path = "../tools/mutants/mutant.rs"]
pub mod mutant;
pub mod net;
pub mod observe;
pub mod office;
pub mod operator;
pub mod options;
pub mod program;
pub mod receiver;
pub mod release;
pub mod secure;
mod seed;
pub mod shop;
mod skip;
pub mod sse;
pub mod trial;
pub mod watcher;
pub mod workload;

pub use client::{Answer, Client, Request};
pub use cluster::TestCluster;
pub use eventually::{TIMEOUT, eventually, try_eventually, while_progressing};
pub use operator::Operator;
pub use options::Options;
pub use seed::seed;
pub use skip::skip;
