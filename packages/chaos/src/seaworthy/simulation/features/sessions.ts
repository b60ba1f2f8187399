import type { Host } from './host.ts';
import { headersOf, type Access } from './native-client.ts';

/**
 * Opens and closes a session over HTTP, because the client library does not expose its session ids. Null if
 * none was opened.
 */
export async function sampleSessionId(host: Host, access: Access): Promise<number | null> {
  const sessions = `${host.random.pick(access.endpoints)}/v1/sessions`;
  const send = (method: 'POST' | 'DELETE', url: string) =>
    host
      .within(access.attemptTimeoutMs, (signal) =>
        host.requestJson({ method, url }, headersOf(access), signal),
      )
      .catch(() => null);
  const answer = await send('POST', sessions);
  if (answer?.status !== 201) return null;
  const { session } = answer.body as { session: number };
  await send('DELETE', `${sessions}/${session}`);
  return session;
}
