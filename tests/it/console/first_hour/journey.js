// The tutorial, from the installed package to an employee's RADIUS login and three nodes: with no command but `init` and
// the pasted lines, and no edited file. It counts the clicks and the fields, and takes the manual's pictures.
//
//   tests/it/harness/domain/run try node journey.js PACKAGE FOLDER_FOR_PICTURES
const assert = require('assert/strict');
const fs = require('fs');
const path = require('path');
const { part } = require('../../portal/inbox.js');
const { passcode } = require('../../portal/passcode.js');
const { start, until } = require('../../portal/person.js');
const { choose } = require('../../portal/steps.js');
const { SMTP_HOST } = require('../steps.js');
const { DESK, HOSTS, Office, PFX_PASSWORD, keyDigest } = require('./office.js');

const [packageFile, folder] = process.argv.slice(2);
const OWNER_PASSWORD = 'correct horse battery';
const passwordOf = (name) => `The-Passw0rd-of-${name}`;

/** What the administrator has done since the last step. */
const effort = { clicks: 0, fields: 0 };

async function click(me, name, said, picture) {
  effort.clicks += 1;
  await me.press(name);
  if (said) await me.see(said);
  if (picture) await me.look(picture);
}

async function fill(me, fields) {
  for (const [name, text] of Object.entries(fields)) await me.type(name, text);
  effort.fields += Object.keys(fields).length;
}

/** Goes back to the list, and waits until it has ticked the step. */
async function ticked(me, step) {
  await click(me, 'Overview', 'Steps are marked complete only after');
  await isTicked(me, step);
}

/** Saves the form of a settings page. */
async function applySettings(me) {
  await click(me, 'Review and apply', 'have not been applied yet');
  await click(me, 'Apply', 'Settings applied to all nodes');
}

const isTicked = (me, step) => until(() => me.text(), async () => (await me.read('.steps li')).some((row) => row.includes(`${step}: complete`)));

/** A picture for the manual. */
async function illustrate({ page }, name, { width = 1100, height = 720 } = {}) {
  const before = page.viewport();
  await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: 'light' }]);
  await page.setViewport({ width, height });
  await page.evaluate(() => { document.activeElement.blur(); scrollTo(0, 0); });
  await page.screenshot({ path: path.join(folder, 'manual', `${name}.png`) });
  await page.setViewport(before);
}

/** Alice signs in at the VPN. Each passcode is good once, so she takes the next that a node accepts. */
async function aliceSignsIn(scene, server) {
  const now = () => Math.floor(Date.now() / 30_000);
  await until(async () => 'the clock stands still', async () => scene.step <= now());
  scene.step = Math.max(scene.step + 1, now());
  assert.equal(await scene.office.gateway(server, scene.secret, 'alice', `${passwordOf('alice')},${passcode(scene.key, scene.step)}`), 'Access-Accept');
}

async function addNode({ me, office }, name) {
  await click(me, 'Generate join command', 'Waiting for the node', 'the-line-to-paste');
  const [line] = await me.read('.secret code');
  assert.match(await office.run(name, line), /the node is running/);
  await me.see(`${name} joined the cluster and is ready`);
}

const steps = {
  async 'one command, then a link'(scene) {
    const { office } = scene;
    const said = await office.run('mfa1', 'watchword init');
    console.log(said);
    const [[link], [fingerprint]] = [said.match(/https:\/\/mfa1\.lab\.test\S+/), said.match(/\b[0-9a-f]{64}\b/)];
    const own = await office.shown('mfa1');
    assert.equal(own.fingerprint256.replaceAll(':', '').toLowerCase(), fingerprint);
    // The administrator has compared the fingerprint, and the company's computers know its authority.
    scene.browser = await start('chromium', folder, [own, office.certificate].map(keyDigest).join());
    const [me, colleague] = [await scene.person(), await scene.person()];
    scene.me = me;
    await colleague.open(`${new URL(link).origin}/admin`);
    await colleague.see('No owner account exists yet');
    await colleague.look('no-owner-yet');
    await me.open(link);
    await me.see('Create the first owner');
    await me.look('first-owner');
    const [key] = await me.read('#key');
    await fill(me, { Username: 'jo-owner', Password: OWNER_PASSWORD, 'Confirm password': OWNER_PASSWORD, Passcode: passcode(key) });
    await click(me, 'Create owner', 'Get started: 11 steps remaining', 'empty-list');
    await colleague.open(link);
    await colleague.see('An owner already exists');
    await colleague.look('link-used');
    await colleague.page.close();
  },

  async 'address and certificate'({ me, office }) {
    await click(me, 'Get certificate', 'Users access Watchword at https://mfa1.lab.test:8443', 'certificate');
    await click(me, 'Edit public URL', 'applications depend on this URL');
    await fill(me, { 'Public URL': 'https://mfa.lab.test:8443' });
    await click(me, 'Save', 'Public URL saved');
    await click(me, 'Upload certificate', 'replicated to all nodes');
    await (await me.page.$('input[name=certificate]')).uploadFile(office.pfx);
    effort.fields += 1;
    await fill(me, { Password: PFX_PASSWORD });
    await click(me, 'Upload certificate', 'Certificate uploaded');
    await ticked(me, 'Public URL and certificate');
  },

  async organisation({ me }) {
    await click(me, 'Edit (Organisation details)', 'Branding');
    await fill(me, { 'Organisation name': 'Example Ltd', 'Help desk contact': 'the help desk, +44 20 7946 0123', 'Search: Time zone': 'London' });
    await me.see('Europe/London');
    await click(me, 'Europe/London');
    await applySettings(me);
    await ticked(me, 'Organisation details');
  },

  async directory({ me }) {
    await click(me, 'Connect (Directory)', 'Service account');
    await fill(me, { Domain: 'lab.test', 'Service account': 'reader', 'Service account password': passwordOf('reader') });
    await click(me, 'Connect', 'Verify server certificates');
    await click(me, 'Trust and connect', 'Connected to lab.test', 'connected');
    await click(me, 'Continue', 'Add sync rule for lab.test');
    await click(me, 'Pilot');
    await click(me, 'Preview changes', '3 users would be added');
    await click(me, 'Save and start initial sync', 'The first rule that matches');
    await ticked(me, 'Directory');
  },

  async 'mail server'({ me }) {
    await click(me, 'Connect (SMTP server)', 'Server type');
    await fill(me, { [SMTP_HOST]: 'mail.lab.test', Port: '25' });
    await click(me, 'No encryption');
    await fill(me, { 'From address': 'mfa@example.org', 'Test email recipient': 'it@example.org' });
    await click(me, 'Save', 'Test email sent to it@example.org');
    await ticked(me, 'SMTP server');
    await me.look('half-done');
    await illustrate(me, 'setup-list', { height: 1000 });
  },

  async 'push notifications'({ me }) {
    await click(me, 'Enable (Push notifications)', 'Push notifications are off', 'push');
    // Push services reject the lab's hostname as a contact.
    await fill(me, { Contact: 'it@example.org' });
    await click(me, 'Enable push notifications', 'Push notifications enabled');
    await ticked(me, 'Push notifications');
  },

  async 'alert recipients'({ me }) {
    await click(me, 'Edit (Alert recipients)', 'Syslog server');
    await fill(me, { 'Alert recipients': 'it@example.org' });
    await applySettings(me);
    await ticked(me, 'Alert recipients');
  },

  async 'an invitation is required'({ me }) {
    await ticked(me, 'Self-enrolment');
  },

  async 'invite people'(scene) {
    const { me, office } = scene;
    await click(me, 'Invite (Invite users)', 'Alice Adams');
    await click(me, 'Send invitations', 'Send invitation: 3 users?');
    await click(me, 'Apply to 3 users');
    const mail = await until(() => me.text(), async () => office.inbox.find((one) => one.includes('a.adams@example.org')));
    const [link] = String(part(mail, 'text/plain')).match(/https:\/\/mfa\.lab\.test:8443\S+#\S+/);
    const alice = await scene.person();
    await alice.open(link);
    await alice.see('Welcome!');
    await alice.type('Password', passwordOf('alice'));
    await alice.press('Continue');
    await choose(alice, 'Authenticator app');
    await alice.see('Scan the QR code');
    [scene.key] = await alice.read('#key');
    scene.step = Math.floor(Date.now() / 30_000);
    await alice.type('Verification code', passcode(scene.key, scene.step));
    await alice.press('Verify');
    await alice.see('ready to use');
    await alice.page.close();
    await ticked(me, 'Invite users');
  },

  async 'application, and the first protected sign-in'(scene) {
    const { me } = scene;
    await click(me, 'Add application', 'Select the application you want to protect');
    await click(me, 'FortiGate', 'IP addresses');
    await fill(me, { Name: 'Office VPN', 'IP addresses': DESK });
    await click(me, 'Add application', 'Configure your FortiGate', 'enter-this');
    // The gateway gets what the page says, and nothing else.
    const lines = (await me.read('pre')).join('\n');
    const [, server] = lines.match(/set server "(\S+)"/);
    [, scene.secret] = lines.match(/set secret (\S+)/);
    await aliceSignsIn(scene, server);
    await me.see('alice signed in successfully');
    await illustrate(me, 'first-sign-in');
    await click(me, 'Overview', 'Recent sign-ins');
    await click(me, 'Continue setup', 'Sign-ins are protected. 2 steps remaining');
  },

  async 'three nodes'(scene) {
    const { me, office } = scene;
    await click(me, 'Add node', 'Node type');
    await addNode(scene, 'mfa2');
    await click(me, 'Add a third node', 'Node type');
    await addNode(scene, 'mfa3');
    await me.see('can tolerate the failure of 1 of its 3 voting nodes');
    await me.look('joined');
    await illustrate(me, 'add-a-node', { height: 520 });
    for (const name of Object.keys(HOSTS)) {
      await until(async () => `${name} shows another certificate`, async () => (await office.shown(name)).fingerprint256 === office.certificate.fingerprint256);
    }
    await aliceSignsIn(scene, HOSTS.mfa3);
    await click(me, 'Overview', 'Recent sign-ins');
    await click(me, 'Continue setup', 'Sign-ins are protected. 1 step remaining');
  },

  async backups({ me }) {
    await click(me, 'View backups', 'The recovery key is not saved yet');
    await click(me, 'Save recovery key', 'The audit log records');
    await click(me, 'Show recovery key', 'Store this key in a safe');
    const [key] = await me.read('.secret code');
    await click(me, 'Confirm recovery key', 'Enter the key from your saved copy');
    await fill(me, { 'Recovery key': key });
    await click(me, 'Confirm', 'Recovery key confirmed');
    await me.open(`${new URL(me.page.url()).origin}/admin/setup`);
    await me.see('Setup complete');
    await me.look('complete');
    await me.press('Overview');
    await me.see('The cluster is healthy');
    await illustrate(me, 'console', { width: 1280, height: 940 });
  },
};

async function run(scene) {
  const { office } = scene;
  fs.mkdirSync(path.join(folder, 'manual'), { recursive: true });
  await office.start(packageFile);
  const table = [];
  for (const [name, step] of Object.entries(steps)) {
    const before = { ...effort };
    await step(scene);
    table.push(`${name}: ${effort.clicks - before.clicks} clicks, ${effort.fields - before.fields} fields`);
    console.log(`done ${name}`);
  }
  assert.deepEqual(office.commands, ['watchword init', 'watchword join', 'watchword join']);
  for (const name of Object.keys(HOSTS)) assert.equal(await office.look(name, 'cat /etc/watchword/watchword.toml'), office.packagedFile);
  console.log(`${table.join('\n')}\nin all: ${office.commands.length} commands, no edited file, ${effort.clicks} clicks, ${effort.fields} fields`);
  console.log(`axe finds nothing on ${scene.browser.weights.size} pages`);
}

const scene = { office: new Office(), person: () => scene.browser.person({ looks: true, hasLogo: false }) };
run(scene).then(() => 0, async (error) => {
  console.log(`failed ${error.stack}`);
  console.log(await scene.office.look('mfa1', 'journalctl --no-pager --unit watchword | tail -30').catch(String));
  return 1;
}).then(async (status) => {
  await scene.browser?.close();
  await scene.office.stop();
  process.exit(status);
});
