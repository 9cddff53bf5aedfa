//! Decides whether a column's name and values both support a meaning. Only then does the import suggest that column.
//!
//! `looks.rs` raises a doubt unless a word rules a column out. No such list is complete, so a suggestion needs the opposite:
//! every word of the name must be known to fit. `Stock total` is supported, and `Stock per pallet` is not.

use deunicode::deunicode;

use super::{
    Mapping,
    looks::{self, values},
};
use crate::{flags::flag, formats::Concern, header::plain, table::Line};

// Whole words, without accents.
const FILLERS: &str =
    "the of in on at for is im am de del da do di en em no la le el al op item product article artikel";
/// These speak of what a shop has.
const HOLDING: &str = "stock stocks instock inventory onhand hand shelf available qoh soh bestand lagerbestand lagermenge lager vorrat \
                       inventario inventaire existencia existencias disponible disponibles giacenza giacenze voorraad estoque stok \
                       остаток остатки 库存 庫存 在庫 在庫数 재고";
/// These may as well speak of a delivery or of a pack.
const QUANTITY: &str = "qty quantity qtd qtde qte qta quantite quantita menge anzahl stuckzahl cantidad quantidade aantal antal ilosc \
                        количество 数量";
const WITH_STOCK: &str = "total current actual level units count pieces pcs left remaining free main now aktuell aktueller gesamt \
                          atual actuel attuale totale totaal";
const PRICE: &str = "price preis verkaufspreis vk prix precio prezzo preco prijs verkoopprijs pris cena cijena цена ціна hinta fiyat \
                     harga pvp retail 价格 價格 価格 가격 售价";
/// These tell a selling price from one that a supplier asks.
const SELLING: &str = "selling sell sale sales retail shop store web online our customer verkauf verkaufspreis vk vente venta venda \
                       vendita verkoop verkoopprijs pvp";
const WITH_PRICE: &str =
    "unit each regular current incl including included inc inkl with tax vat mwst gross brutto ttc con com iva btw";
const REDUCED: &str = "sale special discounted reduced promo promotional offer oferta offerta promocional";
const VISIBILITY: &str = "visible published active enabled listed live online show hidden inactive disabled archived sichtbar aktiv \
                          activo actif attivo ativo actief";
const TITLE: &str = "name title description designation bezeichnung ware nom nombre nome naam namn vara nazwa titel titulo descripcion \
                     descricao descrizione omschrijving название наименование";
const SKU: &str = "sku code kod codigo codice ref reference referencia nummer number nr art artikelnummer артикул";

/// What is in square brackets names a store: `Price [Main street]`.
fn words(name: &str) -> Vec<String> {
    let name = name.split_once('[').filter(|_| name.ends_with(']')).map_or(name, |(start, _)| start);
    let is_latin = |word: &String| word.chars().all(|c| c < '\u{250}');
    looks::words(name).into_iter().map(|word| if is_latin(&word) { plain(&deunicode(&word)) } else { word }).collect()
}

fn is_in(word: &str, lists: &[&str]) -> bool {
    lists.iter().any(|list| list.split_whitespace().any(|known| known == word))
}

fn has_word(name: &str, list: &str) -> bool {
    words(name).iter().any(|word| is_in(word, &[list]))
}

/// Whether a name has a word of `main`, and otherwise only words of `others` and fillers.
fn is_made_of(name: &str, main: &[&str], others: &[&str]) -> bool {
    let words = words(name);
    words.iter().any(|word| is_in(word, main))
        && words.iter().all(|word| is_in(word, main) || is_in(word, others) || is_in(word, &[FILLERS]))
}

/// Whether a column's name says that it is what the shop has, and so is no delivery.
pub fn speaks_of_holdings(name: &str) -> bool {
    has_word(name, HOLDING) || has_word(name, "count counted left")
}

pub fn speaks_of_selling(name: &str) -> bool {
    has_word(name, SELLING)
}

pub fn is_name_of(name: &str, concern: Concern) -> bool {
    let currency = super::currency_in(name).map(plain).unwrap_or_default();
    match concern {
        Concern::Price => is_made_of(name, &[PRICE], &[SELLING, WITH_PRICE, &currency]),
        Concern::SalePrice => has_word(name, PRICE) && is_made_of(name, &[REDUCED], &[PRICE, WITH_PRICE, &currency]),
        // `Number in stock` is a count, and `Stock number` a code.
        Concern::Stock => {
            !words(name).last().is_some_and(|last| is_in(last, &["no nr number"]))
                && is_made_of(name, &[HOLDING, QUANTITY], &[WITH_STOCK, "nr number"])
        }
        Concern::Visibility => is_made_of(name, &[VISIBILITY], &["shop store web website"]),
    }
}

pub fn is_name_of_titles(name: &str) -> bool {
    is_made_of(name, &[TITLE], &[])
}

pub fn is_name_of_skus(name: &str) -> bool {
    is_made_of(name, &[SKU], &[])
}

impl Mapping {
    /// The one of the `candidates` that can be suggested. There is none if another one's name speaks of the concern too.
    pub(super) fn supported(&self, concern: Concern, candidates: &[usize], lines: &[Line]) -> Option<usize> {
        let name = |column: &usize| &*self.names[*column];
        let mut named = candidates.iter().filter(|column| !looks::is_unknown(name(column)));
        let column = named.next().filter(|_| named.next().is_none())?;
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
