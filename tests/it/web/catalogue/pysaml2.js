// pysaml2 with its default settings, which drop each attribute that has no standard name.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const path = require('path');
const { ISSUER, JO, PEERS, addFromCatalogue, company, main, signIn } = require('./common.js');

// Nothing goes there: a visitor stops before.
const CONSUMER = 'https://wiki.example.org/saml';

main({
  async 'pysaml2 gets the names and the groups'(person) {
    const program = ['-B', path.join(__dirname, 'pysaml2_provider.py'), CONSUMER];
    const env = { ...process.env, PYTHONPATH: path.join(PEERS, 'pysaml2') };
    const provider = (...words) => JSON.parse(execFileSync('/usr/bin/python3', [...program, ...words], { env }));
    addFromCatalogue('saml-oid', '--metadata-file', company.write('wiki.xml', provider('metadata')));
    company.run('user', 'edit', JO.username, '--given-name', 'Jo', '--surname', 'Müller');

    const ours = company.write('watchword.xml', await (await fetch(`${ISSUER}/saml/metadata`)).text());
    const request = provider('request', ours);
    const { fields } = await signIn(request.url, person, CONSUMER);
    const seen = provider('consume', ours, request.id, fields.SAMLResponse);
    assert.deepEqual(seen, {
      uid: [JO.username], mail: ['jo@example.org'], displayName: [JO.name], givenName: ['Jo'], sn: ['Müller'], isMemberOf: JO.groups,
    });
    console.log(`pysaml2: name ${seen.displayName}, groups ${seen.isMemberOf.join(', ')}`);
  },
});
