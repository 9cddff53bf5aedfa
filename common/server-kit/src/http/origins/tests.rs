//! What browsers and programs say of a request, and what becomes of it.

use std::path::Path;

use super::*;

const LAYOUT: &str = r#"
insecure = true
[[catalog]]
id = 1
client = "127.0.0.1:50001"
peer = "127.0.0.1:51001"
[[frontend]]
id = 1
address = "Books.lan:35303"
"#;

fn origins(allowed: &str) -> Origins {
    let text = format!("allowed_origins = [{allowed}]\n{LAYOUT}");
    Origins::of(&Layout::parse(&text, Path::new("layout.toml")).expect("a good layout"))
}

/// What becomes of a request, headers as `name: value`.
fn judged(origins: &Origins, line: &str, headers: &[&str]) -> Decision {
    let (method, target) = line.split_once(' ').expect("a method and a target");
    let mut map = HeaderMap::new();
    for header in headers {
        let (name, value) = header.split_once(": ").expect("a name and a value");
        map.append(HeaderName::from_bytes(name.as_bytes()).expect(name), HeaderValue::from_str(value).expect(value));
    }
    origins.judge(&method.parse().expect(method), &target.parse().expect(target), &map)
}

#[track_caller]
fn refused(origins: &Origins, line: &str, headers: &[&str], words: &str) {
    match judged(origins, line, headers) {
        Decision::Refuse(problem) => {
            assert_eq!(problem.status, 403);
            for word in [words, "`allowed_origins`"] {
                assert!(problem.detail.contains(word), "{line} {headers:?}: {} does not say {word}", problem.detail);
            }
        }
        other => panic!("{line} {headers:?}: {other:?}"),
    }
}

#[track_caller]
fn served(origins: &Origins, line: &str, headers: &[&str]) {
    assert_eq!(judged(origins, line, headers), Decision::Serve, "{line} {headers:?}");
}

const WRITES: [&str; 16] = [
    "GET /buy/1",
    "GET /buy/1?x=1",
    "HEAD /buy/1",
    "POST /buy/",
    "POST /buy",
    "GET /update_c/1/0",
    "POST /update_c/",
    "GET /update_q/1/-1",
    "POST /update_q/",
    "GET /invalidate/1",
    "POST /v1/orders",
    "POST /v1/orders:batch",
    "POST /v1/items",
    "PATCH /v1/items/1",
    "PUT /v1/items/1",
    "DELETE /v1/items/1",
];

const READS: [&str; 13] = [
    "GET /",
    "GET /list",
    "GET /lookup/1",
    "HEAD /lookup/1",
    "POST /lookup/",
    "GET /search/x",
    "POST /search/",
    "GET /get_quantity/1",
    "POST /get_quantity/",
    "GET /v1/items",
    "GET /v1/watch",
    "GET /metrics",
    "OPTIONS /buy/1",
];

#[test]
fn a_page_of_another_site_writes_nothing_and_reads_as_ever() {
    let origins = origins("");
    let here = "host: 127.0.0.1:35303";
    for (says, words) in [
        (&["sec-fetch-site: cross-site"][..], "another site"),
        (&["sec-fetch-site: same-site"], "another site"),
        (&["sec-fetch-site: something-new"], "another site"),
        (&["origin: https://evil.example"], "pages of https://evil.example"),
        (&["origin: http://127.0.0.1:8000"], "pages of http://127.0.0.1:8000"),
        (&["origin: http://127.0.0.1"], "\"http://127.0.0.1\""),
        (&["origin: null"], "sandbox"),
        (&["origin: file://"], "pages of file://"),
        (&["origin: http://127.0.0.1:35303", "sec-fetch-site: cross-site"], "pages of"),
        (&["origin: https://evil.example", "sec-fetch-site: same-origin"], "pages of"),
        (&["origin: chrome-extension://abc", "sec-fetch-site: none"], "pages of"),
        (&["origin: http://127.0.0.1:35303", "origin: https://evil.example"], "pages of"),
        (&["origin: http://127.0.0.1:35303, https://evil.example"], "pages of"),
        (&["sec-fetch-site: same-origin", "sec-fetch-site: cross-site"], "another site"),
        // Over plain HTTP.
        (&["referer: http://evil.example/page?x=/"], "pages of http://evil.example"),
        (&["referer: http://127.0.0.1:8000"], "pages of http://127.0.0.1:8000"),
        (&["accept: image/avif,image/webp,*/*;q=0.8"], "another site"),
        (&["sec-purpose: prefetch"], "prefetch"),
        (&["sec-purpose: prefetch;prerender", "sec-fetch-site: none"], "prefetch"),
        (&["sec-purpose: prerender"], "prefetch"),
        (&["purpose: prefetch"], "prefetch"),
        (&["purpose: Prefetch", "sec-fetch-site: same-origin"], "prefetch"),
    ] {
        let headers = [&[here], says].concat();
        WRITES.iter().for_each(|line| refused(&origins, line, &headers, words));
        READS.iter().for_each(|line| served(&origins, line, &headers));
    }
}

#[test]
fn programs_typed_addresses_and_the_own_page_notice_nothing() {
    let origins = origins("");
    for headers in [
        &[][..],
        &["host: 127.0.0.1:35303"],
        &["host: anything.example"],
        &["host: one.example", "host: two.example"],
        &["host: anything.example", "sec-fetch-site: none"],
        &["host: anything.example", "origin: ", "sec-fetch-site: ", "purpose: "],
        &["host: 127.0.0.1:35303", "referer: http://127.0.0.1:35303/page?x", "accept: text/html,*/*"],
        &["host: 127.0.0.1:35303", "sec-fetch-site: same-origin"],
        &["host: 127.0.0.1:35303", "sec-fetch-site: same-origin", "origin: http://127.0.0.1:35303"],
        &["host: localhost:35303", "origin: http://localhost:35303"],
        &["host: LOCALHOST:35303", "origin: HTTP://LocalHost:35303"],
        &["host: localhost", "origin: http://localhost"],
        &["host: localhost:80", "origin: http://localhost"],
        &["host: [::1]:35303", "origin: http://[::1]:35303"],
        &["host: [::1]", "origin: https://[::1]"],
        &["host: 192.0.2.7:8080", "origin: http://192.0.2.7:8080"],
        &["host: books.lan:35303", "origin: http://books.lan:35303"],
        &["host: books.lan.:35303", "origin: http://books.lan.:35303"],
        // Behind a proxy that ends TLS.
        &["host: books.lan", "origin: https://books.lan", "sec-fetch-site: same-origin"],
        &["host: books.lan:443", "origin: https://books.lan"],
        &["host: 192.0.2.7:8443", "origin: https://192.0.2.7:8443"],
    ] {
        WRITES.iter().chain(&READS).for_each(|line| served(&origins, line, headers));
    }
}

/// Whoever owns a name can point it at this machine: for a browser his pages are of the store's origin then.
#[test]
fn a_name_that_the_layout_does_not_know_is_nobodys() {
    let origins = origins("");
    for (headers, words) in [
        (&["host: evil.example:35303", "origin: http://evil.example:35303"][..], "behind a proxy"),
        (&["host: evil.example", "sec-fetch-site: same-origin"], "pages at evil.example"),
        (&["host: evil.example:35303", "referer: http://evil.example:35303/"], "pages at evil.example"),
        (&["host: evil.example", "origin: https://evil.example", "sec-fetch-site: same-origin"], "behind a proxy"),
        (&["host: localhost.evil.example", "sec-fetch-site: same-origin"], "behind a proxy"),
        (&["host: 127.0.0.1.evil.example", "sec-fetch-site: same-origin"], "behind a proxy"),
        (&["host: books.lan", "host: evil.example", "sec-fetch-site: same-origin"], "behind a proxy"),
        (&["sec-fetch-site: same-origin"], "behind a proxy"),
        (&["origin: http://127.0.0.1:35303"], "behind a proxy"),
    ] {
        WRITES.iter().for_each(|line| refused(&origins, line, headers, words));
        READS.iter().for_each(|line| served(&origins, line, headers));
    }
    // A target that names a host counts, and not the header (RFC 9112, section 3.2.2).
    let said = ["host: localhost", "sec-fetch-site: same-origin"];
    refused(&origins, "GET http://evil.example/buy/1", &said, "pages at evil.example");
    served(&origins, "GET http://localhost:35303/buy/1", &["host: evil.example", "sec-fetch-site: same-origin"]);
}

#[test]
fn pages_of_an_allowed_origin_read_and_write() {
    let origins = origins(r#""https://Shop.example", "http://[::1]:8080""#);
    let here = "host: 127.0.0.1:35303";
    for origin in ["https://shop.example", "http://[::1]:8080"] {
        let said = format!("origin: {origin}");
        let share = || Decision::Share(HeaderValue::from_static(origin));
        for line in WRITES.iter().chain(&READS) {
            for site in ["cross-site", "same-site", "same-origin"] {
                assert_eq!(
                    judged(&origins, line, &[here, &said, &format!("sec-fetch-site: {site}")]),
                    share(),
                    "{line}"
                );
            }
            let asked = judged(&origins, line, &[here, &said, "access-control-request-method: POST"]);
            let permit = Decision::Permit(HeaderValue::from_static(origin));
            assert_eq!(asked, if line.starts_with("OPTIONS") { permit } else { share() }, "{line}");
        }
        WRITES.iter().for_each(|line| refused(&origins, line, &[here, &said, "sec-purpose: prefetch"], "prefetch"));
    }
    // An `<img>` of the same page says no origin, and anybody can have one there.
    refused(&origins, "GET /buy/1", &[here, "sec-fetch-site: cross-site"], "by `fetch`");
    for other in ["http://shop.example", "https://shop.example:8443", "https://shop.example.evil.example", "null"] {
        let said = format!("origin: {other}");
        refused(&origins, "POST /v1/orders", &[here, &said], "`allowed_origins`");
        refused(&origins, "POST /v1/orders", &[here, "origin: https://shop.example", &said], "`allowed_origins`");
        served(&origins, "GET /v1/items", &[here, &said]);
        served(&origins, "OPTIONS /v1/orders", &[here, &said, "access-control-request-method: POST"]);
    }
    served(&origins, "GET /v1/items", &[here]);
    // Behind a proxy that hands the name on, the store's own page says no origin when it GETs.
    for host in ["shop.example", "shop.example:443"] {
        served(&origins, "GET /buy/1", &[&format!("host: {host}"), "sec-fetch-site: same-origin"]);
    }
}

#[test]
fn a_refusal_repeats_no_more_than_a_name_can_have() {
    let long = "x".repeat(100_000);
    for headers in [format!("origin: https://{long}"), format!("host: {long}")] {
        let Decision::Refuse(problem) = judged(&origins(""), "GET /buy/1", &[&headers, "sec-fetch-site: same-origin"])
        else {
            panic!("{headers:.20} may not write");
        };
        assert!(problem.detail.len() < 500, "{}", problem.detail.len());
    }
}
