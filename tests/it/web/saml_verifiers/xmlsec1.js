// xmlsec1 verifies both signatures. It canonicalises by itself, so it notices each byte that we write differently.
const assert = require('assert/strict');
const { spawnSync } = require('child_process');
const zlib = require('zlib');
const { WIKI, addPeople, download, main, newVisitor, node, responseOf, url } = require('./common.js');

const PROTOCOL = 'urn:oasis:names:tc:SAML:2.0:protocol';
const ASSERTION = 'urn:oasis:names:tc:SAML:2.0:assertion';

function link(attributes = 'ID="_1"') {
  const xml = `<AuthnRequest xmlns="${PROTOCOL}" Version="2.0" ${attributes}><Issuer xmlns="${ASSERTION}">${WIKI}</Issuer></AuthnRequest>`;
  return `${url}/sso/saml/sign-in?${new URLSearchParams({ SAMLRequest: zlib.deflateRawSync(xml).toString('base64') })}`;
}

/** What xmlsec1 says about each signature. It takes no key from the response. */
function verdicts(xml, certificate) {
  const files = ['--pubkey-cert-pem', node.write('signer.pem', certificate), node.write('response.xml', xml)];
  const ids = ['--id-attr:ID', `${PROTOCOL}:Response`, '--id-attr:ID', `${ASSERTION}:Assertion`];
  return xml.match(/<ds:Signature /g).map((_, number) => {
    const signature = ['--node-xpath', `(//*[local-name()="Signature"])[${number + 1}]`];
    const said = spawnSync('xmlsec1', ['--verify', '--enabled-key-data', 'rsa', ...ids, ...signature, ...files], { encoding: 'utf8' });
    if (said.error) throw said.error;
    return said.stderr.match(/^(OK|FAIL)$/m)?.[1] ?? said.stderr;
  });
}

main({
  async 'names in every script'(scene) {
    node.run('application', 'add', 'saml', 'wiki', '--entity-id', WIKI, '--consumer-url', `${WIKI}/acs?a&b`);
    scene.certificate = await download('certificate.pem');
    for (const person of addPeople()) {
      scene.visitor = newVisitor();
      const xml = responseOf(await scene.visitor.signIn(link(), person));
      assert.deepEqual(verdicts(xml, scene.certificate), ['OK', 'OK'], xml);
      const escaped = person.fullName.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replace('\u2028', '&#x2028;');
      assert.ok(xml.includes(`>${escaped}<`), xml);
      console.log(`xmlsec1: OK, OK for ${person.name}`);
    }
  },

  async 'markup, CR, LF and tab in the ID of the request'({ visitor, certificate }) {
    const xml = responseOf(await visitor.open(link('ID="_&#13;&#10;&#9;&lt;>&amp;&quot;\'z"')));
    assert.match(xml, /InResponseTo="_&#xD;&#xA;&#x9;&lt;>&amp;&quot;'z"/);
    assert.deepEqual(verdicts(xml, certificate), ['OK', 'OK'], xml);
  },

  async 'a changed name is refused'({ visitor, certificate }) {
    const changed = responseOf(await visitor.open(link())).replace(/>[^<]+<\/saml:NameID>/, '>admin</saml:NameID>');
    assert.deepEqual(verdicts(changed, certificate), ['FAIL', 'FAIL']);
    console.log('xmlsec1: FAIL, FAIL for a changed name');
  },

  async 'an error is signed'({ certificate }) {
    const xml = responseOf(await newVisitor().open(link('ID="_1" IsPassive="true"')));
    assert.match(xml, /:NoPassive"/);
    assert.deepEqual(verdicts(xml, certificate), ['OK']);
  },

  async 'a new key signs only after its activation'({ visitor, certificate }) {
    const key = JSON.parse(node.run('signing-key', 'add', 'saml', '--format', 'json'));
    assert.deepEqual(verdicts(responseOf(await visitor.open(link())), certificate), ['OK', 'OK']);
    node.run('signing-key', 'activate', key.id, '--yes');
    const xml = responseOf(await visitor.open(link()));
    assert.deepEqual(verdicts(xml, key.certificate), ['OK', 'OK']);
    assert.deepEqual(verdicts(xml, certificate), ['FAIL', 'FAIL']);
  },
});
