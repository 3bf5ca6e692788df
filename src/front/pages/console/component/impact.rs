//! Whom a change would affect, before it is saved.

use askama::Template;

use crate::console::component::{Tone, figure, headcount};

/// The most names for one effect.
const NAMES_MAX: usize = 60;

/// The effects of a change, each with its number of people and their first names.
#[derive(Template, Default)]
#[template(path = "console/impact.html")]
pub(crate) struct Impact {
    effects: Vec<ImpactRow>,
    is_folded: bool,
}

struct ImpactRow {
    tone: Tone,
    people: String,
    what: &'static str,
    /// Each with a note.
    names: Vec<(String, String)>,
    /// How many are not named.
    more: Option<String>,
}

impl Impact {
    /// Shows no names until somebody asks, as within a form.
    pub(crate) fn folded(self) -> Self {
        Self { is_folded: true, ..self }
    }

    /// Adds that `count` people `what`, such as "would be disabled", unless there are none. `names`
    /// has the first of them, each with a note. Add the gravest effect first: it is shown open.
    pub(crate) fn with(
        mut self,
        tone: Tone,
        count: usize,
        what: &'static str,
        names: impl IntoIterator<Item = (String, String)>,
    ) -> Self {
        if count > 0 {
            let names: Vec<_> = names.into_iter().take(NAMES_MAX).collect();
            let more = (count > names.len()).then(|| figure((count - names.len()) as u64));
            let people = headcount(count as u64);
            self.effects.push(ImpactRow { tone, people, what, names, more });
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_counts_the_people_whom_it_does_not_name() {
        let names = (0..100).map(|number| (format!("user{number}"), String::new()));
        let impact = Impact::default().with(Tone::Good, 0, "would be added", []);
        assert!(impact.to_string().contains("No users are affected"));
        let page = impact.with(Tone::Bad, 2_000, "would be disabled", names).to_string();
        for text in ["2,000 users", "user59", "and 1,940 more"] {
            assert!(page.contains(text), "{text}: {page}");
        }
        assert!(!page.contains("user60") && !page.contains("would be added"), "{page}");
    }
}
