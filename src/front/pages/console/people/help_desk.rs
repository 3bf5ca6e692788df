//! What a help desk does for one person.

use axum::extract::Path;
use axum::routing::post;
use watchword_api::{
    AssignToken, Assignment, BlockSpec, BlockUser, BypassSpec, BypassUser, DeviceType,
    DismissFraudReport, EditUser, EndSessions, FindTokens, Invitation, InvitationSpec, InviteUser,
    MethodName, NoFields, PreviewMail, ProviderReport, RecoveryView, RemoveMethod, RenameMethod,
    ResyncSpec, ResyncToken, TestPhone, TokenQuery, UnblockReason, UnblockUser, UserState,
    UserView, WithdrawBypass, WithdrawInvitation,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::alerts;
use crate::console::component::{
    Action, Actions, Card, Field, FieldOption, Form, SecretBox, Text, Tone, View, sentence,
};
use crate::console::people::person::{PersonRecord, is_enrolled, name_of, state_of};
use crate::console::people::{help_call, verification};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

/// How long a code lasts that is read aloud, or that replaces a phone. Its person is waiting for it.
const DAY_SECONDS: u64 = 24 * 3_600;
/// More tokens than a picker shows, so that it says that there are more.
const TOKENS_FOUND: usize = 25;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/help", UnblockUser::NEEDS, post(act)),
        Route::new("/people/named/{name}/bypass", BypassUser::NEEDS, get_or_post(bypass))
            .after_verification(),
        Route::new("/people/named/{name}/block", BlockUser::NEEDS, get_or_post(block)),
        Route::new("/people/named/{name}/invite", InviteUser::NEEDS, get_or_post(invite_for))
            .after_verification(),
        Route::new("/people/named/{name}/replace", InviteUser::NEEDS, get_or_post(replace_phone))
            .after_verification(),
        Route::new("/people/named/{name}/resync", ResyncToken::NEEDS, get_or_post(resync)),
        Route::new("/people/named/{name}/rename", RenameMethod::NEEDS, get_or_post(rename_method)),
        Route::new("/people/named/{name}/remove", RemoveMethod::NEEDS, get_or_post(remove_method)),
        Route::new("/people/named/{name}/token", AssignToken::NEEDS, get_or_post(give_token))
            .after_verification(),
    ]
}

/// What a help desk does with a caller on the phone.
#[derive(Default)]
pub(crate) struct HelpActions {
    /// The most likely one comes first.
    pub(crate) usual: Vec<Action>,
    pub(crate) rare: Vec<Action>,
}

pub(crate) fn actions(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    recovery: &RecoveryView,
) -> HelpActions {
    if !cx.may::<UnblockUser>() {
        return HelpActions::default();
    }
    let user = &person.user;
    let may_invite = !user.expired && (!user.invitation_needs_edit || cx.may::<EditUser>());
    let invite = || person.button("Send invitation", "invite");
    let lift = |label| person.button(label, "unlock").field("state", state_of(user));
    let recover = || person.link("Recover access", "recover");
    let replace = || person.link("Replace phone", "replace");
    let usual = [
        invite().when(!is_enrolled(user) && may_invite),
        person
            .button("Invite as guest", "invite-guest")
            .when(may_invite_guest(cx, user) && !user.expired),
        recover().when(recovery.is_available && is_enrolled(user)),
        verification::button(cx, person, recovery),
        lift("Unlock").when(user.can_be_unlocked()),
        lift("Unblock").when(user.state == UserState::Blocked),
        replace().when(!recovery.is_available && is_enrolled(user)),
    ];
    let rare = [
        recover().when(recovery.is_available && !is_enrolled(user)),
        replace().when(recovery.is_available && is_enrolled(user)),
        match user.bypass_until {
            Some(_) => Some(person.button("Revoke bypass", "end-bypass")),
            None => person
                .link("Grant one-time bypass", "bypass")
                .when(user.state == UserState::Enabled),
        },
        invite().when(is_enrolled(user) && may_invite),
        person.link("Create custom invitation", "invite").when(may_invite),
        person.button("Revoke invitation", "end-invitation").when(is_invited(user)),
        person.link("Block", "block").dangerous().when(user.state != UserState::Blocked),
    ];
    HelpActions {
        usual: usual.into_iter().flatten().collect(),
        rare: rare.into_iter().flatten().collect(),
    }
}

/// A guest has no password anywhere, and chooses one with the invitation.
fn may_invite_guest(cx: &ConsoleRequest, user: &UserView) -> bool {
    !user.has_password && user.source.is_none() && !is_enrolled(user) && cx.may::<EditUser>()
}

/// What takes one click.
async fn act(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let (page, user) = (&person.page, person.username());
    let gives_access =
        matches!(cx.form().get("act"), "invite" | "invite-guest" | "activation-code" | "unlock");
    if gives_access && let Some(detour) = help_call::detour(&cx, &name, "").await? {
        return Ok(detour);
    }
    let news = match cx.form().get("act") {
        act @ ("invite" | "invite-guest") => {
            let choose_password = act == "invite-guest";
            let spec = InvitationSpec { choose_password, ..by_email(InvitationSpec::AS_SET) };
            return invite(&cx, &person, spec, IfUnsent::Revoke).await;
        }
        "activation-code" => {
            let choose_password = cx.form().has("guest");
            let replaces = cx.form().text("replaces");
            let spec = InvitationSpec { replaces, choose_password, ..by_email(DAY_SECONDS) };
            return invite(&cx, &person, spec, IfUnsent::ShowCode).await;
        }
        "test" => {
            let phone = person.method(cx.form().get("method"))?;
            let report = cx.call(TestPhone { id: phone.id.clone(), body: NoFields {} }).await?;
            return cx
                .show(tested(format!("Test: {}", name_of(phone)), &report).with(back(&person)));
        }
        // A block has a reason that somebody should read first.
        "unlock" if cx.form().get("state") != state_of(&person.user) => {
            return cx.done(
                page,
                "No changes made because the user's status changed. Review the current status \
                 and try again.",
            );
        }
        "unlock" => {
            let user = cx.call(UnblockUser { user, query: UnblockReason::default() }).await?;
            if user.restrictions.is_empty() {
                "The user can sign in again."
            } else {
                "User unblocked, but other restrictions still apply."
            }
        }
        "end-bypass" => {
            cx.call(WithdrawBypass { user }).await?;
            "Bypass revoked."
        }
        "end-invitation" if !is_invited(&person.user) => {
            let news = "No changes made: the invitation was already used or has expired. Review the user's \
             methods.";
            return cx.done(page, news);
        }
        "end-invitation" => {
            cx.call(WithdrawInvitation { user }).await?;
            "Invitation revoked."
        }
        "dismiss-fraud" => {
            cx.call(DismissFraudReport { user }).await?;
            let back = if cx.form().get("back") == alerts::PAGE { alerts::PAGE } else { page };
            return cx.done(back, "Fraud report dismissed.");
        }
        "sign-out" => {
            cx.call(EndSessions { user }).await?;
            "Sessions revoked. The user was signed out of the portal and the console."
        }
        _ => return Err(PageError::refused("Unknown action.")),
    };
    cx.done(page, news)
}

/// What has become of a text or a call.
pub(crate) fn tested(title: String, report: &ProviderReport) -> View {
    let result = if report.delivered { "Test sent." } else { "Delivery failed." };
    View::new(title).with(Text::notice(
        Tone::of(report.delivered),
        result,
        sentence(&report.detail),
    ))
}

pub(crate) fn back(person: &PersonRecord) -> Actions {
    Actions::new([Action::link(format!("Back to {}", person.name()), &person.page)])
}

/// Whether there is an invitation to withdraw. Its reminders outlast its link.
pub(crate) fn is_invited(user: &UserView) -> bool {
    user.invited_until.is_some() || user.next_reminder.is_some()
}

async fn invite_for(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let fields = [Field::number("days", "Link expires after", 1..=30, "days").value("30")];
    let lead = "If reminders are enabled, they are sent until the user enrols.";
    let preview = Action::link("Preview email", address("settings/mails", [("user", &*name)]));
    let view = page(&cx, &person, ("Invitation", lead), "Send invitation", fields);
    cx.ask(view.offering(preview.when(cx.may::<PreviewMail>())), async {
        let seconds = cx.form().number("days")?.max(1).saturating_mul(DAY_SECONDS);
        invite(&cx, &person, by_email(seconds), IfUnsent::Revoke).await
    })
    .await
}

fn by_email(seconds: u64) -> InvitationSpec {
    InvitationSpec { seconds, mail: true, replaces: None, choose_password: false }
}

/// What becomes of an invitation that a mail server has failed to send.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfUnsent {
    /// Nobody has its code, so the user must not count as invited.
    Revoke,
    /// The help desk has asked for the code, to read it to the user.
    ShowCode,
}

/// Mails the link to the known address. Only if that fails does the help desk see the code: a
/// caller who is somebody else must not get it for the asking.
async fn invite(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    spec: InvitationSpec,
    if_unsent: IfUnsent,
) -> PageResult {
    let invite = |mail| {
        let seconds = if mail { spec.seconds } else { DAY_SECONDS };
        let body = InvitationSpec { seconds, mail, ..spec.clone() };
        cx.call(InviteUser { user: person.username(), body })
    };
    let invitation = match invite(true).await {
        Err(PageError::Refused { reason: why, .. }) => {
            Invitation { unsent: Some(why), ..invite(false).await? }
        }
        Ok(Invitation { unsent: Some(why), queued: true, .. }) if if_unsent == IfUnsent::Revoke => {
            let news = format!("The invitation is queued, and has not been sent yet: {why}.");
            return cx.done(&person.page, &news);
        }
        Ok(Invitation { unsent: Some(why), code, .. }) if code.is_empty() => {
            let notice = Text::notice(Tone::Warn, "Email not sent.", sentence(&why));
            let view = View::new(format!("Invitation for {}", person.name()));
            return cx.show(view.with(notice).with(back(person)));
        }
        Ok(Invitation { unsent: Some(why), mail_failed: true, .. })
            if if_unsent == IfUnsent::Revoke =>
        {
            cx.call(WithdrawInvitation { user: person.username() }).await?;
            return cx.show(not_invited(person, &why, &spec));
        }
        invitation => invitation?,
    };
    let old = if spec.replaces.is_some() {
        " The old phone will be deactivated when the new one is enrolled."
    } else {
        ""
    };
    let Invitation { code, expires, url, portal_url, unsent, .. } = invitation;
    let Some(why) = unsent else {
        let is_replaced = person.user.invited_until.is_some() && !code.is_empty();
        let earlier = if is_replaced { " The earlier link no longer works." } else { "" };
        return cx.done(
            &person.page,
            &format!(
                "Invitation sent to {}. The single-use link expires at {expires}.{earlier}{old}",
                person.user.mail
            ),
        );
    };
    let card = Card::of(Text::new(format!(
        "Verify the caller's identity, then read them this code. It can be used once and \
         expires at {expires}.{old}"
    )));
    let link = url.map(|url| {
        if portal_url.as_ref() == Some(&url) {
            return Text::quiet(
                "Ask the user to sign in to the portal with their password, then enter the code.",
            );
        }
        Text::quiet(format!(
            "Ask the user to open {} on their phone and enter the code.",
            url.split('#').next().unwrap_or_default()
        ))
    });
    let view = View::new(format!("Invitation for {}", person.name())).with(Text::notice(
        Tone::Warn,
        "Email not sent.",
        sentence(&why),
    ));
    cx.show(view.with(card.with(SecretBox { text: code }).with_all(link)).with(back(person)))
}

/// Says why the email was not sent, and offers a code instead.
fn not_invited(person: &PersonRecord, why: &str, spec: &InvitationSpec) -> View {
    let advice = "The user has no valid invitation. Try again later, or generate an activation \
                  code to read to the user.";
    let code = person.button("Generate activation code", "activation-code");
    let code = code.field("replaces", spec.replaces.as_deref().unwrap_or_default());
    let code = if spec.choose_password { code.field("guest", "yes") } else { code };
    View::new(format!("Invitation for {}", person.name()))
        .with(Text::notice(Tone::Warn, "Email not sent.", sentence(why)))
        .with(Card::of(Text::new(advice)).with(Actions::new([code])))
        .with(back(person))
}

/// A page with one form about the person.
pub(crate) fn page(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    (title, lead): (&str, &str),
    button: &str,
    fields: impl IntoIterator<Item = Field>,
) -> View {
    let form = Form::new(cx, button, fields).back(&person.page);
    View::new(format!("{title}: {}", person.name())).lead(lead).with(Card::of(form))
}

/// Points to the temporary access pass, if the cluster has passes.
fn prefer_pass(person: &PersonRecord, recovery: &RecoveryView, text: &str) -> Option<Text> {
    let notice = Text::notice(Tone::Plain, "", text);
    recovery.is_available.then(|| notice.link("Recover access", format!("{}/recover", person.page)))
}

async fn bypass(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (person, recovery) =
        futures::try_join!(PersonRecord::load(&cx, &name), help_call::load(&cx, &name))?;
    let reasons = ["Phone left at home", "Phone lost or broken", "No signal", "Token not working"];
    let minutes = [("5", "5 minutes"), ("15", "15 minutes"), ("60", "1 hour"), ("480", "8 hours")];
    let fields = [
        Field::choice("reason", "Reason", reasons.map(|reason| (reason, reason))),
        Field::text("other", "Other reason").hint("Enter a custom reason or a ticket number."),
        Field::choice("minutes", "Expires if unused after", minutes),
    ];
    let pass = "For several sign-ins, or to replace a lost method, issue a temporary access pass.";
    let view = View::new(format!("One-time bypass: {}", person.name()))
        .lead(
            "A bypass covers one sign-in: the next one requires only a password. Verify the \
             caller's identity first.",
        )
        .with_all(prefer_pass(&person, &recovery, pass))
        .with(Card::of(Form::new(&cx, "Grant one-time bypass", fields).back(&person.page)));
    cx.ask(view, async {
        let form = cx.form();
        let reason = form.given("other").unwrap_or(form.get("reason")).into();
        let seconds = Some(form.number("minutes")?.saturating_mul(60));
        cx.call(BypassUser { user: person.username(), body: BypassSpec { reason, seconds } })
            .await?;
        cx.done(&person.page, "One-time bypass granted. Ask the user to sign in now.")
    })
    .await
}

async fn block(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let words =
        ("Block", "All sign-ins will be denied until the user is unblocked or the block expires.");
    let durations = [
        ("", "Until unblocked"),
        ("1", "1 day"),
        ("7", "7 days"),
        ("30", "30 days"),
        ("90", "90 days"),
    ];
    let fields =
        [Field::text("reason", "Reason").required(), Field::choice("days", "Duration", durations)];
    cx.ask(page(&cx, &person, words, "Block", fields), async {
        let form = cx.form();
        let days = form.given("days").map(|_| form.number("days")).transpose()?;
        let body = BlockSpec {
            reason: form.get("reason").into(),
            seconds: days.map(|days| days.saturating_mul(DAY_SECONDS)),
            until_unblocked: days.is_none(),
        };
        cx.call(BlockUser { user: person.username(), body }).await?;
        cx.done(&person.page, "User blocked.")
    })
    .await
}

async fn replace_phone(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (person, recovery) =
        futures::try_join!(PersonRecord::load(&cx, &name), help_call::load(&cx, &name))?;
    let mut methods: Vec<_> = person
        .user
        .devices
        .iter()
        .filter(|one| one.codes_left.is_none() && one.questions.is_none())
        .collect();
    methods.sort_by_key(|device| device.kind != DeviceType::App);
    let fields = [
        Field::choice(
            "method",
            "Phone to replace",
            methods.iter().map(|device| (&device.id, name_of(device))),
        ),
        Field::check("lost", "Phone is lost or stolen (deactivate immediately)", false),
    ];
    let pass = "If the phone is lost, the user may not reach their mailbox. Read them a temporary \
                access pass instead.";
    let view = View::new(format!("Replace phone: {}", person.name()))
        .lead(
            "The user receives a link to enrol the new phone. The old phone remains active until \
             enrolment is complete.",
        )
        .with_all(prefer_pass(&person, &recovery, pass))
        .with(Card::of(Form::new(&cx, "Send link", fields).back(&person.page)));
    cx.ask(view, async {
        let old = &person.method(cx.form().get("method"))?.id;
        let is_lost = cx.form().has("lost");
        if is_lost {
            cx.call(RemoveMethod { id: old.clone() }).await?;
        }
        let replaces = (!is_lost).then(|| old.to_owned());
        invite(&cx, &person, InvitationSpec { replaces, ..by_email(DAY_SECONDS) }, IfUnsent::Revoke)
            .await
    })
    .await
}

async fn resync(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let token = person.method(cx.query.get("method"))?;
    let fields = [
        Field::text("first", "Current passcode").required(),
        Field::text("second", "Next passcode").required(),
    ];
    let words = (
        "Resync token",
        &*format!(
            "{}. Enter two consecutive passcodes to resynchronise the token.",
            name_of(token)
        ),
    );
    cx.ask(page(&cx, &person, words, "Resync token", fields), async {
        let [first, second] = ["first", "second"].map(|name| cx.form().get(name).into());
        cx.call(ResyncToken { id: token.id.clone(), body: ResyncSpec { first, second } }).await?;
        cx.done(&person.page, "Token resynchronised. The user can sign in with the next passcode.")
    })
    .await
}

async fn rename_method(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let method = person.method(cx.query.get("method"))?;
    let field = Field::text("label", "Name")
        .value(&*method.label)
        .hint("Shown to the user in the portal. Leave blank to use the default name.");
    cx.ask(page(&cx, &person, ("Rename method", &*name_of(method)), "Rename", [field]), async {
        let body = MethodName { label: cx.form().get("label").into() };
        cx.call(RenameMethod { id: method.id.clone(), body }).await?;
        cx.done(&person.page, "Method renamed.")
    })
    .await
}

async fn remove_method(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let method = person.method(cx.query.get("method"))?;
    let what = match method.serial {
        Some(_) => {
            "The token will be unassigned and stop working immediately. The user will be signed \
             out of the portal."
        }
        None => {
            "The method will stop working immediately and cannot be restored. The user will be \
             signed out of the portal."
        }
    };
    cx.ask(
        cx.warning(
            format!("Remove “{}” from {}?", name_of(method), person.name()),
            what,
            "Remove method",
            &person.page,
        ),
        async {
            let id = method.id.clone();
            match method.serial {
                Some(_) => {
                    cx.call(AssignToken { id, body: Assignment { username: None } }).await?;
                }
                None => cx.call(RemoveMethod { id }).await?,
            }
            cx.done(&person.page, "Method removed.")
        },
    )
    .await
}

async fn give_token(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let search = cx.form().search("serial");
    let query = TokenQuery {
        search: Some(search.to_owned()),
        in_stock: Some(true),
        limit: Some(TOKENS_FOUND),
        ..TokenQuery::default()
    };
    let stock = cx.call_if_allowed(FindTokens { query }).await?;
    let option = |serial: &str| FieldOption::from((serial, serial));
    let stock = stock.iter().flat_map(|stock| &stock.items);
    let found = stock.filter_map(|found| found.token.serial.as_deref()).map(option).collect();
    let picker =
        Field::picker("serial", "Serial number", cx.form().given("serial").map(option), found);
    let words = (
        "Assign hardware token",
        "Select an unassigned token. The serial number is printed on the back.",
    );
    cx.ask(page(&cx, &person, words, "Assign token", [picker]), async {
        // A whole number needs no search.
        let id = cx.form().given("serial").unwrap_or(search).to_owned();
        if id.is_empty() {
            return Err(PageError::refused("select a token").in_field("serial"));
        }
        let body = Assignment { username: Some(person.username()) };
        cx.call(AssignToken { id, body }).await.map_err(|error| error.in_field("serial"))?;
        cx.done(&person.page, "Hardware token assigned.")
    })
    .await
}
