import { count } from '@seaworthy/porcupine/page';

/** A tenth is shown only below ten. */
function rounded(value: number): string {
  return count(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));
}

export function perSecond(rate: number): string {
  return `${rounded(rate)}/s`;
}

export function milliseconds(ms: number): string {
  return `${rounded(ms)} ms`;
}

/** The largest unit of which `bytes` is at least one, and its size. */
export function byteUnitOf(bytes: number): readonly [name: string, factor: number] {
  if (bytes >= 2 ** 30) return ['GiB', 2 ** 30];
  return bytes >= 2 ** 20 ? ['MiB', 2 ** 20] : ['KiB', 2 ** 10];
}
