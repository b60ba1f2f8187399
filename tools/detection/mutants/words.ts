import ts from 'typescript';

/** Logging calls and assertions. Removing them is unobservable in correct code, so they are not mutated. */
const LOGGING = /^#?(on)?(warn|warning|log|debug|info|trace|invariant)$/i;
const DOCUMENTS = new Set(['description', 'summary', 'help']);

/** Whether a node only affects the wording of a message, or is an assertion. */
export function onlyAffectsMessages(node: ts.Node): boolean {
  for (let inner = node; !ts.isSourceFile(inner); inner = inner.parent)
    if (isAboutMessages(inner)) return true;
  return false;
}

function isAboutMessages(node: ts.Node): boolean {
  if (ts.isTemplateExpression(node)) return isProse(node);
  if (ts.isBinaryExpression(node)) return isSum(node) && (isProse(node.left) || isProse(node.right));
  if (ts.isConditionalExpression(node)) return isProse(node.whenTrue) || isProse(node.whenFalse);
  if (ts.isCallExpression(node)) return logsOrAsserts(node);
  if (ts.isIfStatement(node)) return node.elseStatement === undefined && onlyLogs(node.thenStatement);
  if (ts.isPropertyAssignment(node)) return DOCUMENTS.has(node.name.getText());
  if (!isFunctionLike(node) || node.body === undefined) return false;
  return (givesString(node) && isMessageFunction(node.body)) || (node.name !== undefined && logs(node.name));
}

function logsOrAsserts({ expression }: ts.CallExpression): boolean {
  return logs(ts.isPropertyAccessExpression(expression) ? expression.name : expression);
}

function logs(name: ts.Node): boolean {
  return LOGGING.test(name.getText());
}

/** Whether a statement does nothing but write log lines, or check what cannot happen. */
export function onlyLogs(statement: ts.Statement): boolean {
  if (ts.isBlock(statement)) return statement.statements.length > 0 && statement.statements.every(onlyLogs);
  return (
    ts.isExpressionStatement(statement) &&
    ts.isCallExpression(statement.expression) &&
    logsOrAsserts(statement.expression)
  );
}

function isSum({ operatorToken }: ts.BinaryExpression): boolean {
  return operatorToken.kind === ts.SyntaxKind.PlusToken;
}

/** Whether an expression is a text with more than one word. */
function isProse(node: ts.Node): boolean {
  if (ts.isParenthesizedExpression(node)) return isProse(node.expression);
  if (ts.isConditionalExpression(node)) return isProse(node.whenTrue) || isProse(node.whenFalse);
  if (ts.isBinaryExpression(node)) return isSum(node) && (isProse(node.left) || isProse(node.right));
  if (ts.isStringLiteralLike(node)) return hasWords(node.text);
  return (
    ts.isTemplateExpression(node) &&
    (hasWords(node.head.text) || node.templateSpans.some(({ literal }) => hasWords(literal.text)))
  );
}

function hasWords(text: string): boolean {
  return /\p{L}[,;:]? | \(?\p{L}/u.test(text);
}

type FunctionLike = ts.FunctionDeclaration | ts.MethodDeclaration | ts.GetAccessorDeclaration;

function isFunctionLike(node: ts.Node): node is FunctionLike {
  return ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isGetAccessorDeclaration(node);
}

function givesString({ type }: FunctionLike): boolean {
  return type?.kind === ts.SyntaxKind.StringKeyword;
}

/** Whether there are texts in a function besides those of the errors that it throws. */
function isMessageFunction(node: ts.Node): boolean {
  if (ts.isThrowStatement(node)) return false;
  return isProse(node) || ts.forEachChild(node, isMessageFunction) === true;
}
