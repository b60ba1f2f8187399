const NAME_COLUMNS = 68;

export function tableHead(small, large, { inFlight }, hasEtcd) {
  const sizes = Object.keys(small).map((name) => `${small[name]} and ${large[name]} ${name}`);
  const own = ['small µs', 'large µs', 'ratio', 'small ms', 'large ms'];
  const beside = hasEtcd ? ['etcd µs', 'etcd µs', '× etcd', '× etcd'] : [];
  return `Server CPU per operation (µs) and longest hold of the event loop (ms) with ${sizes.join(', ')}, ${inFlight} in flight\n\n${line('', [...own, ...beside])}`;
}

export function tableLine(result) {
  const { row, seconds, ratio, grows, holdsMs, holds, etcdSeconds = [] } = result;
  const figures = [
    ...seconds.map(microseconds),
    ratio.toFixed(2),
    ...holdsMs.map((ms) => ms.toFixed(0)),
    ...etcdSeconds.map(microseconds),
    ...timesEtcd(result).map((times) => times.toFixed(2)),
  ];
  const notes = [
    row.per && `per item (${row.per})`,
    row.isAtomic && 'atomic',
    grows && 'GROWS',
    holds && 'HOLDS',
  ].filter(Boolean);
  return [line(row.name, figures), ...notes].join('  ');
}

/** A row's cost divided by etcd's, at each size. Empty if etcd was not measured. */
export function timesEtcd({ seconds, etcdSeconds = [] }) {
  return etcdSeconds.map((each, at) => seconds[at] / each);
}

function microseconds(seconds) {
  return (seconds * 1e6).toFixed(0);
}

function line(name, cells) {
  return name.padEnd(NAME_COLUMNS) + cells.map((cell) => cell.padStart(10)).join('');
}
