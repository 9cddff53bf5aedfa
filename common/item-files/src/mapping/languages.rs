//! Recognises common column headings in languages other than English.

use std::{collections::HashSet, sync::LazyLock};

use deunicode::deunicode;

use self::Meaning::*;
use super::{Mapping, OptionName, currency_in};
use crate::{
    mapping::field::{self, Field::*},
    reading::header::plain,
};

enum Meaning {
    Field(field::Field),
    Attribute(&'static str),
    Choice(&'static str),
}

/// The headings for each meaning in German, French, Spanish, Italian, Portuguese and Dutch. The first listed heading
/// that a file has is used. Net prices are left out on purpose, so that the import asks about them.
const HEADERS: &[(Meaning, [&str; 6])] = &[
    (
        Field(Sku),
        [
            "Artikelnummer|Artikel-Nr.|Art.-Nr.|Produktnummer",
            "Référence|Réf.|Code article|Code produit|UGS",
            "Código|Referencia|Código de producto|Cód.",
            "Codice|Codice articolo|Codice prodotto|Riferimento",
            "Código|Referência|Código do produto",
            "Artikelnummer|Artikelcode|Productcode",
        ],
    ),
    (
        Field(Barcode),
        [
            "Strichcode|EAN-Code",
            "Code-barres|Code-barre|Code EAN",
            "Código de barras",
            "Codice a barre|Codice EAN",
            "Código de barras",
            "Streepjescode",
        ],
    ),
    (
        Field(Title),
        [
            "Bezeichnung|Artikelbezeichnung|Artikelname|Produktname|Titel",
            "Nom|Nom du produit|Désignation|Libellé|Titre",
            "Nombre|Nombre del producto|Título",
            "Nome|Nome prodotto|Titolo",
            "Nome|Nome do produto|Designação",
            "Naam|Productnaam|Artikelnaam",
        ],
    ),
    (
        Field(Title),
        ["Produkt|Artikel", "Produit", "Producto|Artículo", "Prodotto|Articolo", "Produto|Artigo", "Artikel"],
    ),
    (
        Field(Topic),
        [
            "Kategorie|Warengruppe",
            "Catégorie|Famille|Rayon",
            "Categoría|Familia",
            "Categoria|Reparto",
            "Categoria|Família",
            "Categorie|Productgroep|Artikelgroep",
        ],
    ),
    (
        Field(Price),
        [
            "Preis|Verkaufspreis|VK|VK-Preis|VK brutto|Bruttopreis|Einzelpreis",
            "Prix|Prix de vente|Prix TTC|Prix de vente TTC|Prix unitaire",
            "Precio|Precio venta|Precio de venta|PVP|Precio unitario",
            "Prezzo|Prezzo di vendita|Prezzo vendita|Prezzo unitario",
            "Preço|Preço de venda|Preço venda|Preço unitário",
            "Prijs|Verkoopprijs|Prijs incl. btw",
        ],
    ),
    (
        Field(SalePrice),
        [
            "Angebotspreis|Aktionspreis|Sonderpreis",
            "Prix promo|Prix soldé",
            "Precio de oferta|Precio rebajado",
            "Prezzo scontato|Prezzo in offerta",
            "Preço promocional",
            "Actieprijs|Aanbiedingsprijs",
        ],
    ),
    (Field(Currency), ["Währung", "Devise", "Moneda", "Valuta", "Moeda", "Valuta"]),
    (
        Field(Quantity),
        [
            "Bestand|Lagerbestand|Menge|Anzahl|Stückzahl",
            "Quantité|Quantité en stock|Qté",
            "Existencias|Existencia|Cantidad|Inventario|Cantidad real|Cantidad a mano",
            "Giacenza|Quantità|Q.tà",
            "Estoque|Quantidade|Qtd.",
            "Voorraad|Aantal",
        ],
    ),
    (
        Field(OnSale),
        [
            "Veröffentlicht|Sichtbar",
            "Publié",
            "Publicado",
            "Pubblicato|Visibile",
            "Publicado|Visível",
            "Gepubliceerd|Zichtbaar",
        ],
    ),
    (Field(Status), ["Aktiv", "Actif", "Activo", "Attivo", "Ativo", "Actief"]),
    (
        Attribute("description"),
        ["Beschreibung", "Descriptif", "Descripción", "Descrizione", "Descrição", "Beschrijving|Omschrijving"],
    ),
    (
        Attribute("vendor"),
        [
            "Marke|Hersteller",
            "Marque|Fabricant",
            "Marca|Fabricante",
            "Marca|Produttore",
            "Marca|Fabricante",
            "Merk|Fabrikant",
        ],
    ),
    (Attribute("image"), ["Bild|Bild-URL", "URL de l'image", "Imagen", "Immagine", "Imagem", "Afbeelding"]),
    (Choice("Color"), ["Farbe", "Couleur", "", "Colore", "Cor", "Kleur"]),
    (Choice("Size"), ["Größe", "Taille", "Talla", "Taglia", "Tamanho", "Maat"]),
];

/// Normalizes a heading by removing its currency, accents, case and punctuation.
fn folded(name: &str) -> String {
    plain(&deunicode(&currency_in(name).map_or_else(|| name.to_owned(), |sign| name.replace(sign, ""))))
}

fn spellings(languages: &[&str]) -> impl Iterator<Item = String> {
    languages.iter().flat_map(|names| names.split_terminator('|')).map(folded)
}

pub fn knows(name: &str) -> bool {
    static ALL: LazyLock<HashSet<String>> =
        LazyLock::new(|| HEADERS.iter().flat_map(|(_, names)| spellings(names)).collect());
    ALL.contains(&folded(name))
}

pub fn means(name: &str, wanted: field::Field) -> bool {
    let rows = HEADERS.iter().filter(|(meaning, _)| matches!(meaning, Field(field) if *field == wanted));
    rows.flat_map(|(_, names)| spellings(names)).any(|known| known == folded(name))
}

impl Mapping {
    /// Assigns meanings to skipped columns by their foreign-language headings. A field that already has a column keeps
    /// it.
    pub(super) fn translate(&mut self) {
        let names: Vec<_> = self.names.iter().map(|name| folded(name)).collect();
        for (meaning, languages) in HEADERS {
            let found = spellings(languages).find_map(|name| self.unused().find(|column| names[*column] == name));
            let Some(column) = found else { continue };
            self.is_translated = true;
            let has_option =
                |name| self.options.iter().any(|(known, _)| matches!(known, OptionName::Fixed(known) if known == name));
            match *meaning {
                Field(field) if !self.is_chosen(field) => _ = self.fields.entry(field).or_insert(column),
                Attribute(name) => self.attributes.entry(name.to_owned()).or_default().push(column),
                Choice(name) if !has_option(name) => self.options.push((OptionName::Fixed(name.to_owned()), column)),
                _ => {}
            }
        }
    }
}
