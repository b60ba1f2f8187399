import type { HistoryCodec } from '../history/history.ts';
import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';

/** A list whose `add` changes the state that it is given. */
// eslint-disable-next-line no-restricted-exports -- `--model` takes the default export.
export default {
  name: 'list',
  init: () => [],
  step(state, input, output) {
    if (input === 'add') state.push(1);
    return input === 'add' || output === state.length ? state : ILLEGAL;
  },
  equal: (a, b) => a.length === b.length,
  readInput: ({ f }) => f,
  readOutput: (_, { fields }) => fields['value'] ?? null,
} satisfies Model<number[], string, unknown> & HistoryCodec<string, unknown> as Model<
  number[],
  string,
  unknown
>;
