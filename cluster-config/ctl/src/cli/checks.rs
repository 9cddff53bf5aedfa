//! Validates a command line beyond what clap checks, without contacting a server.

use catalog_model::{MAX_LINES, MAX_TITLE};

use super::{Buy, Cli, Command, Hold, Holds, Orders, Return, ReturnWord, SaleWord};
use crate::output::Format;

impl Cli {
    /// Checks combinations of arguments that clap cannot check.
    pub fn check(&self) -> Result<(), String> {
        let has_csv = matches!(
            self.command,
            Command::Orders(Orders { id: None, .. })
                | Command::Holds(Holds { id: None, summary: false, .. })
                | Command::Journal(_)
                | Command::Sales(_)
                | Command::Stock(_)
        );
        if self.output == Format::Csv && !has_csv {
            return Err("-o csv is for journal, sales, stock, and lists of orders and holds: for items use catalogctl export --for-spreadsheet".to_owned());
        }
        match &self.command {
            Command::Buy(Buy { lines, .. }) if line_count(lines) > MAX_LINES => Err(format!(
                "an order has at most {MAX_LINES} lines, and this one has {}: place several orders",
                line_count(lines)
            )),
            Command::Buy(Buy { hold: Some(_), shipped: false, source, .. }) if source.fields().0.is_some() => {
                Err("with --hold, --location says where shipped units left: add --shipped, or leave it out".to_owned())
            }
            Command::Hold(Hold { lines, .. }) if line_count(lines) > MAX_LINES => Err(format!(
                "a hold has at most {MAX_LINES} lines, and this one has {}: make several holds",
                line_count(lines)
            )),
            Command::Return(Return { lines, .. }) if return_line_count(lines) > MAX_LINES => Err(format!(
                "a return has at most {MAX_LINES} lines, and this one has {}: make several returns",
                return_line_count(lines)
            )),
            Command::Search { words, .. } if words.iter().map(|word| word.len() + 1).sum::<usize>() > MAX_TITLE => {
                Err(format!("titles have at most {MAX_TITLE} bytes, and these words have more: give fewer words"))
            }
            Command::Orders(Orders { ready, waiting, fulfilment, .. })
                if (*ready || *waiting) && fulfilment.as_deref() == Some("shipped") =>
            {
                Err("--ready and --waiting list orders that are left to ship: leave out --fulfilment".to_owned())
            }
            // Refuse a kit with stock here: the store's own error would name the number of an item that was never
            // added.
            Command::Add(new) if new.quantity > Some(0) && new.profile.has_parts() => {
                Err("a kit has no stock of its own: leave out --quantity, and add the units to its parts".to_owned())
            }
            Command::Import(import) => import.check().map_err(str::to_owned),
            _ => Ok(()),
        }
    }
}

fn line_count(words: &[SaleWord]) -> usize {
    words.iter().filter_map(SaleWord::item).count()
}

fn return_line_count(words: &[ReturnWord]) -> usize {
    words.iter().filter(|word| word.begins_line()).count()
}
