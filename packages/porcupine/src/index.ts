/**
 * A linearizability checker: does a recorded history of concurrent operations behave as if they had come one
 * at a time?
 *
 * @packageDocumentation
 */
export { check, checkAsync, checkHistory } from './check.ts';
export type { CheckOptions } from './options.ts';
export type {
  CheckResult,
  CheckStats,
  PartialLinearization,
  PartitionResult,
  Progress,
  UnknownReason,
  Verdict,
} from './result.ts';
export type { Explanation, LinearizablePrefix } from './explain/explanation.ts';
export { inferOutcomes } from './explain/infer.ts';
export type { Inference, InferOptions } from './explain/infer.ts';

export { ILLEGAL } from './model.ts';
export type { Illegal, Model, ModelHints, Partition, PartitionKey, Reason, Violation } from './model.ts';
export { defineModel, defineNondeterministicModel } from './define-model.ts';
export type {
  ModelDefinition,
  NondeterministicModel,
  PossibleStates,
  ReadonlyState,
} from './define-model.ts';
export type { FastOutcome, FastPath, Method } from './fast/fast-path.ts';
export { isOptional } from './operation.ts';
export type { Operation } from './operation.ts';

export { kv } from './models/register/kv.ts';
export { register } from './models/register/register.ts';
export { casRegister } from './models/register/cas-register.ts';
export { startingAt } from './models/register/starting-at.ts';
export { counter } from './models/counter/model.ts';
export type { CounterInput, CounterOutput } from './models/counter/operations.ts';
export { set } from './models/set/model.ts';
export type { SetInput, SetOutput } from './models/set/operations.ts';
export type { SetState } from './models/set/model.ts';
export { queue } from './models/queue/model.ts';
export type { QueueInput, QueueOutput } from './models/queue/operations.ts';
export { stack } from './models/stack/model.ts';
export type { StackInput, StackOutput } from './models/stack/operations.ts';
export { mutex } from './models/mutex/model.ts';
export type { MutexInput, MutexOutput } from './models/mutex/operations.ts';
export { listAppend } from './models/list-append/model.ts';
export type { ListInput, ListOutput } from './models/list-append/operations.ts';
export type { Chain } from './models/chain.ts';
export type { CellModel } from './models/register/register.ts';
export type { CellInput, CellKey, CellOutput, CellState, RefusedCas, Value } from './values/cell.ts';

export { parseHistory, readHistory, readHistoryStream } from './history/history.ts';
export type { History, HistoryCodec, ReadOptions } from './history/history.ts';
export type { TextOptions } from './history/event-reader.ts';
export type { EventOrder } from './history/clock-order.ts';
export type { NilMeaning } from './history/pairing.ts';
export type { EventType, HistoryEvent } from './history/event.ts';
export type { HistoryFormat } from './history/format.ts';
export { HistoryTextError } from './history/place.ts';
export type { Place } from './history/place.ts';

export {
  parseTransactions,
  readTransactions,
  readTransactionStream,
} from './isolation/read/read-transactions.ts';
export { checkIsolation } from './isolation/check-isolation.ts';
export { TransactionRecorder } from './isolation/read/transaction-recorder.ts';
export type { TransactionOptions } from './isolation/read/transaction-recorder.ts';
export type { IsolationLevel, IsolationLevelName } from './isolation/levels.ts';
export type {
  Anomaly,
  AnomalyType,
  CycleType,
  Dependency,
  IsolationResult,
  IsolationStats,
  LevelStatus,
  TestMistake,
} from './isolation/result.ts';
export type { Scalar, Step, Transaction, TransactionModel } from './isolation/transaction.ts';
export type { TransactionHistory } from './isolation/transaction-history.ts';

export { checkBank, checkBankStream } from './invariants/check-bank.ts';
export type { BankOptions } from './invariants/check-bank.ts';
export { checkLongFork } from './invariants/check-long-fork.ts';
export type { InvariantResult, InvariantViolation } from './invariants/invariant-result.ts';

export { ArgumentError, HistoryError, ModelError, PorcupineError } from './errors.ts';
export type { HistoryErrorCode } from './errors.ts';

export { renderIsolationPicture, renderPicture } from './picture/render.ts';
export type { IsolationPictureOptions } from './picture/encode-isolation.ts';
export type { PictureOptions, PictureSource } from './picture/encode.ts';
export type { Annotation } from './picture/annotations.ts';

export { createChecker } from './stream/checker.ts';
export type { StreamChecker, StreamOptions, StreamResult, StreamStatus } from './stream/checker.ts';
export type { Hold, StreamPartition } from './stream/key-checker.ts';
