// Vault in development mode, set up by the commands of the catalogue's recipe.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const { freePort } = require('../../portal/person.js');
const { FOLDER, JO, PEERS, addFromCatalogue, main, serve, signIn } = require('./common.js');

const CALLBACK = 'http://localhost:8250/oidc/callback';

main({
  async 'Vault gets the name and the groups'(person) {
    const host = `127.0.0.1:${await freePort()}`;
    const env = {
      PATH: `${PEERS}/vault/bin:${process.env.PATH}`,
      HOME: FOLDER,
      SSL_CERT_FILE: process.env.NODE_EXTRA_CA_CERTS,
      VAULT_ADDR: `http://${host}`,
    };
    const shell = (lines) => execFileSync('sh', ['-ec', lines], { env, encoding: 'utf8', stdio: 'pipe' });
    const vault = (words) => JSON.parse(shell(`VAULT_FORMAT=json vault ${words}`));
    // It leaves its root token in HOME once it is unsealed.
    await serve('vault/bin/vault', ['server', '-dev', `-dev-listen-address=${host}`], async () => shell('vault token lookup'), env);
    const [method, group] = addFromCatalogue('vault', '--host', env.VAULT_ADDR);
    shell(method);
    for (const name of JO.groups) shell(group.replaceAll('staff', name));

    const { auth_url: address } = vault(`write auth/oidc/oidc/auth_url redirect_uri=${CALLBACK}`).data;
    const { fields } = await signIn(address, person, CALLBACK);
    const { auth } = vault(`read auth/oidc/oidc/callback state=${fields.state} code=${fields.code}`);
    const ids = vault(`read identity/entity/id/${auth.entity_id}`).data.group_ids;
    const groups = ids.map((id) => vault(`read identity/group/id/${id}`).data.name).sort();
    assert.deepEqual([auth.metadata.username, groups, auth.identity_policies], [JO.username, JO.groups, ['reader']]);
    console.log(`Vault: name ${auth.metadata.username}, groups ${groups.join(', ')}`);
  },
});
