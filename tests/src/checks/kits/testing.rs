//! Correct books, for the tests of the checks to spoil.

use catalog_model::{
    Buyer, CommandId, Order, OrderLine, Version,
    v2::{Credits, EntryKind, ItemSales, LineCredit, OrderDetails, Sales, Sum, Totals},
};
use uuid::Uuid;

use super::judge;
use crate::{
    checks::reports::testing::entry,
    history::{
        kits::{
            AskedLine, CAN, Claim, GIFT, GLASS, Glance, KitShop, PACK, Placed, Receipt, Row, Shown, line_id, units_of,
        },
        reports::Reports,
    },
};

/// A pack and a can at half price. One can of the pack comes back for 334, and the loose one for what a refund left.
fn shop() -> KitShop {
    let asked = |item, total| AskedLine { item, quantity: 1, total };
    let row = |line, quantity, unit_cost| Row { line: line_id(line), item_number: CAN, quantity, unit_cost };
    let rows = vec![row(0, 1, 334), row(0, 2, 333), row(1, 1, 200)];
    let receipt = Receipt {
        asked: vec![asked(PACK, 2000), asked(CAN, 400)],
        discount: 1200,
        placed: Placed { id: Uuid::from_u128(1), total: 1200, rows },
        claims: vec![
            Claim::Return { line: 0, units: units_of(CAN, 1), restock: true },
            Claim::Refund { line: Some(1), amount: 201, is_granted: false },
            Claim::Refund { line: Some(1), amount: 50, is_granted: true },
            Claim::Return { line: 1, units: units_of(CAN, 1), restock: false },
        ],
    };
    let shown = |item_number, quantity, revision| Shown { item_number, quantity, revision };
    let glance = |kit| Glance { front: "front".to_owned(), part: shown(CAN, 4, 2), kit };
    KitShop {
        delivered: units_of(CAN, 4),
        receipts: vec![receipt],
        lists: vec![vec![shown(CAN, 4, 2), shown(GLASS, 1, 1), shown(PACK, 1, 1), shown(GIFT, 1, 1)]],
        glances: [shown(PACK, 1, 1), shown(GIFT, 1, 1), shown(PACK, 0, 3)].map(glance).into(),
    }
}

fn reports(placed: &Placed) -> Reports {
    let mut journal = vec![entry(2, EntryKind::Added, None, 4), entry(3, EntryKind::Order, Some(1), -4)];
    journal.iter_mut().for_each(|entry| entry.lines[0].item_number = CAN);
    let stored = |&Row { item_number, quantity, unit_cost, .. }: &Row| OrderLine {
        item_number,
        title: "Beer".into(),
        quantity,
        unit_cost,
    };
    let lines = placed.rows.iter().map(stored).collect();
    let order = Order { id: CommandId(1), version: Version { revision: 3, n: 0 }, time_ms: 3, lines };
    let mut order = OrderDetails::new(order.into(), Buyer::default(), Vec::new());
    let credits = vec![LineCredit::new(vec![1], 334, 0), LineCredit::new(vec![1], 150, 50)];
    order.credits = Some(Credits::new(credits, 50).into());
    let totals = Totals { sold: Sum { units: 4, amount: 1200 }, returned: Sum { units: 2, amount: 484 } };
    let mut sales = Sales::new(Vec::new(), vec![ItemSales::new(CAN, totals)], false);
    sales.items[0].refunded = 50;
    Reports {
        name: "catalog".to_owned(),
        journal,
        orders: vec![order],
        on_hand: units_of(CAN, 1),
        filtered: Vec::new(),
        bounds_ms: Vec::new(),
        whole_kit_sales: sales.clone(),
        sales,
    }
}

/// Asserts that all checks accept the books, and that `property` objects once they are spoilt.
#[track_caller]
pub fn rejects(property: &str, spoil: impl FnOnce(&mut KitShop, &mut Reports)) {
    let mut shop = shop();
    let mut replicas = [reports(&shop.receipts[0].placed)];
    let findings = judge(&shop, &replicas);
    assert!(findings.iter().all(|(_, result)| matches!(result, Ok(1..))), "{findings:?}");
    spoil(&mut shop, &mut replicas[0]);
    let findings = judge(&shop, &replicas);
    assert!(findings.iter().any(|(name, result)| *name == property && result.is_err()), "{findings:?}");
}
