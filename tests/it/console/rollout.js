// A rollout in three waves, the move from SMS to passkeys, a guest and a merger. It needs the two directories that
// rollout.rs starts. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const http = require('http');
const path = require('path');
const { inbox, part, startMailServer } = require('../portal/inbox.js');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { byText, choose } = require('../portal/steps.js');
const { travel } = require('../portal/travel.js');
const { atGateway, go, open, signIn } = require('./steps.js');

const { FIRST_DIRECTORY, SECOND_DIRECTORY, AUTHORITY, READER, READER_PASSWORD } = process.env;
const WAVES = [['Wave 1', 'sales', 7], ['Wave 2', 'field', 14], ['Wave 3', 'warehouse', 21]];
const NUMBERS = { ana: '+447400123451', cem: '+447400123452', dora: '+447400123453' };
const READY = 'is ready to use';
const folder = process.argv[4] ?? process.env.WATCHWORD_PICTURES;

const passwordOf = (name) => `the password of ${name}`;
const inDays = (days) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
const campaign = (company, name) => JSON.parse(company.run('campaign', 'show', name, '--format', 'json'));

/** Counts what the administrator presses, and the fields that she fills in. */
function count(me) {
  const effort = { clicks: 0, fields: 0 };
  for (const [action, kind] of [['press', 'clicks'], ['type', 'fields'], ['choose', 'fields']]) {
    const act = me[action].bind(me);
    me[action] = (...words) => { effort[kind] += 1; return act(...words); };
  }
  return effort;
}

function report({ effort }, job) {
  console.log(`${job}: ${effort.clicks} clicks and ${effort.fields} fields`);
  Object.assign(effort, { clicks: 0, fields: 0 });
}

/** How a date is typed depends on the browser's language. */
function setDate({ me, effort }, name, date) {
  effort.fields += 1;
  return me.page.$eval(`input[name=${name}]`, (input, value) => { input.value = value; }, date);
}

function connect(company, name, server) {
  const secret = company.write('reader.secret', READER_PASSWORD);
  company.run('directory', 'connect', 'example.org', '--name', name, '--server', server, '--ca-file', AUTHORITY, '--account', READER, '--account-password-file', secret);
  company.run('sync', 'add', name, '--every', '24h');
  company.run('sync', 'rule', 'add', name, '--everybody');
  company.run('sync', 'run', name);
}

async function mailTo(address, words) {
  const texts = () => inbox.filter((mail) => mail.includes(`To: ${address}`) || mail.includes(`<${address}>`)).map((mail) => String(part(mail, 'text/plain')));
  return until(async () => `no "${words}" for ${address} in ${texts()}`, async () => texts().find((text) => text.replace(/\s+/g, ' ').includes(words)));
}

async function typePassword(user, name, password = passwordOf(name)) {
  await user.see('Password');
  await user.type('Username', name);
  await user.type('Password', password);
  await user.press('Continue');
}

async function enrolBySms(scene, name, link) {
  const user = await scene.person();
  await user.open(link);
  await user.see('First, sign in with your password');
  await typePassword(user, name);
  await user.see('Your organisation asks you to set up');
  await user.look('first-method');
  await choose(user, 'Text message');
  await user.see('number');
  await user.page.type('input[name=number]', NUMBERS[name]);
  await byText({ ...scene, me: user }, () => user.page.keyboard.press('Enter'));
  await user.see(READY, 'Recovery codes');
}

/** From the sign-in form of the portal to the application. */
async function addPasskey(scene, user, name) {
  await byText({ ...scene, me: user }, () => typePassword(user, name));
  await createPasskey(user);
}

async function createPasskey(user) {
  await user.see('Stops working:');
  await user.look('wanted-method');
  await choose(user, 'Passkey');
  await user.see('Name (optional)');
  await user.press('Create passkey');
  await user.see('Use your passkey');
  await user.press('Use a passkey');
  await user.see(READY, 'Recovery codes');
}

travel({
  async 'a directory, a mail server and a wiki are connected'(scene) {
    const { me, company } = scene;
    await startMailServer(company);
    connect(company, 'corp', FIRST_DIRECTORY);
    for (const [, group] of WAVES) company.run('group', 'sync', 'corp', group);
    company.run('sync', 'run', 'corp');
    for (const name of ['portal', 'demo']) company.run('application', 'edit', name, '--first-factor', 'user-source');
    const wiki = http.createServer((_, response) => response.end('Welcome to the wiki')).listen(0, '127.0.0.1');
    await new Promise((resolve) => { wiki.once('listening', resolve); });
    const back = `http://localhost:${wiki.address().port}/back`;
    company.run('application', 'add', 'oidc', 'wiki', '--redirect-uri', back);
    company.run('application', 'add', 'oidc', 'payroll', '--redirect-uri', 'https://payroll.example.org/back');
    scene.wiki = `${company.url}/sso/oidc/authorize?response_type=code&scope=openid&client_id=wiki&redirect_uri=${back}`;
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open(scene, '');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('Recent sign-ins');
    scene.effort = count(me);
  },

  async 'three waves get their own deadlines'(scene) {
    const { me, company } = scene;
    assert.ok(!atGateway(company, 'ana', passwordOf('ana')));
    for (const [name, group, days] of WAVES) {
      await go(me, 'Campaigns', 'A campaign invites users');
      await go(me, 'Add campaign', 'Time between reminders');
      await me.type('Name', name);
      await me.press('Selected groups');
      await me.press(group);
      await me.press('demo');
      await setDate(scene, 'deadline', inDays(days));
      await go(me, 'Preview', 'Preview: not saved yet', 'campaign-preview');
      await go(me, 'Save campaign', 'Campaign added');
      assert.equal(campaign(company, name).deadline_date, inDays(days));
    }
    await me.page.$eval('form[action$=letters]', (form) => form.addEventListener('submit', async (event) => {
      event.preventDefault();
      globalThis.letters = await (await fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form)) })).text();
    }));
    await me.press('Download letters');
    scene.letters = await until(async () => 'no letters', () => me.page.evaluate(() => globalThis.letters));
    report(scene, 'three waves with letters');
    assert.ok(atGateway(company, 'ana', passwordOf('ana')));
  },

  async 'users enrol from an email or a letter'(scene) {
    const { me, company } = scene;
    for (const name of ['ana', 'cem']) {
      const [link] = (await mailTo(`${name}@example.org`, 'a second step')).match(/http\S+#\S+/);
      await enrolBySms(scene, name, link);
    }
    const paper = await scene.browser.person();
    await paper.page.setContent(scene.letters);
    if (folder) await paper.page.pdf({ path: path.join(folder, 'letters.pdf'), format: 'A4' });
    const [, code] = (await paper.text()).match(/enter the code (\S+)\./);
    await enrolBySms(scene, 'dora', `${company.url}/MultiFactorAuth/invitation#${code}`);
    assert.deepEqual(WAVES.map(([name]) => campaign(company, name).remaining), [0, 0, 0]);
    await open(scene, 'campaigns');
    await me.look('campaigns');
  },

  async 'SMS is retired for passkeys'(scene) {
    const { me } = scene;
    await go(me, 'Add campaign', 'Time between reminders');
    await me.type('Name', 'Retire SMS');
    await me.press('Selected groups');
    for (const [, group] of WAVES) await me.press(group);
    await me.press('Retire a method');
    await me.press('Passkey');
    await setDate(scene, 'deadline', inDays(30));
    await me.type('Message', 'Questions? Call extension 4711.');
    await go(me, 'Preview', 'Preview: not saved yet', 'retirement-preview');
    assert.match(await me.text(), /demo/);
    await go(me, 'Save campaign', 'Campaign added');
    await mailTo('ana@example.org', 'Call extension 4711');

    const ana = await scene.person();
    await ana.passkeys({ hasResidentKey: true });
    await ana.open(scene.wiki);
    await byText({ ...scene, me: ana }, () => typePassword(ana, 'ana'));
    await ana.see('Call extension 4711');
    await ana.look('prompt');
    await ana.press('Set it up now');
    await addPasskey(scene, ana, 'ana');
    await ana.open(`${scene.company.url}/MultiFactorAuth/`);
    await ana.see('Your applications');
    await ana.look('portal');

    const cem = await scene.person();
    await cem.open(scene.wiki);
    await byText({ ...scene, me: cem }, () => typePassword(cem, 'cem'));
    await cem.see('Call extension 4711');
    await go(cem, 'Not now', 'Welcome to the wiki');
    await open(scene, 'campaigns/named/Retire%20SMS');
    await me.look('campaign');
    await go(me, 'Send reminder', 'The reminder goes to');
    await go(me, 'Send reminder', 'A reminder is being sent');
    await open(scene, '');
    await me.see('Retire SMS');
    await me.look('overview');
  },

  async 'after the deadline, the stragglers must set up a passkey first'(scene) {
    const { me, company } = scene;
    // The console takes only whole days.
    company.run('campaign', 'edit', 'Retire SMS', '--deadline', new Date(Date.now() + 3_000).toISOString());
    await until(async () => 'it is not overdue', async () => campaign(company, 'Retire SMS').state === 'overdue');
    for (const name of ['cem', 'dora']) {
      const user = await scene.person();
      await user.passkeys({ hasResidentKey: true });
      await user.open(scene.wiki);
      await typePassword(user, name);
      await user.see('Set it up now');
      await user.look('after-the-deadline');
      await byText({ ...scene, me: user }, () => user.press('Set it up now'));
      await createPasskey(user);
    }
    await open(scene, 'campaigns/named/Retire%20SMS');
    await me.see('completed');
    await go(me, 'Users', 'Paste a list', 'users');
    await me.choose('Method', 'SMS');
    await go(me, 'Apply filters', 'Dora');
    await me.choose('Action', 'Remove methods');
    await me.choose('Apply to', 'All');
    await me.page.focus('#bulk button');
    await go(me, 'Apply', "Also remove a user's last method", 'remove-methods');
    await go(me, 'Continue', 'The matching methods will be removed', 'bulk-preview');
    await go(me, 'Apply to', 'Completed for');
    report(scene, 'SMS to passkeys');
    assert.doesNotMatch(company.run('user', 'list', '--source', 'corp'), /text/);
  },

  async 'names from HR are blocked, and a note says why'(scene) {
    const { me, company } = scene;
    await open(scene, 'people?more=yes');
    await me.look('more-filters');
    await go(me, 'Paste a list', 'One user per line');
    await me.page.$eval('textarea', (box) => { box.value = 'Name\tDepartment\n\nCem Demir\tField\ndora\nNo Body\n'; });
    await go(me, 'Find users', '1 line not matched', 'pasted-list');
    await me.choose('Action', 'Block');
    await go(me, 'Apply to selected users', 'until the block ends');
    await me.type('Reason', 'HR-1234');
    await go(me, 'Continue', 'Completed for 2 users');
    company.run('user', 'note', 'cem', 'Ticket 4711');
    company.run('user', 'hold', 'cem', '--reason', 'parental leave');
    await open(scene, 'people/named/cem');
    await me.see('On hold');
    await me.look('user');
    await open(scene, 'people?find=a');
    await me.look('search');
    await open(scene, 'applications/named/wiki');
    await me.look('application');
  },

  async 'a guest chooses a password'(scene) {
    const { me, company } = scene;
    company.run('user', 'add', 'kim', '--mail', 'kim@partner.example', '--valid-until', inDays(14));
    await open(scene, 'people/named/kim');
    await go(me, 'Invite as guest', 'Invitation sent');
    const [link] = (await mailTo('kim@partner.example', 'choose your password')).match(/http\S+#\S+/);
    const kim = await scene.person();
    await kim.open(link);
    await kim.see('Choose a password');
    await kim.look('guest');
    await kim.type('New password', 'tangerine harbour 41');
    await kim.type('Confirm new password', 'tangerine harbour 41');
    await go(kim, 'Continue', 'First, sign in with your password');
    await typePassword(kim, 'kim', 'tangerine harbour 41');
    await kim.see('Choose a method');
  },

  async 'a namesake from a second directory signs in with her own password'(scene) {
    const { me, company } = scene;
    connect(company, 'acme', SECOND_DIRECTORY);
    await open(scene, 'directories/source/acme');
    await go(me, 'Resolve namesakes', 'The username ana belongs to', 'namesakes');
    await go(me, 'Save and sync', 'Usernames saved');
    await until(async () => 'she is not added', async () => company.run('user', 'show', 'ana.acme'));
    company.run('application', 'edit', 'demo', '--second-factor', 'none');
    const passwords = [passwordOf('ana'), 'her own password'];
    assert.deepEqual(passwords.map((password) => atGateway(company, 'ana', password)), [true, false]);
    assert.deepEqual(passwords.map((password) => atGateway(company, 'ana.acme', password)), [false, true]);
  },
});
