//! The launcher, with shell scripts in place of the servers.

mod compose;
mod init;
mod old_store;
mod processes;
mod program;
