import { ChaosError } from '../../../errors.ts';
import { displayText } from '../../history/display-text.ts';

/**
 * Adds the node and the latest fault to an error about the client's answer. A client that worked until this fault may
 * only be passing on a wrong answer from the system.
 */
export function locateMisuse(error: unknown, node: string | undefined, fault: string | undefined): unknown {
  if (!(error instanceof ChaosError) || node === undefined || fault === undefined) return error;
  const where = `The answer came through ${node} after: ${displayText(fault)}`;
  const message = `${error.message}. ${where}. If the client only passed on what the system answered, the bug is in the system`;
  return new ChaosError(error.code, message, { cause: error });
}
