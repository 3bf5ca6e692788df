// Passkeys that come first or sign in alone, and remembered browsers, with Chromium's virtual authenticators. travel.js says
// how to run it.
const assert = require('assert/strict');
const { byCall, choose, home, signIn, signInAgain } = require('./steps.js');
const { until } = require('./person.js');
const { travel } = require('./travel.js');

/** A phone that syncs its passkeys. */
const PHONE = { transport: 'internal', hasResidentKey: true, defaultBackupEligibility: true, defaultBackupState: true };
const TICK = 'Remember this browser for 30 days';

const send = ({ devtools, authenticatorId }, command, more) => devtools.send(`WebAuthn.${command}`, { authenticatorId, ...more });
const attempts = (company) => JSON.parse(company.run('sign-ins', '--format', 'json'));
const browsers = (company) => JSON.parse(company.run('user', 'browser', 'list', company.newcomer.name, '--format', 'json'));
const open = ({ me, company }, page = '') => me.open(`${company.url}/MultiFactorAuth/${page}`);

async function usePasskey(me) {
  await me.see('Use your passkey');
  await me.press('Use a passkey');
}

async function signOut(me) {
  await me.press('Sign out');
  await me.see('Manage your sign-in methods');
}

async function typePassword(me, password) {
  await me.see('Enter your password');
  await me.type('Password', password);
  await me.press('Continue');
}

/** Signs in with the password and the passkey, and ticks the box. */
async function remember({ me, company }) {
  await me.see(TICK);
  await me.press(TICK);
  await me.look('remember');
  await usePasskey(me);
  await home(me);
  assert.equal(browsers(company).length, 1);
}

/** Wants to add a method, and is asked for a factor first. */
async function confirmChange(scene) {
  const { me } = scene;
  await me.press('Add a method');
  await until(async () => `nothing is confirmed at ${me.page.url()}`, async () => me.page.url().includes('/confirm'));
  await open(scene);
  await home(me);
}

travel({
  async 'the name field offers a passkey, and the password follows'(scene) {
    const { me, company } = scene;
    scene.device = await me.passkeys(PHONE);
    await open(scene);
    await signIn(me, company.newcomer);
    await choose(me, 'Passkey');
    await me.see('Name (optional)');
    await me.press('Create passkey');
    await usePasskey(me);
    await me.see('is ready to use');
    await signOut(me);
    assert.equal(await me.page.$eval('#username', (field) => field.autocomplete), 'username webauthn');
    await me.pickPasskey();
    await typePassword(me, 'wrong');
    await me.see('is incorrect');
    await me.look('password-after-passkey');
    assert.equal(await me.page.$eval('#username', (field) => field.value), company.newcomer.name);
    await typePassword(me, company.newcomer.password);
    await home(me);
  },

  async 'an administrator allows a passkey alone and remembered browsers'({ me, company }) {
    company.run('admin', 'add', company.newcomer.name, '--role', 'owner');
    await me.open(`${company.url}/admin/applications/named/portal/edit`);
    await me.pickPasskey();
    await typePassword(me, company.newcomer.password);
    await me.see('Sign-in options');
    await me.press('Allow passwordless sign-in');
    await me.type('Remember browsers for', '30');
    await me.look('policy');
    await me.press('Save');
    await me.see('30 days');
    assert.match(company.run('application', 'show', 'portal'), /passwordless sign-in +yes/);
  },

  async 'a passkey alone signs in, and changes nothing without another touch'(scene) {
    const { me, company } = scene;
    await open(scene);
    await me.see('Sign in with a passkey');
    await me.look('sign-in-with-passkey');
    await me.pickPasskey();
    await home(me);
    assert.match(attempts(company).at(-1).reason, /^passkey \w+ alone$/);
    await confirmChange(scene);
    await signOut(me);
    await me.see('Sign in with a passkey');
    await me.press('Sign in with a passkey');
    await home(me);
  },

  async 'a page that was open for an hour gets a new question'({ me }) {
    await signOut(me);
    await me.see('Sign in with a passkey');
    const renewed = me.page.waitForResponse((response) => response.url().endsWith('/question'));
    await me.page.evaluate(() => { const { now } = Date; Date.now = () => now() + 3_600_000; });
    await renewed;
    await me.pickPasskey();
    await home(me);
  },

  async 'a blocked person is told, and a dialog that fails costs nothing'(scene) {
    const { me, company, device } = scene;
    await signOut(me);
    company.run('user', 'block', company.newcomer.name, '--reason', 'on leave');
    await me.pickPasskey();
    await me.see('You cannot sign in at the moment');
    await me.look('refused');
    company.run('user', 'unblock', company.newcomer.name);
    await send(device, 'setUserVerified', { isUserVerified: false });
    await me.see('Sign in with a passkey');
    await me.press('Sign in with a passkey');
    await me.see('No passkey was used');
    await send(device, 'setUserVerified', { isUserVerified: true });
  },

  async 'a remembered browser needs only the password, and changes nothing without a factor'(scene) {
    const { me, company } = scene;
    await signIn(me, company.newcomer);
    await remember(scene);
    await signOut(me);
    await signIn(me, { ...company.newcomer, password: 'wrong' });
    await me.see('is incorrect');
    await signIn(me, company.newcomer);
    await home(me);
    await me.see('Remembered browser');
    await confirmChange(scene);
    const other = await scene.person();
    await open({ me: other, company });
    await signIn(other, company.newcomer);
    await other.see('Use your passkey');
  },

  async 'the person removes the browser'(scene) {
    const { me } = scene;
    await me.press('Remembered browsers');
    await me.see('This browser');
    assert.deepEqual(await me.read('.rows strong'), ['Chrome on Linux']);
    await me.look('remembered-browsers');
    await me.press('Remove');
    await me.see('No browsers are remembered');
    await signInAgain(scene);
    await me.see(TICK);
    assert.equal(await me.page.$eval('[data-remember]', (box) => box.checked), false);
  },

  async 'the help desk ends it, by the console or by a command'(scene) {
    const { me, company } = scene;
    await remember(scene);
    await me.open(`${company.url}/admin/people/named/${company.newcomer.name}`);
    // The block has ended the session in the console.
    await me.pickPasskey();
    await typePassword(me, company.newcomer.password);
    await me.see('Remembered browsers');
    await me.look('help-desk');
    await me.press('Revoke Chrome');
    await me.see('will be prompted for MFA in that browser again');
    await open(scene);
    await home(me);
    await signInAgain(scene);
    await remember(scene);
    company.run('user', 'browser', 'forget', company.newcomer.name);
    assert.deepEqual(browsers(company), []);
    assert.match(company.run('audit'), /browser\.remember[^]*browser\.forget/);
  },

  async 'a tick counts while the page waits for a call'(scene) {
    const { me, company } = scene;
    company.run('method', 'add', company.newcomer.name, 'phone', '--number', '+442079460123', '--by', 'call');
    company.run('user', 'edit', company.newcomer.name, '--method', 'call');
    await signOut(me);
    await byCall(scene, async () => {
      await signIn(me, company.newcomer);
      await me.see(TICK);
      await me.press(TICK);
    });
    await home(me);
    assert.equal(browsers(company).length, 1);
  },

  async 'a passkey that was removed ends the browser, and the page names the cause'(scene) {
    const { me, company } = scene;
    const { devices } = JSON.parse(company.run('user', 'show', company.newcomer.name, '--format', 'json'));
    await signOut(me);
    company.run('method', 'revoke', devices.find(({ kind }) => kind === 'passkey').id, '--yes');
    assert.deepEqual(browsers(company), []);
    await me.pickPasskey();
    await me.see('This passkey is not registered here');
    await me.look('unknown-passkey');
  },
});
