// A store that keeps everything in the memory of its first node. The other nodes forward requests to it.
import { createServer } from 'node:http';

const [id, clients, peers, first] = process.argv.slice(2);
const isFirst = id === 'n1';
const values = new Map();

/** @param {{ f: string, key: string, value?: unknown, expected?: unknown }} operation */
function apply({ f, key, value, expected }) {
  const current = values.get(key) ?? null;
  if (f === 'get') return current;
  if (f === 'cas' && current !== expected) return false;
  values.set(key, value);
  return true;
}

/** @param {string} body */
async function forward(body) {
  const response = await fetch(`http://${first}`, { method: 'POST', body });
  return await response.json();
}

/** @type {(address: string, answer: (url: string | undefined, body: string) => unknown) => void} */
function listen(address, answer) {
  const server = createServer(async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    try {
      response.end(JSON.stringify(await answer(request.url, body)));
    } catch (error) {
      response.writeHead(502).end(String(error));
    }
  });
  const [host, port] = address.split(':');
  server.listen(Number(port), host);
}

listen(peers, (_, body) => apply(JSON.parse(body)));
listen(clients, (url, body) => {
  if (url === '/status') return { node: id, role: isFirst ? 'leader' : 'follower', term: 1 };
  return isFirst ? apply(JSON.parse(body)) : forward(body);
});
