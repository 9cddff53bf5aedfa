//! Headers in other languages.

use item_files::Options;

use crate::{Shop, gives, says};

#[test]
fn everyday_headers_need_no_option() {
    for header in [
        "Artikelnummer;Bezeichnung;Warengruppe;Preis (EUR);MwSt;Bestand",
        "Référence;Nom;Catégorie;Prix TTC;TVA;Quantité",
        "Codigo;Nombre;Categoría;Precio Venta;IVA;Stock",
        "SKU;TITOLO;CATEGORIA;PREZZO;IVA;QUANTITÀ",
        "Código;Produto;Categoria;Preço;Imposto;Estoque",
        "Lijst;mei\nArtikelcode;Naam;Categorie;Prijs €;BTW;Voorraad",
    ] {
        gives(format!("{header}\nA1;Cup;Home;4,50;19;3\n"), "", &["Cup|Home|A1|450|3"]);
    }
    says(&Shop::default().import("Nome;Prezzo;Giacenza;Q.tà\nCup;4;3;6\n").unwrap_err(), "disagree about the stock");
}

#[test]
fn a_file_that_needs_no_translation_keeps_its_key() {
    let (file, mut shop) = ("Artikelnummer,Name,Price,Qty\nTASSE,Cup,4,3\n", Shop::default());
    gives(file, "--headers translated", &["Cup|Other||400|3"]);
    shop.import_with(file, &Options { translates: true, ..Options::default() }).unwrap();
    assert_eq!(shop.rows(), ["Cup|Other|TASSE|400|3"]);
}
