//! Every ordinary file has a way in, a suggested command is right or does not run, and an edited export means what a
//! person means.

use std::fs;

use crate::{at_terminal, ctl_with_input, fake_store::FakeStore, run};

pub fn euro_store() -> FakeStore {
    let store = FakeStore::open(0);
    run(&store, "currency EUR").expect(0);
    store
}

/// The arguments of the command at the end of a refusal.
fn command_in(refusal: &str) -> String {
    format!("import {}", refusal.rsplit_once(" import ").unwrap().1.trim().replace('\'', ""))
}

#[test]
fn a_command_has_a_placeholder_for_each_answer_that_the_file_does_not_support() {
    let files: [(&[u8], &[&str]); 8] = [
        (b"SKU,Name,Price,Stock\n1,Caf\xe9,4.50,3\n", &["windows-1252"]),
        ("SKU;Rest;Name;Belopp\nA1;3;Café;4,50\nA2;1;Te;1,00\n".as_bytes(), &["Belopp", "Rest"]),
        ("SKU,Name,Pris,Antal\n1,Café,4.50,3\n".as_bytes(), &[]),
        ("Name;Preis;Verkaufspreis;Bestand\nCafé;4,50;5,00;3\n".as_bytes(), &["Preis"]),
        ("Código;Nombre;Precio;Existencias\nA;Café;4,50;3,000\n".as_bytes(), &["comma"]),
        ("SKU,Name,Price,Stock\nA,Café,4.50,3.9\nB,Oil,5.00,1\n".as_bytes(), &["down"]),
        ("Name,Price,Stock\nCafé,4.50 plus VAT,> 3\nCafé,5.00 plus VAT,1\n".as_bytes(), &["ignore", "ignore", "yes"]),
        ("SKU,Name,Price,Einheit,QtyAvailable_\nA,Café,4.50,6,3\n".as_bytes(), &[]),
    ];
    for (bytes, answers) in files {
        let (store, folder) = (euro_store(), tempfile::tempdir().unwrap());
        let file = folder.path().join("items.csv");
        fs::write(&file, bytes).unwrap();
        let asked = run(&store, &format!("import {}", file.display())).expect(1).err;
        let mut command = command_in(&asked);
        assert_eq!(command.matches("CHOOSE").count(), answers.len(), "{asked}");
        assert!(!command.contains("CHOOSE CHOOSE"), "{asked}");
        for answer in answers {
            assert_ne!(run(&store, &command).status, 0, "{command}");
            command = command.replacen("CHOOSE", answer, 1);
        }
        assert_eq!((store.state().item_numbers().len(), fs::read_dir(&folder).unwrap().count()), (0, 1));
        run(&store, &command).expect(0).says("€4.50");
        let item = store.state().item(1);
        assert_eq!((&*item.title, item.cost, item.quantity), ("Café", 450, 3), "{asked}");
    }
}

#[test]
fn a_script_stops_where_a_terminal_asks() {
    let (store, folder) = (euro_store(), tempfile::tempdir().unwrap());
    let file = folder.path().join("items.csv");
    let import = format!("import {}", file.display());
    let stops = |line: &str, words: &str| {
        let writes = store.keys().len();
        at_terminal(&store, line).expect(1).prints(words).prints("your answer");
        at_terminal(&store, &format!("{line} --yes")).expect(1).prints(words).prints("CHOOSE");
        run(&store, line).expect(1).says(words).says("CHOOSE");
        assert_eq!(store.keys().len(), writes);
    };
    fs::write(&file, "SKU,Name,Price,RRP,Stock\nA,Mug,4.10,9.99,3\nB,Pot,5,6,\n").unwrap();
    stops(&import, "may be what the shop pays");
    run(&store, &format!("{import} --column price=Price")).expect(0);

    // A plain export has no column for its age, so its price gives it away.
    for (options, price) in [("", 500), (" --prices point", 600)] {
        run(&store, &format!("export {}{options}", folder.path().join("export.csv").display())).expect(0);
        run(&store, &format!("set-cost 1 {price}")).expect(0);
        let import = format!("import {} --existing update", folder.path().join("export.csv").display());
        stops(&import, "changed since the export");
        run(&store, &format!("{import} --changed-items keep")).expect(0).says("left out");
        assert_eq!(store.state().item(1).cost, price);
        run(&store, &format!("{import} --changed-items overwrite")).expect(0);
        assert_eq!(store.state().item(1).cost, 410);
    }
    fs::write(&file, "item_number,title,topic,cost,quantity\n1,Mug,Other,500,3\n").unwrap();
    stops(&format!("{import} --existing update"), "an earlier price back");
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

    fs::write(&file, "SKU,Name,Price,Stock\nE,Oil,5.50,1\n").unwrap();
    run(&store, &format!("import {}", file.display())).expect(0).says("items.csv.skipped.csv was removed");
    let list = folder.path().join("items.csv.skipped.csv");
    assert!(!list.exists());
    fs::write(&list, "my own notes").unwrap();
    run(&store, &format!("import {} --existing keep", file.display())).expect(0);
    assert!(list.exists());
}

#[test]
fn an_edited_export_means_what_a_person_means() {
    let store = euro_store();
    let import = |file: &str| {
        ctl_with_input(&store, &["import", "-", "--existing", "update", "--changed-items", "overwrite"], file).expect(0)
    };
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
