// Small clients for the server's protocols, for the benchmarks and the scenarios. They never retry, so that every
// failure is visible. They import no package of the product, because those packages depend on this package.
export { framed, GrpcClient } from './grpc.ts';
export { HttpClient } from './http.ts';
export { LineClient } from './lines.ts';
export * from './protobuf.ts';
