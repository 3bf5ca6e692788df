//! The page that the link from `watchword init` opens. Opening it uses nothing up.

use askama::Template;
use axum::Form;
use axum::extract::Query;
use axum::http::StatusCode;
use axum::http::request::Parts;
use serde::Deserialize;
use watchword_api::{
    AddFirstOwner, CreateSession, DraftFirstOwner, FirstOwnerSpec, OwnerDraft, OwnerDraftSpec,
    ShowFirstOwner, SignIn,
};
use watchword_base::qr::Qr;
use watchword_base::sender;
use watchword_sign_in::{Page, PageError, PageResult, SiteProfile, Visitor, render, render_as};

use crate::console::component::sentence;
use crate::console::shared::profile::Console;

#[derive(Template)]
#[template(path = "console/first_owner.html")]
struct OwnerPage<'a> {
    page: Page,
    form: &'a OwnerForm,
    draft: OwnerDraft,
    picture: Option<Qr>,
    /// The name of a field, and what is wrong with it.
    mistake: Option<(String, String)>,
}

/// Says why there is no form.
#[derive(Template)]
#[template(path = "console/owner_link.html")]
struct LinkPage {
    page: Page,
    has_owner: bool,
    has_code: bool,
}

/// The form. The link has only its code.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(in crate::console) struct OwnerForm {
    code: String,
    key: Option<String>,
    username: String,
    password: String,
    again: String,
    passcode: String,
}

pub(in crate::console) async fn ask(visitor: Visitor, Query(link): Query<OwnerForm>) -> PageResult {
    // Take only the code from the link. A key in it would be known to the person who sent it.
    show(&visitor, &OwnerForm { code: link.code, ..OwnerForm::default() }, None).await
}

pub(in crate::console) async fn make(
    mut visitor: Visitor,
    head: Parts,
    Form(form): Form<OwnerForm>,
) -> PageResult {
    if form.password != form.again {
        let mistake = ("again".to_owned(), "The passwords do not match.".to_owned());
        return show(&visitor, &form, Some(mistake)).await;
    }
    let body = FirstOwnerSpec {
        code: form.code.clone(),
        username: form.username.trim().to_owned(),
        password: form.password.clone(),
        key: form.key.clone().unwrap_or_default(),
        passcode: form.passcode.clone(),
        origin: sender::origin(&head),
    };
    let mistake = match visitor.call(AddFirstOwner { body: body.clone() }).await {
        Ok(()) => return sign_in(&mut visitor, body).await,
        Err(PageError::Refused { reason, field, .. }) => {
            (field.unwrap_or_default(), sentence(&reason))
        }
        Err(PageError::NotFound(reason)) => (String::new(), sentence(&reason)),
        Err(error) => return Err(error),
    };
    show(&visitor, &form, Some(mistake)).await
}

/// The page that asks for name and password. Until there is an owner, it says how to become one.
pub(in crate::console) async fn sign_in_form(visitor: &Visitor, page: Page) -> PageResult {
    let advice = "No owner account exists yet. Open the setup link printed by “watchword init”. To get a new \
     link, run “watchword owner-link” on a node.";
    let has_owner = visitor.call(ShowFirstOwner {}).await?.exists;
    Console.sign_in_form(if has_owner { page } else { page.with_notice(Some(advice)) }, "")
}

/// A real sign-in, which uses the passcode up.
async fn sign_in(visitor: &mut Visitor, owner: FirstOwnerSpec) -> PageResult {
    let FirstOwnerSpec { username, password, passcode, .. } = owner;
    let (password, passcode) = (Some(password), Some(passcode));
    let body = SignIn { username: username.clone(), password, passcode, ..SignIn::default() };
    match visitor.call(CreateSession { body }).await?.secret {
        Some(secret) => visitor.sign_in_with(&secret).await,
        // The first of two clicks has used the passcode, or its time has just ended.
        None => {
            let news = "Owner account created. Sign in with the next passcode from your authenticator app.";
            Console.sign_in_form(visitor.page().await.with_notice(Some(news)), &username)
        }
    }
}

async fn show(
    visitor: &Visitor,
    form: &OwnerForm,
    mistake: Option<(String, String)>,
) -> PageResult {
    let body = OwnerDraftSpec { code: form.code.clone(), key: form.key.clone() };
    let draft = match visitor.call(DraftFirstOwner { body }).await {
        Ok(draft) => draft,
        Err(PageError::Refused { .. } | PageError::NotFound(_)) => {
            let has_owner = visitor.call(ShowFirstOwner {}).await?.exists;
            let has_code = !form.code.is_empty();
            return render(&LinkPage { page: visitor.page().await, has_owner, has_code });
        }
        Err(error) => return Err(error),
    };
    let status = if mistake.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let picture = Qr::of(&draft.uri);
    Ok(render_as(status, &OwnerPage { page: visitor.page().await, form, draft, picture, mistake }))
}

impl OwnerPage<'_> {
    fn mistake_in(&self, field: &str) -> Option<&str> {
        self.mistake.as_ref().filter(|(name, _)| name == field).map(|(_, text)| text.as_str())
    }

    /// A mistake that belongs to no field that people see.
    fn other_mistake(&self) -> Option<&str> {
        let shown = ["username", "password", "again", "passcode"];
        let (name, text) = self.mistake.as_ref()?;
        (!shown.contains(&name.as_str())).then_some(text.as_str())
    }
}
