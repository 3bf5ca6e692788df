// The token endpoints of Microsoft and Google, as their documents describe them. The key of a service account is written into the
// directory of the first argument.
const { createServer } = require('https');
const { generateKeyPairSync, verify } = require('crypto');
const { readFileSync, writeFileSync } = require('fs');

const [directory, certificate, key] = process.argv.slice(2);
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
let granted = 0;

function isAllowed(form) {
  if (form.get('grant_type') === 'client_credentials') {
    return form.get('client_id') === 'app' && form.get('client_secret') === 'a~b+c&d' && form.get('scope') === 'mail';
  }
  const [header, claims, signature] = form.get('assertion').split('.');
  const { iss, sub, aud, scope } = JSON.parse(Buffer.from(claims, 'base64url'));
  return verify('sha256', Buffer.from(`${header}.${claims}`), publicKey, Buffer.from(signature, 'base64url'))
    && iss === 'service@example.org' && sub === 'mfa@example.org' && aud === address() && scope === 'https://mail.google.com/';
}

const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, async (request, response) => {
  let body = '';
  for await (const part of request) {
    body += part;
  }
  if (!isAllowed(new URLSearchParams(body))) {
    response.writeHead(400).end(JSON.stringify({ error: 'invalid_client', error_description: 'Invalid client secret provided.' }));
    return;
  }
  granted += 1;
  // Microsoft's tokens have thousands of bytes.
  response.end(JSON.stringify({ token_type: 'Bearer', expires_in: 3599, access_token: `granted-${granted}${'x'.repeat(2500)}` }));
});
const address = () => `https://127.0.0.1:${server.address().port}/token`;
server.listen(0, '127.0.0.1', () => {
  const account = { client_email: 'service@example.org', private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }), token_uri: address() };
  writeFileSync(`${directory}/google.json`, JSON.stringify(account, null, 2), { mode: 0o600 });
  console.log(`listens at ${address()}`);
});
