//! Counts and times HTTP requests by route, method and status. After the first request for a route and method,
//! recording needs no lock and no allocation.

use std::{
    ops::Range,
    sync::{
        OnceLock,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use hyper::{Method, StatusCode};
use prometheus_client::metrics::counter::ConstCounter;

use super::{Exposition, Histogram};

/// The values of the metric label `method`. `other` covers all methods that are not listed.
const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "other"];
/// The number of routes that can be recorded. Must cover all values of [`http_api::routes::Target::label`].
const MAX_ROUTES: usize = 96;
const STATUSES: Range<u16> = 100..600;

/// The request metrics of a server: for each HTTP method, one series per route, in order of first use.
#[derive(Debug)]
pub(crate) struct Requests([[OnceLock<Box<Series>>; MAX_ROUTES]; METHODS.len()]);

#[derive(Debug)]
pub(crate) struct Series {
    route: &'static str,
    durations: Histogram,
    statuses: Box<[AtomicU64]>,
}

impl Default for Requests {
    fn default() -> Self {
        Self([const { [const { OnceLock::new() }; MAX_ROUTES] }; METHODS.len()])
    }
}

impl Requests {
    pub fn series(&self, route: &'static str, method: &Method) -> Option<&Series> {
        let method = METHODS.iter().position(|known| *known == method.as_str()).unwrap_or(METHODS.len() - 1);
        let new = || {
            let statuses = STATUSES.map(|_| AtomicU64::new(0)).collect();
            Box::new(Series { route, durations: Histogram::times(), statuses })
        };
        self.0[method].iter().map(|slot| &**slot.get_or_init(new)).find(|series| series.route == route)
    }

    pub fn write(&self, server: &str, page: &mut Exposition<'_>) {
        let mut counts = Vec::new();
        let mut durations = Vec::new();
        for (method, slots) in METHODS.into_iter().zip(&self.0) {
            for series in slots.iter().map_while(OnceLock::get) {
                durations.push(([("route", series.route), ("method", method)], &series.durations));
                let statuses = STATUSES.zip(series.statuses.iter().map(|count| count.load(Relaxed)));
                for (status, count) in statuses.filter(|(_, count)| *count > 0) {
                    counts.push((series.route, method, status.to_string(), count));
                }
            }
        }
        let counts = counts.iter().map(|(route, method, status, count)| {
            ([("route", *route), ("method", *method), ("status", status.as_str())], ConstCounter::new(*count))
        });
        page.labeled(&format!("{server}_http_requests_total"), "HTTP requests that got a response.", counts);
        let help = "Time from the head of a request to the head of its response.";
        page.labeled(&format!("{server}_http_request_duration_seconds"), help, durations);
    }
}

impl Series {
    pub fn record(&self, status: StatusCode, duration: Duration) {
        self.durations.time(duration);
        if let Some(count) = self.statuses.get(usize::from(status.as_u16() - STATUSES.start)) {
            count.fetch_add(1, Relaxed);
        }
    }
}
