import { performance } from 'node:perf_hooks';

import { readOrStop } from '@seaworthy/porcupine/internal';

import { HistoryCheck } from '../../runner/verdict/history-check.ts';
import type { CheckReport } from '../../runner/verdict/results.ts';
import { checkersOf } from '../../runner/checkers/checkers-of.ts';
import { ChaosError } from '../../errors.ts';
import { builtInWorkload } from '../../runner/workloads/resolve-workload.ts';
import { findTransactionCheck } from './check-model.ts';
import { StandIns } from './stand-ins.ts';
import { countUnread, withFinalDequeue, withFinalRead, type JudgedOperation } from './final-operations.ts';
import {
  ForeignCodec,
  onlyKeyOf,
  readForeignOperations,
  type ForeignOperation,
} from './foreign-operations.ts';
import { type HistorySource, readOptionsOf } from './history-source.ts';
import { MaelstromCodec, withMaelstromFinals } from './maelstrom-codecs.ts';
import type { ChosenModel } from './models.ts';
import type { CheckCommandOptions } from './options.ts';
import { anomaliesOf, describeAnomalies, describeChecks, outcomeOf, type Outcome } from './outcome.ts';
import { toEvents } from './to-events.ts';

const WITH_FINALS = ['set', 'log', 'counter', 'queue'];
/** The memory that the conversion and the checkers need for each operation, in addition to the parsed history. */
const BYTES_PER_OPERATION = 500;

/**
 * Checks a history that has no record of its run, using the checkers of a built-in workload except for linearizability.
 * Returns undefined if it is interrupted before the history is read. Set `keep` if the history will be read again.
 */
export async function checkForeignHistory(
  source: HistorySource,
  chosen: ChosenModel,
  options: CheckCommandOptions,
  { keep = false } = {},
): Promise<Outcome | undefined> {
  const { name } = chosen;
  refuseFlags(options, keep);
  // The other tool has waited for the nodes to converge before its final reads.
  const waiting = WITH_FINALS.includes(name) ? { convergenceMs: 0 } : {};
  const workload = builtInWorkload(name, { ...chosen.options, ...waiting });
  if (workload === undefined) throw new ChaosError('bad_arguments', `unknown model "${name}"`);
  const standIns = new StandIns();
  const ofMaelstrom = MaelstromCodec.of(name);
  const codec = ofMaelstrom ?? new ForeignCodec(name, standIns);
  const operations = await readOrStop(
    source.io(options, { keep }),
    (chunks) => readForeignOperations(chunks, codec, readOptionsOf(options)),
    () => codec.operations * BYTES_PER_OPERATION,
  );
  if (operations === undefined) return undefined;
  const start = performance.now();
  const keys = ofMaelstrom ? [withMaelstromFinals(operations)] : withFinals(operations, chosen);
  const check = new HistoryCheck(checkersOf(workload).filter(({ model }) => model === undefined));
  const ids: number[] = [];
  for (const [event, id] of toEvents(keys.flat(), name, ofMaelstrom ? undefined : standIns)) {
    ids.push(id);
    check.observe(event);
  }
  const checks = await check.finish();
  const anomalies = anomaliesOf(checks).map((anomaly) => ({
    ...anomaly,
    key: anomaly.key === onlyKeyOf(name) ? null : anomaly.key,
    sentence: standIns.restore(anomaly.sentence),
    operations: [...new Set(anomaly.operations.map((index) => ids[index] ?? index))],
  }));
  const summary = {
    ...conclude(checks),
    model: name,
    operations: operations.filter(({ type }) => type !== 'fail').length,
    anomalies,
    counts: Object.assign({}, ...checks.map(({ counts }) => counts)) as object,
    ...adviseOn(keys, name),
    milliseconds: performance.now() - start,
  };
  return outcomeOf(summary, [...describeAnomalies(summary), ...describeChecks(checks)]);
}

function refuseFlags(options: CheckCommandOptions, isDrawnLater: boolean): void {
  const { model, initial, html } = options;
  findTransactionCheck(options);
  if (initial !== undefined)
    throw new ChaosError(
      'bad_arguments',
      `--initial is for registers and keys, not for the model "${model}"`,
    );
  if (html !== undefined && !isDrawnLater)
    throw new ChaosError(
      'bad_arguments',
      '--html: only checks of linearizability and isolation can be drawn',
    );
}

function withFinals(
  operations: readonly ForeignOperation[],
  { name, readsDuringWrites = false }: ChosenModel,
): (readonly JudgedOperation[])[] {
  if (!WITH_FINALS.includes(name)) return [operations];
  const byKey = Map.groupBy(operations, ({ key }) => key);
  return [...byKey.values()].map((ofKey) =>
    name === 'queue' ? withFinalDequeue(ofKey) : withFinalRead(ofKey, readsDuringWrites),
  );
}

function conclude(checks: readonly CheckReport[]): Pick<CheckReport, 'verdict' | 'reason'> {
  if (checks.some(({ verdict }) => verdict === 'invalid')) return { verdict: 'invalid' };
  const undecided = checks.find(({ verdict }) => verdict === 'unknown');
  return undecided
    ? { verdict: 'unknown', reason: undecided.reason ?? 'no reason given' }
    : { verdict: 'valid' };
}

function adviseOn(keys: readonly (readonly JudgedOperation[])[], name: string): { advice?: string[] } {
  if (name === 'kafka' && !keys.flat().some(({ final }) => final))
    return {
      advice: [
        'The history has no results of final polls, so the messages that were not polled are not checked.',
      ],
    };
  if (!WITH_FINALS.includes(name)) return {};
  const last = name === 'queue' ? 'a drain, or a dequeue that finds nothing,' : 'a read';
  if (keys.some((operations) => !operations.some(({ final }) => final)))
    return { advice: [`Each key needs ${last} that begins after its last acknowledged write and succeeds.`] };
  const unread = keys.reduce((sum, operations) => sum + countUnread(operations), 0);
  if (unread === 0) return {};
  return { advice: [`Writes that were acknowledged after the last read began (${unread}) are not checked.`] };
}
