import { expect, it } from 'vitest';

import { EventCounter } from './event-counter.mjs';

const field = (number, bytes) =>
  Buffer.concat([Buffer.of(number * 8 + 2, (bytes.length % 128) + 128, bytes.length >> 7), bytes]);

it('the event counter gives the same count wherever the stream is split', () => {
  // A header, a watch id, and two events whose contents look like further events.
  const event = field(11, Buffer.alloc(200, 11 * 8 + 2));
  const message = Buffer.concat([field(1, Buffer.alloc(20)), Buffer.of(2 * 8, 5), event, event]);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const bytes = Buffer.concat([prefix, message, Buffer.alloc(5), prefix, message]);
  for (let step = 1; step <= bytes.length; step++) {
    const counter = new EventCounter();
    for (let at = 0; at < bytes.length; at += step) counter.add(bytes, at, Math.min(bytes.length, at + step));
    expect([counter.events, counter.messages]).toEqual([4, 3]);
  }
});
