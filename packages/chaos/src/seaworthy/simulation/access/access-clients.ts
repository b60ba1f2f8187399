import type { JsonAnswer, JsonRequest } from '@seaworthy/client';
import { encodeCommand, encodeWatch, type KeyRange, type Reply } from '@seaworthy/client/wire';
import type { Caller, KvServer } from '@seaworthy/kv-server';

import type { Host } from '../features/host.ts';
import { CLIENT_PORT, type StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import type { AnswerCheck, Call } from './answer-check.ts';
import { chooseCall } from './choose-changes.ts';
import { CommandChooser } from './choose-commands.ts';
import { describeResponse, toHttp, type HttpCall } from './http-calls.ts';
import type { Keyring } from './keyring.ts';
import type { ModelHistory } from './model-history.ts';
import { isOk, ok } from './model/answers.ts';
import { describeRequest, type Credential } from './model/request.ts';
import { ROOT, userOf } from './model/rights.ts';
import { describeReply, encode, type UnaryCommand } from './native-calls.ts';
import type { Passwords } from './passwords.ts';

/** The share of requests that change or inspect users, roles, tokens, rules and alarms. */
const HTTP_SHARE = 0.25;
/**
 * How long a client waits for an answer before it sends its next request. An answer that arrives later is still
 * checked.
 */
const PATIENCE_MS = 40;
const HTTP_TIMEOUT_MS = 8_000;
const WATCH_MS = 1_500;
/** Error codes that say nothing about the state of the store. */
const TRANSIENT: readonly string[] = [
  'not_leader',
  'outcome_unknown',
  'busy',
  'shutting_down',
  'upgrade_incomplete',
];

export interface AccessClientsOptions {
  readonly world: StoreWorld;
  readonly host: Host;
  readonly history: ModelHistory;
  readonly check: AnswerCheck;
  readonly keyring: Keyring;
  readonly passwords: Passwords;
}

/**
 * Clients that send random requests with random credentials to random nodes. Every answer is checked against the model.
 */
export class AccessClients {
  readonly #options: AccessClientsOptions;
  /**
   * One caller for each credential, reused across requests. A server caches a caller's authentication, just as it does
   * for a connection.
   */
  readonly #callers = new Map<string, Caller>();
  /** The revision of the latest reply. */
  #revision = 0;
  #isStopped = false;

  constructor(options: AccessClientsOptions) {
    this.#options = options;
  }

  start(): void {
    const { world, host } = this.#options;
    const { clients, operationsPerSecond } = world.plan;
    for (let number = 0; number < clients; number++)
      host.spawn(`client ${number}`, async () => {
        while (!this.#isStopped) {
          await Promise.race([this.#request(), host.wait(PATIENCE_MS)]);
          // All clients end their pauses at about the same time. Their requests then land in the same batch, and race
          // with changes to their permissions.
          const periodMs = (1_000 * clients) / operationsPerSecond;
          await host.wait(periodMs - (host.nowMs % periodMs) + 2 * host.random.fraction());
        }
      });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #request(): Promise<void> {
    const { world, host, history, keyring, passwords } = this.#options;
    const [{ random }, { state }] = [host, history];
    const node = random.pick(world.nodes);
    const credential = keyring.any(state);
    const user = userOf(state, credential);
    if (random.chance(HTTP_SHARE)) {
      const call = chooseCall(random, state, passwords, user ?? ROOT);
      if (call.do === 'login')
        return this.#callHttp(node, { by: 'password', user: call.user, password: call.password }, call);
      const isOwn = call.do === 'set-user' && call.name === user;
      // The simulated connections have no TLS.
      const isUsed = credential.by !== 'certificate' && random.chance(isOwn ? 0.9 : 0.25);
      return this.#callHttp(node, isUsed ? credential : keyring.root(state), call);
    }
    const command = new CommandChooser(random, state, this.#revision).command(user);
    if (command.do !== 'watch') return this.#send(node, credential, command);
    this.#watch(node, credential, command.range);
    return Promise.resolve();
  }

  async #callHttp(node: StoreNode, credential: Credential, request: HttpCall): Promise<void> {
    const { host, check, keyring } = this.#options;
    const call = check.begin(credential, request, this.#isLocal(node, request) ? appliedBy(node) : undefined);
    const authorization = request.do === 'login' ? null : keyring.authorization(credential);
    const send = (sent: JsonRequest): Promise<JsonAnswer | null> =>
      host
        .within(HTTP_TIMEOUT_MS, (signal) =>
          host.requestJson(
            { ...sent, url: `http://${node.host}:${CLIENT_PORT}${sent.url}` },
            authorization === null ? {} : { authorization },
            signal,
          ),
        )
        .catch(() => null);
    const response = await send(toHttp(request));
    if (response === null) return this.#end(node, call, 'outcome_unknown');
    const { token, id } = response.body as { token?: string; id?: string };
    if (token !== undefined) keyring.addToken(token);
    this.#end(node, call, describeResponse(request, response));
    if (request.do === 'back-up' && id !== undefined)
      await send({ method: 'DELETE', url: `/v1/backups/${id}` });
  }

  /** Whether the manual allows the node to answer this request from its local state. */
  #isLocal(node: StoreNode, request: HttpCall): boolean {
    const { history } = this.#options;
    if (request.do === 'show-access' || request.do === 'etcd-status' || request.do === 'set-alarm')
      return true;
    return (
      request.do.startsWith('list-') && !history.at(Math.min(appliedBy(node), history.lastIndex)).state.isOn
    );
  }

  /** Hands a command to the node's service, as its APIs do. Never resolves if the node does not answer. */
  #send(node: StoreNode, credential: Credential, command: UnaryCommand): Promise<void> {
    const isLocal = 'isSerializable' in command && command.isSerializable;
    const call = this.#options.check.begin(credential, command, isLocal ? appliedBy(node) : undefined);
    const context = { caller: this.#callerOf(credential), forwardWrites: true };
    return new Promise((resolve) =>
      this.#onNode(node, (server, toClient) =>
        server.service.execute(
          encode(command),
          (reply) => {
            if (reply.ok) this.#revision = reply.answer.revision;
            const answer = describeReply(command, reply);
            toClient(() => resolve(this.#end(node, call, answer)));
          },
          context,
        ),
      ),
    );
  }

  /**
   * Opens a watch. Each of its messages is checked as a read of the state that the node has when it sends the message.
   * A denial may be based on any state since the watch was opened.
   */
  #watch(node: StoreNode, credential: Credential, range: KeyRange): void {
    const since = this.#revision + 1;
    const body = encodeWatch({ range, since, waitMs: WATCH_MS, previous: false, only: 'all', stays: true });
    this.#onNode(node, (server, toClient) => {
      const openedAt = appliedBy(node);
      const onMessage = (reply: Reply): void => {
        const answer = reply.ok ? ok() : reply.refusal.code;
        const call = this.#options.check.begin(
          credential,
          { do: 'watch', range },
          reply.ok ? appliedBy(node) : openedAt,
        );
        // The model does not track revisions, so it cannot check these two answers.
        if (answer !== 'compacted' && answer !== 'future_revision')
          toClient(() => this.#end(node, call, answer));
      };
      const context = { caller: this.#callerOf(credential) };
      const watch = server.service.openWatch(encodeCommand({ op: 'watch', body }), onMessage, context);
      node.loop.schedule('client', WATCH_MS, () => watch?.end());
    });
  }

  /**
   * Runs `task` in the node's process, if the node is running. `toClient` schedules a task on the client's side, unless
   * the node's process has ended by then.
   */
  #onNode(node: StoreNode, task: (server: KvServer, toClient: (run: () => void) => void) => void): void {
    const { world, host } = this.#options;
    const { process: server, loop } = node;
    if (server === null) return;
    const toClient = (run: () => void): void => {
      if (!loop.isClosed) host.clock.schedule(world.clientDelayMs(), run);
    };
    loop.schedule('client', world.clientDelayMs(), () => task(server, toClient));
  }

  #end(node: StoreNode, call: Call, answer: string): void {
    const { world, check } = this.#options;
    world.note(
      `${node.host} answers ${describeRequest(call.request)} ${JSON.stringify(call.credential)}: ${answer}`,
    );
    if (answer === 'outcome_unknown') world.exercised.unknownOperations++;
    if (isOk(answer)) world.exercised.operations++;
    if (!TRANSIENT.includes(answer)) check.end(call, answer);
  }

  #callerOf(credential: Credential): Caller {
    const name = JSON.stringify(credential);
    const caller = this.#callers.get(name) ?? {
      door: 'websocket',
      from: 'client:1',
      authorization: this.#options.keyring.authorization(credential) ?? undefined,
      certificate: credential.by === 'certificate' ? credential.user : undefined,
    };
    this.#callers.set(name, caller);
    return caller;
  }
}

function appliedBy({ process }: StoreNode): number {
  return process?.node?.inspect().applied ?? 0;
}
