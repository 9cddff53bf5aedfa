//! Explains the refusals that an import can meet although its file was correct, in terms of the import's own options.

use crate::problem::Problem;

/// What is wrong, and how the next run can get past it. `None` if the usual advice for the problem fits.
pub fn explain(problem: &Problem) -> Option<String> {
    let item = &problem.fields["item_number"];
    Some(match &*problem.code {
        "withdrawn-committed" => format!(
            "the withdrawn item {item} had the SKU {} too, and has {} sold and not shipped, which the file's quantity \
             may include: ship or cancel those orders first; or leave all sold units out of the file's quantities, and \
             add --count without-committed",
            problem.fields["sku"], problem.fields["committed"]
        ),
        "count-unclear" => "units were sold during the import, and are not shipped yet: say with --count on-shelf or \
                            --count without-committed whether the quantities include such units"
            .to_owned(),
        "delivery-unclear" => "units were promised during the import: say with --arrived yes or --arrived no whether \
                               this delivery brings them"
            .to_owned(),
        "count-needed" => {
            format!("item {item} is tracked only after a count of each location that has it: give those quantities")
        }
        "price-needed" => format!("item {item} has no price, so it cannot go on sale: give its row a price"),
        _ => return None,
    })
}
