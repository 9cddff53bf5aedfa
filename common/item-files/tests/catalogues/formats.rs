//! A small file of each format, with its traps.

use item_files::{Encoding, Options};

use crate::{Shop, gives, says};

pub const SHOPIFY: &str = "\
Handle,Title,Type,Status,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Image Src
cap,Cap,Hats,active,Size,S,'007,shopify,3,12.50,a.jpg
cap,,,,,M/L,'007,shopify,-2,13,
cap,,,,,,,,,,b.jpg
map,Map,,draft,Title,Default Title,,,1,4.00,
";
pub const WOO: &str = "\
ID,Type,SKU,Name,Published,Date sale price ends,In stock?,Stock,Sale price,Regular price,Categories,Parent,Attribute 1 name,Attribute 1 value(s)
2,variation,R,Rug,1,,1,parent,\"8,5\",10,,id:1,Color,Red
1,variable,,Rug,'-1,,1,9,,,Home,,Color,\"Red, Tan\"
3,\"simple, virtual\",E,Song,1,2030-01-01,1,,1,2,Music,,Key,C
4,simple,P,Pot,1,,0,,,,Home,,,
5,grouped,G,Set,1,,1,,,,Home,,,
";
pub const SQUARE: &str = "\
Token,Item Name,Variation Name,SKU,Category,Price,Archived,Current Quantity Pier,New Quantity Pier,Price Pier,Current Quantity Mall
T1,Tea,Regular,,Drinks,2.00,N,4,6,2.50,
T2,Tea,Large,,Drinks,variable,N,,,,
";
pub const FEED: &str =
    "<rss><channel><title>Shop</title><item><g:id>K1</g:id><title>Salt &amp; <![CDATA[Pepper]]></title>
<g:shipping><g:price>4.90 EUR</g:price></g:shipping><g:price>15.00 EUR</g:price><link>x</link>
<g:availability>out_of_stock</g:availability></item></channel></rss>";

#[test]
fn shop_systems_need_no_options() {
    let rows = ["Cap - S|Hats|007|1250|3", "Cap - M/L|Hats||1300|0", "Map|Other||400|untracked|off"];
    gives(SHOPIFY, "repeated [(3, \"007\")]", &rows);
    let newer = SHOPIFY.replace("Variant ", "").replace("Handle", "URL handle").replace("Qty", "quantity");
    gives(&newer, "image rows, which are not items: 1 (line 4)", &rows);
    gives(WOO, "WooCommerce", &["Rug - Red|Home|R|850|0|off", "Song|Music|E|200|untracked", "Pot|Home|P|0|0|off"]);
    gives(SQUARE, "location is Pier", &["Tea|Drinks||250|6", "Tea - Large|Drinks||0|untracked|off"]);
    gives(FEED, "Google", &["Salt & Pepper|Other|K1|1500|0"]);
    gives(
        "id\ttitle\tprice\tsale price\tavailability\titem group id\tsize\n7\tSock\t9.00 EUR\t7.00 EUR\tin stock\tg\tM\n",
        "Google",
        &["Sock - M|Other|7|700|0"],
    );
    gives(
        "sku,store_view_code,attribute_set_code,product_type,name,price,qty\nA,,d,simple,Mat,14.000000,5.0000\nA,de,d,simple,Matte,,\nB,,d,bundle,Kit,,0\n",
        "Magento",
        &["Mat|Other|A|1400|5"],
    );
    gives(
        "name ,slug,facets,optionGroups,optionValues,price\n\"Pen\" ,pen,category:Desk,ink|tip,red|fine,1\n , , , ,red|bold,2\n",
        "Vendure",
        &["Pen - red / fine|Desk||100|0", "Pen - red / bold|Desk||200|0"],
    );
}

#[test]
fn other_tables_are_read_by_names_or_choices() {
    gives(
        "Stock\n\nISBN;Name;Cost;Price (EUR);In stock\n0123;Atlas;3;1.234,50;7\n",
        "skipped: Cost",
        &["Atlas|Other|0123|123450|7"],
    );
    gives("item_number,title,topic,cost,quantity,price\n1,a,t,5,1,9\n", "both cost and price", &["a|t||5|1"]);
    gives(format!("sku,name,price,description\nA,a,1,{}\n", "x".repeat(70_000)), "too long", &["a|Other|A|100|0"]);
    let file = b"Nr;Bezeichnung;Preis\nA;T\xFCr, alt;12,50 \x80\n";
    for (file, columns) in [
        (&file[..], "sku=Nr title=bezeichnung price=Preis"),
        (file, "sku=1 title=2 price=3"),
        (&file[21..], "sku=1 title=2 price=3"),
    ] {
        let (mut shop, columns) = (Shop::default(), columns.split(' ').map(|one| one.parse().unwrap()).collect());
        says(&shop.import(file).unwrap_err(), "--encoding");
        shop.import_with(
            file,
            &Options { columns, encoding: Encoding::for_label(b"windows-1252"), ..Options::default() },
        )
        .unwrap();
        assert_eq!(shop.rows(), ["Tür, alt|Other|A|1250|0"]);
    }
}

#[test]
fn what_could_be_misread_is_refused() {
    for (file, why) in [
        ("Nr;Ware\n1;a\n", "title or sku; the columns are: Nr, Ware"),
        ("1;a\n2;b\n", "title or sku; the columns are: 1, 2"),
        ("sku,name,cost\nA,a,12\n", "what the shop pays"),
        ("sku,name,price,qty\nA,a,12,50,\n", "5 fields, not 4"),
        ("sku,name,price,qty\nA,a,1", "3 fields, not 4"),
        ("sku,name,price\nA,a,1.250\n", "--decimal"),
        ("sku,name,qty\nA,a,1.000\n", "--decimal"),
        ("sku;name;price\nA;a;1.25\nB;b;1,25\n", "line 2 has"),
        ("sku,name,price\nA,a,5 USD\n", "the file has prices in USD, and the store sells in EUR"),
        ("sku,name,price ($)\nA,a,5\n", "prices in $"),
        ("sku,name,price,currency\nA,a,5,JPY\n", "prices in JPY"),
        ("sku,name,price,price\nA,a,5,6\n", "twice"),
        ("sku,name\nA,a\nA,b\n", "duplicate"),
        ("sku,name\nA,b\n,a\n", "no key"),
        ("sku,name\n9.78E+12,a\n", "damaged"),
        (&SQUARE.replace("2.50,", "2.50,1"), "--location"),
        (FEED.trim_end_matches("</rss>"), "cut off"),
    ] {
        says(&Shop::default().import(file).expect_err(file), why);
    }
}
