/**
 * OpenSSL's error reasons for an answer that is not a TLS record. They differ between OpenSSL versions. If the failure
 * occurs during a write, Node.js gives only the code `EPROTO`, so the message must be matched instead.
 */
const NOT_TLS = /wrong[ _]version[ _]number|packet[ _]length[ _]too[ _]long/i;

/** Rewords the failure of a TLS handshake with a plaintext port. Returns any other error unchanged. */
export function explainTls(cause: Error): Error {
  if (!NOT_TLS.test(cause.message)) return cause;
  const message = 'this port does not use TLS; connect with http://, or start the server with --tls-dir';
  return Object.assign(new Error(message, { cause }), { code: (cause as NodeJS.ErrnoException).code });
}
