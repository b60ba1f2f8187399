import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { LOCAL_SHELL, runIn } from '../../shell.ts';
import { HAS_FAKETIME } from '../../testing/has-facilities.test.support.ts';
import { COPY_LIBRARY, LIBFAKETIME_PATTERNS } from './faketime.ts';

const CAN_MOUNT = spawnSync('unshare', ['--mount', 'true']).status === 0;

it.runIf(HAS_FAKETIME && CAN_MOUNT)(
  'copies the library past a filesystem that forbids programs',
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'seaworthy-faketime-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const script = `cd "$1"; mkdir forbids allows; mount -t tmpfs -o noexec tmpfs forbids; mount -t tmpfs tmpfs allows
sh -c "$2" sh "$1/forbids" "$(ls ${LIBFAKETIME_PATTERNS} 2>/dev/null | head -1)" "$1/allows/copy"`;
    const copy = await runIn(LOCAL_SHELL, [
      'unshare',
      '--mount',
      'sh',
      '-c',
      script,
      'sh',
      folder,
      COPY_LIBRARY,
    ]);
    expect(copy).toBe(join(folder, 'allows/copy/libfaketime.so.1'));
  },
);
