// A runner for a test to kill. It starts a client program that ignores the end of its input, and prints the program's
// process id.
import { endpointOf } from '../environment/endpoint.ts';
import { programClient } from './program-client.ts';

const node = endpointOf({ id: 'n1', clientUrl: 'http://127.0.0.1:1' });
const client = programClient([
  'sh',
  '-c',
  'read -r op; echo "{\\"type\\":\\"ok\\",\\"value\\":$$}"; exec sleep 600',
]);
const connection = await client(node, { process: 0, nodes: [node], timeoutMs: 1000 });
const { value } = await connection.invoke({ f: 'read' }, new AbortController().signal);
process.stdout.write(`${JSON.stringify(value)}\n`);
