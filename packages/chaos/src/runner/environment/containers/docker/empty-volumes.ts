import { z } from 'zod';

import type { WipeResult } from '../../environment.ts';
import { docker } from './docker-cli.ts';
import { labelFlags } from './labels.ts';

/** Runs in a separate container, because the container whose data it deletes is stopped. */
const PROGRAM = `
const { readdirSync, rmSync } = require('node:fs');
const folder = process.argv[1];
const count = () => readdirSync(folder, { recursive: true, withFileTypes: true }).filter((it) => !it.isDirectory()).length;
const before = count();
for (const name of readdirSync(folder)) rmSync(folder + '/' + name, { recursive: true });
console.log(JSON.stringify({ before, after: count() }));`;

const answer = z.object({ before: z.int(), after: z.int() });

/** Deletes the contents of a stopped container's volume; returns the number of files before and after. */
export async function emptyVolumes(at: {
  readonly runId: string;
  /** Must contain Node.js. */
  readonly image: string;
  readonly container: string;
  readonly folder: string;
}): Promise<WipeResult> {
  const output = await docker([
    ...['run', '--rm', ...labelFlags(at.runId), '--network', 'none', '--user', '0:0'],
    ...['--volumes-from', at.container, '--entrypoint', 'node', at.image, '-e', PROGRAM, at.folder],
  ]);
  return answer.parse(JSON.parse(output));
}
