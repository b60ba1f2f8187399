import { createReadStream } from 'node:fs';
import { readFile, realpath, stat } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { extname, join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';

import { z } from 'zod';

import { escapeHtml } from '../runner/report/html.ts';
import { listRuns, RUN_FILES, RunFolder } from '../runner/run/storing/run-folder.ts';
import { formatInstant, fromFolderName } from '../util/temporal.ts';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.json': 'application/json',
  '.jsonl': 'text/plain; charset=utf-8',
  '.log': 'text/plain; charset=utf-8',
};

const HEADERS = {
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
  'referrer-policy': 'no-referrer',
};

const verdictOf = z.object({ verdict: z.enum(['valid', 'invalid', 'unknown']) });

/** A server of the runs of a store, for browsers on this computer. */
export function createStoreServer(store: string): Server {
  return createServer((request, response) => {
    answer(store, request, response).catch((error: unknown) => {
      if (!response.headersSent) refuse(response, 500, 'the server failed');
      response.destroy(error instanceof Error ? error : undefined);
    });
  });
}

async function answer(store: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD');
    refuse(response, 405, 'only GET and HEAD are served');
    return;
  }
  // Guards against DNS rebinding: a foreign page whose host name resolves to this computer must not read
  // runs.
  if (!isLocal(request.headers.host)) {
    refuse(response, 403, 'this server only accepts requests for localhost');
    return;
  }
  const segments = decode(request.url ?? '/');
  if (segments === undefined) refuse(response, 400, 'the path is not well-formed');
  else if (segments.length === 0) sendIndex(response, await renderIndex(store));
  else await sendFile(store, segments, request, response);
}

function isLocal(host: string | undefined): boolean {
  return /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host ?? '');
}

/** The parts of the path; undefined if any of them could lead out of the store. */
function decode(url: string): string[] | undefined {
  try {
    const path = url.split(/[?#]/, 1)[0] ?? '';
    const segments = path
      .split('/')
      .filter((segment) => segment !== '')
      .map(decodeURIComponent);
    const isSafe = segments.every((segment) => !/^\.|[/\\\0]/.test(segment));
    return isSafe ? segments : undefined;
  } catch {
    return undefined;
  }
}

async function sendFile(
  store: string,
  segments: readonly string[],
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = await locate(store, segments);
  if (path === undefined) {
    refuse(response, 404, 'not found');
    return;
  }
  if (path.isFolder) {
    const report = [...segments, RUN_FILES.report];
    // The list of runs shows what a folder without a report holds.
    const target = (await locate(store, report)) === undefined ? [] : report;
    response.writeHead(308, { ...HEADERS, location: `/${target.map(encodeURIComponent).join('/')}` });
    response.end();
    return;
  }
  const type = TYPES[extname(path.real)] ?? 'application/octet-stream';
  response.writeHead(200, { ...HEADERS, 'content-type': type, 'content-length': path.size });
  if (request.method === 'HEAD') response.end();
  else await pipeline(createReadStream(path.real, { end: Math.max(0, path.size - 1) }), response);
}

/** The file that the path leads to after following symbolic links, or undefined if it is outside the store. */
async function locate(
  store: string,
  segments: readonly string[],
): Promise<{ real: string; isFolder: boolean; size: number } | undefined> {
  try {
    const root = await realpath(store);
    const real = await realpath(join(root, ...segments));
    if (!real.startsWith(root + sep)) return undefined;
    const stats = await stat(real);
    if (!stats.isFile() && !stats.isDirectory()) return undefined;
    return { real, isFolder: stats.isDirectory(), size: stats.size };
  } catch {
    return undefined;
  }
}

async function renderIndex(store: string): Promise<string> {
  const rows = await Promise.all((await listRuns(store)).map(({ name, run }) => renderRun(store, name, run)));
  const body =
    rows.length === 0
      ? '<p>No runs yet. Start one with <code>seaworthy-chaos run</code>.</p>'
      : `<table><thead><tr><th>Run</th><th>Began</th><th>Verdict</th><th>Files</th></tr></thead><tbody>${rows.join('\n')}</tbody></table>`;
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>Runs</title><style>${STYLE}</style></head><body><h1>Runs</h1>${body}</body></html>\n`;
}

/** Links only to the files that exist. A run that did not start, or is still going on, has no report. */
async function renderRun(store: string, name: string, run: string): Promise<string> {
  const folder = new RunFolder(join(store, name, run));
  const link = async (file: string, text: string): Promise<string | undefined> => {
    const href = [name, run, ...file.split('/')].map(encodeURIComponent).join('/');
    const segments = decode(href);
    const isServed = segments !== undefined && (await locate(store, segments)) !== undefined;
    return isServed ? `<a href="${href}">${escapeHtml(text)}</a>` : undefined;
  };
  const report = await link(RUN_FILES.report, name);
  // A report has its own links to the logs.
  const logs = report === undefined ? await folder.logNames() : [];
  const files = await Promise.all([
    link(RUN_FILES.results, 'results'),
    link(RUN_FILES.history, 'history'),
    ...logs.map((node) => link(folder.logPath(node), `${node}.log`)),
  ]);
  const verdict = await readVerdict(folder.file('results'));
  const instant = fromFolderName(run);
  const cells = [
    report ?? escapeHtml(name),
    escapeHtml(instant === undefined ? run : formatInstant(instant)),
    verdict ?? 'not finished',
    files.filter((file) => file !== undefined).join(' '),
  ];
  return `<tr class="${verdict ?? 'none'}">${cells.map((cell) => `<td>${cell}</td>`).join('')}</tr>`;
}

const STYLE = `:root{color-scheme:light dark}body{font:16px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:60rem;padding:0 1rem}
table{border-collapse:collapse;width:100%}th,td{text-align:left;padding:.4rem .8rem;border-bottom:1px solid #8884}
.valid td:nth-child(3){color:#2a8c4a}.invalid td:nth-child(3){color:#c83232;font-weight:bold}.unknown td:nth-child(3){color:#a66a00}`;

async function readVerdict(path: string): Promise<string | undefined> {
  try {
    return verdictOf.parse(JSON.parse(await readFile(path, 'utf8'))).verdict;
  } catch {
    return undefined;
  }
}

function sendIndex(response: ServerResponse, html: string): void {
  response.writeHead(200, {
    ...HEADERS,
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': "default-src 'none'; style-src 'unsafe-inline'",
  });
  response.end(html);
}

function refuse(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${message}\n`);
}
