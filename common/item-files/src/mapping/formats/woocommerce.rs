//! Gives the columns of a translated WooCommerce export their English names.
//!
//! WooCommerce translates the header, but changes neither the values nor the order of the columns. So a complete export
//! can be read in any language. An export of selected columns can be read in the languages listed in `TRANSLATIONS`.

use crate::reading::{header::plain, table::Line};

/// The columns of a complete export from `Name` to `Stock`. Newer versions have `Low stock amount` between these and
/// `FROM_BACKORDERS`.
const FROM_NAME: &str = "Name|Published|Is featured?|Visibility in catalog|Short description|Description|Date sale price starts|\
                         Date sale price ends|Tax status|Tax class|In stock?|Stock";
const FROM_BACKORDERS: &str = "Backorders allowed?|Sold individually?|Weight|Length|Width|Height|Allow customer reviews?|\
                               Purchase note|Sale price|Regular price|Categories|Tags|Shipping class|Images|Download limit|\
                               Download expiry days|Parent|Grouped products|Upsells|Cross-sells|External URL|Button text|Position";
const BARCODE: &str = "GTIN, UPC, EAN, or ISBN";

const TRANSLATIONS: [(&str, &str); 16] = [
    ("SKU", "Artikelnummer|UGS|COD|REF|Артикул"),
    ("Name", "Nombre|Nom|Nome|Naam|Nazwa|Имя"),
    ("Published", "Veröffentlicht|Publicado|Publié|Pubblicato|Gepubliceerd|Opublikowano|Опубликован"),
    (
        "Visibility in catalog",
        "Sichtbarkeit im Katalog|Visibilidad en el catálogo|Visibilité dans le catalogue|Visibilità nel catalogo|\
         Zichtbaarheid in catalogus|Visibilidade no catálogo|Widoczność w katalogu|Видимость в каталоге",
    ),
    ("Short description", "Kurzbeschreibung|Descripción corta|Description courte|Breve descrizione|Korte beschrijving"),
    ("Description", "Beschreibung|Descripción|Descrizione|Beschrijving|Descrição|Opis|Описание"),
    (
        "Date sale price starts",
        "Datum, an dem Angebotspreis beginnt|Día en que empieza el precio rebajado|Date de début de promo",
    ),
    (
        "Date sale price ends",
        "Datum, an dem Angebotspreis endet|Día en que termina el precio rebajado|Date de fin de promo",
    ),
    (
        "In stock?",
        "Vorrätig?|¿En inventario?|¿Existencias?|En stock ?|Op voorraad?|Em estoque?|Em stock?|W magazynie?|В наличии?",
    ),
    ("Stock", "Lager|Bestand|Inventario|Magazzino|Voorraad|Estoque|Stan magazynowy|Запасы"),
    (
        "Sale price",
        "Angebotspreis|Precio rebajado|Tarif promo|Prezzo in offerta|Actieprijs|Preço promocional|Cena promocyjna|\
         Акционная цена",
    ),
    (
        "Regular price",
        "Regulärer Preis|Precio normal|Tarif régulier|Prezzo di listino|Reguliere prijs|Preço|Preço normal|Cena|Базовая цена",
    ),
    ("Categories", "Kategorien|Categorías|Catégories|Categorie|Categorieën|Categorias|Kategorie|Категории"),
    ("Tags", "Schlagwörter|Etiquetas|Étiquettes|Tag|Tagi|Метки"),
    ("Images", "Bilder|Imágenes|Immagini|Afbeeldingen|Imagens|Obrazki|Изображения"),
    ("Parent", "Übergeordnetes Produkt|Superior|Genitore|Hoofd|Ascendente|Pai|Nadrzędny|Родительский"),
];

/// Finds the column in which most values are WooCommerce product types.
pub fn type_column(width: usize, lines: &[Line]) -> Option<usize> {
    let kind = |line: &Line, column| line.text(column).split(',').next().unwrap_or_default().to_owned();
    let is_usual = |kind: &str| matches!(kind, "simple" | "variable" | "variation" | "grouped" | "external");
    // A majority of known types is enough, because plug-ins add types of their own.
    (0..width).find(|column| lines.iter().filter(|line| is_usual(&kind(line, *column))).count() * 2 > lines.len())
}

/// The normalized English column names, if the file is a translated WooCommerce export. Columns that the import does
/// not use may keep their names.
pub fn translate(names: &[String], normalized: &[String], lines: &[Line]) -> Option<Vec<String>> {
    let types = type_column(names.len(), lines)?;
    let positioned = if types == 1 { by_position(names, lines) } else { None };
    let mut english = positioned.or_else(|| by_name(normalized))?;
    english.extend_from_slice(&normalized[english.len()..]);
    english[types] = plain("Type");
    name_attributes(names, &mut english);
    Some(english)
}

/// The English names of the standard columns, if the file is a complete export. This is verified by the values of two
/// columns, and by the units in the headings for weight and size.
fn by_position(names: &[String], lines: &[Line]) -> Option<Vec<String>> {
    let has_only = |column, values: &[&str]| lines.iter().all(|line| values.contains(&line.text(column)));
    let layouts = [(true, true), (false, true), (false, false), (true, false)].map(|(has_barcode, has_low_stock)| {
        let start = ["ID", "Type", "SKU"].into_iter().chain(has_barcode.then_some(BARCODE)).chain(FROM_NAME.split('|'));
        start.chain(has_low_stock.then_some("Low stock amount")).chain(FROM_BACKORDERS.split('|')).collect::<Vec<_>>()
    });
    let layout = layouts.into_iter().find(|layout| {
        let at = |name| layout.iter().position(|known| *known == name).expect("each layout has it");
        layout.len() <= names.len()
            && has_only(at("Visibility in catalog"), &["visible", "catalog", "search", "hidden"])
            && has_only(at("Tax status"), &["taxable", "shipping", "none", ""])
            && names[at("Weight")..=at("Height")].iter().all(|name| name.ends_with([')', '）']))
    })?;
    Some(layout.into_iter().map(plain).collect())
}

fn by_name(normalized: &[String]) -> Option<Vec<String>> {
    let english = |name: &String| {
        let known = TRANSLATIONS.iter().find(|(_, others)| others.split('|').any(|other| plain(other) == *name));
        known.map_or_else(|| name.clone(), |(english, _)| plain(english))
    };
    let english: Vec<_> = normalized.iter().map(english).collect();
    (english != normalized && english.contains(&plain("Regular price"))).then_some(english)
}

/// Gives the columns of product attributes their English names. An attribute's columns are adjacent and share its
/// number: name, values, and in a complete export two or three more. Downloads have numbered columns too, but fewer.
fn name_attributes(names: &[String], english: &mut [String]) {
    let number = |name: &String| {
        let digits: String = name.chars().filter(char::is_ascii_digit).collect();
        Some(digits).filter(|digits| !digits.is_empty() && !name.contains(':'))
    };
    let mut start = 0;
    for group in names.chunk_by(|one, next| number(one).is_some() && number(one) == number(next)) {
        let is_named =
            ["atribut", "attribut", "eigenschap", "atrybut"].iter().any(|stem| plain(&group[0]).contains(stem));
        if let Some(number) = number(&group[0])
            && (group.len() >= 4 || group.len() >= 2 && is_named)
        {
            english[start] = plain(&format!("Attribute {number} name"));
            english[start + 1] = plain(&format!("Attribute {number} value(s)"));
        }
        start += group.len();
    }
}
