//! Sets up a store for production, and changes it: the commands `init`, `bundle`, `install`, `apply`, `rescue` and `pull` of
//! the program `cluster-config`.
//!
//! `machine` has what is done on one machine. `install` does that by hand, and `apply` on all machines, through `step`.
//!
//! The operator's folder, bundles and `installed.json` are stored data: every later release must read them.

pub mod apply;
pub mod bucket;
pub mod bundle;
mod environment_file;
pub mod host;
pub mod init;
pub mod install;
mod machine;
pub mod pull;
pub mod rescue;
mod ssh;
pub mod step;
