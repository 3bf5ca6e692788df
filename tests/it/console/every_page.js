// Follows the links of the console in a company that uses everything, and checks one page of each kind. So a new page
// needs no journey of its own to be checked. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { passcode } = require('../portal/passcode.js');
const { travel } = require('../portal/travel.js');
const { fillCompany } = require('./full_company.js');
const { open, signIn } = require('./steps.js');

/** Links that lead to files. */
const FILES = /\/(export|adapter|file|html)(\?|$)|[?&]csv=/;
/** mdBook makes these pages, and manual.js tries them. */
const MANUAL = '/admin/manual/';
/** Parameters whose value chooses another form, and those that only narrow or sort a list. */
const CHOOSING = ['kind', 'topic'];
const NARROWING = ['sort', 'descending', 'status', 'group', 'after', 'before', 'skip', 'outcome', 'result', 'days', 'hours'];
/** Each application is of another kind, and has its own page and form. */
const OWN_PAGE = /^applications\/named\/[^/]+(\/edit)?$/;

/** What the addresses of pages that look alike have in common. */
function kindOf(address) {
  const { pathname, searchParams } = new URL(address);
  const path = pathname.replace(/^\/admin\/?/, '');
  const parameters = [...searchParams].filter(([name]) => !NARROWING.includes(name));
  const words = parameters.map(([name, value]) => (CHOOSING.includes(name) ? value : name));
  return [OWN_PAGE.test(path) ? path : path.replace(/(named|number)\/[^/]+/, '$1'), ...words].join(' ') || 'overview';
}

/** Pages to which no link leads in this company. */
const UNLINKED = ['setup', 'people/named/jmueller', 'applications/named/Office%20VPN/reply'];

travel({
  async 'the owner signs in, and the company is set up'(scene) {
    const { me, company } = scene;
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open(scene, '');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('Sign out');
    await fillCompany(scene);
  },

  async 'each kind of page is checked'({ me, company }) {
    const waiting = new Map();
    const note = (address) => waiting.has(kindOf(address)) || waiting.set(kindOf(address), address);
    ['', ...UNLINKED].forEach((page) => note(`${company.url}/admin/${page}`));
    // A map's iterator also meets what is added meanwhile.
    for (const [kind, address] of waiting) {
      const answer = await me.open(address);
      assert.equal(answer.status(), 200, `${address}: ${await me.text()}`);
      assert.doesNotMatch(await me.text(), /octets/, address);
      const links = await me.page.$$eval('a[href^="/admin/"]', (all) => all.map((link) => link.href.split('#')[0]));
      links.filter((link) => !FILES.test(link) && !link.includes(MANUAL)).forEach(note);
      await me.page.$$eval('main details', (all) => all.forEach((fold) => { fold.open = true; }));
      await me.look(kind);
    }
    assert.ok(waiting.size > 100, `only ${[...waiting.keys()]}`);
    for (const kind of ['alerts', 'sign-ins/number', 'providers/push', 'providers/webhooks', 'applications/disconnects']) assert.ok(waiting.has(kind), `no link leads to ${kind}`);
  },
});
