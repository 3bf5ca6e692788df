// What an administrator does, from the overview to the death of the leader.
const assert = require('assert/strict');
const { execFile } = require('child_process');
const { promisify } = require('util');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { KEY, PASSWORD, SMTP_HOST, addApplication, atGateway, editProfile, find, go, open, signIn, withPolicy } = require('./steps.js');

const show = (company, ...words) => JSON.parse(company.run(...words, '--format', 'json'));

/** Fills in a form, and sends it. */
async function fill(me, fields, button, said, picture) {
  for (const [name, text] of Object.entries(fields)) await me.type(name, text);
  await go(me, button, said, picture);
}

/** Sends the form of a bulk action. The button of the filter before it has the same name. */
async function applyToUsers(me) {
  await me.page.focus('#bulk button');
  await me.press('Apply');
}

/** Waits for what the page of a job says at its end. Without script, the page does not follow the job. */
async function finished(me, said, picture) {
  for (let reloads = 0; !me.hasScript && reloads < 30; reloads += 1) {
    if (await me.sees(2_000, said).catch(() => false)) break;
    await me.page.reload();
  }
  await me.see(said);
  if (picture) await me.look(picture);
}

/** The lines of the file behind the link "Export". */
async function exported({ me, company }) {
  const [cookies, url] = await Promise.all([me.page.cookies(), me.page.$eval('.head a[href*="export"], .head a[href*="csv"]', (link) => link.href)]);
  const cookie = cookies.map(({ name, value }) => `${name}=${value}`).join('; ');
  const words = ['--fail', '--header', `Cookie: ${cookie}`, ...company.certificate ? ['--cacert', company.certificate] : [], url];
  const { stdout } = await promisify(execFile)('curl', words, { encoding: 'buffer' });
  return new TextDecoder('utf-16le').decode(stdout).trim().split('\r\n');
}

module.exports = {
  async 'the owner of the demo signs in'({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await signIn(me, 'alice', password, passcode(key));
    await me.see('can tolerate the failure of 1 of its 3 voting nodes');
    await me.look('overview');
  },

  async 'add, edit and delete a person'(scene) {
    const { me, company } = scene;
    await go(me, 'Users', 'Add user', 'people');
    await go(me, 'Add user', 'Full name', 'add-a-person');
    await fill(me, { Username: 'add', 'Full name': 'Jo <Öz>', 'Email address': 'none' }, 'Add user', '"none" is not a valid email address', 'a-form-that-was-refused');
    await fill(me, { 'Email address': 'jo@example.org' }, 'Add user', 'Jo <Öz>');
    await go(me, 'Add phone', 'Include the country code');
    await fill(me, { 'Phone number': '+44 20 7946 0177' }, 'Add phone', 'SMS +442079460177', 'person');
    await go(me, 'Reset PIN', 'Generates a temporary PIN');
    await go(me, 'Reset PIN', 'It will not be shown again');
    await find(scene, 'öz');
    await editProfile(me, 'Account enabled');
    company.run('user', 'edit', 'add', '--mail', 'changed@example.org');
    await fill(me, { 'New group': 'sales, north' }, 'Save', '“Email address” changed after you opened this form', 'edit-a-person');
    await go(me, 'Save', 'Changes saved');
    assert.match(await me.text(), /Email\s+changed@example\.org\s.*Membership\s+sales, north\s+Added manually$/s);
    await editProfile(me, 'Account enabled');
    await fill(me, { 'New group': 'staff' }, 'Save', 'Changes saved');
    assert.match(await me.text(), /Email\s+changed@example\.org\s.*Membership\s+sales, north\s+Added manually\s+staff\s+Added manually$/s);
    assert.deepEqual(show(company, 'user', 'show', 'add').groups, ['sales, north', 'staff']);
    await go(me, 'Rename', 'Shown to the user in the portal', 'rename-a-method');
    await fill(me, { Name: 'Desk' }, 'Rename', '“Desk”');
    await go(me, 'Remove SMS', 'cannot be restored', 'remove-a-method');
    await go(me, 'Remove method', 'Method removed');
    await go(me, 'Delete', 'You can restore the user for 30 days');
    await go(me, 'Delete user', 'Jo <Öz> deleted');
  },

  async 'import with a preview, an action for many, and its undoing'(scene) {
    const { me, company } = scene;
    const disabled = () => show(company, 'user', 'list').filter((user) => user.state === 'disabled').map((user) => user.username);
    await go(me, 'Import', 'You can review a preview before');
    const rows = 'username;full name;groups;mail\nnew1;Müller;new;\nnew2;=1+1;new;\nnew3;;new;nowhere\nbob;;;\n';
    await (await me.page.$('input[type=file]')).uploadFile(company.write('new.csv', Buffer.from(rows, 'latin1')));
    await me.look('import');
    await me.press('Preview import');
    await finished(me, '2 users will be added and 1 row will be skipped', 'import-preview');
    await me.see('the file is not Unicode');
    assert.doesNotMatch(company.run('user', 'list'), /new1/);
    await me.press('Add 2 users');
    await finished(me, '2 users added', 'import-done');
    company.run('user', 'disable', 'new2');
    await open(scene, 'people?group=new');
    assert.deepEqual((await exported(scene)).slice(1).map((line) => line.split('\t')[1]), ['Müller', "'=1+1"]);
    await me.choose('Apply to', 'All');
    await me.choose('Action', 'Disable');
    await applyToUsers(me);
    await me.see('Disable: 1 user?');
    await me.see('No changes are needed for 1 user');
    await me.look('an-action-for-many-asks');
    await me.press('Apply to 1 user');
    await finished(me, 'Completed for 1 user', 'an-action-for-many');
    assert.deepEqual(disabled(), ['new1', 'new2', 'off']);
    await open(scene, 'people');
    await go(me, 'Jobs', 'from the last 24 hours', 'jobs');
    await go(me, 'Disable', 'Completed for 1 user');
    await go(me, 'Undo', 'Changes will be reverted for 1 user');
    await me.press('Undo job');
    await finished(me, 'Undone for 1 user');
    assert.deepEqual(disabled(), ['new2', 'off']);
    await open(scene, 'people?group=new');
    await me.press('Select new1');
    await me.choose('Action', 'Unlock');
    await applyToUsers(me);
    await finished(me, 'No changes were needed for 1 user');
  },

  async reports(scene) {
    const { me } = scene;
    await go(me, 'Reports', 'All reports can be exported', 'reports');
    const pages = await me.page.$$eval('main td a', (links) => links.map((link) => [link.textContent, link.href]));
    for (const [name, url] of pages) {
      await me.open(url);
      if (url.includes('/reports/')) await me.look(`report-${name.toLowerCase()}`);
      const lines = (await exported(scene)).join('\n');
      const wanted = { Enrolment: /^new\t1\t0%\t1\t0\t0$/m, Usage: /One-time bypass/, 'Block history': /laptop stolen/, 'Bypass history': /Phone left at home/, 'Blocked users': /^block\t/m };
      assert.match(lines, wanted[name] ?? /\t/, name);
    }
  },

  async applications(scene) {
    const { me, company } = scene;
    await go(me, 'Applications', 'Add application', 'applications');
    await addApplication(me, 'A RADIUS gateway', 'Shared IP address', 'add-a-gateway');
    await fill(me, { Name: 'vpn/1', 'IP addresses': '192.0.2.0/24', 'Shared secret': 'a long secret' }, 'Add application', 'Detected RADIUS client behaviour');
    await go(me, 'Test sign-in', 'This test performs an actual sign-in');
    await fill(me, { Username: 'secret', Password: PASSWORD }, 'Test', 'Steps');
    await (await me.page.$('input[type=password]')).type(passcode(KEY, 0));
    await go(me, 'Submit', 'Test again', 'test-a-sign-in');
    assert.deepEqual(await me.read('.notice strong'), ['Allowed.']);
    await go(me, 'Back to vpn/1', 'Detected RADIUS client behaviour');
    await go(me, 'Edit', 'New shared secret');
    await me.see('have an allowed method');
    await me.look('edit-an-application');
    await me.press('Selected methods');
    await me.press('Recovery code');
    if (me.hasScript) await me.see('would no longer have an allowed method');
    await fill(me, { 'New shared secret': 'another long secret', 'Display name': 'The VPN' }, 'Save', 'Changes not saved', 'whom-a-change-affects');
    await me.press('Save even though');
    await me.page.focus('.fields .actions button');
    await me.strike('Enter');
    await me.see('Previous secret expires');
    await me.look('application');
    await go(me, 'Remove', 'This cannot be undone');
    await go(me, 'Remove', 'vpn/1 removed');
    await addApplication(me, 'A program', 'Password verification');
    await fill(me, { Name: 'shop' }, 'Add application', 'Next, create an API key');
    await go(me, 'Create API key', 'Certificate authentication');
    await fill(me, { Description: 'checkout' }, 'Create API key', 'It will not be shown again', 'a-key');
    assert.equal(show(company, 'key', 'list').length, 1);
  },

  async 'an LDAP application'({ me, company }) {
    company.run('user', 'import', company.write('svc.csv', `username,password\nsvc-wiki,${PASSWORD}\n`));
    await go(me, 'Applications', 'Add application');
    await addApplication(me, 'An LDAP application', 'Require TLS', 'add-an-ldap-application');
    await me.choose('Primary authentication', 'Watchword');
    await me.press('Selected methods');
    await fill(me, { Name: 'wiki', 'IP addresses': '192.0.2.30' }, 'Add application', 'Select at least one method');
    await me.press('Watchword app');
    await me.press('Require TLS');
    await go(me, 'Add application', 'Add service account for wiki');
    await me.type('Search: Service account', 'svc');
    if (!me.hasScript) await me.page.keyboard.press('Enter');
    await until(() => me.text(), async () => (await me.read('#post-account label')).length === 2);
    await me.see('svc-wiki');
    await me.look('pick-a-service-account');
    await me.press('svc-wiki');
    await go(me, 'Continue', 'uid=svc-wiki,ou=people,dc=watchword', 'an-ldap-application');
    await me.see('ldap://127.0.0.1:');
    await go(me, 'Test bind', 'This test performs an actual bind');
    await fill(me, { Username: 'svc-wiki', Password: PASSWORD }, 'Test', 'Bound as service account', 'test-a-bind');
    await go(me, 'Back to wiki', 'Service accounts');
    await go(me, 'Edit', 'Edit wiki');
    await me.press('Require TLS');
    await go(me, 'Save', 'Application saved');
    await go(me, 'Remove svc-wiki', 'users will not be able to sign in');
    await go(me, 'Remove account', 'Service account removed');
    const { ldap, second_factor: factors } = show(company, 'application', 'show', 'wiki');
    assert.deepEqual([ldap.lookup_accounts, ldap.require_tls, factors], [[], true, 'app']);
  },

  async 'Windows logon'({ me, company }) {
    await go(me, 'Applications', 'Add application');
    await addApplication(me, 'Windows logon', 'Password verification', 'add-windows-logon');
    await fill(me, { Name: 'windows', 'IP addresses': '192.0.2.0/24' }, 'Add application', 'the computers that use this key');
    await go(me, 'Create API key', '/privacyidea/wwk_', 'the-key-of-windows');
    await go(me, 'Back to windows', '/privacyidea/KEY', 'windows-logon');
    const { first_factor: first, number_matching: hasNumber, rate } = show(company, 'application', 'show', 'windows');
    assert.deepEqual([first, hasNumber, rate], ['none', true, 50]);
  },

  async 'directories and providers'({ me, company }) {
    // The alert of the help desk's journey may have ended by now.
    withPolicy(company, ['--first-factor', 'corp'], () => atGateway(company, 'directory', `${PASSWORD},123456`, { seconds: '2' }));
    await go(me, 'Directories', 'Not responding', 'directories');
    await go(me, 'Add LDAP directory manually', 'User lookup', 'add-a-directory');
    await me.press('Direct bind');
    await fill(me, { Name: 'other', Servers: '127.0.0.1:1', 'Bind name template': '{user}@example.org' }, 'Add directory', 'Set up sync and sign-in for other');
    await go(me, 'Cancel', 'Connection details');
    await go(me, 'Edit', 'Edit other');
    await fill(me, { Servers: '127.0.0.1:1\n127.0.0.1:2' }, 'Save', '127.0.0.1:2');
    await fill(me, { Username: 'jo', Password: PASSWORD }, 'Test', 'Result', 'directory');
    assert.deepEqual([...new Set(await me.read('main td .pill'))], ['Failed']);
    await go(me, 'Notifications', 'Delivery by country');
    await go(me, 'Email', 'Server type', 'no-mail-server');
    const account = { Username: 'mfa', Password: 'a mail password', 'From address': 'mfa@example.org', 'Test email recipient': 'jo@example.org' };
    await fill(me, { [SMTP_HOST]: '127.0.0.1', Port: '1', ...account }, 'Save', 'the test email failed', 'a-test-mail-fails');
    assert.equal(await me.page.$eval('#post-password', (box) => box.value), 'a mail password');
    await go(me, 'Cancel', 'failed to deliver the last message', 'mail-server');
    await go(me, 'Remove mail', 'its credentials are deleted');
    await go(me, 'Remove', 'mail removed');
    await go(me, 'SMS and voice', 'Delivery by country', 'providers');
    await go(me, 'HTTP SMS gateway', 'Request format', 'add-a-provider');
    await go(me, 'Cancel', 'Delivery by country');
    await go(me, 'Push', 'Push notifications', 'push');
    await go(me, 'Webhooks', 'Webhooks receive alerts');
    await go(me, 'Add webhook', 'Stored as a secret');
    await fill(me, { Name: 'chat', URL: 'http://127.0.0.1:1/hush' }, 'Add provider', 'Send a test to verify it', 'webhooks');
    await go(me, 'Test chat', 'Send test');
    await go(me, 'Send test', 'Delivery failed');
    await go(me, 'Settings', 'Branding');
    await go(me, 'Alerts and logs', 'Test alerts', 'settings-for-alerts');
    await go(me, 'Test alerts', 'it opens an incident');
    await go(me, 'Send test alert', 'Failed to send to webhook chat');
    await go(me, 'Notifications', 'Delivery by country');
    await go(me, 'Webhooks', 'Webhooks receive alerts');
    await go(me, 'Remove chat', 'its credentials are deleted');
    await go(me, 'Remove', 'chat removed');
  },

  async 'a mail is seen before it goes out'(scene) {
    const { me } = scene;
    await go(me, 'Settings', 'Branding');
    await go(me, 'Preview emails', 'Set up two-step verification', 'mails');
    await me.choose('Template', 'PIN changed');
    await me.choose('Language', 'Deutsch');
    await go(me, 'Apply', 'Die PIN Ihres Kontos jo wurde geändert');
    assert.match(await me.page.evaluate(() => document.querySelector('iframe').contentDocument.body.innerText), /Das war ich nicht/);
    await open(scene, 'people/named/nothing/invite');
    await me.see('If reminders are enabled');
    await me.look('invitation-for-a-chosen-time');
  },

  async 'settings: change, review, apply, roll back'({ me, company }) {
    const minutes = () => company.run('settings', 'get', 'lockout.minutes').trim();
    await go(me, 'Settings', 'Branding', 'settings');
    await go(me, 'Lockout and fraud', 'Lockout duration', 'settings-for-locks');
    await me.page.$eval('[name="lockout.minutes"]', (box) => { box.value = '45'; });
    await go(me, 'Review and apply', 'have not been applied yet', 'review-of-a-change');
    company.run('settings', 'set', 'portal.help', 'somebody was quicker');
    await go(me, 'Apply', 'another administrator changed the settings');
    assert.equal(minutes(), '15');
    await go(me, 'Apply', 'Settings applied to all nodes');
    await go(me, 'Change history', 'Lockout duration: default → 45 minutes', 'history-of-the-settings');
    assert.equal(minutes(), '45');
    await go(me, 'Roll back', 'The following changes will be reverted');
    await me.press('Roll back');
    await me.see('Settings rolled back');
    assert.equal(minutes(), '15');
  },

  async 'administrators and audit'({ me, company }) {
    company.run('user', 'add', 'seller', '--group', 'sales');
    await go(me, 'Administrators', 'API keys', 'administrators');
    await go(me, 'Assign role', 'The user needs a password');
    await me.type('Search: User', 'bob');
    await me.strike('Enter');
    await until(() => me.text(), async () => (await me.read('.found label').catch(() => [])).length === 1);
    await (await me.page.$('input[type=radio][value=bob]')).click();
    await me.press('Selected groups');
    await me.press('sales');
    await go(me, 'Assign role', 'Role helpdesk assigned to bob');
    await go(me, 'Remove role from bob', "will lose the role's permissions");
    await go(me, 'Remove role', 'Role helpdesk removed from bob');
    await go(me, 'Audit log', 'Verify log integrity', 'audit');
    await me.see('Assigned the helpdesk role, scoped to groups “sales”.');
    await go(me, 'Verify log integrity', 'No records were modified or removed');
  },

  async nodes({ me }) {
    await go(me, 'Cluster', 'Assign node-1, node-2 and node-3 to a site', 'nodes');
    await go(me, 'node-2', 'round-trip time are measured from node', 'node');
    await go(me, 'Drain node-2', 'node-2 is drained and out of service');
    // The next page may come from a node that hears of it a second later.
    await until(() => me.text(), async () => (await me.read('.sites .pill')).includes('Drained') || me.page.reload().then(() => false));
    await go(me, 'node-2', 'Cluster certificate expires');
    await until(() => me.text(), () => me.sees(1_000, 'Return to service').catch(() => me.page.reload().then(() => false)));
    await go(me, 'Return to service node-2', 'node-2 is back in service');
    await go(me, 'Add node', 'Node type');
    await go(me, 'Generate join command', 'watchword join 127.0.0.1', 'add-a-node');
    await go(me, 'Back to cluster', 'Join tokens');
    await go(me, 'Revoke', 'Join token revoked');
  },

  async 'live views go on when the leader dies'(scene) {
    const { me, company } = scene;
    const again = async () => me.hasScript || me.page.reload();
    // Only the first node is asked, so the stream is its own.
    const others = company.ports.splice(1);
    await open(scene, 'sign-ins');
    await me.look('sign-ins');
    atGateway(company, 'before-its-death', PASSWORD);
    await again();
    await me.see('before-its-death');
    if (me.hasScript) await me.page.evaluate(() => { globalThis.isSamePage = true; });
    company.ports.push(...others);
    await company.kill();
    atGateway(company, 'after-its-death', PASSWORD);
    await again();
    await me.see('after-its-death');
    if (me.hasScript) assert.ok(await me.page.evaluate(() => globalThis.isSamePage));
    await until(() => me.text(), async () => open(scene, '').then(() => me.sees(1_000, 'Node 1 at')));
    await me.look('overview-with-a-dead-node');
    await go(me, 'View cluster', 'No site');
    await go(me, 'node-1', 'Node 1: full node');
    await go(me, 'Replace node-1', 'permanently removed from the cluster', 'replace-a-node');
    await go(me, 'Replace node-1', 'watchword join 127.0.0.1');
  },
};
