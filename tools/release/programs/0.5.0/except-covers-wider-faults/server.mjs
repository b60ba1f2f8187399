// A register that appends each write to a journal, but never syncs it. It survives a kill, but not a power loss.
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [host, port] = process.argv.slice(2);
const values = new Map();

function apply({ f, key, value }) {
  const old = values.get(key) ?? null;
  if (f === 'write') values.set(key, value);
  return f === 'cas' ? old === value[0] && Boolean(values.set(key, value[1])) : old;
}

for (const line of readFileSync('journal', { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1))
  apply(JSON.parse(line));

createServer(async (request, response) => {
  const operation = await json(request).catch(() => ({ f: 'read' }));
  if (operation.f !== 'read') appendFileSync('journal', `${JSON.stringify(operation)}\n`);
  response.end(JSON.stringify(apply(operation)));
}).listen(Number(port), host);
