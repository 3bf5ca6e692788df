// nginx or HAProxy, with the configuration that docs/cluster/reverse-proxy.md shows.
//
//   node proxy.js nginx|haproxy PORT CERTIFICATE KEY AUTHORITY HTTPS_PORT...
const { spawn } = require('child_process');
const { once } = require('events');
const fs = require('fs');
const net = require('net');
const path = require('path');

const MANUAL = path.join(__dirname, '../../../docs/cluster/reverse-proxy.md');

/** What Debian's main file would add, the arguments, and how the log says that a node was silent for too long. */
const KINDS = {
  nginx: {
    whole: (text, folder) => {
      const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${folder};`);
      return `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off; ${temporary.join(' ')}\n${text} }`;
    },
    words: ['-e', 'stderr', '-c'],
    timedOut: /upstream timed out.*/,
  },
  haproxy: {
    whole: (text) => text.replace('defaults\n', 'defaults\n    log stderr format raw daemon\n    log-format "ended %ts %r"\n'),
    words: ['-db', '-f'],
    timedOut: /ended s[HD].*/,
  },
};

/** The manual's configuration, for these ports and files. */
function configuration(kind, folder, { port, authority, nodes }) {
  const [, text] = fs.readFileSync(MANUAL, 'utf8').match(new RegExp(`\`\`\`${kind}\n([^\`]*)`));
  const server = (line, number) => {
    const https = nodes[number - 1];
    return https ? line.replace(/10\.0\.0\.\d+:8443/, `127.0.0.1:${https}`) : '';
  };
  return text
    .replace(/(listen|bind) :?443/, `$1 127.0.0.1:${port}`)
    .replace(/.*10\.0\.0\.1(\d):8443.*/g, server)
    .replaceAll('/etc/ssl/mfa/nodes.pem', authority)
    .replaceAll('/etc/ssl/mfa', folder)
    .replaceAll('nodes.example.org', 'localhost');
}

const isOpen = (port) => new Promise((resolve) => {
  const socket = net.connect(port, '127.0.0.1', () => { socket.destroy(); resolve(true); });
  socket.on('error', () => setTimeout(resolve, 20, false));
});

class RealProxy {
  constructor(kind, settings) {
    Object.assign(this, KINDS[kind], { kind, port: settings.port, said: '' });
    // The certificate's folder is removed when the test ends.
    const folder = fs.mkdtempSync(path.join(path.dirname(settings.certificate), `${kind}-`));
    fs.copyFileSync(settings.certificate, path.join(folder, 'proxy.pem'));
    fs.copyFileSync(settings.key, path.join(folder, 'proxy.pem.key'));
    this.file = path.join(folder, 'proxy.conf');
    fs.writeFileSync(this.file, this.whole(configuration(kind, folder, settings), folder));
    process.on('exit', () => this.process?.kill());
  }

  /** Returns when it listens. */
  async start() {
    this.process = spawn(`/usr/sbin/${this.kind}`, [...this.words, this.file], { stdio: ['ignore', 'inherit', 'pipe'] });
    this.process.stderr.on('data', (part) => { this.said += part; });
    while (!await isOpen(this.port)) {
      if (this.process.exitCode !== null) throw new Error(`${this.kind} has ended: ${this.said}`);
    }
  }

  async stop() {
    if (this.process.kill()) await once(this.process, 'exit');
  }

  /** Fails if the proxy has given up on a request. Pages try again, so a journey alone would not notice. */
  assertNoTimeout() {
    const [line] = this.said.match(this.timedOut) ?? [];
    if (line) throw new Error(`${this.kind} has given up: ${line}`);
  }
}

module.exports = { RealProxy, isRealProxy: (kind) => kind in KINDS };

if (require.main === module) {
  const [kind, port, certificate, key, authority, ...nodes] = process.argv.slice(2);
  const settings = { port, certificate, key, authority, nodes };
  new RealProxy(kind, settings).start().then(() => console.log('ready'));
}
