import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { Places } from '../../admission/connection-limiter.ts';
import { HttpError } from '../http/http-error.ts';
import { rawAnswer } from '../http/raw-response.ts';
import { HttpGuest } from './http-connection.ts';

/** So many connections that have no place may be told so at a time; more are closed without a word. */
export const MAX_GOODBYES = 64;
/** How long who has no place may take to ask, to take its answer, and to do so without having asked. */
const HESITATION_MS = 20;
const GOODBYE_MS = 1_000;
const SILENT_GOODBYE_MS = 50;
/** Whoever hears nothing on its question whether this server lives may start it again. */
const HEALTH_CHECK = /^(?:GET|HEAD) \/(?:livez|readyz)[ ?]/;

/** Gives connections their places, and tells those for which there is none. */
export class Reception {
  readonly places: Places;
  /** Connections that found no place, so far. */
  turnedAway = 0;
  readonly #clock: Clock;
  readonly #guests = new WeakMap<object, HttpGuest>();
  readonly #silent = new Set<Socket>();

  constructor(clock: Clock, count: number) {
    this.places = new Places(clock, count);
    this.#clock = clock;
  }

  /** Calls `serve` if a connection has a place; if not, it hears so and ends, unless it only asks whether this server lives. */
  receive(socket: Socket, serve: () => void): void {
    // Health checks of load balancers reset a connection before any door has taken it.
    socket.on('error', () => socket.destroy());
    const guest = new HttpGuest(socket, this.#clock);
    if (!this.places.take(guest)) return this.#hear(socket, serve);
    this.#guests.set(socket, guest);
    socket.once('close', () => this.places.leave(guest));
    serve();
  }

  /** A connection has said nothing yet, so nobody else knows of it. Returns what is to be called when it has. */
  listensTo(socket: Socket): () => void {
    const heard = (): void => void this.#silent.delete(socket);
    this.#silent.add(socket);
    socket.once('close', heard);
    return heard;
  }

  /** Ends connections that have said nothing yet. */
  dismissSilent(): void {
    for (const socket of this.#silent) socket.destroy();
  }

  /** A request came over `socket`, which `response` will answer. */
  asked(socket: Socket, response: ServerResponse): void {
    const guest = this.guestAt(socket);
    // It has no place, so this is its only request.
    if (guest === undefined) response.shouldKeepAlive = false;
    if (guest === undefined) return;
    guest.asks(response);
    response.once('close', () => {
      if (!response.shouldKeepAlive) this.places.leaves(guest);
    });
  }

  /** Who has the place of an open connection. */
  guestAt(socket: object): HttpGuest | undefined {
    return this.#guests.get(socket);
  }

  /**
   * Waits a moment for the request, as everybody may ask at any time whether this server lives. Whoever sends none would keep the
   * place of somebody else who may be told.
   */
  #hear(socket: Socket, serve: () => void): void {
    let wasHeard = false;
    const giveUp = (): void => {
      if (!wasHeard && !socket.destroyed) this.#turnAway(socket, SILENT_GOODBYE_MS);
    };
    // After a long turn of the event loop, what has come meanwhile is read first.
    const cancel = this.#clock.schedule(HESITATION_MS, () => this.#clock.defer(giveUp));
    socket.once('close', cancel);
    socket.once('data', (piece: Buffer) => {
      wasHeard = true;
      cancel();
      if (!HEALTH_CHECK.test(piece.toString('latin1', 0, 32))) return this.#turnAway(socket, GOODBYE_MS);
      socket.pause();
      socket.unshift(piece);
      serve();
    });
  }

  #turnAway(socket: Socket, withinMs: number): void {
    this.turnedAway++;
    const cancel = this.#clock.schedule(withinMs, () => socket.destroy());
    socket.once('close', cancel);
    // What is not read when the connection closes would take the answer with it.
    socket.resume();
    socket.end(rawAnswer(new HttpError('busy', 'the maximum number of connections is reached')));
  }
}
