//! What holds for all prices, catalogues and orders of rows, and for damaged files.

use catalog_model::v2::Profile;
use fuzzing::{frugal, fuzz, paid_by, spoil, spoilings};
use item_files::{Options, StoredItem};
use money::Decimal;
use proptest::{
    collection::{btree_map, vec},
    option,
    prelude::*,
    sample::{select, subsequence},
    test_runner::RngSeed,
};

use crate::{
    Shop,
    formats::*,
    guard::{READERS, export},
    says,
    systems::*,
};

fn written(cents: u64, [thousands, decimal]: [&str; 2], is_short: bool) -> String {
    let mut whole = (cents / 100).to_string();
    for at in (1..whole.len().saturating_sub(2)).rev().step_by(3) {
        whole.insert_str(at, thousands);
    }
    let text = format!("{whole}{decimal}{:02}", cents % 100);
    if is_short { text.trim_end_matches('0').trim_end_matches(decimal).to_owned() } else { text }
}

fn items() -> impl Strategy<Value = Vec<StoredItem>> {
    const TEXT: &str = "[-=+@'\", ;\t\r\n0é\\\\]{1,5}|1E\\+5|#N/A|\\PC{1,4}";
    let named = || {
        btree_map(TEXT, TEXT, 0..3)
            .prop_map(|texts| texts.into_iter().map(|(name, value)| (name.into(), value.into())).collect::<Vec<_>>())
    };
    let rest = (
        TEXT,
        option::of(TEXT),
        named(),
        named(),
        any::<[bool; 4]>(),
        0..=1_u64 << 53,
        option::of(1..9_u64),
        option::of(1..1_u64 << 47),
    );
    btree_map(TEXT, rest, 0..4).prop_map(|rows| {
        let mut items = Vec::new();
        for (item_number, (id, (title, barcode, options, attributes, flags, cost, per_customer, opens_at_ms))) in
            (3..).zip(rows)
        {
            let mut profile = Profile::default();
            [profile.sku, profile.source_id] = [flags[0], flags[1]].map(|has| has.then(|| id.as_str().into()));
            profile.barcode = barcode.map(Into::into);
            profile.product = profile.barcode.clone();
            (profile.options, profile.attributes) = (options.into_iter().rev().collect(), attributes);
            (profile.untracked, profile.off_sale, profile.opens_at_ms) = (flags[2], flags[3], opens_at_ms);
            let topic = title.chars().rev().collect();
            items.push(StoredItem {
                item_number,
                title,
                topic,
                cost,
                quantity: cost / 2,
                held: 0,
                committed: 0,
                owed: 0,
                promised: 0,
                locations: Vec::new(),
                per_customer,
                profile,
                ..StoredItem::default()
            });
        }
        items
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_column_of_prices_is_exact_or_asks_for_its_separator(
        costs in vec(prop_oneof![0..10_000_u64, 0..1_u64 << 40, (0..9999_u64).prop_map(|n| n * 100)], 1..4),
        style in select(&[["", "."], ["", ","], [",", "."], [".", ","], ["\u{a0}", ","], ["'", "."]]),
        form in select(&["#", "€#", "# €", "# EUR"]),
        is_short: bool,
    ) {
        let row = |(n, cost): (usize, &u64)| format!("{n};a;{}\n", form.replace('#', &written(*cost, style, is_short)));
        let file = format!("sku;name;price\n{}", costs.iter().enumerate().map(row).collect::<String>());
        let mut shop = Shop::default();
        if let Err(why) = shop.import(&file) {
            says(&why, "--decimal");
            prop_assert!(is_short && costs.iter().all(|cost| cost % 100 == 0));
            let decimal = Some(if style[1] == "." { Decimal::Point } else { Decimal::Comma });
            shop.import_with(&file, &Options { decimal, ..Options::default() }).unwrap();
        }
        prop_assert_eq!(shop.items().iter().map(|item| item.cost).collect::<Vec<_>>(), costs);
    }

    #[test]
    fn an_export_imports_as_the_same_catalogue(items in items(), reader in select(&READERS)) {
        prop_assert_eq!(Shop::with(export(&items, reader, None)).items(), items);
    }

    #[test]
    fn inserted_removed_and_shuffled_rows_move_nothing(
        files in vec(subsequence((0..9_u64).collect::<Vec<_>>(), 1..9).prop_shuffle(), 2..4),
        header in select(&["Handle,Option1 Value,Title,Variant SKU,Price,Inventory quantity", "x,id,name,sku,price,qty",
                           "x,sku,name,y,price,qty"]),
    ) {
        let mut shop = Shop::default();
        for (round, rows) in (0..).zip(files) {
            let row = |n: &u64| format!("h{},{n},Thing,S{},{n}.0{round},{n}0{round}\n", n / 3, n % 4);
            let before = shop.items();
            shop.import(format!("{header}\n{}", rows.iter().map(row).collect::<String>())).unwrap();
            let after = shop.items();
            for (old, new) in before.iter().zip(&after) {
                let cost = if rows.contains(&(old.cost / 100)) { old.cost / 100 * 100 + round } else { old.cost };
                prop_assert_eq!(new, &StoredItem { cost, quantity: cost, ..old.clone() });
            }
            prop_assert!(rows.iter().all(|n| after.iter().filter(|item| item.cost / 100 == *n).count() == 1));
        }
    }
}

/// The store accepts whatever is planned, which `Shop` asserts.
#[test]
fn fuzz_catalogues() {
    const OWN: &str =
        "item_number,title,topic,cost,quantity,options,attributes\n1,a,t,1,1,{\"a\":\"b\"},{\"c\":\"d\"}\n";
    fuzz(
        "catalogues",
        (select(&[SHOPIFY, WOO, SQUARE, FEED, OWN, WIX, SQUARESPACE, BIGCOMMERCE, LIGHTSPEED, EBAY]), spoilings()),
        |(good, spoilings)| {
            let (mut shop, bad) = (Shop::with(good), spoil(good.into(), &spoilings));
            frugal(paid_by(bad.len()), || drop(crate::entries(&bad, &Options::default(), crate::euros())));
            let message = shop.import(&bad).unwrap_or_else(|why| why);
            assert!(!message.contains(|c: char| c.is_control() && c != '\n'), "{message:?}");
        },
    );
}
