import type { IsolationResult } from '../isolation/result.ts';
import type { TransactionHistory } from '../isolation/transaction-history.ts';
import type { CheckResult, Verdict } from '../result.ts';
import type { PictureData } from './data.ts';
import { encodeIsolationPicture } from './encode-isolation.ts';
import type { IsolationPictureOptions } from './encode-isolation.ts';
import { encodePicture } from './encode.ts';
import type { PictureOptions, PictureSource } from './encode.ts';
import { escapeHtml, escapeJson } from './html.ts';
import { pageScript, pageScriptHash, pageStyle, pageStyleHash } from './page.generated.ts';
import { refuseUnknownOptions } from '../unknown-options.ts';

/**
 * Renders a checked history as one self-contained HTML page. The page has a lane for each process. It shows the
 * operations as intervals, the order that was found together with its states, and the operations that cannot be
 * ordered. The page loads no external resources, and its content security policy forbids them. Values from the history
 * are shown only as text.
 *
 * @param source the history that was checked, or its operations.
 * @throws {ArgumentError} for an annotation without a valid position.
 */
export function renderPicture<S, I, O>(
  source: PictureSource<I, O>,
  result: CheckResult<I, O>,
  options: PictureOptions<S, I, O>,
): string {
  refuseUnknownOptions('renderPicture', options, {
    model: true,
    title: true,
    annotations: true,
    time: true,
    inferences: true,
    timeLimit: true,
    memoryLimit: true,
  });
  const data = encodePicture(source, result, options);
  const sentences = data.partitions.flatMap(({ violation }) => violation?.sentence ?? []);
  return renderPage(data, sentences);
}

/**
 * Like {@link renderPicture}, but for a history of transactions. The page shows which isolation levels hold, each
 * anomaly with its cycle, and the transactions on a timeline. If there are more than 20,000 transactions, it includes
 * only those at the start, at the end, and around the anomalies.
 *
 * @param result what `checkIsolation` returned for this history.
 */
export function renderIsolationPicture(
  history: TransactionHistory,
  result: IsolationResult,
  options: IsolationPictureOptions = {},
): string {
  refuseUnknownOptions('renderIsolationPicture', options, { title: true });
  const data = encodeIsolationPicture(history, result, options);
  const { examples, forbidden, mistakes } = data.transactions!;
  const told = examples.slice(0, forbidden).flatMap((example) => [example, ...example.edges]);
  return renderPage(data, [...mistakes, ...told.map(({ sentence }) => sentence)]);
}

/** @param sentences the text that is shown if scripts are disabled. */
function renderPage(data: PictureData, sentences: readonly string[]): string {
  const title = escapeHtml(`${words[data.verdict]}: ${data.title}`);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<link rel="icon" href="${icons[data.verdict]}">
<style>${pageStyle}</style>
</head>
<body>
<main id="picture"></main>
<noscript><h1>${title}</h1>${sentences.map((sentence) => `<p>${escapeHtml(sentence)}</p>`).join('')}<p>The picture needs JavaScript.</p></noscript>
<script type="application/json" id="picture-data">${escapeJson(data)}</script>
<script>${pageScript}</script>
</body>
</html>
`;
}

const words: Readonly<Record<Verdict, string>> = { valid: 'Valid', invalid: 'Invalid', unknown: 'Unknown' };

/**
 * The content security policy. It allows only the page's own script and style, which are identified by their hashes.
 */
const policy = [
  `default-src 'none'`,
  `script-src '${pageScriptHash}'`,
  `style-src '${pageStyleHash}'`,
  `img-src data:`,
  `base-uri 'none'`,
  `form-action 'none'`,
].join('; ');

const icons: Readonly<Record<Verdict, string>> = {
  valid: dot('%23007a5e'),
  invalid: dot('%23c8401f'),
  unknown: dot('%238a6d1a'),
};

function dot(colour: string): string {
  return `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' r='7' fill='${colour}'/%3E%3C/svg%3E`;
}
