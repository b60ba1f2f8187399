import { describe, expect, it } from 'vitest';

import { CatchUp } from './catch-up.ts';

const LIMIT = 10;

function wait(catchUp: CatchUp, ticks: number): void {
  for (let count = 0; count < ticks; count++) catchUp.tick();
}

describe('a new member', () => {
  it('has caught up once it completes a round of replication within an election timeout', () => {
    const catchUp = new CatchUp(100, LIMIT);
    wait(catchUp, LIMIT - 1);
    catchUp.reached(99, 150, 150);
    expect(catchUp.done).toBe(false);
    catchUp.reached(100, 150, 150);
    expect(catchUp.done).toBe(true);
  });

  it('needs another round of replication if a round took a whole election timeout', () => {
    const catchUp = new CatchUp(100, LIMIT);
    wait(catchUp, LIMIT);
    catchUp.reached(100, 150, 150);
    expect(catchUp.done).toBe(false);
    wait(catchUp, LIMIT - 1);
    catchUp.reached(149, 180, 180);
    expect(catchUp.done).toBe(false);
    catchUp.reached(150, 180, 180);
    expect(catchUp.done).toBe(true);
  });

  it('does not catch up while every round takes too long, however many rounds there are', () => {
    const catchUp = new CatchUp(100, LIMIT);
    for (let round = 1; round <= 50; round++) {
      wait(catchUp, LIMIT);
      catchUp.reached(100 * round, 100 * (round + 1), 100 * (round + 1));
      expect(catchUp.done).toBe(false);
    }
  });

  it('has caught up even after a slow round if it holds all committed entries', () => {
    const catchUp = new CatchUp(100, LIMIT);
    wait(catchUp, 3 * LIMIT);
    catchUp.reached(100, 150, 100);
    expect(catchUp.done).toBe(true);
  });

  it("has caught up whenever it holds the leader's entire log", () => {
    const catchUp = new CatchUp(100, LIMIT);
    wait(catchUp, 1_000);
    catchUp.reached(100, 100, 100);
    expect(catchUp.done).toBe(true);
  });

  it('catches up only at the end of a round, not in the middle of a round', () => {
    const catchUp = new CatchUp(100, LIMIT);
    wait(catchUp, LIMIT);
    catchUp.reached(120, 150, 150);
    expect(catchUp.done).toBe(false);
    // The goal of the second round is 150, however much of the log the new member already had.
    catchUp.reached(140, 150, 150);
    expect(catchUp.done).toBe(false);
    catchUp.reached(150, 200, 200);
    expect(catchUp.done).toBe(true);
  });

  it('stays caught up even if it falls behind later', () => {
    const catchUp = new CatchUp(100, LIMIT);
    catchUp.reached(100, 200, 200);
    wait(catchUp, 1_000);
    catchUp.reached(150, 10_000, 10_000);
    expect(catchUp.done).toBe(true);
  });

  it("catches up at once if the leader's log is empty", () => {
    const catchUp = new CatchUp(0, LIMIT);
    expect(catchUp.done).toBe(false);
    catchUp.reached(0, 0, 0);
    expect(catchUp.done).toBe(true);
  });
});
