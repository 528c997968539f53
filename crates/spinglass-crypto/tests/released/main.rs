//! Today's code understands the datagrams of the released commit, and makes the same bytes.
//!
//! `tests/released/` has datagrams that agents of that commit sent each other, with their keys, and
//! the vectors of its wire. Agents of both versions meet in `cargo xtask upgrade`.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

mod capture;
mod frames;
mod member;
mod vectors;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use spinglass_crypto::{GroupKeys, RealCrypto, SigningKey};

fn released(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/released").join(name)
}

/// Loads a key file of the earlier release's fixtures through a private temporary copy. Key files
/// must not be readable by others, and git does not preserve that permission.
fn private<T>(name: &str, load: impl FnOnce(&Path) -> T) -> T {
    use std::os::unix::fs::PermissionsExt as _;
    // Tests may run side by side in one process.
    static COPIES: AtomicUsize = AtomicUsize::new(0);
    let copy = COPIES.fetch_add(1, Ordering::Relaxed);
    let path = std::env::temp_dir().join(format!("spinglass-{}-{copy}.key", std::process::id()));
    std::fs::copy(released(name), &path).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
    let loaded = load(&path);
    std::fs::remove_file(path).unwrap();
    loaded
}

/// Loads the signing key of the member `name`, and the group key, from the earlier release's test
/// fixtures.
fn member(name: &str) -> RealCrypto {
    let group = private("stored/group.key", |path| GroupKeys::load(path).unwrap());
    let key = format!("stored/{name}.key");
    RealCrypto::new(private(&key, |path| SigningKey::load(path).unwrap()), group)
}
