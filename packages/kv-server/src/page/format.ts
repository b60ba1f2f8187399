/** Formats a time of day, with milliseconds if `isExact` is set. */
export function timeOfDay(at: number, isExact = false): string {
  const text = new Date(at).toTimeString().slice(0, 8);
  return isExact ? `${text}.${String(Math.floor(at) % 1_000).padStart(3, '0')}` : text;
}

/** Formats a duration, rounded to seconds, minutes or hours. */
export function ago(milliseconds: number): string {
  const seconds = Math.max(0, Math.round(milliseconds / 1_000));
  if (seconds < 90) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 90 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}

export function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB'];
  let value = bytes;
  let unit = 0;
  for (; value >= 1_024 && unit < units.length - 1; unit++) value /= 1_024;
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit]}`;
}
