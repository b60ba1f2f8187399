import { ChaosError } from '../../../errors.ts';
import { displayText } from '../../history/display-text.ts';

/** A client that has worked until this fault came may only be passing on a wrong answer of the system. */
export function locateMisuse(error: unknown, node: string | undefined, fault: string | undefined): unknown {
  if (!(error instanceof ChaosError) || node === undefined || fault === undefined) return error;
  const where = `It came through ${node} after: ${displayText(fault)}`;
  const message = `${error.message}. ${where}. If the client only passed it on, the system is at fault`;
  return new ChaosError(error.code, message, { cause: error });
}
