//! Shows whom a change of an application or a shared policy would affect, before it is saved.
//!
//! It has no address of its own, and keeps nothing. Its pages carry the fields of the form that was sent,
//! and send them to the same handler again, with what the administrator wants next.

mod invitation;
mod page;
mod summary;

use axum::response::Response;
use watchword_api::{
    AccessChange, ImpactQuery, ImpactReport, ImpactStatus, PreviewApplicationEdit,
    PreviewPolicyAssignment, PreviewPolicyEdit,
};
use watchword_sign_in::PageError;

use crate::console::component::Form;
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;

/// The field with the [`Intent`].
const INTENT: &str = "impact";
/// The field with the position in the log at which the preview began.
const POSITION: &str = "impact-position";

/// What the administrator has asked for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Intent {
    /// To save, but to see the impact first if there is any.
    Review,
    Preview,
    /// To save after seeing the impact.
    Confirm,
    Invite,
    Export,
}

impl Intent {
    fn of(cx: &ConsoleRequest) -> Self {
        let mut others = [Self::Preview, Self::Confirm, Self::Invite, Self::Export].into_iter();
        others.find(|intent| intent.word() == cx.form().get(INTENT)).unwrap_or(Self::Review)
    }

    fn word(self) -> &'static str {
        match self {
            Self::Review => "review",
            Self::Preview => "preview",
            Self::Confirm => "confirm",
            Self::Invite => "invite",
            Self::Export => "export",
        }
    }
}

/// Adds the button "Preview impact" to a form whose handler calls [`review`].
pub(in crate::console) fn with_preview(form: Form) -> Form {
    form.second_button("Preview impact", INTENT, Intent::Preview.word())
}

/// Whether the form was sent to get its impact as a file.
pub(in crate::console) fn is_export(cx: &ConsoleRequest) -> bool {
    Intent::of(cx) == Intent::Export
}

/// Whether the form was sent to be saved, and not only to look at its impact.
pub(in crate::console) fn is_saving(cx: &ConsoleRequest) -> bool {
    matches!(Intent::of(cx), Intent::Review | Intent::Confirm)
}

/// Call it inside `cx.ask`, just before saving `change`. `None`: save now. Otherwise return the page,
/// whose buttons send the same form to the same address again.
///
/// ```text
/// let change = AccessChange::Application { name: name.clone(), edit: body.clone() };
/// if let Some(page) = impact::review(&cx, change).await? {
///     return Ok(page);
/// }
/// cx.call(EditApplication { name, body }).await?;
/// ```
///
/// # Errors
/// Those that saving would give, so `cx.ask` shows them beside their fields.
pub(in crate::console) async fn review(
    cx: &ConsoleRequest,
    change: AccessChange,
) -> Result<Option<Response>, PageError> {
    let intent = Intent::of(cx);
    if intent == Intent::Confirm {
        return Ok(None);
    }
    let report = preview(cx, change.clone()).await?;
    let is_complete = report.status == ImpactStatus::Complete;
    let notice = match intent {
        Intent::Review if report.affects_nobody() => return Ok(None),
        Intent::Export if is_complete => {
            return csv_export::table("impact", &summary::export(&report)).map(Some);
        }
        Intent::Invite if is_complete => invitation::send(cx, &report).await?,
        Intent::Review | Intent::Preview | Intent::Confirm | Intent::Invite | Intent::Export => {
            None
        }
    };
    cx.show(page::view(cx, &change, &report, intent, notice)).map(Some)
}

async fn preview(cx: &ConsoleRequest, change: AccessChange) -> Result<ImpactReport, PageError> {
    let query = ImpactQuery { log_position: cx.form().optional_number(POSITION)? };
    match change {
        AccessChange::Application { name, edit } => {
            cx.visitor.call_read_only(PreviewApplicationEdit { name, query, body: edit }).await
        }
        AccessChange::Policy { name, edit } => {
            cx.visitor.call_read_only(PreviewPolicyEdit { name, query, body: edit }).await
        }
        AccessChange::Assignment { name, assignment } => {
            cx.visitor
                .call_read_only(PreviewPolicyAssignment { name, query, body: assignment })
                .await
        }
    }
}
