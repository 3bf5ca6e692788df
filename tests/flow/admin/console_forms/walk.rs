//! Opens every page of the console, and looks at each box of each form. `walk.txt` says what the
//! cluster has, and which boxes take free text.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::LazyLock;

use watchword_api as api;
use watchword_front_pages::{CONSOLE_PATH, console_pages};

use super::keyword::{TextBox, numbers_without_unit};
use crate::harness::{Browser, Html, Outcome as _, Pages, Scene, flow};
use crate::people::campaign;

/// So many addresses of one page are opened, if they have the same parameters.
const ALIKE_MAX: usize = 40;

/// `console_pages` builds every handler, which is too slow to repeat for each link.
static ROUTES: LazyLock<Vec<&str>> =
    LazyLock::new(|| console_pages().map(|(route, _)| route).collect());

/// The lines of `walk.txt` that begin with `word`, each as its second word and the rest.
fn lines(word: &str) -> Vec<(String, String)> {
    let script =
        std::fs::read_to_string("../flow/admin/console_forms/walk.txt").expect("the script");
    let own = script.lines().filter_map(|line| line.strip_prefix(word)?.strip_prefix(' '));
    own.map(split).collect()
}

fn split(text: &str) -> (String, String) {
    let (first, rest) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
    (first.to_owned(), rest.trim().to_owned())
}

/// Whether `pattern` is `text`, or its beginning and a star.
pub(in crate::admin) fn matches(pattern: &str, text: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == text, |start| text.starts_with(start))
}

/// The route that serves this address.
pub(in crate::admin) fn route_of(address: &str) -> String {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    let serves = |route: &&str| {
        let (declared, given) = (route.split('/'), path.split('/'));
        declared.clone().count() == given.clone().count()
            && declared.zip(given).all(|(one, other)| one == other || one.starts_with('{'))
    };
    ROUTES.iter().copied().find(serves).unwrap_or(path).to_owned()
}

/// The boxes that take free text, and what the walk has found.
struct Findings {
    /// Each with its route and its name, and whether the walk has met it.
    excused: Vec<(String, String, bool)>,
    faults: BTreeSet<String>,
    boxes: usize,
}

impl Findings {
    fn new() -> Self {
        let excuse = |(route, rest): (String, String)| {
            let (name, reason) = split(&rest);
            assert!(reason.contains(' '), "why is {name} of {route} free text?");
            (route, name, false)
        };
        let excused = lines("free").into_iter().map(excuse).collect();
        Self { excused, faults: BTreeSet::new(), boxes: 0 }
    }

    fn look_at(&mut self, route: &str, page: &Html) {
        for text_box in TextBox::all(page) {
            self.boxes += 1;
            let TextBox { name, value, words } = &text_box;
            let mut all = self.excused.iter_mut();
            let excuse = all.find(|(page, own, _)| matches(page, route) && matches(own, name));
            let is_excused = excuse.map(|(.., is_met)| *is_met = true).is_some();
            // No excuse covers a box that shows what it really asks for.
            self.faults.extend(match text_box.fault() {
                Some(fault) => Some(format!("{route} {name} asks for {fault}: {value:?}, {words}")),
                None => (!is_excused).then(|| format!("{route} {name} has no excuse: {words}")),
            });
        }
        let numbers = numbers_without_unit(page).into_iter();
        self.faults.extend(numbers.map(|name| format!("{route} {name} has no unit")));
    }
}

/// Makes the cluster of `walk.txt`, and signs its owner in.
async fn set_up(at: &Scene) -> Browser {
    at.directory(|_, _| Some(Vec::new())).await;
    at.carrier().await;
    at.mail_server().await;
    at.company().put(1, "di@staff");
    at.user("jo").in_groups(&["sales", "board"]).with_password("horse").with_hotp().await;
    let ann = at.user("ann").with_password("horse").with_hotp().await;
    let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
    let mut browser = at.browser(Pages::Console);
    browser.sign_in("ann", "horse", &ann.passcode(0)).await;
    for (method, rest) in lines("call") {
        let answer = at.request(browser.secret(), &format!("{method} {rest}"), &[]).await;
        assert!(answer.status < 300, "{method} {rest}: {}", answer.text);
    }
    campaign::add(at, campaign::retirement(at, "sales").await).await;
    browser
}

#[test]
#[ignore = "slow"]
fn no_form_asks_for_a_keyword() {
    flow(async |at| {
        let (mut browser, mut findings) = (set_up(&at).await, Findings::new());
        let skipped = lines("skip");
        let is_skipped = |route: &str| skipped.iter().any(|(pattern, _)| matches(pattern, route));
        let plain = ROUTES.iter().copied().filter(|route| !route.contains('{'));
        let plain = plain.chain(["/"]).map(|route| (route.to_owned(), String::new()));
        let mut waiting: VecDeque<_> = plain.chain(lines("open")).collect();
        let (mut opened, mut alike) = (BTreeSet::new(), BTreeMap::<_, usize>::new());
        let mut shown = BTreeSet::new();
        while let Some((address, form)) = waiting.pop_front() {
            let route = route_of(&address);
            let parameters =
                address.split(['?', '&']).skip(1).filter_map(|it| it.split('=').next());
            let count =
                alike.entry(format!("{route} {}", parameters.collect::<String>())).or_default();
            let is_new = opened.insert(format!("{address} {form}"));
            if is_skipped(&route) || *count >= ALIKE_MAX || !is_new {
                continue;
            }
            *count += 1;
            let page = match form.as_str() {
                "" => browser.open(&address).await,
                form => browser.send(&address, form).await,
            };
            assert!(page.status < 500 || route.starts_with("/directories/"), "{address}: {page:?}");
            let html = Html(page.text);
            // A page that only takes forms leads to the overview, which has the keyboard in its search.
            let is_elsewhere = route != "/" && html.all("input").iter().any(is_overview_search);
            if page.status == 200 && !is_elsewhere {
                shown.insert(route.clone());
            }
            if !is_elsewhere {
                findings.look_at(&route, &html);
            }
            for link in html.all("a") {
                let to = link.get("href");
                let to = to.split('#').next().and_then(|to| to.strip_prefix(CONSOLE_PATH));
                waiting.extend(to.map(|to| (to.to_owned(), String::new())));
            }
        }
        let Findings { excused, mut faults, boxes } = findings;
        let missed = ROUTES.iter().copied().filter(|it| !shown.contains(*it) && !is_skipped(it));
        faults.extend(missed.map(|route| format!("{route} was not reached")));
        let stale = excused.iter().filter(|(.., is_met)| !is_met);
        faults.extend(stale.map(|(route, name, _)| format!("{route} {name} is excused, and gone")));
        let pages: usize = alike.values().sum();
        println!(
            "{pages} pages of {} routes, {boxes} text boxes, {} excuses",
            shown.len(),
            excused.len()
        );
        assert!(faults.is_empty(), "see tests/flow/admin/console_forms/walk.txt: {faults:#?}");
    });
}

fn is_overview_search(input: &Html) -> bool {
    input.get("name") == "find" && input.has("autofocus")
}

#[test]
#[ignore = "slow"]
fn the_walk_fails_if_a_real_control_becomes_a_text_box() {
    flow(async |at| {
        let page = set_up(&at).await.open("/applications/named/vpn/edit").await.text;
        let faults = |from: &str, to: &str| {
            assert!(page.contains(from), "{from}");
            let mut findings = Findings::new();
            findings.look_at("/applications/named/{name}/edit", &Html(page.replace(from, to)));
            Vec::from_iter(findings.faults).join("\n")
        };
        assert_eq!(faults("Save", "Save"), "");
        for (from, to, fault) in [
            (r#"type="radio" name="demand""#, r#"name="demand""#, "demand asks for a keyword"),
            (r#"type="number""#, r#"type="text""#, "timeout asks for a number without its unit"),
            (r#"true">seconds<"#, r#"true"><"#, "timeout has no unit"),
            (r#"type="date""#, r#"type="text""#, "grace_ends has no excuse"),
            ("198.51.100.0/24", "sales, board", "addresses asks for a list of names"),
        ] {
            assert!(faults(from, to).contains(fault), "{fault}: {}", faults(from, to));
        }
    });
}
