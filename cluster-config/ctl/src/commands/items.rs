//! The commands about items: list, search, show, add, set-cost.

use std::time::Duration;

use http_api::json::{Item, ItemChange, ItemPage, KitPart, LocationStock, NewItem};
use item_files::{Access, ITEM_FIELDS, ItemField};
use plain_text::shown;
use report_files::Prices;
use reqwest::Method;
use server_kit::table::{Align, Columns};
use tokio::time::timeout;

use super::{
    Tools, body,
    doubts::{self, Draft, Subject},
    effects,
    listing::given,
    read_query, waiting,
};
use crate::{
    cli::{Add, ItemRef, ListOptions},
    failure::Failure,
    http::{Answer, Pages, StoreRequest},
    key::Key,
    output::{figures, local_time, note, warn},
    stock,
};

/// How long `show` waits for an item's held units. Reading them needs a leader, and the item can be shown without them.
const STOCK_TIMEOUT: Duration = Duration::from_secs(3);
/// The columns of an item list. The title comes last, so that a long title does not shift the other columns.
const COLUMNS: [(&str, Align); 5] = [
    ("ITEM", Align::Right),
    ("COST", Align::Right),
    ("QUANTITY", Align::Right),
    ("TOPIC", Align::Left),
    ("TITLE", Align::Left),
];
/// The columns of an item list with SKUs. They are used from the first page that contains an item with a SKU.
const SKU_COLUMNS: [(&str, Align); 6] =
    [COLUMNS[0], COLUMNS[1], COLUMNS[2], ("SKU", Align::Left), COLUMNS[3], COLUMNS[4]];

fn row(item: &Item, prices: Prices) -> [String; 5] {
    let quantity = if item.is_tracked() { item.quantity.to_string() } else { "untracked".to_owned() };
    let mut title = item.options.added_to(&item.title);
    if item.is_kit() {
        title += " (kit)";
    }
    if !item.is_on_sale() {
        title += " (not on sale)";
    }
    for (name, units) in [("promised", item.promised), ("owed", item.owed)] {
        title.extend(units.map(|units| format!(" ({units} {name})")));
    }
    [item.item_number.to_string(), prices.format(item.cost), quantity, item.topic.clone(), title]
}

fn sku_row(item: &Item, prices: Prices) -> [String; 6] {
    let [number, cost, quantity, topic, title] = row(item, prices);
    [number, cost, quantity, item.sku.as_deref().unwrap_or("-").to_owned(), topic, title]
}

/// Runs `list` or `search`. For a search, `search` has the words and whether matching is fuzzy. All pages are read from
/// states at least as new as the first page.
pub async fn list(
    tools: &mut Tools,
    topic: Option<String>,
    search: Option<(String, bool)>,
    options: &ListOptions,
) -> Result<(), Failure> {
    let (words, is_fuzzy) = search.unzip();
    let by_relevance = options.sort.as_deref() == Some("relevance");
    if by_relevance && words.is_none() {
        return Err(Failure::usage("--sort relevance needs words: use `catalogctl search WORDS --sort relevance`"));
    }
    let matching = (by_relevance || is_fuzzy == Some(true)).then(|| "fuzzy".to_owned());
    let mut columns = Columns::new(COLUMNS);
    let mut sku_columns = Columns::new(SKU_COLUMNS);
    let mut has_skus = false;
    let query = [("topic", topic), ("q", words), ("match", matching), ("sort", options.sort.clone())];
    let query =
        given(query.into_iter().chain(options.filter.query())).into_iter().chain(read_query(options.linearizable));
    let after = options.after.map(|number| number.to_string());
    let mut pages = Pages::new("/v1/items", query).after(after).at_most(options.limit).not_before(0);
    let mut count = 0;
    while let Some(page) = pages.next::<ItemPage>(&tools.store).await? {
        count += page.items.len();
        if tools.out.is_json() {
            page.items.iter().try_for_each(|item| tools.out.json(item))?;
        } else if !page.items.is_empty() {
            let prices = tools.prices().await;
            has_skus |= page.items.iter().any(|item| item.sku.is_some());
            tools.out.line(if has_skus {
                sku_columns.part(&page.items.iter().map(|item| sku_row(item, prices)).collect::<Vec<_>>())
            } else {
                columns.part(&page.items.iter().map(|item| row(item, prices)).collect::<Vec<_>>())
            })?;
        }
    }
    if count == 0 && !tools.out.is_json() {
        tools.out.line("no items")?;
    }
    Ok(())
}

pub async fn show(tools: &mut Tools, item: &ItemRef, linearizable: bool) -> Result<(), Failure> {
    let item = tools.item(item, linearizable).await?;
    if let Ok(Ok(Some(stock))) = timeout(STOCK_TIMEOUT, stock::read(&tools.store, item.item_number)).await {
        return print(tools, &item.with_stock(stock)).await;
    }
    note("held units and the limit cannot be read at the moment: see catalogctl status");
    print(tools, &item).await
}

pub async fn print(tools: &mut Tools, item: &Item) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(item);
    }
    let prices = tools.prices().await;
    let profile = item.profile();
    let describe = |field: &ItemField| (field.term, field.describe(&profile).map(|text| shown(&text).into_owned()));
    let (switches, texts): (Vec<_>, Vec<_>) =
        ITEM_FIELDS.iter().partition(|field| matches!(field.access, Access::Switch { .. }));
    let opening = ("opens", item.opens_at.as_deref().map(local_time));
    let fields = switches.into_iter().map(describe).chain([opening]).chain(texts.into_iter().map(describe));
    // Omit physical stock figures for a kit: only its parts have units on a shelf.
    let physical = |units: Option<u64>| if item.is_kit() { None } else { units.map(|units| units.to_string()) };
    let others = [
        ("item", Some(item.item_number.to_string())),
        ("title", Some(shown(&item.title).into_owned())),
        ("topic", Some(shown(&item.topic).into_owned())),
        ("cost", Some(prices.format(item.cost))),
        ("quantity", Some(item.quantity.to_string())),
        ("revision", Some(item.revision.to_string())),
        ("held", physical(item.held)),
        ("on hand", physical(item.on_hand)),
        ("set aside", physical(item.set_aside)),
        ("committed", physical(item.committed)),
        ("on shelf", physical(item.on_shelf)),
        ("unsold", item.unsold.map(|units| format!("{units}; sales do not lower an untracked item's other figures"))),
        ("promised", item.promised.map(|units| units.to_string())),
        ("owed", item.owed.map(|units| units.to_string())),
        ("sellable", item.sellable.flatten().filter(|units| *units != item.quantity).map(|units| units.to_string())),
        ("limit", item.per_customer.map(|units| format!("{units} for each customer"))),
    ];
    for (name, value) in others.into_iter().chain(fields) {
        if let Some(value) = value {
            tools.out.line(format_args!("{name:<10}{value}"))?;
        }
    }
    let options = item.options.0.iter().map(|(name, value)| ("option", name, value));
    for (kind, name, value) in options.chain(item.attributes.iter().map(|(name, value)| ("attribute", name, value))) {
        tools.out.line(format_args!("{kind:<10}{}={}", shown(name), shown(value)))?;
    }
    if item.is_kit() { print_kit(tools, item) } else { print_locations(tools, &item.locations) }
}

/// Prints the parts of a kit, and how many kits are available at each location.
fn print_kit(tools: &mut Tools, kit: &Item) -> Result<(), Failure> {
    for KitPart { item_number, quantity, title, sku } in &kit.parts {
        let title = shown(title.as_deref().unwrap_or("withdrawn, so the kit cannot be sold"));
        let sku = sku.as_ref().map(|sku| format!(" (sku:{})", shown(sku))).unwrap_or_default();
        tools.out.line(format_args!("part      {quantity} x item {item_number}: {title}{sku}"))?;
    }
    for there in &kit.locations {
        tools.out.line(format_args!("available at {}: {}", there.location, there.available))?;
    }
    Ok(())
}

pub async fn set_cost(
    tools: &mut Tools,
    item: &ItemRef,
    cost: Option<u64>,
    price: Option<&str>,
    reason: Option<String>,
    key: &Key,
) -> Result<(), Failure> {
    let cost = tools.cost_of(price, key).await?.or(cost);
    let change = ItemChange { cost: cost.map(Into::into), reason, ..ItemChange::default() };
    let path = format!("/v1/items/{}", tools.number_to_change(item, key).await?);
    let item: Item = write(tools, StoreRequest::patch(path, body(&change), &key.text), key).await?.json()?;
    print(tools, &item).await
}

/// Warns, if the item is untracked, that its stock does not limit sales.
pub fn warn_if_untracked(item: &Item) {
    if !item.is_tracked() {
        warn(format_args!(
            "item {0} is not tracked, so it never runs out, whatever its stock: to limit sales to the stock, count it with catalogctl set-stock {0} UNITS --track",
            item.item_number
        ));
    }
}

pub async fn add(tools: &mut Tools, new: &Add) -> Result<(), Failure> {
    let key = new.key.get();
    let cost = tools.cost_of(new.price.as_deref(), &key).await?.or(new.cost);
    let item = NewItem {
        item_number: new.number.map(Into::into),
        title: new.title.clone(),
        topic: new.topic.clone(),
        cost: cost.ok_or_else(|| Failure::usage("the item needs a price: give --price or --cost"))?.into(),
        quantity: Some(new.quantity.unwrap_or(0).into()),
        per_customer: new.per_customer.map(Into::into),
        without_withdrawn: new.without_withdrawn.then_some(true),
        ..NewItem::default()
    };
    let profile = new.profile.patch();
    effects::check_opening(&profile, &key, None)?;
    waiting::pin_opening(&mut tools.retry, profile.opens_at_ms.flatten());
    let mut draft = Draft::new(Subject::NewItem, Method::POST, "/v1/items", &item.with_profile(&profile), key);
    let item: Item = doubts::write(tools, &mut draft).await?.json()?;
    print(tools, &Item { per_customer: new.per_customer, ..item }).await
}

/// Sends a write with an idempotency key. If the outcome is unknown, the failure says how to retry with that key.
pub(super) async fn write(tools: &mut Tools, request: StoreRequest, key: &Key) -> Result<Answer, Failure> {
    tools.write(&request.repeated(key.is_given)).await.map_err(|error| tools.write_failed(error, key))
}

/// Prints a table of an item's stock at each location. Prints nothing if `locations` is empty.
fn print_locations(tools: &mut Tools, locations: &[LocationStock]) -> Result<(), Failure> {
    if locations.is_empty() {
        return Ok(());
    }
    let row = |there: &LocationStock| {
        let units = [Some(there.available), Some(there.held), Some(there.on_hand), there.committed, there.on_shelf];
        let [available, held, on_hand, committed, on_shelf] =
            units.map(|units| units.map_or("-".to_owned(), |units| units.to_string()));
        [there.location.clone(), available, held, on_hand, committed, on_shelf]
    };
    let headings = ["LOCATION", "AVAILABLE", "HELD", "ON HAND", "COMMITTED", "ON SHELF"];
    tools.out.line(figures(headings, locations.iter().map(row)))?;
    for there in locations {
        for (name, units) in [("promised", there.promised), ("owed", there.owed)] {
            units.map_or(Ok(()), |units| tools.out.line(format_args!("{name} at {}: {units}", there.location)))?;
        }
    }
    Ok(())
}
