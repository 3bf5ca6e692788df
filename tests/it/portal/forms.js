// Real double clicks and reloads on a line with half a second of delay, a session that has ended, and the names of browsers and
// dates. tests/flow/portal/forms has every form. travel.js says how to run this, also as `plain`.
const assert = require('assert/strict');
const net = require('net');
const { passcode } = require('./passcode.js');
const { home, signIn, useAnotherWay } = require('./steps.js');
const { kind, travel } = require('./travel.js');

const DELAY_MS = 500;
const CLICKS_APART_MS = 150;
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const currentStep = () => Math.floor(Date.now() / 30_000);
const changes = (company) => company.run('audit', '--user', company.newcomer.name).trim().split('\n').filter((line) => /\b(user\.pin|device\.renew)\b/.test(line));

/** Delays all that passes, in both directions, and counts the forms. */
function slowLine(port) {
  const line = net.createServer({ allowHalfOpen: true }, (near) => {
    const far = net.connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    near.on('data', (part) => { if (String(part).startsWith('POST ')) line.forms += 1; });
    for (const [from, to] of [[near, far], [far, near]]) {
      from.on('data', (part) => setTimeout(() => to.write(part), DELAY_MS));
      from.on('end', () => setTimeout(() => to.end(), DELAY_MS));
      from.on('error', () => setTimeout(() => to.destroy(), DELAY_MS));
    }
  });
  line.forms = 0;
  return new Promise((resolve) => { line.listen(0, '127.0.0.1', () => resolve(line)); });
}

/** Clicks twice on a button. Without script, the browser sends the form twice. */
async function doubleClick({ me, line }, name) {
  await me.reach(name);
  const { x, y, width, height } = await me.page.evaluate(() => document.activeElement.getBoundingClientRect().toJSON());
  const [before, arrival] = [line.forms, me.arrival()];
  // A click is over only when the next page is there, so the second does not wait for the first.
  const click = () => me.page.mouse.click(x + width / 2, y + height / 2);
  await Promise.all([click(), pause(CLICKS_APART_MS).then(click), arrival]);
  // On a busy machine, Chromium now and then sends it a third time. The journeys check that it still counts once.
  const sent = line.forms - before;
  assert.ok(me.hasScript ? sent === 1 : sent >= 2, `"${name}" has sent ${sent} forms`);
}

travel({
  async 'a double click and a reload show the same key, and add one method'(scene) {
    const { me, company } = scene;
    scene.line = await slowLine(new URL(company.url).port);
    scene.portal = `http://localhost:${scene.line.address().port}/MultiFactorAuth/`;
    await me.open(scene.portal);
    await signIn(me, company.newcomer);
    await me.see('Choose a method');
    await me.press('Authenticator app');
    await doubleClick(scene, 'Continue');
    const key = () => me.page.$eval('[data-copy]', (button) => button.dataset.copy);
    scene.key = await key();
    await me.page.reload();
    assert.equal(await key(), scene.key);
    scene.usedStep = currentStep();
    await me.page.type('#answer', passcode(scene.key, scene.usedStep));
    await doubleClick(scene, 'Verify');
    await me.see('Your new sign-in method is ready to use');
    assert.equal(JSON.parse(company.run('user', 'show', company.newcomer.name, '--format', 'json')).devices.length, 1);
  },

  async 'a double click makes one sheet of codes'(scene) {
    const { me, company } = scene;
    const before = changes(company).length;
    await doubleClick(scene, 'Show codes');
    scene.codes = await me.read('.codes li');
    await doubleClick(scene, 'I have saved them');
    await me.see('Your new recovery codes are ready to use');
    assert.equal(changes(company).length, before + 1);
  },

  async 'a double click sends one text'(scene) {
    const { me, company } = scene;
    await me.open(`${scene.portal}add/text`);
    await me.page.type('#number', '+442079460123');
    const before = company.said.length;
    await doubleClick(scene, 'Send code');
    const [, code] = await company.hear(before, /text to \S+: (\d{6}) is your/);
    await me.page.type('#answer', code);
    await doubleClick(scene, 'Continue');
    await me.see('Your new sign-in method is ready to use');
    assert.equal(company.said.slice(before).match(/\d{6} is your/g).length, 1);
  },

  async 'after the end of the session, the form is back and says that nothing was saved'(scene) {
    const { me, company } = scene;
    await me.open(`${scene.portal}pin`);
    const fill = async () => {
      for (const field of ['#pin', '#again']) await me.page.type(field, '8302');
      await doubleClick(scene, 'Save');
    };
    // A block ends the session.
    for (const command of ['block', 'unblock']) company.run('user', command, company.newcomer.name, '--reason', 'a test');
    await fill();
    await me.see('You have been signed out');
    await signIn(me, company.newcomer);
    await me.see('Enter');
    // No further ahead than needed: if the first passcode arrived a step late, the nodes take the token for slow.
    await me.page.type('#answer', passcode(scene.key, Math.max(scene.usedStep + 1, currentStep())));
    await doubleClick(scene, 'Continue');
    await me.see('Your change was not saved');
    await me.look('not-saved');
    const before = changes(company).length;
    await fill();
    await home(me);
    assert.doesNotMatch(await me.text(), /was not saved/);
    assert.equal(changes(company).length, before + 1);
  },

  async 'what was typed is back, too, unless it is secret'({ me, company, codes }) {
    await me.open(`${company.url}/MultiFactorAuth/questions`);
    await me.type('Question 1', 'My first band?');
    await me.type('Your answer 1', 'Blur');
    for (const command of ['block', 'unblock']) company.run('user', command, company.newcomer.name, '--reason', 'a test');
    await me.press('Save questions');
    await signIn(me, company.newcomer);
    await me.see('Enter your code');
    assert.doesNotMatch(await me.page.evaluate(() => JSON.stringify(sessionStorage)), /Blur/);
    await useAnotherWay(me, 'Use a recovery code');
    await me.see('Enter a recovery code');
    await me.type('One of the codes', codes[0]);
    await me.press('Continue');
    await me.see('Your change was not saved');
    assert.equal(await me.page.$eval('#question1', (field) => field.value) === 'My first band?', me.hasScript);
    assert.equal(await me.page.evaluate(() => sessionStorage.length), 0);
  },

  async 'sessions and sign-ins name the browser, and dates follow its region'({ me, company }) {
    const browser = `${kind === 'firefox' ? 'Firefox' : 'Chrome'} on Linux`;
    for (const page of ['sessions', 'sign-ins']) {
      await me.open(`${company.url}/MultiFactorAuth/${page}`);
      await me.see(browser);
      await me.look(page);
    }
    await me.press('This was not me');
    await me.see('Report this sign-in?');
    await me.see(browser);
    await me.look('report');
    if (kind !== 'chromium') return;
    const devtools = await me.page.createCDPSession();
    for (const [acceptLanguage, date] of [['en-US', /^[A-Z][a-z]+ \d+, \d{4}.*[AP]M$/], ['en-GB', /^\d+ [A-Z][a-z]+ \d{4}, \d\d:\d\d$/], ['pt-BR', /^\d+ [A-Z][a-z]+ \d{4}/]]) {
      await devtools.send('Emulation.setUserAgentOverride', { userAgent: 'Chrome/', acceptLanguage });
      await me.page.reload();
      assert.match((await me.read('time'))[0], date, acceptLanguage);
    }
  },
});
