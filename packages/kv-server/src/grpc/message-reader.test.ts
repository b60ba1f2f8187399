import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { RequestMemory } from '../service/request-memory.ts';
import { MessageReader } from './message-reader.ts';

it('takes no memory for a message behind the one that ended its call', () => {
  const memory = new RequestMemory(new VirtualClock(), 1_048_576);
  const close = (): void => reader.close();
  const reader: MessageReader = new MessageReader(memory, false, close, close);
  reader.add(Buffer.of(0, 0, 0, 0, 0, 0, 0, 1, 0, 0));
  expect(memory.taken).toBe(0);
});
