import { describe, expect, it } from 'vitest';

import { readConfiguration, type ConfigurationResult } from './configuration.ts';

const POD = { KUBERNETES_SERVICE_HOST: 'api.invalid', SEAWORTHY_STATEFUL_SET: 'kv' };
const BY_NAME = ['--cluster', 'kv-peers.invalid'];

function read(argv: readonly string[], env: Record<string, string> = POD): ConfigurationResult {
  return readConfiguration({ argv, env, hostname: 'kv-1', readFile: () => new Uint8Array() });
}

describe('--stateful-set', () => {
  it('needs no --expect, and sets a default wait at shutdown', () => {
    expect(read(BY_NAME)).toMatchObject({
      configuration: {
        statefulSet: { name: 'kv', access: { host: 'api.invalid', port: 443 } },
        shutdownWaitMs: 15_000,
      },
    });
  });

  it.each<[readonly string[], Record<string, string>, RegExp]>([
    [[], POD, /requires the DNS name/],
    [[...BY_NAME, '--node-id', 'kv-one'], POD, /requires the name of the pod/],
    [[...BY_NAME, '--join', 'kv-0.invalid:7500'], POD, /cannot be combined/],
    [BY_NAME, { SEAWORTHY_STATEFUL_SET: 'kv' }, /only in a pod/],
    [[...BY_NAME, '--stateful-set', '../secrets'], POD, /the name of a StatefulSet/],
  ])('is refused with the flags %j and the environment %j', (argv, env, message) => {
    expect(read(argv, env)).toMatchObject({ mistakes: [expect.stringMatching(message)] });
  });
});
