#!/usr/bin/env node
import { EXIT, type CliIo } from './cli/io.ts';
import { runCli } from './cli/program.ts';

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  // The reading process may close the pipe early, as `head` does.
  if (error.code === 'EPIPE') process.exit(EXIT.ok);
  process.stderr.write(
    `error: the output is incomplete, because it could not be written: ${error.message}\n`,
  );
  process.exit(EXIT.failed);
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
