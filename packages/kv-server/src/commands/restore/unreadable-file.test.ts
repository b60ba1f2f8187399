import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { explainUnreadable } from './unreadable-file.ts';

const path = fileURLToPath(import.meta.url);
const failure = (code: string): Error => Object.assign(new Error(code), { code, path, syscall: 'open' });

it.skipIf(process.getuid === undefined)(
  'a permission error names the owner of the file, and other errors are unchanged',
  () => {
    expect(() => explainUnreadable(failure('EACCES'))).toThrow(
      new RegExp(
        `belongs to user ${statSync(path).uid} with mode \\d+, .* runs as user ${process.getuid?.()}`,
      ),
    );
    expect(() => explainUnreadable(failure('ENOENT'))).toThrow(/^ENOENT$/);
  },
);
