//! Draws the commands of the recorded histories. The digests depend on each draw, so this file must not change, and it
//! shares no builder with other tests.

use catalog_model::{
    Buyer, Existing, GuardedLine, Line, MAX_NUMBER, OrderId,
    v2::{
        Action, Cancellation, ChannelLine, ChannelReport, CountRow, Erasure, HoldPurchase, ItemPatch, LocationChange,
        LocationCode, NewHold, NewItem, NewPart, ProfilePatch, Purchase, Reallocation, Refund, Return, Sells, Shipment,
        ShipmentChange, ShopPatch, Sourcing, StockCount, Transfer, Wait, Withdrawal, channel_order_id,
    },
};

use crate::tests::draws::Draws;

const CODES: [&str; 3] = ["main", "east", "west"];
const ITEMS: u64 = 4;

pub(in crate::tests) struct Actions {
    pub draws: Draws,
    pub orders: Vec<OrderId>,
    pub holds: Vec<OrderId>,
    /// The newest version of each of the channel's orders.
    reports: [Option<ChannelReport>; 3],
    has_huge_numbers: bool,
}

impl Actions {
    pub fn new(seed: u64) -> Self {
        let mut draws = Draws(seed);
        let has_huge_numbers = draws.one_in(8);
        Self { draws, orders: Vec::new(), holds: Vec::new(), reports: Default::default(), has_huge_numbers }
    }

    pub fn first_items(&mut self) -> Vec<Action> {
        let row = |number| NewItem::new(Some(number), "Item".into(), "t".into(), 100 * number, self.draws.below(9));
        (1..ITEMS).map(row).map(Action::AddItem).collect()
    }

    pub fn settings(&mut self) -> Vec<Action> {
        let mut patch = ShopPatch::new();
        patch.shipments = Some(!self.draws.one_in(5));
        let mut actions = vec![Action::ChangeShop(patch)];
        for code in &CODES[1..=self.draws.pick(&[0, 1, 2, 2])] {
            actions.push(Action::ChangeLocation(LocationChange::new((*code).into())));
        }
        actions
    }

    pub fn next(&mut self) -> Action {
        match self.draws.below(100) {
            0..=13 => Action::Buy(self.order()),
            14..=21 => self.hold(),
            22..=27 => self.end_of_hold(),
            28..=35 => self.shipment(),
            36..=38 => self.shipment_change(),
            39..=42 => self.reallocation(),
            43..=49 => self.take_back(),
            50..=52 => self.cancellation(),
            53..=64 => self.report(),
            65..=72 => self.count(),
            73..=81 => self.delivery(),
            82..=89 => self.profile_change(),
            90..=91 => self.transfer(),
            92..=94 => self.location_change(),
            _ => self.rare(),
        }
    }

    fn item(&mut self) -> u64 {
        self.draws.pick(&[1, 1, 1, 2, 2, 3, ITEMS])
    }

    fn units(&mut self, most: u64) -> u64 {
        if self.has_huge_numbers && self.draws.one_in(6) {
            return MAX_NUMBER / self.draws.pick(&[1, 2, 3]) - self.draws.below(9);
        }
        1 + self.draws.below(most)
    }

    fn code(&mut self) -> LocationCode {
        self.draws.pick(&CODES).into()
    }

    fn maybe<T>(&mut self, one_in: u64, draw: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.draws.one_in(one_in).then(|| draw(self))
    }

    fn flag(&mut self) -> bool {
        self.draws.one_in(2)
    }

    fn recent(draws: &mut Draws, ids: &[OrderId]) -> OrderId {
        let back = draws.below(4) as usize;
        ids.iter().rev().nth(back).or(ids.last()).copied().unwrap_or(channel_order_id("etsy", "0"))
    }

    fn recent_order(&mut self) -> OrderId {
        Self::recent(&mut self.draws, &self.orders)
    }

    fn lines(&mut self, count: u64) -> Vec<Line> {
        (0..count).map(|_| Line { item_number: self.item(), quantity: self.units(2) }).collect()
    }

    /// Mostly none, which means all that are left.
    fn lines_of_order(&mut self) -> Vec<Line> {
        let count = self.draws.pick(&[0, 0, 1]);
        self.lines(count)
    }

    fn purchase(&mut self) -> Purchase {
        let count = self.draws.pick(&[1, 1, 2]);
        let guarded = |Line { item_number, quantity }| GuardedLine { item_number, quantity, max_unit_cost: None };
        let mut purchase = Purchase::new(self.lines(count).into_iter().map(guarded).collect(), Buyer::default());
        purchase.buyer.customer = self.maybe(3, |it| it.draws.pick(&["a", "b", "c"]).into());
        purchase.discount = self.maybe(10, |it| it.draws.below(50));
        purchase.sourcing = self.maybe(5, |it| {
            let mut sourcing = Sourcing::new();
            sourcing.locations.push(it.code());
            Box::new(sourcing)
        });
        purchase
    }

    fn order(&mut self) -> Purchase {
        let mut purchase = self.purchase();
        purchase.shipped = self.draws.one_in(4);
        purchase.ahead = self.draws.one_in(8);
        purchase
    }

    fn hold(&mut self) -> Action {
        let mut hold = NewHold::new(self.purchase(), self.draws.pick(&[1, 10, 600]));
        hold.replaces = self.maybe(5, |it| Self::recent(&mut it.draws, &it.holds));
        if self.draws.one_in(3) {
            hold.purchase.lines.truncate(1);
            hold.purchase.sourcing = None;
            hold.purchase.buyer.customer = Some(self.draws.below(9).to_string().into());
            hold.wait = Some(Wait::new(5, None));
        }
        Action::Hold(hold)
    }

    fn end_of_hold(&mut self) -> Action {
        let hold = Self::recent(&mut self.draws, &self.holds);
        let mut purchase = HoldPurchase::new(hold);
        purchase.shipped = self.flag();
        match self.draws.below(9) {
            0..=2 => Action::BuyHold { hold },
            3 => Action::BuyHoldWith(purchase),
            4 => Action::BuyHoldAhead(purchase),
            5 => Action::ExtendHold { hold, seconds: 20 },
            6 => Action::Cancel(Cancellation::new(hold)),
            7 => Action::Erase(Erasure::new(vec![hold])),
            _ => Action::ReleaseHold { hold },
        }
    }

    fn shipment(&mut self) -> Action {
        let mut shipment = Shipment::new(self.recent_order(), self.lines_of_order());
        shipment.location = self.maybe(3, Self::code);
        shipment.from = self.maybe(6, Self::code);
        Action::Ship(shipment)
    }

    fn shipment_change(&mut self) -> Action {
        let mut change = ShipmentChange::new(self.recent_order(), self.draws.pick(&[1, 1, 2]));
        change.reference = self.maybe(5, |_| Some("parcel".into()));
        change.cancel = change.reference.is_none();
        Action::ChangeShipment(change)
    }

    fn reallocation(&mut self) -> Action {
        Action::Reallocate(Reallocation::new(self.recent_order(), self.code(), self.lines_of_order(), self.flag()))
    }

    fn take_back(&mut self) -> Action {
        let mut units = Return::new(self.recent_order(), self.lines_of_order(), !self.draws.one_in(3));
        units.location = self.maybe(3, Self::code);
        units.unshipped = self.draws.one_in(4);
        Action::Return(units)
    }

    fn cancellation(&mut self) -> Action {
        let mut cancellation = Cancellation::new(self.recent_order());
        cancellation.restock_shipped = self.maybe(3, Self::flag);
        Action::Cancel(cancellation)
    }

    fn channel_line(&mut self) -> ChannelLine {
        let mut line = ChannelLine::new(self.units(4));
        line.item_number = Some(self.item());
        line.unit_cost = self.maybe(2, |it| it.draws.pick(&[0, 1, 90]));
        line.location = self.maybe(6, Self::code);
        if self.draws.one_in(8) {
            line.taken_back = std::mem::take(&mut line.quantity);
        }
        line
    }

    fn report(&mut self) -> Action {
        let number = self.draws.below(3) as usize;
        let first = || ChannelReport::new("etsy".into(), number.to_string().into(), 0, Vec::new());
        let mut report = self.reports[number].take().unwrap_or_else(first);
        report.version += 1;
        for _ in 0..=self.draws.below(2) {
            self.edit(&mut report);
        }
        self.reports[number] = Some(report.clone());
        Action::ReportOrder(Box::new(report))
    }

    fn edit(&mut self, report: &mut ChannelReport) {
        if report.lines.is_empty() || (report.lines.len() < 3 && self.draws.one_in(5)) {
            return report.lines.push(self.channel_line());
        }
        let at = self.draws.below(report.lines.len() as u64) as usize;
        let line = &mut report.lines[at];
        match self.draws.below(10) {
            0..=2 => line.shipped = self.draws.below(line.quantity + 1),
            3..=4 => line.returned = self.draws.below(line.quantity + 1),
            5 => *line = self.channel_line(),
            6 => line.quantity += u64::from(line.taken_back == 0),
            7 => report.cancelled = !report.cancelled,
            8 => report.locations = Vec::from_iter(self.maybe(2, Self::code)),
            _ => drop(report.lines.remove(at)),
        }
    }

    fn signed_units(&mut self) -> i64 {
        self.units(4).cast_signed() * self.draws.pick(&[1, 1, -1])
    }

    fn count(&mut self) -> Action {
        let mut rows = Vec::new();
        for _ in 0..self.draws.pick(&[1, 1, 2, 2]) {
            let mut row = CountRow::new(self.item(), self.units(6) - 1);
            row.location = (!self.draws.one_in(4)).then(|| self.code());
            row.add_quantity = self.maybe(4, Self::signed_units);
            row.promised = row.add_quantity.is_some() && self.flag();
            row.is_shelf = row.add_quantity.is_none() && !self.draws.one_in(3);
            rows.push(row);
        }
        let mut count = StockCount::new(rows);
        count.end_holds = self.flag();
        count.accept_shortage = self.flag();
        Action::CountStock(count)
    }

    fn delivery(&mut self) -> Action {
        let mut patch = ItemPatch::new(self.item());
        patch.add_quantity = Some(self.signed_units());
        patch.location = self.maybe(2, Self::code);
        patch.promised = self.draws.one_in(3);
        patch.accept_shortage = patch.promised && self.flag();
        patch.arrived = self.maybe(6, Self::flag);
        Action::ChangeItem(patch)
    }

    fn profile(&mut self, item_number: u64) -> Box<ProfilePatch> {
        let mut profile = ProfilePatch::new();
        match self.draws.below(10) {
            0..=5 => profile.tracked = Some(self.flag()),
            6..=7 => profile.requires_shipping = Some(self.flag()),
            8 => profile.sku = Some(Some(format!("SKU-{}", item_number % 2).into())),
            _ => profile.on_sale = Some(!self.draws.one_in(3)),
        }
        if item_number > 2 && self.flag() {
            let parts = (1..=self.draws.below(3)).map(|part| NewPart::new(part, part));
            profile.parts = Some(parts.collect());
        }
        Box::new(profile)
    }

    fn profile_change(&mut self) -> Action {
        let mut patch = ItemPatch::new(self.item());
        patch.profile = Some(self.profile(patch.item_number));
        patch.add_quantity = self.maybe(6, Self::signed_units);
        Action::ChangeItem(patch)
    }

    fn transfer(&mut self) -> Action {
        let count = 1 + self.draws.below(2);
        Action::Transfer(Transfer::new(self.code(), self.code(), self.lines(count)))
    }

    fn location_change(&mut self) -> Action {
        let mut change = LocationChange::new(self.code());
        change.sells = Some(self.draws.pick(&[Sells::Always, Sells::Always, Sells::WhenNamed, Sells::Never]));
        change.remove = self.draws.one_in(4);
        Action::ChangeLocation(change)
    }

    fn new_item(&mut self) -> NewItem {
        let item_number = self.draws.pick(&[1, ITEMS, ITEMS]);
        let mut row = NewItem::new(Some(item_number), "Item".into(), "t".into(), 150, self.draws.pick(&[0, 5]));
        row.profile = self.maybe(2, |it| it.profile(item_number));
        row.elsewhere.extend(self.maybe(3, |it| (it.code(), it.units(4))));
        row
    }

    fn rare(&mut self) -> Action {
        match self.draws.below(10) {
            0..=1 => Action::AddItem(self.new_item()),
            2..=3 => Action::ImportItems { items: vec![self.new_item()], existing: Existing::Update },
            4..=5 => {
                let mut withdrawal = Withdrawal::new(self.item(), None);
                withdrawal.end_holds = self.flag();
                Action::WithdrawItem(withdrawal)
            }
            6..=7 => Action::Refund(Refund::new(self.recent_order(), 30)),
            8 => {
                let mut patch = ItemPatch::new(self.item());
                patch.per_customer = Some(self.maybe(2, |_| 3));
                patch.cost = Some(70);
                Action::ChangeItem(patch)
            }
            _ => self.settings().swap_remove(0),
        }
    }
}
