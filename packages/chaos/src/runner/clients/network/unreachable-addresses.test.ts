import { describe, expect, it } from 'vitest';

import { UnreachableAddresses } from './unreachable-addresses.ts';

const NONE = new Set<string>();

function afterAttempt(): {
  addresses: UnreachableAddresses;
  tried: Set<string>;
  fail: (tried: Set<string>, error: string) => void;
} {
  const addresses = new UnreachableAddresses();
  return {
    addresses,
    tried: new Set([addresses.noteAttempt('db3', 27017, 0)]),
    fail: (tried, error) => [1000, 2000, 60_000].forEach((atMs) => addresses.noteFailure(tried, error, atMs)),
  };
}

describe('an address that was never reached', () => {
  it('ends the run once errors mention it, even though other nodes have served the client', () => {
    const { addresses, fail } = afterAttempt();
    addresses.noteSuccess(NONE);
    fail(NONE, 'timeout');
    addresses.checkStart(60_000);
    expect(() => fail(NONE, 'getaddrinfo ENOTFOUND db3')).toThrow('cannot reach db3:27017');
  });

  it('ends the run if the driver silently keeps waiting for that address', () => {
    expect(() => afterAttempt().addresses.checkStart(10_000)).toThrow('cannot reach db3:27017 (no answer)');
  });

  it('is harmless if an operation succeeds without it', () => {
    const { addresses, tried, fail } = afterAttempt();
    addresses.noteSuccess(tried);
    expect(() => fail(tried, 'timeout')).not.toThrow();
  });
});
