//! What the demo tells its user: a greeting that fits on one screen, and a file with everything.
//!
//! The greeting has at most 24 lines of 100 columns, also with the most nodes. Tests run the file's
//! commands as they are written, so each stays on one line.

use std::path::Path;

use watchword_cli::Failure;

use super::{DemoNode, DemoUser, LOGIN_TOOL, ldap, quoted};

/// The name of the file, in the demo's directory.
pub(super) const FILE: &str = "README.txt";

/// What a running demo offers.
pub(super) struct Guide<'a> {
    /// The nodes that are not witnesses.
    pub(super) nodes: &'a [DemoNode],
    /// The shared secret for RADIUS.
    pub(super) secret: &'a str,
    pub(super) users: &'a [DemoUser; 6],
    /// The code with which frank enrols.
    pub(super) invitation: &'a str,
    /// Where carol's app keeps its key.
    pub(super) phone_file: &'a Path,
    /// The URL that accepts the keys that erin presses in a call.
    pub(super) keypad_url: &'a str,
    /// The command that signs bob in by LDAP.
    pub(super) ldap_command: &'a str,
    pub(super) wiki_url: &'a str,
    /// The experiments of `--sites`.
    pub(super) about_sites: Option<&'a str>,
}

impl Guide<'_> {
    /// The addresses, one sign-in to try, and the path of the `file` with the rest.
    pub(super) fn greeting(&self, file: &Path, elapsed_ms: u64) -> Result<String, Failure> {
        let (portal, wiki) = (self.first_node()?.local_url()?, self.wiki_url);
        let mut nodes = String::new();
        for (number, node) in (1..).zip(self.nodes) {
            nodes += &format!("{}\n", addresses(number, node)?.trim_end());
        }
        let [DemoUser { name, password, key, .. }, .., frank] = self.users;
        let DemoUser { name: new, password: new_password, .. } = frank;
        let invitation = self.invitation;
        let key = key.as_deref().unwrap_or_default();
        let experiments = match self.about_sites {
            Some(_) => "site failover, offline mode",
            None => "failover",
        };
        let file = file.display();
        Ok(format!(
            "The Watchword demo started in {elapsed_ms} ms. It listens on this computer only.\n\n\
             \x20 Admin console    {portal}/admin\n\
             \x20 User portal      {portal}\n\
             \x20 Web application  {wiki}\n\n\
             {nodes}\n\
             Sign in to the admin console:\n\
             \x20 Username  {name}\n\
             \x20 Password  {password}\n\
             \x20 Passcode  oathtool --totp -b {key}   # or use an authenticator app\n\n\
             Enrol in the portal as {new}: password {new_password}, invitation code {invitation}\n\
             All users, secrets and examples (RADIUS, LDAP, push, SMS, voice, {experiments}):\n\
             \x20 {file}\n\n\
             SMS and voice calls appear below. Ctrl-C stops the demo."
        ))
    }

    /// The text of the file. It is complete without the greeting.
    pub(super) fn text(&self) -> Result<String, Failure> {
        let (overview, browser) = (self.overview()?, self.in_browser()?);
        let (sign_ins, administration) = (self.in_terminal()?, self.administration()?);
        let sites = self.about_sites.unwrap_or_default();
        let text = format!("{overview}{browser}{sign_ins}{administration}{sites}");
        Ok(format!("{}\n", text.trim_end()))
    }

    fn overview(&self) -> Result<String, Failure> {
        let (radius, secret) = (self.first_node()?.radius_address()?, self.secret);
        let mut nodes = String::new();
        for (number, node) in (1..).zip(self.nodes) {
            nodes += &format!("{}  process {}\n", addresses(number, node)?, node.process.id());
        }
        let [alice, bob, carol, dave, erin, frank] = self.users;
        let row = |user: &DemoUser, methods: &str| {
            format!("  {:8}  {:16}  {methods}\n", user.name, user.password)
        };
        let users = [
            row(alice, "authenticator app (TOTP), recovery code"),
            row(bob, "hardware token (HOTP), authenticator app (TOTP)"),
            row(carol, "Watchword app (push)"),
            row(dave, "SMS"),
            row(erin, "voice call"),
            row(frank, "none"),
        ]
        .concat();
        Ok(format!(
            "WATCHWORD DEMO\n\n\
             Watchword answers RADIUS on {radius}, with the shared secret {secret}\n\n\
             {nodes}\n\
             \x20 Username  Password          Methods\n{users}\n\
             The examples use radclient, ldapwhoami and oathtool. On Debian, they are in the packages\n\
             freeradius-utils, ldap-utils and oathtool.\n\n"
        ))
    }

    fn in_browser(&self) -> Result<String, Failure> {
        let (portal, wiki) = (self.first_node()?.local_url()?, self.wiki_url);
        let [alice, .., frank] = self.users;
        let invitation = self.invitation;
        let DemoUser { name: new, password: new_password, .. } = frank;
        let DemoUser { name: owner, password: owner_password, key: owner_key, .. } = alice;
        let owner_key = owner_key.as_deref().unwrap_or_default();
        Ok(format!(
            "BROWSER\n\n\
             In a browser on this computer, {portal} is the user portal, where users manage their\n\
             methods. Sign in as {new} with the password {new_password} to enrol a first method.\n\
             The portal then asks for his invitation code: {invitation}\n\n\
             {portal}/admin is the admin console.\n\
             Its owner is {owner}, with the password {owner_password} and this passcode:\n\n\
             \x20 oathtool --totp -b {owner_key}\n\n\
             {wiki} is a web application that uses OpenID Connect.\n\
             Sign in there as {owner} (use a new passcode) or as {new}. A browser has one user, so use a\n\
             private window for the second one.\n\n"
        ))
    }

    fn in_terminal(&self) -> Result<String, Failure> {
        let Self { secret, keypad_url, ldap_command, .. } = self;
        let [alice, bob, carol, dave, erin, _] = self.users;
        let radius = self.first_node()?.radius_address()?;
        let line = |user: &DemoUser, behind: &str| {
            let DemoUser { name, password, .. } = user;
            format!(
                "  echo \"User-Name = {name}, User-Password = '{password}{behind}'\" \
                 | {LOGIN_TOOL} {radius} auth {secret}"
            )
        };
        let passcode = |user: &DemoUser, make: &str| {
            format!(",$(oathtool {make} {})", user.key.as_deref().unwrap_or_default())
        };
        let alice_line = line(alice, &passcode(alice, "--totp -b"));
        let code_line = line(alice, &format!(",{}", alice.code.as_deref().unwrap_or_default()));
        let bob_line = line(bob, &passcode(bob, "--hotp -b -c 0"));
        let carol_line = line(carol, "");
        let erin_line = line(erin, "");
        let dave_line = line(dave, "").trim_start().to_owned();
        let answer_line =
            dave_line.replace(&dave.password, "$passcode").replace("\" |", ", State = $state\" |");
        let (program, phone) = (quoted(&std::env::current_exe()?), quoted(self.phone_file));
        Ok(format!(
            "RADIUS AND LDAP\n\n\
             Sign in as alice with TOTP. Each passcode can be used only once across all nodes:\n\n\
             {alice_line}\n\n\
             Sign in as alice with a single-use recovery code:\n\n{code_line}\n\n\
             Sign in as bob with HOTP. For further sign-ins, use -c 1, -c 2 and so on:\n\n{bob_line}\n\n\
             Omit the comma and the passcode to get an Access-Challenge that prompts for the passcode.\n\n\
             Sign in as bob over LDAP with TOTP:\n\n\
             {ldap_command}\n\n\
             Sign in as carol with a push notification. While the first command is waiting, run the second\n\
             command in another terminal to simulate approval in the app:\n\n\
             {carol_line}\n  {program} phone approve --file {phone}\n\n\
             Sign in as dave with SMS. The message appears in the demo terminal. Run the second command,\n\
             then enter the passcode from the message:\n\n\
             \x20 state=$({dave_line} | sed -n 's/.*State = //p' | head -1)\n\
             \x20 read passcode; {answer_line}\n\n\
             Sign in as erin with a voice call. The voice prompts appear in the demo terminal. While the first\n\
             command is waiting, run the second command in another terminal to send # (or 0# to report fraud):\n\n\
             {erin_line}\n  curl -d '#' {keypad_url}\n\n\
             To select a method, users can enter text, call or app instead of a passcode.\n\n"
        ))
    }

    fn administration(&self) -> Result<String, Failure> {
        let first = self.first_node()?;
        let (program, config) = (quoted(&std::env::current_exe()?), quoted(&first.file));
        let metrics = first.config.metrics.listen;
        Ok(format!(
            "ADMINISTRATION\n\n\
             Explore the cluster. To use another node, pass its configuration file:\n\n\
             \x20 {program} user list --config {config}\n\
             \x20 {program} members --config {config}\n\
             \x20 {program} sign-ins --follow --config {config}\n\
             \x20 curl http://{metrics}/metrics\n\n\
             Set a PIN for a user, such as 4711. The PIN is then required after each passcode (1234564711),\n\
             in the app, and in voice calls (4711#):\n\n\
             \x20 {program} user pin alice --config {config}\n\n\
             FAILOVER\n\n\
             Every node handles sign-ins. To test failover, stop one of the processes above with `kill -9`.\n\
             Then pass another node's address to radclient, or to `phone approve` with --server.\n\n"
        ))
    }

    fn first_node(&self) -> Result<&DemoNode, Failure> {
        self.nodes.first().ok_or_else(|| Failure::new("the demo requires at least one node"))
    }
}

/// A node's row in the list of addresses.
fn addresses(number: u8, node: &DemoNode) -> Result<String, Failure> {
    let https =
        node.config.https.as_ref().ok_or_else(|| Failure::new("no HTTPS address is configured"))?;
    let (radius, ldap, https) =
        (node.radius_address()?, ldap::address(&node.config)?, https.listen);
    Ok(format!(
        "  node {number}   RADIUS {radius:16} LDAP {ldap:16} API and apps https://{https:15}"
    ))
}
