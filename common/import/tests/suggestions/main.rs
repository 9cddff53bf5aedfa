//! Tables with known sums, unfamiliar headers and decoy columns. An import gives those sums or asks, and so does one
//! that takes every suggestion.

mod containers;
mod examples;
mod readings;
mod traps;

use http_api::json::{ImportPreview, PreviewChoice};
use import_plan::{Choices, StoreFacts, preview};
use proptest::{
    collection::vec,
    prelude::*,
    sample::{Index, select, subsequence},
    strategy::ValueTree,
    test_runner::{RngSeed, TestRunner},
};
use serde_json::Value;

const TITLES: &[&str] = &["Name", "Item name*", "Description", "Bezeichnung", "Nombre", "Vara", "Goods", "商品"];
const SKUS: &[&str] = &["SKU", "Code", "Artikelnummer", "Kod", "REF", "Our key"];
const PRICES: &[&str] = &[
    "Price",
    "Sale price",
    "Selling price (EUR)",
    "Price incl. VAT",
    "Price per unit",
    "List price",
    "RRP",
    "Web price",
    "Rate",
    "Amount",
    "Verkaufspreis",
    "Betrag",
    "Preço venda",
    "Precio [Centro]",
    "Цена",
    "Pris",
    "Ár",
    "P",
];
const STOCKS: &[&str] = &[
    "Stock",
    "Qty",
    "No. in stock",
    "QTD TOTAL",
    "Total",
    "Current stock quantity",
    "Units left",
    "Left",
    "Balance",
    "Closing",
    "Pcs",
    "Warehouse qty",
    "On shelf now",
    "Qty per location",
    "Bestand",
    "Vorrat",
    "En inventario [Centro]",
    "Saldo",
    "Остаток",
    "Készlet",
    "Q",
];

#[derive(Debug, Clone, Copy)]
enum Kind {
    TaxCode,
    TaxRate,
    Pack,
    Weight,
    Cost,
    Sold,
    Stray,
}

const DECOYS: &[(&[&str], Kind)] = &[
    (&["HSN", "Tax code", "NCM", "Zolltarif", "CN8"], Kind::TaxCode),
    (&["VAT", "MwSt", "Moms", "Tax %"], Kind::TaxRate),
    (
        &[
            "Pack size",
            "Einheit",
            "Units",
            "Inner qty",
            "Qty per carton",
            "Stock per pallet",
            "Colisage",
            "Piece count",
        ],
        Kind::Pack,
    ),
    (&["Weight", "Gewicht", "Vikt", "Inhalt", "Price per kg"], Kind::Weight),
    (&["Cost price", "Purchase price", "EK", "Dealer price", "Price paid", "Inpris", "Net"], Kind::Cost),
    (&["Units sold", "Vendidos", "Qty damaged", "Stock ordered", "Reorder level", "Qty on PO"], Kind::Sold),
    (&["Column1", "Extra", "misc"], Kind::Stray),
];

impl Kind {
    fn cell(self, noise: u64, row: usize) -> String {
        match self {
            Self::TaxCode => (1000 + noise % 9000).to_string(),
            Self::TaxRate => [7, 19, 21][noise as usize % 3].to_string(),
            Self::Pack => [1, 6, 12, 24][noise as usize % 4].to_string(),
            Self::Weight | Self::Cost => format!("{}.{:02}", noise % 40, 1 + noise % 99),
            Self::Sold => (noise % 3 * (noise % 7)).to_string(),
            Self::Stray if row == 1 => (noise % 2000).to_string(),
            Self::Stray => String::new(),
        }
    }
}

#[derive(Debug)]
struct Table {
    text: String,
    /// The answers of somebody who knows the table, as values of `column`.
    truth: Vec<String>,
    /// Of the prices in cents, and of the units.
    sums: (u64, u64),
}

fn tables() -> impl Strategy<Value = Table> {
    let names = (select(TITLES), select(SKUS), select(PRICES), select(STOCKS));
    let decoys = (subsequence(DECOYS, 0..=4), vec(any::<Index>(), 4));
    let rows = vec((100..50_000_u64, 0..300_u64, any::<u32>()), 2..9);
    let style = (
        select(&[(",", "."), (";", ","), ("\t", ".")]),
        any::<bool>(),
        Just((0..8).collect::<Vec<usize>>()).prop_shuffle(),
    );
    (names, decoys, rows, style).prop_map(|((title, sku, price, stock), (decoys, picks), mut rows, style)| {
        let ((separator, decimal), are_prices_whole, order) = style;
        rows.iter_mut().filter(|_| are_prices_whole).for_each(|(cents, ..)| *cents -= *cents % 100);
        let column = |name: &str, cell: &dyn Fn(usize) -> String| {
            [name.to_owned()]
                .into_iter()
                .chain((0..rows.len()).map(|row| cell(row).replace('.', decimal)))
                .collect::<Vec<_>>()
        };
        let written = |cents: u64| {
            if are_prices_whole { (cents / 100).to_string() } else { format!("{}.{:02}", cents / 100, cents % 100) }
        };
        let mut columns = vec![
            column(title, &|row| format!("Blue mug {}", char::from(b'a' + row as u8))),
            column(sku, &|row| format!("AB-{row}")),
            column(price, &|row| written(rows[row].0)),
            column(stock, &|row| rows[row].1.to_string()),
        ];
        for (shift, ((names, kind), pick)) in (0..).zip(decoys.iter().zip(picks)) {
            columns
                .push(column(names[pick.index(names.len())], &|row| kind.cell(u64::from(rows[row].2 >> shift), row)));
        }
        let line = |row: usize| {
            order.iter().filter_map(|at| Some(&*columns.get(*at)?[row])).collect::<Vec<_>>().join(separator)
        };
        Table {
            text: (0..=rows.len()).map(line).collect::<Vec<_>>().join("\n"),
            truth: [("title", title), ("sku", sku), ("price", price), ("quantity", stock)]
                .map(|(field, name)| format!("{field}={name}"))
                .into(),
            sums: (rows.iter().map(|row| row.0).sum(), rows.iter().map(|row| row.1).sum()),
        }
    })
}

/// Imports a table with the answers that `choose` picks. `None` if it stops to ask. `known` are the values of
/// `column` with which a person corrects the reading at first.
fn import(
    table: &Table,
    known: &[String],
    choose: impl Fn(&[PreviewChoice]) -> Option<&PreviewChoice>,
) -> Option<ImportPreview> {
    let (store, mut query) = (StoreFacts { currency: Some("EUR".into()), ..StoreFacts::default() }, Vec::new());
    for _ in 0..5 {
        let read = preview(table.text.as_bytes(), &Choices::parse(&query).unwrap(), &store, |_| Vec::new());
        let corrections = corrections(&read, known);
        if !corrections.is_empty() {
            query.extend(corrections);
            continue;
        }
        if read.questions.is_empty() {
            return Some(read);
        }
        query.extend(read.translated.then(|| ("headers".to_owned(), "translated".to_owned())));
        for question in &read.questions {
            let is_about_columns = question.choices.first().is_some_and(|first| first.parameter == "column");
            assert!(
                !is_about_columns || question.choices.last().unwrap().value.ends_with('='),
                "{question:?} lacks \"none\""
            );
            let answer = choose(&question.choices)?;
            query.push((answer.parameter.clone(), answer.value.clone()));
        }
    }
    panic!("the questions do not end: {query:?}\n{}", table.text)
}

/// The parameters that give those of the `known` meanings that the reading lacks to their columns.
fn corrections(read: &ImportPreview, known: &[String]) -> Vec<(String, String)> {
    let missing = known.iter().filter(|choice| !read.meanings.contains_key(choice.split('=').next().unwrap()));
    let mut query: Vec<_> = missing.map(|choice| ("column".to_owned(), choice.clone())).collect();
    query.extend((read.translated && !query.is_empty()).then(|| ("headers".to_owned(), "translated".to_owned())));
    query
}

fn sums(read: &ImportPreview) -> (u64, u64) {
    let body: Value = serde_json::from_str(read.requests[0].body.get()).unwrap();
    let items = body["items"].as_array().unwrap();
    assert!(items.iter().all(|item| item["tracked"] != false && item["on_sale"] != false), "{body}");
    let sum = |field: &str| items.iter().map(|item| item[field].as_u64().unwrap()).sum();
    (sum("cost"), sum("quantity"))
}

#[test]
fn a_table_gives_its_sums_or_asks() {
    const TABLES: usize = 500;
    let mut runner = TestRunner::new(ProptestConfig { rng_seed: RngSeed::Fixed(95), ..ProptestConfig::default() });
    let (strategy, mut unaided, mut suggested, mut answered) = (tables(), 0, 0, 0);
    for _ in 0..TABLES {
        let table = strategy.new_tree(&mut runner).unwrap().current();
        let check = |read: Option<ImportPreview>| {
            read.iter().for_each(|read| assert_eq!(sums(read), table.sums, "\n{}\n{:#?}", table.text, read.summary));
            usize::from(read.is_some())
        };
        unaided += check(import(&table, &[], |_| None));
        suggested += check(import(&table, &[], |choices| choices.iter().find(|choice| choice.suggested)));
        answered += check(import(&table, &table.truth[..2], |choices| {
            let is_none = |choice: &&PreviewChoice| ["on_sale=", "sale_price=", "sku="].contains(&&*choice.value);
            choices.iter().find(|choice| table.truth.contains(&choice.value)).or_else(|| choices.iter().find(is_none))
        }));
    }
    // An import that always stopped, or never offered the right column, would pass the checks above.
    assert!(0 < unaided && unaided < suggested && answered == TABLES, "{unaided}, {suggested}, {answered}");
}
