// The push services of Apple and Google, as their documents have them. Their keys for whoever may push are written into the directory of
// the first argument; what is pushed is printed. A device called `gone` has left.
const { createSecureServer } = require('http2');
const { generateKeyPairSync, verify } = require('crypto');
const { readFileSync, writeFileSync } = require('fs');

const [directory, certificate, key] = process.argv.slice(2);
const privateKeyEncoding = { type: 'pkcs8', format: 'pem' };
const apple = generateKeyPairSync('ec', { namedCurve: 'P-256', privateKeyEncoding, publicKeyEncoding: { type: 'spki', format: 'pem' } });
const google = generateKeyPairSync('rsa', { modulusLength: 2048, privateKeyEncoding, publicKeyEncoding: { type: 'spki', format: 'pem' } });
let granted = 0;

/** What a token says that was signed with the other half of `publicKey`. */
function said(token, publicKey) {
  const [header, claims, signature] = token.split('.');
  const asked = { key: publicKey, dsaEncoding: 'ieee-p1363' };
  if (!verify('sha256', Buffer.from(`${header}.${claims}`), asked, Buffer.from(signature, 'base64url'))) {
    throw new Error('a signature is wrong');
  }
  const [first, second] = [header, claims].map((part) => JSON.parse(Buffer.from(part, 'base64url')));
  return { ...first, ...second };
}

/** Status and answer to a request that should not be refused. */
function answer({ httpVersion, url, headers }, body) {
  const now = Date.now() / 1000;
  if (url.startsWith('/3/device/')) {
    const { alg, kid, iss, iat } = said(headers.authorization.replace('bearer ', ''), apple.publicKey);
    const isRight = httpVersion === '2.0' && alg === 'ES256' && kid === 'F6G7H8J9K0' && iss === 'A1B2C3D4E5' && Math.abs(now - iat) < 60
      && headers['apns-topic'] === 'org.example.mfa' && headers['apns-push-type'] === 'alert' && headers['apns-expiration'] > now;
    const device = url.split('/').pop();
    const { aps, ...told } = JSON.parse(body);
    if (!isRight || !aps.alert) {
      return [403, { reason: 'InvalidProviderToken' }];
    }
    return device === 'gone' ? [410, { reason: 'Unregistered' }] : [200, {}, { by: 'apns', device, ...told }];
  }
  if (url === '/token') {
    const form = new URLSearchParams(body);
    const { alg, iss, aud, scope, exp } = said(form.get('assertion'), google.publicKey);
    const isRight = form.get('grant_type') === 'urn:ietf:params:oauth:grant-type:jwt-bearer' && alg === 'RS256' && iss === 'mfa@example.org'
      && aud === `${address()}/token` && scope === 'https://www.googleapis.com/auth/firebase.messaging' && exp > now;
    granted += 1;
    return isRight ? [200, { access_token: `granted ${granted}`, expires_in: 3599, token_type: 'Bearer' }] : [400, { error: 'invalid_grant' }];
  }
  const { message: { token: device, data, android } } = JSON.parse(body);
  const isRight = url === '/v1/projects/mfa-12345/messages:send' && headers.authorization === 'Bearer granted 1' && android.priority === 'HIGH';
  if (!isRight) {
    return [401, { error: { status: 'UNAUTHENTICATED' } }];
  }
  return device === 'gone' ? [404, { error: { status: 'NOT_FOUND', details: [{ errorCode: 'UNREGISTERED' }] } }] : [200, {}, { by: 'fcm', device, ...data }];
}

const server = createSecureServer({ allowHTTP1: true, cert: readFileSync(certificate), key: readFileSync(key) }, async (request, response) => {
  let body = '';
  for await (const part of request) {
    body += part;
  }
  const [status, answered, pushed] = answer(request, body);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answered));
  if (pushed) {
    console.log(JSON.stringify(pushed));
  }
});
const address = () => `https://127.0.0.1:${server.address().port}`;
let connections = 0;
server.on('session', () => {
  connections += 1;
  console.log(`connection ${connections} by HTTP/2`);
});
server.listen(0, '127.0.0.1', () => {
  writeFileSync(`${directory}/apple.p8`, apple.privateKey, { mode: 0o600 });
  const account = { project_id: 'mfa-12345', client_email: 'mfa@example.org', private_key: google.privateKey, token_uri: `${address()}/token` };
  writeFileSync(`${directory}/google.json`, JSON.stringify(account), { mode: 0o600 });
  console.log(`listens at ${address()}`);
});
