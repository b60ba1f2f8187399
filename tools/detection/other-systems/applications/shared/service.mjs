import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

const SHUTDOWN_MS = 3000;
const shutdownSteps = [];

export const log = (error) => console.error(error.message);

export const onShutdown = (step) => void shutdownSteps.push(step);

process.on('SIGTERM', async () => {
  // Limit the wait, because a shutdown step may hang on a dependency that is down.
  await Promise.race([Promise.allSettled(shutdownSteps.map((step) => step())), delay(SHUTDOWN_MS)]);
  process.exit();
});

/** Imitates a call to an external service that is safe to repeat. */
export const callOutside = (ms = 50) => delay(ms);

/** Answers `POST /NAME` with the result of the handler `NAME`, which is called with the request body. */
export function serve(handlers) {
  const server = createServer(async (request, response) => {
    const answer = (status, text) => {
      // A busy client would otherwise keep its connection open throughout the shutdown.
      response.writeHead(status, server.listening ? {} : { connection: 'close' }).end(text);
    };
    try {
      const result = await handlers[request.url.slice(1)](await json(request));
      answer(200, JSON.stringify(result ?? null));
    } catch (error) {
      answer(503, error.message);
    }
  }).listen(8080);
  onShutdown(() => new Promise((resolve) => server.close(resolve)));
}
