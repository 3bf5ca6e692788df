// Applications that speak SAML, set up by docs/web/saml.md. journey.js says what an application has.
const fs = require('fs');
const { manualBlock } = require('../support.js');
const { serveApache } = require('./apache.js');
const { PEERS } = require('./network.js');

const mellon = {
  hostName: 'mellon.example.com',
  async start(network, host) {
    const block = (language, changes) => manualBlock('web/saml.md', 'mod_auth_mellon', language, { 'wiki.example.org': host.name, ...changes });
    network.shell(host, block('sh', { 'saml wiki': 'saml mellon' }));
    network.shell(host, 'install -D --owner www-data --target-directory /etc/apache2/mellon https_* watchword.xml');
    await serveApache(network, host, 'auth_mellon_module /usr/lib/apache2/modules/mod_auth_mellon.so', block('apache'));
  },
};

const shibboleth = {
  hostName: 'intranet.example.net',
  async start(network, host) {
    const block = (language, changes) => manualBlock('web/saml.md', 'Shibboleth SP', language, changes);
    const names = { 'intranet.example.org': host.name };
    network.shell(host, block('sh', names));
    fs.writeFileSync('/etc/shibboleth/shibboleth2.xml', block('xml', names));
    network.shell(host, 'mkdir /run/shibboleth /var/log/shibboleth /var/cache/shibboleth');
    await network.serve(host, 'shibd -F -f', { isReady: () => fs.existsSync('/run/shibboleth/shibd.sock') });
    await serveApache(network, host, `mod_shib ${PEERS}/shibboleth/usr/lib/apache2/modules/mod_shib.so`, block('apache'));
  },
};

module.exports = { mod_auth_mellon: mellon, shibboleth };
