// A company with AD FS: the three nodes of the demo, and servers under mono that have the adapter.
const { execFileSync, spawn } = require('child_process');
const crypto = require('crypto');
const fs = require('fs');
const http = require('http');
const https = require('https');
const os = require('os');
const path = require('path');
const { Company } = require('../portal/company.js');
const { passcode } = require('../portal/passcode.js');
const { freePort, until } = require('../portal/person.js');

const ADAPTER = path.join(__dirname, '../../../adapters/adfs');
const STAND_IN = 'Microsoft.IdentityServer.Web.dll';
/** What a page says when the adapter has let somebody in. */
const signedIn = (user) => `Signed in as ${user} by http://schemas.microsoft.com/claims/multipleauthn`;

/** Compiles as the .NET Framework 4.5 of the oldest AD FS would. */
function compile(output, references, sources) {
  const options = ['-langversion:5', '-sdk:4.5', '-warnaserror', '-warn:4', `-out:${output}`, ...references.map((one) => `-r:${one}`)];
  execFileSync('mcs', [`-target:${output.endsWith('.dll') ? 'library' : 'exe'}`, ...options, ...sources], { stdio: 'inherit' });
}

class Farm {
  static async start(program) {
    const farm = new Farm();
    farm.company = await Company.start(program, 'chromium');
    farm.folder = fs.mkdtempSync(path.join(os.tmpdir(), 'watchword-adfs-'));
    farm.children = [];
    process.on('exit', () => {
      farm.children.forEach((child) => child.kill('SIGKILL'));
      fs.rmSync(farm.folder, { recursive: true });
    });
    await farm.balance();
    farm.run('application', 'add', 'adfs', 'farm', '--federation-service', farm.url, '--application', 'Example Ltd');
    farm.run('application', 'adapter', 'farm', farm.file('adapter.zip'));
    execFileSync('python3', ['-m', 'zipfile', '--extract', farm.file('adapter.zip'), farm.file('unpacked')]);
    farm.configuration = JSON.parse(fs.readFileSync(farm.file('unpacked/watchword.json')));
    farm.key = farm.run('key', 'add', 'farm').trim();
    farm.build();
    return farm;
  }

  run(...words) { return this.company.run(...words); }

  file(name) { return path.join(this.folder, name); }

  build() {
    const sources = fs.readdirSync(path.join(ADAPTER, 'src')).map((name) => path.join(ADAPTER, 'src', name));
    const host = (name) => path.join(__dirname, 'host', name);
    const references = [this.file(STAND_IN), 'System.Runtime.Serialization', 'System.Security'];
    // The script gives the adapter a strong name, so what it refers to needs one.
    execFileSync('sn', ['-k', this.file('stand-in.snk')]);
    compile(this.file(STAND_IN), [], [`-keyfile:${this.file('stand-in.snk')}`, host('Declarations.cs')]);
    compile(this.file('Watchword.Adfs.dll'), references, sources);
    compile(this.file('Server.exe'), [...references, 'System.Web'], [host('Context.cs'), host('Server.cs')]);
  }

  /** The command that runs a program of mono with the farm's store of keys and certificates, in place of the machine's. */
  withStore(...words) {
    fs.mkdirSync(this.file('machine'), { recursive: true });
    const script = 'mount --bind "$0" /usr/share/.mono && exec "$@"';
    return ['unshare', ['--map-root-user', '--mount', 'sh', '-c', script, this.file('machine'), ...words]];
  }

  mono(...words) { return this.withStore('mono', this.file('Server.exe'), ...words); }

  /** Starts a server with these changes to the downloaded configuration, or with none at all. Returns its port. */
  async server(changes = {}, { key = this.key, thumbprint } = {}) {
    const port = await freePort();
    const folder = this.file(`server-${port}`);
    fs.mkdirSync(folder);
    if (thumbprint) fs.writeFileSync(path.join(folder, 'certificate.txt'), thumbprint);
    else if (key) execFileSync(...this.mono('key', folder), { input: key });
    const file = path.join(folder, 'watchword.json');
    if (changes) fs.writeFileSync(file, JSON.stringify({ ...this.configuration, credential_folder: folder, ...changes }));
    const env = { ...process.env, MONO_EVENTLOG_TYPE: `local:${path.join(folder, 'events')}` };
    const child = spawn(...this.mono('serve', port, file), { env, stdio: ['ignore', 'pipe', 'inherit'] });
    this.children.push(child);
    let said = '';
    child.stdout.on('data', (part) => { said += part; });
    await until(async () => `the server said ${said}`, async () => said.includes('listening'));
    return port;
  }

  /** What the server at this port has written to the event log. */
  events(port) {
    const folder = this.file(`server-${port}/events/Application`);
    const names = fs.existsSync(folder) ? fs.readdirSync(folder).filter((name) => name.endsWith('.log')) : [];
    return names.map((name) => fs.readFileSync(path.join(folder, name), 'utf8')).join('');
  }

  /** Ends TLS, and gives each request to the next of `this.ports`. So no two steps in a row reach the same server. */
  async balance() {
    const [cert, key] = ['https.pem', 'https.key'].map((name) => fs.readFileSync(path.join(this.company.config, '../..', name)));
    let next = 0;
    const balancer = https.createServer({ cert, key }, (request, response) => {
      if (!request.url.startsWith('/adfs/')) return response.writeHead(404).end();
      next += 1;
      const port = this.ports[next % this.ports.length];
      const headers = { ...request.headers, host: `127.0.0.1:${port}` };
      const passed = http.request({ host: '127.0.0.1', port, method: request.method, path: request.url, headers, agent: false });
      passed.on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
      passed.on('error', () => response.destroy());
      return request.pipe(passed);
    });
    await new Promise((resolve) => { balancer.listen(0, '127.0.0.1', resolve); });
    this.url = `https://localhost:${balancer.address().port}`;
    const publicKey = new crypto.X509Certificate(cert).publicKey.export({ type: 'spki', format: 'der' });
    this.trustedKey = crypto.createHash('sha256').update(publicKey).digest('base64');
  }

  /** Gives a user a token, and adds the user unless it is there. Returns a function that presses the token's button. */
  token(user, { isNew = true } = {}) {
    const key = [...crypto.randomBytes(32)].map((byte) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'[byte % 32]).join('');
    if (isNew) this.run('user', 'import', this.company.write('one.csv', `username\n${user}\n`));
    this.run('method', 'add', user, 'hotp', '--key-file', this.company.write('token.key', key));
    let counter = -1;
    return () => { counter += 1; return passcode(key, counter); };
  }

  /** Carol's phone, at the node that stays. */
  phone(...words) {
    const file = path.join(this.company.config, '../../phone.json');
    return execFileSync(this.company.program, ['phone', ...words, '--file', file, '--server', this.configuration.nodes.at(-1)], { encoding: 'utf8' });
  }

  stop() { return this.company.stop(); }
}

/** Runs steps that need no browser, and prints what the test expects. */
async function runSteps(steps) {
  const farm = await Farm.start(process.argv[2]);
  console.log(`journeys: ${Object.keys(steps).length}`);
  try {
    for (const [name, step] of Object.entries(steps)) {
      await step(farm);
      console.log(`done ${name}`);
    }
  } catch (error) {
    console.log(`failed ${error.stack}`);
    process.exitCode = 1;
  }
  await farm.stop();
  process.exit();
}

module.exports = { ADAPTER, Farm, STAND_IN, runSteps, signedIn };
