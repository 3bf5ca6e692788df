// A node right after `watchword init`, with one owner, and a mail server beside it that it does not know yet.
const { execFileSync, spawn } = require('child_process');
const fs = require('fs');
const os = require('os');
const path = require('path');
const { freePort, progress, until } = require('../../portal/person.js');
const { KEY, PASSWORD } = require('../steps.js');

class EmptyCluster {
  static async start(program) {
    const cluster = new EmptyCluster();
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'watchword-'));
    const [web, radius] = [await freePort(), await freePort()];
    Object.assign(cluster, { program, folder, started: [], url: `http://localhost:${web}`, radius: `127.0.0.1:${radius}` });
    process.on('exit', () => cluster.stop());
    const certificate = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout https.key -out https.pem';
    execFileSync('openssl', certificate.split(' '), { cwd: folder, stdio: 'ignore' });
    cluster.config = cluster.write('watchword.toml', `data_dir = "data"
key.key_file = "data.key"
peers.listen = "127.0.0.1:0"
metrics.listen = "127.0.0.1:0"
radius = { listen = ["${cluster.radius}"], accounting = ["127.0.0.1:0"] }
https = { listen = "127.0.0.1:0", local_listen = "127.0.0.1:${web}", certificate_file = "https.pem", key_file = "https.key" }
`);
    cluster.run('init');
    const log = cluster.spawn(program, 'serve', '--config', cluster.config);
    process.on('exit', (code) => code && console.log(`the node said ${log()}`));
    await until(async () => `the node said ${log()}`, async () => cluster.run('user', 'list') !== undefined);
    cluster.run('user', 'import', cluster.write('owner.csv', `username,password,hotp_key\nann,${PASSWORD},${KEY}\n`));
    cluster.run('admin', 'add', 'ann', '--role', 'owner');
    // The check of each page looks for it.
    cluster.run('settings', 'set', 'portal.logo', '--file', path.join(__dirname, '../../../../src/front/web/page/icon.png'));
    cluster.mails = cluster.spawn('node', require.resolve('../../harness/provider/mailbox.js'));
    const [, port] = await cluster.hear(/listens on (\d+)/);
    cluster.mailServer = `127.0.0.1:${port}`;
    return cluster;
  }

  /** Starts a program, and returns a function that gives its output so far. */
  spawn(program, ...words) {
    const started = spawn(program, words);
    let output = '';
    for (const stream of [started.stdout, started.stderr]) stream.on('data', (part) => { output += part; });
    this.started.push(started);
    return () => output;
  }

  /** Waits until the mail server has printed this. */
  hear(wanted) { return until(async () => `the mail server said ${this.mails()}`, async () => this.mails().match(wanted)); }

  run(...words) {
    progress(`run ${words.join(' ')}`);
    return execFileSync(this.program, [...words, '--config', this.config], { encoding: 'utf8', stdio: 'pipe' });
  }

  write(name, content) {
    const file = path.join(this.folder, name);
    fs.writeFileSync(file, content, { mode: 0o600 });
    return file;
  }

  stop() {
    for (const started of this.started) started.kill('SIGKILL');
    fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

module.exports = { EmptyCluster };
