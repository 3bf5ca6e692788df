//! Tests what happens to logins when LDAP servers fail.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use ldap3::ldap_escape;
use tokio::task::JoinSet;
use watchword_base::clock;
use watchword_base::connect::over_tcp;
use watchword_core::directory::Trust;
use watchword_core::login::attempt::Reason;
use watchword_core::sealed::Sealed;

use super::fake_server::{FakeAnswer, FakeRequest as Question, FakeServer, says};
use super::*;

/// The time-out in these tests.
const TIMEOUT: Duration = Duration::from_millis(400);
const READER: &str = "cn=reader";

fn directory(servers: &[&FakeServer], bind: Bind) -> Arc<LdapDirectory> {
    let settings = Ldap {
        servers: servers.iter().map(|server| server.address.clone()).collect(),
        trust: Trust::Fingerprints(Arc::default()),
        bind,
        timeout_ms: u64::try_from(TIMEOUT.as_millis()).expect("short"),
        domain: "".into(),
        preset: None,
    };
    let password = Zeroizing::new(b"reads".to_vec());
    let directory = LdapDirectory::new("corp".into(), &settings, Some(password), over_tcp());
    Arc::new(directory.expect("can be asked"))
}

fn template() -> Bind {
    Bind::Template("uid={user},dc=example".into())
}

fn search(account: bool) -> Bind {
    let account = account.then(|| (READER.into(), Sealed::new(&[])));
    Bind::Search(Search { base: "dc=example".into(), filter: "(uid={user})".into(), account })
}

async fn login(directory: &LdapDirectory, name: &str) -> Option<Answer> {
    directory.check(name, None, "a password", false).await.ok().map(|reply| reply.answer)
}

#[test]
fn a_name_stays_a_name_whatever_is_in_it() {
    let dn = |name| filled("uid={user},ou=people,dc=example", name).expect("a name");
    assert_eq!(dn("alice"), "uid=alice,ou=people,dc=example");
    assert_eq!(dn("a,ou=admins"), "uid=a\\2cou\\3dadmins,ou=people,dc=example");
    let upn = |name| filled("{user}@lab.test", name);
    assert_eq!(upn("alice").as_deref(), Some("alice@lab.test"));
    assert_eq!(upn("a=b"), None);
    assert_eq!(ldap_escape("*)(uid=*"), "\\2a\\29\\28uid=\\2a");
}

#[tokio::test]
async fn a_user_who_may_not_log_in_takes_no_server_out_of_service() {
    let first = FakeServer::start(|_, asked| match asked {
        Question::Bind(name) if name.contains("locked") => {
            Some(FakeAnswer { text: "Entry permanently locked.\n", ..says(53).expect("an answer") })
        }
        Question::Bind(name) if name.contains("elsewhere") => says(52),
        _ => says(0),
    })
    .await;
    let second = FakeServer::start(|_, _| says(0)).await;
    let directory = directory(&[&first, &second], template());
    let locked = Some(Answer::Refused(Reason::DirectoryLocked));
    assert_eq!(login(&directory, "locked").await, locked);
    assert_eq!(second.binds().len(), 0, "the answer is an answer");
    assert_eq!(login(&directory, "elsewhere").await, Some(Answer::Right), "the next one knows");
    assert_eq!(login(&directory, "alice").await, Some(Answer::Right));
    assert_eq!(first.binds().len(), 3, "the first is still asked first");
    assert_eq!(second.binds().len(), 1);
}

#[tokio::test]
async fn a_slow_answer_is_waited_for_and_the_password_is_shown_once() {
    let slow = |code| {
        move |_, asked: &Question| match asked {
            Question::Bind(_) => Some(FakeAnswer { after: 3 * TIMEOUT, ..says(code)? }),
            _ => says(0),
        }
    };
    let (first, second) = (FakeServer::start(slow(49)).await, FakeServer::start(slow(49)).await);
    let directory = directory(&[&first, &second], search(false));
    assert_eq!(login(&directory, "alice").await, Some(Answer::Wrong));
    assert_eq!((first.binds().len(), second.binds().len()), (1, 0));
}

#[tokio::test]
async fn a_password_about_which_a_server_stays_silent_is_shown_to_no_other() {
    let silent = |_, asked: &Question| match asked {
        Question::Bind(_) => None,
        _ => says(0),
    };
    let (first, second) =
        (FakeServer::start(silent).await, FakeServer::start(|_, _| says(0)).await);
    let directory = directory(&[&first, &second], template());
    let asked = directory.check("alice", None, "a password", false).await;
    assert!(asked.is_err_and(|error| error.is_unanswered()), "it counts as a wrong one");
    assert_eq!((first.binds().len(), second.binds().len()), (1, 0));
    // The server answers nobody, so the next user does not pay for it.
    assert_eq!(login(&directory, "bob").await, Some(Answer::Right));
}

#[tokio::test]
async fn a_server_that_hangs_or_is_gone_costs_one_login_some_time_and_the_others_none() {
    let hangs = FakeServer::start(|_, _| None).await;
    let second = FakeServer::start(|_, _| says(0)).await;
    for bind in [template(), search(false), search(true)] {
        let directory = directory(&[&hangs, &second], bind);
        let mut logins = JoinSet::new();
        let begun = clock::monotonic();
        for number in 0..30 {
            let directory = directory.clone();
            logins.spawn(async move { login(&directory, &format!("user{number}")).await });
        }
        for answer in logins.join_all().await {
            assert_eq!(answer, Some(Answer::Right));
        }
        assert!(
            (clock::monotonic() - begun) < 10 * TIMEOUT,
            "they do not wait one after the other"
        );
        let asked = hangs.asked().len();
        assert_eq!(login(&directory, "alice").await, Some(Answer::Right));
        assert_eq!(hangs.asked().len(), asked, "the other is asked at once");
    }
}

#[tokio::test]
async fn a_search_goes_on_by_a_new_connection_when_a_firewall_has_forgotten_the_old() {
    static FORGOTTEN: AtomicBool = AtomicBool::new(false);
    let server = FakeServer::start(|connection, _| {
        let is_dead = FORGOTTEN.load(Ordering::Relaxed) && connection < 2;
        if is_dead { None } else { says(0) }
    })
    .await;
    let directory = directory(&[&server], search(true));
    assert_eq!(login(&directory, "alice").await, Some(Answer::Right));
    FORGOTTEN.store(true, Ordering::Relaxed);
    assert_eq!(login(&directory, "alice").await, Some(Answer::Right));
    assert!(directory.servers().await[0].is_due(), "a dead connection is not a dead server");
}

#[tokio::test]
async fn a_list_that_is_too_long_keeps_nobody_out() {
    let server = FakeServer::start(|_, asked| match asked {
        Question::Root => says(4),
        _ => says(0),
    })
    .await;
    let directory = directory(&[&server], search(false));
    let error = directory.people().await.expect_err("too many");
    let error = watchword_base::error_chain::chain(&error);
    assert!(error.contains("exceeded the size limit"), "{error}");
    assert!(directory.servers().await[0].is_due());
}

#[tokio::test]
async fn an_account_that_is_refused_is_not_tried_again_at_once() {
    let server = FakeServer::start(|_, asked| match asked {
        Question::Bind(name) if name == READER => says(49),
        _ => says(0),
    })
    .await;
    let directory = directory(&[&server], search(true));
    for _ in 0..3 {
        assert_eq!(login(&directory, "alice").await, None, "that says nothing about alice");
    }
    assert_eq!(server.binds(), [READER], "the directory would lock it");
}

#[tokio::test]
async fn a_survey_tries_a_wrong_password_once_and_an_outage_is_no_rejection() {
    let binds_with = |code| {
        move |_, asked: &Question| match asked {
            Question::Bind(_) => says(code),
            _ => says(0),
        }
    };
    let (busy, wrong) =
        (FakeServer::start(binds_with(51)).await, FakeServer::start(binds_with(49)).await);
    let spared = FakeServer::start(binds_with(49)).await;
    let directory = directory(&[&busy, &wrong, &spared], search(true));
    for _ in 0..2 {
        let survey = directory.survey().await.expect("a survey");
        let troubles = survey.servers.iter().map(|it| it.trouble.as_ref().map(|it| it.is_rejected));
        assert_eq!(Vec::from_iter(troubles), [Some(false), Some(true), Some(true)]);
    }
    assert_eq!((wrong.binds().len(), spared.binds().len()), (1, 0));
}

#[tokio::test]
async fn the_password_policy_is_asked_and_heeded() {
    let server = FakeServer::start(|_, asked| {
        let (code, policy) = match asked {
            Question::Bind(name) if name.contains("reset") => (0, Some(2)),
            Question::Bind(name) if name.contains("locked") => (49, Some(1)),
            _ => (0, None),
        };
        Some(FakeAnswer { policy, ..says(code)? })
    })
    .await;
    let directory = directory(&[&server], template());
    let refused = |reason| Some(Answer::Refused(reason));
    assert_eq!(login(&directory, "reset").await, refused(Reason::PasswordMustChange));
    assert_eq!(login(&directory, "locked").await, refused(Reason::DirectoryLocked));
    assert_eq!(login(&directory, "alice").await, Some(Answer::Right));
}

#[tokio::test]
async fn the_directory_is_asked_for_the_name_that_was_typed() {
    let server = FakeServer::start(|_, _| says(0)).await;
    for (bind, search) in [(template(), false), (search(false), true)] {
        let directory = directory(&[&server], bind);
        assert_eq!(login(&directory, "CORP\\Müller").await, Some(Answer::Right));
        let searched = (0, Question::Search("Müller".to_owned()));
        let has_searched = server.asked().iter().any(|(_, asked)| *asked == searched.1);
        assert_eq!(has_searched, search);
    }
    assert_eq!(server.binds(), ["uid=Müller,dc=example", "uid=Müller,dc=example"]);
}
