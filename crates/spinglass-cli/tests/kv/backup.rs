//! Export, import, deletion by prefix, and listings of a full store.

use serde_json::Value;
use spinglass::{Entry, Position, STORE_BYTES_MAX, Snapshot, VALUE_BYTES_MAX};
use spinglass_testbed::{Agent, wait_for};

use super::http::Http;
use super::{Scene, failure, set, status, stdout};

/// Returns all entries of the agent's store as JSON, with the revisions blanked so that stores can
/// be compared.
fn contents(agent: &Agent) -> Vec<Value> {
    let mut entries: Vec<Value> =
        serde_json::from_str(&stdout(agent.ask(&["kv", "list", "--json"]))).unwrap();
    for entry in &mut entries {
        entry["revision"] = Value::Null;
    }
    entries
}

#[test]
fn an_export_restores_keys_byte_for_byte_in_another_store() {
    let scene = Scene::new("export");
    let (source, target) = (scene.agent(0, &[]), scene.agent(1, &[]));
    let bytes: Vec<u8> = (0..=255).collect();
    stdout(scene.feed(&source, &["kv", "set", "app/Zürich"], &bytes));
    set(&source, "app/empty", "");
    stdout(source.ask(&["kv", "set", "app/alive", "yes", "--ttl", "1h"]));
    set(&source, "other", "stays");
    set(&target, "other", "stays");
    let export = stdout(source.ask(&["kv", "export", "app/"]));
    assert!(export.contains("app/Zürich") && !export.contains("other"), "{export}");

    let cut = &export.as_bytes()[..export.len() - 10];
    let error = failure(scene.feed(&target, &["kv", "import"], cut));
    assert!(error.contains("nothing was imported"), "{error}");
    assert_eq!(contents(&target).len(), 1);
    let imported = stdout(scene.feed(&target, &["kv", "import"], export.as_bytes()));
    assert_eq!(imported, "imported 3 keys\n");
    assert_eq!(contents(&target), contents(&source));
    assert_eq!(target.ask(&["kv", "get", "app/Zürich"]).stdout, bytes);
    assert!(target.text(&["kv", "list"]).contains("app/Zürich"));

    assert_eq!(stdout(source.ask(&["kv", "delete", "--prefix", "app/"])), "deleted 3 keys\n");
    assert_eq!(contents(&source).len(), 1);
}

#[test]
fn a_backup_replaces_the_keys_of_a_full_store_unless_it_is_invalid() {
    let scene = Scene::new("replace");
    let agent = scene.agent(0, &[]);
    let export = |prefix: &str, keys: usize| {
        let value = vec![b'x'; VALUE_BYTES_MAX].into();
        let entry = Entry { value, revision: Position(1), lasts: None };
        let entries = (0..keys).map(|number| (format!("{prefix}/{number}"), entry.clone()));
        let mut export = Vec::new();
        let snapshot = Snapshot::new(Position(1), entries.collect()).with_prefix("");
        snapshot.write_json(&mut export).unwrap();
        export
    };
    let keys = || stdout(agent.ask(&["kv", "list"]));
    stdout(scene.feed(
        &agent,
        &["kv", "import"],
        &export("old", STORE_BYTES_MAX / VALUE_BYTES_MAX - 1),
    ));
    let (before, backup) = (keys(), export("new", 2));
    assert!(failure(scene.feed(&agent, &["kv", "import"], &backup)).contains("full"));

    failure(scene.feed(&agent, &["kv", "import", "--replace"], &backup[..backup.len() - 10]));
    assert_eq!(keys(), before);
    stdout(scene.feed(&agent, &["kv", "import", "--replace"], &backup));
    let after = keys();
    assert_eq!((after.matches("new/").count(), after.matches("old/").count()), (2, 0), "{after}");
}

#[test]
fn an_export_replaces_only_the_keys_with_its_prefix() {
    let scene = Scene::new("scope");
    let agent = scene.agent(0, &[]);
    let keys = || contents(&agent).iter().map(|it| it["key"].clone()).collect::<Vec<_>>();
    let restore = |export: &str| {
        stdout(scene.feed(&agent, &["kv", "import", "--replace"], export.as_bytes()));
    };
    set(&agent, "shop/item/1", "x");
    set(&agent, "shop/item/2", "x");
    let [none, shop, all] =
        ["none/", "shop/", ""].map(|prefix| stdout(agent.ask(&["kv", "export", prefix])));
    for key in ["mail", "shop/new", "shop/item/3"] {
        set(&agent, key, "x");
    }
    restore(&none);
    assert_eq!(keys().len(), 5);
    // Version 0.1 did not record the prefix.
    restore(&shop.replace(r#""prefix":"shop/","#, ""));
    assert_eq!(keys(), ["mail", "shop/item/1", "shop/item/2", "shop/new"]);
    restore(&shop);
    assert_eq!(keys(), ["mail", "shop/item/1", "shop/item/2"]);
    restore(&all);
    assert_eq!(keys(), ["shop/item/1", "shop/item/2"]);
}

#[test]
fn an_empty_prefix_deletes_nothing() {
    let (scene, http) = (Scene::new("unset"), Http::new());
    let agent = scene.agent(0, &http.options());
    set(&agent, "a", "x");
    set(&agent, "b", "x");
    assert!(failure(agent.ask(&["kv", "delete", "--prefix", ""])).contains("--all"));
    assert_eq!(http.call("DELETE /v1/kv?prefix=", "").0, 400);
    assert_eq!(stdout(agent.ask(&["kv", "delete", "--all"])), "deleted 2 keys\n");
}

#[test]
fn compare_and_set_keeps_the_ttl_unless_it_names_another() {
    let (scene, http) = (Scene::new("cas-ttl"), Http::new());
    let agent = scene.agent(0, &http.options());
    let field = |name: &str| {
        let list = stdout(agent.ask(&["kv", "list", "--json"]));
        serde_json::from_str::<Value>(&list).unwrap()[0][name].to_string()
    };
    stdout(agent.ask(&["kv", "set", "leader", "a", "--ttl", "1h"]));
    stdout(agent.ask(&["kv", "cas", "leader", &field("revision"), "b"]));
    assert_eq!(field("ttl"), "3600");
    stdout(agent.ask(&["kv", "cas", "leader", &field("revision"), "c", "--ttl", "2h"]));
    let condition = format!("If-Match: \"{}\"", field("revision"));
    assert_eq!(http.call("PUT /v1/kv/leader", &condition).0, 200);
    assert_eq!(field("ttl"), "7200");
    set(&agent, "leader", "d");
    assert_eq!(field("ttl"), "null");
}

/// Imports `keys` keys with `value` into a new store, and checks that list, export, HTTP and watch
/// each return them all.
fn read_back(name: &'static str, keys: usize, value: &[u8]) {
    let (scene, http) = (Scene::new(name), Http::new());
    let agent = scene.agent(0, &http.options());
    let entry = Entry { value: value.to_vec().into(), revision: Position(1), lasts: None };
    let key = |number: usize| format!("k/{number:06}");
    let entries = (0..keys).map(|number| (key(number), entry.clone())).collect();
    let mut export = Vec::new();
    Snapshot::new(Position(1), entries).write_json(&mut export).unwrap();
    stdout(scene.feed(&agent, &["kv", "import"], &export));

    assert_eq!(stdout(agent.ask(&["kv", "list"])).lines().count(), keys + 1);
    let exported = Snapshot::from_json(stdout(agent.ask(&["kv", "export"])).as_bytes()).unwrap();
    assert_eq!(exported.entries.iter().filter(|(_, it)| it.value == value).count(), keys);
    let (_, listing) = http.call("GET /v1/kv", "");
    assert_eq!(serde_json::from_str::<Vec<Value>>(&listing).unwrap().len(), keys);
    let _watch = scene.start("seen", &mut scene.spinglass(&agent, &["kv", "watch"]));
    scene.wait_for_text("seen", &key(keys - 1));
    wait_for("the last line is complete", || scene.read("seen").ends_with('\n'));
    assert_eq!(scene.read("seen").lines().count(), keys);
}

#[test]
fn a_store_full_of_large_values_can_be_read() {
    read_back("large", 63, &vec![b'x'; VALUE_BYTES_MAX]);
}

#[test]
fn a_store_of_many_small_keys_can_be_read() {
    read_back("small", 50_000, b"\xff");
}

#[test]
fn when_two_stores_meet_the_superseded_one_ends_its_watches_and_can_be_exported() {
    let scene = Scene::new("displaced");
    let agents = [0, 1].map(|number| scene.agent(number, &[]));
    let mut watches = [0, 1].map(|number| {
        let (agent, key) = (&agents[number], format!("key{number}"));
        set(agent, &key, "kept");
        let watch = scene.start(&key, &mut scene.spinglass(agent, &["kv", "watch"]));
        scene.wait_for_text(&key, &key);
        watch
    });
    let error = failure(agents[0].ask(&["kv", "export", "--displaced"]));
    assert!(error.contains("no displaced store"), "{error}");
    let first_id = status(&agents[0])["id"].clone();

    // The third agent may join either store before the two meet, and so decides which continues.
    let seeds = format!("{},{}", agents[0].address, agents[1].address);
    let _bridge = scene.agent(2, &["--seeds", &seeds]);
    wait_for("one store", || {
        let [first, second] = agents.each_ref().map(|agent| status(agent)["id"].clone());
        first.is_string() && first == second
    });
    let lost = usize::from(status(&agents[0])["id"] == first_id);
    let (winner, loser) = (&agents[1 - lost], &agents[lost]);
    assert_eq!(watches[lost].finish().code(), Some(1));
    let export = stdout(loser.ask(&["kv", "export", "--displaced"]));
    stdout(scene.feed(winner, &["kv", "import"], export.as_bytes()));
    assert_eq!(loser.text(&["kv", "get", &format!("key{lost}")]), "kept");

    let has_alarm = || loser.text(&["doctor"]).contains("kv dismiss");
    wait_for("the alarm is raised", has_alarm);
    stdout(winner.ask(&["kv", "dismiss"]));
    wait_for("the alarm is dismissed", || !has_alarm());
}
