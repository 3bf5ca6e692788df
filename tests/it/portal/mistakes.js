// Mistakes at the second factor, and double clicks on a slow line. travel.js says how to run it.
const assert = require('assert/strict');
const { passcode } = require('./passcode.js');
const { add, approve, choose, connect, goOn, home, pressUntil, signIn, signInAgain, useAnotherWay } = require('./steps.js');
const { kind, travel } = require('./travel.js');

const WORKS = 'Your new sign-in method is ready to use';
const TEXTED = 'Enter the code from the text';
const CODE = /text to \S+: (\d{6}) is your/g;
/** The key of RFC 4226, appendix D. */
const TOKEN_KEY = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';

const texts = (company) => [...company.said.matchAll(CODE)].map(([, code]) => code);
const failures = (company) => Number(company.run('user', 'show', company.newcomer.name).match(/(\d+) passcodes?/)[1]);
const value = (me, selector) => me.page.$eval(selector, (field) => field.value);
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

/** Does something that sends one text, and returns its code. */
async function oneText({ me, company }, act) {
  const [from, before] = [company.said.length, texts(company).length];
  await act();
  await company.hear(from, CODE);
  await me.see(TEXTED);
  assert.equal(texts(company).length, before + 1);
  return texts(company).at(-1);
}

/** Clicks twice, on a line where the first answer takes longer than the hand. */
async function doubleClick(me, button = '.card .actions button') {
  await me.page.bringToFront();
  const { x, y } = await (await me.page.$(button)).clickablePoint();
  await me.page.emulateNetworkConditions({ download: -1, upload: -1, latency: 500 });
  const arrived = me.arrival();
  const first = me.page.mouse.click(x, y);
  await Promise.all([first.then(() => pause(200)).then(() => me.page.mouse.click(x, y)), arrived]);
  await me.page.emulateNetworkConditions(null);
}

const journeys = {
  async 'a typo in the code for a new number costs no new text'(scene) {
    const { me, company } = scene;
    await me.open(company.url);
    await signIn(me, company.newcomer);
    await choose(me, 'Text message');
    await me.see('Enter your phone number');
    await me.type('Phone number', '020 7946 0199');
    const code = await oneText(scene, () => me.press('Send code'));
    await me.type('The code that we sent', code.slice(1));
    await me.press('Continue');
    await me.see('That code is not right');
    await me.look('typo-in-a-new-number');
    assert.equal(await value(me, '#answer'), code.slice(1));
    await me.type('The code that we sent', code);
    await me.press('Continue');
    await me.see(WORKS);
    assert.equal(texts(company).length, 1);
    await me.press('Show codes');
    await me.see('Save your recovery codes');
    scene.codes = await me.read('.codes li');
    await me.press('I have saved them');
    await home(me);
  },

  async 'double clicks send one text, count one guess, and sign in'(scene) {
    const { me, company } = scene;
    await me.press('Sign out');
    await me.see('Manage your sign-in methods');
    await me.type('Username', company.newcomer.name);
    await me.type('Password', company.newcomer.password);
    const code = await oneText(scene, () => doubleClick(me));
    await me.type('The code that we sent', code.slice(1));
    await doubleClick(me);
    await me.see('That code is not right');
    await me.look('mistyped');
    await me.page.reload();
    await me.see('That code is not right');
    assert.equal(failures(company), 1);
    await me.type('The code that we sent', code);
    await doubleClick(me);
    await home(me);
    assert.equal(texts(company).length, 2);
  },

  async 'a new text, a second tab and the back button'(scene) {
    const { me } = scene;
    await oneText(scene, () => signInAgain(scene));
    const other = await me.tab();
    await other.open(me.page.url());
    const code = await oneText(scene, () => Promise.all([me.arrival(), me.press('Send a new code')]));
    await other.type('The code that we sent', code);
    await other.press('Continue');
    await home(other);
    await other.page.goBack();
    await home(other);
    await other.page.close();
    await me.type('The code that we sent', code);
    await me.press('Continue');
    await home(me);
  },

  async 'the last way comes first, and a denied request is sent again'(scene) {
    const { me } = scene;
    await add(me, 'Smartphone');
    await connect(scene);
    await oneText(scene, () => signInAgain(scene));
    await useAnotherWay(me, 'Approve in the app');
    await me.see('Confirm on your phone');
    await me.look('waiting');
    await scene.phone.page.bringToFront();
    await scene.phone.see('This is not me');
    await pressUntil(scene.phone, 'Decline', 'No sign-in requests');
    await goOn(me);
    await me.see('Request denied');
    await me.look('denied');
    await me.press('Send a new request');
    await approve(scene);
    await home(me);
  },

  async 'a recovery code outlasts the request in the app'(scene) {
    const { me, company, codes } = scene;
    company.run('settings', 'set', 'app.seconds', '10');
    await signInAgain(scene);
    await me.see('Confirm on your phone', 'No response');
    await pause(13_000);
    await goOn(me);
    await me.see('No response');
    await me.look('no-response');
    await me.press('Send a new request');
    await me.see('Confirm on your phone');
    await me.press('Lost your phone?');
    await me.see('How do you want to verify your identity?');
    await me.press('Use a recovery code');
    await me.see('Enter a recovery code');
    await pause(11_000);
    await me.type('One of the codes', codes[0].slice(0, -1));
    await me.press('Continue');
    await me.see('That recovery code is not right');
    await me.look('mistyped-recovery-code');
    await me.type('One of the codes', codes[0]);
    await me.press('Continue');
    await home(me);
    company.run('settings', 'set', 'app.seconds', '60');
  },

  async 'a passkey can be the default, and is clicked twice'(scene) {
    const { me } = scene;
    await me.passkeys();
    await add(me, 'Passkey');
    await me.see('Name (optional)');
    await me.press('Create passkey');
    await me.see('Use your passkey');
    await me.press('Use a passkey');
    await me.see(WORKS);
    await me.press('Change Passkey');
    await me.see('Report as lost');
    await me.press('Set as default');
    await home(me);
    await signInAgain(scene);
    await me.see('Use your passkey');
    await me.look('passkey');
    await doubleClick(me, '[data-use-passkey]');
    await home(me);
  },

  async 'the console names a used code and a lock'({ me, company }) {
    const admin = { name: 'token-holder', password: 'correct horse' };
    company.run('user', 'import', company.write('admin.csv', `username,password,hotp_key\n${admin.name},${admin.password},${TOKEN_KEY}\n`));
    company.run('admin', 'add', admin.name, '--role', 'helpdesk');
    const givePassword = async () => {
      await me.open(`${company.url}/admin/sign-in`);
      await me.type('Username', admin.name);
      await me.type('Password', admin.password);
      await me.press('Continue');
      await me.see('Enter your code');
    };
    const enter = async (code, ...said) => {
      await me.type('Code from your authenticator app', code);
      await me.press('Continue');
      await me.see(...said);
    };
    await givePassword();
    await enter(passcode(TOKEN_KEY, 0), 'Sign out');
    await me.press('Sign out');
    await me.see('This console is for administrators');
    company.run('settings', 'set', 'lockout.passcode_failures', '1');
    await givePassword();
    await enter(passcode(TOKEN_KEY, 0), 'already been used');
    await enter('000000', 'Too many attempts');
    await me.look('locked');
    company.run('user', 'unblock', admin.name);
    await me.press('Try again');
    await me.see('Enter your code');
    await me.press('Not you?');
    await me.see('This console is for administrators');
    company.run('settings', 'set', 'lockout.passcode_failures', '10');
  },

  async 'a text that cannot be sent, and the end of the sign-in'({ person, company }) {
    company.run('user', 'edit', company.newcomer.name, '--method', 'text');
    company.run('application', 'edit', 'portal', '--second-factor', 'text');
    company.run('provider', 'remove', 'texts');
    company.run('provider', 'add', 'http', 'texts', '--url', 'http://127.0.0.1:1/', '--json', '{"to": "{to}", "text": "{text}"}');
    const me = await person();
    await me.open(company.url);
    await signIn(me, company.newcomer);
    await me.see('We could not send you a text message');
    await me.look('not-sent');
    company.run('settings', 'set', 'sign_in.seconds', '10');
    await me.press('Not you?');
    await signIn(me, company.newcomer);
    await me.see('We could not send you a text message');
    await pause(10_000);
    await me.press('Send a new code');
    await me.see('Your sign-in has timed out');
    await me.look('timed-out');
    assert.equal(await value(me, '#username'), company.newcomer.name);
  },
};
if (kind === 'plain') delete journeys['a passkey can be the default, and is clicked twice'];
travel(journeys);
