//! A cluster on this machine: its processes or containers, and their run folder. The Make targets and the tests start
//! servers through it. It does not talk to the servers.

pub mod containers;
pub mod examples;
pub mod launch;
pub mod run_folder;
pub mod secure;
