//! Counts responses by their error code.

use http_api::refusals::Refusal;

use super::Counter;

/// One counter for each declared refusal, and for each further name that its server counts beside them.
#[derive(Debug)]
pub struct ByCode(Vec<(&'static str, Counter)>);

impl ByCode {
    /// `names` come first, so the most frequent results belong there. An unknown code is counted as `other`.
    pub fn new(names: &[&'static str]) -> Self {
        let codes = names.iter().copied().chain(Refusal::all().map(|refusal| refusal.code)).chain(["other"]);
        Self(codes.map(|code| (code, Counter::default())).collect())
    }

    pub fn count(&self, code: &str) {
        let at = self.0.iter().position(|(known, _)| *known == code);
        self.0[at.unwrap_or(self.0.len() - 1)].1.inc();
    }

    /// Each code with its count since the server started.
    pub fn all(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.0.iter().map(|(code, counter)| (*code, counter.get()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_code_counts_as_other() {
        let counts = ByCode::new(&["placed"]);
        ["unavailable", "teapot", "other", "placed"].iter().for_each(|code| counts.count(code));
        let counted: Vec<_> = counts.all().filter(|(_, count)| *count > 0).collect();
        assert_eq!(counted, [("placed", 1), ("unavailable", 1), ("other", 2)]);
    }
}
