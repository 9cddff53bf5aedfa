//! How far [`Catalogue::apply_observed`](crate::Catalogue::apply_observed) has come in an entry. With that, a replica can
//! say which command caused a panic.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// Time passes, and holds end.
    BeforeCommands,
    /// The command at this position is answered.
    Command(usize),
    /// Waiting lists advance, kits follow their parts, and the entry's rows are made.
    AfterCommands,
}
