import { CommandReader, decodeLoggedTransaction, decodeTransaction, WireError, } from '@seaworthy/client/wire';
import { Access } from './access/access.js';
import { whyCommandRefused, whyChangeRefused } from './access/admit.js';
import { decodeAccess, isAccessCommand } from './access/changes.js';
import { decodeSender, isSender, SENDER_LEVEL } from './access/sender.js';
import { changeKey } from './change-key.js';
import { endLeases } from './end-leases.js';
import { boundsOf, isBatch } from './entries/batch.js';
import { levelIn, NEWEST_LEVEL, SUCCESSION_LEVEL, UnreadableEntryError } from './entries/level.js';
import { decodeSettings, INITIAL_HISTORY, INITIAL_SETTINGS, isSettingsCommand, sameSettings, } from './entries/settings.js';
import { floorAbove, successionIn } from './entries/succession.js';
import { isTraces } from './entries/traces.js';
import { compactAt } from './keys/compaction.js';
import { HistoryCheckpoints } from './keys/history-marks.js';
import { KeyValueStore } from './keys/key-value-store.js';
import { RecordPages } from './keys/record-pages.js';
import { renumber } from './keys/renumber.js';
import { Leases } from './leases/leases.js';
import { readKey } from './read-key.js';
import { refusal, refusalOf, resultOf } from './replies.js';
import { answerOrSession } from './sessions/once.js';
import { Sessions } from './sessions/sessions.js';
import { readSnapshot } from './snapshot/read-snapshot.js';
import { hashState } from './snapshot/state-hash.js';
import { writeSnapshot } from './snapshot/write-snapshot.js';
import { mayCopyValues } from './transactions/limits.js';
import { isEmpty } from './transactions/scan-cost.js';
import { Transactions } from './transactions/transactions.js';
/**
 * The replicated key-value store: the same log gives the same state and the same answers on every node. It knows no
 * clock; time is what the leaders wrote into the log.
 */
export class KvStateMachine {
    #secret;
    #layout;
    /** The command that is being applied. */
    #command = new CommandReader();
    #leases = new Leases();
    #store;
    #transactions;
    #sessions = new Sessions();
    #settings = INITIAL_SETTINGS;
    #access = new Access();
    #marks = new HistoryCheckpoints();
    #level = 1;
    #keepsOrder = false;
    #logTime = 0;
    #lastIndex = 0;
    #floor = 0;
    /** A new session's id minus the index of its entry. */
    #sessionBase = 0;
    /** Called after keys have changed. */
    onChange = () => undefined;
    /** Called when the log tells all replicas to put their keys in order, which may take long; ranges need it. */
    onOrder = () => undefined;
    /** `secret` keeps clients from choosing keys that make the store slow; each process should draw its own by chance. */
    constructor(secret = [0, 0], layout = {}) {
        this.#secret = secret;
        this.#layout = layout;
        this.#store = new KeyValueStore(secret, 0, new RecordPages(layout.spareBytes), this.#leases);
        this.#transactions = new Transactions(this.#store, this.#leases);
    }
    /** The store's revision: the number of changes so far. */
    get revision() {
        return this.#store.revision;
    }
    /** Number of keys. */
    get keys() {
        return this.#store.size;
    }
    /** Bytes of memory that keys and values take. */
    get heldBytes() {
        return this.#store.heldBytes;
    }
    /** Number of open sessions. */
    get sessions() {
        return this.#sessions.size;
    }
    /** The newest time in the log, in milliseconds; it says nothing about the time of day. */
    get logTime() {
        return this.#logTime;
    }
    get settings() {
        return this.#settings;
    }
    /** The feature level; see `NEWEST_LEVEL`. */
    get level() {
        return this.#level;
    }
    /** Whether the log has told all replicas to keep their keys in order. */
    get keepsOrder() {
        return this.#keepsOrder;
    }
    /** The log time at which the leader should append a timestamp, so that leases expire. */
    get dueAt() {
        return this.#leases.dueAt;
    }
    /** Bytes of all keys and their values. */
    get liveBytes() {
        return this.#store.liveBytes;
    }
    /** 0: there is none. */
    get quotaBytes() {
        return this.#store.quotaBytes;
    }
    /** Number of leases. */
    get leases() {
        return this.#leases.size;
    }
    /** Users, roles and tokens. */
    get access() {
        return this.#access;
    }
    /** The leases with their keys, which authorization and cost estimates need. */
    get leasedKeys() {
        return this.#leases;
    }
    /** The user for whom a session was opened; undefined where there is no such session. */
    ownerOf(session) {
        return this.#sessions.get(session)?.owner;
    }
    /** The store, for reading ranges and changes. */
    get store() {
        return this.#store;
    }
    /**
     * Runs a read-only transaction on the current state. A long range is cut short, and the answer says where
     * to continue.
     */
    query(body, now = this.#logTime) {
        try {
            const { succeeded, outcomes } = this.#transactions.read(decodeTransaction(body), now);
            return resultOf(succeeded, this.revision, outcomes);
        }
        catch (error) {
            return refusalOf(error);
        }
    }
    /** Reads `key` at this replica's applied index. */
    get(key) {
        return readKey(this.#store, key);
    }
    apply(entries) {
        const { revision } = this;
        const replies = this.#applyAll(entries);
        if (this.revision > revision)
            this.onChange();
        return replies;
    }
    #applyAll(entries) {
        return entries.map((entry) => {
            if (entry.index <= this.#lastIndex)
                throw new RangeError(`entry ${entry.index} comes after entry ${this.#lastIndex}`);
            this.#lastIndex = entry.index;
            return isBatch(entry.data) ? this.#applyBatch(entry) : [this.#apply(entry)];
        });
    }
    /** Index of the newest entry that was applied. */
    get lastIndex() {
        return this.#lastIndex;
    }
    /** @internal The floor of the latest succession (restore or recovery); 0 if there was none. */
    get floor() {
        return this.#floor;
    }
    /** @internal No revision, lease id or session id that this state has given out is higher. */
    get highestNumber() {
        return Math.max(this.revision, this.#leases.chosen, this.#sessionBase + this.#lastIndex);
    }
    /**
     * Turns the state into the start of a new cluster whose revisions continue at `revision`, so that clients
     * do not confuse them with revisions of the old cluster. Ends all sessions and drops the history.
     */
    succeed(revision, keepsAccess) {
        this.#store.skipTo(revision);
        this.#sessions = new Sessions();
        this.#marks = new HistoryCheckpoints();
        if (!keepsAccess)
            this.#access = new Access();
    }
    snapshot() {
        return writeSnapshot(this.#capture(), this.#layout.chunkBytes);
    }
    restore(chunks) {
        return readSnapshot(chunks, this.#secret, this.#layout.spareBytes).then((restored) => {
            restored.store.onForget = this.#store.onForget;
            this.#store = restored.store;
            this.#leases = restored.leases;
            this.#transactions = new Transactions(restored.store, restored.leases);
            this.#sessions = new Sessions(restored.sessions.values());
            this.#access = restored.access;
            this.#marks = new HistoryCheckpoints(restored.marks);
            this.#level = restored.level;
            this.#keepsOrder = restored.keepsOrder;
            this.#logTime = restored.logTime;
            this.#lastIndex = restored.lastIndex;
            this.#floor = restored.floor;
            this.#sessionBase = restored.sessionBase;
            this.#use(restored.settings);
            this.onChange();
        });
    }
    /** A digest of the whole state; nodes that applied the same log have the same. Takes time in proportion to the state. */
    hash() {
        const work = this.hashing();
        let step = work.next();
        while (step.done !== true)
            step = work.next();
        return step.value;
    }
    /** {@link hash} of the state as it is now, whatever is applied meanwhile: in pieces of a millisecond or two. */
    hashing() {
        return hashState(this.#capture());
    }
    #capture() {
        return {
            revision: this.revision,
            logTime: this.#logTime,
            lastIndex: this.#lastIndex,
            settings: this.#settings,
            keys: this.#store.size,
            records: this.#store.capture(),
            sessions: [...this.#sessions.values()].map((session) => session.copy()),
            level: this.#level,
            keepsOrder: this.#keepsOrder,
            access: this.#access.revision === 0 ? null : this.#access.capture(),
            since: this.#store.changesAfter,
            compacted: this.#store.since,
            floor: this.#floor,
            sessionBase: this.#sessionBase,
            marks: this.#marks.all.slice(),
            chosenLease: this.#leases.chosen,
            leases: this.#leases.all().map(({ keys: _keys, ...lease }) => lease),
        };
    }
    #applyBatch({ index, data }) {
        const bounds = boundsOf(data);
        if (bounds === null)
            return [this.#refuseUnreadable(index, new WireError('invalid_request', 'the batch is malformed'))];
        const replies = [];
        const first = this.#level > 2 && isTraces(data, bounds[0]) ? 2 : 0;
        const namesSenders = this.#level >= SENDER_LEVEL;
        let sender = null;
        for (let at = first; at < bounds.length; at += 2) {
            const start = bounds[at];
            const end = bounds[at + 1];
            if (namesSenders && isSender(data, start))
                sender = decodeSender(index, data, start, end);
            else if (sender !== null && isAccessCommand(data, start))
                replies.push(this.#applyAccess(index, data.subarray(start, end), sender));
            else
                replies.push(this.#applyCommand(index, data, start, end, sender));
            if (mayCopyValues(data[start], this.#level))
                this.#limitMemory();
        }
        this.#limitMemory();
        return replies;
    }
    #apply({ index, data }) {
        if (isSettingsCommand(data))
            return this.#applySettings(data);
        if (isAccessCommand(data))
            return this.#applyAccess(index, data, null);
        const level = levelIn(data);
        if (level !== null)
            return this.#applyLevel(index, level);
        const succession = successionIn(data);
        if (succession !== null)
            return this.#applySuccession(index, succession);
        const reply = this.#applyCommand(index, data, 0, data.length, null);
        this.#limitMemory();
        return reply;
    }
    /** At least once for each entry of the log: doing it for each put would make all of them dearer. */
    #limitMemory() {
        this.#sessions.limitAnswers(this.#settings.maxAnswerMemoryBytes ?? Infinity);
        if (this.#level > 1)
            this.#store.limitHistory(this.#settings.historyBytes ?? INITIAL_HISTORY.historyBytes);
    }
    #applyCommand(index, data, start, end, sender) {
        let command;
        try {
            command = this.#command.read(data, undefined, start, end);
        }
        catch (error) {
            return this.#refuseUnreadable(index, error);
        }
        const isBatched = start > 0;
        if (isBatched && command.op === 'open-session')
            return refusal('invalid_request', 'a session is opened by an entry of its own');
        this.#advance(command.time);
        const refused = this.#access.isOn ? whyCommandRefused(this, index, command, sender) : null;
        return refused ?? this.#execute(index, command);
    }
    /**
     * The APIs reject malformed commands, so an unreadable entry comes from another release. The first release
     * refused such an entry and continued, so replicas at feature level 1 must do the same.
     */
    #refuseUnreadable(index, error) {
        if (!(error instanceof WireError))
            throw error;
        if (this.#level === 1)
            return refusal(error.code, error.message);
        throw new UnreadableEntryError(index, error.message);
    }
    /** Advances log time to `time`, and expires sessions, leases and history. */
    #advance(time) {
        this.#logTime = Math.max(this.#logTime, time);
        const now = this.#logTime;
        this.#sessions.expire(now, this.#settings.sessionTtlMs);
        if (this.#level === 1 || time === 0)
            return;
        if (now >= this.#leases.dueAt)
            endLeases(this.#leases, this.#store, now, this.#level);
        if (now < this.#marks.dueAt)
            return;
        const maxAgeMs = this.#settings.historyMs ?? INITIAL_HISTORY.historyMs;
        const old = this.#marks.advance(now, this.revision, maxAgeMs);
        if (old > 0)
            compactAt(this.#level, this.#store, old);
    }
    #applySettings(data) {
        const settings = decodeSettings(data);
        if (settings === null)
            return refusal('invalid_request', 'the settings are not valid');
        if (!sameSettings(settings, this.#settings)) {
            this.#use(settings);
            this.#sessions.limit(settings.maxSessions);
        }
        return this.#answer(true);
    }
    #use(settings) {
        this.#settings = settings;
        this.#marks.dueAt = 0;
        this.#store.setQuota(settings.quotaBytes, settings.quotaCountsOverhead);
    }
    #applyAccess(index, data, sender) {
        const wanted = decodeAccess(data);
        if (wanted === null)
            return this.#refuseUnreadable(index, new WireError('invalid_request', 'a change of access'));
        if ('refused' in wanted)
            return refusal('invalid_request', wanted.refused);
        const { change, time } = wanted;
        if (this.#level < 3)
            return refusal('upgrade_incomplete', 'access control waits until all members know it');
        this.#advance(time);
        const refused = whyChangeRefused(this, wanted, sender);
        if (refused !== null)
            return refused;
        if (change.do === 'open-session')
            return this.#openSession(index, change.user);
        try {
            this.#access.apply(change, this.#logTime, this.#level);
            return this.#answer(true);
        }
        catch (error) {
            return refusalOf(error);
        }
    }
    #applyLevel(index, level) {
        if (level > NEWEST_LEVEL)
            throw new UnreadableEntryError(index, `it raises the feature level to ${level}, and this release knows ${NEWEST_LEVEL}`);
        if (this.#level === 1 && level > 1)
            this.#store.keepHistory();
        this.#level = Math.max(this.#level, level);
        return this.#answer(true);
    }
    #applySuccession(index, { floor: wanted, committed }) {
        const { revision } = this;
        const floor = floorAbove(this.highestNumber, wanted);
        this.#applyLevel(index, SUCCESSION_LEVEL);
        this.succeed(floor - 1, true);
        // Revisions up to the floor of an earlier succession are committed, too.
        if (committed !== null)
            renumber(this.#store, Math.max(committed, this.#floor), revision);
        // A revision without changes, so that a watch can begin at the first revision that a read returns.
        this.#store.passRevision();
        this.#leases.inherit(floor);
        this.#sessionBase = floor - index;
        this.#floor = floor;
        return this.#answer(true);
    }
    #openSession(index, owner) {
        const id = this.#sessionBase + index;
        this.#sessions.open(id, this.#logTime, this.#settings.maxSessions, owner);
        return this.#answer(true, id);
    }
    #execute(index, command) {
        switch (command.op) {
            case 'open-session':
                return this.#openSession(index, null);
            case 'close-session':
                this.#sessions.close(command.session);
                return this.#answer(true);
            case 'get':
                return { ok: true, answer: this.get(command.key) };
            case 'put':
            case 'append':
            case 'delete':
            case 'cas':
            case 'txn':
                return command.session === 0 ? this.#change(index, command) : this.#changeOnce(index, command);
            case 'query':
            case 'watch':
                return refusal('invalid_request', `${command.op} is no entry of the log`);
        }
    }
    #changeOnce(index, command) {
        const found = answerOrSession(this.#sessions, command, this.#logTime, this.#settings);
        if (!('remember' in found))
            return found;
        const { sequence } = command;
        const reply = this.#change(index, command);
        found.remember(sequence, reply);
        return reply;
    }
    #change(index, command) {
        if (command.op === 'txn')
            return this.#transact(index, command);
        return changeKey(this.#store, command, this.#settings.valueBytes);
    }
    #transact(index, { body, time }) {
        if (this.#level === 1)
            return refusal('upgrade_incomplete', 'transactions wait until all members know them');
        let transaction;
        try {
            transaction = decodeLoggedTransaction(body);
        }
        catch (error) {
            return this.#refuseUnreadable(index, error);
        }
        if (!this.#keepsOrder && isEmpty(transaction))
            this.#keepOrder();
        try {
            const now = time === 0 ? null : this.#logTime;
            const { succeeded, outcomes } = this.#transactions.run(transaction, now, this);
            return resultOf(succeeded, this.revision, outcomes);
        }
        catch (error) {
            return refusalOf(error);
        }
    }
    /** Every replica builds the order anew, even if it has one, so that all finish at about the same time. */
    #keepOrder() {
        this.#keepsOrder = true;
        this.#store.keys.dropOrder();
        this.onOrder();
    }
    #answer(succeeded, session = 0) {
        return { ok: true, answer: { succeeded, revision: this.revision, current: null, session } };
    }
}
//# sourceMappingURL=kv-state-machine.js.map