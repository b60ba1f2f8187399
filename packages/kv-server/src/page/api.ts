import { signal } from '@preact/signals';

/** What a server answers that refuses. */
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

/** What the user logged in with. It is kept nowhere else, so it is gone with the page. */
let authorization: string | null = null;
/** Whether the server wants to know who asks. */
export const needsLogin = signal(false);

export function logIn(user: string, password: string): void {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  authorization = `Basic ${btoa(String.fromCharCode(...bytes))}`;
  needsLogin.value = false;
}

/** Paths are relative, so that the page works behind a prefix. */
export async function send(path: string, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers(options.headers);
  if (authorization !== null) headers.set('authorization', authorization);
  if (typeof options.body === 'string') headers.set('content-type', 'application/json');
  // A browser would follow a redirection to another server, which the page may not talk to.
  if (options.method !== undefined) headers.set('seaworthy-pass-on', 'true');
  // Otherwise the browser would ask for a password itself, in a window of its own.
  const response = await fetch(path, { ...options, headers, credentials: 'omit' });
  if (response.ok) return response;
  if (response.status === 401) needsLogin.value = true;
  const body: unknown = await response.json().catch(() => ({}));
  throw new ApiError(response.status, (body ?? {}) as Readonly<Record<string, unknown>>);
}

export async function requestJson<Answer>(path: string, options: RequestInit = {}): Promise<Answer> {
  return (await (await send(path, options)).json()) as Answer;
}

/** What stands between separators, as it comes. */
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

/** The text of an answer that goes on and on. */
export async function textsOf(path: string, signal: AbortSignal): Promise<ReadableStream<string> | null> {
  const { body } = await send(path, { signal });
  return body?.pipeThrough(new TextDecoderStream()) ?? null;
}

/** So long a WebSocket may take to open. */
const OPEN_MS = 3_000;

/** What comes over a WebSocket. Rejects where none opens, as behind some proxies. */
async function listen(path: string, signal: AbortSignal): Promise<ReadableStream<string>> {
  const url = new URL(path, location.href);
  url.protocol = url.protocol.replace('http', 'ws');
  const socket = new WebSocket(url);
  const end = (): void => socket.close();
  signal.addEventListener('abort', end);
  const patience = window.setTimeout(end, OPEN_MS);
  return await new Promise((resolve, reject) => {
    const texts = new ReadableStream<string>({
      start: (controller) => {
        socket.onmessage = ({ data }) => controller.enqueue(String(data));
        socket.onclose = () => {
          signal.removeEventListener('abort', end);
          window.clearTimeout(patience);
          controller.close();
          reject(new Error('no WebSocket could be opened'));
        };
      },
    });
    socket.onopen = () => {
      window.clearTimeout(patience);
      resolve(texts);
    };
  });
}

/** Lines of JSON as they come: over a WebSocket, or where that is not possible, as an answer that goes on. */
export async function* linesOf(path: string, signal: AbortSignal): AsyncGenerator<unknown, void, undefined> {
  const texts = await listen(path, signal).catch(() => textsOf(path, signal));
  for await (const line of piecesOf(texts, '\n')) yield JSON.parse(line) as unknown;
}
