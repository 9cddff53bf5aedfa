//! Estimates the memory that calamine will allocate for one XML part of a workbook, before it does so. It reserves room
//! for the shared strings that a part declares, and expands repeated cells and the empty ones before the last value.

use std::io::{BufReader, Read};

use calamine::Data;
use quick_xml::events::{BytesStart, Event};

const CELL_BYTES: f64 = size_of::<Data>() as f64;

#[derive(Default)]
pub struct Expansion {
    pub bytes: u64,
    /// If empty cells take most of the bytes: the row and column, from 1, of the value that stretches the sheet most.
    pub far_cell: Option<(u64, u64)>,
}

impl Expansion {
    pub fn of(part: impl Read) -> Self {
        let count = |tag: &BytesStart<'_>, name: &str| {
            let value = tag.try_get_attribute(name).ok().flatten();
            value.and_then(|attribute| attribute.value.parse::<u64>().ok()).unwrap_or(1) as f64
        };
        let mut reader = quick_xml::Reader::from_reader(BufReader::new(part));
        let mut buffer = Vec::new();
        reader.config_mut().check_end_names = false;
        let [mut values, mut earlier_areas, mut area, mut largest_step] = [0.0_f64; 4];
        let [mut row, mut column, mut rows, mut columns, mut width] = [0.0_f64; 5];
        let mut far_cell = None;
        loop {
            buffer.clear();
            match reader.read_event_into(&mut buffer) {
                Ok(Event::Start(tag) | Event::Empty(tag)) => match tag.local_name().as_ref() {
                    "sst" => return Self { bytes: (count(&tag, "uniqueCount") * CELL_BYTES) as u64, far_cell: None },
                    "worksheet" => return Self::default(),
                    "table" => {
                        earlier_areas += area;
                        row = 0.0;
                        width = 0.0;
                        area = 0.0;
                    }
                    "table-row" => {
                        rows = count(&tag, "table:number-rows-repeated");
                        row += rows;
                        column = 0.0;
                    }
                    "table-cell" | "covered-table-cell" => {
                        columns = count(&tag, "table:number-columns-repeated");
                        column += columns;
                        if !tag.contains("office:") && !tag.contains("table:formula") {
                            columns = 0.0;
                            continue;
                        }
                        // The growth is a factor, so that a cell far to the right of the first row is found too.
                        let before = area.max(CELL_BYTES);
                        width = width.max(column);
                        area = row * width * CELL_BYTES;
                        values += tag.len() as f64 * rows * columns;
                        if area / before > largest_step {
                            largest_step = area / before;
                            far_cell = Some((row as u64, column as u64));
                        }
                    }
                    "s" => values += count(&tag, "text:c") * rows * columns,
                    _ => {}
                },
                Ok(Event::Text(text)) => values += text.len() as f64 * rows * columns,
                Ok(Event::Eof) | Err(_) => {
                    let areas = earlier_areas + area;
                    return Self {
                        bytes: (values + areas) as u64,
                        far_cell: far_cell.filter(|_| areas > 10.0 * values),
                    };
                }
                Ok(_) => {}
            }
        }
    }
}
