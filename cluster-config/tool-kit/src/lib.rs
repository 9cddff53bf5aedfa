//! Code shared by the command-line tools: their help pages, and what they ask and say about a cluster's state.

pub mod agreement;
pub mod help;
pub mod outage;
pub mod probe;
pub mod status_json;
