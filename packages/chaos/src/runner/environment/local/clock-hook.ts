import { NativeClocks } from '../controls/clock/native-clocks.ts';
import type { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import type { NodeHook } from './node-hook.ts';
import { PreloadedClocks } from './preloaded-clocks.ts';
import type { ShimmedClocks } from './shimmed-clocks.ts';

export type LocalClocks = NativeClocks | PreloadedClocks | ShimmedClocks;

/**
 * Starts local nodes with libfaketime, or with the preloaded module that replaces it. While a node's monotonic clock is
 * shifted, it also starts that node in a time namespace.
 */
export function clockHook(clocks: LocalClocks, namespaces: TimeNamespaces): NodeHook {
  return {
    beforeStart: async (node) => {
      await clocks.prepare(node.host.id, () => node.command());
      await namespaces.beforeStart(node.host.id);
    },
    variables: ({ host }, own) => (clocks instanceof PreloadedClocks ? clocks.variables(host.id, own) : {}),
    wrapInside: ({ host }, argv) => {
      const faked = clocks instanceof NativeClocks ? clocks.wrap(host.id, argv) : argv;
      // A node's own user namespace must be entered last, because the network's namespaces cannot be entered from
      // inside it.
      return namespaces.isRoot ? faked : namespaces.wrap(host.id, faked);
    },
    wrapOutside: ({ host }, argv) => (namespaces.isRoot ? namespaces.wrap(host.id, argv) : argv),
    stop: async () => {
      if ('stop' in clocks) await clocks.stop();
    },
  };
}
