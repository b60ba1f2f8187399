import { basename, dirname, resolve } from 'node:path';

import { defineSystem } from '../../define-system.ts';
import type { SystemUnderTest } from '../../system.ts';
import type { NodePorts } from './network/choose-ports.ts';

/** Named after the folder of the file, as Compose names a project. */
export function deriveSystem(file: string, ports: NodePorts['named']): SystemUnderTest {
  return defineSystem({
    name: basename(dirname(resolve(file))) || 'compose',
    ports: Object.fromEntries(
      ports.map(({ name, port, protocol }) => [name, `${port}/${protocol}` as const]),
    ),
  });
}
