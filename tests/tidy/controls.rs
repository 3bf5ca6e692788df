//! The controls are listed three times: by `Mutant`, by `tests/run`, which tries them, and by their
//! page. A control that `tests/run` lacks is never tried.

use std::collections::BTreeSet;
use std::fs;

use crate::files::{root, sources};

const PAGE: &str = "docs/develop/controls.md";
const RUN: &str = "tests/run";

#[test]
fn every_mutant_is_tried_and_described() {
    let (mutants, run, page) = (mutants(), read(RUN), read(PAGE));
    let loops = between(&run, "step_control() {", "\n}").split("for mutant in ").skip(1);
    let looped = loops.flat_map(|rest| between(rest, "", ";").split([' ', '\n', '\\']));
    let tested = tests_in_run(&run).into_iter().map(|(mutant, _)| mutant);
    let tried = looped.filter(|word| !word.is_empty()).chain(tested).collect();
    let described = rows(&page).map(|(mutant, _)| mutant).collect();
    let mutants = mutants.iter().map(String::as_str).collect();
    assert_eq!(in_only_one(&mutants, &tried), [""; 0], "`Mutant` and {RUN} differ");
    assert_eq!(in_only_one(&mutants, &described), [""; 0], "`Mutant` and {PAGE} differ");
}

#[test]
fn the_page_names_the_tests_that_notice_each_mutant() {
    let (run, page) = (read(RUN), read(PAGE));
    let described = rows(&page)
        .flat_map(|(mutant, tests)| {
            tests.split('`').skip(1).step_by(2).map(move |test| (mutant, test))
        })
        .collect();
    let differences = in_only_one(&tests_in_run(&run), &described);
    assert_eq!(differences, [("", ""); 0], "{RUN} and {PAGE} differ");
}

#[test]
fn the_tests_that_notice_the_mutants_exist() {
    let sources = sources(&["src", "core", "cluster", "tests"]);
    let functions: Vec<&str> =
        sources.iter().flat_map(|file| file.text.split("fn ").skip(1)).collect();
    let run = read(RUN);
    let mut missing = tests_in_run(&run);
    // The beginning of a name is enough for nextest.
    missing.retain(|(_, test)| !functions.iter().any(|function| function.starts_with(test)));
    assert!(missing.is_empty(), "{RUN} names tests that do not exist: {missing:?}");
}

#[test]
fn a_name_that_either_list_lacks_is_noticed() {
    assert_eq!(in_only_one(&["a", "b"].into(), &["b", "c"].into()), ["a", "c"]);
}

/// The variants of `Mutant`, as `WATCHWORD_MUTANT` names them.
fn mutants() -> Vec<String> {
    let source = read("core/src/mutant.rs");
    let lines = between(&source, "pub enum Mutant {\n", "\n}").lines().map(str::trim);
    let variants = lines.filter(|line| !line.starts_with("//"));
    variants.filter_map(|line| line.strip_suffix(',')).map(snake_case).collect()
}

fn snake_case(variant: &str) -> String {
    let mut name = String::new();
    for letter in variant.chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

/// The table in `tests/run`: mutants, each with a test that must fail on it.
fn tests_in_run(run: &str) -> BTreeSet<(&str, &str)> {
    let lines = between(run, "<<'MUTANTS'\n", "\nMUTANTS").lines();
    lines.map(|line| line.split_once(' ').expect("a mutant and a test")).collect()
}

/// The rows of the page: each mutant with its last cell, which has the tests.
fn rows(page: &str) -> impl Iterator<Item = (&str, &str)> {
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.strip_suffix('|'));
    rows.filter_map(|row| Some((row.split_once('`')?.0, row.rsplit_once('|')?.1)))
}

fn in_only_one<T: Copy + Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> Vec<T> {
    one.symmetric_difference(other).copied().collect()
}

fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let (_, rest) = text.split_once(start).expect(start);
    rest.split_once(end).expect(end).0
}

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect(path)
}
