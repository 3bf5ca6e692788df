//! Writes the keys of tokens as PSKC (RFC 6030), encrypted with a password.

use aws_lc_rs::cipher::{AES_256, EncryptionContext, PaddedBlockEncryptingKey, UnboundCipherKey};
use aws_lc_rs::iv::FixedLength;
use aws_lc_rs::{hmac, pbkdf2};
use data_encoding::BASE64;
use quick_xml::escape::escape;
use watchword_api::ExportedToken;
use watchword_base::random::{self, RandomError};
use watchword_core::factor::Algorithm;
use zeroize::Zeroizing;

use super::owner::distinguished;

/// Rounds of PBKDF2 to derive the key from the password: half a second or so.
const ROUNDS: std::num::NonZeroU32 = std::num::NonZeroU32::new(600_000).unwrap();

/// Why a PSKC file cannot be written.
#[derive(Debug, thiserror::Error)]
pub enum PskcWriteError {
    /// A token's key is not base64.
    #[error("the node did not return a valid secret key")]
    Key,
    /// The cipher has failed.
    #[error("cannot encrypt a secret key")]
    Encrypt,
    /// The random number generator has failed.
    #[error(transparent)]
    Random(#[from] RandomError),
}

/// Encrypts values of one file.
struct Encryptor {
    key: Zeroizing<[u8; 32]>,
    mac: hmac::Key,
}

impl Encryptor {
    /// AES-256-CBC (XML Encryption section 5.2), the initialisation vector in front.
    fn seal(&self, clear: &[u8]) -> Result<Vec<u8>, PskcWriteError> {
        let vector: [u8; 16] = random::bytes()?;
        let unusable = |_| PskcWriteError::Encrypt;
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
/// When a key is not base64, or cannot be encrypted.
pub fn write_pskc(tokens: &[ExportedToken], password: &[u8]) -> Result<String, PskcWriteError> {
    let salt: [u8; 16] = random::bytes()?;
    let mut key = Zeroizing::new([0; 32]);
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, &salt, password, &mut key[..]);
    let mac_key = Zeroizing::new(random::bytes::<32>()?);
    let encryptor = Encryptor { key, mac: hmac::Key::new(hmac::HMAC_SHA256, &mac_key[..]) };
    let (salt, mac_key) = (BASE64.encode(&salt), cipher(&encryptor.seal(&mac_key[..])?));
    let mut text = format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<pskc:KeyContainer Version="1.0" xmlns:pskc="urn:ietf:params:xml:ns:keyprov:pskc" xmlns:xenc="http://www.w3.org/2001/04/xmlenc#" xmlns:xenc11="http://www.w3.org/2009/xmlenc11#" xmlns:pkcs5="http://www.rsasecurity.com/rsalabs/pkcs/schemas/pkcs-5v2-0#">
<pskc:EncryptionKey><xenc11:DerivedKey><xenc11:KeyDerivationMethod Algorithm="http://www.rsasecurity.com/rsalabs/pkcs/schemas/pkcs-5v2-0#pbkdf2"><pkcs5:PBKDF2-params><Salt><Specified>{salt}</Specified></Salt><IterationCount>{ROUNDS}</IterationCount><KeyLength>32</KeyLength><PRF Algorithm="http://www.w3.org/2001/04/xmldsig-more#hmac-sha256"/></pkcs5:PBKDF2-params></xenc11:KeyDerivationMethod></xenc11:DerivedKey></pskc:EncryptionKey>
<pskc:MACMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#hmac-sha256"><pskc:MACKey>{mac_key}</pskc:MACKey></pskc:MACMethod>
"#
    );
    for token in tokens {
        text += &package(token, &encryptor)?;
    }
    Ok(text + "</pskc:KeyContainer>\n")
}

fn package(token: &ExportedToken, encryptor: &Encryptor) -> Result<String, PskcWriteError> {
    let malformed = |_| PskcWriteError::Key;
    let key = Zeroizing::new(BASE64.decode(token.key.as_bytes()).map_err(malformed)?);
    let sealed = encryptor.seal(&key)?;
    let mac = BASE64.encode(hmac::sign(&encryptor.mac, &sealed).as_ref());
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
