//! One action for many people. The nodes carry it out as a job; see [`super::job`].

use axum::routing::post;
use watchword_api::{BulkAction, BulkSpec, EditUser, JobStart, PrepareBulkAction, StartJob};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Mistake, View};
use crate::console::people::groups::KnownGroups;
use crate::console::people::{job, list};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

const ACTIONS: [BulkAction; 9] = [
    BulkAction::Invite,
    BulkAction::InviteAgain,
    BulkAction::EndInvitation,
    BulkAction::Unlock,
    BulkAction::EndBypass,
    BulkAction::Disable,
    BulkAction::Enable,
    BulkAction::Join,
    BulkAction::Leave,
];

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/bulk", PrepareBulkAction::NEEDS, post(act))]
}

pub(super) fn label(action: BulkAction) -> &'static str {
    match action {
        BulkAction::Invite => "Send invitation",
        BulkAction::InviteAgain => "Resend invitation",
        BulkAction::EndInvitation => "Revoke invitation",
        BulkAction::Unlock => "Unlock",
        BulkAction::EndBypass => "Revoke bypass",
        BulkAction::Disable => "Disable",
        BulkAction::Enable => "Enable",
        BulkAction::Join => "Add to group",
        BulkAction::Leave => "Remove from group",
    }
}

/// The form above the list of people. The boxes of the list belong to it.
pub(super) fn form(cx: &ConsoleRequest, groups: &KnownGroups) -> Form {
    let to = address("people/bulk", cx.query.only(&list::FILTERS));
    Form::new(cx, "Apply", fields(cx, groups)).bulk().to(to)
}

fn fields(cx: &ConsoleRequest, groups: &KnownGroups) -> Vec<Field> {
    let is_allowed = |action: &BulkAction| match action.regroups() {
        true => cx.may_add_people(),
        false => !action.edits() || cx.may::<EditUser>(),
    };
    let actions = ACTIONS.into_iter().filter(is_allowed).map(|it| (it.as_str(), label(it)));
    let scopes = [("selected", "Selected users"), ("all", "All users in this list")];
    let mut fields =
        vec![Field::choice("act", "Action", actions), Field::choice("scope", "Apply to", scopes)];
    if !cx.may_add_people() {
        return fields;
    }
    let Some(groups) = groups.all() else {
        fields.push(Field::text("group", "Group name").only_if("act", "join|leave"));
        return fields;
    };
    let groups = groups.iter().map(|group| (&**group, &**group));
    let groups = [("", "Select a group")].into_iter().chain(groups);
    fields.push(Field::choice("group", "Group", groups).only_if("act", "join|leave"));
    fields.push(Field::text("new-group", "New group").only_if("act", "join"));
    fields
}

/// Starts at once for the selected people. For a whole list, the job's page first says how many they are.
async fn act(cx: ConsoleRequest) -> PageResult {
    let (spec, groups) = (read(&cx), KnownGroups::load(&cx).await?);
    let selected = cx.form().all("name").map(|name| Field::hidden("name", name));
    let again = Form::new(&cx, "Apply", fields(&cx, &groups).into_iter().chain(selected))
        .marking(spec.as_ref().err())
        .back(address("people", cx.query.only(&list::FILTERS)));
    cx.ask(View::new("Bulk action").with(Card::of(again)), async {
        let mut body = spec.map_err(PageError::from)?;
        let is_for_all = body.users.is_empty();
        body.filter = is_for_all.then(|| list::user_filter(&cx.query)).transpose()?;
        let id = cx.call(PrepareBulkAction { body }).await?.id;
        if !is_for_all {
            cx.call(StartJob { id: id.clone(), body: JobStart::default() }).await?;
            return cx.done(&job::page_of(&id), "");
        }
        Ok(cx.visitor.redirect(&job::page_of(&id)))
    })
    .await
}

/// The action that was sent. It names no people if it is for the whole list.
fn read(cx: &ConsoleRequest) -> Result<BulkSpec, Mistake> {
    let form = cx.form();
    let action = ACTIONS.into_iter().find(|action| action.as_str() == form.get("act"));
    let action = action.ok_or(Mistake { field: "act", text: "select an action" })?;
    let new_group = form.text("new-group").filter(|_| action == BulkAction::Join);
    let group = match (form.text("group"), new_group) {
        (Some(_), Some(_)) => {
            let text = "select an existing group or enter a new one, not both";
            return Err(Mistake { field: "new-group", text });
        }
        (None, None) if action.regroups() => {
            return Err(Mistake { field: "group", text: "select a group" });
        }
        (group, new_group) => group.or(new_group),
    };
    let is_for_all = form.get("scope") == "all";
    let users = if is_for_all { Vec::new() } else { form.ticked("name") };
    if users.is_empty() && !is_for_all {
        let text = "no users selected. Go back and select at least one user, or apply the action to \
             all users in the list";
        return Err(Mistake { field: "scope", text });
    }
    Ok(BulkSpec { action, group, users, filter: None })
}
