//! TLS, tokens and the audit log, from outside, on clusters of real processes.

mod audit;
mod authors;
mod certificates;
mod changing;
mod commands;
mod customers;
mod hoarding;
mod hosts;
mod operations;
mod owners;
mod private_files;
mod profiles;
mod rights;
mod servers;
mod stranger;
mod tokens;
mod trust;
mod verdict;
mod wire;
