//! The handle by which a program asks for a login again.
//!
//! It is the id of the login's request. If the user must type something, it is the sealed token of
//! the challenge, which holds all that another node needs to go on. If a directory has asked, the
//! name of the user follows, because the directory wants to hear it again, and the time at which it
//! is too late.

use data_encoding::BASE64URL_NOPAD;
use smol_str::SmolStr;
use watchword_core::id::RequestId;
use watchword_core::time::Timestamp;

/// Longest name, in letters.
const LETTERS_MAX: usize = 1_024;

/// The name of a login, as a program gives it back.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum LoginHandle {
    /// The user answers out of band.
    Request(RequestId),
    /// The user types something into the program.
    Token {
        token: Vec<u8>,
        /// What the token does not say, if a directory has asked.
        asked: Option<DirectoryPrompt>,
    },
}

/// What a program must give back to a directory that has asked. It is no secret. A
/// program that changes it spoils only its own login: the token says whom the directory has asked.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct DirectoryPrompt {
    /// The user's name, as it was typed.
    pub(crate) username: SmolStr,
    /// When it is too late to answer.
    pub(crate) expires: Timestamp,
}

impl LoginHandle {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if let Ok(request) = text.parse() {
            return Some(Self::Request(request));
        }
        if text.len() > LETTERS_MAX {
            return None;
        }
        let decoded = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).ok();
        let mut parts = text.split('.');
        let token = decoded(parts.next()?)?;
        let asked = match (parts.next(), parts.next(), parts.next()) {
            (None, ..) => None,
            (Some(name), Some(expires), None) => Some(DirectoryPrompt {
                username: String::from_utf8(decoded(name)?).ok()?.into(),
                expires: Timestamp(expires.parse().ok()?),
            }),
            _ => return None,
        };
        Some(Self::Token { token, asked })
    }

    /// The name of a login whose user must type something.
    pub(crate) fn of_token(token: &[u8], asked: Option<DirectoryPrompt>) -> String {
        let token = BASE64URL_NOPAD.encode(token);
        match asked {
            Some(DirectoryPrompt { username, expires }) => {
                let username = BASE64URL_NOPAD.encode(username.as_bytes());
                format!("{token}.{username}.{}", expires.0)
            }
            None => token,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_name_is_read_as_it_was_written(
            token in prop::collection::vec(any::<u8>(), 17..200),
            asked in prop::option::of((".{0,60}", any::<u64>())),
        ) {
            let asked = || asked.clone().map(|(username, expires)| DirectoryPrompt {
                username: username.into(),
                expires: Timestamp(expires),
            });
            let written = LoginHandle::of_token(&token, asked());
            prop_assert_eq!(LoginHandle::parse(&written), Some(LoginHandle::Token { token, asked: asked() }));
        }

        #[test]
        fn no_text_makes_it_panic(text in "[a-zA-Z0-9._-]{0,80}|.{0,40}") {
            let _ = LoginHandle::parse(&text);
        }
    }
}
