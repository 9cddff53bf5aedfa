//! The rights that routes require, and the kinds of servers that can mount a route.

/// The rights that a client needs to use a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// No right is needed. This covers health probes, and the web page, which must load before it can ask for a token.
    Public,
    /// Allows clients on the server's own machine, and any other client that has the right `operate`.
    Monitor,
    Browse,
    Read,
    /// Requires the right `read` or `buy`. Used to read a single order or hold whose id the client already has.
    ReadById,
    Buy,
    /// Requires the rights `buy` and `edit`. Used for an order that bypasses an item's waiting list.
    BuyAhead,
    /// Requires the right `buy`, and records the request in the audit log. Used for returns and cancellations.
    UndoSale,
    /// Requires the rights `buy` and `price`, and records the request in the audit log.
    Refund,
    /// Requires the rights `buy` and `stock`, because an order reported by a sales channel can take more units than are
    /// in stock.
    Report,
    Edit,
    /// Requires the right `stock`. The right `edit` includes `stock`.
    Stock,
    Operate,
    /// Requires the rights `operate` and `read`, because a webhook subscription can send the store's data to any
    /// allowed address.
    Webhooks,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Server {
    Frontend,
    Order,
    Replica,
}
