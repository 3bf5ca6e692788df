// Gives the demo one of everything that the console has a page for.
const assert = require('assert/strict');
const { startMailServer } = require('../portal/inbox.js');
const { passcode } = require('../portal/passcode.js');
const { KEY, PASSWORD, atGateway } = require('./steps.js');

const PEOPLE = `username,full_name,mail,groups,password,hotp_key,phone
jmueller,Jürgen Müller,juergen.mueller@example.org,Sales;VPN users,${PASSWORD},${KEY},+442079460101
sobrien,Seán O'Brien,sean.obrien@example.org,Board,${PASSWORD},,+442079460102
amiller,Anne-Marie Miller,anne-marie.miller@example.org,Sales,${PASSWORD},,
`;
const CHANGES = `username,full_name,groups\namiller,Anne-Marie Koch,Sales;Board\ntlee,Tom Lee,Sales\n`;
const token = (serial, first) => ({ kind: 'hotp', serial, key: first + KEY.slice(1) });

const REQUESTS = [
  ['POST', '/catalogue/fortigate/applications', { name: 'Office VPN', addresses: ['198.51.100.0/24'] }],
  ['PATCH', '/applications/Office%20VPN', {
    policy: { second_factor: 'app,hotp', second_factor_of: ['Board: hotp'], exempt: 'unenrolled:2999-01-01', reply: ['Filter-Id=staff'] },
  }],
  ['POST', '/applications', { name: 'roaming', protocol: { radsec: { fingerprints: ['ab'.repeat(32)] } } }],
  ['POST', '/applications', { name: 'farm', protocol: { adfs: { federation_service: 'fs.example.org' } } }],
  ['POST', '/applications', { name: 'windows', protocol: { privacyidea: { addresses: ['203.0.113.0/24'] } } }],
  ['POST', '/applications', { name: 'shop', protocol: { sdk: {} } }],
  ['POST', '/catalogue/cisco-asa-saml/applications', { name: 'Branch VPN', host: 'vpn.example.org', profile: 'Staff', policy: { groups: ['Sales'] } }],
  ['POST', '/catalogue/forward-auth/applications', { name: 'intranet', host: 'intranet.example.org' }],
  ['POST', '/applications', {
    name: 'office', protocol: { entra: { app_id: '00001111-aaaa-2222-bbbb-3333cccc4444', tenants: ['aaaabbbb-0000-cccc-1111-dddd2222eeee'] } },
  }],
  ['POST', '/policies', { name: 'Remote access', rules: { second_factor_of: ['Board: hotp'], denied_networks: ['203.0.113.0/24'] } }],
  ['POST', '/policies/Remote%20access/applications', { applications: ['roaming'] }],
  ['POST', '/users/jmueller/exemptions', { policy: 'Remote access', until: '2999-01-01', reason: 'ticket 4711' }],
  ['POST', '/signing-keys', { purpose: 'saml' }],
  ['POST', '/applications/shop/keys', { permissions: ['users.see'] }],
  ['POST', '/dictionaries', { name: 'acme', text: 'VENDOR Acme 99999' }],
  ['POST', '/directories', { name: 'branch', fields: { ldap: { servers: ['ldaps://127.0.0.1:1'], base: 'dc=example', filter: '(uid={user})' } } }],
  ['POST', '/sources', { directory: 'branch', fields: { preset: 'openldap' } }],
  ['PATCH', '/sources/branch', { rules: [{}] }],
  ['POST', '/scim/sources', { name: 'entra' }],
  ['POST', '/stock', [{ device: token('T-1001', 'A') }, { username: 'jmueller', device: token('T-1002', 'B') }]],
  ['POST', '/users/jmueller/pin', {}],
  ['POST', '/roles', { name: 'readers', permissions: ['users.see'] }],
  ['POST', '/administrators/sobrien', { role: 'helpdesk', groups: ['Sales'] }],
  ['POST', '/backup/schedule', { every_hours: 24, keep: 7, passphrase: PASSWORD }],
  ['POST', '/members/tokens', { seconds: 3600, uses: 1 }],
  ['DELETE', '/users/jmueller/sessions'],
  ['POST', '/drills', { node: 1, seconds: 600 }],
  ['POST', '/jobs/imports', { table: Buffer.from(CHANGES).toString('base64') }],
];

/** `me` is signed in as an owner. */
async function fillCompany({ me, company }) {
  await startMailServer(company);
  company.run('user', 'import', company.write('people.csv', PEOPLE));
  // With this threshold, each disconnect waits for approval.
  company.run('application', 'edit', 'demo', '--disconnect', 'standard', '--disconnect-limit', '0');
  for (const typed of ['wrong,000000', `${PASSWORD},${passcode(KEY, 0)}`]) atGateway(company, 'jmueller', typed);
  const { value: secret } = (await me.page.cookies()).find(({ name }) => name === 'watchword');
  for (const [method, path, body] of REQUESTS) {
    const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' };
    const answer = await fetch(`http://127.0.0.1:${company.ports.at(-1)}/MultiFactorAuthWebServiceSdk/v1${path}`, { method, headers, body: JSON.stringify(body) });
    assert.ok(answer.ok, `${method} ${path}: ${await answer.text()}`);
  }
}

module.exports = { fillCompany };
