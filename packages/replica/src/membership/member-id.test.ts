import { isNodeId } from '@seaworthy/core/internal';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import {
  randomId,
  isNamed,
  laterId,
  nameOf,
  roleOfUnstarted,
  startedId,
  uniquePart,
  unstartedId,
} from './member-id.ts';

describe('the id of a member', () => {
  const random = new SeededRandom(1);

  it('contains the name of its node, even for a node that joined later under the same name', () => {
    for (const name of ['n2', 'a', 'db.example-1', 'x'.repeat(63)]) {
      const id = laterId(name, randomId(random));
      expect(isNodeId(id), id).toBe(true);
      expect(id).not.toBe(name);
      expect([isNamed(id, name), isNamed(name, name), isNamed(id, 'other')]).toEqual([true, true, false]);
    }
    expect(nameOf(laterId('n2', randomId(random)))).toBe('n2');
    expect(nameOf('n2')).toBe('n2');
  });

  it('encodes the intended role of an unstarted member, and keeps its unique part when the node starts', () => {
    const id = unstartedId('learner', random);
    expect([isNodeId(id), roleOfUnstarted(id), roleOfUnstarted(laterId('n1', randomId(random)))]).toEqual([
      true,
      'learner',
      null,
    ]);
    const started = startedId('x'.repeat(63), id);
    expect([isNodeId(started), isNamed(started, 'x'.repeat(63)), roleOfUnstarted(started)]).toEqual([
      true,
      true,
      null,
    ]);
    expect([uniquePart(started), uniquePart('n1')]).toEqual([uniquePart(id), 'n1']);
  });

  it('differs for every data directory', () => {
    const ids = Array.from({ length: 1000 }, () => laterId('n1', randomId(random)));
    expect(new Set(ids).size).toBe(1000);
    expect(laterId('n1', '0'.repeat(32))).toBe('n1..00000000');
  });
});
