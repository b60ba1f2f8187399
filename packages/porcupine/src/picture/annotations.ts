import { ArgumentError } from '../errors.ts';
import type { AnnotationData } from './data.ts';
import type { Clock } from './clock.ts';

/** Something that happened alongside the operations, such as a fault, a leader's term or a phase of the test. */
export interface Annotation {
  /** A few words, drawn where they fit. */
  readonly label: string;
  /** The kind of annotation: `fault`, `leader`, `note`, or any name that you choose. Each kind has its own colours. */
  readonly kind: string;
  /** A longer text for the tooltip. */
  readonly detail?: string;
  /** The name of the lane. Annotations that overlap in a lane are drawn one below the other. Default: the kind. */
  readonly lane?: string;
  /** If set, the annotation is drawn in the lane of this process instead of in an annotation lane. */
  readonly process?: number;
  /** When it began, in the same units as the calls and returns of the operations. */
  readonly from?: number;
  /** When it ended. Use the value of `from` for a single moment, and `Infinity` if it never ended. */
  readonly to?: number;
  /** When it began, in milliseconds since the start, as an alternative to `from`. Requires the option `time`. */
  readonly fromMs?: number;
  /** When it ended, in milliseconds since the start, as an alternative to `to`. */
  readonly toMs?: number;
}

/** @throws {ArgumentError} if an annotation has no valid position. */
export function encodeAnnotations(
  annotations: readonly Annotation[],
  clock: Clock | undefined,
): AnnotationData[] {
  return annotations.map((annotation) => {
    const from = place(annotation, annotation.from, annotation.fromMs, 'from', clock);
    const isMoment = annotation.to === undefined && annotation.toMs === undefined;
    const to = isMoment ? from : place(annotation, annotation.to, annotation.toMs, 'to', clock);
    if (!Number.isFinite(from) || !(from <= to)) {
      throw new ArgumentError(
        `expected annotation ${annotation.label} to end after it began, found ${from} to ${to}`,
      );
    }
    const { label, kind, detail = '', lane = kind, process = null } = annotation;
    return { label, kind, detail, lane, process, from, to: to === Infinity ? null : to };
  });
}

function place(
  { label }: Annotation,
  point: number | undefined,
  milliseconds: number | undefined,
  name: 'from' | 'to',
  clock: Clock | undefined,
): number {
  if (point !== undefined) return point;
  if (milliseconds === undefined)
    throw new ArgumentError(`expected annotation ${label} to have ${name} or ${name}Ms`);
  if (milliseconds === Infinity) return Infinity;
  if (clock === undefined) {
    throw new ArgumentError(
      `expected the option time, without which ${name}Ms of annotation ${label} means nothing`,
    );
  }
  return clock.pointAt(milliseconds);
}
