//! One action for many people. The page that follows can undo it for exactly those whom it has changed.

use futures::StreamExt;
use serde_json::json;
use watchword_admin::{Invitation, UserView};

use super::desk::{Desk, View, address, segment};
use super::help::INVITATION_SECONDS;
use super::part::{Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, capital, counted};
use super::{people, person};
use crate::nodes::Problem;
use crate::page::Shown;

/// People of one action at most.
const PEOPLE_MAX: usize = 500;
/// People who are changed at once.
const AT_ONCE: usize = 8;

/// Something that can be done for many people.
#[derive(Clone, Copy, PartialEq)]
enum Act {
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
const ACTS: [(Act, &str, &str, &str); 8] = [
    (Act::Invite, "invite", "Invite by mail", "users.help"),
    (Act::EndInvitation, "end-invitation", "Withdraw the invitation", "users.help"),
    (Act::Unlock, "unlock", "Unlock", "users.help"),
    (Act::EndBypass, "end-bypass", "Withdraw the bypass", "users.help"),
    (Act::Disable, "disable", "Disable", "users.edit"),
    (Act::Enable, "enable", "Enable", "users.edit"),
    (Act::Join, "join", "Add to the group", "users.edit"),
    (Act::Leave, "leave", "Remove from the group", "users.edit"),
];

/// The form below the list of people.
pub(super) fn form(desk: &Desk) -> Form {
    let acts = ACTS
        .into_iter()
        .filter(|(act, .., needs)| desk.may(needs) && (desk.may_add_people() || !act.regroups()))
        .map(|(_, name, label, _)| (name, label));
    let scopes = [("selected", "The selected people"), ("all", "All whom the filters find")];
    let fields = [Field::choice("scope", "For", scopes), Field::choice("act", "Action", acts)];
    let group = desk.may_add_people().then(|| Field::text("group", "Name of the group"));
    let to = address("people/bulk", desk.query.only(&people::FILTERS));
    Form::new(desk, "Do it", fields.into_iter().chain(group)).bulk().to(to)
}

pub(super) async fn act(desk: Desk) -> Shown {
    let (form, list) = (desk.form(), address("people", desk.query.only(&people::FILTERS)));
    let refused = |why: &str| Problem::Refused(why.to_owned());
    let chosen = ACTS.into_iter().find(|(_, name, ..)| *name == form.get("act"));
    let (act, _, label, _) = chosen.ok_or_else(|| refused("Choose what to do."))?;
    let group = form.get("group");
    if act.regroups() && group.is_empty() {
        return Err(refused("Name the group."));
    }
    if form.get("scope") == "all" {
        return confirm(&desk, label, &list).await;
    }
    let names: Vec<_> = form.all("name").map(str::to_owned).collect();
    if names.is_empty() || names.len() > PEOPLE_MAX {
        return Err(refused(&format!("Select 1 to {PEOPLE_MAX} people in the list first.")));
    }
    let doing: Vec<_> = names.iter().map(|name| act.on(&desk, name, group)).collect();
    let results: Vec<_> = futures::stream::iter(doing).buffered(AT_ONCE).collect().await;
    let (mut changed, mut failed) = (Vec::new(), Vec::new());
    for (name, result) in names.iter().zip(results) {
        let why = match result {
            Ok(is_changed) => {
                changed.extend(is_changed.then_some(name));
                continue;
            }
            Err(Problem::Refused(why) | Problem::Gone(why)) => capital(&why),
            Err(_) => "The nodes did not answer. Look at the person to see whether it was done."
                .to_owned(),
        };
        failed.push(vec![Cell::text(name).to(person::page_of(name)), Cell::text(why)]);
    }
    let undo = act.undoing().filter(|_| !changed.is_empty()).map(|undoing| {
        let undo = Action::post("Undo", desk.here()).field("act", undoing).field("group", group);
        changed.iter().fold(undo, |undo, name| undo.field("name", *name))
    });
    let rest = form.given("after").map(|after| {
        let rest = Action::post("Go on with the next", desk.here())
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
    desk.show(
        view.with(Actions::new(
            [Action::link("Back to the list", list).first()].into_iter().chain(rest).chain(undo),
        ))
        .with_all(failed),
    )
}

/// Says how many people the filters find, and acts on exactly these.
async fn confirm(desk: &Desk, label: &str, list: &str) -> Shown {
    let found =
        people::selected(desk, &desk.query, desk.form().get("after"), &PEOPLE_MAX.to_string())
            .await?;
    let count = counted(found.items.len() as u64, "person", "people");
    let chosen = |action: Action| {
        action.field("act", desk.form().get("act")).field("group", desk.form().get("group"))
    };
    let yes = chosen(Action::post(format!("Yes, for {count}"), desk.here()).first());
    let yes = found.items.iter().fold(yes, |yes, user| yes.field("name", &user.username));
    let yes = yes.field("after", found.next.clone().unwrap_or_default());
    let skip = found.next.map(|after| {
        chosen(Action::post("Skip these", desk.here())).field("scope", "all").field("after", after)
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
    desk.show(
        View::new(format!("{label}: {count}?"))
            .with(Card::of(Text::new(text)).with(Actions::new(actions))),
    )
}

impl Act {
    fn regroups(self) -> bool {
        matches!(self, Self::Join | Self::Leave)
    }

    /// The name of the action that undoes it. A withdrawn code cannot be brought back, and nobody wants a lock back.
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
    async fn on(self, desk: &Desk, name: &str, group: &str) -> Result<bool, Problem> {
        let (api, path) = (desk.api(), format!("/users/{}", segment(name)));
        let (mut user, version) = api.get_with_version::<UserView>(&path).await?;
        let (is_member, is_disabled) =
            (user.groups.iter().any(|one| one == group), user.state == "disabled");
        match self {
            Self::Invite => {
                let spec = json!({"mail": true, "seconds": INVITATION_SECONDS});
                let invitation: Invitation = api.post(&format!("{path}/enrolments"), spec).await?;
                if let Some(why) = invitation.unsent {
                    // Nobody has this code, and the portal would demand it for a day.
                    api.delete(&format!("{path}/enrolments")).await?;
                    return Err(Problem::Refused(why));
                }
            }
            Self::EndInvitation if user.invited_until.is_some() => {
                api.delete(&format!("{path}/enrolments")).await?
            }
            // A block has a reason that somebody should read first.
            Self::Unlock if user.state == "locked" => api.delete(&format!("{path}/block")).await?,
            Self::EndBypass if user.bypass_until.is_some() => {
                api.delete(&format!("{path}/bypass")).await?
            }
            Self::Disable | Self::Enable if is_disabled == (self == Self::Enable) => {
                api.patch(&path, json!({"enabled": is_disabled})).await?;
            }
            Self::Join | Self::Leave if is_member == (self == Self::Leave) => {
                user.groups.retain(|one| one != group);
                user.groups.extend((!is_member).then(|| group.to_owned()));
                // This names all groups, so it must not undo what somebody has changed just now.
                api.patch_version(&path, version, json!({"groups": user.groups})).await?;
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
