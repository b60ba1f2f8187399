import { logIndex, term, type Message, type TransportHandler } from '@seaworthy/core';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Dialler } from '../connection/dialler.ts';
import { A, B, SocketWorld } from '../testing/socket-world.test.support.ts';

function handlerOf(heard: Message['type'][]): TransportHandler {
  return {
    onMessage: (_, { type }) => void heard.push(type),
    onSnapshotOffer: () => Promise.resolve(0),
    onSnapshot: () => Promise.resolve(),
    onUnreachable: () => undefined,
  };
}

it.each([
  { messageTypes: 17, expected: ['heartbeat-response'] },
  { messageTypes: 19, expected: ['early-commit', 'heartbeat-response'] },
])(
  'a peer that knows $messageTypes types of messages is sent no others',
  async ({ messageTypes, expected }) => {
    const world = new SocketWorld();
    onTestFinished(() => world.close());
    // oxlint-disable-next-line typescript/unbound-method -- it is called with its receiver
    const { introduce } = Dialler.prototype;
    using _ = vi.spyOn(Dialler.prototype, 'introduce').mockImplementation(async function (
      this: Dialler,
      ...args
    ) {
      return { ...(await introduce.apply(this, args)), messageTypes };
    });
    const heard: Message['type'][] = [];
    const a = await world.start(A, handlerOf([]));
    expect(a.canSend(B, 'early-commit')).toBe(false);
    await world.start(B, handlerOf(heard));
    await until('the link', () => a.links().some(({ peer, state }) => peer === B && state === 'open'));
    expect(a.canSend(B, 'early-commit')).toBe(expected.length > 1);
    a.send(B, { type: 'early-commit', term: term(1), index: logIndex(1) });
    a.send(B, { type: 'heartbeat-response', term: term(1), round: 0 });
    await until('the last message', () => heard.includes('heartbeat-response'));
    expect(heard).toEqual(expected);
  },
);
