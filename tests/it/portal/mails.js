// From a mail to the portal: an invitation, a notice, an objection. Each kind of mail is looked at. travel.js says how to run it.
const assert = require('assert/strict');
const { execFile } = require('child_process');
const { promisify } = require('util');
const { newPhone } = require('./app-phone.js');
const { Company } = require('./company.js');
const { inbox, part, startMailServer } = require('./inbox.js');
const { passcode } = require('./passcode.js');
const { until } = require('./person.js');
const { choose } = require('./steps.js');
const { travel } = require('./travel.js');

const JO = { name: 'jo.example', password: 'correct horse battery' };
/** The key of RFC 4226, appendix D. */
const KEY = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';

/** Shows a document as a mail program does, which loads nothing. */
async function show(reader, html) {
  const loaded = [];
  await reader.open('about:blank');
  const note = (request) => loaded.push(request.url());
  reader.page.on('request', note);
  await reader.page.setContent(html);
  reader.page.off('request', note);
  assert.deepEqual(loaded.filter((url) => !url.startsWith('data:')), []);
}

/** Waits for the next mail with this subject, and shows it. Returns where its button leads. */
async function read(reader, subject) {
  const mail = await until(async () => `no "${subject}" in ${inbox}`, async () => inbox.find((one) => one.includes(`Subject: ${subject}`)));
  inbox.splice(inbox.indexOf(mail), 1);
  assert.match(mail, /^From: "?Example Ltd"? <mfa@example.org>/m);
  const logo = `data:image/png;base64,${part(mail, 'image/png').toString('base64')}`;
  await show(reader, String(part(mail, 'text/html')).replace('cid:logo@watchword', logo));
  const link = await reader.page.evaluate(() => document.querySelector('a').href);
  assert.ok(String(part(mail, 'text/plain')).includes(link), 'the text has the same link');
  return link;
}

async function followInvitation(me, link) {
  await me.open(link);
  if (!me.hasScript) {
    await me.type('Code from the email', link.split('#')[1]);
    await me.press('Continue');
  }
}

/** Caps Lock, the back button and a wrong entry of the authenticator. Then the person gives up. */
async function slipOnPhone(phone, link) {
  await followInvitation(phone, link);
  await phone.see('Welcome!');
  await phone.type('Password', JO.password.toUpperCase());
  if (phone.hasScript) {
    // The browser's remote control has no Caps Lock.
    await phone.page.$eval('#password', (field) => field.dispatchEvent(new KeyboardEvent('keyup', { bubbles: true, modifierCapsLock: true })));
    await phone.see('Caps Lock is on');
  }
  await phone.press('Continue');
  await phone.see('not the code from the invitation');
  await phone.type('Password', JO.password);
  await phone.press('Continue');
  await phone.see('Choose a method');
  if (phone.hasScript) {
    await phone.page.goBack();
    await phone.see('Choose a method');
  }
  await choose(phone, 'Authenticator app');
  await phone.see('Add your account to your authenticator app');
  assert.ok(await phone.page.$eval('a[href^="otpauth:"]', (button) => button.checkVisibility()));
  await phone.look('authenticator-on-a-phone');
  await phone.type('Verification code', passcode('GEZDGNBVGY3TQOJQ'));
  await phone.press('Verify');
  await phone.see('use the newest entry');
  await phone.page.close();
}

travel({
  async 'an invitation outlasts a scanner and a pause, and leads to any method'(scene) {
    const { me, company, person } = scene;
    await startMailServer(company);
    const settings = { 'portal.name': 'Example Ltd', 'portal.help': 'IT desk, extension 4711', 'user.time_zone': 'Europe/Berlin' };
    for (const setting of Object.entries(settings)) company.run('settings', 'set', ...setting);
    const day = new Date(Date.now() + 36 * 86_400_000).toISOString().slice(0, 10);
    company.run('application', 'edit', 'demo', '--application', 'Office VPN', '--exempt', `unenrolled:${day}`);
    company.run('user', 'import', company.write('jo.csv', `username,password,mail,full_name\n${JO.name},${JO.password},jo@example.org,Jo Example\n`));
    // The command waits for the mail server, which runs in this process.
    await promisify(execFile)(company.program, ['method', 'invite', JO.name, '--mail', '--for', '30d', '--config', company.config]);

    scene.reader = await person();
    scene.link = await read(scene.reader, 'Set up two-step verification by');
    await scene.reader.see(`signing in to Office VPN as ${JO.name} takes a second step`);
    assert.match(await scene.reader.text(), /work until .* \(Berlin\)/);
    await scene.reader.look('mail-invitation-as-sent');
    const scanner = await scene.browser.person();
    await scanner.open(scene.link);
    await scanner.see('Welcome!');

    await slipOnPhone(await newPhone(scene), scene.link);
    for (const browser of [await person(), me]) {
      await followInvitation(browser, scene.link);
      await browser.see('Welcome!');
      if (browser === me) await me.look('invitation-sign-in');
      await browser.type('Password', JO.password);
      await browser.press('Continue');
      await browser.see('Choose a method');
    }
    await choose(me, 'Authenticator app');
    await me.see('Scan the QR code');
    const [key] = await me.read('#key');
    await me.type('Verification code', passcode(key));
    await me.press('Verify');
    await me.see('ready to use');
  },

  async 'mail, portal and app have one name and one logo'({ reader, person, company }) {
    const visitor = await person();
    const brand = async ({ page }) => {
      const [name, source] = await page.$eval('.brand', (it) => [it.textContent.trim(), it.querySelector('img').src]);
      return [name, Buffer.from(await (await fetch(source)).arrayBuffer()).toString('base64')];
    };
    const inMail = await brand(reader);
    assert.equal(inMail[0], 'Example Ltd');
    for (const site of ['MultiFactorAuth', 'MultiFactorAuthMobile']) {
      await visitor.open(`${company.url}/${site}/`);
      assert.deepEqual(await brand(visitor), inMail, site);
    }
  },

  async 'a used invitation says so'({ person, link }) {
    const late = await person();
    await followInvitation(late, link);
    await late.see('This invitation has expired or was already used');
    await late.look('invitation-ended');
  },

  async 'a notice names the change, and its page what will go'({ reader, person, company }) {
    const link = await read(reader, `A sign-in method was added to your account ${JO.name}`);
    assert.match(await reader.text(), /Added\s+Authenticator app\s+When\s.*\(Berlin\)[^]*Chrome on Linux\s+IP address\s+127\.0\.0\.1/);
    await reader.look('mail-notice-as-sent');
    const owner = await person();
    await owner.open(link);
    await owner.see(`A sign-in method was added to your account ${JO.name}`);
    assert.match(await owner.text(), /This method will be removed:\s+Authenticator app/);
    await owner.look('objection');
    await owner.press('Report and block my account');
    await owner.see('No one can sign in as you now');
    await owner.page.reload();
    await owner.see('No one can sign in as you now');
    await owner.open(link);
    await owner.see('This link is no longer valid');
    assert.deepEqual(await owner.read('main button'), []);
    await owner.look('objection-used');
    assert.equal(JSON.parse(company.run('user', 'show', JO.name, '--format', 'json')).state, 'blocked');
  },

  async 'a notice names a method that was removed'({ reader, company }) {
    company.run('user', 'import', company.write('kim.csv', `username,mail,totp_key\nkim,kim@example.org,${KEY}\n`));
    const [{ id }] = JSON.parse(company.run('user', 'show', 'kim', '--format', 'json')).devices;
    company.run('method', 'revoke', id, '--yes');
    await read(reader, 'A sign-in method was removed from your account kim');
    assert.match(await reader.text(), /Removed\s+\S.*, added on \d[^]*By\s+Your help desk/);
    await reader.look('mail-removal-as-sent');
  },

  async 'each mail can be seen before it goes out'({ reader, company }) {
    const kinds = [...company.run('mail', 'preview', '--help').matchAll(/^ +- ([a-z-]+): /gm)].map(([, kind]) => kind);
    const mails = kinds.filter((kind) => !['table', 'json'].includes(kind)).map((kind) => [kind, 'en']);
    assert.ok(mails.length > 10, String(kinds));
    const translated = ['de', 'es', 'fr'].flatMap((language) => ['invitation', 'added', 'bypass'].map((kind) => [kind, language]));
    for (const [kind, language] of [...mails, ...translated]) {
      await show(reader, company.run('mail', 'preview', kind, '--language', language, '--html'));
      await reader.look(`mail-${kind}-${language}`);
    }
  },
}, { start: Company.startWithDefaultEnrolment });
