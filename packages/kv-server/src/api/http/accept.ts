interface Range {
  readonly type: string;
  readonly weight: number;
}

/** Whether an `Accept` header prefers `type` to `other` (RFC 9110 §12.5.1). In a tie, `other` wins. */
export function prefers(accept: string, type: string, other: string): boolean {
  const ranges = accept.split(',').map(readRange);
  const [wanted, alternative] = [find(ranges, type), find(ranges, other)];
  if (wanted.weight !== alternative.weight) return wanted.weight > alternative.weight;
  return wanted.weight > 0 && wanted.precision > alternative.precision;
}

function readRange(text: string): Range {
  const [type = '', ...parameters] = text.split(';').map((part) => part.trim().toLowerCase());
  const weight = parameters.find((parameter) => parameter.startsWith('q='))?.slice(2);
  return { type, weight: weight === undefined ? 1 : Number(weight) || 0 };
}

/** The most specific media range that matches `type`. */
function find(
  ranges: readonly Range[],
  type: string,
): { readonly weight: number; readonly precision: number } {
  const patterns = ['*/*', `${type.split('/')[0]}/*`, type];
  for (let precision = patterns.length; precision > 0; precision--) {
    const range = ranges.find((each) => each.type === patterns[precision - 1]);
    if (range !== undefined) return { weight: range.weight, precision };
  }
  return { weight: 0, precision: 0 };
}
