//! A certificate for other systems' members that use TLS, made by `openssl`.

use std::net::IpAddr;

use anyhow::{Context as _, Result};

use crate::scratch::scratch;
use crate::tool::output;

const NEW_CERTIFICATE: &str = "req -x509 -config /dev/null -days 2 -noenc -newkey ec \
                               -pkeyopt ec_paramgen_curve:P-256";

/// Creates a directory with `root.crt`, and `member.crt` and `member.key` for all `addresses`.
pub(super) fn issue(addresses: &[IpAddr]) -> Result<tempfile::TempDir> {
    let folder = scratch("tls")?;
    let file = |name: &str| folder.path().join(name).display().to_string();
    let create = |name: &str, more: &[&str]| {
        let subject = format!("/CN={name}");
        let (key, certificate) = (file(&format!("{name}.key")), file(&format!("{name}.crt")));
        let mut words: Vec<&str> = NEW_CERTIFICATE.split(' ').collect();
        words.extend(["-subj", &subject, "-keyout", &key, "-out", &certificate]);
        words.extend(more);
        output("openssl", &words, "").context("--tls needs the program openssl, version 3")
    };
    create("root", &["-addext", "basicConstraints=critical,CA:TRUE"])?;
    let names: Vec<String> = addresses.iter().map(|address| format!("IP:{address}")).collect();
    let names = format!("subjectAltName={}", names.join(","));
    create("member", &["-CA", &file("root.crt"), "-CAkey", &file("root.key"), "-addext", &names])?;
    Ok(folder)
}
