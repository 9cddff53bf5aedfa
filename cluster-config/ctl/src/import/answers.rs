//! Turns what a person types about a file's reading into options of the command line. The dialogue has no other state,
//! so the command that it prints does exactly what was confirmed.

use std::cell::RefCell;

use clap::{Args, Parser};
use item_files::{Outline, Remedy, escaped, field_names};

use super::questions::{add_to, option_of};
use crate::{
    cli::{Cli, Command, Import},
    command_line::CommandLine,
};

/// The options that an option replaces besides itself, because it excludes them or changes what they refer to.
const REPLACED: [(&str, &[&str]); 4] = [
    ("--sheet", &["--sheets"]),
    ("--sheets", &["--sheet"]),
    ("--location", &["--locations"]),
    ("--locations", &["--location"]),
];
/// The meanings that a column can have beside another, as a barcode can be the SKU.
const KEYS: [&str; 3] = ["sku", "source_id", "product"];

/// The command line of an import, with the answers given so far.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answers {
    pub command: CommandLine,
}

impl Answers {
    /// Parses the command line, as a new process would.
    pub fn parse(&self) -> Result<Import, String> {
        let first_line = |error: clap::Error| {
            error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned()
        };
        let cli = Cli::try_parse_from(self.command.words()).map_err(first_line)?;
        cli.check()?;
        let Command::Import(import) = cli.command else { unreachable!("only options are changed") };
        Ok(import)
    }

    /// Applies a correction such as `2=title` or `sheets all`. `outline` is the reading that the person sees.
    pub fn correct(&mut self, typed: &str, outline: &Outline) -> Result<(), String> {
        let several: Vec<_> = typed.split([' ', ',']).filter(|word| !word.is_empty()).collect();
        let is_meaning =
            |word: &&str| word.split_once('=').is_some_and(|(position, _)| position.parse::<usize>().is_ok());
        if several.len() > 1 && several.iter().all(is_meaning) {
            return several.into_iter().try_for_each(|word| self.correct(word, outline));
        }
        let (first, rest) = typed.split_once([' ', '=']).unwrap_or((typed, ""));
        let rest = rest.trim_start_matches([' ', '=']);
        let option = match first.trim_start_matches("--") {
            "header" => "header-row",
            "headings" => "heading-rows",
            other => other,
        };
        match (first.parse(), rest.parse()) {
            (Ok(position), _) => self.set_meaning(position, rest, outline),
            (_, Ok(position)) if first == "none" || field_names().any(|name| name == first) => {
                self.set_meaning(position, first, outline)
            }
            _ if !rest.is_empty() && takes_value(option) => {
                let is_quoted = |quote| rest.strip_prefix(quote)?.strip_suffix(quote);
                let value = is_quoted('"').or(is_quoted('\'')).unwrap_or(rest);
                self.set(&format!("--{option}"), value, outline);
                Ok(())
            }
            _ => Err("that is no answer: type ? to see what you can type".to_owned()),
        }
    }

    pub fn take(&mut self, remedy: &Remedy, outline: &Outline) {
        for setting in &remedy.settings {
            match setting.name {
                "end_holds" | "accept_shortage" | "heading_rows" => add_to(&mut self.command, setting),
                _ => self.set(&option_of(setting), &setting.value, outline),
            }
        }
    }

    fn set_meaning(&mut self, position: usize, meaning: &str, outline: &Outline) -> Result<(), String> {
        let column = position.checked_sub(1).and_then(|at| outline.columns.get(at));
        let column =
            column.ok_or_else(|| format!("there is no column {position}: type 1 to {}", outline.columns.len()))?;
        let is_named = ["option:", "attribute:", "quantity:"]
            .iter()
            .any(|kind| meaning.strip_prefix(kind).is_some_and(|name| !name.is_empty()));
        let meaning = match meaning.to_lowercase() {
            _ if is_named && !meaning.contains('=') => meaning.to_owned(),
            kind if kind == "option" || kind == "attribute" => {
                let is_usable = column.key == column.name && column.key != position.to_string();
                let name = if is_usable { column.name.replace('=', " ") } else { format!("Column {position}") };
                format!("{kind}:{name}")
            }
            field if field == "none" || field_names().any(|name| name == field) => field,
            _ => return Err(format!("\"{}\" is no meaning: type ? to see them all", escaped(meaning))),
        };
        let is_key = KEYS.contains(&&*meaning);
        let replaced = self.command.remove("--column", |choice| {
            let (earlier, key) = choice.split_once('=').unwrap_or_default();
            let is_here =
                !key.is_empty() && (key == position.to_string() || key.to_lowercase() == column.name.to_lowercase());
            is_here && !(is_key && matches!(earlier, "barcode" | "title"))
        });
        // Without `none`, the column would keep a meaning that is no field, or get its usual one back.
        let keeps_other = replaced > 0 || column.meanings.iter().any(|other| *other != meaning);
        if keeps_other && !is_key && meaning != "none" {
            self.set("--column", &format!("none={}", column.key), outline);
        }
        self.set("--column", &format!("{meaning}={}", column.key), outline);
        Ok(())
    }

    fn set(&mut self, option: &str, value: &str, outline: &Outline) {
        let (meaning, key) = value.split_once('=').unwrap_or_default();
        // Keep what the import has found by itself, because further options could change its guesses.
        if outline.is_translated {
            self.command.replace("--headers", "translated");
        }
        if option == "--column" {
            if key.parse::<usize>().is_ok() || outline.header_row.is_none() {
                self.command
                    .replace("--header-row", &outline.header_row.map_or("none".to_owned(), |line| line.to_string()));
            }
            // Another column keeps this meaning only if the two never share a sheet.
            let is_apart = |other: &str| {
                let columns = [other, key].map(|key| position_of(key, outline).map(|at| &outline.columns[at]));
                matches!(columns, [Some(one), Some(other)] if one.is_apart_from(other))
            };
            self.command.remove(option, |other| {
                let (earlier, column) = other.split_once('=').unwrap_or_default();
                other == value || meaning != "none" && earlier == meaning && !is_apart(column)
            });
            return self.command.add(option, value);
        }
        if option == "--bad-values" {
            return self.command.add(option, value);
        }
        if option == "--header-row" {
            self.name_columns_by_position(outline);
        }
        let is_read = |name: &str| outline.visible_sheets.iter().any(|one| one.is_read && escaped(&one.name) == name);
        if option == "--sheet" && !(is_read(value) && outline.places.is_empty()) {
            ["--column", "--header-row", "--heading-rows"]
                .iter()
                .for_each(|other| _ = self.command.remove(other, |_| true));
        }
        let others = REPLACED.iter().filter(|(known, _)| *known == option).flat_map(|(_, others)| *others);
        others.for_each(|other| _ = self.command.remove(other, |_| true));
        if option == "--heading-rows" && value != "none" {
            // A list replaces only the earlier list for the same sheet.
            let sheet = |list: &str| list.rsplit_once('!').map(|(sheet, _)| sheet.to_owned());
            self.command.remove(option, |other| sheet(other) == sheet(value));
            return self.command.add(option, value);
        }
        self.command.replace(option, value);
    }

    /// Keeps the meanings that were typed, although another header gives the columns other names.
    fn name_columns_by_position(&mut self, outline: &Outline) {
        let choices = RefCell::new(Vec::new());
        self.command.remove("--column", |choice| {
            let (meaning, key) = choice.split_once('=').unwrap_or_default();
            let position =
                position_of(key, outline).map(|at| (at + 1).to_string()).or(key.is_empty().then(String::new));
            choices.borrow_mut().extend(position.map(|position| format!("{meaning}={position}")));
            true
        });
        choices.into_inner().iter().for_each(|choice| self.command.add("--column", choice));
    }
}

/// The index of the column that `key` names in `--column`.
fn position_of(key: &str, outline: &Outline) -> Option<usize> {
    let by_position =
        key.parse::<usize>().ok().and_then(|position| position.checked_sub(1)).filter(|at| *at < outline.columns.len());
    by_position.or_else(|| {
        outline.columns.iter().position(|column| !key.is_empty() && column.name.to_lowercase() == key.to_lowercase())
    })
}

/// Whether `import` itself has this option, and it has a value. The options that choose the store cannot change.
fn takes_value(option: &str) -> bool {
    let command = Import::augment_args(clap::Command::new("import"));
    command.get_arguments().any(|known| known.get_long() == Some(option) && known.get_action().takes_values())
}
