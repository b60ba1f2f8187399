import { authorization } from './credentials.ts';

/** An error response of the server. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  readonly body: Readonly<Record<string, unknown>>;

  constructor(status: number, body: Readonly<Record<string, unknown>>) {
    super(typeof body['error'] === 'string' ? body['error'] : `the server answered with status ${status}`);
    this.status = status;
    this.code = typeof body['code'] === 'string' ? body['code'] : '';
    this.body = body;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The message of an error, with a capital letter and a full stop. */
export function sentenceOf(error: unknown): string {
  return messageOf(error)
    .replace(/^./, (first) => first.toUpperCase())
    .replace(/\.?$/, '.');
}

/** The connection failed, or the server hangs. */
export class NoAnswerError extends Error {
  constructor(options?: ErrorOptions) {
    super('the server does not answer', options);
  }
}

let waiting = new AbortController();

/** Makes all requests in flight fail with a {@link NoAnswerError}. */
export function abortRequests(): void {
  waiting.abort(new NoAnswerError());
  waiting = new AbortController();
}

/** Sends a request to the server. Paths are relative, so that the page also works under a proxy's path prefix. */
async function send(path: string, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers);
  const login = authorization();
  if (login !== null && !headers.has('authorization')) headers.set('authorization', login);
  if (typeof options.body === 'string') headers.set('content-type', 'application/json');
  // Ask the server to forward the request instead of redirecting it, because the page is not allowed to follow a
  // redirect to another origin.
  if (options.method !== undefined) headers.set('seaworthy-pass-on', 'true');
  const signal = AbortSignal.any([waiting.signal, ...(options.signal ? [options.signal] : [])]);
  // Without `omit`, a 401 would open the browser's own password dialog.
  const response = await fetch(path, { ...options, headers, signal, credentials: 'omit' }).catch(
    (cause: unknown) => {
      throw signal.aborted ? cause : new NoAnswerError({ cause });
    },
  );
  if (response.ok) return response;
  const body: unknown = await response.json().catch(() => ({}));
  throw new ApiError(response.status, (body ?? {}) as Readonly<Record<string, unknown>>);
}

export async function requestJson<Answer>(path: string, options: RequestInit = {}): Promise<Answer> {
  return (await (await send(path, options)).json()) as Answer;
}

/** Splits a stream of text at `separator`. */
export async function* piecesOf(
  texts: ReadableStream<string> | null,
  separator: string,
): AsyncGenerator<string, void, undefined> {
  const reader = texts?.getReader();
  let rest = '';
  for (let text = await reader?.read(); text?.done === false; text = await reader?.read()) {
    const pieces = `${rest}${text.value}`.split(separator);
    rest = pieces.pop() ?? '';
    yield* pieces.filter((piece) => piece !== '');
  }
}

/** The text of a streaming response. */
export async function textsOf(path: string, signal: AbortSignal): Promise<ReadableStream<string> | null> {
  const { body } = await send(path, { signal });
  return body?.pipeThrough(new TextDecoderStream()) ?? null;
}

/** The timeout for opening a WebSocket. */
const OPEN_MS = 3_000;

/** The messages of a WebSocket. Rejects if the WebSocket cannot be opened, which happens behind some proxies. */
async function listen(path: string, signal: AbortSignal): Promise<ReadableStream<string>> {
  const url = new URL(path, location.href);
  url.protocol = url.protocol.replace('http', 'ws');
  const socket = new WebSocket(url);
  const end = (): void => socket.close();
  signal.addEventListener('abort', end);
  const timeout = window.setTimeout(end, OPEN_MS);
  return await new Promise((resolve, reject) => {
    const texts = new ReadableStream<string>({
      start: (controller) => {
        socket.onmessage = ({ data }) => controller.enqueue(String(data));
        socket.onclose = () => {
          signal.removeEventListener('abort', end);
          window.clearTimeout(timeout);
          controller.close();
          reject(new Error('no WebSocket could be opened'));
        };
      },
    });
    socket.onopen = () => {
      window.clearTimeout(timeout);
      resolve(texts);
    };
  });
}

/** Streams JSON lines over a WebSocket, falling back to a streaming HTTP response. */
export async function* linesOf(path: string, signal: AbortSignal): AsyncGenerator<unknown, void, undefined> {
  const texts = await listen(path, signal).catch(() => textsOf(path, signal));
  for await (const line of piecesOf(texts, '\n')) yield JSON.parse(line) as unknown;
}
