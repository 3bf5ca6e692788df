//! Finds the counts and the rows of a page by their markup, without knowing the page.

use watchword_front_pages::CONSOLE_PATH;

use crate::harness::Html;

/// What a sentence or a heading can count.
const NOUNS: [&str; 4] = ["user", "member", "group", "application"];

/// A number on a page.
pub(super) struct Count {
    pub(super) number: u64,
    /// What stands beside it, or above its column.
    pub(super) label: String,
    /// The page to which it leads.
    pub(super) list: Option<String>,
}

pub(super) fn main_part(page: &Html) -> Html {
    page.all("main").pop().unwrap_or_default()
}

/// The address of a link within the console.
pub(super) fn behind_root(link: &str) -> Option<String> {
    Some(link.split('#').next()?.strip_prefix(CONSOLE_PATH)?.to_owned())
}

/// The rows of the list at `address`.
pub(super) fn rows(address: &str, main: &Html) -> Vec<String> {
    let mut tables = main.all("table");
    // The outbox has its providers before its messages.
    tables.retain(|table| !address.starts_with("/outbox") || table.text().contains("Recipient"));
    // The security check's recommendations stay when its list is empty.
    tables.retain(|table| !table.text().starts_with("Severity"));
    let body = tables.first().and_then(|table| table.all("tbody").pop()).unwrap_or_default();
    body.all("tr").into_iter().map(|row| row.0).collect()
}

pub(super) fn counts(address: &str, main: &Html) -> Vec<Count> {
    let mut all = figures(main);
    all.extend(main.all("table").iter().flat_map(cells));
    let facts = main.all("dt").into_iter().zip(main.all("dd"));
    all.extend(facts.filter_map(|(name, value)| in_cell(name.text(), &value)));
    all.extend(main.all("b").iter().filter_map(|part| in_cell("legend".to_owned(), part)));
    all.extend(main.all("select").iter().flat_map(|list| options(address, list)));
    all.extend(main.all("a").iter().filter_map(|link| {
        let (label, number) = in_brackets(&link.text())?;
        Some(Count { number, label, list: behind_root(&link.get("href")) })
    }));
    let first_page = without(address, "after");
    all.extend(
        main.all("h2").iter().filter_map(|it| in_words(&it.text(), Some(first_page.clone()))),
    );
    all.extend(main.all("p").iter().filter_map(|it| in_words(&it.text(), link_in(it))));
    all
}

fn number(word: &str) -> Option<u64> {
    // A plus begins a country code.
    word.replace(',', "").parse().ok().filter(|_| !word.starts_with('+'))
}

fn link_in(part: &Html) -> Option<String> {
    behind_root(&part.all("a").first()?.get("href"))
}

/// The large figures. Below a percentage stands the count that it comes from.
fn figures(main: &Html) -> Vec<Count> {
    let starts = main.0.match_indices(r#"<span class="figure">"#).map(|(start, _)| start);
    let figure = |start: usize| {
        let card = Html(main.0[..start].rsplit('<').next()?.to_owned());
        let inside = main.0[start..].split("</a>").next()?.split("</div>").next()?;
        let text = Html(inside.to_owned()).text();
        let mut words = text.split(' ').peekable();
        let first = words.next()?;
        let is_share = first.ends_with('%') || words.next_if_eq(&"%").is_some();
        let label = words.clone().take_while(|word| number(word).is_none());
        let label = label.collect::<Vec<_>>().join(" ");
        let number = if is_share { words.find_map(number) } else { number(first) }?;
        Some(Count { number, label, list: behind_root(&card.get("href")) })
    };
    starts.filter_map(figure).collect()
}

fn cells(table: &Html) -> Vec<Count> {
    let headings: Vec<_> = table.all("th").iter().map(Html::text).collect();
    let row = |row: Html| {
        let cells = headings.iter().zip(row.all("td"));
        cells.filter_map(|(heading, cell)| in_cell(heading.clone(), &cell)).collect::<Vec<_>>()
    };
    table.all("tr").into_iter().flat_map(row).collect()
}

/// A cell such as "3" or "3 users", with or without a note.
fn in_cell(label: String, cell: &Html) -> Option<Count> {
    let text = Html(cell.0.split(r#"<span class="hint"#).next()?.to_owned()).text();
    let (first, rest) = text.split_once(' ').unwrap_or((&text, ""));
    let is_count = rest.is_empty() || NOUNS.contains(&rest.trim_end_matches('s'));
    is_count.then_some(Count { number: number(first)?, label, list: link_in(cell) })
}

/// The options of a filter, such as "Blocked (3)".
fn options(address: &str, list: &Html) -> Vec<Count> {
    let name = list.get("name");
    let others = without(&without(address, &name), "after");
    let sign = if others.contains('?') { '&' } else { '?' };
    let option = |option: Html| {
        let (label, number) = in_brackets(&option.text())?;
        let list = Some(format!("{others}{sign}{name}={}", option.get("value")));
        Some(Count { number, label, list })
    };
    list.all("option").into_iter().filter_map(option).collect()
}

fn in_brackets(text: &str) -> Option<(String, u64)> {
    let (label, count) = text.strip_suffix(')')?.rsplit_once(" (")?;
    Some((label.to_owned(), number(count)?))
}

/// A sentence or a heading that counts users or the like. Its label has `N` for each number.
fn in_words(text: &str, list: Option<String>) -> Option<Count> {
    let words: Vec<_> = text.split(' ').collect();
    let is_noun = |word: &str| NOUNS.contains(&word.trim_end_matches(['s', '.', ',']));
    let counted = words.windows(2).find_map(|pair| number(pair[0]).filter(|_| is_noun(pair[1])))?;
    let label = words.iter().map(|word| if number(word).is_some() { "N" } else { word });
    Some(Count { number: counted, label: label.collect::<Vec<_>>().join(" "), list })
}

fn without(address: &str, parameter: &str) -> String {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let is_kept = |pair: &&str| !pair.is_empty() && pair.split('=').next() != Some(parameter);
    match query.split('&').filter(is_kept).collect::<Vec<_>>().join("&").as_str() {
        "" => path.to_owned(),
        query => format!("{path}?{query}"),
    }
}
