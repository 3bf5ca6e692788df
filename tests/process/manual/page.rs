//! The pages of the manual: the code on them, and their tables.

use std::fs;
use std::path::Path;

use super::reference;

/// One page.
pub(super) struct Page {
    /// Its path from the repository's root.
    pub(super) name: String,
    /// The texts between backquotes, each with its line. None is longer than a line.
    pub(super) spans: Vec<(usize, String)>,
    pub(super) blocks: Vec<Block>,
    pub(super) rows: Vec<Row>,
}

/// A block of code.
pub(super) struct Block {
    /// Its first line.
    line: usize,
    /// Its language; may be empty.
    pub(super) language: String,
    pub(super) text: String,
}

/// A row of a table.
pub(super) struct Row {
    pub(super) line: usize,
    /// The heading of its first column.
    pub(super) head: String,
    pub(super) cells: Vec<String>,
}

/// Every page, by name, without its generated part.
pub(super) fn pages() -> Vec<Page> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let places = ["README.md", "ARCHITECTURE.md", "jepsen/README.md", "docs"];
    let (mut pages, mut waiting) = (Vec::new(), Vec::from(places.map(|place| root.join(place))));
    while let Some(path) = waiting.pop() {
        if path.is_dir() {
            let entries = fs::read_dir(&path).expect("a folder");
            waiting.extend(entries.map(|entry| entry.expect("an entry").path()));
        } else if path.extension().is_some_and(|ending| ending == "md") {
            let text = fs::read_to_string(&path).expect("a page");
            let name = path.strip_prefix(root).expect("it is below the root");
            pages.push(Page::read(&name.display().to_string(), reference::written_part(&text)));
        }
    }
    pages.sort_by(|one, other| one.name.cmp(&other.name));
    pages
}

/// Returns the texts between backquotes in `text`.
pub(super) fn spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

impl Page {
    pub(super) fn read(name: &str, text: &str) -> Self {
        let name = name.to_owned();
        let mut page = Self { name, spans: Vec::new(), blocks: Vec::new(), rows: Vec::new() };
        let mut lines = (1..).zip(text.lines());
        // The heading of the first column in the current table.
        let mut head: Option<String> = None;
        while let Some((line, text)) = lines.next() {
            if let Some(language) = text.trim_start().strip_prefix("```") {
                let rest = lines.by_ref().map(|(_, text)| text);
                let block = rest.take_while(|text| !text.trim_start().starts_with("```"));
                let text = block.collect::<Vec<_>>().join("\n");
                page.blocks.push(Block { line: line + 1, language: language.to_owned(), text });
                continue;
            }
            page.spans.extend(spans(text).map(|span| (line, span.to_owned())));
            let Some(row) = text.trim_start().strip_prefix('|') else {
                head = None;
                continue;
            };
            let cells: Vec<String> = row.split('|').map(|cell| cell.trim().to_owned()).collect();
            match head.clone() {
                None => head = Some(cells[0].clone()),
                // This line is between the heading and the rows.
                Some(_) if cells[0].starts_with("---") => {}
                Some(head) => page.rows.push(Row { line, head, cells }),
            }
        }
        page
    }

    /// Returns all code, line by line. Python is left out: there, a module `watchword` looks like the
    /// command.
    pub(super) fn code(&self) -> Vec<(usize, String)> {
        let blocks = self.blocks.iter().filter(|block| block.language != "python");
        let blocks = blocks.flat_map(Block::lines);
        self.spans.iter().cloned().chain(blocks).collect()
    }
}

impl Block {
    /// Returns its lines, each with its number. Lines that a backslash continues count as one.
    fn lines(&self) -> Vec<(usize, String)> {
        let mut lines: Vec<(usize, String)> = Vec::new();
        let mut continues = false;
        for (number, text) in (self.line..).zip(self.text.lines()) {
            let begun = text.strip_suffix('\\');
            let text = begun.unwrap_or(text);
            match lines.last_mut().filter(|_| continues) {
                Some((_, line)) => line.push_str(text),
                None => lines.push((number, text.to_owned())),
            }
            continues = begun.is_some();
        }
        lines
    }

    /// Returns the keys that a block of TOML sets, each with its line and its section: `[radius]
    /// listen`.
    pub(super) fn keys(&self) -> Vec<(usize, String)> {
        let (mut keys, mut section) = (Vec::new(), String::new());
        for (line, text) in self.lines().into_iter().filter(|_| self.language == "toml") {
            match text.trim().split_once(" = ") {
                Some((key, _)) => keys.push((line, format!("{section}{key}"))),
                None if text.trim().starts_with('[') => section = format!("{} ", text.trim()),
                None => {}
            }
        }
        keys
    }
}
