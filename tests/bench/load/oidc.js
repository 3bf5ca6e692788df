// Opens a session for each user of the file, and then has each sign in to an application again and again. Prints the sign-ins
// a second, and the 99th percentile of their time in milliseconds. Any failure ends it.
//
//   node oidc.js ISSUER SECRET REDIRECT_URI USERS_FILE RUN SECONDS
const crypto = require('crypto');
const fs = require('fs');
const https = require('https');
const { passcode } = require('../../it/portal/passcode.js');
const { Visitor } = require('../../it/web/support.js');

const [issuer, secret, callback, users, run, seconds] = process.argv.slice(2);
const WARM_UP_MS = 1_000;
const agent = new https.Agent({ keepAlive: true });
const verifier = crypto.randomBytes(32).toString('base64url');
const forTokens = { authorization: `Basic ${btoa(`wiki:${secret}`)}`, 'content-type': 'application/x-www-form-urlencoded' };

function ask(url, headers, body) {
  return new Promise((resolve, reject) => {
    https.request(url, { agent, method: body ? 'POST' : 'GET', headers }, (answer) => {
      let text = '';
      answer.on('data', (part) => { text += part; }).on('end', () => resolve({ location: answer.headers.location, text }));
    }).on('error', reject).end(body);
  });
}

/** Returns the cookies of a session. */
async function openSession(authorize, [name, key]) {
  const visitor = new Visitor({ stopAt: callback });
  const back = await visitor.signIn(authorize, { name, password: 'correct horse', nextCode: () => passcode(key, run - 1) });
  if (!back.fields?.code) throw new Error(`${name} is not signed in: ${back.text ?? back.url}`);
  return [...visitor.cookies.values()].filter(({ root }) => authorize.pathname.startsWith(root)).map(({ pair }) => pair).join('; ');
}

async function signIn(authorize, token, cookie) {
  const back = await ask(authorize, { cookie });
  const code = back.location?.match(/[?&]code=([^&]+)/)?.[1];
  if (!code) throw new Error(`no code: ${back.location} ${back.text}`);
  const { text } = await ask(token, forTokens, `grant_type=authorization_code&code=${code}&code_verifier=${verifier}&redirect_uri=${callback}`);
  if (!JSON.parse(text).id_token) throw new Error(`no ID token: ${text}`);
}

async function main() {
  const found = JSON.parse((await ask(`${issuer}/.well-known/openid-configuration`)).text);
  const [authorize, token] = [new URL(found.authorization_endpoint), new URL(found.token_endpoint)];
  authorize.search = new URLSearchParams({
    client_id: 'wiki',
    redirect_uri: callback,
    response_type: 'code',
    scope: 'openid',
    state: crypto.randomUUID(),
    nonce: crypto.randomUUID(),
    code_challenge: crypto.createHash('sha256').update(verifier).digest('base64url'),
    code_challenge_method: 'S256',
  });
  const sessions = [];
  for (const row of fs.readFileSync(users, 'utf8').trim().split('\n').slice(1)) sessions.push(await openSession(authorize, row.split(',')));

  const start = performance.now() + WARM_UP_MS;
  const end = start + seconds * 1000;
  const times = [];
  await Promise.all(sessions.map(async (cookie) => {
    while (performance.now() < end) {
      const begun = performance.now();
      await signIn(authorize, token, cookie);
      const done = performance.now();
      if (done >= start && done < end) times.push(done - begun);
    }
  }));
  times.sort((one, other) => one - other);
  console.log(`${Math.round(times.length / seconds)} ${times[Math.ceil(times.length * 0.99) - 1].toFixed(1)}`);
  agent.destroy();
}

main();
