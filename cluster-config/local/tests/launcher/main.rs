//! The launcher, with shell scripts in place of the servers.

mod compose;
mod init;
mod processes;
mod program;
