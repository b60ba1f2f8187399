import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

import { sum, withDeadline } from '@seaworthy/test-support';
import { forkProgram, stop } from '@seaworthy/test-support/servers';

import { cpuSeconds, machineSeconds, residentBytes } from '../usage.mjs';

const PROGRAM = fileURLToPath(new URL('program.mjs', import.meta.url));
/** The time limit of a load. It must suffice for the longest load, which fills a store with ten million keys. */
const LOAD_MS = 3_600_000;

/** The parent process's handle on the load program of one cluster. */
export class Loader {
  #cluster;
  #child;
  #ended;

  static async start(cluster, nodeFlags = []) {
    const { child } = await forkProgram(PROGRAM, [JSON.stringify(cluster.target)], nodeFlags);
    return new Loader(cluster, child);
  }

  constructor(cluster, child) {
    this.#cluster = cluster;
    this.#child = child;
    this.#ended = once(child, 'exit').then(([code, signal]) => {
      throw new Error(`the load on ${cluster.name} ended with ${code ?? signal}`);
    });
    this.#ended.catch(() => undefined);
  }

  /**
   * Puts the cluster under load, and measures the cost. Returns the `result` of `runLoad`, the CPU seconds and final
   * memory of each server, and the share of all cores that other processes used. If the cluster counts its
   * `diskWrites`, they are reported too.
   */
  async run(plan) {
    const { processes } = this.#cluster;
    const ours = [...processes, this.#child];
    const before = ours.map(({ pid }) => cpuSeconds(pid));
    const machineBefore = machineSeconds();
    const writesBefore = this.#cluster.diskWrites?.();
    const answer = await this.#ask({ plan });
    const used = ours.map(({ pid }, position) => cpuSeconds(pid) - before[position]);
    const machine = machineSeconds();
    const others = machine.busy - machineBefore.busy - sum(used);
    return {
      ...answer,
      ...(writesBefore !== undefined && { diskWrites: this.#cluster.diskWrites() - writesBefore }),
      serverCpuSeconds: used.slice(0, -1),
      othersShare: Math.max(0, others / (machine.all - machineBefore.all)),
      residentBytes: processes.map(({ pid }) => residentBytes(pid)),
    };
  }

  /** Like {@link run}, but does not measure the servers, which may be stopped and started meanwhile. */
  begin(plan) {
    return this.#ask({ plan, timeline: true });
  }

  /** Runs a load and returns its `result`, and the `times` of a `Stopwatch`. */
  time(plan) {
    return this.#ask({ plan, timed: true });
  }

  /** Ends the running load early. Its result is still delivered. */
  finish() {
    this.#child.send('stop');
  }

  get process() {
    return this.#child;
  }

  stop() {
    return stop([this.#child]);
  }

  /** Lets the program end by itself. */
  async leave() {
    const gone = once(this.#child, 'exit');
    this.#child.disconnect();
    await withDeadline(`the load on ${this.#cluster.name} to exit`, gone);
  }

  async #ask(message) {
    this.#child.send(message);
    const said = new Promise((resolve) => this.#child.once('message', resolve));
    const answer = await withDeadline(
      `the result of the load on ${this.#cluster.name}`,
      Promise.race([said, this.#ended]),
      { timeoutMs: LOAD_MS },
    );
    if (answer.error !== undefined) throw new Error(`${this.#cluster.name}: ${answer.error}`);
    return answer;
  }
}

/** The CPU time of all servers per operation in one measurement of a {@link Loader}, in microseconds. */
export function serverMicros({ result, serverCpuSeconds }) {
  return (sum(serverCpuSeconds) / result.operations) * 1e6;
}

/** CPU time of the load program per operation, in microseconds. */
export function loadMicros({ result: { operations, rounds } }) {
  return (sum(rounds.map(({ cpuSeconds }) => cpuSeconds)) / operations) * 1e6;
}
