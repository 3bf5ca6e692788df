// python3-saml is the application: it reads our metadata, writes its own, makes the requests and checks the responses.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const path = require('path');
const { WIKI, addPeople, download, main, newVisitor, node, responseOf } = require('./common.js');

const LIBRARY = path.join(__dirname, '../../../../target/peers/python3-saml');

/** Calls a function of application.py. */
function application(action, values = {}) {
  const options = { input: JSON.stringify({ site: WIKI, ...values }), env: { ...process.env, PYTHONPATH: LIBRARY } };
  return JSON.parse(execFileSync('/usr/bin/python3', ['-B', path.join(__dirname, 'application.py'), action], options));
}

/** Lets `travel` take a request to the node. Returns the verdict on its response, after `change`. */
async function signIn(metadata, travel, { change = (xml) => xml, options = {} } = {}) {
  const request = application('request', { metadata, options });
  const post = await travel(request.url);
  const response = Buffer.from(change(responseOf(post))).toString('base64');
  assert.equal(post.fields.RelayState, `${WIKI}/page?a=1&b=ü`);
  return application('consume', { metadata, response, request_id: request.id });
}

main({
  async 'metadata goes in both directions'(scene) {
    node.run('application', 'add', 'saml', 'wiki', '--metadata-file', node.write('wiki.xml', application('own_metadata')));
    scene.metadata = await download('metadata');
    assert.equal(application('check_schema', scene), 'valid');
  },

  async 'names in every script'(scene) {
    for (const person of addPeople()) {
      scene.visitor = newVisitor();
      const verdict = await signIn(scene.metadata, (url) => scene.visitor.signIn(url, person));
      const attributes = { username: [person.name], email: [], name: [person.fullName], groups: [person.group] };
      assert.deepEqual(verdict, { error: null, name_id: person.name, attributes });
      console.log(`python3-saml: accepted ${verdict.name_id}`);
    }
  },

  async 'a changed name is refused'({ metadata, visitor }) {
    const change = (xml) => xml.replace(/>[^<]+<\/saml:NameID>/, '>admin</saml:NameID>');
    const { error } = await signIn(metadata, (url) => visitor.open(url), { change });
    assert.match(error, /Signature validation failed/);
    console.log(`python3-saml: ${error}`);
  },

  async 'a passive request gets its status'({ metadata }) {
    const { error } = await signIn(metadata, (url) => newVisitor().open(url), { options: { is_passive: true } });
    assert.match(error, /was Responder -> The user must sign in first/);
  },

  async 'the certificate changes without a failed sign-in'({ metadata: old, visitor }) {
    const errorWith = async (metadata) => (await signIn(metadata, (url) => visitor.open(url))).error;
    const [first] = JSON.parse(node.run('signing-key', 'list', '--format', 'json'));
    const second = JSON.parse(node.run('signing-key', 'add', 'saml', '--format', 'json'));
    const both = await download('metadata');
    assert.deepEqual([await errorWith(old), await errorWith(both)], [null, null]);
    node.run('signing-key', 'activate', second.id, '--yes');
    assert.equal(await errorWith(both), null);
    assert.match(await errorWith(old), /Signature validation failed/);
    node.run('signing-key', 'remove', first.id, '--yes');
    assert.equal(await errorWith(await download('metadata')), null);
  },

  async 'a sign-out gets a signed response'({ visitor }) {
    node.run('application', 'edit', 'wiki', '--logout-url', `${WIKI}/slo`);
    const metadata = await download('metadata-with-logout');
    assert.equal(application('check_schema', { metadata }), 'valid');
    const assertion = responseOf(await visitor.open(application('request', { metadata, options: {} }).url));
    const request = application('logout_request', { metadata, session_index: assertion.match(/SessionIndex="(\w+)"/)[1] });
    const query = Object.fromEntries(new URL((await visitor.open(request.url)).url).searchParams);
    const errorsWith = (change) => application('consume_logout', { metadata, query: { ...query, ...change }, request_id: request.id });
    assert.deepEqual(errorsWith({}), []);
    assert.ok(errorsWith({ RelayState: 'changed' }).includes('invalid_logout_response_signature'));
  },
});
