import { ArgumentError } from './errors.ts';

/** The names of a type's options. The compiler refuses a missing or surplus name, so the two cannot drift apart. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/**
 * Refuses a name that `known` lacks, because a check that ignored an option could give a verdict on another question
 * than the one that was asked. An option that is undefined counts as absent.
 *
 * @throws {ArgumentError}
 */
export function refuseUnknownOptions<Options extends object>(
  caller: string,
  options: Options,
  known: OptionNames<NoInfer<Options>>,
): void {
  for (const [name, value] of Object.entries((options as Options | undefined) ?? {})) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    const names = Object.keys(known).join(', ');
    throw new ArgumentError(`${caller} has no option ${JSON.stringify(name)}; its options are ${names}`);
  }
}

/** The part of `options` that `known` names, for a function that hands its options on to several others. */
export function pickOptions<Options extends object, Name extends keyof Options>(
  options: Options,
  known: Readonly<Record<Name, true>>,
): Pick<Options, Name> {
  const entries = Object.entries(options).filter(([name]) => Object.hasOwn(known, name));
  return Object.fromEntries(entries) as Pick<Options, Name>;
}
