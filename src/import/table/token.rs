//! The columns of a table that describe tokens.

use std::collections::BTreeMap;
use std::io::Read;

use watchword_api::{DeviceKind, DeviceSpec, TokenRow, parse_key, read_algorithm};
use watchword_base::text::{CodePages, Lines};
use watchword_core::factor::{Algorithm, is_same_key};
use zeroize::Zeroizing;

use super::cell::shown;
use super::columns::{Columns, Titles};
use super::heading::{Column, Heading};
use super::record::RecordReader;
use super::user::NAME;
use super::{Known, Reading, Row, RowError, Rows, bad};

/// The columns about a token, in a table of tokens or of users.
pub(super) const TOKEN: &[Column] = &[
    Column("totp_key", &["totpkey", "totpsecret"]),
    Column("hotp_key", &["hotpkey", "hotpsecret"]),
    // In makers' files, the name of the column does not say which kind it is.
    Column("key", &["secretkey", "secret", "seed", "sharedsecret", "otpsecret", "key"]),
    Column("kind", &["tokentype", "otptype", "oathtype", "type"]),
    Column(
        "algorithm",
        &[
            "algorithm",
            "hashalgorithm",
            "hmacalgorithm",
            "otpalgorithm",
            "hashfunction",
            "hashalgo",
            "hashtype",
            "algo",
            "hmac",
            "hash",
            "algorithmus",
            "hashalgorithmus",
            "hashfunktion",
            "algorithme",
            "algoritmo",
        ],
    ),
    Column(
        "digits",
        &[
            "digits",
            "otpdigits",
            "codedigits",
            "passcodedigits",
            "numberofdigits",
            "otplength",
            "otplen",
            "otpsize",
            "codelength",
            "passcodelength",
            "stellen",
            "anzahlstellen",
            "ziffern",
            "chiffres",
            "dígitos",
            "cifre",
        ],
    ),
    Column(
        "period_seconds",
        &[
            "periodseconds",
            "timeinterval",
            "timestep",
            "timeperiod",
            "otpperiod",
            "totpperiod",
            "period",
            "interval",
            "intervalseconds",
            "refreshinterval",
            "intervall",
            "zeitintervall",
            "zeitschritt",
            "intervalle",
            "intervalo",
            "intervallo",
        ],
    ),
    Column(
        "counter",
        &["counter", "movingfactor", "eventcounter", "initialcounter", "hotpcounter", "zähler"],
    ),
    Column("label", &["label"]),
    Column("manufacturer", &["manufacturer", "hersteller"]),
    Column("model", &["model", "modell"]),
];
/// The columns that may contain a token's key.
pub(super) const KEYS: [&str; 3] = ["totp_key", "hotp_key", "key"];
/// The serial number that is printed on a token.
pub(super) const SERIAL: &[Column] = &[Column(
    "serial",
    &["serial", "serialnumber", "serialno", "serialnr", "seriennummer", "tokenserial", "sn"],
)];
/// The name of the server that authenticator apps show. It only helps to recognise a table.
const ISSUER: &[Column] = &[Column("issuer", &["issuer"])];

/// The tokens of a CSV file.
///
/// # Errors
/// When no line names the columns. A bad row is an item of its own, and does not stop the others.
pub fn read_tokens<R: Read>(file: R, reading: &Reading) -> Result<Rows<R, TokenRow>, RowError> {
    let mut seen = Serials::default();
    let parse = move |line: u64, row: &Row<'_>, flaw: Option<RowError>| {
        if let Some(flaw) = flaw {
            return Err(flaw);
        }
        let device = read_device(row)?.ok_or(RowError::NoKey)?;
        if device.serial.is_empty() {
            return Err(RowError::NoSerial);
        }
        seen.check(line, &device)?;
        Ok(TokenRow { username: row.get("username").map(str::to_owned), device })
    };
    Rows::open(file, reading.pages.clone(), &[SERIAL, NAME, TOKEN], Box::new(parse))
}

/// A user's authenticator app, which has no serial number.
pub(crate) struct AppRow {
    pub(crate) username: String,
    pub(crate) device: DeviceSpec,
    /// Our names of the columns in which the row has no value.
    pub(crate) absent: Vec<&'static str>,
}

/// The authenticator apps in a table. They are time-based, unless a row says otherwise.
pub(crate) fn read_app_tokens(text: &str) -> Result<Rows<&[u8], AppRow>, RowError> {
    let parse = |_: u64, row: &Row<'_>, flaw: Option<RowError>| {
        if let Some(flaw) = flaw {
            return Err(flaw);
        }
        let username = row.get("username").ok_or_else(|| bad("username", "a name", ""))?.to_owned();
        let is_stated = row.get("kind").is_some() || row.get("counter").is_some();
        let device =
            read_device_of(
                row,
                |row| if is_stated { read_kind(row) } else { Ok(DeviceKind::Totp) },
            )?;
        let columns = TOKEN.iter().map(|Column(name, _)| *name);
        let absent = columns.filter(|name| row.get(name).is_none()).collect();
        Ok(AppRow { username, device: device.ok_or(RowError::NoKey)?, absent })
    };
    Rows::open(text.as_bytes(), CodePages::default(), &[NAME, TOKEN], Box::new(parse))
}

/// Our names of the columns in a table of tokens with owners. Empty if `text` is no such table.
pub(crate) fn token_columns(text: &str) -> Vec<&'static str> {
    const KNOWN: Known = &[NAME, SERIAL, TOKEN, ISSUER];
    let mut records = RecordReader::new(Lines::new(text.as_bytes(), CodePages::default()));
    let columns = Columns::find(&mut records, &mut Titles::default(), KNOWN).ok();
    columns.into_iter().flat_map(|found| found.heading.columns).map(|(name, _)| name).collect()
}

/// The serial numbers of a file, with the keys and lines of their tokens. The node compares those of
/// one request only, and a file may need many.
#[derive(Default)]
struct Serials(BTreeMap<String, (Zeroizing<Vec<u8>>, u64)>);

impl Serials {
    /// Refuses a token if an earlier one has its number, and another key. The node says what is
    /// wrong with a key that cannot be read.
    fn check(&mut self, line: u64, device: &DeviceSpec) -> Result<(), RowError> {
        let Ok(spec) = device.clone().resolved() else { return Ok(()) };
        let Some(key) = spec.key.as_deref().and_then(|key| parse_key(key).ok()) else {
            return Ok(());
        };
        let (first, earlier) = self.0.entry(spec.serial).or_insert_with(|| (key.clone(), line));
        match is_same_key((first, spec.algorithm), (&key, spec.algorithm)) {
            true => Ok(()),
            false => Err(RowError::SerialTwice { serial: shown(&device.serial), line: *earlier }),
        }
    }
}

/// What a column of unknown name seems to say about passcodes, if all its `values` fit and one
/// of them is not what tokens have without it.
pub(super) fn unnamed(heading: &Heading, values: &[String]) -> Option<&'static str> {
    let is_one_of = |value: &str, known: &[u32]| {
        number::<u32>(value).is_some_and(|number| known.contains(&number))
    };
    type Fits<'a> = &'a dyn Fn(&str) -> bool;
    let tests: [(_, Fits<'_>, Fits<'_>); 3] = [
        ("digits", &|value| is_one_of(value, &[6, 7, 8]), &|value| is_one_of(value, &[6])),
        ("period_seconds", &|value| is_one_of(value, &[30, 60]), &|value| is_one_of(value, &[30])),
        ("algorithm", &|value| read_algorithm(value).is_some(), &|value| {
            read_algorithm(value) == Some(Algorithm::Sha1)
        }),
    ];
    let fits = |fits: Fits<'_>| values.iter().all(|value| fits(value));
    let found = tests.into_iter().find(|(column, is_any, is_usual)| {
        heading.place(column).is_none() && fits(is_any) && !fits(is_usual)
    });
    found.map(|(column, ..)| column)
}

/// The token that a row describes; `None` if it describes none.
pub(super) fn read_device(row: &Row<'_>) -> Result<Option<DeviceSpec>, RowError> {
    read_device_of(row, read_kind)
}

/// The same, where `kind_of` knows the kind if the column of the key does not name it.
fn read_device_of(
    row: &Row<'_>,
    kind_of: impl Fn(&Row<'_>) -> Result<DeviceKind, RowError>,
) -> Result<Option<DeviceSpec>, RowError> {
    let (kind, key) = match KEYS.map(|column| row.get(column)) {
        // Otherwise the row would be reported as done, and the token be missing.
        [None, None, None] if row.heading.has_keys() && row.get("serial").is_some() => {
            return Err(RowError::NoKey);
        }
        [None, None, None] => return Ok(None),
        [Some(key), None, None] => (DeviceKind::Totp, key),
        [None, Some(key), None] => (DeviceKind::Hotp, key),
        [None, None, Some(key)] => (kind_of(row)?, key),
        _ => return Err(RowError::TwoKeys),
    };
    let made = ["manufacturer", "model"].map(|column| row.text(column)).join(" ");
    let mut device = DeviceSpec::new(kind);
    device.key = Some(key.to_owned());
    device.serial = row.text("serial");
    device.label = row.get("label").unwrap_or(made.trim()).to_owned();
    if let Some(value) = row.get("algorithm") {
        device.algorithm = read_algorithm(value)
            .ok_or_else(|| bad("algorithm", "sha1, sha256 or sha512", value))?;
    }
    if let Some(value) = row.get("digits") {
        device.digits = number(value).ok_or_else(|| bad("digits", "6, 7 or 8", value))?;
    }
    if let Some(value) = row.get("period_seconds") {
        device.period_seconds =
            number(value).ok_or_else(|| bad("period_seconds", "30 or 60", value))?;
    }
    if let Some(value) = row.get("counter") {
        device.counter = number(value).ok_or_else(|| bad("counter", "a whole number", value))?;
    }
    Ok(Some(device))
}

/// The kind of a token whose key is in a column that does not name the kind.
fn read_kind(row: &Row<'_>) -> Result<DeviceKind, RowError> {
    let said = row.text("kind").to_ascii_lowercase();
    let is_said = |words: &[&str]| words.iter().any(|word| said.contains(word));
    let has = |column| row.get(column).is_some();
    match (is_said(&["totp", "time"]), is_said(&["hotp", "event", "counter"])) {
        (true, false) => Ok(DeviceKind::Totp),
        (false, true) => Ok(DeviceKind::Hotp),
        _ if has("period_seconds") && !has("counter") => Ok(DeviceKind::Totp),
        _ if has("counter") && !has("period_seconds") => Ok(DeviceKind::Hotp),
        _ => Err(RowError::NoKind),
    }
}

/// A number, with or without its unit: `30`, `30s`, `30 seconds`.
fn number<T: std::str::FromStr>(text: &str) -> Option<T> {
    text.trim_end_matches(|letter: char| letter.is_alphabetic() || letter == ' ').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";

    fn read(text: &str) -> Vec<(u64, Result<TokenRow, String>)> {
        let rows = read_tokens(text.as_bytes(), &Reading::default()).expect("a heading");
        rows.map(|(line, row)| (line, row.map_err(|error| error.to_string()))).collect()
    }

    #[test]
    fn the_table_that_makers_write_for_a_cloud_is_read() {
        let rows = read(&format!(
            "upn,serial number,secret key,time interval,manufacturer,model\r\n\
             jo@example.org,1001,{KEY},60,Acme,One\r\n"
        ));
        let (2, Ok(row)) = &rows[0] else { panic!("{:?}", rows[0].1.as_ref().err()) };
        let device = &row.device;
        assert_eq!(row.username.as_deref(), Some("jo@example.org"));
        assert_eq!((device.kind, device.period_seconds), (DeviceKind::Totp, 60));
        assert_eq!((&*device.serial, &*device.label), ("1001", "Acme One"));
        assert_eq!(device.key.as_deref(), Some(KEY));
    }

    #[test]
    fn the_kind_of_a_token_is_not_guessed() {
        let kind = |heading: &str, value: &str| {
            let rows = read(&format!("serial,seed,{heading}\n1,{KEY},{value}\n"));
            rows.into_iter().next().and_then(|(_, row)| Some(row.ok()?.device.kind))
        };
        assert_eq!(kind("period", "30 s"), Some(DeviceKind::Totp));
        assert_eq!(kind("counter", "0"), Some(DeviceKind::Hotp));
        assert_eq!(kind("type", "OATH-HOTP"), Some(DeviceKind::Hotp));
        assert_eq!(kind("type", "Time based"), Some(DeviceKind::Totp));
        assert_eq!(kind("colour", "blue"), None);
    }

    #[test]
    fn a_serial_number_that_a_spreadsheet_has_rounded_is_refused() {
        let text =
            format!("serial;totp_key;period_seconds\r\n2,60022E+12;{KEY};60\r\n12E4;{KEY};60\r\n");
        let rows = read(&text);
        let (2, Err(error)) = &rows[0] else { panic!("refused") };
        assert!(error.starts_with("serial was rounded to \"2,60022E+12\""), "{error}");
        assert!(rows[1].1.is_ok(), "hexadecimal digits are nothing odd");
    }

    #[test]
    fn how_passcodes_are_made_is_known_by_many_names_and_never_passed_over() {
        for heading in ["Intervall;Stellen;Hash", "timestep;otplen;algo", "Period;Code digits;HMAC"]
        {
            let rows = read(&format!("serial;totp_key;{heading}\n1;{KEY};60;8;SHA256\n"));
            let device = &rows[0].1.as_ref().expect("a token").device;
            let said = (device.period_seconds, device.digits, device.algorithm);
            assert_eq!(said, (60, 8, Algorithm::Sha256), "{heading}");
        }
        let open = |heading: &str, values: [&str; 2]| {
            let [one, two] = values;
            let text = format!("serial;totp_key;{heading}\n1;{KEY};{one}\n2;{KEY};{two}\n");
            read_tokens(text.as_bytes(), &Reading::default()).err().map(|error| error.to_string())
        };
        for (values, meaning) in
            [(["8", "6"], "digits"), (["", "60 s"], "period_seconds"), (["SHA256"; 2], "algorithm")]
        {
            let error = open("Gruppe 1", values).expect("refused");
            let said = format!("column \"Gruppe 1\" appears to contain the tokens' {meaning}");
            assert!(error.starts_with(&said), "{error}");
        }
        for values in [["6", "6"], ["30", "30"], ["8", "9"], ["", ""], ["blue", "8"]] {
            assert_eq!(open("Box", values), None, "{values:?}");
        }
        assert_eq!(open("digits;Box", ["6;8", "6;8"]), None, "the digits are known");
    }

    #[test]
    fn two_keys_under_one_serial_number_are_found_however_far_apart() {
        let other = "MFRGGZDFMZTWQ2LKNNWG23TPOBYXE43U";
        let rows = read(&format!("serial,totp_key\n1,{KEY}\n2,{KEY}\n1,{KEY}=\n1,{other}\n"));
        assert!(rows[..3].iter().all(|(_, row)| row.is_ok()));
        let error = rows[3].1.as_ref().err().expect("refused");
        assert!(error.starts_with("serial number \"1\" is already used on line 2"), "{error}");
    }

    #[test]
    fn numbers_are_read_as_programs_and_input_methods_write_them() {
        let serial = |text: &str| {
            let rows = read(&format!("serial;totp_key;digits\n{text};{KEY};8.0\n"));
            let (_, row) = rows.into_iter().next().expect("a row");
            row.map(|row| (row.device.serial, row.device.digits))
        };
        for (text, expected) in [
            ("260022001001.0", "260022001001"),
            ("２６００２２００１００１", "260022001001"),
            ("0012.345", "0012.345"),
            ("12.345", "12.345"),
            ("FT-100.0", "FT-100.0"),
        ] {
            assert_eq!(serial(text), Ok((expected.to_owned(), 8)));
        }
        for text in ["260,022,001,001", "260.022.001.001", "260\u{202f}022\u{202f}001", "1,234"] {
            let error = serial(text).expect_err("refused");
            assert!(error.contains("thousands separators"), "{error}");
        }
    }
}
