//! `location` and `transfer`.

use catalog_model::v2::Sells;
use http_api::json::{Location, LocationChange, LocationList, NewTransfer, Transfer};
use server_kit::table::{Align, Columns};

use super::{Tools, body, items::write, orders, returns::unpriced_lines};
use crate::{
    cli::{self, LocationAction, LocationSettings},
    failure::Failure,
    http::{Store, StoreRequest},
    output::{note, warn},
    prompt,
};

/// Reads all locations.
pub async fn locations(store: &Store) -> Result<Vec<Location>, Failure> {
    let list: LocationList = store.read(StoreRequest::get("/v1/locations?read=linearizable")).await?;
    Ok(list.locations)
}

pub async fn location(tools: &mut Tools, action: LocationAction) -> Result<(), Failure> {
    let listed = match action {
        LocationAction::List => tools.store.read::<LocationList>(StoreRequest::get("/v1/locations")).await?.locations,
        LocationAction::Add(settings) => vec![put(tools, settings, false).await?],
        LocationAction::Set(settings) => vec![put(tools, settings, true).await?],
        LocationAction::Remove { code, key } => {
            let key = key.get();
            write(tools, StoreRequest::delete(format!("/v1/locations/{code}"), &key.text), &key).await?;
            let removed = serde_json::json!({"code": code, "removed": true});
            return tools.out.json_or_line(&removed, format_args!("location {code} is removed"));
        }
    };
    if tools.out.is_json() {
        return listed.iter().try_for_each(|location| tools.out.json(location));
    }
    let row = |Location { code, name, priority, sells, .. }| {
        [code, priority.to_string(), Sells::from(sells).name().to_owned(), name]
    };
    let columns = [("CODE", Align::Left), ("PRIORITY", Align::Right), ("SELLS", Align::Left), ("NAME", Align::Left)];
    tools.out.line(Columns::new(columns).part(&listed.into_iter().map(row).collect::<Vec<_>>()))
}

/// Adds or changes a location. For compatibility, `location add` and `location set` can each do both. If the location's
/// existence differs from `should_exist`, this warns and asks for confirmation.
async fn put(tools: &mut Tools, settings: LocationSettings, should_exist: bool) -> Result<Location, Failure> {
    let LocationSettings { code, name, priority, sells, key } = settings;
    // Ignore a failed read: a token may be allowed to edit but not to read.
    let known = locations(&tools.store).await.unwrap_or_default();
    if !known.is_empty() && known.iter().any(|location| location.code == code) != should_exist {
        let codes = known.iter().map(|location| &*location.code).collect::<Vec<_>>().join(", ");
        match should_exist {
            true => warn(format_args!(
                "there is no location {code}, only {codes}: this adds it, and a code is never reused"
            )),
            false => warn(format_args!("the location {code} exists: this changes its settings")),
        }
        prompt::confirm("continue?")?;
    }
    let key = key.get();
    let change = LocationChange { name, priority: priority.map(Into::into), sells: sells.map(Into::into) };
    let request = StoreRequest::put(format!("/v1/locations/{code}"), body(&change), &key.text);
    let location: Location = write(tools, request, &key).await?.json()?;
    if location.updating.is_some() {
        note("the change already applies to new orders; the quantities in item lists are still being updated");
    }
    Ok(location)
}

pub async fn transfer(tools: &mut Tools, args: cli::Transfer) -> Result<(), Failure> {
    let key = args.key.get();
    let lines = unpriced_lines(&args.lines)?.unwrap_or_default();
    let body = body(&NewTransfer { from: args.from, to: args.to, lines, reason: args.why.reason });
    let moved: Transfer = write(tools, StoreRequest::post("/v1/transfers", body, &key.text), &key).await?.json()?;
    let units = orders::in_short(moved.lines.iter().map(|line| (line.item_number, line.quantity)));
    tools.out.json_or_line(&moved, format_args!("moved from {} to {}: {units}", moved.from, moved.to))
}
