#!/usr/bin/env node
import type { CliIo } from './cli/io.ts';
import { runCli } from './cli/program.ts';

// The reading process may close the pipe early, as `head` does.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(0);
});
const io: CliIo = {
  get stdin() {
    return process.stdin;
  },
  stdout: process.stdout,
  stderr: process.stderr,
  env: process.env,
  onInterrupt: (run) => {
    process.once('SIGINT', run);
    return () => process.off('SIGINT', run);
  },
};
process.exitCode = await runCli(process.argv.slice(2), io);
