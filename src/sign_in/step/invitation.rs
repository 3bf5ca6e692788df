//! Somebody who has come by the link of an invitation need not type its code: the browser keeps it, and
//! the sign-in shows it after the password. Somebody who has no invitation can request one.

use askama::Template;
use axum::response::Response;
use watchword_api::{
    ChooseFirstPassword, FirstPassword, InvitationCode, InvitationRequest, InvitationView,
    LoginState, LoginView, LookUpInvitation, PageStep, ProblemCode, RequestInvitation, SignIn,
};
use watchword_base::language::english;

use crate::error_page::PageError;
use crate::page::{MessagePage, Page, PageResult, render};
use crate::step::session::NEXT;
use crate::visitor::Visitor;

/// The cookie with the code.
pub(crate) const INVITATION: &str = "watchword-invitation";
/// How long the browser keeps it, in seconds.
const KEPT_SECONDS: u32 = 3_600;

#[derive(Template)]
#[template(path = "invitation_requested.html")]
struct RequestedPage {
    page: Page,
    text: &'static str,
}

/// Has an invitation emailed to the user whose sign-in is under way.
pub(crate) async fn request(visitor: Visitor) -> PageResult {
    let Some(ticket) = visitor.look_step().ticket else { return Ok(visitor.redirect(NEXT)) };
    let text = match visitor.call(RequestInvitation { body: InvitationRequest { ticket } }).await {
        Ok(()) => english(
            "We have sent an invitation to your email address. Open its link, or enter its code here.",
        ),
        Err(PageError::Refused { code: Some(ProblemCode::TooManyChanges), .. }) => english(
            "You have already asked for an invitation. Check your email, including the spam folder, or try again later.",
        ),
        Err(PageError::Refused { .. }) => {
            let text =
                english("We could not send the email. Try again later, or contact your help desk.");
            let page =
                MessagePage::new(visitor.page().await, english("Something went wrong"), text);
            return render(&page);
        }
        Err(PageError::NotFound(_)) => return Ok(visitor.redirect(NEXT)),
        Err(error) => return Err(error),
    };
    render(&RequestedPage { page: visitor.page().await, text })
}

impl Visitor {
    /// Keeps the code of an invitation for the next sign-ins.
    pub fn set_invitation(&self, mut response: Response, code: &str) -> Response {
        let code: String = code.chars().filter(char::is_ascii_alphanumeric).collect();
        self.set_cookie(&mut response, INVITATION, &code, Some(KEPT_SECONDS));
        response
    }

    /// The invitation whose code the browser has, if it is still valid.
    ///
    /// # Errors
    /// When no node answers.
    pub async fn invitation(&self) -> Result<Option<InvitationView>, PageError> {
        let Some(code) = self.invitation_code.clone() else { return Ok(None) };
        PageError::optional(self.call(LookUpInvitation { body: InvitationCode { code } }).await)
    }

    /// Sets the password of the guest whose invitation the browser has.
    ///
    /// # Errors
    /// When the password is too weak, the invitation has ended, or no node answers.
    pub async fn choose_first_password(&self, password: String) -> Result<(), PageError> {
        let ended = || PageError::NotFound("no invitation".to_owned());
        let code = self.invitation_code.clone().ok_or_else(ended)?;
        self.call(ChooseFirstPassword { body: FirstPassword { code, password } }).await
    }

    /// The step that answers the question after the `first` step with the kept code. Somebody else's
    /// code, or one that has ended, is not sent: it would count as a wrong guess.
    pub(crate) async fn invitation_step(
        &self,
        first: &SignIn,
        login: &LoginView,
    ) -> Result<Option<SignIn>, PageError> {
        let is_asked =
            login.status == LoginState::Open && login.ways.iter().any(|way| way == "invitation");
        let invited = if is_asked { self.invitation().await? } else { None };
        let progress = login.progress.clone().unwrap_or_default();
        let names = [first.username.trim(), progress.username.as_str()];
        if !invited
            .is_some_and(|it| names.iter().any(|name| it.username.eq_ignore_ascii_case(name)))
        {
            return Ok(None);
        }
        let key = first.page.as_ref().map(|page| page.key.clone()).unwrap_or_default();
        let page =
            PageStep { key, ticket: progress.ticket, way: progress.way, ..PageStep::default() };
        let (login, passcode) = (login.id.clone(), self.invitation_code.clone());
        Ok(Some(SignIn { login, passcode, page: Some(page), ..SignIn::default() }))
    }
}
