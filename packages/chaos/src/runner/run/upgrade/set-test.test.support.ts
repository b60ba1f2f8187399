import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { Client } from '../../clients/connection.ts';
import type { SystemDescription, SystemNode } from '../../environment/define-system.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import type { RunOutcome } from '../run-experiment.ts';

/** The server is not compiled, so this path leads to its source from `dist` too. */
export const SERVER: string = fileURLToPath(
  new URL('../../../../src/runner/run/upgrade/set-server.test.support.mjs', import.meta.url),
);

export function release(name: string): NonNullable<SystemDescription['versions']>[0] {
  const command = ({ index, host, ports, nodes: [primary] }: SystemNode): (string | number)[] => [
    ...[process.execPath, SERVER, name, host, ports['http'] as number],
    index === 0 ? 'self' : `${primary?.host}:${primary?.ports['http']}`,
  ];
  return { name, command };
}

export const client: Client = (node) => ({
  async invoke({ f, key, value }, signal) {
    const path = `${f}/${encodeURIComponent(String(key))}/${JSON.stringify(value)}`;
    const response = await fetch(`${node.url}/${path}`, { signal });
    if (!response.ok) throw new Error(`status ${response.status}`);
    const answer = (await response.json()) as number[];
    return f === 'read' ? { type: 'ok', value: answer } : { type: 'ok' };
  },
});

/** A test of the upgrade from the release `old` to `next`. */
export function upgradeTo(next: string): TestDefinition & { readonly system: SystemDescription } {
  return {
    system: {
      name: 'set-server',
      ports: { http: 8080 },
      runtime: 'node',
      leadership: 'fixed',
      electionTimeoutMs: 100,
      versions: [release('old'), release(next)],
    },
    client,
    workload: 'set',
    tolerates: 0,
    operationTimeoutMs: 1000,
    seed: 1,
  };
}

/** The release of each start of a node, according to the node's own log. */
export function releasesIn({ folder }: RunOutcome, node: string): string[] {
  return readFileSync(join(folder.path, 'logs', `${node}.log`), 'utf8').match(/(?<=^release )\w+/gm) ?? [];
}
