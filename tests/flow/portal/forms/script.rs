//! Reads `script.txt`, which says how to get to each form and what to type there.

/// One form, and the way to it.
#[derive(Debug, Default)]
pub(super) struct Case {
    /// The route that takes the form.
    pub(super) route: String,
    pub(super) name: String,
    /// What the person has, and does. The last step sends the form.
    pub(super) steps: Vec<(String, String)>,
    /// What else the page may say if a second tab sends its own form afterwards.
    pub(super) second_tab: Vec<String>,
    /// The same for the second of two clicks.
    pub(super) second_click: Vec<String>,
    /// What the page says if the form has ended during a pause.
    pub(super) too_late: Vec<String>,
    /// Whether what a second tab sends is a request of its own, which counts.
    pub(super) counts_again: bool,
}

pub(super) fn cases() -> Vec<Case> {
    let script = std::fs::read_to_string("../flow/portal/forms/script.txt").expect("the script");
    let mut cases: Vec<Case> = Vec::new();
    for line in script.lines().map(str::trim).filter(|it| !it.is_empty() && !it.starts_with('#')) {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        let (word, rest) = (word.to_owned(), rest.to_owned());
        if word.starts_with('/') {
            cases.push(Case { route: word, name: line.to_owned(), ..Case::default() });
            continue;
        }
        let case = cases.last_mut().expect("a route comes first");
        match word.as_str() {
            "second-tab" => case.second_tab.push(rest),
            "second-click" => case.second_click.push(rest),
            "too-late" => case.too_late.push(rest),
            "counts-again" => case.counts_again = true,
            _ => case.steps.push((word, rest)),
        }
    }
    cases
}
