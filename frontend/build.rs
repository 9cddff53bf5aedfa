//! Lists the files of `page`, and the modules of the JavaScript library that it imports, so that `src/page.rs` builds
//! each of them into the program.

use std::{env, fs, io, path::Path};

/// The page imports these from `page/library`. That is a symbolic link for editors and type checks, which the build
/// does not follow, because a clone on Windows lacks it.
const LIBRARY: [&str; 7] = ["errors", "hedging", "refusals", "retries", "selectors", "transport", "wire"];

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=page");
    let mut names = Vec::new();
    list(Path::new("page"), "", &mut names)?;
    names.sort();
    let own = names.into_iter().map(|name| (format!("page/{name}"), name));
    let library = LIBRARY.map(|name| (format!("clients/javascript/{name}.js"), format!("library/{name}.js")));
    let files = Vec::from_iter(own.chain(library));
    let out = env::var_os("OUT_DIR").expect("cargo sets it");
    fs::write(Path::new(&out).join("page_files.rs"), format!("files!{files:?};\n"))
}

/// Leaves out the hidden and backup files of editors, which would otherwise be served.
fn list(folder: &Path, prefix: &str, names: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().display().to_string();
        if name.starts_with(['.', '#']) {
            continue;
        }
        if entry.file_type()?.is_dir() {
            list(&entry.path(), &format!("{prefix}{name}/"), names)?;
        } else if [".html", ".css", ".js", ".svg"].iter().any(|extension| name.ends_with(extension)) {
            names.push(format!("{prefix}{name}"));
        }
    }
    Ok(())
}
