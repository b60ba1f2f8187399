import type { Api, Connect } from './client.ts';
import { connectGateway } from './gateway.ts';
import { connectGrpc } from './grpc.ts';
import { connectHttp } from './http.ts';
import { connectLines } from './lines.ts';
import { connectNative } from './native.ts';

export const CONNECT: Readonly<Record<Api, Connect>> = {
  native: connectNative,
  http: connectHttp,
  grpc: connectGrpc,
  gateway: connectGateway,
  lines: connectLines,
};
