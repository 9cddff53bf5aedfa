//! The long help of commands whose arguments are declared in one line, and the closing texts that several commands share.

/// People look for the restore beside the backup, but it works on the folders of stopped servers, which catalogctl cannot reach.
pub(super) const RESTORE: &str = "\
catalogctl cannot restore. For a restore or disaster recovery, use these programs:
  cluster-config apply --restore FILE|URL   restores a production store from a backup or from the archive
  cluster-config restore FILE               restores a cluster on this machine; in a clone, make restore BACKUP=FILE
  cluster-config rescue                     makes a store sell again that has halted, or has lost most of its disks
  catalog-raft --recover URL FILE           writes a backup from the archive, up to any time or revision
  catalog-raft --rescue FOLDER FILE         writes a backup from the disk of a stopped replica
Read the steps first: \"When something is lost\", docs/operations/recovery.md in the manual.";

pub(super) const DISTRIBUTE: &str = "\
These commands change the files that the layout names. If the servers run on other machines, run cluster-config apply afterwards, or
copy the files there. No restart is needed. See docs/security.md in the manual.";

pub(super) const BUY: &str = "\
Buy items: all of them, or nothing if one is out of stock.

Each item begins a line, and one item may stand on several lines. These words may follow it:
  total=1000      what all units of the line cost together, in minor units
  unit-cost=250   what each of them costs
  id=TEXT         your own id for the line, which returns and refunds can name. By default its position, from 1

A line without an amount has the item's list price. Amounts need the right price. A kit takes the stock of its parts.";

pub(super) const REPORT: &str = "\
Record the current state of an order. Units that are not in stock are recorded as owed. Safe to run again.

Give all lines in every version. Each item begins a line, and these words may follow it:
  id=TEXT         the channel's id for the line. With it, the line keeps its item when its SKU changes
  total=1000      what all units of the line cost together, in minor units
  unit-cost=250   what each of them costs; the same as @250
  location=CODE   where its units come from, in place of --location
  shipped=2       all units that have left so far
  returned=1      all units that are back on the shelf

A negative quantity, as in 4x-1, takes back units of another sale, and their amount.

Shipped units stay out of stock even if a later version leaves out their line. To free them, give returned= if they \
are back, or a lower shipped= if they never left.";

pub(super) const REFUND: &str = "\
Record money that was paid back without goods.

The store moves no money: pay it back with your payment provider. If goods come back, use only catalogctl return, \
which records their value. Returns and refunds together never exceed what was paid, and a refund cannot be undone. \
Needs the rights buy and price.";

pub(super) const HOLD: &str = "\
Reserve units while a customer pays: all of them, or nothing if one is out of stock.

Nobody else can buy the units, and their prices are fixed. When the customer has paid, buy them with catalogctl buy --hold and the id of \
the hold, which becomes the id of the order. If the hold has expired by then, the purchase takes the units from stock again, and is \
refused if they are sold out.

With --wait, a customer who cannot have the units now gets a place in the item's waiting list. When the customer's turn comes, the \
place becomes a hold with the same id, which lasts for --claim-seconds. Buy the hold in that time, or lengthen it with catalogctl extend.";

pub(super) const CANCEL: &str = "\
Cancel an order, whether it was placed or not.

This also works if you do not know whether something was bought. If the order was placed, all that is left of it goes back into stock, shipped units too \
unless you give --restock-shipped no. If the order was not placed, it never will be: a request that is still on its way is refused. A hold with this id ends.

A text that looks like a mistyped id is refused, unless it is the key of an order or hold.";

pub(super) const LIMIT: &str = "\
Show or set how many units of an item one customer can have.

Units count while they are held, and once they are bought, until they are returned. Whoever buys such an item must be named with \
--customer.";

pub(super) const SET_STOCK: &str = "\
Set the stock of an item to what you counted.

Count all units on hand, including those that are held for customers: of 5 counted with 3 held, 2 are on sale. A count below the \
held units is refused, unless you give --end-holds. Units that were sold between your count and this command are not subtracted. \
To have the count refused in that case, give --if-on-hand.

In a shop with shipments, count the shelf and give --on-shelf: units that are sold and not shipped are subtracted too. If you \
left those out, give --without-committed. If sold or held units are missing, --accept-shortage records them as owed.

Until the store is at level 6 (see catalogctl upgrade), items with holds are refused.";
