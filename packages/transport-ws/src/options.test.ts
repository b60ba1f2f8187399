import { nodeId, systemClock, systemRandom } from '@seaworthy/core';
import { expect, it, vi } from 'vitest';

import { createWebSocketTransport, type WebSocketTransport } from './web-socket-transport.ts';

function create(options: object): WebSocketTransport {
  return createWebSocketTransport({
    id: nodeId('a'),
    clusterId: 'test',
    listen: { host: '127.0.0.1', port: 0 },
    peers: {},
    clock: systemClock,
    random: systemRandom,
    onWarning: () => undefined,
    ...options,
  });
}

it.each([
  [{ id: undefined }, /node id/],
  [{ clusterId: undefined }, /cluster id/],
  [{ listen: '127.0.0.1:7001' }, /listen to be/],
  [{ peers: ['127.0.0.1:7001'] }, /addresses by node id/],
  [{ clock: undefined }, /systemClock/],
  [{ random: Math.random }, /systemRandom/],
  [{ secret: 7 }, /as the secret/],
  [{ secret: 'half \ud83d' }, /lone surrogates/],
  [{ tls: { cert: '', key: '' } }, /server, client/],
  [{ secretFile: 'a' }, /has no option "secretFile"/],
  [{ tls: { server: {}, client: {}, optional: true } }, /tls has no option "optional"/],
  [{ judge: true }, /judge/],
])('the transport refuses the option %o', (options, message) => {
  expect(() => create(options)).toThrow(message);
});

it.each([undefined, () => void JSON.parse('')])(
  'the transport emits a process warning if onWarning is missing or throws: %#',
  async (onWarning) => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const transport = create({ onWarning });
    transport.setPeers(new Map([[nodeId('b'), 'no address']]));
    expect(warned).toHaveBeenCalledOnce();
    warned.mockRestore();
    await transport.close();
  },
);
