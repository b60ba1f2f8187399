// @ts-check
// A replicated set of tags, with a bug: a node acknowledges a tag although it could not hand it to the others.
import { createServer } from 'node:http';

const [index, ...urls] = process.argv.slice(2);
const own = new URL(urls[Number(index)]);
const others = urls.toSpliced(Number(index), 1);
const tags = new Set();

/** @param {string} tag */
async function replicate(tag) {
  const request = { method: 'POST', body: tag, signal: AbortSignal.timeout(300) };
  await Promise.allSettled(others.map((url) => fetch(new URL('/copy', url), request)));
}

createServer(async (request, response) => {
  if (request.method === 'GET') return response.end(JSON.stringify([...tags]));
  const tag = await request.toArray().then(
    (chunks) => chunks.join(''),
    () => undefined,
  );
  if (tag === undefined) return;
  tags.add(tag);
  if (request.url === '/tags') await replicate(tag);
  response.end();
}).listen(Number(own.port), own.hostname);
