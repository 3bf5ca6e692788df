//! PSKC files and tables, whose own readers find only tokens and owners.

use watchword_api::TokenRow;

use super::input::Input;
use super::value::{hexadecimal, shown};
use super::{Entry, Item, Omission, Owner, Source, TokenFile, TokenFileError, unusable};
use crate::pskc::{self, PskcError, PskcSecret, PskcToken};
use crate::table::{Reading, RowError, read_tokens};

const PRIVACYIDEA_LACKS: &str = "this format does not include users, PINs, phone numbers or token status (disabled or revoked); \
 export with “--format pi” or as YAML instead";
const KNOWN_FORMATS: &str = "not a PSKC file or an export from privacyIDEA, eduMFA, Keycloak, Authelia, FreeIPA, multiOTP \
 or google-authenticator";

pub(super) fn read_pskc(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let tokens = match (pskc::read_pskc(&input.text, None), input.options.secret) {
        (Err(PskcError::Encrypted), Some(secret)) => {
            file.is_encrypted = true;
            decrypt(input, secret)
        }
        (tokens, _) => tokens,
    };
    let tokens = tokens.map_err(|error| match error {
        PskcError::Encrypted => TokenFileError::Encrypted,
        PskcError::WrongKey => TokenFileError::WrongKey,
        PskcError::Xml(_) if !input.text.to_ascii_lowercase().contains("keycontainer>") => {
            unusable(format!("{error}; the file may be truncated"))
        }
        error => unusable(error.to_string()),
    })?;
    let is_privacyidea = input.source == Source::PrivacyIdeaPskc;
    if is_privacyidea {
        file.warn(PRIVACYIDEA_LACKS);
    }
    for (number, (line, mut row)) in (1_u64..).zip(tokens) {
        if is_privacyidea && let Ok(row) = &mut row {
            row.device.label = shown(&row.device.label);
        }
        let row = row.map_err(|error| match error {
            PskcError::OtherToken if is_privacyidea => Omission::Unsupported(error.to_string()),
            error => Omission::Invalid(error.to_string()),
        });
        // Some files have only one long line, so the number of the token is needed too.
        file.add(entry(format!("line {line}, token {number}"), row))?;
    }
    Ok(())
}

/// Makers send either a password or the key itself, and seldom say which it is.
fn decrypt(input: &Input<'_>, secret: &str) -> Result<Vec<PskcToken>, PskcError> {
    let read = |secret: PskcSecret<'_>| pskc::read_within(&input.text, Some(secret), input.rounds);
    match (read(PskcSecret::Password(secret.as_bytes())), hexadecimal(secret.trim())) {
        (Err(PskcError::WrongKey), Ok(key)) => read(PskcSecret::Key(&key)),
        (Err(error), Ok(key)) => read(PskcSecret::Key(&key)).map_err(|_| error),
        (tokens, _) => tokens,
    }
}

pub(super) fn read_table(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let reading = Reading { pages: input.options.pages.clone(), country: None };
    let rows = read_tokens(input.file.bytes, &reading).map_err(|error| match error {
        RowError::NoFirstColumn(_) => unusable(format!("{KNOWN_FORMATS}; in a CSV file, {error}")),
        error => unusable(error.to_string()),
    })?;
    // A damaged name is then no reason to refuse a row.
    let mut rows = if input.options.into_stock { rows.without("username") } else { rows };
    for (line, row) in rows.by_ref() {
        // The rest of the file is lost, which is more than one bad row.
        if let Err(error @ RowError::Read(_)) = &row {
            return Err(unusable(error.to_string()));
        }
        let row = row.map_err(|error| Omission::Invalid(error.to_string()));
        file.add(entry(format!("line {line}"), row))?;
    }
    rows.notes().iter().for_each(|note| file.note(note));
    rows.doubts().iter().for_each(|doubt| file.warn(doubt));
    Ok(())
}

fn entry(place: String, row: Result<TokenRow, Omission>) -> Entry {
    match row {
        Ok(TokenRow { username, device }) => {
            let owner = username.and_then(|name| Owner::new(&name, None));
            Entry::new(place, device.serial.clone(), owner, Ok(Item::Token(device)))
        }
        Err(omission) => Entry::omitted(place, omission),
    }
}
