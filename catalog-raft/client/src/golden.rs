//! Pins the encoding of the stored types and of the messages that are not records. Each variant of an enum has a line.

#[path = "../../../common/model/src/golden.rs"]
mod keep;

use std::sync::Arc;

use bytes::BytesMut;
use catalog_model::{
    Action, Answer, Buyer, Change, Command, CommandId, Event, Existing, FullOrder, GuardedLine, Hold, Item, KeyOrigin,
    Line, NewItem, Order, OrderLine, Outcome, Purchase, Stock, TakenRow, Version,
    frame::put_frame,
    protocol::{self, *},
};
use catalog_net::frame::{self, Hello, MAGIC, Purpose, Welcome};

use self::keep::{hex, keeps, variants_keep};

const VERSION: Version = Version { revision: 300, n: 5 };
const ID: CommandId = CommandId(0xABCD);

fn item() -> Item {
    Item { item_number: 7, title: "RPCs".into(), topic: "Dist".into(), cost: 51, quantity: 1000, version: VERSION }
}

fn new_item() -> NewItem {
    NewItem { item_number: 7, title: "RPCs".into(), topic: "Dist".into(), cost: 51, quantity: 1000 }
}

fn order() -> Order {
    let line = OrderLine { item_number: 7, title: "RPCs".into(), quantity: 2, unit_cost: 51 };
    Order { id: ID, version: VERSION, time_ms: 1_700_000_000_000, lines: vec![line] }
}

fn buyer() -> Buyer {
    Buyer { customer: Some("ada".into()), note: None }
}

fn purchase() -> Purchase {
    let line = GuardedLine { item_number: 7, quantity: 2, max_unit_cost: Some(51) };
    Purchase { lines: vec![line], buyer: buyer() }
}

fn full_order() -> FullOrder {
    FullOrder { order: order(), buyer: buyer(), returned: vec![Line { item_number: 7, quantity: 1 }] }
}

fn hold() -> Hold {
    let Order { id, version, time_ms, lines } = order();
    Hold { id, version, time_ms, lines, buyer: buyer(), left_ms: 300 }
}

fn member() -> Member {
    Member { id: 4, name: "catalog-4".into(), address: "d:4".into(), incarnation: 1 << 100 }
}

fn command() -> Command {
    Command {
        id: ID,
        origin: KeyOrigin::Client,
        born: 9,
        action: Action::WithdrawItem { item_number: 7, if_match: None },
    }
}

#[test]
fn commands_keep_their_bytes() {
    keeps(&command(), "fbcdab0109020700");
    variants_keep(&[(KeyOrigin::Made, "00"), (KeyOrigin::Client, "01")]);
    let change = Action::ChangeItem {
        item_number: 7,
        title: Some("t".into()),
        topic: None,
        cost: Some(1),
        add_quantity: Some(-2),
        if_match: Some(VERSION),
    };
    let limit = Action::ChangeLimit {
        item_number: 7,
        title: Some("t".into()),
        topic: None,
        cost: Some(1),
        add_quantity: Some(-2),
        if_match: None,
        per_customer: Some(4),
    };
    let add = Action::AddItem { item_number: Some(7), title: "t".into(), topic: "u".into(), cost: 51, quantity: 1000 };
    variants_keep(&[
        (add, "0001070174017533fbe803"),
        (change, "0107010174000101010301fb2c0105"),
        (Action::WithdrawItem { item_number: 7, if_match: Some(VERSION) }, "020701fb2c0105"),
        (Action::PlaceOrder { lines: vec![Line { item_number: 7, quantity: 2 }] }, "03010702"),
        (Action::LoadItems { items: vec![new_item()] }, "0401070452504373044469737433fbe803"),
        (
            Action::ImportItems { items: vec![new_item()], existing: Existing::Keep },
            "0501070452504373044469737433fbe80301",
        ),
        (Action::Buy(purchase()), "060107020133010361646100"),
        (Action::Hold { purchase: purchase(), seconds: 600 }, "070107020133010361646100fb5802"),
        (Action::BuyHold { hold: ID }, "08fbcdab"),
        (Action::ExtendHold { hold: ID, seconds: 600 }, "09fbcdabfb5802"),
        (Action::ReleaseHold { hold: ID }, "0afbcdab"),
        (
            Action::Return { order: ID, lines: vec![Line { item_number: 7, quantity: 2 }], restock: true },
            "0bfbcdab01070201",
        ),
        (Action::Cancel { order: ID }, "0cfbcdab"),
        (limit, "0d070101740001010103000104"),
    ]);
    variants_keep(&[(Existing::Refuse, "00"), (Existing::Keep, "01"), (Existing::Update, "02")]);
}

#[test]
fn outcomes_keep_their_bytes() {
    keeps(&Answer { version: VERSION, outcome: Outcome::Withdrawn }, "fb2c010502");
    variants_keep(&[
        (Outcome::Added(item()), "00070452504373044469737433fbe803fb2c0105"),
        (Outcome::Changed(item()), "01070452504373044469737433fbe803fb2c0105"),
        (Outcome::Withdrawn, "02"),
        (Outcome::Placed(Arc::new(order())), "03fbcdabfb2c0105fd0068e5cf8b010000010704525043730233"),
        (Outcome::Loaded(7), "0407"),
        (Outcome::NumberTaken { item_number: 7 }, "0507"),
        (Outcome::NoSuchItem { item_number: 7 }, "0607"),
        (Outcome::BelowZero { item_number: 7, left: 3 }, "070703"),
        (Outcome::OutOfStock { item_number: 7, wanted: 4, left: 3 }, "08070403"),
        (Outcome::ChangedSince { version: VERSION }, "09fb2c0105"),
        (Outcome::TooLarge, "0a"),
        (Outcome::Invalid, "0b"),
        (Outcome::KeyReused, "0c"),
        (Outcome::Expired, "0d"),
        (Outcome::Imported { added: 3, updated: 2, kept: 1 }, "0e030201"),
        (
            Outcome::RowsTaken { count: 200, rows: vec![TakenRow { index: 4, withdrawn: true, item_number: 7 }] },
            "0fc801040107",
        ),
        (
            Outcome::Bought(Arc::new(full_order())),
            "10fbcdabfb2c0105fd0068e5cf8b010000010704525043730233010361646100010701",
        ),
        (Outcome::Held(Arc::new(hold())), "11fbcdabfb2c0105fd0068e5cf8b010000010704525043730233010361646100fb2c01"),
        (Outcome::Released, "12"),
        (Outcome::NoSuchHold, "13"),
        (Outcome::AlreadyBought, "14"),
        (Outcome::TooManyHolds, "15"),
        (Outcome::PriceChanged { item_number: 7, cost: 52, max_unit_cost: 51 }, "16073433"),
        (
            Outcome::Returned(Arc::new(full_order())),
            "17fbcdabfb2c0105fd0068e5cf8b010000010704525043730233010361646100010701",
        ),
        (Outcome::NoSuchOrder, "18"),
        (Outcome::NotBought { item_number: 7, left: 1 }, "190701"),
        (Outcome::Voided, "1a"),
        (Outcome::Cancelled, "1b"),
        (Outcome::CustomerNeeded { item_number: 7 }, "1c07"),
        (Outcome::LimitReached { item_number: 7, limit: 4, has: 3 }, "1d070403"),
    ]);
}

#[test]
fn handshakes_keep_their_bytes() {
    let hello = Hello {
        magic: MAGIC,
        version: 1,
        cluster: "shop".into(),
        sender: "catalog-1".into(),
        sender_replica: Some((1, 1 << 100)),
        receiver: 2,
        purpose: Purpose::Probe,
        program: None,
    };
    keeps(&hello, "43544c47010473686f7009636174616c6f672d310101fe000000000000000000000000100000000204");
    variants_keep(&[
        (Welcome::Accepted { id: 2, incarnation: 1 << 100 }, "0002fe00000000000000000000000010000000"),
        (Welcome::Refused("no".into()), "01026e6f"),
    ]);
    variants_keep(&[
        (Purpose::RaftData, "00"),
        (Purpose::RaftHeartbeat, "01"),
        (Purpose::RaftVote, "02"),
        (Purpose::RaftSnapshot, "03"),
        (Purpose::Probe, "04"),
        (Purpose::Client, "05"),
        (Purpose::Watch, "06"),
        (Purpose::Backup, "07"),
    ]);
    let program = frame::ReplicaProgram { version: "0.1.0".into(), newest_level: 4, since_ms: 300, group: 1 << 100 };
    keeps(&program, "05302e312e3004fb2c01fe00000000000000000000000010000000");
    variants_keep(&[
        (BackupStep::Writes, "00"),
        (BackupStep::Begins { revision: 300, bytes: 9 }, "01fb2c0109"),
        (BackupStep::Noted, "02"),
        (BackupStep::Refused("no".into()), "03026e6f"),
    ]);
    let mut framed = BytesMut::new();
    put_frame(&mut framed, 3, b"payload");
    assert_eq!(hex(&framed), "07000000e16ded34037061796c6f6164");
    assert_eq!([frame::HANDSHAKE, WATCH_FROM, protocol::WATCH], [0, 3, 4]);
    assert_eq!([BACKUP, BACKUP_STEP, BACKUP_BYTES], [5, 6, 7]);
}

#[test]
fn requests_keep_their_bytes() {
    keeps(&Envelope { id: 300, body: Request::Status }, "fb2c0103");
    variants_keep(&[
        (Request::Unused0, "00"),
        (Request::Unused1, "01"),
        (Request::ReadIndex { wait_ms: 1000 }, "02fbe803"),
        (Request::Status, "03"),
        (Request::Members { of_leader: true }, "0401"),
        (Request::ChangeMembers { based_on: 8, change: MemberChange::RemoveLearner(4) }, "05080204"),
        (Request::Snapshot, "06"),
        (Request::TransferLeader { to: Some(2) }, "070102"),
        (Request::Upgrade(UpgradeStep::Hold), "0802"),
    ]);
    variants_keep(&[(ReadAt::Local, "00"), (ReadAt::AtLeast(300), "01fb2c01"), (ReadAt::Linearizable, "02")]);
    variants_keep(&[
        (MemberChange::AddLearner(member()), "000409636174616c6f672d3403643a34fe00000000000000000000000010000000"),
        (MemberChange::Voters(vec![2, 3, 4]), "0103020304"),
        (MemberChange::RemoveLearner(4), "0204"),
    ]);
}

#[test]
fn responses_keep_their_bytes() {
    let status = Status {
        node: "catalog-1".into(),
        id: 1,
        role: "leader".into(),
        leader: Some(1),
        term: 2,
        last_log: 9,
        committed: 8,
        applied: 7,
        snapshot: 6,
        purged: 5,
        state_hash: "00ff".into(),
        items: 4,
        orders: 3,
        voters: vec![1, 2, 3],
        learners: vec![4],
        durability: "fsync".into(),
        version: "0.1.0".into(),
    };
    let release = |id, program| Release { id, node: format!("catalog-{id}"), program };
    let releases = vec![release(1, Some(("0.1.0".into(), 4))), release(2, None)];
    let upgrade = Upgrade { level: 3, releases, rise: Rise::Held(4) };
    let members = Members {
        index: 8,
        voters: vec![1],
        all: vec![member()],
        changing: true,
        last_log: 9,
        progress: vec![(4, Progress { matched: 7, heard_ms: Some(20) })],
        client: "d:8".into(),
    };
    variants_keep(&[
        (Response::Unused0, "00"),
        (Response::Unused1, "01"),
        (Response::ReadIndex(300), "02fb2c01"),
        (
            Response::Status(Box::new(status)),
            "0309636174616c6f672d3101066c6561646572010102090807060504303066660403030102030104056673796e6305302e312e30",
        ),
        (Response::Refused(Refusal::Overloaded), "0401"),
        (
            Response::Members(Box::new(members)),
            "05080101010409636174616c6f672d3403643a34fe000000000000000000000000100000000109010407011403643a38",
        ),
        (Response::NotChanged("no".into()), "06026e6f"),
        (Response::SnapshotAsked(SnapshotAsked { snapshot: 6, applied: 7 }), "070607"),
        (Response::Transferred(2), "0802"),
        (Response::NotTransferred("no".into()), "09026e6f"),
        (
            Response::Upgrade(Box::new(upgrade)),
            "0a03020109636174616c6f672d310105302e312e30040209636174616c6f672d32000204",
        ),
        (Response::NotUpgraded("no".into()), "0b026e6f"),
    ]);
    keeps(&Stock { available: 98, held: 2, per_customer: Some(4) }, "62020104");
    variants_keep(&[
        (Refusal::NotLeader { leader: Some(2) }, "000102"),
        (Refusal::Overloaded, "01"),
        (Refusal::Unavailable("no".into()), "02026e6f"),
        (Refusal::Unknown, "03"),
        (Refusal::Invalid("no".into()), "04026e6f"),
    ]);
}

#[test]
fn changes_keep_their_bytes() {
    keeps(&WatchFrom { after: Some(300) }, "01fb2c01");
    let put = Change::Put { item: item(), old_topic: Some("Old".into()) };
    let withdrawn = Change::Withdrawn { item_number: 7, topic: "Dist".into(), version: VERSION };
    let events = vec![Event { revision: 300, changes: vec![withdrawn.clone()] }];
    variants_keep(&[
        (put, "00070452504373044469737433fbe803fb2c010501034f6c64"),
        (withdrawn, "01070444697374fb2c0105"),
    ]);
    variants_keep(&[
        (WatchFrame::Events { prev: 299, upto: 301, events }, "00fb2b01fb2d0101fb2c010101070444697374fb2c0105"),
        (WatchFrame::Compacted { oldest: 300 }, "01fb2c01"),
    ]);
}
