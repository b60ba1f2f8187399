#!/usr/bin/env node
import { runCli } from './cli/program.ts';
import { EXIT, NO_VERDICT } from './runner/run/exit-codes.ts';
import { columnsOf } from './util/printable-output.ts';

// A closed output pipe does not end the run, unless the parent process has exited too.
const parent = process.ppid;
process.stdout.on('error', () => {
  const poll = (): void => void (process.ppid !== parent && process.kill(process.pid, 'SIGHUP'));
  setInterval(poll, 500).unref();
});

// Node.js exits with 1 after an uncaught error, and a test may call `process.exit`. Neither exit code may be mistaken
// for a verdict.
function onEarlyExit(code: number): void {
  if (code === EXIT.crash) return;
  process.stderr.write(`crashed: ${NO_VERDICT}\n`);
  process.exitCode = EXIT.crash;
}
process.on('exit', onEarlyExit);

const { stdout } = process;
const exitCode = await runCli(process.argv.slice(2), {
  output: {
    isTerminal: Boolean(stdout.isTTY),
    get columns() {
      return columnsOf(stdout);
    },
    write: (text) => {
      stdout.write(text);
    },
  },
  printError: (text) => {
    process.stderr.write(`${text}\n`);
  },
});
process.off('exit', onEarlyExit);
// Exit explicitly: a half-closed socket must not keep the process alive, or spin during its tear-down.
stdout.write('', () => process.exit(exitCode));
