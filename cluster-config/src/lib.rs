//! Runs a cluster on this machine, as processes or containers, and manages its run folder. The Make targets and the
//! tests start servers through this crate. It sends no requests to the servers.

pub mod clusters;
pub mod containers;
pub mod examples;
pub mod launch;
pub mod run_files;
pub mod secure;
