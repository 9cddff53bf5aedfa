//! Finds what programs that use the libraries need. `tests/suites/guide` has this module too.

use std::{path::PathBuf, process::Command};

/// The path of a file in the repository.
pub fn file(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).with_file_name(name)
}

/// Whether a program is installed. Reports a skip if not, with the package that has it.
pub fn has(program: &str, package: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let has = std::env::split_paths(&path).any(|folder| folder.join(program).is_file());
    if !has {
        tests::skip(format!("{program} is not installed; apt-get install {package}"));
    }
    has
}

/// A `PYTHONPATH` with the library, the Oscar app, and the packages of these lists in `.ci/setup`, which are installed
/// on first use. Reports a skip if they cannot be.
pub fn python_path(lists: &[&str]) -> Option<String> {
    if !has("python3", "python3") {
        return None;
    }
    let mut folders =
        ["python", "oscar"].map(|name| file("frontend/clients").join(name).display().to_string()).to_vec();
    for list in lists {
        let output = Command::new(file(".ci/setup/python-tools")).arg(list).output().expect("the script runs");
        if !output.status.success() {
            tests::skip(format!("{list} cannot be installed: {}", String::from_utf8_lossy(&output.stderr)));
            return None;
        }
        folders.push(String::from_utf8_lossy(&output.stdout).trim().to_owned());
    }
    Some(folders.join(":"))
}
