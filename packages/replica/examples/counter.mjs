import { startReplica } from '@seaworthy/replica';

class Counter {
  total = 0;
  apply(/** @type {number} */ amount) {
    return (this.total += amount);
  }
  snapshot() {
    return { total: this.total };
  }
  restore(/** @type {{ total: number }} */ { total }) {
    this.total = total;
  }
}
const id = process.argv[2]; // a, b or c
const cluster = { a: '127.0.0.1:7601', b: '127.0.0.1:7602', c: '127.0.0.1:7603' };
const stateMachine = new Counter();
const replica = await startReplica({ id, cluster, dataDirectory: `data/${id}`, stateMachine });
console.log('counted', await replica.propose(1, { timeoutMs: Infinity })); // waits for the others
console.log('total', await replica.read((counter) => counter.total));
