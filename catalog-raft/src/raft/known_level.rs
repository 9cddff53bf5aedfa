//! The newest feature level that this program supports. Debug builds can pretend to be the previous release, for tests.

use std::sync::LazyLock;

use catalog_rules::Level;

/// The environment variable that overrides the newest supported feature level in debug builds.
const PRETENDED: &str = "CATALOG_TEST_NEWEST_LEVEL";

/// The newest feature level that this program supports.
pub fn newest_level() -> Level {
    static NEWEST: LazyLock<Level> = LazyLock::new(|| {
        let pretended = if cfg!(debug_assertions) { std::env::var(PRETENDED).ok() } else { None };
        let level = pretended.and_then(|number| Level::of(number.parse().ok()?)).unwrap_or(Level::NEWEST);
        assert!(level >= Level::OLDEST_LIVE, "{PRETENDED} must name a live level");
        level
    });
    *NEWEST
}
