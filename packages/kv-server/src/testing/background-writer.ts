import { ask, untilWhileRunning, type Machine } from './process-cluster.ts';

let writers = 0;

/** A program that knows several servers, writes by way of whichever takes it, and remembers what was acknowledged. */
export class Writer {
  readonly #machines: readonly Machine[];
  readonly #acknowledged = new Map<string, string>();
  /** Writers share no keys. */
  readonly #name = `w${++writers}`;
  #count = 0;
  #turn = 0;
  #storm: Promise<void> | null = null;
  #storming = false;

  constructor(...machines: readonly Machine[]) {
    this.#machines = machines;
  }

  /** Something was acknowledged long ago. */
  recall(key: string, value: string): void {
    this.#acknowledged.set(key, value);
  }

  /** Writes so many new keys, the next server first each time. */
  async write(count = 5): Promise<void> {
    for (let made = 0; made < count; made++) {
      const key = `${this.#name}-${this.#count++}`;
      await untilWhileRunning(
        `${key} to be acknowledged`,
        async () => {
          const machine = this.#machines[this.#turn++ % this.#machines.length] as Machine;
          const told = await ask(
            machine.url,
            'PUT',
            `/v1/kv/${key}`,
            { value: `${key} by ${machine.name}` },
            2000,
          );
          if (told?.status !== 200) return false;
          this.#acknowledged.set(key, `${key} by ${machine.name}`);
          return true;
        },
        ...this.#machines,
      );
    }
  }

  /** Writes until {@link calm}. */
  storm(): void {
    this.#storming = true;
    const go = async (): Promise<void> => {
      while (this.#storming) await this.write(1);
    };
    this.#storm = go();
    // Whoever calms it hears of it.
    this.#storm.catch(() => undefined);
  }

  async calm(): Promise<void> {
    this.#storming = false;
    await this.#storm;
  }

  /** Each of these machines gives everything that was acknowledged, and all have the very same copy. */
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
          const told = await ask(machine.url, 'GET', `/v1/kv/${key}`);
          return told?.status === 200 || told?.status === 404 ? told.body : null;
        },
        machine,
      );
      if (found['value'] !== value)
        throw new Error(`${machine.name} has lost ${key}: ${JSON.stringify(found)} instead of ${value}`);
    }
  }
}
