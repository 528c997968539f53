//! The commands that show and verify certificates.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use serde::Serialize;
use spinglass_core::identity::{Certified, TrustDomain};
use spinglass_crypto::certificates::{
    Certificate, CertificateError, Revocations, Verifier, chain_of, date, load_chain,
    load_revocations,
};

use super::now_s;
use crate::output::{Format, Verdict};

/// Options of `ca show`.
#[derive(Debug, Args)]
pub(crate) struct Show {
    /// Files in PEM: certificates, or revocation lists
    #[arg(required = true)]
    files: Vec<PathBuf>,
}

/// Options of `ca verify`.
#[derive(Debug, Args)]
#[command(after_help = "\
Exit code 0: the certificate is valid. Exit code 1: it is not; the reason is printed.

While one root replaces another, members trust both: --root old.crt --root new.crt")]
pub(crate) struct Verify {
    /// The member's certificate, followed by those of the intermediate CAs between it and the root
    file: PathBuf,
    /// The root's certificate; more than one may be trusted
    #[arg(long = "root", value_name = "FILE", required = true)]
    roots: Vec<PathBuf>,
    /// The trust domain [default: the one that the first root names]
    #[arg(long)]
    domain: Option<String>,
    /// Certificate revocation lists
    #[arg(long, value_name = "FILE")]
    revoked: Vec<PathBuf>,
    /// Verify as of this time, in seconds since 1970 [default: now]
    #[arg(long, value_name = "SECONDS")]
    at: Option<u64>,
}

/// Parses a serial number in hexadecimal, with or without colons between pairs of digits.
pub(super) fn parse_serial(text: &str) -> Result<Vec<u8>> {
    let digits: String = text.chars().filter(|c| *c != ':').collect();
    let digits = if digits.len() % 2 == 1 { format!("0{digits}") } else { digits };
    let advice = || format!("invalid serial number {text:?}: use up to 40 hexadecimal digits");
    if digits.is_empty() || digits.len() > 40 || !digits.bytes().all(|it| it.is_ascii_hexdigit()) {
        bail!(advice());
    }
    const_hex::decode(&digits).ok().with_context(advice)
}

/// The details of a certificate that `ca show` prints.
#[derive(Debug, Serialize)]
struct Shown {
    kind: &'static str,
    names: Vec<String>,
    subject: String,
    issuer: String,
    serial: String,
    hash: String,
    not_before: u64,
    not_after: u64,
    state: String,
}

/// The details of a certificate revocation list that `ca show` prints.
#[derive(Debug, Serialize)]
struct ShownList {
    issuer: String,
    this_update: u64,
    revoked: Vec<(String, u64)>,
}

#[derive(Debug, Serialize)]
struct ShownFile {
    file: PathBuf,
    certificates: Vec<Shown>,
    revocations: Option<ShownList>,
}

impl Shown {
    fn new(certificate: &Certificate) -> Self {
        let kind = match (certificate.is_root(), certificate.is_certifier()) {
            (true, _) => "root",
            (false, true) => "certifier",
            (false, false) => "member",
        };
        let names = match kind {
            "member" => certificate.member().map(|_| ()),
            _ => certificate.scope().map(|_| ()),
        };
        let state = match (names, certificate.check_time(now_s())) {
            (Err(refusal), _) => refusal.to_string(),
            (Ok(()), Err(refusal)) => refusal.to_string(),
            (Ok(()), Ok(())) => "holds, if its issuer is trusted".to_owned(),
        };
        Self {
            kind,
            names: certificate.uris().to_vec(),
            subject: certificate.subject(),
            issuer: certificate.issuer(),
            serial: const_hex::encode(certificate.serial()),
            hash: const_hex::encode(certificate.hash().0),
            not_before: certificate.not_before(),
            not_after: certificate.not_after(),
            state,
        }
    }

    fn text(&self) -> String {
        let names = match self.names.as_slice() {
            [] => "no name".to_owned(),
            names => names.join(", "),
        };
        format!(
            "{}: {names}\n  subject:  {}\n  issuer:   {}\n  serial:   {}\n  hash:     {}\n  \
             from:     {}\n  until:    {}\n  state:    {}\n",
            self.kind,
            self.subject,
            self.issuer,
            self.serial,
            self.hash,
            date(self.not_before),
            date(self.not_after),
            self.state
        )
    }
}

impl ShownList {
    fn new(list: &Revocations) -> Self {
        Self {
            issuer: list.issuer(),
            this_update: list.this_update(),
            revoked: list.revoked().map(|(serial, at)| (const_hex::encode(serial), at)).collect(),
        }
    }

    fn text(&self) -> String {
        let at = date(self.this_update);
        let mut text = format!("revocations\n  issuer:   {}\n  of:       {at}\n", self.issuer);
        for (serial, at) in &self.revoked {
            text += &format!("  revoked:  {serial} ({})\n", date(*at));
        }
        text
    }
}

fn show_file(path: &Path) -> Result<ShownFile> {
    let file = path.to_owned();
    match load_revocations(path) {
        Ok(list) => {
            let revocations = Some(ShownList::new(&list));
            return Ok(ShownFile { file, certificates: Vec::new(), revocations });
        }
        Err(CertificateError::Nothing { .. }) => (),
        Err(error) => return Err(error.into()),
    }
    let certificates = load_chain(path)?.iter().map(Shown::new).collect();
    Ok(ShownFile { file, certificates, revocations: None })
}

/// Runs `ca show`: prints the certificates and revocation lists in the given PEM files.
pub(super) fn show(options: &Show, format: Format) -> Result<Verdict> {
    let files: Result<Vec<ShownFile>> = options.files.iter().map(|path| show_file(path)).collect();
    format.print(&files?, |files| {
        let certificates = files.iter().flat_map(|file| &file.certificates).map(Shown::text);
        let lists = files.iter().filter_map(|file| file.revocations.as_ref()).map(ShownList::text);
        certificates.chain(lists).collect()
    })?;
    Ok(Verdict::Good)
}

/// The output of `ca verify`: whether the certificate is valid, and its details or the reason for
/// rejection.
#[derive(Debug, Default, Serialize)]
struct Verified {
    holds: bool,
    reason: Option<String>,
    name: Option<String>,
    scope: Option<String>,
    hash: Option<String>,
    not_before: Option<u64>,
    not_after: Option<u64>,
}

/// Runs `ca verify`: checks a member's certificate chain against the trusted roots and revocation
/// lists.
pub(super) fn verify(options: &Verify, format: Format) -> Result<Verdict> {
    let mut roots = Vec::new();
    for path in &options.roots {
        roots.extend(load_chain(path)?);
    }
    let named = roots.first().and_then(|root| root.scope().ok().flatten());
    let domain = match (&options.domain, named) {
        (Some(domain), _) => TrustDomain::parse(domain)?,
        (None, Some(scope)) => scope.domain,
        (None, None) => bail!("the root names no trust domain: give it with --domain"),
    };
    let mut verifier = Verifier::new(domain, roots)?;
    for path in &options.revoked {
        verifier.add_revocations(load_revocations(path)?)?;
    }
    let chain = match load_chain(&options.file) {
        Ok(chain) => chain_of(&chain),
        Err(CertificateError::Refused { refusal, .. }) => Err(refusal),
        Err(error) => return Err(error.into()),
    };
    let at = options.at.unwrap_or_else(now_s);
    let report = match chain.and_then(|chain| Certified::verify(&chain, at, &verifier)) {
        Ok(certified) => Verified {
            holds: true,
            reason: None,
            name: Some(certified.name().to_string()),
            scope: Some(certified.scope().to_string()),
            hash: Some(const_hex::encode(certified.hash().0)),
            not_before: Some(certified.not_before()),
            not_after: Some(certified.not_after()),
        },
        Err(refusal) => Verified { reason: Some(refusal.to_string()), ..Verified::default() },
    };
    let holds = report.holds;
    format.print(&report, |report| match report {
        Verified { name: Some(name), scope: Some(scope), not_after: Some(until), .. } => {
            format!(
                "holds:       {name}\ncertified:   within {scope}\nuntil:       {}\n",
                date(*until)
            )
        }
        other => format!(
            "refused:     {}: {}\n",
            options.file.display(),
            other.reason.as_deref().unwrap_or("for no reason")
        ),
    })?;
    Ok(holds.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serial_numbers_are_read_as_openssl_writes_them() {
        assert_eq!(parse_serial("0A:ff").unwrap(), [10, 255]);
        assert_eq!(parse_serial("aff").unwrap(), [10, 255]);
        for text in ["", "x", "é1", &"1".repeat(41)] {
            assert!(parse_serial(text).is_err(), "{text}");
        }
    }
}
