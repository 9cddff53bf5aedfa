//! Paginated listing of holds and waiting-list entries.

use std::sync::Arc;

use catalog_model::{
    Buyer, OrderLine,
    encoding::encode,
    protocol::CHUNK,
    v2::{Data, HoldFilter, HoldQuery, HoldState, Terms},
};

use crate::{
    catalogue::Catalogue,
    units::{Units, fees_in},
};

/// The maximum number of ids scanned for one page, because the scan blocks `apply`. An index would slow every checkout.
pub(crate) const MAX_SCAN: usize = 5_000;
/// A page ends once its holds take this many bytes, so that it fits into a network frame however large they are.
const PAGE_BYTES: usize = 4 << 20;

impl Catalogue {
    /// A page of the holds or waiting-list entries that match `query`, in order of id.
    pub fn hold_page(&self, query: &HoldQuery) -> Data {
        let holds = &self.selling.holds;
        let limit = CHUNK.min(query.limit as usize);
        let scan = if *query == HoldQuery::new(query.after, query.limit) { limit + 1 } else { MAX_SCAN };
        let matches = |buyer: &Buyer, lines: &[OrderLine], terms: &Option<Arc<Terms>>, by: &Option<Arc<str>>| {
            let reference = terms.as_ref().and_then(|terms| terms.reference.as_deref());
            query.reference.as_deref().is_none_or(|wanted| reference == Some(wanted))
                && (query.by.is_none() || query.by == *by)
                && query.customer.as_deref().is_none_or(|customer| buyer.customer.as_deref() == Some(customer))
                && query.item.is_none_or(|item| {
                    Units::limited(lines, terms.as_deref()).of_item(item) > 0
                        || fees_in(terms.as_deref()).any(|fee| fee.item_number == item)
                })
        };
        let count = |state| if query.state == state || query.state == HoldFilter::Any { scan + 1 } else { 0 };

        let live = holds.live_after(query.after).take(count(HoldFilter::Held));
        let ended = holds.ended_after(query.after).take(count(HoldFilter::Any));
        let seen = live.chain(ended).map(|(id, hold)| (id, matches(&hold.buyer, &hold.lines, &hold.terms, &hold.by)));
        let mut seen = Vec::from_iter(seen);
        seen.extend(self.selling.waiting.after(query.after).take(count(HoldFilter::Waiting)).map(|(id, place)| {
            let is_listed = place.state == HoldState::Waiting || query.state == HoldFilter::Any;
            (id, is_listed && matches(&place.buyer, std::slice::from_ref(&place.line), &place.terms, &place.by))
        }));
        seen.sort();

        let found = seen.iter().take(scan).filter(|(_, matches)| *matches);
        let mut found = found.filter_map(|(id, _)| self.selling.hold_or_place(*id)?.ok());
        let mut holds = Vec::new();
        let mut bytes = 0;
        while holds.len() < limit
            && bytes < PAGE_BYTES
            && let Some(hold) = found.next()
        {
            let hold = self.with_waiting_units(hold);
            bytes += encode(&hold).len();
            holds.push(hold);
        }
        let is_full = found.next().is_some();
        let resume = (!is_full && seen.len() > scan).then(|| seen[scan - 1].0);
        Data::Holds { holds, more: is_full || resume.is_some(), resume }
    }
}
