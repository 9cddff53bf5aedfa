//! Tells the patches beside this file which planted bug is on. `.ci/build/mutants` adds this module to `catalog-model`
//! in the copy of the sources that it patches.

use std::{env, sync::OnceLock};

/// Has the name of the variant that is on. Without it, or when it is empty, nothing is broken.
pub const VARIABLE: &str = "CATALOG_MUTANT";

/// Whether the store is to be broken in this way.
pub fn is_on(name: &str) -> bool {
    static CHOSEN: OnceLock<String> = OnceLock::new();
    CHOSEN.get_or_init(|| env::var(VARIABLE).unwrap_or_default()) == name
}
