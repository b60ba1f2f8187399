import { readFileSync } from 'node:fs';

/** V8's names for its own activities, which belong to no source file. */
const NATIVE = new Map([
  ['(garbage collector)', 'garbage collection'],
  ['(program)', 'system calls and native code'],
  ['(idle)', 'idle'],
]);
const ANONYMOUS = '(anonymous)';

/**
 * Returns the seconds spent on the main thread between `from` and `to`, by stage and by function. Both times are in ms
 * on V8's clock, which `now` in `timeline.mjs` also reads.
 */
export function readProfile(file, from, to) {
  const { nodes, samples, timeDeltas, startTime } = JSON.parse(readFileSync(file, 'utf8'));
  const frames = frameOfNodes(nodes);
  const stages = new Map();
  const functions = new Map();
  let at = startTime;
  for (const [position, id] of samples.entries()) {
    at += timeDeltas[position];
    // A sample accounts for the time until the next sample.
    const length = (timeDeltas[position + 1] ?? 0) / 1e6;
    if (at < from * 1000 || at > to * 1000 || length < 0) continue;
    const { stage, name } = frames.get(id);
    stages.set(stage, (stages.get(stage) ?? 0) + length);
    functions.set(name, (functions.get(name) ?? 0) + length);
  }
  return { stages, functions };
}

/**
 * Finds the stage and function name of each node in the call tree. Code without a source file is attributed to its
 * caller.
 */
function frameOfNodes(nodes) {
  const parents = new Map();
  for (const { id, children = [] } of nodes) for (const child of children) parents.set(child, id);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  return new Map(
    nodes.map((node) => {
      const { functionName, lineNumber } = node.callFrame;
      const native = NATIVE.get(functionName);
      if (native !== undefined) return [node.id, { stage: native, name: native }];
      let owner = node;
      while (owner.callFrame.url === '' && parents.has(owner.id)) owner = byId.get(parents.get(owner.id));
      const stage = stageOf(owner.callFrame.url);
      const place = node === owner ? `:${lineNumber + 1}` : '';
      return [
        node.id,
        { stage, name: `${functionName || ANONYMOUS} (${shortFile(owner.callFrame.url)}${place})` },
      ];
    }),
  );
}

/** Groups the modules of Node.js by topic. All other modules are counted together. */
const NODE_STAGES = new Map([
  ['buffer', 'node: buffers'],
  ['fs', 'node: files'],
  ['zlib', 'node: crc32'],
  ...['net', 'streams', 'stream_base_commons'].map((module) => [module, 'node: sockets']),
  ...['process', 'timers', 'async_hooks', 'fixed_queue', 'priority_queue'].map((module) => [
    module,
    'node: queues and timers',
  ]),
]);

/** The package, the folder and the rest of a path. Each of the server's APIs is a stage of its own. */
const OUR_MODULE = /packages\/([^/]+)\/dist\/(?:api\/)?(?:([^/]+)\/)?(.*)/;

/** `core: raft`, `ws`, `node: sockets`, and so on. */
function stageOf(url) {
  const [, ours, folder = 'top', file] = OUR_MODULE.exec(url) ?? [];
  if (ours !== undefined) return file.startsWith('snapshot') ? `${ours}: snapshots` : `${ours}: ${folder}`;
  const [, library] = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(url) ?? [];
  if (library !== undefined) return library;
  const [, module] = /^node:(?:internal\/)?([^/]+)/.exec(url) ?? [];
  if (module !== undefined) return NODE_STAGES.get(module) ?? 'node: other';
  return url.includes('/tools/') ? 'load program' : 'other';
}

function shortFile(url) {
  return url.replace(/^.*\/(packages|node_modules|tools)\//, '').replace('/dist/', '/') || 'native';
}
