import { holdsOtherData, PICTURE_START } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../errors.ts';

/** How each kind of output begins. */
const STARTS = {
  visualization: PICTURE_START,
  'JUnit report': /^<\?xml [^>]*>\n<testsuites name="seaworthy-chaos">/,
  'Markdown summary': /^## Chaos runs\n/,
  trace: /^(?:\d+\.\d{3} [^\n]*\p{L}[^\n]*\n){2}/u,
} as const;

/** Throws `bad_arguments` if the file holds anything but earlier output of this kind. */
export function checkOutputFile(path: string | undefined, kind: keyof typeof STARTS): void {
  if (path !== undefined && holdsOtherData(path, STARTS[kind]))
    throw new ChaosError(
      'bad_arguments',
      `${path} exists and is not a ${kind} of seaworthy-chaos; choose another name, or delete it`,
    );
}
