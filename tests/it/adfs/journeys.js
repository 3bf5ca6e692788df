// What people do at AD FS, in Chromium and by the keyboard, at a farm of two servers.
//
//   node journeys.js PROGRAM chromium [FOLDER FOR PICTURES]
const assert = require('assert');
const { execFileSync } = require('child_process');
const fs = require('fs');
const path = require('path');
const { passcode } = require('../portal/passcode.js');
const steps = require('../portal/steps.js');
const { travel } = require('../portal/travel.js');
const { Farm, signedIn } = require('./farm.js');

const folder = process.argv[4];
const AXE = fs.readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');
let pictures = 0;

/** Checks the page with axe and on a narrow screen, and takes pictures of it if there is a folder for them. */
async function look({ page }, name) {
  await page.evaluate(AXE);
  const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ['violations'] }));
  assert.deepStrictEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), [], name);
  pictures += 1;
  for (const width of [320, 1280]) {
    await page.setViewport({ width, height: 640 });
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth) <= width, `${name} is too wide`);
    if (folder) await page.screenshot({ path: path.join(folder, `${String(pictures).padStart(2, '0')}-${name}-${width}.png`) });
  }
}

/** Somebody in a browser without cookies. */
async function visitor({ browser }, script = true) {
  const me = await browser.person({ script });
  await me.page.browserContext().deleteCookie(...await me.page.browserContext().cookies());
  return me;
}

/** AD FS has learnt the name, with or without a password, and calls the adapter. */
async function begin(scene, user, { script, more = '' } = {}) {
  const me = await visitor(scene, script);
  await me.open(`${scene.company.url}/adfs/ls/?wa=wsignin1.0&user=${encodeURIComponent(user)}${more}`);
  return me;
}

/** The field has the keyboard when its page opens. */
async function enter(me, text) {
  await Promise.all([me.page.waitForNavigation(), me.page.keyboard.type(`${text}\n`)]);
}

const press = (me, label) => Promise.all([me.page.waitForNavigation(), me.page.click(`input[value="${label}"]`)]);

async function anotherWay(me, way) {
  await me.see('Confirm on your phone');
  await press(me, 'Use another way');
  await me.see('How do you want to confirm?');
  await press(me, way);
}

async function approve(farm, me) {
  await me.see('enter this number');
  farm.phone('approve', '--number', (await me.read('#number'))[0]);
}

const texted = async ({ company }, from) => (await company.hear(from, /text to \S+: (\d{6}) is your/))[1];

const journeys = {
  async 'a passcode, after a wrong one'(scene) {
    const { company: farm } = scene;
    farm.ports = [await farm.server(), await farm.server()];
    farm.run('settings', 'set', 'portal.help', 'Service desk, extension 4357');
    const token = farm.token('ann');
    const me = await begin(scene, 'ann@example.org');
    await me.see('Enter your code');
    await look(me, 'passcode');
    await enter(me, '');
    await me.see('Fill in the field');
    await enter(me, '000000');
    await me.see('That was not right');
    await look(me, 'wrong-passcode');
    await enter(me, token().replace(/^.../, '$& '));
    await me.see(signedIn('ann@example.org'));
    await me.page.reload();
    await me.see('This sign-in has ended');
    await look(me, 'old-form');
  },

  async 'the app with its number, at once'(scene) {
    const me = await begin(scene, 'carol@example.org');
    await me.see('enter this number');
    await look(me, 'number');
    await approve(scene.company, me);
    await me.see(signedIn('carol@example.org'));
  },

  async 'the app without script'(scene) {
    const me = await begin(scene, 'carol', { script: false });
    await press(me, 'I have done it');
    await approve(scene.company, me);
    await press(me, 'I have done it');
    await me.see(signedIn('carol'));
  },

  async 'a wrong number, and a sign-in that is declined'(scene) {
    const { company: farm } = scene;
    const me = await begin(scene, 'carol');
    await me.see('enter this number');
    const other = (await me.read('#number'))[0] === '42' ? '43' : '42';
    assert.throws(() => farm.phone('approve', '--number', other));
    await me.see('That was not right');
    await press(me, 'On my phone');
    farm.phone('decline');
    await me.see('declined on your phone');
    await press(me, 'On my phone');
    await approve(farm, me);
    await me.see(signedIn('carol'));
  },

  async 'a text, after a typing mistake'(scene) {
    const from = scene.company.company.said.length;
    const me = await begin(scene, 'dave');
    await me.see('We have sent it to …');
    await look(me, 'text');
    const code = await texted(scene.company, from);
    await enter(me, `${code}0`);
    await me.see('That was not right');
    await enter(me, code);
    await me.see(signedIn('dave'));
  },

  async 'a second text'(scene) {
    const me = await begin(scene, 'dave');
    await me.see('We have sent it to');
    const from = scene.company.company.said.length;
    await press(me, 'Send a new code');
    await enter(me, await texted(scene.company, from));
    await me.see(signedIn('dave'));
  },

  async 'a call'(scene) {
    const { company } = scene.company;
    const from = company.said.length;
    const me = await begin(scene, 'erin');
    await me.see('We are calling you');
    await look(me, 'call');
    await company.hear(from, /call to /);
    await fetch(company.keys, { method: 'POST', body: '#' });
    await me.see(signedIn('erin'));
  },

  async 'another way: a token, a text, a recovery code'(scene) {
    const { company: farm } = scene;
    const token = farm.token('carol', { isNew: false });
    farm.run('method', 'add', 'carol', 'phone', '--number', '+442079460555');
    farm.run('method', 'add', 'carol', 'phone', '--number', '+442079460556', '--by', 'call');
    const [code] = farm.run('method', 'add', 'carol', 'codes').match(/\w{4}(-\w{4}){3}/);
    let me = await begin(scene, 'carol');
    await press(me, 'Use another way');
    await look(me, 'ways');
    await press(me, 'With a code');
    await enter(me, token());
    await me.see(signedIn('carol'));
    assert.doesNotMatch(farm.phone('logins'), /Example Ltd/, 'the phone asks no more');

    me = await begin(scene, 'carol');
    const from = farm.company.said.length;
    await anotherWay(me, 'By a text');
    await enter(me, await texted(farm, from));
    await me.see(signedIn('carol'));

    me = await begin(scene, 'carol');
    await anotherWay(me, 'With a recovery code');
    await look(me, 'recovery-code');
    await enter(me, code);
    await me.see(signedIn('carol'));
  },

  async 'a PIN that must be changed'(scene) {
    const { company: farm } = scene;
    const token = farm.token('pia');
    execFileSync(farm.company.program, ['user', 'pin', 'pia', '--temporary', '--config', farm.company.config], { input: '8302\n' });
    let me = await begin(scene, 'pia');
    await me.see('Type your PIN right after the code');
    await look(me, 'pin');
    await enter(me, `${token()}8302`);
    await me.see('Choose a new PIN');
    await look(me, 'new-pin');
    await enter(me, '5917');
    await enter(me, '5917');
    await me.see(signedIn('pia'));

    me = await begin(scene, 'pia');
    const code = token();
    await enter(me, code);
    await me.see('That was not right');
    await enter(me, `${code}5917`);
    await me.see(signedIn('pia'));
  },

  async 'questions with markup'(scene) {
    const { company: farm } = scene;
    const question = '<img src="x"><b>Pet</b> %Context% & "town"?';
    farm.run('application', 'edit', 'farm', '--second-factor', 'app,call,text,totp,hotp,recovery,questions');
    farm.run('user', 'import', farm.company.write('one.csv', 'username\nquinn\n'));
    farm.run('method', 'add', 'quinn', 'questions', '--answers-file', farm.company.write('answers', `${question} 1=Rex the dog\n${question} 2=Leeds town\n`));
    const me = await begin(scene, 'quinn');
    for (let asked = 0; asked < 2; asked += 1) {
      await me.see(question);
      if (!asked) await look(me, 'question');
      await enter(me, (await me.text()).includes(`${question} 1`) ? 'Rex the dog' : 'Leeds town');
    }
    await me.see(signedIn('quinn'));
  },

  async 'without a method: to the portal, and back'(scene) {
    const { newcomer } = scene.company.company;
    const me = await begin(scene, `${newcomer.name}@example.org`);
    await me.see('You have no method yet');
    await look(me, 'no-method');
    assert.strictEqual((await me.read('#watchword a, #watchword [type=submit]')).length, 1);
    await me.press('Set it up now');
    await steps.signIn(me, newcomer);
    await steps.choose(me, 'Authenticator app');
    await me.see('Code');
    const key = await me.page.$eval('[data-copy]', (button) => button.dataset.copy);
    // The next step is left for the sign-in.
    const step = Math.floor(Date.now() / 30_000);
    await me.page.type('[name=answer]', `${passcode(key, step)}\n`);
    await me.see('Use a recovery code to sign in');
    await me.press('Not now');
    await me.see('You are ready to sign in');
    await look(me, 'portal');
    await me.press('Back to sign-in');
    await me.see('Enter your code');
    await enter(me, passcode(key, step + 1));
    await me.see(signedIn(`${newcomer.name}@example.org`));

    const portal = `${scene.company.company.url}/MultiFactorAuth/`;
    const elsewhere = 'https://localhost:1/adfs/ls/';
    await me.open(`${portal}enrol?back=${encodeURIComponent(elsewhere)}`);
    await steps.home(me);
    assert.doesNotMatch(await me.text(), /Back to sign-in/);
    const value = Buffer.from(elsewhere).toString('base64url');
    await me.page.browserContext().setCookie({ name: 'watchword-back', value, domain: 'localhost', path: '/MultiFactorAuth' });
    await me.open(portal);
    await steps.home(me);
    assert.doesNotMatch(await me.text(), /Back to sign-in/);
  },

  async 'four languages, and others'(scene) {
    const said = { 2055: 'Geben Sie Ihren Code ein', 2058: 'Escriba su código', 3084: 'Saisissez votre code', 1043: 'Enter your code' };
    for (const [lcid, title] of Object.entries(said)) {
      const me = await begin(scene, 'ann', { more: `&lcid=${lcid}` });
      await me.see(title);
      await look(me, `language-${lcid}`);
    }
  },

  async 'the page in the console'(scene) {
    const { company: farm } = scene;
    const [, password, key] = farm.company.said.match(/owner is alice, with the password (\w+)[^]*?--totp -b (\w+)/);
    const me = await visitor(scene);
    const admin = `${farm.company.url}/admin`;
    await me.open(`${admin}/applications/add?kind=adfs`);
    await me.type('Username', 'alice');
    await me.type('Password', password);
    await me.press('Continue');
    await me.see('Enter your code');
    await me.page.type('[name=answer]', `${passcode(key)}\n`);
    await me.see('Add AD FS farm');
    await me.type('Name', 'head office');
    await me.type('Federation Service name', 'https://FS.example.org/adfs/ls/');
    await look(me, 'console-form');
    await me.press('Add application');
    await me.see('download the adapter and create an API key');
    await look(me, 'console');
    assert.match(farm.run('application', 'show', 'head office'), /number matching +yes[^]*fs\.example\.org/);
    const href = await me.page.$eval('a[href$="/adapter"]', (link) => link.href);
    const cookie = (await me.page.browserContext().cookies()).map(({ name, value }) => `${name}=${value}`).join('; ');
    const zip = Buffer.from(await (await fetch(href, { headers: { cookie } })).arrayBuffer());
    farm.run('application', 'adapter', 'head office', farm.file('head-office.zip'));
    assert.ok(zip.equals(fs.readFileSync(farm.file('head-office.zip'))));
    assert.ok(zip.includes('"federation_service": "fs.example.org"'));

    await me.press('Edit');
    await me.see('Edit head office');
    await me.press('Additional authentication only');
    await me.press('Save');
    await me.see('Application saved');
    assert.match(farm.run('application', 'show', 'head office'), /primary authentication +none[^]*password verified first +yes/);
  },

  async 'the node dies that has begun a push'(scene) {
    const { company: farm } = scene;
    const me = await begin(scene, 'carol');
    await me.see('enter this number');
    await farm.company.kill();
    await approve(farm, me);
    await me.see(signedIn('carol'));
    assert.match(farm.ports.map((port) => farm.events(port)).join(''), /Now asking/);
  },

  async 'nobody gets in without a majority'(scene) {
    const { company: farm } = scene;
    const token = farm.token('max');
    const me = await begin(scene, 'max');
    await me.see('Enter your code');
    const code = token();
    process.kill(farm.company.nodes[1], 'SIGSTOP');
    try {
      await enter(me, code);
      await me.see('We cannot check your sign-in');
      await look(me, 'nodes-away');
    } finally {
      process.kill(farm.company.nodes[1], 'SIGCONT');
    }
    await enter(me, code);
    await me.see(signedIn('max'));
  },
};

travel(journeys, Farm);
