import { suggestionFor } from '@seaworthy/client/internal';
import { RaftError } from '@seaworthy/core';
import { type OptionNames, whyUnknownOption } from '@seaworthy/core/internal';

/**
 * Throws `invalid_argument` if `options` has a name that is not known. `meant` maps names that a user may well try to
 * the right ones, where the spelling gives no hint.
 */
export function refuseUnknownOptions<Options extends object>(
  caller: string,
  options: Options | undefined,
  known: OptionNames<NoInfer<Options>>,
  meant: ReadonlyMap<string, string> = new Map(),
): void {
  const why = whyUnknownOption(caller, options, known, (name) => {
    const names = Object.keys(known);
    const best = meant.get(name) ?? suggestionFor(name, names);
    return best === undefined ? `its options are ${names.join(', ')}` : `did you mean ${best}?`;
  });
  if (why !== null) throw new RaftError('invalid_argument', why);
}
