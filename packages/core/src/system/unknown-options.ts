/** The names of a type's options. The compiler refuses a missing or surplus name, so the two cannot drift apart. */
export type OptionNames<Options> = Readonly<Record<keyof Options, unknown>>;

/**
 * Explains that `options` has a name that `known` lacks, or returns null. Types do not protect plain JavaScript, and a
 * program whose option is ignored runs without the protection that it asked for. An option that is undefined counts as
 * absent.
 */
export function whyUnknownOption(
  caller: string,
  options: unknown,
  known: object,
  adviceOn: (name: string) => string = () => `its options are ${Object.keys(known).join(', ')}`,
): string | null {
  if (typeof options !== 'object' || options === null) return null;
  const [name] =
    Object.entries(options).find(([name, value]) => value !== undefined && !Object.hasOwn(known, name)) ?? [];
  return name === undefined ? null : `${caller} has no option ${JSON.stringify(name)}; ${adviceOn(name)}`;
}
