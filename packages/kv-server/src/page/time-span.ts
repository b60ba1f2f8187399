const TIME_UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['min', 60],
  ['s', 1],
] as const;

/** A length of time in its two largest units, rounded down, as a countdown shows it. */
export function timeSpan(milliseconds: number): string {
  const seconds = Math.floor(milliseconds / 1_000);
  const first = TIME_UNITS.findIndex(([, length]) => seconds >= length);
  const [large, small] = [TIME_UNITS[first], TIME_UNITS[first + 1]];
  if (large === undefined) return '< 1 s';
  const rest = small === undefined ? 0 : Math.floor((seconds % large[1]) / small[1]);
  return `${Math.floor(seconds / large[1])} ${large[0]}${rest === 0 ? '' : ` ${rest} ${small?.[0]}`}`;
}
