//! The subcommands of `archive`.

mod status;
mod survey;
mod verify;

use std::time::Duration;

use archive::{Recipients, Store, Variables};
use archiver::Archiver;
use cluster_layout::{Archive, Layout};
use installer::bucket;
use serde_json::json;
use server_kit::{
    security::transport,
    server::{notify_listening, start_stderr_log},
};

use self::survey::Subject;
use crate::{
    cli::{ArchiveAction, Verify},
    failure::Failure,
    output::{Output, busy, note},
    signals::interrupted,
};

pub async fn archive(
    mut out: Output,
    action: ArchiveAction,
    layout: impl FnOnce() -> Result<Layout, Failure>,
) -> Result<(), Failure> {
    let wrong = |error: anyhow::Error| Failure::usage(format_args!("{error:#}"));
    let open = |url, variables: &Variables| {
        let store = Store::open_with(url, variables.clone()).map_err(wrong)?;
        let ArchiveAction::Verify(options) = &action else { return Ok::<_, Failure>(store) };
        Ok(store.retrying_for(Duration::from_secs(options.retry_seconds), |line| note(line)))
    };
    if let ArchiveAction::Status { url: Some(url) } | ArchiveAction::Verify(Verify { url: Some(url), .. }) = &action {
        let variables = Variables::default();
        return inspect(out, &Subject { store: open(url, &variables)?, variables, keys: None, catalog: None }, &action)
            .await;
    }
    let layout = layout()?;
    let Some(Archive { url, recipients, keep_days, .. }) = &layout.archive else {
        return Err(Failure::usage("the layout has no [archive]: add one with `url` and `recipients`"));
    };
    let variables = bucket::for_tool(&layout);
    let store = open(url, &variables)?;
    let recipients = Recipients::parse(recipients).map_err(wrong)?;
    let catalog =
        |name| transport::of_tool(&layout).map(|transport| transport::catalog_client(&layout, name, &transport));
    if let ArchiveAction::Status { .. } | ArchiveAction::Verify(_) = action {
        let subject = Subject { store, variables, keys: Some(recipients.keys()), catalog: catalog("catalogctl").ok() };
        return inspect(out, &subject, &action).await;
    }
    if let ArchiveAction::Run { check_config: true, .. } = action {
        return transport::of_tool(&layout).map(drop).map_err(wrong);
    }
    let _log = start_stderr_log("archiver", layout.log_format).map_err(wrong)?;
    let archiver = Archiver::new(store, recipients, *keep_days, catalog("archiver").map_err(wrong)?);
    let ArchiveAction::Base { create } = action else {
        let signal = interrupted();
        notify_listening(&layout, "archiver");
        archiver.run(matches!(action, ArchiveAction::Run { take_turns: true, .. }), signal).await;
        return Ok(());
    };
    let progress = busy("uploading a base");
    progress.enable_steady_tick(Duration::from_secs(1));
    let uploaded = archiver.upload_base(create).await;
    progress.finish_and_clear();
    let revision = uploaded?;
    out.json_or_line(&json!({"url": url, "revision": revision}), format!("{url} has a base at revision {revision}"))?;
    out.flush()
}

async fn inspect(out: Output, subject: &Subject, action: &ArchiveAction) -> Result<(), Failure> {
    match action {
        ArchiveAction::Verify(options) => verify::verify(out, subject, options).await,
        _ => status::status(out, subject).await,
    }
}
