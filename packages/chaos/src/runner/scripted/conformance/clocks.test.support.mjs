// Every way that is known for a Node.js program to read the wall clock.
import { execFileSync } from 'node:child_process';
import crypto from 'node:crypto';
import { once } from 'node:events';
import process from 'node:process';
import vm from 'node:vm';
import { Worker } from 'node:worker_threads';

/**
 * Returns milliseconds since 1970, keyed by the name of the clock. The source code of this function is also run in
 * other realms.
 */
function read() {
  const { Now } = globalThis.Temporal ?? {};
  const format = new Intl.DateTimeFormat('en-US', {
    dateStyle: 'short',
    timeStyle: 'long',
    timeZone: 'UTC',
    hourCycle: 'h23',
  });
  return {
    'Date.now': Date.now(),
    'new Date': new Date().getTime(),
    Date: Date.parse(Date()),
    format: Date.parse(format.format()),
    formatToParts: Date.parse(format.formatToParts().reduce((text, { value }) => text + value, '')),
    ...(Now && {
      instant: Now.instant().epochMilliseconds,
      zonedDateTimeISO: Now.zonedDateTimeISO().epochMilliseconds,
      plainDateTimeISO: Date.parse(`${Now.plainDateTimeISO('UTC')}Z`),
      'plainDateISO and plainTimeISO': Date.parse(`${Now.plainDateISO('UTC')}T${Now.plainTimeISO('UTC')}Z`),
    }),
  };
}

const READ = `(${read})()`;
const context = vm.createContext();

async function readInWorker(options) {
  const code = `require('worker_threads').parentPort.postMessage(${READ})`;
  return (await once(new Worker(code, { eval: true, ...options }), 'message'))[0];
}

export async function readWallClocks() {
  const inChild = `JSON.stringify({ ...${READ}, timeOrigin: performance.timeOrigin })`;
  const uuid = crypto.randomUUIDv7?.().replace('-', '');
  const realms = {
    'the main thread': { ...read(), ...(uuid && { randomUUIDv7: Number.parseInt(uuid.slice(0, 12), 16) }) },
    'an old context': vm.compileFunction(`return ${READ}`, [], { parsingContext: context })(),
    'a new context': vm.runInNewContext(READ),
    'a worker': await readInWorker({}),
    'a worker without variables': await readInWorker({ env: {} }),
    'a child process': JSON.parse(execFileSync(process.execPath, ['-p', inChild])),
  };
  return Object.entries(realms).flatMap(([realm, clocks]) =>
    Object.entries(clocks).map(([name, ms]) => [`${name} in ${realm}`, ms]),
  );
}
