/** By its number, 1 for each mark that was reached. Instrumented code calls the functions of this file. */
const reached = new Uint8Array(65_536);
const leftOperands = new Array<unknown>(reached.length);

export function __reach(mark: number): void {
  reached[mark] = 1;
}

/** A condition has two marks: `mark` if it holds, and the next one if not. */
export function __branch(mark: number, condition: unknown): unknown {
  reached[condition ? mark : mark + 1] = 1;
  return condition;
}

export function __left(mark: number, operand: unknown): unknown {
  return (leftOperands[mark] = operand);
}

/** The mark of a comparison is reached at its boundary, where both operands are equal. */
export function __right(mark: number, operand: unknown): unknown {
  if (leftOperands[mark] === operand) reached[mark] = 1;
  return operand;
}

/** The numbers of the marks that were reached since the last call. */
export function takeReached(): readonly number[] {
  const marks: number[] = [];
  for (let mark = reached.indexOf(1); mark !== -1; mark = reached.indexOf(1, mark + 1)) marks.push(mark);
  reached.fill(0);
  return marks;
}
