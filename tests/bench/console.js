// An owner, and a help desk for one group, who open the pages of the console.
//
//   node console.js URL CA_FILE KEY PERSON LEADER
//
// KEY is that of their tokens, PERSON somebody in that group, LEADER the process to kill at the end.
const { ask, main, pause, signIn, summary } = require('./pages.js');

const [key, person, leader] = process.argv.slice(4);
const TIMES = 40;
const OF_BOTH = ['', 'people', 'people?status=locked', 'people?status=inactive', `people?q=${person}`, `people/named/${person}`, 'sign-ins',
  'sign-ins?result=refused', 'sign-ins?result=refused&reason=fraud', 'sign-ins?reason=fraud&hours=all', `sign-ins?user=${person}`, 'sign-ins?user=misspelt',
  'reports/enrolment', 'reports/usage?days=90'];
const OF_OWNER = ['applications', 'applications/named/bench', 'providers', 'settings', 'nodes', 'administrators', 'audit', 'audit?action=user.block'];

async function open(page, cookie) {
  const answer = await ask(`/admin/${page}`, { headers: { cookie } });
  if (answer.status !== 200) throw new Error(`${page} is no page: ${answer.status} ${answer.text}`);
  return answer;
}

main(async () => {
  const [owner, desk] = [await signIn('owner', key, false), await signIn('desk', key, false)];
  const begun = Date.now();
  while ((await open('', owner)).text.includes('still counting')) await pause(1000);
  console.log(`the node has counted after ${((Date.now() - begun) / 1000).toFixed(0)} s`);
  // Its index of the users is written meanwhile.
  await pause(5000);
  for (const [who, cookie, pages] of [['owner', owner, [...OF_BOTH, ...OF_OWNER]], ['desk', desk, OF_BOTH]]) {
    for (const page of pages) {
      // The first look may take long, and must not be the only one.
      const answers = [await open(page, cookie)];
      for (const end = Date.now() + 4000; answers.length < TIMES && Date.now() < end;) answers.push(await open(page, cookie));
      console.log(`${who.padEnd(6)}/${page.padEnd(40)}${summary(answers)}`);
    }
  }
  const answers = [];
  for (let page = 0; page < 150; page += 1) {
    if (page === 25) process.kill(Number(leader), 'SIGKILL');
    answers.push(open(OF_BOTH[page % OF_BOTH.length], owner));
    await pause(200);
  }
  console.log(`the leader is killed: ${summary(await Promise.all(answers))}`);
});
