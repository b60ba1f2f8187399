import { count } from '@seaworthy/porcupine/page';

/** Rounds a number. Values below ten keep one decimal place. */
function rounded(value: number): string {
  return count(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));
}

export function perSecond(rate: number): string {
  return `${rounded(rate)}/s`;
}

export function milliseconds(ms: number): string {
  return `${rounded(ms)} ms`;
}

/** The name and size of the largest unit that is not larger than `bytes`. The smallest unit is KiB. */
export function byteUnitOf(bytes: number): readonly [name: string, factor: number] {
  if (bytes >= 2 ** 30) return ['GiB', 2 ** 30];
  return bytes >= 2 ** 20 ? ['MiB', 2 ** 20] : ['KiB', 2 ** 10];
}
