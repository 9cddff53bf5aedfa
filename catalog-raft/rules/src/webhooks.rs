//! The rules of webhooks. The leader delivers their events outside `apply`, and records its progress with a command.

use catalog_model::{
    CommandId,
    v2::{
        Health, MAX_WEBHOOK_BATCH, MAX_WEBHOOK_URL, MAX_WEBHOOKS, Outcome, PausedBy, Position, SECRET_OVERLAP_MS,
        Webhook, WebhookChange, WebhookChanged, WebhookFault, WebhookProgress, WebhookRefusal,
    },
};

use crate::{
    context::Context,
    level::Feature,
    rows::{StoredWebhook, Table, id_key},
};

fn refusal(fault: WebhookFault) -> Outcome {
    Outcome::WebhookRefused(WebhookRefusal::new(fault))
}

/// Adds, changes or removes a webhook. A new webhook gets the id of its command.
pub(crate) fn change(
    context: &mut Context<'_>,
    command: CommandId,
    change: &WebhookChange,
) -> Result<Outcome, Outcome> {
    let version = context.changes.version;
    let mut stored = match change.id {
        Some(id) => context.selling.webhooks.get(&id).cloned().ok_or(refusal(WebhookFault::NoSuchWebhook))?,
        None => add(context, command, change)?,
    };
    let mut changed = WebhookChanged::new();
    if change.remove {
        put(context, stored.webhook.id, None);
        return Ok(Outcome::WebhookChanged(changed));
    }
    if let Some(headers) = &change.headers {
        stored.headers = Some(headers.clone()).filter(|headers| headers.fit()).ok_or(Outcome::Invalid)?;
    } else if context.has(Feature::HeadersStayWithReceiver)
        && !stored.headers.0.is_empty()
        && change.url.as_ref().is_some_and(|url| !origin(url).eq_ignore_ascii_case(origin(&stored.webhook.url)))
    {
        return Err(refusal(WebhookFault::HeadersNeeded));
    }
    let webhook = &mut stored.webhook;
    if let Some(position) = change.position {
        if std::mem::discriminant(&position) != std::mem::discriminant(&webhook.position) {
            return Err(refusal(WebhookFault::OtherSource));
        }
        webhook.position = position;
        webhook.epoch = version;
        webhook.health.pending_since_ms = None;
    }
    webhook.url = change.url.clone().unwrap_or(webhook.url.clone());
    webhook.types = change.types.clone().unwrap_or(webhook.types.clone());
    webhook.batch = change.batch.unwrap_or(webhook.batch);
    if !(1..=MAX_WEBHOOK_URL).contains(&webhook.url.len()) || !(1..=MAX_WEBHOOK_BATCH).contains(&webhook.batch) {
        return Err(Outcome::Invalid);
    }
    if !webhook.position.fits(&webhook.types) {
        return Err(refusal(WebhookFault::OtherSource));
    }
    if let Some(paused) = change.paused {
        webhook.paused_by = paused.then_some(PausedBy::Operator);
        webhook.health.failing_since_ms = None;
    }
    if change.test {
        webhook.test = Some((version, None));
    } else {
        webhook.version = version;
    }
    if let (Some(secret), Some(_)) = (change.secret, change.id) {
        stored.previous = Some((stored.secret, context.changes.time_ms + SECRET_OVERLAP_MS));
        stored.secret = secret;
    }
    changed.webhook = Some(Box::new(stored.webhook.clone()));
    changed.secret = change.secret;
    put(context, stored.webhook.id, Some(stored));
    Ok(Outcome::WebhookChanged(changed))
}

/// The scheme, host and port of `url`, as they are written, or all of `url` if it has an unusual form. No URL library
/// is used, because an outcome must not depend on a library's version.
fn origin(url: &str) -> &str {
    let Some((scheme, rest)) = url.split_once("://") else { return url };
    let authority = rest.split(['/', '?', '#']).next().unwrap_or(rest);
    if authority.contains(char::is_alphanumeric) { &url[..scheme.len() + "://".len() + authority.len()] } else { url }
}

fn add(context: &Context<'_>, id: CommandId, change: &WebhookChange) -> Result<StoredWebhook, Outcome> {
    let (Some(url), Some(types), Some(position), Some(secret)) =
        (change.url.clone(), change.types.clone(), change.position, change.secret)
    else {
        return Err(Outcome::Invalid);
    };
    // The command's idempotency record expires after a day, but the webhook with its id may still exist.
    if context.selling.webhooks.contains_key(&id) {
        return Err(Outcome::KeyReused);
    }
    if context.selling.webhooks.len() >= MAX_WEBHOOKS {
        return Err(refusal(WebhookFault::TooMany));
    }
    let version = context.changes.version;
    Ok(StoredWebhook::new(Webhook::new(id, url, types, 1, position, version, version), secret))
}

/// Stores the leader's report of delivery progress, except for parts that a later change of the webhook has made
/// obsolete. The position never moves back, because the report may be a late one from an earlier leader.
pub(crate) fn report(context: &mut Context<'_>, progress: &WebhookProgress) -> Result<Outcome, Outcome> {
    let mut stored = context.selling.webhooks.get(&progress.id).cloned().ok_or(refusal(WebhookFault::NoSuchWebhook))?;
    let webhook = &mut stored.webhook;
    if progress.epoch == webhook.epoch && progress.position.fits(&webhook.types) {
        webhook.position = webhook.position.max(progress.position);
        if progress.told_restore {
            webhook.restored_at_ms = None;
        }
    }
    if progress.version == webhook.version {
        webhook.health = progress.health.clone();
        if progress.is_gone {
            webhook.paused_by.get_or_insert(PausedBy::Receiver);
        }
    }
    if let (Some((asked, result)), Some((answered, attempt))) = (&mut webhook.test, &progress.test)
        && asked == answered
    {
        *result = Some(attempt.clone());
    }
    put(context, progress.id, Some(stored));
    Ok(Outcome::WebhookChanged(WebhookChanged::new()))
}

/// Pauses all webhooks of a restored store. Their receivers may have seen changes that the restore lost, so item
/// webhooks restart from the beginning and resend all items.
pub(crate) fn pause_after_restore(context: &mut Context<'_>) {
    for (id, mut stored) in context.selling.webhooks.clone() {
        let webhook = &mut stored.webhook;
        webhook.paused_by = Some(PausedBy::Restore);
        webhook.restored_at_ms = Some(context.changes.time_ms);
        webhook.epoch = context.changes.version;
        webhook.version = context.changes.version;
        webhook.health = Health::default();
        webhook.test = None;
        if let Position::Items(cursor) = &mut webhook.position {
            *cursor = None;
        }
        put(context, id, Some(stored));
    }
}

fn put(context: &mut Context<'_>, id: CommandId, now: Option<StoredWebhook>) {
    let before = context.selling.webhooks.remove(&id);
    context.changes.selling.change(Table::Webhooks, &id_key(id), before.as_ref(), now.as_ref());
    context.selling.webhooks.extend(now.map(|stored| (id, stored)));
}
