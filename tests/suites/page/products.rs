//! What a shopper sees of a product: its address, picture and description; the search; and what is hidden.

use std::sync::{Arc, Mutex};

use serde_json::json;
use tests::{Client, Options, TestCluster};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

use crate::{
    browser::{Browser, PHONE, Screen, browser},
    rules,
    shop::{buy, open},
};

const DESCRIPTION: &str = r#"<style>p {color: red}</style><p title="a > b">Fine &amp; <b>light</b>, &lt;5&nbsp;g, caf&eacute; &#8364;</p>
<ul><li>Gold</li> <li><p>Diamond</p></li></ul><img src=x onerror="window.ran = true"><script>window.ran = true</script>"#;

/// Serves a picture at every path but `/gone`, and notes the requests. Returns its origin.
pub async fn picture_server(requests: Arc<Mutex<Vec<String>>>) -> String {
    const PICTURE: &str = "<svg xmlns='http://www.w3.org/2000/svg' width='90' height='90'><circle cx='45' cy='45' r='30' \
                           fill='none' stroke='goldenrod' stroke-width='9'/></svg>";
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut visitor, _)) = listener.accept().await {
            let requests = requests.clone();
            tokio::spawn(async move {
                let mut head = [0; 8192];
                let Ok(length @ 1..) = visitor.read(&mut head).await else { return };
                requests.lock().unwrap().push(String::from_utf8_lossy(&head[..length]).to_lowercase());
                let (status, body) =
                    if head.starts_with(b"GET /gone ") { ("404 Not Found", "") } else { ("200 OK", PICTURE) };
                let response =
                    format!("HTTP/1.1 {status}\r\ncontent-type: image/svg+xml\r\nconnection: close\r\n\r\n{body}");
                let _ = visitor.write_all(response.as_bytes()).await;
            });
        }
    });
    origin
}

async fn lists(browser: &Browser, numbers: &str) {
    browser
        .until(&format!(
            "[...document.querySelectorAll('.row')].map((row) => row.dataset.number).join() === '{numbers}'"
        ))
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_product_has_an_address_a_picture_and_a_plain_description() {
    let Some(browser) = browser("a_product_has_an_address").await else { return };
    let [asked, foreign] = [(); 2].map(|()| Arc::new(Mutex::new(Vec::new())));
    let (allowed, other) = (picture_server(asked.clone()).await, picture_server(foreign.clone()).await);
    let options = Options::single()
        .items_csv("item_number,title,topic,cost,quantity\n")
        .set("image_origins", format!("[{allowed:?}]"));
    let cluster = TestCluster::start("page-products", options).await;
    let item = |number: u64, title: &str, quantity: u64, image: String| {
        json!({"item_number": number, "title": title, "topic": "Jewellery", "cost": 95, "quantity": quantity,
               "attributes": {"image": image, "description": DESCRIPTION, "vendor": format!("Vendor{number}")}})
    };
    let items = [
        item(1, "Diamond necklace", 1, format!("{allowed}/w_90,h_90/1.svg, {other}/second.svg")),
        item(2, "Silver ring", 0, format!("{other}/2.svg")),
        item(3, "Pearl necklace", 9, "javascript:alert(1)".to_owned()),
    ];
    Client::new().post(cluster.front() + "/v1/items:batch", json!({"items": items}).to_string()).await.expect(200);

    browser.go(&(cluster.front() + "/#shop/items/1")).await;
    browser.until_text("#book[open]", "Price95").await;
    browser.until("document.querySelector('#book img')?.naturalWidth > 0").await;
    assert_eq!(browser.value("document.querySelector('.description p').checkVisibility()").await, true);
    assert_eq!(browser.text(".description p").await, "Fine & light, <5 g, café €\n• Gold\n• Diamond");
    assert_eq!(
        browser.value("window.ran === undefined && document.querySelectorAll('.description p *').length === 0").await,
        true
    );
    for (screen, scheme) in [(Screen { width: 375, ..PHONE }, "dark"), (crate::browser::DESKTOP, "light")] {
        browser.set_screen(screen).await;
        browser.set_media(&[("prefers-color-scheme", scheme), ("prefers-reduced-motion", "reduce")]).await;
        browser.picture(&format!("product-{scheme}-{}.png", screen.name), false).await;
        rules::are_kept(&browser, "a product").await;
    }
    browser.press('\u{E00C}').await;
    browser.until("location.hash === '#shop'").await;
    browser.type_into(".row[data-number='2'] .title", "\u{E007}").await;
    browser.until("location.hash === '#shop/items/2'").await;
    browser.until_text("#book[open]", "Silver ring").await;
    browser.script("history.back()").await;
    browser.until("!document.querySelector('#book').open").await;

    browser.click("#in-stock").await;
    lists(&browser, "1,3").await;
    for (text, numbers) in [("dimond", "1"), ("vendor3", "3"), ("necklaces", "1,3")] {
        browser.type_into("#search", &format!("\u{E009}a\u{E000}{text}")).await;
        lists(&browser, numbers).await;
    }
    buy(&browser, &[3]).await;
    let is_technical = "/revision|catalog-1|cost/i.test(document.body.innerText)";
    assert_eq!(browser.value(is_technical).await, false);
    rules::are_kept(&browser, "a list with pictures").await;
    browser.click("#technical").await;
    assert_eq!(browser.value(is_technical).await, true);
    browser.is_content().await;

    assert_eq!(*foreign.lock().unwrap(), [""; 0]);
    let asked = asked.lock().unwrap().clone();
    assert!(
        asked.iter().all(|head| head.starts_with("get /w_90,h_90/1.svg ") && !head.contains("referer")),
        "{asked:?}"
    );
    let policy = Client::new().get(cluster.front() + "/").await;
    assert!(policy.header("content-security-policy").unwrap().contains(&format!("img-src 'self' {allowed};")));
    open(&browser, &cluster).await;
    browser.go(&(cluster.front() + "/#shop/items/99")).await;
    browser.until_text("#book[open]", "no longer on sale").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_list_sorts_and_copes_with_dead_pictures_paths_and_hebrew() {
    let Some(browser) = browser("the_list_sorts").await else { return };
    let origin = picture_server(Arc::default()).await;
    let options = Options::single()
        .items_csv("item_number,title,topic,cost,quantity\n")
        .set("image_origins", format!("[{origin:?}]"));
    let cluster = TestCluster::start("page-sorted", options).await;
    let items = json!({"items": [
        {"item_number": 1, "title": "ספל קפה 2+1!", "topic": "Home > Kitchen > Mugs", "cost": 20, "quantity": 5,
         "attributes": {"image": format!("{origin}/gone")}},
        {"item_number": 2, "title": "Shirt", "topic": "Shop/Men/Tops", "cost": 5, "quantity": 0, "product": "shirt"},
        {"item_number": 3, "title": "Shirt", "topic": "Shop/Men/Tops", "cost": 30, "quantity": 5, "product": "shirt"},
        {"item_number": 4, "title": "Blouse", "topic": "Shop/Women/Tops", "cost": 10, "quantity": 5},
        {"item_number": 5, "title": "Mug", "topic": "Tea/Coffee", "cost": 25, "quantity": 5},
    ]});
    Client::new().post(cluster.front() + "/v1/items:batch", items.to_string()).await.expect(200);
    open(&browser, &cluster).await;
    browser.until("document.querySelector('.row .photo[data-src]:empty')").await;
    assert_eq!(browser.text("#errors").await, "");
    let chips = browser.value("[...document.querySelectorAll('#topics bdi')].map((chip) => chip.textContent)").await;
    assert_eq!(chips, json!(["All", "Men › Tops", "Mugs", "Tea/Coffee", "Women › Tops"]));

    assert_eq!(browser.value("getComputedStyle(document.querySelector('.row .title')).direction").await, "rtl");
    buy(&browser, &[1]).await;
    assert!(browser.text(".order").await.contains("1 × \u{2068}ספל קפה 2+1!\u{2069} at"));

    for (sort, numbers) in [("cost", "4,1,5,3"), ("-cost", "3,5,1,4"), ("", "1,3,4,5")] {
        browser.click(&format!("#sort [value='{sort}']")).await;
        lists(&browser, numbers).await;
    }
    browser.type_into("#search", "mug").await;
    lists(&browser, "5,1").await;
}
