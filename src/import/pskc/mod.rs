//! Key files from makers of tokens: PSKC (RFC 6030), in the clear or encrypted.

mod element;
mod limit;
mod opener;
mod owner;
pub(crate) mod privacyidea;
mod write;

use data_encoding::{BASE32_NOPAD, BASE64};
use watchword_api::{DeviceKind, DeviceSpec, TokenRow, read_algorithm};
use zeroize::Zeroizing;

use element::{Element, LineCounter};
use opener::Opener;

pub(crate) use limit::RoundBudget;
pub(crate) use owner::owner;
pub use write::{PskcWriteError, write_pskc};

/// A key of 16 bytes has 26 letters in base32, and 32 digits in hexadecimal.
const TEXT_KEY_BYTES_MIN: usize = 26;

/// Why a file is no PSKC file, or a key in it cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PskcError {
    /// It is not XML, or nests too deeply.
    #[error("invalid XML on line {0}")]
    Xml(u64),
    /// It has more than this number of these things.
    #[error("the file exceeds the limit of {0} {1}; split it into smaller files")]
    TooLarge(usize, &'static str),
    /// It is an XML document of another kind.
    #[error("no KeyContainer element found")]
    NoContainer,
    /// It was written before PSKC was finished.
    #[error(
        "the file uses a PSKC draft that predates RFC 6030; ask the vendor for an RFC 6030 file"
    )]
    Draft,
    /// Something else follows the tokens.
    #[error(
        "unexpected content after the last KeyContainer, on line {0} or later; import it as a \
         separate file"
    )]
    Behind(u64),
    /// It is a PSKC file without tokens.
    #[error("no tokens found")]
    Empty,
    /// Its keys are encrypted.
    #[error("the file is encrypted; enter the password or key supplied with it")]
    Encrypted,
    /// It names an algorithm that this program does not know.
    #[error("unsupported encryption or MAC algorithm; only AES-CBC and HMAC are supported")]
    Unsupported,
    /// The password or key is wrong, or the file was changed.
    #[error("incorrect password or key")]
    WrongKey,
    /// Something that is needed is not there.
    #[error("{0} is missing or invalid")]
    Missing(&'static str),
    /// Its key is text in another encoding than base64. Decoded, it would be another key.
    #[error(
        "the secret key is in {0}, but PSKC requires base64; ask the vendor for a corrected \
         file, or import the keys from a CSV file"
    )]
    Encoding(&'static str),
    /// It is no OATH token.
    #[error("not an HOTP or TOTP token")]
    OtherToken,
    /// It makes passcodes that nobody can type into a login.
    #[error("non-decimal passcodes and check digits are not supported")]
    OtherPasscodes,
}

/// The secret that opens an encrypted file.
#[derive(Clone, Copy)]
pub enum PskcSecret<'a> {
    /// A password, from which the key is derived.
    Password(&'a [u8]),
    /// The key itself.
    Key(&'a [u8]),
}

/// A token of a PSKC file, or why it cannot be read, with the line where it begins.
pub type PskcToken = (u64, Result<TokenRow, PskcError>);

/// The tokens in a PSKC file, in its order.
///
/// # Errors
/// When the file itself cannot be used. A bad token is an item of its own, and does not stop the
/// others.
pub fn read_pskc(text: &str, secret: Option<PskcSecret<'_>>) -> Result<Vec<PskcToken>, PskcError> {
    read_within(text, secret, &RoundBudget::default())
}

/// The same for one of several files, which share a `budget`.
pub(crate) fn read_within(
    text: &str,
    secret: Option<PskcSecret<'_>>,
    budget: &RoundBudget,
) -> Result<Vec<PskcToken>, PskcError> {
    let wrapped = element::wrap(text)?;
    let tree = element::parse(&wrapped)?;
    let document = Element::root_of(&tree);
    let mut lines = LineCounter::new(&wrapped);
    if document.child("SecretContainer").is_some() {
        return Err(PskcError::Draft);
    }
    // Somebody may have joined several files.
    let containers: Vec<_> = document.children().filter(|one| one.is("KeyContainer")).collect();
    let last = containers.last().ok_or(PskcError::NoContainer)?;
    if containers.iter().any(|container| container.child("Device").is_some()) {
        return Err(PskcError::Draft);
    }
    if document.text().contains(|letter| !matches!(letter, ' ' | '\n' | '\u{feff}')) {
        return Err(PskcError::Behind(last.line(&mut lines)));
    }
    limit::check(&containers)?;
    let mut tokens = Vec::new();
    for container in containers {
        let opener = Opener::new(container, secret, budget)?;
        tokens.extend(tokens_of(container, opener.as_ref(), &mut lines));
    }
    if tokens.is_empty() {
        return Err(PskcError::Empty);
    }
    // One in 256 wrong keys seems to open the file's own key. But then it fits none of the tokens.
    if tokens.iter().all(|(_, token)| matches!(token, Err(PskcError::WrongKey))) {
        return Err(PskcError::WrongKey);
    }
    Ok(tokens)
}

fn tokens_of(
    container: Element<'_>,
    opener: Option<&Opener>,
    lines: &mut LineCounter<'_>,
) -> Vec<PskcToken> {
    let token = if container.name() == privacyidea::CONTAINER { privacyidea::token } else { token };
    let packages = container.children().filter(|one| one.is("KeyPackage"));
    let keys = packages.flat_map(|package| {
        // The schema allows one key in each package. If a maker writes several, none may be lost.
        let keys = package.children().filter(|one| one.is("Key"));
        let tokens: Vec<_> = keys.map(|key| token(package, key, opener)).collect();
        let is_bare = tokens.is_empty().then_some(Err(PskcError::Missing("Key")));
        let line = package.line(lines);
        tokens.into_iter().chain(is_bare).map(move |token| (line, token))
    });
    keys.collect()
}

fn token(
    package: Element<'_>,
    key: Element<'_>,
    opener: Option<&Opener>,
) -> Result<TokenRow, PskcError> {
    let algorithm = key.attribute("Algorithm").to_ascii_lowercase();
    let kind = match algorithm.rsplit([':', '#']).next().unwrap_or_default() {
        "hotp" => DeviceKind::Hotp,
        "totp" => DeviceKind::Totp,
        "" if !key.attribute("KeyAlgorithm").is_empty() => return Err(PskcError::Draft),
        _ => return Err(PskcError::OtherToken),
    };
    let data = key.child("Data").ok_or(PskcError::Missing("Data"))?;
    if !data.attribute("Name").is_empty() {
        return Err(PskcError::Draft);
    }
    let number = |name| number(data, name, opener);
    let parameters = key.child("AlgorithmParameters");
    let suite = parameters.and_then(|one| one.child("Suite"));
    let suite = suite.map(Element::trimmed_text).unwrap_or_default();
    let format = parameters.and_then(|one| one.child("ResponseFormat"));
    let format = |name| format.map_or("", |format| format.attribute(name));
    if !matches!(format("Encoding"), "" | "DECIMAL")
        || matches!(format("CheckDigits"), "true" | "1")
    {
        return Err(PskcError::OtherPasscodes);
    }
    let info = package.child("DeviceInfo");
    let about = |name| {
        let found = info.and_then(|info| info.child(name));
        found.map(Element::trimmed_text).unwrap_or_default()
    };
    let user = key.child("UserId").map(Element::trimmed_text).unwrap_or_default();
    let user = if user.is_empty() { about("UserId") } else { user };
    // Some makers give only the key a number.
    let serial = about("SerialNo");
    let serial = if serial.is_empty() { key.attribute("Id").to_owned() } else { serial };
    if serial.is_empty() {
        return Err(PskcError::Missing("SerialNo"));
    }
    let whole = |name, absent: u64| match number(name)? {
        Some(value) => u64::try_from(value).map_err(|_| PskcError::Missing(name)),
        None => Ok(absent),
    };
    let device = DeviceSpec {
        // The equals sign says that this is base32, even if it looks like something else.
        key: Some(BASE32_NOPAD.encode(&secret(data, opener)?) + "="),
        algorithm: match suite.as_str() {
            "" => DeviceSpec::new(kind).algorithm,
            suite => read_algorithm(suite).ok_or(PskcError::Missing("Suite"))?,
        },
        digits: match format("Length") {
            "" => 6,
            length => length.parse().map_err(|_| PskcError::Missing("Length"))?,
        },
        period_seconds: u32::try_from(whole("TimeInterval", 30)?)
            .map_err(|_| PskcError::Missing("TimeInterval"))?,
        counter: whole("Counter", 0)?,
        drift_steps: i32::try_from(number("TimeDrift")?.unwrap_or_default())
            .map_err(|_| PskcError::Missing("TimeDrift"))?,
        // Some programs write a date here, or something else that does not count steps.
        last_step: number("Time").ok().flatten().and_then(|steps| u64::try_from(steps).ok()),
        serial,
        label: [about("Manufacturer"), about("Model")].join(" ").trim().to_owned(),
        ..DeviceSpec::new(kind)
    };
    Ok(TokenRow { username: Some(owner(&user)).filter(|name| !name.is_empty()), device })
}

/// The content of an element in a token's data (RFC 6030 section 4.2).
enum Value {
    /// In the clear.
    Plain(String),
    /// Octets that were encrypted.
    Opened(Zeroizing<Vec<u8>>),
}

fn value(
    data: Element<'_>,
    name: &'static str,
    opener: Option<&Opener>,
) -> Result<Option<Value>, PskcError> {
    let Some(found) = data.child(name) else { return Ok(None) };
    if let Some(plain) = found.child("PlainValue") {
        return Ok(Some(Value::Plain(plain.trimmed_text())));
    }
    let encrypted = found.child("EncryptedValue").ok_or(PskcError::Missing(name))?;
    let opener = opener.ok_or(PskcError::Encrypted)?;
    let mac = found.child("ValueMAC").and_then(|mac| base64(&mac.text()));
    let opened = opener.open(encrypted, &mac.ok_or(PskcError::Missing("ValueMAC"))?)?;
    Ok(Some(Value::Opened(opened)))
}

fn secret(data: Element<'_>, opener: Option<&Opener>) -> Result<Zeroizing<Vec<u8>>, PskcError> {
    let missing = PskcError::Missing("Secret");
    match value(data, "Secret", opener)?.ok_or(missing)? {
        Value::Plain(text) => match encoding(&text) {
            Some(encoding) => Err(PskcError::Encoding(encoding)),
            None => base64(&text).map(Zeroizing::new).ok_or(missing),
        },
        Value::Opened(bytes) => Ok(bytes),
    }
}

/// The encoding of a key that some programs write in place of base64. It has so few different
/// letters that no key in base64 looks like it.
fn encoding(text: &str) -> Option<&'static str> {
    let text = text.trim_end_matches('=');
    let is_of = |is_letter: fn(char) -> bool| {
        text.len() >= TEXT_KEY_BYTES_MIN
            && text.chars().all(|letter| is_letter(letter) || letter.is_ascii_whitespace())
    };
    match () {
        () if is_of(|letter| letter.is_ascii_hexdigit()) => Some("hexadecimal"),
        () if is_of(|letter| matches!(letter, 'A'..='Z' | '2'..='7')) => Some("base32"),
        () => None,
    }
}

fn number(
    data: Element<'_>,
    name: &'static str,
    opener: Option<&Opener>,
) -> Result<Option<i64>, PskcError> {
    // Read as a number, the bytes of the digits `30` would be 13,104. No time step is that long.
    let digits_min = if name == "TimeInterval" { 2 } else { 3 };
    let number = match value(data, name, opener)? {
        None => return Ok(None),
        Some(Value::Plain(text)) => text
            .parse()
            .ok()
            .or_else(|| base64(&text).and_then(|bytes| integer(&bytes, digits_min))),
        Some(Value::Opened(bytes)) => integer(&bytes, digits_min),
    };
    number.map(Some).ok_or(PskcError::Missing(name))
}

/// A number that was encrypted. Most programs write its bytes, the highest first, and no more than
/// it needs. Some write digits. Both can be told apart if there are `digits_min` bytes or more.
fn integer(bytes: &[u8], digits_min: usize) -> Option<i64> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| text.len() >= digits_min);
    let written = text.and_then(|text| text.trim().parse().ok());
    let number = || match *bytes {
        [] => None,
        [a, b, c, d] => Some(i32::from_be_bytes([a, b, c, d]).into()),
        _ if bytes.len() <= 8 => {
            Some(bytes.iter().fold(0, |number, byte| number << 8 | i64::from(*byte)))
        }
        _ => None,
    };
    written.or_else(number)
}

/// Decodes base64, however its lines are broken.
fn base64(text: &str) -> Option<Vec<u8>> {
    let compact: String = text.chars().filter(|c| !c.is_ascii_whitespace()).collect();
    BASE64.decode(compact.as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// RFC 6030 section 6.1, figure 6: AES-128-CBC with a pre-shared key, and a MAC.
    const ENCRYPTED: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<KeyContainer Version="1.0" xmlns="urn:ietf:params:xml:ns:keyprov:pskc"
    xmlns:ds="http://www.w3.org/2000/09/xmldsig#" xmlns:xenc="http://www.w3.org/2001/04/xmlenc#">
  <EncryptionKey><ds:KeyName>Pre-shared-key</ds:KeyName></EncryptionKey>
  <MACMethod Algorithm="http://www.w3.org/2000/09/xmldsig#hmac-sha1"><MACKey>
    <xenc:EncryptionMethod Algorithm="http://www.w3.org/2001/04/xmlenc#aes128-cbc"/>
    <xenc:CipherData><xenc:CipherValue>
      ESIzRFVmd4iZABEiM0RVZgKn6WjLaTC1sbeBMSvIhRejN9vJa2BOlSaMrR7I5wSX
    </xenc:CipherValue></xenc:CipherData></MACKey></MACMethod>
  <KeyPackage><DeviceInfo><Manufacturer>Manufacturer</Manufacturer><SerialNo>987654321</SerialNo></DeviceInfo>
    <Key Id="12345678" Algorithm="urn:ietf:params:xml:ns:keyprov:pskc:hotp">
      <AlgorithmParameters><ResponseFormat Length="8" Encoding="DECIMAL"/></AlgorithmParameters>
      <Data><Secret><EncryptedValue>
          <xenc:EncryptionMethod Algorithm="http://www.w3.org/2001/04/xmlenc#aes128-cbc"/>
          <xenc:CipherData><xenc:CipherValue>
            AAECAwQFBgcICQoLDA0OD+cIHItlB3Wra1DUpxVvOx2lef1VmNPCMl8jwZqIUqGv
          </xenc:CipherValue></xenc:CipherData></EncryptedValue>
        <ValueMAC>Su+NvtQfmvfJzF6bmQiJqoLRExc=</ValueMAC></Secret>
        <Counter><PlainValue>0</PlainValue></Counter></Data></Key></KeyPackage></KeyContainer>"#;

    #[test]
    fn an_encrypted_key_of_the_rfc_is_read() {
        let key: Vec<u8> = [0x12, 0x34, 0x56, 0x78, 0x90].into_iter().cycle().take(16).collect();
        let rows = read_pskc(ENCRYPTED, Some(PskcSecret::Key(&key))).expect("a container");
        let (10, Ok(row)) = &rows[0] else { panic!("{:?}", rows[0].1.as_ref().err()) };
        let device = &row.device;
        assert_eq!(
            (device.serial.as_str(), device.kind, device.digits),
            ("987654321", DeviceKind::Hotp, 8)
        );
        assert_eq!(device.label, "Manufacturer");
        assert_eq!(device.key, Some(BASE32_NOPAD.encode(b"12345678901234567890") + "="));
        assert_eq!(read_pskc(ENCRYPTED, None).err(), Some(PskcError::Encrypted));
        for number in 0..2_000_u128 {
            let wrong = read_pskc(ENCRYPTED, Some(PskcSecret::Key(&number.to_be_bytes())));
            assert_eq!(wrong.err(), Some(PskcError::WrongKey), "{number}");
        }
        let forged = ENCRYPTED.replace("AAECAwQF", "AQECAwQF");
        let forged = read_pskc(&forged, Some(PskcSecret::Key(&key)));
        assert_eq!(forged.err(), Some(PskcError::WrongKey));
    }

    #[test]
    fn what_is_no_token_is_told_apart_and_ends_nothing() {
        let key = |algorithm: &str, data: &str| {
            format!(
                "<KeyPackage><Key Id=\"1\" Algorithm=\"{algorithm}\"><Data>{data}</Data></Key></KeyPackage>"
            )
        };
        let secret = "<Secret><PlainValue>MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=</PlainValue></Secret>";
        let text = [key("pin", secret), key("totp", ""), key("totp", secret)].concat();
        let rows = read_pskc(&format!("<KeyContainer>{text}</KeyContainer>"), None).expect("one");
        let found: Vec<_> = rows.iter().map(|(_, row)| row.as_ref().err().copied()).collect();
        let missing = PskcError::Missing("Secret");
        assert_eq!(found, [Some(PskcError::OtherToken), Some(missing), None]);
        for text in ["", "<a>", "serial,key\n"] {
            assert!(read_pskc(text, None).is_err(), "{text}");
        }
        let deep = "<a>".repeat(1_000) + &"</a>".repeat(1_000);
        assert_eq!(read_pskc(&deep, None).err(), Some(PskcError::Xml(1)));
        let cut = "<KeyContainer>\n<KeyPackage>\n<Key Id=\"1\n";
        assert_eq!(read_pskc(cut, None).err(), Some(PskcError::Xml(3)));
    }

    fn container(secret: &str) -> String {
        format!(
            "<KeyContainer><KeyPackage><Key Id=\"1\" Algorithm=\"totp\"><Data><Secret><PlainValue>{secret}\
             </PlainValue></Secret></Data></Key></KeyPackage></KeyContainer>\n"
        )
    }

    #[test]
    fn joined_files_lose_no_token() {
        let one =
            "<?xml version=\"1.0\"?>\n".to_owned() + &container("MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=");
        let joined = format!("{one}\u{feff}{one}\u{1a}");
        let rows = read_pskc(&joined, None).expect("containers");
        let lines: Vec<_> = rows.iter().map(|(line, row)| (*line, row.is_ok())).collect();
        assert_eq!(lines, [(2, true), (4, true)]);
        let table = format!("{one}serial,totp_key\n");
        assert_eq!(read_pskc(&table, None).err(), Some(PskcError::Behind(2)));
    }

    #[test]
    fn irregular_xml_is_read_with_its_line_numbers() {
        let plain = container("MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=");
        for (text, line) in [
            (format!("\u{feff}\r\n<?xml\nversion='1.0'?>{plain}\0"), 3),
            (format!("<!DOCTYPE a [\n<!ENTITY b 'c'>\n]>\n<?style a?>{plain}"), 4),
            (format!("<!-- ---- batch 7 ----\n-->{plain}"), 2),
            (plain.replace("KeyPackage", "undeclared:KeyPackage"), 1),
            (plain.replace("Id=", "xml:lang='en' xsi:type='a' Id="), 1),
            (plain.replace("MTIzNDU2", "MTIz<!--\n--><![CDATA[ND]]>&#85;2"), 1),
        ] {
            let rows = read_pskc(&text, None).expect(&text);
            let [(found, Ok(row))] = &rows[..] else { panic!("{text}") };
            assert_eq!(*found, line, "{text}");
            assert_eq!(row.device.key, Some(BASE32_NOPAD.encode(b"12345678901234567890") + "="));
        }
    }

    #[test]
    fn entities_and_invalid_xml_are_refused_with_their_line() {
        for (text, line) in [
            (format!("<!DOCTYPE a [<!ENTITY b 'c'>]>\n{}", container("&b;")), 2),
            (format!("\n\n{}", container("").replace("Id=", "Id='2' Id=")), 3),
            (format!("{}</file><file>", container("")), 2),
            ("<a>\n".repeat(200_000), 32),
        ] {
            assert_eq!(read_pskc(&text, None).err(), Some(PskcError::Xml(line)), "{text:.200}");
        }
    }

    #[test]
    fn attributes_and_prefixes_are_limited() {
        for (pattern, limit, what) in [
            (" a#=''", 256, "attributes in one XML element"),
            (" xmlns:p#='urn:#'", 64, "XML namespace prefixes"),
        ] {
            let read = |count: usize| {
                let attributes: String =
                    (0..count).map(|number| pattern.replace('#', &number.to_string())).collect();
                read_pskc(&format!("<KeyContainer{attributes}/>"), None).err()
            };
            assert_eq!(read(limit), Some(PskcError::Empty));
            assert_eq!(read(limit + 1), Some(PskcError::TooLarge(limit, what)));
        }
    }

    #[test]
    fn a_key_in_another_encoding_does_not_become_another_key() {
        for (secret, error) in [
            ("3132333435363738393031323334353637383930", Some(PskcError::Encoding("hexadecimal"))),
            ("0a0b0c0d0e0f0a0b0c0d0e0f0a0b0c0d", Some(PskcError::Encoding("hexadecimal"))),
            ("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", Some(PskcError::Encoding("base32"))),
            ("GEZDGNBVGY3TQOJQGEZDGNBVGY======", Some(PskcError::Encoding("base32"))),
            ("MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=", None),
            ("AAECAwQFBgcICQoLDA0ODw==", None),
        ] {
            let rows = read_pskc(&container(secret), None).expect("a container");
            assert_eq!(rows[0].1.as_ref().err().copied(), error, "{secret}");
        }
    }

    #[test]
    fn every_value_may_be_encrypted() {
        let text = include_str!("testdata/encrypted.pskc");
        let rows = read_pskc(text, Some(PskcSecret::Password(b"qwerty"))).expect("a container");
        let rows = rows.into_iter().map(|(_, row)| row.expect("a token").device);
        let found: Vec<_> = rows.map(|it| (it.serial, it.period_seconds, it.digits)).collect();
        assert_eq!(found, [("ZZ80001".to_owned(), 30, 8), ("ZZ80002".to_owned(), 60, 6)]);
    }

    #[test]
    fn encrypted_numbers_are_bytes_or_digits() {
        for (bytes, number) in [
            (&[48][..], Some(48)),
            (&[1, 0], Some(256)),
            (&[0, 0, 0, 30], Some(30)),
            (&[255, 255, 255, 251], Some(-5)),
            (&[0, 0, 0, 0, 0, 0, 18, 103], Some(4711)),
            (b"4711", Some(4711)),
            (b"", None),
            (&[1; 9], None),
        ] {
            assert_eq!(integer(bytes, 3), number, "{bytes:?}");
        }
        assert_eq!(integer(b"30", 2), Some(30));
    }

    #[test]
    fn a_token_comes_with_all_that_is_known_of_it() {
        let text = include_str!("testdata/drift.pskc");
        let owned =
            text.replace("<AlgorithmParameters>", "<UserId>uid=jo</UserId><AlgorithmParameters>");
        let rows = read_pskc(&owned, None).expect("a container");
        let [(3, Ok(clock)), (19, Ok(counter))] = &rows[..] else {
            panic!("{:?}", rows.iter().map(|(line, row)| (line, row.is_ok())).collect::<Vec<_>>())
        };
        assert_eq!((clock.device.drift_steps, counter.device.counter), (5, 4711));
        assert_eq!(
            (clock.username.as_deref(), counter.username.as_deref()),
            (Some("jo"), Some("jo"))
        );
    }

    #[test]
    fn what_holds_no_token_is_no_success() {
        for (text, error) in [
            ("<KeyContainer/>", PskcError::Empty),
            ("<KeyContainer><Device><Key/></Device></KeyContainer>", PskcError::Draft),
            ("<SecretContainer><Device/></SecretContainer>", PskcError::Draft),
        ] {
            assert_eq!(read_pskc(text, None).err(), Some(error), "{text}");
        }
        let key = |rest: &str| {
            format!("<KeyContainer><KeyPackage><Key {rest}</Key></KeyPackage></KeyContainer>")
        };
        for (rest, error) in [
            ("KeyAlgorithm=\"http://www.ietf.org/keyprov/pskc#hotp\">", PskcError::Draft),
            ("Algorithm=\"hotp\"><Data Name=\"SECRET\"/>", PskcError::Draft),
            (
                "Algorithm=\"hotp\"><Data/><AlgorithmParameters><ResponseFormat Encoding=\"HEXADECIMAL\"/></AlgorithmParameters>",
                PskcError::OtherPasscodes,
            ),
        ] {
            let rows = read_pskc(&key(rest), None).expect("a container");
            assert_eq!(rows[0].1.as_ref().err(), Some(&error), "{rest}");
        }
    }

    proptest! {
        #[test]
        fn no_text_makes_it_panic(
            text in "(<[/]?(KeyContainer|KeyPackage|Key|Data|Secret|PlainValue)[ a-z=\"]{0,9}>|[&;#x0-9a-z]{0,9}){0,20}",
        ) {
            let _ = read_pskc(&text, Some(PskcSecret::Password(b"x")));
        }
    }
}
