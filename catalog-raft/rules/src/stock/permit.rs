//! Keeps other modules from changing stock.

/// A token required by every method outside `stock` that can change a stock figure. Only `stock` can create a permit.
pub(crate) struct Permit(pub(super) ());

#[cfg(test)]
impl Permit {
    pub const OF_TESTS: Self = Self(());
}
