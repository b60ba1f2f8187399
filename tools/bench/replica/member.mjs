// One member of a replicated map. The parent process asks the leader to run a load, which the leader generates within
// its own process.
import { startReplica } from '@seaworthy/replica';

const KEYS = 10_000;
const KEY_BYTES = 16;
const VALUE = 'v'.repeat(256);

const keyOf = (count) => String(count % KEYS).padStart(KEY_BYTES, 'k');

const KINDS = {
  JSON: {
    machine: {
      values: new Map(),
      apply({ key, value }, { index }) {
        this.values.set(key, value);
        return index;
      },
      snapshot() {
        return [...this.values];
      },
      restore(entries) {
        this.values = new Map(entries);
      },
    },
    commandOf: (count) => ({ key: keyOf(count), value: VALUE }),
  },
  binary: {
    machine: {
      takesBatches: true,
      values: new Map(),
      apply(entries) {
        return entries.map(({ data, index }) => this.put(data) ?? index);
      },
      put(data) {
        this.values.set(data.toString('latin1', 0, KEY_BYTES), data);
      },
      snapshot() {
        return Buffer.concat([...this.values.values()]);
      },
      async restore(chunks) {
        const parts = [];
        for await (const chunk of chunks) parts.push(chunk);
        const [all, size] = [Buffer.concat(parts), KEY_BYTES + VALUE.length];
        this.values.clear();
        for (let at = 0; at < all.length; at += size) this.put(all.subarray(at, at + size));
      },
    },
    commandOf: (count) => Buffer.from(keyOf(count) + VALUE, 'latin1'),
  },
};

const { kind, ...options } = JSON.parse(process.argv[2]);
const { machine, commandOf } = KINDS[kind];
const commands = Array.from({ length: KEYS }, (_, count) => commandOf(count));
const replica = await startReplica({ ...options, stateMachine: machine });

/** Resolves with the number of commands that were answered. */
async function load({ inFlight, seconds }) {
  let [sent, isOver] = [0, false];
  setTimeout(() => (isOver = true), seconds * 1000);
  const caller = async () => {
    while (!isOver) await replica.propose(commands[sent++ % KEYS]);
  };
  await Promise.all(Array.from({ length: inFlight }, caller));
  return sent;
}

process.on('message', async (plan) => {
  await replica.ready({ timeoutMs: 60_000 });
  process.send({ operations: replica.status().role === 'leader' ? await load(plan) : 0 });
});
process.on('SIGTERM', () => process.exit());
process.send('started');
