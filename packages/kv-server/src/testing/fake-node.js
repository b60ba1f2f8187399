import { configuration, logIndex, nodeId, RaftError, term, } from '@seaworthy/core';
/** A node without peers: a proposal is applied in the next tick, unless a test holds or fails it. */
export class FakeNode {
    id = nodeId('n1');
    role = 'leader';
    leader = 'n1';
    /** While set, proposals and reads are answered with this. */
    error = null;
    /** While true, proposals and reads wait. */
    held = false;
    proposals = 0;
    index = 0;
    #machine;
    #clock;
    #listeners = new Set();
    #waiting = [];
    constructor(machine, clock) {
        this.#machine = machine;
        this.#clock = clock;
    }
    propose(command, settle, finish) {
        this.proposals++;
        this.#later(() => {
            finish?.();
            if (this.error !== null)
                return settle({ ok: false, error: this.error });
            const index = logIndex(++this.index);
            const [result] = this.#machine.apply([{ index, term: term(1), kind: 'command', data: command }]);
            settle({ ok: true, index, result: result });
        });
    }
    read(settle) {
        this.#later(() => {
            if (this.error !== null)
                settle({ ok: false, error: this.error });
            else
                settle({ ok: true, applied: logIndex(this.index) });
        });
    }
    status() {
        const at = logIndex(this.index);
        return {
            id: this.id,
            role: this.role,
            term: term(1),
            leader: this.leader === null ? null : nodeId(this.leader),
            snapshot: logIndex(0),
            applied: at,
            commit: at,
            last: at,
            lost: null,
            voters: [this.id],
            learners: [],
            configuration: configuration([this.id]),
            peers: [],
        };
    }
    subscribe(listener) {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
    }
    emit(event) {
        for (const listener of this.#listeners)
            listener(event);
    }
    /** Lets go of everything that was held. */
    release() {
        this.held = false;
        for (const run of this.#waiting.splice(0))
            run();
    }
    async transferLeadership() {
        return Promise.resolve(false);
    }
    async stop() {
        return Promise.resolve();
    }
    #later(run) {
        if (this.held)
            this.#waiting.push(run);
        else
            this.#clock.defer(run);
    }
}
/** A server that is not the leader. */
export function notLeader(leader) {
    return new RaftError('not_leader', 'this node is not the leader', {
        leader: leader === null ? null : nodeId(leader),
    });
}
//# sourceMappingURL=fake-node.js.map