//! The exports of Wix, Squarespace, BigCommerce, Lightspeed, Etsy, eBay and translated WooCommerce, and details of
//! other systems.

use crate::{Shop, gives, says};

pub const WIX: &str = "\
handleId,fieldType,name,collection,sku,price,surcharge,visible,discountMode,discountValue,inventory,productOptionName1,productOptionDescription1
p1,Product,Comb,Hair;Gifts,COMB,8.0,,true,PERCENT,25.0,6,,
p2,Product,Clip,Hair,CLIP,3.0,,false,AMOUNT,0.5,OutOfStock,,
p3,Product,Wax,Hair,,10.0,,true,PERCENT,0.0,InStock,Color,#000000:Black;#ff0000:Red
p3,Variant,,,WAX-B,,,true,,,InStock,,#000000:Black
p3,Variant,,,WAX-R,,2.5,false,,,1,,#ff0000:Red
";
pub const SQUARESPACE: &str = "\
Product ID [Non Editable],Variant ID [Non Editable],Product URL,Title,SKU,Option Name 1,Option Value 1,Price,Sale Price,On Sale,Stock,Categories,Visible
a,a1,lamp,Lamp,LAMP,,,40.00,9.00,No,2,/light,Yes
b,b1,bulb,Bulb,B-4,Watts,4,6.00,5.00,Yes,7,/light,No
,b2,,,B-9,Watts,9,7.00,0.00,No,Unlimited,,
";
pub const BIGCOMMERCE: &str = "\
Item,ID,Name,Type,SKU,Options,Inventory Tracking,Current Stock,Price,Retail Price,Sale Price,Is Visible
Product,1,Mat,physical,MAT,,product,4,20.00,30.00,18.00,TRUE
Image,90,,,,,,,,,,
Product,2,Belt,physical,BELT,,variant,0,9.00,0.00,0.00,FALSE
Variant,5,,,BELT-S,Type=Rectangle|Name=Size|Value=S,,3,,,,
Variant,6,,,BELT-L,Type=Rectangle|Name=Size|Value=L,,1,11.00,,,
Product,3,Class,digital,CLASS,,none,0,5.00,0.00,0.00,TRUE
";
pub const LIGHTSPEED: &str = "\
id,handle,sku,name,variant_option_one_name,variant_option_one_value,supply_price,retail_price,active,track_inventory,inventory_High_Street
x,sock,501,Sock,Size,38,1.00,5.00,1,1,8
y,sock,502,Sock,Size,42,1.00,5.50,0,1,0
";
pub const EBAY: &str = "\
Item number,Title,Variation details,Custom label (SKU),Available quantity,Currency,Start price,Current price
310000000007,Radio,,RAD,2,EUR,19.0,19.0
310000000008,Cable,Length=1 m;2 m,,5,EUR,3.0,3.0
310000000008,Cable,Length=1 m,C-1,5,EUR,3.0,
310000000008,Cable,Length=2 m,C-2,0,EUR,4.0,
";

#[test]
fn shop_systems_come_with_their_variants() {
    let rows = [
        "Comb|Hair|COMB|600|6",
        "Clip|Hair|CLIP|250|0|off",
        "Wax - Black|Hair|WAX-B|1000|untracked",
        "Wax - Red|Hair|WAX-R|1250|1|off",
    ];
    gives(WIX, "Wix", &rows);
    let rows = ["Lamp|light|LAMP|4000|2", "Bulb - 4|light|B-4|500|7|off", "Bulb - 9|light|B-9|700|untracked|off"];
    gives(SQUARESPACE, "Squarespace", &rows);
    let rows = [
        "Mat|Other|MAT|1800|4",
        "Belt - S|Other|BELT-S|900|3|off",
        "Belt - L|Other|BELT-L|1100|1|off",
        "Class|Other|CLASS|500|untracked",
    ];
    gives(BIGCOMMERCE, "BigCommerce", &rows);
    gives(LIGHTSPEED, "Lightspeed", &["Sock - 38|Other|501|500|8", "Sock - 42|Other|502|550|0|off"]);
    gives(EBAY, "eBay", &["Radio|Other|RAD|1900|2", "Cable - 1 m|Other|C-1|300|5", "Cable - 2 m|Other|C-2|400|0"]);
    assert_eq!(Shop::with(EBAY).items()[0].item_number, 1, "a listing's id is no item number");
}

#[test]
fn older_and_simpler_exports_are_read() {
    gives(
        "Item Type,Product ID,Product Name,Product Code/SKU,Price,Sale Price,Track Inventory,Current Stock Level,Product Visible?,Category\n\
         Product,7,Mat,MAT,20.00,0.00,by product,4,Y,Yoga;Sale\nProduct,8,Pad,PAD,9.00,8.00,none,0,N,Yoga\n",
        "legacy",
        &["Mat|Yoga|MAT|2000|4", "Pad|Yoga|PAD|800|untracked|off"],
    );
    gives(
        "System ID,UPC,Custom SKU,Item,Qty.,Price,Default Cost,Category\n210000000001,,BELL,Bell,3,€7.00,€2.00,Parts\n",
        "R-Series",
        &["Bell|Parts|BELL|700|3"],
    );
    gives(
        "TITLE,PRICE,CURRENCY_CODE,QUANTITY,IMAGE1,VARIATION 1 VALUES,SKU\nScarf,30.00,EUR,2,a.jpg,\"Red,Blue\",\nHat,20.00,EUR,1,,,H\n",
        "warning: ",
        &["Scarf|Other||3000|2", "Hat|Other|H|2000|1"],
    );
}

#[test]
fn a_translated_woocommerce_export_is_read_by_its_names_or_by_the_order_of_its_columns() {
    let rows = ["Taza|Casa|T|450|3", "Gorra - S|Ropa|G-S|1200|1|off"];
    gives(
        "ID,Tipo,SKU,Nombre,Publicado,¿En inventario?,Inventario,Precio rebajado,Precio normal,Categorías,Superior,\
         Nombre del atributo 1,Valor(es) del atributo 1\n\
         1,simple,T,Taza,1,1,3,\"4,50\",\"7,50\",Casa,,,\n2,variable,G,Gorra,0,1,,,,Ropa,,Talla,S\n\
         3,variation,G-S,Gorra - S,1,1,1,,\"12,00\",,G,Talla,S\n",
        "WooCommerce",
        &rows,
    );
    // A language that nobody has listed.
    let name = |at: u8| match at {
        18..=21 => format!("{} (u)", char::from(b'a' + at)),
        39.. => format!("q{} 1", char::from(b'a' + at - 39)),
        _ => format!("{}{}", char::from(b'k' + at / 26), char::from(b'a' + at % 26)),
    };
    let row = |cells: &[(usize, &str)]| {
        let mut row = [""; 43];
        [(6, "visible"), (11, "taxable"), (13, "1")].iter().chain(cells).for_each(|(at, text)| row[*at] = text);
        row.join(",")
    };
    let file = [
        (0..43).map(name).collect::<Vec<_>>().join(","),
        row(&[
            (0, "1"),
            (1, "simple"),
            (2, "T"),
            (3, "Taza"),
            (4, "1"),
            (14, "3"),
            (24, "4.5"),
            (25, "7.5"),
            (26, "Casa"),
        ]),
        row(&[(0, "2"), (1, "variable"), (2, "G"), (3, "Gorra"), (4, "0"), (26, "Ropa"), (39, "Talla"), (40, "S")]),
        row(&[
            (0, "3"),
            (1, "variation"),
            (2, "G-S"),
            (3, "Gorra - S"),
            (4, "1"),
            (14, "1"),
            (25, "12"),
            (32, "G"),
            (39, "Talla"),
            (40, "S"),
        ]),
    ];
    gives(file.join("\n"), "WooCommerce", &rows);
    says(&Shop::default().import("a,b,c,d\n1,simple,T,Taza\n").unwrap_err(), "WooCommerce");
}

#[test]
fn categories_and_titles_are_plain_and_hidden_products_are_off_sale() {
    let square = "Token,Item Name,Variation Name,Categories,Price,Square Online Item Visibility,Current Quantity Pier\n\
                  A,Fork,Regular,\"Table, Table > Steel\",2.00,hidden,1\n\
                  B,Tag,Regular,Gifts (ABCDEFGHIJKLMNOPQRSTUVWX),1.00,unavailable,1\n";
    gives(square, "does not list", &["Fork|Table||200|1|off", "Tag|Gifts||100|1|off"]);
    let woo = "ID,Type,Name,Visibility in catalog,Stock,Regular price,Categories\n1,simple,Oil &amp; salt,hidden,2,3,\"A > B, C\"\n";
    gives(woo, "does not list", &["Oil & salt|A > B||300|2|off"]);
}

#[test]
fn feeds_are_read_however_they_begin() {
    let feed = "<rss><channel><item><g:id>K</g:id><title>Jam</title><g:price>3.00 EUR</g:price><link>x</link>\
                <g:availability>in_stock</g:availability></item></channel></rss>";
    let structured = "<g:structured_title><g:digital_source_type>default</g:digital_source_type><g:content>Jam</g:content>\
                      </g:structured_title>";
    let declared = format!("\u{feff}<?xml version=\"1.0\" encoding=\"UTF-16\"?>{feed}");
    for file in [
        declared.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("<!-- made at night -->\n{feed}").into_bytes(),
        feed.replace("<title>Jam</title>", structured).into_bytes(),
    ] {
        gives(file, "Google", &["Jam|Other|K|300|0"]);
    }
}

#[test]
fn a_known_file_that_cannot_be_read_is_named() {
    for (file, name) in [
        ("Name,Lineitem name,Lineitem quantity,Lineitem price\n#1,Cap,1,9.00\n", "Shopify export of orders"),
        ("Internal_ID,Internal_Variant_ID,EN_Title_Short,Price\n1,2,Cap,9.00\n", "Lightspeed eCom"),
    ] {
        says(&Shop::default().import(file).unwrap_err(), name);
    }
}
