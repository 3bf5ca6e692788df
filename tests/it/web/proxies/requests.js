// Real proxies with the manual's lines, in front of three nodes. No browser is needed.
//
//   node requests.js PROGRAM
const assert = require('assert/strict');
const { execFileSync, spawn } = require('child_process');
const fs = require('fs');
const path = require('path');
const tls = require('tls');
const { freePort, until } = require('../../portal/person.js');
const { Visitor, addPerson, runSteps, startNodes } = require('../support.js');
const { PROXIES, startProxy } = require('./start.js');

const TYPED = Object.fromEntries(['user', 'id', 'name', 'email', 'groups'].map((name) => [`remote-${name}`, 'typed']));
const SCRIPT = { accept: '*/*', 'sec-fetch-mode': 'cors' };

/** What the application was sent. */
function shown(page) {
  assert.equal(page.status, 200, `${page.url}: ${page.text}`);
  return JSON.parse(page.text);
}

const cookiesOf = (visitor, site) => [...visitor.cookies.values()].filter(({ host }) => host === new URL(site).hostname).map(({ pair }) => pair).join('; ');

/** Sends a request as it is written, and returns the status and the whole answer. */
async function sendRaw(site, ca, lines) {
  const socket = tls.connect({ host: '127.0.0.1', port: new URL(site).port, servername: new URL(site).hostname, ca });
  socket.write(`${lines.join('\r\n')}\r\nConnection: close\r\n\r\n`);
  const text = String(Buffer.concat(await socket.toArray()));
  return { status: Number(text.split(' ')[1]), text };
}

/** Each of these runs for each proxy. `guest` is in no group, and has neither a full name nor a mail address. */
const STEPS = {
  async 'the page that checks it finds nothing'({ site, ca }) {
    assert.match((await new Visitor({ ca }).open(`${site}/.watchword/check`)).text, /The proxy is set up correctly/);
  },
  async 'a script gets 401, and a person the sign-in'({ site, ca }) {
    assert.equal((await new Visitor({ ca }).ask(`${site}/app.js`, { headers: { ...SCRIPT, ...TYPED } })).status, 401);
    for (const form of [undefined, { text: 'lost' }]) {
      const { status, headers } = await new Visitor({ ca }).ask(`${site}/`, { form });
      assert.deepEqual([status, new URL(headers.location).pathname, headers['strict-transport-security']], [303, '/sso/proxy/start', undefined]);
    }
  },
  async 'somebody signs in and returns to the page'({ site, visitor, zoe }) {
    const page = `/a%20b/c?d=1&e=%2F&long=${'x'.repeat(1_900)}`;
    const { url, headers } = shown(await visitor.signIn(site + page, zoe));
    assert.equal(url, page);
    assert.deepEqual(['user', 'name', 'email'].map((name) => decodeURIComponent(headers[`remote-${name}`])), ['зоя', 'Zoë 李', 'zoe@example.org']);
    assert.deepEqual(headers['remote-groups'].split(',').map(decodeURIComponent), ['sales, north', 'staff']);
  },
  async 'forms reach the application whole'({ site, visitor }) {
    const form = { text: 'x'.repeat(200_000) };
    for (const method of ['POST', 'PUT']) {
      const sent = shown(await visitor.ask(`${site}/save`, { method, form }));
      assert.deepEqual([sent.method, sent.body.length], [method, 200_005]);
    }
  },
  async 'no identity that a visitor types reaches the application'({ site, other, guest }) {
    shown(await other.signIn(`${site}/`, guest));
    const { headers } = shown(await other.ask(`${site}/`, { headers: TYPED }));
    assert.deepEqual(['user', 'name', 'email', 'groups'].map((name) => headers[`remote-${name}`] ?? ''), ['guest', '', '', '']);
    assert.match(headers['remote-id'], /^[0-9a-f]{32}$/);
    const page = await other.ask(`${site}/`, { headers: { ...SCRIPT, remote_user: 'typed' } });
    assert.ok(page.status === 400 || !('remote_user' in shown(page).headers), page.text);
  },
  async 'the cookie of another site opens nothing'({ site, ca, weak }) {
    const [own, foreign] = [new URL(site).host, new URL(weak.site).host];
    const cookie = `Cookie: ${weak.cookies}; ${weak.cookies.replaceAll('=', `-${new URL(site).port}=`)}`;
    const typed = [`X-Original-URL: ${weak.site}/`, `X-Forwarded-Host: ${foreign}`, 'X-Forwarded-Proto: https', 'X-Forwarded-Uri: /'];
    for (const lines of [
      ['GET / HTTP/1.1', `Host: ${own}`, ...typed],
      ['GET / HTTP/1.1', `Host: ${foreign}`],
      [`GET ${site}/ HTTP/1.1`, `Host: ${foreign}`],
      ['GET /../../../health/ready HTTP/1.1', `Host: ${own}`],
    ]) {
      const { status, text } = await sendRaw(site, ca, [...lines, cookie]);
      // Caddy answers 200 with nothing for a host that it does not know.
      assert.ok(status >= 200 && !text.includes('"headers"'), `${lines}: ${text}`);
    }
  },
  async 'signing out ends the cookie'({ site, ca, other }) {
    const cookie = cookiesOf(other, site);
    assert.match((await other.open(`${site}/.watchword/sign-out`)).text, /You are signed out/);
    const isRefused = async () => (await new Visitor({ ca }).ask(`${site}/`, { headers: { ...SCRIPT, cookie } })).status === 401;
    await until(async () => 'the cookie still counts', isRefused);
  },
};

const statusOf = async ({ site, visitor }) => (await visitor.ask(`${site}/`, { headers: SCRIPT })).status;

/** Signs in to a site that no proxy serves, in the place of its proxy. Returns `{ site, cookies }`. */
async function weakSite(company, ca, person) {
  const site = 'https://canteen.example.com';
  company.run('application', 'add', 'forward-auth', 'canteen', '--site', site, '--second-factor', 'none');
  const visitor = new Visitor({ ca, stopAt: site });
  const ask = async (url) => (await visitor.ask(`${company.url}/sso/proxy/haproxy`, { headers: { 'x-original-url': url } })).headers;
  const start = await until(async () => 'the nodes do not know the site', async () => (await ask(`${site}/`)).location.match(/.*\/start\?.*/)[0]);
  const { url } = await visitor.signIn(start, person);
  const [cookies] = (await ask(url))['set-cookie'][0].split(';');
  assert.equal((await ask(`${site}/`))['remote-user'], person.name);
  return { site, cookies };
}

/** Starts the portal as a host in a DMZ runs it, and returns its address. */
async function startPortalHost(program, folder, nodes) {
  const [address, file] = [`127.0.0.1:${await freePort()}`, path.join(folder, 'portal.toml')];
  const https = `[https]\nlisten = "${address}"\ncertificate_file = "https.pem"\nkey_file = "https.key"\n`;
  fs.writeFileSync(file, `nodes = ${JSON.stringify(nodes)}\nca_file = "https.pem"\n${https}`);
  const host = spawn(program, ['portal', '--config', file]);
  process.on('exit', () => host.kill('SIGKILL'));
  let said = '';
  for (const stream of [host.stdout, host.stderr]) stream.on('data', (part) => { said += part; });
  await until(async () => `the portal said ${said}`, async () => said.includes('serving the portal'));
  return address;
}

async function run(program) {
  const company = await startNodes(program, { isHttps: true });
  const folder = path.join(path.dirname(company.config), '..');
  const [certificate, key] = ['site.pem', 'site.key'].map((name) => path.join(folder, name));
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-subj', '/CN=sites',
    '-addext', 'subjectAltName=DNS:*.example.com', '-out', certificate, '-keyout', key], { stdio: 'pipe' });
  const ca = [certificate, company.certificate].map((file) => fs.readFileSync(file));
  const nodes = [...company.said.matchAll(/apps https:\/\/(127.0.0.1:\d+)/g)].map(([, address]) => address);
  const zoe = addPerson(company, 'зоя', { full_name: 'Zoë 李', mail: 'zoe@example.org' });
  company.run('user', 'edit', 'зоя', '--group', 'sales, north', '--group', 'staff');
  const guest = addPerson(company, 'guest');
  const weak = await weakSite(company, ca, guest);

  const [scenes, steps] = [[], {}];
  const inDmz = [await startPortalHost(program, folder, nodes)];
  // The host writes forwarding headers of its own, and names the node in the address.
  const throughDmz = PROXIES.filter((kind) => ['traefik', 'envoy'].includes(kind)).map((kind) => [`${kind}-dmz`, kind, inDmz]);
  for (const [label, kind, asked] of [...PROXIES.map((one) => [one, one, nodes]), ...throughDmz]) {
    const site = `https://${label}.example.com:${await freePort()}`;
    company.run('application', 'add', 'forward-auth', label, '--site', site);
    const proxy = await startProxy(kind, { site, certificate, key, nodes: asked, authority: company.certificate, folder });
    const scene = { label, proxy, site, ca, zoe, guest, weak, visitor: new Visitor({ ca }), other: new Visitor({ ca }) };
    // Traefik listens before it has read its routes.
    await until(async () => `${label} does not ask the nodes: ${proxy.said}`, async () => await statusOf(scene) === 401);
    for (const [name, step] of Object.entries(STEPS)) steps[`${label}: ${name}`] = () => step(scene);
    scenes.push(scene);
  }
  steps['nginx with the rules of ingress-nginx guards a site'] = async () => {
    const site = `https://ingress.example.com:${await freePort()}`;
    company.run('application', 'add', 'forward-auth', 'ingress', '--site', site, '--attribute', 'Remote-Tenant=fixed:north');
    const proxy = await startProxy('ingress-nginx', { site, certificate, key, nodes, folder });
    const scene = { site, ca, guest, weak, visitor: new Visitor({ ca }), other: new Visitor({ ca }) };
    await until(async () => `it does not ask the nodes: ${proxy.said}`, async () => await statusOf(scene) === 302);
    const { url, headers } = shown(await scene.visitor.signIn(`${site}/a/b?c=1`, zoe));
    assert.deepEqual([url, headers['remote-email'], headers['remote-tenant']], ['/a/b?c=1', 'zoe@example.org', 'north']);
    await STEPS['the page that checks it finds nothing'](scene);
    await STEPS['no identity that a visitor types reaches the application'](scene);
    await STEPS['the cookie of another site opens nothing'](scene);
    await proxy.stop();
  };
  const expectOfAll = (isWanted) => Promise.all(scenes.map((scene) => {
    const said = async () => `${scene.label} answers ${await statusOf(scene)}: ${scene.proxy.said}`;
    return until(said, async () => (await Promise.all(nodes.map(() => statusOf(scene)))).every(isWanted));
  }));
  steps['all go on when a node dies'] = async () => {
    await company.kill();
    await expectOfAll((status) => status === 200);
    for (const scene of scenes) {
      for (let count = 0; count < 9; count += 1) assert.equal(await statusOf(scene), 200, `${scene.label}: ${scene.proxy.said}`);
    }
  };
  steps['none lets anybody in without a majority'] = async () => {
    process.kill(company.nodes[1], 'SIGKILL');
    await expectOfAll((status) => status >= 500);
  };
  const isAllWell = await runSteps(steps);
  await Promise.all(scenes.map(({ proxy }) => proxy.stop()));
  await company.stop();
  return isAllWell;
}

// Each process that is started has one, which ends it.
process.setMaxListeners(0);
run(process.argv[2]).catch(console.log).then((isAllWell) => process.exit(isAllWell ? 0 : 1));
