//! Makes up commands that have a chance to take effect, from the names, numbers and ids that earlier commands used.

use catalog_model::{
    MAX_LINES,
    v2::{Action, channel_order_id},
};
use fuzzing::generator::{Choices, Path, generate};

use super::history::{Step, entries};
use crate::tests::{
    draws::Draws,
    extremes::{EDGES, VALID, field},
};

/// Reading all earlier commands would take longer than playing them.
const SAMPLED_COMMANDS: usize = 4;
const ODD_TEXTS: [&str; 9] =
    ["", " ", "\0", "\u{1f600}", "İß ǆ ﬃ", "e\u{301}\u{301}", "18446744073709551616", "a-1 b/2 A1", "東京 の 本"];

pub(super) struct Vocabulary<'a> {
    pub draws: &'a mut Draws,
    time_ms: u64,
    holds: Vec<u128>,
    orders: Vec<u128>,
    webhooks: Vec<u128>,
    /// Each with the meaning of its field.
    numbers: Vec<(String, u64)>,
    texts: Vec<(String, String)>,
    wanted_kind: Option<String>,
}

/// The name of the variant.
pub(super) fn kind(action: &Action) -> String {
    let mut text = format!("{action:?}");
    text.truncate(text.find(['(', ' ']).unwrap_or(text.len()));
    text
}

/// One name for all fields that refer to the same things.
fn meaning(field: &str) -> &str {
    match field {
        "locations" | "elsewhere" | "code" | "from" | "to" => "location",
        "item" => "item_number",
        "id" => "line",
        "on_hand" | "if_on_hand" | "add_quantity" | "shipped" | "returned" => "quantity",
        other => other,
    }
}

impl<'a> Vocabulary<'a> {
    pub fn of(earlier: &[Step], draws: &'a mut Draws) -> Self {
        let mut vocabulary = Self {
            draws,
            time_ms: entries(earlier).next_back().map_or(0, |entry| entry.time_ms),
            holds: Vec::new(),
            orders: Vec::new(),
            webhooks: Vec::new(),
            numbers: Vec::new(),
            texts: Vec::new(),
            wanted_kind: None,
        };
        let commands = Vec::from_iter(entries(earlier).flat_map(|entry| &entry.commands));
        for command in &commands {
            match &command.action {
                Action::Hold(_) => vocabulary.holds.push(command.id.0),
                Action::Buy(_) => vocabulary.orders.push(command.id.0),
                Action::BuyHold { hold } => vocabulary.orders.push(hold.0),
                Action::BuyHoldWith(purchase) | Action::BuyHoldAhead(purchase) => {
                    vocabulary.orders.push(purchase.hold.0);
                }
                Action::ReportOrder(report) => {
                    vocabulary.orders.push(channel_order_id(&report.channel, &report.number).0);
                }
                Action::ChangeWebhook(_) => vocabulary.webhooks.push(command.id.0),
                _ => {}
            }
        }
        for _ in 0..SAMPLED_COMMANDS.min(commands.len()) {
            let command = vocabulary.draws.pick(&commands);
            vocabulary.learn(&command.action);
        }
        vocabulary
    }

    /// Reads the `Debug` text, because the encoding does not name the fields.
    pub fn learn(&mut self, action: &Action) {
        let mut name = "";
        let printed = format!("{action:?}");
        for (at, part) in printed.split('"').enumerate() {
            if at % 2 == 1 {
                self.texts.push((name.to_owned(), part.to_owned()));
                continue;
            }
            for word in part.split([' ', ',', '(', ')', '[', ']']) {
                if let Some(field) = word.strip_suffix(':') {
                    name = meaning(field);
                } else if let Ok(number) = word.parse() {
                    self.numbers.push((name.to_owned(), number));
                }
            }
        }
    }

    /// `None` if the type refuses what was chosen.
    pub fn action(&mut self, wanted_kind: Option<String>) -> Option<Action> {
        self.wanted_kind = wanted_kind;
        generate(self)
    }

    pub fn extreme(&mut self) -> u64 {
        if self.draws.one_in(3) { self.draws.pick(&EDGES) } else { self.draws.pick(&VALID) }
    }
}

fn used<'a, T>(words: &'a [(String, T)], name: &str, draws: &mut Draws) -> Option<&'a T> {
    let fitting = Vec::from_iter(words.iter().filter(|(of, _)| of == name).map(|(_, word)| word));
    (!fitting.is_empty() && !draws.one_in(4)).then(|| draws.pick(&fitting))
}

impl Choices for Vocabulary<'_> {
    fn number(&mut self, path: &Path) -> u64 {
        if self.draws.one_in(12) {
            return self.extreme();
        }
        let name = meaning(field(path));
        let number = match (used(&self.numbers, name, self.draws), name) {
            (Some(number), _) => *number,
            (None, "item_number") => 1 + self.draws.below(6),
            (None, "opens_at_ms") => self.time_ms + self.draws.below(5_000),
            (None, _) if name.ends_with("seconds") => self.draws.pick(&[1, 2, 5, 60, 86_400]),
            (None, _) => self.draws.pick(&[0, 1, 1, 1, 2, 2, 3, 5, 10, 101]),
        };
        if field(path) == "add_quantity" && self.draws.one_in(2) { number.wrapping_neg() } else { number }
    }

    fn id(&mut self, path: &Path) -> u128 {
        let ids = match field(path) {
            _ if self.draws.one_in(6) => self.draws.pick(&[&self.holds, &self.orders]),
            "hold" | "replaces" => &self.holds,
            "id" => &self.webhooks,
            _ => &self.orders,
        };
        let reach = self.draws.pick(&[2, ids.len().max(1)]);
        let back = self.draws.below(reach as u64) as usize;
        ids.get(ids.len().saturating_sub(back + 1)).copied().unwrap_or(1)
    }

    fn text(&mut self, path: &Path) -> String {
        if self.draws.one_in(40) {
            return self.draws.pick(&ODD_TEXTS).repeat(self.draws.pick(&[1, 1, 64, 255]));
        }
        let name = meaning(field(path));
        if let Some(text) = used(&self.texts, name, self.draws) {
            return text.clone();
        }
        let texts: &[&str] = match name {
            "location" => &["main", "north", "south"],
            "sku" | "line" => &["1", "2", "3"],
            "currency" => &["EUR", "JPY", "USD"],
            "url" => &["https://shop.example/"],
            "types" => &["order.placed", "item.changed", "*"],
            _ => &["a", "b", "c d"],
        };
        self.draws.pick(texts).to_owned()
    }

    fn flag(&mut self, path: &Path) -> bool {
        let is_common = ["cancel", "restock", "tracked", "on_sale", "accept_shortage"].contains(&field(path));
        self.draws.one_in(if is_common { 2 } else { 5 })
    }

    fn is_some(&mut self, path: &Path) -> bool {
        let name = field(path);
        let is_common = ["customer", "wait", "item_number", "profile", "url"].contains(&name);
        let is_used = self.texts.iter().any(|(of, _)| of == name) || self.numbers.iter().any(|(of, _)| of == name);
        self.draws.one_in(if is_common || is_used { 2 } else { 7 })
    }

    fn length(&mut self, path: &Path) -> usize {
        match field(path) {
            _ if path.len() < 4 && self.draws.one_in(300) => MAX_LINES + self.draws.below(2) as usize,
            "lines" | "rows" | "items" | "ids" | "parts" | "hashes" => self.draws.pick(&[0, 1, 1, 1, 2, 2, 3]),
            _ => self.draws.pick(&[0, 0, 0, 0, 0, 0, 1, 2]),
        }
    }

    fn variant(&mut self, _: &Path, names: &[&str]) -> usize {
        let wanted = self.wanted_kind.take().and_then(|kind| names.iter().position(|name| *name == kind));
        wanted.unwrap_or_else(|| self.draws.below(names.len() as u64) as usize)
    }
}
