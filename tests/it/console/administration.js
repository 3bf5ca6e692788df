// What an administrator does, from the overview to the death of the leader.
const assert = require('assert/strict');
const { execFile } = require('child_process');
const { promisify } = require('util');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { KEY, PASSWORD, addApplication, atGateway, find, go, open, signIn, withPolicy } = require('./steps.js');

const show = (company, ...words) => JSON.parse(company.run(...words, '--format', 'json'));

/** Fills in a form, and sends it. */
async function fill(me, fields, button, said, picture) {
  for (const [name, text] of Object.entries(fields)) await me.type(name, text);
  await go(me, button, said, picture);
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
    await me.see('can lose 1 of its 3 voting nodes');
    await me.look('overview');
  },

  async 'add, edit and delete a person'(scene) {
    const { me, company } = scene;
    await go(me, 'People', 'Add a person', 'people');
    await go(me, 'Add a person', 'Full name', 'add-a-person');
    await fill(me, { Username: 'add', 'Full name': 'Jo <Öz>', 'Mail address': 'none' }, 'Add the person', '"none" is no mail address', 'a-form-that-was-refused');
    await fill(me, { 'Mail address': 'jo@example.org' }, 'Add the person', 'Jo <Öz>');
    await go(me, 'Add a phone', 'With its country');
    await fill(me, { 'Phone number': '+44 20 7946 0177' }, 'Add it', 'Text +442079460177', 'person');
    await go(me, 'New PIN', 'A random PIN');
    await go(me, 'Make a PIN', 'It is shown only now');
    await find(scene, 'öz');
    await go(me, 'Edit', 'The person may sign in');
    company.run('user', 'edit', 'add', '--mail', 'changed@example.org');
    await fill(me, { 'New group': 'sales, north' }, 'Save', '“Mail address” has changed meanwhile', 'edit-a-person');
    await go(me, 'Save', 'changed@example.org · sales, north');
    await go(me, 'Edit', 'The person may sign in');
    await fill(me, { 'New group': 'staff' }, 'Save', 'changed@example.org · sales, north, staff');
    assert.deepEqual(show(company, 'user', 'show', 'add').groups, ['sales, north', 'staff']);
    await go(me, 'Rename', 'The person sees it in the portal', 'rename-a-method');
    await fill(me, { Name: 'Desk' }, 'Rename', '“Desk”');
    await go(me, 'Remove', 'cannot be brought back', 'remove-a-method');
    await go(me, 'Remove it', 'The method is removed');
    await go(me, 'Delete', 'This cannot be undone');
    await go(me, 'Delete the person', 'Jo <Öz> is deleted');
  },

  async 'import with a preview, an action for many, and its undoing'(scene) {
    const { me, company } = scene;
    const disabled = () => show(company, 'user', 'list').filter((user) => user.state === 'disabled').map((user) => user.username);
    await go(me, 'Import', 'Nothing is changed before');
    const rows = 'username;full name;groups;mail\nnew1;Müller;new;\nnew2;=1+1;new;\nnew3;;new;nowhere\nbob;;;\n';
    await (await me.page.$('input[type=file]')).uploadFile(company.write('new.csv', Buffer.from(rows, 'latin1')));
    await me.look('import');
    await me.press('Show the preview');
    await finished(me, 'This would add 2 people, and leave out 1 row', 'import-preview');
    await me.see('the file is not Unicode');
    assert.doesNotMatch(company.run('user', 'list'), /new1/);
    await me.press('Add 2 people');
    await finished(me, '2 people added', 'import-done');
    company.run('user', 'disable', 'new2');
    await open(scene, 'people?group=new');
    assert.deepEqual((await exported(scene)).slice(1).map((line) => line.split('\t')[1]), ['Müller', "'=1+1"]);
    await me.choose('For', 'Everybody');
    await me.choose('Action', 'Disable');
    await go(me, 'Apply', 'Disable: 2 people?', 'an-action-for-many-asks');
    await me.press('Yes, for 2 people');
    await finished(me, 'Done for 1 person', 'an-action-for-many');
    assert.deepEqual(disabled(), ['new1', 'new2', 'off']);
    await open(scene, 'people');
    await go(me, 'Jobs', 'of the last 24 hours', 'jobs');
    await go(me, 'Disable', 'Done for 1 person');
    await go(me, 'Undo', 'takes the change back for 1 person');
    await me.press('Undo it');
    await finished(me, 'Undone for 1 person');
    assert.deepEqual(disabled(), ['new2', 'off']);
    await open(scene, 'people?group=new');
    await me.press('Select new1');
    await me.choose('Action', 'Unlock');
    await me.press('Apply');
    await finished(me, 'There was nothing to do for 1 person');
  },

  async reports(scene) {
    const { me } = scene;
    await go(me, 'Reports', 'Each can be exported', 'reports');
    const pages = await me.page.$$eval('main td a', (links) => links.map((link) => [link.textContent, link.href]));
    for (const [name, url] of pages) {
      await me.open(url);
      if (url.includes('/reports/')) await me.look(`report-${name.toLowerCase()}`);
      const lines = (await exported(scene)).join('\n');
      const wanted = { Enrolment: /^new\t1\t0%\t1\t0\t0$/m, Usage: /one-time bypass/, Blocks: /laptop stolen/, Bypasses: /Phone left at home/, 'Blocked now': /^block\t/m };
      assert.match(lines, wanted[name] ?? /\t/, name);
    }
  },

  async applications(scene) {
    const { me, company } = scene;
    await go(me, 'Applications', 'Add an application', 'applications');
    await addApplication(me, 'A RADIUS gateway', 'Shared secret', 'add-a-gateway');
    await fill(me, { Name: 'vpn/1', Addresses: '192.0.2.0/24', 'Shared secret': 'a long secret' }, 'Add it', 'What it was seen to do');
    await go(me, 'Test a sign-in', 'It is a real sign-in');
    await fill(me, { Name: 'secret', Password: PASSWORD }, 'Test', 'Steps');
    await (await me.page.$('input[type=password]')).type(passcode(KEY, 0));
    await go(me, 'Answer', 'Accepted.', 'test-a-sign-in');
    await go(me, 'Back to vpn/1', 'What it was seen to do');
    await go(me, 'Edit', 'New shared secret');
    await me.see('have one of these');
    await me.look('edit-an-application');
    await me.press('Some methods');
    await me.press('Recovery code');
    if (me.hasScript) await me.see('would no longer have a method that counts here');
    await fill(me, { 'New shared secret': 'another long secret', 'What people see': 'The VPN' }, 'Save', 'Nothing is saved yet', 'whom-a-change-affects');
    await me.press('Save although');
    await me.page.focus('.fields .actions button');
    await me.strike('Enter');
    await me.see('Old secret until');
    await me.look('application');
    await go(me, 'Remove', 'This cannot be undone');
    await go(me, 'Remove it', 'vpn/1 is removed');
    await addApplication(me, 'A program', 'Who checks the password');
    await fill(me, { Name: 'shop' }, 'Add it', 'Make a key for it now');
    await go(me, 'Make a key', 'What it is for');
    await fill(me, { 'What it is for': 'checkout' }, 'Make it', 'It is shown only now', 'a-key');
    assert.equal(show(company, 'key', 'list').length, 1);
  },

  async 'an LDAP application'({ me, company }) {
    company.run('user', 'import', company.write('svc.csv', `username,password\nsvc-wiki,${PASSWORD}\n`));
    await go(me, 'Applications', 'Add an application');
    await addApplication(me, 'An LDAP application', 'Require TLS', 'add-an-ldap-application');
    await me.choose('Who checks the password', 'Watchword');
    await me.press('Some methods');
    await fill(me, { Name: 'wiki', Addresses: '192.0.2.30' }, 'Add it', 'Tick at least one method');
    await me.press('The app');
    await go(me, 'Add it', 'Does wiki search with an account?');
    await me.type('Search: Lookup account', 'svc');
    if (!me.hasScript) await me.page.keyboard.press('Enter');
    await until(() => me.text(), async () => (await me.read('#post-account label')).length === 2);
    await me.see('svc-wiki');
    await me.look('pick-a-lookup-account');
    await me.press('svc-wiki');
    await go(me, 'Continue', 'uid=svc-wiki,ou=people,dc=watchword', 'an-ldap-application');
    await me.see('ldap://127.0.0.1:');
    await go(me, 'Test a bind', 'It is a real bind');
    await fill(me, { Name: 'svc-wiki', Password: PASSWORD }, 'Test', 'Bound as the lookup account', 'test-a-bind');
    await go(me, 'Back to wiki', 'Lookup accounts');
    await go(me, 'Edit', 'Require TLS');
    await me.press('Require TLS');
    await go(me, 'Save', 'It is saved');
    await go(me, 'Remove svc-wiki', 'nobody can sign in there');
    await go(me, 'Remove it', 'The lookup account is removed');
    const { ldap, second_factor: factors } = show(company, 'client', 'show', 'wiki');
    assert.deepEqual([ldap.lookup_accounts, ldap.require_tls, factors], [[], true, 'app']);
  },

  async 'Windows logon'({ me, company }) {
    await go(me, 'Applications', 'Add an application');
    await addApplication(me, 'Windows logon', 'Addresses that it sends from', 'add-windows-logon');
    await fill(me, { Name: 'windows', Addresses: '192.0.2.0/24' }, 'Add it', 'Which computers get it');
    await go(me, 'Make it', '/privacyidea/wwk_', 'the-key-of-windows');
    await go(me, 'Back to windows', '/privacyidea/KEY', 'windows-logon');
    const { first_factor: first, number_matching: hasNumber, rate } = show(company, 'client', 'show', 'windows');
    assert.deepEqual([first, hasNumber, rate], ['none', true, 50]);
  },

  async 'directories and providers'({ me, company }) {
    // The alert of the help desk's journey may have ended by now.
    withPolicy(company, ['--first-factor', 'corp'], () => atGateway(company, 'directory', `${PASSWORD},123456`, { seconds: '2' }));
    await go(me, 'Directories', 'has not answered', 'directories');
    await go(me, 'Add an LDAP directory by hand', 'How people are found', 'add-a-directory');
    await me.press('Build their names');
    await fill(me, { Name: 'other', Servers: '127.0.0.1:1', 'People bind as': '{user}@example.org' }, 'Add it', 'What is other for?');
    await go(me, 'Cancel', 'How it is asked');
    await go(me, 'Edit', 'People bind as');
    await fill(me, { Servers: '127.0.0.1:1\n127.0.0.1:2' }, 'Save', '127.0.0.1:2');
    await fill(me, { Name: 'jo', Password: PASSWORD }, 'Test', 'Not accepted', 'directory');
    await go(me, 'Mail server', 'What sends your mail?', 'no-mail-server');
    const account = { Account: 'mfa', 'Its password': 'a mail password', Sender: 'mfa@example.org', 'Send a test mail to': 'jo@example.org' };
    await fill(me, { 'SMTP server': '127.0.0.1', Port: '1', ...account }, 'Save', 'the test mail did not get through', 'a-test-mail-fails');
    assert.equal(await me.page.$eval('#post-password', (box) => box.value), 'a mail password');
    await go(me, 'Cancel', 'has not taken the last message', 'mail-server');
    await go(me, 'Remove mail', 'The nodes forget it');
    await go(me, 'Remove it', 'mail is removed');
    await go(me, 'Texts and calls', 'Delivery by country', 'providers');
    await go(me, 'Texts by HTTP', 'It takes the number and the text', 'add-a-provider');
    await go(me, 'Cancel', 'Delivery by country');
    await go(me, 'Alerts by webhook', 'It is kept as a secret');
    await fill(me, { Name: 'chat', Address: 'http://127.0.0.1:1/hush' }, 'Add it', 'Test it now');
    await go(me, 'Test chat', 'Test: chat');
    await go(me, 'Send', 'It did not get through');
    await go(me, 'Settings', 'Name and look');
    await go(me, 'Alerts and logs', 'Test the alerts', 'settings-for-alerts');
    await go(me, 'Test the alerts', 'PagerDuty opens an incident');
    await go(me, 'Send a test alert', 'Not sent to the webhook chat');
    await go(me, 'Texts and calls', 'Delivery by country');
    await go(me, 'Remove chat', 'The nodes forget it');
    await go(me, 'Remove it', 'chat is removed');
  },

  async 'a mail is seen before it goes out'(scene) {
    const { me } = scene;
    await go(me, 'Settings', 'Name and look');
    await go(me, 'Mails', 'Set up two-step verification', 'mails');
    // From the top, the keyboard would stop at the section "Mail server".
    await me.reach('Language');
    await me.back();
    await me.choose('Mail', 'The PIN was changed');
    await me.choose('Language', 'Deutsch');
    await go(me, 'Show', 'Die PIN Ihres Kontos jo wurde geändert');
    assert.match(await me.page.evaluate(() => document.querySelector('iframe').contentDocument.body.innerText), /Das war ich nicht/);
    await open(scene, 'people/named/nothing/invite');
    await me.see('Reminders follow');
    await me.look('invitation-for-a-chosen-time');
  },

  async 'settings: change, review, apply, roll back'({ me, company }) {
    const minutes = () => company.run('settings', 'get', 'lockout.minutes').trim();
    await go(me, 'Settings', 'Name and look', 'settings');
    await go(me, 'Lock-out and fraud', 'A lock lasts', 'settings-for-locks');
    await me.page.$eval('[name="lockout.minutes"]', (box) => { box.value = '45'; });
    await go(me, 'Review and apply', 'Nothing is changed yet', 'review-of-a-change');
    company.run('settings', 'set', 'portal.help', 'somebody was quicker');
    await go(me, 'Apply', 'somebody has changed a setting meanwhile');
    assert.equal(minutes(), '15');
    await go(me, 'Apply', 'The change is in force');
    await go(me, 'History', 'A lock lasts: the default → 45 minutes', 'history-of-the-settings');
    assert.equal(minutes(), '45');
    await go(me, 'Roll back', 'These changes are undone');
    await me.press('Roll back');
    await me.see('It is rolled back');
    assert.equal(minutes(), '15');
  },

  async 'administrators and audit'({ me, company }) {
    company.run('user', 'add', 'seller', '--group', 'sales');
    await go(me, 'Administrators', 'Keys of programs', 'administrators');
    await go(me, 'Give a role', 'For whom');
    await me.type('Search: Person', 'bob');
    await me.strike('Enter');
    await until(() => me.text(), async () => (await me.read('.found label').catch(() => [])).length === 1);
    await (await me.page.$('input[type=radio][value=bob]')).click();
    await me.press('Only the people of some groups');
    await me.press('sales');
    await go(me, 'Give it', 'bob has the role helpdesk');
    await go(me, 'Take it away from bob', 'It allows nothing any more');
    await go(me, 'Take it away', 'bob does not have the role');
    await go(me, 'Audit', 'Check the record', 'audit');
    await me.see('Gave the role helpdesk for the groups “sales”.');
    await go(me, 'Check the record', 'Nothing was changed or removed');
  },

  async nodes({ me }) {
    await go(me, 'Sites and nodes', 'Name the site of node-1, node-2 and node-3', 'nodes');
    await go(me, 'node-2', 'round trip are measured from node', 'node');
    await go(me, 'Drain node-2', 'node-2 is out of service');
    // The next page may come from a node that hears of it a second later.
    await until(() => me.text(), () => me.sees(1_000, 'Drained').catch(() => me.page.reload().then(() => false)));
    await go(me, 'node-2', 'Cluster certificate ends');
    await until(() => me.text(), () => me.sees(1_000, 'Back into service').catch(() => me.page.reload().then(() => false)));
    await go(me, 'Back into service node-2', 'node-2 is in service again');
    await go(me, 'Add a node', 'What is it?');
    await go(me, 'Show the command', 'watchword join 127.0.0.1', 'add-a-node');
    await go(me, 'Back to the nodes', 'Join tokens');
    await go(me, 'Revoke', 'admits no node any more');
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
    await go(me, 'See the nodes', 'Without a site');
    await go(me, 'node-1', 'Node 1, a full node');
    await go(me, 'Replace node-1', 'leaves the cluster for ever', 'replace-a-node');
    await go(me, 'Replace node-1', 'watchword join 127.0.0.1');
  },
};
