//! A password spray against a whole domain, with Samba as the server.

use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::{Certificates, KEY, Nas, Node, Question, Samba, in_namespaces};

/// Users whose gateway says where they are. Each costs the domain seven binds.
const USERS: usize = 250;
/// Further users, whose gateway does not.
const USERS_WITHOUT_ADDRESS: usize = 5;
/// So many wrong passwords lock an account in the domain.
const THRESHOLD: usize = 10;
/// Requests under way at once.
const IN_FLIGHT: usize = 20;
const THROTTLED: &str = "watchword_throttled_sign_ins_total";

fn name(user: usize) -> String {
    format!("user{user}")
}

fn from(address: &str, question: Question) -> Question {
    question.with(AttributeType::CALLING_STATION_ID, address.as_bytes())
}

fn sign_in(user: usize, counter: u64) -> Question {
    let name = name(user);
    Question::login(
        &name,
        &format!("{},{}", Samba::password(&name), KEY.of(&name).passcode(counter)),
    )
}

fn sign_in_from_home(user: usize, counter: u64) -> Question {
    from(&format!("2001:db8:1:{user:x}::1"), sign_in(user, counter))
}

fn guess(user: usize, round: usize) -> Question {
    Question::login(&name(user), &format!("Summer-{round}!"))
}

/// Asks all questions, and returns how many were accepted.
fn accepted(nas: &mut Nas, questions: impl Iterator<Item = Question>) -> usize {
    let questions: Vec<_> = questions.collect();
    let answers = questions.chunks(IN_FLIGHT).flat_map(|some| nas.ask_all(some));
    answers.filter(|answer| answer.code == Code::AccessAccept).count()
}

/// A node that asks the domain, with the settings that it recommends for it.
fn node_as_advised(certificates: &Certificates, names: &[String]) -> Node {
    let node = Node::start();
    let password = node.directory().write_file("reader.password", &Samba::password("reader"));
    let password = password.to_str().expect("UTF-8");
    let connect = ["directory", "connect", "lab.test", "--name", "corp", "--format", "json"];
    let account = ["--account", "reader@lab.test", "--account-password-file", password];
    let server = ["--server", "ldaps://127.0.0.1", "--fingerprint", &certificates.fingerprint];
    let connected = node.cli(&[&connect[..], &account, &server].concat()).json();
    let findings = connected["findings"].as_array().expect("findings");
    for (key, value) in
        findings.iter().filter_map(|it| it["remedy"]["values"].as_object()).flatten()
    {
        print!("{key} = {value}; ");
        node.cli(&["settings", "set", key, value.as_str().expect("a text")]).done();
    }
    assert_eq!(node.cli(&["settings", "get", "lockout.password_failures"]).done().trim(), "9");
    let rows: String = names.iter().map(|name| format!("{name},{}\n", KEY.of(name).0)).collect();
    node.import(&format!("username,hotp_key\n{rows}"));
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node
}

fn spray() {
    let certificates = Certificates::new();
    let samba = Samba::start(&certificates);
    let names: Vec<_> = (0..USERS + USERS_WITHOUT_ADDRESS).map(name).collect();
    samba.add(&["reader"]);
    samba.add_many(&names);
    samba.tool(&format!("domain passwordsettings set --account-lockout-threshold={THRESHOLD}"));
    let node = node_as_advised(&certificates, &names);
    let mut nas = Nas::new(&node);
    let (everybody, others) = (0..USERS, USERS..names.len());
    assert_eq!(accepted(&mut nas, everybody.clone().map(|it| sign_in_from_home(it, 0))), USERS);
    assert_eq!(accepted(&mut nas, others.clone().map(|it| sign_in(it, 0))), others.len());

    // From one address, few names get as far as the domain.
    let from_one = everybody.clone().map(|user| from("203.0.113.9", guess(user, 0)));
    assert_eq!(accepted(&mut nas, from_one), 0);
    let reached = samba.count("(badPwdCount>=1)");
    assert!((30..30 + IN_FLIGHT).contains(&reached), "{reached}");
    assert_eq!(node.sample(THROTTLED), (USERS - reached) as u64);

    // With an address for each try, no throttle helps.
    for round in 1..=THRESHOLD {
        let address = |user: usize| format!("2001:db8:f{round:x}:{user:x}::1");
        let from_many = everybody.clone().map(|user| from(&address(user), guess(user, round)));
        let from_nowhere = others.clone().map(|user| guess(user, round));
        assert_eq!(accepted(&mut nas, from_many.chain(from_nowhere)), 0);
    }
    let locked = samba.count("(lockoutTime>=1)");
    let [at_five, at_nine] = [5, 9].map(|it| samba.count(&format!("(badPwdCount={it})")));
    let at_home = accepted(&mut nas, everybody.map(|user| sign_in_from_home(user, 1)));
    let without_address = accepted(&mut nas, others.map(|user| sign_in(user, 1)));
    println!(
        "\none address: {reached} of {USERS} names reached the domain\n\
         {} addresses: {locked} accounts locked in the domain; {at_five} have 5 wrong passwords \
         there, {at_nine} have 9; {at_home} of {USERS} users sign in from their usual address\n\
         no address: {without_address} of {USERS_WITHOUT_ADDRESS} users sign in during the lockout",
        THRESHOLD * USERS
    );
    assert_eq!((locked, at_five, at_home), (0, USERS, USERS));
    // Nothing tells these users from the stranger. Watchword locks them out, but the domain does not.
    assert_eq!((at_nine, without_address), (USERS_WITHOUT_ADDRESS, 0));
}

#[test]
#[ignore = "slow"]
fn a_spray_locks_nobody_in_the_domain_and_everybody_signs_in_from_the_usual_address() {
    in_namespaces(spray);
}
