//! Tests of the front end with a fake catalog, which lets them force every race.

mod absent_units;
mod agreed;
mod answers;
mod channels;
mod coherence;
mod conditions;
mod described;
mod editing;
mod fake_catalog;
mod fields;
mod form;
mod integration;
mod journal;
mod openapi;
mod openapi_responses;
mod page;
mod pages;
mod pairs;
mod profiles;
mod proxies;
mod released;
mod retention;
mod sales;
mod schema;
mod script;
mod script_files;
mod selling;
mod shop;
mod skus;
#[path = "../../../tests/src/sse.rs"]
mod sse;
mod stock_cache;
mod storm;
mod test_frontend;
mod v1;
mod waiting;
