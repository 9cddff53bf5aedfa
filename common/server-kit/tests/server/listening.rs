//! Where a server listens, and how it is asked whether it is ready.

use cluster_layout::Layout;
use server_kit::server;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[tokio::test]
async fn a_server_listens_beyond_loopback_only_if_its_layout_says_insecure() {
    let layout = Layout::load("4").expect("layout 4");
    assert!(server::bind(&layout, "127.0.0.1:0").await.is_ok());
    let error = server::bind(&layout, "0.0.0.0:0").await.expect_err("beyond loopback").to_string();
    assert!(error.contains("insecure = true"), "{error}");
    let without_roles = Layout { tls: Some(cluster_layout::Tls::default()), ..layout.clone() };
    let error = server::bind(&without_roles, "0.0.0.0:0").await.expect_err("anybody has all rights").to_string();
    assert!(error.contains("add [roles]"), "{error}");
    let open = Layout { insecure: true, ..layout };
    assert!(server::bind(&open, "0.0.0.0:0").await.is_ok());
}

#[tokio::test]
async fn a_bind_says_which_address_another_program_has() {
    let layout = Layout::load("4").expect("layout 4");
    let first = server::bind(&layout, "127.0.0.1:0").await.expect("a free port");
    let address = first.local_addr().expect("its address").to_string();
    let error = server::bind(&layout, &address).await.expect_err("the port is taken").to_string();
    assert!(error.contains(&address) && error.contains("is taken by another program"), "{error}");
}

#[tokio::test]
async fn check_asks_the_server_on_this_machine_whether_it_is_ready() {
    let check =
        |listen: String| tokio::task::spawn_blocking(move || server::check(&Layout::load("4")?, "order-1", &listen));
    for (status, body) in [("200 OK", "ready"), ("503 Service Unavailable", "no leader")] {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("its address").port();
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.expect("a connection");
            let mut asked = Vec::new();
            // The whole of it: what is closed with something unread is reset, and its answer lost.
            while !asked.ends_with(b"\r\n\r\n") {
                stream.read_buf(&mut asked).await.expect("a request");
            }
            stream.write_all(format!("HTTP/1.1 {status}\r\n\r\n{body}\n").as_bytes()).await.expect("it listens");
            String::from_utf8_lossy(&asked).into_owned()
        });
        // As one that listens on every interface.
        let checked = check(format!("0.0.0.0:{port}")).await;
        let checked = checked.expect("no panic").map_err(|error| error.to_string());
        let expected = if status.starts_with("200") { Ok(()) } else { Err("not ready (503): no leader".to_owned()) };
        assert_eq!(checked, expected);
        assert!(server.await.expect("no panic").starts_with("GET /readyz HTTP/1.1\r\n"));
    }
    let error = check("127.0.0.1:1".to_owned()).await.expect("no panic").expect_err("nobody listens there").to_string();
    assert_eq!(error, "no answer from 127.0.0.1:1");
}
