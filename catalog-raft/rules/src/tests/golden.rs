//! The exact bytes of every kind of row. If a test here fails, stored data is no longer readable: add an optional field
//! instead.

use std::sync::Arc;

use catalog_model::{
    Action, Buyer, CommandId, Existing, Item, Line, NewItem, Order, OrderLine, Outcome, TakenRow, Version,
    encoding::{decode, encode},
    v2,
};

use super::{
    super::{
        IdempotencyKeys, Level, Row,
        idempotency::body::Body,
        rows::{
            self, Clock, CustomerLimit, DedupRecord, Hashes, IdempotencyKeyRecords, Meta, Meta4, Meta5, MetaBefore,
            OrderExtras, OrderSource, Remembered, RowWrite, StoredHold,
        },
    },
    add, command, order,
};

const VERSION: Version = Version { revision: 0x0102_0304, n: 5 };

fn item() -> Item {
    let (title, topic) = ("RPCs".into(), "Dist".into());
    Item { item_number: 7, title, topic, cost: 51, quantity: 1000, version: VERSION }
}

fn placed() -> Order {
    let line = OrderLine { item_number: 7, title: "RPCs".into(), quantity: 2, unit_cost: 51 };
    Order { id: CommandId(0xABCD), version: VERSION, time_ms: 1_700_000_000_000, lines: vec![line] }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[track_caller]
fn assert_row(row: &RowWrite, key: &str, value: &str) {
    assert_eq!((hex(row.key()), hex(row.value().unwrap())), (key.to_owned(), value.to_owned()));
    assert_eq!(row.hash(), rows::row_hash(row.table(), row.key(), row.value().unwrap()));
}

#[test]
fn rows_keep_their_bytes() {
    assert_row(
        &rows::put_item(7, &Row::Live(item())),
        "0000000000000007",
        "0200070452504373044469737433fbe803fc0403020105",
    );
    assert_row(&rows::put_item(7, &Row::Withdrawn), "0000000000000007", "0201");
    let orders: Vec<_> = rows::put_orders(&[Arc::new(placed())]).collect();
    let order = "fbcdabfc0403020105fd0068e5cf8b010000010704525043730233";
    assert_row(&orders[0], "000000000102030400000005", &format!("0201{order}"));
    assert_eq!(rows::read_orders(orders[0].value().unwrap()).unwrap(), [placed()]);
    assert_row(&rows::put_order_id(&placed()), "0000000000000000000000000000abcd", "02fc0403020105");
    let outcomes = [
        (Outcome::Added(item()), "00070452504373044469737433fbe803fc0403020105"),
        (Outcome::Changed(item()), "01070452504373044469737433fbe803fc0403020105"),
        (Outcome::Withdrawn, "02"),
        (Outcome::Loaded(7), "0407"),
        (Outcome::NumberTaken { item_number: 7 }, "0507"),
        (Outcome::NoSuchItem { item_number: 7 }, "0607"),
        (Outcome::BelowZero { item_number: 7, left: 3 }, "070703"),
        (Outcome::OutOfStock { item_number: 7, wanted: 4, left: 3 }, "08070403"),
        (Outcome::ChangedSince { version: VERSION }, "09fc0403020105"),
        (Outcome::TooLarge, "0a"),
        (Outcome::Invalid, "0b"),
        (Outcome::Imported { added: 3, updated: 2, kept: 1 }, "0e030201"),
        (
            Outcome::RowsTaken { count: 200, rows: vec![TakenRow { index: 4, withdrawn: true, item_number: 7 }] },
            "0fc801040107",
        ),
    ];
    let prefix = "020105fe00000000000000000000000010000000fdffffffffffffffff01";
    for (outcome, bytes) in outcomes {
        let outcome = Remembered::Other(Box::new(outcome));
        let records = [(VERSION.n, DedupRecord { id: CommandId(1 << 100), fingerprint: u64::MAX, outcome })];
        let row = rows::put_dedup(VERSION.revision, &records);
        assert_row(&row, "0000000001020304", &format!("{prefix}{bytes}"));
        assert_eq!(rows::read_dedup(row.value().unwrap()).unwrap(), records);
    }
    let deleted = rows::delete_dedup(VERSION.revision);
    assert_eq!((hex(deleted.key()), deleted.value()), ("0000000001020304".to_owned(), None));
}

#[test]
fn rows_kept_for_a_day_keep_their_bytes() {
    let outcome = Remembered::Other(Box::new(Outcome::Withdrawn));
    let record = DedupRecord { id: CommandId(1 << 100), fingerprint: u64::MAX, outcome };
    let idempotency_keys = IdempotencyKeyRecords { age_ms: 300, records: vec![(VERSION.n, record)] };
    let row = rows::put_idempotency_keys(VERSION.revision, &idempotency_keys);
    let record = "05fe00000000000000000000000010000000fdffffffffffffffff0102";
    assert_row(&row, "0000000001020304", &format!("02fb2c0101{record}"));
    assert_eq!(rows::read_idempotency_keys(row.value().unwrap()).unwrap(), idempotency_keys);
    let id = rows::put_idempotency_key_id(CommandId(0xABCD), VERSION.revision);
    assert_row(&id, "0000000000000000000000000000abcd", "02fc04030201");
    assert_eq!(rows::read_idempotency_key_id(id.value().unwrap()).unwrap(), VERSION.revision);
    let deleted = [rows::delete_idempotency_keys(VERSION.revision), rows::delete_idempotency_key_id(CommandId(0xABCD))];
    assert_eq!(
        deleted.each_ref().map(|row| (hex(row.key()), row.value())),
        [(hex(row.key()), None), (hex(id.key()), None)]
    );
    assert!(rows::read_idempotency_keys(&[2, 0, 0]).is_err(), "no record");
}

#[test]
fn rows_of_holds_limits_and_returns_keep_their_bytes() {
    #[track_caller]
    fn keeps<T: serde::Serialize + serde::de::DeserializeOwned + PartialEq + std::fmt::Debug>(value: &T, bytes: &str) {
        let mut encoded = Vec::new();
        rows::encode_onto(&mut encoded, value);
        assert_eq!(hex(&encoded), format!("02{bytes}"));
        assert_eq!(&rows::read_value::<T>(&encoded).unwrap(), value);
    }
    let Order { version, time_ms, lines, .. } = placed();
    let buyer = Buyer { customer: Some("ada".into()), note: Some("n".into()) };
    let hold = StoredHold::new(version, time_ms, lines, buyer.clone(), 300, true, 7);
    keeps(&hold, "fc0403020105fd0068e5cf8b010000010704525043730233010361646101016efb2c010107");
    let returned = vec![Line { item_number: 7, quantity: 1 }];
    for (source, byte) in [
        (OrderSource::Stock, "00"),
        (OrderSource::Hold, "01"),
        (OrderSource::EndedHold, "02"),
        (OrderSource::Void, "03"),
    ] {
        let extras = OrderExtras::new(source, buyer.clone(), returned.clone());
        keeps(&extras, &format!("{byte}010361646101016e010701"));
    }
    keeps(&CustomerLimit::new(Some(4), VERSION), "0104fc0403020105");
    keeps(&CustomerLimit { units: None, since: VERSION, counts_earlier_holds: true }, "00fc040302010501010101");
    keeps(&OrderExtras { cancelled: true, ..OrderExtras::default() }, "0000000001010101");
    let released =
        StoredHold { lines: vec![], buyer: Buyer::default(), released: true, grace_seconds: Some(9), ..hold };
    keeps(&released, "fc0403020105fd0068e5cf8b010000000000fb2c0101070201010102020109");
    keeps(&Remembered::from(&v2::Outcome::NoSuchHold(v2::Absence::Released)), "041201");
    keeps(&Remembered::ReturnedWith(Box::default()), "0500");
    keeps(&rows::Surplus::new(VERSION, 7, "a".into()), "fc0403020105070161");
    for (outcome, byte) in [(Remembered::Held, "02"), (Remembered::Returned, "03")] {
        keeps(&outcome, byte);
    }
    assert_eq!(hex(&rows::customer_key(7, "ada")), "000000000000000793ff3b2c3682a669691d4463952c802f");
}

/// Each order of an entry is in exactly one row, and no row has many more lines than its bound.
#[test]
fn rows_of_orders_are_bounded() {
    let line = OrderLine { item_number: 7, title: "t".into(), quantity: 1, unit_cost: 1 };
    for lines in [1, 2, 100] {
        let orders: Vec<_> = (0..1000)
            .map(|n| {
                Arc::new(Order { version: Version { n, ..VERSION }, lines: vec![line.clone(); lines], ..placed() })
            })
            .collect();
        let mut found = Vec::new();
        for row in rows::put_orders(&orders) {
            let row_orders = rows::read_orders(row.value().unwrap()).unwrap();
            assert_eq!(rows::read_version_key(row.key()).unwrap(), row_orders[0].version);
            assert!(row_orders.len() * lines < 256 + 100, "{} orders of {lines} lines", row_orders.len());
            found.extend(row_orders.into_iter().map(Arc::new));
        }
        assert_eq!(found, orders);
    }
}

#[test]
fn the_meta_keeps_its_bytes() {
    let hashes = Hashes { items: 1, orders: u128::MAX, dedup: 3, idempotency_keys: 5, selling: 11 };
    let idempotency_keys = IdempotencyKeys { keys: 6, age_ms: 7, time_ms: 8, oldest: Some((9, 10)) };
    let clock = Clock { now_ms: 12, time_ms: 13 };
    let meta = Meta {
        horizon: 300,
        orders: 2,
        hashes,
        remembered: 4,
        idempotency_keys,
        clock,
        level: Level::Five,
        group: 1 << 100,
        ..Meta::default()
    };
    let orders = "feffffffffffffffffffffffffffffffff";
    assert_eq!(
        hex(&rows::meta_value(&meta)),
        format!("02fb2c010201{orders}03050b0406070801090a0c0d04fe00000000000000000000000010000000")
    );
    assert_eq!(rows::read_meta(&rows::meta_value(&meta)).unwrap(), meta);
    assert_eq!(hashes.state_hash(), "00000000000000000000000000000013");

    let before = [&[0xfb, 0x2c, 0x01, 2, 1, 0xfe][..], &[0xff; 16], &[3, 4]].concat();
    let hashes = Hashes { idempotency_keys: 0, selling: 0, ..hashes };
    let of_format_5 = encode(&Meta5::from(meta));
    assert_eq!(hex(&of_format_5), format!("fb2c010201{orders}03050b0406070801090a0c0d"));
    let as_it_was = Meta { level: Level::One, group: 0, ..meta };
    assert_eq!(Meta::from(decode::<Meta5>(&of_format_5).unwrap()), as_it_was);

    let as_it_was = Meta { hashes, idempotency_keys: IdempotencyKeys::default(), clock: Clock::default(), ..as_it_was };
    assert_eq!(Meta::from(decode::<MetaBefore>(&before).unwrap()), as_it_was);

    let of_format_4 = [&[0xfb, 0x2c, 0x01, 2, 1, 0xfe][..], &[0xff; 16], &[3, 5, 4, 6, 7, 8, 1, 9, 10]].concat();
    let as_it_was = Meta { hashes: Hashes { idempotency_keys: 5, ..hashes }, idempotency_keys, ..as_it_was };
    assert_eq!(Meta::from(decode::<Meta4>(&of_format_4).unwrap()), as_it_was);
}

/// Commands are stored in the log, so their encoding is fixed too.
#[test]
fn imports_keep_their_bytes() {
    let row = NewItem { item_number: 7, title: "RPCs".into(), topic: "Dist".into(), cost: 51, quantity: 1000 };
    for (existing, last) in [(Existing::Refuse, "00"), (Existing::Keep, "01"), (Existing::Update, "02")] {
        let action = Action::ImportItems { items: vec![row.clone()], existing };
        assert_eq!(hex(&encode(&action)), format!("0501070452504373044469737433fbe803{last}"));
    }
}

/// Fingerprints and row hashes are stored and compared between replicas.
#[test]
fn hashes_keep_their_values() {
    let of = |action: &Action| Body::of(&action.clone().into()).fingerprint();
    assert_eq!(of(&order(&[(2, 1), (1, 3)])), 14_101_037_943_516_211_867);
    assert_eq!(of(&order(&[(1, 1), (2, 1), (1, 2)])), of(&order(&[(1, 3), (2, 1)])));
    assert_eq!(of(&add(Some(1), "t")), 8_322_518_357_773_202_096);
    assert_eq!(rows::put_item(7, &Row::Live(item())).hash(), 55_484_291_464_870_682_872_142_722_375_542_079_092);
    // The command itself keeps the order of its lines.
    let Action::PlaceOrder { lines } = command(1, order(&[(2, 1), (1, 3)])).action else { unreachable!() };
    assert_eq!(lines[0], Line { item_number: 2, quantity: 1 });
}

#[test]
fn bytes_that_do_not_decode_are_an_error() {
    let row = rows::put_item(7, &Row::Live(item()));
    let value = row.value().unwrap();
    assert_eq!(rows::read_item(value).unwrap(), Row::Live(item()));
    for bad in [&[][..], &[2], &[1, 1], &[2, 2], &[2, 1, 1], &value[..value.len() - 1], &[value, &[0]].concat()] {
        assert_eq!(rows::read_item(bad).unwrap_err().kind(), std::io::ErrorKind::InvalidData);
    }
    assert!(rows::read_item_key(&[0; 7]).is_err() && rows::read_version_key(&[0; 13]).is_err());
    assert_eq!(rows::read_version_key(&rows::version_key(VERSION)).unwrap(), VERSION);
    assert_eq!(rows::read_item_key(&rows::item_key(7)).unwrap(), 7);
}
