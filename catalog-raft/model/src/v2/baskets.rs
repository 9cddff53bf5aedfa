//! Baskets: what a customer asked for and paid, and what was paid back.
//!
//! An order has two views. Its [`Basket`] has a *line* for each line of the request. [`Order::lines`](crate::Order::lines)
//! has its *rows*: the units that leave the stock, each at a whole price. Both add up to the same total.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::profile::NamedTexts;
use crate::{ItemNumber, OrderId, OrderLine, record};

/// The most rows of an order or a hold. A line makes one or two, and a kit makes some for each of its parts.
pub const MAX_ROWS: usize = 300;
/// The maximum length of a line's id, in bytes.
pub const MAX_LINE_ID: usize = 255;

record! {
    /// What a shop says about a line of a purchase besides its item, its quantity and the price of a unit.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct LineTerms: Request {}
    optional {
        /// 1 to [`MAX_LINE_ID`] bytes, unique in the order. The default is the line's position, from "1".
        id: Option<Arc<str>> = (tag 1, level 10),
        /// The price of all its units, in place of the price of one.
        total: Option<u64> = (tag 2, level 10),
    }
}

record! {
    /// What was asked for and what it cost. Only a channel's next version changes it after the sale.
    #[non_exhaustive]
    pub struct Basket: Response {
        /// In the order of the request.
        lines: Vec<BasketLine>,
        /// For each row of the order or hold, the position of its line in `lines`.
        line_of_row: Vec<u8>,
    }
    optional {}
}

impl Basket {
    /// The line that the row at this position belongs to.
    pub fn line_of(&self, row: usize) -> Option<&BasketLine> {
        self.lines.get(usize::from(*self.line_of_row.get(row)?))
    }

    /// The amount that was taken off the whole order.
    pub fn discount(&self) -> u64 {
        self.lines.iter().map(|line| line.discount).sum()
    }

    /// The lines whose items were kits.
    pub fn kits(&self) -> impl Iterator<Item = &BasketLine> {
        self.lines.iter().filter(|line| line.is_kit())
    }
}

record! {
    /// A line of a [`Basket`].
    #[non_exhaustive]
    pub struct BasketLine: Response {
        /// See [`LineTerms::id`].
        id: Arc<str>,
        /// The item, which may be a kit.
        item_number: ItemNumber,
        /// The title that it had.
        title: Arc<str>,
        /// Number of units, or of kits.
        quantity: u64,
        /// What the customer paid for them, after the discount.
        total: u64,
    }
    optional {
        /// The SKU that the item had.
        sku: Option<Arc<str>> = (tag 1, level 10),
        /// The options that it had.
        options: NamedTexts = (tag 2, level 10),
        /// This line's share of the order's discount.
        discount: u64 = (tag 3, level 10),
        /// The price that the item had, if the line cost something else.
        list_cost: Option<u64> = (tag 4, level 10),
        /// For a kit: what one of them consisted of, with the list prices by which its amount is split.
        parts: Vec<OrderLine> = (tag 5, level 10),
    }
}

impl BasketLine {
    /// Whether its item was a kit.
    pub fn is_kit(&self) -> bool {
        !self.parts.is_empty()
    }

    /// The units, or the complete kits, that were taken back.
    pub fn returned(&self, credit: &LineCredit) -> u64 {
        if !self.is_kit() {
            return credit.returned.first().copied().unwrap_or(0);
        }
        let kits = self.parts.iter().zip(&credit.returned).filter_map(|(part, units)| units.checked_div(part.quantity));
        kits.min().unwrap_or(0)
    }
}

record! {
    /// What a customer has got back for an order.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Credits: Response {
        /// One for each line of the order's basket, or, without a basket, for each row.
        lines: Vec<LineCredit>,
        /// The sum of all refunds, with or without a line.
        refunded: u64,
    }
    optional {}
}

record! {
    /// What a customer has got back for one line.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct LineCredit: Response {
        /// The units that were taken back: one number for each part of a kit, or else a single one.
        returned: Vec<u64>,
        /// What those returns were worth.
        returned_total: u64,
        /// The sum of the refunds that named this line.
        refunded: u64,
    }
    optional {}
}

record! {
    /// Units to take back from one line of a basket.
    #[non_exhaustive]
    pub struct LineReturn: Request {
        /// The line's id.
        line: Arc<str>,
        /// Number of units, of kits, or of the named part; at least 1.
        quantity: u64,
    }
    optional {
        /// A part of the line's kit, or the line's own item.
        item_number: Option<ItemNumber> = (tag 1, level 10),
        /// The same by the SKU that the order has, or else by today's.
        sku: Option<Arc<str>> = (tag 2, level 10),
    }
}

record! {
    /// Money that was paid back without goods.
    #[non_exhaustive]
    pub struct Refund: Request {
        /// The order.
        order: OrderId,
        /// In minor units of the order's currency, at least 1.
        amount: u64,
    }
    optional {
        /// The id of the line that it is for.
        line: Option<Arc<str>> = (tag 1, level 10),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 10),
    }
}

/// Why a command does not fit a basket or a kit. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum BasketFault {
    /// The lines cost only `left` together.
    DiscountTooLarge,
    /// The order would have more than [`MAX_ROWS`] rows.
    TooManyRows,
    /// The order's basket has no line with this id.
    NoSuchLine,
    /// The order has several items and no basket, so its lines have no ids.
    NoBasket,
    /// Only `left` units of the item, or complete kits, are left of the line.
    NotLeftOfLine,
    /// With [`Shop::strict_stock`](super::Shop::strict_stock): a return names no line, and its item had several prices.
    ReturnUnclear,
    /// Only the amount `left` of the order, or of the line, has not been paid back yet.
    RefundTooLarge,
    /// The item is a kit, so it cannot be counted, delivered, transferred or waited for, nor its tracking switched.
    KitHasNoStock,
    /// The item cannot become a kit: it has free, held, unshipped, owed or promised units, or somebody waits for it.
    ItemHasStock,
    /// The item cannot become a kit, because it is a part of `kit`.
    ItemIsPart,
    /// The item cannot be a part, because it is a kit.
    PartIsKit,
    /// No live item has the part's number or SKU.
    NoSuchPart,
    /// The item is a part of [`MAX_KITS_OF_PART`](super::MAX_KITS_OF_PART) kits already.
    TooManyKits,
}

record! {
    /// A refusal because of a basket or a kit.
    #[non_exhaustive]
    pub struct BasketRefusal: Response {
        /// Why.
        fault: BasketFault,
    }
    optional {
        /// The item concerned.
        item_number: Option<ItemNumber> = (tag 1, level 10),
        /// The SKU that no item has.
        sku: Option<Arc<str>> = (tag 2, level 10),
        /// The id of the line concerned.
        line: Option<Arc<str>> = (tag 3, level 10),
        /// See the fault.
        left: u64 = (tag 4, level 10),
        /// See the fault.
        kit: Option<ItemNumber> = (tag 5, level 10),
        /// The position, from 0, of the row of an import or a count. A command about one item has 0 or none.
        index: Option<u32> = (tag 6, level 10),
    }
}
