// From an empty cluster to a person of Active Directory who signs in at a gateway, and what an administrator does later.
// It needs the domain lab.test of ../../harness/domain. ../../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { execFile } = require('child_process');
const { promisify } = require('util');
const { passcode } = require('../../portal/passcode.js');
const { until } = require('../../portal/person.js');
const { choose, connect, pressUntil } = require('../../portal/steps.js');
const { travel } = require('../../portal/travel.js');
const { KEY, PASSWORD, SMTP_HOST, addApplication, editProfile, find, go, open, signIn } = require('../steps.js');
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
  const options = () => me.read(`#post-${{ Group: 'group', OU: 'unit' }[picker]} label`);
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
    await me.see('Branding');
    await type(me, { 'Public URL': company.url });
    await go(me, 'Review and apply', 'have not been applied yet');
    await go(me, 'Apply', 'Settings applied to all nodes');
    await go(me, 'Notifications', 'Delivery by country');
    await go(me, 'Email', 'Server type');
    await type(me, { [SMTP_HOST]: company.mailServer, 'From address': 'mfa@example.org' });
    await me.press('No encryption');
    await go(me, 'Save', 'Send a test email to verify it');
  },

  async 'connect the domain, with a slip'({ me }) {
    await go(me, 'Directories', 'Users are added manually', 'no-directory-yet');
    await go(me, 'Connect directory', 'Service account', 'connect');
    await type(me, { Domain: 'lab.test', 'Service account': 'reader', 'Service account password': 'mistyped' });
    await go(me, 'Connect', 'Verify server certificates', 'fingerprints');
    await go(me, 'Trust and connect', 'Service account', 'a-wrong-password');
    assert.match((await me.read('[role=alert]')).join(), /password/);
    // All else is still there, the accepted certificate too.
    await me.type('Service account password', passwordOf('reader'));
    await go(me, 'Connect', 'Connected to lab.test', 'connected');
    for (const found of ['Active Directory', 'DC=lab,DC=test', '5 failed attempts within 30 minutes']) await me.see(found);
    await go(me, 'Continue', 'Add sync rule for lab.test', 'a-new-rule');
  },

  async 'a rule, its preview and the first run'(scene) {
    const { me, company } = scene;
    await me.press('Send email invitations to new users');
    await go(me, 'Preview changes', 'Select a group', 'a-rule-without-its-group');
    await search(me, 'Group', 'pilot', 'All Staff');
    typed.push('Search: Group');
    await me.press('Pilot');
    await go(me, 'Preview changes', '3 users would be added', 'preview');
    await me.see('Alice Adams');
    assert.doesNotMatch(company.run('user', 'list'), /alice/);
    await me.press('Save and start initial sync');
    await me.see('The first rule that matches');
    await sourceSays(scene, '3 added');
    await me.look('source');
  },

  async 'alice enrols by her invitation, and signs in at a gateway'(scene) {
    const { me, company, browser } = scene;
    await go(me, 'Applications', 'Add application');
    await addApplication(me, 'A RADIUS gateway', 'Shared IP address');
    await type(me, { Name: 'vpn', 'IP addresses': '127.0.0.1', 'Shared secret': SECRET });
    await me.choose('Primary authentication', 'lab.test');
    await go(me, 'Add application', 'Detected RADIUS client behaviour');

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
    await editProfile(me, 'synced from lab.test and cannot be edited here', 'edit-a-person-from-the-directory');
    assert.deepEqual(await me.page.$$eval('main input:not([type=hidden])', (all) => all.map(({ name }) => name)), ['new-group', 'password', 'temporary']);
  },

  async 'more rules, in another order'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Add rule', 'Add sync rule for lab.test');
    await search(me, 'Group', 'call', 'All Staff');
    await me.press('On Call');
    await toggle(me, 'Include nested groups');
    await me.press('Mobile');
    await go(me, 'Preview changes', '21 users would be added');
    await go(me, 'Save', 'Members of On Call');
    await go(me, 'Add rule', 'Add sync rule for lab.test');
    await me.press('Organisational unit');
    await search(me, 'OU', 'sales', 'Contractors');
    // Without script the groups are shown too, and one of them has the same name.
    await me.press('Sales lab.test/Staff');
    await me.type('LDAP filter', '(sAMAccountName=alice');
    await me.type('Watchword group', 'sales');
    await me.press('Preview changes');
    await me.page.waitForSelector('[role=alert]');
    await me.see('Add sync rule for lab.test');
    await me.type('LDAP filter', '(sAMAccountName=alice)');
    await go(me, 'Preview changes', 'No users are affected');
    await go(me, 'Save', 'Users in Sales');
    await go(me, 'Move up Users in Sales', 'You have unsaved changes');
    await me.press('Move up Users in Sales');
    await until(() => me.text(), async () => (await me.read('.ordered strong'))[0].startsWith('Users in Sales'));
    await me.see('You have unsaved changes');
    await me.look('another-order');
    await go(me, 'Preview changes', '1 user would be updated', 'preview-of-an-order');
    assert.deepEqual(user(company, 'alice').groups, []);
    await go(me, 'Save', 'The first rule that matches');
    await until(async () => 'alice has no group', async () => user(company, 'alice').groups.includes('sales'));
  },

  async 'a preview of rules that have changed meanwhile saves nothing'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Remove Members of Pilot', 'You have unsaved changes');
    await go(me, 'Preview changes', '2 users would be disabled');
    company.run('sync', 'edit', 'lab.test', '--leaver-limit', '10');
    await go(me, 'Save', 'Something went wrong');
    assert.match(company.run('sync', 'show', 'lab.test'), /Pilot/);
  },

  async 'many leavers are disabled at once'(scene) {
    const { me, company } = scene;
    await open(scene, SOURCE);
    await go(me, 'Remove Members of On Call', 'You have unsaved changes');
    await go(me, 'Preview changes', '21 users would be deprovisioned', 'preview-of-leavers');
    await go(me, 'Save', 'The first rule that matches');
    await sourceSays(scene, '21 deprovisioned');
    assert.equal(user(company, 'dave').state, 'disabled');
    await go(me, '21 deprovisioned', 'Person 1600', 'leavers');
    await find(scene, 'dave');
    await me.see('removed from or disabled in lab.test');
    await me.look('a-leaver');
    await go(me, 'Unlink from sync', 'The user and all their methods are kept');
    await go(me, 'Unlink user', 'User unlinked');
  },

  async 'settings and lists'(scene) {
    const { me } = scene;
    await open(scene, SOURCE);
    await go(me, 'Edit sync settings', 'Sync interval');
    await me.press('Filter and attribute mapping');
    await me.look('settings-of-a-source');
    await me.type('Retention period', '1');
    await go(me, 'Save', 'This sync source has 20 deprovisioned users', 'an-earlier-deletion');
    await go(me, 'Cancel', 'After 90 days');
    await go(me, 'Edit sync settings', 'Sync interval');
    await me.type('Sync interval', '15');
    await toggle(me, 'Delete deprovisioned users');
    await go(me, 'Save', 'Every 15 minutes');
    await me.see('Never');
    await go(me, 'Pause sync', 'Users are not added or updated');
    await go(me, 'Resume sync', 'Sync now');
    await go(me, '0 skipped', 'No items found', 'passed-over');
    await open(scene, SOURCE);
    await go(me, 'Sync history', 'Sync source lab.test ran a directory sync');
    await me.see('Full sync.');
  },

  async 'a certificate that is no longer the accepted one'(scene) {
    const { me, company } = scene;
    company.run('directory', 'edit', 'ldap', 'lab.test', '--fingerprint', '0'.repeat(64));
    await open(scene, SOURCE);
    await me.press('Sync now');
    await me.see('Sync has been failing', 'Sync started');
    await sourceSays(scene, 'No users are deprovisioned as a result');
    await me.look('a-failing-source');
    await go(me, 'View directory', 'Connection details');
    await go(me, 'Check servers', 'Untrusted certificates', 'servers');
    await go(me, 'Trust certificates', 'Certificates trusted');
    await me.see('Ready');
    company.run('sync', 'run', 'lab.test');
  },

  async SCIM({ me, company }) {
    await go(me, 'Directories', 'Connect directory');
    await go(me, 'Set up SCIM provisioning', 'or another SCIM client');
    await me.type('Name', 'entra');
    await go(me, 'Generate token', 'It will not be shown again', 'scim');
    const [url, token] = await me.read('.secret code');
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/scim+json' };
    const body = JSON.stringify({ schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], userName: 'zoe@example.org' });
    assert.equal((await fetch(`${url}/Users`, { method: 'POST', headers, body })).status, 201);
    assert.equal(user(company, 'zoe@example.org').source.name, 'entra');
    await go(me, 'Go to entra', 'Sync rules', 'a-scim-source');
    await go(me, 'Generate new token', 'The current token will be revoked');
    await go(me, 'Generate token', 'It will not be shown again');
    assert.equal((await fetch(`${url}/Users`, { headers })).status, 401);
    await go(me, 'Directories', 'Connect directory', 'directories');
  },

  async 'the owner, whom the directory does not know, can still sign in'({ me }) {
    await me.press('Sign out');
    await signIn(me, 'ann', PASSWORD, passcode(KEY, 1));
    await me.see('Recent sign-ins');
  },
}, EmptyCluster);
