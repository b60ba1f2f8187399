import type { Link } from '../../environment/environment.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import type { RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { clientOf, MemoryStore, runInMemory } from './memory-store.test.support.ts';

/** Three nodes that share one store. The first connected node is the leader. */
export class Cluster extends ScriptedEnvironment {
  override nodes = ['n1', 'n2', 'n3'].map(addressOf);
  override bypasses = (): Promise<[]> => Promise.resolve([]);
  readonly store = new MemoryStore('register');
  /** How often all nodes have been down at once. */
  outages = 0;
  onOutage = (): void => undefined;

  override async kill(node: string): Promise<void> {
    const isLast = this.down.size === 2 && !this.down.has(node);
    await super.kill(node);
    this.#elect();
    if (!isLast) return;
    this.outages++;
    this.onOutage();
  }

  async shutDown(node: string): Promise<{ wasKilled: boolean }> {
    await this.kill(node);
    return { wasKilled: false };
  }

  override async restart(node: string): Promise<void> {
    await super.restart(node);
    this.#elect();
  }

  override async pause(node: string): Promise<void> {
    await super.pause(node);
    this.#elect();
  }

  override async cut(links: readonly Link[]): Promise<void> {
    await super.cut(links);
    this.#elect();
  }

  #elect(): void {
    const isConnected = (id: string): boolean => this.links.filter(({ from }) => from === id).length < 2;
    this.leader = this.nodes.find(
      ({ id }) => !this.down.has(id) && !this.paused.has(id) && isConnected(id),
    )?.id;
  }
}

export interface Traits {
  readonly setUp?: (cluster: Cluster) => unknown;
  readonly stopAtFirstViolation?: boolean;
  readonly refuses?: (cluster: Cluster, node: string) => boolean;
}

export function run(
  { setUp, refuses, ...options }: Traits,
  fields: Partial<Experiment> = {},
): Promise<RunOutcome> {
  let cluster: Cluster;
  return runInMemory(
    {
      workload: 'register',
      makeEnvironment: async () => {
        cluster = new Cluster();
        setUp?.(cluster);
        return cluster;
      },
      client: clientOf((node, operation) =>
        cluster.down.has(node) || refuses?.(cluster, node)
          ? { type: 'fail' }
          : cluster.store.apply(operation),
      ),
      nemesis: nemesis(),
      timeLimitSeconds: 30,
      isOpenEnded: true,
      ratePerSecond: 10,
      ...fields,
    },
    options,
  );
}
