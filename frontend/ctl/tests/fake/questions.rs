//! Every ordinary file has a way in, in one round, and an edited export means what a person means.

use std::fs;

use crate::{ctl_with_input, fake_store::FakeStore, run};

fn euro_store() -> FakeStore {
    let store = FakeStore::open(0);
    run(&store, "currency EUR").expect(0);
    store
}

#[test]
fn the_suggested_command_works() {
    let files: [&[u8]; 5] = [
        b"Kod;Rest;Vara;Belopp\nA1;3,4;Caf\xe9;4,50\nA2;1;Te;gratis\nA3;2;Salt;1,00\n",
        b"SKU,Vara,Pris,Antal\n1,Caf\xe9,4.50,3\n",
        "Name;Preis;Verkaufspreis;Bestand\nCafé;4,50;5,00;3\n".as_bytes(),
        "Código;Descripción;Precio;Existencias\nA;Café;4,50;3,000\n".as_bytes(),
        "SKU,Name,Price,Stock\nA,Café,4.50,3.9\nB,Oil,5.00,-12.5\n".as_bytes(),
    ];
    for bytes in files {
        let (store, folder) = (euro_store(), tempfile::tempdir().unwrap());
        let file = folder.path().join("items.csv");
        fs::write(&file, bytes).unwrap();
        let asked = run(&store, &format!("import {}", file.display())).expect(1).err;
        assert_eq!((store.state().item_numbers().len(), fs::read_dir(&folder).unwrap().count()), (0, 1));
        let (_, command) = asked.rsplit_once(" import ").unwrap();
        run(&store, &format!("import {}", command.trim().replace('\'', ""))).expect(0);
        let item = store.state().item(1);
        assert_eq!((&*item.title, item.cost, item.quantity), ("Café", 450, 3), "{asked}");
    }
}

#[test]
fn all_skipped_rows_are_listed_in_a_file() {
    let (store, folder) = (euro_store(), tempfile::tempdir().unwrap());
    let file = folder.path().join("items.csv");
    let fractions: String = (0..120).map(|n| format!("F{n},=Rice,2.00,9.4\n")).collect();
    fs::write(
        &file,
        format!(
            "SKU,Name,Price,Stock\nA,Salt,2.00,3\nB,Oil,5,50,1\nC,,1.00,1\nA,Again,1.00,1\n{fractions}D,Tea,1.00,1\n"
        ),
    )
    .unwrap();
    run(&store, &format!("import {} --bad-rows skip", file.display())).expect(0).says("skipped: 124").prints("1 added");
    let list = fs::read_to_string(folder.path().join("items.csv.skipped.csv")).unwrap();
    assert_eq!(list.lines().count(), 125);
    assert!(list.contains("\n2,Salt,") && list.contains("\n3,Oil,") && list.contains("\n125,\"'=Rice\","), "{list}");
    ctl_with_input(&store, &["import", "-", "--bad-rows", "skip"], "SKU,Name,Price\nX,Pan,free\n").expect(1);
}

#[test]
fn an_edited_export_means_what_a_person_means() {
    let store = euro_store();
    let import = |file: &str| ctl_with_input(&store, &["import", "-", "--existing", "update"], file).expect(0);
    let first = "item_number,title,topic,cost,quantity\n1,Ring; gold,t,7875,5\n2,\"Pin, \"\"red\"\"\",t,150,1\n";
    import(first);
    for (prices, cells, edited, cost) in [
        ("point", "78.75,5", "95,40", 9500),
        ("point", "78.75,5", "\"95,50\",40", 9550),
        ("comma", "\"78,75\";5", "95,5;40", 9550),
    ] {
        let export = run(&store, &format!("export --for-spreadsheet --prices {prices}")).expect(0).out;
        import(&export).prints("0 updated, 2 kept");
        import(&export.replace(cells, edited)).says("warning: -: existing items that keep their stock");
        assert_eq!(store.state().item(1).cost, cost);
        import(first);
    }
    import(&first.replace("7875,5", "95,40")).says("factor of 5").says("another quantity: 1");
    import("item_number,price\n2,150\n").says("factor of 5 or more: 1\n");
}
