//! Baskets: what a customer asked for and paid, and what was paid back.
//!
//! An order has two views. Its [`Basket`] has a *line* for each line of the request.
//! [`Order::lines`](crate::Order::lines) has its *rows*: the units that leave the stock, each at a whole price. Both
//! add up to the same total.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::profile::NamedTexts;
use crate::{ItemNumber, OrderId, OrderLine, record};

/// The maximum number of rows (an item's units at one price) in an order or a hold. A requested line produces one or
/// two rows, and a kit produces rows for each of its parts.
pub const MAX_ROWS: usize = 300;
/// The maximum length of a line's id, in bytes.
pub const MAX_LINE_ID: usize = 255;
/// The maximum quantity of a fee in a waiting-list entry. An entry's turn cannot be refused, so the sum over all
/// entries must be far from an overflow.
pub const MAX_WAITING_FEE_UNITS: u64 = 1_000_000;

record! {
    /// The optional id and total price of one line of a purchase.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct LineTerms: Request {}
    optional {
        /// The line's id: 1 to [`MAX_LINE_ID`] bytes, unique in the order. The default is the line's position, starting
        /// at "1".
        id: Option<Arc<str>> = (tag 1, level 10),
        /// The total price of all the line's units. It is used instead of a unit price.
        total: Option<u64> = (tag 2, level 10),
    }
}

record! {
    /// The lines of an order or a hold as the customer requested them, with what each line cost. After the sale, a
    /// basket changes only if a sales channel reports a new version of the order.
    #[non_exhaustive]
    pub struct Basket: Response {
        /// The basket's lines, in the order of the request.
        lines: Vec<BasketLine>,
        /// For each row of the order or hold, the index in `lines` of the basket line that the row belongs to.
        line_of_row: Vec<u8>,
    }
    optional {}
}

impl Basket {
    /// The basket line that the order's row with index `row` belongs to.
    pub fn line_of(&self, row: usize) -> Option<&BasketLine> {
        self.lines.get(usize::from(*self.line_of_row.get(row)?))
    }

    /// The discount on the whole order: the sum of the lines' shares.
    pub fn discount(&self) -> u64 {
        self.lines.iter().map(|line| line.discount).sum()
    }

    /// The basket lines whose items were kits (bundles of other items) when they were sold.
    pub fn kits(&self) -> impl Iterator<Item = &BasketLine> {
        self.lines.iter().filter(|line| line.is_kit())
    }
}

record! {
    /// A line of a [`Basket`].
    #[non_exhaustive]
    pub struct BasketLine: Response {
        /// The line's id, unique in the order. See [`LineTerms::id`].
        id: Arc<str>,
        /// The item, which may be a kit.
        item_number: ItemNumber,
        /// The item's title at the time of the sale.
        title: Arc<str>,
        /// The number of units bought. For a kit, the number of whole kits.
        quantity: u64,
        /// The amount that the customer paid for the whole line, after the discount.
        total: u64,
    }
    optional {
        /// The item's SKU at the time of the sale.
        sku: Option<Arc<str>> = (tag 1, level 10),
        /// The item's variant options (such as size) at the time of the sale.
        options: NamedTexts = (tag 2, level 10),
        /// This line's share of the order's discount.
        discount: u64 = (tag 3, level 10),
        /// The item's catalogue price at the time of the sale, if the line was sold at a different price.
        list_cost: Option<u64> = (tag 4, level 10),
        /// If the item is a kit: the parts of one kit at the time of the sale. The line's total is split among the
        /// parts by their list prices.
        parts: Vec<OrderLine> = (tag 5, level 10),
        /// Whether the item was a fee, such as postage, at the time of the sale. A fee bears only the part of a
        /// discount that exceeds the goods, and sales reports count its amount but not its units.
        fee: bool = (tag 6, level 12),
    }
}

impl BasketLine {
    /// Whether the line's item was a kit (a bundle of other items) when it was sold.
    pub fn is_kit(&self) -> bool {
        !self.parts.is_empty()
    }

    /// The number of this line's units that were returned according to `credit`. For a kit, only complete kits count.
    pub fn returned(&self, credit: &LineCredit) -> u64 {
        if !self.is_kit() {
            return credit.returned.first().copied().unwrap_or(0);
        }
        let kits = self.parts.iter().zip(&credit.returned).filter_map(|(part, units)| units.checked_div(part.quantity));
        kits.min().unwrap_or(0)
    }
}

record! {
    /// The returns and refunds that a customer has received for an order.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Credits: Response {
        /// The returns and refunds for each line of the order's basket, or for each row if the order has no basket.
        lines: Vec<LineCredit>,
        /// The sum of all refunds for the order, whether or not they name a line.
        refunded: u64,
    }
    optional {}
}

record! {
    /// The returns and refunds that a customer has received for one line of an order.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct LineCredit: Response {
        /// The returned units of the line: one number for each part if the item is a kit, otherwise a single number.
        returned: Vec<u64>,
        /// The total value of the line's returned units.
        returned_total: u64,
        /// The sum of the refunds that named this line.
        refunded: u64,
    }
    optional {}
}

record! {
    /// The units to return from one line of an order's basket.
    #[non_exhaustive]
    pub struct LineReturn: Request {
        /// The line's id.
        line: Arc<str>,
        /// The number of units to return, at least 1. For a kit it counts whole kits, or units of a part if the return
        /// names a part.
        quantity: u64,
    }
    optional {
        /// The item to return: a part of the line's kit, or the line's own item.
        item_number: Option<ItemNumber> = (tag 1, level 10),
        /// Identifies the item to return by SKU instead of by number. The SKU is looked up in the order first, and then
        /// in the current catalogue.
        sku: Option<Arc<str>> = (tag 2, level 10),
    }
}

record! {
    /// A refund for an order without a return of goods.
    #[non_exhaustive]
    pub struct Refund: Request {
        /// The id of the order.
        order: OrderId,
        /// The refunded amount in minor units of the order's currency, at least 1.
        amount: u64,
    }
    optional {
        /// The id of the order line that the refund applies to, if it applies to a single line.
        line: Option<Arc<str>> = (tag 1, level 10),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 10),
    }
}

/// Why a command that involves a basket, a kit or a price was refused. The value is stored, so add variants only at
/// the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum BasketFault {
    /// The discount exceeds the total of the order's lines. [`BasketRefusal::left`] is that total.
    DiscountTooLarge,
    /// The order would have more than [`MAX_ROWS`] rows.
    TooManyRows,
    /// The order's basket has no line with this id.
    NoSuchLine,
    /// The command names a line, but the order's lines have no ids, because the order has several items and no basket.
    NoBasket,
    /// The return asks for more than the line has left. [`BasketRefusal::left`] is the number of units, or complete
    /// kits, that can still be returned.
    NotLeftOfLine,
    /// A return names no line, although its item was sold at several prices.
    ReturnUnclear,
    /// The refund exceeds what can still be paid back for the order or the line. [`BasketRefusal::left`] is that
    /// amount.
    RefundTooLarge,
    /// The item is a kit and has no stock of its own, so counts, deliveries, transfers, waiting lists and changes of
    /// stock tracking are refused for it.
    KitHasNoStock,
    /// The item cannot become a kit, because it has available, held, unshipped, owed or promised units, or customers in
    /// its waiting list.
    ItemHasStock,
    /// The item cannot become a kit, because it is a part of the kit in [`BasketRefusal::kit`].
    ItemIsPart,
    /// The item cannot be a part of a kit, because it is a kit itself.
    PartIsKit,
    /// No existing item has the number or SKU that was given for a part of the kit.
    NoSuchPart,
    /// The item is a part of [`MAX_KITS_OF_PART`](super::MAX_KITS_OF_PART) kits already.
    TooManyKits,
    /// The item cannot go on sale, because it has never had a price.
    PriceNeeded,
    /// The currency cannot change without [`ShopPatch::keep_prices`](super::ShopPatch::keep_prices).
    CurrencyUnclear,
    /// The item is a fee, so it can neither be tracked nor need shipping.
    FeeHasNoStock,
    /// The item cannot be both a fee and a kit.
    FeeIsKit,
    /// The item cannot be both a fee and a part of a kit.
    FeeIsPart,
    /// The fee cannot be withdrawn or become goods, because [`BasketRefusal::left`] waiting-list entries include it.
    FeeInUse,
}

record! {
    /// A refusal because of a basket, a kit or a price.
    #[non_exhaustive]
    pub struct BasketRefusal: Response {
        /// The reason for the refusal.
        fault: BasketFault,
    }
    optional {
        /// The item that caused the refusal.
        item_number: Option<ItemNumber> = (tag 1, level 10),
        /// The SKU in the command that matched no item.
        sku: Option<Arc<str>> = (tag 2, level 10),
        /// The id of the order line that caused the refusal.
        line: Option<Arc<str>> = (tag 3, level 10),
        /// The remaining amount or number of units that the command exceeded. Each [`BasketFault`] documents which it
        /// is.
        left: u64 = (tag 4, level 10),
        /// For [`BasketFault::ItemIsPart`] and [`BasketFault::FeeIsPart`]: the existing kit that has the item.
        kit: Option<ItemNumber> = (tag 5, level 10),
        /// The index of the refused row in an import or a stock count. It is 0 or `None` for a command about a single
        /// item.
        index: Option<u32> = (tag 6, level 10),
    }
}
