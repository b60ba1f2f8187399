import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { programArgs } from '@seaworthy/test-support';

const PROGRAMS = { seaworthy: 'client', 'seaworthy-server': 'kv-server' };

/** Writes `seaworthy` and `seaworthy-server` into a new directory. The first gets a timeout that suits a busy machine. */
export async function installCommands(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const [name, folder] of Object.entries(PROGRAMS)) {
    const program = programArgs(new URL(`../../packages/${folder}/src/cli.ts`, import.meta.url));
    const words = [process.execPath, ...program, ...(folder === 'client' ? ['--timeout', '60s'] : [])];
    const script = `#!/bin/sh\nexec ${words.map((word) => `'${word}'`).join(' ')} "$@"\n`;
    await writeFile(join(directory, name), script, { mode: 0o755 });
  }
}
