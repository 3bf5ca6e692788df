//! Users sign in, and each result is compared with the model.

use std::time::Duration;

use anyhow::Result;
use watchword_base::clock;

use super::company::Company;
use super::front::{Entry, Input};
use super::grant::Grant;
use super::model::{App, Place, Reason, User, Verdict, Visit};
use super::token::{STEP_MS, Token};

/// Where users go. The web applications take several requests and signatures, so they are visited less.
const USUAL_APPS: [App; 16] = {
    use App::{Console, Intranet, Mail, Portal, Shop, Vpn, Wiki};
    [
        Vpn, Vpn, Vpn, Vpn, Vpn, Mail, Mail, Mail, Shop, Shop, Wiki, Intranet, Portal, Portal,
        Console, Console,
    ]
};
/// A user who keeps being denied stops pressing the button before the token leaves the node's window.
const UNACCEPTED_MAX: u64 = 5;
/// How many working grants of one kind the checks follow for a user.
const FOLLOWED_MAX: usize = 2;
/// How long a node takes to store or delete the hash of a directory password.
const HASHING: Duration = Duration::from_millis(50);

impl Company {
    /// Somewhere that `user` might try to sign in.
    pub(super) fn usual_visit(&mut self, user: User) -> Visit {
        loop {
            let app = self.choose(&USUAL_APPS);
            if self.uses(user, app) {
                return self.visit(user, app);
            }
        }
    }

    pub(super) fn visit(&mut self, user: User, app: App) -> Visit {
        Visit { user, app, place: self.choose(&Place::ALL) }
    }

    /// Whether `user` ever goes to `app`. The first enrolment in the portal is not modelled.
    pub(super) fn uses(&self, user: User, app: App) -> bool {
        match app {
            App::Portal => self.model.people[user].has_enrolled,
            App::Console => self.model.people[user].is_administrator,
            App::Vpn | App::Mail | App::Shop | App::Wiki | App::Intranet => true,
        }
    }

    /// A usual visit whose verdict `fits`, if one is found soon.
    pub(super) fn find_visit(&mut self, user: User, fits: fn(Verdict) -> bool) -> Option<Visit> {
        let visits: Vec<_> = (0..8).map(|_| self.usual_visit(user)).collect();
        visits.into_iter().find(|&visit| fits(self.model.verdict(visit)))
    }

    /// Has `user` sign in to an application that leaves a grant, so that the next change has one to affect.
    pub(super) async fn obtain_grant(&mut self, user: User) -> Result<()> {
        let apps = [App::Wiki, App::Wiki, App::Mail, App::Intranet, App::Portal, App::Console];
        let app = self.choose(&apps);
        let visit = self.visit(user, app);
        if self.uses(user, app) && self.model.verdict(visit).is_allowed() {
            self.sign_in(visit).await?;
        }
        Ok(())
    }

    /// The user makes no mistake, and must get in exactly if the model says so.
    pub(super) async fn sign_in(&mut self, visit: Visit) -> Result<()> {
        self.wait_for_unused_passcode(visit.user, 0).await;
        let verdict = self.model.verdict(visit);
        let person = &mut self.model.people[visit.user];
        let code = match verdict {
            Verdict::Allowed(Reason::Pass { .. }) => Some(person.pass_code.clone()),
            Verdict::Allowed(Reason::Passcode(_)) => person.token.as_mut().map(|it| it.read(0)),
            Verdict::Allowed(_) => None,
            Verdict::Denied | Verdict::NoMethod => {
                let token = person.token.as_mut().filter(|it| it.unaccepted < UNACCEPTED_MAX);
                token.map(|token| token.read(0))
            }
        };
        let input = self.input(visit.user, code);
        match verdict {
            Verdict::Allowed(reason) => self.expect_accepted(visit, &input, reason).await,
            Verdict::Denied | Verdict::NoMethod => self.expect_denied(visit, &input).await,
        }
    }

    /// The right password of `user`, and `code` in one of the usual ways.
    pub(super) fn input(&mut self, user: User, code: Option<String>) -> Input {
        let password = self.model.people[user].password.clone();
        Input::new(password, code, self.random.bool())
    }

    /// Waits until the passcode of `steps_late` time steps ago is one that `user` has not entered.
    pub(super) async fn wait_for_unused_passcode(&mut self, user: User, steps_late: u64) {
        let token = self.model.people[user].token.as_ref();
        let steps = token.map_or(0, |token| token.steps_to_wait(steps_late));
        self.wait(Duration::from_millis(steps * STEP_MS)).await;
    }

    /// The token of a user who has one.
    pub(super) fn token(&mut self, user: User) -> &mut Token {
        self.model.people[user].token.as_mut().expect("the user has a token")
    }

    pub(super) async fn expect_accepted(
        &mut self,
        visit: Visit,
        input: &Input,
        reason: Reason,
    ) -> Result<()> {
        match self.submit(visit, input).await? {
            Some(entry) => self.record_entry(visit, reason, entry),
            None => {
                let logged = self.at.last_reason().await;
                let app = visit.app.name();
                let problem = format!("is entitled by {reason:?}, but {app} denied it: {logged}");
                Err(self.failure(visit.user, &problem))
            }
        }
    }

    pub(super) async fn expect_denied(&mut self, visit: Visit, input: &Input) -> Result<()> {
        if self.submit(visit, input).await?.is_none() {
            return Ok(());
        }
        let logged = self.at.last_reason().await;
        let problem = format!("must be denied, but {} allowed it: {logged}", visit.app.name());
        Err(self.failure(visit.user, &problem))
    }

    /// Sends `input`, without an expectation. Pass an entry on to [`record_entry`](Self::record_entry).
    pub(super) async fn submit(&mut self, visit: Visit, input: &Input) -> Result<Option<Entry>> {
        let Visit { user, app, place } = visit;
        let entry = self.fronts.sign_in(app, &self.name(user), place, input).await;
        let result = match &entry {
            Ok(Some(_)) => "accepted",
            Ok(None) if input.is_unanswered() => "no response",
            Ok(None) => "denied",
            Err(_) => "error",
        };
        self.note(user, &format!("{} from {place:?} with {input}: {result}", app.name()));
        let entry = entry?;
        if input.is_unanswered() && !self.model.directory.is_down() {
            return Err(self.failure(user, "gets no response"));
        }
        // The directory itself says what it has verified, whatever became of the sign-in.
        for (_, password) in self.fronts.ldap_directory.take_accepted() {
            if self.model.note_accepted(user, password) {
                self.wait_for_hash().await;
            }
        }
        if !input.is_abandoned() {
            self.model.ledger.sign_ins.push((clock::now(), visit, entry.is_some()));
        }
        if entry.is_some() {
            self.totals.accepted += 1;
        } else {
            self.totals.denied += 1;
            self.denials_today += 1;
        }
        Ok(entry)
    }

    pub(super) async fn wait_for_hash(&self) {
        self.at.wait(HASHING).await;
    }

    /// Updates the model after an accepted sign-in.
    pub(super) fn record_entry(
        &mut self,
        visit: Visit,
        reason: Reason,
        entry: Entry,
    ) -> Result<()> {
        if reason.needs_code() && !entry.took_code {
            let problem = format!("must use MFA, but {} took the password alone", visit.app.name());
            return Err(self.failure(visit.user, &problem));
        }
        let now = clock::now();
        let person = &mut self.model.people[visit.user];
        person.last_active = now;
        match reason {
            Reason::Bypass { .. } => person.bypass.as_mut().expect("a bypass").uses_left -= 1,
            Reason::Pass { .. } => person.pass.as_mut().expect("a pass").uses_left -= 1,
            _ => self.sign_in_log.push((now, visit)),
        }
        if let Reason::Passcode(_) = reason {
            self.token(visit.user).unaccepted = 0;
        }
        for credential in entry.credentials {
            let is_due = self.one_in(3);
            self.follow(Grant { visit, reason, credential, since: now, ending: None, is_due });
        }
        Ok(())
    }

    /// Has the checks follow `grant`. It may replace the newest of its kind, because old grants are rarer.
    fn follow(&mut self, grant: Grant) {
        let is_alike = |other: &Grant| {
            other.visit.user == grant.visit.user
                && other.credential.kind() == grant.credential.kind()
                && other.ending.is_none()
        };
        let alike: Vec<_> =
            (0..self.grants.len()).filter(|&it| is_alike(&self.grants[it])).collect();
        match alike.last() {
            Some(&newest) if alike.len() >= FOLLOWED_MAX => self.grants[newest] = grant,
            _ => self.grants.push(grant),
        }
    }
}
