//! The merchant's habit of changing items while their orders are open, in the web shop and on the marketplace.

use catalog_model::{
    OrderId,
    v2::{Action, NewPart, Outcome, WarningKind, Withdrawal, channel_order_id},
};

use super::{STEPS, seeds};
use crate::tests::{
    Level,
    absent_units::{arrive, count_short, promise},
    channels::{line, report, report_with, reported},
    draws::Draws,
    shop::{Shop, buy, edit, edit_profile},
    sold_units::cancel,
    warehouse::{ship, shipments},
};

/// All that a patch or a withdrawal can change of an item, apart from its units and its texts.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Property {
    Tracked,
    RequiresShipping,
    Live,
    Parts,
    OnSale,
    Sku,
    Price,
    Limit,
}

/// The rules of level 10 fail on each of these.
const HARMFUL: [Property; 4] = [Property::Tracked, Property::RequiresShipping, Property::Live, Property::Parts];
const HARMLESS: [Property; 4] = [Property::OnSale, Property::Sku, Property::Price, Property::Limit];
const GOODS: u64 = 1;
const TICKET: u64 = 2;
const KIT: u64 = 3;

struct Order {
    id: OrderId,
    /// For an order of the marketplace: the last version.
    version: Option<u64>,
    bought: (u64, u64),
    item: u64,
    units: u64,
    needs_shipping: bool,
    is_shipped: bool,
    is_cancelled: bool,
}

struct Merchant {
    shop: Shop,
    draws: Draws,
    /// The units that really are there, and those that are promised, by item.
    shelf: [u64; 3],
    promised: [u64; 3],
    part: u64,
    orders: Vec<Order>,
    log: Vec<String>,
}

impl Merchant {
    fn new(seed: u64, level: Level) -> Self {
        let mut shop = Shop::new(&[3, 6, 0]);
        shop.set_level(level);
        shop.ok(shipments(true));
        shop.ok(edit_profile(TICKET, |profile| profile.requires_shipping = Some(false)));
        shop.ok(edit_profile(KIT, |profile| profile.parts = Some(vec![NewPart::new(GOODS, 2)])));
        Self {
            shop,
            draws: Draws(seed),
            shelf: [0, 3, 6],
            promised: [0; 3],
            part: GOODS,
            orders: Vec::new(),
            log: Vec::new(),
        }
    }

    fn tell(&mut self, action: Action) -> Outcome {
        self.log.push(format!("{action:?}"));
        self.shop.act(action)
    }

    fn is_live(&self, item: u64) -> bool {
        self.shop.replica.catalogue.view.item(item).is_some()
    }

    fn to_ship(&self, item: u64) -> u64 {
        let open = self.orders.iter().filter(|order| order.needs_shipping && !order.is_shipped && !order.is_cancelled);
        open.filter(|order| order.item == item).map(|order| order.units).sum()
    }

    fn unsold(&self, item: u64) -> u64 {
        (self.shelf[item as usize] + self.promised[item as usize]).saturating_sub(self.to_ship(item))
    }

    fn step(&mut self, properties: &[Property]) -> Result<(), String> {
        let item = self.draws.pick(&[GOODS, TICKET]);
        let number = self.orders.len().saturating_sub(1 + self.draws.below(3) as usize);
        match self.draws.below(12) {
            0..=2 => self.sell(),
            3 => self.receive(item),
            4..=6 => {
                let property = self.draws.pick(properties);
                self.change(item, property);
            }
            _ if self.orders.is_empty() || self.orders[number].is_cancelled => {}
            7..=8 => self.ship(number)?,
            9 => self.report_again(number, false),
            10 => self.cancel(number),
            _ => self.take_back_at_till(number),
        }
        [GOODS, TICKET].into_iter().try_for_each(|item| self.check(item))
    }

    fn sell(&mut self) {
        let bought = (self.draws.pick(&[GOODS, TICKET, KIT]), 1 + self.draws.below(2));
        let (item, units) = if bought.0 == KIT { (self.part, 2 * bought.1) } else { bought };
        if !self.is_live(item) || self.unsold(item) < units {
            return;
        }
        let version = self.draws.one_in(2).then_some(1);
        let sale = report(&self.orders.len().to_string(), 1, &[line(bought.0, bought.1, 0, 0)]);
        let needs_shipping = self.shop.replica.catalogue.view.requires_shipping(item);
        let (Outcome::Placed(details) | Outcome::Reported(details)) =
            self.tell(version.map_or(buy(&[bought]), |_| sale))
        else {
            return;
        };
        if !needs_shipping {
            self.shelf[item as usize] -= units;
        }
        let id = details.order.id;
        self.orders.push(Order {
            id,
            version,
            bought,
            item,
            units,
            needs_shipping,
            is_shipped: false,
            is_cancelled: false,
        });
    }

    fn receive(&mut self, item: u64) {
        let at = item as usize;
        if self.promised[at] == 0 && self.tell(promise(item, None, 4, false)).took_effect() {
            self.promised[at] = 4;
        } else if self.tell(arrive(item, None, 4, None)).took_effect() {
            self.promised[at] = 0;
            self.shelf[at] += 4;
        }
    }

    /// The store may refuse a change, for example while units are promised.
    fn change(&mut self, item: u64, property: Property) {
        let is_on = self.draws.one_in(2);
        let number = self.draws.below(100);
        let action = match property {
            Property::Tracked => edit_profile(item, |profile| profile.tracked = Some(is_on)),
            Property::RequiresShipping => edit_profile(item, |profile| profile.requires_shipping = Some(is_on)),
            Property::Live if number < 20 => Action::WithdrawItem(Withdrawal::new(item, None)),
            Property::Live => return,
            Property::Parts => edit_profile(KIT, |profile| profile.parts = Some(vec![NewPart::new(item, 2)])),
            Property::OnSale => edit_profile(item, |profile| profile.on_sale = Some(is_on)),
            Property::Sku => edit_profile(item, |profile| profile.sku = Some(Some(number.to_string().into()))),
            Property::Price => edit(item, |patch| patch.cost = Some(number)),
            Property::Limit => edit(item, |patch| patch.per_customer = Some(is_on.then_some(3))),
        };
        if self.tell(action).took_effect() && property == Property::Parts {
            self.part = item;
        }
    }

    fn ship(&mut self, number: usize) -> Result<(), String> {
        let Order { id, item, units, needs_shipping, .. } = self.orders[number];
        if self.tell(ship(id, &[], None)).took_effect() {
            let left = self.shelf[item as usize].checked_sub(units).filter(|_| needs_shipping);
            self.shelf[item as usize] = left.ok_or(format!("order {number} has shipped units that are not there"))?;
            self.orders[number].is_shipped = true;
        }
        Ok(())
    }

    fn report_again(&mut self, number: usize, cancelled: bool) {
        let Order { version: Some(version), bought: (item, quantity), .. } = &mut self.orders[number] else { return };
        *version += 1;
        let lines = [line(*item, *quantity, 0, 0)];
        let action = report_with(&number.to_string(), *version, &lines, |report| report.cancelled = cancelled);
        assert_eq!(reported(self.tell(action)).order.id, channel_order_id("etsy", &number.to_string()));
    }

    /// The web shop gets a shipped parcel back. A customer of the marketplace keeps it.
    fn cancel(&mut self, number: usize) {
        let Order { id, version, item, units, needs_shipping, is_shipped, .. } = self.orders[number];
        if version.is_some() {
            self.report_again(number, true);
        } else {
            assert!(self.tell(cancel(id, Some(true))).took_effect());
        }
        if !needs_shipping || (is_shipped && version.is_none()) {
            self.shelf[item as usize] += units;
        }
        self.orders[number].is_cancelled = true;
    }

    /// A kit comes back with the parts that it was sold with. After a warning, the merchant counts.
    fn take_back_at_till(&mut self, number: usize) {
        let Order { bought: (bought, quantity), item, units, needs_shipping, is_shipped, .. } = self.orders[number];
        if bought != KIT || (needs_shipping && !is_shipped) || !self.is_live(item) || !self.is_live(self.part) {
            return;
        }
        let mut negative = line(KIT, 0, 0, 0);
        negative.taken_back = quantity;
        let order = reported(self.tell(report(&format!("till-{number}"), 1, &[negative])));
        self.shelf[item as usize] += units;
        self.orders[number].is_cancelled = true;
        if order.warnings.iter().any(|warning| warning.kind == WarningKind::PartsChanged) {
            for item in [item, self.part] {
                assert!(self.tell(count_short(item, None, self.shelf[item as usize])).took_effect());
            }
        }
    }

    fn check(&self, item: u64) -> Result<(), String> {
        let catalogue = &self.shop.replica.catalogue;
        let stock = catalogue.selling.stock_at(&catalogue.view, item, &"main".into());
        let mut shown = vec![stock.committed];
        let mut real = vec![self.to_ship(item)];
        if catalogue.view.is_stocked(item) {
            shown.extend([stock.available, stock.on_shelf()]);
            real.extend([self.unsold(item), self.shelf[item as usize]]);
        }
        if shown != real {
            return Err(format!("item {item}: to ship, free and on the shelf are {shown:?}, not {real:?}"));
        }
        Ok(())
    }
}

fn first_violation(level: Level, properties: &[Property]) -> Option<String> {
    seeds().find_map(|seed| {
        let mut merchant = Merchant::new(seed, level);
        let violation = (0..STEPS).try_for_each(|_| merchant.step(properties)).err()?;
        Some(format!("seed {seed}: {violation}\n{}", merchant.log.join("\n")))
    })
}

#[test]
fn no_change_of_an_item_makes_its_stock_wrong() {
    let all = [HARMFUL, HARMLESS].concat();
    for properties in HARMFUL.chunks(1).chain([&HARMFUL[..], &all[..]]) {
        if let Some(violation) = first_violation(Level::NEWEST, properties) {
            panic!("{properties:?}: {violation}");
        }
    }
}

#[test]
fn the_model_finds_each_fault_of_level_ten() {
    assert_eq!(first_violation(Level::Ten, &HARMLESS), None);
    for property in HARMFUL {
        let violation = first_violation(Level::Ten, &[property]).unwrap_or_else(|| panic!("{property:?} did no harm"));
        println!("{property:?}: {}", violation.lines().next().unwrap());
    }
}
