//! What an operator must run for servers that this program neither starts nor stops.

use cluster_config::{
    CatalogNode,
    hint::{NODE, TOOL, unit},
};
use installer::bundle::{self, INSTALLED_LAYOUT};
use local_cluster::launch::Cluster;

/// The command that does `verb`, `stop` or `restart`, to the replica `name`.
pub(super) fn command(cluster: &Cluster, verb: &str, name: &str) -> String {
    if cluster.is_installed {
        format!("systemctl {verb} {}", unit(name))
    } else {
        format!("{TOOL} {verb} {NODE}{name}")
    }
}

/// How to start the new replica `node`.
pub(super) fn start(cluster: &Cluster, node: &CatalogNode) -> String {
    let name = &node.name;
    let layout = &cluster.selector;
    if let Some(folder) = bundle::folder(&cluster.layout) {
        let host = bundle::host_of(&cluster.layout, name);
        let file = bundle::file_name(host);
        return format!(
            "    waiting for {name}. In another terminal, copy the new {} to {host}, and run there:\n        sudo cluster-config install {file}",
            folder.join(&file).display()
        );
    }
    let mut lines = vec![format!("waiting for {name} at {}. On its machine, in another terminal:", node.peer)];
    lines.push(format!("    # on another machine, first copy {layout} from here to {INSTALLED_LAYOUT}"));
    lines.extend(node.replaces.map(|old| format!("    {}", disable(&format!("catalog-{old}")))));
    lines.push(format!("    sudo systemctl enable --now {}", unit(name)));
    lines.push(format!("without systemd: catalog-raft -c LAYOUT -i {} --run-dir DATA_FOLDER", node.id));
    format!("    {}", lines.join("\n    "))
}

/// How to keep a former replica from starting.
pub(super) fn disable(name: &str) -> String {
    format!("sudo systemctl disable --now {}", unit(name))
}
