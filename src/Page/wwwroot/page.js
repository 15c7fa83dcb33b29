// Gives the C# code access to the browser's URL, the keyboard, the clipboard and the web worker.
// Interop/Browser.cs describes the functions of the global object "page".
import { loadBootResource, loadWorlds } from './runtime.js';
import { placeLabels, readClock, startClock } from './paper.js';
import './tips.js';

const root = document.documentElement;
const files = {};
let handleKey, addressToShare, pendingAddress, addressTimer, markedStep, followsRun, worker, job, jobs = 0;

// Writes the pending URL. URL changes are batched, because browsers limit how often a page may change its URL.
// The reader may just have followed a link whose hashchange event is still to come.
function flushAddress() {
  if (pendingAddress?.from === location.href) history.replaceState(history.state, '', pendingAddress.to);
  pendingAddress = null;
}

function startWorker() {
  worker = new Worker('worker.js', { type: 'module' });
  worker.onerror = () => receive({ id: job?.id, kind: 'failed', text: "the web worker couldn't start" });
  worker.onmessage = event => receive(event.data);
}

function stopWorker() {
  worker?.terminate();
  worker = null;
}

function receive({ id, kind, text }) {
  if (!job || job.id !== id) return;
  if (kind === 'failed') stopWorker();
  const { report } = job;
  if (kind !== 'progress') job = null;
  report(kind, text);
}

function scrollToStep(step) {
  const cards = document.querySelector('.stage .cards'), bar = document.querySelector('.bar');
  const isPhone = getComputedStyle(bar).position !== 'static';
  // Don't let the servers' boxes shrink, because the diagram below them would jump up and down.
  cards.style.minHeight = `${cards.offsetHeight}px`;
  // On a phone, don't scroll while the user is reading the text above or below the diagram.
  const question = document.querySelector('.asked'), isPaused = !document.querySelector('.timeline p:not([hidden])');
  // Within a story, the bar repeats that text.
  const follows = followsRun || step.dataset.step > 0 && document.querySelector('.tale + .buttons button');
  if (isPhone && !question && !isPaused && !follows && Math.abs(cards.getBoundingClientRect().top) > 1) return;
  const covered = isPhone ? (question ?? bar).offsetHeight : 0;
  step.style.scrollMargin = `${cards.offsetHeight + 70}px 0 ${covered + 20}px`;
  step.scrollIntoView({ block: isPhone && question ? 'end' : 'nearest' });
}

globalThis.page = {
  address: () => location.hash,
  loaded: file => files[file],
  loadWorlds: () => loadWorlds(getDotnetRuntime(0)),
  showLoading(isLoading) { root.dataset.state = isLoading ? 'loading' : 'ready'; },
  startClock,
  readClock,
  onKey(handle) { handleKey = handle; },
  onShare(address) { addressToShare = address; },
  open(address) { flushAddress(); location.hash = address; },

  onAddress(changed) {
    addEventListener('hashchange', event => {
      pendingAddress = markedStep = followsRun = null;
      if (job) page.rest();
      if (!(event.oldURL.includes('#play') && history.state?.canUndo)) scrollTo(0, 0);
      changed();
    });
    performance.mark('playable');
  },

  remember(address, canUndo) {
    clearTimeout(addressTimer);
    if (canUndo) {
      flushAddress();
      history.pushState({ canUndo }, '', address);
    } else {
      pendingAddress = { from: location.href, to: address };
      addressTimer = setTimeout(flushAddress, 200);
    }
  },

  markStep(at) {
    const steps = [...document.querySelectorAll('.run .step')];
    for (const step of steps) {
      const number = +step.dataset.step, when = number < at ? 'past' : number === at ? 'now' : 'later';
      if (step.dataset.when !== when) step.dataset.when = when;
    }
    const now = steps.find(step => step.dataset.when === 'now') ?? steps[0];
    if (!now || now === markedStep) return;
    markedStep = now;
    if (now.matches('details > div')) now.parentNode.open = true;
    scrollToStep(now.matches('[open] > summary') && at > 0 ? now.parentNode.lastElementChild : now);
  },

  async fetch(url, method) {
    const response = await fetch(url, { method, cache: 'no-cache' }), text = await response.text();
    if (!response.ok) throw new Error(text);
    return text;
  },

  work(name, address, report) {
    page.rest();
    job = { id: ++jobs, name, report };
    worker.postMessage({ id: job.id, name, address });
  },

  rest() {
    // A searching worker can't receive messages, so the only way to cancel a search is to terminate the worker.
    if (job?.name === 'search') stopWorker();
    job = null;
    if (worker) worker.postMessage({});
    else startWorker();
  },
};

addEventListener('pointerdown', ({ target }) => followsRun = target.closest('.bar, .tale + .buttons button'));
addEventListener('resize', () => document.querySelector('.stage .cards')?.style.removeProperty('min-height'));

addEventListener('keydown', event => {
  const { key, target } = event;
  if (target.matches('input:not([type=range]), select, textarea') || event.altKey) return;
  if (event.ctrlKey || event.metaKey) {
    if (key === 'z' && history.state?.canUndo) history.back();
    return;
  }
  if (key === ' ' && target.matches('button, summary')) return;
  if (document.querySelector('.bar') && handleKey?.(key, target.dataset.thing ?? '')) event.preventDefault();
  if (key === '?') document.querySelector('.help:has(dl)')?.scrollIntoView();
});

addEventListener('click', async event => {
  flushAddress();
  const button = event.target.closest('[data-copy]');
  if (!button) return;
  const shared = document.querySelector('[data-share]')?.dataset.share
    ?? (location.hash.replace(/\?token=.*/, '') || '#');
  const text = button.dataset.copy ? document.getElementById(button.dataset.copy).textContent
    : new URL(shared || addressToShare?.() || '', location.href).href;
  try {
    await navigator.clipboard.writeText(text);
    button.dataset.copied = '';
    setTimeout(() => delete button.dataset.copied, 2000);
  } catch {
    prompt('Copy this text:', text);
  }
}, { capture: true });

if (root.dataset.state === 'picture') placeLabels(document.querySelector('.paper'));

try {
  const data = ['rules.txt', 'odds.txt'].map(async file => files[file] = await page.fetch(file, 'GET'));
  const script = Object.assign(document.createElement('script'), { src: '_framework/blazor.webassembly.js' });
  script.setAttribute('autostart', 'false');
  await Promise.all([...data, new Promise((onload, onerror) =>
    document.head.append(Object.assign(script, { onload, onerror })))]);
  // JIT compilation is off here, because it delays the start. Only the web worker runs long enough to benefit.
  const options = ['--no-jiterpreter-traces-enabled', '--jiterpreter-table-size=16'];
  await Blazor.start({ loadBootResource, configureRuntime: runtime => runtime.withRuntimeOptions(options) });
} catch (error) {
  document.getElementById('blazor-error-ui').style.display = 'block';
  throw error;
}
