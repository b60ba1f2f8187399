/** @internal The bundled script and style of a page, with their hashes. */
export interface PageParts {
  readonly pageScript: string;
  readonly pageScriptHash: string;
  readonly pageStyle: string;
  readonly pageStyleHash: string;
}

/**
 * @internal A self-contained page. Its content security policy allows only its own script, and connections
 * only to its own server.
 */
export function livePage({ pageScript, pageScriptHash, pageStyle, pageStyleHash }: PageParts): {
  readonly html: string;
  readonly headers: Readonly<Record<string, string>>;
} {
  const policy = [
    "default-src 'none'",
    `script-src '${pageScriptHash}'`,
    `style-src '${pageStyleHash}'`,
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Seaworthy</title>
<link rel="icon" href="data:,">
<style>${pageStyle}</style>
</head>
<body>
<noscript>This page needs JavaScript. The commands seaworthy status and seaworthy member list show the same information.</noscript>
<script>${pageScript}</script>
</body>
</html>
`;
  return {
    html,
    headers: {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': policy,
      'cache-control': 'no-cache',
      'referrer-policy': 'no-referrer',
      'x-content-type-options': 'nosniff',
    },
  };
}
