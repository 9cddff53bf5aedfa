//! Decides whether both a column's heading and its values support a meaning. Only then does the import suggest that
//! column.
//!
//! `looks.rs` asks about a column unless a word in its heading rules it out. No list of such words is complete, so a
//! suggestion needs the opposite: every word of the heading must be known to fit. `Stock total` is supported, and
//! `Stock per pallet` is not.

use deunicode::deunicode;

use super::{
    Mapping,
    looks::{self, values},
};
use crate::{
    entries::flags::flag,
    mapping::formats::Concern,
    reading::{header::plain, table::Line},
};

// The lists below contain whole words, without accents.
const FILLERS: &str =
    "the of in on at for is im am de del da do di en em no la le el al op item product article artikel";
/// Words that clearly mean the stock that a shop has.
const HOLDING: &str = "stock stocks instock inventory onhand hand shelf available qoh soh bestand lagerbestand lagermenge lager vorrat \
                       inventario inventaire existencia existencias disponible disponibles giacenza giacenze voorraad estoque stok \
                       остаток остатки 库存 庫存 在庫 在庫数 재고";
/// Words for a quantity that could also be the size of a delivery or of a pack.
const QUANTITY: &str = "qty quantity qtd qtde qte qta quantite quantita menge anzahl stuckzahl cantidad quantidade aantal antal ilosc \
                        количество 数量";
const WITH_STOCK: &str = "total current actual level units count pieces pcs left remaining free main now aktuell aktueller gesamt \
                          atual actuel attuale totale totaal";
const PRICE: &str = "price preis verkaufspreis vk prix precio prezzo preco prijs verkoopprijs pris cena cijena цена ціна hinta fiyat \
                     harga pvp retail 价格 價格 価格 가격 售价";
/// Words that distinguish a selling price from a supplier's price.
const SELLING: &str = "selling sell sale sales retail shop store web online our customer verkauf verkaufspreis vk vente venta venda \
                       vendita verkoop verkoopprijs pvp";
const WITH_PRICE: &str =
    "unit each regular current incl including included inc inkl with tax vat mwst gross brutto ttc con com iva btw";
const REDUCED: &str = "sale special discounted reduced promo promotional offer oferta offerta promocional";
const VISIBILITY: &str = "visible published active enabled listed live online show hidden inactive disabled archived sichtbar aktiv \
                          activo actif attivo ativo actief";

/// Splits a heading into normalized words without accents. A suffix in square brackets is ignored, because it names a
/// branch, as in `Price [Main street]`.
fn words(name: &str) -> Vec<String> {
    let name = name.strip_suffix(']').and_then(|rest| rest.split_once('[')).map_or(name, |(start, _)| start);
    let is_latin = |word: &String| word.chars().all(|c| c < '\u{250}');
    looks::words(name).into_iter().map(|word| if is_latin(&word) { plain(&deunicode(&word)) } else { word }).collect()
}

fn is_in(word: &str, lists: &[&str]) -> bool {
    lists.iter().any(|list| list.split_whitespace().any(|known| known == word))
}

fn has_word(name: &str, list: &str) -> bool {
    words(name).iter().any(|word| is_in(word, &[list]))
}

/// Whether a heading has a word from `main`, and otherwise only words from `others` and filler words.
fn is_made_of(name: &str, main: &[&str], others: &[&str]) -> bool {
    let words = words(name);
    words.iter().any(|word| is_in(word, main))
        && words.iter().all(|word| is_in(word, main) || is_in(word, others) || is_in(word, &[FILLERS]))
}

/// Whether a heading clearly means the stock that the shop has, so that the column cannot be a delivery.
pub fn speaks_of_holdings(name: &str) -> bool {
    has_word(name, HOLDING) || has_word(name, "count counted left")
}

/// What remains of a heading without its word for the stock: `Shop` of `Shop qty`. `None` if it has no such word, or
/// no other.
pub fn place_in(name: &str) -> Option<String> {
    let parts = name.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty());
    let (of_stock, others): (Vec<_>, Vec<_>) =
        parts.partition(|part| is_in(&words(part).concat(), &[HOLDING, QUANTITY]));
    let others: Vec<_> = others.into_iter().filter(|part| !is_in(&plain(part), &[FILLERS])).collect();
    (!of_stock.is_empty() && !others.is_empty()).then(|| others.join(" "))
}

pub fn speaks_of_selling(name: &str) -> bool {
    has_word(name, SELLING)
}

pub fn is_name_of(name: &str, concern: Concern) -> bool {
    let currency = super::currency_in(name).map(plain).unwrap_or_default();
    match concern {
        Concern::Price => is_made_of(name, &[PRICE], &[SELLING, WITH_PRICE, &currency]),
        Concern::SalePrice => has_word(name, PRICE) && is_made_of(name, &[REDUCED], &[PRICE, WITH_PRICE, &currency]),
        // The last word matters: `Number in stock` is a quantity, but `Stock number` is a code.
        Concern::Stock => {
            !words(name).last().is_some_and(|last| is_in(last, &["no nr number"]))
                && is_made_of(name, &[HOLDING, QUANTITY], &[WITH_STOCK, "nr number"])
        }
        Concern::Visibility => is_made_of(name, &[VISIBILITY], &["shop store web website"]),
    }
}

impl Mapping {
    /// The candidate column that can be suggested for `concern`. Returns `None` unless exactly one candidate has a
    /// meaningful heading.
    pub(super) fn supported(&self, concern: Concern, candidates: &[usize], lines: &[Line]) -> Option<usize> {
        let name = |column: &usize| &*self.names[*column];
        let mut named = candidates.iter().filter(|column| !looks::is_unknown(name(column)));
        let (Some(column), None) = (named.next(), named.next()) else { return None };
        let values = values(lines, *column);
        let fits = |text: &&str| match concern {
            Concern::Price | Concern::SalePrice => looks::is_price(text),
            Concern::Stock => looks::is_count(text) && looks::has_values_of(&[text], concern),
            Concern::Visibility => flag(text).is_some(),
        };
        let is_filled = concern == Concern::SalePrice || values.len() * 2 > lines.len();
        let is_clear = concern != Concern::Stock || candidates.len() == 1 || speaks_of_holdings(name(column));
        (is_name_of(name(column), concern) && is_filled && is_clear && values.iter().all(fits)).then_some(*column)
    }
}
