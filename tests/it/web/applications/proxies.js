// A site behind each proxy, set up by docs/web/forward-auth.md. journey.js says what an application has.
const { PROXIES, startProxy } = require('../proxies/start.js');
const { manualBlock } = require('../support.js');
const { CERTIFICATE, KEY } = require('./network.js');

const behind = (kind) => ({
  hostName: `${kind}.example.com`,
  shows: (name) => `"remote-user": "${name}"`,
  signOutPath: '/.watchword/sign-out',
  async start(network, host, { nodes, certificate: authority }) {
    network.shell(host, manualBlock('web/forward-auth.md', 'Protect a site', 'sh', { 'wiki --site https://wiki.example.org': `${kind} --site ${host.url}` }));
    const { url: site, address, folder } = host;
    host.servers.push(await startProxy(kind, { site, address, folder, nodes, authority, certificate: CERTIFICATE, key: KEY }));
  },
});

module.exports = Object.fromEntries(PROXIES.map((kind) => [kind, behind(kind)]));
