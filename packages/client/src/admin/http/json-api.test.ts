import { expect, it } from 'vitest';

import { resolveOptions } from '../../options.ts';
import type { ClientPorts } from '../../system/ports.ts';
import { JsonApi } from './json-api.ts';

it('JsonApi sends a change to the next server if the first server hangs', async () => {
  const settings = resolveOptions({ endpoints: 'a:1,b:1' });
  const asked: string[] = [];
  let now = 0;
  let timeOut = (): void => undefined;
  const ports: ClientPorts = {
    ...settings.ports,
    clock: {
      ...settings.ports.clock,
      monotonicNow: () => now,
      schedule: (ms, run) => {
        timeOut = () => {
          now += ms;
          run();
        };
        return () => undefined;
      },
    },
    requestJson: ({ url }) => {
      asked.push(new URL(url).hostname);
      return url.includes('a:1') ? new Promise(() => timeOut()) : Promise.resolve({ status: 200, body: {} });
    },
  };
  const api = new JsonApi({ ...settings, ports }, new AbortController().signal, 'backups');
  await api.request({ method: 'POST', path: 'backups' }, {});
  expect(asked).toEqual(['a', 'b', 'b']);
});
