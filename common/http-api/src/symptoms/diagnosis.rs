//! Combines the symptoms that each replica reports, of itself and of the others, into one line for each sick machine or
//! link.

use std::fmt;

use super::{Finding, IS_SICK, Unready};

/// A sick machine or link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnosis {
    /// The replica on the sick machine, or the replicas at both ends of the sick link.
    pub replicas: Vec<String>,
    symptom: Finding,
}

impl Diagnosis {
    /// Whether a replica's reason for not being ready already reports this symptom of this machine.
    pub fn is_among<'a>(&self, reasons: impl Iterator<Item = &'a Unready>) -> bool {
        self.replicas.len() == 1 && reasons.flat_map(|reason| &reason.findings).any(|own| is_same(own, &self.symptom))
    }
}

impl fmt::Display for Diagnosis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let link = if self.replicas.len() > 1 { " or the link between them" } else { "" };
        write!(f, "{}{link} {IS_SICK} {}", self.replicas.join(", "), self.symptom.detail)
    }
}

/// `reports` has the name and the findings of each replica that responds. A machine is sick if its own replica says so,
/// or if most other replicas do. Otherwise a symptom is blamed on the link between the witness and its subject.
pub fn diagnose(reports: &[(&str, Vec<Finding>)]) -> Vec<Diagnosis> {
    let findings = reports.iter().flat_map(|(witness, findings)| findings.iter().map(|finding| (*witness, finding)));
    let symptoms = findings.filter(|(_, finding)| finding.is_symptom());
    // Other replicas only pass on what a replica says of its own shortage.
    let symptoms = symptoms.map(|(witness, it)| (if it.is_shortage() { it.subject.as_str() } else { witness }, it));
    let (mut own, of_others): (Vec<_>, Vec<_>) = symptoms.partition(|(witness, finding)| *witness == finding.subject);
    own.sort_by_key(|(name, finding)| (*name, &finding.code));
    own.dedup_by(|(_, one), (_, other)| is_same(one, other));
    let is_named_by_most = |replica: &str| {
        let witnesses = of_others.iter().filter(|(_, finding)| finding.subject == replica).count();
        // A single witness may itself be the sick replica.
        witnesses > 1 && witnesses * 2 > reports.iter().filter(|(name, _)| *name != replica).count()
    };
    // The symptoms must be the same, because a replica's slow disk does not explain a bad link to that replica.
    let admits = |replica: &str| {
        let mut accusations = of_others.iter().filter(|(_, finding)| finding.subject == replica);
        accusations.any(|(_, accusation)| own.iter().any(|(_, admitted)| is_same(admitted, accusation)))
    };
    let mut all = Vec::new();
    for &(witness, finding) in of_others.iter().filter(|(_, finding)| !admits(&finding.subject)) {
        let mut replicas = vec![finding.subject.clone()];
        if !is_named_by_most(&finding.subject) {
            if is_named_by_most(witness) {
                continue;
            }
            replicas.push(witness.to_owned());
            replicas.sort();
        }
        if all.iter().all(|known: &Diagnosis| known.replicas != replicas) {
            all.push(Diagnosis { replicas, symptom: finding.clone() });
        }
    }
    all.extend(own.iter().map(|&(name, finding)| Diagnosis { replicas: vec![name.into()], symptom: finding.clone() }));
    all
}

fn is_same(one: &Finding, other: &Finding) -> bool {
    one.code == other.code && one.subject == other.subject
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines if replicas a, b, … each name those in their string. A capital letter is a slow disk.
    fn lines(named: &[&str]) -> Vec<String> {
        let text = |at: usize, name: char| match name {
            'A'..='Z' => Finding::new("slow_disk", name.to_ascii_lowercase(), "disk"),
            _ => Finding::new("slow_responses", name, format!("{at} ms")),
        };
        let texts = named.iter().enumerate().map(|(at, names)| Vec::from_iter(names.chars().map(|it| text(at, it))));

        let warnings = Vec::from_iter(["a", "b", "c", "d", "e"].into_iter().zip(texts));
        diagnose(&warnings).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_machine_is_named_once_whatever_it_says_itself() {
        assert_eq!(lines(&["c", "c", "c"]), ["c is sick: 2 ms"]);
        for named in [&["c", "c"][..], &["c", "c", ""], &["c", "c", "a"], &["c", "c", "abd", "c", ""]] {
            assert_eq!(lines(named), ["c is sick: 0 ms"], "{named:?}");
        }
        assert_eq!(lines(&["de", "de", "de", "", "a"]), ["d is sick: 0 ms", "e is sick: 0 ms"]);
        assert_eq!(lines(&["c", "c", "C"]), ["c is sick: 0 ms", "c is sick: disk"]);
    }

    #[test]
    fn a_shortage_that_others_pass_on_names_its_replica_once() {
        let told = || vec![Finding::new("out_of_files", "c", "files")];
        for reports in [&[("a", told())][..], &[("a", told()), ("b", told()), ("c", told())]] {
            assert_eq!(Vec::from_iter(diagnose(reports).iter().map(ToString::to_string)), ["c is sick: files"]);
        }
    }

    #[test]
    fn a_minority_of_witnesses_names_links() {
        assert_eq!(lines(&["b", "a", ""]), ["a, b or the link between them is sick: 0 ms"]);
        let links = ["a, c or the link between them is sick: 0 ms", "b, c or the link between them is sick: 1 ms"];
        assert_eq!(lines(&["c", "c", "ab", "", ""]), links);
    }
}
