//! The only module that decides by the sentences of other programs of the store.
//!
//! Releases up to 1.4.0 send no code in these places, and parse the same sentences themselves, so the words must not
//! change. Two frames of the replicas' protocol, the refusals of a handshake and of a backup, have a frozen layout with
//! only a text. Their sentences are read here for every release.

use crate::{
    problem::nothing_done,
    symptoms::{Finding, HALTED, IS_SICK, SICK, STALLED, STARTING, SYMPTOMS, Unready, WRONG_CLOCK},
};

/// Begins the reason of `/readyz` while the disk is stalled.
pub const STALLED_DISK: &str = "the disk has not finished a sync";
/// Begins the warning about a clock that differs from the other replicas' clocks.
pub const CLOCK_IS: &str = "its clock is";
/// The reason of `/readyz` until a new replica has joined or founded its group.
pub const NO_MEMBER_YET: &str = "not yet a member of a group";
/// The reason of `/readyz` until another replica has compared a restarted replica's state with its own.
pub const NOT_CHECKED_YET: &str = "no other replica has checked this one since it started";
/// Begins the reason with which a halted replica refuses `/readyz` and connections.
pub const HALTED_AT: &str = "halted at";
/// Part of the refusal of a backup while the replica sends another backup.
pub const BUSY: &str = "is making another backup";

/// The findings in a status of `replica`: those that it has `sent`, or else those that its `warnings` describe.
pub fn findings(replica: &str, sent: &[Finding], warnings: &[String]) -> Vec<Finding> {
    // In the order of `SYMPTOMS`.
    const BEGINNINGS: [&str; 5] = ["small packets", "it leads", "a round trip", "a sync", "probes are"];
    let finding = |text: &String| match text.split_once(IS_SICK) {
        Some((sick, symptom)) => {
            let known = BEGINNINGS.iter().position(|words| symptom.trim().starts_with(words));
            Finding::new(SYMPTOMS[known.unwrap_or(SYMPTOMS.len() - 1)], sick.trim(), symptom.trim())
        }
        None => Finding::new(if text.starts_with(CLOCK_IS) { WRONG_CLOCK } else { "other" }, replica, text),
    };
    if sent.is_empty() { warnings.iter().map(finding).collect() } else { sent.to_vec() }
}

/// Reads the body of an error response of `/readyz`. If it has no state, the state and the symptoms come from its
/// reason.
pub fn unready(body: &[u8]) -> Unready {
    let mut unready = Unready::parse(body);
    if unready.state.is_none() {
        let states = [(STALLED_DISK, STALLED), (IS_SICK, SICK), (NO_MEMBER_YET, STARTING), (NOT_CHECKED_YET, STARTING)];
        let state = states.into_iter().find(|(words, _)| unready.why.contains(words)).map(|(_, state)| state);
        // The rest of a halted replica's reason is a panic's message, which may contain any words.
        unready.state = if is_halted(&unready.why) { Some(HALTED) } else { state };
        unready.findings = findings("", &[], &Vec::from_iter(unready.why.split("; ").map(Into::into)));
    }
    unready
}

/// Whether a replica refused a connection with the reason `why` because it has halted.
pub fn is_halted(why: &str) -> bool {
    why.starts_with(HALTED_AT)
}

/// Whether a replica refused a backup with the reason `why` only because it is sending another one.
pub fn is_busy_with_backup(why: &str) -> bool {
    why.contains(BUSY)
}

/// Whether the message of a 400 or 422 says that the front end does not know a parameter, a field, a body or the sales
/// report by month.
pub fn is_unknown_input(detail: &str) -> bool {
    let sentences = ["there is no argument", "unknown field", "needs no body", "by must be day or item"];
    sentences.iter().any(|words| detail.contains(words))
}

/// The message of a 429 or 503 without its advice about retries, for a problem that has no field `reason`.
pub fn cause(detail: &str) -> &str {
    let without = |has_own_key| detail.strip_suffix(nothing_done(has_own_key))?.strip_suffix("; ");
    without(true).or_else(|| without(false)).unwrap_or(detail)
}

/// Whether the usage error of a server's program says that it is too old to have `option`.
pub fn lacks_option(usage_error: &str, option: &str) -> bool {
    usage_error.contains(option)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sentences_of_1_4_0_get_the_codes_of_today() {
        let warnings = [
            "b is sick: small packets get through, but large ones do not: check the MTU of its network",
            "a is sick: it leads, but has been unable to commit for 3 s: check its network",
            "b is sick: a round trip takes 400 ms: check its network and its processor load",
            "a is sick: a sync takes 300 ms: check its disk",
            "b is sick: probes are late or lost 20 % of the time: check for packet loss and processor load",
            "its clock is 9 s behind the other replicas: synchronise the clocks, for example with NTP",
            "the last drill has failed: run catalogctl archive verify",
        ];
        let found = findings("a", &[], &warnings.map(Into::into));
        let codes = Vec::from_iter(found.iter().map(|finding| format!("{} {}", finding.subject, finding.code)));
        let expected = "b large_packets_lost, a no_commits, b slow_responses, a slow_disk, b unreliable, \
                        a wrong_clock, a other";
        assert_eq!(codes.join(", "), expected);
        assert_eq!(Vec::from_iter(found.iter().map(ToString::to_string)), warnings);
    }

    #[test]
    fn a_state_in_the_response_overrules_its_sentence() {
        assert_eq!(unready(br#"{"error": "halted at entry 7: a is sick:"}"#).state, Some(HALTED));
        assert_eq!(unready(br#"{"error": "any words", "state": "stalled"}"#).state, Some(STALLED));
        assert_eq!(unready(br#"{"error": "a is sick: x", "state": "unready"}"#).state, Some("unready"));
    }
}
