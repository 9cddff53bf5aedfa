//! Compares `compose.yaml` with its layout.

use std::path::Path;

use local_cluster::containers::Compose;

#[test]
fn the_compose_file_has_a_service_for_each_server_of_its_layout() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("a workspace");
    let compose = std::fs::read_to_string(root.join("compose.yaml")).expect("compose.yaml");
    let layout = Compose::new(&root.join("compose.yaml"), "any", "any", "127.0.0.1:1").layout().expect("a good layout");
    let names = layout.names();
    assert_eq!((names.len(), layout.insecure), (6, true));
    for name in names {
        assert!(compose.contains(&format!("\n  {name}:\n")), "{name} is not a service");
        assert!(compose.contains(&format!("container_name: ${{PREFIX:-}}{name}\n")), "{name} is not a container");
    }
}
