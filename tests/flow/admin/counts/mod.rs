//! Crawls the console, finds each count, and compares it with the length of the list that it links to.
//! A count without a list needs a line in `unlisted.txt`.

mod cluster;
mod page;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::LazyLock;

use self::cluster::OUTSIDE;
use self::page::{Count, behind_root, counts, main_part};
use super::console_forms::walk::{matches, route_of};
use crate::harness::{Html, Tab, flow};

/// So many addresses of one page are opened, if they have the same parameters.
const ALIKE_MAX: usize = 6;
/// Pages that never end, or that are files.
const SKIPPED: [&str; 4] =
    ["/live/*", "/manual*", "/applications/named/{name}/adapter", "/audit/*"];

static UNLISTED: LazyLock<String> = LazyLock::new(|| {
    std::fs::read_to_string("../flow/admin/counts/unlisted.txt").expect("the list")
});

/// What one administrator has found.
struct Crawl {
    tab: Tab,
    /// Whether the role is limited to groups. Then no page may fail, or name anything outside them.
    is_limited: bool,
    pages: BTreeSet<String>,
    lengths: BTreeMap<String, Option<u64>>,
    /// Each count with a list, by its page, its label and its list.
    compared: BTreeMap<String, u64>,
    excused: BTreeSet<&'static str>,
    faults: BTreeSet<String>,
}

impl Crawl {
    async fn run(tab: &Tab, is_limited: bool) -> Self {
        let mut crawl = Self {
            tab: tab.clone(),
            is_limited,
            pages: BTreeSet::new(),
            lengths: BTreeMap::new(),
            compared: BTreeMap::new(),
            excused: BTreeSet::new(),
            faults: BTreeSet::new(),
        };
        let mut waiting = VecDeque::from([("/".to_owned(), "/".to_owned())]);
        let mut alike = BTreeMap::<String, usize>::new();
        while let Some((from, address)) = waiting.pop_front() {
            let route = route_of(&address);
            let parameters =
                address.split(['?', '&']).skip(1).filter_map(|it| it.split('=').next());
            let opened =
                alike.entry(format!("{route} {}", String::from_iter(parameters))).or_default();
            // Each user's page has other buttons. Each order of a list has the same counts.
            let most = match route.as_str() {
                "/people/named/{name}" if is_limited => usize::MAX,
                _ if address.contains("sort=") => 1,
                "/people" => 2,
                _ => ALIKE_MAX,
            };
            let is_skipped = SKIPPED.iter().any(|pattern| matches(pattern, &route));
            if is_skipped || *opened >= most || !crawl.pages.insert(address.clone()) {
                continue;
            }
            *opened += 1;
            crawl.tab.open(&address).await;
            crawl.check_page(&format!("the link from {} to {route}", route_of(&from)));
            let page = crawl.tab.page.clone();
            let links = page.all("a").into_iter().filter_map(|it| behind_root(&it.get("href")));
            waiting.extend(links.map(|to| (address.clone(), to)));
            let shown = crawl.tab.visit.path.clone();
            for count in counts(&shown, &main_part(&page)) {
                crawl.compare(&shown, count).await;
            }
        }
        crawl
    }

    /// `cause` has led to the page of the tab.
    fn check_page(&mut self, cause: &str) {
        let Tab { status, page, visit, .. } = &self.tab;
        if *status >= if self.is_limited { 400 } else { 500 } {
            let text = main_part(page).text();
            self.faults.insert(format!("{cause} ends in {status}: {:.200}", text));
        }
        if self.is_limited && page.0.to_lowercase().contains(OUTSIDE) {
            self.faults.insert(format!("{} names something outside the scope", visit.path));
        }
    }

    async fn compare(&mut self, address: &str, count: Count) {
        let Count { number, label, list } = count;
        let route = route_of(address);
        let lists_users = list.as_ref().is_some_and(|list| list.starts_with("/people"));
        if let Some(line) = excuse(&route, &label).filter(|_| !lists_users) {
            self.excused.insert(line);
            return;
        }
        let Some(list) = list else {
            self.faults.insert(format!("{route} | {label} | has no list"));
            return;
        };
        let length = match self.lengths.get(&list) {
            Some(length) => *length,
            None => self.length(&list).await,
        };
        self.lengths.insert(list.clone(), length);
        if length != Some(number) {
            self.faults
                .insert(format!("{address} | {label} | is {number}, but {list} has {length:?}"));
        }
        self.compared.insert(format!("{address} | {label} | {list}"), number);
    }

    /// The rows on all pages of a list. `None`: a page has failed, or a row comes twice.
    async fn length(&mut self, list: &str) -> Option<u64> {
        let mut rows = Vec::new();
        let mut next = Some(list.to_owned());
        while let Some(address) = next {
            self.tab.open(&address).await;
            self.check_page(&format!("the list {list}"));
            if self.tab.status != 200 {
                return None;
            }
            let main = main_part(&self.tab.page);
            rows.extend(page::rows(&address, &main));
            let more = main.all("a").into_iter().find(|it| it.text().starts_with("Next"));
            next = more.and_then(|link| behind_root(&link.get("href")));
        }
        (BTreeSet::from_iter(&rows).len() == rows.len()).then_some(rows.len() as u64)
    }

    /// Presses each button on the pages that were found, and returns how many. That changes the cluster.
    async fn press_buttons(&mut self) -> usize {
        let mut pressed = 0;
        for address in self.pages.clone() {
            self.tab.open(&address).await;
            for label in self.forms().iter().map(button_of) {
                // An earlier button may have taken this one away.
                self.tab.open(&address).await;
                let Some(form) = self.forms().into_iter().find(|it| button_of(it) == label) else {
                    continue;
                };
                self.tab.go(self.tab.filled(&form, &[])).await;
                pressed += 1;
                if !self.asks_for_input(&form) {
                    self.check_page(&format!("{label:?} on {address}"));
                }
            }
        }
        pressed
    }

    fn forms(&self) -> Vec<Html> {
        let forms = main_part(&self.tab.page).all("form").into_iter();
        forms.filter(|form| form.get("method") == "post").collect()
    }

    /// Whether the tab shows `form` again, because one of its fields was left empty.
    fn asks_for_input(&self, form: &Html) -> bool {
        let has_fields = form.all("input").iter().any(|it| it.get("type") != "hidden")
            || ["select", "textarea"].iter().any(|name| !form.all(name).is_empty());
        let is_denied = self.tab.page.news().iter().any(|it| it.contains("permission"));
        has_fields && self.tab.status == 422 && !is_denied
    }
}

fn button_of(form: &Html) -> String {
    form.all("button").first().map(Html::text).unwrap_or_default()
}

fn excuses() -> impl Iterator<Item = &'static str> {
    UNLISTED.lines().filter(|line| line.starts_with('/'))
}

/// The line that says why this count has no list.
fn excuse(route: &str, label: &str) -> Option<&'static str> {
    excuses().find(|line| {
        let [page, words, _reason] = line.split(" | ").collect::<Vec<_>>()[..] else {
            panic!("a route, a label and a reason: {line}");
        };
        matches(page, route) && matches(words, label)
    })
}

#[test]
#[ignore = "slow"]
fn each_count_is_the_length_of_its_list() {
    flow(async |at| {
        let (owner, desk) = cluster::set_up(&at).await;
        let mut before = [Crawl::run(&owner, false).await, Crawl::run(&desk, true).await];
        at.restart().await;
        cluster::settle(&at).await;
        let mut after = [Crawl::run(&owner, false).await, Crawl::run(&desk, true).await];
        let buttons = after[1].press_buttons().await;

        let mut faults = BTreeSet::new();
        for ((role, before), after) in
            ["owner", "help desk"].into_iter().zip(&mut before).zip(&mut after)
        {
            let above_zero = before.compared.values().filter(|number| **number > 0).count();
            println!(
                "{role}: {} counts ({above_zero} above zero) compared with {} lists on {} pages; {} after a restart",
                before.compared.len(),
                before.lengths.len(),
                before.pages.len(),
                after.compared.len(),
            );
            if above_zero < 100 || before.compared.values().all(|number| *number <= 50) {
                faults.insert(format!("{role}: too few counts, or no list with a second page"));
            }
            let changed =
                before.compared.iter().filter(|(key, it)| after.compared.get(*key) != Some(it));
            faults.extend(changed.map(|(key, _)| format!("{role}: the restart has changed {key}")));
            faults.extend(before.faults.union(&after.faults).map(|it| format!("{role}: {it}")));
        }
        println!(
            "help desk: {buttons} buttons pressed; {} kinds of figures have no list",
            excuses().count()
        );
        let stale = excuses().filter(|line| before.iter().all(|it| !it.excused.contains(line)));
        faults.extend(stale.map(|line| format!("no page has {line}")));
        assert!(faults.is_empty(), "see tests/flow/admin/counts/unlisted.txt: {faults:#?}");
    });
}
