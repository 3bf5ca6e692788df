// Says that a login waits, also while the app is closed: what login it is stands in the app alone. And keeps the app, which
// shows passcodes without a connection. The node fills in what stands in double braces.

const VERSION = '{{version}}';
const FILES = '{{files}}'.split(' ');
const PICTURE = '{{picture}}';
/** How long a node may take to send a file that is kept, in milliseconds. */
const TIMEOUT = 3000;

importScripts(...['store.js', 'words.js', ...FILES.filter((name) => name.startsWith('words/'))].map((name) => `${VERSION}/${name}`));

self.addEventListener('install', (event) => {
  event.waitUntil(install());
});

self.addEventListener('activate', (event) => {
  const others = caches.keys().then((names) => names.filter((name) => name !== VERSION));
  event.waitUntil(others.then((names) => Promise.all(names.map((name) => caches.delete(name)))));
});

self.addEventListener('fetch', (event) => {
  // What the nodes say is never kept.
  if (event.request.method === 'GET' && !event.request.url.includes('/v1/')) {
    event.respondWith(load(event.request));
  }
});

self.addEventListener('push', (event) => {
  event.waitUntil(announce(event.data?.text().includes('"test"')));
});

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(open());
});

// The browser has another address for pushes; the app tells the nodes when it is opened.
self.addEventListener('pushsubscriptionchange', (event) => {
  event.waitUntil(recallLanguage().then(() => tell('stopped', say('Notifications have stopped'), say('Open the app to turn them on again.'))));
});

async function install() {
  const [cache, page] = await Promise.all([caches.open(VERSION), fetch('./')]);
  if (!await isOwnPage(page)) {
    throw new Error('the page is of another version');
  }
  await cache.addAll(FILES.map((name) => `${VERSION}/${name}`));
  await cache.put('./', page);
  // The app works without these.
  await Promise.allSettled([PICTURE, '{{portal}}colour.css'].map((url) => cache.add(url)));
  await self.skipWaiting();
}

/** During an upgrade, nodes serve different versions. The page of another waits until its worker has all its files. */
async function isOwnPage(answered) {
  return answered.ok && (await answered.clone().text()).includes(VERSION);
}

/** A file as the nodes have it, or as it was when they answered last. */
async function load(request) {
  const cache = await caches.open(VERSION);
  const kept = await cache.match(request, { ignoreSearch: true });
  if (!kept) {
    return fetch(request);
  }
  if (request.url.includes(VERSION)) {
    return kept;
  }
  const latest = fetch(request).then(async (answered) => {
    if (!(request.mode === 'navigate' ? await isOwnPage(answered) : answered.ok)) {
      return kept;
    }
    await cache.put(request, answered.clone());
    return answered;
  });
  return Promise.race([latest.catch(() => kept), new Promise((resolve) => { setTimeout(resolve, TIMEOUT, kept); })]);
}

async function announce(isTest) {
  try {
    await recallLanguage();
    await (isTest
      ? tell('test', say('Notifications are working'), say('Sign-in requests will appear like this.'))
      : tell('login', say('Sign-in request'), say('Tap to approve or decline.')));
    await inStore((_, store) => store.delete('unheard'));
  } finally {
    (await pages()).forEach((page) => page.postMessage('look'));
  }
}

function tell(tag, title, body) {
  return self.registration.showNotification(title, { body, icon: PICTURE, lang: language(), tag, renotify: true });
}

async function open() {
  const [page] = await pages();
  await (page ? page.focus() : self.clients.openWindow('./'));
}

/** The app where it is open, also one that was opened before this worker was there. The portal is of the same site. */
async function pages() {
  const all = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  return all.filter(({ url }) => url.startsWith(self.registration.scope));
}
