import type { NativeClocks } from '../controls/clock/native-clocks.ts';
import type { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import type { NodeHook } from './node-hook.ts';

/** Starts local nodes with libfaketime, and in a time namespace while their monotonic clock is shifted. */
export function clockHook(clocks: NativeClocks | undefined, namespaces: TimeNamespaces): NodeHook {
  return {
    beforeStart: async (node) => {
      await clocks?.prepare(node.host.id, () => node.command());
      await namespaces.beforeStart(node.host.id);
    },
    wrapInside: ({ host }, argv) => {
      const faked = clocks?.wrap(host.id, argv) ?? argv;
      // A user namespace of its own must come last: from there, those of the network cannot be entered.
      return namespaces.isRoot ? faked : namespaces.wrap(host.id, faked);
    },
    wrapOutside: ({ host }, argv) => (namespaces.isRoot ? namespaces.wrap(host.id, argv) : argv),
    stop: async () => await clocks?.stop(),
  };
}
