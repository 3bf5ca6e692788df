//! The columns of a table that describe users.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Read;

use watchword_api::{Country, ImportRow, UserSpec};
use watchword_core::language::Language;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;

use super::access::is_disabled;
use super::attribute::read_attributes;
use super::end_date::read_end_date;
use super::heading::{ACCESS, Column};
use super::password::read_password;
use super::person::{check_name, read_aliases, read_groups, read_phone};
use super::token::{SERIAL, TOKEN, read_device};
use super::{Reading, Row, RowError, Rows, bad};

/// Domains with a user of the same name. Each row is compared with all of them.
const NAMESAKES_MAX: usize = 1_000;
/// The bytes of all usernames in a file. They stay in memory, to find users who occur twice.
const NAMES_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The user's name. Names of accounts come before mail addresses, because addresses change. Columns
/// that may as well hold a full name or a number come last.
pub(super) const NAME: &[Column] = &[Column(
    "username",
    &[
        "username",
        "samaccountname",
        "login",
        "loginname",
        "logonname",
        "userlogonname",
        "accountname",
        "uid",
        "benutzername",
        "anmeldename",
        "kennung",
        "identifiant",
        "userprincipalname",
        "upn",
        "userid",
        "user",
        "account",
        "benutzer",
        "utilisateur",
        "usuario",
        "utente",
    ],
)];
pub(super) const PERSON: &[Column] = &[
    Column("full_name", &["fullname", "displayname", "name", "cn", "anzeigename"]),
    Column("first_name", &["firstname", "givenname", "forename", "vorname", "prénom", "prenom"]),
    Column(
        "last_name",
        &[
            "lastname",
            "surname",
            "familyname",
            "sn",
            "nachname",
            "familienname",
            "nomdefamille",
            "nom",
        ],
    ),
    Column("mail", &["mail", "email", "emailaddress", "mailaddress", "emailadresse", "courriel"]),
    Column("aliases", &["aliases", "alias", "othernames", "loginnames"]),
    Column("groups", &["groups", "group", "gruppen", "gruppe", "groupes"]),
    Column("language", &["language", "preferredlanguage", "sprache", "langue"]),
    Column("password", &["password"]),
    Column("password_hash", &["passwordhash"]),
    Column("mschap", &["mschap"]),
    Column("nt_hash", &["nthash"]),
    Column(ACCESS, &[]),
    // `Telephone` is the phone on the desk, which gets no texts.
    Column(
        "phone",
        &[
            "mobile",
            "mobilephone",
            "mobilenumber",
            "cell",
            "cellphone",
            "mobil",
            "handy",
            "phone",
            "phonenumber",
        ],
    ),
    Column("phone_by", &["phoneby"]),
    Column(
        "country_code",
        &[
            "countrycode",
            "phonecountrycode",
            "countrycallingcode",
            "countryprefix",
            "landesvorwahl",
        ],
    ),
];

/// The users in a CSV file.
///
/// # Errors
/// When no line names the columns. A bad row is an item of its own, and does not stop the others.
pub fn read_rows<R: Read>(file: R, reading: &Reading) -> Result<Rows<R, ImportRow>, RowError> {
    let country = reading.country;
    // The line of each user, and a hash of its content, by the name without the domain.
    let mut seen: BTreeMap<UserName, Vec<(FullName, u64, u64)>> = BTreeMap::new();
    let mut names_bytes = 0;
    let parse = move |line: u64, row: &Row<'_>, mut flaw: Option<RowError>| {
        let typed = row.text("username");
        let name = FullName::canonical(&typed);
        names_bytes += if name.is_ok() { typed.len() } else { 0 };
        if names_bytes > NAMES_BYTES_MAX {
            return Err(RowError::NamesTooLong);
        }
        // A bad row holds its name, too: the next one with it may be about somebody else, who would
        // get the account.
        let earlier = name.as_ref().ok().and_then(|name| {
            let mut said = DefaultHasher::new();
            row.fields.hash(&mut said);
            let said = said.finish();
            // Nearly every name occurs once, and a file may have a million.
            let namesakes =
                seen.entry(name.bare().clone()).or_insert_with(|| Vec::with_capacity(1));
            let earlier = namesakes.iter().find(|(other, ..)| other.may_be(name));
            let earlier = earlier.map(|(_, line, earlier)| (*line, *earlier == said));
            if earlier.is_none() && namesakes.len() == NAMESAKES_MAX {
                flaw.get_or_insert(RowError::Namesakes(NAMESAKES_MAX));
            } else if earlier.is_none() {
                namesakes.push((name.clone(), line, said));
            }
            earlier
        });
        if let Some(flaw) = flaw {
            return Err(flaw);
        }
        let name = name?;
        check_name(row)?;
        let user = parse_row(row, country)?;
        match earlier {
            // After somebody has joined two lists, some rows are there twice. That does no harm.
            None | Some((_, true)) => Ok(user),
            Some((line, false)) => {
                let name = name.bare().as_str().to_owned();
                Err(RowError::UserTwice { name, line })
            }
        }
    };
    Rows::open(file, reading.pages.clone(), &[NAME, PERSON, SERIAL, TOKEN], Box::new(parse))
}

fn parse_row(row: &Row<'_>, country: Option<Country>) -> Result<ImportRow, RowError> {
    let names = [row.text("first_name"), row.text("last_name")].join(" ");
    let secret = |column| row.secret(column).map(str::to_owned);
    let user = UserSpec {
        username: row.text("username"),
        aliases: read_aliases(row)?,
        full_name: row.get("full_name").unwrap_or(names.trim()).to_owned(),
        mail: row.text("mail"),
        attributes: read_attributes(row)?,
        groups: read_groups(row)?,
        valid_until: read_end_date(row)?,
        language: row.get("language").map(read_language).transpose()?,
        password: read_password(row)?,
        password_temporary: false,
        password_hash: secret("password_hash"),
        mschap: row.is("mschap")?.unwrap_or_default(),
        nt_hash: secret("nt_hash"),
        disabled: is_disabled(row)?,
    };
    Ok(ImportRow { user, device: read_device(row)?, phone: read_phone(row, country)? })
}

/// The language in `value`, without a region: `de` for `de-AT`.
fn read_language(value: &str) -> Result<String, RowError> {
    let language = value.split(['-', '_']).next().unwrap_or_default().to_ascii_lowercase();
    match language.parse::<Language>() {
        Ok(_) => Ok(language),
        Err(_) => Err(bad("language", "a two-letter code, such as en", value)),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::*;
    use watchword_api::DeviceKind;

    fn rows_of(text: &[u8]) -> Vec<(u64, Result<ImportRow, String>)> {
        let reading = Reading { country: "de".parse().ok(), ..Reading::default() };
        let rows = read_rows(text, &reading).expect("a heading");
        rows.map(|(line, row)| (line, row.map_err(|error| error.to_string()))).collect()
    }

    /// The rows of a table with their lines, read in Germany.
    pub(in super::super) fn rows(text: &str) -> Vec<(u64, Result<ImportRow, String>)> {
        rows_of(text.as_bytes())
    }

    #[test]
    fn a_row_becomes_a_user_with_a_device() {
        let text = "username,full_name,groups,totp_key,digits\n\
                    jo,\"Jo, the first\", vpn ; staff ,GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ,8\n";
        let rows = rows(text);
        let (2, Ok(row)) = &rows[0] else { panic!("line 2 is a row") };
        assert_eq!(row.user.full_name, "Jo, the first");
        assert_eq!(row.user.groups, ["vpn", "staff"]);
        let device = row.device.as_ref().expect("device");
        assert_eq!((device.kind, device.digits), (DeviceKind::Totp, 8));
    }

    #[test]
    fn bad_rows_are_named_by_the_line_that_an_editor_shows_and_end_nothing() {
        let text = "username;full_name\r\nq2;Ann\r\nq3;Ben;extra\r\nq4\r\nq5;\"two\r\nlines\"\r\n\r\n\
                    q8;Cid\r\nq9 ;Dot\r\n;Nobody\r\nq2;Again\r\nq12;\"open quote\r\nq13;lost?\r\nQ8;Cid\r\nq2;Ann\r\n";
        let errors =
            rows(text).into_iter().map(|(line, row)| (line, row.err().unwrap_or_default()));
        let expected = [
            (2, ""),
            (3, "expected 2 fields, found 3"),
            (4, "expected 2 fields, found 1"),
            (5, ""),
            (8, ""),
            (9, ""),
            (10, "the username is empty"),
            (
                11,
                "user \"q2\" already appears on line 2; to add a second token, use the token import",
            ),
            (12, "missing closing quotation mark"),
            (13, ""),
            (
                14,
                "user \"q8\" already appears on line 8; to add a second token, use the token import",
            ),
            (15, ""),
        ];
        assert_eq!(
            errors.collect::<Vec<_>>(),
            expected.map(|(line, error)| (line, error.to_owned()))
        );
    }

    #[test]
    fn a_bad_row_keeps_its_name_from_other_people() {
        for bad in ["Imran;0171 222", "Imran;;;x", "\"Imran;", "Im\u{fffd}ran;"] {
            let rows =
                rows(&format!("username;first_name;phone\nkhan;{bad}\nKhan;Sara;\nskhan;Sara;\n"));
            let good: Vec<_> = rows.iter().map(|(line, row)| (*line, row.is_ok())).collect();
            assert_eq!(good, [(2, false), (3, false), (4, true)], "{bad}");
            let error = rows[1].1.as_ref().err().expect("refused");
            assert!(error.starts_with("user \"khan\" already appears on line 2"), "{error}");
        }
    }

    #[test]
    fn fields_that_do_not_fit_are_named() {
        let text = "username,digits,hotp_key,totp_key\na,x,K,\nc,6,K,K\nf,,,\n";
        let errors: Vec<_> = rows(text).into_iter().map(|(_, row)| row.err()).collect();
        let expected = [
            "digits must be 6, 7 or 8, not \"x\"",
            "specify either totp_key or hotp_key, not both",
        ];
        assert_eq!(errors[..2], expected.map(|error| Some(error.to_owned())));
        assert_eq!(errors[2], None);
    }

    #[test]
    fn a_table_without_names_for_its_columns_is_refused() {
        for heading in ["", "full_name\n", "username,username\n", "jo,Jo\nmo,Mo\n"] {
            assert!(read_rows(heading.as_bytes(), &Reading::default()).is_err(), "{heading:?}");
        }
    }

    #[test]
    fn tables_are_read_as_programs_save_them() {
        let utf_16 = |text: &str| {
            let units = std::iter::once(0xfeff).chain(text.encode_utf16());
            units.flat_map(u16::to_le_bytes).collect::<Vec<_>>()
        };
        let table = "User Name\tFull Name\tOffice\r\nmue\tMüller\tBerlin\r\n";
        for bytes in [
            table.as_bytes().to_vec(),
            format!("\u{feff}{table}").into_bytes(),
            utf_16(table),
            table.replace("\r\n", "\r").into_bytes(),
            b"sep=;\r\nUser Name;Full Name;Office;\r\nmue;M\xfcller;Berlin;\r\n".to_vec(),
            "#TYPE System.Object\n\"SamAccountName\",\"Name\"\n\"mue\",\"Müller\"\n".into(),
            "Staff of 2026;;\n;;\nlogin;GivenName;Surname\n-----;---;---\n;;\nmue;;Müller\n".into(),
            "username|full_name\n--------|---------\nmue|Müller\n".into(),
        ] {
            let rows = rows_of(&bytes);
            let said = String::from_utf8_lossy(&bytes);
            let [(_, Ok(row))] = &rows[..] else { panic!("{said}: {} rows", rows.len()) };
            assert_eq!((&*row.user.username, &*row.user.full_name), ("mue", "Müller"), "{said}");
        }
    }

    #[test]
    fn what_is_not_used_is_named_once() {
        let text = "Staff\n\nOffice;username;Floor;username2;\n1;jo;2;3;\n1;mo;2;3;\n";
        let rows = read_rows(text.as_bytes(), &Reading::default()).expect("a heading");
        let expected =
            ["skipped 1 line above the header row", "ignored columns: Office, Floor, username2"];
        assert_eq!(rows.notes(), expected);
        assert_eq!(rows.filter(|(_, row)| row.is_ok()).count(), 2);
    }

    #[test]
    fn a_serial_number_alone_is_no_token_and_that_is_said() {
        let with_keys = rows("username,serial,totp_key\njo,1001,\nmo,,\n");
        let errors = with_keys.into_iter().map(|(_, row)| row.err());
        let missing = Some("a token requires totp_key or hotp_key".to_owned());
        assert_eq!(errors.collect::<Vec<_>>(), [missing, None]);
        let text = "username,Serial No\njo,1001\n";
        let rows = read_rows(text.as_bytes(), &Reading::default()).expect("a heading");
        assert_eq!(rows.notes(), ["ignored columns: Serial No"]);
        assert_eq!(rows.filter(|(_, row)| row.is_ok()).count(), 1);
    }

    #[test]
    fn a_password_is_taken_as_it_stands() {
        let rows = rows("username,password\nｊｏ,１２.0\n");
        let row = rows[0].1.as_ref().expect("a row");
        assert_eq!((&*row.user.username, row.user.password.as_deref()), ("jo", Some("１２.0")));
    }

    #[test]
    fn what_directories_and_spreadsheets_write_means_the_same() {
        let text = "SamAccountName,Enabled,Mobile,language\n\
                    jo,False,0171 2345678,de-DE\nmo,WAHR,'+49 171 2345678,\nlo,,\"=\"\"0049 171 2345678\"\"\",\nno,,NULL,\n";
        let rows: Vec<_> = rows(text).into_iter().map(|(_, row)| row.expect("a row")).collect();
        assert_eq!(
            rows.iter().map(|row| row.user.disabled).collect::<Vec<_>>(),
            [true, false, false, false]
        );
        let numbers = rows.iter().map(|row| row.phone.as_ref().map(|phone| &*phone.number));
        let number = Some("+491712345678");
        assert_eq!(numbers.collect::<Vec<_>>(), [number, number, number, None]);
        assert_eq!(rows[0].user.language.as_deref(), Some("de"));
    }

    #[test]
    fn columns_are_separated_as_spreadsheets_do_it() {
        for text in [
            "username,groups,full_name\njo,vpn;staff,\"One, Jo\"\n",
            "username;groups;full_name\njo;\"vpn;staff\";One, Jo\n",
            "username\tgroups\tfull_name\njo\tvpn;staff\tOne, Jo\n",
        ] {
            let rows = rows(text);
            let (2, Ok(row)) = &rows[0] else { panic!("line 2 is a row") };
            assert_eq!(row.user.groups, ["vpn", "staff"]);
            assert_eq!(row.user.full_name, "One, Jo");
        }
    }

    proptest! {
        #[test]
        fn reading_never_panics(bytes in any::<Vec<u8>>()) {
            if let Ok(rows) = read_rows(bytes.as_slice(), &Reading::default()) {
                rows.for_each(drop);
            }
            let with_header = [b"username,digits,totp_key\n".as_slice(), &bytes].concat();
            if let Ok(rows) = read_rows(with_header.as_slice(), &Reading::default()) {
                rows.for_each(drop);
            }
        }
    }
}
