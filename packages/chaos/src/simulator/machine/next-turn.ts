import { MessageChannel } from 'node:worker_threads';

/** Resolves in a turn of the event loop of its own. Not by `setImmediate`, which may be a fake before this module loads. */
export function nextTurn(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.once('close', resolve);
    port1.on('message', () => port1.close());
    port2.postMessage(null);
  });
}
