//! A request of an administrator: who it is, what the role allows, and the form that was sent.

use std::sync::{Arc, OnceLock};

use askama::Template;
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use watchword_api::{
    AddUser, AlertView, CallerView, ListAlerts, ListUsers, Operation, Permission, ProblemCode,
    Reply, ShowCaller, UnawareSite,
};
use watchword_base::sender;
use watchword_sign_in::{Page, PageError, PageResult, Site, Visitor, render_as};

use crate::console::component::{Actions, Card, Form, FormRefusal, Prose, Text, View, sentence};
use crate::console::component::{TICKET, end};
use crate::console::manual::Chapter;
use crate::console::own_account::BesidePortal;
use crate::console::people::help_call;
use crate::console::shared::download;
use crate::console::shared::form_data::FormData;
use crate::console::shared::navigation::Navigation;
use crate::console::shared::route::{GivesAccess, RequiredPermission, RoutePath, ShowsAlerts};
use crate::console::shared::url::address;
use crate::console::{CONSOLE_FORM_BYTES_MAX, cut_off, remedy, restore_review};

/// So many sites that do not know of a change are named. The sentences must fit into a cookie.
const UNAWARE_SITES_MAX: usize = 3;

/// Somebody who is signed in to the console. A handler that takes one runs for nobody else, and not
/// for somebody who lacks the permission of its route.
pub(crate) struct ConsoleRequest {
    pub(in crate::console) visitor: Visitor,
    pub(in crate::console) caller: CallerView,
    /// The alerts, if they were asked for in advance: by the route, or because the node is cut off.
    pub(in crate::console) alerts: Option<Vec<AlertView>>,
    pub(in crate::console) page: Page,
    /// The scheme, host and port at which the browser has reached the console. The API is there, too.
    pub(in crate::console) origin: String,
    /// The page, behind the path of the console.
    pub(in crate::console) path: String,
    pub(in crate::console) query: FormData,
    /// The form that was sent. `None`: the page was only opened.
    pub(in crate::console) sent: Option<FormData>,
    /// The file in that form.
    pub(in crate::console) file: Bytes,
    /// All files in that form, each with the name of its field and its own name.
    files: Vec<(String, String, Bytes)>,
    is_beside_portal: bool,
    /// Why that form was refused, once it is known.
    pub(in crate::console) refusal: Arc<OnceLock<FormRefusal>>,
}

impl FromRequest<Site> for ConsoleRequest {
    type Rejection = Response;

    async fn from_request(request: Request, site: &Site) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        let Ok(mut visitor) = Visitor::from_request_parts(&mut parts, site).await;
        let is_live = parts.uri.path().starts_with("/live/");
        visitor.is_background = is_live;
        let route = parts.extensions.get::<RoutePath>().copied();
        let shows_alerts =
            parts.method == Method::GET && parts.extensions.get::<ShowsAlerts>().is_some();
        let alerts =
            async { if shows_alerts { visitor.call(ListAlerts {}).await.ok() } else { None } };
        let (caller, alerts) = futures::join!(visitor.call(ShowCaller {}), alerts);
        let caller = caller.map_err(|error| match error {
            // The browser keeps its cookie, so that the next page can say why the session has ended.
            PageError::SignedOut if is_live => visitor.redirect("sign-in"),
            error => error.into_response(),
        })?;
        // Each page of a node that is cut off says whether its site goes on alone.
        let is_shown_old = visitor.state_age().is_some() && !is_live;
        let alerts = match alerts {
            None if is_shown_old => visitor.call(ListAlerts {}).await.ok(),
            alerts => alerts,
        };
        let mut cx = Self {
            page: visitor.page().await,
            visitor,
            caller,
            alerts,
            origin: sender::origin(&parts),
            path: parts.uri.path().trim_start_matches('/').to_owned(),
            query: FormData::read(parts.uri.query().unwrap_or_default().as_bytes()),
            sent: None,
            file: Bytes::new(),
            files: Vec::new(),
            is_beside_portal: parts.extensions.get::<BesidePortal>().is_some(),
            refusal: Arc::default(),
        };
        if let Some(RequiredPermission(needs)) = parts.extensions.get()
            && !cx.caller.has(*needs)
        {
            if cx.caller.roles_on_hold {
                return Err(cx.render_as(StatusCode::FORBIDDEN, restore_review::held_role()));
            }
            let permission = needs.name();
            let why = format!(
                "You do not have access to this page. It requires the {permission} permission."
            );
            return Err(cx.deny(why));
        }
        if parts.extensions.get::<GivesAccess>().is_some() {
            let name = Path::<String>::from_request_parts(&mut parts, site).await;
            let Path(name) = name.map_err(IntoResponse::into_response)?;
            let form = cx.path.rsplit('/').next().unwrap_or_default();
            let detour = help_call::detour(&cx, &name, form).await;
            if let Some(detour) = detour.map_err(PageError::into_response)? {
                return Err(detour);
            }
        }
        if parts.method == Method::POST {
            let kind = parts.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
            let boundary = kind.and_then(|kind| multer::parse_boundary(kind).ok());
            let body = Bytes::from_request(Request::from_parts(parts, body), site).await;
            let body = body.map_err(IntoResponse::into_response)?;
            let sent = match boundary {
                Some(boundary) => {
                    cx.read_parts(body, boundary).await.map_err(|error| match error {
                        multer::Error::StreamSizeExceeded { .. } => {
                            StatusCode::PAYLOAD_TOO_LARGE.into_response()
                        }
                        _ => StatusCode::BAD_REQUEST.into_response(),
                    })?
                }
                None => FormData::read(&body),
            };
            // A pasted text may have tabs or line breaks, which no header can carry.
            cx.visitor.ticket = sent.given(TICKET).map(|text| text.replace(char::is_control, " "));
            cx.sent = Some(end::merge(sent));
            if cx.is_read_only() {
                return Err(PageError::refused("no changes were made").into_response());
            }
        }
        cx.visitor.is_export = download::is_requested(&cx, route);
        Ok(cx)
    }
}

impl ConsoleRequest {
    /// Reads a form with a file.
    async fn read_parts(
        &mut self,
        body: Bytes,
        boundary: String,
    ) -> Result<FormData, multer::Error> {
        let body = futures::stream::iter([Ok::<_, std::convert::Infallible>(body)]);
        let (mut parts, mut fields) = (multer::Multipart::new(body, boundary), Vec::new());
        let mut text_bytes = 0;
        while let Some(part) = parts.next_field().await? {
            match part.file_name().map(str::to_owned) {
                Some(path) => {
                    let name = part.name().unwrap_or_default().to_owned();
                    self.file = part.bytes().await?;
                    self.files.push((name, path, self.file.clone()));
                }
                None => {
                    let name = part.name().unwrap_or_default().to_owned();
                    let text = part.text().await?;
                    // Only files get the larger limit: pages split texts into lists. A field
                    // without any text counts, too.
                    text_bytes += name.len() + text.len() + 1;
                    if text_bytes > CONSOLE_FORM_BYTES_MAX {
                        let limit = CONSOLE_FORM_BYTES_MAX as u64;
                        return Err(multer::Error::StreamSizeExceeded { limit });
                    }
                    fields.push((name, text));
                }
            }
        }
        Ok(FormData(fields))
    }

    /// The file that was chosen in the field `name`, for a form that has several.
    pub(in crate::console) fn file_named(&self, name: &str) -> Option<&[u8]> {
        let (.., file) =
            self.files.iter().find(|(field, _, file)| field == name && !file.is_empty())?;
        Some(file.as_ref())
    }

    /// All files that were chosen, with their names.
    pub(in crate::console) fn uploads(&self) -> Vec<(&str, &[u8])> {
        let chosen = self.files.iter().filter(|(_, path, _)| !path.is_empty());
        chosen.map(|(_, path, file)| (path.as_str(), file.as_ref())).collect()
    }

    /// Calls an operation with the administrator's rights.
    pub(in crate::console) fn call<O: Operation>(
        &self,
        operation: O,
    ) -> Reply<'_, O::Answer, PageError> {
        self.visitor.call(operation)
    }

    /// The same, for something that not every role may see.
    pub(in crate::console) async fn call_if_allowed<O: Operation>(
        &self,
        operation: O,
    ) -> Result<Option<O::Answer>, PageError> {
        match self.may::<O>() {
            true => self.call(operation).await.map(Some),
            false => Ok(None),
        }
    }

    /// Whether the administrator may call this operation now, for some people at least.
    pub(in crate::console) fn may<O: Operation>(&self) -> bool {
        self.caller.may::<O>() && (O::DECLARATION.is_safe() || !self.is_read_only())
    }

    /// Whether the page shows the last state of a node that is cut off.
    fn is_read_only(&self) -> bool {
        self.visitor.state_age().is_some()
    }

    fn cut_off_notices(&self) -> Vec<Text> {
        cut_off::notices(self)
    }

    /// What the page before has done. It is the first line of the notice; the others are warnings.
    fn news(&self) -> Option<&str> {
        self.visitor.notice.as_deref()?.lines().next().filter(|news| !news.is_empty())
    }

    /// Which sites do not know of the change that the page before, or this one, has made.
    fn warnings(&self) -> Vec<String> {
        let earlier = self.visitor.notice.iter().flat_map(|notice| notice.lines().skip(1));
        earlier.map(str::to_owned).chain(self.unaware_sites()).collect()
    }

    /// A sentence for each site that does not know what this request has changed.
    fn unaware_sites(&self) -> Vec<String> {
        let sites = self.visitor.unaware_sites();
        let more = sites.len().checked_sub(UNAWARE_SITES_MAX).filter(|more| *more > 0);
        let more =
            more.map(|more| format!("Other sites that have not received this change yet: {more}."));
        sites.iter().take(UNAWARE_SITES_MAX).map(UnawareSite::warning).chain(more).collect()
    }

    /// Whether the administrator may add people and change their groups. A role for some groups may
    /// not.
    pub(in crate::console) fn may_add_people(&self) -> bool {
        self.may::<AddUser>() && !self.is_limited(AddUser::NEEDS)
    }

    /// The same request for a page about a user whom the administrator may see, but not change.
    pub(in crate::console) fn only_showing(mut self) -> Self {
        let shows =
            |name: &String| Permission::ALL.iter().any(|it| it.name() == name && it.only_shows());
        self.caller.permissions.retain(shows);
        self
    }

    /// Whether the administrator may call an operation that a role for some groups may not.
    pub(in crate::console) fn may_for_all<O: Operation>(&self) -> bool {
        self.may::<O>() && !O::DECLARATION.permissions().any(|it| self.is_limited(it))
    }

    /// Whether the administrator has this permission only for some groups.
    pub(in crate::console) fn is_limited(&self, permission: Permission) -> bool {
        self.caller.limited.iter().any(|one| one == permission.name())
    }

    fn may_search(&self) -> bool {
        self.may::<ListUsers>()
    }

    fn may_see_alerts(&self) -> bool {
        self.may::<ListAlerts>()
    }

    /// Whether the page can lead to the administrator's account in the portal.
    pub(in crate::console) fn has_own_account(&self) -> bool {
        self.is_beside_portal && !self.is_read_only()
    }

    fn navigation(&self) -> Navigation {
        Navigation::of(self)
    }

    /// The address of this page, behind the path of the console.
    pub(in crate::console) fn here(&self) -> String {
        address(&self.path, self.query.pairs())
    }

    /// The form that was sent; empty if there is none.
    pub(in crate::console) fn form(&self) -> &FormData {
        static NONE: FormData = FormData(Vec::new());
        self.sent.as_ref().unwrap_or(&NONE)
    }

    /// Leads to a page, which first says what was done, and which sites do not know of it. `news` is
    /// empty if the page says the former by itself.
    pub(in crate::console) fn done(&self, to: &str, news: &str) -> PageResult {
        self.done_with_warning(to, news, None)
    }

    /// The same, with a warning that the next page could not find out by itself.
    pub(in crate::console) fn done_with_warning(
        &self,
        to: &str,
        news: &str,
        warning: Option<String>,
    ) -> PageResult {
        let own = [news].into_iter().chain(warning.as_deref()).map(|it| it.replace('\n', " "));
        let lines: Vec<_> = own.chain(self.unaware_sites()).collect();
        Ok(self.visitor.set_notice(self.visitor.redirect(to), Some(&lines.join("\n"))))
    }

    pub(in crate::console) fn show(&self, view: View) -> PageResult {
        Ok(self.render_as(StatusCode::OK, view))
    }

    pub(in crate::console) fn deny(&self, why: impl Into<String>) -> Response {
        self.render_as(StatusCode::FORBIDDEN, View::new("Access denied").with(Text::new(why)))
    }

    fn render_as(&self, status: StatusCode, view: View) -> Response {
        self.visitor.set_notice(render_as(status, &ConsolePage { cx: self, view }), None)
    }

    /// Shows a page with a form. When the form is sent, does `act`. If the nodes refuse that, shows
    /// the page again with their reason.
    pub(in crate::console) async fn ask(
        &self,
        view: View,
        act: impl Future<Output = PageResult>,
    ) -> PageResult {
        if self.sent.as_ref().is_none_or(FormData::is_search) {
            return self.show(view);
        }
        act.await.or_else(|error| self.show_refused(view, error))
    }

    /// Shows a form that was sent again, with the reason in `error`.
    pub(in crate::console) fn show_refused(&self, view: View, error: PageError) -> PageResult {
        let (refusal, code) = match error {
            PageError::Refused { reason, field, code } => {
                (FormRefusal { text: reason, field }, code)
            }
            PageError::NotFound(text) => (FormRefusal { text, field: None }, None),
            error => return Err(error),
        };
        let remedy = code.and_then(ProblemCode::remedy).and_then(|it| remedy::action(self, &it));
        let form_remedy = remedy.map(|action| Actions::small([action]));
        let view = View { form_error: Some(sentence(&refusal.text)), form_remedy, ..view };
        self.refusal.get_or_init(|| refusal);
        Ok(self.render_as(StatusCode::UNPROCESSABLE_ENTITY, view))
    }

    /// Asks, and then removes the record called `name` by `operation`. `page` is its own page, and
    /// `list` the page that lists it.
    pub(in crate::console) async fn remove(
        &self,
        (name, operation): (&str, impl Operation),
        what_happens: &str,
        (page, list): (&str, &str),
    ) -> PageResult {
        self.ask(self.warning(format!("Remove {name}?"), what_happens, "Remove", page), async {
            self.call(operation).await?;
            self.done(list, &format!("{name} removed."))
        })
        .await
    }

    /// A page that asks before something is done that cannot be undone.
    pub(in crate::console) fn warning(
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

#[derive(Template)]
#[template(path = "console/page.html")]
struct ConsolePage<'a> {
    cx: &'a ConsoleRequest,
    view: View,
}

impl ConsolePage<'_> {
    fn help_url(&self) -> String {
        self.view.chapter.unwrap_or_else(|| Chapter::of_page(&self.cx.path)).url()
    }
}
