//! Serves the files of `frontend/page`, which are built into the program, with their security headers.
//!
//! The index names the files as `/page/BUILD/NAME`, where `BUILD` is a hash of all files, and browsers keep those for
//! good. A front end of another build answers such a request with a 404 that is not stored. So during a rolling upgrade
//! a page never mixes two builds, and no cache keeps a file under the address of another build.

use std::{
    collections::HashMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::{LazyLock, OnceLock},
};

use bytes::Bytes;
use http_api::{backend::request::Call, items::tags_match, response::Handled};
use hyper::{
    StatusCode,
    header::{ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, HeaderName, HeaderValue},
};

use crate::{
    compression::{self, Coding},
    reply::{self, NO_CACHE, Refused, Reply},
};

const INDEX: &str = "index.html";
const FOR_GOOD: HeaderValue = HeaderValue::from_static("max-age=31536000, immutable");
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

static BUILD: LazyLock<String> = LazyLock::new(|| hash_of(FILES));
static CONTENTS: LazyLock<HashMap<&str, BuiltIn>> = LazyLock::new(|| {
    let content = |name, text: &'static str| match name {
        INDEX => Bytes::from(text.replace("/page/BUILD/", &format!("/page/{}/", *BUILD))),
        _ => Bytes::from(text),
    };
    FILES.iter().map(|&(name, text)| (name, BuiltIn::new(content(name, text), content_type(name)))).collect()
});

/// The response for `/`, or for a path under `/page/`.
pub fn file(call: &Call) -> Handled {
    let path = call.path().strip_prefix("/page/").unwrap_or(INDEX);
    // The index is never kept for good, because its policy depends on the layout.
    let of_build = path.split_once('/').filter(|&(build, name)| build == *BUILD && name != INDEX);
    let content = CONTENTS.get(of_build.map_or(path, |(_, name)| name)).ok_or_else(Refused::not_found)?;
    call.allow(&["GET", "HEAD"])?;
    let mut reply = content.reply(call);
    let headers = reply.headers_mut();
    if of_build.is_some() {
        headers.insert(CACHE_CONTROL, FOR_GOOD);
    }
    let images = call.image_origins().iter().fold("img-src 'self'".to_owned(), |list, origin| list + " " + origin);
    let policy = HeaderValue::try_from(POLICY.replace("img-src 'self'", &images).into_bytes());
    headers.insert(CONTENT_SECURITY_POLICY, policy.unwrap_or(HeaderValue::from_static(POLICY)));
    for (name, value) in HEADERS {
        headers.insert(HeaderName::from_static(name), HeaderValue::from_static(value));
    }
    Ok(reply)
}

/// Content that is built into the program. It is compressed once, when a client first accepts gzip.
#[derive(Debug)]
pub struct BuiltIn {
    plain: Bytes,
    packed: OnceLock<Bytes>,
    kind: &'static str,
    hash: String,
}

impl BuiltIn {
    /// `kind` is the media type.
    pub fn new(content: impl Into<Bytes>, kind: &'static str) -> Self {
        let plain = content.into();
        Self { hash: hash_of(&plain), plain, packed: OnceLock::new(), kind }
    }

    /// The content in a coding that the client accepts, or 304 if its `If-None-Match` lists that coding's entity tag.
    pub fn reply(&self, call: &Call) -> Reply {
        let coding = Coding::accepted(call.header(ACCEPT_ENCODING));
        let (body, etag) = if coding == Coding::Gzip {
            (self.packed.get_or_init(|| compression::thoroughly(&self.plain)), format!("\"{}-gzip\"", self.hash))
        } else {
            (&self.plain, format!("\"{}\"", self.hash))
        };
        let mut reply;
        if call.if_none_match().is_some_and(|known| tags_match(&known, &etag)) {
            reply = reply::empty(StatusCode::NOT_MODIFIED);
            // A 304 has no content, and so no coding.
            Coding::Identity.declare(reply.headers_mut());
        } else {
            reply = reply::json(StatusCode::OK, body.clone());
            reply::put(&mut reply, CONTENT_TYPE, self.kind);
            coding.declare(reply.headers_mut());
        }
        reply::put(&mut reply, ETAG, &etag);
        reply.headers_mut().insert(CACHE_CONTROL, NO_CACHE);
        reply
    }
}

fn hash_of(content: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map_or("", |(_, kind)| kind) {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "svg" => "image/svg+xml",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_has_a_content_type_and_is_loaded_by_another() {
        assert!(CONTENTS.contains_key(INDEX) && CONTENTS.contains_key("admin/main.js"));
        for (name, _) in FILES {
            assert_ne!(content_type(name), "application/octet-stream", "{name}");
            let file = &name[name.rfind('/').unwrap_or(0)..];
            let loaded = *name == "index.html" || FILES.iter().any(|(_, content)| content.contains(file));
            assert!(loaded, "nothing loads {name}");
        }
    }

    /// Such an address would load a second copy of a module, or a file of another build.
    #[test]
    fn only_the_index_names_a_file_by_an_absolute_path() {
        for (name, content) in FILES {
            assert!(*name == INDEX || !content.contains("\"/page/"), "{name}");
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
}
