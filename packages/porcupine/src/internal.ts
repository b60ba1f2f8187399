/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { runCheckCommand } from './check-command.ts';
export { holdsOtherData, PICTURE_START } from './cli/output-file.ts';
export { EVENT_ORDERS } from './history/clock-order.ts';
export { readEventStream } from './history/event-reader.ts';
export { HISTORY_FORMATS } from './history/format.ts';
export { NIL_MEANINGS } from './history/pairing.ts';
export { findBankFault } from './invariants/find-bank-fault.ts';
export { ISOLATION_LEVELS, impliesLevel, parseIsolationLevel } from './isolation/levels.ts';
export { TRANSACTION_MODELS } from './isolation/transaction.ts';
export { builtInModels, type BuiltInModel } from './models/built-in.ts';
export { mayStartAnywhere, parseValue } from './models/register/starting-at.ts';
export { MODEL_NAMES, chooseTransactionCheck, type ModelFlags } from './transaction-command/choose-check.ts';
export {
  readOrStop,
  reportFullHeap,
  runTransactionCommand,
} from './transaction-command/transaction-command.ts';
export { decodeText } from './history/encoding.ts';
