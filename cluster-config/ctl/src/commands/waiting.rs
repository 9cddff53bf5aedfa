//! `waiting-list` and `open`, and polling a waiting-list entry until it is the customer's turn.

use std::time::Duration;

use http_api::json::{Hold, HoldState, WaitingList};
use jiff::Timestamp;
use tokio::time::sleep;

use super::Tools;
use crate::{
    cli::ItemRef,
    command_line::CommandLine,
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    output::{local_time, note},
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub async fn show(tools: &mut Tools, item: &ItemRef) -> Result<(), Failure> {
    let path = format!("/v1/items/{}/waiting-list", tools.number_of(item, false).await?);
    let list = tools.store.read(StoreRequest::get(path)).await?;
    print(tools, &list)
}

pub async fn open(tools: &mut Tools, item: &ItemRef) -> Result<(), Failure> {
    let key = key::Key { text: key::fresh(), is_given: false };
    let path = format!("/v1/items/{}/open", tools.number_to_change(item, &key).await?);
    let answer = tools.write(&StoreRequest::post(path, "{}", &key.text)).await;
    let list = answer.map_err(|error| tools.repeatable_failed(error))?.json()?;
    print(tools, &list)
}

fn print(tools: &mut Tools, list: &WaitingList) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(list);
    }
    let rows = [
        ("item", Some(list.item_number.to_string())),
        ("state", Some(list.state.to_string())),
        (
            "paused",
            (list.paused == Some(true))
                .then(|| format!("yes: catalogctl change {} --on-sale yes resumes it", list.item_number)),
        ),
        ("opens", list.opens_at.as_deref().map(local_time)),
        ("opened", list.opened_at.as_deref().map(local_time)),
        ("waiting", Some(list.waiting.to_string())),
        ("joined", Some(list.joined.to_string())),
        ("served", Some(list.served.to_string())),
        ("sold out", Some(list.sold_out.to_string())),
    ];
    let mut rows = rows.into_iter().filter_map(|(name, value)| Some((name, value?)));
    rows.try_for_each(|(name, value)| tools.out.line(format_args!("{name:<10}{value}")))
}

/// Replaces the value of `--opens-at` in `retry` with the exact time. A retry must send the same body, and a
/// relative time such as `+10m` would give a different time.
pub(super) fn pin_opening(retry: &mut CommandLine, opens_at_ms: Option<u64>) {
    let Some(time) = opens_at_ms.and_then(|ms| Timestamp::from_millisecond(ms.try_into().ok()?).ok()) else { return };
    let mut words = retry.words_mut().skip_while(|word| !word.starts_with("--opens-at"));
    match (words.next(), words.next()) {
        (Some(name), Some(value)) if name == "--opens-at" => *value = time.to_string(),
        (Some(joined), _) => *joined = format!("--opens-at={time}"),
        (None, _) => {}
    }
}

/// Describes the position of a waiting-list entry, such as `waiting at position 3`.
pub(super) fn standing(place: &Hold) -> String {
    place.position.map_or("waiting for the draw".to_owned(), |position| format!("waiting at position {position}"))
}

/// Polls a waiting-list entry until it stops waiting. Polling continues through outages, because the entry survives
/// them too.
pub(super) async fn follow(tools: &Tools, mut place: Hold) -> Result<Hold, Failure> {
    let request = StoreRequest::get(key::path("/v1/holds", &place.id)).not_before(place.revision);
    let mut reported = String::new();
    while place.state == Some(HoldState::Waiting) {
        if reported != standing(&place) {
            reported = standing(&place);
            note(format_args!("place {}, {reported}", place.id));
        }
        sleep(POLL_INTERVAL).await;
        match tools.store.send(&request).await {
            Ok(answer) => place = answer.json()?,
            Err(RequestError::Unavailable(why) | RequestError::CertificateRefused(why)) => {
                note(format_args!("{why}; the place is kept, trying again"))
            }
            Err(error) => return Err(tools.store.failed(error, None)),
        }
    }
    Ok(place)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_for_a_retry_has_the_exact_opening_time() {
        for line in ["change --opens-at +10m 7", "change --opens-at=+10m 7"] {
            let mut retry = CommandLine::new(line.split(' '));
            pin_opening(&mut retry, Some(1_500));
            assert_eq!(retry.to_string(), line.replace("+10m", "1970-01-01T00:00:01.5Z"));
        }
    }
}
