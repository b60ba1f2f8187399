import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { withDeadline } from '@seaworthy/test-support';

const run = promisify(execFile);
/** A checker may search one history for minutes. */
const ANSWER_MS = 3_600_000;

/** Runs a program from this folder in a new process, and parses its output as JSON. */
export async function runFresh(program, argument, nodeFlags = []) {
  const file = fileURLToPath(new URL(program, import.meta.url));
  const args = [...nodeFlags, file, JSON.stringify(argument)];
  const { stdout } = await run(process.execPath, args, { maxBuffer: 1 << 26 });
  return JSON.parse(stdout);
}

/** A process that answers each input line with a line of the form `answer …`. */
export class Answerer {
  #process;
  #lines;

  constructor(command, args, options) {
    this.#process = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'], ...options });
    this.#lines = createInterface({ input: this.#process.stdout })[Symbol.asyncIterator]();
  }

  /** Sends a line, and returns the words of the answer. */
  async ask(line) {
    this.#process.stdin.write(`${line}\n`);
    for (;;) {
      const { value, done } = await withDeadline(`the answer to "${line}"`, this.#lines.next(), {
        timeoutMs: ANSWER_MS,
      });
      if (done) throw new Error(`${this.#process.spawnfile} ended before it answered "${line}"`);
      if (value.startsWith('answer ')) return value.split(' ').slice(1);
    }
  }

  end() {
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#process.stdin.end();
    return withDeadline(`${this.#process.spawnfile} to exit`, ended);
  }
}
