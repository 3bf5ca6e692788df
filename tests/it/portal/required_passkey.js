// Where a passkey is required, with Chromium's virtual authenticators. travel.js says how to run it.
const assert = require('assert/strict');
const { spawn } = require('child_process');
const { Company } = require('./company.js');
const { until } = require('./person.js');
const { add, byText, choose, home, issuePass, signIn, typePass } = require('./steps.js');
const { travel } = require('./travel.js');

/** A phone that syncs its passkeys. */
const PHONE = { transport: 'internal', hasResidentKey: true, defaultBackupEligibility: true, defaultBackupState: true };
const KEY = { hasResidentKey: true };
const LEE = { name: 'lee', password: 'correct-horse-42' };
const NEEDS_PASSKEY = 'Verify with your passkey to continue';

const openPortal = (me, company) => me.open(`${company.url}/MultiFactorAuth/`);
const kept = async ({ devtools, authenticatorId }) => (await devtools.send('WebAuthn.getCredentials', { authenticatorId })).credentials;

async function usePasskey(me) {
  await me.see('Use your passkey');
  await me.press('Use a passkey');
}

async function createPasskey(me, name) {
  await me.see('Name (optional)');
  await me.type('Name (optional)', name);
  await me.press('Create passkey');
  await usePasskey(me);
}

async function typePassword(me, url, { name, password }) {
  await me.open(url);
  await me.type('Username', name);
  await me.type('Password', password);
  await me.press('Continue');
}

async function signInBySms(me, company) {
  await openPortal(me, company);
  // The portal's policy lists SMS before passkeys.
  await byText({ me, company }, () => signIn(me, company.newcomer));
  await home(me);
}

/** The help desk begins to verify its caller. Returns the number that it reads out, and the command's exit code to come. */
async function askForPasskey({ program, config, newcomer }) {
  const command = spawn(program, ['user', 'verify', newcomer.name, '--by', 'passkey', '--config', config], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = new Promise((resolve) => { command.on('exit', resolve); });
  let said = '';
  command.stdout.on('data', (part) => { said += part; });
  const [, number] = await until(async () => `the command said ${said}`, async () => said.match(/number: (\d{4})/));
  return { number, ended };
}

async function typeNumber(me, number) {
  await me.see('Only continue if you called the help desk yourself');
  await me.look('verify-call');
  await me.type('The four digits', number);
  await me.press('Continue');
}

travel({
  async 'payroll requires a passkey, and an employee has one and a phone number'(scene) {
    const { me, company } = scene;
    // No browser gets that far.
    const back = 'https://localhost/back';
    company.run('application', 'add', 'oidc', 'payroll', '--redirect-uri', back, '--second-factor', 'passkey');
    scene.payroll = `${company.url}/sso/oidc/authorize?response_type=code&scope=openid&client_id=payroll&redirect_uri=${back}`;
    scene.key = await me.passkeys(KEY);
    const pass = issuePass(company, company.newcomer.name, 'first day');
    await openPortal(me, company);
    await signIn(me, company.newcomer);
    await typePass(me, pass);
    await choose(me, 'Passkey');
    await createPasskey(me, 'Office key');
    await me.see('is ready to use');
    await me.press('Not now');
    await home(me);
    await add(me, 'Text message');
    await me.see('Enter your phone number');
    await me.type('Phone number', '020 7946 0199');
    await byText(scene, () => me.press('Send code'));
    await me.see('is ready to use');
  },

  async 'an SMS adds a passkey that waits, and payroll asks only for the real one'(scene) {
    const { company } = scene;
    const other = await scene.person();
    scene.other = other;
    await other.passkeys(PHONE);
    await signInBySms(other, company);
    await add(other, 'Passkey');
    await createPasskey(other, 'Added by SMS');
    await other.see('does not work everywhere');
    await other.see('Does not work yet with: payroll');
    await other.look('passkey-waits');
    await typePassword(other, scene.payroll, company.newcomer);
    await other.see('Use your passkey');
    const asked = await other.page.$eval('form[data-passkey]', (form) => form.dataset.credentials);
    const [real] = await kept(scene.key);
    assert.equal(asked, Buffer.from(real.credentialId, 'base64').toString('base64url'));
  },

  async 'neither the SMS nor that passkey deletes the real one'({ other, company }) {
    await openPortal(other, company);
    await home(other);
    await other.press('Change Office key');
    await other.see('An application requires this passkey');
    await other.look('guarded-passkey');
    await other.press('Remove');
    await other.see('you need another method to sign in to');
    await other.look('remove-method');
    await other.press('Remove');
    await other.see(NEEDS_PASSKEY);
    await other.press('Verify now');
    await usePasskey(other);
    await other.see('Your change was not saved');
    await other.press('Remove');
    await other.see(NEEDS_PASSKEY);
    await openPortal(other, company);
    assert.ok((await home(other)).includes('Office key'));
  },

  async 'somebody whose only passkey waits reads when it will work'(scene) {
    const { company } = scene;
    company.run('user', 'import', company.write('lee.csv', `username,password\n${LEE.name},${LEE.password}\n`));
    const lee = await scene.person();
    scene.lee = lee;
    await lee.passkeys(PHONE);
    await typePassword(lee, scene.payroll, LEE);
    await lee.see('Accepted methods: Passkey');
    await lee.look('passkey-required');
    await lee.press('Set it up now');
    await choose(lee, 'Passkey');
    await createPasskey(lee, 'Synced');
    await lee.see('Works from:');
    await typePassword(lee, scene.payroll, LEE);
    await lee.see('Your new passkey does not work here yet');
    await lee.look('not-yet');
  },

  async 'a console that requires device-bound passkeys refuses a synced one, and says what to do'({ lee, company }) {
    company.run('application', 'edit', 'console', '--passkeys', 'device-bound');
    company.run('admin', 'add', LEE.name, '--role', 'helpdesk');
    await typePassword(lee, `${company.url}/admin/sign-in`, LEE);
    await lee.see('Synced passkeys are not accepted');
    await lee.see('Ask an owner for a temporary access pass');
    await lee.look('console-requires');
    await openPortal(lee, company);
    await signIn(lee, LEE);
    await usePasskey(lee);
    await lee.see('Does not work with: Admin console');
  },

  async 'a passkey verifies a caller, and a wrong number ends the check'({ me, company }) {
    const first = await askForPasskey(company);
    await me.page.deleteCookie(...await me.page.cookies());
    await signInBySms(me, company);
    await me.press('Verify your call');
    await me.see(NEEDS_PASSKEY);
    await me.press('Verify now');
    await usePasskey(me);
    await typeNumber(me, first.number === '1234' ? '4321' : '1234');
    await me.see('the verification has ended');
    assert.notEqual(await first.ended, 0);

    const second = await askForPasskey(company);
    await me.open(`${company.url}/MultiFactorAuth/verify`);
    await typeNumber(me, second.number);
    await me.see('Your call is verified');
    assert.equal(await second.ended, 0);
  },

  async 'a passkey signs in during a password lockout'({ me, company }) {
    company.run('application', 'edit', 'portal', '--passwordless', 'yes');
    await me.press('Sign out');
    await me.see('Manage your sign-in methods');
    for (let guess = 0; guess < 10; guess += 1) {
      await company.post('/sessions', { username: company.newcomer.name, password: `guess-${guess}`, portal: true });
    }
    await signIn(me, company.newcomer);
    await me.see('is incorrect, or you cannot sign in');
    await me.see('Sign in with a passkey');
    await me.press('Sign in with a passkey');
    await home(me);
  },
}, { start: (program, kind) => Company.start(program, kind, ['--nodes', '1']) });
