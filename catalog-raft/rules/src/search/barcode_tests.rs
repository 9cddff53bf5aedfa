//! The rule for barcodes, as the filter `barcode` and the search apply it: by example, and with generated codes.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    barcodes::{is_product_number, product_numbers},
    v2::{ItemQuery, Profile, SaleFilter},
};
use proptest::prelude::*;

use super::fuzzy_tests::{item, numbers, search};
use crate::{View, stock::Permit};

fn describe(view: &mut View, number: ItemNumber, barcode: &str, sku: &str, off_sale: bool) {
    let mut profile = Profile::default();
    [profile.barcode, profile.sku] = [barcode, sku].map(|text| (!text.is_empty()).then(|| text.into()));
    profile.off_sale = off_sale;
    view.set_profile(number, Some(Arc::new(profile)));
}

/// Items with these barcodes and SKUs, numbered from 1.
fn shop(rows: &[(&str, &str)]) -> View {
    let mut view = View::default();
    for (number, (barcode, sku)) in (1..).zip(rows) {
        view.add(vec![item(number, "Thing", "Things")], Permit::OF_TESTS);
        describe(&mut view, number, barcode, sku, false);
    }
    view
}

fn scan(code: &str) -> ItemQuery {
    let mut query = ItemQuery::default();
    query.barcode = Some(code.into());
    query
}

#[test]
fn every_spelling_finds_its_item() {
    let view = shop(&[
        ("978-3-16-148410-0", ""),
        ("2,000,000,010,014", ""),
        ("12345678905", ""),
        ("05012345678900", ""),
        ("042100005264", ""),
        ("", "012345000058"),
        ("4006381333931", ""),
        ("306406152", ""),
        ("96385074", ""),
        ("4006381333932", "ABC"),
    ]);
    let tea = [
        "04006381333931",
        "4 006381 333931",
        "]E04006381333931",
        "01040063813339311727123110AB12",
        "]d217271231010400638133393121X",
        "]C1\u{1d}10AB12\u{1d}0104006381333931",
        "(01)04006381333931(10)AB12",
        "https://id.gs1.org/01/04006381333931",
        "]Q1HTTPS://EXAMPLE.COM/01/01/4006381333931/10/01/?17=271231",
    ];
    let wrong = [
        "04006381333932",
        "14006381333938",
        "0204006381333931",
        "0104006381333931AB",
        "10AB0104006381333931",
        "https://example.com/4006381333931",
        "https://example.com/?next=/01/04006381333931",
        "3161484101",
    ];
    let cases: &[(&[&str], &[ItemNumber])] = &[
        (&["9783161484100", "3-16-148410-X", "316148410x", "978316148410051299", "]E09783161484100]E251299"], &[1]),
        (&["2000000010014"], &[2]),
        (&["012345678905", "0012345678905", "00012345678905"], &[3]),
        (&["5012345678900"], &[4]),
        (&["04252614", "4252614", "0042100005264", "0425261412", "04210000526412"], &[5]),
        (&["012345000058", "0012345000058", "00012345000058", "01234558"], &[6]),
        (&tea, &[7]),
        (&["9780306406157", "0-306-40615-2"], &[8]),
        (&["00000096385074", "]E496385074"], &[9]),
        (&["4006381333932"], &[10]),
        (&wrong, &[]),
    ];
    for (codes, expected) in cases {
        for code in *codes {
            assert_eq!(numbers(&view, &scan(code)), *expected, "{code}");
            assert_eq!(numbers(&view, &search(code)), *expected, "a search for {code}");
        }
    }
    assert_eq!(numbers(&view, &scan("ABC")), [0; 0], "only a product number is looked for among the SKUs");
    for label in ["1Z999AA10123456784", "9400111899223197428490", "00340434161094042557", "0000000000000", ""] {
        assert!(!is_product_number(label), "{label}");
    }
}

/// One example for each of the four ways to leave out zeros.
#[test]
fn a_upc_e_is_its_upc_a() {
    let pairs = [
        ("04252614", "042100005264"),
        ("01234531", "012300000451"),
        ("01234543", "012340000053"),
        ("01234565", "012345000065"),
    ];
    for (short, long) in pairs {
        assert_eq!(numbers(&shop(&[(long, "")]), &scan(short)), [1], "{short}");
        assert_eq!(numbers(&shop(&[(short, "")]), &scan(long)), [1], "{long}");
    }
}

#[test]
fn an_exact_code_wins_and_a_stored_add_on_stays() {
    let mut view = shop(&[
        ("012345678905", ""),
        ("0012345678905", ""),
        ("", "00012345678905"),
        ("9771234567003 05", ""),
        ("977123456700306", ""),
        ("977123456700300005", ""),
    ]);
    let cases: &[(&str, &[ItemNumber])] = &[
        ("012345678905", &[1]),
        ("0012345678905", &[2]),
        ("00012345678905", &[3]),
        ("]E00012345678905", &[1, 2, 3]),
        ("977123456700305", &[4]),
        ("]E3977123456700306", &[5]),
        ("977123456700307", &[]),
        ("9771234567003", &[]),
    ];
    for (code, expected) in cases {
        assert_eq!(numbers(&view, &scan(code)), *expected, "{code}");
    }
    describe(&mut view, 6, "9771234567003", "", false);
    assert_eq!([numbers(&view, &scan("977123456700305")), numbers(&view, &scan("977123456700307"))], [[4], [6]]);

    // A hidden item wins only for a reader who sees it. Otherwise the empty result would reveal its barcode.
    describe(&mut view, 1, "012345678905", "", true);
    let mut query = scan("012345678905");
    assert_eq!(numbers(&view, &query), [2, 3]);
    query.on_sale = SaleFilter::Any;
    assert_eq!(numbers(&view, &query), [1]);
    view.set_profile(2, None);
    assert_eq!(numbers(&view, &scan("012345678905")), [3]);
}

/// Appends the check digit to 12 digits, by trying each until the weighted sum fits.
fn ean_13(digits: &str) -> String {
    let sum = |code: &String| code.bytes().zip([1, 3].repeat(7)).map(|(c, by)| u32::from(c - b'0') * by).sum::<u32>();
    (0..10).map(|check| format!("{digits}{check}")).find(|code| sum(code).is_multiple_of(10)).unwrap()
}

fn spellings(ean: &str, lot: &str) -> Vec<String> {
    let mut all = vec![
        ean.to_owned(),
        format!("0{ean}"),
        format!("{}-{} {}", &ean[..3], &ean[3..7], &ean[7..]),
        format!("]E0{ean}"),
        format!("010{ean}10{lot}"),
        format!("]d221{lot}\u{1d}11271231010{ean}"),
        format!("(10){lot}(01)0{ean}"),
        format!("https://example.com/p/01/0{ean}/10/{lot}?17=271231"),
    ];
    all.extend((1..=3).filter_map(|zeros| ean.strip_prefix(&"0".repeat(zeros))).map(String::from));
    if let Some(book) = ean.strip_prefix("978").map(|rest| &rest[..9]) {
        let sum: usize = book.bytes().zip(1..).map(|(c, by)| usize::from(c - b'0') * by).sum();
        all.push(format!("{book}{}", char::from(b"0123456789X"[sum % 11])));
    }
    all
}

proptest! {
    #[test]
    fn any_two_spellings_meet_and_no_wrong_digit_does(
        digits in "(978|000|00[1-9]|[0-9]{3})[1-9][0-9]{8}", lot in "[A-Z0-9]{1,20}", add_on in "[0-9]{2}|[0-9]{5}",
        at in 0..13_usize, by in 1..10_u8,
    ) {
        let ean = ean_13(&digits);
        let mut wrong = ean.clone().into_bytes();
        wrong[at] = b'0' + (wrong[at] - b'0' + by) % 10;
        let wrong = String::from_utf8(wrong).unwrap();
        let with_add_on = format!("{ean}{add_on}");
        for stored in spellings(&ean, &lot) {
            let view = shop(&[(&stored, ""), (&format!("{ean}-{add_on}"), "")]);
            for given in spellings(&ean, "7") {
                prop_assert_eq!(numbers(&view, &scan(&given)), [1], "{} for {}", given, stored);
            }
            for given in &spellings(&wrong, "7")[..8] {
                prop_assert_eq!(numbers(&view, &scan(given)), [0; 0], "{} for {}", given, stored);
            }
            prop_assert_eq!(numbers(&view, &scan(&with_add_on)), [2]);
            prop_assert_eq!(numbers(&shop(&[("", &stored)]), &scan(&with_add_on)), [1]);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5000))]

    /// The pieces are those that the parser looks for, and characters of several bytes, at which it must not cut.
    #[test]
    fn any_text_is_read_and_finds_itself(
        text in r"(\]E0|\]E2|\]d2|\]|https://|/01/|/|\?|\(01\)|\(|01|00|17|04006381333931|[0-9]{1,13}|9{5}|X|-| |\x1d|é|茶|\PC){1,7}",
    ) {
        let read = product_numbers([&*text]);
        prop_assert!(read.is_empty() || text.bytes().filter(u8::is_ascii_digit).count() >= 7);
        prop_assert_eq!(numbers(&shop(&[(&text, "")]), &scan(&text)), [1]);
    }
}
