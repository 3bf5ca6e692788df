// A mail server that prints what it takes. With a certificate and its key it speaks TLS, by STARTTLS or, with `tls` behind them, from the
// first byte on, and takes mails of the account `mfa` alone. That logs in by its password, or by an access token from `identity_service.js`.
const { readFileSync } = require('fs');
const { SMTPServer } = require('smtp-server');

const [certificate, key, security] = process.argv.slice(2);
const open = { disabledCommands: ['AUTH', 'STARTTLS'] };
const guarded = () => ({
  cert: readFileSync(certificate),
  key: readFileSync(key),
  secure: security === 'tls',
  authMethods: ['PLAIN', 'LOGIN', 'XOAUTH2'],
  onAuth: ({ method, username, password, accessToken }, session, done) => {
    if (method === 'XOAUTH2') {
      console.log(`${username} greets as ${session.hostNameAppearsAs} with ${accessToken.slice(0, 9)}`);
      const isKnown = username === 'mfa@example.org' && accessToken.startsWith('granted');
      done(null, isKnown ? { user: username } : { data: { status: '401', schemes: 'bearer' } });
      return;
    }
    const isKnown = username === 'mfa' && password === 'secret';
    done(isKnown ? null : new Error('the account is unknown'), { user: username });
  },
});

const server = new SMTPServer({
  ...(certificate ? guarded() : open),
  onData: async (stream, session, done) => {
    let mail = '';
    for await (const part of stream) {
      mail += part;
    }
    // Long lines are wrapped (RFC 2045 section 6.7).
    console.log(mail.replace(/=\r?\n/g, ''));
    done();
  },
});
server.on('error', () => {});
server.listen(0, '127.0.0.1', () => console.log(`listens on ${server.server.address().port}`));
