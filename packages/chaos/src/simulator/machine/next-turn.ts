import { MessageChannel } from 'node:worker_threads';

/**
 * Resolves in a fresh turn of the event loop. It does not use `setImmediate`, which a test may have replaced with a
 * fake even before this module was loaded.
 */
export function nextTurn(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.once('close', resolve);
    port1.on('message', () => port1.close());
    port2.postMessage(null);
  });
}
