// The JavaScript heap as Node.js reports it. Other runtimes report nothing, so their heap is never considered full.

const MIB = 1024 * 1024;
/**
 * The assumed size of the young generation. V8 includes it in the heap limit, but surviving objects must fit into the
 * old generation.
 */
const YOUNG_GENERATION = 48 * MIB;

export interface HeapUse {
  /** Bytes of objects, garbage included. */
  readonly heap: number;
  /** Bytes of array buffers, which lie outside of the heap. */
  readonly external: number;
  /** V8 aborts the process when the live objects come near this many bytes. */
  readonly capacity: number;
}

const node = (globalThis as { readonly process?: Partial<NodeJS.Process> }).process;
let flaggedCapacity: number | undefined;
let collect: (() => void) | undefined;

export function measureHeap(): HeapUse {
  const statistics = node?.getBuiltinModule?.('node:v8').getHeapStatistics();
  if (statistics === undefined) return { heap: 0, external: 0, capacity: Infinity };
  const { used_heap_size: heap, external_memory: external, heap_size_limit: limit } = statistics;
  flaggedCapacity ??= readCapacityFlag();
  const capacity = Math.min(flaggedCapacity, Math.max(limit - YOUNG_GENERATION, limit / 4));
  return { heap, external, capacity };
}

/** Runs a full garbage collection, which is the only way to tell live objects from garbage. */
export function collectGarbage(): void {
  collect ??= exposeCollector();
  collect?.();
}

/**
 * Reads the flag `--max-old-space-size`. It is more exact than V8's heap limit, because the size of the young
 * generation differs between releases of Node.js.
 */
function readCapacityFlag(): number {
  const flags = [node?.env?.['NODE_OPTIONS'], ...(node?.execArgv ?? [])].join(' ');
  const megabytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  return megabytes > 0 ? megabytes * MIB : Infinity;
}

function exposeCollector(): (() => void) | undefined {
  const v8 = node?.getBuiltinModule?.('node:v8');
  if (globalThis.gc !== undefined) return () => void globalThis.gc?.();
  v8?.setFlagsFromString('--expose-gc');
  const found: unknown = node?.getBuiltinModule?.('node:vm').runInNewContext('globalThis.gc');
  v8?.setFlagsFromString('--no-expose-gc');
  return found as (() => void) | undefined;
}
