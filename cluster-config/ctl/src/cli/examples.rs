//! The commands grouped by task, with their examples. A new command needs an example here, or `--help` does not list
//! it.

use tool_kit::help::Group;

pub(super) const GROUPS: &[Group] =
    &[FIND, EDIT, FILES, STOCK, SELL, LIMITED_SALES, ORDERS, REPORTS, BACKUP, CLUSTER, SECURITY, SHELL];

const FIND: Group = Group {
    title: "Find items",
    examples: &[
        ("list --topic Mugs --sort -quantity", "The items of one topic, those with the most stock first"),
        ("list --max-quantity 3", "Items that are low on stock"),
        ("list --owed", "Items that are oversold: units are sold and not in stock"),
        ("show 7", "Item number 7"),
        ("show sku:MUG -o json", "The item with the SKU MUG, as JSON"),
        ("search blue mug", "Items with both words in their titles"),
        ("search --fuzzy expresso", "Forgive a typo"),
    ],
};

const EDIT: Group = Group {
    title: "Edit items and the shop",
    examples: &[
        ("add --title 'Blue mug' --topic Mugs --price 12.50 --quantity 40 --sku MUG", "A new item with 40 units"),
        ("add --title Shirt --topic Tops --price 24 --quantity 9 --product shirt --option Size=L", "A variant"),
        ("add --title Six-pack --topic Beer --price 17.99 --parts '6 x CAN'", "A kit, which sells six cans"),
        ("change sku:MUG --title 'Large blue mug' --price 14", "Rename an item and change its price"),
        ("change 7 8 9 --on-sale no", "Take three items off sale"),
        ("change 7 --opens-at 'tomorrow 18:00' --limit 2", "Prepare a limited sale"),
        ("change sku:SIX --parts '6 x CAN; 1 x BOX'", "Replace the parts of a kit"),
        ("set-cost sku:MUG --price 9.90 --reason 'summer sale'", "Set a price in the shop's currency"),
        ("set-cost 7 990", "Set a price in minor units, such as cents"),
        ("withdraw 7 8 sku:MUG", "Remove three items"),
        ("withdraw --file products.csv --preview", "List the items of a file that would be removed"),
        ("currency EUR", "Show all prices in euros"),
        ("currency USD --keep-prices", "Change the currency, and let every price keep its number"),
        ("shop --name 'Valley Outfitters'", "Name the shop"),
        ("shop --shipments yes", "Keep sold units on the shelf until they are shipped"),
        ("shop --erase-after-days 730", "Erase the personal data of orders after two years"),
    ],
};

const FILES: Group = Group {
    title: "Import and export",
    examples: &[
        ("import products.csv --preview", "See how a file is read and what would change, without changing anything"),
        ("import products.csv", "Add the items of a file"),
        ("import prices.csv --existing prices", "Change only the prices of existing items"),
        ("import count.csv --stock set", "Replace only their stock with that of the file"),
        ("import products.csv --existing update", "Add items, and update existing ones except for their stock"),
        ("import note.csv --stock add --delivery 'Weaver 88'", "Add a delivery to the stock, once"),
        ("import list.xlsx --column title=Name --column quantity=Stock", "Say what the columns of a table mean"),
        ("import products.csv --bad-rows skip", "Leave out the rows with errors, and list them in a file"),
        ("undo products.csv", "Take back the last import of a file"),
        ("export items.csv", "All items, in a file that import reads"),
        ("export items.csv --for-spreadsheet --prices point", "For editing in a spreadsheet, with prices as 12.50"),
        ("export count.csv --location berlin", "A count sheet for one location"),
    ],
};

const STOCK: Group = Group {
    title: "Manage stock",
    examples: &[
        ("add-stock sku:MUG 24 --reason 'delivery 88'", "Receive 24 units"),
        ("add-stock sku:MUG -2 --reason broken", "Write off two units"),
        ("add-stock 7 20 --promised", "Take preorders or backorders for 20 units that will arrive"),
        ("add-stock 7 20 --arrived yes", "Record that the promised units have arrived"),
        ("add-stock 7 -5 --promised", "Take back 5 promised units that are not sold"),
        ("set-stock sku:MUG 38 --reason 'annual inventory'", "Record a count of 38 units. You are asked to confirm"),
        ("set-stock sku:MUG 38 --if-on-hand 40", "The same in a script, unless the stock has moved from 40"),
        ("set-stock 7 12 --track --overwrite", "Count an untracked item, and limit its sales to the stock"),
        ("set-stock 7 12 --on-shelf --location berlin", "Record all that is on one location's shelf, sold or not"),
        ("transfer sku:MUG x10 --from main --to berlin", "Move ten units to another location"),
        ("location list", "All locations"),
        ("location add berlin --name 'Berlin shop' --sells when-named", "A shop that sells only at its own till"),
        ("location set berlin --sells never", "Stop selling from a location"),
        ("location remove berlin", "Remove a location that has no units left"),
    ],
};

const SELL: Group = Group {
    title: "Sell",
    examples: &[
        ("buy 1 4x2", "One unit of item 1 and two of item 4"),
        ("buy sku:MUG x2 --key order-1042", "Two units by SKU. Repeating the command with this key never buys twice"),
        ("buy 4x2@50", "Two units of item 4, only if a unit costs 50 or less in minor units"),
        ("buy sku:CAN x3 total=1000", "Three units for exactly 1000 in minor units"),
        ("buy 4 id=paid 4 unit-cost=0 id=gift", "Buy one, get one free, with your own ids for the lines"),
        ("buy sku:CAN x7 --discount 244", "Take a voucher off the whole order"),
        ("buy 4 --shipped --location berlin", "A sale at a till, from that location's shelf"),
        ("buy --hold cart-17", "Buy the units of a hold, named by its id or its key"),
        ("hold sku:MUG x2 --customer ada --key cart-17", "Reserve two units for ten minutes"),
        ("hold sku:CAN x3 total=1000 --discount 100", "Reserve units for the amounts that the customer will pay"),
        ("hold 7 --customer ada --wait --follow", "Join the waiting list if the item is sold out, and wait"),
        ("holds --item sku:MUG", "The holds on one item"),
        ("holds --summary", "Which token holds the most units"),
        ("holds cart-17", "One hold, named by its id or its key"),
        ("extend cart-17 --seconds 300", "Keep the units for five minutes from now"),
        ("release cart-17", "Free the units of an abandoned checkout"),
        ("release --by partner", "Release all holds of the token named partner"),
        ("channel report etsy 1042 sku:MUG x2@1200 --order-version 1", "Record a marketplace's order of two units"),
        (
            "channel report etsy 1042 sku:MUG x2@1200 --order-version 2 --cancelled",
            "Record that the marketplace's order was cancelled",
        ),
        ("channel report etsy 7 4x3 id=a total=1000 --discount 100 --order-version 1", "A line id and exact amounts"),
        (
            "channel report etsy 8 4x3 shipped=3 returned=1 --order-version 3",
            "Three units were shipped, and one was returned",
        ),
        ("channel report till 9 4 6x-1 --shipped --order-version 1", "An exchange: item 4 leaves, and item 6 is back"),
        ("channel report etsy 1042 --file order.json", "Read the order from a file"),
        ("channel show etsy 1042", "The order, with the id that ship takes"),
    ],
};

const LIMITED_SALES: Group = Group {
    title: "Run a limited sale",
    examples: &[
        ("limit sku:PRINT 2", "Allow each customer two units"),
        ("limit sku:PRINT none", "Remove the limit"),
        ("open sku:PRINT", "Open the sale before its opening time"),
        ("waiting-list sku:PRINT", "The state of the item's waiting list"),
    ],
};

const ORDERS: Group = Group {
    title: "Ship, return and cancel orders",
    examples: &[
        ("orders --newest --limit 20", "The latest orders"),
        ("orders --fulfilment unshipped", "The orders that are left to ship"),
        ("orders --ready --location berlin", "The orders that one location can pack now"),
        ("orders --waiting", "The orders that wait for owed or promised units"),
        ("orders --reference 1042", "Find an order by your own number"),
        ("orders order-1042", "One order, named by its id or its key"),
        ("ship order-1042 --reference 1Z999", "Ship all that is left of an order, with a tracking number"),
        ("ship order-1042 4x2 --location berlin", "Ship two units of item 4 from one location"),
        ("shipment list order-1042", "The shipments of an order, with their numbers"),
        ("shipment change order-1042 1 --reference 1Z998", "Correct the tracking number of the first shipment"),
        ("shipment cancel order-1042 1 --reason 'not collected'", "Undo a shipment that did not leave"),
        ("shipment cancel order-1042 1 --restock no", "The same, if a count since has included its units"),
        ("reallocate order-1042 --to berlin", "Ship the rest of an order from another location"),
        ("return order-1042", "Take back all that is left of an order"),
        ("return order-1042 4x2", "Take back two units of item 4"),
        ("return order-1042 4 --unshipped", "Take a unit that has not left out of a partly shipped order"),
        ("return order-1042 4 --no-restock --reason damaged", "Take back one unit that cannot be sold again"),
        ("return order-1042 line:a x2", "Take back two units or kits of line a, at what they cost"),
        ("return order-1042 line:a part=sku:CAN --no-restock", "Take back one broken part of a kit"),
        ("refund order-1042 --price 2.50 --reason 'late delivery'", "Record money that was paid back without goods"),
        ("refund order-1042 490 --line postage", "Record a refund for one line, in minor units"),
        ("cancel order-1042 --reason 'payment failed'", "Cancel an order, and put its units back into stock"),
        ("cancel order-1042 --restock-shipped no", "Cancel an order whose parcel is still on its way"),
        ("cancel cart-17 --unless-bought", "Give up a checkout, unless the order was placed"),
    ],
};

const REPORTS: Group = Group {
    title: "Reports and events",
    examples: &[
        ("sales --from yesterday --to yesterday", "Yesterday's sales"),
        ("sales --by item --limit 10", "The ten best sellers of the last 30 days"),
        ("sales --by item --kits whole", "Count packs and gift boxes instead of their parts"),
        ("sales --period 2026-11 -o csv > november.csv", "One month, for a spreadsheet"),
        ("sales --period last-year --by month", "Last year's sales and discounts, month by month"),
        ("stock --day 2026-12-31 -o csv > closing-stock.csv", "The inventory at the end of the year"),
        ("journal --item 7", "Why item 7 has the stock that it has"),
        ("journal --kind return,cancel --from yesterday --to yesterday", "Yesterday's returns and cancellations"),
        ("journal --kind warning --newest", "Orders that may have left an item's stock wrong, and what to check"),
        ("journal --kind correction --channel etsy", "Amounts that a channel has changed afterwards"),
        ("journal --follow --after now", "New entries, as they are committed"),
        ("watch -o json", "Each change of an item as one line of JSON, until Ctrl-C"),
        ("webhook list", "All subscriptions, with their ids"),
        ("webhook add https://erp.example/hook --type 'order.*'", "Send all events of orders to another system"),
        ("webhook add https://search.example/hook --type item.changed --after start", "Fill a search index"),
        ("webhook show ID", "Why a subscription does not deliver"),
        ("webhook change ID --url https://erp.example/v2/hook", "Send the events to another URL"),
        ("webhook pause ID", "Stop sending while the receiver is maintained"),
        ("webhook resume ID", "Send the events that have accumulated"),
        ("webhook seek ID now", "Skip all events that are not delivered yet"),
        ("webhook test ID", "Check that the receiver accepts a signed event"),
        ("webhook rotate ID", "Replace the secret that signs the events"),
        ("webhook remove ID", "End a subscription"),
    ],
};

const BACKUP: Group = Group {
    title: "Back up (to restore, see below)",
    examples: &[
        ("backup shop.backup", "Write one backup"),
        ("backup /var/backups/shop --keep 30", "Add a backup to a folder, and keep the newest 30"),
        ("backup - | gpg -e -r shop > shop.gpg", "Encrypt a backup without writing it to disk first"),
        ("backup --check shop.backup", "Check that a backup is complete and undamaged"),
        ("archive run -c layout.toml", "Run the archiver by hand. Installed machines have a systemd unit for it"),
        ("archive status", "What can be recovered from this store's archive"),
        (
            "archive status s3://shop-backups/shop",
            "Inspect a bucket without a running store. Set the AWS_* variables first",
        ),
        ("archive verify -c shop/layout.toml --identity shop/archive.key", "A drill: prove that recovery works"),
        ("archive verify --all", "Check all stored objects, without the private key"),
        ("archive base", "Upload a full copy now, instead of waiting for the daily one"),
        ("reopen", "After a restore: show the checklist, and then take orders again"),
    ],
};

const CLUSTER: Group = Group {
    title: "Operate the cluster",
    examples: &[
        ("status", "Which servers are up, and which replica leads"),
        ("status -c shop/layout.toml --production", "Whether the store is fit for production"),
        ("upgrade", "The version of each replica"),
        ("upgrade finish", "Enable the new release's features. You cannot roll back afterwards"),
        ("transfer-leader catalog-2", "Move the leadership before you maintain the leader's machine"),
        ("snapshot catalog-2", "Make one replica write a snapshot"),
        ("bench --seconds 30 --connections 64", "Measure reads. No order is placed without --buys"),
    ],
};

const SECURITY: Group = Group {
    title: "Security and personal data",
    examples: &[
        ("token add till-3 --can browse,buy -c shop/layout.toml", "A token for a till"),
        ("token add auditor --can read --expires 30d", "A read-only token that expires"),
        ("token rotate shop --overlap 7d", "Replace a secret. The old one works for another week"),
        ("token rotate shop --overlap 0s", "Replace a stolen secret"),
        ("token list", "All tokens, without their secrets"),
        ("token remove till-3", "Revoke a token"),
        ("cert make -c shop/layout.toml --name shop.example", "Make the certificates, also for a public name"),
        ("cert renew -c shop/layout.toml", "Reissue the certificates before they expire"),
        ("cert show", "When the certificates expire, and which ones the servers use"),
        ("cert new-authority -c shop/layout.toml", "Replace the certificate authority after a key was stolen"),
        ("erase-customer ada@example.com", "Fulfil a request for erasure, as under the GDPR"),
        ("erase-order order-1042", "Remove a note with personal data from one order"),
        ("retention", "What the last run has erased, and when the next one starts"),
        ("retention --preview 730", "How many orders are due for erasure after two years"),
    ],
};

const SHELL: Group = Group {
    title: "Set up your shell",
    examples: &[
        ("completions bash > ~/.local/share/bash-completion/completions/catalogctl", "Complete commands in bash"),
        ("man import | man -l -", "Read the manual page of one command"),
        ("man --folder ~/.local/share/man/man1", "Install all manual pages"),
    ],
};

#[cfg(test)]
mod tests {
    use tool_kit::help;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn every_command_is_in_one_group_and_has_examples_that_parse() {
        for example in help::check::<Cli>(GROUPS).unwrap_or_else(|why| panic!("{why}")) {
            assert_eq!(example.check(), Ok(()), "{example:?}");
        }
    }

    #[test]
    fn a_missing_a_repeated_and_a_wrong_example_are_found() {
        let why = |groups: &[Group]| help::check::<Cli>(groups).unwrap_err();
        let with = |examples| why(&[&GROUPS[1..], &[Group { examples, ..FIND }]].concat());
        assert!(why(&GROUPS[1..]).contains("list has no example"));
        assert!(why(&[GROUPS, &[FIND]].concat()).contains("list is listed twice"));
        assert!(with(&[("lost", "")]).contains("not the name of a visible command"));
        assert!(with(&[("list", ""), ("show", ""), ("search mug", "")]).starts_with("show: "));
    }
}
