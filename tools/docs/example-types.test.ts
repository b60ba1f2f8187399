import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The repository does not install these drivers, so they have the type `any`. */
const DRIVERS = [
  '@nats-io/*',
  'amqplib',
  'bullmq',
  'ioredis',
  'mongodb',
  'mysql2/promise',
  'node-zookeeper-client',
  'pg',
];

const INLINE_SYSTEMS = `
import type { SystemUnderTest } from '@seaworthy/chaos';
import { defineTest, startSystem } from '@seaworthy/chaos/runner';

const test = defineTest({
  workload: 'register',
  system: {
    name: 'inline',
    runtime: 'node',
    electionTimeoutMs: 500,
    ports: { http: 8080 },
    command: ({ index, ports }) => [index, ports.http],
    setUp: ({ write }) => write('name', 'text'),
    status: async ({ url }, signal) => ({ isLeader: (await fetch(url, { signal })).ok }),
    // @ts-expect-error There is no such port.
    form: ([first]) => first.ports.other,
  },
});
await startSystem({ system: { name: 'inline', command: ({ index }) => [index] } });

declare const system: SystemUnderTest;
test.with({ system });
test.with({ system: { ...system, status: (url, signal, node) => system.status(url, signal, node) } });
test.with({ system: { ...system, setUp: async (node, actions) => system.setUp?.(node, actions) } });
`;

// The repository's own settings would hide errors: `exactOptionalPropertyTypes` changes what is inferred.
it(
  "the examples and the files of `init` compile with the manual's tsconfig",
  { timeout: 60_000 },
  async () => {
    const project = await mkdtemp(join(tmpdir(), 'seaworthy-types-'));
    onTestFinished(() => rm(project, { recursive: true }));
    await symlink(join(root, 'node_modules'), join(project, 'node_modules'), 'junction');
    const config = {
      extends: './manual.json',
      compilerOptions: { checkJs: true },
      include: ['inline.mts', 'drivers.d.ts', join(root, 'packages/*/examples/**/*')],
    };
    await writeFile(
      join(project, 'manual.json'),
      ManualPage.read('reference/client.md#runtimes-and-bundlers').blocks('json')[0] ?? '',
    );
    await writeFile(join(project, 'tsconfig.json'), JSON.stringify(config));
    await writeFile(join(project, 'inline.mts'), INLINE_SYSTEMS);
    await writeFile(
      join(project, 'drivers.d.ts'),
      DRIVERS.map((name) => `declare module '${name}';`).join('\n'),
    );
    const tsc = new TestProcess(join(root, 'node_modules/.bin/tsc'), ['--pretty', 'false'], { cwd: project });
    expect(await tsc.exited({ timeoutMs: 60_000 }), tsc.output).toBe(0);
  },
);
