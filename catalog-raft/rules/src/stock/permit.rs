//! Keeps other modules from changing stock.

/// The methods of other modules that can change a figure of stock ask for this, and only `stock` can make one.
pub(crate) struct Permit(pub(super) ());

#[cfg(test)]
impl Permit {
    pub const OF_TESTS: Self = Self(());
}
