//! This program's version. Only each program's `main` reads the commit id at build time, so that a new commit does not
//! recompile the libraries.

use std::sync::OnceLock;

/// The version without the commit.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// The length of a full commit id.
const MAX_COMMIT: usize = 40;

static TEXT: OnceLock<String> = OnceLock::new();

/// Records the commit that this program was built from, if the build knew it.
pub fn set_commit(commit: Option<&str>) {
    TEXT.get_or_init(|| with_commit(commit.unwrap_or_default()));
}

/// The version, with the commit as SemVer build metadata: `1.0.0+8f07379abc`.
pub fn text() -> &'static str {
    TEXT.get().map_or(RELEASE, String::as_str)
}

/// The commit that this program was built from, if known.
pub fn commit() -> Option<&'static str> {
    Some(text().split_once('+')?.1)
}

fn with_commit(commit: &str) -> String {
    let commit: String =
        commit.chars().filter(|c| c.is_ascii_alphanumeric() || ".-".contains(*c)).take(MAX_COMMIT).collect();
    if commit.is_empty() { RELEASE.to_owned() } else { format!("{RELEASE}+{commit}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commit_is_optional() {
        assert_eq!(with_commit(""), RELEASE);
        assert_eq!(with_commit("8f07379-dirty\n"), format!("{RELEASE}+8f07379-dirty"));
    }
}
