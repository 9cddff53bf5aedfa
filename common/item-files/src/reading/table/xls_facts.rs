//! Reads the encoding of an `.xls` workbook from its first records. calamine does not expose this.

use std::io::{self, BufReader, Cursor, Read};

use cfb::CompoundFile;

// Record types, named as in Microsoft's specification [MS-XLS].
const BOF: u16 = 0x0809;
const EOF: u16 = 0x000A;
const CODE_PAGE: u16 = 0x0042;
/// The version number in the `BOF` record of files from Excel 97 and later.
const BIFF8: [u8; 2] = [0, 6];

#[derive(Debug, Default)]
pub struct XlsFacts {
    pub is_unicode: bool,
    pub has_code_page: bool,
}

impl XlsFacts {
    pub fn of(bytes: &[u8]) -> io::Result<Self> {
        let mut file = CompoundFile::open(Cursor::new(bytes))?;
        let mut records = BufReader::new(file.open_stream("Workbook").or_else(|_| file.open_stream("Book"))?);
        let mut facts = Self::default();
        let mut head = [0; 4];
        let mut body = Vec::new();
        // A stream that ends early just ends this loop, because calamine reports that error later.
        while records.read_exact(&mut head).is_ok() {
            body.clear();
            records.by_ref().take(u16::from_le_bytes([head[2], head[3]]).into()).read_to_end(&mut body)?;
            match u16::from_le_bytes([head[0], head[1]]) {
                BOF => facts.is_unicode = body.starts_with(&BIFF8),
                CODE_PAGE => facts.has_code_page = true,
                EOF => break,
                _ => {}
            }
        }
        Ok(facts)
    }
}
