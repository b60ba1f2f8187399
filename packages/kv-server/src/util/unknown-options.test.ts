import { expect, it } from 'vitest';

import { createHttpApi } from '../api/listener/http-api.ts';
import { NativeApi } from '../api/native/native-api.ts';
import { startServer } from '../server/kv-server.ts';
import { KvService } from '../service/kv-service.ts';
import { startTestCluster } from '../test-cluster/test-cluster.ts';

it.each<[object, RegExp, (options: never) => unknown]>([
  [{ cluster: 'a=b:1' }, /startServer has no option "cluster"; did you mean members\?/, startServer],
  [{ rootPasswordFile: 'a' }, /did you mean rootPassword\?/, startServer],
  [{ heartbeat: 5 }, /did you mean heartbeatMs\?/, startServer],
  [{ tls: { cert: 'a' } }, /startServer's tls has no option "cert"; its options are read/, startServer],
  [{ settings: { quota: 1 } }, /settings has no option "quota"/, startServer],
  [{ listenClients: { hostname: 'a' } }, /listenClients has no option "hostname"/, startServer],
  [{ server: { rates: { perSecond: 1 } } }, /rates has no option "perSecond"/, startTestCluster],
  [{ client: { endpoints: 'a:1' } }, /takes no endpoints/, startTestCluster],
  [{ knockMs: 1 }, /did you mean peerDetectionMs\?/, startServer],
  [{ openDoors: 1 }, /did you mean openApis\?/, startServer],
  [{ passOn: 1 }, /did you mean forwardWrites\?/, (options) => new KvService(options)],
  [{ onOffence: 1 }, /did you mean onViolation\?/, (options) => new NativeApi(options)],
  [{ sights: 1 }, /did you mean probes\?/, createHttpApi],
])('the options %j are refused with %s', async (options, message, create) => {
  const created = Promise.resolve(options as never).then(create);
  await expect(created).rejects.toThrow(message);
  await expect(created).rejects.toMatchObject({ code: 'invalid_argument' });
});
