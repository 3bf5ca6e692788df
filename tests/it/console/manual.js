// The manual as the nodes serve it. ../portal/travel.js says how to run this. It needs mdBook.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const path = require('path');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { travel } = require('../portal/travel.js');
const { open, signIn } = require('./steps.js');

/** What administrators search for, and a page that must be among the first five results. */
const SEARCHES = {
  'high availability': 'cluster/high-availability',
  'API key': 'api/rest-api',
  'push notification': 'methods/push',
  'number matching': 'methods/push',
  'disaster recovery': 'cluster/disaster-recovery',
  'Azure MFA Server': 'migration/azure-mfa-server',
  lockout: 'access/lockout',
  FortiGate: 'applications/catalogue',
  passcode_reused: 'reference/reason-codes',
};

execFileSync(path.join(__dirname, '../../../docs/build'), { stdio: 'inherit' });

/** A tab without a session, and the errors that its pages report, such as a script that their policy blocks. */
async function reader(me) {
  const page = await (await me.page.browser().createBrowserContext()).newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => { if (message.type() === 'error') errors.push(message.text()); });
  return { page, errors };
}

travel({
  async 'Help leads to the chapter of the page'(scene) {
    const { me, company } = scene;
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open(scene, '');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('Recent sign-ins');
    const { page, errors } = await reader(me);
    for (const [address, title] of [['', 'Admin console'], ['backups', 'Backup'], ['applications/named/demo-web', 'OpenID Connect']]) {
      await open(scene, address);
      await page.goto(await me.page.$eval('header a::-p-text(Help)', (link) => link.href));
      assert.equal(await page.$eval('main h1', (heading) => heading.textContent), title);
    }
    assert.deepEqual(errors, []);
  },

  async 'the search finds the terms of the industry'({ me, company }) {
    const { page, errors } = await reader(me);
    for (const [words, chapter] of Object.entries(SEARCHES)) {
      await page.goto(`${company.url}/admin/manual/index.html?search=${encodeURIComponent(words)}`);
      const links = () => page.$$eval('#mdbook-searchresults a', (all) => all.length > 0 && all.map((link) => link.pathname));
      const found = await until(() => `no results for "${words}": ${errors}`, links);
      assert.ok(found.slice(0, 5).includes(`/admin/manual/${chapter}.html`), `"${words}": ${found}`);
    }
    assert.deepEqual(errors, []);
  },
});
