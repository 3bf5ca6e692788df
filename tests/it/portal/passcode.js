// What an authenticator app or a token shows (RFC 4226 and RFC 6238).
const { createHmac } = require('crypto');

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

/** The passcode of a key in base32: at this counter, or at the present step of 30 seconds. */
exports.passcode = (key, at = Math.floor(Date.now() / 30_000)) => {
  const bits = [...key.replace(/\s/g, '')].map((letter) => LETTERS.indexOf(letter).toString(2).padStart(5, '0')).join('');
  const bytes = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(at));
  const digest = createHmac('sha1', bytes).update(counter).digest();
  const number = digest.readUInt32BE(digest.at(-1) % 16) % 2 ** 31;
  return String(number % 1e6).padStart(6, '0');
};
