//! `journal`: lists or follows the journal's entries.
//!
//! `--follow` polls with a cursor, so it gets the same retries and failover as every other read.

use std::time::Duration;

use http_api::json::{ChangeAt, JournalEntry, JournalLine, JournalPage};
use item_files::CsvRow;
use report_files::Prices;
use server_kit::table::Align;
use tokio::time::sleep;

use super::{
    Tools,
    listing::{Listed, Listing},
};
use crate::{
    cli::Journal,
    failure::{Exit, Failure},
    http::StoreRequest,
};

/// How long `--follow` waits before polling again once it has reached the end of the journal.
const POLL: Duration = Duration::from_millis(250);

pub async fn journal(tools: &mut Tools, args: &Journal) -> Result<(), Failure> {
    let item = tools.item_filter(args.item.as_ref()).await?;
    let mut filters = vec![
        ("item", item.map(|number| number.to_string())),
        ("kind", (!args.kind.is_empty()).then(|| args.kind.join(","))),
        ("location", args.location.clone()),
        ("channel", args.channel.clone()),
        ("order", args.newest.then(|| "newest".to_owned())),
    ];
    filters.extend(args.period.filters()?);
    let after = if args.after.as_deref() == Some("now") { newest_cursor(tools).await? } else { args.after.clone() };
    let mut listing = Listing::new("/v1/journal", filters, after, args.limit, args.period.time_zone()?);
    // With `--item`, hide the lines of other items, so that the printed changes add up to the item's stock.
    let only = item.filter(|_| !tools.out.is_json());
    let entries = move |JournalPage { mut entries, .. }| {
        if let Some(item) = only {
            entries.iter_mut().for_each(|entry| entry.lines.retain(|line| line.item_number == item));
        }
        entries
    };
    loop {
        let printed = listing.print(tools, entries).await;
        printed.map_err(|failure| match (&failure, listing.pages.cursor()) {
            (Failure::Exit(Exit::Unavailable, _), Some(after)) => {
                failure.and(format_args!("; continue with --after {after}"))
            }
            _ => failure,
        })?;
        if !args.follow || !listing.pages.is_complete() {
            return listing.finish(tools, "no entries");
        }
        sleep(POLL).await;
        listing.pages.resume();
    }
}

async fn newest_cursor(tools: &Tools) -> Result<Option<String>, Failure> {
    let request = StoreRequest::get("/v1/journal?order=newest&limit=1&read=linearizable");
    Ok(tools.store.read::<JournalPage>(request).await?.entries.pop().map(|entry| entry.cursor))
}

/// Formats a journal line's stock change at each location, such as `main -5 berlin +5`.
fn locations(line: &JournalLine) -> Option<String> {
    let part = |at: &ChangeAt| {
        if at.on_hand_change == 0 { at.location.clone() } else { format!("{} {:+}", at.location, at.on_hand_change) }
    };
    (!line.locations.is_empty()).then(|| line.locations.iter().map(part).collect::<Vec<_>>().join(" "))
}

/// Returns a journal line's changes to committed, owed and promised units, each with its name.
fn changes(line: &JournalLine) -> [(&'static str, Option<i64>); 3] {
    [("committed", line.committed_change), ("owed", line.owed_change), ("promised", line.promised_change)]
}

impl Listed<9> for JournalEntry {
    const COLUMNS: [(&'static str, Align); 9] = [
        ("CURSOR", Align::Left),
        ("TIME", Align::Left),
        ("KIND", Align::Left),
        ("ITEM", Align::Right),
        ("QUANTITY", Align::Right),
        ("CHANGE", Align::Right),
        ("UNIT COST", Align::Right),
        ("BY", Align::Left),
        ("DETAILS", Align::Left),
    ];
    const CSV_HEADER: &'static str = "cursor,time,kind,item_number,sku,quantity,on_hand_change,unit_price,previous_unit_price,currency,order,by,reason,locations,reference,\
        day,channel,committed_change,owed_change,promised_change,line,kit,kit_quantity,refunded,corrected,warning,sold_at";

    fn time_and_currency(&self) -> (&str, Option<&str>) {
        (&self.time, self.currency.as_deref())
    }

    fn table_rows(&self, prices: Prices) -> Vec<[String; 9]> {
        let row = |line: &JournalLine| {
            let previous = line.previous_unit_cost.map(|cost| format!("was {}", prices.format(cost)));
            let shipment = self.shipment.map(|id| format!("shipment {id}"));
            let parts = line.locations.iter().filter_map(|at| Some(format!("{} from {}", at.quantity?, at.location)));
            let split =
                Some(parts.collect::<Vec<_>>()).filter(|parts| parts.len() > 1).map(|parts| parts.join(" and "));
            let setting = line.requires_shipping.map(|yes| if yes { "required" } else { "not required" }.to_owned());
            let shelf = line.on_shelf.zip(line.previous_on_shelf);
            let details: Vec<_> = [
                shelf.map(|(found, expected)| format!("{found} on the shelf, expected {expected}")),
                self.order.clone(),
                line.line.as_ref().map(|id| format!("line {id}")),
                line.kit.map(|number| format!("in kit {number}")),
                line.refunded.map(|amount| format!("refunded {}", prices.format(amount))),
                line.corrected.map(|amount| format!("corrected by {}", prices.format_sum(amount.into()))),
                shipment,
                previous,
                setting,
                split.or_else(|| locations(line)),
                self.channel.as_ref().map(|code| format!("channel {code}")),
                self.sold_at.as_ref().map(|time| format!("sold at {time}")),
                self.reference.clone(),
                self.reason.clone(),
                line.warning.as_ref().map(|warning| format!("{}: {}", warning.code, warning.detail)),
            ]
            .into_iter()
            .flatten()
            .chain(changes(line).into_iter().filter_map(|(name, change)| Some(format!("{name} {:+}", change?))))
            .collect();
            [
                self.cursor.clone(),
                self.time.clone(),
                self.kind.clone(),
                line.item_number.to_string(),
                line.quantity.to_string(),
                if line.on_hand_change == 0 { "0".to_owned() } else { format!("{:+}", line.on_hand_change) },
                prices.format(line.unit_cost),
                self.by.as_deref().unwrap_or("-").to_owned(),
                details.join(", "),
            ]
        };
        self.lines.iter().map(row).collect()
    }

    fn csv_rows(&self, prices: Prices, day: Option<&str>) -> Vec<CsvRow> {
        let row = |line: &JournalLine| {
            let row = CsvRow::default()
                .text(&*self.cursor)
                .text(&*self.time)
                .text(&*self.kind)
                .number(line.item_number)
                .text(line.sku.as_deref())
                .number(line.quantity)
                .number(line.on_hand_change)
                .number(prices.decimal(line.unit_cost))
                .number(line.previous_unit_cost.map(|cost| prices.decimal(cost)).unwrap_or_default())
                .text(prices.code())
                .text(self.order.as_deref())
                .text(self.by.as_deref())
                .text(self.reason.as_deref())
                .text(locations(line).as_deref())
                .text(self.reference.as_deref())
                .text(day)
                .text(self.channel.as_deref());
            let row = changes(line).into_iter().fold(row, |row, (_, change)| row.number(change.unwrap_or(0)));
            row.text(line.line.as_deref())
                .optional_number(line.kit)
                .optional_number(line.kit_quantity)
                .optional_number(line.refunded.map(|amount| prices.decimal(amount)))
                .optional_number(line.corrected.map(|amount| prices.decimal(amount)))
                .text(line.warning.as_ref().map(|warning| &*warning.code))
                .text(self.sold_at.as_deref())
        };
        self.lines.iter().map(row).collect()
    }
}
