//! One action for many people. The nodes carry it out as a job; see [`super::job`].

use axum::routing::post;
use watchword_api::{
    BulkAction, BulkOptions, BulkSpec, EditUser, JobLosses, JobStart, JobState, JobView,
    ListApplications, MethodType, NO_END_DATE, PrepareBulkAction, StartJob,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Mistake, View, capital};
use crate::console::people::groups::KnownGroups;
use crate::console::people::{job, job_words, list};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;

/// Marks a form that has the fields of its action.
const DETAILS: &str = "details";

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/bulk", PrepareBulkAction::NEEDS, post(act))]
}

pub(super) fn is_offered(cx: &ConsoleRequest) -> bool {
    cx.may::<PrepareBulkAction>()
}

/// The form above the list of people. The boxes of the list belong to it.
pub(super) fn form(cx: &ConsoleRequest, groups: &KnownGroups) -> Form {
    let to = address("people/bulk", cx.query.only(&list::FILTERS));
    Form::new(cx, "Apply", fields(cx, groups)).bulk().to(to)
}

/// The same above a table that is no filtered list.
pub(super) fn form_for_selection(cx: &ConsoleRequest, groups: &KnownGroups) -> Form {
    let fields = fields(cx, groups).into_iter().filter(|field| field.name() != "scope");
    Form::next_step(cx, "Apply to selected users", fields).bulk().to("people/bulk")
}

fn fields(cx: &ConsoleRequest, groups: &KnownGroups) -> Vec<Field> {
    let is_allowed = |action: &BulkAction| match action.regroups() {
        true => cx.may_add_people(),
        false => !action.edits() || cx.may::<EditUser>(),
    };
    let actions = BulkAction::ALL.into_iter().filter(is_allowed);
    let actions = actions.map(|it| (it.as_str(), job_words::label(it)));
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

/// What `action` needs besides the users. Most need nothing.
async fn detail_fields(cx: &ConsoleRequest, action: BulkAction) -> Result<Vec<Field>, PageError> {
    let reason = || Field::text("reason", "Reason").required();
    let application = async || {
        let all = cx.call_if_allowed(ListApplications {}).await?;
        Ok::<_, PageError>(match all {
            Some(all) => Field::choice(
                "application",
                "Application",
                all.iter().map(|it| (&it.name, &it.name)),
            ),
            None => Field::text("application", "Application").required(),
        })
    };
    Ok(match action {
        BulkAction::Block => {
            vec![
                reason(),
                Field::date("until", "Last day").hint("Leave blank to block until unblocked."),
            ]
        }
        BulkAction::Bypass | BulkAction::Hold => vec![reason()],
        BulkAction::Note => vec![Field::text("reason", "Note").required()],
        BulkAction::SetEndDate => {
            vec![Field::date("until", "End date").hint("Leave blank for no end date.")]
        }
        BulkAction::Exempt => {
            vec![application().await?, reason(), Field::end("until", "Last day")]
        }
        BulkAction::Unexempt => vec![application().await?],
        BulkAction::RemoveMethods => {
            let methods = MethodType::ALL.map(|it| (it.as_str(), capital(it.label())));
            let methods = [("", "Any method".to_owned())].into_iter().chain(methods);
            vec![
                Field::choice("method", "Method", methods).value(cx.query.get("method")),
                list::days_field("unused_days", "Only if unused for more than")
                    .value(cx.query.get("unused_days")),
                Field::check("outdated", "Only if a campaign replaces or retires it", false),
                Field::check("including_last", "Also remove a user's last method", false),
            ]
        }
        _ => Vec::new(),
    })
}

async fn act(cx: ConsoleRequest) -> PageResult {
    let spec = read(cx.form());
    let details = match &spec {
        Ok(spec) => detail_fields(&cx, spec.action).await?,
        Err(_) => Vec::new(),
    };
    let selected = cx.form().all("name").map(|name| Field::hidden("name", name));
    let back = address("people", cx.query.only(&list::FILTERS));
    let view = match &spec {
        Ok(spec) if !details.is_empty() => {
            let carried = ["act", "scope"].map(|name| Field::hidden(name, cx.form().get(name)));
            let marker = Field::hidden(DETAILS, "yes");
            let hidden = carried.into_iter().chain(selected).chain([marker]);
            let view =
                View::new(job_words::label(spec.action)).lead(job_words::effect(spec.action));
            if !cx.form().has(DETAILS) {
                let form = Form::next_step(&cx, "Continue", details).with(hidden);
                return cx.show(view.with(Card::of(form.back(back))));
            }
            view.with(Card::of(Form::new(&cx, "Continue", details).with(hidden).back(back)))
        }
        _ => {
            let groups = KnownGroups::load(&cx).await?;
            let again = Form::new(&cx, "Apply", fields(&cx, &groups)).with(selected);
            View::new("Bulk action").with(Card::of(again.marking(spec.as_ref().err()).back(back)))
        }
    };
    cx.ask(view, async { prepare(&cx, spec.map_err(PageError::from)?).await }).await
}

/// Starts at once if there is nothing to review. Otherwise the job's page first says whom it affects.
async fn prepare(cx: &ConsoleRequest, mut body: BulkSpec) -> PageResult {
    let is_for_all = body.users.is_empty();
    let is_routine = !matches!(
        body.action,
        BulkAction::Bypass
            | BulkAction::Exempt
            | BulkAction::RemoveMethods
            | BulkAction::Release
            | BulkAction::Unlink
            | BulkAction::Delete
    );
    body.filter = is_for_all.then(|| list::user_filter(&cx.query)).transpose()?;
    body.options = options(cx.form(), body.action)?;
    let prepared = cx.call(PrepareBulkAction { body }).await?;
    let page = job::page_of(&prepared.id);
    if is_for_all || !is_routine || needs_review(&prepared) {
        return Ok(cx.visitor.redirect(&page));
    }
    cx.call(StartJob { id: prepared.id, body: JobStart::default() }).await?;
    cx.done(&page, "")
}

/// Whether the job skips somebody, costs money, or takes away what no undo gives back.
fn needs_review(job: &JobView) -> bool {
    job.state != JobState::Ready
        || job.counts.refused > 0
        || job.losses != JobLosses::default()
        || job.sending.as_ref().is_some_and(|sending| sending.sms > 0)
}

fn options(form: &FormData, action: BulkAction) -> Result<BulkOptions, PageError> {
    let no_end = matches!(action, BulkAction::SetEndDate | BulkAction::Block)
        .then(|| NO_END_DATE.to_owned());
    Ok(BulkOptions {
        reason: form.text("reason"),
        until: form.text("until").or(no_end),
        application: form.text("application"),
        method: form.optional_choice("method")?,
        unused_days: form.optional_parsed("unused_days")?,
        outdated: form.has("outdated"),
        including_last: form.has("including_last"),
    })
}

/// The action that was sent, without its options. It names no people if it is for the whole list.
fn read(form: &FormData) -> Result<BulkSpec, Mistake> {
    let action = BulkAction::ALL.into_iter().find(|action| action.as_str() == form.get("act"));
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
    Ok(BulkSpec { action, group, users, filter: None, options: BulkOptions::default() })
}
