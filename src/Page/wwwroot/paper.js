// Moves the diagram of a running cluster, which Running/Paper.razor draws. It knows the time, but no protocol.
const calm = matchMedia('(prefers-reduced-motion: reduce)');
const stepMs = 1000, longestFrameMs = 250;
let clock, frame;

export const readClock = () => clock.now;

export function startClock(now, until, speed, tick) {
  clock = { now, until, speed, tick, due: now, shown: performance.now(), view: document.querySelector('main') };
  cancelAnimationFrame(frame);
  frame = requestAnimationFrame(advance);
  queueMicrotask(draw);
}

// A hidden tab gets no frames, so its cluster waits. With reduced motion, the picture changes once a second.
function advance(time) {
  if (!clock.view.isConnected) return;
  const passed = Math.max(0, time - clock.shown), isShort = clock.until < Infinity;
  if (!calm.matches || isShort || passed >= stepMs) {
    const step = !calm.matches ? Math.min(passed, longestFrameMs) : isShort ? Infinity : stepMs;
    clock.shown = time;
    clock.now = Math.min(clock.until, clock.now + step * clock.speed);
    if (clock.now >= Math.min(clock.due, clock.until)) clock.due = clock.tick(clock.now);
    draw();
  }
  if (clock.now < clock.until) frame = requestAnimationFrame(advance);
}

function draw() {
  const paper = document.querySelector('.paper');
  if (!paper) return;
  paper.querySelector('.window').style.setProperty('--age', clock.now - paper.dataset.start);
  for (const roll of paper.querySelectorAll('.roll'))
    roll.style.setProperty('--past', clock.now - paper.dataset.origin);
  for (const dot of paper.querySelector('.pen').children) {
    const [from, to, sent, due, reach] = dot.dataset.way.split(' ').map(Number);
    const part = (clock.now - sent) / (due - sent);
    dot.style.setProperty('--a', from + (to - from) * part);
    dot.hidden = part > reach;
  }
  placeLabels(paper);
  if (clock.until < Infinity) hideUnfinishedLabels(paper);
}

// A story stops after each step, and the pen would then cut through the names of messages in flight.
function hideUnfinishedLabels(paper) {
  const pen = paper.querySelector('.pen').getBoundingClientRect().top, labels = paper.querySelectorAll('.way span');
  const areCut = [...labels].map(label => label.getBoundingClientRect().bottom > pen + 2);
  labels.forEach((label, i) => label.style.visibility = areCut[i] ? 'hidden' : '');
}

// Puts each new label where it covers least: along its arrow, or on either side of its line. A message to several
// servers is named once. A label without a free place is left out, but an important note displaces the others.
export function placeLabels(paper) {
  const fresh = [...paper.querySelectorAll('.roll span:not([data-place])')];
  if (fresh.length === 0) return;
  const cards = paper.parentNode.querySelector('.cards'), isStory = paper.closest('.course');
  cards.style.minHeight = `${cards.offsetHeight}px`;
  const boxOf = element => element.getBoundingClientRect(), edge = boxOf(paper);
  const lines = [...paper.querySelectorAll('.lanes i')].map(boxOf).map(({ x }) => new DOMRect(x, -1e5, 3, 2e5));
  let placed = [...paper.querySelectorAll('.roll span[data-place=shown]')]
    .map(label => ({ label, box: boxOf(label) }));
  const rank = ({ parentNode: mark }) => mark.matches('.Routine') ? 3 : mark.matches('.way') ? 1
    : mark.matches('.Note') && !isStory ? 2 : 0;
  const sized = fresh.sort((a, b) => rank(a) - rank(b)).map(label => [label, boxOf(label), boxOf(label.parentNode)]);
  for (const [label, home, mark] of sized) {
    const places = shiftsOf(label.parentNode, home, mark, edge).map(([x, y], order) => {
      const inside = Math.max(edge.left - home.left, Math.min(x, edge.right - home.right));
      const box = new DOMRect(home.x + inside, home.y + y, home.width, home.height);
      const covered = placed.reduce((sum, other) => sum + overlap(box, other.box), 0);
      const crossed = lines.reduce((sum, line) => sum + overlap(box, line), 0);
      return { box, covered, cost: (covered > 0 ? 1000 + covered : 0) + order + crossed };
    });
    const { box, covered } = places.reduce((a, b) => b.cost < a.cost ? b : a);
    const isNamed = placed.some(other => other.label.textContent === label.textContent
      && Math.abs(other.box.y - box.y) < (rank(label) === 3 ? 110 : 50)
      && (rank(label) === 3 || other.label.parentNode.dataset.sent === label.parentNode.dataset.sent));
    const isLeftOut = rank(label) > 0 && (covered > 0 || (isNamed && rank(label) !== 2));
    label.dataset.place = isLeftOut ? 'none' : 'shown';
    if (isLeftOut) continue;
    label.style.transform = `translate(${box.x - home.x}px, ${box.y - home.y}px)`;
    for (const other of placed) if (overlap(box, other.box) > 0) other.label.dataset.place = 'none';
    placed = [...placed.filter(other => other.label.dataset.place === 'shown'), { label, box }];
  }
}

const overlap = (a, b) => Math.max(0, Math.min(a.right, b.right) - Math.max(a.left, b.left) + 2)
  * Math.max(0, Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) - 1);

// Lists the places of a label, best first. A note prefers the outer side of its line, where fewer arrows are.
function shiftsOf(parent, box, mark, edge) {
  if (parent.matches('.spot')) {
    const left = -box.width - 22, sides = box.left + left < edge.left ? [0]
      : mark.left < edge.left + edge.width * 0.4 ? [left, 0] : [0, left];
    // A story's step ends at its last note, so there is no room below that.
    const heights = parent.closest('.course') ? [0, 6, -8, -18, -28] : [0, 6, 12, -8, 18, 28];
    return heights.flatMap(y => sides.map(x => [x, y]));
  }
  const way = parent.matches('.back') ? -1 : 1, room = Math.max(0, 0.5 - (box.width / 2 + 14) / mark.width);
  const parts = parent.matches('.lost') ? [-0.25, -0.15] : [0, -0.12, 0.12, -0.25, 0.25, -0.36, 0.36];
  return [0, -8, 8, -15, 15].flatMap(y => parts.map(part => Math.max(-room, Math.min(room, part)))
    .map(part => [way * part * mark.width, part * mark.height + y]));
}

addEventListener('resize', () => {
  for (const label of document.querySelectorAll('.roll span[data-place]')) {
    delete label.dataset.place;
    label.style.transform = '';
  }
  if (clock) draw();
});
