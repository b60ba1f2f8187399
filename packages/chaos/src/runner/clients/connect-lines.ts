import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import { Child } from '../environment/process/child.ts';

/** A conversation in lines of text. */
export interface LineConnection {
  /** Sends `text` as it is, so it must include its line end. */
  write(text: string): void;
  /** The next line, without its end. Rejects with the cause once the other side has ended. */
  next(): Promise<string>;
  close(): void;
}

interface Transport {
  readonly input: Readable;
  readonly output: Writable;
  /** Resolves with the cause when the other side has ended. */
  readonly ended: Promise<Error>;
  close(): void;
}

/**
 * Connects to a text protocol, so that a client needs no driver: to a TCP port, or to the standard streams of a
 * program such as `psql`. The connection closes when `signal` is aborted.
 */
export async function connectLines(
  target: { readonly host: string; readonly port: number } | readonly string[],
  signal?: AbortSignal,
): Promise<LineConnection> {
  signal?.throwIfAborted();
  const transport = await ('host' in target ? openSocket(target, signal) : startProgram(target, signal));
  const reader = createInterface({ input: transport.input, crlfDelay: Infinity });
  const lines = reader[Symbol.asyncIterator]();
  // A destroyed stream emits no `end`, for which the reader would wait forever.
  transport.input.once('close', () => reader.close());
  reader.on('error', () => undefined);
  return {
    write: (text) => void transport.output.write(text),
    next: async () => {
      const line = await lines.next();
      if (line.done === true) throw await transport.ended;
      return line.value;
    },
    close: () => transport.close(),
  };
}

async function openSocket(
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal | undefined,
): Promise<Transport> {
  const socket = connect({ host, port, noDelay: true, ...(signal && { signal }) });
  const ended = new Promise<Error>((resolve) => {
    socket.on('error', resolve).once('close', () => resolve(new Error('the connection was closed')));
  });
  await once(socket, 'connect');
  return { input: socket, output: socket, ended, close: () => void socket.destroy() };
}

async function startProgram(argv: readonly string[], signal: AbortSignal | undefined): Promise<Transport> {
  const child = new Child(argv, { signal, detached: false, stderrLength: 500 });
  const ended = child.ended.then(({ error }) => error ?? new Error(child.stderr || `${argv[0]} has ended`));
  await once(child.process, 'spawn');
  const { stdout, stdin } = child.process;
  return { input: stdout as Readable, output: stdin as Writable, ended, close: () => child.kill() };
}
