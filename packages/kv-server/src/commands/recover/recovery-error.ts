/** Recovery is impossible. The message tells the operator what to do instead. */
export class RecoveryError extends Error {
  override readonly name = 'Refusal';
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}
