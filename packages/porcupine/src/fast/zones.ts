import { Slab } from '../slab.ts';
import { countUp, sortByKey } from './sort.ts';

/**
 * A *zone* is a group of operations that must take effect together, with no other zone in between. In zone `i`, the
 * earliest return is at `firstReturn[i]` and the latest call is at `lastCall[i]`. Zone `a` can come before zone `b` if
 * and only if no operation of `b` returns before an operation of `a` is called: `lastCall[a] <= firstReturn[b]`.
 */
export interface Zones {
  readonly firstReturn: Float64Array;
  readonly lastCall: Float64Array;
}

export type ZoneOrder =
  | { readonly order: Uint32Array }
  /** Two zones of which neither can come before the other. */
  | { readonly conflict: readonly [number, number] };

/**
 * Orders the zones, or finds two zones that conflict (Gibbons and Korach 1997). A *forward* zone lasts from its first
 * return to its last call. In a *backward* zone, all operations overlap at one point. Two forward zones must not
 * overlap, and a forward zone must not contain a backward zone.
 *
 * The zones are sorted by where they begin, with backward zones first. A zone can then conflict with an earlier zone
 * only by returning before that zone's last call, so it is enough to track the latest call so far.
 */
export function orderZones(zones: Zones, slab = slabFor(zones.firstReturn.length)): ZoneOrder {
  const { firstReturn, lastCall } = zones;
  const begin = slab.doubles(firstReturn.length);
  for (let i = 0; i < begin.length; i++) begin[i] = Math.min(firstReturn[i]!, lastCall[i]!);
  const order = sortByKey(begin, countUp(slab.positions(begin.length)));
  putBackwardFirst(order, begin, zones);
  let latest = -1;
  for (let i = 0; i < order.length; i++) {
    const zone = order[i]!;
    if (latest >= 0 && firstReturn[zone]! < lastCall[latest]!) return { conflict: [latest, zone] };
    if (latest < 0 || lastCall[zone]! > lastCall[latest]!) latest = zone;
  }
  return { order };
}

/** The number of slab words that {@link orderZones} needs. */
export function zonesWordsFor(zones: number): number {
  return zones * 3 + 1;
}

function slabFor(zones: number): Slab {
  return new Slab(new Int32Array(zonesWordsFor(zones)));
}

/** Among zones that begin at the same point, puts the backward zones first. */
function putBackwardFirst(order: Uint32Array, begin: Float64Array, { firstReturn, lastCall }: Zones): void {
  const isForward = (zone: number) => firstReturn[zone]! < lastCall[zone]!;
  let from = 0;
  for (let to = 1; to <= order.length; to++) {
    if (to < order.length && begin[order[to]!] === begin[order[from]!]) continue;
    if (to - from > 1) {
      const together = order.subarray(from, to);
      const forward = together.filter(isForward);
      together.set(together.filter((zone) => !isForward(zone)));
      together.set(forward, together.length - forward.length);
    }
    from = to;
  }
}
