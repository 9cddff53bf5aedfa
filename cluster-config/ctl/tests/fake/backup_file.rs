//! Writes backups with any rows, and with hashes that fit them. `tests/suites/archive` uses this file too.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    path::Path,
};

use bytes::{BufMut, BytesMut};
use catalog_model::{encoding::encode, frame::put_frame};
use catalog_rules::rows::{FORMAT, Hashes, JournalRow, Table, read_value};
use snapshot_file::{HEADER, Header, ROWS, Reader, TRAILER};

type Members = (Vec<BTreeSet<u64>>, BTreeMap<u64, (String, String, u128)>);

pub struct BackupFile {
    pub header: Header<(u64, u64), Members>,
    pub tables: BTreeMap<Table, BTreeMap<Vec<u8>, Vec<u8>>>,
}

impl BackupFile {
    pub fn read(path: &Path) -> Self {
        let mut reader = Reader::new(File::open(path).unwrap()).unwrap();
        let mut backup = Self { header: Header::decode(reader.header()).unwrap(), tables: BTreeMap::new() };
        while let Some(rows) = reader.next_rows().unwrap() {
            let table = backup.tables.entry(rows.table).or_default();
            table.extend(rows.map(Result::unwrap).map(|(key, value)| (key.to_vec(), value.to_vec())));
        }
        backup
    }

    /// As a bug would on all replicas: the journal's first line has one unit too many. Returns its item.
    pub fn plant_bug(&mut self) -> u64 {
        let value = self.tables.get_mut(&Table::Journal).unwrap().values_mut().next().unwrap();
        let mut row: JournalRow = read_value(value).unwrap();
        let line = &mut row.entries[0].lines[0];
        line.on_hand_change += 1;
        let item_number = line.item_number;
        *value = [vec![FORMAT], encode(&row)].concat();
        item_number
    }

    pub fn write(mut self, path: &Path) {
        let mut hashes = Hashes::default();
        let mut count = 0_u64;
        let mut frames = BytesMut::new();
        for table in Table::in_snapshots() {
            let rows = Vec::from_iter(self.tables.remove(&table).unwrap_or_default());
            for rows in rows.chunks(50) {
                let mut payload = vec![table as u8];
                payload.put_u32_le(rows.len() as u32);
                for (key, value) in rows {
                    hashes.add(table, key, value);
                    for piece in [key, value] {
                        payload.put_u32_le(piece.len() as u32);
                        payload.put_slice(piece);
                    }
                }
                count += rows.len() as u64;
                put_frame(&mut frames, ROWS, &payload);
            }
        }
        put_frame(&mut frames, TRAILER, &encode(&(count, hashes.items)));
        // The header's hash of the items includes the sales that their rows lack.
        self.header.state.hashes = Hashes { items: self.header.state.hashes.items, ..hashes };
        let mut file = BytesMut::new();
        put_frame(&mut file, HEADER, &self.header.encode());
        file.unsplit(frames);
        fs::write(path, file).unwrap();
    }
}
