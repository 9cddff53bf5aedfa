//! `archive run` and `archive status`.

mod status;

use archive::{Recipients, Store};
use cluster_config::{Archive, Layout};
use server_kit::security::transport;

use crate::{archiver, cli::ArchiveAction, failure::Failure, output::Output};

pub async fn archive(
    out: Output,
    action: ArchiveAction,
    layout: impl FnOnce() -> Result<Layout, Failure>,
) -> Result<(), Failure> {
    let wrong = |error: anyhow::Error| Failure::usage(format_args!("{error:#}"));
    if let ArchiveAction::Status { url: Some(url) } = &action {
        return status::status(out, &Store::open(url).map_err(wrong)?, None).await;
    }
    let layout = layout()?;
    let Some(Archive { url, recipients, keep_days, .. }) = &layout.archive else {
        return Err(Failure::usage("the layout has no [archive]: add one with `url` and `recipients`"));
    };
    let store = Store::open(url).map_err(wrong)?;
    let ArchiveAction::Run { check_config } = action else { return status::status(out, &store, Some(&layout)).await };
    let recipients = Recipients::parse(recipients).map_err(wrong)?;
    let transport = transport::of_tool(&layout).map_err(wrong)?;
    if !check_config {
        let catalog = transport::catalog_client(&layout, "archiver", &transport);
        archiver::run(store, recipients, *keep_days, catalog, layout.log_format).await;
    }
    Ok(())
}
