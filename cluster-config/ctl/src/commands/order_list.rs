//! `orders` without an id: lists orders as a table, JSON or CSV.

use http_api::json::{Order, OrderPage};
use item_files::CsvRow;
use plain_text::shown;
use report_files::{
    Prices,
    orders::{self, state, warning_codes},
};
use server_kit::table::Align;

use super::{
    Tools,
    listing::{Listed, Listing},
    orders::{in_short, ordered_items, to_ship, waiting_for},
    reported,
};
use crate::{cli::Orders, failure::Failure};

pub async fn list(tools: &mut Tools, args: &Orders) -> Result<(), Failure> {
    let mut filters = vec![
        ("order", args.newest.then(|| "newest".to_owned())),
        ("customer", args.customer.clone()),
        ("reference", args.reference.clone()),
        ("shipment_reference", args.shipment_reference.clone()),
        ("item", tools.item_filter(args.item.as_ref()).await?.map(|number| number.to_string())),
        ("state", args.state.clone()),
        ("fulfilment", args.fulfilment.clone()),
        ("ready", (args.ready || args.waiting).then(|| args.ready.to_string())),
        ("location", args.location.clone()),
        ("channel", args.channel.clone()),
        ("unmatched", args.unmatched.then(|| "true".to_owned())),
    ];
    filters.extend(args.period.filters()?);
    let mut listing = Listing::new("/v1/orders", filters, args.after.clone(), args.limit, args.period.time_zone()?);
    listing.print(tools, |page: OrderPage| page.orders).await?;
    listing.finish(tools, "no orders")
}

impl Listed<5> for Order {
    const COLUMNS: [(&'static str, Align); 5] = [
        ("ORDER", Align::Left),
        ("TIME", Align::Left),
        ("TOTAL", Align::Right),
        ("ITEMS", Align::Left),
        ("STATE", Align::Left),
    ];
    const CSV_HEADER: &'static str = orders::HEADER;

    fn time_and_currency(&self) -> (&str, Option<&str>) {
        (&self.time, self.currency.as_deref())
    }

    fn table_rows(&self, prices: Prices) -> Vec<[String; 5]> {
        let items = ordered_items(&self.basket, &self.lines);
        let taken_back = orders::taken_back(self).filter_map(|line| line.item_number.zip(line.taken_back));
        let mut state = state(self).to_string();
        for (name, text) in
            [("to ship", to_ship(self)), ("waiting for", waiting_for(self)), ("taken back", in_short(taken_back))]
        {
            if !text.is_empty() {
                state += &format!("; {name}: {text}");
            }
        }
        if let Some(amount @ 1..) = self.refunded {
            state += &format!("; refunded {}", prices.format(amount));
        }
        if let Some(channel) = &self.channel {
            state += format!("; {channel} {}", shown(self.reference.as_deref().unwrap_or_default())).trim_end();
        }
        if let lines @ 1.. = reported::unmatched(self).count() {
            state += &format!("; unmatched lines: {lines}");
        }
        if !self.warnings.is_empty() {
            state += &format!("; warnings: {}", warning_codes(self));
        }
        vec![[self.id.clone(), self.time.clone(), prices.format(self.total), items, state]]
    }

    fn csv_rows(&self, prices: Prices, day: Option<&str>) -> Vec<CsvRow> {
        orders::rows(self, prices, day)
    }
}
