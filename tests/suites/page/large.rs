//! A shop with ten thousand books stays fast.

use std::fmt::Write;

use tests::{Options, TestCluster};

use crate::{
    browser::browser,
    shop::{BUY, add, open, orders},
};

fn books(count: u64) -> String {
    let mut text = "item_number,title,topic,cost,quantity\n".to_owned();
    let (things, topics) = (["Rivers", "Engines", "Gardens", "Maps", "Clocks"], ["Nature", "Science", "History"]);
    for n in 1..=count {
        let (thing, topic) = (things[(n % 5) as usize], topics[(n % 3) as usize]);
        writeln!(text, "{n},Volume {n} of {thing},{topic},{},{}", n % 90 + 1, n % 40 + 1).expect("a string takes all");
    }
    text
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_books_stay_fast() {
    let Some(browser) = browser("ten_thousand_books_stay_fast").await else { return };
    let cluster = TestCluster::start("page-large", Options::single().items_csv(books(10_000))).await;
    open(&browser, &cluster).await;
    browser.until_text("#found", "10,000 items").await;
    // Time from a keystroke to the frame with its rows. It is short because only a few rows exist at a time.
    let typed = "const search = document.querySelector('#search');
        const took = [];
        return (async () => {
          for (const text of ['v', 'vo', 'gar', 'volume 99', 'clocks 77', '']) {
            const begun = performance.now();
            search.value = text;
            search.dispatchEvent(new Event('input', {bubbles: true}));
            await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
            took.push([performance.now() - begun, document.querySelectorAll('.row').length]);
          }
          return took;
        })()";
    let took: Vec<(f64, u64)> = serde_json::from_value(browser.script(typed).await).expect("times and rows");
    let longest = took.iter().map(|(ms, _)| *ms).fold(0.0, f64::max);
    println!("of 10,000 books: a keystroke is drawn after {longest:.0} ms at most");
    assert!(took.iter().all(|(_, rows)| *rows < 60), "{took:?}");

    browser.type_into("#search", "gardens 9999").await;
    browser.until_text("#found", "0 items match").await;
    browser.type_into("#search", "\u{E009}a\u{E000}clocks 9999").await;
    browser.until_text("#found", "1 item matches").await;
    browser.until_text(".row", "Volume 9999 of Clocks").await;
    browser.type_into("#search", "\u{E009}a\u{E000}\u{E003}").await;
    browser.until_text("#found", "10,000 items").await;

    // The keyboard reaches the last book, whose row did not exist before.
    browser.script("document.querySelector('.row .title').focus()").await;
    browser.press('\u{E010}').await;
    browser.until("document.activeElement.closest('.row')?.dataset.number === '10000'").await;
    browser.press('\u{E013}').await;
    browser.until("document.activeElement.closest('.row')?.dataset.number === '9999'").await;
    browser.press('\u{E011}').await;
    browser.until("document.activeElement.closest('.row')?.dataset.number === '1'").await;
    browser.is_content().await;
}

/// If the catalog is too large for the page, the page asks the servers for the rest and keeps it current.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_searches_large_catalogs_at_the_servers() {
    let Some(browser) = browser("the_page_searches_large_catalogs_at_the_servers").await else { return };
    let cluster = TestCluster::start("page-huge", Options::single().items_csv(books(21_000))).await;
    open(&browser, &cluster).await;
    browser.until_text("#list-notice", "20,000 items are here").await;
    browser.until_text("#found", "20,000 items").await;
    let dearest = tests::Request::patch(cluster.front() + "/v1/items/20500", r#"{"cost": 999}"#.to_owned());
    tests::Client::new().send(dearest).await.expect(200);
    browser.click("#sort [value='-cost']").await;
    browser.until_text(".row", "Volume 20500").await;
    browser.click("#sort [value='']").await;
    // The servers also find words by their first letters.
    browser.type_into("#search", "2095 vol").await;
    browser.until_text("#found", "11 items match").await;
    browser.until_text(".row[data-number='20959']", "Volume 20959").await;
    browser.type_into("#search", "\u{E009}a\u{E000}20999").await;
    browser.until_text(".row[data-number='20999']", "Volume 20999").await;
    let row = ".row[data-number='20999'] .stock";
    browser.until_text(row, "40 in stock").await;
    tests::Client::new().get(cluster.front() + "/buy/20999").await.expect(200);
    browser.until_text(row, "39 in stock").await;
    browser.is_content().await;

    // After a reload the basket has a book beyond the loaded part. Nothing is bought until its price is known.
    add(&browser, &[20_999]).await;
    browser
        .before_each_page(
            "const ask = window.fetch;
             window.fetch = (url, options) =>
               url.startsWith('/v1/items/') && !window.isBack ? Promise.reject(new TypeError()) : ask(url, options);",
        )
        .await;
    open(&browser, &cluster).await;
    browser.until_text("#list-notice", "20,000 items are here").await;
    add(&browser, &[1]).await;
    assert_eq!(browser.text(".sum b").await, "unknown");
    browser.click(BUY).await;
    browser.script("window.isBack = true").await;
    browser.until_text(".sum b", "32").await;
    assert_eq!(orders(&cluster).await.len(), 1, "only the order from before the reload");
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought 2 items for 32").await;
}
