// Starts all three processes, until Ctrl-C.
import { fork } from 'node:child_process';

const children = ['a', 'b', 'c'].map((id) => {
  const child = fork(new URL('main.mjs', import.meta.url), [id]);
  console.log(`${id} is process ${child.pid}`);
  return child;
});
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => children.forEach((child) => child.kill()));
