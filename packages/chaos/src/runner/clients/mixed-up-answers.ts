import { ChaosError } from '../../errors.ts';

/** A client's mistake that also makes its earlier answers untrustworthy, so that they cannot prove a violation. */
export class MixedUpAnswers extends ChaosError {
  constructor(message: string) {
    super('bad_client', message);
  }
}
