//! The names, groups and phones of people in tables.

use watchword_api::{Country, PhoneSpec, parse_phone};
use watchword_base::list::{self, Item};
use watchword_core::user::device::Contact;

use super::cell::{has_word, shown};
use super::{Row, RowError, bad};

/// Signs that separate names or columns. They are in no user name.
const NO_NAME: [char; 3] = [';', '|', '<'];
/// Names or groups in one field. A node takes far fewer, and says how many.
const ITEMS_MAX: usize = 1_000;
/// Words at the beginning of the last line of a list, which counts the others.
const SUMS: &str = "total totals subtotal sum summe gesamt gesamtsumme anzahl count somme \
    totale suma";

/// Refuses a user name that is several names, or none: nobody would miss the people in it.
pub(super) fn check_name(row: &Row<'_>) -> Result<(), RowError> {
    let name = row.text("username");
    check_one(&name)?;
    let is_lone = || {
        let others = row.heading.columns.iter().filter(|(column, _)| *column != "username");
        others.clone().count() > 0 && others.clone().all(|(column, _)| row.get(column).is_none())
    };
    let word = name.split([' ', ':']).next().unwrap_or_default().to_lowercase();
    let is_sum = has_word(SUMS, &word)
        && (word.len() == name.len() || name.contains(':'))
        && !row.heading.is_own_export();
    // `Former staff;;` is a heading within the table.
    match name.starts_with(['(', '#']) || is_sum || (name.contains(' ') && is_lone()) {
        true => Err(RowError::Remark(shown(&name))),
        false => Ok(()),
    }
}

/// Refuses a text that is not one name.
fn check_one(name: &str) -> Result<(), RowError> {
    // A distinguished name has commas, too.
    let comma = (name.contains(',') && !name.contains('=')).then_some(',');
    match name.chars().find(|letter| NO_NAME.contains(letter)).or(comma) {
        Some(sign) => Err(RowError::SeveralNames { name: shown(name), sign }),
        None => Ok(()),
    }
}

/// Further names of the user.
pub(super) fn read_aliases(row: &Row<'_>) -> Result<Vec<String>, RowError> {
    let names = items(row, "aliases")?;
    names.iter().filter(|name| !name.is_quoted).try_for_each(|name| check_one(&name.text))?;
    Ok(names.into_iter().map(|name| name.text).collect())
}

/// The groups of the user. If other signs than semicolons separated them, they would become one
/// group, and none of the rules for each of them would hold.
pub(super) fn read_groups(row: &Row<'_>) -> Result<Vec<String>, RowError> {
    let groups = items(row, "groups")?;
    // Only semicolons separate groups where one stands behind the last.
    let is_told = row.text("groups").ends_with(';');
    let is_unclear = |group: &&Item| {
        // Where semicolons separate the groups, `Sales, east` is a name.
        let text = if groups.len() > 1 || row.heading.is_own_export() {
            group.text.replace(", ", "")
        } else {
            group.text.clone()
        };
        !is_told && !group.is_quoted && text.contains([',', '|']) && !is_distinguished(&group.text)
    };
    if let Some(group) = groups.iter().find(is_unclear) {
        return Err(RowError::Groups(shown(&group.text)));
    }
    Ok(groups.into_iter().map(|group| group.text).collect())
}

/// The names in a field that holds a list.
fn items(row: &Row<'_>, column: &'static str) -> Result<Vec<Item>, RowError> {
    let items: Vec<_> = list::read(&row.text(column)).take(ITEMS_MAX + 1).collect();
    if items.len() > ITEMS_MAX {
        return Err(RowError::LongList { column, limit: ITEMS_MAX });
    }
    Ok(items)
}

/// Whether the text is one distinguished name (RFC 4514), such as `CN=vpn,DC=example,DC=org`.
fn is_distinguished(text: &str) -> bool {
    let text = text.replace("\\,", "");
    let mut kinds = text.split(',').map(|part| part.split_once('=').map(|(kind, _)| kind.trim()));
    let is_domain = |kind: &str| kind.eq_ignore_ascii_case("dc");
    // What follows a domain is another name.
    let mut has_domain = false;
    kinds.all(|kind| {
        kind.is_some_and(|kind| {
            let is_one = !has_domain || is_domain(kind);
            has_domain |= is_domain(kind);
            is_one
        })
    })
}

/// The user's phone. A country of its own goes before the one that the administrator has named.
pub(super) fn read_phone(
    row: &Row<'_>,
    country: Option<Country>,
) -> Result<Option<PhoneSpec>, RowError> {
    let Some(number) = row.get("phone") else { return Ok(None) };
    let contact = match row.get("phone_by") {
        None | Some("text") => Contact::Text,
        Some("call") => Contact::Call,
        Some("reply") => Contact::Reply,
        Some(value) => return Err(bad("phone_by", "text, reply or call", value)),
    };
    let (number, country) = match row.get("country_code").filter(|_| !names_country(number)) {
        Some(code) => with_code(number, code)?,
        None => (number.to_owned(), country),
    };
    let (extension, label) = (String::new(), String::new());
    let spec = PhoneSpec { number, extension, contact, label };
    let phone = parse_phone(&spec, country).map_err(|error| RowError::Phone(error.to_string()))?;
    let (number, extension) = (phone.number.to_string(), phone.extension.to_string());
    Ok(Some(PhoneSpec { number, extension, ..spec }))
}

fn names_country(number: &str) -> bool {
    number.starts_with('+') || number.starts_with("00")
}

/// A number with its country's code from another column: `44`, `+44`, `0044` or `GB`.
fn with_code(number: &str, code: &str) -> Result<(String, Option<Country>), RowError> {
    if let Ok(country) = code.parse::<Country>() {
        return Ok((number.to_owned(), Some(country)));
    }
    let digits = code.trim_start_matches(['+', '0']);
    let is_code =
        (1..=3).contains(&digits.len()) && digits.chars().all(|digit| digit.is_ascii_digit());
    match is_code {
        true => Ok((format!("+{digits} {number}"), None)),
        false => Err(bad("country_code", "a country code, such as 44 or GB", code)),
    }
}

#[cfg(test)]
mod tests {
    use super::super::Reading;
    use super::super::user::{read_rows, tests::rows};

    fn groups(field: &str) -> Result<Vec<String>, String> {
        let rows = rows(&format!("username,groups\njo,\"{field}\"\n"));
        rows.into_iter().next().expect("a row").1.map(|row| row.user.groups)
    }

    #[test]
    fn several_groups_never_become_one() {
        let owned = |groups: &[&str]| groups.iter().map(|group| (*group).to_owned()).collect();
        for (field, expected) in [
            ("vpn;admins", &["vpn", "admins"][..]),
            ("Sales, EMEA;", &["Sales, EMEA"]),
            ("CN=Doe\\, Jo,OU=a,DC=example,DC=org", &["CN=Doe\\, Jo,OU=a,DC=example,DC=org"]),
            ("CN=a,DC=org;CN=b,DC=org", &["CN=a,DC=org", "CN=b,DC=org"]),
            ("NULL", &[]),
            ("Sales, east;staff", &["Sales, east", "staff"]),
            ("\"\"x;a\"\";\"\"a,b\"\"", &["x;a", "a,b"]),
        ] {
            assert_eq!(groups(field), Ok(owned(expected)), "{field}");
        }
        for field in ["vpn,admins", "vpn|admins", "vpn;a,b", "CN=a,DC=org,CN=b,DC=org"] {
            let error = groups(field).expect_err(field);
            assert!(error.contains("separate groups with semicolons"), "{error}");
        }
        for field in ["#NV", "System.Object[]"] {
            let error = groups(field).expect_err(field);
            assert!(error.starts_with("groups contains the export error"), "{error}");
        }
    }

    #[test]
    fn what_names_no_user_adds_none() {
        let text = "username;full_name;groups\nakoch,anna;;\nwolf|bert;;\nAnna <a@example.org>;;\n\
                    Summe;2;\nTotal users: 2;;\n(2 rows affected);;\n#akoch;Anna;\nFormer staff;;\n\
                    #NV;Bert;\n(null);Cid;\nak;Anna;\n\"alice,ou=people\";;\njo doe;Jo;\n";
        let rows = rows(text);
        let good: Vec<_> =
            rows.iter().filter(|(_, row)| row.is_ok()).map(|(line, _)| *line).collect();
        assert_eq!(good, [12, 13, 14]);
        let error = |line: usize| rows[line - 2].1.as_ref().err().map_or("", String::as_str);
        assert!(error(2).contains("contains ','"), "{}", error(2));
        assert!(error(5).starts_with("\"Summe\" appears to be a comment"), "{}", error(5));
        assert_eq!(error(11), "the username is empty");
    }

    #[test]
    fn a_country_in_a_column_of_its_own_belongs_to_the_number() {
        let read = |heading: &str, code: &str, number: &str| {
            let text = format!("username,{heading},Phone\njo,{code},{number}\n");
            let reading = Reading { country: "us".parse().ok(), ..Reading::default() };
            let mut rows = read_rows(text.as_bytes(), &reading).expect("a heading");
            let (_, row) = rows.next().expect("a row");
            row.ok().and_then(|row| row.phone).map(|phone| phone.number)
        };
        let london = Some("+442079460958".to_owned());
        for code in ["44", "+44", "0044", "44.0", "GB"] {
            assert_eq!(read("Country Code", code, "2079460958"), london, "{code}");
        }
        assert_eq!(read("Country Code", "44", "020 7946 0958"), london);
        assert_eq!(read("Country Code", "1", "+44 20 7946 0958"), london);
        assert_eq!(read("Country Code", "", "2025550123"), Some("+12025550123".to_owned()));
        assert_eq!(read("Country Code", "Britain", "2079460958"), None);
        // Active Directory numbers countries in another way.
        assert_eq!(read("countryCode", "250", "2025550123"), Some("+12025550123".to_owned()));
    }
}
