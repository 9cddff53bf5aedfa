//! The metrics of each token: when it expires, whether it needs an operator's attention, and how often it is used.

use std::time::{Duration, SystemTime};

use super::{
    token_file::OLD,
    tokens::{KnownToken, Tokens},
};
use crate::metrics::Exposition;

/// Warnings begin this long before a token expires.
const NOTICE: Duration = Duration::from_secs(14 * 86_400);
/// A rotated token counts as in use for this long after a request.
const IN_USE: Duration = Duration::from_secs(600);

pub(super) fn write(tokens: Option<&Tokens>, server: &str, page: &mut Exposition<'_>) {
    let mut known: Vec<_> = tokens.into_iter().flat_map(Tokens::all).map(|one| (label(&one.token.name), one)).collect();
    known.sort_by(|a, b| a.0.cmp(&b.0));
    let all = || known.iter().map(|(name, one)| (name.as_str(), one));
    let now = SystemTime::now();
    let unix = |time: SystemTime| time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
    let help = "When a token expires, in Unix time.";
    let ends = all().filter_map(|(name, one)| Some((name, unix(one.token.expires?))));
    page.gauges(&format!("{server}_token_expiry_timestamp_seconds"), help, "token", ends);
    let help = "1 if a token is due for rotation, or a rotated one is still in use.";
    let expiring = all().map(|(name, one)| (name, is_expiring(one, now).into()));
    page.gauges(&format!("{server}_token_expiring"), help, "token", expiring);
    let help = "1 if the file has a token whose removal is recorded elsewhere.";
    let removed = all().map(|(name, one)| (name, one.is_removed().into()));
    page.gauges(&format!("{server}_token_removed"), help, "token", removed);
    let pending = tokens.map_or(0, |tokens| tokens.pending().len() as u64);
    page.gauge(&format!("{server}_token_removals_pending"), "Removed tokens that the data does not have yet.", pending);
    let requests = all().map(|(name, one)| (name, one.requests()));
    page.counters(&format!("{server}_token_requests_total"), "Requests that came with a token.", "token", requests);
}

/// Whether a token needs attention because it expires soon. A rotated token is meant to expire, so it needs attention
/// only while clients still use it.
fn is_expiring(known: &KnownToken, now: SystemTime) -> bool {
    known.token.expires.is_some_and(|ends| {
        if known.token.name.ends_with(OLD) { known.was_used_within(IN_USE) } else { ends <= now + NOTICE }
    })
}

/// Percent-encodes the characters of a token's name that a metric label cannot contain. Distinct names stay distinct.
fn label(name: &str) -> String {
    name.replace('%', "%25").replace('"', "%22").replace('\\', "%5C")
}

pub(super) fn name_of(label: &str) -> String {
    label.replace("%5C", "\\").replace("%22", "\"").replace("%25", "%")
}

/// The warning that `status` prints for a token whose `…_token_expiring` metric is 1.
pub(super) fn warning(label: &str, ends: SystemTime) -> String {
    let name = name_of(label);
    let verb = if ends <= SystemTime::now() { "expired" } else { "expires" };
    let advice = match name.strip_suffix(OLD) {
        Some(new) => format!("it was used in the last 10 minutes: give its clients the new token {new}"),
        None => format!("run catalogctl token rotate {name} --expires WHEN, or catalogctl token remove {name}"),
    };
    format!("the token {name} {verb} at {}; {advice}", plain_text::utc::seconds(ends))
}
