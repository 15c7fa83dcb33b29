// Follows the page's links without reloading it, so that nothing jumps, and gives them keys.
const one = selector => document.querySelector(selector);
const withKey = key => one(`[data-key="${CSS.escape(key)}"]`);
const runOf = address => new URL(address).searchParams.get('run');
let queue = Promise.resolve();

// Each action waits for the page that the one before it has loaded, so that no key is lost.
function inTurn(action) {
  queue = queue.then(action).catch(() => one('#gone').hidden = false);
}

async function load(address, selector) {
  const text = await (await fetch(address)).text();
  one('#gone').hidden = true;
  return new DOMParser().parseFromString(text, 'text/html').querySelector(selector) ?? location.assign(address);
}

async function show(address) {
  const app = await load(address, '#app'), focused = document.activeElement.dataset.key;
  if (!app) return;
  const { scrollLeft, scrollTop } = one('.stage') ?? {};
  one('#app').replaceWith(app);
  one('.stage')?.scrollTo(scrollLeft, scrollTop);
  if (focused) withKey(focused)?.focus({ preventScroll: true });
  revealStep();
}

// Another run gets an entry in the browser's history, so Back returns to the branch that was left.
async function go(address) {
  if (!address) return;
  await show(address);
  history[runOf(address) === runOf(location.href) ? 'replaceState' : 'pushState'](null, '', address);
}

function revealStep() {
  const step = one('[data-when=now]'), stage = one('.stage');
  if (!step) return;
  const { top, bottom } = step.getBoundingClientRect();
  const hiddenAbove = one('.cards').getBoundingClientRect().bottom - top;
  const hiddenBelow = bottom + 40 - stage.getBoundingClientRect().bottom;
  stage.scrollTop += hiddenAbove > 0 ? -hiddenAbove : Math.max(0, hiddenBelow);
}

function watchSearch() {
  inTurn(async () => {
    if (one('#search[aria-busy=true]')) one('#search').replaceWith(await load('/search', '#search'));
  });
  queue.then(() => setTimeout(watchSearch, 400));
}

addEventListener('click', event => {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  const link = event.target.closest('a'), step = event.target.closest('.step');
  if (!link && !step) return;
  event.preventDefault();
  const address = new URL(link?.href ?? location.href), key = link?.closest('.controls') && link.dataset.key;
  if (step) address.searchParams.set('step', step.dataset.step);
  if (link?.closest('#search')) scrollTo(0, 0);
  inTurn(() => go(key ? withKey(key)?.href : address.href));
});

addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || !/^(\d|Home|End|ArrowLeft|ArrowRight)$/.test(event.key)) return;
  event.preventDefault();
  inTurn(() => go(withKey(event.key)?.href));
});

addEventListener('popstate', () => inTurn(() => show(location.href)));
revealStep();
watchSearch();
document.documentElement.dataset.state = 'ready';
