//! Heuristics for what a skipped column may mean, based on its heading and its values. They never assign a meaning:
//! they only make the import ask the user.

use std::collections::HashSet;

use money::{Decimal, split_price};

use crate::{
    entries::{
        amount_words::without_tax_words,
        flags::{flag, has_quantity},
        values::narrowed,
    },
    mapping::formats::Concern,
    reading::{
        header::plain,
        table::{Cell, Kind, Line},
    },
};

// In the lists below, a stem of five or more bytes matches anywhere in a heading, and a shorter stem only as a whole
// word.
const PRICE: &str = "price prices preis prix precio prezzo preço preco prijs pris cena cijena цена ціна hinta fiyat harga tarif \
                     retail pvp vk 价格 價格 価格 가격 售价 ราคา";
const SALE_PRICE: &str = "sale special discount reduced promo offer deal clearance angebot aktion rabatt rebaj oferta offerta \
                          soldé remise sconto korting desconto";
const STOCK: &str = "stock qty qtd qtde qté qoh soh quantit inventor inventar onhand onshelf availab units count bestand lager menge anzahl stück vorrat \
                     vorrätig cantidad existenc disponib giacenz voorraad aantal estoque quantidade ilość antal stok остат количеств \
                     库存 庫存 在庫 재고 数量";
const VISIBILITY: &str = "visib publish active enabled status online listed live show display onsale forsale sellable sichtbar aktiv \
                          veröffentlicht activo actif attivo publié publicado pubblicato actief zichtbaar estado état stato";
const INVISIBILITY: &str =
    "hidden hide inactive disabled archiv draft discontinued deleted unpublished invisible versteckt inaktiv oculto";

/// Words that rule a column out as price, stock or status, whatever else its heading contains, as in `Minimum stock` or
/// `Shipping price`.
const QUALIFIERS: &str = "id ids code sku no nr location warehouse date time updated created min minimum minimal mindest max maximum \
                          low reorder restock threshold alert safety shipping versand image video meta metafield metafields label url \
                          note notes policy tracker tracking track tracked manage type class condition seo google lagerort lagerplatz \
                          meldebestand mínimo minimo minima";
const NO_SELLING_PRICE: &str = "cost costs purchase buying supply supplier wholesale trade compar strikethrough msrp rrp mrp uvp list \
                                old was original previous total value per einkauf ek achat compra costo coste inkoop acquisto custo";
const NO_COUNT: &str = "sold sales ordered order incoming committed reserved unavailable pack package case box per step increment value \
                        review reviews view views word page pages keeping country discount account measure carton moq vpe";
const NO_VISIBILITY: &str = "tax stock inventory order payment sync name price attribute option";
/// Words in the headings of numbers and flags that are neither a price, a stock nor a status.
const OTHER: &str = "number num ref reference ean upc gtin isbn asin barcode mpn model row line index weight gewicht peso poids gram grams \
                     kg lb lbs oz length width height depth size volume dimension cm mm year jahr month day days age edition version \
                     position sort rank rating score tax taxable vat mwst iva tva featured gift new virtual downloadable download \
                     digital fragile organic vegan margin markup profit category brand vendor manufacturer attribute option variant \
                     limit parent zip phone aisle bin shelf individually backorders allow preorder adult bundle identifier watchers bids \
                     btw ust steuer taxe impuesto imposto aliquota alícuota icms igv gst hsn sac";
const TRACKING: &str = "track manage control verfolg führ führen führung verwalt suivi suivre gérer gestion gestisci gerenciar seguir seguimiento \
                        traccia rastre bijhouden beheer";
const NO_TRACKING: &str = "batch serial lot bin number url shipping shipment delivery manager";

/// Words that rule a column out as the stock in some headings but not in others, as in `Stock no.` and `No. in stock`.
const UNDECIDED_IN_STOCK: &str = "total no nr num number warehouse location new shelf per updated";
const UNDECIDED_IN_PRICE: &str = "per list new";
const NUMBERING: &str = "no nr num number";
const RECOMMENDED_PRICE: &str =
    "rrp msrp mrp uvp srp pvc pvpr recommended suggested listprice listenpreis adviesprijs conseillé";
const BARCODE: &str = "ean upc gtin isbn barcode barras strichcode";
const DELIVERED: &str =
    "delivered shipped received supplied geliefert liefermenge livré entregad recibid consegnat geleverd";

/// The non-empty values of a column.
pub(super) fn values(lines: &[Line], column: usize) -> Vec<&str> {
    lines.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()).collect()
}

/// Splits a heading into normalized words, also at camel case, so that `minQty` and `Min. qty` give the same words.
pub(super) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for c in name.chars() {
        if c.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(c);
    }
    spaced.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(plain).collect()
}

/// Whether a heading contains one of the space-separated `stems`.
pub(super) fn has(name: &str, stems: &str) -> bool {
    let words = words(name);
    let whole = plain(name);
    stems
        .split_whitespace()
        .any(|stem| if stem.len() > 4 { whole.contains(stem) } else { words.iter().any(|word| word == stem) })
}

/// Whether a column may be the price or the stock, because its values fit and nothing in its heading rules that out.
pub fn may_be(name: &str, values: &[&str], concern: Concern) -> bool {
    let undecided = if concern == Concern::Stock { UNDECIDED_IN_STOCK } else { UNDECIDED_IN_PRICE };
    let mut rest = words(name);
    rest.retain(|word| undecided.split(' ').all(|other| other != word));
    let rest = rest.join(" ");
    let is_numbering = || {
        let numbers = [Some(0)].into_iter().chain(values.iter().map(|text| amount(text)));
        name == "#" || has(name, NUMBERING) && numbers.is_sorted_by(|one, next| one < next)
    };
    let is_open = match concern {
        Concern::Stock => is_named(&rest, concern) || is_unknown(&rest) && !is_numbering(),
        _ => {
            is_named(&rest, concern)
                || is_recommended_price(name)
                || is_unknown(name) && values.iter().any(|text| is_price(text))
        }
    };
    is_open && has_values_of(values, concern)
}

/// Whether a heading means the maker's recommended price. If a file has such a column, its plain price may be the
/// shop's purchase price.
pub fn is_recommended_price(name: &str) -> bool {
    has(name, RECOMMENDED_PRICE)
}

/// Whether a heading of a delivery note means the delivered quantity, which may be less than the ordered quantity.
pub fn is_delivered(name: &str) -> bool {
    has(name, DELIVERED) && !has(name, QUALIFIERS)
}

pub fn may_be_barcode(name: &str, values: &[&str]) -> bool {
    let is_code = |text: &&&str| matches!(text.len(), 8 | 12..=14) && text.bytes().all(|byte| byte.is_ascii_digit());
    has(name, BARCODE) || is_unknown(name) && values.iter().filter(is_code).count() * 2 > values.len()
}

/// Whether a heading has a word for `concern`, and no word that rules that meaning out.
pub fn is_named(name: &str, concern: Concern) -> bool {
    !has(name, QUALIFIERS)
        && match concern {
            Concern::Price => has(name, PRICE) && !has(name, NO_SELLING_PRICE) && !has(name, SALE_PRICE),
            Concern::SalePrice => has(name, SALE_PRICE) && !has(name, NO_SELLING_PRICE),
            Concern::Stock => has(name, STOCK) && !has(name, NO_COUNT) && !has(name, PRICE),
            Concern::Visibility => (has(name, VISIBILITY) || hides(name)) && !has(name, NO_VISIBILITY),
        }
}

/// Whether a "yes" in a column with this heading would take an item off sale.
pub fn hides(name: &str) -> bool {
    has(name, INVISIBILITY)
}

/// Whether a heading is about turning stock tracking on or off.
pub fn is_about_tracking(name: &str) -> bool {
    let is_alone =
        matches!(&*plain(name), "track" | "tracking" | "istracked" | "untracked" | "trackitem" | "nottracked");
    is_alone || has(name, TRACKING) && (has(name, STOCK) || has(name, "scorte magazzino")) && !has(name, NO_TRACKING)
}

pub fn is_negated(name: &str) -> bool {
    has(name, "not don dont untrack unmanage disable nicht kein keine pas sin non não niet")
}

/// Whether a text is a number, optionally followed by a unit. `A1` and `19%` do not count.
pub fn is_count(text: &str) -> bool {
    let text = narrowed(text);
    is_price(&text)
        && text.trim_start_matches(['\'', '-', '−', '>', '≥', ' ']).starts_with(|c: char| c.is_ascii_digit())
}

/// Whether a text is a number, optionally with a currency.
pub fn is_price(text: &str) -> bool {
    let ([before, after], number) = split_price(text);
    let is_sign =
        money::Currency::from_code(before).is_some() || matches!(&*plain(before), "rs" | "rp" | "rm" | "kr" | "fr");
    let is_code = before.ends_with(char::is_alphabetic) && !is_sign && !number.contains(['.', ',']);
    amount(text).is_some() && after != "%" && !is_code
}

/// Whether a heading has none of the known words, and so gives no hint about its column.
pub fn is_unknown(name: &str) -> bool {
    let known = [PRICE, SALE_PRICE, STOCK, VISIBILITY, INVISIBILITY, QUALIFIERS, NO_SELLING_PRICE, NO_COUNT, OTHER];
    name != "#" && !known.iter().any(|stems| has(name, stems))
}

/// Parses a cell's number in ten-thousandths, ignoring its currency, unit and sign.
pub fn amount(text: &str) -> Option<u64> {
    let text = narrowed(text);
    let (signs, digits) = split_price(without_tax_words(&text).trim_start_matches(['\'', '-', '−']));
    if signs.iter().any(|sign| sign.chars().count() > 4 || sign.contains('-')) {
        return None;
    }
    money::scaled(digits, Decimal::shown_by(digits).or(Some(Decimal::Point)), 4).ok()
}

/// Whether a column's values are plausible for `concern`: prices, quantities or yes/no flags.
pub fn has_values_of(values: &[&str], concern: Concern) -> bool {
    /// The limit of a plausible quantity, in ten-thousandths. No shop has ten million of an item, but ids and barcodes
    /// are that large.
    const MAX_COUNT: u64 = 10_000_000 * 10_000;
    let fits = |text: &&&str| match concern {
        Concern::Price | Concern::SalePrice => amount(text).is_some() && !text.ends_with('%'),
        Concern::Stock => {
            !has_quantity(text)
                || is_count(text) && amount(text).is_some_and(|units| units % 10_000 == 0 && units < MAX_COUNT)
        }
        Concern::Visibility => flag(text).is_some(),
    };
    // A status column must have only yes/no values, because a column such as 0, 18, 1, 0 holds quantities.
    let fitting = values.iter().filter(fits).count();
    if concern == Concern::Visibility { fitting == values.len() } else { fitting * 2 > values.len() }
}

/// Whether a column has at most four distinct values, as a status column would.
pub fn has_few_values(values: &[&str]) -> bool {
    let mut seen = HashSet::new();
    values.iter().all(|text| {
        seen.insert(text);
        seen.len() <= 4
    })
}

impl Cell {
    /// Whether the cell has a number, optionally with a currency or a unit.
    pub fn is_number(&self) -> bool {
        self.kind == Kind::Number || is_price(self.text())
    }
}

impl Line {
    pub fn has_number(&self) -> bool {
        self.filled().any(Cell::is_number)
    }
}
