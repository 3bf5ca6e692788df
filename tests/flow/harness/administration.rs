//! What an administrator does at a node, with the same types as the command line.

use watchword_admin::{Admin, AdminError, Dispatch};
use watchword_api::{
    self as api, AttemptQuery, AttemptView, BypassSpec, ClientEdit, ClientProtocol, ClientSpec,
    ClientView, CodesSpec, DeviceView, DryRun, Operation, PinSpec, PolicyChange, QuestionSpec,
    QuestionsSpec, SettingsEdit, UserEdit, UserView,
};

use super::SECRET;
use super::browser::web::ORIGIN;
use super::client::nas::Nas;
use super::outcome::Outcome as _;
use super::scene::Scene;

/// Greatest number of attempts that [`Scene::attempts`] returns.
const ATTEMPTS_MAX: usize = 1_000;

/// A text that is set.
pub(crate) fn text<T: for<'a> From<&'a str>>(text: &str) -> Option<T> {
    Some(text.into())
}

/// A list of texts that is set.
pub(crate) fn texts<T: for<'a> From<&'a str>>(texts: &[&str]) -> Option<Vec<T>> {
    Some(texts.iter().map(|&text| T::from(text)).collect())
}

impl Scene {
    /// Does something as an administrator.
    pub(crate) async fn admin<T, F>(
        &self,
        work: impl FnOnce(Admin) -> F + 'static,
    ) -> Result<T, AdminError>
    where
        T: 'static,
        F: Future<Output = Result<T, AdminError>> + 'static,
    {
        self.run(move |node| work(node.admin)).await
    }

    /// Carries out one operation as an administrator.
    pub(crate) async fn perform<O: Operation>(&self, operation: O) -> Result<O::Answer, AdminError>
    where
        Admin: Dispatch<O>,
    {
        self.admin(async move |admin| admin.call(operation).await).await
    }

    /// Lets users enrol their first method with the password alone.
    pub(crate) async fn open_enrolment(&self) {
        if self.look(|state| state.rules().guards_first_method) {
            let for_ever = text("unenrolled:9999-12-31");
            self.edit_client("portal", |it| it.exempt = for_ever).await.done();
        }
    }

    /// Sets a setting.
    pub(crate) async fn set(&self, key: &str, value: &str) {
        let changes = [(key.to_owned(), text(value))].into();
        let edit = SettingsEdit { changes, ..SettingsEdit::default() };
        self.perform(api::EditSettings { query: DryRun::default(), body: edit }).await.done();
    }

    /// Adds a client with the default policy.
    pub(crate) async fn client(&self, name: &str) -> Nas {
        self.client_with(name, |_| {}).await
    }

    /// Adds a client and applies `change` to its policy.
    pub(crate) async fn client_with(
        &self,
        name: &str,
        change: impl FnOnce(&mut PolicyChange),
    ) -> Nas {
        let nas = Nas::start(self, name).await;
        let addresses = vec![nas.address().to_owned()];
        let mut spec = ClientSpec::radius(name.to_owned(), addresses, SECRET.to_owned());
        change(&mut spec.policy);
        self.perform(api::AddApplication { body: spec }).await.done();
        nas
    }

    /// Adds a web application, and applies `change` to its policy. Sets `app.url` to [`ORIGIN`] if it is
    /// empty. Returns the secret, too, if the application has one.
    pub(crate) async fn add_web_client(
        &self,
        name: &str,
        protocol: ClientProtocol,
        change: impl FnOnce(&mut PolicyChange),
    ) -> (ClientView, Option<String>) {
        if self.perform(api::ShowCertificate {}).await.done().address.is_empty() {
            self.set("app.url", ORIGIN).await;
        }
        let mut body =
            ClientSpec { name: name.to_owned(), protocol, policy: PolicyChange::default() };
        change(&mut body.policy);
        let added = self.perform(api::AddApplication { body }).await.done();
        let secret = added.oidc.as_ref().and_then(|oidc| oidc.secret.clone());
        (added, secret)
    }

    /// Changes the policy of a client.
    pub(crate) async fn edit_client(
        &self,
        name: &str,
        change: impl FnOnce(&mut PolicyChange),
    ) -> Result<ClientView, AdminError> {
        let (name, mut edit) = (name.to_owned(), ClientEdit::default());
        change(&mut edit.policy);
        self.perform(api::EditApplication { name, body: edit }).await.map(|edited| edited.record)
    }

    /// Creates those of these groups that do not exist yet.
    pub(crate) async fn groups(&self, names: &[&str]) {
        for name in names.iter().map(|name| (*name).to_owned()) {
            let is_new = self.look(|it| it.group_by_name(&name).is_none());
            if is_new {
                self.perform(api::AddGroup { body: api::GroupSpec { name } }).await.done();
            }
        }
    }

    /// Changes a user.
    pub(crate) async fn edit_user(
        &self,
        name: &str,
        change: impl FnOnce(&mut UserEdit),
    ) -> Result<UserView, AdminError> {
        let (name, mut edit) = (name.to_owned(), UserEdit::default());
        change(&mut edit);
        self.perform(api::EditUser { user: name, body: edit }).await.map(|edited| edited.record)
    }

    /// Returns a user as administrators see it.
    pub(crate) async fn view(&self, name: &str) -> UserView {
        let name = name.to_owned();
        self.perform(api::ShowUser { user: name }).await.done().record
    }

    /// Gives a user a PIN.
    pub(crate) async fn set_pin(&self, name: &str, pin: &str) -> Result<(), AdminError> {
        let (name, spec) = (name.to_owned(), PinSpec { pin: text(pin), temporary: false });
        self.perform(api::SetPin { user: name, body: spec }).await.map(drop)
    }

    /// Gives a user a PIN that the next login asks to change.
    pub(crate) async fn set_temporary_pin(&self, name: &str, pin: &str) {
        let (name, spec) = (name.to_owned(), PinSpec { pin: text(pin), temporary: true });
        self.perform(api::SetPin { user: name, body: spec }).await.done();
    }

    /// Gives a user recovery codes.
    pub(crate) async fn add_codes(&self, name: &str, count: usize) -> Vec<String> {
        let (name, spec) = (name.to_owned(), CodesSpec { count });
        self.perform(api::AddCodes { user: name, body: spec }).await.done().codes
    }

    /// Gives a user questions, each with its answer.
    pub(crate) async fn add_questions(
        &self,
        name: &str,
        answers: &[(&str, &str)],
    ) -> Result<DeviceView, AdminError> {
        let question = |&(text, answer): &(&str, &str)| QuestionSpec {
            text: text.to_owned(),
            answer: answer.to_owned().into(),
        };
        let spec = QuestionsSpec { questions: answers.iter().map(question).collect() };
        let name = name.to_owned();
        self.perform(api::AddQuestions { user: name, body: spec }).await
    }

    /// Allows the user one login without a second factor within `seconds`, or within the time of
    /// the settings.
    pub(crate) async fn bypass(
        &self,
        name: &str,
        seconds: Option<u64>,
    ) -> Result<UserView, AdminError> {
        let spec = BypassSpec { reason: "token at home".to_owned(), seconds };
        let name = name.to_owned();
        self.perform(api::BypassUser { user: name, body: spec }).await
    }

    /// Revokes the oldest device of a user.
    pub(crate) async fn revoke_first_device(&self, name: &str) {
        let device = self.view(name).await.devices.remove(0).id;
        self.perform(api::RemoveMethod { id: device }).await.done();
    }

    /// Returns the latest attempts, oldest first.
    pub(crate) async fn attempts(&self) -> Vec<AttemptView> {
        let query = AttemptQuery { limit: Some(ATTEMPTS_MAX), ..AttemptQuery::default() };
        self.perform(api::ListAttempts { query }).await.done().items
    }

    /// Returns how many attempts have ended for this reason.
    pub(crate) async fn count(&self, reason: &str) -> usize {
        self.attempts().await.iter().filter(|one| one.reason == reason).count()
    }

    /// Returns the reason of the latest attempt.
    pub(crate) async fn last_reason(&self) -> String {
        self.attempts().await.pop().expect("there is an attempt").reason
    }
}
