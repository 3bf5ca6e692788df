// A company that tries the product: three nodes of the demo behind a proxy, and its telephones.
const { execFileSync, spawn } = require('child_process');
const crypto = require('crypto');
const fs = require('fs');
const http = require('http');
const net = require('net');
const path = require('path');
const { RealProxy, isRealProxy } = require('../harness/proxy.js');
const { forward } = require('./forward.js');
const { freePort, progress, until } = require('./person.js');

const SETTINGS = {
  'portal.offers': 'app, passkey, text, call, authenticator, token, codes, questions, pin, method, language, bypass',
  'portal.suggests': 'codes, text',
  'portal.bypass_minutes_max': '30',
  'portal.country': 'GB',
  // As it is, nobody could read it on a dark page.
  'portal.colour': '#0a5a8c',
};
/** Somebody who never opens the portal. */
const ABSENT = { username: 'never-here', mail: 'absent@example.org', full_name: 'Somebody Absent' };

/** Passes each request on to the next node, and to the one after it if nothing listens there. */
function proxy(ports) {
  let next = 0;
  const server = http.createServer((request, response) => {
    const parts = [];
    request.on('data', (part) => parts.push(part));
    request.on('end', () => {
      const ask = (left) => {
        next += 1;
        const { method, url, headers } = request;
        const passed = http.request({ host: '127.0.0.1', port: ports[next % ports.length], method, path: url, headers, agent: false });
        passed.on('response', (answer) => {
          response.writeHead(answer.statusCode, answer.headers);
          answer.on('error', () => response.destroy()).pipe(response);
        });
        passed.on('error', (error) => {
          if (error.code === 'ECONNREFUSED' && left) ask(left - 1);
          else if (!response.headersSent) response.writeHead(502).end('the node is gone');
        });
        passed.end(Buffer.concat(parts));
      };
      ask(ports.length);
    });
  });
  return new Promise((resolve) => { server.listen(0, '127.0.0.1', () => resolve(server)); });
}

class Company {
  /** Starts the demo of this program, and before it what `kind` says: see travel.js. The demo gets these `flags`. */
  static async start(program, kind, flags = []) {
    const company = await Company.startWithDefaultEnrolment(program, kind, flags);
    // Most journeys are about something else than invitations.
    company.run('application', 'edit', 'portal', '--exempt', 'unenrolled:9999-12-31');
    company.run('settings', 'set', 'invitation.needs_password', '0');
    company.run('method', 'invite', company.newcomer.name, '--withdraw');
    return company;
  }

  /** The same, but a first method needs the password and an invitation. */
  static async startWithDefaultEnrolment(program, kind, flags = []) {
    const company = new Company();
    company.program = program;
    company.said = '';
    company.demo = spawn(program, ['demo', ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
    // Also if the start fails half-way.
    process.on('exit', () => company.demo.kill('SIGINT'));
    company.demo.stdout.on('data', (part) => { company.said += part; });
    const said = async () => `the demo said ${company.said}`;
    // Three nodes and their users take a while, if other journeys run beside this one.
    await until(said, async () => company.said.includes('Ctrl-C stops the demo.'), 150_000);
    // The file has all that the greeting has, and the rest. What the telephones print is added to it.
    company.said = fs.readFileSync(company.said.match(/\/.*README\.txt/)[0], 'utf8');
    company.nodes = [...company.said.matchAll(/process (\d+)/g)].map(([, id]) => Number(id));
    [, company.config] = company.said.match(/user list --config (\S+)/);
    [, company.keys] = company.said.match(/curl -d '#' (\S+)/);
    [, company.portal] = company.said.match(/browser on this computer, (\S+)/);
    const [, name, password] = company.said.match(/Sign in as (\S+) with the password (\w+)/);
    company.newcomer = { name, password };
    const configs = company.nodes.map((_, number) => company.config.replace('node1', `node${number + 1}`));
    const ports = configs.map((file) => execFileSync('sed', ['-n', 's/local_listen = ".*:\\(.*\\)"/\\1/p', file], { encoding: 'utf8' }).trim());
    company.ports = ports;
    if (isRealProxy(kind)) company.url = `https://localhost:${await company.serveBehind(kind, configs)}`;
    else company.url = `http://localhost:${kind === 'remote' ? await company.serveElsewhere() : await company.balance(ports)}`;
    company.run('settings', 'set', 'app.url', company.url);
    for (const setting of Object.entries(SETTINGS)) company.run('settings', 'set', ...setting);
    company.run('settings', 'set', 'portal.logo', '--file', path.join(__dirname, '../../../src/front/web/page/icon.png'));
    company.run('application', 'edit', 'portal', '--second-factor', 'app,call,text,totp,hotp,passkey,recovery,questions');
    company.run('user', 'import', company.write('absent.csv', `${Object.keys(ABSENT)}\n${Object.values(ABSENT)}\n`));
    // The last node is the one that stays.
    company.config = configs.at(-1);
    return company;
  }

  async balance(ports) {
    this.proxy = await proxy(ports);
    return this.proxy.address().port;
  }

  /** Starts nginx or HAProxy, which shows the nodes' own certificate. */
  async serveBehind(kind, configs) {
    const [certificate, key] = ['https.pem', 'https.key'].map((name) => path.join(path.dirname(this.config), '..', name));
    const portIn = (file, section) => fs.readFileSync(file, 'utf8').match(new RegExp(`\\[${section}]\nlisten = ".*:(\\d+)"`))[1];
    const nodes = configs.map((file) => portIn(file, 'https'));
    this.realProxy = new RealProxy(kind, { port: await freePort(), certificate, key, authority: certificate, nodes });
    await this.realProxy.start();
    this.certificate = certificate;
    const publicKey = new crypto.X509Certificate(fs.readFileSync(certificate)).publicKey.export({ type: 'spki', format: 'der' });
    this.trustedKey = crypto.createHash('sha256').update(publicKey).digest('base64');
    return this.realProxy.port;
  }

  /** Serves the portal in a network of its own, from which only the nodes' ports for programs can be reached. */
  async serveElsewhere() {
    const shown = path.join(path.dirname(this.config), '..');
    const nodes = [...this.said.matchAll(/apps https:\/\/127.0.0.1:(\d+)/g)].map(([, port]) => port);
    const [port, file] = [9080, path.join(shown, 'portal.toml')];
    fs.writeFileSync(file, `nodes = ${JSON.stringify(nodes.map((node) => `127.0.0.1:${node}`))}
ca_file = "https.pem"
[https]
listen = "127.0.0.1:9443"
local_listen = "127.0.0.1:${port}"
certificate_file = "https.pem"
key_file = "https.key"
`);
    for (const command of [
      'netns add dmz', 'link add inner type veth peer name outer netns dmz', 'addr add 10.9.0.1/24 dev inner', 'link set inner up',
      '-n dmz addr add 10.9.0.2/24 dev outer', '-n dmz link set outer up', '-n dmz link set lo up',
    ]) execFileSync('ip', command.split(' '));
    await Promise.all(nodes.map((node) => forward(`10.9.0.1:${node}`, `127.0.0.1:${node}`)));
    const ways = [...nodes.map((node) => `127.0.0.1:${node}=10.9.0.1:${node}`), `10.9.0.2:${port}=127.0.0.1:${port}`];
    await this.inPerimeter('node', [require.resolve('./forward.js'), ...ways], 'ready');
    // The host must write to no file. With this limit, the kernel ends it at the first byte.
    const limited = ['--fsize=0', this.program, 'portal', '--config', file];
    this.host = await this.inPerimeter('prlimit', limited, 'serving the portal');
    return (await forward('127.0.0.1:0', `10.9.0.2:${port}`)).address().port;
  }

  /** Starts a program in that network, and waits until it says that it runs. */
  async inPerimeter(program, words, wanted) {
    const started = spawn('ip', ['netns', 'exec', 'dmz', program, ...words]);
    let said = '';
    for (const stream of [started.stdout, started.stderr]) stream.on('data', (part) => { said += part; });
    await until(async () => `${program} said ${said}`, async () => said.includes(wanted));
    return started;
  }

  /** The keys that protect the nodes' data, and what the nodes know of people who were not in the portal. */
  secrets() {
    const passwords = [...this.said.matchAll(/User-Password = '(\w+)/g)].map(([, password]) => password);
    const folder = path.join(path.dirname(this.config), '..');
    const nodes = fs.readdirSync(folder).filter((name) => name.startsWith('node'));
    return nodes.flatMap((node) => {
      const key = fs.readFileSync(path.join(folder, node, 'data.key'));
      return [key, Buffer.from(String(key).trim(), 'hex'), Buffer.from(String(key).trim(), 'base64')].filter((one) => one.length >= 16);
    }).concat(passwords, Object.values(ABSENT));
  }

  /** Which of these texts the host that serves the portal has in its memory. */
  knows(texts) {
    const own = `/proc/${this.host.pid}`;
    const memory = fs.openSync(`${own}/mem`, 'r');
    const found = new Set();
    for (const line of fs.readFileSync(`${own}/maps`, 'utf8').split('\n')) {
      const [, from, to] = line.match(/^(\w+)-(\w+) rw/) ?? [];
      if (!from) continue;
      const part = Buffer.alloc(parseInt(to, 16) - parseInt(from, 16));
      try {
        fs.readSync(memory, part, 0, part.length, parseInt(from, 16));
      } catch { continue; }
      texts.filter((text) => part.includes(text)).forEach((text) => found.add(text));
    }
    return [...found];
  }

  /** Runs a command of the program at a node. */
  run(...words) {
    progress(`run ${words.join(' ')}`);
    return execFileSync(this.program, [...words, '--config', this.config], { encoding: 'utf8' });
  }

  /** Writes a file beside those of a node, and returns its path. */
  write(name, content) {
    const file = path.join(path.dirname(this.config), name);
    fs.writeFileSync(file, content, { mode: 0o600 });
    return file;
  }

  /** Calls the API for programs at the last node. */
  async post(operation, body) {
    const url = `http://127.0.0.1:${this.ports.at(-1)}/MultiFactorAuthWebServiceSdk/v1${operation}`;
    return (await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })).json();
  }

  /** The first node takes connections, and answers nothing. */
  freeze() { process.kill(this.nodes[0], 'SIGSTOP'); }

  /** Waits for the next line that the telephones print, from this point of the output on. */
  hear(from, wanted) {
    return until(async () => `the telephones said ${this.said.slice(from)}`, async () => this.said.slice(from).match(wanted));
  }

  /** Kills the first node. No later request finds it half dead. */
  async kill() {
    process.kill(this.nodes[0], 'SIGKILL');
    const isGone = (port) => new Promise((resolve) => {
      const socket = net.connect(port, '127.0.0.1', () => { socket.destroy(); resolve(false); });
      socket.on('error', () => resolve(true));
    });
    await until(async () => 'the node still answers', () => isGone(this.ports[0]));
    // The next demo that starts takes the free port, and knows nobody's session. Nothing listens at this one.
    this.ports[0] = 1;
  }

  /** Does something while nobody reaches the nodes. */
  async cutOff(act) {
    if (this.realProxy) {
      await this.realProxy.stop();
      return act().finally(() => this.realProxy.start());
    }
    const { port } = this.proxy.address();
    this.proxy.close();
    this.proxy.closeAllConnections();
    const result = await act();
    await new Promise((resolve) => { this.proxy.listen(port, '127.0.0.1', resolve); });
    return result;
  }

  async stop() {
    this.proxy?.close();
    await this.realProxy?.stop();
    this.host?.kill('SIGINT');
    const ended = new Promise((resolve) => { this.demo.on('exit', resolve); });
    this.demo.kill('SIGINT');
    await ended;
  }
}

module.exports = { Company };
