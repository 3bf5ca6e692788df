// kube-apiserver, with the flags of the catalogue's recipe. This script does what kubelogin would.
const assert = require('assert/strict');
const crypto = require('crypto');
const fs = require('fs');
const https = require('https');
const { json } = require('stream/consumers');
const { freePort } = require('../../portal/person.js');
const { FOLDER, addFromCatalogue, company, getTokens, main, serve } = require('./common.js');

async function startEtcd() {
  const [url, peers] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const flags = [
    `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peers}`, `--initial-advertise-peer-urls=${peers}`, `--initial-cluster=default=${peers}`,
  ];
  await serve('kubernetes/bin/etcd', flags, async () => (await fetch(`${url}/health`)).ok);
  return url;
}

/** Asks the API server who the bearer of `token` is. */
function review(port, token) {
  const options = {
    host: '127.0.0.1',
    port,
    ca: fs.readFileSync(`${FOLDER}/certificates/apiserver.crt`),
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
  };
  return new Promise((resolve, reject) => { https.request(options, resolve).on('error', reject).end('{}'); }).then(json);
}

main({
  async 'kube-apiserver gets the name and the groups, also after a refresh'(person) {
    const [recipe] = addFromCatalogue('kubernetes');
    const { tokens, refresh } = await getTokens('kubernetes', person, 'http://localhost:8000', 'openid');

    const { privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = company.write('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }));
    const [etcd, port] = [await startEtcd(), await freePort()];
    const flags = [
      ...recipe.split('\n'), `--oidc-ca-file=${process.env.NODE_EXTRA_CA_CERTS}`,
      `--etcd-servers=${etcd}`, '--cert-dir=certificates', '--authorization-mode=RBAC', '--service-cluster-ip-range=192.0.2.0/24',
      '--bind-address=127.0.0.1', `--secure-port=${port}`, '--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none',
      `--service-account-issuer=https://127.0.0.1:${port}`, `--service-account-key-file=${key}`, `--service-account-signing-key-file=${key}`,
    ];
    // It reads our keys and makes its default roles some time after it listens.
    await serve('kubernetes/bin/kube-apiserver', flags, async () => (await review(port, tokens.id_token)).status.userInfo);

    const { username, groups } = (await review(port, (await refresh()).id_token)).status.userInfo;
    assert.deepEqual([username, groups], ['watchword:jo', ['watchword:developers', 'watchword:staff', 'system:authenticated']]);
    console.log(`kube-apiserver: name ${username}, groups ${groups.join(', ')}`);
  },
});
