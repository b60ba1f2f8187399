import { expect, it } from 'vitest';

import { KeyStates } from './key-states.ts';

it('KeyStates restores the state of a key after it was compressed', () => {
  const states = new KeyStates(() => new Map<number, string>());
  const first = states.get('k0').set(0, 'v');
  for (let key = 1; key < 270; key++) states.get(`k${key}`).set(key, 'v');
  expect(states.get('k0')).not.toBe(first);
  expect(states.get('k0')).toEqual(first);
  expect(states.keys()).toHaveLength(270);
});
