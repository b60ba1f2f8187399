// @ts-ignore TypeScript objects to requiring an ES module, but only its types are taken here.
export * from '../../dist/runner/index.js';
