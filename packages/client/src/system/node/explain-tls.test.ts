import { expect, it } from 'vitest';
import { startKeysCli } from '../../cli/keys-cli.test.support.ts';
import { jsonRequests } from './request-json.ts';
import { webSockets } from './web-socket.ts';
import { realClock } from './real-clock.ts';

it('a TLS request or WebSocket to an unencrypted port fails with an error that says the port does not use TLS', async () => {
  await using kv = await startKeysCli();
  const address = kv.endpoint.replace(/^\w+:\/\//, '');
  const security = { tls: {}, headers: {} };
  const advice = /^this port does not use TLS.*http:\/\//;
  const request = { method: 'GET', url: `https://${address}/v1/status` } as const;
  await expect(jsonRequests(security)(request, new AbortController().signal)).rejects.toThrow(advice);
  const closed = new Promise((onMessage, onClose) => {
    webSockets(realClock(), security)(`wss://${address}`, { onMessage, onClose });
  });
  await expect(closed).rejects.toThrow(advice);
});
