//! Code shared by the store's servers and tools: arguments, logging, listeners, HTTP connections, rights, metrics and
//! terminal output.

pub mod archive_status;
pub mod arguments;
pub mod bulk;
pub mod examination;
pub mod failed_entry;
pub mod firewall;
pub mod http;
pub mod http_client;
mod log_file;
pub mod memory;
pub mod metrics;
pub mod output;
pub mod port;
pub mod priority;
mod private_files;
pub mod replica_status;
mod resources;
pub mod security;
pub mod server;
pub mod table;
pub mod version;
