import { expect, it } from 'vitest';

import { createHttpApi } from '../api/listener/http-api.ts';
import { NativeApi } from '../api/native/native-api.ts';
import { startServer } from '../server/kv-server.ts';
import { KvService } from '../service/kv-service.ts';

it.each<[string, string, (options: never) => unknown]>([
  ['knockMs', 'peerDetectionMs', startServer],
  ['openDoors', 'openApis', startServer],
  ['passOn', 'forwardWrites', (options) => new KvService(options)],
  ['onOffence', 'onViolation', (options) => new NativeApi(options)],
  ['sights', 'probes', createHttpApi],
])('the option %s is refused with its present name, %s', async (former, present, create) => {
  const created = Promise.resolve({ [former]: 1 } as never).then(create);
  await expect(created).rejects.toThrow(`the option ${former} no longer exists: rename it to ${present}`);
});
