//! The long help texts of commands, and the closing texts that several commands share.

/// Help text that points to the programs that restore. Users look for a restore command next to `backup`, but a restore
/// works on the folders of stopped servers, which catalogctl cannot reach.
pub(super) const RESTORE: &str = "\
catalogctl cannot restore. For a restore or disaster recovery, use these programs:
  cluster-config apply --restore FILE|URL   restores a production store from a backup or from the archive
  cluster-config restore FILE               restores a cluster on this machine; in a clone, make restore BACKUP=FILE
  cluster-config rescue                     brings back a store that has halted, or has lost most of its disks
  catalog-raft --recover URL FILE           writes a backup from the archive, up to any time or revision
  catalog-raft --rescue FOLDER FILE         writes a backup from the disk of a stopped replica
Read the steps first: \"When something is lost\", docs/operator/recovery.md in the manual.";

pub(super) const DISTRIBUTE: &str = "\
These commands change the files that the layout names. If the servers run on other machines, run cluster-config apply afterwards, or
copy the files there. No restart is needed. See docs/operator/security.md in the manual.";

pub(super) const BUY: &str = "\
Place an order. If any item is out of stock, nothing is bought.

Each item starts a new order line, and the same item may appear on several lines. These arguments may follow an item:
  total=1000      what all units of the line cost together, in minor units
  unit-cost=250   what one unit costs, in minor units
  id=TEXT         your own id for the line, which returns and refunds can name. By default its position, from 1

A line without an amount is charged at the item's list price. Amounts need a token with the price right. Buying a kit reduces the stock of its parts.";

pub(super) const REPORT: &str = "\
Record a new or changed order from a sales channel. Units that are not in stock are recorded as owed (oversold). Safe to run again.

Give all lines of the order in every report. Each item starts a new line, and these arguments may follow it:
  id=TEXT         the channel's id for the line. With it, the line keeps its item when its SKU changes
  total=1000      what all units of the line cost together, in minor units
  unit-cost=250   what one unit costs; the same as @250
  location=CODE   the location that supplies the line; overrides --location
  shipped=2       how many units of the line have been shipped in total
  returned=1      how many units of the line are back on the shelf in total

A negative quantity, as in 4x-1, records the return of units from another sale, with their amount.

Shipped units stay out of stock even if a later version leaves out their line. To free them, give returned= if they \
are back, or a lower shipped= if they never left.";

pub(super) const REFUND: &str = "\
Record a refund: money that was paid back although no goods were returned.

The store moves no money: pay it back with your payment provider. If goods come back, use only catalogctl return, \
which records their value. Returns and refunds together never exceed what was paid, and a refund cannot be undone. \
Needs a token with the buy and price rights.";

pub(super) const HOLD: &str = "\
Reserve units while a customer pays. If any item is out of stock, nothing is reserved.

Nobody else can buy the units, and their prices are fixed. When the customer has paid, buy them with catalogctl buy --hold and the id of \
the hold, which becomes the id of the order. If the hold has expired by then, the purchase takes the units from stock again, and is \
refused if they are sold out.

With --wait, a customer who cannot have the units now gets a place in the item's waiting list. When the customer's turn comes, the \
place becomes a hold with the same id, which lasts for --claim-seconds. Buy the hold in that time, or lengthen it with catalogctl extend.";

pub(super) const CANCEL: &str = "\
Cancel an order. If it has not reached the store yet, it can never be placed.

This also works if you do not know whether something was bought. If the order was placed, all that is left of it goes back into stock. For \
shipped units, say with --restock-shipped whether they are back on the shelf. If the order was not placed, it never will be: a request that is still on its way is refused. A hold with this id ends.

A text that looks like a mistyped id is refused, unless it is the key of an order or hold.";

pub(super) const LIMIT: &str = "\
Show or set how many units of an item one customer can have.

Units count while they are held, and once they are bought, until they are returned. Whoever buys such an item must be named with \
--customer.";

pub(super) const SET_STOCK: &str = "\
Set the stock of an item to what you counted.

Count all units on hand, including those that are held for customers: of 5 counted with 3 held, 2 are on sale. A count below the \
held units is refused, unless you give --end-holds.

A count must not undo the sales that were made meanwhile. At a terminal, you are shown the store's present figure, and \
asked. A script gives the figure that it saw before counting, with --if-on-hand (or --if-on-shelf for --on-shelf), or \
else --overwrite.

In a shop with shipments, count the shelf and give --on-shelf: units that are sold and not shipped are subtracted too. If you \
left those out, give --without-committed. If sold or held units are missing, --accept-shortage records them as owed.";
