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
  /** These checks are kept per disk, because a replacement disk has its own history. */
  readonly #logStores = new WeakMap<object, LogStoreCheck>();
  readonly #restarts = new WeakMap<object, RestartCheck>();

  constructor(world: StoreWorld) {
    this.#world = world;
  }

  /**
   * Creates the checks for a starting process. Returns null on a computer that runs on a copy of another computer's
   * disk.
   */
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
