import ts from 'typescript';

import type { Change, Rule } from './mutant.ts';
import { acts, areApart } from './steps.ts';
import { onlyLogs } from './words.ts';

/** What a rule does to a node. */
export type Edit = Omit<Change, 'place'>;

const MAX_WORDS = 110;

const SWAPPED: ReadonlyMap<ts.SyntaxKind, readonly [Rule, string]> = new Map([
  [ts.SyntaxKind.AmpersandAmpersandToken, ['condition', '||']],
  [ts.SyntaxKind.BarBarToken, ['condition', '&&']],
  [ts.SyntaxKind.LessThanToken, ['bound', '<=']],
  [ts.SyntaxKind.LessThanEqualsToken, ['bound', '<']],
  [ts.SyntaxKind.GreaterThanToken, ['bound', '>=']],
  [ts.SyntaxKind.GreaterThanEqualsToken, ['bound', '>']],
]);

/** Every change that the rules know for this node itself, without those within it. */
export function editsOf(node: ts.Node): readonly Edit[] {
  const edits: Edit[] = [];
  const condition = conditionOf(node);
  if (condition !== undefined) edits.push(negate(condition));
  if (ts.isBinaryExpression(node)) edits.push(...changeOperator(node));
  if (ts.isCallExpression(node)) edits.push(...changeExtreme(node));
  if (ts.isBlock(node) || ts.isCaseOrDefaultClause(node)) edits.push(...changeOrder(node.statements));
  if ((ts.isExpressionStatement(node) && !onlyLogs(node)) || isGuard(node)) edits.push(leaveOut(node));
  if (ts.isCaseClause(node) && doesSomething(node)) edits.push(emptyCase(node));
  return edits;
}

function conditionOf(node: ts.Node): ts.Expression | undefined {
  if (ts.isConditionalExpression(node) || ts.isForStatement(node)) return node.condition;
  if (!ts.isIfStatement(node) && !ts.isWhileStatement(node) && !ts.isDoStatement(node)) return undefined;
  return node.expression.kind === ts.SyntaxKind.TrueKeyword ? undefined : node.expression;
}

function negate(condition: ts.Expression): Edit {
  return replace('condition', condition, opposite(condition), `negated: ${inOneLine(condition)}`);
}

function opposite(condition: ts.Expression): string {
  const text = condition.getText();
  if (ts.isPrefixUnaryExpression(condition) && condition.operator === ts.SyntaxKind.ExclamationToken)
    return condition.operand.getText();
  return `!(${text})`;
}

function changeOperator(node: ts.BinaryExpression): Edit[] {
  const { operatorToken, left, right } = node;
  const swapped = SWAPPED.get(operatorToken.kind);
  if (swapped !== undefined) {
    const [rule, operator] = swapped;
    const what = `${operator} for ${operatorToken.getText()}: ${inOneLine(node)}`;
    return [replace(rule, operatorToken, operator, what)];
  }
  const isStep = [ts.SyntaxKind.PlusToken, ts.SyntaxKind.MinusToken].includes(operatorToken.kind);
  if (!isStep || right.getText() !== '1') return [];
  return [replace('bound', node, left.getText(), `without ${operatorToken.getText()} 1: ${inOneLine(node)}`)];
}

function changeExtreme({ expression }: ts.CallExpression): Edit[] {
  const other = { 'Math.min': 'Math.max', 'Math.max': 'Math.min' }[expression.getText()];
  if (other === undefined) return [];
  return [replace('bound', expression, other, `${other} for ${inOneLine(expression.parent)}`)];
}

function changeOrder(statements: readonly ts.Statement[]): Edit[] {
  return statements.flatMap((second, position) => {
    const first = statements[position - 1];
    if (first === undefined || !acts(first) || !acts(second)) return [];
    if (first.getText() === second.getText() || areApart(first.expression, second.expression)) return [];
    const between = second.getFullText().slice(0, second.getLeadingTriviaWidth());
    const text = second.getText() + between + first.getText();
    const what = `later: ${inOneLine(first, MAX_WORDS / 2)} than ${inOneLine(second, MAX_WORDS / 2)}`;
    return [{ rule: 'order', start: first.getStart(), end: second.getEnd(), text, what }];
  });
}

/** Whether a node is a guard clause: an `if` without `else` that returns, throws or continues. */
function isGuard(node: ts.Node): node is ts.IfStatement {
  if (!ts.isIfStatement(node) || node.elseStatement !== undefined) return false;
  const { thenStatement: then } = node;
  const last = ts.isBlock(then) ? then.statements.at(-1) : then;
  return (
    last !== undefined &&
    (ts.isReturnStatement(last) || ts.isThrowStatement(last) || ts.isContinueStatement(last))
  );
}

function leaveOut(statement: ts.Statement): Edit {
  return replace('forgotten', statement, '{}', `left out: ${inOneLine(statement)}`);
}

function doesSomething({ statements }: ts.CaseClause): boolean {
  return statements.some((statement) => !ts.isBreakStatement(statement));
}

function emptyCase(clause: ts.CaseClause): Edit {
  const text = `case ${clause.expression.getText()}: break;`;
  return replace('forgotten', clause, text, `does nothing: ${inOneLine(clause)}`);
}

function replace(rule: Rule, node: ts.Node, text: string, what: string): Edit {
  return { rule, start: node.getStart(), end: node.getEnd(), text, what };
}

function inOneLine(node: ts.Node, max: number = MAX_WORDS): string {
  const line = node.getText().replaceAll(/\s+/g, ' ');
  return line.length <= max ? line : `${line.slice(0, max - 1)}…`;
}
