import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';

import { connect, type ConnectSocket } from '@seaworthy/client';
import { authorizationProtocol, NATIVE_PROTOCOL } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket, type ClientOptions } from 'ws';

import { createAuthority, createCertificate } from '../../commands/certs/certificate.ts';
import { startAlone } from '../../testing/server-cluster.ts';

const origin = 'https://app.example.com';

describe('a server that allows another origin', () => {
  const validity = { from: Date.now(), to: Date.now() + 86_400_000 };
  const authority = createAuthority('test', validity);
  const ca = authority.certificate;
  const filesOf = (name: string, ...hosts: string[]): { ca: string; cert: string; key: string } => {
    const { certificate: cert, key } = createCertificate({ name, hosts }, validity, authority);
    return { ca, cert, key };
  };
  const certificate = filesOf('root');
  const refused: string[] = [];
  let server: Awaited<ReturnType<typeof startAlone>>;
  let authorization: string;

  beforeAll(async () => {
    const files = filesOf('n1', '127.0.0.1');
    server = await startAlone({
      tls: { read: () => files },
      allowedOrigins: ['HTTPS://App.example.com:443/'],
      onWarning: ({ code, message }) => code === 'origin_refused' && refused.push(message),
    });
    await until('the newest feature level', async () => (await send('/v1/users')).statusCode === 200);
    await using kv = await connect({
      endpoints: server.clientUrl,
      tls: { ca },
      timeoutMs: 60_000,
      attemptTimeoutMs: 20_000,
    });
    await kv.access.setUser('root', { roles: ['root'] });
    authorization = `Bearer ${(await kv.access.createToken('root')).token}`;
    await kv.access.enable();
  });

  afterAll(() => server.end());

  async function send(path: string, options: RequestOptions = {}): Promise<IncomingMessage> {
    const sent = request(server.clientUrl + path, { ca, agent: false, ...options }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return response.resume();
  }

  /** Opens a WebSocket with these protocols and options, and returns the outcome of a read over it. */
  async function readOver(protocols: string[], options: ClientOptions): Promise<unknown> {
    const connectSocket: ConnectSocket = (url, handlers) => {
      const socket = new WebSocket(url, [NATIVE_PROTOCOL, ...protocols], { ca, ...options });
      socket.on('message', (data: Buffer) => handlers.onMessage(new Uint8Array(data)));
      socket.on('error', () => undefined);
      const close = (): void => socket.terminate();
      return { send: (frame, onSent) => socket.send(frame, onSent), close, destroy: close };
    };
    await using kv = await connect({
      endpoints: server.clientUrl,
      connectSocket,
      timeoutMs: 60_000,
      attemptTimeoutMs: 20_000,
    });
    return await kv.get('a').then(
      () => 'ok',
      ({ code }: { code: string }) => code,
    );
  }

  it("answers that origin's preflight requests, and lets its pages read error responses too", async () => {
    const headers = {
      origin,
      'access-control-request-method': 'PUT',
      'access-control-request-headers': 'authorization',
    };
    const preflight = await send('/v1/kv/a', { method: 'OPTIONS', headers });
    expect(preflight.statusCode).toBe(204);
    expect(preflight.headers).toMatchObject({
      'access-control-allow-origin': origin,
      'access-control-allow-headers': 'authorization',
    });
    expect(preflight.headers).not.toHaveProperty('access-control-allow-credentials');
    const error = await send('/v1/kv/a', { headers: { origin } });
    expect([error.statusCode, error.headers['access-control-allow-origin']]).toEqual([401, origin]);
  });

  it('accepts a token in the WebSocket sub-protocol', async () => {
    expect(await readOver([authorizationProtocol(authorization)], { origin })).toBe('ok');
    expect(await readOver(['seaworthy.authorization.!'], { origin })).toBe('unauthenticated');
  });

  it('ignores credentials that a browser adds automatically', async () => {
    const ambient = { ...certificate, headers: { authorization } };
    expect(await readOver([], ambient)).toBe('ok');
    expect(await readOver([], { ...ambient, origin })).toBe('unauthenticated');
    expect((await send('/v1/users', certificate)).statusCode).toBe(200);
    expect((await send('/v1/users', { ...certificate, headers: { origin } })).statusCode).toBe(401);
    const post = async (credentials: string): Promise<unknown> =>
      (await send('/v1/leader', { method: 'POST', headers: { origin, authorization: credentials } }))
        .statusCode;
    expect(await post('Basic cm9vdDpyb290')).toBe(403);
    expect(await post(authorization)).not.toBe(403);
  });

  it('sends no CORS headers to any other origin, and logs each refused origin once', async () => {
    for (const other of ['http://app.example.com', 'https://app.example.com.example.net', 'null', 'null']) {
      const { headers } = await send('/v1/status', { headers: { origin: other } });
      expect(headers).not.toHaveProperty('access-control-allow-origin');
    }
    expect(refused).toHaveLength(3);
  });
});
