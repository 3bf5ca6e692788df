// npm's oidc-provider with its defaults, for oidc.sh. Whoever comes is signed in as a new user, and has consented.
//
//   node oidc_provider.js ISSUER CERTIFICATE_FILE KEY_FILE SECRET REDIRECT_URI
const crypto = require('crypto');
const fs = require('fs');
const https = require('https');

const [issuer, certificate, key, secret, callback] = process.argv.slice(2);

import(require.resolve('oidc-provider')).then(({ Provider }) => {
  const provider = new Provider(issuer, {
    clients: [{ client_id: 'wiki', client_secret: secret, redirect_uris: [callback] }],
    jwks: { keys: [crypto.generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
    features: { devInteractions: { enabled: false } },
  });
  const serve = provider.callback();
  async function signIn(request, response) {
    const accountId = crypto.randomUUID();
    const grant = new provider.Grant({ accountId, clientId: 'wiki' });
    grant.addOIDCScope('openid');
    await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
  }
  const tls = { cert: fs.readFileSync(certificate), key: fs.readFileSync(key) };
  const server = https.createServer(tls, (request, response) => (request.url.startsWith('/interaction/') ? signIn : serve)(request, response));
  server.listen(new URL(issuer).port, '127.0.0.1', () => console.log('ready'));
});
