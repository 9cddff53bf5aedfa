//! Turns what each replica says of itself and of the others into one line for each sick machine or link.

use std::fmt;

/// Follows the name of a replica whose machine or network is sick, in `/readyz` and in warnings.
pub const IS_SICK: &str = "is sick:";

/// A sick machine or link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnosis {
    /// The replica on that machine, or those at both ends of the link.
    pub replicas: Vec<String>,
    symptom: String,
}

impl Diagnosis {
    /// Whether one of these reasons of `/readyz` says the same, perhaps with other figures.
    pub fn is_among<'a>(&self, mut reasons: impl Iterator<Item = &'a str>) -> bool {
        let line = without_figures(&self.symptom);
        let [replica] = &self.replicas[..] else { return false };
        reasons.any(|why| why.contains(&format!("{replica} {IS_SICK}")) && without_figures(why).contains(&line))
    }
}

impl fmt::Display for Diagnosis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let link = if self.replicas.len() > 1 { " or the link between them" } else { "" };
        write!(f, "{}{link} {IS_SICK} {}", self.replicas.join(", "), self.symptom)
    }
}

struct Finding<'a> {
    by: &'a str,
    about: &'a str,
    symptom: &'a str,
}

/// `warnings` has each replica that responds, with its warnings. A machine is sick if it says so itself, or if most others do.
pub fn diagnose(warnings: &[(&str, &[String])]) -> Vec<Diagnosis> {
    let findings = warnings.iter().flat_map(|&(by, texts)| {
        let parts = texts.iter().filter_map(|text| text.split_once(IS_SICK));
        parts.map(move |(about, symptom)| Finding { by, about: about.trim(), symptom: symptom.trim() })
    });
    let (own, of_others): (Vec<_>, Vec<_>) = findings.partition(|finding| finding.by == finding.about);
    let is_named_by_most = |replica: &str| {
        let witnesses = of_others.iter().filter(|finding| finding.about == replica).count();
        // A single witness may be the sick one itself.
        witnesses > 1 && witnesses * 2 > warnings.iter().filter(|(name, _)| *name != replica).count()
    };
    // Its own slow disk does not explain what others find on the way to it.
    let admits = |replica: &str| {
        let symptoms = || of_others.iter().filter(|it| it.about == replica).map(|it| without_figures(it.symptom));
        own.iter().any(|it| it.by == replica && symptoms().any(|symptom| symptom == without_figures(it.symptom)))
    };
    let mut all = Vec::new();
    for finding in of_others.iter().filter(|finding| !admits(finding.about)) {
        let mut replicas = vec![finding.about.to_owned()];
        if !is_named_by_most(finding.about) {
            if is_named_by_most(finding.by) {
                continue;
            }
            replicas.push(finding.by.to_owned());
            replicas.sort();
        }
        if all.iter().all(|known: &Diagnosis| known.replicas != replicas) {
            all.push(Diagnosis { replicas, symptom: finding.symptom.to_owned() });
        }
    }
    all.extend(own.iter().map(|it| Diagnosis { replicas: vec![it.by.to_owned()], symptom: it.symptom.to_owned() }));
    all
}

fn without_figures(text: &str) -> String {
    text.replace(|letter: char| letter.is_ascii_digit(), "")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines if replicas a, b, … each name those in their string. A capital letter is a slow disk.
    fn lines(named: &[&str]) -> Vec<String> {
        let text = |at: usize, name: char| match name {
            'A'..='Z' => format!("{} is sick: disk", name.to_ascii_lowercase()),
            _ => format!("{name} is sick: {at} ms"),
        };
        let texts = named.iter().enumerate().map(|(at, names)| Vec::from_iter(names.chars().map(|it| text(at, it))));
        let texts = Vec::from_iter(texts);
        let warnings = Vec::from_iter(["a", "b", "c", "d", "e"].into_iter().zip(texts.iter().map(Vec::as_slice)));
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
    fn a_minority_of_witnesses_names_links() {
        assert_eq!(lines(&["b", "a", ""]), ["a, b or the link between them is sick: 0 ms"]);
        let links = ["a, c or the link between them is sick: 0 ms", "b, c or the link between them is sick: 1 ms"];
        assert_eq!(lines(&["c", "c", "ab", "", ""]), links);
    }
}
