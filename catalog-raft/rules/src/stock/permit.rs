//! Keeps other modules from changing stock.

/// An argument of each method outside `stock` that can change a figure of stock. Only `stock` can create a permit.
pub(crate) struct Permit(pub(super) ());

#[cfg(test)]
impl Permit {
    pub const OF_TESTS: Self = Self(());
}
