//! Generated items in all supported formats are read back unchanged, or refused with a reason.

use fuzzing::fuzz;
use item_files::{write_header, write_row};
use proptest::{collection::vec, prelude::*, sample::select};

use crate::{Row, read, row, utf16};

/// The format of a file.
#[derive(Debug, Clone)]
struct Form {
    separator: &'static str,
    row_end: &'static str,
    encoding: &'static str,
    header: [&'static str; 5],
    quotes_all: bool,
    /// Before and after each value.
    around: &'static str,
    /// After whole numbers.
    decimals: &'static str,
    above: &'static str,
    /// Between rows.
    between: &'static str,
    has_more: bool,
    is_reversed: bool,
}

fn forms() -> impl Strategy<Value = Form> {
    let headers = vec![
        ["item_number", "title", "topic", "cost", "quantity"],
        ["Item Number", "Title", "TOPIC", " cost", "Quantity "],
    ];
    let ends = (select(vec![",", ";", "\t"]), select(vec!["\n", "\r\n", "\r"]));
    let encodings = select(vec!["plain", "mark", "utf16le", "utf16be"]);
    let texts =
        (select(vec!["", " "]), select(vec!["", ".0"]), select(vec!["", "My shop"]), select(vec!["", ",,,,", " "]));
    let flags = any::<[bool; 3]>();
    (ends, encodings, select(headers), texts, flags).prop_map(|(ends, encoding, header, texts, flags)| Form {
        separator: ends.0,
        row_end: ends.1,
        encoding,
        header,
        quotes_all: flags[0],
        around: texts.0,
        decimals: texts.1,
        above: texts.2,
        between: texts.3,
        has_more: flags[1],
        is_reversed: flags[2],
    })
}

/// Texts with characters that have a special meaning, and random ones.
fn texts() -> impl Strategy<Value = String> {
    let special = select(vec![
        "\"", "\"\"", "\\", ",", ";", "\t", "\n", "\r\n", "\r", " ", "'", "=", "-", "7", "12,", "é", "Ã©", "日", "🛒",
        "\0", "\u{feff}", "a", "b",
    ]);
    let letters = prop_oneof![4 => special.prop_map(str::to_owned), 1 => any::<char>().prop_map(String::from)];
    vec(letters, 1..8).prop_map(|letters| letters.concat())
}

fn items() -> impl Strategy<Value = Vec<Row>> {
    let number = || prop_oneof![0..100_u64, 0..=1_u64 << 53];
    vec((1..=1_u64 << 53, texts(), texts(), number(), number()), 0..6)
        .prop_map(|rows| rows.into_iter().map(|(n, title, topic, c, q)| row(n, &title, &topic, [c, q])).collect())
}

fn written(items: &[Row], form: &Form) -> Vec<u8> {
    let value = |text: &str| {
        let needs_quotes = form.quotes_all
            || text.contains(['"', '\r', '\n'])
            || text.contains(form.separator)
            || text.trim_matches(|c: char| c.is_whitespace() || c == '\0' || c == '\u{feff}') != text;
        let text = if needs_quotes { format!("\"{}\"", text.replace('"', "\"\"")) } else { text.to_owned() };
        format!("{0}{text}{0}", form.around)
    };
    let line = |mut values: Vec<String>, more: &str| {
        if form.is_reversed {
            values.reverse();
        }
        if form.has_more {
            values.push(more.to_owned());
        }
        values.join(form.separator) + form.row_end
    };
    let mut text = if form.above.is_empty() { String::new() } else { format!("{}{}", form.above, form.row_end) };
    text += &line(form.header.map(str::to_owned).to_vec(), "colour");
    for Row { item_number, title, topic, cost, quantity } in items {
        let number = |number: &u64| value(&format!("{number}{}", form.decimals));
        text += &line(vec![number(item_number), value(title), value(topic), number(cost), number(quantity)], "red");
        text += &(form.between.replace(',', form.separator) + form.row_end);
    }
    match form.encoding {
        "plain" => text.into_bytes(),
        "mark" => format!("\u{feff}{text}").into_bytes(),
        "utf16le" => utf16(&format!("\u{feff}{text}"), u16::to_le_bytes),
        _ => utf16(&format!("\u{feff}{text}"), u16::to_be_bytes),
    }
}

#[test]
fn items_in_any_format_are_read_or_refused_with_a_reason() {
    fuzz("forms of files", (items(), forms()), |(items, form)| {
        match read(&written(&items, &form)) {
            Err((line, why)) => assert!(line > 0 && !why.is_empty()),
            Ok((back, remarks)) => {
                // The reader converts line breaks that equal the end of a row, and removes an apostrophe before a
                // formula.
                let is_told = remarks.iter().any(|remark| remark.contains("apostrophe"));
                // A blank topic is no topic.
                let is_blank = |text: &str| text.chars().all(|c| c.is_whitespace() || matches!(c, '\0' | '\u{feff}'));
                let bare = |text: &str| {
                    let text = if is_told { text.trim_start_matches('\'') } else { text };
                    if is_blank(text) { String::new() } else { text.to_owned() }
                };
                let converted = |text: &str| {
                    if form.row_end == "\n" { bare(text) } else { bare(&text.replace(form.row_end, "\n")) }
                };
                let with = |rows: &[Row], change: &dyn Fn(&str) -> String| -> Vec<Row> {
                    rows.iter()
                        .map(|row| Row { title: change(&row.title), topic: change(&row.topic), ..row.clone() })
                        .collect()
                };
                assert_eq!(with(&back, &bare), with(&items, &converted));
            }
        }
    });
}

#[test]
fn ordinary_items_are_accepted_in_every_format() {
    let items = [row(71, "Pot, 5\" wide", "Kitchen", [10, 1]), row(8, "Café: \"Noir\"", "Living room", [1250, 0])];
    fuzz("ordinary items", forms(), |form| {
        let (back, remarks) = read(&written(&items, &form)).expect("rows");
        assert_eq!(
            (back, remarks.len()),
            (items.to_vec(), usize::from(form.has_more) + usize::from(!form.above.is_empty()))
        );
    });
}

#[test]
fn written_items_are_read_back_unchanged() {
    fuzz("written files", items(), |items| {
        let mut file = Vec::new();
        write_header(&mut file);
        for Row { item_number, title, topic, cost, quantity } in &items {
            write_row(&mut file, *item_number, [title, topic], [*cost, *quantity]);
        }
        match read(&file) {
            Ok((back, _)) => assert_eq!(back, items),
            Err((_, why)) => assert!(why.contains("is blank") || why.contains("quote"), "{why}"),
        }
    });
}
