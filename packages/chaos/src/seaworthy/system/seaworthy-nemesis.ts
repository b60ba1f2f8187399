import { SINGLE } from '../../runner/nemesis/faults/index.ts';
import type { Nemesis } from '../../runner/nemesis/interface/nemesis.ts';
import { makeNemesis, type NemesisOptions } from '../../runner/nemesis/make-nemesis.ts';
import { DEFAULTS } from '../../util/defaults.ts';

/** The nemesis for Seaworthy's own runs. By default two faults overlap, unless specific faults are named. */
export function seaworthyNemesis(options: NemesisOptions = {}): Nemesis {
  return makeNemesis(
    {
      ...options,
      overlap:
        options.overlap ?? ((options.faults ?? [SINGLE]).includes(SINGLE) ? DEFAULTS.seaworthy.overlap : 1),
    },
    { mustRecover: true },
  );
}
