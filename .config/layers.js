import { dirname, relative, resolve, sep } from 'node:path';

/**
 * The ESLint rule that keeps the parts of a package free of import cycles. Its options are a `root` folder and its `layers`, the
 * highest first. A layer is one part, or a list of parts that may not import each other. A part is a folder or a file under `root`.
 * Within a layer's list, a further list joins several of them into one part. A file imports only from its own part and from the
 * layers below it, types included. Where names nest, as `api` and `api/shared` do, the longest one counts.
 */
export const layersRule = {
  meta: {
    type: 'problem',
    schema: [{ type: 'object', required: ['root', 'layers'] }],
    messages: {
      upwards: '{{from}} may not import {{to}}: imports go to lower layers only',
      unlisted: '{{path}} is in no layer; add it to LAYERS in .config/imports.js',
    },
  },
  create(context) {
    const [{ root, layers }] = context.options;
    const ranks = layers
      .flatMap((parts, rank) => [parts].flat().map((part) => ({ part, rank })))
      .flatMap(({ part, rank }) => [part].flat().map((name) => ({ name, part, rank })))
      .sort((a, b) => b.name.length - a.name.length);
    const pathOf = (file) => relative(root, file).replaceAll(sep, '/');
    const layerOf = (path) => ranks.find(({ name }) => path === name || path.startsWith(`${name}/`));
    const own = pathOf(context.filename);
    const from = layerOf(own);
    if (from === undefined)
      return { Program: (node) => context.report({ node, messageId: 'unlisted', data: { path: own } }) };

    const check = ({ source }) => {
      if (typeof source?.value !== 'string' || !source.value.startsWith('.')) return;
      const path = pathOf(resolve(dirname(context.filename), source.value));
      const to = layerOf(path);
      if (to === undefined) context.report({ node: source, messageId: 'unlisted', data: { path } });
      else if (to.part !== from.part && to.rank <= from.rank)
        context.report({ node: source, messageId: 'upwards', data: { from: from.name, to: to.name } });
    };
    return {
      ImportDeclaration: check,
      ImportExpression: check,
      ExportNamedDeclaration: check,
      ExportAllDeclaration: check,
    };
  },
};
