// Upgrades three members of etcd between two releases from conda-forge. etcd supports this upgrade, but documents that
// there is no way back once all members have the new release.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

import { defineTest } from '@seaworthy/chaos/runner';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { rangeOf, system } from './etcd-cluster.mjs';
import { environmentWith } from './subjects.ts';

function release(name) {
  const [folder] = environmentWith('conda-forge', `etcd=${name}`).PATH.split(delimiter);
  // Release 3.3 has no pre-vote.
  const flags = (node) =>
    system
      .command(node)
      .slice(1)
      .filter((flag) => flag !== '--pre-vote');
  return { name, command: (node) => [join(folder, 'etcd'), ...flags(node)] };
}

/** Release 3.3 serves its JSON gateway only as `/v3beta`, which 3.4 accepts too. */
async function call(node, path, request, signal) {
  const response = await fetch(`${node.url}/v3beta/${path}`, {
    method: 'POST',
    body: JSON.stringify(request),
    signal,
  });
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/**
 * etcd raises the version of the cluster a few seconds after its last member was upgraded, and a rollback still works
 * until then. So a node counts as up only once that has happened.
 */
async function requireClusterVersion(node, upgraded, signal) {
  const { etcdserver, etcdcluster } = await (await fetch(`${node.url}/version`, { signal })).json();
  if (etcdserver.startsWith('3.4')) upgraded.add(node.id);
  if (upgraded.size === 3 && !etcdcluster.startsWith('3.4'))
    throw new Error(`the cluster still has the version ${etcdcluster}`);
}

function upgradeTest() {
  const upgraded = new Set();
  return defineTest({
    system: {
      name: 'etcd',
      needsOwnAddress: true,
      ports: system.ports,
      versions: [release('3.3.15'), release('3.4.16')],
      async status(node, signal) {
        await requireClusterVersion(node, upgraded, signal);
        const { header, leader, raftTerm } = await call(node, 'maintenance/status', {}, signal);
        return { isLeader: leader === header.member_id, term: Number(raftTerm) };
      },
    },
    client: (node) => ({
      async invoke({ f, key, value }, signal) {
        if (f === 'add') {
          await call(node, 'kv/put', { key: btoa(`${key}/${value}`), value: btoa(value) }, signal);
          return { type: 'ok' };
        }
        const { kvs = [] } = await call(node, 'kv/range', rangeOf(key), signal);
        return { type: 'ok', value: kvs.map((pair) => Number(atob(pair.value))) };
      },
    }),
    workload: 'set',
    tolerates: 1,
    nemesis: ['partition-leader', 'kill', 'pause'],
    timeLimit: 30,
  });
}

describe.runIf(spawnSync('micromamba', ['--version']).status === 0)(
  'etcd from 3.3 to 3.4',
  { timeout: 600_000 },
  () => {
    let store;
    beforeAll(() => void (store = mkdtempSync(join(tmpdir(), 'seaworthy-etcd-upgrade-'))));
    afterAll(() => rmSync(store, { recursive: true, force: true }));

    it('survives the upgrade', async () => {
      const { results } = await upgradeTest().verify({ store });
      for (const node of ['n1', 'n2', 'n3'])
        expect(results.versions.flatMap((period) => (period.node === node ? period.version : []))).toEqual([
          '3.3.15',
          '3.4.16',
        ]);
    });

    it('cannot be rolled back', async () => {
      const { results } = await upgradeTest().with({ rollback: true }).run({ store });
      expect(results.verdict).toBe('invalid');
      expect(results.reasons.join('\n')).toMatch(/upgrade: n\d did not come up on version 3\.3\.15/);
    });
  },
);
