// This module is preloaded into a server. It listens on the socket that its own URL names, and accepts one request per
// connection.
import { openSync, readSync } from 'node:fs';
import { createServer } from 'node:net';
import { isMainThread } from 'node:worker_threads';

/**
 * The sampling interval. The time for which the event loop is blocked may be overestimated by this much. Sampling more
 * often would add too much CPU time.
 */
const SAMPLE_MS = 5;
/** The event loop is never idle during background work, so that work is over once the loop has been idle this long. */
const IDLE_MS = 10;
const schedstat = openSync('/proc/thread-self/schedstat');
const buffer = Buffer.alloc(64);

/** The CPU time of the main thread, which is not affected by other processes. It is accurate to one kernel tick. */
function cpuMs() {
  return parseInt(buffer.toString('latin1', 0, readSync(schedstat, buffer, 0, buffer.length, 0))) / 1e6;
}

/**
 * Measures until the client has closed its side of the socket and the server is idle. It answers with the longest time
 * for which the event loop was blocked.
 */
function measureHolds(socket) {
  let [last, longest, endsAtIdle] = [cpuMs(), 0, Infinity];
  const timer = setInterval(() => {
    const now = cpuMs();
    [last, longest] = [now, Math.max(longest, now - last)];
    if (performance.nodeTiming.idleTime < endsAtIdle) return;
    clearInterval(timer);
    socket.end(String(longest));
  }, SAMPLE_MS);
  socket.once('end', () => (endsAtIdle = performance.nodeTiming.idleTime + IDLE_MS));
  socket.write('ready');
}

function skipTime(socket, ms) {
  const now = performance.now.bind(performance);
  performance.now = () => now() + ms;
  socket.end('done');
}

function serve(socket) {
  socket.on('data', (request) => {
    const { skipMs } = JSON.parse(request);
    if (skipMs === undefined) measureHolds(socket);
    else skipTime(socket, skipMs);
  });
}

const name = new URL(import.meta.url).search.slice(1);
if (isMainThread) createServer({ allowHalfOpen: true }, serve).listen(`\0${name}`).unref();
