// Passkeys and security keys as they come, with Chromium's virtual authenticators. travel.js says how to run it.
const assert = require('assert/strict');
const { add, choose, home, signIn, signInAgain } = require('./steps.js');
const { forward } = require('./forward.js');
const { until } = require('./person.js');
const { travel } = require('./travel.js');

const WORKS = 'Your new sign-in method is ready to use';
/** A phone that syncs its passkeys. */
const PHONE = { transport: 'internal', hasResidentKey: true, defaultBackupEligibility: true, defaultBackupState: true };
/** A key without a PIN of its own. */
const KEY = { hasResidentKey: true, hasUserVerification: false, isUserVerified: false };

const send = ({ devtools, authenticatorId }, command, more) => devtools.send(`WebAuthn.${command}`, { authenticatorId, ...more });
const kept = async (device) => (await send(device, 'getCredentials')).credentials;

/** Keeps what each page asks the browser for, so that the next page can tell. */
function watch() {
  const get = navigator.credentials.get.bind(navigator.credentials);
  navigator.credentials.get = (options) => {
    sessionStorage.asked = JSON.stringify(options.publicKey);
    return get(options);
  };
}
const asked = (me) => me.page.evaluate(() => JSON.parse(sessionStorage.asked));

async function usePasskey(me) {
  await me.see('Use your passkey');
  await me.press('Use a passkey');
}

travel({
  async 'a passkey is discoverable, and may forget its counter'(scene) {
    const { me, company } = scene;
    await me.page.evaluateOnNewDocument(watch);
    scene.device = await me.passkeys(PHONE);
    await me.open(`${company.url}/MultiFactorAuth/`);
    await signIn(me, company.newcomer);
    await me.see('Choose a method');
    await me.look('choices');
    await choose(me, 'Passkey');
    await me.see('Name (optional)');
    await me.look('passkey');
    await me.press('Create passkey');
    await usePasskey(me);
    await me.see(WORKS);
    const [credential] = await kept(scene.device);
    assert.ok(credential.isResidentCredential);
    await send(scene.device, 'clearCredentials');
    await send(scene.device, 'addCredential', { credential: { ...credential, signCount: 0 } });
    await signInAgain(scene);
    await usePasskey(me);
    await home(me);
    const { allowCredentials, timeout, userVerification } = await asked(me);
    assert.deepEqual([allowCredentials[0].transports, userVerification], [['internal'], 'discouraged']);
    assert.ok(timeout > 120_000 && timeout <= 300_000, `${timeout} ms`);
  },

  async 'a device is added once'({ me, company }) {
    await add(me, 'Passkey');
    await me.see('Name (optional)');
    await me.press('Create passkey');
    await me.see('is already registered');
    await me.look('added-already');
    await me.open(`${company.url}/MultiFactorAuth/`);
    await home(me);
  },

  async 'a security key without a PIN is followed by ours'(scene) {
    const { me, company } = scene;
    await send(scene.device, 'removeVirtualAuthenticator');
    scene.device = await me.passkeys(KEY);
    await add(me, 'Security key');
    await me.see('Insert your key');
    await me.look('security-key');
    await me.press('Add key');
    await usePasskey(me);
    await me.see(WORKS);
    assert.ok((await home(me)).includes('Security key'));
    assert.ok(!(await kept(scene.device))[0].isResidentCredential);
    scene.pin = company.run('user', 'pin', company.newcomer.name, '--generate').trim();
    await me.page.deleteCookie(...await me.page.cookies());
    await me.open(`${company.url}/MultiFactorAuth/`);
    await signIn(me, company.newcomer);
    await usePasskey(me);
    await me.see('Enter your PIN');
    await me.look('our-pin');
    assert.equal((await asked(me)).userVerification, 'preferred');
    await me.type('Your security key did not ask', scene.pin);
    await me.press('Continue');
    await home(me);
  },

  async 'at another address the console says why not, until the address is known'({ me, company, pin }) {
    const { name, password } = company.newcomer;
    const other = await forward('127.0.0.1:0', new URL(company.url).host.replace('localhost', '127.0.0.1'));
    const elsewhere = `http://localhost:${other.address().port}`;
    company.run('admin', 'add', name, '--role', 'helpdesk');
    await me.open(`${elsewhere}/admin/sign-in`);
    await me.type('Username', name);
    await me.type('Password', password);
    await me.press('Continue');
    await me.see('Passkeys do not work at this address');
    await me.look('another-address');
    company.run('settings', 'set', 'passkey.origins', elsewhere);
    await until(async () => 'the page does not offer the passkey', async () => {
      await me.page.reload();
      return !(await me.text()).includes('Passkeys do not work');
    });
    await usePasskey(me);
    await me.see('Enter your PIN');
    await me.type('Your security key did not ask', pin);
    await me.press('Continue');
    await me.see('Overview');
  },

  async 'the dialog ends in time, and can be opened again'({ me, company, device }) {
    await send(device, 'setAutomaticPresenceSimulation', { enabled: false });
    // The new role has ended the session in the portal.
    await me.open(`${company.url}/MultiFactorAuth/`);
    await signIn(me, company.newcomer);
    await me.see('Use your passkey');
    await me.page.$eval('form[data-passkey]', (form) => { form.dataset.seconds = 2; });
    await me.press('Use a passkey');
    await me.see('The request has timed out');
    await me.look('too-late');
    await send(device, 'setAutomaticPresenceSimulation', { enabled: true });
    await Promise.all([me.arrival(), me.press('Try again')]);
    await usePasskey(me);
    await me.see('Enter your PIN');
  },
});
