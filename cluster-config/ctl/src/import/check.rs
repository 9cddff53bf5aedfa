//! Validates a whole import file before anything is sent.

use std::{
    collections::{HashMap, hash_map::Entry},
    io::Read,
};

pub use item_files::{Faults, TOLD};

use super::rows::{Rows, Unreadable};

/// The most rows that an import file may have. Validation keeps 20 to 40 bytes in memory for each row.
pub const MAX_ROWS: u64 = 10_000_000;

/// The result of validating an import file that has no errors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checked {
    pub digest: String,
    pub rows: u64,
    /// Sentences for the user: the file's totals, and what was ignored or looks damaged.
    pub remarks: Vec<String>,
    /// The currency that the file declares for its prices, if any.
    pub currency: Option<String>,
}

/// Reads and validates the whole file. `tell` is called periodically with the number of bytes read so far.
pub fn check(source: impl Read, mut tell: impl FnMut(u64)) -> Result<Checked, Faults> {
    let mut faults = Faults::default();
    let mut rows = Rows::new(source)?;
    let mut seen: HashMap<u64, u32> = HashMap::new();
    let mut count = 0;
    while let Some(found) = rows.read() {
        let found = match found {
            Ok(found) => found,
            Err(unreadable) => return Err(faults.unreadable(unreadable)),
        };
        count += 1;
        if count > MAX_ROWS {
            let why = format!("more than {MAX_ROWS} rows: split the file");
            return Err(faults.unreadable(Unreadable { line: found.line, why }));
        }
        match found.row {
            Err(why) => faults.add(found.line, why),
            Ok(row) => match seen.entry(row.item_number) {
                Entry::Occupied(first) => {
                    faults.add(found.line, format!("duplicate item {}, first on line {}", row.item_number, first.get()))
                }
                Entry::Vacant(place) => {
                    place.insert(u32::try_from(found.line).unwrap_or(u32::MAX));
                }
            },
        }
        if count % 4096 == 0 {
            tell(rows.bytes());
        }
    }
    if faults.count > 0 {
        Err(faults)
    } else {
        Ok(Checked { digest: rows.digest(), rows: count, remarks: rows.remarks(), currency: rows.currency() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: &str = "item_number,title,topic,cost,quantity\n";

    #[test]
    fn all_faults_are_counted_and_the_first_are_listed() {
        let bad: String = (1..=30).map(|n| format!("{n},,t,1,1\n")).collect();
        let file = format!("{HEADER}7,a,t,1,1\n{bad}7,b,t,1,1\n");
        let faults = check(file.as_bytes(), |_| ()).expect_err("it is full of them");
        assert_eq!((faults.count, faults.first.len(), faults.cut_short), (31, TOLD, false));
        let text = faults.lines("f.csv");
        assert!(text.starts_with("f.csv:3: title has 0 bytes"), "{text}");
        assert!(text.ends_with("... and 11 more"), "{text}");
    }

    #[test]
    fn a_repeated_item_number_is_a_fault_that_names_the_first_line() {
        let file = format!("{HEADER}5,a,t,1,1\n4,a,t,1,1\n5,a,t,1,1\n");
        let faults = check(file.as_bytes(), |_| ()).expect_err("twice");
        assert_eq!(faults.lines("f"), "f:4: duplicate item 5, first on line 2");
    }

    #[test]
    fn the_faults_say_if_the_rest_of_the_file_was_not_checked() {
        let file = format!("{HEADER}1,\"a,t,1,1\n{}", "2,a,t,1,1\n".repeat(100_000));
        let faults = check(file.as_bytes(), |_| ()).expect_err("a quote is open");
        assert!(faults.cut_short && faults.lines("f").contains("f:2: a row of more than"), "{faults:?}");
    }

    #[test]
    fn a_correct_file_has_a_digest_and_a_count() {
        let file = format!("{HEADER}1,a,t,1,1\n2,b,t,0,0\n");
        let checked = check(file.as_bytes(), |_| ()).expect("nothing is wrong");
        assert_eq!(checked.rows, 2);
        assert_eq!(check(HEADER.as_bytes(), |_| ()).expect("no rows are none that are wrong").rows, 0);
    }
}
