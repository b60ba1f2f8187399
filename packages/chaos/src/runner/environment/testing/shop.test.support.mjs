// A service that stores sets, over HTTP. The role `db` stores the sets. The role `app` forwards requests to the address
// that was set with `/use/HOST:PORT`. After `/redirect/HOST:PORT`, it redirects its clients to that address instead.
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const [role, host, port] = process.argv.slice(2);
const rows = (key) =>
  readFileSync('rows', { encoding: 'utf8', flag: 'a+' })
    .split('\n')
    .map((line) => line.split('/').slice(1))
    .filter((row) => key === undefined || row[1] === key);

createServer(({ url }, response) => {
  const [, f, key] = url.split('/');
  if (role === 'db' && f === 'read') return response.end(JSON.stringify(rows(key).map((row) => row[2])));
  if (role === 'db' || f === 'use' || f === 'redirect') {
    appendFileSync('rows', `${url}\n`);
    return response.end('null');
  }
  const [[mode, address]] = rows();
  const location = `http://${address}${url}`;
  if (mode === 'redirect') return response.writeHead(307, { location }).end();
  fetch(location)
    .then((answer) => answer.text())
    .then(
      (text) => response.end(text),
      () => response.writeHead(502).end(),
    );
}).listen(Number(port), host);
