import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';

import { defineTest } from '../../../../packages/chaos/src/runner/index.ts';
import { executeExperiment } from '../../../../packages/chaos/src/runner/run/run-experiment.ts';
import {
  shrinkFaults,
  type RunAgain,
} from '../../../../packages/chaos/src/runner/run/shrink/shrink-faults.ts';
import type { TestDefinition } from '../../../../packages/chaos/src/runner/test-file/test-definition.ts';
import { toExperiment } from '../../../../packages/chaos/src/runner/test-file/to-experiment.ts';
import { definedOf } from '../../../../packages/chaos/src/util/defined-of.ts';
import { isThorough, timeLimit } from '../../driver/depth.ts';
import type { Subject } from '../../driver/subject.ts';
import { BLIND_BUGS } from './blind/bugs.ts';
import { HELD_OUT_BUGS } from './held-out/bugs.ts';
import * as heldOut from './held-out/test-of.ts';
import { SERVERS, type ReportedBug } from './reported-bug.ts';
import { SECOND_BUGS } from './second/bugs.ts';
import * as second from './second/test-of.ts';
import { testOf } from './test-of.ts';
import { TUNING_BUGS } from './tuning-bugs.ts';

interface Servers {
  readonly set: 'tuning' | 'held-out';
  readonly folder: string;
  readonly servers: readonly string[];
  readonly bugs: readonly ReportedBug[];
  /** The bugs of the set `blind` that are switches in these servers. */
  readonly blind?: readonly ReportedBug[];
  readonly testOf: (program: string, server: string, bug: string | undefined) => TestDefinition;
}

const ALL: readonly Servers[] = [
  { set: 'tuning', folder: '', servers: SERVERS, bugs: TUNING_BUGS, testOf },
  {
    set: 'tuning',
    folder: 'second/',
    servers: second.SERVERS,
    bugs: SECOND_BUGS,
    blind: BLIND_BUGS.second,
    testOf: second.testOf,
  },
  {
    set: 'held-out',
    folder: 'held-out/',
    servers: heldOut.SERVERS,
    bugs: HELD_OUT_BUGS,
    blind: BLIND_BUGS['held-out'],
    testOf: heldOut.testOf,
  },
];

/** Each reported bug, and each server without a bug, as real processes. */
export async function reportedSubjects(seeds: number, store: string): Promise<Subject[]> {
  return (await Promise.all(ALL.map((servers) => subjectsOf(servers, seeds, store)))).flat();
}

async function subjectsOf(
  { set, folder, servers, bugs, blind = [], testOf: define }: Servers,
  seeds: number,
  store: string,
): Promise<Subject[]> {
  const prefix = folder.replace('/', '-');
  const program = resolve(store, `${prefix}servers-${process.pid}.cjs`);
  await build({
    entryPoints: [fileURLToPath(new URL(`${folder}servers/main.ts`, import.meta.url))],
    outfile: program,
    bundle: true,
    platform: 'node',
  });
  const subjectOf = (server: string, id?: string, name = `${prefix}${id ?? server}`): Subject => {
    const run: Subject['run'] = async (seed) => {
      const begin = performance.now();
      const test = defineTest({
        tolerates: 0,
        ...define(program, server, id),
        name,
        seed,
        thorough: isThorough(),
        ...definedOf({ timeLimit: timeLimit() }),
      });
      const options = { store, stopAtFirstViolation: true };
      const { results, folder: failed } = await test.run(options);
      const { verdict, reasons } = results;
      const again: RunAgain = (plan) => {
        return executeExperiment(
          toExperiment({ ...test.definition, timeLimit: plan.timeLimitSeconds }, seed, plan),
          options,
        );
      };
      return {
        verdict,
        isCaught: verdict === 'invalid',
        seconds: (performance.now() - begin) / 1000,
        reason: reasons[0],
        shrink: async () => {
          let text = '';
          await shrinkFaults(failed, again, { output: { write: (line) => void (text += line) } });
          await writeFile(join(failed.path, 'shrink.log'), text);
          return text;
        },
      };
    };
    return { set, name, isCorrect: id === undefined, leastShare: 0, seeds, run };
  };
  return [
    ...bugs.map(({ server, id }) => subjectOf(server, id)),
    ...blind.map(({ server, id }) => ({ ...subjectOf(server, id, `blind-${id}`), set: 'blind' })),
    ...servers.map((server) => subjectOf(server)),
  ];
}
