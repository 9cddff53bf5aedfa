//! Shipped programs contain no code that exists only for tests.

use std::{hint::black_box, path::Path, process::Command};

use cluster_config::launch::BINARIES;
use tests::mutant::VARIABLE;

/// The crate of the simulated network. A program that contains it has its name in log targets and source paths.
const SIMULATED_NETWORK: &str = "turmoil";

/// The servers and the command-line client.
fn shipped() -> impl Iterator<Item = &'static str> {
    BINARIES.into_iter().chain(["catalogctl"])
}

/// Searches with grep, because a loop in this unoptimised program takes seconds for each server.
fn names(program: &Path, what: &'static str) -> bool {
    // Hides the text from the optimizer, which could otherwise split it.
    let status = Command::new("grep").env("LC_ALL", "C").args(["-qaF", black_box(what)]).arg(program).status();
    let code = status.expect("grep runs").code();
    assert!(matches!(code, Some(0 | 1)), "{} cannot be searched", program.display());
    code == Some(0)
}

/// Deliberately broken servers are built from a copy of the sources into the same folder. Only they contain the name of
/// the environment variable that selects a defect. This test program contains it too, which proves that the search
/// works.
#[test]
fn shipped_servers_contain_no_deliberate_defects() {
    let folder = tests::cluster::binaries().expect("the servers are built");
    for name in shipped() {
        assert!(!names(&folder.join(name), VARIABLE), "{name} in {} is broken on purpose", folder.display());
    }
    assert!(names(&std::env::current_exe().expect("this program"), VARIABLE), "the search finds nothing at all");
}

/// Cargo merges features within one build. A server built together with the simulation would contain its network.
#[test]
fn shipped_servers_contain_no_simulated_network() {
    let folder = tests::cluster::binaries().expect("the servers are built");
    for name in shipped() {
        assert!(!names(&folder.join(name), SIMULATED_NETWORK), "{name} in {} is a simulation", folder.display());
    }
}
