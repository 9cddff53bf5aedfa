//! `channel`: records and shows the orders of other sales channels.

use std::{fs, io, path::Path};

use http_api::json::{Order, OrderReport};

use super::{Tools, body, orders};
use crate::{
    cli::{ChannelAction, ChannelOrder, Report, report_lines},
    failure::Failure,
    http::StoreRequest,
    key,
    output::{note, warn},
};

pub async fn channel(tools: &mut Tools, action: ChannelAction) -> Result<(), Failure> {
    let order = match action {
        ChannelAction::Show(order) => tools.store.read(StoreRequest::get(path(&order))).await?,
        ChannelAction::Report(args) => report(tools, &args).await?,
    };
    orders::print(tools, &order).await
}

fn path(ChannelOrder { channel, number }: &ChannelOrder) -> String {
    // Form encoding writes a space as `+`, but in a URL path a space must be `%20`.
    let number = form_urlencoded::byte_serialize(number.as_bytes()).collect::<String>().replace('+', "%20");
    format!("/v1/channels/{channel}/orders/{number}")
}

async fn report(tools: &mut Tools, args: &Report) -> Result<Order, Failure> {
    let report = args.file.as_deref().map_or_else(|| of_arguments(args), of_file)?;
    let request = StoreRequest::put(path(&args.order), body(&report), &key::fresh());
    let order: Order = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?.json()?;
    if let Some(reported) = &order.reported {
        if Some(reported.version) != report.version.at_least(0) {
            note(format_args!("the store has the newer version {}, so nothing was changed", reported.version));
        } else if reported.unmatched {
            warn("lines without a known item have taken no stock: add their items, and run this again");
        }
    }
    Ok(order)
}

fn of_arguments(args: &Report) -> Result<OrderReport, Failure> {
    Ok(OrderReport {
        version: args.order_version.unwrap_or_default().into(),
        lines: report_lines(&args.lines, args.shipped)?,
        sold_at: args.sold_at,
        discount: args.discount.map(Into::into),
        cancelled: args.cancelled.then_some(true),
        customer: args.customer.clone(),
        locations: (!args.location.is_empty()).then(|| args.location.clone()),
        ..OrderReport::default()
    })
}

fn of_file(path: &Path) -> Result<OrderReport, Failure> {
    let text = if path == Path::new("-") { io::read_to_string(io::stdin()) } else { fs::read_to_string(path) };
    let text = text.map_err(|error| {
        Failure::refused(format_args!("{} cannot be read: {error}; check the path", path.display()))
    })?;
    serde_json::from_str(&text)
        .map_err(|error| Failure::refused(format_args!("correct the order's JSON in {}: {error}", path.display())))
}
