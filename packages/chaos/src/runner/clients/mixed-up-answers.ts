import { ChaosError } from '../../errors.ts';

/** A mistake of a client after which its earlier answers cannot be trusted either, so that they prove no violation. */
export class MixedUpAnswers extends ChaosError {
  constructor(message: string) {
    super('bad_client', message);
  }
}
