//! A browser, controlled through fantoccini and ChromeDriver. No browser process outlives the test.

mod scanner;

use std::{
    io::{BufRead, BufReader},
    net::SocketAddr,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Child, ChildStdin, Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use base64::{Engine, prelude::BASE64_STANDARD};
use cluster_config::launch::free_addresses;
use fantoccini::{
    Client, ClientBuilder, Locator,
    actions::{InputSource, KeyAction, KeyActions},
    elements::Element,
    error::CmdError,
    wd::{WebDriverCompatibleCommand, WindowHandle},
};
use hyper_util::client::legacy::connect::HttpConnector;
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use tests::eventually;
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{sleep, timeout},
};
use url::Url;

/// Browsers at the same time. Each has several processes, and one test needs two.
static PLACES: Semaphore = Semaphore::const_new(2);
/// How long a step may take.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The longest extra pause between two looks at a page.
const MAX_PAUSE: Duration = Duration::from_millis(100);
/// Arguments of each browser. Chromium has no sandbox for root, and containers have little shared memory.
const ARGUMENTS: [&str; 11] = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--hide-scrollbars",
    "--no-first-run",
    "--disable-background-networking",
    // The browser's own extensions and interface take more CPU time than most tests.
    "--disable-extensions",
    "--disable-component-update",
    "--disable-component-extensions-with-background-pages",
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,InitialWebUI,WebUIReloadButton,\
     SpareRendererForSitePerProcess,OptimizationHints,MediaRouter,Translate",
];

#[derive(Debug, Clone, Copy)]
pub struct Screen {
    pub name: &'static str,
    pub width: u32,
    pub height: u32,
    pub is_phone: bool,
}

pub const DESKTOP: Screen = Screen { name: "desktop", width: 1280, height: 860, is_phone: false };
pub const PHONE: Screen = Screen { name: "phone", width: 390, height: 844, is_phone: true };

/// A browser with one window.
pub struct Browser {
    client: Client,
    /// The process group of the driver ends with this pipe, however the test ends.
    _life: ChildStdin,
    driver: Child,
    profile: TempDir,
    _place: SemaphorePermit<'static>,
}

/// Opens `N` browsers. `None`, with a message, if there is no browser.
pub async fn browsers<const N: usize>(test: &str) -> Option<[Browser; N]> {
    if let Some(missing) = missing() {
        tests::skip(format!("{missing} is not installed; .ci/setup/browser installs it"));
        return None;
    }
    // Takes all permits together, so that two tests with one browser each cannot block each other. Returns them one by
    // one.
    let mut places = PLACES.acquire_many(N as u32).await.expect("the semaphore is never closed");
    let mut opened = Vec::new();
    while let Some(place) = places.split(1) {
        opened.push(Browser::open(place).await.unwrap_or_else(|error| panic!("{test}: no browser: {error:#}")));
    }
    opened.try_into().ok()
}

/// Opens a browser. `None`, with a message, if there is none.
pub async fn browser(test: &str) -> Option<Browser> {
    let [one] = browsers(test).await?;
    Some(one)
}

fn missing() -> Option<&'static str> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let has =
        |names: &[&str]| names.iter().any(|name| std::env::split_paths(&path).any(|dir| dir.join(name).is_file()));
    if !has(&["chromium", "chromium-browser", "google-chrome"]) {
        return Some("chromium");
    }
    (!has(&["chromedriver"])).then_some("chromedriver")
}

/// Starts a driver and returns its port. The driver and the browser end with the driver's standard input.
fn start_driver() -> anyhow::Result<(Child, ChildStdin, u16)> {
    // With port 0 the driver takes one that is free on ::1, and exits if a connection on 127.0.0.1 has the same.
    let port = free_addresses(1)?[0].parse::<SocketAddr>()?.port();
    // Only the driver keeps standard output open, so that its end is noticed.
    let script = "chromedriver --port=$0 </dev/null & exec >/dev/null; cat; kill -KILL 0";
    let mut driver = Command::new("sh")
        .args(["-c", script, &port.to_string()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .context("cannot start chromedriver")?;
    let life = driver.stdin.take().context("no standard input")?;
    let said = BufReader::new(driver.stdout.take().context("no standard output")?);
    let mut lines = Vec::new();
    for line in said.lines() {
        lines.push(line?);
        if lines.last().is_some_and(|line| line.contains("successfully on port")) {
            return Ok((driver, life, port));
        }
    }
    bail!("chromedriver ended: {lines:?}")
}

/// A command that ChromeDriver has in addition to the WebDriver standard.
#[derive(Debug)]
struct Extension {
    path: &'static str,
    body: Value,
}

impl WebDriverCompatibleCommand for Extension {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, url::ParseError> {
        base.join(&format!("session/{}/{}", session.unwrap_or_default(), self.path))
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(self.body.to_string()))
    }
}

/// The result of a command, which must succeed in time.
async fn must<T>(what: &str, command: impl Future<Output = Result<T, CmdError>>) -> T {
    let result = timeout(TIMEOUT, command).await.unwrap_or_else(|_| panic!("{what}: the driver does not respond"));
    result.unwrap_or_else(|error| panic!("{what}: {error}"))
}

impl Browser {
    async fn open(place: SemaphorePermit<'static>) -> anyhow::Result<Self> {
        let (driver, life, port) = timeout(TIMEOUT, tokio::task::spawn_blocking(start_driver)).await???;
        let profile = tempfile::Builder::new().prefix("catalog-page-").tempdir()?;
        let folder = format!("--user-data-dir={}", profile.path().display());
        let arguments: Vec<&str> = ARGUMENTS.into_iter().chain([folder.as_str()]).collect();
        let wanted = json!({
            "browserName": "chrome",
            // As a user who confirms the warning about a cluster's own authority.
            "acceptInsecureCerts": true,
            "goog:loggingPrefs": {"browser": "ALL"},
            "goog:chromeOptions": {"args": arguments},
        });
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(serde_json::from_value(wanted)?);
        let client = timeout(TIMEOUT, builder.connect(&format!("http://127.0.0.1:{port}"))).await??;
        let browser = Self { client, _life: life, driver, profile, _place: place };
        browser.set_screen(DESKTOP).await;
        // Without a GPU, animations take much CPU time.
        browser.set_media(&[("prefers-color-scheme", "light"), ("prefers-reduced-motion", "reduce")]).await;
        Ok(browser)
    }

    pub async fn go(&self, url: &str) {
        must(url, self.client.goto(url)).await;
    }

    pub async fn tab(&self) -> WindowHandle {
        must("the current tab", self.client.window()).await
    }

    /// Opens another tab and switches to it.
    pub async fn open_tab(&self) -> WindowHandle {
        let tab = must("a new tab", self.client.new_window(true)).await.handle;
        self.turn_to(&tab).await;
        self.set_screen(DESKTOP).await;
        tab
    }

    pub async fn turn_to(&self, tab: &WindowHandle) {
        must("another tab", self.client.switch_to_window(tab.clone())).await;
    }

    /// Runs a script before those of each page that this tab loads.
    pub async fn before_each_page(&self, script: &str) {
        self.own("Page.addScriptToEvaluateOnNewDocument", json!({"source": script})).await;
    }

    /// Runs the body of a function and returns its result.
    pub async fn script(&self, body: &str) -> Value {
        must("a script", self.client.execute(body, Vec::new())).await
    }

    /// The value of an expression.
    pub async fn value(&self, expression: &str) -> Value {
        self.script(&format!("return {expression}")).await
    }

    /// Waits until an expression is true.
    pub async fn until(&self, expression: &str) {
        let began = Instant::now();
        eventually(expression, || async {
            if self.value(&format!("!!({expression})")).await == true {
                return Ok(());
            }
            // Each look keeps the driver and the browser busy, so a long wait looks less often.
            sleep((began.elapsed() / 5).min(MAX_PAUSE)).await;
            Err("it is not")
        })
        .await;
    }

    /// Waits until the text of an element contains `part`.
    pub async fn until_text(&self, css: &str, part: &str) {
        self.until(&format!("document.querySelector({css:?})?.textContent.includes({part:?})")).await;
    }

    /// The text of an element.
    pub async fn text(&self, css: &str) -> String {
        let text = self.value(&format!("document.querySelector({css:?})?.textContent")).await;
        text.as_str().unwrap_or_else(|| panic!("nothing is at {css}")).to_owned()
    }

    /// Waits for it as a person would: some dialogs open only after a request.
    async fn element(&self, css: &str) -> Element {
        self.until(&format!("document.querySelector({css:?})")).await;
        must(css, self.client.find(Locator::Css(css))).await
    }

    /// Clicks an element like a person. Fails if it is hidden or covered.
    pub async fn click(&self, css: &str) {
        let element = self.element(css).await;
        must(css, element.click()).await;
    }

    /// The second click of a double click. A test can wait before it, which WebDriver would count as two single clicks.
    pub async fn second_click(&self, css: &str) {
        self.click_around(css, 2, async {}).await;
    }

    /// Presses the mouse button on an element, and releases it at the same place once `meanwhile` is done.
    pub async fn slow_click(&self, css: &str, meanwhile: impl Future<Output = ()>) {
        self.click_around(css, 1, meanwhile).await;
    }

    async fn click_around(&self, css: &str, count: u8, meanwhile: impl Future<Output = ()>) {
        let centre = format!(
            "const element = document.querySelector({css:?});
             element.scrollIntoView({{block: 'center', behavior: 'instant'}});
             const {{x, y, width, height}} = element.getBoundingClientRect();
             return [x + width / 2, y + height / 2];"
        );
        let at = self.script(&centre).await;
        let event = |kind| json!({"type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": count});
        self.own("Input.dispatchMouseEvent", event("mousePressed")).await;
        meanwhile.await;
        self.own("Input.dispatchMouseEvent", event("mouseReleased")).await;
    }

    /// What a keyboard sends while Enter is held down.
    pub async fn repeat_enter(&self) {
        let event = json!({"type": "keyDown", "key": "Enter", "text": "\r", "autoRepeat": true});
        self.own("Input.dispatchKeyEvent", event).await;
    }

    pub async fn type_into(&self, css: &str, text: &str) {
        let element = self.element(css).await;
        must(css, element.send_keys(text)).await;
    }

    /// Presses a key with the current focus. Special keys have codes in WebDriver's table.
    pub async fn press(&self, key: char) {
        let keys =
            KeyActions::new("keys".to_owned()).then(KeyAction::Down { value: key }).then(KeyAction::Up { value: key });
        must("a key", self.client.perform_actions(keys)).await;
    }

    /// A command of the browser's own protocol (CDP).
    pub async fn own(&self, command: &str, parameters: Value) -> Value {
        let body = json!({"cmd": command, "params": parameters});
        must(command, self.client.issue_cmd(Extension { path: "goog/cdp/execute", body })).await
    }

    pub async fn set_screen(&self, screen: Screen) {
        let Screen { width, height, is_phone, .. } = screen;
        let metrics = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": is_phone});
        self.own("Emulation.setDeviceMetricsOverride", metrics).await;
    }

    /// Sets media features, such as the user's preferred colours.
    pub async fn set_media(&self, features: &[(&str, &str)]) {
        let features: Vec<Value> = features.iter().map(|(name, value)| json!({"name": name, "value": value})).collect();
        self.own("Emulation.setEmulatedMedia", json!({"features": features})).await;
    }

    /// Turns the page's animations on, as most users have them.
    pub async fn allow_motion(&self) {
        self.set_media(&[("prefers-color-scheme", "light")]).await;
    }

    /// Saves downloads in this folder.
    pub async fn download_into(&self, folder: &Path) {
        self.own("Browser.setDownloadBehavior", json!({"behavior": "allow", "downloadPath": folder})).await;
    }

    /// Sets the time zone, by its IANA name.
    pub async fn set_zone(&self, zone: &str) {
        self.own("Emulation.setTimezoneOverride", json!({"timezoneId": zone})).await;
    }

    /// Waits until the page is drawn. With `TESTS_PICTURES=yes`, saves a picture of the screen or the whole page in
    /// `run/page`.
    pub async fn picture(&self, name: &str, whole: bool) {
        if !std::env::var("TESTS_PICTURES").is_ok_and(|value| value == "yes") {
            self.value("new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))").await;
            return;
        }
        let shot = self.own("Page.captureScreenshot", json!({"captureBeyondViewport": whole})).await;
        let bytes = BASE64_STANDARD.decode(shot["data"].as_str().unwrap_or_default()).expect("a picture");
        let folder = pictures();
        std::fs::create_dir_all(&folder).expect("a folder for pictures");
        std::fs::write(folder.join(name), bytes).expect("a picture can be written");
    }

    /// How many responses this page has received from the network for paths that begin with `prefix`, and their bytes.
    pub async fn transferred(&self, prefix: &str) -> (u64, u64) {
        let script = format!(
            "const sizes = performance.getEntries()
               .filter((entry) => entry.transferSize && entry.name.startsWith(location.origin + {prefix:?}))
               .map((entry) => entry.transferSize);
             return [sizes.length, sizes.reduce((sum, size) => sum + size, 0)]"
        );
        serde_json::from_value(self.script(&script).await).expect("two numbers")
    }

    /// New warnings and errors in the console.
    pub async fn complaints(&self) -> Vec<String> {
        let log =
            must("the console", self.client.issue_cmd(Extension { path: "se/log", body: json!({"type": "browser"}) }))
                .await;
        let lines = log.as_array().cloned().unwrap_or_default();
        let is_bad = |line: &&Value| matches!(line["level"].as_str(), Some("SEVERE" | "WARNING"));
        lines.iter().filter(is_bad).map(|line| line["message"].to_string()).collect()
    }

    /// Fails if the console has warnings or errors, or if the page shows an error.
    pub async fn is_content(&self) {
        assert_eq!(self.complaints().await, [] as [String; 0]);
        assert_eq!(self.text("#errors").await, "");
    }

    /// Marks the page to detect a reload.
    pub async fn mark(&self) {
        self.script("window.isMarked = true").await;
    }

    /// Fails if the page was reloaded after [`Browser::mark`].
    pub async fn is_still_marked(&self) {
        assert_eq!(self.value("window.isMarked === true").await, true, "the page was loaded anew");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let group = rustix::process::Pid::from_child(&self.driver);
        // Ends the shell, the driver and the browser.
        let _ = rustix::process::kill_process_group(group, rustix::process::Signal::KILL);
        let _ = self.driver.wait();
        // The ending browser may still write to its profile.
        for _ in 0..100 {
            match std::fs::remove_dir_all(self.profile.path()) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {}
                _ => break,
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

fn pictures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../run/page")
}
