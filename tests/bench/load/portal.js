// People who are signed in to the portal and open pages there.
//
//   node portal.js URL CA_FILE USERS_FILE PEOPLE PAGES_A_SECOND
//
// Signs the first users of the file in, and says `ready`. Then, for each number on standard input, it opens pages for so many
// seconds, and prints how long they took.
const fs = require('fs');
const readline = require('readline');
const { ask, main, pause, signIn, summary } = require('./pages.js');

const [users, people, rate] = process.argv.slice(4);

/** Opens pages at an even pace, whether or not the earlier ones have come. */
async function open(sessions, seconds) {
  const pages = [];
  const count = seconds * rate;
  for (let page = 0; page < count; page += 1) {
    const cookie = sessions[(page * 7919) % sessions.length];
    pages.push(ask('/MultiFactorAuth/', { headers: { cookie } }));
    await pause(1000 / rate);
  }
  const answers = await Promise.all(pages);
  const bad = answers.find(({ status, text }) => status !== 200 || !text.includes('Your sign-in methods'));
  if (bad) throw new Error(`a page is none: ${bad.status} ${bad.text}`);
  console.log(summary(answers));
}

async function run() {
  const rows = fs.readFileSync(users, 'utf8').split('\n').slice(1, Number(people) + 1).map((row) => row.split(','));
  const sessions = [];
  for (const [name, key] of rows) sessions.push(await signIn(name, key, true));
  console.log('ready');
  for await (const seconds of readline.createInterface({ input: process.stdin })) await open(sessions, Number(seconds));
}

main(run);
