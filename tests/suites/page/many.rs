//! Many tabs and many topics.

use std::fmt::Write;

use tests::{Options, TestCluster};

use crate::{
    browser::{PHONE, browser},
    rules,
    shop::open,
};

/// Opens more background tabs than a browser has connections.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn background_tabs_do_not_block_the_visible_one() {
    let Some(browser) = browser("background_tabs_do_not_block_the_visible_one").await else { return };
    let cluster = TestCluster::start("page-unseen", Options::single()).await;
    let mut unseen = browser.tab().await;
    for _ in 0..7 {
        unseen = browser.open_tab().await;
        // Without a screen, a browser treats all tabs as visible.
        browser
            .before_each_page(
                "Object.defineProperty(Document.prototype, 'hidden', {get: () => !window.isSeen, configurable: true});",
            )
            .await;
        browser.go(&(cluster.front() + "/")).await;
        browser.until_text("#stream", "Resting").await;
    }
    browser.open_tab().await;
    open(&browser, &cluster).await;
    browser.turn_to(&unseen).await;
    browser.script("window.isSeen = true; document.dispatchEvent(new Event('visibilitychange'))").await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
    browser.is_content().await;
}

fn books(count: u64, topics: u64) -> String {
    let mut text = "item_number,title,topic,cost,quantity\n".to_owned();
    for n in 1..=count {
        writeln!(text, "{n},Volume {n},Field_{},{},9", n % topics, n % 90 + 1).expect("a string takes all");
    }
    text
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_topics_do_not_hide_the_books() {
    let Some(browser) = browser("many_topics_do_not_hide_the_books").await else { return };
    let cluster = TestCluster::start("page-topics", Options::single().items_csv(books(20_000, 10_000))).await;
    open(&browser, &cluster).await;
    browser.until_text("#found", "20,000 items").await;
    for screen in ["desktop", "phone"] {
        let top = browser.value("document.querySelector('#books').getBoundingClientRect().top / innerHeight").await;
        assert!(top.as_f64().is_some_and(|top| top < 0.5), "{screen}: the books begin at {top} of the screen");
        browser.picture(&format!("topics-light-{screen}.png"), false).await;
        browser.set_screen(PHONE).await;
    }
    let buttons = browser.value("document.querySelectorAll('#topics button').length").await;
    assert!(buttons.as_u64().is_some_and(|buttons| buttons < 15), "{buttons} topics stand side by side");

    browser.click("#topics .more").await;
    browser.type_into("#all-topics input", "field 777").await;
    browser.until_text("#all-topics .source", "11 categories").await;
    rules::are_kept(&browser, "the search for a topic").await;
    browser.click("#all-topics [data-topic='Field_7771']").await;
    browser.until_text("#found", "2 items").await;
    browser.until("document.activeElement.dataset.topic === 'Field_7771'").await;
    browser.until("document.querySelector('#topics [aria-pressed=true]').dataset.topic === 'Field_7771'").await;
    browser.click("#topics [data-topic='']").await;
    browser.until_text("#found", "20,000 items").await;
    browser.is_content().await;
}
