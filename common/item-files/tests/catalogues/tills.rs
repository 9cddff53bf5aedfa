//! The exports of SumUp, Loyverse and Zoho.

use item_files::{AllLocations, Options};

use crate::{Shop, gives, says};

#[test]
fn sumup_variants_follow_their_item() {
    let file = "Item name,Variations,Option set 1,Option 1,Price,Variable price? (Yes/No),On sale in Online Store?,\
                Track inventory? (Yes/No),Quantity,Variant id (Do not change)\n\
                Card,,,,2.00,No,No,No,0,v1\nMug,,,,,,No,Yes,,\n,Small,,,6.00,,,,3,v2\n\
                Tea,,,,,,No,No,,\n,,Size,Pot,4.00,,,,0,v3\nTip,,,,0.00,Yes,No,No,0,v4\n";
    let rows = [
        "Card|Other||200|untracked",
        "Mug - Small|Other||600|3",
        "Tea - Pot|Other||400|untracked",
        "Tip|Other||0|untracked|off",
    ];
    gives(file, "SumUp", &rows);
    let mut shop = Shop::with("Item name,Price\nCard,1.00\n");
    shop.import(file).unwrap();
    assert_eq!(shop.rows(), rows, "an item that came in by its title is found");
}

#[test]
fn loyverse_has_columns_for_each_store() {
    let file = "Handle,SKU,Name,Option 1 name,Option 1 value,Cost,SKU of included item,Track stock,\
                Available for sale [Tea Cup],Price [Tea Cup],In stock [Tea Cup]\n\
                tea,1,Tea,Size,S,1.00,,Y,N,2.50,4.000\ntea,2,,,L,1.00,,,Y,3.50,1.000\n\
                set,3,Set,,,1.40,1,N,Y,3.00,\n,,,,,,4,,,,\nbun,4,Bun,,,0.40,,N,Y,1.20,\n";
    gives(file, "Loyverse", &["Tea - S|Other|1|250|4|off", "Tea - L|Other|2|350|1", "Bun|Other|4|120|untracked"]);
    let resaved = format!("{file}Total,10,,,,3.80,,,,10.20,5.000\n").replace(',', ";").replace('.', ",");
    assert_eq!(Shop::with(resaved).rows(), Shop::with(file).rows());

    let file = "Handle,SKU,Name,Sold by weight,Track stock,Price [A],In stock [A],Price [B],In stock [B]\ntea,1,Tea,N,Y,2.50,4,2.5,1\n";
    let (mut shop, sum) = (Shop::default(), Options { locations: Some(AllLocations::Sum), ..Options::default() });
    says(&shop.import_with(file.replace("2.5,", "2.6,"), &sum).unwrap_err(), "price=Price [B]");
    shop.import_with(file, &sum).unwrap();
    assert_eq!(shop.rows(), ["Tea|Other|1|250|5"]);
}

#[test]
fn zoho_has_the_stock_on_hand() {
    let file = "Item ID,Item Name,SKU,Rate,Purchase Rate,Inventory Account,Opening Stock,Stock On Hand,Item Type,Status\n\
                41,Rice,R,EUR 20.00,EUR 9.00,Asset,50.000,7.000,Inventory,Active\n\
                42,Delivery,D,EUR 5.00,,,,0,Sales,Active\n43,Bags,B,EUR 0.00,EUR 1.00,,,,Purchases,Active\n";
    gives(file, "Zoho", &["Rice|Other|R|2000|7", "Delivery|Other|D|500|untracked", "Bags|Other|B|0|untracked|off"]);
}
