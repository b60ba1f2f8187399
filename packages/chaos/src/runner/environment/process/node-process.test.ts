import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import type { NodeCommand } from '../system.ts';
import { stateOf } from '../testing/process-state.test.support.ts';
import { NodeProcess } from './node-process.ts';
import { ProcessTree } from './process-tree.ts';

/** Adds its id to the file `$PIDS`, and waits. */
const SERVER = `sh -c 'echo $$ >> "$PIDS"; exec sleep 600'`;

const SCRIPTS: Readonly<Record<string, string>> = {
  'a server behind a shell': `${SERVER}; true`,
  'a child in a session of its own': `setsid ${SERVER} & wait`,
  'a daemon whose launcher exits': `(setsid ${SERVER} &)`,
  'an orphan without the environment': `(env -i PIDS="$PIDS" ${SERVER} 3>&- &); exec sleep 600`,
  ...(existsSync('/usr/bin/prlimit')
    ? {
        'a daemon that keeps only its limits': `(setsid env -i PIDS="$PIDS" ${SERVER} 3>&- &)`,
        'a daemon that keeps only its environment': `(prlimit --locks=9: setsid ${SERVER} 3>&- &)`,
        'a daemon that keeps only its files': `(prlimit --locks=9: setsid env -i PIDS="$PIDS" ${SERVER} &)`,
      }
    : {}),
};

/** Waits without returning to the event loop. */
function blockUntil(what: string, isSo: () => boolean): void {
  const deadline = performance.now() + 20_000;
  while (!isSo()) if (performance.now() > deadline) throw new Error(`timed out waiting until ${what}`);
}

describe.runIf(process.platform === 'linux')('the processes of a node', () => {
  let folder: string;
  let nodes: NodeProcess[];

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'seaworthy-tree-'));
    nodes = [];
  });

  afterEach(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(folder, { recursive: true });
  });

  async function start(script: string): Promise<{ node: NodeProcess; pids: () => number[] }> {
    const file = join(folder, `pids-${nodes.length}`);
    const command = { argv: ['sh', '-c', script], env: { PIDS: file } };
    const node = new NodeProcess('n1', command, join(folder, 'log'));
    nodes.push(node);
    await node.start();
    const pids = (): number[] => readFileSync(file, 'utf8').split('\n').slice(0, -1).map(Number);
    await until('the server to start', async () => pids().length > 0, { retryOnError: true });
    return { node, pids };
  }

  it("cause no exit report if their launcher's exit is noticed only after a kill", async () => {
    const [go, onExit] = [join(folder, 'go'), vi.fn()];
    const argv = ['sh', '-c', 'until [ -e "$0" ]; do :; done; setsid sleep 600 &', go];
    const node = new NodeProcess('n1', { argv }, join(folder, 'log'), onExit);
    nodes.push(node);
    await node.start();
    const launcher = node.pid ?? 0;
    writeFileSync(go, '');
    // Block the event loop, so that the runner has not yet been told of the exit when it kills the node.
    blockUntil('the launcher has exited', () => stateOf(launcher) === 'gone');
    const killed = node.kill();
    blockUntil('the daemon has exited', () => node.pids().length === 0);
    await killed;
    expect(onExit).not.toHaveBeenCalled();
  });

  it.each(Object.entries(SCRIPTS))('are paused, resumed and killed: %s', async (_, script) => {
    const [{ node, pids }, other] = [await start(script), await start(script)];
    const [server = 0] = pids();
    await node.pause();
    await until('the server to stop', async () => stateOf(server) === 'T', { retryOnError: true });
    expect(node.count()?.running).toBe(0);
    expect(node.pids()).toContain(server);
    node.resume();
    expect(stateOf(server)).not.toBe('T');
    expect(node.running).toBe(true);
    await node.kill();
    expect(stateOf(server)).toBe('gone');
    expect(node.count()).toEqual({ running: 0, stopped: 0 });
    expect(other.pids().map(stateOf)).toEqual([expect.stringMatching(/^[RSD]$/)]);
  });

  it('are signalled without waiting for a process listing when two nodes are paused together', async () => {
    const both = [await start(SERVER), await start(SERVER)];
    for (const { node } of both) node.pids();
    const [signals, listings] = [vi.spyOn(process, 'kill'), vi.spyOn(ProcessTree.prototype, 'members')];
    onTestFinished(() => void vi.restoreAllMocks());
    const paused = both.map(({ node }) => node.pause());
    const stopped = signals.mock.calls.filter(([, signal]) => signal === 'SIGSTOP').map(([pid]) => pid);
    expect(stopped).toEqual(expect.arrayContaining(both.flatMap(({ pids }) => pids())));
    expect(listings).not.toHaveBeenCalled();
    await Promise.all(paused);
  });

  it('include those that are forked while the signal is sent', async () => {
    const { node, pids } = await start(`for i in $(seq 300); do setsid ${SERVER} & done; wait`);
    await node.pause();
    expect(node.count()?.running).toBe(0);
    node.resume();
    await node.kill();
    expect(new Set(pids().map(stateOf))).toEqual(new Set(['gone']));
  });

  it('all get SIGTERM and time to exit when the node is replaced', async () => {
    const server = `trap 'echo 0 >> "$PIDS"; exit' TERM; sleep 600 & echo $$ >> "$PIDS"; wait`;
    const { node, pids } = await start(`(setsid sh -c '${server.replaceAll("'", `'"'"'`)}' &)`);
    await node.end();
    expect(pids()).toEqual([expect.any(Number), 0]);
    expect(node.running).toBe(false);
  });

  it('are not started twice while a daemon runs', async () => {
    const { node } = await start(`(setsid ${SERVER} &)`);
    const daemon = await until('the launcher to exit', async () => node.pids().length === 1 && node.pids(), {
      retryOnError: true,
    });
    await node.start();
    expect(node.pids()).toEqual(daemon);
    expect(node.exitCode).toBeUndefined();
  });
});

describe('the start of a node', () => {
  it.each([
    ['throws', () => JSON.parse('') as unknown],
    ['returns a list', () => ['sleep', '600']],
    ['returns a promise', () => Promise.resolve({ argv: ['sleep', '600'] })],
  ])('fails with a typed error if the command %s', async (_, command) => {
    await expect(new NodeProcess('n1', command as () => NodeCommand, 'log').start()).rejects.toMatchObject({
      code: 'bad_arguments',
      message: expect.stringContaining('system.command() failed for n1') as string,
    });
  });
});
