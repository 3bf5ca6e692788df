// What the scripts beside this one share: people with names in every script, and an application.
//
//   NODE_EXTRA_CA_CERTS=FILE node SCRIPT PROGRAM CONFIG URL
const { execFileSync } = require('child_process');
const fs = require('fs');
const path = require('path');
const { Visitor, addPerson, runSteps } = require('../support.js');

const [program, config, url] = process.argv.slice(2);
const ISSUER = `${url}/sso`;
// Nothing goes there: a visitor stops before.
const APPLICATION = 'https://wiki.example.org';
const CALLBACK = `${APPLICATION}/callback`;
const GOODBYE = `${APPLICATION}/goodbye`;

/** The username, the full name and a group. */
const NAMES = {
  CJK: ['李雷', '山田 太郎 김철수', '営業部'],
  Arabic: ['مريم', 'مريم عبد الله', 'المبيعات'],
  Cyrillic: ['ёж', 'Фёдор Щукин', 'бухгалтерия'],
  emoji: ['fox🦊', 'Zoë 🦊 👩‍💻', '🚀 launch'],
  markup: ["o'neil", '</script><b a="1">&amp; \\u0041', '<i>&"staff"'],
};

const company = {
  run: (...words) => execFileSync(program, [...words, '--config', config], { encoding: 'utf8', stdio: 'pipe' }),
  write(name, content) {
    const file = path.join(path.dirname(config), name);
    fs.writeFileSync(file, content, { mode: 0o600 });
    return file;
  },
};

/** Adds an application, and returns its secret. */
function addApplication(name, ...flags) {
  const added = company.run('application', 'add', 'oidc', name, '--redirect-uri', CALLBACK, '--logout-uri', GOODBYE, '--format', 'json', ...flags);
  return JSON.parse(added).oidc.secret;
}

/** Sets the node up. Then it runs `signIn` for each script with `{ visitor, person, claims }`, and the other `steps`. */
async function main(prepare, signIn, steps = {}) {
  company.run('settings', 'set', 'app.url', url);
  const scene = await prepare();
  const byScript = Object.entries(NAMES).map(([script, [username, name, group]], number) => [`a name with ${script}`, () => {
    const claims = { preferred_username: username, name, email: `user${number}@example.org`, email_verified: true, groups: [group] };
    const person = addPerson(company, username, { full_name: name, mail: claims.email, groups: group });
    return signIn({ ...scene, visitor: new Visitor({ stopAt: APPLICATION }), person, claims });
  }]);
  process.exit(await runSteps({ ...Object.fromEntries(byScript), ...steps }, scene) ? 0 : 1);
}

module.exports = { APPLICATION, CALLBACK, GOODBYE, ISSUER, addApplication, company, main };
