// Reads and judges a file of transactions in this fresh process, then times JSON.parse of its lines. Prints JSON.
import { createReadStream } from 'node:fs';

import { checkIsolation, readTransactionStream } from '../../../packages/porcupine/dist/index.js';

const { file, model } = JSON.parse(process.argv[2]);

async function judge() {
  const begin = performance.now();
  const history = await readTransactionStream(createReadStream(file), { model });
  const read = performance.now();
  const { verdict, proved, holds, anomalies, stats } = checkIsolation(history, 'strict-serializable');
  const times = { readMs: read - begin, checkMs: performance.now() - read };
  return { ...times, verdict, proved, holds, anomalies: anomalies.map(({ type }) => type), ok: stats.ok };
}

/** Times only the calls of `JSON.parse`, not the reading and splitting of the file. */
async function parse() {
  let ms = 0;
  let rest = '';
  for await (const chunk of createReadStream(file, 'utf8')) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop();
    const begin = performance.now();
    for (const line of lines) JSON.parse(line);
    ms += performance.now() - begin;
  }
  return ms;
}

// Parsing comes first, so that it does not pay for collecting the checker's garbage. It keeps nothing in memory.
const parseMs = await parse();
const judged = await judge();
console.log(JSON.stringify({ ...judged, parseMs, peakMib: process.resourceUsage().maxRSS / 1024 }));
