//! The page after failures of the stream, the store, or its own code.

use tests::{Client, Options, TestCluster};

use crate::{
    browser::browser,
    shop::{lose_first_answers, open, orders, stock},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_shows_a_broken_stream_and_resumes_it() {
    let Some(browser) = browser("the_page_shows_a_broken_stream_and_resumes_it").await else { return };
    let cluster = TestCluster::start("page-cut", Options::new()).await;
    open(&browser, &cluster).await;
    browser.mark().await;
    cluster.kill("frontend-1").await;
    browser.until_text("#stream", "Cut off").await;
    // The page must catch up with changes made elsewhere meanwhile.
    let client = Client::new();
    for _ in 0..3 {
        client.get(cluster.url("order-1") + "/buy/1").await.expect(200);
    }
    cluster.restart("frontend-1").await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
    browser.until_text(".row[data-number='1']", "97 in stock").await;
    browser.is_still_marked().await;
    assert_eq!(browser.text("#errors").await, "", "a cut is no error of the page");
    let complaints = browser.complaints().await;
    assert!(complaints.iter().all(|line| line.contains("net::ERR_")), "{complaints:?}");

    // The cluster view's stream too, which begins again with all it has.
    browser.click("a[data-to=cluster]").await;
    browser.until_text(".headline", "All servers answer").await;
    cluster.kill("frontend-1").await;
    browser.until_text("#stream", "Cut off").await;
    cluster.restart("frontend-1").await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
    browser.until_text(".headline", "All servers answer").await;
    browser.is_still_marked().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_with_a_lost_answer_is_repeated_and_bought_once() {
    let Some(browser) = browser("an_order_with_a_lost_answer_is_repeated_and_bought_once").await else {
        return;
    };
    let cluster = TestCluster::start("page-lost", Options::single()).await;
    open(&browser, &cluster).await;
    lose_first_answers(&browser).await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(".basket-pane .primary").await;
    browser.until_text("#bought", "Bought 1 book").await;
    browser.until_text("#orders-body", "1 book").await;
    assert_eq!((stock(&cluster, 1).await.0, orders(&cluster).await.len()), (99.into(), 1));
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_shows_its_own_errors_and_runs_no_foreign_scripts() {
    let Some(browser) = browser("the_page_shows_its_own_errors_and_runs_no_foreign_scripts").await else { return };
    let cluster = TestCluster::start("page-errors", Options::single()).await;
    open(&browser, &cluster).await;
    // Makes the page's own code fail. The page could not see an error thrown by the test itself.
    browser.script("Object.defineProperty(crypto, 'randomUUID', {value: 'not a function'})").await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(".basket-pane .primary").await;
    browser.until_text("#errors", "randomUUID is not a function").await;
    browser.script("window.kept = requestAnimationFrame; requestAnimationFrame = 'not a function'").await;
    browser.type_into("#search", "x").await;
    browser.until_text("#errors", "requestAnimationFrame is not a function").await;
    browser.script("requestAnimationFrame = window.kept").await;
    browser.type_into("#search", "\u{E003}").await;
    // Titles are shown as text only, and foreign scripts do not run.
    let client = Client::new();
    let title = "<img src=x onerror='window.isForeign = true'>";
    let book = serde_json::json!({"title": title, "topic": title, "cost": 1, "quantity": 1});
    client.post(cluster.front() + "/v1/items", book.to_string()).await.expect(201);
    browser.until_text(".row[data-number='8'] .title", title).await;
    browser
        .script(
            "const script = document.createElement('script');
             try { script.textContent = 'window.isForeign = true'; document.body.append(script); } catch {}
             try { document.body.setAttribute('onclick', 'window.isForeign = true'); } catch {}
             document.body.click();",
        )
        .await;
    assert_eq!(browser.value("window.isForeign === undefined").await, true);
}
