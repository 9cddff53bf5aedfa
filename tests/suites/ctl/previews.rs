//! The import and export over HTTP, which the page uses, beside those of catalogctl.

use std::{process::Stdio, time::Duration};

use reqwest::Method;
use serde_json::{Value, json};
use tests::{Client, Request, TIMEOUT, TestCluster, client::Answer, cluster::binaries, load::connection::Connection};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};

use crate::{
    ctl,
    warehouse::{SQUARE, empty_store, file},
};

/// How long a front end works on a file. On a busy machine, filling its memory limit takes longer than other requests.
const PREVIEW_LIMIT: Duration = Duration::from_secs(60);
const SHOPIFY_HEADER: &str = "Handle,Title,Body (HTML),Vendor,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,\
                              Variant Inventory Qty,Variant Price,Image Src,Published\n";

async fn send_file(cluster: &TestCluster, query: &str, file: &str) -> Answer {
    let request = Client::new().request(Method::POST, &format!("{}/v1/items:preview?{query}", cluster.front()));
    let response = request.timeout(PREVIEW_LIMIT + TIMEOUT).body(file.to_owned()).send().await.expect("a response");
    let status = response.status().as_u16();
    let headers = response.headers().clone();
    Answer { status, headers, body: response.bytes().await.expect("a whole response") }
}

async fn preview(cluster: &TestCluster, query: &str, file: &str) -> Value {
    send_file(cluster, query, file).await.expect(200).json()
}

pub async fn import(cluster: &TestCluster, query: &str, file: &str) -> Value {
    let preview = preview(cluster, query, file).await;
    assert_eq!(preview["errors"], json!([]));
    for step in preview["requests"].as_array().unwrap() {
        let [method, path] = ["method", "path"].map(|member| step[member].as_str().unwrap());
        let request =
            Request::new(method.parse().unwrap(), cluster.front() + path).header("content-type", "application/json");
        Client::new().send(request.body(step["body"].to_string())).await.expect(200);
    }
    preview
}

pub async fn export(cluster: &TestCluster, reader: &str) -> String {
    Client::new().get(format!("{}/v1/items:export?for={reader}", cluster.front())).await.expect(200).text()
}

/// More than one batch, with variants, swappable SKUs, and texts that a spreadsheet would alter.
fn shopify(sku_of: impl Fn(u64) -> u64, price: &str) -> String {
    let product = |n: u64| {
        let [small, large] = [2 * n, 2 * n + 1].map(&sku_of);
        format!(
            "ring-{n},\"=Ring {n}, Łódź\",<p>Fine</p>,Ada,Size,S,00{small},shopify,{n},{price},https://cdn.shop.example/{n}.png,true\n\
             ring-{n},,,,,L,00{large},shopify,1,9.00,,\n"
        )
    };
    SHOPIFY_HEADER.to_owned() + &(0..600).map(product).collect::<String>()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_imports_give_the_same_store() {
    let (by_page, by_ctl) = tokio::join!(empty_store("preview-page"), empty_store("preview-ctl"));
    let steps: [(String, &[(&str, &str)]); 4] = [
        (shopify(|n| n, "12.50"), &[]),
        (shopify(|n| 1199 - n, "13.00"), &[("existing", "update")]),
        (SQUARE.to_owned(), &[("locations", "all")]),
        (
            "Nr;Bestand\n005;77\nnone;1\n".to_owned(),
            &[("column", "sku=Nr"), ("column", "quantity=Bestand"), ("stock", "set")],
        ),
    ];
    for (step, (text, options)) in steps.iter().enumerate() {
        let query: Vec<_> = options.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let before = export(&by_page, "programs").await;
        preview(&by_page, &query.join("&"), text).await;
        assert_eq!(export(&by_page, "programs").await, before, "a preview changes nothing");
        let previewed = import(&by_page, &query.join("&"), text).await;

        let (path, flags) =
            (file(&by_ctl, "items.csv", text), query.iter().map(|pair| format!("--{pair}")).collect::<Vec<_>>());
        let arguments: Vec<_> =
            ["import", &path, "-o", "json"].into_iter().chain(flags.iter().map(String::as_str)).collect();
        let run = ctl(&by_ctl, &arguments).await.expect(0);
        for member in ["added", "updated", "kept"] {
            assert_eq!(previewed[member], run.document()[member], "step {step}: {member}");
        }
        assert_eq!(export(&by_page, "programs").await, export(&by_ctl, "programs").await, "step {step}");
        if step == 0 {
            assert_eq!(previewed["image_origins"], json!(["https://cdn.shop.example"]));
            assert!(run.err.contains(r#"image_origins = ["https://cdn.shop.example"]"#), "{run:?}");
        }
    }

    ctl(&by_page, &["hold", "sku:005"]).await.expect(0);
    ctl(&by_page, &["change", "1", "--on-sale", "no"]).await.expect(0);
    for reader in ["programs", "spreadsheets", "spreadsheets&prices=comma"] {
        let again = preview(&by_page, "existing=update&stock=set&locations=all", &export(&by_page, reader).await).await;
        assert_eq!((&again["kept"], &again["requests"]), (&json!(1202), &json!([])), "{reader}: {}", again["errors"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_count_sheet_is_outdated_once_its_shelf_has_moved_and_in_another_store() {
    let (cluster, other) = tokio::join!(empty_store("preview-sheet"), empty_store("preview-sheet-other"));
    for store in [&cluster, &other] {
        import(store, "", "item_number,title,topic,cost,quantity\n1,Mug,t,5,0\n").await;
    }
    let sheet = export(&cluster, "programs&location=main").await;
    assert_eq!(sheet, ctl(&cluster, &["export", "--location", "main"]).await.expect(0).out);
    let counted = sheet.replace(",0,0\n", ",0,1\n");
    assert_eq!(import(&cluster, "", &counted).await["requests"][0]["body"]["counts"][0]["if_on_shelf"], 0);
    ctl(&cluster, &["buy", "1"]).await.expect(0);
    for (store, why) in [(&cluster, "units have arrived and left"), (&other, "from another store")] {
        let again = preview(store, "", &counted).await;
        assert_eq!(again["requests"], json!([]));
        assert!(again["errors"][0]["detail"].as_str().unwrap().contains(why), "{again}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bad_file_gets_its_reason_and_the_front_end_lives() {
    let cluster = empty_store("preview-bad").await;
    let front_end = cluster.cluster.pid("frontend-1");
    let doubtful = preview(&cluster, "", SQUARE).await;
    assert_eq!((&doubtful["choices"][0]["parameter"], &doubtful["requests"]), (&json!("locations"), &json!([])));
    let wrong = preview(&cluster, "", "sku,title,price,stock\nA,Mug,1.50,2\nB,Pan,cheap,2\n").await;
    assert_eq!(
        (&wrong["errors"][0]["line"], &wrong["meanings"]["price"], &wrong["requests"]),
        (&json!(3), &json!(3), &json!([]))
    );
    assert_eq!(preview(&cluster, "", "PK\x03\x04 cut off").await["error_count"], 1);
    assert!(
        send_file(&cluster, "stock=set&existing=keep", SQUARE).await.expect(400).text().contains("leave out existing")
    );
    // As many clients do, this one sends the whole file before it reads the response.
    let (address, file) = (cluster.front().replace("http://", ""), "x".repeat((32 << 20) + 1));
    let head = format!("POST /v1/items:preview HTTP/1.1\r\nhost: {address}\r\ncontent-length: {}\r\n\r\n", file.len());
    let mut connection = Connection::open(&address).await.unwrap();
    assert_eq!(connection.ask((head + &file).as_bytes()).await.unwrap().status, 413);

    // Each variant gets a copy of the description: 2 GB from a file of 600 KB.
    let variants: String = (0..4000).map(|n| format!("ring,,,,,{n},,shopify,1,9.00,,\n")).collect();
    let inflating =
        format!("{SHOPIFY_HEADER}ring,Ring,{},Ada,Size,S,,shopify,1,9.00,,true\n{variants}", "x".repeat(500_000));
    let refused = send_file(&cluster, "", &inflating).await.expect(413).text();
    assert!(refused.contains("MiB of memory"), "{refused}");
    assert_eq!(import(&cluster, "locations=sum", SQUARE).await["added"], 2);
    assert_eq!(cluster.cluster.pid("frontend-1"), front_end);
}

#[tokio::test]
async fn a_lack_of_memory_is_never_blamed_on_the_file() {
    let rows = (0..16_000).map(|n| format!("S{n},Mug,1.50,2,{}\n", "x".repeat(2000)));
    let file = "sku,title,price,stock,description\n".to_owned() + &String::from_iter(rows);
    for mebibytes in (24..=120).step_by(12) {
        let store = import_plan::StoreFacts::default();
        let job = json!({"query": [], "store": store, "is_undo": false, "file_bytes": file.len(), "memory_bytes": mebibytes << 20});
        let mut command = tokio::process::Command::new(binaries().unwrap().join("frontend"));
        command.arg("--read-item-file").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut reader = command.kill_on_drop(true).spawn().unwrap();
        // It may end before it has read everything.
        let _ = reader.stdin.take().unwrap().write_all(format!("{job}\n{file}[]\n").as_bytes()).await;
        let output = reader.wait_with_output().await.unwrap();
        // The front end responds with 413 to both.
        assert!(matches!(output.status.code(), None | Some(3)), "{mebibytes} MiB: {output:?}");
    }
}

/// Begins an upload, and returns once the front end waits for its body.
async fn stalled_upload(cluster: &TestCluster) -> TcpStream {
    let address = cluster.front().replace("http://", "");
    let head = format!(
        "POST /v1/items:preview HTTP/1.1\r\nhost: {address}\r\ncontent-length: 9\r\nexpect: 100-continue\r\n\r\n"
    );
    let (mut stream, mut status) = (TcpStream::connect(&address).await.unwrap(), [0; 12]);
    stream.write_all(head.as_bytes()).await.unwrap();
    timeout(TIMEOUT, stream.read_exact(&mut status)).await.unwrap().unwrap();
    assert_eq!(&status, b"HTTP/1.1 100");
    stream
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_uploads_hold_up_no_other_until_there_are_too_many() {
    let cluster = empty_store("preview-stalled").await;
    let mut stalled = Vec::new();
    for _ in 0..4 {
        preview(&cluster, "", SQUARE).await;
        stalled.push(stalled_upload(&cluster).await);
    }
    assert!(send_file(&cluster, "", SQUARE).await.expect(429).text().contains("too many files"));
    stalled.pop();
    preview(&cluster, "", SQUARE).await;
}
