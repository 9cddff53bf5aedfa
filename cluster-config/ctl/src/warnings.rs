//! Prints the store's warnings about a write or an order, such as what it assumed before an upgrade was finished.

use http_api::json::StockWarning;
use plain_text::shown;
use serde::Deserialize;

use crate::{http::Answer, output::warn};

#[derive(Deserialize)]
struct Warned {
    warnings: Vec<StockWarning>,
}

pub fn print(answer: &Answer) {
    let warnings = answer.json::<Warned>().map(|body| body.warnings).unwrap_or_default();
    for warning in &warnings {
        warn(sentence(warning));
    }
}

/// Formats a warning for the user. A warning that is stored with an order is shown with its time, because every later
/// response repeats it.
pub fn sentence(StockWarning { code, detail, time, .. }: &StockWarning) -> String {
    match time {
        Some(time) => format!("{} ({code}, {time})", shown(detail)),
        None => {
            command_line(code).map_or_else(|| detail.clone(), |advice| format!("{detail} (in catalogctl: {advice})"))
        }
    }
}

/// The options or the command that correspond to the request fields which a warning's message names.
fn command_line(code: &str) -> Option<&'static str> {
    Some(match code {
        "count-unclear" => "give set-stock --on-shelf, or import --count on-shelf",
        "cancellation-unclear" => "use add-stock, and give --restock-shipped next time",
        "delivery-unclear" => "give --arrived",
        "return-unclear" => "give --shipped or --unshipped",
        "loss-unclear" => "give --missing yes or no",
        "price-unclear" => "give line:ID next time",
        "withdrawn-committed" => "remove them with catalogctl add-stock",
        "shipped-ahead" => "see catalogctl orders --waiting",
        _ => return None,
    })
}
