//! Examines a request against this node's state, which may be old. `apply` checks each finding.

use std::sync::atomic::Ordering;
use std::time::Duration;

use smol_str::SmolStr;
use watchword_core::client::{FirstFactor, SecondFactor, Source};
use watchword_core::command::{Decision, Finding, FirstProof, Proof};
use watchword_core::directory::Directory;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::factor::{DIGITS_MIN, digits};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::attempt::Reason;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::policy;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::Pin;
use watchword_core::user::name::{NameError, UserName};
use zeroize::Zeroizing;

use super::factor::credential_split::{self, Appended, Reading, Wish, forms, readings};
use super::factor::mschap::compare_response_with_nobody;
use super::factor::passcode::{
    AskedToken, PasscodeMatch, Pending, Prompted, Sought, Token, name_digest, new_challenge,
};
use super::factor::passkey;
use super::out_of_band::AskedElsewhere;
use super::out_of_band::app::code_digest;
use super::prompt::passcode_prompt;
use super::request_context::{self, Seen, Subject, TypedPin, Way};
use super::retry::pending_login;
use super::{Credential, Error, Logins, Outcome, PasskeyAnswer, Request, challenged_client};
use watchword_base::clock;
use watchword_directory::{Answer, Continuation, Question, RelayedReply, Reply};
use watchword_keys::Owner;

/// The result of an examination.
pub(super) enum Examined {
    /// A copy of the request has been decided.
    Decided(Decision),
    /// A copy of the request was answered with a question, which is asked again.
    Asked(Outcome),
    /// The user must be asked with the text `prompt`. `said` are the attributes for the reply after
    /// a right answer.
    Challenge { login: Pending, prompt: SmolStr, said: Option<RelayedReply> },
    /// A directory asks something. `user` is `None` if the name is unknown here.
    DirectoryAsks { user: Option<UserId>, token: AskedToken, said: Option<RelayedReply> },
    /// The user must be asked in an app, or on the telephone.
    AskElsewhere(AskedElsewhere),
    /// The state was old. The request must be examined again.
    Old,
    /// The name that the client has sent belongs to this user, whose name here is another. A
    /// directory says so, or has said so to an earlier request.
    Is(UserName),
    /// The finding for the log entry, and the attributes for the reply.
    Conclude {
        user: Option<UserId>,
        challenge: Option<ChallengeRef>,
        finding: Finding,
        said: Option<RelayedReply>,
    },
}

impl Examined {
    /// Whether the user gets further. That reveals that the password or the passcode is right.
    pub(super) fn tells(&self) -> bool {
        match self {
            Self::Challenge { .. } | Self::DirectoryAsks { .. } | Self::AskElsewhere(_) => true,
            Self::Conclude { finding, .. } => !matches!(finding, Finding::Failed(_)),
            Self::Decided(_) | Self::Asked(_) | Self::Old | Self::Is(_) => false,
        }
    }

    /// The same, with the attributes for an accepted user. A refused user never gets them.
    pub(super) fn granting(self, granted: Option<RelayedReply>) -> Self {
        match self {
            Self::Challenge { login, prompt, .. } => {
                Self::Challenge { login, prompt, said: granted }
            }
            Self::AskElsewhere(asked) => {
                Self::AskElsewhere(AskedElsewhere { said: granted, ..asked })
            }
            Self::Conclude {
                user, challenge, finding: finding @ Finding::Proven { .. }, ..
            } => Self::Conclude { user, challenge, finding, said: granted },
            other => other,
        }
    }

    /// The same, with the attributes for a refused user.
    fn refusing(self, refused: Option<RelayedReply>) -> Self {
        match self {
            Self::Conclude { user, challenge, finding: finding @ Finding::Failed(_), .. } => {
                Self::Conclude { user, challenge, finding, said: refused }
            }
            other => other,
        }
    }
}

impl Logins {
    /// Examines the request against this node's state.
    pub(super) async fn examine(&self, request: &Request) -> Result<Examined, Error> {
        let works_once = self.cluster.look(|state| pending_login::works_once(state, request));
        if works_once {
            // A copy of the request may have reached another node, which has asked the directory
            // already.
            self.cluster.catch_up().await?;
        }
        if let Some(decision) = self.repeats.find(request, || self.whose(request)) {
            return Ok(Examined::Decided(decision));
        }
        let name = UserName::canonical(&request.username).ok();
        let now = clock::now();
        let seen = self.cluster.look(|state| Seen::in_state(state, request, now));
        if works_once
            && !matches!(seen, Seen::Decided(_))
            && let Some(question) = self.asked_before(request)?
        {
            return Ok(Examined::Asked(question));
        }
        if !request.can_be_checked() && !matches!(seen, Seen::Decided(_)) {
            request.note(format_args!("first factor: nothing that anybody could check"));
            let user = match seen {
                Seen::User(subject) => Some(subject.id),
                Seen::Decided(_) | Seen::Nobody => None,
            };
            return Ok(failed(user, Reason::PasswordUncheckable));
        }
        let subject = match seen {
            Seen::Decided(decision) => return Ok(Examined::Decided(decision)),
            Seen::Nobody => {
                return match self.waits_as(request)? {
                    Some(user) => Ok(Examined::Is(user)),
                    None => self.examine_nobody(request, name.as_ref()).await,
                };
            }
            // Read last, so that the rest of the subject may be older than this, but never newer.
            Seen::User(mut subject) => {
                subject.typed_before = self.typed_before(request, subject.id)?;
                subject
            }
        };
        request.note(format_args!("user {} is known", subject.user.name.text()));
        let exempts_disabled = request.policy.exemptions.disabled;
        if let Err(reason) =
            policy::admit_for(request.asker, &subject.user, subject.now, exempts_disabled)
        {
            self.compare_with_nobody(request).await?;
            return Ok(failed(Some(subject.id), reason));
        }
        if let Some(waiting) = self.rejoin(&subject).await? {
            return Ok(waiting);
        }
        if let Some(token) = &request.challenge {
            return self.examine_answer(&subject, token).await;
        }
        match &request.policy.first_factor {
            FirstFactor::None => {
                request.note(format_args!("first factor: the client has checked it"));
                if matches!(request.credential, Credential::Sent { .. }) {
                    return Ok(failed(Some(subject.id), Reason::PasswordUncheckable));
                }
                let typed = request.credential.typed();
                let both = credential_split::static_challenge(typed).and_then(|both| both.passcode);
                let typed = both.as_deref().map_or(typed, Vec::as_slice);
                let first = self.cluster.look(|state| request_context::vouched(state, request));
                self.examine_passcode(&subject, first, None, typed).await
            }
            FirstFactor::Sources(sources) => self.examine_sources(&subject, sources).await,
        }
    }

    /// The user whom the request names.
    pub(super) fn whose(&self, request: &Request) -> Option<UserId> {
        self.cluster.look(|state| state.named(&request.username).map(|(id, _)| id))
    }

    /// Checks the first factor. The first source that knows the user decides.
    async fn examine_sources(
        &self,
        subject: &Subject<'_>,
        sources: &[Source],
    ) -> Result<Examined, Error> {
        for source in sources {
            let examined = match source {
                Source::Local => self.examine_password(subject).await?,
                Source::Directory(id) => self.examine_directory(subject, *id, None).await?,
            };
            if let Some(examined) = examined {
                return Ok(examined);
            }
        }
        match subject.request.credential {
            Credential::Typed(_) | Credential::Passkey(_) | Credential::Nothing => {
                self.compare_with_nobody(subject.request).await?;
                Ok(failed(Some(subject.id), Reason::PasswordMissing))
            }
            // This node may be behind: the user may have been allowed MS-CHAPv2 a moment ago.
            Credential::Sent { .. } => {
                self.conclude_wrong(subject, None, Reason::PasswordUncheckable).await
            }
        }
    }

    /// An unknown user passes only if the client allows it. The client must also have checked the
    /// first factor itself, or one of its directories must accept the password.
    async fn examine_nobody(
        &self,
        request: &Request,
        name: Option<&UserName>,
    ) -> Result<Examined, Error> {
        let Some(name) = name else { return Ok(failed(None, Reason::UserNameMalformed)) };
        if let Some(user) = self.presented_before(request, name) {
            return Ok(Examined::Is(user));
        }
        let found = self.cluster.look(|state| state.find_user(&request.username));
        if found == Err(NameError::Shared) {
            request.note(format_args!("several users have this name"));
            self.compare_with_nobody(request).await?;
            return Ok(failed(None, Reason::NameShared));
        }
        request.note(format_args!("the user is unknown"));
        if !request.policy.require_user_match && UserName::may_pass_unknown(&request.username) {
            if request.policy.first_factor == FirstFactor::None {
                let first = self.cluster.look(|state| request_context::vouched(state, request));
                if request.names_for_certain(first) {
                    return Ok(proven(None, None, first, Proof::UnknownUser));
                }
            }
            if let Some(examined) = self.examine_stranger(request, name).await? {
                return Ok(examined);
            }
        }
        self.compare_with_nobody(request).await?;
        Ok(failed(None, Reason::UserUnknown))
    }

    /// A name that is unknown here may belong to a user of a directory. That user passes with the
    /// password alone.
    async fn examine_stranger(
        &self,
        request: &Request,
        name: &UserName,
    ) -> Result<Option<Examined>, Error> {
        let (directories, cluster) = self.cluster.look(|state| {
            let sources = &request.policy.first_factor;
            (request_context::directories(state, sources), state.nodes().cluster())
        });
        let asked = self.asked(request, name);
        if request.challenge.is_some() && asked.is_none() {
            return Ok(Some(failed(None, Reason::ChallengeUnknown)));
        }
        let both = credential_split::static_challenge(request.credential.typed());
        let password = match (&both, &request.credential) {
            (Some(both), _) => Some(both.password.as_slice()),
            (None, Credential::Typed(typed)) => Some(typed.as_slice()),
            (None, Credential::Sent { .. } | Credential::Passkey(_) | Credential::Nothing) => None,
        };
        let typed = &request.username;
        for (id, directory) in directories {
            if asked.as_ref().is_some_and(|asked| asked.directory != directory.revision) {
                continue;
            }
            // A directory that searches can say who the user is before it checks the password. So
            // the password is checked as that user's, and a wrong one counts for that user.
            if asked.is_none() && password.is_some_and(|password| !password.is_empty()) {
                let names = self.reach.directories.names(id, &directory, typed).await?;
                if let Some(user) = self.known_as(&names) {
                    request.note(format_args!("directory {} finds {user}", directory.name));
                    return Ok(Some(Examined::Is(user)));
                }
            }
            let (relayed, continuation) =
                (&request.relayed, asked.as_ref().map(|one| &one.continuation));
            let is_stranger = true;
            let question =
                Question { name: typed, password, relayed, continuation, is_stranger, cluster };
            let reply = self.ask_directory(request, id, &directory, &question).await?;
            let first = FirstProof::Directory { directory: id, revision: directory.revision };
            let Reply { answer, identity, names, said, continuation, .. } = reply;
            let is_right = answer == Answer::Right;
            let names: Vec<_> = names.into_iter().chain(identity.clone()).collect();
            if let Some(user) = self.known_as(&names).filter(|_| is_right) {
                request.note(format_args!("directory {} knows {name} as {user}", directory.name));
                return Ok(Some(Examined::Is(user)));
            }
            return Ok(Some(match answer {
                Answer::Unknown | Answer::Uncheckable => continue,
                // Otherwise users could avoid their second factor with a name that no user has
                // here.
                Answer::Right
                    if identity.is_some_and(|one| !request_context::is_called(name, &one))
                        && !Mutant::TakeForStranger.is_active() =>
                {
                    failed(None, Reason::IdentityDiffers)
                }
                Answer::Right => proven(None, None, first, Proof::UnknownUser).granting(said),
                Answer::Wrong | Answer::Refused(_) if self.was_shown(request).await? => {
                    Examined::Old
                }
                Answer::Wrong | Answer::Unanswered => {
                    failed(None, Reason::PasswordWrong).refusing(said)
                }
                Answer::Refused(reason) => failed(None, reason).refusing(said),
                Answer::Asks => asks(None, &directory, name, continuation, said),
            }));
        }
        Ok(None)
    }

    /// The user who has one of these names.
    fn known_as(&self, names: &[SmolStr]) -> Option<UserName> {
        let known = self.cluster.look(|state| {
            let mut known = names.iter().filter_map(|name| state.named(name));
            known.next().map(|(_, user)| user.name.clone())
        });
        known.filter(|_| !Mutant::TakeForStranger.is_active())
    }

    /// The user whom `name` means in an answer to a challenge. A directory has said so when the
    /// login began.
    fn presented_before(&self, request: &Request, name: &UserName) -> Option<UserName> {
        let token = request.challenge.as_ref()?;
        match Token::open(&self.keys, challenged_client(request), token)? {
            Token::Presented { login, name: presented } if presented == name_digest(name) => {
                self.cluster.look(|state| state.user(login.user).map(|user| user.name.clone()))
            }
            _ => None,
        }
    }

    /// The question of a directory that the request answers, if the directory has asked this user.
    fn asked(&self, request: &Request, name: &UserName) -> Option<AskedToken> {
        let token = request.challenge.as_ref()?;
        match Token::open(&self.keys, challenged_client(request), token)? {
            Token::Asked(asked) if asked.is_of(name) => Some(asked),
            _ => None,
        }
    }

    /// Takes the time of all comparisons, before a refusal that needed none. Then it brings this
    /// node's state up to date.
    async fn compare_with_nobody(&self, request: &Request) -> Result<(), Error> {
        self.spend_time(request, 0).await?;
        Ok(self.cluster.catch_up().await?)
    }

    /// Makes all refusals take the same time, whatever their reason. `compared` comparisons have
    /// taken their time already. The time must not tell an attacker whether the user exists or is
    /// locked, or whether the password is right.
    async fn spend_time(&self, request: &Request, compared: usize) -> Result<(), Error> {
        let compares = request.policy.first_factor.sources().contains(&Source::Local);
        match &request.credential {
            Credential::Typed(typed) if compares && request.challenge.is_none() => {
                self.compare_readings_with_nobody(request, typed, compared).await?;
            }
            Credential::Sent { .. } if compares && compared == 0 => {
                compare_response_with_nobody(request);
            }
            Credential::Typed(_)
            | Credential::Sent { .. }
            | Credential::Passkey(_)
            | Credential::Nothing => {}
        }
        Ok(())
    }

    async fn compare_readings_with_nobody(
        &self,
        request: &Request,
        typed: &Zeroizing<Vec<u8>>,
        compared: usize,
    ) -> Result<(), Error> {
        let appended = credential_split::appended(typed, usize::from(DIGITS_MIN));
        let appended = appended.map(|at| Appended { at, is_right: false });
        // As many readings as any user could have.
        let readings = readings(request.policy.passcode_input, typed, appended, true);
        for password in readings.iter().flat_map(|one| forms(&one.password)).skip(compared) {
            self.passwords.verify(password, None).await?;
        }
        Ok(())
    }

    /// Examines the answer to a challenge. The token says how the first factor was shown.
    async fn examine_answer(&self, subject: &Subject<'_>, token: &[u8]) -> Result<Examined, Error> {
        let unknown = || Ok(failed(Some(subject.id), Reason::ChallengeUnknown));
        let client = challenged_client(subject.request);
        let login = match Token::open(&self.keys, client, token) {
            Some(Token::Pending(login) | Token::Presented { login, .. })
                if login.user == subject.id && login.cluster == subject.cluster =>
            {
                login
            }
            // The token may contain the name that the client has sent, instead of the user's name
            // here.
            Some(Token::Asked(asked))
                if asked.is_of(&subject.user.name)
                    || subject
                        .request
                        .answers
                        .presented()
                        .is_some_and(|name| asked.is_of(name)) =>
            {
                let Some(id) = subject.directory_at(asked.directory) else { return unknown() };
                let examined =
                    self.examine_directory(subject, id, Some(&asked.continuation)).await?;
                return Ok(examined.unwrap_or(Examined::Old));
            }
            _ => return unknown(),
        };
        let Pending { challenge, sought, reply, .. } = login;
        let typed = subject.request.credential.typed();
        // An answered challenge takes no further guess: the time of the comparison would reveal
        // whether it is right. Empty text, or a word that says how to ask the user, may be
        // repeated.
        let signature = match &subject.request.credential {
            Credential::Passkey(signature) => Some(signature),
            _ => None,
        };
        let guesses =
            signature.is_some() || !typed.is_empty() && credential_split::wish(typed).is_none();
        let is_answered = |state: &State| state.answered_challenges().contains(challenge);
        // This same login may have answered the challenge: it was accepted, but its client has not
        // got the reply.
        let is_again = subject.typed_before.is_some();
        if guesses
            && !is_again
            && self.cluster.look(is_answered)
            && !Mutant::AcceptAnsweredChallenge.is_active()
        {
            return Ok(failed(Some(subject.id), Reason::ChallengeAnswered));
        }
        let (first, prompted) = match sought {
            Sought::Factor { first, prompted } => (first, prompted),
            Sought::Pin(_) | Sought::Answer(_) if challenge.expires <= subject.now => {
                return unknown();
            }
            Sought::Pin(pin) => return self.examine_new_pin(subject, login, pin).await,
            Sought::Answer(answer) => return self.examine_question(subject, login, answer).await,
        };
        subject.request.note(format_args!("the request answers a challenge"));
        let has_expired = challenge.expires <= subject.now
            && !is_again
            && !Mutant::AcceptExpiredChallenge.is_active();
        let said = match reply {
            Some(request) if !has_expired => self.held(request).await?,
            _ => None,
        };
        let is_lost = reply.is_some() && said.is_none();
        if has_expired || is_lost || !subject.vouches(first) {
            let user = Some(subject.id);
            let finding = Finding::Failed(Reason::ChallengeExpired);
            return Ok(Examined::Conclude {
                user,
                challenge: Some(challenge),
                finding,
                said: None,
            });
        }
        let answered = Some((challenge, prompted));
        let examined = match signature {
            Some(signature) => self.examine_passkey(subject, first, challenge, signature).await?,
            None => self.examine_passcode(subject, first, answered, typed).await?,
        };
        Ok(examined.granting(said))
    }

    /// Has a directory check the password, or sends it the answer to its question at `continuation`.
    /// `None`: the directory does not know the user, or cannot check what the client has sent. The
    /// directory checks only one reading of the typed text: a second one would count there as a
    /// second wrong password.
    async fn examine_directory(
        &self,
        subject: &Subject<'_>,
        id: DirectoryId,
        continuation: Option<&Continuation>,
    ) -> Result<Option<Examined>, Error> {
        let Subject { request, user, .. } = subject;
        let Some(directory) = subject.directory(id) else { return Ok(Some(Examined::Old)) };
        // Directories are asked without the domain, so this one may mean somebody else.
        if continuation.is_none()
            && self.cluster.look(|state| state.shares_name(subject.id))
            && !self.is_meant(subject, id, directory).await?
        {
            request.note(format_args!("directory {} knows somebody else", directory.name));
            return Ok(None);
        }
        let reading = match (&request.credential, continuation) {
            (Credential::Sent { .. } | Credential::Passkey(_) | Credential::Nothing, _) => None,
            // The answer to the directory's own question contains nothing for this node.
            (Credential::Typed(typed), Some(_)) => Some(Reading::password(typed)),
            (Credential::Typed(typed), None) => Some(self.read_for_directory(subject, typed)?),
        };
        let question = Question {
            // The directory certainly knows the name that the client has sent.
            name: request.answers.typed().unwrap_or(&request.username),
            password: reading.as_ref().map(|reading| reading.password.as_slice()),
            relayed: &request.relayed,
            continuation,
            is_stranger: false,
            cluster: subject.cluster,
        };
        let reply = self.ask_directory(request, id, directory, &question).await?;
        let Reply { answer, identity, said, continuation, .. } = reply;
        request.note(format_args!("first factor: directory {} says: {}", directory.name, answer));
        Ok(match answer {
            Answer::Unknown | Answer::Uncheckable => None,
            Answer::Right
                if identity.is_some_and(|one| !request_context::is_called(&user.name, &one)) =>
            {
                Some(failed(Some(subject.id), Reason::IdentityDiffers))
            }
            Answer::Right => {
                let first = FirstProof::Directory { directory: id, revision: directory.revision };
                let passcode = reading.and_then(|reading| reading.passcode).unwrap_or_default();
                let examined = self.examine_passcode(subject, first, None, &passcode).await?;
                Some(examined.granting(said))
            }
            Answer::Wrong | Answer::Refused(_) if self.was_shown(request).await? => {
                Some(Examined::Old)
            }
            Answer::Wrong | Answer::Unanswered => {
                let wrong = self.conclude_wrong(subject, None, Reason::PasswordWrong).await?;
                Some(wrong.refusing(said))
            }
            Answer::Refused(reason) => Some(failed(Some(subject.id), reason).refusing(said)),
            Answer::Asks => Some(asks(Some(subject.id), directory, &user.name, continuation, said)),
        })
    }

    /// Whether the directory finds this very user, by a name that nobody else has.
    async fn is_meant(
        &self,
        subject: &Subject<'_>,
        id: DirectoryId,
        directory: &Directory,
    ) -> Result<bool, Error> {
        let typed = &subject.request.username;
        let names = self.reach.directories.names(id, directory, typed).await?;
        let means =
            |state: &State| names.iter().any(|name| state.find_user(name) == Ok(Some(subject.id)));
        Ok(self.cluster.look(means))
    }

    /// The likeliest reading of the typed text. If the client demands only the password, the end of
    /// the text is a passcode only if it matches one of the user's devices or looks like a recovery
    /// code. Otherwise `summer,202612` would be read as a password and a passcode.
    fn read_for_directory(
        &self,
        subject: &Subject<'_>,
        typed: &Zeroizing<Vec<u8>>,
    ) -> Result<Reading, Error> {
        let Subject { request, user, .. } = subject;
        if let Some(both) = credential_split::static_challenge(typed) {
            return Ok(both);
        }
        // Without a token, the digits at the end can only belong to the password.
        let appended = subject.appended_passcode(&self.keys)?;
        let appended = appended.filter(|one| one.is_right || subject.has_token());
        let (input, has_pin) = (request.policy.passcode_input, user.pin.is_some());
        let likeliest = readings(input, typed, appended, has_pin).into_iter().next();
        let reading = likeliest.unwrap_or_else(|| Reading::password(typed));
        let demands_more = *request.policy.second_factor_for(user) != SecondFactor::None;
        let is_shown = |passcode: &[u8]| -> Result<bool, Error> {
            // The client takes no device, so the subject lists none.
            let devices: Vec<_> = self.cluster.look(|state| {
                let tokens = state.app_tokens_for(subject.request.asker, user);
                let all = state.devices_of(user).chain(tokens);
                all.map(|(id, device)| (id, device.clone())).collect()
            });
            let (found, _) = subject.match_passcode_of(&devices, &self.keys, passcode)?;
            let is_code =
                std::str::from_utf8(passcode).is_ok_and(|text| RecoveryCode::parse(text).is_some());
            Ok(found != PasscodeMatch::Wrong || is_code)
        };
        Ok(match &reading.passcode {
            Some(passcode) if !demands_more && !is_shown(passcode)? => Reading::password(typed),
            Some(_) | None => reading,
        })
    }

    /// Checks the local password, and finds out whether a passcode follows it in the same field.
    /// `None`: the user has no local password, or the client has sent something that cannot be
    /// compared with it.
    async fn examine_password(&self, subject: &Subject<'_>) -> Result<Option<Examined>, Error> {
        let Some(password) = &subject.user.password else { return Ok(None) };
        let Credential::Typed(typed) = &subject.request.credential else {
            return self.examine_response(subject, password).await;
        };
        let first = FirstProof::Password { revision: password.revision };
        let hash = self
            .keys
            .open(Owner::UserPassword(subject.id), &password.hash)
            .map_err(|source| subject.key_error(source))?;
        // Also for a user with a bypass, who needs no passcode but may type one.
        let appended = subject.appended_passcode(&self.keys)?;
        let remembering = Duration::from_secs(subject.settings.password_remembered_seconds());
        let input = subject.request.policy.passcode_input;
        for reading in readings(input, typed, appended, subject.user.pin.is_some()) {
            let mut recognised = false;
            for password in forms(&reading.password) {
                let (hash, compared) = (hash.clone(), &subject.compared);
                let recognising = self.passwords.recognise(password, hash, remembering, compared);
                recognised = recognising.await?;
                if recognised {
                    break;
                }
            }
            let right = recognised || Mutant::SkipPassword.is_active();
            subject.request.note(format_args!(
                "first factor: the password, read {}, is {}",
                if reading.passcode.is_some() { "with a passcode behind it" } else { "alone" },
                if right { "right" } else { "wrong" },
            ));
            if right {
                let passcode = reading.passcode.unwrap_or_default();
                return self.examine_passcode(subject, first, None, &passcode).await.map(Some);
            }
        }
        self.conclude_wrong(subject, None, Reason::PasswordWrong).await.map(Some)
    }

    /// Examines the second factor when the first one is right. `typed` should be the passcode. If
    /// it is empty, the user is asked for the second factor.
    pub(super) async fn examine_passcode(
        &self,
        subject: &Subject<'_>,
        first: FirstProof,
        answered: Option<(ChallengeRef, Prompted)>,
        typed: &[u8],
    ) -> Result<Examined, Error> {
        let Subject { request, id, user, .. } = subject;
        let challenge = answered.map(|(challenge, _)| challenge);
        let conclude =
            |finding| Examined::Conclude { user: Some(*id), challenge, finding, said: None };
        let stands_in = |second| Ok(conclude(Finding::proven(first, second)));
        let is_certain = request.names_for_certain(first);
        if *request.policy.second_factor_for(user) == SecondFactor::None {
            request.note(format_args!("second factor: the client demands none"));
            return stands_in(Proof::NotDemanded);
        }
        let wish = credential_split::wish(typed);
        let found = match typed.is_empty() || wish.is_some() {
            true => None,
            false => Some(subject.match_passcode(&self.keys, typed)?),
        };
        if let Some(second) = self.stand_in(subject, is_certain) {
            // The user may type a second factor all the same. If it is right, it is used up, so that
            // it cannot work again. Or this login has used it up already, and its client asks again.
            return match self.shown_anyway(subject, answered, found, typed).await? {
                Some((second, pin)) => {
                    request.note(format_args!("second factor: what was typed is right"));
                    Ok(conclude(Finding::Proven { first, second, pin }))
                }
                None => stands_in(second),
            };
        }
        if let Some(reason) = subject.lacks_device() {
            return self.conclude_wrong(subject, challenge, reason).await;
        }
        let Some((found, pin)) = found else {
            return self.ask_for_second(subject, first, answered, wish);
        };
        match found {
            PasscodeMatch::Fresh { device, moving_factor } => {
                request.note(format_args!("second factor: the passcode is right"));
                let second = Proof::Passcode { device, moving_factor };
                return self.conclude_proven(subject, first, challenge, second, pin).await;
            }
            PasscodeMatch::Used => {
                request.note(format_args!(
                    "second factor: the passcode was right once and is used up"
                ));
                return self.conclude_wrong(subject, challenge, Reason::PasscodeUsed).await;
            }
            PasscodeMatch::Wrong => {}
        }
        if let Some((challenge, Prompted::Text)) = answered
            && let Some((passcode, pin)) = subject.texted(typed)
        {
            request.note(format_args!("second factor: compared with the passcode that was texted"));
            let (passcode, is_wrong) = self.compare_text(challenge.id, passcode.as_str())?;
            // The PIN is compared only if the passcode is right. Otherwise the time would tell an
            // attacker without the text whether the PIN is right.
            if is_wrong {
                return self.conclude_wrong(subject, Some(challenge), Reason::PasscodeWrong).await;
            }
            let second = Proof::Texted { passcode };
            return self.conclude_proven(subject, first, Some(challenge), second, pin).await;
        }
        if let Some(second) = subject.recovery(typed) {
            request.note(format_args!("second factor: a recovery code"));
            return stands_in(second);
        }
        if let Some(second) = self.invited(subject, typed)? {
            request.note(format_args!("second factor: the code of an invitation"));
            return stands_in(second);
        }
        request.note(format_args!("second factor: the passcode is of none of the user's devices"));
        self.conclude_wrong(subject, challenge, Reason::PasscodeWrong).await
    }

    /// Examines a signature of a passkey, which answers `challenge`.
    async fn examine_passkey(
        &self,
        subject: &Subject<'_>,
        first: FirstProof,
        challenge: ChallengeRef,
        signature: &PasskeyAnswer,
    ) -> Result<Examined, Error> {
        let request = subject.request;
        let asked = self.passkey_challenge(challenge.id).map_err(Error::Challenge)?;
        let domain = passkey::domain(&subject.settings).unwrap_or_default();
        let held = subject.passkey(&signature.credential);
        let shown =
            held.map(|(id, held)| (id, passkey::verify(held, signature, (&asked, &domain))));
        let challenge = Some(challenge);
        match shown {
            // Somebody who has found the device could use it.
            Some((_, Ok(shown))) if subject.user.pin.is_some() && !shown.is_verified => {
                request.note(format_args!("second factor: the passkey has not checked its user"));
                self.conclude_wrong(subject, challenge, Reason::PinWrong).await
            }
            Some((device, Ok(shown))) => {
                request.note(format_args!("second factor: the passkey has signed"));
                let second = Proof::Passkey { device, counter: shown.counter };
                let finding = Finding::proven(first, second);
                Ok(Examined::Conclude { user: Some(subject.id), challenge, finding, said: None })
            }
            Some((_, Err(error))) => {
                request.note(format_args!("second factor: a passkey, but {error}"));
                self.conclude_wrong(subject, challenge, Reason::PasscodeWrong).await
            }
            None => {
                request.note(format_args!("second factor: the passkey is none of the user's"));
                self.conclude_wrong(subject, challenge, Reason::PasscodeWrong).await
            }
        }
    }

    /// The typed code of an invitation, if it is the user's.
    fn invited(&self, subject: &Subject<'_>, typed: &[u8]) -> Result<Option<Proof>, Error> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Ok(None) };
        if !subject.is_invited {
            return Ok(None);
        }
        let code = code_digest(&self.keys, typed).map_err(Error::Challenge)?;
        let invitation = self.cluster.look(|state| {
            state.activations().get(&code, subject.now).map(|invitation| invitation.user)
        });
        Ok((invitation == Some(subject.id)).then_some(Proof::Invited { code }))
    }

    /// The second factor that the user has typed although the login needs none, with the revision of
    /// the PIN. `None` if it is not certainly right.
    async fn shown_anyway(
        &self,
        subject: &Subject<'_>,
        answered: Option<(ChallengeRef, Prompted)>,
        found: Option<(PasscodeMatch, TypedPin)>,
        typed: &[u8],
    ) -> Result<Option<(Proof, Option<u64>)>, Error> {
        let Some((found, pin)) = found else { return Ok(None) };
        let (second, pin) = match (found, answered, subject.texted(typed)) {
            (PasscodeMatch::Fresh { device, moving_factor }, ..) => {
                (Proof::Passcode { device, moving_factor }, pin)
            }
            (_, Some((challenge, Prompted::Text)), Some((passcode, pin))) => {
                let (passcode, is_wrong) = self.compare_text(challenge.id, passcode.as_str())?;
                let second = Proof::Texted { passcode };
                let is_asked = |state: &State| state.open_challenges().get(challenge.id).is_some();
                let is_known = subject.typed_before == Some(second) || self.cluster.look(is_asked);
                if is_wrong || !is_known {
                    return Ok(None);
                }
                (second, pin)
            }
            // A recovery code needs no PIN.
            _ => return Ok(subject.recovery(typed).map(|second| (second, None))),
        };
        Ok(match &subject.user.pin {
            None => Some((second, None)),
            Some(held) if self.is_pin(subject.id, held, pin).await? => {
                Some((second, Some(held.revision)))
            }
            Some(_) => None,
        })
    }

    /// What replaces the second factor, if anything does. The bypass comes last, because it is used
    /// up.
    fn stand_in(&self, subject: &Subject<'_>, is_certain: bool) -> Option<Proof> {
        let Subject { request, user, now, .. } = subject;
        if request.asker.needs_second() {
            return None;
        }
        if request.policy.trusts(request.place()) {
            request.note(format_args!("second factor: {} is trusted", request.remote));
            return Some(Proof::TrustedNetwork);
        }
        if !is_certain {
            return None;
        }
        if subject.is_remembered {
            request.note(format_args!("second factor: it was shown lately"));
            return Some(Proof::Remembered);
        }
        if let Some(exemption) = subject.exemption() {
            request.note(format_args!("second factor: the client exempts this user"));
            return Some(Proof::Exempt(exemption));
        }
        let bypass = user.bypass_at(*now)?;
        request.note(format_args!("second factor: bypassed ({})", bypass.reason));
        Some(Proof::Bypass { revision: bypass.revision })
    }

    /// Asks the user for the second factor, which was not typed. If that is impossible, the login
    /// is concluded.
    fn ask_for_second(
        &self,
        subject: &Subject<'_>,
        first: FirstProof,
        answered: Option<(ChallengeRef, Prompted)>,
        wish: Option<Wish>,
    ) -> Result<Examined, Error> {
        let user = subject.id;
        let (before, prompted) = answered.unzip();
        let elsewhere = |ways, goes_on| {
            let (challenge, said) = (before, None);
            let login = AskedElsewhere { user, first, ways, wish, challenge, goes_on, said };
            Examined::AskElsewhere(login)
        };
        let conclude = |challenge, finding| Examined::Conclude {
            user: Some(user),
            challenge,
            finding,
            said: None,
        };
        let missing = |challenge| conclude(challenge, Finding::Failed(Reason::PasscodeMissing));
        let unasked = |challenge| match subject.is_out_of_reach {
            true if subject.request.policy.exemptions.undelivered
                && subject.request.names_for_certain(first) =>
            {
                conclude(challenge, Finding::proven(first, Proof::OutOfReach))
            }
            true => conclude(challenge, Finding::Failed(Reason::Undelivered)),
            false => missing(challenge),
        };
        // A user who is asked in another way keeps the challenge, and so its expiry: the password
        // was not shown again.
        let challenge = || match before {
            Some(challenge) => Ok(challenge),
            None => {
                let expires = subject.now.plus_ms(subject.settings.challenge_seconds() * 1000);
                new_challenge(expires).map_err(Error::Challenge)
            }
        };
        let takes_challenge = subject.request.takes_challenge();
        let method = match wish {
            Some(Wish::Questions) if takes_challenge => {
                if let Some(asks) = self.begin_questions(subject, first, challenge()?)? {
                    return Ok(asks);
                }
                None
            }
            Some(Wish::Method(method)) => Some(method),
            Some(Wish::Questions) | None => None,
        };
        let ways = subject.ways(method);
        Ok(match (prompted.filter(|_| wish.is_none()), ways.as_slice().first()) {
            // The user has pressed Enter, so the login that shows a number continues.
            (Some(Prompted::Number), _) => elsewhere(vec![Way::App].into_iter(), true),
            (Some(Prompted::Passcode | Prompted::Text), _) => missing(before),
            // A user who has only questions need not type `?` for them.
            (None, None) if takes_challenge => {
                let asks = self.begin_questions(subject, first, challenge()?)?;
                asks.unwrap_or_else(|| unasked(before))
            }
            (None, None) => unasked(before),
            (None, Some(Way::Passcode)) => {
                let challenge = challenge()?;
                let prompted = prompted.unwrap_or(Prompted::Passcode);
                let sought = Sought::Factor { first, prompted };
                let login = Pending::new(subject.cluster, user, challenge, sought);
                let asker = subject.request.asker;
                let prompt =
                    self.cluster.look(|state| passcode_prompt(state, asker, Some(&subject.user)));
                Examined::Challenge { login, prompt, said: None }
            }
            (None, Some(_)) => elsewhere(ways, false),
        })
    }

    /// The second factor is right. A user who has a PIN must have typed the PIN, too.
    pub(super) async fn conclude_proven(
        &self,
        subject: &Subject<'_>,
        first: FirstProof,
        challenge: Option<ChallengeRef>,
        second: Proof,
        typed: TypedPin,
    ) -> Result<Examined, Error> {
        let pin = match &subject.user.pin {
            None => None,
            Some(pin) if self.is_pin(subject.id, pin, typed).await? => Some(pin.revision),
            Some(_) => {
                subject.request.note(format_args!("second factor: the PIN is wrong or missing"));
                return self.conclude_wrong(subject, challenge, Reason::PinWrong).await;
            }
        };
        let finding = Finding::Proven { first, second, pin };
        Ok(Examined::Conclude { user: Some(subject.id), challenge, finding, said: None })
    }

    /// Whether `typed` is the user's PIN.
    pub(super) async fn is_pin(
        &self,
        user: UserId,
        pin: &Pin,
        typed: TypedPin,
    ) -> Result<bool, Error> {
        let Some(typed) = typed else { return Ok(false) };
        // Other text is no PIN, but comparing it takes the same time.
        let pin_typed = std::str::from_utf8(&typed).ok().and_then(digits);
        let typed = pin_typed.map_or(typed, |digits| Zeroizing::new(digits.into_bytes()));
        let hash = self.keys.open(Owner::UserPin(user), &pin.hash);
        let hash = hash.map_err(Error::Challenge)?;
        self.passwords.verify(typed, Some(hash)).await
    }

    /// Concludes that the user has shown something wrong. Before this counts, the node gets a fresh
    /// state: on an old one, a new password looks wrong, and so do the next passcodes of a token
    /// that was used at another node. `apply` cannot check this later, because it does not see what
    /// the user has typed.
    pub(super) async fn conclude_wrong(
        &self,
        subject: &Subject<'_>,
        challenge: Option<ChallengeRef>,
        reason: Reason,
    ) -> Result<Examined, Error> {
        let compared = subject.compared.load(Ordering::Relaxed);
        // The failure counts even if that time cannot be spent. Otherwise an attacker could keep
        // the node busy and go on guessing.
        drop(self.spend_time(subject.request, compared).await);
        self.cluster.catch_up().await?;
        if !self.cluster.look(|state| subject.is_current(state)) {
            return Ok(Examined::Old);
        }
        let finding = Finding::Failed(reason);
        Ok(Examined::Conclude { user: Some(subject.id), challenge, finding, said: None })
    }
}

fn failed(user: Option<UserId>, reason: Reason) -> Examined {
    Examined::Conclude { user, challenge: None, finding: Finding::Failed(reason), said: None }
}

fn proven(
    user: Option<UserId>,
    challenge: Option<ChallengeRef>,
    first: FirstProof,
    second: Proof,
) -> Examined {
    Examined::Conclude { user, challenge, finding: Finding::proven(first, second), said: None }
}

/// A directory asks the user `name` something, and continues at `continuation`.
fn asks(
    user: Option<UserId>,
    directory: &Directory,
    name: &UserName,
    continuation: Option<Continuation>,
    said: Option<RelayedReply>,
) -> Examined {
    let continuation = continuation.unwrap_or_default();
    Examined::DirectoryAsks {
        user,
        token: AskedToken::new(directory.revision, name, continuation),
        said,
    }
}
