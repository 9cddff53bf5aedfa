//! `up --no-examples` (`EXAMPLES=no`): starts a new store without the seven example books.

use std::path::Path;

use anyhow::{Context, ensure};
use cluster_layout::{
    hint::{NO_EXAMPLES, TOOL},
    layout::edit,
};
use installer::init::{EMPTY_FILE, HEADER};
use server_kit::say;

use crate::{clusters, launch::Cluster, run_files};

/// Sets the layout's `items` to an empty item file, unless `items` is already set. The choice must be saved in the
/// layout, because a leader loads the initial items at every start while the store is still empty.
pub fn leave_out(cluster: &mut Cluster) -> anyhow::Result<()> {
    if cluster.layout.items.is_some() {
        return Ok(());
    }
    ensure!(
        !cluster.layout.catalogs.iter().any(|node| cluster.run_dir.join(&node.name).exists()),
        "{NO_EXAMPLES} is for a new store, and {} has one already: run {TOOL} up, and remove items with catalogctl withdraw; or \
         set all its data aside first, with {TOOL} down and {TOOL} clean",
        cluster.run_dir.display()
    );
    let is_shipped = cluster.selector.parse::<u64>().is_ok();
    let file = if is_shipped {
        cluster.run_dir.join(EMPTY_FILE)
    } else {
        Path::new(&cluster.selector).with_file_name(EMPTY_FILE)
    };
    if !file.exists() {
        run_files::create(&cluster.run_dir)?;
        edit::save(&file, HEADER).with_context(|| format!("cannot write {}", file.display()))?;
    }
    clusters::rewrite(cluster, |text| edit::with_items(text, Path::new(EMPTY_FILE)))?;
    say!("the store starts empty: {} now has items = \"{EMPTY_FILE}\"", cluster.selector);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_starts_of_a_shipped_layout_find_the_empty_file() {
        let folder = tempfile::tempdir().unwrap();
        let run_dir = folder.path().join("run");
        leave_out(&mut clusters::create(None, &run_dir).unwrap()).unwrap();
        std::fs::create_dir(run_dir.join("catalog-1")).unwrap();
        for config in [None, Some("4")] {
            let mut later = clusters::create(config, &run_dir).unwrap();
            leave_out(&mut later).unwrap();
            assert_eq!(std::fs::read_to_string(later.layout.items.unwrap()).unwrap().lines().count(), 1);
        }
    }

    #[test]
    fn an_existing_store_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("catalog-2")).unwrap();
        let error = leave_out(&mut clusters::create(None, folder.path()).unwrap()).unwrap_err();
        assert!(error.to_string().contains("catalogctl withdraw"), "{error}");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
