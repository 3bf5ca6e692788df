//! Compares each language file with the sources of the pages, the app and the emails.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::pattern::Pattern;
use super::{FILES, LanguageFile, Table, Translation};

/// The English texts that the sources have for one table.
type Said = BTreeSet<String>;

/// What a translation must have in common with its English text.
type Placeholders = fn(&str) -> Vec<&str>;

#[test]
fn every_language_says_everything_and_nothing_else() {
    let read = |file: &str| toml::from_str::<LanguageFile>(file).expect("a language file");
    let prompts: Said = read(Translation::or_english("en").file()).prompts.into_keys().collect();
    let (pages, app, emails) = (said_in_pages(), said_in_app(), said_in_emails());
    assert!([&pages, &app, &emails].iter().all(|said| said.len() > 60), "texts were not found");

    let mut found = Vec::new();
    for &(code, file) in FILES {
        let file = read(file);
        assert!(code.len() == 2 && !file.name.is_empty(), "{code} needs two letters and a name");
        // The sources are the English version.
        let nothing = Said::new();
        let [pages, app, emails] =
            [&pages, &app, &emails].map(|said| if code == "en" { &nothing } else { said });
        for (table, lines) in [
            ("pages", gaps(pages, &file.pages, in_order)),
            ("prompts", gaps(&prompts, &file.prompts, in_order)),
            ("app", gaps(app, &file.app, in_any_order)),
            ("emails", gaps(emails, &file.emails, in_any_order)),
        ] {
            found.extend(lines.iter().map(|line| format!("{code}.toml [{table}] {line}")));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn a_text_of_the_pages_is_translated_with_its_values() {
    let german = Translation::of("de").expect("German");
    for (english, expected) in [
        ("Your PIN must have 6 to 16 digits.", "Ihre PIN muss 6 bis 16 Ziffern haben."),
        ("{n} left", "{n} übrig"),
        ("nobody has translated {this 7", "nobody has translated {this 7"),
    ] {
        assert_eq!(german.say(english), expected);
    }
    let said = german
        .say("\"030 12\" is not a valid phone number. Check the digits and the country code.");
    assert!(said.starts_with("\"030 12\" ist keine"), "{said}");
}

fn gaps(said: &Said, table: &Table, placeholders: Placeholders) -> Vec<String> {
    let lacking = said.iter().filter(|english| !table.contains_key(*english));
    let mut gaps: Vec<_> = lacking.map(|english| format!("lacks {english:?}")).collect();
    for (english, text) in table {
        if !said.contains(english) {
            gaps.push(format!("has {english:?}, which nobody says"));
        }
        if placeholders(english) != placeholders(text) {
            gaps.push(format!("has other placeholders for {english:?}"));
        }
    }
    gaps
}

/// The pages fill placeholders, numbers and quoted parts in by their positions.
fn in_order(text: &str) -> Vec<&str> {
    let parts = Pattern::of(text).parts.into_iter();
    parts.map(|part| if part.contains('{') { part } else { "a value" }).collect()
}

/// The app and the emails fill placeholders in by their names.
fn in_any_order(text: &str) -> Vec<&str> {
    let names: BTreeSet<_> = text.split(['{', '}']).skip(1).step_by(2).collect();
    names.into_iter().collect()
}

fn said_in_pages() -> Said {
    let folders = ["sign_in", "front/pages/portal", "front/pages/templates/portal", "front/sso"];
    let sources = sources(&folders, &["rs", "html"]);
    ["say(", "english("].into_iter().flat_map(|call| arguments(&sources, call, '"')).collect()
}

fn said_in_app() -> Said {
    let mut said = arguments(&sources(&["front/web/page"], &["js"]), "say(", '\'');
    said.extend(arguments(&sources(&["front/web"], &["rs"]), "english(", '"'));
    let page = fs::read_to_string(in_src("front/web/page/index.html")).expect("the page");
    let (_, body) = page.split_once("<body>").expect("a body");
    for (tag, text) in body.split('<').filter_map(|part| part.split_once('>')) {
        if !tag.contains("translate=\"no\"") && !text.trim().is_empty() {
            said.insert(text.trim().to_owned());
        }
    }
    said
}

fn said_in_emails() -> Said {
    arguments(
        &sources(&["admin", "admin_kit", "auth", "delivery", "domain"], &["rs"]),
        "Phrase(",
        '"',
    )
}

/// The literals that follow `call` in `sources`. Their only escape is that of the `quote`.
fn arguments(sources: &[String], call: &str, quote: char) -> Said {
    let escaped = format!("\\{quote}");
    let mut said = Said::new();
    for behind in sources.iter().flat_map(|source| source.split(call).skip(1)) {
        let Some(literal) = behind.trim_start().strip_prefix(quote) else { continue };
        let mut ends = literal.match_indices(quote).map(|(end, _)| &literal[..end]);
        let text = ends.find(|text| !text.ends_with('\\')).expect("the end of the literal");
        said.insert(text.replace(&escaped, &quote.to_string()));
    }
    said
}

/// The contents of the files with these extensions, in and below these folders of `src`.
fn sources(folders: &[&str], extensions: &[&str]) -> Vec<String> {
    let mut paths: Vec<_> = folders.iter().copied().map(in_src).collect();
    let mut sources = Vec::new();
    while let Some(path) = paths.pop() {
        let extension = path.extension().and_then(|it| it.to_str()).unwrap_or_default();
        if path.is_dir() {
            let entries = fs::read_dir(&path).expect("a folder");
            paths.extend(entries.map(|entry| entry.expect("an entry").path()));
        } else if extensions.contains(&extension) {
            sources.push(fs::read_to_string(&path).expect("a source"));
        }
    }
    sources
}

fn in_src(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}
