// The program that the tests run in each bundler, browser and runtime. It is exposed as a global, because globals work
// in every bundle format.
import { connect } from '@seaworthy/client';

const codeOf = (promise) =>
  promise.then(
    () => 'ok',
    (error) => error.code ?? String(error),
  );

globalThis.useStore = async (options, name) => {
  const kv = await connect(options);
  const own = kv.scope(`app/${name}/`);
  const watch = own.watch({ prefix: 'key' });
  await watch.ready();
  await own.put('key', 'välue');
  const { value: event } = await watch[Symbol.asyncIterator]().next();
  // Send more data than the client allows a socket to buffer.
  const large = new Uint8Array(1_000_000).fill(7);
  await Promise.all(Array.from({ length: 10 }, () => own.put('large', large)));
  const lock = await own.lock('job');
  const isHeld = (await own.holderOf('job')) !== null;
  // This is how a compiler translates `await using`.
  await lock[Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]();
  const stranger = await connect({ ...options, token: 'wrong.token' });
  const result = {
    text: (await own.get('key')).text,
    watched: event.text,
    isLargeIntact: (await own.get('large')).value.filter((byte) => byte === 7).length === large.length,
    held: [isHeld, (await own.holderOf('job')) !== null],
    members: (await kv.members.list()).members.length,
    otherPrefix: await codeOf(kv.get('secret')),
    users: await codeOf(kv.access.users()),
    wrongToken: await codeOf(stranger.get('app/key')),
  };
  await Promise.all([kv.close(), stranger.close()]);
  return result;
};

globalThis.connect = connect;
