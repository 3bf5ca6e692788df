// Says that a login waits, also while the app is closed: what login it is stands in the app alone. And keeps the app, which
// shows passcodes without a connection.

const WORDS = ['words.js', 'words/de.js', 'words/es.js', 'words/fr.js'];
importScripts(...WORDS);

const KEPT = 'app';
const FILES = ['./', 'app.css', 'app.js', 'login.js', 'phone.js', ...WORDS, 'icon.svg', 'icon.png', 'app.webmanifest'];
/** How long a node may take to send a file, in milliseconds. */
const TIMEOUT = 3000;

self.addEventListener('install', (event) => {
  event.waitUntil(caches.open(KEPT).then((cache) => cache.addAll(FILES)));
});

self.addEventListener('fetch', (event) => {
  // What the nodes say is never kept.
  if (event.request.method === 'GET' && !event.request.url.includes('/v1/')) {
    event.respondWith(load(event.request));
  }
});

self.addEventListener('push', (event) => {
  event.waitUntil(announce());
});

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(open());
});

// The browser has another address for pushes; the app tells the nodes when it is opened.
self.addEventListener('pushsubscriptionchange', (event) => {
  event.waitUntil(tell(say('Open the app once'), say('Else you are not told of sign-ins any more.')));
});

/** A file of the app as the nodes have it, or as it was when they answered last. */
async function load(request) {
  const cache = await caches.open(KEPT);
  const kept = await cache.match(request, { ignoreSearch: true });
  const latest = fetch(request).then(async (answered) => {
    if (answered.ok) {
      await cache.put(request, answered.clone());
    }
    return answered;
  });
  if (!kept) {
    return latest;
  }
  const late = new Promise((resolve) => { setTimeout(resolve, TIMEOUT, kept); });
  return Promise.race([latest.then((answered) => (answered.ok ? answered : kept), () => kept), late]);
}

async function announce() {
  (await pages()).forEach((page) => page.postMessage('look'));
  await tell(say('A sign-in waits for you'), say('Open to approve or decline it.'));
}

function tell(title, body) {
  return self.registration.showNotification(title, { body, icon: 'icon.png', tag: 'login', renotify: true });
}

async function open() {
  const [page] = await pages();
  await (page ? page.focus() : self.clients.openWindow('./'));
}

/** The app where it is open, also one that was opened before this worker was there. */
function pages() {
  return self.clients.matchAll({ type: 'window', includeUncontrolled: true });
}
