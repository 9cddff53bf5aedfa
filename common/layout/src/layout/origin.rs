//! Parses the web origins in a layout's `allowed_origins` and `image_origins`.

use url::Url;

/// Normalizes an origin to the form that browsers send: lower case, without the scheme's default port.
pub(super) fn parse(key: &str, text: &str) -> Result<String, String> {
    let refused = |why: &str| Err(format!("`{key}`: `{text}` {why}"));
    if text == "null" {
        return refused("is what browsers send for any page that hides its origin; name the origin of a web server");
    }
    if text.contains('*') {
        return refused("would allow too much; name each origin in full");
    }
    let Some(url) = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https")) else {
        return refused("is not an origin; write it as https://shop.example or http://127.0.0.1:8080");
    };
    let origin = url.origin().ascii_serialization();
    if url.as_str().strip_suffix('/') != Some(&origin) {
        return refused(&format!("is more than an origin; write {origin}"));
    }
    // A URL's host may contain these characters, but in an HTTP header they would act as delimiters.
    if origin.contains([';', ',', '\'', '"']) {
        return refused("has a character that no host name has; write one origin in each entry of the list");
    }
    Ok(origin)
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn origins_are_normalized_to_the_form_that_browsers_send() {
        for (written, normalized) in [
            ("https://shop.example", "https://shop.example"),
            ("HTTPS://Shop.Example:443/", "https://shop.example"),
            ("http://127.0.0.1:8080", "http://127.0.0.1:8080"),
            ("http://[0:0:0:0:0:0:0:1]:80", "http://[::1]"),
            ("https://bücher.example", "https://xn--bcher-kva.example"),
        ] {
            assert_eq!(parse("allowed_origins", written), Ok(normalized.to_owned()));
        }
    }

    #[test]
    fn other_text_is_refused_with_a_hint() {
        for (written, words) in [
            ("", "write it as https://shop.example"),
            ("shop.example", "write it as https://shop.example"),
            ("shop.example:8080", "write it as https://shop.example"),
            ("ftp://shop.example", "write it as https://shop.example"),
            ("https://", "write it as https://shop.example"),
            ("https://shop.example/page", "write https://shop.example"),
            ("https://shop.example/?q", "write https://shop.example"),
            ("https://ada@shop.example", "write https://shop.example"),
            ("*", "name each origin in full"),
            ("https://*.example", "name each origin in full"),
            ("null", "name the origin of a web server"),
            ("https://a;script-src", "no host name has"),
        ] {
            let refused = parse("allowed_origins", written).expect_err(written);
            assert!(refused.starts_with(&format!("`allowed_origins`: `{written}` ")), "{refused}");
            assert!(refused.contains(words), "{refused}");
        }
    }
}
