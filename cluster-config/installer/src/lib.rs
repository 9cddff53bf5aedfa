//! Sets up a store for production: the commands `init`, `bundle` and `install` of the program `cluster-config`.
//!
//! The operator's folder, bundles and `installed.json` are stored data: every later release must read them.

mod bucket;
pub mod bundle;
pub mod host;
pub mod init;
pub mod install;
