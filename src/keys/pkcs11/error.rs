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
    #[error("PKCS#11 module {module} knows no token {token}")]
    TokenAbsent {
        /// The library.
        module: PathBuf,
        /// The label.
        token: String,
    },
    /// Several tokens have the label.
    #[error("PKCS#11 module {module} knows several tokens {token}")]
    TokenAmbiguous {
        /// The library.
        module: PathBuf,
        /// The label.
        token: String,
    },
    /// The token is there, but does not work.
    #[error("PKCS#11 token {token} cannot be used")]
    Token {
        /// Its label.
        token: String,
        /// Its answer.
        source: ReturnValue,
    },
    /// This program cannot use the token.
    #[error("PKCS#11 token {0} cannot do AES-GCM (CKM_AES_GCM)")]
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
    #[error("{0} does not hold the PIN of a PKCS#11 token")]
    PinMalformed(PathBuf),
    /// The token does not take the PIN.
    #[error("PKCS#11 token {token} refuses the PIN in {pin_file}")]
    PinRefused {
        /// Its label.
        token: String,
        /// The file with the PIN.
        pin_file: PathBuf,
        /// Its answer.
        source: ReturnValue,
    },
    /// The token takes no PIN any more.
    #[error("the PIN of PKCS#11 token {0} is locked; have its security officer set a new one")]
    PinLocked(String),
    /// One more wrong PIN would lock the token. A service that is started again and again must not
    /// do that.
    #[error(
        "the PIN of PKCS#11 token {token} is not tried, a wrong one would lock it; log in by hand \
         first: pkcs11-tool --module {module} --token-label '{token}' --login --list-objects"
    )]
    PinLastTry {
        /// The library.
        module: PathBuf,
        /// The token's label.
        token: String,
    },
    /// There is no such key.
    #[error(
        "PKCS#11 token {token} holds no AES key {key}; make it: pkcs11-tool --module {module} \
         --token-label '{token}' --login --keygen --key-type AES:32 --label '{key}' --sensitive"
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
    #[error("PKCS#11 token {token} holds several AES keys {key}")]
    KeyAmbiguous {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
    },
    /// The key may be taken out of the token.
    #[error(
        "key {key} may leave PKCS#11 token {token} (its CKA_EXTRACTABLE is not false); use one made \
         without --extractable"
    )]
    KeyExtractable {
        /// The token's label.
        token: String,
        /// The key's label.
        key: String,
    },
    /// The key does not encrypt.
    #[error("key {key} of PKCS#11 token {token} cannot encrypt the data key")]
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
    #[error("key {key} of PKCS#11 token {token} cannot decrypt the data key")]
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
            Error::Pkcs11(answer, function) => write!(f, "C_{function:?} answers {answer:?}"),
            // The chain of causes would name it a second time.
            Error::LibraryLoading(error) => error.fmt(f),
            error => error.fmt(f),
        }
    }
}

impl std::error::Error for ReturnValue {}
