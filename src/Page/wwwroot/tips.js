// Shows the text of an attribute data-tip when its element is pointed at, tapped or focused.
const tip = Object.assign(document.createElement('p'), { id: 'tip', hidden: true });
tip.setAttribute('role', 'tooltip');
document.body.append(tip);

function show({ target }) {
  const owner = target.closest?.('[data-tip]');
  tip.hidden = !owner;
  if (!owner) return;
  tip.textContent = owner.dataset.tip;
  tip.style.left = 0;
  const box = owner.getBoundingClientRect(), { offsetWidth: width, offsetHeight: height } = tip;
  tip.style.left = `${Math.max(8, Math.min(box.left + (box.width - width) / 2, innerWidth - width - 8))}px`;
  tip.style.top = `${box.top > height + 12 ? box.top - height - 6 : box.bottom + 6}px`;
}

for (const event of ['pointerover', 'pointerdown', 'focusin']) addEventListener(event, show);
for (const event of ['hashchange', 'keydown', 'wheel', 'touchmove']) addEventListener(event, () => tip.hidden = true);
