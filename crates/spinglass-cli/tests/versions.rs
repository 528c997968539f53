//! How commands report a fleet whose agents have different versions.

use spinglass_testbed::wait_for;

use crate::released::Folder;
use crate::released::running::HttpAgent;

#[test]
fn the_members_and_doctor_commands_show_versions_only_in_a_mixed_version_fleet() {
    let folder = Folder::new("mixed-versions");
    let new = HttpAgent::start(&folder, "new", &["--no-dns"]);
    let print = |command: &str| {
        let output = new.command(&[command]).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    assert!(!print("members").contains("mixed") && !print("doctor").contains("mixed"));
    let options = ["--no-dns", "--seeds", new.at("address"), "--set", "agent=spinglass 0.1.4"];
    let _old = HttpAgent::start(&folder, "old", &options);
    let expected = concat!("0.1.4 on old; ", env!("CARGO_PKG_VERSION"), " on new");
    wait_for("members reports both versions", || print("members").contains(expected));
    assert!(print("doctor").contains(expected));
}
