// A proxy with the lines of docs/web/forward-auth.md, in front of an application that shows what it is sent.
const { spawn } = require('child_process');
const { once } = require('events');
const fs = require('fs');
const http = require('http');
const net = require('net');
const path = require('path');
const { manualBlock } = require('../support.js');

const PEERS = path.resolve(process.env.NODE_PATH ?? path.join(__dirname, '../../../../target/peers/node/node_modules'), '../..');
const block = (heading, language, changes) => manualBlock('web/forward-auth.md', heading, language, changes);

/** The manual's three nodes become these. `write` gives the manual's words for a host and a port. */
function withNodes(text, nodes, write = (host, port) => `${host}:${port}`) {
  return [0, 1, 2].reduce((all, place) => all.replace(write(`10.0.0.1${place + 1}`, 8443), write(...nodes[place % nodes.length].split(':'))), text);
}

/** Each of these writes its files, and returns the arguments of its program. */
function nginx({ site, listen, nodes, nodeName, authority, application, folder, write }) {
  const text = block('nginx', 'nginx', {
    'listen 443': `listen ${listen}`,
    'https://wiki.example.org': site.origin,
    'server_name wiki.example.org': `server_name ${site.hostname}`,
    '/etc/ssl/wiki': folder,
    '127.0.0.1:3000': application,
    'nodes.example.org': nodeName,
    '/etc/ssl/mfa/nodes.pem': authority,
  });
  return nginxArguments(withNodes(text, nodes), folder, write);
}

function nginxArguments(text, folder, write) {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${folder};`).join(' ');
  const whole = `daemon off; master_process off; pid ${folder}/pid; events {} http { access_log off; ${temporary}\n${text} }`;
  return ['-e', 'stderr', '-c', write('nginx.conf', whole)];
}

/** What ingress-nginx makes of the manual's annotations. Plain nginx cannot escape `rd`, so a page must need no escaping. */
function ingressNginx({ site, listen, nodes, application, folder, write }) {
  const text = block('ingress-nginx', 'yaml', { 'https://wiki.example.org': site.origin, 'nodes.example.org:8443': nodes[0] });
  const annotation = (name) => text.match(new RegExp(`/${name}: (.*)`))[1];
  const [, reserved] = text.match(/path: (.*watchword.*)/);
  const headers = annotation('auth-response-headers').split(',').map((name, place) => `
    auth_request_set $header${place} $upstream_http_${name.toLowerCase().replaceAll('-', '_')}; proxy_set_header ${name} $header${place};`);
  return nginxArguments(`server {
    listen ${listen} ssl; ssl_certificate ${folder}/site.pem; ssl_certificate_key ${folder}/site.pem.key;
    proxy_http_version 1.1; proxy_buffer_size ${annotation('proxy-buffer-size')};
    location = /_auth {
      internal; proxy_pass_request_body off; proxy_set_header Content-Length ""; proxy_set_header X-Forwarded-Proto "";
      proxy_set_header X-Original-URL $scheme://$http_host$request_uri;
      set $target ${annotation('auth-url')}; proxy_pass $target;
    }
    location @sign_in { return 302 ${annotation('auth-signin')}?rd=$scheme://$http_host$request_uri; }
    location ~* "^${reserved}" {
      proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Proto $scheme;
      rewrite "(?i)${reserved}" ${annotation('rewrite-target')} break; proxy_pass https://${nodes[0]};
    }
    location ~* "^/" { auth_request /_auth; error_page 401 = @sign_in; ${headers.join('')} proxy_pass http://${application}; }
  }`, folder, write);
}

function haproxy({ site, listen, nodes, nodeName, authority, application, folder, write }) {
  const socket = { 'abns@watchword': `abns@watchword-${listen.replace(':', '-')}` };
  const text = block('HAProxy', 'haproxy', {
    ...socket,
    '/etc/haproxy/watchword.lua': write('watchword.lua', block('HAProxy', 'lua', socket)),
    'bind :443': `bind ${listen}`,
    'https://wiki.example.org': site.origin,
    '/etc/ssl/wiki': folder,
    '127.0.0.1:3000': application,
    'nodes.example.org': nodeName,
    '/etc/ssl/mfa/nodes.pem': authority,
  });
  return ['-db', '-f', write('haproxy.cfg', withNodes(text, nodes))];
}

function caddy({ site, address, nodes, nodeName, authority, application, folder, write }) {
  const text = block('Caddy', 'caddyfile', {
    'wiki.example.org {': `${site.origin} {\n\tbind ${address}\n\ttls ${folder}/site.pem ${folder}/site.pem.key`,
    '127.0.0.1:3000': application,
    'nodes.example.org': nodeName,
    '/etc/ssl/mfa/nodes.pem': authority,
  });
  const options = '{\n\tadmin off\n\tauto_https off\n\tocsp_stapling off\n}\n';
  return ['run', '--adapter', 'caddyfile', '--config', write('Caddyfile', options + withNodes(text, nodes))];
}

function traefik({ site, listen, nodes, nodeName, oneAddress = `${nodeName}:${nodes.at(-1).split(':')[1]}`, authority, application, folder, write }) {
  const text = block('Traefik', 'yaml', {
    'wiki.example.org': site.hostname,
    '127.0.0.1:3000': application,
    'nodes.example.org:8443': oneAddress,
    '/etc/ssl/mfa/nodes.pem': authority,
  });
  const tls = `tls: { stores: { default: { defaultCertificate: { certFile: ${folder}/site.pem, keyFile: ${folder}/site.pem.key } } } }\n`;
  const quiet = ['--global.checknewversion=false', '--global.sendanonymoususage=false'];
  return [...quiet, `--entrypoints.websecure.address=${listen}`, `--providers.file.filename=${write('routes.yml', text + tls)}`];
}

function envoy({ site, listen, nodes, nodeName, authority, application, folder, write }) {
  const socket = (host, port) => `address: ${host}, port_value: ${port}`;
  const text = block('Envoy', 'yaml', {
    [socket('0.0.0.0', 443)]: socket(...listen.split(':')),
    '[wiki.example.org]': `["${site.host}"]`,
    '/etc/ssl/wiki': folder,
    [socket('127.0.0.1', 3000)]: socket(...application.split(':')),
    'nodes.example.org': nodeName,
    '/etc/ssl/mfa/nodes.pem': authority,
  });
  return ['--disable-hot-restart', '--concurrency', '1', '--log-level', 'warn', '-c', write('envoy.yaml', withNodes(text, nodes, socket))];
}

/** The program and the lines of each proxy. Neither Debian nor conda-forge has Envoy: WATCHWORD_ENVOY may name one. */
const KINDS = {
  nginx: ['/usr/sbin/nginx', nginx],
  haproxy: ['/usr/sbin/haproxy', haproxy],
  traefik: [`${PEERS}/proxies/bin/traefik`, traefik],
  caddy: [`${PEERS}/proxies/bin/caddy`, caddy],
  'debian-caddy': [`${PEERS}/caddy/usr/bin/caddy`, caddy],
  ...process.env.WATCHWORD_ENVOY && { envoy: [process.env.WATCHWORD_ENVOY, envoy] },
};

/** It redirects scripts, too, so it cannot take all steps of the others. */
const INGRESS = { 'ingress-nginx': ['/usr/sbin/nginx', ingressNginx] };

/** Answers each request with JSON: its method, address, headers and body. A browser shows that as text. */
async function startApplication() {
  const server = http.createServer(async (request, response) => {
    const { method, url, headers } = request;
    const body = String(Buffer.concat(await request.toArray()));
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' });
    response.end(JSON.stringify({ method, url, headers, body }, null, 1));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.unref();
}

const isOpen = (host, port) => new Promise((resolve) => {
  const socket = net.connect(port, host, () => { socket.destroy(); resolve(true); });
  socket.on('error', () => setTimeout(resolve, 50, false));
});

/** Starts the proxy `kind`, one of `PROXIES` or `ingress-nginx`, and returns `{ said, stop }` when it listens. The settings are:
 *
 * - `site`: its origin, with https. It listens at that port of `address`, with `certificate` and `key`.
 * - `nodes`: their addresses, such as `127.0.0.1:8443`. Their certificate is for `nodeName`, and `authority` vouches for it.
 * - `oneAddress`: the name and port that Traefik asks. By default, those of the last node.
 * - `folder`: where it may make a folder of its own. */
async function startProxy(kind, { address = '127.0.0.1', nodeName = 'localhost', ...settings }) {
  const [[program, prepare], site] = [KINDS[kind] ?? INGRESS[kind], new URL(settings.site)];
  const [folder, port] = [fs.mkdtempSync(path.join(settings.folder, `${kind}-`)), site.port || 443];
  const write = (name, text) => {
    fs.writeFileSync(path.join(folder, name), text);
    return path.join(folder, name);
  };
  write('site.pem', fs.readFileSync(settings.certificate));
  write('site.pem.key', fs.readFileSync(settings.key));
  const server = await startApplication();
  const application = `127.0.0.1:${server.address().port}`;
  const words = prepare({ ...settings, site, address, listen: `${address}:${port}`, nodeName, application, folder, write });
  const child = spawn(program, words, { cwd: folder, env: { HOME: folder } });
  const ended = new Promise((resolve) => { child.on('close', resolve); });
  const proxy = { said: '', stop: async () => { child.kill('SIGKILL'); server.close(); await ended; } };
  process.on('exit', () => child.kill('SIGKILL'));
  child.on('error', (error) => { proxy.said += error.message; });
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => { proxy.said += part; });
  while (!await isOpen(address, port)) {
    if (child.exitCode !== null) throw new Error(`${kind} has ended: ${proxy.said}`);
  }
  return proxy;
}

module.exports = { PROXIES: Object.keys(KINDS), startProxy };
