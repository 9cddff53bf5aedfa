//! Decides how many units of an item a channel order takes from stock, and from which locations.
//!
//! A shipment that the channel reports after the store has shipped it counts once. A shipment that the store makes
//! after the channel's report is an additional shipment, because the store only ships what is left.
//!
//! Units stay at their location, even after a reallocation, until the channel names different locations.

use catalog_model::{
    ItemNumber,
    v2::{Allocation, LocationCode},
};

use super::{
    figures::{Figures, Reported},
    lines::portion,
};
use crate::{
    context::Context,
    rows::{OrderExtras, Source},
    warehouse::{locations, sources::source_at},
};

/// The units of one item that a channel order has, or could take, at one location.
#[derive(Default)]
struct Place {
    code: LocationCode,
    exists: bool,
    /// Whether this location may supply the order lines that name no location.
    is_candidate: bool,
    /// The summed quantities of the order lines that name this location.
    named: Figures,
    /// The units that the store itself has shipped from this location. No reported version changes them.
    by_store: u64,
    was_shipped: u64,
    was_open: u64,
    /// The units that would be free at this location if the order gave back `was_shipped` and `was_open`. `on_shelf` is
    /// the shelf quantity if it gave back the units shipped by the channel.
    free: u64,
    on_shelf: u64,
    promised: u64,
    /// The units that only the channel has shipped from this location. With `open`, the unshipped units, this is the
    /// result of the placement.
    shipped: u64,
    open: u64,
}

impl Place {
    fn spare(&self) -> u64 {
        self.free.saturating_sub(self.shipped + self.open)
    }

    fn spare_on_shelf(&self) -> u64 {
        self.spare().saturating_sub(self.promised)
    }

    fn left_on_shelf(&self) -> u64 {
        self.on_shelf.saturating_sub(self.shipped)
    }

    /// The units that the order had at this location before this version, and that are not yet assigned again.
    fn own(&self) -> u64 {
        (self.was_shipped + self.was_open).saturating_sub(self.shipped + self.open)
    }

    fn if_candidate(&self, units: u64) -> u64 {
        if self.is_candidate { units } else { 0 }
    }

    fn lacks_of_named(&self) -> u64 {
        self.named.wanted.saturating_sub(self.named.left.max(self.by_store + self.shipped) + self.open)
    }
}

/// Sets the stock sources of one item in `now` to match the reported version. If `commits` is false, unshipped units
/// count as shipped too, as in any order of a shop that does not track shipments.
pub(super) fn follow_version(
    context: &Context<'_>,
    before: &OrderExtras,
    now: &mut OrderExtras,
    item_number: ItemNumber,
    commits: bool,
) {
    let old = Reported::of(&context.selling.shop, before, item_number);
    let new = Reported::of(&context.selling.shop, now, item_number);
    let mut places = places(context, now, item_number, &old, &new);
    let by_store: u64 = places.iter().map(|place| place.by_store).sum();
    let was_shipped: u64 = places.iter().map(|place| place.was_shipped).sum();
    let lowered = old.all.left.saturating_sub(new.all.left);
    let shipped = new.all.left.saturating_sub(by_store).max(was_shipped.saturating_sub(lowered));
    let open = new.all.wanted.saturating_sub(by_store + shipped);

    let named = &now.stored_report().order.locations;
    let has_other_locations = *named != before.stored_report().order.locations;
    let names_others = has_other_locations && !named.is_empty();
    let stays = !has_other_locations && new.has_locations_of(&old);
    let came_back = new.all.returned.saturating_sub(old.all.returned);
    place_shipped(&mut places, shipped, came_back, names_others);
    place_open(&mut places, open, |place| stays && (place.exists || !commits));

    let report = now.report.as_deref_mut().expect("it has a report");
    report.shipped_by_channel.retain(|units| units.item_number != item_number);
    for place in &places {
        let source = source_at(&mut now.sources, item_number, &place.code);
        source.committed = if commits { place.open } else { 0 };
        let quantity = place.shipped + place.open - source.committed;
        source.shipped = place.by_store + quantity;
        report.shipped_by_channel.push(Allocation { item_number, location: place.code.clone(), quantity });
    }
    place_returned(&mut now.sources, item_number, &new);
    place_taken_back(&mut report.taken_back, item_number, &new, &places[0].code, names_others);
}

/// The locations to consider for an item: those that may supply the order, in order of preference, and then the other
/// locations that the order already uses or that its lines name.
fn places(
    context: &Context<'_>,
    extras: &OrderExtras,
    item_number: ItemNumber,
    old: &Reported,
    new: &Reported,
) -> Vec<Place> {
    let report = extras.stored_report();
    let exists = |code: &LocationCode| locations::find(&context.selling.shop, code).is_ok();
    let mut candidates: Vec<_> = report.order.locations.iter().filter(|code| exists(code)).collect();
    if candidates.is_empty() {
        candidates = context.candidates(None);
    }
    let sources = extras.sources.iter().filter(|source| source.item_number == item_number);
    let others = sources.clone().map(|source| &source.location).chain(new.by_location.keys());
    let mut places = Vec::<Place>::new();
    let mut really_shipped = old.all.left;
    for (at, code) in candidates.iter().copied().chain(others).enumerate() {
        if places.iter().any(|place| place.code == *code) {
            continue;
        }
        let source = sources.clone().find(|source| source.location == *code);
        let by_channel = report.shipped_at(item_number, code);
        let own = by_channel + source.map_or(0, |source| source.committed);
        let was_shipped = portion(&mut really_shipped, by_channel);
        let stock = context.selling.stock_at(context.view, item_number, code);
        let is_stocked = context.view.is_stocked(item_number);
        places.push(Place {
            code: code.clone(),
            exists: exists(code),
            is_candidate: at < candidates.len(),
            named: new.at(code),
            by_store: source.map_or(0, |source| source.shipped) - by_channel,
            was_shipped,
            was_open: own - was_shipped,
            free: if is_stocked { (stock.available + own).saturating_sub(stock.owed) } else { 0 },
            on_shelf: by_channel.saturating_add_signed(context.shelf_balance(item_number, code)),
            promised: stock.promised,
            ..Place::default()
        });
    }
    places
}

/// Assigns `units` shipped units to locations. Unless the channel names the location, prefers shelves that had the
/// units.
fn place_shipped(places: &mut [Place], mut units: u64, came_back: u64, names_others: bool) {
    let mut take = |room: &dyn Fn(&Place) -> u64| {
        for place in &mut *places {
            place.shipped += portion(&mut units, room(place));
        }
    };
    let if_allowed = |place: &Place, units| if names_others { place.if_candidate(units) } else { units };
    take(&|place| place.named.left.saturating_sub(place.by_store));
    take(&|place| place.named.left.min(place.was_shipped).saturating_sub(place.shipped));
    take(&|place| if_allowed(place, place.was_shipped.saturating_sub(place.shipped)));
    let unnamed = |place: &Place| if_allowed(place, place.own().saturating_sub(place.lacks_of_named()));
    take(&|place| if names_others { 0 } else { unnamed(place).min(place.left_on_shelf()) });
    take(&|place| place.if_candidate(place.spare_on_shelf()));
    take(&|place| place.if_candidate(place.left_on_shelf()));
    // A returned unit may have been shipped again between two versions of the order.
    take(&|place| if place.shipped > 0 { came_back } else { 0 });
    take(&|place| if names_others { 0 } else { unnamed(place) });
    take(&|place| place.if_candidate(place.spare()));
    take(&|_| u64::MAX);
}

/// Assigns `units` unshipped units to locations: physical units first, then promised units, and any shortfall to the
/// preferred location. As a result, an order that shrinks gives up its owed (missing) units first.
fn place_open(places: &mut [Place], mut units: u64, keeps_own: impl Fn(&Place) -> bool) {
    let mut take = |room: &dyn Fn(&Place) -> u64| {
        for place in &mut *places {
            place.open += portion(&mut units, room(place));
        }
    };
    let own = |place: &Place| if keeps_own(place) { place.own() } else { 0 };
    take(&|place| own(place).min(place.lacks_of_named()));
    take(&|place| own(place).min(place.spare_on_shelf()));
    take(&|place| own(place).min(place.spare()));
    take(&own);
    take(&Place::lacks_of_named);
    take(&|place| place.if_candidate(place.spare_on_shelf()));
    take(&|place| place.if_candidate(place.spare()));
    take(&|_| u64::MAX);
}

fn place_returned(sources: &mut [Source], item_number: ItemNumber, reported: &Reported) {
    let mut units = reported.all.returned;
    let of_item = sources.iter_mut().filter(|source| source.item_number == item_number);
    let mut of_item: Vec<_> = of_item.map(|source| (std::mem::take(&mut source.returned), source)).collect();
    for (_, source) in &mut of_item {
        source.returned = portion(&mut units, source.shipped.min(reported.at(&source.location).returned));
    }
    for (earlier, source) in &mut of_item {
        source.returned += portion(&mut units, source.shipped.min(*earlier).saturating_sub(source.returned));
    }
    for (_, source) in &mut of_item {
        source.returned += portion(&mut units, source.shipped - source.returned);
    }
}

fn place_taken_back(
    all: &mut Vec<Allocation>,
    item_number: ItemNumber,
    reported: &Reported,
    preferred: &LocationCode,
    names_others: bool,
) {
    let earlier = all.extract_if(.., |units| units.item_number == item_number).last();
    let default = if names_others { preferred } else { earlier.as_ref().map_or(preferred, |units| &units.location) };
    let named = reported.by_location.iter().map(|(code, figures)| (code, figures.taken_back));
    let mut units = reported.all.taken_back;
    for (code, room) in named.chain([(default, u64::MAX)]) {
        let quantity = portion(&mut units, room);
        all.extend((quantity > 0).then(|| Allocation { item_number, location: code.clone(), quantity }));
    }
}
