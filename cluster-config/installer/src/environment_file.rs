//! Parses `archive.env`, a file of `NAME=value` lines.

/// Makes `text` readable for systemd: removes what editors and shells add, namely a byte order mark, carriage returns,
/// indentation and `export`.
pub(crate) fn for_systemd(text: &str) -> String {
    let lines = text.trim_start_matches('\u{feff}').split_inclusive('\n');
    lines.map(|line| line.trim_start_matches([' ', '\t']).trim_start_matches("export ").replace('\r', "")).collect()
}

pub(crate) fn parse(text: &str) -> Vec<(String, String)> {
    let text = for_systemd(text);
    let settings = text.lines().filter(|line| !line.starts_with(['#', ';'])).filter_map(|line| line.split_once('='));
    settings.map(|(name, value)| (name.trim().into(), value.trim().trim_matches(['\'', '"']).into())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variables_are_the_same_however_they_were_saved() {
        let clean = "AWS_ACCESS_KEY_ID='id'\n# a comment\nAWS_SECRET_ACCESS_KEY='a $ecret='\n";
        assert_eq!(for_systemd(clean), clean);
        for saved in [format!("\u{feff}{}", clean.replace('\n', "\r\n")), clean.replace("AWS_", "  export AWS_")] {
            assert_eq!(for_systemd(&saved), clean);
        }
        assert_eq!(parse(clean)[1], ("AWS_SECRET_ACCESS_KEY".into(), "a $ecret=".into()));
    }
}
