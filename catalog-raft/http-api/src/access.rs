//! Who may use a route, and which kinds of servers have it.

/// Who may use a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Anybody: probes, and the page, which must load before it can ask for a token.
    Public,
    /// Clients on the server's machine, and the right `operate`.
    Monitor,
    /// The right `browse`.
    Browse,
    /// The right `read`.
    Read,
    /// The right `read` or `buy`: one order or hold, for a client that knows its id.
    ReadById,
    /// The right `buy`.
    Buy,
    /// The right `buy`, with a line in the audit log: returns and cancellations.
    UndoSale,
    /// The right `edit`.
    Edit,
    /// The right `operate`.
    Operate,
    /// The rights `operate` and `read`: a subscription sends what they can read to any allowed address.
    Webhooks,
}

/// A kind of server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Server {
    /// A front end.
    Frontend,
    /// An order server.
    Order,
    /// A catalog replica.
    Replica,
}
