//! The checks accept a correct history, and each rejects its spoilings.

use catalog_model::v2::{EntryKind, JournalEntry};

use super::ALL;
use crate::{
    checks::reports::testing::entry,
    history::warehouse::{LineEvent, Place, Shelf, Shortage, Step, Stocks},
};

fn at(code: &str) -> Place {
    (1, code.to_owned())
}

/// The free and the committed units at main, and the free ones in the north.
fn stocks(available: i64, committed: i64, north: i64) -> Stocks {
    let shelf = |available, committed| Shelf { available, committed, ..Shelf::default() };
    Stocks::from([(at("main"), shelf(available, committed)), (at("north"), shelf(north, 0))])
}

/// Five units arrive, one moves north, and two are sold. Three are counted, one is shipped, and an order of three is
/// refused.
fn correct() -> (Vec<Step>, Vec<JournalEntry>) {
    let line = |sold, shipped, shown| vec![LineEvent { item: 1, sold, shipped, shown, ..LineEvent::default() }];
    let shortage =
        Shortage { lines: vec![(1, 3)], candidates: vec!["main".into(), "north".into()], is_cannot_fill: false };
    let step = |after| Step { after, ..Step::default() };
    let steps = vec![
        Step { carried: vec![(at("main"), 5)], ..step(stocks(5, 0, 0)) },
        Step {
            taken: vec![(at("main"), 1)],
            carried: vec![(at("main"), -1), (at("north"), 1)],
            ..step(stocks(4, 0, 1))
        },
        Step { taken: vec![(at("main"), 2)], lines: line(2, 0, [2, 0]), ..step(stocks(2, 2, 1)) },
        Step { counted: Some((at("main"), 3)), ..step(stocks(1, 2, 1)) },
        Step { carried: vec![(at("main"), -1)], lines: line(0, 1, [1, 1]), ..step(stocks(1, 1, 1)) },
        Step { shortage: Some(shortage), ..step(stocks(1, 1, 1)) },
    ];
    let moves =
        [(EntryKind::Added, 5, 0), (EntryKind::Transfer, -1, 1), (EntryKind::Order, -2, 0), (EntryKind::Count, -1, 0)];
    let journal = moves.map(|(kind, main, north)| {
        let mut entry = entry(1, kind, None, main + north);
        entry.lines[0].locations = vec![("main".into(), main), ("north".into(), north)];
        entry
    });
    (steps, journal.into())
}

#[track_caller]
fn rejects(property: &str, spoil: impl FnOnce(&mut [Step], &mut [JournalEntry])) {
    let ((mut steps, mut journal), (_, check)) = (correct(), ALL.iter().find(|(name, _)| *name == property).unwrap());
    assert!(check(&steps, &journal).unwrap() > 0);
    spoil(&mut steps, &mut journal);
    assert!(check(&steps, &journal).is_err());
}

#[test]
fn each_check_rejects_what_breaks_its_promise() {
    rejects("never_negative", |steps, _| steps[2].taken.push((at("north"), 2)));
    rejects("never_negative", |steps, _| steps[5].after = stocks(1, -1, 1));
    rejects("location_sums", |_, journal| journal[1].lines[0].locations.clear());
    rejects("location_sums", |_, journal| journal[2].kind = EntryKind::Transfer);
    rejects("one_state", |steps, _| steps[4].lines[0].shown = [2, 1]);
    rejects("one_state", |steps, _| steps[4].after = stocks(1, 2, 1));
    rejects("shelf_count", |steps, _| steps[3].after = stocks(3, 2, 1));
    rejects("true_shortage", |steps, _| steps[5].shortage.as_mut().unwrap().lines = vec![(1, 2)]);
    rejects("true_shortage", |steps, _| {
        let shortage = steps[5].shortage.as_mut().unwrap();
        (shortage.lines, shortage.is_cannot_fill) = (vec![(1, 1)], true);
    });
}
