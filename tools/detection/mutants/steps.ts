import ts from 'typescript';

import { onlyLogs } from './words.ts';

/** Calls without side effects. */
const PURE_CALLS = /\.(slice|subarray|has|monotonicNow|max|min)$/;
/** Calls that change a collection, and nothing else. */
const UPDATES = new Set(['push', 'unshift', 'set', 'add', 'delete', 'clear']);
/** Calls that write at a given offset of a buffer. */
const PUTS = /^((\w+)\.)?write(UInt|Uint|Float|PositionAt|Text)\w*$/;

/** Whether a statement's order may matter: a call or an assignment. */
export function acts(statement: ts.Statement): statement is ts.ExpressionStatement {
  if (!ts.isExpressionStatement(statement) || onlyLogs(statement)) return false;
  const { expression } = statement;
  const action = ts.isVoidExpression(expression) ? expression.expression : expression;
  return ts.isCallExpression(action) || ts.isAwaitExpression(action) || targetOf(action) !== undefined;
}

/**
 * Whether two statements commute: both are assignments or collection updates, and neither uses what the other
 * changes; or both write to different offsets of a buffer.
 */
export function areApart(first: ts.Expression, second: ts.Expression): boolean {
  if (puts(first) && puts(second)) return true;
  const [one, other] = [targetOf(first), targetOf(second)];
  if (one === undefined || other === undefined || valuesOf(first).some(calls) || valuesOf(second).some(calls))
    return false;
  return !mentions(second, one.getText()) && !mentions(first, other.getText());
}

function valuesOf(node: ts.Expression): readonly ts.Node[] {
  return ts.isCallExpression(node) ? node.arguments : [node];
}

/** What an assignment, or the update of a collection, changes. */
function targetOf(node: ts.Expression): ts.Expression | undefined {
  if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression))
    return UPDATES.has(node.expression.name.text) ? node.expression.expression : undefined;
  if (ts.isPostfixUnaryExpression(node)) return node.operand;
  if (ts.isPrefixUnaryExpression(node)) return isStep(node.operator) ? node.operand : undefined;
  return ts.isBinaryExpression(node) && isAssignment(node.operatorToken.kind) ? node.left : undefined;
}

function isAssignment(operator: ts.SyntaxKind): boolean {
  return operator >= ts.SyntaxKind.FirstAssignment && operator <= ts.SyntaxKind.LastAssignment;
}

function isStep(operator: ts.SyntaxKind): boolean {
  return operator === ts.SyntaxKind.PlusPlusToken || operator === ts.SyntaxKind.MinusMinusToken;
}

/** Whether an expression may have side effects. */
function calls(node: ts.Node): boolean {
  if (ts.isFunctionLike(node)) return false;
  if (ts.isAwaitExpression(node)) return true;
  if (ts.isCallExpression(node) && !PURE_CALLS.test(node.expression.getText())) return true;
  return ts.forEachChild(node, calls) === true;
}

/** Whether a call writes to a buffer, and not what was computed from that buffer. */
function puts(node: ts.Expression): boolean {
  if (!ts.isCallExpression(node)) return false;
  const callee = PUTS.exec(node.expression.getText());
  if (callee === null) return false;
  const buffer = callee[2] ?? node.arguments[0]?.getText() ?? '';
  return !node.arguments.some((argument) => argument.getText() !== buffer && mentions(argument, buffer));
}

function mentions(node: ts.Node, text: string): boolean {
  return node.getText() === text || ts.forEachChild(node, (child) => mentions(child, text)) === true;
}
