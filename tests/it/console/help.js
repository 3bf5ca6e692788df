// What a help desk does all day. Each task takes as many clicks as there are calls of `go`.
const assert = require('assert/strict');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { pressUntil } = require('../portal/steps.js');
const { KEY, PASSWORD, atGateway, find, go, open, signIn, withPolicy } = require('./steps.js');

// No two tokens can have the same key.
const keyOf = (name) => name.toUpperCase().replace(/[^A-Z]/g, 'X').padEnd(16, 'A').slice(0, 16) + KEY.slice(16);
const typed = (name, counter) => `${PASSWORD},${passcode(keyOf(name), counter)}`;
const step = () => Math.floor(Date.now() / 30_000);

/** Why somebody cannot sign in: how it comes about, and the words that the user's page must say. */
const CAUSES = {
  clock: [(company) => atGateway(company, 'clock', typed('clock', step() + 16)), 'out of sync. Resync the token'],
  password: [(company) => atGateway(company, 'password', 'wrong,123456'), 'Incorrect password: 1 time'],
  twice: [(company) => atGateway(company, 'twice', typed('twice', 0)) && atGateway(company, 'twice', typed('twice', 0)), 'Each passcode can be used only once'],
  lock: [(company) => [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].some((n) => atGateway(company, 'lock', `${PASSWORD},00000${n}`)), 'Verify the caller before unlocking'],
  nothing: [(company) => atGateway(company, 'nothing', PASSWORD), 'Send an invitation so the user'],
  off: [(company) => company.run('user', 'disable', 'off') && false, 'An administrator can enable the account'],
  block: [(company) => company.run('user', 'block', 'block', '--reason', 'laptop stolen') && false, 'laptop stolen'],
  factor: [(company) => withPolicy(company, ['--second-factor', 'app'], () => atGateway(company, 'factor', typed('factor', 0))), "None of the user's methods is allowed"],
};

/** The same for causes that are not the user's own, with the words of the Alerts page. */
const OUTAGES = {
  directory: [(company) => withPolicy(company, ['--first-factor', 'corp', '--timeout', '5s'], () => atGateway(company, 'directory', typed('directory', 0), { seconds: '2' })), 'Directory "corp" did not respond'],
  secret: [(company) => atGateway(company, 'secret', typed('secret', 0), { secret: 'the-old-secret', seconds: '0.5' }), 'the shared secret does not match'],
};

/** The code of an invitation, which the page shows. */
const codeOf = async (me) => (await me.read('.secret code'))[0];

/** Sets the app up on a new phone. */
async function setUp({ browser, company }, code) {
  const phone = await browser.person();
  await phone.open(`${company.url}/MultiFactorAuthMobile/#${code}`);
  await pressUntil(phone, 'Activate', 'This phone is set up');
  return phone;
}

module.exports = {
  async 'a link leads through the sign-in'(scene) {
    const { me, company } = scene;
    const rows = ['desk', ...Object.keys({ ...CAUSES, ...OUTAGES })].map((name) => {
      const keys = { clock: `,${keyOf(name)}`, nothing: ',' }[name] ?? `${keyOf(name)},`;
      return `${name},${PASSWORD},staff,${name}@example.org,${keys}\n`;
    });
    company.run('user', 'import', company.write('staff.csv', `username,password,groups,mail,hotp_key,totp_key\n${rows.join('')}`));
    company.run('admin', 'add', 'desk', '--role', 'helpdesk');
    company.run('directory', 'add', 'ldap', 'corp', '--server', 'ldaps://127.0.0.1:1', '--template', '{user}@example.org');
    await open(scene, 'people?status=unenrolled');
    await signIn(me, 'desk', PASSWORD, passcode(keyOf('desk'), 0));
    await me.see('Not enrolled: 3 users');
    await me.look('people-without-a-method');
    assert.deepEqual(await me.read('nav a'), ['Overview', 'Users', 'Groups', 'Campaigns', 'Hardware tokens', 'Sign-in log', 'Reports', 'Alerts', 'Outbox', 'Help']);
  },

  async 'why can this person not sign in?'(scene) {
    for (const [name, [cause, words]] of Object.entries(CAUSES)) {
      assert.equal(cause(scene.company), false, name);
      await find(scene, name === 'lock' ? 'LOCK@example.org' : name);
      await scene.me.see(words);
      if (name === 'lock') await scene.me.look('person-lock');
    }
    for (const [name, [cause, words]] of Object.entries(OUTAGES)) {
      assert.equal(cause(scene.company), false, name);
      await open(scene, 'alerts');
      await scene.me.see(words);
    }
    await scene.me.look('alerts');
    await open(scene, '');
    await scene.me.see('3 active alerts');
    await scene.me.look('overview-of-a-help-desk');
    await go(scene.me, 'Locked out', 'Locked out: 1 user');
  },

  async 'the details of a sign-in'(scene) {
    const { me } = scene;
    await find(scene, 'password');
    await go(me, 'View details', 'Sign-in details', 'sign-in-details');
    assert.match((await me.read('main tr')).join('\n'), /Primary authentication\s*Denied\s*Incorrect password/);
  },

  async 'unlock, and resync a token'(scene) {
    const { me, company } = scene;
    await find(scene, 'lock');
    company.run('user', 'block', 'lock', '--reason', 'came in between');
    await go(me, 'Unlock', 'came in between');
    await go(me, 'Unblock', 'The user can sign in again');
    assert.ok(atGateway(company, 'lock', typed('lock', 0)));
    await find(scene, 'clock');
    await go(me, 'Resync', 'two consecutive passcodes', 'resync');
    const now = step() + 16;
    await me.type('Current passcode', passcode(keyOf('clock'), now - 1));
    await me.type('Next passcode', '000000');
    await me.page.keyboard.press('Enter');
    await me.page.waitForSelector('[role=alert]');
    await me.type('Next passcode', `${passcode(keyOf('clock'), now)}\n`);
    await me.see('clock drift: 8 min ahead', 'clock drift: 7 min ahead');
  },

  async 'let in without the phone'(scene) {
    const { me, company } = scene;
    await find(scene, 'password');
    await go(me, 'More actions', 'Grant one-time bypass', 'more-actions');
    await go(me, 'Grant one-time bypass', "Verify the caller's identity first", 'bypass');
    await go(me, 'Grant one-time bypass', 'One-time bypass active until');
    assert.deepEqual([1, 2].map(() => atGateway(company, 'password', PASSWORD)), [true, false]);
  },

  async 'invite, and verify the caller'(scene) {
    const { me } = scene;
    await find(scene, 'nothing');
    await go(me, 'Send invitation', 'read them this code');
    await find(scene, 'nothing');
    await me.look('invited');
    await go(me, 'Revoke invitation', 'Send an invitation so the user');
    await go(me, 'Send invitation', 'read them this code', 'invitation');
    const code = await codeOf(me);
    await find(scene, 'nothing');
    scene.phone = await setUp(scene, code);
    await me.page.bringToFront();
    await go(me, 'Revoke invitation', 'No changes made: the invitation was already used');
    scene.company.run('user', 'block', 'nothing', '--reason', 'who is it?');
    for (const [isRight, verdict] of [[false, 'Verification failed'], [true, 'Caller verified']]) {
      await find(scene, 'nothing');
      await go(me, 'Verify caller', 'Ask the caller to enter this number', 'verify-caller');
      const [number] = await me.read('.big');
      await scene.phone.page.bringToFront();
      await scene.phone.see('Are you speaking to desk from the help desk?');
      await scene.phone.type('Number on', isRight ? number : String(number === '99' ? 10 : Number(number) + 1));
      await pressUntil(scene.phone, 'Approve', 'No sign-in requests');
      await me.page.bringToFront();
      if (!me.hasScript) await me.press('Refresh');
      await me.see(verdict);
    }
    await me.page.reload();
    await me.see('Confirmed');
    assert.doesNotMatch(await me.text(), /continued/i);
    await me.look('verified');
    await go(me, 'Unblock', 'The user can sign in again');
  },

  async 'a new phone'(scene) {
    const { me, phone: old } = scene;
    await find(scene, 'nothing');
    await go(me, 'More actions', 'Replace phone');
    await go(me, 'Replace phone', 'The old phone remains active until enrolment is complete', 'replace-phone');
    await go(me, 'Send link', 'The old phone will be deactivated when');
    await old.page.reload();
    await old.see('No sign-in requests');
    await (await setUp(scene, await codeOf(me))).page.close();
    await old.page.reload();
    await old.see('This phone was removed');
    await old.page.close();
  },

  async 'give a token, and block'(scene) {
    const { me, company } = scene;
    company.run('method', 'import', company.write('tokens.csv', `serial,hotp_key\n4711,${keyOf('nothing')}\n`));
    await find(scene, 'nothing');
    await go(me, 'Assign hardware token', 'Select an unassigned token', 'give-a-token');
    await me.press('4711');
    await go(me, 'Assign token', 'Hardware token 4711');
    assert.ok(atGateway(company, 'nothing', typed('nothing', 0)));
    await go(me, 'Block', 'All sign-ins will be denied until');
    await me.type('Reason', 'token left in a train\n');
    await me.see('User blocked.');
    assert.ok(!atGateway(company, 'nothing', typed('nothing', 1)));
    await go(me, 'Verify caller', 'Ask the caller to enter this number');
    await go(me, 'Use another method', 'Verify by passcode');
    await me.type('Passcode', '000000');
    await go(me, 'Verify passcode', 'Verification failed: wrong passcode', 'verify-by-code');
    await me.type('Passcode', typed('nothing', 1).slice(-6));
    await go(me, 'Verify passcode', 'Caller verified');
    await go(me, 'Unblock', 'The user can sign in again');
  },

  // A node records it about 25 seconds after the application's timeout, so this comes late.
  async 'a sign-in during an outage is listed'(scene) {
    const { me } = scene;
    await find(scene, 'directory');
    await until(() => me.text(), () => me.page.reload().then(() => me.sees(1_000, 'Directory unavailable')));
    assert.match((await me.read('main tr')).join('\n'), /Incomplete\s*Directory unavailable/);
  },

  // The button is there only where console and portal share an address, as they do in the demo.
  async 'the portal asks for no second sign-in'(scene) {
    const { me, company } = scene;
    await open(scene, '');
    await go(me, 'My account', 'Use these methods to verify your identity');
    assert.equal(me.page.url(), `${company.url}/MultiFactorAuth/`);
  },

  async 'test a text'(scene) {
    const { me, company } = scene;
    await find(scene, '020 7946 0123');
    const before = company.said.length;
    await go(me, 'Test', 'Test sent', 'test-a-text');
    await company.hear(before, /text to \+442079460123/);
    await open(scene, 'settings');
    await me.see('You do not have access to this page');
    await go(me, 'Sign out', 'This console is for');
  },
};
