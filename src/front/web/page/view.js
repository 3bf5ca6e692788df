// What all parts of the page use.

export const element = (id) => document.getElementById(id);

/** Whether this is an iPhone's browser. It gets no pushes, and shares nothing with the same page on the home screen. */
export const needsHomeScreen = navigator.standalone === false && navigator.maxTouchPoints > 0;

let toldAt = 0;

/** Says what came of something. */
export function tell(text, isBad = false) {
  Object.assign(element('notice'), { textContent: text, className: isBad ? 'bad' : '' });
  toldAt = Date.now();
}

/** After a pause, nobody must take an old "Approved" for news. */
export function dropOldNotice() {
  if (Date.now() - toldAt > 60_000) {
    tell('');
  }
}

/** Gives each of `items` a copy of a template in `list`, and calls `fill`. A copy that is there stays, with what was typed. */
export function showEach(list, template, items, idOf, fill) {
  const ids = items.map(idOf);
  [...list.children].filter(({ dataset }) => !ids.includes(dataset.id)).forEach((copy) => copy.remove());
  for (const item of items) {
    const copy = [...list.children].find(({ dataset }) => dataset.id === idOf(item))
      ?? list.appendChild(element(template).content.firstElementChild.cloneNode(true));
    copy.dataset.id = idOf(item);
    fill((selector) => copy.querySelector(selector), item);
  }
}

/** Gives a part its text, and hides it if there is none. A screen reader hears only what changes. */
export function write(part, text) {
  part.hidden = !text;
  if (part.textContent !== (text || '')) {
    part.textContent = text || '';
  }
}

/** Does `act`, unless `part` is still busy with the last time. */
export async function once(part, act) {
  if (part.getAttribute('aria-busy') !== 'true') {
    part.setAttribute('aria-busy', 'true');
    try {
      await act();
    } finally {
      part.removeAttribute('aria-busy');
    }
  }
}

/** Resolves after a time in milliseconds, or when `signal` does not want to wait. */
export function pause(time, signal) {
  return new Promise((resolve) => {
    const end = () => {
      signal?.removeEventListener('abort', end);
      resolve();
    };
    setTimeout(end, time);
    signal?.addEventListener('abort', end);
  });
}

/** The second half of a double tap must not hit the button that the first has put under the finger. */
export function ignoreDoubleTaps() {
  let last;
  addEventListener('input', () => { last = undefined; });
  addEventListener('click', (event) => {
    const { detail, timeStamp, screenX: x, screenY: y } = event;
    if (detail && last && timeStamp - last.timeStamp < 400 && Math.hypot(x - last.x, y - last.y) < 20 && event.target.closest('button')) {
      event.preventDefault();
      event.stopPropagation();
    }
    last = detail ? { timeStamp, x, y } : undefined;
  }, { capture: true });
}

/** Says in the user's language what stands in the page. */
export async function translate() {
  await recallLanguage();
  if (language() !== 'en') {
    await import(`./words/${language()}.js`);
  }
  document.documentElement.lang = language();
  for (const part of [document.body, ...[...document.querySelectorAll('template')].map(({ content }) => content)]) {
    const texts = document.createTreeWalker(part, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const { currentNode: text } = texts;
      if (!text.parentElement?.closest('[translate=no]')) {
        text.data = text.data.replace(/\S.*\S/, (words) => say(words));
      }
    }
  }
}
