// What the console does with script: parts of a page follow the nodes, times are the reader's own, pickers search
// while somebody types, and forms hide the fields that do not apply.

const PAUSE_MS = 1000;
// A stream that lives says so every four seconds.
const SILENCE_MS = 10_000;
// Another node takes over a broken stream sooner than this.
const HANDOVER_MS = 3000;
// Why a part is old, and what to do.
const LOST = ['Connection lost at', 'This data may be out of date. Reconnecting…'];
const SIGNED_OUT = ['Your session expired at', '<a href="">Sign in again</a>'];
const TYPING_PAUSE_MS = 250;
// The console speaks English, as it is written where the reader is.
const LOCALE = /^en-[a-z]{2}$/i.test(navigator.language) ? navigator.language : 'en-GB';

const PRINT = matchMedia('print');

const clockTime = (moment) => new Date(moment).toLocaleTimeString(LOCALE, { hour: '2-digit', minute: '2-digit' });

function tellTimes(within) {
  if (PRINT.matches) return tellFullTimes();
  const now = new Date();
  for (const time of within.querySelectorAll('time[datetime]')) {
    const moment = new Date(time.dateTime);
    const year = moment.getFullYear() === now.getFullYear() ? undefined : 'numeric';
    const isToday = moment.toDateString() === now.toDateString();
    const parts = isToday ? { second: '2-digit' } : { year, month: 'short', day: 'numeric' };
    time.textContent = moment.toLocaleString(LOCALE, { hour: '2-digit', minute: '2-digit', ...parts });
    time.title = moment.toString();
  }
}

// Paper is read on another day, and in another time zone.
function tellFullTimes() {
  const parts = { year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', timeZoneName: 'short' };
  for (const time of document.querySelectorAll('time[datetime]')) time.textContent = new Date(time.dateTime).toLocaleString(LOCALE, parts);
}

function setHeading(heading) {
  const h1 = document.querySelector('h1');
  document.title = document.title.replace(h1.textContent, () => heading);
  h1.textContent = heading;
}

// Greys a part out, and says since when it is old. A heading that comes from the part is old, too.
function markLost(part, since, [what, advice]) {
  const text = `${what} ${clockTime(since)}`;
  if (!part.classList.contains('lost')) part.insertAdjacentHTML('beforebegin', '<p class="notice warn" role="status"></p>');
  part.classList.add('lost');
  const [note, html] = [part.previousElementSibling, `<strong>${text}.</strong> ${advice}`];
  // A screen reader says it once.
  if (note.said !== html) Object.assign(note, { said: html, innerHTML: html });
  if (part.querySelector('[data-heading]')) setHeading(text);
}

// Each event has the whole part, so it does not matter which node sends the next one. A browser does not
// connect again after a load balancer's error page, and never notices a node that is silent. So this does both.
function follow(part) {
  const box = part.nextElementSibling?.querySelector('[data-follow]');
  // `heard` is the last sign of life. `due` is when the part counts as lost, and `retry` when to connect again.
  let [heard, cause, source, latest, shown, due, retry] = [Date.now(), LOST];
  const show = () => {
    if (latest === shown || box?.checked === false) return;
    const fresh = document.createElement('template');
    fresh.innerHTML = latest;
    const heading = fresh.content.querySelector('[data-heading]')?.dataset.heading;
    if (heading) setHeading(heading);
    if (part.contains(document.activeElement)) return;
    shown = latest;
    part.replaceChildren(fresh.content);
    tellTimes(part);
  };
  const hear = () => {
    heard = Date.now();
    due = heard + SILENCE_MS;
    retry = due;
  };
  const take = ({ data }) => {
    hear();
    if (part.classList.contains('lost')) {
      part.classList.remove('lost');
      part.previousElementSibling.remove();
      const heading = part.querySelector('[data-heading]')?.dataset.heading;
      if (heading) setHeading(heading);
    }
    [latest, cause] = [data, LOST];
    // A sign of life counts only once the stream has brought the part.
    source.addEventListener('alive', hear);
    show();
  };
  const fail = () => {
    source.close();
    due = Math.min(due, Date.now() + HANDOVER_MS);
    retry = Date.now() + PAUSE_MS;
    // A browser does not say why a stream has failed. The nodes lead somebody without a session to the sign-in.
    const asked = fetch(part.dataset.live, { method: 'HEAD', redirect: 'manual', signal: AbortSignal.timeout(HANDOVER_MS) });
    asked.then(({ type }) => { cause = type === 'opaqueredirect' ? SIGNED_OUT : LOST; }, () => { cause = LOST; });
  };
  // What the part shows is gone, or the role no longer allows it. The reason is one paragraph.
  const refuse = ({ data }) => {
    source.close();
    cause = ['Not updated since', data.replace(/<\/?p\b[^>]*>/g, '')];
    due = Math.min(due, Date.now() + HANDOVER_MS);
    retry = Date.now() + HANDOVER_MS;
  };
  const connect = () => {
    source?.close();
    // Browsers have only six connections to a host, for all their tabs.
    if (document.hidden) return;
    retry = Date.now() + SILENCE_MS;
    source = Object.assign(new EventSource(part.dataset.live), { onmessage: take, onerror: fail });
    source.addEventListener('refused', refuse);
  };
  const begin = () => {
    due = Date.now() + SILENCE_MS;
    connect();
  };
  setInterval(() => {
    if (document.hidden) return;
    if (Date.now() >= due) markLost(part, heard, cause);
    if (Date.now() >= retry) connect();
  }, PAUSE_MS / 4);
  if (!box) part.setAttribute('aria-live', 'polite');
  box?.addEventListener('change', show);
  part.addEventListener('focusout', () => setTimeout(show, PAUSE_MS));
  document.addEventListener('visibilitychange', begin);
  begin();
}

// A day in a filter is the reader's own, as the times on the page are.
function sendTimeZones(form) {
  form.addEventListener('formdata', ({ formData }) => {
    for (const { name, value } of form.querySelectorAll('[type=date]')) {
      if (value) formData.set(`${name}-zone`, -new Date(`${value}T00:00`).getTimezoneOffset());
    }
  });
}

// Sends a form only to have it shown again. Returns the part of the answer that has this id.
async function shownAgain(form, id) {
  const body = new URLSearchParams([...new FormData(form), ['picker', id]]);
  const page = await fetch(form.action, { method: 'POST', body }).then((answer) => answer.text(), () => '');
  return new DOMParser().parseFromString(page, 'text/html').getElementById(id);
}

// A note that cannot be renewed is emptied: its numbers would be those of other choices.
function followChoices(note) {
  let latest;
  note.closest('form').addEventListener('change', async ({ target }) => {
    if (!target.matches('select, [type=radio], [type=checkbox]')) return;
    const asked = shownAgain(target.form, note.id);
    latest = asked;
    const fresh = await asked;
    if (asked === latest && fresh?.innerHTML !== note.innerHTML) note.replaceChildren(...fresh?.childNodes ?? []);
  });
}

function nameCountries(list) {
  const [names, chosen] = [new Intl.DisplayNames(LOCALE, { type: 'region' }), list.value];
  const countries = [...list.options].filter((option) => option.value);
  for (const option of countries) option.text = option.text.replace(option.value, names.of(option.value));
  list.append(...countries.sort((one, other) => one.text.localeCompare(other.text)));
  list.value = chosen;
}

// Sends the form as the picker's button would, and takes the picker's options from the answer.
function searchWhileTyping(picker) {
  const [box, button, found] = ['[type=search]', 'button', '.found'].map((part) => picker.querySelector(part));
  let [timer, latest] = [];
  const search = async () => {
    const asked = shownAgain(box.form, found.id);
    latest = asked;
    const options = await asked;
    if (asked !== latest) return;
    // The button leads to the page that says what is wrong.
    if (!options) { box.after(button); return; }
    // Somebody may have chosen while the answer was on its way.
    const [chosen, focused] = [found.querySelector(':checked'), document.activeElement];
    if (chosen) {
      const same = [...options.querySelectorAll('input')].find((input) => input.value === chosen.value);
      if (same) same.parentElement.replaceWith(chosen.parentElement);
      else options.prepend(chosen.parentElement);
    }
    found.replaceChildren(...options.childNodes);
    if (chosen) chosen.checked = true;
    if (focused === chosen) chosen.focus();
  };
  // As the first button of its form, it would take each Enter.
  button.remove();
  box.addEventListener('input', () => { clearTimeout(timer); timer = setTimeout(search, TYPING_PAUSE_MS); });
  box.addEventListener('keydown', (event) => { if (event.key === 'Enter') event.preventDefault(); });
}

function hideWhatDoesNotApply() {
  for (const field of document.querySelectorAll('[data-if]')) {
    field.hidden = !field.dataset.is.split('|').includes(new FormData(field.closest('form')).get(field.dataset.if));
  }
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
  const isLong = [...target.files].reduce((sum, { size }) => sum + size, 0) > Number(target.dataset.bytesMax);
  target.setCustomValidity(isLong ? 'The file exceeds the 32 MB upload limit.' : '');
  target.reportValidity();
});

// No page can choose a file. So this page takes the answer's content, and hands its files to the form in it.
document.addEventListener('submit', async (event) => {
  const [form, inputs] = [event.target, event.target.querySelectorAll('[type=file][multiple]')];
  if (!inputs.length) return;
  event.preventDefault();
  if (form.hasAttribute('aria-busy')) return;
  form.setAttribute('aria-busy', 'true');
  const text = await fetch(form.action, { method: 'POST', body: new FormData(form) }).then((answer) => answer.text(), () => '');
  const page = new DOMParser().parseFromString(text, 'text/html');
  const main = page.querySelector('main');
  // The browser shows best what has gone wrong. A second import adds nothing twice.
  if (!main) { form.submit(); return; }
  document.querySelector('main').replaceWith(main);
  document.title = page.title;
  for (const { id, files } of inputs) main.querySelectorAll(`#${id}`).forEach((fresh) => { fresh.files = files; });
  main.querySelectorAll('[data-countries]').forEach(nameCountries);
  offerTicket();
  main.focus();
  scrollTo(0, 0);
});

// To count the alerts, a node asks all others. So the page does not wait for that.
async function countAlerts(link) {
  const answer = await fetch('/admin/live/alert-count', { redirect: 'manual' }).catch(() => undefined);
  link.textContent = answer?.ok ? await answer.text().catch(() => '') : '';
  link.hidden = !link.textContent;
}

function closeMenus({ target, key }) {
  for (const menu of document.querySelectorAll('.more[open]')) {
    if (key === 'Escape') menu.querySelector('summary').focus();
    if (key === 'Escape' || !menu.contains(target)) menu.open = false;
  }
}

// The result of a pasted list has answered a form, so Back would lead to an error of the browser. Once its entry in the history is
// replaced, Back asks for the address alone, and the entry has the list.
function keepList(field) {
  const keep = () => history.replaceState({ list: field.value }, '');
  addEventListener('pageshow', () => { field.value ||= history.state?.list ?? ''; });
  if (field.defaultValue) keep();
  field.form.addEventListener('submit', keep);
}

// Buttons that act at once have no fields, so all those of a page share one for the ticket. The style sheet hides it while there is no such button.
function offerTicket() {
  if (!document.querySelector('[data-instant], [data-live]')) return;
  document.querySelector('main').insertAdjacentHTML('beforeend', `<div class="instant-ticket">
    <label for="instant-ticket">Ticket or justification for the buttons on this page</label>
    <input id="instant-ticket" maxlength="256" autocomplete="off" placeholder="Optional. Stored in the audit log."></div>`);
  // A button that confirms a form has that form's ticket.
  document.getElementById('instant-ticket').value = document.querySelector('[data-instant] [name=ticket]')?.value ?? '';
}

function addTicket({ target, formData }) {
  const field = document.getElementById('instant-ticket');
  if (field && target.matches('[data-instant]')) formData.set('ticket', field.value);
}

document.addEventListener('formdata', addTicket);
document.addEventListener('click', closeMenus);
document.addEventListener('keydown', closeMenus);
document.addEventListener('change', hideWhatDoesNotApply);
// A browser restores the fields of a page only after its scripts have run.
addEventListener('pageshow', hideWhatDoesNotApply);

hideWhatDoesNotApply();
offerTicket();
tellTimes(document);
addEventListener('beforeprint', tellFullTimes);
addEventListener('afterprint', () => tellTimes(document));
// Some ways of printing change the medium without these events.
PRINT.addEventListener('change', () => tellTimes(document));
document.querySelectorAll('#alert-count').forEach(countAlerts);
document.querySelectorAll('.filters').forEach(sendTimeZones);
document.querySelectorAll('[data-note]').forEach(followChoices);
document.querySelectorAll('[data-countries]').forEach(nameCountries);
document.querySelectorAll('textarea[name=lines]').forEach(keepList);
document.querySelectorAll('.picker').forEach(searchWhileTyping);
document.querySelectorAll('[data-live]').forEach(follow);
// The node holds each request of a running preview for a moment, so this needs no pause.
document.querySelector('[data-continue]')?.click();
