import { systemClock } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { LogOutput } from './log-output.ts';
import { createLogger } from './logger.ts';

/** A logger on a fake disk that has space for `room` more bytes. */
function output(format: 'json' | 'pretty' = 'json') {
  const disk = { room: Infinity, text: '', code: 'ENOSPC' };
  const write = (bytes: Uint8Array): number => {
    const taken = bytes.subarray(0, disk.room);
    if (taken.length === 0) throw Object.assign(new Error(`${disk.code}: cannot write`), { code: disk.code });
    disk.room -= taken.length;
    disk.text += Buffer.from(taken).toString();
    return taken.length;
  };
  const names = { nodeId: 'n1', logLevel: 'info', logFormat: format } as Parameters<typeof createLogger>[0];
  return { disk, logger: createLogger(names, systemClock, new LogOutput(write)) };
}

describe('the logger', () => {
  it('keeps working when the disk is full, and reports the dropped lines later', () => {
    const { disk, logger } = output();
    logger.info('first');
    disk.room = 20;
    for (const message of ['second', 'third', 'fourth']) logger.info(message);
    disk.room = Infinity;
    logger.info('fifth');
    const lines = disk.text.trimEnd().split('\n');
    const whole = [lines[0], ...lines.slice(2)].map((line) => JSON.parse(line as string) as object);
    expect(whole).toMatchObject([
      { msg: 'first' },
      { msg: 'fifth' },
      { level: 'warn', dropped: 3, reason: 'ENOSPC', msg: 'log lines could not be written' },
    ]);
    expect(lines[1]).toHaveLength(20);
  });

  it('does not stop the server when the reader of its output is gone', () => {
    const { disk, logger } = output('pretty');
    disk.room = 0;
    disk.code = 'EPIPE';
    logger.fatal({ err: new Error('why') }, 'the end');
    expect(disk.text).toBe('');
  });
});
