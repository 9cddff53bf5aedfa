//! The batch route, on which front ends send many order and hold commands in one request. The front end sets each
//! command's id and `issued_at`.

use std::{io::ErrorKind, sync::Arc, time::Duration};

use axum::{
    Extension,
    extract::{Request, State},
    http::{HeaderName, HeaderValue, header},
    response::Response,
};
use catalog_model::{
    MAX_LINES,
    levels::{OLDEST_LIVE_LEVEL, too_old},
    v2::{Command, Outcome},
};
use http_api::{
    backend::{Author, request::Call},
    refusals::{BAD_REQUEST, INVALID, NOT_PERMITTED, UPGRADE_REQUIRED},
    response::{Handled, Refused},
};
use order_link::{
    BATCH_CONTENT_TYPE, MAX_BATCH, MAX_BATCH_BODY,
    v2::{LEVEL_HEADER, decode_batch, encode_results},
};
use server_kit::security::audit;
use tokio::time::Instant;

use super::Shop;

/// Handles `POST` requests to [`order_link::BATCH_PATH`].
pub(super) async fn place(
    State(shop): State<Arc<Shop>>,
    author: Option<Extension<Author>>,
    request: Request,
) -> Handled {
    let mut call = Call::new(shop.clone(), request);
    let body = call.body_within(MAX_BATCH_BODY).await?;
    let level = call.header(HeaderName::from_static(LEVEL_HEADER)).and_then(|text| text.parse().ok());
    if level < Some(OLDEST_LIVE_LEVEL) {
        return Err(Refused::new(&UPGRADE_REQUIRED, too_old("the sender of this batch", level)));
    }
    // Only this refusal has the status 400, from which a sender concludes that this server lacks a feature level.
    let mut batch = decode_batch(&body).map_err(|error| match error.kind() {
        ErrorKind::QuotaExceeded => invalid(format!(
            "the batch is too long: send at most {MAX_BATCH} commands, of at most {MAX_LINES} lines each"
        )),
        _ => Refused::new(&BAD_REQUEST, error.to_string()),
    })?;
    if !batch.commands.iter().all(is_order) {
        return Err(invalid(format!("each command must be about an order or a hold, of 1 to {MAX_LINES} lines")));
    }
    // Only front ends may set the authors of their commands. For any other sender, authentication supplies `author`,
    // which overrides them.
    if let Some(Extension(author)) = &author {
        // This route requires only the right `buy`, so refuse commands that need more. Front ends skip this check,
        // because they have checked their own clients' rights.
        if batch.commands.iter().any(|command| command.action.goes_ahead()) {
            let detail = "an order ahead of a waiting list needs the right edit: send it to /v1/orders?ahead=true";
            return Err(Refused::new(&NOT_PERMITTED, detail));
        }
        if batch.commands.iter().any(|command| command.action.sets_prices()) {
            let detail = "a price, a discount or a refund needs the right price: send it to its route under /v1/orders";
            return Err(Refused::new(&NOT_PERMITTED, detail));
        }
        for command in &mut batch.commands {
            command.by.clone_from(&author.name);
            command.lacks_read = author.lacks_read;
        }
    }
    let wait = Duration::from_millis(batch.wait_ms.into()).min(shop.deadline);
    let deadline = Instant::now() + wait;
    audit::note_batch(&batch.commands);
    let (mut answers, timing) = shop.checkout.place_all(batch.commands, deadline).await;
    audit::note_batch_answers(|index| Some(&answers.get(index)?.as_ref().ok()?.answer));
    if author.is_some() {
        answers.iter_mut().flatten().for_each(|placed| hide_holder(&mut placed.answer.outcome));
    }
    let mut response = Response::new(encode_results(answers, &timing).into());
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(BATCH_CONTENT_TYPE));
    Ok(response)
}

/// Removes the name of the token that created a hold from `outcome`. Seeing token names needs the right `read`, which
/// this route does not require.
fn hide_holder(outcome: &mut Outcome) {
    let notes = outcome.take_notes();
    if let Outcome::Held(hold) = outcome {
        Arc::make_mut(hold).by = None;
    }
    outcome.annotate(notes);
}

/// Whether a command concerns an order or a hold, and has a valid number of lines. Only a command that takes units from
/// stock needs at least one line.
fn is_order(Command { action, .. }: &Command) -> bool {
    let least = usize::from(action.takes_units());
    action.is_order() && (least..=MAX_LINES).contains(&action.line_count())
}

fn invalid(detail: String) -> Refused {
    Refused::new(&INVALID, detail)
}
