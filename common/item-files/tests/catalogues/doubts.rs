//! The import never guesses about price, stock or visibility: the result is right, or it is a refusal.

use item_files::{Currency, Options, Pricing};
use proptest::{
    collection::vec,
    prelude::*,
    sample::{Index, select},
    test_runner::RngSeed,
};

use crate::{
    Shop, says,
    systems::{BIGCOMMERCE, EBAY, LIGHTSPEED, SQUARESPACE, WIX},
};

/// Each meaning with names that it has in people's tables, known to the import or not, and its three cells.
const COLUMNS: [(&[&str], [&str; 3]); 8] = [
    (&["SKU", "Item code", "Reference"], ["A", "B", "C"]),
    (&["Name", "Product title"], ["Pan", "Pot", "Lid"]),
    (
        &["Price", "Unit price", "Price (tax incl.)", "Verkaufspreis", "Prix TTC", "Web price", "Amount", "Цена", "X"],
        ["9.50", "12.00", "3.25"],
    ),
    (
        &["Qty", "In stock", "Available", "Stock (main)", "Bestand", "QOH", "Units left", "Left", "数量", "Y"],
        ["1", "0", "1"],
    ),
    (&["Published", "Visible", "Status", "Show online", "Aktiv", "On Sale", "Web", "Z"], ["yes", "yes", "no"]),
    (&["Cost price", "Wholesale price", "MSRP", "Compare at price", "Einkaufspreis"], ["4.00", "15.00", "1.00"]),
    (&["Minimum stock", "Reorder level", "Weight", "Units sold"], ["5", "2", "7"]),
    (&["Taxable", "Featured", "Gift wrap"], ["no", "yes", "yes"]),
];
const RIGHT: [&str; 3] = ["Pan|Other|A|950|1", "Pot|Other|B|1200|0", "Lid|Other|C|325|1|off"];

/// Every result that can be reached by following what the refusals offer.
fn offered_results(file: &str, options: &Options) -> Vec<Vec<String>> {
    let mut shop = Shop::default();
    let Err(faults) = shop.try_import(file.as_bytes(), options) else { return vec![shop.rows()] };
    assert!(shop.items().is_empty() && options.columns.len() < 9);
    let follow = |remedy: &item_files::Remedy| {
        let mut options = options.clone();
        options
            .columns
            .extend(remedy.settings.iter().map(|setting| setting.value.parse::<item_files::ColumnChoice>().unwrap()));
        offered_results(file, &options)
    };
    faults.remedies.iter().flat_map(follow).collect()
}

/// What matters of the items: price, stock and visibility.
fn essentials(shop: &Shop) -> Vec<String> {
    shop.rows().iter().map(|row| row.splitn(4, '|').last().unwrap().to_owned()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(60), failure_persistence: None, ..ProptestConfig::with_cases(1_000) })]

    #[test]
    fn a_table_with_any_names_and_order_is_right_or_offers_the_right_reading(
        names in vec(any::<Index>(), COLUMNS.len()),
        order in (5..=COLUMNS.len()).prop_flat_map(|width| Just((0..width).collect::<Vec<_>>()).prop_shuffle()),
    ) {
        let line = |cell: &dyn Fn(usize) -> &'static str| order.iter().map(|at| cell(*at)).collect::<Vec<_>>().join(",");
        let rows = [0, 1, 2].map(|row| line(&|at| COLUMNS[at].1[row]));
        let file = format!("{}\n{}\n", line(&|at| *names[at].get(COLUMNS[at].0)), rows.join("\n"));
        let mut shop = Shop::default();
        if shop.import(&file).is_ok() {
            prop_assert_eq!(shop.rows(), RIGHT, "{}", file);
        } else {
            prop_assert!(offered_results(&file, &Options::default()).iter().any(|rows| *rows == RIGHT), "{}", file);
        }
    }

    #[test]
    fn an_export_with_reordered_columns_and_a_renamed_one_is_the_same_or_refused(
        (file, order) in select(&[WIX, SQUARESPACE, BIGCOMMERCE, LIGHTSPEED, EBAY]).prop_flat_map(|file| {
            let width = file.lines().next().unwrap().split(',').count();
            (Just(file), Just((0..width).collect::<Vec<_>>()).prop_shuffle())
        }),
        renamed: Index,
        form in select(&["#", "# (new)", "My #", "#_2"]),
    ) {
        let mut rows: Vec<Vec<String>> = file.lines().map(|line| line.split(',').map(Into::into).collect()).collect();
        let name = renamed.get_mut(&mut rows[0]);
        *name = form.replace('#', name);
        let line = |row: &Vec<String>| order.iter().map(|at| &*row[*at]).collect::<Vec<_>>().join(",");
        let changed = rows.iter().map(line).collect::<Vec<_>>().join("\n");
        let mut shop = Shop::default();
        match shop.import(&changed) {
            // Without titles a file only updates items. catalogctl refuses it if it finds none of them.
            Ok(notes) if shop.rows().is_empty() => prop_assert!(form != "#" && notes.contains("unknown [("), "{}", notes),
            Ok(_) => prop_assert_eq!(essentials(&shop), essentials(&Shop::with(file)), "{}", changed),
            Err(why) => prop_assert!(form != "#", "{}", why),
        }
    }
}

#[test]
fn a_refusal_offers_each_candidate() {
    for (file, offers) in [
        (
            "ID;Name;Price (tax excl.);Price (tax incl.)\n1;Pan;10;12\n",
            &["price=Price (tax excl.)", "price=Price (tax incl.)"][..],
        ),
        ("ID;Name;Price tax excluded;Unit price\n1;Pan;12;\n", &["price=Price tax excluded"]),
        ("SKU,Name,Price,Qty,Stock\nP,Pan,9,1,2\n", &["quantity=Qty", "quantity=Stock"]),
        ("SKU,Name,Price,Sale Price,On Sale\nP,Pan,9,5,No\n", &["on_sale=On Sale"]),
        ("SKU,Name,Price,Qty,Track stock?\nP,Pan,9,0,No\n", &["tracked=Track stock?"]),
    ] {
        let refusal = Shop::default().import(file).expect_err(file);
        offers.iter().for_each(|offer| says(&refusal, &format!("--column {offer}")));
    }
}

#[test]
fn a_price_list_imports_without_a_question() {
    assert_eq!(Shop::with("SKU,Name,Price,Weight,EAN\nP,Pan,9,300,4000000000006\n").rows(), ["Pan|Other|P|900|0"]);
}

#[test]
fn only_fitting_columns_are_offered() {
    let refusal =
        Shop::default().import("SKU,Name,Price,BTW,Satz,Fach,Lager,Left\nP,Pan,9,21,19%,B2,Nord,4\n").unwrap_err();
    assert_eq!(refusal.lines().skip(1).collect::<Vec<_>>(), ["--column quantity=Left", "--column quantity="]);
}

#[test]
fn a_table_of_products_is_no_shopify_inventory() {
    assert_eq!(
        Shop::with("Handle,SKU,Name,Option1 Value,Retail price,Qty\npan,P,Pan,,9,4\n").rows(),
        ["Pan|Other|P|900|4"]
    );
}

#[test]
fn the_suggested_separator_suits_the_currency() {
    for (code, price, likely) in [("EUR", "1.250", "comma"), ("KWD", "1.250", "point"), ("KWD", "1,250", "comma")] {
        let file = format!("Name;Price\nTea;{price}\n");
        let question = crate::entries(file.as_bytes(), &Options::default(), Pricing::Store(Currency::from_code(code)))
            .unwrap_err();
        assert_eq!(crate::typed(&question.remedies[0]), format!("--decimal {likely}"), "{price} {code}");
    }
}
