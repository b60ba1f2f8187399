import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { commandArgs } from '@seaworthy/test-support';

/**
 * Writes the commands `seaworthy` and `seaworthy-server` into a new directory. `seaworthy` gets a timeout that is long
 * enough for a busy machine.
 */
export async function installCommands(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const name of ['seaworthy', 'seaworthy-server'] as const) {
    const words = [
      process.execPath,
      ...commandArgs(name),
      ...(name === 'seaworthy' ? ['--timeout', '60s'] : []),
    ];
    const script = `#!/bin/sh\nexec ${words.map((word) => `'${word}'`).join(' ')} "$@"\n`;
    await writeFile(join(directory, name), script, { mode: 0o755 });
  }
}
