//! `buy` and `orders`.

use http_api::json::{NewLine, NewOrder, Order, OrderLine, OrderPage, OrderState};
use server_kit::{
    table::{Align, Columns},
    text::shown,
};

use super::{
    Tools, body,
    listing::{Listed, Listing},
    lookup::Prices,
};
use crate::{
    cli::{BuyerOptions, LineWord, Orders, lines_of},
    csv::CsvRow,
    failure::Failure,
    http::{RequestError, StoreRequest},
    key::{self, Key},
    output::note,
};

/// The lines of a request.
///
/// # Errors
/// When the words form no lines.
pub fn new_lines(words: &[LineWord]) -> Result<Vec<NewLine>, Failure> {
    let lines = lines_of(words)?.into_iter().map(|(item, units)| {
        let (item_number, sku) = item.members();
        NewLine {
            item_number,
            sku,
            quantity: units.quantity.into(),
            max_unit_cost: units.max_unit_cost.map(Into::into),
        }
    });
    Ok(lines.collect())
}

/// The state of an order. Older servers send none, but their returned units tell all except a cancellation.
fn state(order: &Order) -> OrderState {
    let is_returned = |line: &OrderLine| {
        order.returned.iter().any(|units| (units.item_number, units.quantity) == (line.item_number, line.quantity))
    };
    match order.state {
        Some(state) => state,
        None if order.returned.is_empty() => OrderState::Placed,
        None if order.lines.iter().all(is_returned) => OrderState::Returned,
        None => OrderState::PartlyReturned,
    }
}

/// `buy`, unless a hold is bought.
///
/// # Errors
/// Why nothing was bought, or that the outcome is unknown.
pub async fn buy(tools: &mut Tools, lines: &[LineWord], buyer: &BuyerOptions, key: &Key) -> Result<(), Failure> {
    let BuyerOptions { customer, note } = buyer.clone();
    let body = body(&NewOrder { lines: new_lines(lines)?, customer, note });
    let request = StoreRequest::post("/v1/orders", body, &key.text).repeated(key.is_given);
    let answer = tools.write(&request).await.map_err(|error| not_bought(tools, error, key))?;
    print(tools, &answer.json()?).await
}

/// The failure of a buy. The store remembers the keys of orders forever, so the order can be repeated at any time.
fn not_bought(tools: &Tools, error: RequestError, key: &Key) -> Failure {
    let (again, id) = (key::again(std::env::args(), &key.text), key::order_id(&key.text));
    let hint = format!(
        "run it again with the same key, and it is bought once: {again} - or see whether it was bought: catalogctl orders {id}"
    );
    tools.store.failed(error, Some(&hint))
}

/// `orders ID`.
///
/// # Errors
/// When it does not exist, or the store does not answer.
pub async fn show(tools: &mut Tools, id: &str) -> Result<(), Failure> {
    key::parse(id).map_err(|why| Failure::refused(format_args!("there is no such order: {why}")))?;
    let order: Order = tools.store.read(StoreRequest::get(key::path("/v1/orders", id))).await?;
    print(tools, &order).await
}

/// Prints an order.
///
/// # Errors
/// When it cannot be written.
pub async fn print(tools: &mut Tools, order: &Order) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(order);
    }
    let prices = tools.prices().await;
    tools.out.line(format_args!("order {} of {}, total {}", order.id, order.time, prices.format(order.total)))?;
    print_lines(tools, &order.lines, prices)?;
    if state(order) != OrderState::Placed {
        tools.out.line(format_args!("state: {}", state(order)))?;
    }
    if !order.returned.is_empty() {
        let units = order.returned.iter().map(|units| (units.item_number, units.quantity));
        tools.out.line(format_args!("returned: {}", in_short(units)))?;
    }
    if order.erased == Some(true) {
        tools.out.line("customer and note: erased")?;
    }
    print_buyer(tools, order.customer.as_deref(), order.note.as_deref())
}

/// Prints the lines of an order or hold.
///
/// # Errors
/// When they cannot be written.
pub fn print_lines(tools: &mut Tools, lines: &[OrderLine], prices: Prices) -> Result<(), Failure> {
    let [item, quantity, cost] = ["ITEM", "QUANTITY", "UNIT COST"].map(|heading| (heading, Align::Right));
    let [sku, title] = ["SKU", "TITLE"].map(|heading| (heading, Align::Left));
    let rows = lines.iter().map(|line| {
        let sku = line.sku.as_deref().unwrap_or("-").to_owned();
        [
            line.item_number.to_string(),
            line.quantity.to_string(),
            prices.format(line.unit_cost),
            sku,
            line.title.clone(),
        ]
    });
    if lines.iter().any(|line| line.sku.is_some()) {
        return tools.out.line(Columns::new([item, quantity, cost, sku, title]).part(&rows.collect::<Vec<_>>()));
    }
    let rows = rows.map(|[item, quantity, cost, _, title]| [item, quantity, cost, title]);
    tools.out.line(Columns::new([item, quantity, cost, title]).part(&rows.collect::<Vec<_>>()))
}

/// Prints who bought, and the note, where there are any.
///
/// # Errors
/// When they cannot be written.
pub fn print_buyer(tools: &mut Tools, customer: Option<&str>, note: Option<&str>) -> Result<(), Failure> {
    for (name, text) in [("customer", customer), ("note", note)] {
        if let Some(text) = text {
            tools.out.line(format_args!("{name}: {}", shown(text)))?;
        }
    }
    Ok(())
}

/// Items with their units: `1x1 4x2`.
pub fn in_short(units: impl Iterator<Item = (u64, u64)>) -> String {
    units.map(|(item_number, quantity)| format!("{item_number}x{quantity}")).collect::<Vec<_>>().join(" ")
}

/// `orders`.
///
/// # Errors
/// When the store does not answer.
pub async fn list(tools: &mut Tools, args: &Orders) -> Result<(), Failure> {
    let mut filters = vec![
        ("order", args.newest.then(|| "newest".to_owned())),
        ("customer", args.customer.clone()),
        ("item", tools.item_filter(args.item.as_ref()).await?.map(|number| number.to_string())),
        ("state", args.state.clone()),
    ];
    if args.period.from.is_some() || args.period.to.is_some() {
        let period = args.period.query()?;
        if let ([.., (_, Some(zone))], None) = (&period, &args.period.zone) {
            note(format_args!("the days of --from and --to are in the time zone {zone}"));
        }
        filters.extend(period);
    }
    let (mut listing, mut after) = (Listing::new(args.limit), args.after.clone());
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
    const CSV_HEADER: &'static str =
        "order,time,state,customer,note,item_number,sku,title,quantity,unit_price,amount,currency,returned";

    fn table_rows(&self, prices: Prices) -> Vec<[String; 5]> {
        let items = in_short(self.lines.iter().map(|line| (line.item_number, line.quantity)));
        vec![[self.id.clone(), self.time.clone(), prices.format(self.total), items, state(self).to_string()]]
    }

    fn csv_rows(&self, prices: Prices) -> Vec<CsvRow> {
        let order = CsvRow::default().text(&*self.id).text(&*self.time).text(&*state(self).to_string());
        let order = order.text(self.customer.as_deref()).text(self.note.as_deref());
        let row = |line: &OrderLine| {
            let returned = self.returned.iter().find(|units| units.item_number == line.item_number);
            with_line(order.clone(), line, prices).number(returned.map_or(0, |units| units.quantity))
        };
        self.lines.iter().map(row).collect()
    }
}

/// Adds the cells from `item_number` to `currency`.
pub fn with_line(row: CsvRow, line: &OrderLine, prices: Prices) -> CsvRow {
    row.number(line.item_number)
        .text(line.sku.as_deref())
        .text(&*line.title)
        .number(line.quantity)
        .number(prices.decimal(line.unit_cost))
        .number(prices.decimal(line.unit_cost.saturating_mul(line.quantity)))
        .text(prices.code())
}
