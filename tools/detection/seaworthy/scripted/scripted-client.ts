import { toCompletion, toStoreOperation } from '../../../../packages/chaos/src/runner/clients/client.ts';
import type { Invocation } from '../../../../packages/chaos/src/runner/history/recorder.ts';
import type { NemesisContext } from '../../../../packages/chaos/src/runner/nemesis/interface/nemesis.ts';
import { HttpClient } from '../../../../packages/chaos/src/seaworthy/system/http-client.ts';
import { poll } from '../../../../packages/chaos/src/util/retry.ts';

/** The workload's processes have lower numbers. */
const FIRST_PROCESS = 1_000_000;
/** A correct leader never answers while it is isolated, so each operation that is sent to it takes this long. */
const TIMEOUT_MS = 5000;

/** Sends single operations to chosen nodes, and records them in the history of the run. */
export class ScriptedClient {
  readonly #context: NemesisContext;
  #nextProcess = FIRST_PROCESS;

  constructor(context: NemesisContext) {
    this.#context = context;
  }

  /** Sends the operation once, and returns whether it succeeded. */
  async attempt(node: string, invocation: Invocation): Promise<boolean> {
    const { environment, recorder, signal } = this.#context;
    // A process must not continue after an operation with an unknown outcome, so each operation gets a new process
    // number.
    const process = this.#nextProcess++;
    const nodes = environment.nodes.filter(({ id }) => id === node);
    const client = new HttpClient();
    await client.open({ process, nodes, routing: 'stay', timeoutMs: TIMEOUT_MS });
    try {
      recorder.invoke(process, invocation, node);
      const completion = await client.invoke(toStoreOperation(invocation), signal);
      recorder.complete(
        process,
        toCompletion(invocation, completion, (stored) => stored),
      );
      return completion.type === 'ok';
    } finally {
      await client.close();
    }
  }

  /** Sends the operation to the node that `choose` names until it succeeds, and returns that node. */
  async perform(choose: () => string | Promise<string>, invocation: Invocation): Promise<string> {
    const served = await poll(
      async () => {
        const node = await choose();
        return (await this.attempt(node, invocation)) && node;
      },
      { timeoutMs: Infinity, intervalMs: 50, signal: this.#context.signal },
    );
    if (served === undefined)
      throw new Error(`no node served the ${invocation.f} of ${invocation.key} in time`);
    return served;
  }
}
