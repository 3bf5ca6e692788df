//! What a browser or an application carries from one step to the next. It is sealed, so any node reads
//! it, and nobody else can read or change it. It needs no entry of the log, and can be shown twice.

use data_encoding::BASE64URL_NOPAD;
use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_base::clock;
use watchword_core::format::codec;
use watchword_core::time::Timestamp;
use watchword_keys::{KeyError, Owner};

use super::digest;
use crate::Error;
use crate::web::WebTokens;

const BYTES_MAX: usize = 16_384;

impl WebTokens {
    /// Seals `value` for `for_ms` milliseconds, in base64url. It opens only for the same `purpose`.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_for_web<T: Serialize>(
        &self,
        purpose: &str,
        value: &T,
        for_ms: u64,
    ) -> Result<String, Error> {
        let clear = codec::encode(&(clock::now().plus_ms(for_ms), value));
        let clear = clear.map_err(|_| Error::Web(KeyError::Seal))?;
        let sealed = self.keys.seal(owner(purpose), &clear).map_err(Error::Web)?;
        Ok(BASE64URL_NOPAD.encode(sealed.as_bytes()))
    }

    /// What was sealed for `purpose`. `None`: `text` is something else, or its time is over.
    pub fn open_from_web<T: DeserializeOwned>(&self, purpose: &str, text: &str) -> Option<T> {
        let sealed = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let clear = self.keys.open_bytes(owner(purpose), &sealed).ok()?;
        let (until, value) = codec::decode::<(Timestamp, T), BYTES_MAX>(&clear).ok()?;
        (until > clock::now()).then_some(value)
    }
}

fn owner(purpose: &str) -> Owner {
    Owner::Web(digest(purpose).first_chunk().copied().unwrap_or_default())
}
