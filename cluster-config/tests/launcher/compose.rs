//! Compares `compose.yaml` with its layout.

use std::path::Path;

use cluster_config::containers::Compose;

#[test]
fn the_compose_file_has_a_service_for_each_server_of_its_layout() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("a workspace");
    let compose = std::fs::read_to_string(root.join("compose.yaml")).expect("compose.yaml");
    let layout = Compose::new(&root.join("compose.yaml"), "any", "any", "127.0.0.1:1").layout().expect("a good layout");
    let names = layout.names();
    assert_eq!((names.len(), layout.insecure), (6, false));
    for name in names {
        assert!(compose.contains(&format!("\n  {name}:\n")), "{name} is not a service");
        assert!(compose.contains(&format!("container_name: ${{PREFIX:-}}{name}\n")), "{name} is not a container");
    }
}

#[test]
fn an_address_beyond_loopback_is_refused_by_the_launcher_and_told_to_the_front_end() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../compose.yaml");
    let why = Compose::new(&file, "any", "any", "192.0.2.1:35303").up(&[]).expect_err("no TLS").to_string();
    assert!(why.contains("SECURE=yes") && why.contains("insecure = true"), "{why}");

    let compose = std::fs::read_to_string(file).expect("compose.yaml");
    let address = "${PUBLISH:-127.0.0.1:35303}";
    let ports = Vec::from_iter(compose.lines().map(str::trim).filter(|line| line.starts_with("ports:")));
    assert_eq!(ports, [format!("ports: [\"{address}:35303\"]")]);
    assert!(compose.contains(&format!("CATALOG_STORE_PUBLISHED: \"{address}\"")));
}
