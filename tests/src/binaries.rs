//! Finds the programs under test. `cargo test` does not build those of other packages, so without `make` the first test
//! does.

use std::{
    env,
    io::Write,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};

use anyhow::{Context, anyhow, bail, ensure};
use cluster_config::launch::BINARIES;

/// The client program that tests expect beside the servers.
const EXAMPLE: &str = "released_client";

/// The folder of the programs: `CATALOG_STORE_BIN`, which `make` sets, or else cargo's, after it has been brought up to
/// date.
pub fn binaries() -> anyhow::Result<PathBuf> {
    static BUILT: LazyLock<anyhow::Result<PathBuf>> = LazyLock::new(build_programs);
    let Some(folder) = env::var_os("CATALOG_STORE_BIN").map(PathBuf::from) else {
        return BUILT.as_ref().cloned().map_err(|error| anyhow!("{error:#}"));
    };
    if let Some(missing) = BINARIES.iter().find(|name| !folder.join(name).is_file()) {
        bail!("{missing} is not in {}: build the servers first, or run make test", folder.display());
    }
    Ok(folder)
}

fn build_programs() -> anyhow::Result<PathBuf> {
    let this = env::current_exe()?;
    let folder = this.parent().filter(|folder| folder.ends_with("deps")).and_then(Path::parent);
    let folder = folder.context("set CATALOG_STORE_BIN to the folder of the servers, or run this through make")?;
    // Unlike `eprintln!`, this is not captured.
    writeln!(std::io::stderr(), "building the servers that the tests run, in {}", folder.display())?;
    let programs = BINARIES.iter().chain(&["cluster-config", "catalogctl"]).map(|name| format!("--bin={name}"));
    let targets = Vec::from_iter(programs.chain([format!("--example={EXAMPLE}")]));
    build(env!("CARGO_MANIFEST_DIR").as_ref(), folder, &targets)?;
    // The link exists from the second run on.
    let _ = symlink(Path::new("examples").join(EXAMPLE), folder.join(EXAMPLE));
    Ok(folder.to_owned())
}

/// Builds into `folder`, which is that of one profile, such as `target/debug`.
fn build(workspace: &Path, folder: &Path, targets: &[String]) -> anyhow::Result<()> {
    let (target_dir, profile) = folder.parent().zip(folder.file_name()).context("cargo has no such folder")?;
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.current_dir(workspace).args(["build", "--workspace", "--target-dir"]).arg(target_dir).args(targets);
    if profile != "debug" {
        cargo.arg("--profile").arg(profile);
    }
    // These describe the test's own package. Build scripts that watch them would run again.
    for (name, _) in env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            cargo.env_remove(name);
        }
    }
    ensure!(cargo.status().context("cannot run cargo")?.success(), "the servers do not compile: see cargo's messages");
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn an_edit_is_built_or_is_an_error() {
        let root = tempfile::tempdir().unwrap();
        let (root, folder) = (root.path(), root.path().join("target/debug"));
        let manifest =
            "[workspace]\n[package]\nname = 'server'\nedition = '2024'\n[[bin]]\nname = 'server'\npath = 'main.rs'";
        fs::write(root.join("Cargo.toml"), manifest).unwrap();
        let status_after = |code: &str| {
            fs::write(root.join("main.rs"), format!("fn main() {{ std::process::exit({code}) }}")).unwrap();
            build(root, &folder, &[]).ok().and_then(|()| Command::new(folder.join("server")).status().unwrap().code())
        };
        assert_eq!(["1", "2", "broken"].map(status_after), [Some(1), Some(2), None]);
    }
}
