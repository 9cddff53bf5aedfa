//! Combinations of filters, written as in a URL, and the queries that they stand for.

use catalog_model::v2::{EntryKind, Fulfilment, JournalQuery, OrderQuery, OrderState, SALES_STEP_MS};

use crate::tests::draws::Draws;

/// Midnight on 1 January 2025. The filter `quarters=FROM..TO` counts quarter hours from here.
pub const START_MS: u64 = 1_735_689_600_000;

/// The name of each filter, with the values to try.
pub type Filters = [(&'static str, &'static [&'static str])];
pub type Combination = Vec<(&'static str, &'static str)>;

/// Every subset of `filters`. A subset of up to `complete` filters comes with all combinations of their values, and a
/// larger one with one drawn combination.
pub fn combinations(filters: &Filters, complete: usize, draws: &mut Draws) -> Vec<Combination> {
    let mut all = Vec::new();
    for subset in 0..1_u32 << filters.len() {
        let mut of_subset = vec![Vec::new()];
        for (_, (name, values)) in filters.iter().enumerate().filter(|(at, _)| subset >> at & 1 == 1) {
            let values = if subset.count_ones() as usize <= complete { values } else { &[draws.pick(values)][..] };
            let extended =
                |start: &Combination| Vec::from_iter(values.iter().map(|it| [&start[..], &[(*name, *it)]].concat()));
            of_subset = of_subset.iter().flat_map(extended).collect();
        }
        all.extend(of_subset);
    }
    all
}

pub fn text_of(combination: &[(&str, &str)]) -> String {
    Vec::from_iter(combination.iter().map(|(name, value)| format!("{name}={value}"))).join("&")
}

/// One end of the period `FROM..TO`. Either end may be missing, and may have a fraction.
fn time_ms(period: &str, end: usize) -> Option<u64> {
    let quarters: f64 = period.split("..").nth(end)?.parse().ok()?;
    Some(START_MS + (quarters * SALES_STEP_MS as f64) as u64)
}

pub fn order_query(combination: &[(&str, &str)], limit: u32, newest_first: bool) -> OrderQuery {
    let mut query = OrderQuery::new(None, limit, newest_first);
    for &(name, value) in combination {
        match (name, value) {
            ("reference", _) => query.reference = Some(value.into()),
            ("shipment_reference", _) => query.shipment_reference = Some(value.into()),
            ("customer", _) => query.customer = Some(value.into()),
            ("channel", _) => query.channel = Some(value.into()),
            ("location", _) => query.location = Some(value.into()),
            ("item", _) => query.item = Some(value.parse().unwrap()),
            ("id_suffix", _) => query.id_suffix = Some(value.parse().unwrap()),
            ("unmatched", _) => query.unmatched = value.parse().unwrap(),
            ("ready", _) => query.ready = Some(value.parse().unwrap()),
            ("state", "placed") => query.state = Some(OrderState::Placed),
            ("state", "partly-returned") => query.state = Some(OrderState::PartlyReturned),
            ("state", "returned") => query.state = Some(OrderState::Returned),
            ("state", "cancelled") => query.state = Some(OrderState::Cancelled),
            ("fulfilment", "unshipped") => query.fulfilment = Some(Fulfilment::Unshipped),
            ("fulfilment", "partly-shipped") => query.fulfilment = Some(Fulfilment::PartlyShipped),
            ("fulfilment", "shipped") => query.fulfilment = Some(Fulfilment::Shipped),
            ("quarters", _) => {
                query.from_ms = time_ms(value, 0);
                query.to_ms = time_ms(value, 1);
            }
            _ => panic!("orders have no filter {name}={value}"),
        }
    }
    query
}

pub fn journal_query(combination: &[(&str, &str)], limit: u32, newest_first: bool) -> JournalQuery {
    let mut query = JournalQuery::new(None, limit, newest_first);
    let kind = |name| *EntryKind::ALL.iter().find(|kind| kind.name() == name).unwrap();
    for &(name, value) in combination {
        match name {
            "channel" => query.channel = Some(value.into()),
            "location" => query.location = Some(value.into()),
            "item" => query.item = Some(value.parse().unwrap()),
            "kind" => query.kinds = value.split(',').map(kind).collect(),
            "quarters" => {
                query.from_ms = time_ms(value, 0);
                query.to_ms = time_ms(value, 1);
            }
            _ => panic!("the journal has no filter {name}"),
        }
    }
    query
}
