import { expect, it, vi } from 'vitest';

import { ownCommand } from './own-command.ts';

it.each([
  ['run-script', 'seaworthy-chaos run', 'npx --no-install seaworthy-chaos run'],
  ['exec', 'node test.mjs', 'node test.mjs'],
  [undefined, 'seaworthy-chaos run', 'seaworthy-chaos run'],
])(
  'ownCommand adapts a command line to how npm started the process (npm command %s: %s becomes %s)',
  (command, line, expected) => {
    vi.stubEnv('npm_command', command);
    expect(ownCommand(line)).toBe(expected);
  },
);
