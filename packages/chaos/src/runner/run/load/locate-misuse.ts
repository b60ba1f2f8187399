import { ChaosError } from '../../../errors.ts';
import { displayText } from '../../history/display-text.ts';

/** A client that has worked until this fault came may only be passing on a wrong answer of the system. */
export function locateMisuse(error: unknown, node: string | undefined, fault: string | undefined): unknown {
  if (!(error instanceof ChaosError) || node === undefined || fault === undefined) return error;
  const where = `The answer came through ${node} after: ${displayText(fault)}`;
  const message = `${error.message}. ${where}. If the client only passed on what the system answered, the bug is in the system`;
  return new ChaosError(error.code, message, { cause: error });
}
