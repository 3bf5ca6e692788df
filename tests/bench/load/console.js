// An owner, and a help desk for one group, who open the pages of the console: by plain requests, which show the time of
// the node, and in a browser.
//
//   node console.js URL CA_FILE KEY PERSON LEADER
//
// KEY is that of the owner's token (the help desk's begins with A), PERSON somebody in that group, LEADER the process to kill at the end.
const { readFileSync } = require('fs');
const { start } = require('./browser.js');
const { ask, main, pause, signIn, summary } = require('./pages.js');

const [key, person, leader] = process.argv.slice(4);
const TIMES = Number(process.env.TIMES ?? 40);
/** Stands for the click that opens the menu of a user's page. */
const MENU = Symbol('menu');
const OF_BOTH = ['', 'people', 'people?status=locked', 'people?status=inactive', `people?q=${person}`, `people/named/${person}`, 'sign-ins',
  'people?status=ready', 'people?status=unreachable', 'people?sort=name', 'people?sort=groups&status=locked', `people?sort=added&order=desc&q=${person}`,
  `people?q=CORP%5C${person}`, 'people?q=Miller%2C%20Bob',
  'sign-ins?result=refused', 'sign-ins?result=refused&code=user_blocked', 'sign-ins?code=user_blocked&hours=all', `sign-ins?user=${person}`, 'sign-ins?user=misspelt',
  'reports/enrolment', 'reports/usage?period=90d'];
const OF_OWNER = ['applications', 'applications/named/bench', 'providers', 'settings', 'nodes', 'administrators', 'audit', 'audit?action=user.block',
  'audit?by=desk', 'audit?user=misspelt'];

async function open(page, cookie) {
  const answer = await ask(`/admin/${page}`, { headers: { cookie } });
  if (answer.status !== 200) throw new Error(`${page} is no page: ${answer.status} ${answer.text}`);
  return answer;
}

/** The other pages that open without parameters. That table lists all routes, so new pages are timed, too. */
async function otherPages(cookie) {
  const table = readFileSync(`${__dirname}/../../it/console/permissions.txt`, 'utf8');
  const routes = [...table.matchAll(/^\| `\/([^`]*)`/gm)].map(([, route]) => route);
  const named = routes.map((route) => route.replace('people/named/{name}', `people/named/${person}`).replace('applications/named/{name}', 'applications/named/bench'));
  const pages = [];
  // Streams and files take as long as they are.
  for (const page of named.filter((one) => !/[{]|^live|export|download/.test(one) && ![...OF_BOTH, ...OF_OWNER].includes(one))) {
    const { status, text } = await ask(`/admin/${page}`, { headers: { cookie } });
    if (status >= 500) throw new Error(`${page} fails: ${status} ${text}`);
    if (status === 200) pages.push(page);
  }
  return pages;
}

/** Opens a page many times. The first look may take long, and must not be the only one. */
async function often(look) {
  const answers = [await look()];
  for (const end = Date.now() + 4000; answers.length < TIMES && Date.now() < end;) answers.push(await look());
  return answers;
}

/** Does what a help desk does all day, and prints the clicks of each task, with the time of the page that each leads to. */
async function help(browser, tab, owner) {
  const task = async (name, ...clicks) => {
    const times = [await tab.find(person)];
    for (const click of clicks) {
      if (click === MENU) await tab.openMenu();
      else times.push(await tab.click(...click));
    }
    console.log(`${name.padEnd(26)}clicks: ${clicks.length}, pages: ${times.map(({ ms }) => ms.toFixed(0)).join(' + ')} ms`);
  };
  await task('find the person');
  await task('let in without the phone', MENU, ['Grant one-time bypass'], ['Grant one-time bypass', 'One-time bypass granted']);
  const headers = { authorization: `Bearer ${owner.split('=')[1]}`, 'content-type': 'application/json' };
  await ask(`/MultiFactorAuthWebServiceSdk/v1/users/${person}/block`, { method: 'POST', headers, body: '{"reason": "who is it?"}' });
  await task('unblock', ['Unblock', 'The user can sign in again']);
  await task('invite', MENU, ['Send invitation', 'read them this code']);
  await browser.activate(await tab.page.$eval('.secret code', (code) => code.textContent));
  await task('new phone', MENU, ['Replace phone'], ['Send link', 'The old phone will be deactivated when']);
  await task('make sure it is them', ['Verify caller', 'Ask the caller to enter this number']);
}

/** Kills the leader while pages are asked for, five a second, and a browser opens one each second. */
async function killLeader(tab, cookie) {
  const [answers, loaded] = [[], []];
  const asking = async () => {
    for (let page = 0; page < 150; page += 1) {
      if (page === 25) process.kill(Number(leader), 'SIGKILL');
      answers.push(open(OF_BOTH[page % OF_BOTH.length], cookie));
      await pause(200);
    }
  };
  const looking = async () => {
    for (let page = 0; page < 30; page += 1) loaded.push((await Promise.all([tab.open(OF_BOTH[page % OF_BOTH.length]), pause(1000)]))[0]);
  };
  await Promise.all([asking(), looking()]);
  console.log(`the leader is killed: ${summary(await Promise.all(answers))}; in the browser ${summary(loaded)}`);
}

main(async () => {
  const [owner, desk] = [await signIn('owner', key, false), await signIn('desk', `A${key.slice(1)}`, false)];
  const begun = Date.now();
  while ((await open('', owner)).text.includes('still being calculated')) await pause(1000);
  console.log(`the node has counted after ${((Date.now() - begun) / 1000).toFixed(0)} s`);
  const browser = await start();
  try {
    // The node writes its index of the users meanwhile.
    await pause(5000);
    const tab = await browser.tab(owner);
    for (const [who, cookie, pages] of [['owner', owner, [...OF_BOTH, ...OF_OWNER, ...await otherPages(owner)]], ['desk', desk, OF_BOTH]]) {
      for (const page of pages) console.log(`${who.padEnd(8)}/${page.padEnd(52)} ${summary(await often(() => open(page, cookie)))}`);
    }
    for (const page of [...OF_BOTH, ...OF_OWNER]) console.log(`browser /${page.padEnd(52)} ${summary(await often(() => tab.open(page)))}`);
    await tab.page.goto('about:blank');
    const ofDesk = await browser.tab(desk);
    await help(browser, ofDesk, owner);
    await ofDesk.page.close();
    await killLeader(tab, owner);
  } finally {
    await browser.close();
  }
});
