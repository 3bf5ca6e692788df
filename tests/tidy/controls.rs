//! The controls are listed three times: by `Mutant`, by the step `control`, which tries them, and
//! by their page. A control that the step lacks is never tried.

use std::collections::BTreeSet;
use std::fs;

use crate::files::root;

const PAGE: &str = "docs/develop/controls.md";
const STEP: &str = "tests/steps/control.sh";

#[test]
fn every_mutant_is_tried_and_described() {
    let (mutants, step, page) = (mutants(), read(STEP), read(PAGE));
    // Each line of the table starts with the name of its part.
    let parts = between(&step, "<<'CONTROLS'\n", "\nCONTROLS").lines();
    let tried = parts.flat_map(|line| line.split_whitespace().skip(1)).collect();
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once('`'));
    let described = rows.map(|(mutant, _)| mutant).collect();
    let mutants = mutants.iter().map(String::as_str).collect();
    assert_eq!(in_only_one(&mutants, &tried), [""; 0], "`Mutant` and {STEP} differ");
    assert_eq!(in_only_one(&mutants, &described), [""; 0], "`Mutant` and {PAGE} differ");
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
