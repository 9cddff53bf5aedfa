//! Tables with missing headings, title rows, formulas and odd values, in each container. Nothing in them is dropped in
//! silence, and a person who knows the table gets every row in.

use http_api::json::{ImportPreview, PreviewChoice};
use import_plan::{Choices, StoreFacts, preview};
use proptest::{
    bool::weighted,
    collection::vec,
    prelude::*,
    sample::{select, subsequence},
    test_runner::RngSeed,
};
use serde_json::Value;

use crate::{
    DECOYS, PRICES, STOCKS, TITLES,
    containers::{Cell, Container, text},
    corrections,
};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Trap {
    NoPriceHeading,
    NoStockHeading,
    Letterhead,
    Formulas,
    UncomputedFormulas,
    /// It has no SKUs either.
    SameTitle,
    WordsWithTax,
    WordsWithoutTax,
    MoreThan,
    ZeroPrice,
    BlankStock,
    Fraction,
    NumberedBlankRows,
}

const LETTERHEAD: [&str; 2] = ["Example Trading", "Harbour Road"];

struct Table {
    container: Container,
    traps: Vec<Trap>,
    /// Each with its field, if it has one, its heading, and its cells.
    columns: Vec<(&'static str, &'static str, Vec<Cell>)>,
    /// The price in cents and the units of each item.
    items: Vec<(u64, u64)>,
}

impl std::fmt::Debug for Table {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&format!("{:?} {:?} {:?}", self.container, self.traps, self.columns))
    }
}

fn tables() -> impl Strategy<Value = Table> {
    use Trap::*;
    const TRAPS: [Trap; 13] = [
        NoPriceHeading,
        NoStockHeading,
        Letterhead,
        Formulas,
        UncomputedFormulas,
        SameTitle,
        WordsWithTax,
        WordsWithoutTax,
        MoreThan,
        ZeroPrice,
        BlankStock,
        Fraction,
        NumberedBlankRows,
    ];
    let usual_or = |usual, others: &'static [&'static str]| prop_oneof![Just(usual), select(others)];
    let names = (usual_or("Name", TITLES), usual_or("Price", PRICES), usual_or("Stock", STOCKS));
    let items = vec((100..50_000_u64, 1..300_u64), 5..9);
    let style = (select(&Container::ALL), subsequence(&TRAPS, 0..=4), subsequence(DECOYS, 0..=1), weighted(0.5));
    (names, items, style).prop_map(
        |((title, price, stock), mut items, (container, mut traps, decoys, is_price_last))| {
            let is_text = matches!(container, Container::Csv | Container::TypedCsv);
            traps.retain(|trap| *trap != UncomputedFormulas || !is_text);
            let has = |trap| traps.contains(&trap);
            items[0].0 *= u64::from(!has(ZeroPrice));
            items[1].1 *= u64::from(!has(BlankStock));
            let price_cell = |row: usize| match items[row].0 as f64 / 100.0 {
                _ if has(UncomputedFormulas) => Cell::Formula(None),
                amount if has(WordsWithTax) => text(format!("€{amount:.2} incl. VAT")),
                amount if has(WordsWithoutTax) => text(format!("{amount:.2} plus VAT")),
                amount if has(Formulas) => Cell::Formula(Some(amount)),
                amount => Cell::Number(amount),
            };
            let stock_cell = |row: usize| match (row, items[row].1) {
                (1, _) if has(BlankStock) => Cell::Empty,
                (2, units) if has(MoreThan) => text(format!("> {units}")),
                (3, units) if has(Fraction) => Cell::Number(units as f64 + 0.5),
                (_, units) => Cell::Number(units as f64),
            };
            let letter = |row: usize| char::from(b'a' + if has(SameTitle) { row / 2 } else { row } as u8);
            let cells = |cell: &dyn Fn(usize) -> Cell| (0..items.len()).map(cell).collect::<Vec<_>>();
            let mut columns = vec![("title", title, cells(&|row| text(format!("Blue mug {}", letter(row)))))];
            if has(SameTitle) {
                columns.push(("", "Remark", cells(&|_| text("ask the office"))));
            } else {
                columns.insert(0, ("sku", "Code", cells(&|row| Cell::Number(row as f64 + 1.0))));
            }
            for (names, kind) in decoys {
                let cell = |row: usize| kind.cell(items[row].1 * 37, row).parse().map_or(Cell::Empty, Cell::Number);
                columns.push(("", names[0], cells(&cell)));
            }
            columns.push(("price", if has(NoPriceHeading) { "" } else { price }, cells(&price_cell)));
            let stock = ("quantity", if has(NoStockHeading) { "" } else { stock }, cells(&stock_cell));
            columns.insert(columns.len() - usize::from(is_price_last), stock);
            if has(SameTitle) {
                traps.retain(|trap| *trap != NumberedBlankRows);
            }
            Table { container, traps, columns, items }
        },
    )
}

impl Table {
    fn file(&self) -> Vec<u8> {
        let alone = |column: usize, cell: Cell| {
            (0..self.columns.len()).map(|at| if at == column { cell.clone() } else { Cell::Empty }).collect::<Vec<_>>()
        };
        let mut rows = Vec::new();
        if self.traps.contains(&Trap::Letterhead) {
            rows.extend(LETTERHEAD.map(|words| alone(1, text(words))));
        }
        rows.push(
            self.columns.iter().map(|(_, name, _)| if name.is_empty() { Cell::Empty } else { text(*name) }).collect(),
        );
        let first_item = rows.len();
        rows.extend(
            (0..self.items.len()).map(|row| self.columns.iter().map(|(.., cells)| cells[row].clone()).collect()),
        );
        if self.traps.contains(&Trap::NumberedBlankRows) {
            rows.extend([1, 2].map(|more| alone(0, Cell::Number((self.items.len() + more) as f64))));
        }
        self.container.write(&rows, first_item)
    }

    fn is_true(&self, PreviewChoice { parameter, value, .. }: &PreviewChoice) -> bool {
        let Some((field, column)) = value.split_once('=') else {
            return !["bad_rows", "bad_values"].contains(&&**parameter)
                && !["free", "untracked", "comma"].contains(&&**value);
        };
        match self.columns.iter().position(|(own, ..)| *own == field) {
            Some(at) => !column.is_empty() && (column == self.columns[at].1 || column == (at + 1).to_string()),
            None => column.is_empty(),
        }
    }

    /// The last preview, and how often the person was asked after naming the column of the titles.
    fn import(&self) -> (ImportPreview, usize) {
        let file = self.file();
        let store = StoreFacts { currency: Some("EUR".into()), ..StoreFacts::default() };
        let mut query = Vec::new();
        let title = self.columns.iter().find(|(field, ..)| *field == "title").unwrap().1;
        let first = preview(&file, &Choices::parse(&query).unwrap(), &store, |_| Vec::new());
        query.extend(corrections(&first, &[format!("title={title}")]));
        for round in 0..5 {
            let read = preview(&file, &Choices::parse(&query).unwrap(), &store, |_| Vec::new());
            let answers: Option<Vec<_>> = read
                .questions
                .iter()
                .map(|question| question.choices.iter().find(|choice| self.is_true(choice)))
                .collect();
            let Some(answers) = answers.filter(|answers| !answers.is_empty()) else { return (read, round) };
            query.extend(read.translated.then(|| ("headers".to_owned(), "translated".to_owned())));
            query.extend(answers.iter().map(|choice| (choice.parameter.clone(), choice.value.clone())));
        }
        panic!("the questions do not end: {query:?}")
    }

    /// The columns and lines that the import has neither used nor named.
    fn dropped(&self, read: &ImportPreview) -> Vec<String> {
        let names =
            |start: &str, name: &str| read.notes.iter().any(|note| note.starts_with(start) && note.contains(name));
        let mut dropped = Vec::new();
        for (position, (_, heading, _)) in (1..).zip(&self.columns) {
            let name = if heading.is_empty() { format!("column {position}") } else { (*heading).to_owned() };
            let is_used = read.meanings.values().any(|used| *used == position);
            dropped.extend((!is_used && !names("columns that were skipped", &name)).then_some(name));
        }
        let above = LETTERHEAD.into_iter().filter(|_| self.traps.contains(&Trap::Letterhead));
        dropped.extend(above.filter(|words| !names("lines above the header", words)).map(Into::into));
        let has_blank_rows = self.traps.contains(&Trap::NumberedBlankRows);
        dropped
            .extend((has_blank_rows && !names("rows with only a running number", ": 2")).then(|| "blank rows".into()));
        dropped
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(109), failure_persistence: None, ..ProptestConfig::with_cases(1_500) })]

    #[test]
    fn true_answers_bring_every_row_in_within_two_rounds_and_no_cell_is_dropped_in_silence(table in tables()) {
        let (read, rounds) = table.import();
        if table.traps.contains(&Trap::UncomputedFormulas) {
            prop_assert!(read.errors.iter().any(|error| error.detail.contains("formula without a stored value")), "{:?}", read);
            return Ok(());
        }
        prop_assert!(read.questions.is_empty(), "no answer is true: {:?}", read.questions);
        prop_assert!(rounds <= 2, "{} rounds", rounds);
        prop_assert_eq!(table.dropped(&read), [""; 0]);
        let body: Value = serde_json::from_str(read.requests[0].body.get()).unwrap();
        let item = |row: &Value| {
            let price = row["cost"].as_u64().filter(|_| row["on_sale"] != false);
            (price, row["quantity"].as_u64().filter(|_| row["tracked"] != false))
        };
        let wanted = table.items.iter().map(|(cents, units)| (Some(*cents).filter(|_| *cents > 0), Some(*units)));
        prop_assert_eq!(body["items"].as_array().unwrap().iter().map(item).collect::<Vec<_>>(), wanted.collect::<Vec<_>>());
    }
}
