//! The image with all programs, which starts a dev store.

use std::process::Command;

use cluster_config::containers::{free_address, unavailable};
use tests::{Client, Request, eventually, lab::Guard};

use crate::project::{build_images, repository};

/// Both of the command's outputs. It must succeed.
fn docker(arguments: &[&str]) -> String {
    let output = Command::new("docker").args(arguments).output().expect("docker runs");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "docker {arguments:?}: {printed}");
    printed
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn it_sells_moves_its_clock_warns_and_stops() {
    if let Some(why) = unavailable() {
        return tests::skip(why);
    }
    let (tag, _images) = build_images(&["server"]);
    let image = format!("catalog-store/server:{tag}");
    let name = format!("cs{}-dev", std::process::id());
    let _container = Guard::new(r#"docker rm -f "$1""#, &[&name]);
    let address = free_address().expect("a port");
    let items = format!("--volume={}:/items.csv:ro", repository().join("docs/checkout/products.csv").display());
    let run = ["run", "--detach", "--name", &name, "--cap-drop=ALL", &items, &format!("--publish={address}:35303")];
    docker(&[&run[..], &[&image, "--items", "/items.csv", "--currency", "EUR"]].concat());

    eventually("the health check passes", || async {
        let health = docker(&["inspect", "--format", "{{.State.Health.Status}}", &name]);
        if health.trim() == "healthy" { Ok(()) } else { Err(docker(&["logs", &name])) }
    })
    .await;
    let post = async |path: &str, body: &str| {
        let request = Request::post(format!("http://{address}{path}"), body.to_owned());
        Client::new().send(request.header("origin", format!("http://{address}"))).await
    };
    let hold = r#"{"lines": [{"sku": "MUG", "quantity": 1}], "seconds": 600}"#;
    post("/v1/holds", hold).await.expect(201);
    post("/v1/holds", hold).await.expect(409);
    post("/v1/test/clock", r#"{"advance_seconds": 600}"#).await.expect(200);
    post("/v1/orders", r#"{"lines": [{"sku": "MUG", "quantity": 1}]}"#).await.expect(201);
    assert!(docker(&["exec", &name, "catalogctl", "orders"]).contains("12.50"));
    assert!(!docker(&["exec", &name, "catalogctl", "status"]).contains("catalog-2"));

    let log = docker(&["logs", &name]);
    assert_eq!(log.matches("beyond loopback").count(), 1, "{log}");
    assert!(log.contains("Its test routes are open") && log.contains("http://127.0.0.1:35303\n"), "{log}");
    docker(&["stop", "--time", "60", &name]);
    assert_eq!(docker(&["inspect", "--format", "{{.State.ExitCode}}", &name]), "0\n");
}
