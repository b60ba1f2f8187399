export function tableHead(small, large) {
  const sizes = Object.keys(small).map((name) => `${small[name]} and ${large[name]} ${name}`);
  return `Server CPU per operation (µs) and longest hold of the event loop (ms) with ${sizes.join(', ')}\n\n${line('', ['small µs', 'large µs', 'ratio', 'small ms', 'large ms'])}`;
}

export function tableLine({ row, seconds, ratio, grows, holdsMs, holds }) {
  const figures = [
    ...seconds.map((each) => (each * 1e6).toFixed(0)),
    ratio.toFixed(2),
    ...holdsMs.map((ms) => ms.toFixed(0)),
  ];
  const notes = [
    row.per && `per item (${row.per})`,
    row.isAtomic && 'atomic',
    grows && 'GROWS',
    holds && 'HOLDS',
  ].filter(Boolean);
  return [line(row.name, figures), ...notes].join('  ');
}

function line(name, cells) {
  return name.padEnd(60) + cells.map((cell) => cell.padStart(10)).join('');
}
