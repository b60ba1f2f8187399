// The only module that loads `ws`. The order of these two imports matters.
import { removeGlobalRequire } from './global-require.ts';
import { WebSocket, WebSocketServer, type ClientOptions, type ServerOptions } from 'ws';

removeGlobalRequire();

export function openWebSocket(url: string, options: ClientOptions): WebSocket {
  return new WebSocket(url, options);
}

export function createWebSocketServer(options: ServerOptions): WebSocketServer {
  return new WebSocketServer(options);
}
