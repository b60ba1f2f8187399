import { ask, untilWhileRunning, type Machine } from './process-cluster.ts';

let writers = 0;

/** A client that writes through any of several servers and remembers the acknowledged writes. */
export class Writer {
  readonly #machines: readonly Machine[];
  readonly #acknowledged = new Map<string, string>();
  /** The prefix of this writer's keys, so that writers share no keys. */
  readonly #name = `w${++writers}`;
  #count = 0;
  #attempts = 0;
  #load: Promise<void> | null = null;
  #isLoading = false;

  constructor(...machines: readonly Machine[]) {
    this.#machines = machines;
  }

  /** Records a write that was acknowledged before the test began. */
  recall(key: string, value: string): void {
    this.#acknowledged.set(key, value);
  }

  /** Writes `count` new keys, trying the servers round-robin. */
  async write(count = 5): Promise<void> {
    for (let made = 0; made < count; made++) {
      const key = `${this.#name}-${this.#count++}`;
      await untilWhileRunning(
        `${key} to be acknowledged`,
        async () => {
          const machine = this.#machines[this.#attempts++ % this.#machines.length] as Machine;
          const response = await ask(
            machine.url,
            'PUT',
            `/v1/kv/${key}`,
            { value: `${key} by ${machine.name}` },
            2000,
          );
          if (response?.status !== 200) return false;
          this.#acknowledged.set(key, `${key} by ${machine.name}`);
          return true;
        },
        ...this.#machines,
      );
    }
  }

  /** Writes in the background until {@link stopLoad}. */
  startLoad(): void {
    this.#isLoading = true;
    const go = async (): Promise<void> => {
      while (this.#isLoading) await this.write(1);
    };
    this.#load = go();
    // `stopLoad` rethrows the error.
    this.#load.catch(() => undefined);
  }

  async stopLoad(): Promise<void> {
    this.#isLoading = false;
    await this.#load;
  }

  /** Checks that each machine returns every acknowledged write, and that all reach the same state hash. */
  async confirm(...machines: readonly Machine[]): Promise<void> {
    await Promise.all(machines.map((machine) => this.#readAll(machine)));
    await untilWhileRunning(
      `${machines.map(({ name }) => name).join(', ')} to have the same copy`,
      async () => {
        const all = await Promise.all(machines.map((machine) => machine.status()));
        const copies = new Set(all.map((status) => `${status?.applied} ${status?.stateHash}`));
        return copies.size === 1 && all[0] !== null;
      },
      ...machines,
    );
  }

  async #readAll(machine: Machine): Promise<void> {
    for (const [key, value] of this.#acknowledged) {
      const found = await untilWhileRunning(
        `${machine.name} to read ${key}`,
        async () => {
          const response = await ask(machine.url, 'GET', `/v1/kv/${key}`);
          return response?.status === 200 || response?.status === 404 ? response.body : null;
        },
        machine,
      );
      if (found['value'] !== value)
        throw new Error(`${machine.name} has lost ${key}: ${JSON.stringify(found)} instead of ${value}`);
    }
  }
}
