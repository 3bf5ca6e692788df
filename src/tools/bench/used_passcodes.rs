//! Remembers the used passcodes from one run to the next, in a file next to the users file.
//!
//! Without this, a second run would send used passcodes. A server that correctly refuses them would
//! look broken. The file names each key by its hash. So it does not apply to other users, or to new
//! users with the same names.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Write};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use watchword_core::sha256::Sha256;

use super::BenchError;
use super::users::{User, Users};

/// The path of the counters for `users_file`.
pub(super) fn path_of(users_file: &Path) -> PathBuf {
    let mut path = users_file.as_os_str().to_owned();
    path.push(".counters");
    path.into()
}

/// Returns the first unused counter or time step of each of `users`, from `path` or else from the
/// users file.
pub(super) fn load(path: &Path, users: &Users) -> Result<Vec<u64>, BenchError> {
    let known = match File::open(path) {
        Ok(file) => read(path, file)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => HashMap::new(),
        Err(source) => return Err(BenchError::Read { path: path.to_owned(), source }),
    };
    let next = |user: &User| known.get(&key_id(user)).copied().unwrap_or(0).max(user.first);
    Ok(users.all.iter().map(next).collect())
}

/// Writes what [`load`] reads. The old file stays whole until the new one is complete.
pub(super) fn save(path: &Path, users: &Users, next: &[u64]) -> Result<(), BenchError> {
    let write = || {
        let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let part = tempfile::NamedTempFile::new_in(directory.unwrap_or(Path::new(".")))?;
        let mut out = BufWriter::new(part);
        writeln!(out, "key_id,next")?;
        for (user, next) in users.all.iter().zip(next) {
            if *next > user.first {
                writeln!(out, "{},{next}", key_id(user))?;
            }
        }
        let part = out.into_inner().map_err(io::IntoInnerError::into_error)?;
        part.as_file().sync_all()?;
        part.persist(path).map(drop).map_err(|error| error.error)
    };
    write().map_err(|source| BenchError::Write { path: path.to_owned(), source })
}

fn read(path: &Path, file: File) -> Result<HashMap<String, u64>, BenchError> {
    let bad = |line, reason: String| BenchError::Line { path: path.to_owned(), line, reason };
    let mut known = HashMap::new();
    for (number, record) in (2..).zip(csv::Reader::from_reader(BufReader::new(file)).records()) {
        let record = record.map_err(|error| bad(number, error.to_string()))?;
        let next = record.get(1).and_then(|next| next.parse().ok());
        let (Some(id), Some(next)) = (record.get(0), next) else {
            return Err(bad(number, "expected a key ID and a number".to_owned()));
        };
        known.insert(id.to_owned(), next);
    }
    Ok(known)
}

/// Identifies a user's key without revealing it.
fn key_id(user: &User) -> String {
    let digest = Sha256::new().chain_update(&user.name[..]).chain_update(&user.key[..]).finalize();
    HEXLOWER.encode(digest.get(..12).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn users(directory: &Path, names: &[&str]) -> Users {
        let path = directory.join("users.csv");
        let rows = names.iter().map(|name| format!("{name},GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ,3\n"));
        let text = format!("username,hotp_key,counter\n{}", rows.collect::<String>());
        std::fs::write(&path, text).expect("written");
        Users::load(&path).expect("users")
    }

    #[test]
    fn counters_come_back_for_the_same_users() {
        let directory = tempfile::tempdir().expect("directory");
        let path = path_of(&directory.path().join("users.csv"));
        assert!(path.ends_with("users.csv.counters"));
        let two = users(directory.path(), &["jo", "al"]);
        assert_eq!(load(&path, &two).expect("absent"), [3, 3]);
        save(&path, &two, &[9, 3]).expect("saved");
        assert_eq!(load(&path, &two).expect("there"), [9, 3]);
        let others = users(directory.path(), &["bo", "jo"]);
        assert_eq!(load(&path, &others).expect("there"), [3, 9]);
    }

    #[test]
    fn a_damaged_file_is_named_by_line() {
        let directory = tempfile::tempdir().expect("directory");
        let path = directory.path().join("counters");
        std::fs::write(&path, "key_id,next\nab,1\nab,x\n").expect("written");
        let error = load(&path, &users(directory.path(), &["jo"])).expect_err("damaged");
        assert!(error.to_string().ends_with("line 3: expected a key ID and a number"), "{error}");
    }
}
