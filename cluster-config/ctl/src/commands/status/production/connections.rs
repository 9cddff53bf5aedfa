//! Summarises failed connections in one line per machine or link, because one unreachable machine of three makes
//! sixteen connections fail.

use std::collections::BTreeSet;

/// A connection that a server could not open.
pub(super) struct Failed {
    pub what: String,
    /// The hosts at the two ends of the connection.
    pub hosts: [String; 2],
}

pub(super) fn summarize(mut failed: Vec<Failed>) -> Vec<String> {
    let mut lines = Vec::new();
    loop {
        let partners = |host: &String| {
            let ends = failed.iter().filter(|it| it.hosts.contains(host)).flat_map(|it| &it.hosts);
            BTreeSet::from_iter(ends.filter(|end| *end != host).cloned())
        };
        let Some(host) = failed.iter().flat_map(|it| &it.hosts).max_by_key(|host| partners(host).len()).cloned() else {
            return lines;
        };
        let others = Vec::from_iter(partners(&host)).join(", ");
        let place = if others.is_empty() { format!("on {host}") } else { format!("between {host} and {others}") };
        let own = Vec::from_iter(failed.extract_if(.., |it| it.hosts.contains(&host)));
        lines.push(match own.len() {
            1 => own[0].what.clone(),
            count => format!("{} ({count} connections fail {place})", own[0].what),
        });
    }
}
