import { describe, expect, it } from 'vitest';

import { ProgramPlacement, type Place } from './program-placement.ts';

const NO_NAME = 'Error -3 connecting to gone:6379. Temporary failure in name resolution.';

function afterSuccess(hasMisses: boolean, stderr = ''): ProgramPlacement {
  const placement = new ProgramPlacement({ hosts: [], namespace: { hasMisses } });
  placement.noteSuccess('namespace', stderr);
  return placement;
}

/**
 * Simulates a program that times out once a second, and that logs the cause only while it is in the namespace. Returns
 * the places where it ran.
 */
function timeOut(placement: ProgramPlacement): Place[] {
  const places = Array.from({ length: 12 }, (_, second) => {
    const stderr = placement.place === 'namespace' ? `Traceback\n${NO_NAME}\n` : '';
    placement.noteFailure({ kind: 'timeout', error: '', stderr }, 1000 * second);
    return placement.place;
  });
  return [...new Set(places)];
}

describe('a program that logs a failed name lookup', () => {
  it('ends the run, even though some of its operations succeed', () => {
    expect(() => timeOut(afterSuccess(true))).toThrow(`cannot reach an address (${NO_NAME})`);
  });

  it('stays in the network namespace if it has made no lookup of its own', () => {
    expect(timeOut(afterSuccess(false))).toEqual(['namespace']);
  });

  it('stays in the network namespace if it also logs that error for successful operations', () => {
    expect(timeOut(afterSuccess(true, NO_NAME))).toEqual(['namespace']);
  });
});
