//! The first step of a sale: validates a purchase, and looks up its items.

use std::sync::Arc;

use catalog_model::{
    Buyer, GuardedLine, Item, ItemNumber, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER,
    v2::{LineTerms, Outcome, Purchase},
};
use smallvec::SmallVec;

use crate::{context::Context, level::Feature, orders::supply::Supply, units::Units};

/// A purchase whose items exist and are on offer.
pub(super) struct Request<'a> {
    pub purchase: &'a Purchase,
    /// The purchase's lines, in the order in which the client sent them.
    pub lines: SmallVec<[AskedLine<'a>; 2]>,
    /// Each requested item or kit once, with its total quantity. Sorted by item number.
    pub items: SmallVec<[(&'a Item, u64); 4]>,
    /// Whether the order needs a basket, because one row per item cannot express its kits, fees, discount, line
    /// terms or prices.
    pub needs_basket: bool,
}

pub(super) struct AskedLine<'a> {
    pub item_number: ItemNumber,
    pub quantity: u64,
    pub max_unit_cost: Option<u64>,
    pub unit_cost: Option<u64>,
    pub terms: Option<&'a LineTerms>,
    pub is_by_sku: bool,
    position: Option<u8>,
}

impl<'a> Request<'a> {
    pub fn empty(purchase: &'a Purchase) -> Self {
        Self { purchase, lines: SmallVec::new(), items: SmallVec::new(), needs_basket: false }
    }

    /// The pairs of lines that have the same item but a different `unit_cost`.
    pub fn price_conflicts(&self) -> impl Iterator<Item = (&AskedLine<'_>, &AskedLine<'_>)> {
        let priced = self.lines.iter().filter(|line| line.unit_cost.is_some());
        let pairs = priced.flat_map(|one| self.lines.iter().map(move |other| (one, other)));
        pairs.filter(|(one, other)| one.item_number == other.item_number && one.unit_cost != other.unit_cost)
    }
}

/// Validates the purchase and fills in the empty `request`, in place because the struct is large. Returns the total
/// quantity of each item or kit.
pub(super) fn resolve<'a>(
    context: &'a Context<'_>,
    request: &mut Request<'a>,
    supply: Supply<'_>,
) -> Result<Units, Outcome> {
    let purchase = request.purchase;
    for line in &purchase.lines {
        request.lines.push(asked_line(purchase, request.lines.len(), line));
    }
    for line in &purchase.sku_lines {
        let item_number = context.resolve(&line.sku)?;
        let line = GuardedLine { item_number, quantity: line.quantity, max_unit_cost: line.max_unit_cost };
        request.lines.push(asked_line(purchase, request.lines.len(), &line));
    }
    if !purchase.positions.is_empty() {
        request.lines.sort_by_key(|line| line.position);
    }
    let units = check_form(request)?;
    context.check_sourcing(purchase.sourcing.as_deref())?;
    for line in units.iter() {
        request.items.push((on_offer(context, line, supply)?, line.quantity));
    }
    request.needs_basket = context.has(Feature::Baskets)
        && (!purchase.line_terms.is_empty()
            || purchase.discount.is_some()
            || units.iter().any(|line| context.view.is_kit(line.item_number) || context.view.is_fee(line.item_number))
            || (!purchase.unit_costs.is_empty() && request.price_conflicts().next().is_some()));
    Ok(units)
}

fn asked_line<'a>(purchase: &'a Purchase, at: usize, line: &GuardedLine) -> AskedLine<'a> {
    let GuardedLine { item_number, quantity, max_unit_cost } = *line;
    AskedLine {
        item_number,
        quantity,
        max_unit_cost,
        unit_cost: purchase.unit_costs.get(at).copied().flatten(),
        terms: purchase.line_terms.get(at),
        is_by_sku: at >= purchase.lines.len(),
        position: purchase.positions.get(at).copied(),
    }
}

/// Validates the purchase's lines and buyer. Returns the total quantity of each item or kit.
fn check_form(Request { purchase, lines, .. }: &Request<'_>) -> Result<Units, Outcome> {
    let fits_lines = |length| length == 0 || length == lines.len();
    if !(1..=MAX_LINES).contains(&lines.len())
        || lines.iter().any(|line| line.quantity == 0)
        || !fits_lines(purchase.line_terms.len())
        || !fits_lines(purchase.positions.len())
    {
        return Err(Outcome::Invalid);
    }
    let units: Units =
        lines.iter().map(|line| Line { item_number: line.item_number, quantity: line.quantity }).collect();
    if units.iter().any(|line| line.quantity > MAX_NUMBER) {
        return Err(Outcome::TooLarge);
    }
    let Buyer { customer, note } = &purchase.buyer;
    let is_text = |text: &Arc<str>| (1..=MAX_BUYER_TEXT).contains(&text.chars().count());
    if customer.iter().chain(note).all(is_text) { Ok(units) } else { Err(Outcome::Invalid) }
}

/// The item or kit of `line`, or a refusal if it does not exist or is not on sale now.
pub(super) fn on_offer<'a>(context: &'a Context<'_>, line: &Line, supply: Supply<'_>) -> Result<&'a Item, Outcome> {
    let Line { item_number, quantity } = *line;
    let item = context.view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
    // An item without a profile is always on sale, because pauses and opening times are stored in the profile.
    let Some(profile) = context.view.profiles.get(item_number) else { return Ok(item) };
    if profile.off_sale && !matches!(supply, Supply::Ahead) {
        return Err(Outcome::NotOnSale { item_number, wanted: quantity });
    }
    if matches!(supply, Supply::List) {
        context.check_not_kit(item_number, None)?;
    }
    check_open(profile.opens_at_ms(), line, supply)?;
    Ok(item)
}

pub(super) fn check_open(opens_at_ms: Option<u64>, line: &Line, supply: Supply<'_>) -> Result<(), Outcome> {
    let Line { item_number, quantity } = *line;
    match opens_at_ms {
        Some(opens_at_ms) if matches!(supply, Supply::Stock { .. }) => {
            Err(Outcome::NotOpen { item_number, wanted: quantity, opens_at_ms })
        }
        _ => Ok(()),
    }
}
