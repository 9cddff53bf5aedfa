//! Who may use a route, and which kinds of servers have it.

/// Who may use a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Anybody: probes, and the page, which must load before it can ask for a token.
    Public,
    /// Clients on the server's machine, and the right `operate`.
    Monitor,
    Browse,
    Read,
    /// The right `read` or `buy`: one order or hold, for a client that knows its id.
    ReadById,
    Buy,
    /// The rights `buy` and `edit`: an order that goes ahead of a waiting list.
    BuyAhead,
    /// The right `buy`, with a line in the audit log: returns and cancellations.
    UndoSale,
    /// The rights `buy` and `price`, with a line in the audit log.
    Refund,
    /// The rights `buy` and `stock`: a channel's order, which can take units that are not there.
    Report,
    Edit,
    /// The right `stock`, which `edit` includes.
    Stock,
    Operate,
    /// The rights `operate` and `read`: a subscription sends what they can read to any allowed address.
    Webhooks,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Server {
    Frontend,
    Order,
    Replica,
}
