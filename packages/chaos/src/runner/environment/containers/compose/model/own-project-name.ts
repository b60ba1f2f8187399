import { basename, dirname, join, resolve } from 'node:path';

import { readTextFileIfAny } from '../../../../../util/read-text-file.ts';
import type { ComposeCli } from './compose-cli.ts';

/**
 * The name that the project has when the user starts it. `cli` is passed only for Compose version 2, which prints that
 * name.
 */
export async function ownProjectName(files: readonly string[], cli: ComposeCli | undefined): Promise<string> {
  const folder = dirname(resolve(files[0] ?? ''));
  const printed = await cli?.run([...files.flatMap((file) => ['--file', file]), 'config']).catch(() => '');
  const name =
    /^name: (.+)/m.exec(printed ?? '')?.[1] ??
    process.env['COMPOSE_PROJECT_NAME'] ??
    /^(?:export )?COMPOSE_PROJECT_NAME=(\S+)/m.exec(
      (await readTextFileIfAny(join(folder, '.env'))) ?? '',
    )?.[1] ??
    basename(folder);
  return name.toLowerCase().replaceAll(/[^\w-]/g, '');
}
