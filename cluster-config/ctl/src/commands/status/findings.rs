//! The verdict on whether a store is fit for production: its shortcomings (gaps) and the checks that could not be made,
//! each with a next step.

use std::fmt;

use serde::Serialize;

#[derive(Debug, Default, Serialize)]
pub(super) struct Verdict {
    pub gaps: Vec<Finding>,
    pub not_checked: Vec<Finding>,
}

#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Finding {
    pub what: String,
    next_step: &'static str,
}

impl Verdict {
    pub fn is_fit(&self) -> bool {
        self.gaps.is_empty() && self.not_checked.is_empty()
    }

    pub fn gap(&mut self, what: impl Into<String>, next_step: &'static str) {
        add(&mut self.gaps, Finding { what: what.into(), next_step });
    }

    pub fn skip(&mut self, what: impl Into<String>, next_step: &'static str) {
        add(&mut self.not_checked, Finding { what: what.into(), next_step });
    }
}

/// Adds `finding` unless the list already has it. Duplicates occur because several replicas report the same archiver.
fn add(findings: &mut Vec<Finding>, finding: Finding) {
    if !findings.contains(&finding) {
        findings.push(finding);
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let answer = match (self.is_fit(), self.gaps.is_empty()) {
            (true, _) => "yes",
            (false, true) => "unknown",
            (false, false) => "no",
        };
        write!(f, "fit for production: {answer}")?;
        self.gaps.iter().try_for_each(|it| write!(f, "\n- {}: {}", it.what, it.next_step))?;
        self.not_checked.iter().try_for_each(|it| write!(f, "\n- {} could not be checked: {}", it.what, it.next_step))
    }
}
