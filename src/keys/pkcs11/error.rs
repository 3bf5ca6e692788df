//! Problems of a PKCS#11 module, token, PIN or key, in one line each.

use std::fmt;
use std::path::PathBuf;

use cryptoki::error::Error;

use crate::KeyError;
use watchword_base::random::RandomError;

/// Why a token does not wrap or unwrap the data key.
#[derive(Debug, thiserror::Error)]
pub enum Pkcs11Error {
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// The library cannot be loaded or does not work.
    #[error("cannot use PKCS#11 module {path}")]
    Module {
        /// The library.
        path: PathBuf,
        /// Its answer.
        source: ReturnValue,
    },
    /// No token has the label.
    #[error("token {token} not found in PKCS#11 module {module}")]
    TokenAbsent {
        /// The library.
        module: PathBuf,
        /// The label.
        token: String,
    },
    /// Several tokens have the label.
    #[error("PKCS#11 module {module} has multiple tokens labelled {token}")]
    TokenAmbiguous {
        /// The library.
        module: PathBuf,
        /// The label.
        token: String,
    },
    /// The token is there, but does not work.
    #[error("cannot use PKCS#11 token {token}")]
    Token {
        /// Its label.
        token: String,
        /// Its answer.
        source: ReturnValue,
    },
    /// This program cannot use the token.
    #[error("PKCS#11 token {0} does not support AES-GCM (CKM_AES_GCM)")]
    NoGcm(String),
    /// The PIN cannot be read.
    #[error("no PIN for PKCS#11 token {token}")]
    PinFile {
        /// Its label.
        token: String,
        /// The reason.
        source: Box<KeyError>,
    },
    /// The file holds no PIN.
    #[error("{0} does not contain a PKCS#11 token PIN")]
    PinMalformed(PathBuf),
    /// The token does not take the PIN.
    #[error("PKCS#11 token {token} rejected the PIN in {pin_file}")]
    PinRefused {
        /// Its label.
        token: String,
        /// The file with the PIN.
        pin_file: PathBuf,
        /// Its answer.
        source: ReturnValue,
    },
    /// The token takes no PIN any more.
    #[error("the PIN for PKCS#11 token {0} is locked; ask the security officer to reset it")]
    PinLocked(String),
    /// One more wrong PIN would lock the token. A service that is started again and again must not
    /// do that.
    #[error(
        "the PIN for PKCS#11 token {token} was not tried because one more failed attempt would \
         lock it; log in manually first: pkcs11-tool --module {module} --token-label '{token}' \
         --login --list-objects"
    )]
    PinLastTry {
        /// The library.
        module: PathBuf,
        /// The token's label.
        token: String,
    },
    /// There is no such key.
    #[error(
        "AES key {key} not found in PKCS#11 token {token}; create it with: pkcs11-tool --module \
         {module} --token-label '{token}' --login --keygen --key-type AES:32 --label '{key}' \
         --sensitive"
    )]
    KeyAbsent {
        /// The library.
        module: PathBuf,
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
    },
    /// There are several keys of that name.
    #[error("PKCS#11 token {token} has multiple AES keys labelled {key}")]
    KeyAmbiguous {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
    },
    /// The key may be taken out of the token.
    #[error(
        "key {key} can be extracted from PKCS#11 token {token} (CKA_EXTRACTABLE is not false); \
         use a key created without --extractable"
    )]
    KeyExtractable {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
    },
    /// The key does not encrypt.
    #[error("cannot encrypt the data encryption key with key {key} in PKCS#11 token {token}")]
    Seal {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
        /// The answer of the token.
        source: ReturnValue,
    },
    /// The key does not decrypt: it is another key, or the data key is damaged, or the token has a
    /// problem of its own. Not every token says which.
    #[error("cannot decrypt the data encryption key with key {key} in PKCS#11 token {token}")]
    Open {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
        /// The answer of the token.
        source: ReturnValue,
    },
}

/// The answer of a module. The library's own text for it is a paragraph from the standard.
#[derive(Debug)]
pub struct ReturnValue(pub(super) Error);

impl fmt::Display for ReturnValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Error::Pkcs11(answer, function) => write!(f, "C_{function:?} returned {answer:?}"),
            // The chain of causes would name it a second time.
            Error::LibraryLoading(error) => error.fmt(f),
            error => error.fmt(f),
        }
    }
}

impl std::error::Error for ReturnValue {}
