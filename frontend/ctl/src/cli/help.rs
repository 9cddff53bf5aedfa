//! The long help of commands whose arguments are declared in one line.

pub(super) const HOLD: &str = "\
Hold units while a customer pays: all of them, or nothing if one is out of stock.

Nobody else can buy the units, and their prices stay. When the customer has paid, buy them with catalogctl buy --hold and the id of \
the hold, which becomes the id of the order. If that comes after the end of the hold, it takes the units from stock again, and is \
refused if they are sold.

With --wait, a customer who cannot have the units now gets a place in the item's waiting list. When its turn comes it becomes a hold \
with the same id, for --claim-seconds. Buy it then, or claim the full --seconds with catalogctl extend.";

pub(super) const CANCEL: &str = "\
Cancel an order, whether it was placed or not.

Use it if you do not know whether something was bought. If the order was placed, all that is left of it goes back into stock, shipped units too \
unless you give --restock-shipped no. If not, it never will be: a request that is still on its way is refused. A hold with this id ends.

A text that looks like a mistyped id is refused, unless it is the key of an order or hold.";

pub(super) const LIMIT: &str = "\
Show or set how many units of an item one customer can have.

Units count while they are held, and once they are bought, until they are returned. Whoever buys such an item must be named with \
--customer.";

pub(super) const SET_STOCK: &str = "\
Set the stock of an item to what you counted.

Count all units on hand, including those that are held for customers: of 5 counted with 3 held, 2 are on sale. A count below the \
held units is refused, unless you give --end-holds. What was sold between your count and this command is not subtracted: \
--if-on-hand refuses the count in that case.

In a shop with shipments, count the shelf and give --on-shelf: units that are sold and not shipped are subtracted too. If you \
left those out, give --without-committed. If sold or held units are missing, --accept-shortage records them as owed.

Until the store is at level 6 (see catalogctl upgrade), items with holds are refused.";
