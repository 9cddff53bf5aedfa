//! What every server does when it starts.

mod listening;
mod log_file;
