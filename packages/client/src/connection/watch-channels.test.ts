import { expect, it, vi } from 'vitest';

import type { Channel } from './channel.ts';
import type { WatchCall } from './watch-call.ts';
import { WatchChannels } from './watch-channels.ts';

it('a watch channel has only one heartbeat open, however many watches are started one after another', async () => {
  const heartbeat = vi.fn(() => new Promise(() => undefined));
  const channel = { submit: vi.fn(), endWatch: vi.fn() } as unknown as Channel;
  const channels = new WatchChannels({ create: () => channel, heartbeat });
  for (let count = 0; count < 5; count++)
    await channels.begin(() => ({ promise: Promise.resolve() }) as WatchCall).promise;
  expect(heartbeat).toHaveBeenCalledOnce();
});
