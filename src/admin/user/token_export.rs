//! Exports the keys of tokens as PSKC (RFC 6030), encrypted with a password, so that they are not
//! lost with the cluster.

use std::sync::Arc;

use aws_lc_rs::cipher::{AES_256, EncryptionContext, PaddedBlockEncryptingKey, UnboundCipherKey};
use aws_lc_rs::iv::FixedLength;
use aws_lc_rs::{hmac, pbkdf2};
use data_encoding::BASE64;
use quick_xml::escape::escape;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::factor::Algorithm;
use watchword_core::id::DeviceId;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_core::{Command, State};
use zeroize::Zeroizing;

use crate::pskc::distinguished;
use crate::user::device::parse_id;
use crate::{Admin, AdminError};
use watchword_base::random::{self, RandomError};
use watchword_keys::Owner;

/// Tokens that are handed out in one request.
const PAGE_TOKENS: usize = 500;
/// Rounds of PBKDF2 to derive the key from the password: half a second or so.
const ROUNDS: std::num::NonZeroU32 = std::num::NonZeroU32::new(600_000).unwrap();

/// A selection of keys.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ExportSpec {
    /// Only tokens after this one.
    pub after: Option<String>,
}

/// A token with its key.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ExportedToken {
    /// Id of the device.
    pub id: String,
    /// The serial number printed on it.
    pub serial: String,
    /// Its label.
    pub label: String,
    /// The user who has it.
    pub username: Option<String>,
    /// `totp` or `hotp`.
    pub kind: String,
    /// The shared key, in base64.
    #[schemars(with = "String")]
    pub key: Zeroizing<String>,
    /// Hash function.
    #[schemars(with = "crate::json_schema::Algorithm")]
    pub algorithm: Algorithm,
    /// Digits of a passcode.
    pub digits: u8,
    /// Seconds of a time step (TOTP).
    pub period_seconds: Option<u32>,
    /// The next counter (HOTP).
    pub counter: Option<u64>,
    /// Steps by which its clock is ahead (TOTP).
    #[serde(default)]
    pub drift_steps: i32,
    /// The last step whose passcode was accepted (TOTP).
    #[serde(default)]
    pub last_step: Option<u64>,
}

/// One page of them.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct ExportPage {
    /// The tokens, by id.
    pub tokens: Vec<ExportedToken>,
    /// The beginning of the next page, if there is one.
    pub next: Option<String>,
}

impl Admin {
    /// Hands out keys of tokens. Before that, all nodes record it with each token.
    ///
    /// # Errors
    /// When it cannot be recorded, or a key does not open.
    pub async fn export_tokens(&self, spec: ExportSpec) -> Result<ExportPage, AdminError> {
        let after = spec.after.as_deref().map(parse_id).transpose()?;
        let state = self.state().await?;
        let mut tokens = tokens_after(&state, after);
        let is_last = tokens.len() <= PAGE_TOKENS;
        tokens.truncate(PAGE_TOKENS);
        let devices: Vec<_> = tokens.iter().map(|(id, _)| *id).collect();
        let next = devices.last().filter(|_| !is_last).map(ToString::to_string);
        if !devices.is_empty() {
            let by = self.shown_as(&state);
            tracing::warn!(%by, count = devices.len(), "keys of tokens are handed out");
            self.propose(Command::ExportDevices { devices, by }).await?;
        }
        let exported = tokens.iter().map(|(id, device)| {
            let user = device.user.and_then(|user| state.user(user));
            self.exported(*id, device, user.map(|user| user.name.to_string()))
        });
        Ok(ExportPage { tokens: exported.collect::<Result<_, _>>()?, next })
    }

    fn exported(
        &self,
        id: DeviceId,
        device: &Device,
        username: Option<String>,
    ) -> Result<ExportedToken, AdminError> {
        let Kind::Oath { key, oath } = &device.kind else {
            return Err(AdminError::UnexpectedResult);
        };
        let (totp, counter) = match oath {
            Oath::Totp(totp) => (Some(totp), None),
            Oath::Hotp(hotp) => (None, Some(hotp.next_counter)),
        };
        let key = self.keys.open(Owner::DeviceKey(id), key)?;
        Ok(ExportedToken {
            id: id.to_string(),
            serial: device.serial.to_string(),
            label: device.label.to_string(),
            username,
            kind: device.factor().name().to_owned(),
            key: Zeroizing::new(BASE64.encode(&key)),
            algorithm: oath.algorithm(),
            digits: oath.digits(),
            period_seconds: totp.map(|totp| totp.period_seconds),
            counter,
            drift_steps: totp.map_or(0, |totp| totp.drift),
            last_step: totp.and_then(|totp| totp.last_step),
        })
    }
}

/// The tokens after `after`, by id: one more than a page holds, if there are that many.
fn tokens_after(state: &State, after: Option<DeviceId>) -> Vec<(DeviceId, Arc<Device>)> {
    let tokens = state.devices().filter(|(_, device)| device.oath().is_some());
    let behind = tokens.filter(|(id, _)| after.is_none_or(|after| *id > after));
    behind.take(PAGE_TOKENS + 1).map(|(id, device)| (id, device.clone())).collect()
}

/// Encrypts values of one file.
struct Closer {
    key: Zeroizing<[u8; 32]>,
    mac: hmac::Key,
}

impl Closer {
    /// AES-256-CBC (XML Encryption section 5.2), the initialisation vector in front.
    fn seal(&self, clear: &[u8]) -> Result<Vec<u8>, AdminError> {
        let vector: [u8; 16] = random::bytes()?;
        let unusable = |_| AdminError::Random(RandomError);
        let key = UnboundCipherKey::new(&AES_256, &self.key[..]).map_err(unusable)?;
        let key = PaddedBlockEncryptingKey::cbc_pkcs7(key).map_err(unusable)?;
        let mut text = clear.to_vec();
        let context = EncryptionContext::Iv128(FixedLength::from(&vector));
        key.less_safe_encrypt(&mut text, context).map_err(unusable)?;
        Ok([&vector[..], &text].concat())
    }
}

/// A PSKC file of `tokens` that `password` opens (RFC 6030 section 6.2).
///
/// # Errors
/// When no random numbers can be drawn.
pub fn write_pskc(tokens: &[ExportedToken], password: &[u8]) -> Result<String, AdminError> {
    let salt: [u8; 16] = random::bytes()?;
    let mut key = Zeroizing::new([0; 32]);
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, &salt, password, &mut key[..]);
    let mac_key = Zeroizing::new(random::bytes::<32>()?);
    let closer = Closer { key, mac: hmac::Key::new(hmac::HMAC_SHA256, &mac_key[..]) };
    let (salt, mac_key) = (BASE64.encode(&salt), cipher(&closer.seal(&mac_key[..])?));
    let mut text = format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<pskc:KeyContainer Version="1.0" xmlns:pskc="urn:ietf:params:xml:ns:keyprov:pskc" xmlns:xenc="http://www.w3.org/2001/04/xmlenc#" xmlns:xenc11="http://www.w3.org/2009/xmlenc11#" xmlns:pkcs5="http://www.rsasecurity.com/rsalabs/pkcs/schemas/pkcs-5v2-0#">
<pskc:EncryptionKey><xenc11:DerivedKey><xenc11:KeyDerivationMethod Algorithm="http://www.rsasecurity.com/rsalabs/pkcs/schemas/pkcs-5v2-0#pbkdf2"><pkcs5:PBKDF2-params><Salt><Specified>{salt}</Specified></Salt><IterationCount>{ROUNDS}</IterationCount><KeyLength>32</KeyLength><PRF Algorithm="http://www.w3.org/2001/04/xmldsig-more#hmac-sha256"/></pkcs5:PBKDF2-params></xenc11:KeyDerivationMethod></xenc11:DerivedKey></pskc:EncryptionKey>
<pskc:MACMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#hmac-sha256"><pskc:MACKey>{mac_key}</pskc:MACKey></pskc:MACMethod>
"#
    );
    for token in tokens {
        text += &package(token, &closer)?;
    }
    Ok(text + "</pskc:KeyContainer>\n")
}

fn package(token: &ExportedToken, closer: &Closer) -> Result<String, AdminError> {
    let malformed = |_| AdminError::Invalid("the node's answer holds no key".to_owned());
    let key = Zeroizing::new(BASE64.decode(token.key.as_bytes()).map_err(malformed)?);
    let sealed = closer.seal(&key)?;
    let mac = BASE64.encode(hmac::sign(&closer.mac, &sealed).as_ref());
    let suite = match token.algorithm {
        Algorithm::Sha1 => "HMAC-SHA1",
        Algorithm::Sha256 => "HMAC-SHA256",
        Algorithm::Sha512 => "HMAC-SHA512",
    };
    let number = |name: &str, value: i128| {
        format!("<pskc:{name}><pskc:PlainValue>{value}</pskc:PlainValue></pskc:{name}>")
    };
    // Passcodes that were accepted stay used up, wherever the token goes.
    let moving = match token.period_seconds {
        None => number("Counter", token.counter.unwrap_or_default().into()),
        Some(seconds) => [
            token.last_step.map(|last| number("Time", last.into())).unwrap_or_default(),
            number("TimeInterval", seconds.into()),
            number("TimeDrift", token.drift_steps.into()),
        ]
        .concat(),
    };
    // A token without a serial number is named by its id.
    let serial = if token.serial.is_empty() { &token.id } else { &token.serial };
    let (serial, id, kind, digits) = (escape(serial), &token.id, &token.kind, token.digits);
    let model = match &*token.label {
        "" => String::new(),
        label => format!("<pskc:Model>{}</pskc:Model>", escape(label)),
    };
    let user = token
        .username
        .as_ref()
        .map(|user| format!("<pskc:UserId>{}</pskc:UserId>", escape(distinguished(user))));
    Ok(format!(
        r#"<pskc:KeyPackage><pskc:DeviceInfo><pskc:SerialNo>{serial}</pskc:SerialNo>{model}</pskc:DeviceInfo><pskc:Key Id="{id}" Algorithm="urn:ietf:params:xml:ns:keyprov:pskc:{kind}"><pskc:AlgorithmParameters><pskc:Suite>{suite}</pskc:Suite><pskc:ResponseFormat Length="{digits}" Encoding="DECIMAL"/></pskc:AlgorithmParameters><pskc:Data><pskc:Secret><pskc:EncryptedValue>{}</pskc:EncryptedValue><pskc:ValueMAC>{mac}</pskc:ValueMAC></pskc:Secret>{moving}</pskc:Data>{}</pskc:Key></pskc:KeyPackage>
"#,
        cipher(&sealed),
        user.unwrap_or_default(),
    ))
}

/// A sealed value, as XML Encryption writes it.
fn cipher(sealed: &[u8]) -> String {
    let value = BASE64.encode(sealed);
    format!(
        r#"<xenc:EncryptionMethod Algorithm="http://www.w3.org/2001/04/xmlenc#aes256-cbc"/><xenc:CipherData><xenc:CipherValue>{value}</xenc:CipherValue></xenc:CipherData>"#
    )
}
