//! The launcher, with shell scripts in place of the servers.

mod clean;
mod compose;
mod init;
mod old_store;
mod processes;
mod program;
mod test_folder;
