//! Parses the query of `GET /v1/journal`, and reads journal pages. Used for both JSON responses and event streams.

use catalog_model::v2::{Cursor, Data, EntryKind, JournalPage, JournalQuery, ReadScope};
use tokio::time::Instant;

use crate::{
    backend::{Backend, Origin, Read, ReadOptions},
    channels::channel_filter,
    json::schema::kind_names,
    locations::parse_code,
    page::{is_newest_first, parse_after, parse_limit, parse_number},
    problem::{Problem, bad_request},
    refusals::CURSOR_GONE,
    response::Refused,
    time::{Period, to_millis},
};

/// Parses the query of `GET /v1/journal`. `parameter` looks up a query parameter by name.
pub fn parse_query<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Result<JournalQuery, Problem> {
    let after = parse_after(parameter("after"), |text| text.parse().ok())?;
    let mut query = JournalQuery::new(after, parse_limit(parameter("limit"))?, is_newest_first(parameter("order"))?);
    query.item = parameter("item").map(parse_number).transpose()?;
    query.location = parameter("location").map(parse_code).transpose().map_err(bad_request)?;
    query.channel = channel_filter(parameter("channel"))?;
    let Period { from, to, .. } = Period::parse(parameter("from"), parameter("to"), parameter("zone"))?;
    query.from_ms = from.map(to_millis);
    query.to_ms = to.map(to_millis);
    if let Some(list) = parameter("kind") {
        query.kinds = list.split(',').map(parse_kind).collect::<Result<_, _>>()?;
        query.kinds.sort_unstable();
        query.kinds.dedup();
    }
    Ok(query)
}

fn parse_kind(name: &str) -> Result<EntryKind, Problem> {
    let kind = EntryKind::ALL.iter().copied().find(|kind| kind.name() == name);
    kind.ok_or_else(|| bad_request(format!("kind must be a comma-separated list of: {}", kind_names().join(", "))))
}

/// Reads one page of the journal.
///
/// # Errors
/// 410 if the query's cursor names no entry. Otherwise the same errors as any other read.
pub async fn read_page(
    backend: &dyn Backend,
    query: &JournalQuery,
    options: ReadOptions,
    deadline: Instant,
) -> Result<(JournalPage, Origin), Refused> {
    let Read { data, origin } = backend.read(ReadScope::Journal(query.clone()), options, deadline).await?.ready()?;
    match data {
        Data::Journal(page) => Ok((page, origin)),
        Data::CursorGone { resume_after } => Err(cursor_gone(resume_after).into()),
        _ => Err(Refused::unexpected_data()),
    }
}

fn cursor_gone(resume_after: Cursor) -> Problem {
    let advice = if resume_after == Cursor::START {
        "it may be from another store or another restore: discard all entries that you read, and start from the beginning"
            .to_owned()
    } else {
        format!("discard the entries that you read after {resume_after}, and resume there")
    };
    let detail = format!("this cursor names no entry, as after a restore from a backup; {advice}");
    CURSOR_GONE.because(detail).with("resume_after", resume_after.to_string())
}
