//! Lists of `otpauth://` URIs, as `authelia storage user totp export uri` and `multiotp -urllink`
//! print them.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;
use watchword_api::{DeviceKind, DeviceSpec};

use super::input::{Input, numbered};
use super::value::{self, Fields};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, multiotp, unusable};
use crate::table::headless::{is_content, unwrapped};

const SCHEME: &str = "otpauth://";
/// What multiOTP prints for other kinds of tokens.
const OTHER_SCHEMES: [&str; 2] = ["motp://", "http://no.qrcode.available/"];
/// What multiOTP prints for a user whom it does not know.
const REFUSAL: &str = "Reply-Message :=";
/// Authelia's last line, in front of the number of tokens.
const SUMMARY: &str = "Successfully exported ";
const LACKS: &str = "URIs do not include drift, PINs or token status. multiOTP URIs also omit the hash algorithm \
 and may contain a description instead of the username; import the multiOTP “users” folder \
 instead";

/// Whether a file whose first line is `first` is such a list.
pub(super) fn is_list(first: &str) -> bool {
    let first = unwrapped(first);
    strip_scheme(first).is_some() || is_other_token(first) || first.starts_with(REFUSAL)
}

fn is_other_token(line: &str) -> bool {
    OTHER_SCHEMES.iter().any(|scheme| line.starts_with(scheme))
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    file.warn(LACKS);
    // How many tokens each owner has had so far, for their serial numbers.
    let mut counts = BTreeMap::<String, u64>::new();
    let mut uris = 0_u64;
    let lines = numbered(input.whole()?).filter(|(_, text)| is_content(text));
    let lines = lines.map(|(line, text)| (line, unwrapped(text)));
    for (line, text) in lines.filter(|(_, text)| !text.starts_with('#')) {
        let place = format!("line {line}");
        if let Some(summary) = text.strip_prefix(SUMMARY) {
            let count = summary.split(' ').next().and_then(|count| count.parse::<u64>().ok());
            if count != Some(std::mem::take(&mut uris)) {
                return Err(unusable(format!(
                    "the token count on {place} does not match the number of tokens in the file"
                )));
            }
            continue;
        }
        let uri = match strip_scheme(text) {
            Some(rest) => {
                uris += 1;
                Uri::parse(rest)
            }
            None if is_other_token(text) => Err(Omission::unsupported("not an HOTP or TOTP token")),
            None => Err(Omission::invalid("not an otpauth:// URI")),
        };
        file.add(match uri {
            Ok(uri) => {
                let count = counts.entry(uri.account.clone()).or_default();
                *count += 1;
                let serial = format!("otpauth-{}-{count}", uri.account);
                let owner = Owner::new(&uri.account, None);
                Entry::new(place, serial, owner, uri.device().map(Item::Token))
            }
            Err(omission) => Entry::omitted(place, omission),
        })?;
    }
    Ok(())
}

fn strip_scheme(line: &str) -> Option<&str> {
    let (scheme, rest) = line.split_at_checked(SCHEME.len())?;
    scheme.eq_ignore_ascii_case(SCHEME).then_some(rest)
}

/// `KIND/ISSUER:ACCOUNT?PARAMETERS`.
struct Uri<'a> {
    kind: &'a str,
    issuer: String,
    account: String,
    parameters: Fields,
}

impl<'a> Uri<'a> {
    fn parse(text: &'a str) -> Result<Self, Omission> {
        let malformed = || Omission::invalid("the URI is malformed");
        let (path, query) = text.split_once('?').ok_or_else(malformed)?;
        let (kind, label) = path.split_once('/').ok_or_else(malformed)?;
        let label = percent_decode_str(label).decode_utf8().map_err(|_| malformed())?;
        let mut parameters = Fields::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            parameters.insert(&name, &value)?;
        }
        // An issuer may have a colon itself, as in a host with a port.
        let told = parameters
            .get("issuer")
            .and_then(|issuer| Some((issuer, label.strip_prefix(issuer)?.strip_prefix(':')?)));
        let (issuer, account) = told.or_else(|| label.split_once(':')).unwrap_or(("", &*label));
        let (issuer, account) = (issuer.to_owned(), account.trim().to_owned());
        Ok(Self { kind, issuer, account, parameters })
    }

    fn device(&self) -> Result<DeviceSpec, Omission> {
        let (kind, parameters) = (value::kind(self.kind)?, &self.parameters);
        let key = value::base32(parameters.required("secret")?)?;
        if self.issuer == multiotp::ISSUER {
            multiotp::check_key(&key)?;
        }
        let mut device = value::token(kind, &key, parameters.get("algorithm").unwrap_or("sha1"))?;
        device.digits = parameters.number("digits")?.unwrap_or(6);
        match kind {
            DeviceKind::Totp => device.period_seconds = parameters.number("period")?.unwrap_or(30),
            DeviceKind::Hotp => device.counter = parameters.required_number("counter")?,
        }
        Ok(device)
    }
}
