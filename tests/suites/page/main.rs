//! The web page in headless Chromium, on clusters of real processes.
//!
//! Without Chromium and its driver these tests are skipped with a message; `.ci/setup/browser` installs them. `make
//! page` also saves pictures in `run/page`.

mod admin;
mod browser;
mod buying;
mod cluster;
mod faults;
mod foreign;
mod holds;
mod large;
mod looks;
mod many;
mod orders;
mod prices;
mod products;
mod quorum;
mod replacing;
mod returns;
mod rules;
mod shop;
mod token;
mod variants;
mod waiting;
