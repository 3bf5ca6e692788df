// Journeys in which somebody adds, uses, replaces and loses methods. Each begins and ends on the first page.
const assert = require('assert/strict');
const { passcode } = require('./passcode.js');
const { add, approve, byCall, byText, choose, connect, home, signIn, signInAgain, useAnotherWay, useApp } = require('./steps.js');

const WORKS = 'Your new sign-in method is ready to use';
/** The key of RFC 4226, appendix D. */
const TOKEN_KEY = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';

async function newPhone(me, old, where) {
  await me.press('I have a new phone');
  await me.see('What was on your old phone?');
  for (const method of old) await me.press(method);
  await me.press(where);
  await me.look('new-phone');
  await me.press('Continue');
}

/** Calls `readCode` only when the page asks for the code: on a slow machine, a code that was read before has expired. */
async function signInByCode(scene, readCode) {
  await signInAgain(scene);
  await useAnotherWay(scene.me, 'Enter a code');
  await scene.me.see('Enter your code');
  await scene.me.look('code');
  await scene.me.type('Code from your authenticator app', await readCode());
  await scene.me.press('Continue');
  await home(scene.me);
}

module.exports = {
  async 'first sign-in'({ me, company }) {
    await me.open(company.url);
    await me.see('Manage your sign-in methods');
    await me.look('sign-in');
    await signIn(me, { ...company.newcomer, password: 'wrong' });
    await me.see('is incorrect');
    await me.look('wrong-password');
    await signIn(me, company.newcomer);
    await me.see('Welcome');
    await me.look('what-do-you-have');
  },

  async 'first enrolment'(scene) {
    const { me } = scene;
    await choose(me, 'Smartphone');
    await me.see('Connect your phone');
    await me.look('connect');
    await me.press('I have set it up');
    await me.see('Your phone is not connected yet');
    await connect(scene);
    await me.look('recovery-codes');
    await me.press('Show codes');
    await me.see('Save your recovery codes');
    await me.look('keep-these-codes');
    scene.codes = await me.read('.codes li');
    await me.press('I have saved them');
    assert.deepEqual(await home(me), ['Phone', 'Recovery codes']);
    await me.see('Finish setting up your account');
    await me.look('methods');
  },

  async 'a phone without a connection'(scene) {
    const { company, phone } = scene;
    // The app does not poll in a hidden tab, so it may not know yet that its enrolment has finished.
    await phone.page.bringToFront();
    await phone.see('Show a code');
    await signInByCode(scene, () => company.cutOff(async () => {
      await phone.page.bringToFront();
      await phone.page.reload();
      await phone.see('New code in');
      return (await phone.read('.digits'))[0];
    }));
  },

  async 'a node dies between password and approval'(scene) {
    const { me, company } = scene;
    await signInAgain(scene);
    await useApp(me);
    await me.see('enter this number');
    await me.look('confirm-on-your-phone');
    if (company.host) {
      // The host notices by itself that a node hangs. A plain proxy does not.
      company.freeze();
      await me.page.reload();
      await me.see('enter this number');
    }
    await company.kill();
    await approve(scene);
    await home(me);
  },

  async text(scene) {
    const { me } = scene;
    await add(me, 'Text message');
    await me.see('Enter your phone number');
    await me.type('Phone number', '12345');
    await me.press('Send code');
    await me.see('"12345" is not a valid phone number');
    await me.look('wrong-number');
    await me.type('Phone number', '(020) 7946-0199');
    await byText(scene, () => me.press('Send code'));
    await me.see(WORKS);
  },

  async call(scene) {
    const { me } = scene;
    await add(me, 'Phone call');
    await me.see('Enter your phone number');
    await me.look('number');
    await me.type('Phone number', '+44 (0)20 7946 0198');
    await byCall(scene, () => me.press('Call me'));
    await me.see(WORKS);
    await signInAgain(scene);
    await byCall(scene, () => useAnotherWay(me, 'Get a phone call'));
    await home(me);
  },

  async 'authenticator app, whose clock is minutes off at first'({ me }) {
    await add(me, 'Authenticator app');
    await me.see('Scan the QR code');
    await me.press('Can’t scan the QR code?');
    await me.look('authenticator');
    const [key] = await me.read('#key');
    await me.type('Verification code', passcode(key, Math.floor(Date.now() / 30_000) + 14));
    await me.press('Verify');
    await me.see('sets its time automatically');
    await me.look('wrong-code');
    assert.deepEqual(await me.read('#key'), [key]);
    await me.type('Verification code', passcode(key).replace(/.../, '$& '));
    await me.press('Verify');
    await me.see(WORKS);
  },

  async 'token by serial number'(scene) {
    const { me, company } = scene;
    company.run('method', 'import', company.write('stock.csv', `serial,hotp_key\nT-2308,${TOKEN_KEY}\n`));
    await add(me, 'Hardware token');
    await me.see('Add your hardware token');
    await me.type('Serial number', 'T-2380');
    await me.press('Continue');
    await me.see('could not find an available token');
    await me.look('serial-number');
    await me.type('Serial number', 'T-2308');
    await me.press('Continue');
    await me.see('Enter the verification code');
    await me.type('Verification code', passcode(TOKEN_KEY, 0));
    await me.press('Verify');
    await me.see(WORKS);
    await signInByCode(scene, () => passcode(TOKEN_KEY, 1));
  },

  async 'new phone, with the old one'(scene) {
    const { me, phone: old } = scene;
    const before = await home(me);
    await newPhone(me, ['Phone'], 'I still have it');
    await choose(me, 'Authenticator app');
    await me.see('Scan the QR code');
    await me.press('‹ Choose a method');
    await me.see('replaces: Phone');
    await choose(me, 'Smartphone');
    await connect(scene);
    assert.deepEqual((await home(me)).sort(), before.sort());
    await old.page.bringToFront();
    await old.page.reload();
    await old.see('This phone was removed');
    await old.page.close();
  },

  async 'new phone, without the old one'(scene) {
    const { me, codes } = scene;
    await scene.phone.page.close();
    await signInAgain(scene);
    await me.see('Lost your phone?');
    await me.press('Lost your phone?');
    await me.see('How do you want to verify your identity?');
    await me.press('Use a recovery code');
    await me.see('Enter a recovery code');
    await me.type('One of the codes', codes[0]);
    await me.press('Continue');
    await me.see('9 left');
    await newPhone(me, ['Phone', 'Authenticator app'], 'I no longer have it');
    await me.see('These methods still work: Text to …99, Call to …98.');
    await me.look('switched-off');
    await choose(me, 'Smartphone');
    await connect(scene);
    assert.deepEqual(await home(me), ['Recovery codes', 'Text to …99', 'Call to …98', 'Token T-2308', 'Phone']);
  },

  async 'default method'(scene) {
    const { me } = scene;
    await me.press('Change Text');
    await me.see('Report as lost');
    await me.look('method');
    await me.press('Set as default');
    await me.see('Default');
    await byText(scene, () => signInAgain(scene));
    await home(me);
    await me.press('Change Phone');
    await me.see('Report as lost');
    await me.press('Set as default');
    await me.see('Default');
  },

  async passkey(scene) {
    const { me, company } = scene;
    await me.passkeys();
    await add(me, 'Passkey');
    await me.see('Name (optional)');
    await me.look('passkey');
    await me.type('Name (optional)', 'Phone');
    await me.press('Create passkey');
    await me.see('Use your passkey');
    await me.look('use-your-passkey');
    await me.press('Use a passkey');
    await me.see(WORKS);
    await signInAgain(scene);
    await useAnotherWay(me, 'Use a passkey');
    await me.see('Use your passkey');
    await me.press('Use a passkey');
    assert.equal((await home(me)).at(-1), 'Phone (2)');

    // The same passkey signs in through the API, by the policy of the console.
    const { name: username, password } = company.newcomer;
    const { login } = await company.post('/sessions', { username, password });
    const passkey = await me.page.evaluate(async ({ challenge, domain, credentials }) => {
      const elements = { credential: {}, client_data: {}, authenticator_data: {}, signature: {} };
      await usePasskey({ dataset: { passkey: challenge, domain, credentials: credentials.join(' ') }, elements });
      return Object.fromEntries(Object.entries(elements).map(([name, { value }]) => [name, value]));
    }, login.passkey);
    assert.match((await company.post('/sessions', { login: login.id, passkey })).secret, /^wws_/);
  },
};
