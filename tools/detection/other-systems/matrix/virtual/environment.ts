import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type {
  ClockSetting,
  Environment,
} from '../../../../../packages/chaos/src/runner/environment/environment.ts';
import type { SystemUnderTest } from '../../../../../packages/chaos/src/runner/environment/system.ts';
import { NODES } from '../trial.ts';
import type { Cluster } from './cluster.ts';

/** The cluster in memory as the runner's environment, with the faults that a default run has in network namespaces. */
export function virtualEnvironment(
  cluster: Cluster,
  system: SystemUnderTest,
  directory: string,
): Environment {
  const { network } = cluster;
  const logFile = (node: string): string => join(directory, 'logs', `${node}.log`);
  // The server never reads its wall clock. Clock faults are supported anyway, so that they use up the same share of the
  // time limit as in a real run.
  const skews = new Map<string, ClockSetting & { readonly since: number }>();
  return {
    name: 'local',
    description: 'three nodes in memory, in virtual time',
    system,
    nodes: NODES.map((id) => ({ id, clientUrl: `http://${id}` })),
    traffic: network,
    capability: (fault) =>
      fault === 'clock-monotonic'
        ? { available: false, reason: 'only the wall clock of a native program can be set' }
        : { available: true },
    async start() {
      for (const id of NODES) writeFileSync(logFile(id), '');
      for (const id of NODES) cluster.start(id);
    },
    stop: async () => NODES.forEach((id) => cluster.kill(id)),
    kill: async (node) => cluster.kill(node),
    restart: async (node) => cluster.start(node),
    pause: async (node) => cluster.process(node)?.pause(),
    resume: async (node) => cluster.process(node)?.resume(),
    async processes(node) {
      const isPaused = cluster.process(node)?.isPaused;
      return { running: Number(isPaused === false), stopped: Number(isPaused === true) };
    },
    fate: async (node) => ({ runs: cluster.process(node) !== undefined }),
    watchExits(listener) {
      cluster.onCrash = (node, reason) =>
        listener({
          node,
          description: `${node} exited with code 1, and was restarted`,
          exitCode: 1,
          log: [reason],
        });
    },
    listens: async (node) => cluster.process(node) !== undefined,
    cut: async (links) => network.cut(links),
    witness: async () => network.witness(),
    bypasses: async () => [],
    probe: async (link) => (cluster.process(link.to) === undefined ? undefined : !network.wire(link).isCut),
    setClock: async (node, setting) => void skews.set(node, { ...setting, since: performance.now() }),
    resetClock: async (node) => void skews.delete(node),
    async readClock(node) {
      const { offsetMs = 0, rate = 1, since = 0 } = skews.get(node) ?? {};
      const wallOffsetMs = Math.round(offsetMs + (rate - 1) * (performance.now() - since));
      return { wallOffsetMs, monotonicOffsetMs: 0, uncertaintyMs: 1 };
    },
    logFile,
  };
}
