//! Edits the text of a layout file, and preserves everything that an edit does not touch, including comments.

use std::path::Path;

use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, value};

use super::{CatalogNode, Error, Layout, check, is_loopback};

/// Adds the replica `node` to the layout `text`, after the other replicas.
pub fn add(text: &str, node: &CatalogNode) -> Result<String, Error> {
    let mut layout = parse(text)?;
    let mut table = Table::new();
    write(&mut table, node);
    catalogs(&mut layout)?.push(table);
    Ok(layout.to_string())
}

/// Replaces the replica `old` with `node`, in `preferred_leaders` too, and adds the old id to `retired`.
pub fn replace(text: &str, old: u64, node: &CatalogNode) -> Result<String, Error> {
    let mut layout = parse(text)?;
    write(find(catalogs(&mut layout)?, old)?, node);
    pass_on_preference(&mut layout, old, Some(node.id));
    retire(&mut layout, old)?;
    Ok(layout.to_string())
}

/// Removes the replica `old`, and adds its id to `retired`.
pub fn remove(text: &str, old: u64) -> Result<String, Error> {
    let mut layout = parse(text)?;
    pass_on_preference(&mut layout, old, None);
    retire(&mut layout, old)?;
    let catalogs = catalogs(&mut layout)?;
    find(catalogs, old)?;
    catalogs.retain(|table| id(table) != Some(old));
    Ok(layout.to_string())
}

/// The wildcard address that a server at `host` should bind, or `None` to bind `host` itself. A public server binds all
/// interfaces. So does one with a host name, because Debian resolves a machine's own name to loopback.
pub fn listen_host(host: &str, is_public: bool) -> Option<&'static str> {
    let is_name = host.parse::<std::net::IpAddr>().is_err();
    ((is_name || is_public) && !is_loopback(host)).then_some(if host.contains(':') { "[::]" } else { "0.0.0.0" })
}

/// Moves all servers on the host `old` to the host `new`, keeping their ports. Pass IPv6 addresses without brackets.
pub fn move_host(text: &str, old: &str, new: &str) -> Result<String, Error> {
    let mut layout = parse(text)?;
    let shown = if new.contains(':') { format!("[{new}]") } else { new.to_owned() };
    for table in layout.iter_mut().filter_map(|(_, item)| item.as_array_of_tables_mut()).flat_map(|all| all.iter_mut())
    {
        for (key, listen_key) in [("client", "listen_client"), ("peer", "listen_peer"), ("address", "listen")] {
            let address = |key| table.get(key).and_then(Item::as_str);
            let port = |key| Some(address(key)?.rsplit_once(':')?.1.to_owned());
            let is_moved = address(key).is_some_and(|address| check::host(address) == Ok(old));
            let listen_port = port(listen_key);
            let (Some(port), true) = (port(key), is_moved) else { continue };
            // Keep a loopback listen address: a server behind a local proxy or tunnel must not be exposed to the
            // network.
            let is_private = address(listen_key).is_some_and(|address| check::host(address).is_ok_and(is_loopback));
            set(table, key, value(format!("{shown}:{port}")));
            if !is_private && let Some(any) = listen_host(new, listen_port.is_some()) {
                set(table, listen_key, value(format!("{any}:{}", listen_port.unwrap_or(port))));
            }
        }
    }
    Ok(layout.to_string())
}

/// Adds the machine `new`, with a copy of each server on the host `model` under a new id. `layout` is the parsed
/// `text`.
pub fn add_host(text: &str, layout: &Layout, model: &str, new: &str) -> Result<String, Error> {
    let document = parse(text)?;
    let mut tables = String::new();
    for (kind, key) in [("catalog", "peer"), ("order", "address"), ("frontend", "address")] {
        let all = Vec::from_iter(document.get(kind).and_then(Item::as_array_of_tables).into_iter().flatten());
        let retired = if kind == "catalog" { layout.retired.clone() } else { Vec::new() };
        let last_id = all.iter().filter_map(|table| id(table)).chain(retired).max().unwrap_or(0);
        let is_on_model =
            |table: &&&Table| table.get(key).and_then(Item::as_str).is_some_and(|at| check::host(at) == Ok(model));
        let Some(table) = all.iter().find(is_on_model) else { continue };
        tables += &format!("\n[[{kind}]]\nid = {}\n", last_id + 1);
        for (name, item) in table.iter().filter(|(name, _)| !["id", "replaces"].contains(name)) {
            tables.extend(item.as_str().map(|text| format!("{name} = {}\n", toml_edit::Value::from(text))));
        }
    }
    if !tables.contains("[[catalog]]") {
        return Err(invalid("the layout's replicas are not written as [[catalog]] tables: rewrite them that way"));
    }
    Ok(format!("{}\n{}", text.trim_end(), move_host(&tables, model, new)?))
}

/// Sets the layout's `items` to `path`.
pub fn with_items(text: &str, path: &Path) -> Result<String, Error> {
    let mut layout = parse(text)?;
    let path = path.to_str().ok_or_else(|| invalid("the path of `items` must be UTF-8: rename the file or folder"))?;
    layout["items"] = value(path);
    Ok(layout.to_string())
}

/// Adds the tables `tls` and `roles` if they are missing. The new `roles` lets anyone browse, and names the token file
/// `tokens`.
pub fn secured(text: &str, tokens: &str) -> Result<String, Error> {
    let mut layout = parse(text)?;
    layout.entry("tls").or_insert(Table::from_iter([("folder", "tls")]).into());
    let mut roles = Table::from_iter([("tokens", tokens)]);
    roles["anyone"] = value(toml_edit::Array::from_iter(["browse"]));
    layout.entry("roles").or_insert(roles.into());
    Ok(layout.to_string())
}

/// Adds `entries` to the layout's `blocked_requests`, skipping duplicates.
pub fn block_requests(text: &str, entries: &[String]) -> Result<String, Error> {
    let mut layout = parse(text)?;
    for entry in entries {
        let comment = "Requests that trigger a bug in the rules. Remove them once a fixed program runs.";
        let blocked = top_level_list(&mut layout, "blocked_requests", comment)?;
        if !blocked.iter().any(|known| known.as_str() == Some(entry)) {
            blocked.push(entry);
        }
    }
    Ok(layout.to_string())
}

/// Writes a layout's file, as [`crate::file::replace`] does.
pub fn save(path: &Path, text: &str) -> std::io::Result<()> {
    crate::file::replace(path, text, 0o666)
}

fn parse(text: &str) -> Result<DocumentMut, Error> {
    text.parse().map_err(|error| invalid(&crate::syntax::shorten(&format!("not a layout: {error}"))))
}

fn invalid(what: &str) -> Error {
    Error::Invalid(what.to_owned())
}

fn catalogs(layout: &mut DocumentMut) -> Result<&mut ArrayOfTables, Error> {
    let tables = layout.get_mut("catalog").and_then(Item::as_array_of_tables_mut);
    tables.ok_or_else(|| invalid("the layout's replicas are not written as [[catalog]] tables: rewrite them that way"))
}

fn id(table: &Table) -> Option<u64> {
    table.get("id").and_then(Item::as_integer).and_then(|id| u64::try_from(id).ok())
}

fn find(catalogs: &mut ArrayOfTables, wanted: u64) -> Result<&mut Table, Error> {
    let found = catalogs.iter_mut().find(|table| id(table) == Some(wanted));
    found
        .ok_or_else(|| invalid(&format!("the layout has no catalog {wanted}: check the ids of its [[catalog]] tables")))
}

fn write(table: &mut Table, node: &CatalogNode) {
    let number = |number: u64| value(i64::try_from(number).unwrap_or(i64::MAX));
    set(table, "id", number(node.id));
    match node.replaces {
        Some(old) => set(table, "replaces", number(old)),
        None => drop(table.remove("replaces")),
    }
    for (key, public, listen_key, listen) in [
        ("client", &node.client, "listen_client", &node.listen_client),
        ("peer", &node.peer, "listen_peer", &node.listen_peer),
    ] {
        set(table, key, value(public));
        if listen == public {
            table.remove(listen_key);
        } else {
            set(table, listen_key, value(listen));
        }
    }
}

/// Sets a value and keeps the spaces and comments around it.
fn set(table: &mut Table, key: &str, mut new: Item) {
    if let (Some(old), Some(new)) = (table.get(key).and_then(Item::as_value), new.as_value_mut()) {
        *new.decor_mut() = old.decor().clone();
    }
    table.insert(key, new);
}

fn pass_on_preference(layout: &mut DocumentMut, old: u64, new: Option<u64>) {
    let Some(ids) = layout.get_mut("preferred_leaders").and_then(Item::as_array_mut) else { return };
    let count = ids.len();
    ids.retain(|id| id.as_integer() != i64::try_from(old).ok());
    if ids.len() < count {
        ids.extend(new.and_then(|id| i64::try_from(id).ok()));
        ids.fmt();
    }
}

fn retire(layout: &mut DocumentMut, old: u64) -> Result<(), Error> {
    let old = i64::try_from(old).map_err(|_| invalid("an id is too great: a replica's id must be below 2^63"))?;
    let retired = top_level_list(layout, "retired", "Ids of removed replicas. They are never used again.")?;
    if !retired.iter().any(|id| id.as_integer() == Some(old)) {
        retired.push(old);
    }
    Ok(())
}

fn top_level_list<'a>(
    layout: &'a mut DocumentMut,
    key: &str,
    comment: &str,
) -> Result<&'a mut toml_edit::Array, Error> {
    if !layout.contains_key(key) {
        add_list(layout, key, comment);
    }
    layout[key].as_array_mut().ok_or_else(|| invalid(&format!("`{key}` in the layout must be a list")))
}

/// Adds an empty top-level list `key` with `comment` above it, below the comment at the top of the file.
fn add_list(layout: &mut DocumentMut, key: &str, comment: &str) {
    let is_first = layout.iter().all(|(_, item)| !item.is_value());
    layout[key] = value(toml_edit::Array::new());
    let mut prefix = format!("# {comment}\n");
    let mut tables: Vec<&mut Table> = layout
        .iter_mut()
        .flat_map(|(_, item)| match item {
            Item::Table(table) => vec![table],
            Item::ArrayOfTables(tables) => tables.iter_mut().collect(),
            _ => Vec::new(),
        })
        .collect();
    tables.sort_by_key(|table| table.position());
    if let (true, Some(first)) = (is_first, tables.into_iter().find(|table| table.position().is_some())) {
        // The TOML parser attaches the comment at the top of the file to the first table.
        let comment = first.decor().prefix().and_then(|prefix| prefix.as_str()).unwrap_or_default().to_owned();
        let (head, own) = comment.rsplit_once("\n\n").unwrap_or(("", comment.as_str()));
        if !head.is_empty() {
            prefix = format!("{head}\n\n{prefix}");
        }
        first.decor_mut().set_prefix(format!("\n{own}"));
    }
    if let Some(mut key) = layout.key_mut(key) {
        key.leaf_decor_mut().set_prefix(prefix);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: u64, port: u16, replaces: Option<u64>) -> CatalogNode {
        let (client, peer) = (format!("127.0.0.1:{port}"), format!("127.0.0.1:{}", port + 1000));
        let (listen_client, listen_peer) = (client.clone(), peer.clone());
        CatalogNode { id, name: format!("catalog-{id}"), client, peer, listen_client, listen_peer, replaces }
    }

    fn layout(text: &str) -> Layout {
        Layout::parse(text, Path::new("layout.toml")).unwrap_or_else(|error| panic!("{error}\n{text}"))
    }

    fn shipped(selector: &str) -> String {
        Layout::text(selector).expect("a layout that is shipped").0
    }

    #[test]
    fn a_replacement_changes_only_its_own_lines() {
        let before = shipped("4");
        let mut successor = layout(&before).catalogs[1].clone();
        successor = CatalogNode { id: 4, name: "catalog-4".into(), replaces: Some(2), ..successor };
        let after = replace(&before, 2, &successor).expect("catalog 2 is there");
        let mut expected: Vec<String> = before.lines().map(str::to_owned).collect();
        let at = expected.iter().position(|line| line == "id = 2").expect("its line");
        expected.splice(at..=at, ["id = 4".into()]);
        let peer = expected[at..].iter().position(|line| line.starts_with("peer")).expect("its line") + at;
        expected.insert(peer + 1, "replaces = 2".into());
        let retired = ["# Ids of removed replicas. They are never used again.", "retired = [2]", ""];
        let tables = expected.iter().position(|line| line == "[[catalog]]").expect("its line");
        expected.splice(tables..tables, retired.map(str::to_owned));
        assert_eq!(after.lines().collect::<Vec<_>>(), expected);
        assert_eq!(layout(&after).catalogs.iter().map(|node| node.id).collect::<Vec<_>>(), [1, 3, 4]);
        assert_eq!(layout(&after).catalogs[2], successor);
    }

    #[test]
    fn ids_of_removed_replicas_stay_retired() {
        let mut text = shipped("3");
        let comments = |text: &str| text.lines().filter(|line| line.starts_with('#')).count();
        let before = comments(&text);
        for id in [4, 5] {
            text = add(&text, &node(id, 900 + id as u16, None)).expect("a layout");
        }
        assert_eq!(layout(&text).catalogs[4], node(5, 905, None));
        assert_eq!(comments(&text), before);
        for id in [5, 1] {
            text = remove(&text, id).expect("it is there");
        }
        let after = layout(&text);
        assert_eq!(after.catalogs.iter().map(|node| node.id).collect::<Vec<_>>(), [2, 3, 4]);
        assert_eq!((after.retired, after.insecure, after.orders.len()), (vec![5, 1], false, 2));
        assert!(text.starts_with("# Layout 3"), "{text}");
        let error = remove(&text, 5).expect_err("it is gone").to_string();
        assert!(error.contains("no catalog 5"), "{error}");
        let again = add(&text, &node(5, 905, None)).expect("a layout");
        let error = Layout::parse(&again, Path::new("layout.toml")).expect_err("5 is retired").to_string();
        assert!(error.contains("id 5 is `retired`"), "{error}");
    }

    #[test]
    fn a_preference_passes_to_the_replacement_and_ends_with_a_removal() {
        let before = format!("preferred_leaders = [1, 2]  # beside the shop\n{}", shipped("4"));
        let replaced = |old| replace(&before, old, &node(4, 904, Some(old))).unwrap();
        assert!(replaced(1).starts_with("preferred_leaders = [2, 4]  # beside the shop\n"), "{}", replaced(1));
        assert_eq!(layout(&replaced(3)).preferred_leaders, [1, 2]);
        assert_eq!(layout(&remove(&before, 2).unwrap()).preferred_leaders, [1]);
        let error = Layout::parse(&before.replace("[1, 2]", "[7]"), Path::new("layout.toml")).unwrap_err().to_string();
        assert!(error.contains("no [[catalog]] with id 7; choose among [1, 2, 3]"), "{error}");
    }

    #[test]
    fn a_host_moves_with_all_its_servers_and_no_other() {
        let text = "[tls]\n[[catalog]]\nid = 1\nclient = '10.0.0.1:1'\npeer = '10.0.0.1:2'\n[[order]]\nid = 1\n\
                    address = '10.0.0.11:3'\n[[frontend]]\nid = 1\naddress = '10.0.0.1:4'\nlisten = '0.0.0.0:5'\n";
        let moved = |new| {
            let moved = layout(&move_host(text, "10.0.0.1", new).unwrap());
            Vec::from_iter(moved.own_addresses()).join(" ")
        };
        assert_eq!(moved("fd00::2"), "[fd00::2]:1 [fd00::2]:2 10.0.0.11:3 [fd00::2]:4 [::]:5");
        assert_eq!(moved("b"), "b:1 b:2 10.0.0.11:3 b:4 0.0.0.0:1 0.0.0.0:2 0.0.0.0:5");
        let private = move_host(&text.replace("0.0.0.0", "127.0.0.1"), "10.0.0.1", "b").unwrap();
        assert!(private.contains("127.0.0.1:5"), "{private}");
    }

    #[test]
    fn saving_replaces_the_file_and_keeps_its_permissions() {
        use std::{fs, os::unix::fs::PermissionsExt};
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("layout.toml");
        save(&path, "one").expect("a file");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).expect("rights");
        save(&path, "two").expect("a file");
        assert_eq!(fs::read_to_string(&path).expect("a file"), "two");
        assert_eq!(fs::metadata(&path).expect("a file").permissions().mode() & 0o777, 0o640);
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1, "nothing else is left there");
    }
}
