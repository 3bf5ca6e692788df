// From an empty cluster to a person of Active Directory who signs in at a gateway, and what an administrator does later.
// It needs the domain lab.test of ../../harness/domain. ../../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { execFile } = require('child_process');
const { promisify } = require('util');
const { passcode } = require('../../portal/passcode.js');
const { until } = require('../../portal/person.js');
const { choose, connect, pressUntil } = require('../../portal/steps.js');
const { travel } = require('../../portal/travel.js');
const { KEY, PASSWORD, addApplication, find, go, open, signIn } = require('../steps.js');
const { EmptyCluster } = require('./empty_cluster.js');

const SECRET = 'a long secret';
const SOURCE = 'directories/source/lab.test';
/** The fields that somebody has typed into, from the first sign-in to the login at the gateway. */
const typed = [];

const passwordOf = (name) => `The-Passw0rd-of-${name}`;
const user = (company, name) => JSON.parse(company.run('user', 'show', name, '--format', 'json'));

async function type(me, fields) {
  for (const [name, text] of Object.entries(fields)) {
    await me.type(name, text);
    typed.push(name);
  }
}

/** Opens the source, and waits until its page says this. Without script, that takes a reload. */
async function sourceSays(scene, words) {
  const { me } = scene;
  await open(scene, SOURCE);
  if (me.hasScript) return me.see(words);
  return until(() => me.text(), () => me.sees(1_000, words).catch(() => me.page.reload().then(() => false)));
}

/** Searches in a picker, and waits until `other`, which does not match, is gone. */
async function search(me, picker, words, other) {
  await me.type(`Search: ${picker}`, words);
  if (!me.hasScript) await me.page.keyboard.press('Enter');
  const options = () => me.read(`#post-${picker.toLowerCase()} label`);
  await until(async () => `${await options()}`, async () => {
    const all = await options();
    return all.length && all.every((option) => !option.startsWith(other));
  });
  await me.see(words);
}

/** Changes a switch or a box, whichever way it stands. */
async function toggle(me, name) {
  await me.reach(name);
  await me.strike(' ');
}

travel({
  async 'the owner names the address, and a mail server'(scene) {
    const { me, company } = scene;
    await open(scene, 'settings');
    await signIn(me, 'ann', PASSWORD, passcode(KEY, 0));
    await me.see('Name and look');
    await type(me, { 'Public address': company.url });
    await go(me, 'Review and apply', 'Nothing is changed yet');
    await go(me, 'Apply', 'The change is in force');
    await go(me, 'Mail server', 'What sends your mail?');
    await type(me, { 'SMTP server': company.mailServer, Sender: 'mfa@example.org' });
    await me.press('No encryption');
    await go(me, 'Save', 'Send a test mail to see');
  },

  async 'connect the domain, with a slip'({ me }) {
    await go(me, 'Directories', 'People are added by hand', 'no-directory-yet');
    await go(me, 'Connect a directory', 'Account that reads', 'connect');
    await type(me, { Domain: 'lab.test', 'Account that reads': 'reader', 'Its password': 'mistyped' });
    await go(me, 'Connect', 'Are these your servers?', 'fingerprints');
    await go(me, 'Trust and connect', 'Account that reads', 'a-wrong-password');
    assert.match((await me.read('[role=alert]')).join(), /password/);
    // All else is still there, the accepted certificate too.
    await me.type('Its password', passwordOf('reader'));
    await go(me, 'Connect', 'lab.test is connected', 'connected');
    for (const found of ['Active Directory', 'DC=lab,DC=test', 'after 5 wrong passwords in 30 minutes']) await me.see(found);
    await go(me, 'Continue', 'Add a rule to lab.test', 'a-new-rule');
  },

  async 'a rule, its preview and the first run'(scene) {
    const { me, company } = scene;
    await me.press('Invite new people by mail');
    await go(me, 'Show the preview', 'Choose a group', 'a-rule-without-its-group');
    await search(me, 'Group', 'pilot', 'All Staff');
    typed.push('Search: Group');
    await me.press('Pilot');
    await go(me, 'Show the preview', '3 people would be added', 'preview');
    await me.see('Alice Adams');
    assert.doesNotMatch(company.run('user', 'list'), /alice/);
    await me.press('Save and start the first run');
    await me.see('The first rule that matches');
    await sourceSays(scene, '3 added');
    await me.look('source');
  },

  async 'alice enrols by her invitation, and signs in at a gateway'(scene) {
    const { me, company, browser } = scene;
    await go(me, 'Applications', 'Add an application');
    await addApplication(me, 'A RADIUS gateway', 'Shared secret');
    await type(me, { Name: 'vpn', Addresses: '127.0.0.1', 'Shared secret': SECRET });
    await me.choose('Who checks the password', 'lab.test');
    await go(me, 'Add it', 'What it was seen to do');

    const [, link] = await company.hear(/To: [^\n]*a\.adams@example\.org.*?(http:\S+#[\w-]+)/s);
    const alice = { browser, me: await browser.person() };
    await alice.me.open(link);
    await alice.me.see('Welcome!');
    await alice.me.type('Password', passwordOf('alice'));
    await alice.me.press('Continue');
    await choose(alice.me, 'Smartphone');
    await connect(alice);
    await alice.me.page.close();
    const { phone } = alice;
    const login = promisify(execFile)('radclient', ['-r', '1', '-t', '50', company.radius, 'auth', SECRET]);
    login.child.stdin.end(`User-Name = alice, User-Password = "${passwordOf('alice')}", Message-Authenticator = 0x00`);
    await phone.see('This is not me');
    await pressUntil(phone, 'Approve', 'No sign-in requests');
    assert.match((await login).stdout, /Received Access-Accept/);
    await phone.page.close();
    console.log(`typed ${typed.length} fields: ${typed.join(', ')}`);
    assert.ok(typed.length <= 12);
  },

  async 'her page says where she comes from, and offers no way to change that'(scene) {
    const { me } = scene;
    await find(scene, 'alice');
    await me.see('CN=Alice Adams,OU=Sales');
    await me.look('a-person-from-the-directory');
    await go(me, 'Edit', 'Only lab.test can change', 'edit-a-person-from-the-directory');
    assert.deepEqual(await me.page.$$eval('main input:not([type=hidden])', (all) => all.map(({ name }) => name)), ['password', 'temporary']);
  },

  async 'more rules, in another order'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Add a rule', 'This rule is for');
    await search(me, 'Group', 'call', 'All Staff');
    await me.press('On Call');
    await toggle(me, 'Include nested groups');
    await me.press('Mobile');
    await go(me, 'Show the preview', '21 people would be added');
    await go(me, 'Save', 'Members of On Call');
    await go(me, 'Add a rule', 'This rule is for');
    await me.press('A unit');
    await search(me, 'Unit', 'sales', 'Contractors');
    // Without script the groups are shown too, and one of them has the same name.
    await me.press('Sales lab.test/Staff');
    await me.type('Only people who match', '(sAMAccountName=alice');
    await me.type('A group in Watchword', 'sales');
    await me.press('Show the preview');
    await me.page.waitForSelector('[role=alert]');
    await me.see('This rule is for');
    await me.type('Only people who match', '(sAMAccountName=alice)');
    await go(me, 'Show the preview', 'Nobody is affected');
    await go(me, 'Save', 'People in Sales');
    await go(me, 'Move up People in Sales', 'This is not saved yet');
    await me.press('Move up People in Sales');
    await until(() => me.text(), async () => (await me.read('.ordered strong'))[0].startsWith('People in Sales'));
    await me.see('This is not saved yet');
    await me.look('another-order');
    await go(me, 'Show the preview', '1 person would be changed', 'preview-of-an-order');
    assert.deepEqual(user(company, 'alice').groups, []);
    await go(me, 'Save', 'The first rule that matches');
    await until(async () => 'alice has no group', async () => user(company, 'alice').groups.includes('sales'));
  },

  async 'a preview of rules that have changed meanwhile saves nothing'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Remove Members of Pilot', 'This is not saved yet');
    await go(me, 'Show the preview', '2 people would be disabled');
    company.run('sync', 'edit', 'lab.test', '--leaver-limit', '10');
    await go(me, 'Save', 'Something went wrong');
    assert.match(company.run('sync', 'show', 'lab.test'), /Pilot/);
  },

  async 'many leavers wait for an approval'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Remove Members of On Call', 'This is not saved yet');
    await go(me, 'Show the preview', '21 people would leave', 'preview-of-leavers');
    await go(me, 'Save', 'The first rule that matches');
    await sourceSays(scene, '21 leavers wait for an approval');
    await me.look('a-source-with-waiting-leavers');
    await go(me, 'See who', 'Dave Davis', 'waiting-leavers');
    assert.equal(user(company, 'dave').state, 'enabled');
    await go(me, 'Disable 21 people', 'The first rule that matches');
    assert.equal(user(company, 'dave').state, 'disabled');
    await go(me, '21 leavers', 'From lab.test', 'leavers');
    await find(scene, 'dave');
    await me.see('Has left lab.test');
    await me.look('a-leaver');
    await go(me, 'Unlink', 'The person stays');
    await go(me, 'Unlink', 'The person is unlinked');
  },

  async 'settings and lists'(scene) {
    const { me } = scene;
    await open(scene, SOURCE);
    await go(me, 'Change the settings', 'Run every');
    await me.press('How the directory is read');
    await me.look('settings-of-a-source');
    await me.type('Delete them after', '1');
    await go(me, 'Save', 'The source has 20 leavers', 'an-earlier-deletion');
    await go(me, 'Cancel', 'After 90 days');
    await go(me, 'Change the settings', 'Run every');
    await me.type('Run every', '15');
    await toggle(me, 'Delete leavers');
    await go(me, 'Save', 'Every 15 minutes');
    await me.see('Never');
    await go(me, 'Pause', 'Nobody is added or changed');
    await go(me, 'Resume', 'Run now');
    await go(me, '0 passed over', 'There are none', 'passed-over');
    await open(scene, SOURCE);
    await go(me, 'All runs', 'ran the source lab.test');
    await me.see('It was a full run');
  },

  async 'a certificate that is no longer the accepted one'(scene) {
    const { me, company } = scene;
    company.run('directory', 'edit', 'ldap', 'lab.test', '--fingerprint', '0'.repeat(64));
    await open(scene, SOURCE);
    await me.press('Run now');
    await me.see('Runs have failed', 'The run has started');
    await sourceSays(scene, 'Nobody leaves because of this');
    await me.look('a-failing-source');
    await go(me, 'See the directory', 'How it is asked');
    await go(me, 'Check the servers', 'Unknown certificates', 'servers');
    await go(me, 'Trust them', 'Ready');
    company.run('sync', 'run', 'lab.test');
  },

  async SCIM({ me, company }) {
    await go(me, 'Directories', 'Where people come from');
    await go(me, 'Connect by SCIM', 'another SCIM client sends');
    await me.type('Name', 'entra');
    await go(me, 'Make a token', 'It is shown only now', 'scim');
    const [url, token] = await me.read('.secret code');
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/scim+json' };
    const body = JSON.stringify({ schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], userName: 'zoe@example.org' });
    assert.equal((await fetch(`${url}/Users`, { method: 'POST', headers, body })).status, 201);
    assert.equal(user(company, 'zoe@example.org').source.name, 'entra');
    await go(me, 'Go to entra', 'People from SCIM', 'a-scim-source');
    await go(me, 'New token', 'The old token stops working');
    await go(me, 'Make a new token', 'It is shown only now');
    assert.equal((await fetch(`${url}/Users`, { headers })).status, 401);
    await go(me, 'Directories', 'Where people come from', 'directories');
  },

  async 'the owner, whom the directory does not know, can still sign in'({ me }) {
    await me.press('Sign out');
    await signIn(me, 'ann', PASSWORD, passcode(KEY, 1));
    await me.see('Latest sign-ins');
  },
}, EmptyCluster);
