import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { seaworthyServer } from '../../../seaworthy/system/server.ts';
import { isolate } from '../../nemesis/faults/network/grudge.ts';
import type { Environment } from '../environment.ts';
import { pollRoles } from '../role-poller.ts';
import { createLocalEnvironment } from './local-environment.ts';

const NODES = ['n1', 'n2', 'n3'];

describe('nodes that tell each other their addresses', () => {
  let directory: string;
  let environment: Environment;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-learned-'));
    const system = seaworthyServer();
    environment = await createLocalEnvironment({ system, nodes: NODES, runId: 'test', directory });
    await environment.start();
  });
  afterEach(async () => {
    await environment.stop();
    await rm(directory, { recursive: true });
  });

  const leader = async (): Promise<string | undefined> => (await pollRoles(environment)).leader?.node;
  /** Whether a node has learned the addresses of all members from the log. */
  const hasLearned = async (node: string): Promise<boolean> => {
    const log = await readFile(environment.logFile(node), 'utf8');
    return log
      .split('\n')
      .some((line) => line.includes('"configuration"') && NODES.every((id) => line.includes(`"${id}:`)));
  };

  it('can still be cut off from each other', async () => {
    const first = await until('a leader', leader, { retryOnError: true });
    await until('the addresses', async () => (await Promise.all(NODES.map(hasLearned))).every(Boolean), {
      retryOnError: true,
    });
    await environment.cut(isolate(NODES, [first]));
    const second = await until(
      'another leader',
      async () => {
        const now = await leader();
        return now !== first && now;
      },
      { retryOnError: true },
    );
    expect(second).not.toBe(first);
  });
});
