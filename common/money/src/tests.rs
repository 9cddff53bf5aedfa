//! However a price is written, it is read exactly or refused.

use proptest::{prelude::*, sample::select, test_runner::RngSeed};

use super::{PriceError::*, *};

fn currency(code: &str) -> Currency {
    code.parse().unwrap()
}

#[test]
fn prices_as_people_write_them() {
    for (code, text, expected) in [
        ("EUR", "12,5", Ok(1250)),
        ("EUR", "€1.234,50", Ok(123_450)),
        ("EUR", " 12.50 eur ", Ok(1250)),
        ("EUR", "12,- €", Ok(1200)),
        ("EUR", "14.000000", Ok(1400)),
        ("USD", "$.50", Ok(50)),
        ("INR", "Rs.50", Ok(5000)),
        ("INR", "₹1,23,456", Ok(12_345_600)),
        ("CHF", "Fr. 1'234.–", Ok(123_400)),
        ("JPY", "1200.00", Ok(1200)),
        ("KWD", "1.234", Ok(1234)),
        ("KWD", "1,234", Err(Ambiguous)),
        ("EUR", "1.230", Err(Ambiguous)),
        ("EUR", "0.125", Err(TooPrecise(2))),
        ("JPY", "12.50", Err(TooPrecise(0))),
        ("EUR", "$5", Err(OtherCurrency("$".into()))),
        ("EUR", "5 USD", Err(OtherCurrency("USD".into()))),
        ("EUR", "90071992547409.93", Err(TooLarge)),
    ] {
        assert_eq!(currency(code).parse(text), expected, "{text}");
    }
    for text in ["", "-5", "5-", "(5)", "12 50", "1e3", "5-7", "1.2.3", "50c", "5k", "€", "12€50", "EUR.50", "5%"] {
        assert_eq!(currency("EUR").parse(text), Err(Malformed), "{text}");
    }
    let formatted = ["eur", "JPY", "CHF", "KWD"].map(|code| currency(code).format(1205));
    assert_eq!(formatted, ["€12.05", "¥1205", "CHF 12.05", "KWD 1.205"]);
    assert_eq!(["XAU", "EURO", ""].map(Currency::from_code), [None; 3]);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_formatted_price_is_read_back(
        minor in 0..=MAX_AMOUNT, shift in 0..53, code in select(&["EUR", "JPY", "KWD", "BRL", "SEK", "CLF"]),
    ) {
        let (currency, minor) = (currency(code), minor >> shift);
        prop_assert_eq!(currency.parse(&currency.format(minor)), Ok(minor));
    }

    #[test]
    fn fuzz_prices(text in "[0-9]{0,4}[.,' €–x-]{0,2}[0-9]{0,3}\\PC?") {
        if let Ok(minor) = currency("EUR").parse(&text) {
            let (written, read) = (text.replace(|c: char| !c.is_ascii_digit(), ""), minor.to_string());
            prop_assert_eq!(written.trim_matches('0'), read.trim_matches('0'));
        }
    }
}

#[test]
fn a_negative_sum_keeps_its_sign() {
    let [euro, yen] = ["EUR", "JPY"].map(|code| Currency::from_code(code).unwrap());
    assert_eq!([euro.format_sum(-5), euro.major_sum(-5), yen.format_sum(-5)], ["-€0.05", "-0.05", "-¥5"]);
}
