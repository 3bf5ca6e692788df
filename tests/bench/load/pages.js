// What portal.js and console.js share: requests to the node that the first two arguments name, URL and CA_FILE, and their times.
const fs = require('fs');
const https = require('https');
const { passcode } = require('../../it/portal/passcode.js');

const [url, ca] = process.argv.slice(2);
const agent = new https.Agent({ ca: fs.readFileSync(ca), keepAlive: true, maxSockets: 64 });

function ask(path, { method = 'GET', headers = {}, body } = {}) {
  return new Promise((resolve, reject) => {
    const begun = process.hrtime.bigint();
    const request = https.request(`${url}${path}`, { agent, method, headers }, (answer) => {
      const parts = [];
      answer.on('data', (part) => parts.push(part));
      answer.on('end', () => {
        const ms = Number(process.hrtime.bigint() - begun) / 1e6;
        resolve({ status: answer.statusCode, text: Buffer.concat(parts).toString(), ms });
      });
    });
    request.on('error', reject);
    request.end(body);
  });
}

/** Returns the cookie of a session. */
async function signIn(username, key, portal) {
  const body = JSON.stringify({ username, password: 'correct horse', passcode: passcode(key, 0), portal });
  const headers = { 'content-type': 'application/json' };
  const { text } = await ask('/MultiFactorAuthWebServiceSdk/v1/sessions', { method: 'POST', headers, body });
  const { secret } = JSON.parse(text);
  if (!secret) throw new Error(`${username} is not signed in: ${text}`);
  return `watchword=${secret}`;
}

function summary(answers) {
  const times = answers.map(({ ms }) => ms).sort((one, other) => one - other);
  const at = (part) => times[Math.ceil(times.length * part) - 1].toFixed(1);
  return `${times.length} pages: p50 ${at(0.5)} ms, p95 ${at(0.95)} ms, at most ${at(1)} ms`;
}

const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

function main(run) {
  run().then(() => process.exit(), (error) => {
    console.error(error.message);
    process.exit(1);
  });
}

module.exports = { ask, main, pause, signIn, summary };
