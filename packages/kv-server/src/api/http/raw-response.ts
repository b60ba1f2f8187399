import { STATUS_CODES } from 'node:http';

import type { HttpError } from './http-error.ts';

/**
 * Serializes an error as a raw HTTP response, for a socket that has no `ServerResponse`. The response
 * announces that the connection closes.
 */
export function rawResponse(error: HttpError): string {
  const body = JSON.stringify(error.body);
  const headers = {
    connection: 'close',
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    ...error.headers,
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}\r\n${lines.join('')}\r\n${body}`;
}
