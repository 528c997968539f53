//! The file `state.attributes`: the attributes that commands have set.
//!
//! It is JSON with values in hexadecimal, as rows encode them, so that each keeps its type. An
//! object lies beside it in `state.attributes.HASH`, and is written only once.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass::Value;
use spinglass::env::fs;
use spinglass::storage::{Disk, SavedFile, Saver};

const FORMAT: u32 = 1;

/// The last value that a command has given an attribute.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Commanded {
    pub(super) value: Value,
    /// The value that the settings gave it at that time, or null.
    pub(super) overrides: Value,
    /// The object that the value names.
    pub(super) object: Option<Bytes>,
}

type Attributes = BTreeMap<String, Commanded>;

#[derive(Serialize, Deserialize)]
struct Content {
    format: u32,
    attributes: BTreeMap<String, Entry>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    value: String,
    overrides: String,
    /// The BLAKE3 hash of the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    object: Option<String>,
}

pub(super) struct AttributeFile {
    saver: Saver,
    revision: u64,
    /// The file's content, or the newer one that the saver was last given.
    content: Attributes,
    /// The hashes of the objects on the disk.
    objects: Arc<Mutex<BTreeSet<String>>>,
}

impl AttributeFile {
    /// Opens the file, and returns its attributes.
    pub(super) fn open(path: PathBuf, disk: Disk) -> (Self, Attributes) {
        let risk = "a restart would forget attributes that commands have set";
        let file = SavedFile { path, alarm: "attributes_file", risk };
        let entries = file.read(&disk, decode).unwrap_or_default();
        let (mut content, mut objects) = (Attributes::new(), BTreeSet::new());
        for (name, (mut commanded, hash)) in entries {
            if let Some(hash) = hash {
                let object = SavedFile { path: object_path(&file.path, &hash), ..file };
                let verify = |bytes: &[u8]| (hash_of(bytes) == hash).then(|| bytes.to_vec());
                let Some(bytes) = object.read(&disk, verify) else { continue };
                commanded.object = Some(bytes.into());
                objects.insert(hash);
            }
            content.insert(name, commanded);
        }
        let (saver, objects) = (Saver::spawn(disk, file), Arc::new(Mutex::new(objects)));
        (Self { saver, revision: 0, content: content.clone(), objects }, content)
    }

    /// Starts a write if `attributes` have changed. The future waits until they are on the disk.
    pub(super) fn save(
        &mut self,
        attributes: &Attributes,
    ) -> impl Future<Output = Result<(), String>> + use<> {
        if *attributes != self.content {
            self.content.clone_from(attributes);
            self.revision += 1;
            let (attributes, objects) = (attributes.clone(), Arc::clone(&self.objects));
            let write = move |path: &Path| {
                write(
                    path,
                    &attributes,
                    &mut objects.lock().unwrap_or_else(PoisonError::into_inner),
                )
            };
            self.saver.save(self.revision, Arc::new(write));
        }
        self.saver.progress().wait(self.revision)
    }
}

/// Writes new objects before the file that names them, and removes old ones after it.
fn write(path: &Path, attributes: &Attributes, on_disk: &mut BTreeSet<String>) -> io::Result<()> {
    let (mut entries, mut needed) = (BTreeMap::new(), BTreeSet::new());
    for (name, Commanded { value, overrides, object }) in attributes {
        let mut entry = Entry { value: encode(value), overrides: encode(overrides), object: None };
        if let Some(bytes) = object {
            let hash = hash_of(bytes);
            if !on_disk.contains(&hash) {
                fs::replace(&object_path(path, &hash), bytes)?;
                on_disk.insert(hash.clone());
            }
            needed.insert(hash.clone());
            entry.object = Some(hash);
        }
        entries.insert(name.clone(), entry);
    }
    fs::replace(path, &serde_json::to_vec(&Content { format: FORMAT, attributes: entries })?)?;
    for hash in on_disk.difference(&needed) {
        fs::remove(&object_path(path, hash))?;
    }
    *on_disk = needed;
    Ok(())
}

/// Returns each attribute without its object, and that object's hash.
fn decode(bytes: &[u8]) -> Option<BTreeMap<String, (Commanded, Option<String>)>> {
    let content: Content = serde_json::from_slice(bytes).ok()?;
    if content.format != FORMAT {
        return None;
    }
    let value_of = |text: &str| Value::decode(&mut const_hex::decode(text).ok()?.as_slice()).ok();
    let mut attributes = BTreeMap::new();
    for (name, entry) in content.attributes {
        let (value, overrides) = (value_of(&entry.value)?, value_of(&entry.overrides)?);
        attributes.insert(name, (Commanded { value, overrides, object: None }, entry.object));
    }
    Some(attributes)
}

fn encode(value: &Value) -> String {
    let mut bytes = Vec::new();
    value.encode(&mut bytes);
    const_hex::encode(&bytes)
}

fn hash_of(object: &[u8]) -> String {
    blake3::hash(object).to_string()
}

fn object_path(file: &Path, hash: &str) -> PathBuf {
    fs::beside(file, &format!(".{hash}"))
}
