import { describe, expect, it } from 'vitest';

import { isAdvertised } from './advertised-address.ts';

describe('the address that a client uses', () => {
  it.each<[string | undefined, string | null, boolean]>([
    ['n2:7400', 'http://n2:7400', true],
    ['N2:7400', 'http://n2:7400', true],
    ['kv.example', 'http://kv.example', true],
    ['kv.example', 'https://kv.example:443', true],
    ['localhost:7400', 'http://127.0.0.1:7400', true],
    ['[::1]:7400', 'http://localhost:7400', true],
    [undefined, 'http://n2:7400', true],
    ['n2:7400', null, true],
    ['n2:7400', 'nowhere', true],
    ['not a host', 'http://n2:7400', true],
    ['localhost:7402', 'http://n2:7400', false],
    ['localhost:7402', 'http://127.0.0.1:7400', false],
    ['10.0.0.1:7400', 'http://127.0.0.1:7400', false],
    ['127.0.0.1.example:7400', 'http://127.0.0.1:7400', false],
    ['kv.example', 'http://kv.example:7400', false],
  ])(
    'is compared with the advertised address (used: %s, advertised: %s, match: %s)',
    (host, advertised, expected) => {
      expect(isAdvertised(host, advertised)).toBe(expected);
    },
  );
});
