//! What the customers and the seller of a limited sale saw. It is dated by revisions, so clocks and slow machines do
//! not matter.

use std::time::Duration;

use jiff::Timestamp;
use serde::Deserialize;
use uuid::Uuid;

use super::{Item, Revision};

/// The `state` of a place or a hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlaceState {
    /// It is in the list.
    Waiting,
    /// It has become a hold, which may have ended since.
    #[serde(alias = "ended")]
    Held,
    /// It can never be served.
    SoldOut,
    /// Its `wait_seconds` are over.
    TimedOut,
}

/// A place or a hold in a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub struct PlaceView {
    pub state: PlaceState,
    /// When the place joined, or the hold got its units.
    pub revision: Revision,
    /// Its ticket, once it is drawn.
    pub ticket: Option<u64>,
    /// Its position, while it waits with a ticket.
    pub position: Option<u64>,
}

/// An acknowledged place, or a hold that never waited.
#[derive(Debug, Clone)]
pub struct Place {
    pub id: Uuid,
    /// The units that it wants.
    pub quantity: u64,
    /// Whether it has `wait_seconds`.
    pub may_time_out: bool,
    /// When it was acknowledged, since the start of the load.
    pub acknowledged: Duration,
    /// The acknowledgement. That of a retry can have any state.
    pub first: PlaceView,
    /// Later reads with their ascending revisions, all before its customer left or bought. `None` is a 404.
    pub reads: Vec<(Revision, Option<PlaceView>)>,
    /// Whether its hold had given the units back before it was bought.
    pub lapsed: bool,
}

/// A request to join that got `out-of-stock`.
#[derive(Debug, Clone, Copy)]
pub struct Rejection {
    /// The units that it wanted.
    pub quantity: u64,
    /// A revision from before the request.
    pub after: Revision,
    /// The revision of the response.
    pub revision: Revision,
}

/// The times in a response of `/waiting-list`.
#[derive(Debug, Clone, Copy)]
pub struct ListRead {
    /// The revision of the response.
    pub revision: Revision,
    /// Present until the opening.
    pub opens_at: Option<Timestamp>,
    /// Present from the opening on.
    pub opened_at: Option<Timestamp>,
    /// Whether the seller had asked for the opening by then.
    pub open_requested: bool,
}

/// The revisions around a pause of a sale.
#[derive(Debug, Clone, Copy)]
pub struct Pause {
    /// It had not begun at the first of these, and had at the second.
    pub began: [Revision; 2],
    /// It had not ended at the first of these, and had at the second.
    pub ended: [Revision; 2],
}

impl Pause {
    /// Whether it certainly lasted from `first` to `last`.
    pub fn covers(&self, first: Revision, last: Revision) -> bool {
        self.began[1] <= first && last <= self.ended[0]
    }

    /// Whether it may have lasted at some revision from `first` to `last`.
    pub fn touches(&self, first: Revision, last: Revision) -> bool {
        self.began[0] <= last && first <= self.ended[1]
    }
}

/// One sale. Its item has an opening time from the start, and its seller never removes stock.
#[derive(Debug, Clone, Default)]
pub struct LimitedSale {
    pub item: Item,
    pub places: Vec<Place>,
    /// Those who could not join.
    pub rejections: Vec<Rejection>,
    /// The seller's reads, in order.
    pub lists: Vec<ListRead>,
    /// The times when it was not on sale.
    pub pauses: Vec<Pause>,
    /// The available units at some revisions.
    pub available: Vec<(Revision, u64)>,
}

impl Place {
    /// The acknowledgement, and then each read that found it.
    pub fn views(&self) -> impl Iterator<Item = PlaceView> {
        std::iter::once(self.first).chain(self.reads.iter().filter_map(|(_, view)| *view))
    }

    /// The revisions of the reads whose result satisfies `test`.
    pub fn read_at(&self, test: impl Fn(PlaceView) -> bool) -> impl Iterator<Item = Revision> {
        self.reads.iter().filter(move |(_, view)| view.is_some_and(&test)).map(|(revision, _)| *revision)
    }

    /// Its ticket, if it was seen with one.
    pub fn ticket(&self) -> Option<u64> {
        self.views().find_map(|view| view.ticket)
    }

    /// When it joined. A hold does not tell.
    pub fn joined(&self) -> Option<Revision> {
        (self.first.state != PlaceState::Held).then_some(self.first.revision)
    }

    /// When it got its units, if its customer has seen that.
    pub fn served(&self) -> Option<Revision> {
        self.views().find(|view| view.state == PlaceState::Held).map(|view| view.revision)
    }

    /// Whether it certainly waited from before `revision` until after it.
    pub fn waited_through(&self, revision: Revision) -> bool {
        self.joined().is_some_and(|joined| joined < revision)
            && (self.served().is_some_and(|served| served > revision)
                || self.read_at(|view| view.state == PlaceState::Waiting).any(|read| read >= revision))
    }
}
