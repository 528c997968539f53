//! The commands by which an authority certifies itself, zones' intermediate CAs and members, and
//! revokes certificates.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use serde::Serialize;
use spinglass_core::crypto::PublicKey;
use spinglass_core::identity::{Scope, SpiffeId, TrustDomain};
use spinglass_core::table::ZonePath;
use spinglass_crypto::SigningKey;
use spinglass_crypto::certificates::{Authority, Certificate, date, load_chain, read_public_key};

use super::folder::{self, Folder};
use super::inspect::parse_serial;
use super::{From, Validity, index, now_s};
use crate::output::{Format, Verdict};

/// The default lifetime of a root CA certificate, in days. It is long because roots are replaced
/// manually.
const ROOT_DAYS: u64 = 3650;
/// Default lifetime of a zone's intermediate CA, in days.
const CERTIFIER_DAYS: u64 = 365;
/// Default lifetime of a member's certificate, in days: short, since a program renews it.
const MEMBER_DAYS: u64 = 7;

/// Options of `ca init`.
#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The trust domain, such as example.org: the first part of every member's name
    domain: String,
    /// The directory to create
    #[arg(long, value_name = "FOLDER")]
    dir: PathBuf,
    #[command(flatten)]
    validity: Validity,
    /// Overwrite existing files: certificates from the old root become useless
    #[arg(long)]
    force: bool,
}

/// Command-line options of `spinglass ca certify-zone`, which issues a zone's intermediate CA
/// certificate.
#[derive(Debug, Args)]
pub(crate) struct CertifyZone {
    /// The zone, such as /usa or spiffe://example.org/usa
    zone: String,
    #[command(flatten)]
    from: From,
    /// The directory to create; without --public-key it also gets the new intermediate CA's key
    #[arg(long, value_name = "FOLDER")]
    dir: PathBuf,
    /// Certify this key instead of a new one: Ed25519, in PEM
    #[arg(long, value_name = "FILE")]
    public_key: Option<PathBuf>,
    #[command(flatten)]
    validity: Validity,
    /// Overwrite existing files
    #[arg(long)]
    force: bool,
}

/// Options of `ca issue`.
#[derive(Debug, Args)]
pub(crate) struct Issue {
    /// The member's name, such as /usa/ithaca/n1 or spiffe://example.org/usa/ithaca/n1
    name: String,
    #[command(flatten)]
    from: From,
    /// Write OUT.crt and, unless the member has its own key, OUT.key
    #[arg(long, value_name = "OUT")]
    out: PathBuf,
    /// The member's public key: Ed25519, in PEM; its private key stays with it
    #[arg(long, value_name = "FILE", conflicts_with = "identity")]
    public_key: Option<PathBuf>,
    /// The member's private key, if it is at hand: to renew a certificate
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    validity: Validity,
    /// Overwrite existing files; without --public-key or --identity the member gets a new key
    #[arg(long)]
    force: bool,
}

/// Options of `ca revoke`.
#[derive(Debug, Args)]
pub(crate) struct Revoke {
    /// Files of certificates to revoke; only the first certificate of each is revoked
    #[arg(required_unless_present = "serial")]
    certificates: Vec<PathBuf>,
    /// Serial numbers to revoke, in hexadecimal, of certificates that are not at hand
    #[arg(long, value_name = "SERIAL")]
    serial: Vec<String>,
    #[command(flatten)]
    from: From,
}

/// The details printed about a newly issued certificate: its name, file paths, serial and expiry,
/// but never key material.
#[derive(Debug, Serialize)]
struct Created {
    name: String,
    certificate: PathBuf,
    key: Option<PathBuf>,
    serial: String,
    not_after: u64,
    not_after_date: String,
}

impl Created {
    fn new(
        name: impl ToString,
        issued: &Certificate,
        certificate: PathBuf,
        key: Option<PathBuf>,
    ) -> Self {
        Self {
            name: name.to_string(),
            certificate,
            key,
            serial: const_hex::encode(issued.serial()),
            not_after: issued.not_after(),
            not_after_date: date(issued.not_after()),
        }
    }

    fn text(&self, next: &str) -> String {
        let mut text = format!("{}\n  certificate: {}\n", self.name, self.certificate.display());
        if let Some(key) = &self.key {
            text += &format!("  key:         {} (keep it secret)\n", key.display());
        }
        text += &format!("  serial:      {}\n", self.serial);
        text += &format!("  until:       {}\n{next}\n", self.not_after_date);
        text
    }
}

/// Runs `ca init`: generates a root CA's key and certificate, and writes them to its directory.
pub(super) fn init(options: &Init, format: Format) -> Result<Verdict> {
    let domain = TrustDomain::parse(&options.domain)?;
    let folder = Folder::new(&options.dir);
    let (certificate, key) = (folder.certificate(), folder.key());
    folder::check_new(&[&certificate, &key], options.force)?;
    let lifetime = options.validity.lifetime(ROOT_DAYS);
    let root = Authority::root(&domain, SigningKey::generate(), lifetime)?;
    folder.create()?;
    let pem = root.certificate().pem();
    folder::write_pair(&certificate, &pem, Some((&key, root.key())), options.force)?;
    let scope = Scope { domain, zone: ZonePath::root() };
    let made = Created::new(scope, root.certificate(), certificate, Some(key));
    format.print(&made, |made| {
        made.text(&format!(
            "Give {} to every member; keep the folder off the network. Next:\n  spinglass ca \
             certify-zone /ZONE --ca {} --dir ZONE",
            made.certificate.display(),
            options.dir.display()
        ))
    })?;
    Ok(Verdict::Good)
}

/// The trust domain of an authority's members.
fn domain(authority: &Authority) -> Result<TrustDomain> {
    let scope = authority.certificate().scope()?.context(
        "this authority's certificate names no trust domain: write whole names, \
         spiffe://DOMAIN/ZONE/NODE",
    )?;
    Ok(scope.domain)
}

/// Expands a path such as `/usa/n1` to a full SPIFFE ID in the authority's trust domain. `form` is
/// the expected syntax, for the error message.
fn whole(text: &str, form: &str, authority: &Authority) -> Result<String> {
    match text {
        text if text.starts_with("spiffe://") => Ok(text.to_owned()),
        "/" => Ok(format!("spiffe://{}", domain(authority)?)),
        text if text.starts_with('/') => Ok(format!("spiffe://{}{text}", domain(authority)?)),
        _ => bail!("invalid name {text:?}: write {form}, or spiffe://DOMAIN{form}"),
    }
}

/// Makes a zone's intermediate CA.
pub(super) fn certify_zone(options: &CertifyZone, format: Format) -> Result<Verdict> {
    let issuer = Folder::new(&options.from.ca);
    let authority = issuer.load()?;
    let text = whole(&options.zone, "/ZONE", &authority)?;
    let scope = Scope::parse(&text).with_context(|| format!("invalid zone {text}"))?;
    let folder = Folder::new(&options.dir);
    let (certificate, key) = (folder.certificate(), folder.key());
    let (public_key, signing) = choose_key(options.public_key.as_deref())?;
    let key = signing.as_ref().map(|_| key);
    let paths: Vec<&Path> = core::iter::once(certificate.as_path()).chain(key.as_deref()).collect();
    issuer.check_outputs(&paths, options.force)?;
    let lifetime = options.validity.lifetime(CERTIFIER_DAYS);
    let issued = authority.certify_zone(&scope, &public_key, lifetime)?;
    folder.create()?;
    record(&issuer, &issued);
    let pem = authority.chain_pem(&issued);
    folder::write_pair(&certificate, &pem, key.as_deref().zip(signing.as_ref()), options.force)?;
    let made = Created::new(scope, &issued, certificate, key);
    format.print(&made, |made| {
        made.text(&format!(
            "It can name members of this zone and of those below it, and nothing else. Next:\n  \
             spinglass ca issue {}/NODE --ca {} --out NODE",
            made.name,
            options.dir.display()
        ))
    })?;
    Ok(Verdict::Good)
}

/// Returns the public key for a new certificate: read from the file `public` if given, or else
/// generated along with its private key.
fn choose_key(public: Option<&Path>) -> Result<(PublicKey, Option<SigningKey>)> {
    if let Some(path) = public {
        return Ok((read_public_key(path)?, None));
    }
    let key = SigningKey::generate();
    Ok((key.public_key(), Some(key)))
}

/// Adds a certificate to its issuer's index. An authority in a read-only directory still works.
fn record(issuer: &Folder, certificate: &Certificate) {
    if index::is_emptied(&issuer.index()) {
        warn_of_gap(issuer, "is empty");
    }
    if let Err(error) = index::record(&issuer.index(), certificate) {
        eprintln!(
            "spinglass: cannot write {} ({error}): note the serial number, since revoking a \
             renewal will not revoke this certificate",
            issuer.index().display()
        );
    }
}

fn warn_of_gap(issuer: &Folder, gap: &str) {
    eprintln!(
        "spinglass: {} {gap}, so revoking a renewed certificate may leave earlier ones valid: \
         restore the file from a backup, or revoke each of them by its file or --serial",
        issuer.index().display()
    );
}

/// Returns `path` with a suffix such as `.crt` appended to its file name.
fn with(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

/// Issues a member's certificate.
pub(super) fn issue(options: &Issue, format: Format) -> Result<Verdict> {
    let issuer = Folder::new(&options.from.ca);
    let authority = issuer.load()?;
    let text = whole(&options.name, "/ZONE/NODE", &authority)?;
    let name = SpiffeId::parse(&text).with_context(|| format!("invalid member name {text}"))?;
    let (certificate, key) = (with(&options.out, ".crt"), with(&options.out, ".key"));
    let (public_key, signing) = match &options.identity {
        Some(path) => (SigningKey::load(path)?.public_key(), None),
        None => choose_key(options.public_key.as_deref())?,
    };
    let key = signing.as_ref().map(|_| key);
    let paths: Vec<&Path> = core::iter::once(certificate.as_path()).chain(key.as_deref()).collect();
    issuer.check_outputs(&paths, options.force)?;
    let issued = authority.issue(&name, &public_key, options.validity.lifetime(MEMBER_DAYS))?;
    record(&issuer, &issued);
    let pem = authority.chain_pem(&issued);
    folder::write_pair(&certificate, &pem, key.as_deref().zip(signing.as_ref()), options.force)?;
    let made = Created::new(name, &issued, certificate, key);
    format.print(&made, |made| {
        made.text(&format!(
            "Renew it before then: the same command with --force and the member's key, by \
             --public-key or --identity. Check it:\n  spinglass ca verify {} --root ROOT.crt",
            made.certificate.display()
        ))
    })?;
    Ok(Verdict::Good)
}

/// The output of `ca revoke`.
#[derive(Debug, Serialize)]
struct Revoked {
    list: PathBuf,
    revoked: Vec<String>,
    all: usize,
}

/// Runs `ca revoke`: adds the given certificates and serial numbers to the CA's revocation list.
pub(super) fn revoke(options: &Revoke, format: Format) -> Result<Verdict> {
    let folder = Folder::new(&options.from.ca);
    let authority = folder.load()?;
    let mut serials = Vec::new();
    for path in &options.certificates {
        let chain = load_chain(path)?;
        let certificate = chain.first().context("a chain has a first certificate")?;
        let own = authority.certificate();
        ensure!(
            certificate.issuer() == own.subject(),
            "{} was issued by {}, and only that authority can revoke it; this one is {}",
            path.display(),
            certificate.issuer(),
            own.subject()
        );
        serials.push(certificate.serial().to_vec());
    }
    for serial in &options.serial {
        serials.push(parse_serial(serial)?);
    }
    let _lock = folder.lock()?;
    let lookup = index::look_up(&folder.index(), &serials, now_s());
    let lookup = lookup.with_context(|| format!("cannot read {}", folder.index().display()))?;
    for gap in &lookup.gaps {
        warn_of_gap(&folder, gap);
    }
    serials.extend(lookup.predecessors);
    let before = folder.load_revocations()?;
    let borrowed: Vec<&[u8]> = serials.iter().map(Vec::as_slice).collect();
    let list = authority.revoke(before.as_ref(), &borrowed, now_s())?;
    folder::write(&folder.revoked(), &list.pem(), true)?;
    let report = Revoked {
        list: folder.revoked(),
        revoked: serials.iter().map(const_hex::encode).collect(),
        all: list.revoked().count(),
    };
    format.print(&report, |report| {
        let mut text = String::new();
        for serial in &report.revoked {
            text += &format!("revoked:     {serial}\n");
        }
        text + &format!(
            "list:        {} ({} in all)\nGive the list to members: they refuse what is on it.\n",
            report.list.display(),
            report.all
        )
    })?;
    Ok(Verdict::Good)
}
