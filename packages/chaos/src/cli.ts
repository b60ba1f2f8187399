#!/usr/bin/env node
import { runCli } from './cli/program.ts';

// A closed output pipe does not end the run, unless the parent process has exited too.
const parent = process.ppid;
process.stdout.on('error', () => {
  const poll = (): void => void (process.ppid !== parent && process.kill(process.pid, 'SIGHUP'));
  setInterval(poll, 500).unref();
});

const { stdout } = process;
const exitCode = await runCli(process.argv.slice(2), {
  output: {
    isTerminal: Boolean(stdout.isTTY),
    get columns() {
      return stdout.columns;
    },
    write: (text) => {
      stdout.write(text);
    },
  },
  printError: (text) => {
    process.stderr.write(`${text}\n`);
  },
});
// Exit explicitly: a half-closed socket must not keep the process alive, or spin during its tear-down.
stdout.write('', () => process.exit(exitCode));
