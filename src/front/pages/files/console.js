// What the console does with script: parts of a page follow the nodes, and times are the reader's own.

const PAUSE_MS = 1000;

function tellTimes(within) {
  const now = new Date();
  for (const time of within.querySelectorAll('time[datetime]')) {
    const moment = new Date(time.dateTime);
    const year = moment.getFullYear() === now.getFullYear() ? undefined : 'numeric';
    const isToday = moment.toDateString() === now.toDateString();
    const parts = isToday ? { second: '2-digit' } : { year, month: 'short', day: 'numeric' };
    time.textContent = moment.toLocaleString('en-GB', { hour: '2-digit', minute: '2-digit', ...parts });
    time.title = moment.toString();
  }
}

// Each event has the whole part, so it does not matter which node sends the next one. A browser does not
// connect again after a load balancer's error page, so this does.
function follow(part) {
  const box = part.nextElementSibling?.querySelector('[data-follow]');
  let [source, latest, shown] = [];
  const show = () => {
    if (latest === shown || box?.checked === false || part.contains(document.activeElement)) return;
    shown = latest;
    part.innerHTML = latest;
    tellTimes(part);
  };
  const connect = () => {
    source?.close();
    // Browsers have only six connections to a host, for all their tabs.
    if (document.hidden) return;
    source = new EventSource(part.dataset.live);
    source.onmessage = ({ data }) => { latest = data; show(); };
    source.onerror = () => { source.close(); setTimeout(connect, PAUSE_MS); };
  };
  if (!box) part.setAttribute('aria-live', 'polite');
  box?.addEventListener('change', show);
  part.addEventListener('focusout', () => setTimeout(show, PAUSE_MS));
  document.addEventListener('visibilitychange', connect);
  connect();
}

document.addEventListener('click', async ({ target }) => {
  if (target.matches('[data-all]')) {
    for (const box of target.closest('table').querySelectorAll('td input')) box.checked = target.checked;
  }
  if (target.dataset.copy) {
    await navigator.clipboard.writeText(target.dataset.copy);
    target.textContent = 'Copied';
  }
});

// A node ends the upload of a long file before a page can say why.
document.addEventListener('change', ({ target }) => {
  if (!target.dataset.bytesMax) return;
  const isLong = target.files[0]?.size > Number(target.dataset.bytesMax);
  target.setCustomValidity(isLong ? 'This file is too long for the console. Import it by the command: watchword user import' : '');
  target.reportValidity();
});

tellTimes(document);
document.querySelectorAll('[data-live]').forEach(follow);
