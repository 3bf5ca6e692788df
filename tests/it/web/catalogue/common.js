// What the scripts beside this one share: a user, applications from the catalogue, and the processes of peers.
// They are started like those in ../libraries.
const { spawn } = require('child_process');
const fs = require('fs');
const path = require('path');
const { until } = require('../../portal/person.js');
const { ISSUER, company } = require('../libraries/company.js');
const { Visitor, addPerson, runSteps } = require('../support.js');

const PEERS = path.join(process.env.NODE_PATH, '../..');
/** The node's folder, which the test removes. */
const FOLDER = path.dirname(process.argv[3]);
const JO = { username: 'jo', name: 'Jo Müller', groups: ['developers', 'staff'] };

/** Adds the application of a catalogue entry. Returns the code of each step of its recipe. */
function addFromCatalogue(entry, ...flags) {
  const added = company.run('application', 'add', 'from', entry, entry, '--format', 'json', ...flags);
  return JSON.parse(added).setup.recipe.steps.map(({ code }) => code);
}

/** Starts a program that ends with this script, and waits until `isReady`. */
async function serve(program, words, isReady, env = process.env) {
  const log = path.join(FOLDER, `${path.basename(program)}.log`);
  const output = fs.openSync(log, 'w');
  const child = spawn(path.join(PEERS, program), words, { env, cwd: FOLDER, stdio: ['ignore', output, output] });
  process.on('exit', () => child.kill('SIGKILL'));
  await until(async () => `${program} is not ready:\n${fs.readFileSync(log, 'utf8')}`, isReady);
}

/** Signs `person` in at `address` without a browser. Returns the request that would go to `callback`. */
async function signIn(address, person, callback) {
  const back = await new Visitor({ stopAt: callback }).signIn(address, person);
  if (!back.fields) throw new Error(`the sign-in ends at ${back.url}: ${back.text}`);
  return back;
}

/** Signs `person` in to a public client. Returns the tokens, and a function that refreshes them. */
async function getTokens(clientId, person, callback, scope) {
  const client = await import(require.resolve('openid-client'));
  const config = await client.discovery(new URL(ISSUER), clientId, {}, client.None());
  const verifier = client.randomPKCECodeVerifier();
  const challenge = { code_challenge: await client.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' };
  const { fields } = await signIn(client.buildAuthorizationUrl(config, { redirect_uri: callback, scope, ...challenge }), person, callback);
  // Its usual function would add a slash to a callback without a path.
  const tokens = await client.genericGrantRequest(config, 'authorization_code', { code: fields.code, redirect_uri: callback, code_verifier: verifier });
  return { tokens, refresh: () => client.refreshTokenGrant(config, tokens.refresh_token) };
}

/** Sets the node up, and runs each step with the user `JO`. */
async function main(steps) {
  company.run('settings', 'set', 'app.url', new URL(ISSUER).origin);
  const person = addPerson(company, JO.username, { full_name: JO.name, mail: 'jo@example.org', groups: JO.groups.join(';') });
  process.exit(await runSteps(steps, person) ? 0 : 1);
}

module.exports = { FOLDER, ISSUER, JO, PEERS, addFromCatalogue, company, getTokens, main, serve, signIn };
