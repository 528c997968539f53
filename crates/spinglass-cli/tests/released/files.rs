//! Files that commands write, and files for deployment.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use super::{Folder, compare, hold};

/// Checks that commands write files with the same names and permissions as in earlier releases.
#[test]
fn commands_keep_the_file_names_and_permissions_of_earlier_releases() {
    let folder = Folder::new("files");
    for words in [
        "keygen --group group.key --identity me.key --public me.pub",
        "keygen --relay relay.key --of group.key",
        "ca init example.org --dir ca",
        "ca certify-zone /usa --ca ca --dir usa",
        "ca issue /usa/n1 --ca usa --out n1",
        "ca revoke n1.crt --ca usa",
        "man man1",
    ] {
        folder.run(words);
    }
    let mut found = BTreeSet::new();
    list(&folder.0, &folder.0, &mut found);
    hold("files.txt", "Files that commands write, with their permissions.", &found);
}

/// Checks that the files in `deploy/` and the Helm values of earlier releases still exist, since
/// users copy or refer to them.
#[test]
fn deployment_files_of_earlier_releases_still_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut found = BTreeSet::new();
    list(&root.join("deploy"), &root, &mut found);
    let names = found.iter().filter_map(|line| line.split(' ').next()).map(str::to_owned);
    let values = fs::read_to_string(root.join("deploy/helm/spinglass/values.yaml"));
    let values = keys(&values.expect("the chart has values"));
    compare("deploy.txt", &names.chain(values).collect());
}

/// Collects the files below a folder, as paths from `root`.
fn list(folder: &Path, root: &Path, found: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).expect("the folder is listed") {
        let path = entry.expect("the entry is readable").path();
        if path.is_dir() {
            list(&path, root, found);
        } else {
            let mode = fs::metadata(&path).expect("the file exists").permissions().mode() & 0o777;
            let name = path.strip_prefix(root).expect("the path is below the root");
            found.insert(format!("{} {mode:o}", name.display()));
        }
    }
}

/// Returns the keys in the top two levels of a Helm chart's `values.yaml`.
fn keys(yaml: &str) -> Vec<String> {
    let (mut outer, mut keys) = (String::new(), Vec::new());
    for line in yaml.lines().filter(|line| !line.trim_start().starts_with(['#', '-'])) {
        let Some((name, value)) = line.split_once(':') else { continue };
        let is_name = |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric());
        if is_name(name) {
            outer = if value.trim().is_empty() { format!("{name}.") } else { String::new() };
            keys.push(format!("helm {name}"));
        } else if let Some(name) = name.strip_prefix("  ").filter(|it| is_name(it))
            && !outer.is_empty()
        {
            keys.push(format!("helm {outer}{name}"));
        }
    }
    keys
}
