import { setMaxListeners } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { startServer, type KvServer } from '@seaworthy/kv-server';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Tally } from '../tally.ts';
import { KINDS, type KindName } from './index.ts';
import { LONGEST_KEY } from './odd-requests.ts';

/** Ends the step once all expected responses have been received. */
class ListeningTally extends Tally {
  readonly #missing: Set<string>;
  readonly #end: AbortController;

  constructor(expected: readonly string[], end: AbortController) {
    super();
    this.#missing = new Set(expected);
    this.#end = end;
  }

  override received(what: string, waitedMs: number): void {
    super.received(what, waitedMs);
    this.#missing.delete(what);
    if (this.#missing.size === 0) this.#end.abort();
  }
}

describe('misbehaving clients', () => {
  let directory: string;
  let server: KvServer;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-kinds-'));
    const limits = { ...DEFAULT_LIMITS, keyBytes: LONGEST_KEY };
    server = await startServer({ nodeId: 'n1', dataDirectory: directory, limits });
    await server.ready();
  });
  afterAll(async () => {
    await server.stop();
    await rm(directory, { recursive: true });
  });

  it.each<[KindName, ...string[]]>([
    ['reconnecting', 'done', 'welcome'],
    ['huge-json', 'invalid_request', 'frame_too_large'],
    ['abandoned', 'no response'],
    ['long-keys', 'done', 'key_too_long'],
    ['huge-headers', 'done', 'invalid_request'],
    ['pipelining', 'key_not_found'],
    ['wrong-protocol', 'done', 'invalid_request'],
    ['wrong-port', 'not_found', 'upgrade_required'],
    ['hot-key', 'welcome', 'done'],
    ['garbage-frames', 'welcome', 'closed with 1002', 'closed with 1003', 'closed with 1009'],
    ['monitoring', 'done'],
    ['sessions', 'done'],
  ])('get the documented responses: %s', async (kind, ...expected) => {
    const end = new AbortController();
    setMaxListeners(0, end.signal);
    const tally = new ListeningTally(expected, end);
    const leader = { clients: Number(new URL(server.clientUrl).port), peers: server.peerAddress.port };
    const random = new SeededRandom(1);
    await KINDS[kind]({ leader, followers: [], random, tally, signal: end.signal });
    expect(Object.keys(tally.counts.heard)).not.toContain('internal');
  });
});
