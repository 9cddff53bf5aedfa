//! Pins the bytes of what level 6 logs, stores and sends.

use std::sync::Arc;

use super::*;
use crate::{
    Buyer, CommandId, Existing, Hold, Item, Line, Order, Stock, Version,
    golden::{keeps, variants_keep},
};

const ID: CommandId = CommandId(9);
const VERSION: Version = Version { revision: 3, n: 4 };
const CURSOR: Cursor = Cursor { version: VERSION, step: 2 };
const STOCK: Stock = Stock { available: 2, held: 3, per_customer: None };

fn item() -> ItemDetails {
    ItemDetails::new(Item {
        item_number: 7,
        title: "a".into(),
        topic: "b".into(),
        cost: 1,
        quantity: 2,
        version: VERSION,
    })
}

fn cancelled() -> OrderDetails {
    OrderDetails { cancelled: true, ..Arc::new(Order { id: ID, version: VERSION, time_ms: 5, lines: vec![] }).into() }
}

#[test]
fn actions_keep_their_bytes_and_their_levels() {
    let row = NewItem { per_customer: Some(Some(5)), ..NewItem::new(Some(7), "a".into(), "b".into(), 1, 2) };
    let patch = ItemPatch {
        title: Some("a".into()),
        topic: Some("b".into()),
        cost: Some(1),
        add_quantity: Some(-1),
        if_match: Some(VERSION),
        per_customer: Some(None),
        ..ItemPatch::new(7)
    };
    let purchase = Purchase::new(vec![Line { item_number: 7, quantity: 2 }.into()], Buyer::default());
    let hold =
        NewHold { purchase: purchase.clone(), seconds: 5, replaces: Some(ID), grace_seconds: Some(0), wait: None };
    let rows = vec![CountRow { if_on_hand: Some(4), ..CountRow::new(7, 5) }];
    let count = StockCount { rows, end_holds: true, accept_shortage: false, reason: Some("a".into()) };
    let actions = [
        (Action::AddItem(row.clone()), "000107016101620102010103010105"),
        (Action::ChangeItem(patch), "010706010301016102030101620302010104020101050301030406020100"),
        (
            Action::WithdrawItem(Withdrawal { item_number: 7, if_match: None, end_holds: true, sku: None }),
            "02070001010101",
        ),
        (Action::LoadItems { items: vec![] }, "0300"),
        (Action::ImportItems { items: vec![row], existing: Existing::Update }, "0401010701610162010201010301010502"),
        (Action::Buy(purchase), "0501070200000000"),
        (Action::Hold(hold), "060107020000000005020102010902020100"),
        (Action::BuyHold { hold: ID }, "0709"),
        (Action::ExtendHold { hold: ID, seconds: 5 }, "080905"),
        (Action::ReleaseHold { hold: ID }, "0909"),
        (Action::Return(Return::new(ID, vec![], true)), "0a09000100"),
        (Action::Cancel(Cancellation { unless_bought: true, ..Cancellation::new(ID) }), "0b0901010101"),
        (Action::CountStock(count), "0c0107050101020104020101010203010161"),
        (
            Action::ChangeShop(ShopPatch { name: Some(None), currency: Some(Some("a".into())), ..ShopPatch::new() }),
            "0d0201020100020401010161",
        ),
        (Action::Erase(Erasure::new(vec![ID])), "0e010900"),
        (Action::Open(Opening { item_number: 7, seed: 5, if_due: true, sku: None }), "0f0702010105020101"),
        (Action::BuyHoldAhead(HoldPurchase::new(ID)), "100900"),
        (Action::Ship(Shipment::new(ID, vec![])), "11090000"),
        (Action::Transfer(Transfer::new("a".into(), "b".into(), vec![])), "12016101620000"),
        (
            Action::ChangeLocation(LocationChange { sells: Some(Sells::Never), ..LocationChange::new("a".into()) }),
            "1301610103020102",
        ),
        (Action::ChangeWebhook(Box::new(WebhookChange::new(Some(ID)))), "14010900"),
        (
            Action::ReportWebhook(Box::new(WebhookProgress::new(
                ID,
                VERSION,
                VERSION,
                Position::Journal(CURSOR),
                Health::default(),
            ))),
            "150903040304000304020000",
        ),
        (Action::BuyHoldWith(HoldPurchase { shipped: true, ..HoldPurchase::new(ID) }), "160901010101"),
        (Action::ChangeShipment(ShipmentChange { cancel: true, ..ShipmentChange::new(ID, 3) }), "17090301020101"),
        (Action::Reallocate(Reallocation::new(ID, "a".into(), vec![], true)), "18090161000100"),
        (
            Action::ReportOrder(Box::new(ChannelReport::new("a".into(), "b".into(), 3, vec![ChannelLine::new(2)]))),
            "19016101620301020000",
        ),
        (Action::Refund(Refund { line: Some("a".into()), ..Refund::new(ID, 5) }), "1a0905010103010161"),
        (Action::ReleaseHolds(HoldRelease { after: Some(ID), ..HoldRelease::new("a".into()) }), "1b01610101020109"),
        (
            Action::EraseAged(Box::new(ErasureStep { orders: vec![(VERSION, ID)], ..ErasureStep::new(5) })),
            "1c0501020401030409",
        ),
        (
            Action::RemoveTokens(TokenRemoval::new(vec![[7; 32]])),
            "1d01070707070707070707070707070707070707070707070707070707070707070700",
        ),
    ];
    variants_keep(&actions);
    assert_eq!(
        actions.each_ref().map(|(action, _)| action.min_level()),
        [6, 4, 6, 1, 6, 1, 6, 4, 4, 4, 4, 6, 6, 6, 6, 6, 7, 7, 7, 7, 7, 7, 8, 8, 8, 9, 10, 10, 10, 10]
    );
    for (action, _) in actions {
        let back = action.to_stored().map(Action::from);
        assert_eq!(back, (action.min_level() < FIRST_LEVEL).then_some(action));
    }
}

#[test]
fn outcomes_keep_their_bytes() {
    let hold = Hold { id: ID, version: VERSION, time_ms: 5, lines: vec![], buyer: Buyer::default(), left_ms: 6 };
    let item_number = 7;
    let outcomes = [
        (Outcome::Added(item()), "0007016101620102030400"),
        (Outcome::Changed(item()), "0107016101620102030400"),
        (Outcome::Withdrawn { live_holds: 1, ended_holds: 2 }, "020102"),
        (Outcome::Placed(cancelled()), "03090304050000000001010101"),
        (Outcome::Loaded(1), "0401"),
        (Outcome::NumberTaken { item_number }, "0507"),
        (Outcome::NoSuchItem { item_number }, "0607"),
        (Outcome::BelowZero { item_number, left: 1 }, "070701"),
        (Outcome::OutOfStock { item_number, wanted: 2, left: 1, held: 3, waiting: 4 }, "080702010304"),
        (Outcome::ChangedSince { version: VERSION }, "090304"),
        (Outcome::TooLarge, "0a"),
        (Outcome::Invalid, "0b"),
        (Outcome::KeyReused, "0c"),
        (Outcome::Expired, "0d"),
        (Outcome::Imported { added: 1, updated: 2, kept: 3 }, "0e010203"),
        (Outcome::RowsTaken { count: 1, rows: vec![] }, "0f0100"),
        (
            Outcome::Held(Arc::new(HoldDetails { skus: vec![(7, "a".into())], ..HoldDetails::new(hold) })),
            "10090304050000000601010401070161",
        ),
        (Outcome::Released, "11"),
        (Outcome::NoSuchHold(Absence::Released), "1201"),
        (Outcome::AlreadyBought, "13"),
        (Outcome::TooManyHolds, "14"),
        (Outcome::PriceChanged { item_number, cost: 2, max_unit_cost: 1 }, "15070201"),
        (Outcome::Returned(cancelled()), "16090304050000000001010101"),
        (Outcome::NoSuchOrder, "17"),
        (Outcome::NotBought { item_number, left: 1 }, "180701"),
        (Outcome::Voided, "19"),
        (Outcome::Cancelled, "1a"),
        (Outcome::CustomerNeeded { item_number }, "1b07"),
        (Outcome::LimitReached { item_number, limit: 2, has: 1 }, "1c070201"),
        (Outcome::UpgradeRequired { level: 6 }, "1d06"),
        (Outcome::Counted { counted: 3, changed: 2, ended_holds: 1, stock: STOCK }, "1e030201020300"),
        (Outcome::BelowHeld { item_number, on_hand: 1, held: 2 }, "1f070102"),
        (Outcome::StockChanged { item_number, on_hand: 1 }, "200701"),
        (Outcome::OrderStands { order: ID }, "2109"),
        (Outcome::NoSuchSku { sku: "a".into() }, "220161"),
        (Outcome::NotOnSale { item_number, wanted: 2 }, "230702"),
        (Outcome::RowRefused { index: 1, fault: RowFault::UnknownKey }, "240103"),
        (
            Outcome::ShopChanged(Shop { name: Some("a".into()), currency: Some("b".into()), ..Shop::default() }),
            "250201030101610203010162",
        ),
        (Outcome::EditConflict { item_number }, "2607"),
        (Outcome::Erased { orders: 1, holds: 2 }, "270102"),
        (
            Outcome::Opened(Box::new(WaitingList { state: SaleState::Drawing, called: 3, ..WaitingList::new(7) })),
            "280702010102050103",
        ),
        (Outcome::NotOpen { item_number, wanted: 2, opens_at_ms: 5 }, "29070205"),
        (Outcome::AlreadyWaiting { item_number }, "2a07"),
        (Outcome::TooManyPlaces, "2b"),
        (Outcome::SaleRunning { item_number }, "2c07"),
        (Outcome::Unrecognized(UnrecognizedOutcome::new(false)), "2d0000"),
        (Outcome::Shipped(cancelled()), "2e090304050000000001010101"),
        (Outcome::Transferred(Transferred::new(vec![])), "2f0000"),
        (
            Outcome::WarehouseCounted(Box::new(WarehouseCount::new(1, 2, 3, STOCK, WarehouseStock::new()))),
            "300102030203000000",
        ),
        (Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::UnitsCommitted)), "310d00"),
        (Outcome::Annotated(Box::new(Annotated::new(Outcome::Invalid, Notes::default()))), "320b0000"),
        (Outcome::WebhookChanged(WebhookChanged::new()), "3300"),
        (Outcome::WebhookRefused(WebhookRefusal::new(WebhookFault::TooMany)), "340100"),
        (Outcome::Reported(cancelled()), "35090304050000000001010101"),
        (Outcome::Refunded(cancelled()), "36090304050000000001010101"),
        (Outcome::BasketRefused(Box::new(BasketRefusal::new(BasketFault::TooManyKits))), "370c00"),
        (Outcome::HoldsReleased(HoldsReleased::new(1, 2, Some(ID))), "380102010900"),
        (Outcome::Blocked(Blocked::new()), "3900"),
        (Outcome::Closed(Closed::new()), "3a00"),
        (Outcome::NotOwner(NotOwner { has_key: true }), "3b01010101"),
    ];
    variants_keep(&outcomes);
    variants_keep(&[
        (Absence::Unknown, "00"),
        (Absence::Released, "01"),
        (Absence::Cancelled, "02"),
        (Absence::Bought, "03"),
        (Absence::Ended, "04"),
        (Absence::Waiting, "05"),
        (Absence::NotServed, "06"),
    ]);
}

#[test]
fn reads_keep_their_bytes() {
    variants_keep(&[
        (ReadScope::Item(7), "0007"),
        (
            ReadScope::Items(ItemQuery { with_stock: true, ..ItemQuery::new(Some("a".into()), None, Some(1), None) }),
            "010101610001010001010101",
        ),
        (ReadScope::Order(ID), "0209"),
        (ReadScope::Orders(OrderQuery::new(Some(VERSION), 5, true)), "03010304050100"),
        (ReadScope::Hold(ID), "0409"),
        (ReadScope::Holds(HoldQuery::new(Some(ID), 5)), "0501090500"),
        (ReadScope::Stock(7), "0607"),
        (ReadScope::Shop, "07"),
        (ReadScope::Journal(JournalQuery::new(Some(CURSOR), 5, true)), "0801030402050100"),
        (ReadScope::Sales(SalesQuery::new(vec![0, 5])), "0902000500"),
        (ReadScope::WaitingList(7), "0a07"),
        (
            ReadScope::Changes(ChangeQuery::new(Some(ChangeCursor { history: 1, revision: 2, item_number: 3 }), 5)),
            "0b010102030500",
        ),
        (ReadScope::Webhooks, "0c"),
        (
            ReadScope::ItemSummary(ItemQuery {
                fuzzy: true,
                sort: Some(Sort { field: SortField::Quantity, is_descending: true }),
                after_key: vec![9],
                in_stock: true,
                ..ItemQuery::default()
            }),
            "0d00000000040b01010c030102010d0201090e0101",
        ),
        (ReadScope::ErasurePreview(ErasurePreviewQuery::new(5)), "0e0500"),
        (ReadScope::Retention, "0f"),
        (ReadScope::Holders, "10"),
        (ReadScope::RemovedTokens(RemovedTokenQuery::new(5)), "110500"),
        (ReadScope::PastStock(PastStockQuery::new(1, 2, 5)), "1201020500"),
    ]);
    variants_keep(&[
        (Data::Item(None), "0000"),
        (Data::Items { items: vec![], more: true }, "010001"),
        (Data::Order(Err(Absence::Cancelled)), "020102"),
        (Data::Orders { orders: vec![], more: true, resume: None }, "03000100"),
        (Data::Hold(Err(Absence::Bought)), "040103"),
        (Data::Holds { holds: vec![], more: true, resume: Some(ID) }, "0500010109"),
        (Data::Stock(Some(STOCK)), "0601020300"),
        (Data::Shop(Shop::default()), "0700"),
        (Data::Journal(JournalPage::new(vec![], CURSOR, true)), "08000304020100"),
        (Data::Sales(Sales::new(vec![Totals::default()], vec![], true)), "090100000000000100"),
        (Data::WaitingList(None), "0a00"),
        (Data::CursorGone { resume_after: CURSOR }, "0b030402"),
        (Data::IndexNotReady { percent: 5 }, "0c05"),
        (Data::UpgradeRequired, "0d"),
        (Data::Changes(None), "0e00"),
        (Data::Webhooks(vec![]), "0f00"),
        (Data::ItemSummary(ItemSummary::new(3, vec![("a".into(), 2)])), "10030101610200"),
        (Data::ErasurePreview(Box::new(ErasureSurvey::new(1, 2))), "11010200"),
        (
            Data::Retention(Box::new(RetentionStatus { run: Some(ErasureRun::new(2, 1)), ..RetentionStatus::new() })),
            "1201020401020100",
        ),
        (Data::Holders(vec![Holder::new(None, 1, 2, 3)]), "13010001020300"),
        (Data::RemovedTokens(vec![]), "1400"),
        (
            Data::PastStock(Box::new(PastStock::new(vec![PastShelf::new(7, "a".into(), 2, 3)], Some(7), 100))),
            "150107016102030001076400",
        ),
    ]);
    keeps(&ItemDetails { stock: Some(STOCK), ..item() }, "07016101620102030401010401020300");
}

#[test]
fn messages_keep_their_bytes() {
    use crate::protocol::{self, ReadAt, Refusal};
    variants_keep(&[
        (Request::Submit { commands: vec![], wait_ms: 5 }, "000005"),
        (Request::Read { scope: ReadScope::Item(7), at: ReadAt::Linearizable, wait_ms: 5 }, "0100070205"),
        (Request::Control(protocol::Request::Status), "0203"),
    ]);
    let answers = vec![Answer { version: VERSION, outcome: Outcome::Voided }];
    variants_keep(&[
        (Response::Submitted(Submitted { leader: 2, answers }), "000201030419"),
        (Response::Read { revision: 3, data: Data::Item(None), last: true }, "0103000001"),
        (Response::Refused(Refusal::Overloaded), "0201"),
        (Response::Control(protocol::Response::ReadIndex(3)), "030203"),
    ]);
    assert_eq!((REQUEST, RESPONSE), (40, 41));
}

#[test]
fn profiles_keep_their_bytes() {
    let text = |text: &str| Some(Some(text.into()));
    let patch = ProfilePatch {
        sku: text("a"),
        barcode: text("b"),
        product: text("c"),
        options: Some(vec![("d".into(), "e".into())]),
        source_id: text("f"),
        attributes: vec![("g".into(), Some("h".into()))],
        tracked: Some(false),
        on_sale: Some(false),
        clear_attributes: true,
        ..ProfilePatch::new()
    };
    keeps(
        &patch,
        "09010401010161020401010162030401010163040601010164016505040101016606060101670101680702010008020100090101",
    );
    keeps(
        &Profile::new().patched(&patch),
        "0801030101610203010162030301016304050101640165050301016606050101670168070101080101",
    );
    let purchase =
        Purchase { sku_lines: vec![SkuLine::new("a".into(), 2, None)], ..Purchase::new(vec![], Buyer::default()) };
    keeps(&purchase, "000000010106010161020000");
    variants_keep(&[
        (RowFault::SkuTaken(7), "0007"),
        (RowFault::SourceIdTaken(7), "0107"),
        (RowFault::Repeats(1), "0201"),
        (RowFault::UnknownKey, "03"),
        (RowFault::AttributesTooLong, "04"),
    ]);
}

#[test]
fn the_journal_and_waiting_lists_keep_their_bytes() {
    let tags = [
        "00", "01", "02", "03", "04", "05", "06", "07", "08", "09", "0a", "0b", "0c", "0d", "0e", "0f", "10", "11",
        "12", "13", "14", "15", "16", "17",
    ];
    let mut kinds = [EntryKind::ALL, &[EntryKind::Unrecognized]].concat();
    kinds[9..].rotate_right(1);
    variants_keep(&kinds.into_iter().zip(tags).collect::<Vec<_>>());
    use WarningKind::*;
    let warnings =
        [CountedSince, UnitsKept, OverShipped, ShippedLowered, LocationChanged, ParcelUnclear, BecameKit, PartsChanged];
    variants_keep(&warnings.into_iter().zip(tags).collect::<Vec<_>>());
    use HoldState::*;
    variants_keep(&[Held, Ended, Waiting, SoldOut, TimedOut, Withdrawn].into_iter().zip(tags).collect::<Vec<_>>());
    let line = JournalLine { sku: Some("a".into()), previous_unit_cost: Some(4), ..JournalLine::new(7, 2, -2, 5) };
    keeps(&line, "0702030502010301016102020104");
    keeps(&Wait::new(5, Some(6)), "05010600");
}

/// A replica of level 7 could not decode these, or would refuse what the others accept.
#[test]
fn what_is_nested_in_a_command_raises_its_level() {
    let profile = Some(Box::new(ProfilePatch { requires_shipping: Some(true), ..ProfilePatch::new() }));
    let item = NewItem { profile: profile.clone(), ..NewItem::new(Some(1), "a".into(), "b".into(), 1, 1) };
    let seen = Some(Box::new(ItemValues { profile: profile.clone(), ..ItemValues::new() }));
    let subscribe = |name: &str| {
        Action::ChangeWebhook(Box::new(WebhookChange { types: Some(vec![name.into()]), ..WebhookChange::new(None) }))
    };
    for action in [
        Action::AddItem(item.clone()),
        Action::LoadItems { items: vec![item] },
        Action::ChangeItem(ItemPatch { profile, ..ItemPatch::new(1) }),
        Action::ChangeItem(ItemPatch { if_unchanged: seen, ..ItemPatch::new(1) }),
        subscribe("order.reallocated"),
    ] {
        assert_eq!(action.min_level(), 8, "{action:?}");
    }
    assert_eq!(subscribe("order.*").min_level(), 7);
}

fn count_of(row: CountRow) -> Action {
    Action::CountStock(StockCount::new(vec![row]))
}

#[test]
fn answers_keep_their_bytes_and_only_confirmations_can_go_to_level_11() {
    let row = CountRow::new(7, 5);
    let units = Return::new(ID, vec![], true);
    let item = NewItem::new(Some(7), "a".into(), "b".into(), 1, 2);
    let change = |restock| Action::ChangeShipment(ShipmentChange { restock, ..ShipmentChange::new(ID, 3) });
    let confirmations = [
        (count_of(CountRow { overwrite: true, ..row.clone() }), "0c010705010a010100"),
        (count_of(CountRow { without_withdrawn: true, ..row.clone() }), "0c010705010c010100"),
        (Action::AddItem(NewItem { without_withdrawn: true, ..item }), "00010701610162010201080101"),
        (Action::Return(Return { shipped: true, ..units.clone() }), "0a09000101080101"),
        (Action::Return(Return { states_restock: true, ..units }), "0a09000101090101"),
        (Action::ChangeItem(ItemPatch { may_presume: true, ..ItemPatch::new(7) }), "0107010f0101"),
        (Action::ChangeShop(ShopPatch { keep_prices: true, ..ShopPatch::new() }), "0d01070101"),
        (Action::ChangeShop(ShopPatch { reopen: true, ..ShopPatch::new() }), "0d01080101"),
        (change(Some(true)), "1709030104020101"),
    ];
    for (mut action, bytes) in confirmations {
        keeps(&action, bytes);
        assert_eq!(action.min_level(), 12, "{action:?}");
        action.drop_answers();
        assert!(action.min_level() <= 11, "{action:?}");
    }
    let purchase = HoldPurchase { locations: vec!["a".into()], ..HoldPurchase::new(ID) };
    let others = [
        (count_of(CountRow { tracked: true, ..row }), "0c010705010b010100"),
        (change(Some(false)), "1709030104020100"),
        (Action::BuyHoldWith(purchase), "1609010203010161"),
        (Action::ChangeShop(ShopPatch { close: true, ..ShopPatch::new() }), "0d01090101"),
    ];
    for (mut action, bytes) in others {
        action.drop_answers();
        keeps(&action, bytes);
        assert_eq!(action.min_level(), 12, "{action:?}");
    }
}

#[test]
fn a_cursor_is_read_from_its_own_text() {
    assert_eq!(CURSOR.to_string().parse(), Ok(CURSOR));
    for text in ["", "3", "3-4", "3-4-", "3-4-2-1", "-3-4-2", "3-4294967296-2", "3.4.2"] {
        assert_eq!(text.parse::<Cursor>(), Err(InvalidCursor), "{text}");
    }
}
