//! `/v1/webhooks`: manages webhook subscriptions. The Raft leader delivers their events.

use std::time::Duration;

use axum::http::StatusCode;
use base64::{Engine, engine::general_purpose::STANDARD};
use catalog_model::{
    CommandId, Revision,
    v2::{
        self, Action, Answer, ChangeQuery, Cursor, Data, JournalQuery, Outcome, Position, ReadScope, Secret,
        WebhookFault,
    },
};
use tokio::time::{Instant, sleep};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, Route,
    changes::read_changes,
    submit::{Draft, created, ok},
};
use crate::{
    backend::{Origin, Read, ReadOptions, request::Call},
    body::{MAX_BODY, check_no_body, parse},
    dev_store,
    journal::read_page,
    json::{NewWebhook, Webhook, WebhookAttempt, WebhookChange, WebhookList, WebhookSeek},
    openapi::parameters::*,
    problem::{Problem, bad_request},
    refusals::{ADDRESS_NOT_ALLOWED, UNAVAILABLE, refusal},
    response::{self, Handled, Refused},
    time::to_millis,
    webhooks::{parse_position, set, start_of},
};

const LATEST: ReadOptions = ReadOptions { linearizable: true, min_revision: 0 };
/// How long to wait for the result of a test event. The event may be queued behind a delivery that runs into its
/// timeout, and may then time out itself.
const TEST_TIMEOUT: Duration = Duration::from_secs(35);
const TEST_POLL: Duration = Duration::from_millis(50);

pub(super) fn routes() -> Vec<Route> {
    [
        routes!(list),
        routes!(add),
        routes!(get),
        routes!(change),
        routes!(remove),
        routes!(seek),
        routes!(test),
        routes!(rotate),
    ]
    .map(|route| Route::new(Access::Webhooks, FRONTEND, route))
    .into()
}

fn no_such_webhook() -> Problem {
    refusal(&Outcome::WebhookRefused(v2::WebhookRefusal::new(WebhookFault::NoSuchWebhook)))
}

fn id_of(call: &Call) -> Result<CommandId, Problem> {
    call.id().map_err(|_| no_such_webhook())
}

fn document(webhook: &v2::Webhook) -> Webhook {
    Webhook::at(webhook, to_millis(dev_store::now()))
}

async fn read_all(call: &Call, options: ReadOptions, deadline: Instant) -> Result<(Vec<v2::Webhook>, Origin), Refused> {
    let read = call.backend.read(ReadScope::Webhooks, options, deadline).await?;
    let Read { data: Data::Webhooks(webhooks), origin } = read.ready()? else { return Err(Refused::unexpected_data()) };
    Ok((webhooks, origin))
}

fn find(webhooks: Vec<v2::Webhook>, id: CommandId) -> Result<v2::Webhook, Problem> {
    webhooks.into_iter().find(|webhook| webhook.id == id).ok_or_else(no_such_webhook)
}

/// The response to a change of a subscription: the subscription, including its secret if the command generated a new
/// secret, or 204 if the subscription was removed.
fn changed(answer: &Answer) -> Draft {
    let Outcome::WebhookChanged(changed) = &answer.outcome else { return Err(refusal(&answer.outcome)) };
    let Some(webhook) = &changed.webhook else { return Ok(response::empty(StatusCode::NO_CONTENT)) };
    let secret = changed.secret.map(|Secret(key)| format!("whsec_{}", STANDARD.encode(key)));
    Ok(ok(&Webhook { secret, ..document(webhook) }))
}

fn check_address(call: &Call, change: &v2::WebhookChange) -> Result<(), Refused> {
    let refusal = change.url.as_deref().and_then(|url| call.backend.webhook_refusal(url));
    refusal.map_or(Ok(()), |why| Err(Refused::new(&ADDRESS_NOT_ALLOWED, why)))
}

async fn submit(call: &Call, change: v2::WebhookChange) -> Handled {
    call.write(Action::ChangeWebhook(Box::new(change)), Some(&call.key()?), changed).await
}

/// Resolves `after` (`now`, `start` or a cursor) to a position, checks that the position exists, and stores it in
/// `change`.
async fn locate(call: &Call, change: &mut v2::WebhookChange, after: &str, start: Position) -> Result<(), Refused> {
    let named = parse_position(after, start)?;
    let end = match named.unwrap_or(start) {
        Position::Journal(cursor) => {
            let query = JournalQuery::new(named.map(|_| cursor), 1, named.is_none());
            let (page, _) = read_page(&*call.backend, &query, LATEST, call.deadline()).await?;
            Position::Journal(page.entries.first().map_or(Cursor::START, |entry| entry.cursor))
        }
        Position::Items(cursor) => {
            Position::Items(Some(read_changes(call, ChangeQuery::new(cursor, 0), LATEST).await?.0.next))
        }
    };
    change.position = Some(named.unwrap_or(end));
    change.is_from_now = named.is_none();
    Ok(())
}

/// Lists the subscriptions, without their secrets
#[utoipa::path(
    get, path = "/v1/webhooks", operation_id = "listWebhooks", tag = "webhooks",
    params(Consistency, MinRevision),
    responses((status = 200, description = "All subscriptions.", body = WebhookList)),
)]
async fn list(call: Call) -> Handled {
    let (webhooks, origin) = read_all(&call, call.read_options()?, call.deadline()).await?;
    let list = WebhookList { webhooks: webhooks.iter().map(document).collect(), revision: origin.revision };
    Ok(call.read_response(origin, Ok(ok(&list))))
}

/// Returns a subscription, without its secret
#[utoipa::path(
    get, path = "/v1/webhooks/{id}", operation_id = "getWebhook", tag = "webhooks",
    params(WebhookId, Consistency, MinRevision),
    responses((status = 200, description = "The subscription.", body = Webhook)),
)]
async fn get(call: Call) -> Handled {
    let id = id_of(&call)?;
    let (webhooks, origin) = read_all(&call, call.read_options()?, call.deadline()).await?;
    Ok(call.read_response(origin, find(webhooks, id).map(|webhook| ok(&document(&webhook)))))
}

/// Subscribes a URL to events
///
/// Events are delivered at least once, in commit order, and are signed according to the Standard Webhooks
/// specification.
#[utoipa::path(
    post, path = "/v1/webhooks", operation_id = "addWebhook", tag = "webhooks",
    params(IdempotencyKey),
    request_body(content = NewWebhook, example = json!({
        "url": "https://erp.example/hook", "types": ["order.*"], "after": "now", "batch": 1, "headers": {"X-Shop": "berlin"},
    })),
    responses((status = 201, description = "The subscription, with its `secret`.", body = Webhook)),
)]
async fn add(mut call: Call) -> Handled {
    let NewWebhook { url, types, after, batch, headers } =
        parse("a subscription", MAX_BODY, &call.json_body(MAX_BODY).await?)?;
    let mut change = v2::WebhookChange::new(None);
    set(&mut change, WebhookChange { url: Some(url), types: Some(types), batch, paused: None, headers })?;
    check_address(&call, &change)?;
    let start = start_of(change.types.as_deref().unwrap_or_default());
    locate(&call, &mut change, after.as_deref().unwrap_or("now"), start).await?;
    change.secret = Some(Secret::default());
    let key = call.key()?;
    let location = format!("/v1/webhooks/{}", key.id);
    call.write(Action::ChangeWebhook(Box::new(change)), Some(&key), |answer| Ok(created(changed(answer)?, &location)))
        .await
}

/// Changes, pauses or resumes a subscription
#[utoipa::path(
    patch, path = "/v1/webhooks/{id}", operation_id = "changeWebhook", tag = "webhooks",
    params(WebhookId, IdempotencyKey),
    request_body(content = WebhookChange, example = json!({
        "url": "https://erp.example/hook", "types": ["order.placed", "order.cancelled"], "batch": 100, "paused": false,
        "headers": {"X-Shop": "berlin"},
    })),
    responses((status = 200, description = "The subscription as it is now.", body = Webhook)),
)]
async fn change(mut call: Call) -> Handled {
    let mut change = v2::WebhookChange::new(Some(id_of(&call)?));
    let settings: WebhookChange = parse("a change of a subscription", MAX_BODY, &call.json_body(MAX_BODY).await?)?;
    if settings == WebhookChange::default() {
        return Err(bad_request("nothing to change: give url, types, batch, headers or paused").into());
    }
    set(&mut change, settings)?;
    check_address(&call, &change)?;
    submit(&call, change).await
}

/// Removes a subscription
#[utoipa::path(
    delete, path = "/v1/webhooks/{id}", operation_id = "removeWebhook", tag = "webhooks",
    params(WebhookId, IdempotencyKey),
    responses((status = 204, description = "The subscription was removed.")),
)]
async fn remove(call: Call) -> Handled {
    let mut change = v2::WebhookChange::new(Some(id_of(&call)?));
    change.remove = true;
    submit(&call, change).await
}

/// Replays or skips events
#[utoipa::path(
    post, path = "/v1/webhooks/{id}/seek", operation_id = "seekWebhook", tag = "webhooks",
    params(WebhookId, IdempotencyKey),
    request_body(content = WebhookSeek, example = json!({"after": "start"})),
    responses((status = 200, description = "The subscription as it is now.", body = Webhook)),
)]
async fn seek(mut call: Call) -> Handled {
    let id = id_of(&call)?;
    let key = call.key()?;
    let WebhookSeek { after } = parse("a position", MAX_BODY, &call.json_body(MAX_BODY).await?)?;
    let webhook = find(read_all(&call, LATEST, call.deadline()).await?.0, id)?;
    let mut change = v2::WebhookChange::new(Some(id));
    locate(&call, &mut change, &after, start_of(&webhook.types)).await?;
    call.write(Action::ChangeWebhook(Box::new(change)), Some(&key), changed).await
}

/// Generates a new signing secret. For one day, events are also signed with the old secret
#[utoipa::path(
    post, path = "/v1/webhooks/{id}/rotate", operation_id = "rotateWebhookSecret", tag = "webhooks",
    params(WebhookId, IdempotencyKey),
    responses((status = 200, description = "The subscription, with its new `secret`.", body = Webhook)),
)]
async fn rotate(mut call: Call) -> Handled {
    let mut change = v2::WebhookChange::new(Some(id_of(&call)?));
    check_no_body(&call.body().await?)?;
    change.secret = Some(Secret::default());
    submit(&call, change).await
}

/// Sends one event of the type `webhook.test`, even if the subscription is paused
///
/// The request takes up to 35 seconds. The response has the receiver's HTTP status, but never the receiver's body. A
/// retry with the same key does not send a second event.
#[utoipa::path(
    post, path = "/v1/webhooks/{id}/test", operation_id = "testWebhook", tag = "webhooks",
    params(WebhookId, IdempotencyKey),
    responses(
        (status = 200, description = "The delivery attempt, with an `error` if it failed.", body = WebhookAttempt),
    ),
)]
async fn test(mut call: Call) -> Handled {
    let id = id_of(&call)?;
    check_no_body(&call.body().await?)?;
    let mut change = v2::WebhookChange::new(Some(id));
    change.test = true;
    let action = Action::ChangeWebhook(Box::new(change));
    let key = call.key()?;
    let decided = call.backend.write(action, &key, call.author(), call.deadline()).await;
    let attempt = match decided.as_ref().ok().filter(|placed| placed.answer.outcome.took_effect()) {
        Some(placed) => Some(test_result(&call, id, placed.answer.version.revision).await?),
        None => None,
    };
    Ok(call
        .write_response(decided, Some(&key), |answer| attempt.as_ref().map(ok).ok_or_else(|| refusal(&answer.outcome))))
}

/// Polls the subscription until it has the result of the test event. Only replicas have the signing secret, so the
/// leader sends the event and records the result in the Raft log.
async fn test_result(call: &Call, id: CommandId, asked: Revision) -> Result<WebhookAttempt, Refused> {
    let options = ReadOptions { linearizable: false, min_revision: asked };
    let until = Instant::now() + TEST_TIMEOUT;
    while Instant::now() < until {
        sleep(TEST_POLL).await;
        let (webhooks, _) = read_all(call, options, call.backend.deadline()).await?;
        if let Some((_, Some(attempt))) = &find(webhooks, id)?.test {
            return Ok(attempt.into());
        }
    }
    Err(Refused::new(&UNAVAILABLE, "the leader has not reported on the test event in time: try again"))
}
