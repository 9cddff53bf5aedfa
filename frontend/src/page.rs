//! Serves the files of `frontend/page`, which are built into the program, with their security headers.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    sync::OnceLock,
};

use http_api::items::tags_match;
use hyper::{
    StatusCode,
    header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, HeaderName, HeaderValue},
};

use crate::reply::{self, Reply};

/// The Content Security Policy of the web page: it loads only its own files, runs no inline scripts, never turns text
/// into markup, and cannot be framed.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
    base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
const HEADERS: [(&str, &str); 4] = [
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "no-referrer"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

macro_rules! files {
    ($(($path:literal, $name:literal)),* $(,)?) => {
        /// The name and the content of each file of the web page.
        const FILES: &[(&str, &str)] = &[$(($name, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", $path)))),*];
    };
}

include!(concat!(env!("OUT_DIR"), "/page_files.rs"));

/// Whether the web page has a file with this name.
pub fn has(name: &str) -> bool {
    index_of(name).is_some()
}

/// The response for a file of the web page, or 304 if `known`, the client's `If-None-Match`, lists its entity tag.
/// `image_origins` are additional origins from which the page may load images.
pub fn file(name: &str, known: Option<&str>, image_origins: &[String]) -> Reply {
    let Some(index) = index_of(name) else { return reply::empty(StatusCode::NOT_FOUND) };
    let mut reply = built_in(FILES[index].1, content_type(name), &etags()[index], known);
    let headers = reply.headers_mut();
    let images = image_origins.iter().fold("img-src 'self'".to_owned(), |list, origin| list + " " + origin);
    let policy = HeaderValue::try_from(POLICY.replace("img-src 'self'", &images).into_bytes());
    headers.insert(CONTENT_SECURITY_POLICY, policy.unwrap_or(HeaderValue::from_static(POLICY)));
    for (name, value) in HEADERS {
        headers.insert(HeaderName::from_static(name), HeaderValue::from_static(value));
    }
    reply
}

/// The response for content that is built into the program, or 304 if `known`, the client's `If-None-Match`, lists
/// `etag`. `etag` must come from [`etag_of`].
pub fn built_in(content: &'static str, kind: HeaderValue, etag: &HeaderValue, known: Option<&str>) -> Reply {
    let is_known = known.is_some_and(|known| etag.to_str().is_ok_and(|etag| tags_match(known, etag)));
    let mut reply = if is_known {
        reply::empty(StatusCode::NOT_MODIFIED)
    } else {
        let mut reply = reply::json(StatusCode::OK, content);
        reply.headers_mut().insert(CONTENT_TYPE, kind);
        reply
    };
    let headers = reply.headers_mut();
    headers.insert(ETAG, etag.clone());
    // Make the client revalidate, so that it never mixes files from different builds.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    reply
}

/// An entity tag that is a hash of `content` alone.
pub fn etag_of(content: &str) -> HeaderValue {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    HeaderValue::from_str(&format!("\"{:016x}\"", hasher.finish())).unwrap_or(HeaderValue::from_static("\"\""))
}

fn index_of(name: &str) -> Option<usize> {
    FILES.iter().position(|(known, _)| *known == name)
}

fn content_type(name: &str) -> HeaderValue {
    HeaderValue::from_static(match name.rsplit_once('.').map_or("", |(_, kind)| kind) {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "svg" => "image/svg+xml",
        _ => "application/octet-stream",
    })
}

/// The entity tags of the web page's files, in the order of `FILES`.
fn etags() -> &'static [HeaderValue] {
    static ETAGS: OnceLock<Vec<HeaderValue>> = OnceLock::new();
    ETAGS.get_or_init(|| FILES.iter().map(|(_, content)| etag_of(content)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_has_a_content_type_and_is_loaded_by_another() {
        assert!(has("index.html") && has("admin/main.js"));
        for (name, _) in FILES {
            assert_ne!(content_type(name), "application/octet-stream", "{name}");
            let file = &name[name.rfind('/').unwrap_or(0)..];
            let loaded = *name == "index.html" || FILES.iter().any(|(_, content)| content.contains(file));
            assert!(loaded, "nothing loads {name}");
        }
    }

    /// The browser would ignore these without an error, because of the content security policy.
    #[test]
    fn there_are_no_inline_scripts_or_styles_and_no_markup_from_text() {
        for (name, content) in FILES {
            for forbidden in ["innerHTML", "insertAdjacentHTML", "document.write", "eval(", "style=\"", " onclick="] {
                assert!(!content.contains(forbidden), "{name} has {forbidden}");
            }
        }
        let (_, index) = FILES.iter().find(|(name, _)| *name == "index.html").unwrap();
        let scripts = index.matches("<script").count();
        assert_eq!(
            index.matches("<script src=").count() + index.matches("<script type=\"module\" src=").count(),
            scripts
        );
        assert!(!index.contains("<style"));
    }

    #[test]
    fn a_file_that_the_client_has_is_not_sent_again() {
        let first = file("app.js", None, &[]);
        assert_eq!(first.status(), StatusCode::OK);
        let etag = first.headers()[ETAG].to_str().unwrap().to_owned();
        assert_eq!(file("app.js", Some(&etag), &[]).status(), StatusCode::NOT_MODIFIED);
        assert_eq!(file("app.js", Some("\"0\""), &[]).status(), StatusCode::OK);
        assert!(first.headers()["content-security-policy"].to_str().unwrap().contains("script-src 'self'"));
    }
}
