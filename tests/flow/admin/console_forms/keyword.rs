//! Finds the boxes of a page into which somebody would have to type a keyword, a list of names, or a
//! number without its unit.

use watchword_api::Permission;

use crate::harness::Html;

/// Words of the API and the command line.
const KEYWORDS: &str = "any none all auto yes no true false on off local app call text reply totp hotp \
                        passkey recovery questions disabled undelivered unenrolled tls starttls";
const UNITS: [&str; 5] = ["milliseconds", "seconds", "minutes", "hours", "days"];
/// The types of inputs into which one can type anything.
const TYPED: [&str; 6] = ["", "text", "search", "email", "tel", "url"];

/// A box into which one can type anything.
pub(super) struct TextBox {
    pub(super) name: String,
    pub(super) value: String,
    /// Its label, with the hint.
    pub(super) words: String,
}

impl TextBox {
    /// Those of a page. The search box of a picker only finds what can then be chosen.
    pub(super) fn all(page: &Html) -> Vec<Self> {
        let labels = page.all("label");
        let of = |element: &Html, value| {
            let label = labels.iter().find(|label| label.get("for") == element.get("id"));
            // The key of a setting stands behind its hint, in small print.
            let label = label.and_then(|label| label.0.split("<code>").next()).unwrap_or_default();
            let words = Html(label.to_owned()).text() + " " + &element.get("placeholder");
            Self { name: element.get("name"), value, words }
        };
        let inputs = page.all("input");
        let inputs = inputs.iter().filter(|input| TYPED.contains(&input.get("type").as_str()));
        let inputs = inputs.filter(|input| !input.get("name").ends_with("-search"));
        let areas = page.all("textarea");
        let areas = areas.iter().map(|area| of(area, area.content()));
        inputs.map(|input| of(input, input.get("value"))).chain(areas).collect()
    }

    /// What it asks for, if a real control should.
    pub(super) fn fault(&self) -> Option<&'static str> {
        let (value, words) = (self.value.trim(), &self.words);
        let parts: Vec<_> = value.split([',', '\n']).map(str::trim).collect();
        let is_name = |part: &&str| {
            part.starts_with(char::is_alphabetic)
                && part.chars().all(|one| one.is_alphanumeric() || "-_".contains(one))
        };
        let items = words.replace(" or ", ",").replace(" of ", ",").replace(" as ", ",");
        let items = items.replace(". ", ",");
        let items =
            items.split([',', ':', ';']).map(|item| item.trim().trim_end_matches(['.', '…']));
        let digits = value.trim_end_matches(['m', 's', 'h', 'd']);
        if parts.iter().any(|part| part.split(':').next().is_some_and(is_keyword))
            || items.clone().filter(|item| is_keyword(item)).count() > 1
            || items.clone().any(is_permission)
            || words.split(' ').any(is_placeholder)
        {
            Some("a keyword")
        } else if parts.len() > 1 && parts.iter().all(is_name) || words.contains("commas") {
            Some("a list of names")
        } else if (1..=9).contains(&digits.len()) && digits.bytes().all(|it| it.is_ascii_digit())
            || UNITS.iter().any(|unit| words.to_lowercase().contains(&format!("in {unit}")))
        {
            Some("a number without its unit")
        } else {
            None
        }
    }
}

/// The names of the boxes for numbers that have no unit beside them. A port has none.
pub(super) fn numbers_without_unit(page: &Html) -> Vec<String> {
    let numbers = page.all("input").into_iter().filter(|input| input.get("type") == "number");
    let has_unit = |input: &Html| {
        let behind = page.0.split_once(&format!("{}>", input.0)).unwrap_or_default().1;
        let unit = behind.strip_prefix("<span aria-hidden=\"true\">");
        unit.is_some_and(|unit| !unit.starts_with('<'))
    };
    let names = numbers.filter(|input| !has_unit(input)).map(|input| input.get("name"));
    names.filter(|name| !name.ends_with("port")).collect()
}

fn is_keyword(word: &str) -> bool {
    KEYWORDS.split_whitespace().any(|one| one == word) || is_permission(word)
}

fn is_permission(word: &str) -> bool {
    Permission::ALL.iter().any(|one| one.name() == word)
}

/// Whether it describes a syntax, as `unenrolled:DATE` and `HOST:PORT` do.
fn is_placeholder(word: &str) -> bool {
    let behind = word.split_once([':', '=']).unwrap_or_default().1.trim_end_matches(['.', ',']);
    behind.len() > 2 && behind.bytes().all(|byte| byte.is_ascii_uppercase())
}

#[test]
fn the_boxes_of_the_last_release_are_found() {
    for (hint, value, fault) in [
        ("any, none, or some of app, call, text, totp", "", Some("a keyword")),
        ("", "any", Some("a keyword")),
        ("", "unenrolled:2027-02-01", Some("a keyword")),
        ("Or unenrolled:DATE.", "", Some("a keyword")),
        ("HOST:PORT", "", Some("a keyword")),
        ("Such as users.see.", "", Some("a keyword")),
        ("", "logins.decide", Some("a keyword")),
        ("", "sales, board", Some("a list of names")),
        ("Directories, with commas between.", "", Some("a list of names")),
        ("", "120000", Some("a number without its unit")),
        ("", "5s", Some("a number without its unit")),
        ("In milliseconds.", "", Some("a number without its unit")),
        ("The name in the app and in texts.", "Office VPN", None),
        ("One a line.", "192.0.2.1, 192.0.2.2", None),
    ] {
        let label = format!(r#"<label for="a">Field <span class="hint">{hint}</span></label>"#);
        for control in [
            format!(r#"<input id="a" name="a" type="text" value="{value}">"#),
            format!(r#"<textarea id="a" name="a">{value}</textarea>"#),
        ] {
            let boxes = TextBox::all(&Html(label.clone() + &control));
            let faults: Vec<_> = boxes.iter().map(TextBox::fault).collect();
            assert_eq!(faults, [fault], "{hint} {control}");
        }
    }
}
