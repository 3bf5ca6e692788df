// Applications that speak OpenID Connect, set up by docs/web/openid-connect.md. journey.js says what an application has.
const crypto = require('crypto');
const { once } = require('events');
const fs = require('fs');
const http = require('http');
const { manualBlock } = require('../support.js');
const { serveApache } = require('./apache.js');
const { CERTIFICATE, KEY } = require('./network.js');

const NOBODY = { uid: 65534, gid: 65534 };
const block = (heading, language, changes) => manualBlock('web/openid-connect.md', heading, language, changes);
const random = () => crypto.randomBytes(16).toString('hex');

/** Runs the lines that add a client, and returns its secret. */
const addClient = (network, host, lines) => network.shell(host, lines).match(/shown only now: (\w+)/)[1];

const authOpenidc = {
  hostName: 'openidc.example.com',
  signOutPath: '/oidc/callback?logout=',
  hasBackChannel: true,
  async start(network, host) {
    const names = { 'intranet.example.org': host.name, intranet: 'openidc' };
    const SECRET = addClient(network, host, block('mod_auth_openidc', 'sh', names));
    const lines = block('mod_auth_openidc', 'apache', { ...names, SECRET, RANDOM: random() });
    await serveApache(network, host, 'auth_openidc_module /usr/lib/apache2/modules/mod_auth_openidc.so', lines);
  },
};

const oauth2Proxy = {
  hostName: 'tools.example.net',
  async start(network, host) {
    const names = { 'tools.example.org': host.name };
    const SECRET = addClient(network, host, block('oauth2-proxy', 'sh', names));
    fs.writeFileSync(`${host.folder}/proxy.cfg`, block('oauth2-proxy', 'ini', { ...names, SECRET, RANDOM: random() }));
    const site = http.createServer(({ headers }, response) => response.end(`Signed in as ${headers['x-forwarded-preferred-username']}.`));
    await once(site.listen(3000, '127.0.0.1'), 'listening');
    const tls = `--https-address ${host.address}:443 --tls-cert-file ${CERTIFICATE} --tls-key-file ${KEY}`;
    await network.serve(host, `oauth2-proxy --config proxy.cfg --http-address '' ${tls}`);
  },
};

const gitea = {
  hostName: 'git.example.org',
  client: 'gitea',
  // Where its button "Sign in with watchword" leads.
  path: '/user/oauth2/watchword',
  shows: (name) => `${name} - Dashboard`,
  async start(network, host) {
    const SECRET = addClient(network, host, block('Gitea', 'sh'));
    fs.writeFileSync(`${host.folder}/app.ini`, `
[server]
PROTOCOL = https
ROOT_URL = ${host.url}
HTTP_ADDR = ${host.address}
HTTP_PORT = 443
CERT_FILE = ${CERTIFICATE}
KEY_FILE = ${host.folder}/host.key
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
${block('Gitea', 'ini')}`);
    // Gitea refuses to run as root.
    network.shell(host, `mkdir -p custom/conf && mv app.ini custom/conf && cp ${KEY} . && chown -R ${NOBODY.uid} .`);
    const user = { ...NOBODY, env: { ...network.environment, USER: 'nobody', HOME: host.folder, GITEA_WORK_DIR: host.folder } };
    network.shell(host, 'gitea migrate', user);
    network.shell(host, block('Gitea', 'bash', { SECRET }), user);
    await network.serve(host, 'gitea web', user);
  },
};

module.exports = { mod_auth_openidc: authOpenidc, 'oauth2-proxy': oauth2Proxy, gitea };
