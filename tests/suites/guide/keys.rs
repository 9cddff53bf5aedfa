//! The README and the guides send an idempotency key with every order and hold, because readers copy them.

use crate::{page::Page, pages_in, read};

/// Whether a shell command places an order or a hold without a key. Buying a hold needs none.
fn lacks_key(command: &str) -> bool {
    let words: Vec<_> = command.split_whitespace().map(|word| word.trim_matches(['\'', '"'])).collect();
    let has = |wanted: &str| words.contains(&wanted);
    let is_catalogctl =
        words.windows(2).any(|pair| pair[0].ends_with("catalogctl") && ["buy", "hold"].contains(&pair[1]));
    let is_route = |word: &&str| {
        let path = word.split_once('?').map_or(*word, |(path, _)| path);
        ["/v1/orders", "/v1/orders:batch", "/v1/holds"].iter().any(|route| path.ends_with(route))
    };
    let is_post = words.iter().any(is_route) && (has("--json") || has("-d"));
    (is_catalogctl && !has("--key") && !has("--hold")) || (is_post && !has("Idempotency-Key:"))
}

#[test]
fn every_order_of_the_readme_and_the_guides_has_a_key() {
    let mut wrong = Vec::new();
    let pages = [pages_in("docs/developer"), pages_in("docs/staff")].concat();
    for name in pages.iter().map(String::as_str).chain(["README.md", "docs/tutorial.md"]) {
        let examples = Page::parse(name, &read(name)).expect(name).examples;
        wrong.extend(examples.iter().filter(|one| lacks_key(&one.command)).map(|one| format!("{name}:{one}")));
    }
    assert!(wrong.is_empty(), "these need an idempotency key:\n{}", wrong.concat());
}

#[test]
fn an_order_without_a_key_is_found() {
    for (command, is_found) in [
        ("catalogctl buy 4x3 > /dev/null", true),
        ("run/bin/catalogctl hold 4", true),
        ("curl -s 'localhost/v1/orders?ahead=true' --json '{}'", true),
        ("catalogctl buy 4x3 --key ada-1", false),
        ("catalogctl buy --hold ada-1", false),
        ("curl -s localhost/v1/holds -H 'Idempotency-Key: ada-1' --json '{}'", false),
        ("curl -s 'localhost/v1/orders?channel=web'", false),
    ] {
        assert_eq!(lacks_key(command), is_found, "{command}");
    }
}
