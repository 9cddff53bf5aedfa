//! Instructions for the operator, for servers that this program does not start or stop itself.

use cluster_config::launch::Cluster;
use cluster_layout::{
    CatalogNode,
    hint::{NODE, TOOL, unit},
};
use installer::bundle::{self, INSTALLED_LAYOUT};

/// The command line with which an operator can stop or restart the server `name`. `verb` is `stop` or `restart`.
pub(super) fn command(cluster: &Cluster, verb: &str, name: &str) -> String {
    if cluster.is_installed {
        format!("systemctl {verb} {}", unit(name))
    } else {
        format!("{TOOL} {verb} {NODE}{name}")
    }
}

/// Instructions for starting the new replica `node` on its machine.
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

/// The command line that stops the removed replica `name` and disables its systemd unit.
pub(super) fn disable(name: &str) -> String {
    format!("sudo systemctl disable --now {}", unit(name))
}
