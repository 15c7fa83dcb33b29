// Searches the specification. The search index is loaded when the search field first gets the focus.
// The key / focuses the search field. Arrow keys select a result, Enter opens it, and Escape closes the results.
'use strict';

const folder = new URL('.', document.currentScript.src);
const field = document.querySelector('.ask');
const panel = document.querySelector('.hits');
const [message, list] = panel.children;
const maxResults = 30;
let loading;

// Returns all passages of the specification. If the download fails, returns null, and the next call tries again.
function loadPassages() {
  return loading ??= fetch(new URL('search.json', folder))
    .then(response => response.json())
    .then(pages => pages.flatMap(passagesOf))
    .catch(() => loading = null);
}

function passagesOf([link, page, passages]) {
  let heading;
  return passages.map(([anchor, name, text, ...terms]) => {
    if (!text) heading = name;
    const title = name || (link.startsWith('glossary') && terms.join(', ')) || heading;
    const content = plain(`${name} ${text}`);
    return { link: `${link}#${anchor}`, page, title, name: plain(name), terms: terms.map(plain), text, content };
  });
}

// "Split-brain" and "split brain" are the same, but the hyphens of a rule's number count.
const plain = text => text.toLowerCase().replace(/\S+/g, word => /\d/.test(word) ? word : word.replaceAll('-', ' '));

// Definitions come first, then headings and rules' numbers, and then passages that have the whole phrase early.
function scoreOf({ name, terms, content, link }, phrase) {
  const position = content.indexOf(phrase), isGlossary = link.startsWith('glossary');
  if (position < 0) return 0;
  if (terms.some(term => term === phrase || term === `${phrase}s`)) return isGlossary ? 7 : 6;
  if (name === phrase) return 5;
  if (isGlossary && terms.some(term => term.includes(phrase))) return 4;
  if (name.includes(phrase) && !link.startsWith('generated')) return 3;
  return (name ? 1 : 0) + 1 / (2 + position);
}

function element(tag, ...children) {
  const node = document.createElement(tag);
  node.append(...children);
  return node;
}

// Returns the part of a text around its first match, with all matches marked.
function excerpt(text, words) {
  const pattern = new RegExp(`(${words.map(word => word.replace(/\W/g, '\\$&')).join('|')})`, 'i');
  const start = text.lastIndexOf(' ', text.search(pattern) - 60) + 1;
  const end = text.indexOf(' ', start + 170);
  const part = (start > 0 ? '… ' : '') + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  return part.split(pattern).map((piece, i) => i % 2 ? element('mark', piece) : piece);
}

function resultOf({ link, page, title, text }, words) {
  const anchor = element('a', element('b', title), ' ', element('small', page === title ? '' : page),
    element('p', ...excerpt(text, words)));
  anchor.href = new URL(link, folder);
  return element('li', anchor);
}

function summaryOf(count) {
  if (count === 0) return 'No passage contains all of these words.';
  if (count > maxResults) return `The best ${maxResults} of ${count} results`;
  return count === 1 ? '1 result' : `${count} results`;
}

async function search() {
  const passages = await loadPassages();
  const words = plain(field.value).match(/\S+/g);
  panel.hidden = !words;
  if (!words) return list.replaceChildren();

  const phrase = words.join(' ');
  const found = (passages ?? []).filter(passage => words.every(word => passage.content.includes(word)))
    .sort((a, b) => scoreOf(b, phrase) - scoreOf(a, phrase));
  message.textContent = passages ? summaryOf(found.length) : 'The search index could not be loaded.';
  list.replaceChildren(...found.slice(0, maxResults).map(passage => resultOf(passage, words)));
}

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const stops = [field, ...list.querySelectorAll('a')];
  const at = stops.indexOf(document.activeElement);
  if (event.key === '/' && at !== 0) field.focus();
  else if (at < 0) return;
  else if (event.key === 'ArrowDown') stops[at + 1]?.focus();
  else if (event.key === 'ArrowUp') stops[at - 1]?.focus();
  else if (event.key === 'Enter' && at === 0) search().then(() => list.querySelector('a')?.click());
  else if (event.key === 'Escape') clear();
  else return;
  event.preventDefault();
}

function clear() {
  field.value = '';
  field.focus();
  panel.hidden = true;
}

field.addEventListener('focus', search);
field.addEventListener('input', search);
document.addEventListener('keydown', onKey);
document.addEventListener('click', event => panel.hidden ||= event.target !== field);
document.addEventListener('focusin', event => panel.hidden ||= !event.target.closest('.ask, .hits'));
