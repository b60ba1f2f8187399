import type { ProcessContext } from '../../../simulator/engine/world/program.ts';
import type { StoreWorld } from '../store-world.ts';
import { LogStoreCheck } from './log-store-check.ts';
import { ProcessChecks } from './process-checks.ts';
import { ProposalCheck } from './proposal-check.ts';
import { ReferenceStore } from './reference-store.ts';
import { RestartCheck } from './restart-check.ts';

/** Checks the `CONTRACT_PROPERTIES` on all processes of one cluster. */
export class ContractChecks {
  readonly #world: StoreWorld;
  readonly reference = new ReferenceStore();
  readonly #proposals = new ProposalCheck(this.reference);
  /** By disk: a disk that replaces another has a history of its own. */
  readonly #logStores = new WeakMap<object, LogStoreCheck>();
  readonly #restarts = new WeakMap<object, RestartCheck>();

  constructor(world: StoreWorld) {
    this.#world = world;
  }

  /** The checks of a process that starts; null on a computer that runs a copy of another's disk. */
  of(context: ProcessContext): ProcessChecks | null {
    const node = this.#world.nodes.find(({ host }) => host === context.host);
    if (node === undefined) return null;
    const logStore = this.#logStores.get(node.disk) ?? new LogStoreCheck(node.host);
    this.#logStores.set(node.disk, logStore);
    const restarts = this.#restarts.get(node.disk) ?? new RestartCheck();
    this.#restarts.set(node.disk, restarts);
    const run = (check: () => void): void => this.#world.check(check);
    return new ProcessChecks(node, context, {
      reference: this.reference,
      proposals: this.#proposals,
      logStore,
      restarts,
      run,
    });
  }
}
