//! The HTTP interface of the store, shared by all servers and by catalogctl.
//!
//! [`routes`] declares each route once, over a [`backend::Backend`] that each server implements. [`openapi`] describes
//! them. [`json`] has the documents; [`items`], [`selling`] and [`compat`] validate and convert them, without any I/O.

mod access;
pub mod backend;
pub mod body;
pub mod channels;
pub mod compat;
mod decided;
pub mod dev_store;
pub mod items;
pub mod journal;
pub mod json;
pub mod key;
mod level_eleven;
mod line_ids;
pub mod locations;
mod notes;
pub mod number;
pub mod object;
pub mod off_sale;
pub mod openapi;
mod order_warnings;
pub mod page;
pub mod past_stock;
pub mod path;
pub mod peer_refusals;
pub mod problem;
pub mod redact;
pub mod refusals;
pub mod response;
pub mod routes;
pub mod sales;
pub mod selling;
mod shipments;
mod shipped_ahead;
pub mod symptoms;
pub mod time;
pub mod warehouse;
mod webhooks;
