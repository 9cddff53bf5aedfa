//! The commands grouped by task, with their examples. A new command needs an example here, or `--help` does not list
//! it.

use tool_kit::help::Group;

pub const GROUPS: &[Group] = &[PRODUCTION, REPLICAS, LOCAL, TESTS, FAULTS];

pub const CLOSING: &str = "\
To restore a backup or the archive, use `apply --restore` in production, and `restore` for a cluster on this machine.
In the manual, see docs/operator/install.md to set up a store, docs/operator/recovery.md when something is lost, and
docs/operator/configuration.md for the keys of a layout.";

const PRODUCTION: Group = Group {
    title: "Set up, change and restore a production store",
    examples: &[
        ("init 10.1.0.11 10.1.0.12 10.1.0.13 --currency EUR --archive s3://shop-backups/shop", "Three machines"),
        ("init 10.1.0.21 --no-archive --out staging", "A staging store on one machine, in the folder staging"),
        ("apply --dry-run", "Check all machines, and show what would change"),
        ("apply", "Install a changed setting, token or certificate"),
        ("apply --package catalog-store_2.0.0-1_amd64.deb", "Install the store, or upgrade one machine at a time"),
        ("apply --replace 10.1.0.12=10.1.0.14 --package catalog-store_*.deb", "Replace a lost machine"),
        ("apply --restore s3://shop-backups/shop --package catalog-store_*.deb", "Recover after losing all machines"),
        ("apply --restore shop.backup --set-aside", "Restore a backup, and keep the present data in a subfolder"),
        (
            "apply --restore s3://shop-backups/shop --until 2026-12-24T14:30:00Z --set-aside",
            "Go back to a point in time. This drops all later orders",
        ),
        ("apply --put-back before.2026-12-24T150000Z", "Undo a restore"),
        ("rescue", "Sell again after the replicas have halted at a log entry"),
        ("rescue --force --package catalog-store_*.deb", "Sell again after losing two machines of three"),
        ("pull", "Update a copy of the operator's folder that has missed a change"),
        ("pull 10.1.0.11", "Make a new operator's folder, if yours is lost"),
        ("bundle -c shop/layout.toml", "Write the bundles, to install them by hand"),
        ("install 10.1.0.11.bundle --new-store", "As root on each machine: start a store for the first time"),
        ("install 10.1.0.11.bundle", "As root: install a changed bundle"),
        ("install 10.1.0.11.bundle --restore shop.backup --set-aside", "As root on each stopped machine: restore"),
    ],
};

const REPLICAS: Group = Group {
    title: "Inspect and change the replicas",
    examples: &[
        ("status", "Which servers are up, and which replica leads"),
        ("status --json", "Print the servers' state as JSON, for a script"),
        ("add", "Add a replica on free ports of this machine"),
        ("add --host 10.1.0.12 --host 10.1.0.13", "Grow from one machine to three. Run apply afterwards"),
        ("replace catalog-2", "Replace a replica with an empty one at the same address"),
        ("replace catalog-1 --host 10.1.0.14 -c shop/layout.toml", "Move a lost machine's servers to a new one"),
        ("remove catalog-4", "Remove a replica from the group"),
    ],
};

const LOCAL: Group = Group {
    title: "Run a cluster on this machine",
    examples: &[
        ("up", "Start three replicas, two order servers and a front end"),
        ("up --secure --no-examples", "Start an empty store with TLS and tokens"),
        ("up -c layout.toml", "Start the servers of your own layout"),
        ("down", "Stop all servers"),
        ("restart catalog-2", "Start a replica that was killed or stopped"),
        ("restart all", "Restart all servers one by one, after a change of the layout"),
        ("logs leader", "Follow the leader's log"),
        ("restore backups/shop.backup", "Restore a backup. First run down and move run/catalog-* aside; then run up"),
        ("restore - < shop.backup", "Read the backup from standard input"),
        ("clean", "Set the store aside, so that the next up starts a new one"),
        ("compose up", "Start the containers of compose.yaml"),
        ("compose --publish 127.0.0.1:8443 up --secure", "Start with TLS and tokens, on another port"),
        ("compose down", "Remove the containers, and keep their data"),
        ("compose down --volumes", "Remove the containers, and delete their data"),
    ],
};

const TESTS: Group = Group {
    title: "Test your shop",
    examples: &[
        ("dev", "Start an empty store, and print its URL"),
        ("dev --items products.csv --currency EUR", "Start with the items of a file"),
        ("dev --token shop=read,buy --token staff=read,edit", "Require tokens, and print them after the URL"),
    ],
};

const FAULTS: Group = Group {
    title: "Try failures on this machine",
    examples: &[
        ("kill leader", "Crash the leader, so that the others elect a new one"),
        ("stop catalog-2", "Stop one replica in an orderly way"),
        ("pause leader", "Freeze the leader, as if its machine hung"),
        ("resume all", "Let all frozen servers continue"),
        ("demo --victim leader", "Watch the store survive the crash of its leader"),
        ("drop --customers 2000 --units 100", "Sell 100 units to 2,000 customers"),
    ],
};

#[cfg(test)]
mod tests {
    use tool_kit::help;

    use super::*;
    use crate::Cli;

    #[test]
    fn every_command_is_in_one_group_and_has_examples_that_parse() {
        help::check::<Cli>(GROUPS).unwrap_or_else(|why| panic!("{why}"));
    }
}
