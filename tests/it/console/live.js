// Live views while nodes die, fall silent and come back. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { travel } = require('../portal/travel.js');
const { go, open, signIn } = require('./steps.js');

const LOST = /^Connection lost at \d\d:\d\d/;
const count = async (me, selector) => (await me.read(selector)).length;

/** Waits until each live part is grey and says why. */
async function allLost(me) {
  await until(() => me.text(), async () => await count(me, '[data-live]:not(.lost)') === 0);
  const notes = await me.read('.notice:has(+ .lost)');
  assert.equal(notes.filter((note) => LOST.test(note)).length, 3, notes.join('\n'));
  assert.match(await me.page.$eval('.lost', (part) => getComputedStyle(part).filter), /grayscale/);
  assert.match((await me.read('h1'))[0], LOST);
}

/** Waits until the page says this, and no part is old. It must not have been loaded again. */
async function recovered(me, heading) {
  await until(() => me.text(), async () => await count(me, '.lost') === 0 && (await me.read('h1'))[0] === heading);
  assert.doesNotMatch(await me.text(), /Connection lost/);
  assert.ok(await me.page.evaluate(() => globalThis.isSamePage));
}

travel({
  async 'on a phone the header is one line, and a menu has the sections'({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open({ me, company }, '');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('The cluster is healthy');
    await me.page.setViewport({ width: 320, height: 640 });
    assert.ok(await me.page.$eval('main', (main) => main.offsetTop) <= 56);
    await go(me, 'Menu', 'Sign out');
    await go(me, 'Audit log', 'Verify log integrity');
    await me.page.setViewport({ width: 1280, height: 800 });
  },

  async 'a day is the reader\'s own'(scene) {
    const { me } = scene;
    // At any time, one of these has another date than UTC.
    for (const timeZone of ['Pacific/Kiritimati', 'Pacific/Pago_Pago']) {
      await me.page.emulateTimezone(timeZone);
      await open(scene, 'audit?user=never-here');
      const day = new Date(await me.page.$eval('td time', (time) => time.dateTime)).toLocaleDateString('sv', { timeZone });
      await me.page.$$eval('[type=date]', (fields, value) => fields.forEach((field) => Object.assign(field, { value })), day);
      await Promise.all([me.arrival(), me.press('Apply')]);
      await me.see('added the user never-here');
    }
    await me.page.emulateTimezone();
  },

  async 'a quiet cluster is no lost connection, but a silent node is'(scene) {
    const { me, company } = scene;
    // Only the first node is asked, so the streams are its own.
    scene.others = company.ports.splice(1);
    await open(scene, '');
    await me.see('The cluster is healthy');
    await me.page.evaluate(() => { globalThis.isSamePage = true; });
    await assert.rejects(me.sees(13_000, 'Connection lost'));
    company.freeze();
    await allLost(me).finally(() => process.kill(company.nodes[0], 'SIGCONT'));
    await recovered(me, 'The cluster is healthy');
  },

  async 'the node of the page is killed, and another takes over'(scene) {
    const { me, company } = scene;
    await company.kill();
    await allLost(me);
    await me.look('connection-lost');
    company.ports.push(...scene.others);
    await recovered(me, '2 active alerts');
    await me.see('Node 1 at');
  },

  async 'the headline follows the death of another node'({ me, company }) {
    company.ports.splice(0, 2);
    await open({ me, company }, '');
    await me.see('2 active alerts');
    process.kill(company.nodes[1], 'SIGKILL');
    await me.see('Node 3 cannot reach the cluster leader');
    assert.deepEqual(await me.read('h1'), ['1 active alert']);
  },

  async 'a session that has ended is no lost connection'({ me, company }) {
    await me.page.deleteCookie(...await me.page.cookies());
    await company.cutOff(() => allLost(me));
    await me.see('Your session expired at');
  },
});
