import type { Api, Client, Target } from './client.ts';
import { gatewayClient } from './gateway.ts';
import { grpcClient } from './grpc.ts';
import { httpClient } from './http.ts';
import { linesClient } from './lines.ts';
import { nativeClient } from './native.ts';

export const CONNECT: Record<Api, (target: Target) => Client | Promise<Client>> = {
  native: nativeClient,
  http: httpClient,
  grpc: grpcClient,
  gateway: gatewayClient,
  lines: linesClient,
};
