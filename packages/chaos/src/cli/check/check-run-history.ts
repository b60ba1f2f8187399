import { performance } from 'node:perf_hooks';

import { MODEL_NAMES, readEventStream, readOrStop } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../../errors.ts';
import type { HistoryEvent } from '../../runner/history/event.ts';
import { validate, type Numbered } from '../../runner/history/reader.ts';
import type { RunStart } from '../../runner/history/run-notes.ts';
import { judgeHistory } from '../../runner/run/storing/judge-history.ts';
import type { Results } from '../../runner/verdict/results.ts';
import { definedOf } from '../../util/defined-of.ts';
import { checkModel, findTransactionCheck } from './check-model.ts';
import type { HistorySource } from './history-source.ts';
import type { ChosenModel } from './models.ts';
import type { CheckCommandOptions } from './options.ts';
import { anomaliesOf, describeChecks, outcomeOf, withAdvice, type Outcome } from './outcome.ts';

/** The checks of these models print more than a list of anomalies. */
const OF_TRANSACTIONS = ['list-append', 'rw-register', 'bank'];
/** The memory that the checkers need for each event, in addition to the event itself. */
const BYTES_PER_EVENT = 200;

/** The description of the run in the first event, if the runner recorded the history. */
export async function findRun(
  source: HistorySource,
  options: CheckCommandOptions,
): Promise<RunStart | undefined> {
  let first: { process?: unknown; value?: { run?: RunStart } | null } | null | undefined;
  const enough = new Error('the first event is read');
  await readOrStop(source.io(options, { keep: true }), (chunks) =>
    readEventStream(
      chunks,
      ({ value }) => {
        first = value as typeof first;
        throw enough;
      },
      options,
    ).catch((error: unknown) => {
      if (error !== enough) throw error;
    }),
  );
  const run = first?.process === 'nemesis' ? first.value?.run : undefined;
  return typeof run?.workload === 'string' ? run : undefined;
}

/** Returns the reason why the command cannot reproduce the verdict of this run, or undefined if it can. */
export function findObstacle(run: RunStart, options: CheckCommandOptions): string | undefined {
  if (run.options === undefined) return 'the run had checkers of its own';
  if (run.workload !== options.model) return `the run had the workload ${run.workload}`;
  const { initial, nil, order, commitOrder, total } = options;
  const flags = {
    '--initial': initial !== undefined,
    '--nil unknown': nil === 'unknown',
    '--order time': order === 'time',
    '--commit-order': commitOrder !== undefined && commitOrder !== 'commit',
    '--total': total !== undefined,
  };
  const [flag] = Object.entries(flags).find(([, isGiven]) => isGiven) ?? [];
  return flag && `${flag} does not apply to the verdict of a run`;
}

/** Gives the verdict of the run that recorded the history. Undefined if it is interrupted before the history is read. */
export async function checkRunHistory(
  source: HistorySource,
  run: RunStart,
  chosen: ChosenModel,
  options: CheckCommandOptions,
): Promise<Outcome | undefined> {
  const { model, html, isolation, negativeBalances, timeLimitMs } = options;
  // The runner's `bank` workload supports isolation levels, but the checker's `bank` model does not.
  const ofModel = model === 'bank' ? { ...options, isolation: undefined } : options;
  findTransactionCheck(ofModel);
  if (html !== undefined && !MODEL_NAMES.includes(model))
    throw new ChaosError(
      'bad_arguments',
      `--html: there is no picture for the model ${model}; see the run's report`,
    );
  const isOfTransactions = OF_TRANSACTIONS.includes(model);
  const events = await readEvents(source, options, isOfTransactions || html !== undefined);
  if (events === undefined) return undefined;
  options.releaseInterrupt?.();
  const start = performance.now();
  const overrides = { ...chosen.options, ...definedOf({ isolation, overdraft: negativeBalances }) };
  const results = await judgeHistory(events, { options: overrides, timeLimitMs });
  const outcome = summarize(results, model, performance.now() - start);
  if (isOfTransactions) {
    const details = await checkModel(source, { ...ofModel, ...transactionFlags(run, events, options) });
    return details && withDetails(outcome, results, details);
  }
  if (html === undefined) return outcome;
  await checkModel(source, options);
  if (results.checks.some((check) => check.model !== undefined)) return outcome;
  return withAdvice(
    outcome,
    'The picture shows whether the history is linearizable. The verdict above does not require linearizability.',
  );
}

function readEvents(
  source: HistorySource,
  options: CheckCommandOptions,
  keep: boolean,
): Promise<HistoryEvent[] | undefined> {
  const lines: Numbered[] = [];
  const read = async (chunks: AsyncIterable<Uint8Array>): Promise<HistoryEvent[]> => {
    await readEventStream(chunks, ({ line, value }) => void lines.push({ line, value }), options);
    return validate(drain(lines));
  };
  return readOrStop(source.io(options, { keep }), read, () => lines.length * BYTES_PER_EVENT);
}

/** Releases each line once it is validated, so that the history is not in memory twice. */
function* drain(lines: Numbered[]): Generator<Numbered> {
  lines.reverse();
  for (let line = lines.pop(); line !== undefined; line = lines.pop()) yield line;
}

/** The flags with which the checker reads the transactions as the run did. */
function transactionFlags(
  { options: ofRun = {} }: RunStart,
  events: readonly HistoryEvent[],
  { model, isolation, negativeBalances }: CheckCommandOptions,
): Partial<CheckCommandOptions> {
  if (model === 'bank') return { negativeBalances: negativeBalances ?? ofRun['overdraft'] === true };
  const hasCommits = events.some((event) => event.type === 'ok' && event.commit !== undefined);
  return {
    isolation: isolation ?? (ofRun['isolation'] as string | undefined) ?? 'strict-serializable',
    commitOrder: hasCommits ? 'commit' : undefined,
  };
}

function summarize(results: Results, model: string, milliseconds: number): Outcome {
  const { verdict, reasons, checks, rules = [], waived = [], operations } = results;
  const summary = {
    verdict,
    model,
    operations: operations.ok + operations.info,
    anomalies: anomaliesOf([...checks, ...rules]),
    reasons,
    waived,
    milliseconds,
  };
  const { text } = outcomeOf(summary, [
    ...reasons.map((reason) => `  - ${reason}`),
    ...describeChecks([...checks, ...rules]),
    ...(waived.length === 0 ? [] : [`The run waived: ${waived.join(', ')}.`]),
  ]);
  return { verdict, text, json: { ...summary, ...(verdict === 'unknown' ? { reason: reasons[0] } : {}) } };
}

function withDetails({ verdict, text }: Outcome, { reasons, waived }: Results, details: Outcome): Outcome {
  const json = { ...details.json, verdict, reasons, waived };
  if (details.verdict === verdict && verdict === 'valid' && waived?.length === 0) return { ...details, json };
  // The checker's `bank` model allows no anomalies at all, even if the run's isolation level allows them. Its text is
  // left out in that case.
  if (details.verdict === 'invalid' && verdict !== 'invalid') return { verdict, text, json };
  return { verdict, text: `${text}\n\nThe transactions alone are ${details.text}`, json };
}
