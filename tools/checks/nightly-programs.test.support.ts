import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** A run that takes only seconds, and shows that a nightly program still works. */
interface ShortCase {
  readonly args: string;
  readonly prints: RegExp;
  /** The kind of its test file. Default `docker`; only tests of the kind `package` may use the npm registry. */
  readonly kind?: 'docker' | 'package';
  /** The programs that the case needs. It is skipped if any of them is missing. */
  readonly needs?: readonly string[];
  /** Default: five minutes. */
  readonly timeoutMs?: number;
  /** Default: only 0. */
  readonly exitCodes?: readonly number[];
}

/** The short cases, keyed by nx target. The short runs of `chaos:test` are in the CI stage `system` instead. */
export const SHORT_CASES: Readonly<Record<string, ShortCase>> = {
  'chaos:conformance': { args: 'namespaces --only ^pause.is', prints: /^ok namespaces: pause/m },
  // Tests that run at the same time disturb latencies and elections. This case may fail for those two reasons, but for
  // no other.
  'chaos:hostile': {
    args: '--time-limit 20s --only long-keys --seed 1',
    prints:
      /responses: (?!none)[^]*^The servers have .*\n(?:(?:(?!- )|- [^:]+: (?:the p99 latency of|the leader changed|after this step, no server knew)).*\n)*(?:PASSED|FAILED)$/m,
    exitCodes: [0, 1],
  },
  'chaos:jepsen': {
    args: 'mariadb --seeds 1 --skip-twins',
    prints: /mariadb, seed 1: caught/,
    kind: 'package',
    needs: ['mariadbd', 'mariadb'],
  },
  'tools:archive': { args: '--short', prints: /^The archive in minio is VALID/m, needs: ['minio', 'curl'] },
  'tools:bench': { args: 'check --short --against .. --only quiet', prints: /one put after another/ },
  // This program downloads the image's version of Node.js from the registry. Its load has a fixed size, so it takes
  // longer on a busy machine.
  'tools:leaks': { args: '', prints: /^Memory stayed flat/m, kind: 'package', timeoutMs: 1_470_000 },
  'tools:memory': {
    args: '--only clients --tls off --steps native.fan-out --only search --trials 2 --step-seconds 2',
    prints: /clients got 1 MiB[^]* on 512 MiB passed[^]* on 256 MiB passed/,
    timeoutMs: 900_000,
  },
  'tools:operations': { args: '', prints: /none failed, each once.* The backup holds what it should/ },
  'tools:seed-search': { args: 'chaos-bugs --only quorum-of-half', prints: /^1 of 1 caught/m },
  'tools:upgrade': { args: '--from ..', prints: /none failed, each once/ },

  // Even the smallest real run of these programs takes minutes, so the tests in their folders test their parts instead.
  // These cases only check that all of their modules load.
  'tools:kubernetes': { args: '--only none', prints: /--only: expected some of/, exitCodes: [64] },
  'tools:site-build': { args: '--port none', prints: /--port: expected a port/, exitCodes: [1] },
  'tools:toolchains': { args: 'none', prints: /^usage: .*npm-12/m, exitCodes: [2] },
};

export function testShortCases(wanted: ShortCase['kind']): void {
  const cases = Object.entries(SHORT_CASES).filter(([, { kind = 'docker' }]) => kind === wanted);
  it.for(cases)(
    'the nightly program %s runs its short case',
    // Each case has a deadline of its own, whose error has the program's output.
    { timeout: 1_500_000 },
    async (
      [target, { args, prints, needs = [], exitCodes = [0], timeoutMs = 300_000 }],
      { expect, skip },
    ) => {
      skip(needs.some((name) => spawnSync(name, ['--version']).error !== undefined));
      const [project, script = ''] = target.split(':');
      // Run without nx, which would restore the build from its cache while other tests are reading it.
      const command = [
        'run',
        script,
        '--workspace',
        `@seaworthy/${project}`,
        '--',
        ...(args.match(/\S+/g) ?? []),
      ];
      const program = new TestProcess('npm', command, { cwd: ROOT });
      expect(await program.exited({ timeoutMs }), program.output).toBeOneOf([...exitCodes]);
      expect(program.output).toMatch(prints);
    },
  );
}
