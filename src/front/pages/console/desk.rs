//! An administrator who opens a page, and what that page consists of.

use askama::Template;
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use watchword_admin::CallerView;

use super::part::{Action, Actions, Card, Form, Part, Prose, Text, boxed, sentence};
use super::{Needs, SECTIONS};
use crate::Site;
use crate::nodes::{Api, Problem};
use crate::page::{Page, Shown, show_as};
use crate::visitor::Visitor;

/// Somebody who is signed in to the console. A handler that takes one runs for nobody else, and not for
/// somebody who lacks the permission of its route.
pub(super) struct Desk {
    pub(super) visitor: Visitor,
    pub(super) caller: CallerView,
    pub(super) page: Page,
    /// The page, behind the path of the console.
    pub(super) path: String,
    pub(super) query: Fields,
    /// The form that was sent. `None`: the page was only opened.
    pub(super) sent: Option<Fields>,
    /// The file in that form.
    pub(super) file: Bytes,
}

impl FromRequest<Site> for Desk {
    type Rejection = Response;

    async fn from_request(request: Request, site: &Site) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        let Ok(visitor) = Visitor::from_request_parts(&mut parts, site).await;
        let caller =
            visitor.api().get("/sessions/current").await.map_err(Problem::into_response)?;
        let mut desk = Self {
            page: visitor.page().await,
            visitor,
            caller,
            path: parts.uri.path().trim_start_matches('/').to_owned(),
            query: Fields::read(parts.uri.query().unwrap_or_default().as_bytes()),
            sent: None,
            file: Bytes::new(),
        };
        if let Some(Needs(permission)) = parts.extensions.get()
            && !desk.may(permission)
        {
            let why = format!(
                "Your role does not allow this page: it needs the permission {permission}."
            );
            return Err(desk.show_as(
                StatusCode::FORBIDDEN,
                View::new("Not for your role").with(Text::new(why)),
            ));
        }
        if parts.method == Method::POST {
            let kind = parts.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
            let boundary = kind.and_then(|kind| multer::parse_boundary(kind).ok());
            let body = Bytes::from_request(Request::from_parts(parts, body), site).await;
            let body = body.map_err(IntoResponse::into_response)?;
            desk.sent = Some(match boundary {
                Some(boundary) => desk
                    .read_parts(body, boundary)
                    .await
                    .map_err(|_| StatusCode::BAD_REQUEST.into_response())?,
                None => Fields::read(&body),
            });
        }
        Ok(desk)
    }
}

impl Desk {
    /// Reads a form with a file.
    async fn read_parts(&mut self, body: Bytes, boundary: String) -> Result<Fields, multer::Error> {
        let body = futures::stream::iter([Ok::<_, std::convert::Infallible>(body)]);
        let (mut parts, mut fields) = (multer::Multipart::new(body, boundary), Vec::new());
        while let Some(part) = parts.next_field().await? {
            match part.file_name() {
                Some(_) => self.file = part.bytes().await?,
                None => {
                    fields.push((part.name().unwrap_or_default().to_owned(), part.text().await?))
                }
            }
        }
        Ok(Fields(fields))
    }

    pub(super) fn api(&self) -> Api<'_> {
        self.visitor.api()
    }

    /// Whether the administrator has this permission, for some people at least.
    pub(super) fn may(&self, permission: &str) -> bool {
        self.caller.permissions.iter().any(|one| one == permission)
    }

    /// Whether the administrator may add people and change their groups. A role for some groups may not.
    pub(super) fn may_add_people(&self) -> bool {
        self.may("users.edit") && !self.caller.limited.iter().any(|one| one == "users.edit")
    }

    /// Gets something that not every role may see.
    pub(super) async fn get_if<T: DeserializeOwned>(
        &self,
        permission: &str,
        path: &str,
    ) -> Result<Option<T>, Problem> {
        match self.may(permission) {
            true => self.api().get(path).await.map(Some),
            false => Ok(None),
        }
    }

    /// The sections that the administrator may open, each with its label.
    fn sections(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let open = SECTIONS.iter().filter(|(.., needs)| needs.is_none_or(|needs| self.may(needs)));
        open.map(|(label, path, _)| (*label, *path))
    }

    fn is_in(&self, section: &str) -> bool {
        self.path.split('/').next() == Some(section)
    }

    /// The address of this page, behind the path of the console.
    pub(super) fn here(&self) -> String {
        address(&self.path, self.query.pairs())
    }

    /// The form that was sent; empty if there is none.
    pub(super) fn form(&self) -> &Fields {
        static NONE: Fields = Fields(Vec::new());
        self.sent.as_ref().unwrap_or(&NONE)
    }

    /// Leads to a page, which first says what was done.
    pub(super) fn done(&self, to: &str, news: &str) -> Shown {
        Ok(self.visitor.telling(self.visitor.go(to), Some(news)))
    }

    pub(super) fn show(&self, view: View) -> Shown {
        Ok(self.show_as(StatusCode::OK, view))
    }

    fn show_as(&self, status: StatusCode, view: View) -> Response {
        self.visitor.telling(show_as(status, &Whole { desk: self, view }), None)
    }

    /// Shows a page with a form. When the form is sent, does `act`. If the nodes refuse that, shows the
    /// page again with their reason.
    pub(super) async fn ask(&self, view: View, act: impl Future<Output = Shown>) -> Shown {
        if self.sent.is_none() {
            return self.show(view);
        }
        match act.await {
            Err(Problem::Refused(flaw) | Problem::Gone(flaw)) => Ok(self.show_as(
                StatusCode::UNPROCESSABLE_ENTITY,
                View { flaw: Some(sentence(&flaw)), ..view },
            )),
            done => done,
        }
    }

    /// Asks, and then removes the record called `name` at `path` of the API. `page` is its own page, and `list`
    /// the page that lists it.
    pub(super) async fn remove(
        &self,
        (name, path): (&str, &str),
        what_happens: &str,
        (page, list): (&str, &str),
    ) -> Shown {
        self.ask(self.warning(format!("Remove {name}?"), what_happens, "Remove it", page), async {
            self.api().delete(path).await?;
            self.done(list, &format!("{name} is removed."))
        })
        .await
    }

    /// A page that asks before something is done that cannot be undone.
    pub(super) fn warning(
        &self,
        question: String,
        what_happens: &str,
        button: &str,
        back: &str,
    ) -> View {
        let form = Form::new(self, button, []).dangerous().back(back);
        View::new(question).with(Card::of(Text::new(what_happens)).with(form))
    }
}

/// The fields of a form, or of an address.
#[derive(Clone, Default)]
pub(super) struct Fields(Vec<(String, String)>);

impl Fields {
    fn read(bytes: &[u8]) -> Self {
        // Any bytes are pairs of texts.
        Self(serde_urlencoded::from_bytes(bytes).unwrap_or_default())
    }

    pub(super) fn of<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }

    /// These parameters of a page, with their values.
    pub(super) fn only<'a>(
        &'a self,
        names: &'a [&'a str],
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        names.iter().map(|name| (*name, self.get(name)))
    }

    pub(super) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }

    /// All values of this name, as they were sent.
    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.pairs().filter(move |(one, _)| *one == name).map(|(_, value)| value)
    }

    /// The value, without spaces around it. Empty if there is none.
    pub(super) fn get(&self, name: &str) -> &str {
        self.all(name).next().unwrap_or_default().trim()
    }

    /// The value, unless it is empty.
    pub(super) fn given(&self, name: &str) -> Option<&str> {
        Some(self.get(name)).filter(|value| !value.is_empty())
    }

    /// A password with all its spaces, unless it is empty.
    pub(super) fn secret(&self, name: &str) -> Option<&str> {
        self.all(name).next().filter(|value| !value.is_empty())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.given(name).is_some()
    }

    /// The parts of a value between commas or line breaks.
    pub(super) fn list(&self, name: &str) -> Vec<&str> {
        self.get(name).split([',', '\n']).map(str::trim).filter(|one| !one.is_empty()).collect()
    }

    /// The lines of a value, for names that may contain commas.
    pub(super) fn lines(&self, name: &str) -> Vec<&str> {
        self.get(name).lines().map(str::trim).filter(|one| !one.is_empty()).collect()
    }

    pub(super) fn number(&self, name: &str) -> Result<u64, Problem> {
        whole_number(self.get(name))
    }
}

pub(super) fn whole_number(text: &str) -> Result<u64, Problem> {
    text.parse().map_err(|_| Problem::Refused(format!("{text:?} is no whole number")))
}

/// A name as one part of an address.
pub(super) fn segment(name: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(name, RESERVED).to_string()
}

/// An address with those of these parameters that have a value.
pub(super) fn address<'a>(
    path: &str,
    parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> String {
    let given = parameters.into_iter().filter(|(_, value)| !value.is_empty());
    let query: Vec<_> =
        given.map(|(name, value)| format!("{}={}", segment(name), segment(value))).collect();
    if query.is_empty() { path.to_owned() } else { format!("{path}?{}", query.join("&")) }
}

/// What a page says.
#[derive(Default)]
pub(super) struct View {
    title: String,
    lead: String,
    corner: Option<Box<dyn Part>>,
    flaw: Option<String>,
    parts: Vec<Box<dyn Part>>,
}

impl View {
    pub(super) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// With a line below the title.
    pub(super) fn lead(self, lead: impl Into<String>) -> Self {
        Self { lead: lead.into(), ..self }
    }

    /// With something beside the title.
    pub(super) fn beside(self, part: impl Part) -> Self {
        Self { corner: Some(Box::new(part)), ..self }
    }

    pub(super) fn offering(self, actions: impl IntoIterator<Item = Action>) -> Self {
        self.beside(Actions::small(actions))
    }

    pub(super) fn with(self, part: impl Part) -> Self {
        self.with_all([part])
    }

    pub(super) fn with_all(mut self, parts: impl IntoIterator<Item = impl Part>) -> Self {
        self.parts.extend(boxed(parts));
        self
    }
}

#[derive(Template)]
#[template(path = "console/page.html")]
struct Whole<'a> {
    desk: &'a Desk,
    view: View,
}
