/** The value of a flag as a number above 0. */
export function positive(flag: string, text: string | number | undefined): number {
  const value = Number(text);
  if (!(value > 0 && Number.isFinite(value)))
    throw new RangeError(`${flag}: expected a number above 0, got ${text}`);
  return value;
}
