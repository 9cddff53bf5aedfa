//! The newest level that this program knows. Programs built for tests can pretend to be of an earlier release.

use std::sync::LazyLock;

use catalog_rules::Level;

/// The environment variable with the level that a program built for tests knows.
const PRETENDED: &str = "CATALOG_TEST_NEWEST_LEVEL";

/// The newest level that this program knows.
pub fn newest_level() -> Level {
    static NEWEST: LazyLock<Level> = LazyLock::new(|| {
        let pretended = std::env::var(PRETENDED).ok().filter(|_| cfg!(debug_assertions));
        pretended.and_then(|number| Level::of(number.parse().ok()?)).unwrap_or(Level::NEWEST)
    });
    *NEWEST
}
