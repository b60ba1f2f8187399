// A server with a bug: it acknowledges its first five writes without applying them. The bug needs no fault, so timing cannot hide it.
// Later writes are correct, because further violations would keep a run INVALID whose runner drops the early ones.
// With the URL of another server, it only forwards to that one.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [host, port, upstream] = process.argv.slice(2);
const values = new Map();
const items = [];
let tickets = 0;
let writes = 0;

function apply({ f, key, value }) {
  if (f === 'read' || f === 'audit') return key ? (values.get(key) ?? null) : items;
  if (f === 'drain') return items.splice(0);
  if (++writes > 5) {
    if (f === 'ticket') tickets++;
    else if (f === 'write') values.set(key, value);
    else items.push(value);
  }
  return f === 'ticket' ? tickets : value;
}

function serve(operation) {
  appendFileSync('journal', `${JSON.stringify(operation)}\n`);
  return apply(operation);
}

async function forward(operation) {
  const response = await fetch(upstream, { method: 'POST', body: JSON.stringify(operation) });
  return await response.json();
}

if (existsSync('journal'))
  for (const line of readFileSync('journal', 'utf8').split('\n').slice(0, -1)) apply(JSON.parse(line));

createServer(async (request, response) => {
  try {
    response.end(JSON.stringify(await (upstream ? forward : serve)(await json(request))));
  } catch {
    response.destroy();
  }
}).listen(Number(port), host);
