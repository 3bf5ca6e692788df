//! The set-up list. A step is done when it has worked, not when its form is saved.

use watchword_admin_kit::address::public_host;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::SetupStepState::{self, Begun, Done, Open};
use watchword_api::{self as api, ReasonCode, SetupList, SetupStep, SetupStepKind};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::client::{CONSOLE, FOR_EVER, PORTAL};
use watchword_core::command::ShowSetupList;
use watchword_core::id::ClientId;
use watchword_core::login::attempt::{Asker, Attempt, Verdict};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_core::user::device::PhoneOrigin;
use watchword_keys::certificate::CertificateOrigin;

use crate::{Admin, Dispatcher};

/// How many attempts or devices a step reads at most, so that its time does not grow with the cluster.
const READ_MAX: usize = 5_000;

type Progress = (SetupStepState, String);

#[compiled_here]
impl Handler<api::ShowSetup> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::ShowSetup) -> Result<SetupList> {
        let admin = &self.admin(caller);
        let state = admin.state_for(api::ShowSetup::NEEDS).await?;
        let steps = [
            (SetupStepKind::Certificate, admin.certificate_step(&state).await),
            (SetupStepKind::Directory, directory(&state)),
            (SetupStepKind::Mail, mail(&state)),
            (SetupStepKind::People, people(&state)),
            (SetupStepKind::Application, application(&state)),
            (SetupStepKind::SignIn, sign_in(&state)),
            (SetupStepKind::Nodes, admin.nodes_step(&state)),
            (SetupStepKind::Backups, backups(&state)),
        ];
        let more_steps = [
            (SetupStepKind::Organisation, organisation(&state)),
            (SetupStepKind::Push, push(&state)),
            (SetupStepKind::Alerts, alerts(&state)),
            (SetupStepKind::SelfEnrolment, self_enrolment(&state)),
        ];
        let step = |(kind, (state, detail))| SetupStep { kind, state, detail };
        let (steps, more_steps) = (steps.map(step).to_vec(), more_steps.map(step).to_vec());
        // A cluster that was set up by commands needs no list, unless it is still empty.
        let is_shown = state.setup().is_list_shown.unwrap_or_else(|| applications(&state) == 0);
        // A flood of refusals pushes the accepted sign-ins out of sight. Just then the list must not
        // take the overview's place.
        let is_flooded = state.attempts().next() > READ_MAX as u64
            && steps.iter().any(|step| step.kind == SetupStepKind::SignIn && step.state != Done);
        Ok(SetupList { is_shown: is_shown && !is_flooded, steps, more_steps })
    }
}

#[compiled_here]
impl Handler<api::EditSetup> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::EditSetup) -> Result<()> {
        caller.propose(ShowSetupList { is_shown: op.body.is_shown }.into()).await
    }
}

impl Admin {
    async fn certificate_step(&self, state: &State) -> Progress {
        let address = state.settings().app_url();
        let Some(host) = public_host(state) else {
            return (
                Open,
                "Invitations and the Watchword app require an HTTPS public URL.".to_owned(),
            );
        };
        let shown = self.host.certificates.iter().find(|(section, _)| *section == "https");
        let shown = shown.filter(|(_, it)| it.origin() != CertificateOrigin::SelfSigned);
        let order = &state.https().order;
        match (shown, &order.failure) {
            (Some((_, shown)), _) if shown.is_for(&host) => {
                match self.closed_port(state, &host).await {
                    Some(port) => {
                        let text = format!(
                            "The certificate is installed, but this node cannot connect to port {port} of {host}. \
                         Add the nodes' HTTPS port to the public URL, or forward port {port} to it."
                        );
                        (Begun, text)
                    }
                    None => (Done, format!("This node has a certificate for {address}.")),
                }
            }
            (Some(_), _) => (Begun, format!("This node's certificate is not valid for {address}.")),
            (None, Some(failure)) => {
                (Begun, format!("The certificate order failed: {}.", failure.reason))
            }
            (None, None) if state.https().acme.is_some() => {
                (Begun, format!("Ordering a certificate for {address}."))
            }
            (None, None) => (
                Open,
                format!(
                    "Until {address} has a trusted certificate, browsers show a warning and \
                     phones cannot connect."
                ),
            ),
        }
    }

    /// The port of the public URL, if it is not this node's own and nothing listens there.
    async fn closed_port(&self, state: &State, host: &str) -> Option<u16> {
        let port = url::Url::parse(&state.settings().app_url()).ok()?.port_or_known_default()?;
        let is_own = !self.host.is_console_apart
            && self.host.api_address.is_some_and(|own| own.port() == port);
        let is_open =
            is_own || self.services.public_port.is_open(&self.reach.deliveries, host, port).await;
        (!is_open).then_some(port)
    }

    fn nodes_step(&self, state: &State) -> Progress {
        let (nodes, spare) =
            (state.nodes().present().count(), self.cluster.status().failure_tolerance());
        match (nodes, spare) {
            (_, 1..) => {
                (Done, format!("The cluster has {nodes} nodes, with a fault tolerance of {spare}."))
            }
            (..2, _) => (
                Open,
                "Single node, no redundancy. Users cannot sign in while it is down.".to_owned(),
            ),
            (2, _) => (Begun, "Two nodes provide no fault tolerance. Add a third node.".to_owned()),
            _ => (
                Begun,
                format!("The cluster has {nodes} nodes, but currently has no fault tolerance."),
            ),
        }
    }
}

fn organisation(state: &State) -> Progress {
    let settings = state.settings();
    let name = settings.explicit("portal.name").or(settings.explicit("oath.issuer"));
    let parts = [
        (name.is_none(), "organisation name"),
        (settings.user_time_zone().is_empty(), "time zone"),
        (settings.portal_help().is_empty(), "help desk contact"),
    ];
    let missing: Vec<_> =
        parts.iter().filter(|(is_missing, _)| *is_missing).map(|it| it.1).collect();
    if missing.is_empty() {
        return (Done, format!("The organisation name is set to {}.", settings.portal_name()));
    }
    let progress = if missing.len() == parts.len() { Open } else { Begun };
    (
        progress,
        format!("Enter the {} to use in invitations and the portal.", api::listed(missing, "and")),
    )
}

fn push(state: &State) -> Progress {
    if state.carriers(Medium::Push).is_empty() {
        let text = "Without push notifications, users must open the app to approve each sign-in.";
        return (Open, text.to_owned());
    }
    (Done, "Push notifications are enabled.".to_owned())
}

/// Whether alerts reach a mailbox or a webhook.
pub(crate) fn has_alert_recipients(state: &State) -> bool {
    matches!(alerts(state), (Done, _))
}

fn alerts(state: &State) -> Progress {
    let (settings, mail) = (state.settings(), state.settings().alert_mail());
    if !mail.is_empty() && !state.carriers(Medium::Mail).is_empty() {
        (Done, format!("Alerts are sent to {mail}."))
    } else if !settings.alert_webhook().is_empty() || !state.carriers(Medium::Alert).is_empty() {
        (Done, "Alerts are sent to a webhook.".to_owned())
    } else if !state.alert_routes().mail.is_empty() && mail.is_empty() {
        (Done, "Alerts are sent to the owners until you name recipients.".to_owned())
    } else if mail.is_empty() {
        (Open, "No alert recipients are configured for outages or fraud reports.".to_owned())
    } else {
        (Begun, format!("An SMTP server is required to send alerts to {mail}."))
    }
}

fn directory(state: &State) -> Progress {
    let people = state.user_count().saturating_sub(state.administrators().count());
    let has_directory = state.directories().next().is_some();
    match (people, has_directory) {
        (0, false) => (
            Open,
            "Connect Active Directory, OpenLDAP or FreeIPA to sync users and verify passwords."
                .to_owned(),
        ),
        (0, true) => (Begun, "A directory is connected, but no users have been synced yet.".into()),
        (_, true) => (Done, format!("{} added.", counted(people, "user", "users"))),
        (_, false) => {
            let people = counted(people, "user", "users");
            (Done, format!("{people} added. No directory is connected."))
        }
    }
}

fn mail(state: &State) -> Progress {
    if state.carriers(Medium::Mail).is_empty() {
        return (
            Open,
            "An SMTP server is required to send invitations, notifications and alerts by email."
                .to_owned(),
        );
    }
    match state.setup().mail_tested_at {
        Some(time) => {
            (Done, format!("The SMTP server accepted a test email at {}.", rfc3339(time)))
        }
        None => (
            Begun,
            "An SMTP server is configured, but has not been tested successfully yet.".to_owned(),
        ),
    }
}

/// A service account never enrols, so without a deadline its password would be enough for ever.
fn self_enrolment(state: &State) -> Progress {
    let policy = state.client(PORTAL).map(|portal| &portal.policy);
    if policy.is_some_and(|policy| policy.old_server.is_some()) {
        return (Done, "Users enrol with an invitation, or through the legacy MFA server.".into());
    }
    let until = policy.and_then(|policy| policy.exemptions.unenrolled_until);
    let networks = state.settings().enrolment_networks();
    match until.filter(|until| *until > clock::now()) {
        None if networks.is_empty() => {
            (Done, "Users need an invitation to enrol their first method.".to_owned())
        }
        None => (Done, format!("Users can enrol with their password alone from {networks}.")),
        // As a date, "no end" is the start of the last day.
        Some(until) if until.plus_ms(DAY_MS) >= FOR_EVER => (
            Open,
            "Anyone with the password of an unenrolled user or service account can enrol a \
             method for it. Require an invitation, or set a deadline."
                .to_owned(),
        ),
        Some(until) => {
            (Done, format!("Users can enrol with their password alone until {}.", rfc3339(until)))
        }
    }
}

fn people(state: &State) -> Progress {
    // A number from a directory says nothing about whether its user was reached.
    let has_enrolled = state.devices().take(READ_MAX).any(|(_, device)| {
        device.origin != Some(PhoneOrigin::Source)
            && device.user.is_some_and(|user| state.grants(user).is_empty())
    });
    let now = clock::now();
    let is_invited = state.activations().iter().take(READ_MAX).any(|one| one.expires > now);
    let (progress, detail) = match (has_enrolled, is_invited) {
        (true, _) => (Done, "At least one user has enrolled."),
        (false, true) => (Begun, "Invitations were sent, but no users have enrolled yet."),
        (false, false) if state.carriers(Medium::Mail).is_empty() => (
            Open,
            "Each user receives an enrolment link by email. Without an SMTP server, invite \
             users individually and give them the activation code.",
        ),
        (false, false) => {
            (Open, "Start with a pilot group. Each user receives an enrolment link by email.")
        }
    };
    (progress, detail.to_owned())
}

fn application(state: &State) -> Progress {
    if applications(state) == 0 {
        let kinds =
            "Protect a VPN, Wi-Fi, SSH, Windows logon, AD FS, or any RADIUS or LDAP application.";
        return (Open, kinds.to_owned());
    }
    match latest_request(state, |_| true) {
        Some((name, _)) => (Done, format!("Receiving requests from {name}.")),
        None => (
            Begun,
            "An application was added, but no sign-in requests have been received yet.".into(),
        ),
    }
}

fn sign_in(state: &State) -> Progress {
    let has_second_factor = |attempt: &Attempt| matches!(attempt.verdict, Verdict::Accepted(by) if by.device().is_some());
    if let Some((name, attempt)) = latest_request(state, has_second_factor) {
        let time = rfc3339(attempt.decided());
        return (Done, format!("A user signed in to {name} with MFA at {time}."));
    }
    match latest_request(state, |_| true) {
        Some((name, Attempt { verdict: Verdict::Refused(reason), .. })) => (
            Begun,
            format!("The latest sign-in to {name} failed: {}.", ReasonCode::from(*reason).label()),
        ),
        Some((name, _)) => (Begun, format!("The latest sign-in to {name} did not use MFA.")),
        None => (
            Open,
            "Sign in to the application to test it. If the sign-in does not appear here, check \
             the application's page for the cause."
                .to_owned(),
        ),
    }
}

fn backups(state: &State) -> Progress {
    let Some(schedule) = state.backup_schedule() else {
        return (
            Open,
            "Without a backup, all users must re-enrol if all nodes are lost.".to_owned(),
        );
    };
    if schedule.is_key_unsaved {
        let text = "Backups are on. Save the recovery key outside the cluster and confirm it, because \
                    you need it if all nodes are lost.";
        return (Begun, text.to_owned());
    }
    let written = state.nodes().full().filter_map(|(id, _)| state.backups_of(id)?.written.as_ref());
    match written.map(|written| written.time).max() {
        Some(time) => (Done, format!("The last backup was created at {}.", rfc3339(time))),
        None => (Begun, "Backups are scheduled, but none has been created yet.".to_owned()),
    }
}

fn is_application(id: ClientId) -> bool {
    id != CONSOLE && id != PORTAL
}

fn applications(state: &State) -> usize {
    state.clients().filter(|(id, _)| is_application(*id)).count()
}

/// The latest attempt at an application that `fits`, with the name of the application.
fn latest_request(state: &State, fits: impl Fn(&Attempt) -> bool) -> Option<(&str, &Attempt)> {
    let attempts = state.attempts();
    let latest = (attempts.first()..attempts.next()).rev().take(READ_MAX);
    latest.filter_map(|number| attempts.get(number)).filter(|it| fits(it)).find_map(|attempt| {
        let Asker::Client(id) = attempt.asker else { return None };
        let client = state.client(id).filter(|_| is_application(id))?;
        Some((&*client.name, attempt))
    })
}

fn counted(number: usize, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}
