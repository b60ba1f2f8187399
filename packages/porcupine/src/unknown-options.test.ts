import { expect, it } from 'vitest';

import * as porcupine from './index.ts';
import { checkParallel } from './parallel/index.ts';

const { register } = porcupine;
const history = porcupine.readHistory([], register);
const result = porcupine.check([], register);
const transactions = porcupine.readTransactions([], { model: 'list-append' });

it.each<[string, (options: never) => unknown]>([
  ['check', (options) => porcupine.check([], register, options)],
  ['checkAsync', (options) => porcupine.checkAsync([], register, options)],
  ['checkHistory', (options) => porcupine.checkHistory(history, register, options)],
  ['checkParallel', (options) => checkParallel([], 'register', options)],
  ['createChecker', (options) => porcupine.createChecker(register, options)],
  ['inferOutcomes', (options) => porcupine.inferOutcomes(result, register, options)],
  ['parseHistory', (options) => porcupine.parseHistory('', register, options)],
  ['readHistoryStream', (options) => porcupine.readHistoryStream([], register, options)],
  ['readTransactions', (options) => porcupine.readTransactions([], options)],
  ['parseTransactions', (options) => porcupine.parseTransactions('', options)],
  ['readTransactionStream', (options) => porcupine.readTransactionStream([], options)],
  ['checkBank', (options) => porcupine.checkBank([], options)],
  ['checkBankStream', (options) => porcupine.checkBankStream([], options)],
  ['renderPicture', (options) => porcupine.renderPicture(history, result, options)],
  [
    'renderIsolationPicture',
    (options) =>
      porcupine.renderIsolationPicture(transactions, porcupine.checkIsolation(transactions), options),
  ],
])('%s refuses an unknown option', async (_name, call) => {
  await expect(Promise.resolve({ timeout: 1 } as never).then(call)).rejects.toThrow(
    /has no option "timeout"/,
  );
});
