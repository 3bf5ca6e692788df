// Steps that the journeys in the console have in common.
const { spawnSync } = require('child_process');

/** The key of RFC 4226, appendix D. */
const KEY = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';
const PASSWORD = 'correct-horse';
/** A field with the first word of its hint. A choice before it is called "SMTP server", too. */
const SMTP_HOST = 'SMTP server Hostname';

/** Signs in with a password and a code. */
async function signIn(me, name, password, code) {
  await me.see('This console is for');
  await me.look('sign-in');
  await me.type('Username', name);
  await me.type('Password', password);
  await me.press('Continue');
  await me.see('Enter your code');
  await me.page.keyboard.type(code);
  await me.press('Continue');
}

/** Opens a page of the console. */
function open({ me, company }, page) { return me.open(`${company.url}/admin/${page}`); }

/** Finds a person from the overview, without a click: the search has the keyboard, and Enter opens. */
async function find(scene, words) {
  await open(scene, '');
  await scene.me.see('Recent sign-ins');
  await scene.me.page.keyboard.type(`${words}\n`);
  await scene.me.see('Profile');
}

/** Presses a button or a link, and waits until the page says something. */
async function go(me, name, said, picture) {
  await me.press(name);
  await me.see(said);
  if (picture) await me.look(picture);
}

/** Opens the full form for a new application of this kind, from the list of applications. */
async function addApplication(me, kind, said, picture) {
  const entry = { 'A RADIUS gateway': 'Other RADIUS gateway', 'An LDAP application': 'LDAP application', 'A program': 'Custom application' }[kind] ?? kind;
  await go(me, 'Add application', 'Select the application you want to protect', 'catalogue');
  await go(me, entry, `Add application: ${entry}`);
  await go(me, 'Use advanced setup', said, picture);
}

/** Opens the form for a user's profile. The name of "Edit aliases", in the menu before it, begins with that of its button. */
async function editProfile(me, said, picture) {
  await me.page.focus('main a[href$="/edit"]');
  await go(me, 'Edit', said, picture);
}

/** Signs in at the gateway, which asks the last node. Returns whether the user is let in. */
function atGateway({ said }, name, typed, { secret = said.match(/ auth (\w+)/)[1], seconds = '20' } = {}) {
  const [, server] = said.match(/node 3 +RADIUS (\S+)/);
  const input = `User-Name = ${name}, User-Password = "${typed}", Message-Authenticator = 0x00`;
  return spawnSync('radclient', ['-r', '1', '-t', seconds, server, 'auth', secret], { input }).status === 0;
}

/** Does something while the gateway has another policy. */
function withPolicy(company, policy, act) {
  company.run('application', 'edit', 'demo', ...policy);
  const result = act();
  company.run('application', 'edit', 'demo', '--first-factor', 'local', '--second-factor', 'any', '--timeout', '60s');
  return result;
}

module.exports = { KEY, PASSWORD, SMTP_HOST, addApplication, atGateway, editProfile, find, go, open, signIn, withPolicy };
