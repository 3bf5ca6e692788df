// What this phone keeps, for the page and its worker. The database stays at version 1: the page of an earlier release, which
// a node serves during an upgrade, cannot open a later one.

/** Calls `act` with all records by name, and with the store. Resolves with its result when its changes are on disk. Other tabs
 * wait meanwhile. */
function inStore(act) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open('watchword', 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore('phone');
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction('phone', 'readwrite', { durability: 'strict' });
      const store = transaction.objectStore('phone');
      const [names, values] = [store.getAllKeys(), store.getAll()];
      let result;
      values.onsuccess = () => {
        result = act(new Map(names.result.map((name, at) => [name, values.result[at]])), store);
      };
      transaction.oncomplete = () => resolve(result);
      transaction.onabort = () => reject(transaction.error);
      opening.result.close();
    };
  });
}
