//! The preconditions `If-Match` and `If-None-Match` (RFC 9110 section 13). A conditional write requires one exact
//! version of the item, so that all preconditions still hold when the write is applied.

use catalog_model::Version;

use super::parse::parse_if_match;
use crate::problem::{Problem, bad_request};

/// A version that no item has.
const NEVER: Version = Version { revision: 0, n: 0 };

/// The parsed `If-Match` and `If-None-Match` headers of a request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Conditions {
    /// `If-Match`: the item must have one of these tags.
    one_of: Option<Tags>,
    /// `If-None-Match`: the item must have none of these tags.
    none_of: Option<Tags>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Tags {
    /// `*`
    Any,
    These(Vec<Version>),
}

impl Conditions {
    /// Parses `If-Match` and `If-None-Match`. The caller must join repeated lines of a header into one list.
    ///
    /// # Errors
    /// 400 if a header is neither `*` nor a list of entity tags.
    pub fn parse(if_match: Option<&str>, if_none_match: Option<&str>) -> Result<Self, Problem> {
        // `If-Match` uses strong comparison, so weak tags never match. `If-None-Match` ignores whether a tag is weak.
        let one_of = if_match.map(|text| tags("If-Match", text, |tag| tag)).transpose()?;
        let none_of = if_none_match
            .map(|text| tags("If-None-Match", text, |tag| tag.strip_prefix("W/").unwrap_or(tag)))
            .transpose()?;
        Ok(Self { one_of, none_of })
    }

    /// Whether an item with this version meets the conditions.
    pub fn hold_for(&self, version: Version) -> bool {
        self.one_of.as_ref().is_none_or(|tags| tags.have(version))
            && !self.none_of.as_ref().is_some_and(|tags| tags.have(version))
    }

    /// The item version that the first attempt of a conditional write requires. If the item has a different version,
    /// the refusal reports it, and the caller retries with that version if [`Conditions::hold_for`] accepts it.
    pub fn first(&self) -> Option<Version> {
        match (&self.one_of, &self.none_of) {
            (None | Some(Tags::Any), None) => None,
            (Some(Tags::These(versions)), _) => {
                let may_be = |version: &Version| *version != NEVER && self.hold_for(*version);
                Some(versions.iter().copied().find(may_be).unwrap_or(NEVER))
            }
            (_, Some(_)) => Some(NEVER),
        }
    }
}

impl Tags {
    fn have(&self, version: Version) -> bool {
        match self {
            Self::Any => true,
            Self::These(versions) => versions.contains(&version),
        }
    }
}

fn tags(name: &str, text: &str, read: fn(&str) -> &str) -> Result<Tags, Problem> {
    if text.trim() == "*" {
        return Ok(Tags::Any);
    }
    let wrong = || bad_request(format!("{name} must be entity tags, as in ETag, with commas between them, or *"));
    let mut versions = Vec::new();
    let mut rest = text;
    loop {
        // A list may have empty elements (RFC 9110 section 5.6.1).
        rest = rest.trim_start_matches([' ', '\t', ',']);
        if rest.is_empty() {
            break;
        }
        let quote = if rest.starts_with("W/") { 2 } else { 0 };
        let length = rest[quote..].strip_prefix('"').and_then(|opaque| opaque.find('"')).ok_or_else(wrong)?;
        let (tag, behind) = rest.split_at(quote + length + 2);
        versions.extend(parse_if_match(Some(read(tag)))?);
        rest = behind.trim_start_matches([' ', '\t']);
        if !rest.is_empty() && !rest.starts_with(',') {
            return Err(wrong());
        }
    }
    if versions.is_empty() { Err(wrong()) } else { Ok(Tags::These(versions)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn version(revision: u64, n: u32) -> Version {
        Version { revision, n }
    }

    fn asked(if_match: &str, if_none_match: &str) -> Conditions {
        let header = |text| Some(text).filter(|text: &&str| !text.is_empty());
        Conditions::parse(header(if_match), header(if_none_match)).expect("conditions")
    }

    #[test]
    fn conditions_hold_for_what_they_name() {
        let item = version(41, 3);
        for (if_match, if_none_match, holds) in [
            ("", "", true),
            ("*", "", true),
            (r#""41.3""#, "", true),
            (r#""1.0","41.3""#, "", true),
            (r#", "1.0" ,, "41.3","#, "", true),
            (r#""a,b", "41.3""#, "", true),
            (r#""1.0", "2.0""#, "", false),
            (r#"W/"41.3""#, "", false),
            (r#""041.3""#, "", false),
            ("", "*", false),
            ("", r#""41.3""#, false),
            ("", r#""1.0", W/"41.3""#, false),
            ("", r#""1.0""#, true),
            ("*", r#""1.0""#, true),
            (r#""41.3""#, r#""41.3""#, false),
        ] {
            assert_eq!(asked(if_match, if_none_match).hold_for(item), holds, "{if_match} and {if_none_match}");
        }
    }

    #[test]
    fn a_change_is_bound_to_a_version_that_meets_the_conditions() {
        for (if_match, if_none_match, first) in [
            ("", "", None),
            ("*", "", None),
            (r#""1.0""#, "", Some(version(1, 0))),
            (r#"W/"1.0", "2.0", "3.0""#, "", Some(version(2, 0))),
            (r#"W/"1.0""#, "", Some(NEVER)),
            (r#""1.0", "2.0""#, r#""1.0""#, Some(version(2, 0))),
            (r#""1.0""#, "*", Some(NEVER)),
            ("", "*", Some(NEVER)),
            ("*", r#""1.0""#, Some(NEVER)),
        ] {
            assert_eq!(asked(if_match, if_none_match).first(), first, "{if_match} and {if_none_match}");
        }
    }

    #[test]
    fn malformed_lists_of_tags_are_refused() {
        for wrong in ["", " ", ",", "12.3", "\"", "\"12.3", "*, \"1.0\"", "\"1.0\" \"2.0\"", "\"1.0\"x", "w/\"1.0\""] {
            assert_eq!(Conditions::parse(Some(wrong), None).map_err(|problem| problem.status), Err(400), "{wrong}");
            assert_eq!(Conditions::parse(None, Some(wrong)).map_err(|problem| problem.status), Err(400), "{wrong}");
        }
    }
}
