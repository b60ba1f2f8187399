import { writeFile } from 'node:fs/promises';
import { createReadStream } from 'node:fs';
import { join, resolve } from 'node:path';

import { ChaosError, messageOf } from '../errors.ts';
import { temporaryFolder } from '../runner/environment/process/cleanup/temporary-folder.ts';
import { EXIT } from '../runner/run/exit-codes.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { defaultStore, RunFolder } from '../runner/run/storing/run-folder.ts';
import { readPlan } from '../seaworthy/simulation/plan-schema.ts';
import type { Plan } from '../seaworthy/simulation/plan.ts';
import { SeedsProgressLine } from '../seaworthy/simulation/progress.ts';
import { renderSeedsPage } from '../seaworthy/simulation/report/page.ts';
import { summarizeSeeds } from '../seaworthy/simulation/report/summary.ts';
import { runSeeds, type RunSeedsOptions, type SeedsResults } from '../seaworthy/simulation/run-seeds.ts';
import { countSeeds, type SeedRange } from '../simulator/engine/seed-range.ts';
import { checkOutputFile } from '../util/output-file.ts';
import { ownCommand } from '../util/own-command.ts';
import { anchorNow, toIso } from '../util/temporal.ts';
import { VERSION } from '../version.ts';
import { readJsonFile, startFolder } from './files.ts';
import { readSimSettings, type SimSettings } from './sim-options.ts';

export interface SimCommandIo {
  readonly output: Output;
  /** For text that must not mix with a trace or JSON on standard output. */
  readonly printError: (text: string) => void;
}

/** Simulates clusters, from seeds or from a plan; returns the exit code. */
export async function simCommand(
  flags: Readonly<Record<string, unknown>>,
  io: SimCommandIo,
  more: Pick<RunSeedsOptions, 'pool'> = {},
): Promise<number> {
  const settings = readSimSettings(flags);
  const what = settings.plan === undefined ? settings.seeds : await readPlanFile(settings.plan);
  if (settings.trace !== undefined && !('faults' in what) && countSeeds(what) !== 1)
    throw new ChaosError('bad_arguments', '--trace: expected a single seed, or a plan, to trace');
  const start = startFolder();
  if (settings.trace !== undefined && settings.trace !== '-')
    checkOutputFile(resolve(start, settings.trace), 'trace');
  const store = resolve(settings.store ?? defaultStore(start));
  const instant = anchorNow();
  const folder = await RunFolder.create(store, settings.name ?? 'sim', instant);
  const quiet = settings.json || settings.trace === '-';
  const log = quiet ? () => undefined : (text: string) => io.output.write(text);
  const line = new SeedsProgressLine(io.output);
  const interrupt = listenForInterrupts(() => {
    line.end();
    log('\nInterrupted. Press Ctrl-C again to exit immediately.\n');
  });
  try {
    log(`${describe(what, settings)}\n`);
    const { results, traced } = await traceInto(settings.trace, io.output, (traceFile) =>
      runSeeds({
        what,
        overrides: overridesOf(settings),
        folder: folder.path,
        ...(settings.workers === undefined ? {} : { workers: settings.workers }),
        ...(settings.shrinkRuns === undefined ? {} : { shrinkRuns: settings.shrinkRuns }),
        ...(settings.steer === undefined ? {} : { steer: settings.steer }),
        ...(traceFile === null ? {} : { traceFile }),
        signal: interrupt.signal,
        onProgress: (progress) => {
          if (!quiet) line.show(progress);
        },
        onFound: (seed, what) => {
          if (!quiet) line.found(seed, what);
        },
        ...more,
      }),
    );
    line.end();
    await storeResults(folder, results, settings, toIso(instant));
    const summary = summarizeSeeds(results, {
      flags: 'faults' in what ? null : replayFlags(settings),
      from: start,
      folder: folder.path,
    });
    if (settings.json) io.output.write(`${JSON.stringify(results, null, 2)}\n`);
    else if (settings.trace === '-') io.printError(summary);
    else io.output.write(`${summary}\n`);
    if (traced !== null) log(`Trace: ${traced}\n`);
    return EXIT[results.verdict];
  } finally {
    interrupt.dispose();
  }
}

function describe(what: SeedRange | Plan, { workers, steer = 1 }: SimSettings): string {
  const by = workers === undefined ? '' : `, ${workers} at a time`;
  if ('faults' in what) return `Simulating a plan of ${what.faults.length} faults.`;
  if (what.first === what.last) return `Simulating seed ${what.first}.`;
  const share = steer === 1 ? '' : `one in ${steer} of the `;
  return `Simulating ${share}seeds ${what.first} to ${what.last}${by}.`;
}

function overridesOf({ duration, nodes }: SimSettings): Partial<Plan> {
  return {
    ...(duration === undefined ? {} : { durationMs: duration }),
    ...(nodes === undefined ? {} : { size: nodes }),
  };
}

function commandOf(settings: SimSettings): string {
  const { seeds, plan, steer } = settings;
  const what = plan === undefined ? `--seeds ${seeds.first}..${seeds.last}` : `--plan ${plan}`;
  return `${ownCommand('seaworthy-chaos run')} --env sim ${what}${steer === undefined ? '' : ` --steer ${steer}`}${replayFlags(settings)}`;
}

/** The flags that a seed needs to reproduce the same plan. */
function replayFlags({ duration, nodes }: SimSettings): string {
  const parts = [
    ...(duration === undefined ? [] : [`--duration ${duration}ms`]),
    ...(nodes === undefined ? [] : [`--nodes ${nodes}`]),
  ];
  return parts.map((part) => ` ${part}`).join('');
}

async function readPlanFile(path: string): Promise<Plan> {
  const json = await readJsonFile(resolve(startFolder(), path), {
    shown: path,
    unreadable: '--plan: cannot read',
  });
  return readPlan(json, path);
}

/** Calls `run` with the trace file that `--trace` names. `-` means standard output. */
async function traceInto(
  trace: string | undefined,
  output: Output,
  run: (traceFile: string | null) => Promise<SeedsResults>,
): Promise<{ results: SeedsResults; traced: string | null }> {
  if (trace === undefined) return { results: await run(null), traced: null };
  if (trace !== '-') {
    const path = resolve(startFolder(), trace);
    // Fail now, rather than in a worker, if the file is not writable.
    await writeFile(path, '').catch((cause: unknown) => {
      throw new ChaosError('bad_arguments', `--trace: cannot write ${path}: ${messageOf(cause)}`, { cause });
    });
    return { results: await run(path), traced: path };
  }
  const folder = await temporaryFolder('seaworthy-trace-');
  try {
    const path = join(folder.path, 'trace.txt');
    await writeFile(path, '');
    const results = await run(path);
    for await (const chunk of createReadStream(path, 'utf8')) output.write(chunk as string);
    return { results, traced: null };
  } finally {
    await folder.remove();
  }
}

async function storeResults(
  folder: RunFolder,
  results: SeedsResults,
  settings: SimSettings,
  startedAt: string,
): Promise<void> {
  await folder.writeJson('experiment', { environment: 'sim', ...settings, startedAt, version: VERSION });
  await folder.writeJson('results', results);
  await folder.writeReport(renderSeedsPage(results, { command: commandOf(settings), startedAt }));
  await folder.becomeLatest();
}
