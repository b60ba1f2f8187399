// A node for the workload `broadcast`. It passes each new message on to its neighbours, once.
import { createInterface } from 'node:readline';

const messages = new Set();
let neighbours = [];

for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest: self, body } = JSON.parse(line);
  /** @type {(dest: string, fields: object) => void} */
  const send = (dest, fields) => console.log(JSON.stringify({ src: self, dest, body: fields }));
  if (body.type === 'topology') neighbours = body.topology[self];
  if (body.type === 'broadcast' && !messages.has(body.message)) {
    messages.add(body.message);
    for (const node of neighbours) if (node !== src) send(node, { type: 'broadcast', message: body.message });
  }
  const result = body.type === 'read' ? { messages: [...messages] } : {};
  if (body.msg_id !== undefined) send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...result });
}
