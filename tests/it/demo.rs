//! `watchword demo`, as a new user sees it right after the installation.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use serde_json::Value;
use tempfile::TempDir;
use watchword_radius::packet::Code;

use crate::harness::{
    Nas, Outcome, Process, Question, code_of, get, may_look_again, run, watchword,
};

/// A running demo and what it printed.
struct Demo {
    process: Process,
    greeting: String,
    /// The text of the file that the greeting names.
    printed: String,
    /// The place for the demo's temporary directory.
    temporary: TempDir,
}

impl Demo {
    fn start(arguments: &[&str]) -> Self {
        let temporary = tempfile::tempdir().expect("a directory");
        let mut command = watchword();
        command.arg("demo").args(arguments).env("TMPDIR", temporary.path());
        let process = Process::spawn("the demo", command.current_dir(temporary.path()));
        process.wait_for_output("how to stop it", |line| line.contains("Ctrl-C").then_some(()));
        let greeting = process.output();
        let file = greeting.lines().find(|line| line.ends_with("README.txt")).expect("a path");
        let printed = std::fs::read_to_string(file.trim_start()).expect("the file is there");
        // The path is as long as the test's own directory makes it.
        let is_wide = |line: &str| line != file && line.chars().count() > 100;
        assert!(greeting.lines().count() <= 24 && !greeting.lines().any(is_wide), "{greeting}");
        Self { process, greeting, printed, temporary }
    }

    /// Returns what follows `label` in its line of the greeting.
    fn greets_with(&self, label: &str) -> &str {
        let found = self.greeting.lines().find_map(|line| line.trim_start().strip_prefix(label));
        found.unwrap_or_else(|| panic!("no {label}:\n{}", self.greeting)).trim()
    }

    /// Returns the printed command that logs `user` in.
    fn line(&self, user: &str) -> &str {
        let wanted = format!("User-Name = {user},");
        let line = self.printed.lines().find(|line| line.contains(&wanted));
        line.unwrap_or_else(|| panic!("no line for {user}:\n{}", self.printed)).trim()
    }

    /// Returns the word after `mark` in the line that contains it.
    fn word_after(&self, mark: &str) -> &str {
        let (_, rest) = self.printed.split_once(mark).expect("it is printed");
        rest.split_whitespace().next().expect("a word")
    }

    fn radius(&self) -> SocketAddr {
        self.word_after("RADIUS on ").trim_end_matches(',').parse().expect("an address")
    }

    fn metrics(&self) -> SocketAddr {
        let url = self.word_after("curl http://");
        url.trim_end_matches("/metrics").parse().expect("an address")
    }

    fn nas(&self) -> Nas {
        let secret = self.line("bob").split(' ').next_back().expect("a secret");
        Nas::at("127.0.0.1", self.radius(), secret)
    }

    fn config(&self) -> PathBuf {
        PathBuf::from(self.word_after("--config "))
    }

    fn attempts(&self) -> Vec<Value> {
        let mut command = watchword();
        command.args(["sign-ins", "--format", "json", "--config"]).arg(self.config());
        run(&mut command, "").json().as_array().expect("a list").clone()
    }

    /// Presses Ctrl-C.
    fn interrupt(mut self) -> (Outcome, TempDir) {
        self.process.signal("INT");
        (Outcome::of("the demo", &mut self.process), self.temporary)
    }
}

/// Runs a line exactly as the demo has printed it. Writes the passcodes that it makes to
/// `passcodes`.
fn run_as_printed(line: &str, passcodes: &Path) -> Outcome {
    let noting = format!(
        "oathtool() {{ command oathtool \"$@\" | tee -a '{}'; }}\n{line}",
        passcodes.display()
    );
    run(Command::new("sh").args(["-c", &noting]), "")
}

#[test]
fn new_user_enrols_with_the_password_and_the_invitation_that_the_demo_prints() {
    let demo = Demo::start(&["--nodes", "1"]);
    let (password, code) = demo
        .greets_with("Enrol in the portal as frank: password")
        .split_once(", invitation code ")
        .expect("a code");
    let portal = format!("{}/MultiFactorAuth", demo.greets_with("User portal"));
    let cookies = demo.temporary.path().join("cookies");
    let send = |page: &str, form: &str| {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--location", "--header", "Sec-Fetch-Site: same-origin"]);
        curl.arg("--cookie").arg(&cookies).arg("--cookie-jar").arg(&cookies);
        run(curl.args(["--data", form, &format!("{portal}/{page}")]), "").stdout
    };
    let page = send("sign-in", &format!("username=frank&password={password}"));
    assert!(page.contains("Enter your invitation code"), "{page}");
    let page = send("sign-in/next", &format!("answer={code}"));
    assert!(page.contains("Choose a method"), "{page}");
}

#[test]
fn alice_and_bob_log_in_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&[]);
    for (user, make) in [("alice", "--totp"), ("bob", "--hotp")] {
        let line = demo.line(user);
        let passcodes = demo.temporary.path().join(user);
        let said = run_as_printed(line, &passcodes);
        assert!(said.stdout.contains("Received Access-Accept"), "{user}: {said}");
        // The same passcode in a new packet is refused.
        let passcode = std::fs::read_to_string(&passcodes).expect("it was noted");
        let (before, rest) = line.split_once("$(oathtool ").expect("oathtool makes the passcode");
        let (made, after) = rest.split_once(')').expect("the substitution ends");
        assert!(made.starts_with(make), "{made}");
        let again = format!("{before}{}{after}", passcode.trim());
        let said = run(Command::new("sh").args(["-c", &again]), "");
        assert!(said.stdout.contains("Received Access-Reject"), "{user}: {said}");
    }
    let mut lines = demo.printed.lines().filter(|line| line.contains("User-Name = alice,"));
    let by_code = lines.next_back().expect("a line with a recovery code");
    for answer in ["Received Access-Accept", "Received Access-Reject"] {
        let said = run(Command::new("sh").args(["-c", by_code]), "");
        assert!(said.stdout.contains(answer), "{said}");
    }
    // The next HOTP passcode has the next counter. And a user may leave it out, and type it after a
    // challenge.
    let next = demo.line("bob").replace("-c 0", "-c 1");
    let said = run(Command::new("sh").args(["-c", &next]), "");
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
    let (before, rest) = demo.line("bob").split_once(",$(").expect("a passcode");
    let (_, after) = rest.split_once(')').expect("the substitution ends");
    let said = run(Command::new("sh").args(["-c", &format!("{before}{after}")]), "");
    assert!(said.stdout.contains("Received Access-Challenge"), "{said}");
    let reasons: Vec<_> = demo.attempts().iter().map(|attempt| attempt["reason"].clone()).collect();
    assert_eq!((&reasons[1], &reasons[3]), (&reasons[3], &"passcode used already".into()));
    assert_eq!(reasons.len(), 7);

    let by_ldap = demo.printed.lines().find(|line| line.contains("ldapwhoami -x"));
    let said = run(Command::new("sh").args(["-c", by_ldap.expect("a line for LDAP")]), "").done();
    assert_eq!(said, "dn:uid=bob,ou=people,dc=watchword");
    assert_eq!(demo.attempts()[7]["client_kind"], "ldap");
}

#[test]
fn carol_logs_in_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&[]);
    let approve = demo.printed.lines().find(|line| line.contains("phone approve"));
    let approve = approve.expect("a line that approves");
    let (_, second) = demo.printed.split_once("node 2 ").expect("it is printed");
    let second = second.split_whitespace().find(|word| word.starts_with("https://"));
    let elsewhere = format!("{approve} --server {}", second.expect("an address for apps"));
    let said = std::thread::scope(|scope| {
        let asking = scope.spawn(|| run(Command::new("sh").args(["-c", demo.line("carol")]), ""));
        let said = run(Command::new("sh").args(["-c", &elsewhere]), "").done();
        assert_eq!(said, "approved: demo from 127.0.0.1");
        asking.join().expect("it ends")
    });
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
}

#[test]
fn dave_logs_in_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&[]);
    let (_, lines) = demo.printed.split_once("  state=$(").expect("lines for dave");
    let lines: Vec<_> = lines.lines().take(2).collect();
    let script = format!("state=$({}", lines.join("\n"));
    let mut shell = Process::spawn("sh", Command::new("sh").args(["-c", &script]));
    let passcode = demo.process.wait_for_output("a text", |line| {
        let text = line.strip_prefix("text to +442079460123: ")?;
        Some(text.split(' ').next()?.to_owned())
    });
    shell.write(&format!("{passcode}\n"));
    shell.end_input();
    let said = Outcome::of("sh", &mut shell);
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
}

#[test]
fn erin_logs_in_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&[]);
    let press = demo.printed.lines().find(|line| line.contains("curl -d"));
    let press = press.expect("a line that presses a key");
    let early = run(Command::new("sh").args(["-c", press]), "").done();
    assert_eq!(early, "no call in progress");
    let heard = |words: &str| {
        demo.process.wait_for_output(words, |line| {
            (line.starts_with("call to +442079460124: ") && line.contains(words)).then_some(())
        });
    };
    let said = std::thread::scope(|scope| {
        let asking = scope.spawn(|| run(Command::new("sh").args(["-c", demo.line("erin")]), ""));
        heard("press the hash key");
        run(Command::new("sh").args(["-c", press]), "").done();
        asking.join().expect("it ends")
    });
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
}

/// A browser without script.
struct Curl {
    cookies: PathBuf,
    url: String,
    page: String,
}

impl Curl {
    /// Loads a page, and follows where it leads.
    fn go(&mut self, url: &str, more: &[String]) {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--location", "--header", "Sec-Fetch-Site: same-origin"]);
        curl.arg("--cookie").arg(&self.cookies).arg("--cookie-jar").arg(&self.cookies);
        curl.args(["--write-out", "\n%header{refresh} %{url_effective}"]);
        let said = run(curl.args(more).arg(url), "").done();
        let (page, end) = said.rsplit_once('\n').expect("an address");
        let (refresh, url) = end.split_once(' ').expect("an address");
        (self.page, self.url) = (page.to_owned(), url.to_owned());
        if let Some(next) = refresh.strip_prefix("0;url=") {
            self.go(next, &[]);
        }
    }

    /// Sends the form that contains `mark`, with its hidden fields and those `typed`.
    fn send(&mut self, mark: &str, typed: &[(&str, &str)]) {
        let attribute = |tag: &str, name: &str| {
            let behind = tag.split_once(&format!(" {name}=\"")).unwrap_or_default().1;
            behind.split('"').next().unwrap_or_default().to_owned()
        };
        let mut forms =
            self.page.split("<form").skip(1).filter_map(|it| it.split("</form>").next());
        let form = forms.find(|form| form.contains(mark));
        let form = form.unwrap_or_else(|| panic!("no form with {mark}: {}", self.page));
        let hidden = form.split(['<', '>']).filter(|tag| tag.contains("type=\"hidden\""));
        let hidden =
            hidden.map(|tag| format!("{}={}", attribute(tag, "name"), attribute(tag, "value")));
        let fields = hidden.chain(typed.iter().map(|(name, value)| format!("{name}={value}")));
        let mut more: Vec<_> = fields.flat_map(|it| ["--data-urlencode".to_owned(), it]).collect();
        if more.is_empty() {
            more = vec!["--data".to_owned(), String::new()];
        }
        let origin = self.url.split('/').take(3).collect::<Vec<_>>().join("/");
        let url = origin + &attribute(form, "action");
        self.go(&url, &more);
    }

    #[track_caller]
    fn assert_says(&self, words: &str) {
        assert!(self.page.contains(words), "{words:?} is not at {}: {}", self.url, self.page);
    }
}

#[test]
fn alice_signs_in_to_the_web_application_and_out_again() {
    let demo = Demo::start(&[]);
    let home = demo.greets_with("Web application");
    let cookies = demo.temporary.path().join("cookies");
    let mut browser = Curl { cookies, url: String::new(), page: String::new() };
    browser.go(home, &[]);
    browser.send("Sign in", &[]);
    browser.assert_says("Demo wiki");
    let password = demo.greets_with("Password");
    browser.send("name=\"password\"", &[("username", "alice"), ("password", password)]);
    let key = demo.word_after("oathtool --totp -b ");
    assert!(demo.greets_with("Passcode").contains(key));
    let code = run(Command::new("oathtool").args(["--totp", "-b", key]), "").done();
    browser.send("name=\"answer\"", &[("answer", &code)]);
    for words in ["signed in as <strong>alice", "pwd", "otp", "(auth_time)</dt><dd>20"] {
        browser.assert_says(words);
    }
    browser.go(&format!("{home}callback?code=any&state=another"), &[]);
    browser.assert_says("was not started in this browser");

    browser.go(home, &[]);
    browser.send("Sign out", &[]);
    browser.assert_says("You are not signed in");
    // The session at the nodes has ended, too.
    browser.send("Sign in", &[]);
    browser.assert_says("name=\"password\"");
}

#[test]
fn what_else_the_demo_prints_works_too() {
    let demo = Demo::start(&[]);
    let (_, told) = demo.printed.split_once("Explore the cluster").expect("it is printed");
    let lines: Vec<&str> =
        told.lines().skip(1).map(str::trim).filter(|line| !line.is_empty()).collect();
    let listed = run(Command::new("sh").args(["-c", lines[0]]), "").done();
    assert!(listed.contains("alice") && listed.contains("bob"), "{listed}");
    let followed = lines.iter().find(|line| line.contains("sign-ins --follow"));
    let followed = followed.expect("a line that follows sign-ins");
    let following =
        Process::spawn("follow", Command::new("sh").args(["-c", &format!("exec {followed}")]));
    assert_eq!(code_of(&mut demo.nas(), &Question::login("nobody", "x")), Code::AccessReject);
    following.wait_for_output("nobody", |line| line.contains("nobody").then_some(()));
    let (status, metrics) = get(demo.metrics(), "/metrics");
    assert_eq!(status, 200);
    assert!(metrics.contains("watchword_users 6"), "{metrics}");
}

#[test]
fn a_copy_of_a_packet_gets_the_same_answer_and_is_one_attempt() {
    let demo = Demo::start(&[]);
    let line = demo.line("bob");
    let echo = line.split_once('|').map_or("", |(echo, _)| echo);
    let typed = run(Command::new("sh").args(["-c", echo]), "").done();
    let typed = typed.split('\'').nth(1).expect("a quoted password");
    let mut nas = demo.nas();
    let sent = nas.sealed(&Question::login("bob", typed));
    nas.send(&sent.bytes);
    let first = nas.receive(&sent);
    assert_eq!(first.code, Code::AccessAccept);
    nas.send(&sent.bytes);
    assert_eq!(nas.receive(&sent), first);
    assert_eq!(demo.attempts().len(), 1);
    assert_eq!(code_of(&mut nas, &Question::login("bob", typed)), Code::AccessReject);
    assert_eq!(demo.attempts().len(), 2);
}

#[test]
fn ctrl_c_ends_the_demo_and_leaves_nothing() {
    let demo = Demo::start(&[]);
    let (radius, metrics, config) = (demo.radius(), demo.metrics(), demo.config());
    assert!(config.starts_with(demo.temporary.path()) && config.exists());
    let (ended, temporary) = demo.interrupt();
    // Another demo may have taken a port that was free a moment before.
    let mut complaints =
        ended.stderr.lines().filter(|line| !line.contains("Address already in use"));
    assert_eq!(complaints.next(), None, "{ended}");
    let said = ended.done();
    assert!(said.ends_with("stopped; all demo data was deleted"), "{said}");
    let left = std::fs::read_dir(temporary.path()).expect("the directory is there").count();
    assert_eq!(left, 0, "nothing is left in the temporary directory");
    drop(std::net::UdpSocket::bind(radius).expect("the RADIUS port is free"));
    drop(std::net::TcpListener::bind(metrics).expect("the metrics port is free"));
}

#[test]
fn demos_run_side_by_side() {
    let demos: Vec<Demo> = std::thread::scope(|scope| {
        let starting: Vec<_> = (0..3).map(|_| scope.spawn(|| Demo::start(&[]))).collect();
        starting.into_iter().map(|demo| demo.join().expect("it starts")).collect()
    });
    for demo in demos {
        assert_eq!(code_of(&mut demo.nas(), &Question::status()), Code::AccessAccept);
        demo.interrupt().0.done();
    }
}

#[test]
fn a_demo_takes_the_ports_that_it_is_given_and_no_others() {
    // The system gives out free ports above these.
    let first = 21_000 + u16::try_from(std::process::id() % 500).expect("small") * 20;
    let ports = first.to_string();
    let demo = Demo::start(&["--nodes", "2", "--ports", &ports]);
    let taken = first..first + 9;
    assert!(taken.contains(&demo.radius().port()) && taken.contains(&demo.metrics().port()));
    assert_eq!(code_of(&mut demo.nas(), &Question::status()), Code::AccessAccept);
    let again = run(watchword().args(["demo", "--ports", &ports]), "").refused();
    assert!(again.contains("--ports") && again.contains("cannot use port"), "{again}");
    demo.interrupt().0.done();
}

#[test]
fn a_demo_in_a_directory_of_its_own_keeps_its_data_there() {
    let demo = Demo::start(&["--dir", "kept"]);
    let config = demo.config();
    let (ended, temporary) = demo.interrupt();
    assert!(ended.done().ends_with("stopped"));
    let config = temporary.path().join(config);
    assert!(config.starts_with(temporary.path().join("kept")), "{}", config.display());
    let dump = run(watchword().args(["log", "dump", "--config"]).arg(&config), "").done();
    assert!(dump.contains("alice"), "{dump}");
    // The command does not change an existing directory.
    let again = run(watchword().arg("demo").arg("--dir").arg(temporary.path().join("kept")), "");
    assert!(again.refused().contains("kept"));
}

/// [`Demo::start`] checks the greeting's size.
#[test]
#[ignore = "slow"]
fn the_greeting_fits_on_one_screen_with_the_most_nodes() {
    let demo = Demo::start(&["--nodes", "7"]);
    assert!(demo.greets_with("node 7").starts_with("RADIUS"));
}

#[test]
#[ignore = "slow"]
fn logins_go_on_when_a_site_is_stopped_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&["--sites"]);
    let (_, story) = demo.printed.split_once("Stop Frankfurt").expect("it is printed");
    let mut lines = story.lines().filter(|line| line.starts_with("  "));
    let [stop, login, status] = [(); 3].map(|()| lines.next().expect("a command"));
    let shell = |line: &str| run(Command::new("sh").args(["-c", line]), "");
    let said = shell(status).done();
    assert!(said.contains("sign-ins remain available if any single site fails"), "{said}");
    shell(stop).done();
    let said = shell(login);
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
    // The newcomer does not bring the site back.
    let (ended, _) = demo.interrupt();
    assert!(ended.stdout.contains("all demo data was deleted"), "{ended}");
}

#[test]
#[ignore = "slow"]
fn each_passcode_counts_on_one_side_of_a_cut_by_the_lines_that_the_demo_prints() {
    let demo = Demo::start(&["--sites"]);
    let (_, story) = demo.printed.split_once("Dublin may also").expect("it is printed");
    let mut lines = story.lines().filter(|line| line.starts_with("  "));
    let [down, status, code, dublin, frankfurt, up, report] =
        [(); 7].map(|()| lines.next().expect("a command"));
    let shell = |line: &str| run(Command::new("sh").args(["-c", line]), "");
    let wait_for = |line: &str, words: &str| {
        let begun = Instant::now();
        while !shell(line).stdout.contains(words) {
            assert!(may_look_again(begun), "no {words:?}: {}", shell(line));
        }
    };
    wait_for(status, "Dublin is ready for offline mode");
    assert_eq!(shell(down).done(), "the link is down");
    wait_for(status, "Dublin has been in offline mode");
    // The passcode of now and the next one, so that the test need not wait for it.
    let codes = shell(&format!("{}; echo $code", code.replace("--totp", "--totp -w 1"))).done();
    let mut accepted = Vec::new();
    for code in codes.split(' ') {
        let said = [dublin, frankfurt].map(|line| shell(&line.replace("$code", code)).stdout);
        let has = |words: &str| said.each_ref().map(|said| said.contains(words));
        let sides = has("Received Access-Accept");
        assert_eq!(has("Wait until your passcode changes"), sides.map(|is| !is), "{said:?}");
        accepted.push(sides);
    }
    accepted.sort();
    assert_eq!(accepted, [[false, true], [true, false]]);
    assert_eq!(shell(up).done(), "the link is up");
    wait_for(report, "No conflicts found");
}
