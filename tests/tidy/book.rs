//! The manual is a book: mdBook leaves out a page that its table of contents lacks, and a link that
//! leaves the book is dead in the package.

use std::path::{Component, Path, PathBuf};

use crate::document::documents;
use crate::files::Source;
use crate::links::links;

const CONTENTS: &str = "docs/SUMMARY.md";

#[test]
fn every_page_is_in_the_table_of_contents() {
    let pages = pages();
    let contents = pages.iter().find(|page| page.name() == CONTENTS).expect("the contents");
    let listed: Vec<_> = targets(contents).collect();
    let missing = pages.iter().map(Source::name);
    let missing = missing.filter(|name| name != CONTENTS && !listed.contains(&PathBuf::from(name)));
    assert_eq!(missing.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn no_link_leaves_the_book() {
    for page in pages() {
        // `docs/build` makes the changelog a chapter.
        let outside =
            targets(&page).filter(|it| !is_in_book(it) && it != Path::new("CHANGELOG.md"));
        assert_eq!(outside.collect::<Vec<_>>(), Vec::<PathBuf>::new(), "in {}", page.name());
    }
}

fn is_in_book(path: &Path) -> bool {
    path.starts_with("docs") && !path.starts_with("docs/develop")
}

fn pages() -> Vec<Source> {
    documents().into_iter().filter(|page| is_in_book(Path::new(&page.name()))).collect()
}

/// The other files that `page` links to, by their paths from the repository's root.
fn targets(page: &Source) -> impl Iterator<Item = PathBuf> {
    let files = links(&page.text).into_iter().filter_map(|(_, link)| {
        let file = link.split('#').next()?.to_owned();
        (!file.is_empty() && !file.contains(':')).then_some(file)
    });
    files.map(|file| {
        let mut path = PathBuf::from(page.name());
        path.pop();
        for part in Path::new(&file).components() {
            if part == Component::ParentDir {
                path.pop();
            } else {
                path.push(part);
            }
        }
        path
    })
}
