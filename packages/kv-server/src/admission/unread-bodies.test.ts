// These tests use a real HTTP server, so that they notice if Node.js changes a private field that the code relies on.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';

import { systemClock } from '@seaworthy/core';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { continueOnceRead, UnreadBodies } from './unread-bodies.ts';

const BODY_BYTES = 1_048_576;

/** Sends the head of a request, and resolves when the server has received it. */
async function beginRequest(event: 'request' | 'checkContinue', headers = '') {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  onTestFinished(() => {
    client.destroy();
    server.close().closeAllConnections();
  });
  let text = '';
  client.on('data', (piece: Buffer) => (text += piece.toString()));
  const head = `PUT / HTTP/1.1\r\nHost: test\r\nContent-Length: ${BODY_BYTES}\r\n${headers}\r\n`;
  client.write(head);
  const [request, response] = (await once(server, event)) as [IncomingMessage, ServerResponse];
  return { client, request, response, requestBytes: head.length + BODY_BYTES, received: () => text };
}

it('a server that answers without reading a long body discards the body before it closes the connection', async () => {
  const { client, request, response, requestBytes, received } = await beginRequest('request');
  const { socket } = request;
  new UnreadBodies(systemClock, systemClock).expect(request, response);
  client.write(Buffer.alloc(BODY_BYTES / 2));
  await until('the server to stop reading', () => socket.isPaused());
  response.end('refused');
  await once(client, 'end');
  expect(received()).toMatch(/connection: close\r\n.*refused$/is);
  expect(socket.destroyed).toBe(false);
  client.end(Buffer.alloc(BODY_BYTES / 2));
  // Node.js also emits an error here, because its parser has not seen the end of the body.
  await new Promise((resolve) => socket.once('close', resolve));
  expect(socket.bytesRead).toBe(requestBytes);
});

it('a server sends 100 Continue when the handler begins to read the body', async () => {
  const { request, response, received } = await beginRequest('checkContinue', 'Expect: 100-continue\r\n');
  continueOnceRead(request, response);
  request.resume();
  await until('an answer', () => received() !== '');
  expect(received()).toBe('HTTP/1.1 100 Continue\r\n\r\n');
});
