import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { NodeDisks } from '../../../environment/controls/disk/node-disks.ts';
import { LOCAL_SHELL } from '../../../environment/shell.ts';
import type { Fault, FaultContext } from '../../interface/fault.ts';
import type { Evidence } from '../../interface/injection.ts';
import { ScriptedEnvironment } from '../../testing/scripted-environment.test.support.ts';
import { bitFlip } from './bit-flip.ts';
import { diskFull } from './disk-full.ts';
import { powerLossAll } from './several-power-losses.ts';
import { truncate } from './truncate.ts';

const RECORDS = Buffer.concat([Buffer.from('abcdefgh'), Buffer.alloc(20_000)]);

/** Five scripted nodes, each with a preallocated file `wal` in an ordinary directory. */
function makeCluster() {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-damage-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const scripted = new ScriptedEnvironment();
  const nodes = scripted.nodes.map(({ id }) => id);
  const disks = new NodeDisks({ nodes, runId: 'test', directory }, (node) => ({
    machine: LOCAL_SHELL,
    pids: () => Promise.resolve([]),
    plain: () => ({ shell: LOCAL_SHELL, directory: join(directory, node) }),
    tail: () => ['true'],
  }));
  const processes = (node: string) =>
    Promise.resolve({ running: scripted.down.has(node) ? 0 : 1, stopped: 0 });
  const environment = Object.assign(scripted, { disks, processes });
  const wal = (node: string): string => join(directory, node, 'wal');
  for (const node of nodes) {
    mkdirSync(join(directory, node));
    writeFileSync(wal(node), RECORDS);
  }
  /**
   * Injects a fault for which every random choice is the middle value. `meanwhile` is called while the fault is in
   * force.
   */
  const inject = async (
    fault: Fault,
    node = 'n1',
    meanwhile = (): unknown => undefined,
  ): Promise<Evidence> => {
    const { signal } = new AbortController();
    const choose = () => Promise.resolve({ node, note: '' });
    const context = {
      id: '1',
      environment,
      signal,
      choose,
      begins: () => undefined,
    } as unknown as FaultContext;
    const random = { fraction: () => 0.5, below: () => 0 };
    const plan = fault.plan({ random, target: () => node } as unknown as Parameters<Fault['plan']>[0]);
    const state = await fault.prepare(plan, context);
    await fault.start(state, context);
    meanwhile();
    const evidence = await fault.evidence(state, context);
    await fault.stop(state, context);
    return evidence;
  };
  return { environment, disks, directory, wal, inject };
}

describe.runIf(process.platform === 'linux')('damage to files', () => {
  it("flips a bit only in the node's actual data", async () => {
    const { inject, wal, directory, environment } = makeCluster();
    for (const name of ['x', 'y']) writeFileSync(join(directory, 'n1', name), Buffer.alloc(10));
    for (const name of ['z', 'zz']) symlinkSync(wal('n2'), join(directory, 'n1', name));
    expect(await bitFlip().unsupported?.(environment)).toBeUndefined();
    const { evidence } = await inject(bitFlip());
    expect(evidence).toBe('a bit of byte 4 of wal was flipped; with the damaged file, n1 started');
    expect(readFileSync(wal('n1'), 'latin1')).toBe(RECORDS.toString('latin1').replace('e', 'd'));
  });

  it('undoes a truncation that made the node exit, if the file is otherwise unchanged', async () => {
    const { inject, wal, environment } = makeCluster();
    const { evidence } = await inject(truncate(), 'n1', () => environment.down.add('n1'));
    expect(evidence).toBe('wal was cut at byte 4, and lost 4 bytes; with the damaged file, n1 exited');
    expect(readFileSync(wal('n1')).equals(RECORDS)).toBe(true);
    expect(environment.isWhole).toBe(true);
    await inject(truncate(), 'n1', () => [environment.down.add('n1'), appendFileSync(wal('n1'), 'new')]);
    expect(readFileSync(wal('n1'), 'utf8')).toBe('abcdnew');
  });

  it('affects only a minority of the nodes in a whole run, unless all nodes are requested', async () => {
    const { inject, disks } = makeCluster();
    await inject(bitFlip(), 'n1');
    await inject(truncate(), 'n2');
    await inject(bitFlip(), 'n3');
    expect([...disks.damaged]).toEqual(['n1', 'n2']);
    await inject(bitFlip({ nodes: 'all' }), 'n3');
    expect(disks.damaged).toContain('n3');
  });

  it('is indeterminate if no file matches, and refuses a pattern that is not a regular expression', async () => {
    const { inject, environment } = makeCluster();
    expect(await inject(bitFlip({ files: /\.blk$/ }))).toMatchObject({ status: 'indeterminate' });
    expect(environment.isWhole).toBe(true);
    expect(() => bitFlip({ files: '*.blk' as never })).toThrow(
      'bit-flip.files: expected a regular expression',
    );
  });

  it('restarts a node that exited because its disk was full', async () => {
    const { inject, environment, disks } = makeCluster();
    expect(await diskFull.unsupported?.(environment)).toMatch(/facility `disk`/);
    for (const method of ['fill', 'free'] as const) vi.spyOn(disks, method).mockResolvedValue();
    const { measured } = await inject(diskFull, 'n1', () => environment.down.add('n1'));
    expect(measured).toEqual({ effect: 'exited' });
    expect(environment.isWhole).toBe(true);
  });
});

describe('a power loss on all nodes', () => {
  it('pauses all nodes before it kills any of them', async () => {
    const { inject, environment, disks } = makeCluster();
    const seen: string[] = [];
    vi.spyOn(disks, 'powerCycle').mockImplementation(() => {
      seen.push(`${environment.down.size} down`);
      return Promise.resolve({ files: 0, lostFiles: 0, lostBytes: 0 });
    });
    vi.spyOn(environment, 'kill').mockImplementation((node) => {
      seen.push(`${environment.paused.size} stopped`);
      return Promise.resolve(void environment.down.add(node));
    });
    expect(await inject(powerLossAll)).toMatchObject({ status: 'indeterminate' });
    expect([...new Set(seen)]).toEqual(['5 stopped', '5 down']);
  });

  it('is indeterminate if the disks hold only what was there before the first operation', async () => {
    const { inject, disks } = makeCluster();
    vi.spyOn(disks, 'powerCycle').mockResolvedValue({ files: 1, lostFiles: 0, lostBytes: 0, isUnused: true });
    expect(await inject(powerLossAll)).toMatchObject({ status: 'indeterminate' });
  });
});
