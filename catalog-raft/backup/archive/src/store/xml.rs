//! Rewrites the XML of an S3 server for rusty-s3, which accepts only Amazon's namespace. Google uses another namespace,
//! and some servers use none.

use quick_xml::{Reader, events::Event};

const AMAZON: &str = "http://s3.amazonaws.com/doc/2006-03-01/";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Document {
    /// The complete document, rewritten with Amazon's namespace and without prefixes or attributes.
    Whole(String),
    CutOff,
    /// The document's root is not the expected element.
    Other,
}

pub(super) fn normalize(xml: &str, root: &str) -> Document {
    let mut reader = Reader::from_str(xml);
    let mut text = String::new();
    let mut depth = 0_usize;
    reader.config_mut().expand_empty_elements = true;
    loop {
        let start = reader.buffer_position() as usize;
        match reader.read_event() {
            Ok(Event::Start(element)) => {
                let name = element.local_name().into_inner();
                match depth {
                    0 if name != root => return Document::Other,
                    0 => text += &format!("<{name} xmlns=\"{AMAZON}\">"),
                    _ => text += &format!("<{name}>"),
                }
                depth += 1;
            }
            Ok(Event::End(element)) => {
                text += &format!("</{}>", element.local_name().into_inner());
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return Document::Whole(text);
                }
            }
            Ok(Event::Text(other)) if depth == 0 && !other.trim().is_empty() => return Document::Other,
            Ok(Event::Eof) | Err(_) => return Document::CutOff,
            Ok(_) if depth > 0 => text += xml.get(start..reader.buffer_position() as usize).unwrap_or_default(),
            Ok(_) => {}
        }
    }
}

/// The text of the element `name` in an S3 error document, or `-` if the element is missing.
pub(super) fn element<'a>(xml: &'a str, name: &str) -> &'a str {
    let found = xml.split_once(&format!("<{name}>")).and_then(|(_, rest)| rest.split_once('<'));
    found.map_or("-", |(text, _)| text)
}

#[cfg(test)]
mod tests {
    use rusty_s3::actions::ListObjectsV2;

    use super::*;

    const ROOT: &str = "ListBucketResult";
    const LISTING: &str = "<?xml version='1.0'?>\n<ListBucketResult NAMESPACE>\n <Prefix/><IsTruncated>false</IsTruncated>\
        <Contents><Key>a&amp;b é</Key><ETag>&#34;1&quot;</ETag><Size>3</Size></Contents></ListBucketResult>";

    #[test]
    fn a_listing_is_read_in_any_namespace() {
        let prefixed = LISTING.replace("</", "\0").replace('<', "<s3:").replace("<s3:?", "<?").replace('\0', "</s3:");
        for xml in [
            LISTING.replace("NAMESPACE", &format!("xmlns='{AMAZON}'")),
            LISTING.replace("NAMESPACE", "xmlns='http://doc.s3.amazonaws.com/2006-03-01'"),
            LISTING.replace(" NAMESPACE", ""),
            prefixed.replace("NAMESPACE", "xmlns:s3='urn:other'"),
        ] {
            let Document::Whole(text) = normalize(&xml, ROOT) else { panic!("{xml}") };
            let object = ListObjectsV2::parse_response(&text).unwrap().contents.remove(0);
            assert_eq!((&*object.key, object.etag.as_deref(), object.size), ("a&b é", Some("\"1\""), Some(3)));
        }
    }

    #[test]
    fn no_cut_looks_like_a_shorter_listing_or_another_document() {
        let xml = LISTING.replace(" NAMESPACE", "");
        for (length, _) in xml.char_indices() {
            assert_eq!(normalize(&xml[..length], ROOT), Document::CutOff, "{length}");
        }
        for other in ["<!DOCTYPE html><html><br>", "{\"error\": 1}", "<Error><Code>InternalError</Code></Error>"] {
            assert_eq!(normalize(other, ROOT), Document::Other, "{other}");
        }
    }
}
