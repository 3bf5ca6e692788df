// An owner protects a VPN from the catalogue. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { travel } = require('../portal/travel.js');
const { KEY, PASSWORD, atGateway, go, signIn } = require('./steps.js');

const METADATA = `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:travel"><SPSSODescriptor>
<AssertionConsumerService index="0" Location="https://travel.example.org/acs" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"/>
</SPSSODescriptor></EntityDescriptor>`;

/** Waits for news on the page. Without script, that takes a reload. */
async function hear(me, said, picture) {
  if (!me.hasScript) await until(() => me.text(), () => me.page.reload().then(() => me.sees(1_000, said)));
  await me.see(said);
  if (picture) await me.look(picture);
}

async function choose(me, entry, picture) {
  await go(me, 'Applications', 'Add application');
  await go(me, 'Add application', 'Select the application you want to protect', 'catalogue');
  await go(me, entry, `Add application: ${entry}`, picture);
}

travel({
  async 'the owner signs in'({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    company.run('application', 'remove', 'demo', '--yes');
    company.run('user', 'import', company.write('jo.csv', `username,password,hotp_key\njo,${PASSWORD},${KEY}\n`));
    await me.open(`${company.url}/admin/`);
    await signIn(me, 'alice', password, passcode(key));
    await me.see('Sign out');
  },

  async 'a FortiGate, past a wrong address and a wrong secret'({ me, company }) {
    await choose(me, 'FortiGate', 'add-a-fortigate');
    await me.type('Name', 'Office VPN');
    await me.type('IP addresses', '192.0.2.10');
    await me.choose('Primary authentication', 'Watchword');
    await go(me, 'Add application', 'Configure your FortiGate', 'the-secret');
    const [, secret] = (await me.text()).match(/set tertiary-secret (\w+)/);

    assert.ok(!atGateway(company, 'jo', PASSWORD, { secret, seconds: '1' }));
    await hear(me, 'the IP address is not configured for this application', 'unknown-address');
    await go(me, 'Add 127.0.0.1', '127.0.0.1 added');
    assert.ok(!atGateway(company, 'jo', PASSWORD, { secret: 'another', seconds: '1' }));
    await hear(me, 'the shared secret does not match', 'wrong-secret');
    assert.ok(!atGateway(company, 'jo', 'a wrong one', { secret }));
    await hear(me, 'but jo was denied access', 'refused');
    assert.ok(atGateway(company, 'jo', `${PASSWORD},${passcode(KEY, 0)}`, { secret }));
    await hear(me, 'jo signed in successfully', 'first-sign-in');
  },

  async 'a VPN by its host name, and an application by its metadata'({ me, company }) {
    await choose(me, 'GlobalProtect with SAML', 'add-a-vpn-with-saml');
    await me.type('Name', 'Branch VPN');
    await me.type('Hostname', 'vpn.example.org');
    await go(me, 'Add application', 'https://vpn.example.org:443/SAML20/SP/ACS', 'a-vpn-with-saml');

    await choose(me, 'SAML application', 'add-by-metadata');
    await me.type('Name', 'Branch VPN');
    await (await me.page.$('input[type=file]')).uploadFile(company.write('metadata.xml', METADATA));
    await go(me, 'Add application', 'already exists', 'the-metadata-is-kept');
    await me.type('Name', 'Travel');
    await go(me, 'Add application', 'https://travel.example.org/acs');
  },

  async 'a client secret is shown once'({ me }) {
    await choose(me, 'OpenID Connect application', 'add-by-openid-connect');
    await me.type('Name', 'Wiki');
    await me.type('Redirect URIs', 'https://wiki.example.org/callback');
    await go(me, 'Add application', 'Copy this client secret now', 'the-client-secret');
    const [secret] = await me.read('code.spelled');
    await go(me, 'Go to Wiki', 'Shown only once, when it is generated');
    assert.ok(!(await me.text()).includes(secret));
  },

  async 'products with a key, and one that needs a certificate'({ me }) {
    await choose(me, 'AD FS');
    await me.type('Name', 'Farm');
    await me.type('Federation Service name', 'fs.example.org');
    await go(me, 'Add application', 'Download adapter', 'the-key-of-a-farm');
    await choose(me, 'Windows logon');
    await me.type('Name', 'Windows');
    await me.type('IP addresses', '192.0.2.0/24');
    await go(me, 'Add application', '/privacyidea/wwk_', 'the-key-of-windows-logon');
    await choose(me, 'Wi-Fi', 'wi-fi');
    await me.type('Name', 'Office');
    await me.type('IP addresses', '198.51.100.0/24');
    await go(me, 'Add application', 'until a cluster certificate is installed', 'wi-fi-without-a-certificate');
  },
});
