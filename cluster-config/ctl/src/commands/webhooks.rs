//! `webhook`: lists, adds, changes, tests and removes webhooks.

use std::{collections::BTreeMap, time::Duration};

use http_api::json::{NewWebhook, Webhook, WebhookAttempt, WebhookChange, WebhookList, WebhookSeek};
use server_kit::table::table;

use super::{Tools, body, items::write};
use crate::{
    cli::{WebhookAction, WebhookWrite},
    failure::Failure,
    http::{Store, StoreRequest},
    key,
    output::note,
};

/// Timeout for `webhook test`. It must exceed the time that a front end waits for the delivery of the test event.
const TEST_TIMEOUT: Duration = Duration::from_secs(45);

fn path(id: &str, rest: &str) -> String {
    key::path("/v1/webhooks", id) + rest
}

pub async fn webhook(tools: &mut Tools, action: WebhookAction) -> Result<(), Failure> {
    let pause = |paused| WebhookChange { paused: Some(paused), ..WebhookChange::default() };
    let webhook = match action {
        WebhookAction::List => return list(tools).await,
        WebhookAction::Test { id } => return test(tools, &id).await,
        WebhookAction::Remove(webhook) => return remove(tools, webhook).await,
        WebhookAction::Show { id } => tools.store.read(StoreRequest::get(path(&id, "?read=linearizable"))).await?,
        WebhookAction::Add { url, types, after, batch, headers, key } => {
            let headers = parse_headers(&headers)?;
            let key = key.get();
            let body = body(&NewWebhook { url, types, after, batch, headers });
            write(tools, StoreRequest::post("/v1/webhooks", body, &key.text), &key).await?.json()?
        }
        WebhookAction::Change { webhook, url, types, batch, headers, no_headers } => {
            let headers = parse_headers(&headers)?.or(no_headers.then(BTreeMap::new));
            let types = (!types.is_empty()).then_some(types);
            change(tools, webhook, &WebhookChange { url, types, batch, paused: None, headers }).await?
        }
        WebhookAction::Pause(webhook) => change(tools, webhook, &pause(true)).await?,
        WebhookAction::Resume(webhook) => change(tools, webhook, &pause(false)).await?,
        WebhookAction::Seek { webhook, after } => post(tools, webhook, "/seek", body(&WebhookSeek { after })).await?,
        WebhookAction::Rotate(webhook) => post(tools, webhook, "/rotate", b"{}".to_vec()).await?,
    };
    print(tools, &webhook)
}

/// Parses the values of `--header`. This is not a clap value parser, because clap's error would print the secret value.
fn parse_headers(lines: &[String]) -> Result<Option<BTreeMap<String, String>>, Failure> {
    let pairs = lines.iter().filter_map(|line| line.split_once(':'));
    let headers = BTreeMap::from_iter(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
    if headers.len() < lines.len() {
        return Err(Failure::usage("give each header once, as --header 'Name: value'"));
    }
    Ok(Some(headers).filter(|headers| !headers.is_empty()))
}

async fn change(tools: &mut Tools, webhook: WebhookWrite, change: &WebhookChange) -> Result<Webhook, Failure> {
    let key = webhook.key.get();
    write(tools, StoreRequest::patch(path(&webhook.id, ""), body(change), &key.text), &key).await?.json()
}

async fn post(tools: &mut Tools, webhook: WebhookWrite, rest: &str, body: Vec<u8>) -> Result<Webhook, Failure> {
    let key = webhook.key.get();
    write(tools, StoreRequest::post(path(&webhook.id, rest), body, &key.text), &key).await?.json()
}

async fn remove(tools: &mut Tools, WebhookWrite { id, key }: WebhookWrite) -> Result<(), Failure> {
    let key = key.get();
    write(tools, StoreRequest::delete(path(&id, ""), &key.text), &key).await?;
    tools.out.json_or_line(&serde_json::json!({"id": id, "removed": true}), format_args!("webhook {id} is removed"))
}

async fn test(tools: &mut Tools, id: &str) -> Result<(), Failure> {
    let mut cluster = tools.store.cluster.clone();
    cluster.timeout = TEST_TIMEOUT;
    let store = Store::new(cluster, TEST_TIMEOUT.max(tools.store.timeout()))?;
    let attempt: WebhookAttempt = store.read(StoreRequest::post(path(id, "/test"), "{}", &key::fresh())).await?;
    if tools.out.is_json() {
        tools.out.json(&attempt)?;
    }
    match attempt.error {
        Some(why) => Err(Failure::refused(format_args!("the test event was not delivered: {why}; check the receiver"))),
        None if tools.out.is_json() => Ok(()),
        None => tools.out.line(format_args!("the receiver answered {}", attempt.status.unwrap_or_default())),
    }
}

async fn list(tools: &mut Tools) -> Result<(), Failure> {
    let WebhookList { webhooks, .. } = tools.store.read(StoreRequest::get("/v1/webhooks?read=linearizable")).await?;
    if tools.out.is_json() {
        return webhooks.iter().try_for_each(|webhook| tools.out.json(webhook));
    }
    if webhooks.is_empty() {
        return tools.out.line("no webhooks: add one with catalogctl webhook add");
    }
    let row = |one: &Webhook| {
        [one.id.clone(), state(one), format!("{} s", one.lag_seconds), one.types.join(","), one.url.clone()]
    };
    tools.out.line(table(["ID", "STATE", "LAG", "TYPES", "URL"], &webhooks.iter().map(row).collect::<Vec<_>>()))
}

fn state(webhook: &Webhook) -> String {
    match (&webhook.paused_by, &webhook.failing_since) {
        (Some(by), _) => format!("paused by {by}"),
        (None, Some(_)) if webhook.state == "active" => "retrying".to_owned(),
        _ => webhook.state.clone(),
    }
}

fn print(tools: &mut Tools, webhook: &Webhook) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(webhook);
    }
    let failure = |last: &WebhookAttempt| format!("{}: {}", last.time, last.error.as_deref().unwrap_or_default());
    let lines = [
        ("webhook", Some(webhook.id.clone())),
        ("url", Some(webhook.url.clone())),
        ("types", Some(webhook.types.join(", "))),
        ("batch", Some(webhook.batch.to_string())),
        ("state", Some(state(webhook))),
        ("cursor", Some(webhook.cursor.clone())),
        ("lag", Some(format!("{} s", webhook.lag_seconds))),
        ("failed", webhook.last_failure.as_ref().map(failure)),
        ("secret", webhook.secret.clone()),
    ];
    for (name, value) in lines.into_iter().filter_map(|(name, value)| Some((name, value?))) {
        tools.out.line(format_args!("{name:<8}  {value}"))?;
    }
    if webhook.secret.is_some() {
        tools.out.flush()?;
        note("give the secret to the receiver now: it is not shown again");
    }
    Ok(())
}
