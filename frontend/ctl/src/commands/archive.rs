//! The subcommands of `archive`.

mod status;
mod survey;
mod verify;

use archive::{Recipients, Store};
use archiver::Archiver;
use cluster_config::{Archive, Layout};
use serde_json::json;
use server_kit::security::transport;

use self::survey::Subject;
use crate::{
    cli::{ArchiveAction, Verify},
    failure::Failure,
    output::{Output, busy},
    signals::interrupted,
};

pub async fn archive(
    mut out: Output,
    action: ArchiveAction,
    layout: impl FnOnce() -> Result<Layout, Failure>,
) -> Result<(), Failure> {
    let wrong = |error: anyhow::Error| Failure::usage(format_args!("{error:#}"));
    if let ArchiveAction::Status { url: Some(url) } | ArchiveAction::Verify(Verify { url: Some(url), .. }) = &action {
        let subject = Subject { url: url.clone(), store: Store::open(url).map_err(wrong)?, keys: None, catalog: None };
        return inspect(out, &subject, &action).await;
    }
    let layout = layout()?;
    let Some(Archive { url, recipients, keep_days, .. }) = &layout.archive else {
        return Err(Failure::usage("the layout has no [archive]: add one with `url` and `recipients`"));
    };
    let (store, recipients) = (Store::open(url).map_err(wrong)?, Recipients::parse(recipients).map_err(wrong)?);
    let catalog =
        |name| transport::of_tool(&layout).map(|transport| transport::catalog_client(&layout, name, &transport));
    if let ArchiveAction::Status { .. } | ArchiveAction::Verify(_) = action {
        let subject =
            Subject { url: url.clone(), store, keys: Some(recipients.keys()), catalog: catalog("catalogctl").ok() };
        return inspect(out, &subject, &action).await;
    }
    if let ArchiveAction::Run { check_config: true, .. } = action {
        return transport::of_tool(&layout).map(drop).map_err(wrong);
    }
    let archiver = Archiver::new(store, recipients, *keep_days, catalog("archiver").map_err(wrong)?, layout.log_format);
    let ArchiveAction::Base { create } = action else {
        archiver.run(matches!(action, ArchiveAction::Run { take_turns: true, .. }), interrupted()).await;
        return Ok(());
    };
    let progress = busy("uploading a base");
    progress.enable_steady_tick(std::time::Duration::from_secs(1));
    let uploaded = archiver.upload_base(create).await;
    progress.finish_and_clear();
    let revision = uploaded?;
    if out.is_json() {
        out.json(&json!({"url": url, "revision": revision}))?;
    } else {
        out.line(format_args!("{url} has a base at revision {revision}"))?;
    }
    out.flush()
}

async fn inspect(out: Output, subject: &Subject, action: &ArchiveAction) -> Result<(), Failure> {
    match action {
        ArchiveAction::Verify(options) => verify::verify(out, subject, options).await,
        _ => status::status(out, subject).await,
    }
}
