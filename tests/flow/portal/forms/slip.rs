//! What people do to a form, and what must come of it.

use std::time::Duration;

use futures::future::join;

use super::person::Person;
use super::script::Case;
use crate::harness::{Tab, Visit, minutes};

pub(super) const REPEATED: &str = "You already sent this form";
const UNSENT: &str = "Your change was not saved";

#[derive(Clone, Copy, Debug)]
pub(super) enum Slip {
    /// Two nodes get the form at the same moment.
    DoubleClick,
    /// The second click comes while the first answer is on its way.
    SlowLine,
    /// At once, and after an hour.
    Reload,
    /// The browser loads the form again, or shows it as it was.
    Back,
    SecondTab,
    /// So many minutes pass before the form is sent. The second factor counts for five, the session
    /// for sixty.
    Pause(u64),
}

pub(super) const SLIPS: [Slip; 7] = [
    Slip::DoubleClick,
    Slip::SlowLine,
    Slip::Reload,
    Slip::Back,
    Slip::SecondTab,
    Slip::Pause(6),
    Slip::Pause(61),
];

/// What a form has done, and what the page says about it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Ending {
    done: Vec<String>,
    said: String,
}

/// Somebody before a form.
pub(super) struct Trial<'a> {
    case: &'a Case,
    person: Person,
    tab: Tab,
}

impl<'a> Trial<'a> {
    pub(super) async fn new(case: &'a Case, person: Person) -> Self {
        Self { case, tab: person.reach(case).await, person }
    }

    fn filled(&self, tab: &Tab) -> Option<Visit> {
        self.person.fill(tab, &self.case.steps.last().expect("a step").1)
    }

    fn form(&self) -> Visit {
        let form = self.filled(&self.tab);
        form.unwrap_or_else(|| panic!("{}: no such form: {:?}", self.case.name, self.tab.page))
    }

    /// What has happened since the record was `before`.
    async fn ending(&self, before: &[String]) -> Ending {
        let mut done = self.person.record().await;
        for earlier in before {
            match done.iter().position(|one| one == earlier) {
                Some(place) => drop(done.remove(place)),
                None => done.push(format!("end of {earlier}")),
            }
        }
        done.sort();
        Ending { done, said: said(&self.tab) }
    }

    async fn send(&mut self, form: Visit) -> Ending {
        let before = self.person.record().await;
        self.tab.go(form).await;
        self.ending(&before).await
    }

    /// Sends the form without a slip.
    pub(super) async fn plain(mut self) -> Ending {
        let form = self.form();
        let path = form.path.split('?').next().unwrap_or_default();
        let (parts, wanted) = (path.split('/'), self.case.route.split('/'));
        let is_route = parts.clone().count() == wanted.clone().count()
            && parts.zip(wanted).all(|(part, wanted)| part == wanted || wanted.starts_with('{'));
        assert!(is_route, "{}: the form goes to {path}", self.case.name);
        let ending = self.send(form).await;
        assert_eq!(self.tab.status, 200, "{}: {ending:?}", self.case.name);
        ending
    }

    /// Makes a slip. `plain` is what the form does without one. The error says what is wrong.
    pub(super) async fn make(mut self, slip: Slip, plain: &Ending) -> Result<(), String> {
        let (before, form) = (self.person.record().await, self.form());
        match slip {
            Slip::DoubleClick => {
                let first = self.tab.clone();
                join(first.ask(&form), self.tab.go(form.clone())).await;
                self.same_for_copy(self.ending(&before).await, plain)
            }
            Slip::SlowLine => {
                self.tab.delay = Duration::from_millis(500);
                let first = self.tab.clone();
                let second = async {
                    self.person.at.wait(Duration::from_millis(300)).await;
                    self.tab.go(form.clone()).await;
                };
                join(first.ask(&form), second).await;
                self.same_for_copy(self.ending(&before).await, plain)
            }
            Slip::Reload => self.reload(form, plain).await,
            Slip::Back => self.back(form, plain).await,
            Slip::SecondTab => self.second_tab(form, plain).await,
            Slip::Pause(count) => self.pause(count, form, plain).await,
        }
    }

    fn same_for_copy(&self, mut found: Ending, plain: &Ending) -> Result<(), String> {
        if says(&found, &self.case.second_click) {
            found.said.clone_from(&plain.said);
        }
        same(&found, plain)
    }

    async fn reload(&mut self, form: Visit, plain: &Ending) -> Result<(), String> {
        self.send(form.clone()).await;
        let again = self.send(self.tab.visit.clone()).await;
        same(&again, &Ending { done: Vec::new(), said: plain.said.clone() })?;
        self.person.at.pass(minutes(61)).await;
        // Nodes record an unanswered prompt within five seconds. That is not the reload's doing.
        self.person.at.wait(Duration::from_secs(5)).await;
        // A browser also sends a form again if its answer has not arrived whole.
        let is_kept = has_id(&form) && !plain.done.is_empty();
        let late = self.send(if is_kept { form } else { self.tab.visit.clone() }).await;
        check(late.done.is_empty(), "an hour later it does something", &late)?;
        if is_kept && !plain.done.iter().any(|one| one == "end of session") {
            self.person.verify(&mut self.tab).await;
            let said = said(&self.tab);
            check(said.contains(REPEATED), "an hour later the page does not explain", &said)?;
        }
        Ok(())
    }

    async fn back(&mut self, form: Visit, plain: &Ending) -> Result<(), String> {
        let earlier = self.tab.visit.clone();
        self.send(form.clone()).await;
        let loaded = self.send(earlier).await;
        check(loaded.done.is_empty() && self.tab.status == 200, "the page before", &loaded)?;
        if !has_id(&form) {
            return Ok(());
        }
        let again = self.send(form).await;
        let is_true = again.said == plain.said
            || again.said.contains(REPEATED)
            || says(&again, &self.case.second_click);
        check(again.done.is_empty() && is_true, "the form as it was", &again)
    }

    async fn second_tab(&mut self, form: Visit, plain: &Ending) -> Result<(), String> {
        let mut other = self.tab.clone();
        other.reload().await;
        same(&self.send(form).await, plain)?;
        let form = self.filled(&other).ok_or_else(|| format!("no form: {}", said(&other)))?;
        self.tab = other;
        let second = self.send(form).await;
        let is_true = second.said == plain.said || says(&second, &self.case.second_tab);
        let is_once = second.done.is_empty() || self.case.counts_again;
        check(is_true && is_once, "the second tab", &second)
    }

    /// The form works as ever. Or it does nothing, the page says so, and it works the next time.
    async fn pause(&mut self, count: u64, form: Visit, plain: &Ending) -> Result<(), String> {
        self.person.at.pass(minutes(count)).await;
        let late = self.send(form).await;
        // A session that has ended by itself cannot end again.
        let wanted = plain.done.iter().filter(|one| count < 60 || *one != "end of session");
        let is_done = late.done.iter().eq(wanted);
        if late.said == plain.said {
            return check(is_done, "the page claims too much", &late);
        }
        let is_harmless = |one: &String| one.starts_with("login: ");
        check(late.done.iter().all(is_harmless), "it does something else", &late)?;
        let is_explained = !self.tab.page.news().is_empty() || says(&late, &self.case.too_late);
        self.person.verify(&mut self.tab).await;
        let said = said(&self.tab);
        if !said.contains(UNSENT) {
            return check(is_explained, "the page does not explain", &(late, said));
        }
        // The form may have been a later step, which has ended with the session.
        let Some(form) = self.filled(&self.tab) else {
            let is_expected = self.case.too_late.iter().any(|text| said.contains(text));
            return check(is_expected, "the form is gone", &said);
        };
        same(&self.send(form).await, plain)
    }
}

/// Heading and notices of the page, without the digits in which people differ.
fn said(tab: &Tab) -> String {
    let heading = tab.page.all("h1").first().map(|it| it.text()).unwrap_or_default();
    format!("{heading}: {}", tab.page.news().join(" ")).replace(|it: char| it.is_ascii_digit(), "")
}

fn says(ending: &Ending, texts: &[String]) -> bool {
    texts.iter().any(|text| ending.said.contains(text))
}

fn has_id(form: &Visit) -> bool {
    form.form.as_ref().is_some_and(|fields| fields.contains("form-id="))
}

fn same(found: &Ending, wanted: &Ending) -> Result<(), String> {
    check(found == wanted, &format!("not {wanted:?}"), found)
}

fn check(holds: bool, what: &str, found: &impl std::fmt::Debug) -> Result<(), String> {
    holds.then_some(()).ok_or_else(|| format!("{what}: {found:?}"))
}
