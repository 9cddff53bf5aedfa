//! The Rust client of the catalog: commands, outcomes, reads and changes, and a [client](client::CatalogClient) that
//! finds the leader and retries requests. New programs should use the types in [`v2`].
//!
//! Everything that this crate exports keeps working in all later releases. The crates that it re-exports from are
//! internal.

#![warn(missing_docs)]

#[cfg(test)]
mod golden;

pub use catalog_model::{
    Action, Answer, Buyer, Change, Command, CommandId, Event, Existing, FullOrder, GuardedLine, Hold, InvalidKey, Item,
    ItemNumber, KeyOrigin, Line, MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_HOLDS, MAX_IMPORT, MAX_LINES, MAX_NAMED_ROWS,
    MAX_NUMBER, MAX_QUERY, MAX_QUERY_WORDS, MAX_TITLE, MAX_TOPIC, NewItem, NodeId, Order, OrderId, OrderLine, Outcome,
    Purchase, Revision, Stock, TakenRow, Version, check_query, record, words,
};

/// Combines individual requests into batches.
pub mod batch {
    pub use catalog_net::batch::{APART, Batcher, Limits, NoResult};
}

/// The client that sends commands and reads to the catalog's replicas.
pub mod client {
    pub use catalog_net::client::{
        BackupPart, BackupStream, CatalogClient, Error, MAX_REPLICAS, Options, ReadAnswer, ReplicaAddress, Submitted,
        incarnation_of, members_of,
    };

    /// The old name of [`CatalogClient`].
    #[deprecated(note = "renamed to CatalogClient")]
    pub type Catalog = CatalogClient;
    /// The old name of [`ReplicaAddress`].
    #[deprecated(note = "renamed to ReplicaAddress")]
    pub type Peer = ReplicaAddress;
}

/// Counters for the batches that a client sends.
pub mod deliveries {
    pub use catalog_net::deliveries::Deliveries;
}

/// Frames on a replica's peer port, and the handshake that opens a connection.
pub mod frame {
    pub use catalog_model::{
        encoding::{decode, decode_first, encode, encode_onto, encode_with_room},
        frame::{Frame, MAX_PAYLOAD, put_frame, take_frame},
    };
    pub use catalog_net::frame::{
        Connected, FrameReader, HANDSHAKE, HELLO_TIMEOUT, Hello, MAGIC, MAX_CHUNK, MAX_HANDSHAKE, MAX_REQUEST, Purpose,
        RAFT_VERSION, ReplicaProgram, VERSION, Welcome, accept, answer_hello, connect, connect_over, welcome,
        write_frame,
    };
}

/// Histograms of times and sizes.
pub mod histogram {
    pub use catalog_net::histogram::Histogram;
}

/// Sockets, with or without TLS.
pub mod net {
    pub use catalog_net::{
        OwnedReadHalf, OwnedWriteHalf, Port, Stream, TcpListener, TcpStream, Transport, connect, detect_dead_peer,
        detect_dead_peer as miss_soon, is_certificate_error, is_refusal_by_peer, send,
    };
}

/// Messages on connections for clients and watchers.
pub mod protocol {
    pub use catalog_model::protocol::{
        BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep, CHUNK, DIFFERS, Data, Envelope, LEADER, MAX_SUBMIT, Member,
        MemberChange, Members, Progress, REQUEST, RESPONSE, ReadAt, ReadScope, Refusal, Release, Request, Response,
        Rise, SnapshotAsked, Status, Upgrade, UpgradeStep, WATCH, WATCH_FROM, WATCH_IDLE_MS, WatchFrame, WatchFrom,
        events_frame,
    };

    /// The old name of [`ReadScope`].
    #[deprecated(note = "renamed to ReadScope")]
    pub type View = ReadScope;
}

/// The extensible types for commands, outcomes and reads. Create a struct with `new`, then set its optional fields.
pub mod v2 {
    pub use catalog_model::v2::{
        Absence, Action, Allocation, Answer, Basket, BasketFault, BasketLine, BasketRefusal, Blocked, Cancellation,
        ChangeCursor, ChangePage, ChangeQuery, ChangedItem, ChannelLine, ChannelOrder, ChannelReport, Command,
        CountRow, Credits, Cursor, DEFAULT_CLAIM_SECONDS, Data, EntryKind, Erasure, ErasurePreviewQuery, ErasureRun,
        ErasureSurvey, FIRST_LEVEL, Fulfilment, HoldDetails, HoldFilter, HoldPurchase, HoldQuery, HoldRelease,
        HoldState, Holder, HoldsReleased, InvalidChangeCursor, InvalidCursor, ItemDetails, ItemPatch, ItemQuery,
        ItemSales, ItemSummary, ItemValues, JournalEntry, JournalLine, JournalPage, JournalQuery, KitPart, LineCredit,
        LineOptions, LineReturn, LineSkus, LineTerms, Location, LocationChange, LocationCode, LocationStock, MAIN,
        MAX_ATTRIBUTE_BYTES, MAX_COUNT_ROWS, MAX_ERASE_AFTER_DAYS, MAX_ERASED_IDS, MAX_GRACE_SECONDS, MAX_IDENTIFIER,
        MAX_KITS_OF_PART, MAX_LINE_ID, MAX_LOCATION_CODE, MAX_LOCATION_CODES, MAX_LOCATIONS, MAX_NAMED_TEXTS,
        MAX_OPTION_BYTES, MAX_PARTS, MAX_PLACES, MAX_REASON, MAX_REFERENCES, MAX_ROWS, MAX_SHIPMENT_LINES,
        MAX_SHIPMENTS, MAX_SUMMARY_TOPICS, MAX_WAIT_SECONDS, MAX_WARNINGS, MatchedLine, NamedTexts, NewHold, NewItem,
        NewPart, Opening, OrderDetails, OrderQuery, OrderState, OrderWarning, Outcome, PastShelf, PastStock,
        PastStockQuery, Profile, ProfilePatch, Purchase, QuantityUpdate, REQUEST, RESPONSE, ReadAnswer, ReadScope,
        Reallocation, Refund, Request, Response, RetentionStatus, Return, RowFault, SALES_STEP_MS, SaleFilter,
        SaleState, Sales, SalesQuery, Sells, ShelfChange, Shipment, ShipmentChange, ShipmentRecord, Shipping, Shop,
        ShopPatch, SkuLine, Sort, SortField, Sourcing, StockCount, Submitted, Sum, Terms, Totals, Transfer,
        Transferred, UnrecognizedOutcome, Wait, WaitingList, WarehouseCount, WarehouseFault, WarehouseRefusal,
        WarehouseStock, WarningKind, Withdrawal, channel_order_id, is_location_code,
    };

    /// Conversions between the `v2` types and the frozen types in the crate's root.
    pub mod legacy {
        pub use catalog_model::v2::legacy::{Downgrade, OrderForm, ResponseForm};
    }
}

/// A stream of item changes, delivered as they are committed.
pub mod watch {
    pub use catalog_net::watch::{Update, Watch};
}
