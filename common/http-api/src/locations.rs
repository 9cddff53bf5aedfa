//! Validates the fields of requests that name locations.

use catalog_model::v2::{
    Location, LocationCode, MAIN, MAX_LOCATION_CODE, MAX_LOCATIONS, Shop, Sourcing, is_location_code,
};

use crate::{
    json,
    problem::{Problem, invalid},
};

/// Checks the code of a location.
pub fn parse_code(text: &str) -> Result<LocationCode, String> {
    is_location_code(text).then(|| text.into()).ok_or_else(|| {
        format!("the code of a location has 1 to {MAX_LOCATION_CODE} small letters, digits, - and _, such as berlin-2")
    })
}

pub(crate) fn optional_code(text: Option<&str>) -> Result<Option<LocationCode>, Problem> {
    text.map(parse_code).transpose().map_err(invalid)
}

/// Validates the fields `locations` and `split` of an order or a hold. `None` if both have their defaults.
pub(crate) fn sourcing(locations: Option<Vec<String>>, split: Option<bool>) -> Result<Option<Box<Sourcing>>, String> {
    if locations.as_ref().is_some_and(|codes| !(1..=MAX_LOCATIONS).contains(&codes.len())) {
        return Err(format!("locations has 1 to {MAX_LOCATIONS} codes: leave it out for all that sell always"));
    }
    let mut sourcing = Sourcing::default();
    for code in locations.iter().flatten() {
        let code = parse_code(code)?;
        if !sourcing.locations.contains(&code) {
            sourcing.locations.push(code);
        }
    }
    sourcing.no_split = split == Some(false);
    Ok((sourcing != Sourcing::default()).then(|| Box::new(sourcing)))
}

/// Validates the field `locations` of a new item: its initial stock at locations other than `main`.
pub(crate) fn first_stock(locations: Option<Vec<json::UnitsAt>>) -> Result<Vec<(LocationCode, u64)>, Problem> {
    let mut elsewhere = Vec::new();
    for json::UnitsAt { location, quantity } in locations.into_iter().flatten() {
        let code = parse_code(&location).map_err(invalid)?;
        if location == MAIN || elsewhere.len() >= MAX_LOCATIONS || elsewhere.iter().any(|(other, _)| *other == code) {
            return Err(invalid("locations must name each location once, and not main: give main's stock in quantity"));
        }
        elsewhere.push((code, quantity));
    }
    Ok(elsewhere)
}

/// All locations of a shop. A shop that has never configured locations has only `main`.
pub fn of_shop(shop: &Shop) -> Vec<Location> {
    if shop.locations.is_empty() { vec![Location::with_code(MAIN.into())] } else { shop.locations.clone() }
}
