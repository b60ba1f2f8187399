// Small clients of the server's protocols, for the benchmarks and the scenarios. None of them retries, so that a failure
// is seen. They import no package of the product, since those depend on this one.
export { framed, GrpcClient } from './grpc.ts';
export { HttpClient } from './http.ts';
export { LineClient } from './lines.ts';
export * from './protobuf.ts';
