export const MIB = 1 << 20;

export const inMib = (bytes) => `${Math.round(bytes / MIB)} MiB`;

export function median(values) {
  if (values.length === 0) return undefined;
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

export function p99(values) {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length * 0.99)];
}

export function sum(values) {
  return values.reduce((total, value) => total + value, 0);
}

/** To three digits or so, as a number. */
export function round(value) {
  return value === undefined ? undefined : Number(value.toPrecision(3));
}
