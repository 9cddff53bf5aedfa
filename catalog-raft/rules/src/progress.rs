//! The phase that [`Catalogue::apply_observed`](crate::Catalogue::apply_observed) has reached in a log entry. A replica
//! uses it to report which command caused a panic.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// The store's clock is advanced, and expired holds are ended.
    BeforeCommands,
    /// The command at this index in the log entry is being answered.
    Command(usize),
    /// Waiting lists are served, kits are updated from their parts, and the log entry's rows are built.
    AfterCommands,
}
