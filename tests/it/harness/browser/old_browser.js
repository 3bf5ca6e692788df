// Makes a page run as in the oldest browsers that the app is for (docs/methods/push.md): what one of them lacks is not there.
const { api, javascript } = require('@mdn/browser-compat-data');

const OLDEST = { safari_ios: '16.4', chrome_android: '109', edge: '109', firefox_android: '115' };

function isLater(one, other) {
  const [[major, minor = 0], [since, from = 0]] = [one, other].map((version) => version.split('.').map(Number));
  return major > since || (major === since && minor > from);
}

function isYoung({ support }) {
  return Object.entries(OLDEST).some(([browser, version]) => {
    const [{ version_added: added, flags, prefix }] = [support[browser]].flat();
    return !added || added === 'preview' || Boolean(flags || prefix) || isLater(added.replace('≤', ''), version);
  });
}

/** Each thing that is too young, as its name: `[owner]`, or `[owner, member]`. */
exports.young = () => [api, javascript.builtins].flatMap((part) => Object.entries(part)).flatMap(([name, owner]) => {
  const members = Object.entries(owner).map(([member, { __compat: compat }]) => [member, compat]);
  const young = members.filter(([, compat]) => compat && isYoung(compat));
  const own = owner.__compat && isYoung(owner.__compat) ? [[name]] : [];
  return [...own, ...young.map(([member]) => [name, member.replace('_static', '')])];
});

/** Takes these things away. Runs in the page, before all that is the page's own. */
exports.forget = (young) => {
  for (const [name, member] of young) {
    const owner = member ? globalThis[name] : globalThis;
    [owner, owner?.prototype].filter(Boolean).forEach((place) => delete place[member ?? name]);
  }
};
