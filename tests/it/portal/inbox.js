// A mail server for journeys, and how a mail program reads what it has got.
const { SMTPServer } = require('smtp-server');

/** The mails, as they were sent. */
const inbox = [];

/** Starts the server, and makes it the company's. */
async function startMailServer(company) {
  const server = new SMTPServer({
    disabledCommands: ['AUTH', 'STARTTLS'],
    onData: async (stream, _, done) => { inbox.push((await stream.toArray()).join('')); done(); },
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  company.run('provider', 'add', 'smtp', 'mail', '--address', `127.0.0.1:${server.server.address().port}`, '--security', 'none', '--sender', 'mfa@example.org');
}

/** The content of the first part of this type, as a mail program reads it. */
function part(mail, type) {
  const [, head, body] = mail.match(new RegExp(`(Content-Type: ${type}.*?)\r\n\r\n(.*?)\r\n--`, 's'));
  if (head.includes('base64')) return Buffer.from(body, 'base64');
  if (!head.includes('quoted-printable')) return Buffer.from(body);
  return Buffer.from(body.replace(/=\r\n/g, '').replace(/=([0-9A-F]{2})/g, (_, byte) => String.fromCharCode(parseInt(byte, 16))), 'latin1');
}

module.exports = { inbox, part, startMailServer };
