// The key is taken out of a value `[key value]` in Jepsen's histories, whatever the function is called.
import assert from 'node:assert/strict';

import { parseHistory } from '@seaworthy/porcupine';

const { operations } = parseHistory(
  `{:process 0, :type :invoke, :f :assign, :value ["seat-1" "ada"]}
   {:process 0, :type :ok, :f :assign, :value ["seat-1" "ada"]}
   {:process 0, :type :invoke, :f :read, :value ["seat-1" nil]}
   {:process 0, :type :ok, :f :read, :value ["seat-1" "ada"]}`,
  { readInput: ({ fields }) => fields['key'], readOutput: (_, { fields }) => fields['value'] },
);

assert.deepEqual(
  operations.map(({ input, output }) => [input, output]),
  [
    ['seat-1', 'ada'],
    ['seat-1', 'ada'],
  ],
);
