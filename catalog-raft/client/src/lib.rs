//! The Rust client of the catalog: commands, outcomes, reads and changes, and a [client](client::CatalogClient) that
//! finds the leader and retries requests. The commands, outcomes and reads are in [`v2`].
//!
//! Everything in this reference keeps working in the next release, unless its changelog has an upgrade step. The crates
//! that it re-exports from are internal.

#![warn(missing_docs)]

#[cfg(test)]
mod golden;

pub use catalog_model::{
    Buyer, Change, CommandId, Event, Existing, GuardedLine, Hold, InvalidKey, Item, ItemNumber, KeyOrigin, Line,
    MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_HOLDS, MAX_IMPORT, MAX_LINES, MAX_NAMED_ROWS, MAX_NUMBER, MAX_QUERY,
    MAX_QUERY_WORDS, MAX_TITLE, MAX_TOPIC, NodeId, Order, OrderId, OrderLine, Revision, Stock, TakenRow, Version,
};

/// The client that sends commands and reads to the catalog's replicas.
pub mod client {
    pub use catalog_net::client::{CatalogClient, Error, MAX_REPLICAS, Options, ReplicaAddress};
}

/// Connections, with or without TLS.
pub mod net {
    pub use catalog_net::Transport;
}

/// The consistency of reads, the refusals of requests, and their limits.
pub mod protocol {
    pub use catalog_model::protocol::{CHUNK, MAX_SUBMIT, ReadAt, Refusal};
}

/// The extensible types for commands, outcomes and reads. Create a struct with `new`, then set its optional fields.
pub mod v2 {
    pub use catalog_model::v2::{
        Absence, Action, Allocation, Answer, Basket, BasketFault, BasketLine, BasketRefusal, Blocked, Cancellation,
        ChangeCursor, ChangePage, ChangeQuery, ChangedItem, ChannelLine, ChannelOrder, ChannelReport, Closed, Command,
        CountRow, Credits, Cursor, DEFAULT_CLAIM_SECONDS, Data, EntryKind, Erasure, ErasurePreviewQuery, ErasureRun,
        ErasureSurvey, Fulfilment, HoldDetails, HoldFilter, HoldPurchase, HoldQuery, HoldRelease, HoldState, Holder,
        HoldsReleased, InvalidChangeCursor, InvalidCursor, ItemDetails, ItemPatch, ItemQuery, ItemSales, ItemSummary,
        ItemValues, JournalEntry, JournalLine, JournalPage, JournalQuery, KitPart, LineCredit, LineOptions, LineReturn,
        LineSkus, LineTerms, Location, LocationChange, LocationCode, LocationStock, MAIN, MAX_ATTRIBUTE_BYTES,
        MAX_COUNT_ROWS, MAX_ERASE_AFTER_DAYS, MAX_ERASED_IDS, MAX_GRACE_SECONDS, MAX_IDENTIFIER, MAX_KITS_OF_PART,
        MAX_LINE_ID, MAX_LOCATION_CODE, MAX_LOCATION_CODES, MAX_LOCATIONS, MAX_NAMED_TEXTS, MAX_OPTION_BYTES,
        MAX_PARTS, MAX_PLACES, MAX_REASON, MAX_REFERENCES, MAX_ROWS, MAX_SHIPMENT_LINES, MAX_SHIPMENTS,
        MAX_SUMMARY_TOPICS, MAX_WAIT_SECONDS, MAX_WARNINGS, MatchedLine, NamedTexts, NewHold, NewItem, NewPart,
        NotOwner, Opening, OrderDetails, OrderQuery, OrderState, OrderWarning, Outcome, PastShelf, PastStock,
        PastStockQuery, Profile, ProfilePatch, Purchase, QuantityUpdate, ReadAnswer, ReadScope, Reallocation, Refund,
        RetentionStatus, Return, RowFault, SALES_STEP_MS, SaleFilter, SaleState, Sales, SalesQuery, Sells, ShelfChange,
        Shipment, ShipmentChange, ShipmentRecord, Shipping, Shop, ShopPatch, SkuLine, Sort, SortField, Sourcing,
        StockCount, Submitted, Sum, Terms, Totals, Transfer, Transferred, UnrecognizedOutcome, Wait, WaitingList,
        WarehouseCount, WarehouseFault, WarehouseRefusal, WarehouseStock, WarningKind, Withdrawal, channel_order_id,
        is_location_code,
    };
}

/// A stream of item changes, delivered as they are committed.
pub mod watch {
    pub use catalog_net::watch::{Update, Watch};
}
