//! `orders` without an id: lists orders as a table, JSON or CSV.

use std::collections::BTreeSet;

use http_api::json::{Order, OrderLine, OrderPage, ReportedLine, UnitsToShip};
use item_files::CsvRow;
use plain_text::shown;
use server_kit::table::Align;

use super::{
    Tools, baskets,
    listing::{Listed, Listing},
    lookup::Prices,
    orders::{in_short, ordered_items, state, to_ship, waiting_for, with_line},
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
    let mut listing = Listing::new(args.limit, args.period.time_zone()?);
    let mut after = args.after.clone();
    loop {
        let page: OrderPage = tools.query("/v1/orders", listing.page_query(after, &filters)).await?;
        listing.print(tools, &page.orders).await?;
        after = page.next;
        if after.is_none() || listing.is_full() {
            return listing.finish(tools, "no orders");
        }
    }
}

impl Listed<5> for Order {
    const COLUMNS: [(&'static str, Align); 5] = [
        ("ORDER", Align::Left),
        ("TIME", Align::Left),
        ("TOTAL", Align::Right),
        ("ITEMS", Align::Left),
        ("STATE", Align::Left),
    ];
    const CSV_HEADER: &'static str = "order,time,state,customer,note,item_number,sku,title,quantity,unit_price,amount,currency,returned,options,to_ship,reference,list_price";

    const CSV_LATER: &'static str =
        ",channel,line,kit,returned_total,refunded,waiting_for,taken_back,taken_back_amount,warnings";

    fn csv_later(&self, at: usize, row: CsvRow, prices: Prices) -> CsvRow {
        // Put amounts of the whole order only on its first row, so that the sum of the column counts them once.
        let once = |amount: Option<u64>| if at == 0 { amount.map(|amount| prices.decimal(amount)) } else { None };
        let taken_back = at.checked_sub(self.lines.len()).and_then(|at| reported::taken_back(self).nth(at));
        let row = row.text(self.channel.as_deref());
        let row = match taken_back {
            Some(line) => row.text(line.id.as_deref()).text(None),
            None => baskets::with_line_and_kit(row, &self.lines[at], &self.basket),
        };
        row.optional_number(once(self.returned_total))
            .optional_number(once(self.refunded))
            .optional_number(self.to_ship.as_ref().map(|_| units_of_row(self, at, &self.waiting_for)))
            .optional_number(taken_back.and_then(|line| line.taken_back))
            .optional_number(taken_back.map(|line| prices.decimal(reported::paid_back(line))))
            .text((at == 0 && !self.warnings.is_empty()).then(|| warning_codes(self)).as_deref())
    }

    fn time_and_currency(&self) -> (&str, Option<&str>) {
        (&self.time, self.currency.as_deref())
    }

    fn table_rows(&self, prices: Prices) -> Vec<[String; 5]> {
        let items = ordered_items(&self.basket, &self.lines);
        let taken_back = reported::taken_back(self).filter_map(|line| line.item_number.zip(line.taken_back));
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

    fn csv_rows(&self, prices: Prices) -> Vec<CsvRow> {
        let order = CsvRow::default().text(&*self.id).text(&*self.time).text(&*state(self).to_string());
        let order = order.text(self.customer.as_deref()).text(self.note.as_deref());
        let row = |(at, line): (usize, &OrderLine)| {
            let item = item_of_first_row(self, at);
            let returned = self.returned.iter().find(|units| Some(units.item_number) == item);
            with_line(order.clone(), line, prices)
                .number(baskets::returned_of_row(self, at).or(returned.map(|units| units.quantity)).unwrap_or(0))
                .options(&line.options.0)
                .optional_number(self.to_ship.as_ref().map(|all| units_of_row(self, at, all)))
                .text(self.reference.as_deref())
                .number(line.list_cost.map(|cost| prices.decimal(cost)).unwrap_or_default())
        };
        let taken_back = reported::taken_back(self).map(|line| with_taken_back(order.clone(), self, line, prices));
        self.lines.iter().enumerate().map(row).chain(taken_back).collect()
    }
}

/// Returns the item number of the order row at index `at`, but only if it is the item's first row. An item can be on
/// several rows, and the sum of a column must count its units once.
fn item_of_first_row(order: &Order, at: usize) -> Option<u64> {
    let item_number = order.lines.get(at)?.item_number;
    order.lines[..at].iter().all(|earlier| earlier.item_number != item_number).then_some(item_number)
}

fn units_of_row(order: &Order, at: usize, all: &[UnitsToShip]) -> u64 {
    let item = item_of_first_row(order, at);
    all.iter().filter(|units| Some(units.item_number) == item).map(|units| units.quantity).sum()
}

/// Appends the CSV cells from `item_number` to `list_price` for a channel's line with a negative quantity (a return).
/// Its `amount` is 0, so that the column still adds up to the order's total.
fn with_taken_back(row: CsvRow, order: &Order, line: &ReportedLine, prices: Prices) -> CsvRow {
    let item = row.optional_number(line.item_number).text(line.sku.as_deref()).text(line.title.as_deref());
    let nothing_sold = item.number(0).number(prices.decimal(0)).number(prices.decimal(0)).text(prices.code());
    let nothing_to_ship = nothing_sold.number(0).text(None).optional_number(order.to_ship.as_ref().map(|_| 0));
    nothing_to_ship.text(order.reference.as_deref()).text(None)
}

fn warning_codes(order: &Order) -> String {
    let codes: BTreeSet<_> = order.warnings.iter().map(|warning| warning.code.as_str()).collect();
    Vec::from_iter(codes).join(" ")
}
