// The adapter's forms without a browser: interleaved, posted again, incomplete, and at servers that are set up wrongly.
//
//   node forms.js PROGRAM
const assert = require('assert');
const { execFileSync, spawn } = require('child_process');
const { X509Certificate } = require('crypto');
const fs = require('fs');
const http = require('http');
const path = require('path');
const { freePort, progress, until } = require('../portal/person.js');
const { runSteps, signedIn } = require('./farm.js');

const ROUNDS = Number(process.env.WATCHWORD_ADFS_ROUNDS ?? 1000);
const [ENDED, AWAY, WRONG] = ['This sign-in has ended', 'We cannot check your sign-in', 'That was not right'];

/** A page that a server has sent. Its form can be posted any number of times, to any server. */
class Page {
  static open(port, user, { query = '', headers } = {}) {
    return Page.ask(port, `user=${encodeURIComponent(user)}${query}`, { headers });
  }

  static async ask(port, query, { headers, body }) {
    const [status, html] = await new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path: `/adfs/ls/?${query}`, method: body ? 'POST' : 'GET', agent: false };
      http.request({ ...options, headers }, async (answer) => {
        resolve([answer.statusCode, Buffer.concat(await answer.toArray()).toString()]);
      }).on('error', reject).end(body);
    });
    assert.strictEqual(status, 200, html);
    const [, context] = html.match(/name="Context" value="([^"]*)"/) ?? [];
    return Object.assign(new Page(), { port, headers, html, context });
  }

  post(fields = {}, { port = this.port, query = '' } = {}) {
    const body = String(new URLSearchParams({ AuthMethod: 'Watchword', Context: this.context, ...fields }));
    return Page.ask(port, query, { headers: this.headers, body });
  }

  has(text) { return this.html.includes(text); }

  says(text) {
    assert.ok(this.has(text), `no "${text}" in ${this.html.replace(/<(style|script)>[^]*?<\/\1>|<[^>]*>/g, ' ')}`);
    return this;
  }
}

const attempts = (farm) => JSON.parse(farm.run('status', '--format', 'json')).attempts;

runSteps({
  async [`${ROUNDS} interleaved rounds of two people in one adapter object`](farm) {
    farm.ports = [await farm.server(), await farm.server()];
    const people = ['ann', 'ben'].map((name) => ({ name, token: farm.token(name) }));
    // Each round has a wrong passcode, and no sign-in refills the budget.
    farm.run('settings', 'set', 'lockout.guess_budget', '1000000');
    for (let round = 0; round < ROUNDS; round += 1) {
      if (round % 10 === 0) progress(`round ${round}`);
      people.reverse();
      const pages = await Promise.all(people.map(({ name }) => Page.open(farm.ports[0], name)));
      const codes = people.map(({ token }) => token());
      // The first person types the code of the second, and claims to be the second.
      pages[0] = (await pages[0].post({ answer: codes[1], username: people[1].name })).says(WRONG);
      const ends = await Promise.all(pages.map((page, at) => page.post({ answer: codes[at] })));
      ends.forEach((end, at) => end.says(signedIn(people[at].name)));
    }
  },

  async 'no form of a sign-in counts after its end, at any server'(farm) {
    const token = farm.token('cy');
    const first = await Page.open(farm.ports[0], 'cy');
    const second = (await first.post({ answer: '000000' })).says(WRONG);
    const before = attempts(farm);
    (await first.post({ answer: '000000' }, { port: farm.ports[1] })).says(WRONG);
    assert.strictEqual(attempts(farm), before, 'the same guess counts once');
    const answer = token();
    const ends = await Promise.all([...farm.ports, ...farm.ports].map((port) => second.post({ answer }, { port })));
    assert.strictEqual(ends.filter((end) => end.has(signedIn('cy'))).length, 1);
    const fresh = token();
    for (const port of farm.ports) {
      for (const old of [first, second]) {
        for (const fields of [{ answer }, { answer: fresh }, {}]) (await old.post(fields, { port })).says(ENDED);
      }
    }
  },

  async 'one approval lets one browser in'(farm) {
    const waiting = await Page.open(farm.ports[0], 'carol');
    (await waiting.post()).says('enter this number');
    farm.phone('approve', '--number', waiting.html.match(/id="number"[^>]*>(\d+)/)[1]);
    assert.ok(!(await waiting.post({ watchword_peek: 'yes' })).has('Signed in'));
    const ends = await Promise.all([...farm.ports, ...farm.ports].map((port) => waiting.post({}, { port })));
    assert.strictEqual(ends.filter((end) => end.has(signedIn('carol'))).length, 1);
    (await waiting.post({ watchword_app: 'again' })).says(ENDED);
    assert.doesNotMatch(farm.phone('logins'), /Example Ltd/, 'an old form rings no phone');
  },

  async 'a form ends after a quarter of an hour'(farm) {
    const token = farm.token('di');
    const page = await Page.open(farm.ports[0], 'di');
    const earlier = (_, ticks) => `"BeganTicks":${BigInt(ticks) - 16n * 60n * 10_000_000n}`;
    page.context = Buffer.from(String(Buffer.from(page.context, 'base64')).replace(/"BeganTicks":(\d+)/, earlier)).toString('base64');
    (await page.post({ answer: token() })).says(ENDED);
  },

  async 'missing claims, proof data, request and context'(farm) {
    const [port] = farm.ports;
    const token = farm.token('ed');
    const answer = token();
    for (const [user, part] of [['ed', 'claim'], ['ed', 'context'], ['ed', 'data'], [' ', 'nothing']]) {
      const page = (await Page.open(port, user, { query: `&without=${part}` })).says('You cannot sign in');
      (await page.post({ answer })).says(ENDED);
    }
    const page = await Page.open(port, 'ed', { query: '&without=request' });
    for (const [part, said] of [['proof', 'Fill in'], ['properties', 'Fill in'], ['context', ENDED], ['data', ENDED]]) {
      (await page.post({ answer }, { query: `without=${part}` })).says(said);
    }
    (await page.post({ answer: '1'.repeat(100_000), watchword_nonsense: '' })).says('Fill in');
    (await page.post({ answer }, { query: 'without=request' })).says(signedIn('ed'));
    // Without a request there is no way back, so the page stays open beside the portal.
    (await Page.open(port, 'frank', { query: '&without=request' })).says('target="_blank"').says('I have done it');
  },

  async 'unknown locales, odd names and markup'(farm) {
    const [port] = farm.ports;
    for (const lcid of [0, -1, 4096, 999_999]) {
      (await Page.open(port, 'ed', { query: `&lcid=${lcid}&without=language` })).says('Enter your code');
    }
    farm.run('settings', 'set', 'portal.help', '<b>desk</b> %Context%');
    for (const name of ['<script>alert(1)</script>', '../../keys', 'a&sign_in=b', '"\\', 'é'.repeat(300)]) {
      const page = await Page.open(port, name, { query: '&x=%Context%' });
      page.says('&lt;b&gt;desk&lt;/b&gt; &#37;Context&#37;');
      assert.ok(!page.has('alert(1)<') && !page.has(AWAY) && page.html.split(page.context).length === 2, page.html);
      assert.ok(!(await page.post({ answer: '123456' })).has('Signed in'));
    }
  },

  async 'a namesake in another domain, and somebody who is blocked or locked'(farm) {
    const [port] = farm.ports;
    const token = farm.token('flo@example.org');
    const answer = token();
    const other = (await Page.open(port, 'flo@partner.example')).says('You cannot sign in');
    (await (await other.post({ watchword_passcode: '' })).post({ answer })).says('You cannot sign in');
    let page = await Page.open(port, 'flo@example.org');
    for (let guess = 0; !page.has('too many tries'); guess += 1) {
      assert.ok(guess < 20, 'guesses lock nobody');
      // The same wrong passcode would count only once.
      page = await page.post({ answer: String(guess).padStart(6, '0') });
    }
    (await page.post({ answer })).says('too many tries');
    farm.run('user', 'block', 'flo', '--reason', 'lost');
    (await Page.open(port, 'flo@example.org')).says('You cannot sign in');
  },

  async 'a bypass and a trusted network count only after the password, and no header claims a network'(farm) {
    const [port] = farm.ports;
    farm.token('gil');
    farm.run('user', 'bypass', 'gil', '--reason', 'token at home');
    (await Page.open(port, 'gil')).says('Enter your code');
    farm.run('application', 'edit', 'farm', '--after-password', 'yes');
    const waved = await Page.open(port, 'gil');
    (await waved.post()).says(signedIn('gil'));
    (await waved.post()).says(ENDED);

    farm.run('application', 'edit', 'farm', '--trusted-network', '127.0.0.0/8', '--trusted-network', '192.0.2.0/24');
    const behindProxy = await farm.server({ proxies: ['127.0.0.1'] });
    const from = (address) => ({ 'X-MS-Forwarded-Client-IP': address });
    for (const [at, headers, isTrusted] of [
      [port, {}, true], [port, from('192.0.2.7'), false], [port, { 'X-MS-Proxy': 'wap1' }, false],
      [behindProxy, from('192.0.2.7'), true], [behindProxy, from('192.0.2.7, 203.0.113.9'), false], [behindProxy, {}, false],
    ]) {
      const end = await (await Page.open(at, 'gil', { headers })).post();
      assert.strictEqual(end.has(signedIn('gil')), isTrusted, JSON.stringify(headers));
    }
    farm.run('application', 'edit', 'farm', '--trusted-network', '', '--after-password', 'no');
  },

  async 'a server that is set up wrongly lets nobody in, and logs why'(farm) {
    const answer = farm.token('hal')();
    const begun = await Page.open(farm.ports[0], 'hal');
    farm.run('application', 'add', 'sdk', 'shop', '--first-factor', 'none');
    for (const [changes, credential, logged] of [
      [null, {}, 'names no nodes'],
      [{ nodes: ['http://127.0.0.1:1'] }, {}, 'must be written as https'],
      [{ nodes: ['https://127.0.0.1:1'] }, {}, 'ConnectFailure'],
      [{ fingerprints: [] }, {}, 'TrustFailure'],
      [{}, { key: '' }, 'key.bin'],
      [{}, { key: `${farm.key}x` }, 'status 401'],
      [{}, { key: farm.run('key', 'add', 'shop').trim() }, 'no AD FS farm'],
    ]) {
      progress(logged);
      const port = await farm.server(changes, credential);
      (await begun.post({ answer }, { port })).says(AWAY);
      const events = farm.events(port);
      assert.ok(events.includes(logged) && !events.includes(farm.key) && !events.includes(answer), events);
    }
    (await begun.post({ answer })).says(signedIn('hal'));
  },

  async 'a node that is silent is left'(farm) {
    const token = farm.token('ida');
    farm.company.freeze();
    // The first try may fall into the election.
    const page = await until(async () => 'no page asks for a code', async () => (await Page.open(farm.ports[0], 'ida')).says('Enter your code'));
    (await page.post({ answer: token() })).says(signedIn('ida'));
    await farm.company.kill();
  },

  async 'a certificate in place of a key'(farm) {
    const [key, pem, cer, pfx] = ['key', 'pem', 'cer', 'pfx'].map((kind) => farm.file(`client.${kind}`));
    const openssl = (words) => execFileSync('openssl', words.split(' '), { stdio: 'pipe' });
    openssl(`req -x509 -newkey rsa:2048 -nodes -subj /CN=adfs -days 2 -keyout ${key} -out ${pem}`);
    openssl(`x509 -in ${pem} -outform der -out ${cer}`);
    // Mono reads only the older algorithms.
    openssl(`pkcs12 -export -inkey ${key} -in ${pem} -out ${pfx} -passout pass:test -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1`);
    execFileSync(...farm.withStore('certmgr', '-add', '-c', '-m', 'My', cer));
    execFileSync(...farm.withStore('certmgr', '-importKey', '-c', '-m', '-p', 'test', 'My', pfx));
    const thumbprint = new X509Certificate(fs.readFileSync(pem)).fingerprint.replaceAll(':', '');
    farm.run('key', 'add', 'farm', '--certificate-file', pem);
    // The first node comes back with an address for programs, at which it asks for certificates.
    const [config, url] = [path.join(farm.company.config, '../../node1/watchword.toml'), `https://127.0.0.1:${await freePort()}`];
    fs.writeFileSync(config, fs.readFileSync(config, 'utf8').replace('[https]\n', `[https]\nsdk_listen = "${url.slice(8)}"\n`));
    const node = spawn(farm.company.program, ['serve', '--config', config], { stdio: 'inherit' });
    farm.children.push(node);
    await until(async () => 'the address is not listed', async () => farm.run('application', 'show', 'farm').includes(url));
    const token = farm.token('jo');
    const port = await farm.server({ nodes: [url] }, { thumbprint });
    const page = await until(async () => farm.events(port), async () => (await Page.open(port, 'jo')).says('Enter your code'));
    (await page.post({ answer: token() })).says(signedIn('jo'));
    node.kill('SIGKILL');
  },
});
