//! One action for many people. The page that follows can undo it for exactly those whom it has
//! changed.

use axum::routing::post;
use futures::StreamExt;
use watchword_api::{
    EditUser, InvitationSpec, InviteUser, Permission, ShowUser, UnblockReason, UnblockUser,
    UserEdit, UserState, Versioned, WithdrawBypass, WithdrawInvitation,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View, capital, counted,
};
use crate::console::people::help_desk::is_invited;
use crate::console::people::{list, person};
use crate::console::request::ConsoleRequest;
use crate::console::route::Route;
use crate::console::url::address;

/// People of one action at most.
const PEOPLE_MAX: usize = 500;
/// People who are changed at once.
const AT_ONCE: usize = 8;

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/bulk", UnblockUser::NEEDS, post(act))]
}

/// Something that can be done for many people.
#[derive(Clone, Copy, PartialEq)]
enum BulkAction {
    Invite,
    EndInvitation,
    Unlock,
    EndBypass,
    Disable,
    Enable,
    Join,
    Leave,
}

/// Each with its name in forms, its label, and what it needs.
const ACTIONS: [(BulkAction, &str, &str, Permission); 8] = [
    (BulkAction::Invite, "invite", "Invite by mail", InviteUser::NEEDS),
    (
        BulkAction::EndInvitation,
        "end-invitation",
        "Withdraw the invitation",
        WithdrawInvitation::NEEDS,
    ),
    (BulkAction::Unlock, "unlock", "Unlock", UnblockUser::NEEDS),
    (BulkAction::EndBypass, "end-bypass", "Withdraw the bypass", WithdrawBypass::NEEDS),
    (BulkAction::Disable, "disable", "Disable", EditUser::NEEDS),
    (BulkAction::Enable, "enable", "Enable", EditUser::NEEDS),
    (BulkAction::Join, "join", "Add to the group", EditUser::NEEDS),
    (BulkAction::Leave, "leave", "Remove from the group", EditUser::NEEDS),
];

/// The form below the list of people.
pub(crate) fn form(cx: &ConsoleRequest) -> Form {
    let acts = ACTIONS
        .into_iter()
        .filter(|(act, .., needs)| {
            cx.caller.has(*needs) && (cx.may_add_people() || !act.regroups())
        })
        .map(|(_, name, label, _)| (name, label));
    let scopes = [("selected", "The selected people"), ("all", "All whom the filters find")];
    let fields = [Field::choice("scope", "For", scopes), Field::choice("act", "Action", acts)];
    let group = cx.may_add_people().then(|| Field::text("group", "Name of the group"));
    let to = address("people/bulk", cx.query.only(&list::FILTERS));
    Form::new(cx, "Do it", fields.into_iter().chain(group)).bulk().to(to)
}

async fn act(cx: ConsoleRequest) -> PageResult {
    let (form, list) = (cx.form(), address("people", cx.query.only(&list::FILTERS)));
    let refused = |why: &str| PageError::Refused(why.to_owned());
    let chosen = ACTIONS.into_iter().find(|(_, name, ..)| *name == form.get("act"));
    let (act, _, label, _) = chosen.ok_or_else(|| refused("Choose what to do."))?;
    let group = form.get("group");
    if act.regroups() && group.is_empty() {
        return Err(refused("Name the group."));
    }
    if form.get("scope") == "all" {
        return confirm(&cx, label, &list).await;
    }
    let names: Vec<_> = form.all("name").map(str::to_owned).collect();
    if names.is_empty() || names.len() > PEOPLE_MAX {
        return Err(refused(&format!("Select 1 to {PEOPLE_MAX} people in the list first.")));
    }
    let doing: Vec<_> = names.iter().map(|name| act.on(&cx, name, group)).collect();
    let results: Vec<_> = futures::stream::iter(doing).buffered(AT_ONCE).collect().await;
    let (mut changed, mut failed) = (Vec::new(), Vec::new());
    for (name, result) in names.iter().zip(results) {
        let why = match result {
            Ok(is_changed) => {
                changed.extend(is_changed.then_some(name));
                continue;
            }
            Err(PageError::Refused(why) | PageError::NotFound(why)) => capital(&why),
            Err(_) => "The nodes did not answer. Look at the person to see whether it was done."
                .to_owned(),
        };
        failed.push(vec![Cell::text(name).to(person::page_of(name)), Cell::text(why)]);
    }
    let undo = act.undoing().filter(|_| !changed.is_empty()).map(|undoing| {
        let undo = Action::post("Undo", cx.here()).field("act", undoing).field("group", group);
        changed.iter().fold(undo, |undo, name| undo.field("name", *name))
    });
    let rest = form.given("after").map(|after| {
        let rest = Action::post("Go on with the next", cx.here())
            .field("scope", "all")
            .field("after", after);
        rest.field("act", form.get("act")).field("group", group)
    });
    let same = match names.len() - changed.len() - failed.len() {
        0 => String::new(),
        same => {
            format!("There was nothing to do for {}.", counted(same as u64, "person", "people"))
        }
    };
    let done = format!("Done for {}.", counted(changed.len() as u64, "person", "people"));
    let view = View::new(label).with(Text::notice(
        if failed.is_empty() { Tone::Good } else { Tone::Warn },
        done,
        same,
    ));
    let failed = (!failed.is_empty())
        .then(|| Card::new("Not done").with(Table::new(&["Name", "Why"], failed)));
    cx.show(
        view.with(Actions::new(
            [Action::link("Back to the list", list).first()].into_iter().chain(rest).chain(undo),
        ))
        .with_all(failed),
    )
}

/// Says how many people the filters find, and acts on exactly these.
async fn confirm(cx: &ConsoleRequest, label: &str, list: &str) -> PageResult {
    let found = list::selected(cx, &cx.query, cx.form().text("after"), PEOPLE_MAX).await?;
    let count = counted(found.items.len() as u64, "person", "people");
    let chosen = |action: Action| {
        action.field("act", cx.form().get("act")).field("group", cx.form().get("group"))
    };
    let yes = chosen(Action::post(format!("Yes, for {count}"), cx.here()).first());
    let yes = found.items.iter().fold(yes, |yes, user| yes.field("name", &user.username));
    let yes = yes.field("after", found.next.clone().unwrap_or_default());
    let skip = found.next.map(|after| {
        chosen(Action::post("Skip these", cx.here())).field("scope", "all").field("after", after)
    });
    let text = match (found.items.first(), found.items.last()) {
        (Some(first), Some(last)) if skip.is_some() => {
            format!(
                "One action takes {PEOPLE_MAX} people at most. These are {} to {}.",
                first.username, last.username
            )
        }
        _ => "These are all whom the filters find.".to_owned(),
    };
    let actions = [yes].into_iter().chain(skip).chain([Action::link("Cancel", list)]);
    cx.show(
        View::new(format!("{label}: {count}?"))
            .with(Card::of(Text::new(text)).with(Actions::new(actions))),
    )
}

impl BulkAction {
    fn regroups(self) -> bool {
        matches!(self, Self::Join | Self::Leave)
    }

    /// The name of the action that undoes it. A withdrawn code cannot be brought back, and nobody
    /// wants a lock back.
    fn undoing(self) -> Option<&'static str> {
        match self {
            Self::Invite => Some("end-invitation"),
            Self::Disable => Some("enable"),
            Self::Enable => Some("disable"),
            Self::Join => Some("leave"),
            Self::Leave => Some("join"),
            Self::EndInvitation | Self::Unlock | Self::EndBypass => None,
        }
    }

    /// Returns whether there was something to do.
    async fn on(self, cx: &ConsoleRequest, name: &str, group: &str) -> Result<bool, PageError> {
        let Versioned { version, record } = cx.call(ShowUser { user: name.into() }).await?;
        let is_member = record.groups.iter().any(|one| one == group);
        let (user, is_disabled) = (name.to_owned(), record.state == UserState::Disabled);
        match self {
            Self::Invite => {
                let body =
                    InvitationSpec { seconds: InvitationSpec::AS_SET, mail: true, replaces: None };
                if let Some(why) = cx.call(InviteUser { user, body }).await?.unsent {
                    // Nobody has this code, and the portal would demand it for days.
                    cx.call(WithdrawInvitation { user: name.into() }).await?;
                    return Err(PageError::Refused(why));
                }
            }
            Self::EndInvitation if is_invited(&record) => {
                cx.call(WithdrawInvitation { user }).await?;
            }
            // A block has a reason that somebody should read first.
            Self::Unlock if record.state == UserState::Locked => {
                cx.call(UnblockUser { user, query: UnblockReason::default() }).await?;
            }
            Self::EndBypass if record.bypass_until.is_some() => {
                cx.call(WithdrawBypass { user }).await?;
            }
            Self::Disable | Self::Enable if is_disabled == (self == Self::Enable) => {
                let body = UserEdit { enabled: Some(is_disabled), ..UserEdit::default() };
                cx.call(EditUser { user, body }).await?;
            }
            Self::Join | Self::Leave if is_member == (self == Self::Leave) => {
                let mut groups = record.groups;
                groups.retain(|one| one != group);
                groups.extend((!is_member).then(|| group.to_owned()));
                let body = UserEdit { groups: Some(groups), ..UserEdit::default() };
                // This names all groups, so it must not undo what somebody has changed just now.
                cx.visitor.call_if_unchanged(EditUser { user, body }, &version).await?;
            }
            Self::EndInvitation
            | Self::Unlock
            | Self::EndBypass
            | Self::Disable
            | Self::Enable
            | Self::Join
            | Self::Leave => return Ok(false),
        }
        Ok(true)
    }
}
