//! Finds the users in a pasted list, so that one action can be applied to them.

use watchword_api::{MatchUsers, NameList, UnmatchedLine, UserMatches, UserView};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Card, Cell, Field, Form, Table, Text, View, counted, headcount, sentence,
};
use crate::console::people::groups::KnownGroups;
use crate::console::people::{bulk, person};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const TITLE: &str = "Paste a list of users";

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/list", MatchUsers::NEEDS, get_or_post(paste))]
}

async fn paste(cx: ConsoleRequest) -> PageResult {
    let names = || {
        let hint = "One username, email address or full name per line. You can also paste the \
                    recipients of an email, or rows from a spreadsheet with their header.";
        let field = Field::lines("lines", "Users").hint(hint).required();
        Card::of(Form::new(&cx, "Find users", [field]).back("people"))
    };
    cx.ask(View::new(TITLE).with(names()), async {
        // Blank lines stay, so that the line numbers are those of the spreadsheet.
        let pasted = cx.form().secret("lines").unwrap_or_default();
        let body = NameList { lines: pasted.lines().map(str::to_owned).collect() };
        let (found, groups) =
            futures::try_join!(cx.call(MatchUsers { body }), KnownGroups::load(&cx))?;
        let view = View::new(TITLE).with_all(unmatched(&found));
        cx.show(view.with(matched(&cx, &found, &groups)).with(names()))
    })
    .await
}

fn unmatched(found: &UserMatches) -> Option<Card> {
    let row = |line: &UnmatchedLine| {
        vec![Cell::text(&line.text), Cell::number(line.line), Cell::text(sentence(&line.reason))]
    };
    // A line of recipients can have several rows.
    let count = found.unmatched.chunk_by(|one, next| one.line == next.line).count() as u64;
    let title = format!("{} not matched", counted(count, "line", "lines"));
    let table = Table::new(&["Text", "Line", "Reason"], found.unmatched.iter().map(row));
    (count > 0).then(|| Card::new(title).with(table))
}

fn matched(cx: &ConsoleRequest, found: &UserMatches, groups: &KnownGroups) -> Card {
    let may_act = bulk::is_offered(cx) && !found.users.is_empty();
    let row = |user: &UserView| {
        let name = person::shown_name(user);
        let cells = [
            Cell::text(name).to(person::page_of(&user.username)),
            Cell::text(&user.username),
            Cell::text(&user.mail),
            person::state_pill(user),
        ];
        let tick = may_act.then(|| Cell::ticked(&user.username, user.username.clone()));
        tick.into_iter().chain(cells).collect()
    };
    let columns = ["Select", "Name", "Username", "Email", "Status"];
    let columns: Vec<_> = columns.into_iter().skip(usize::from(!may_act)).collect();
    let header = found.header.as_ref().map(|it| Text::quiet(format!("Skipped the header “{it}”.")));
    let titles = found.titles.iter().map(|it| Text::quiet(format!("Skipped the title “{it}”.")));
    Card::new(format!("{} found", headcount(found.users.len() as u64)))
        .with_all(titles)
        .with_all(header)
        .with_all(may_act.then(|| bulk::form_for_selection(cx, groups)))
        .with(Table::new(&columns, found.users.iter().map(row)).otherwise("No users found."))
}
