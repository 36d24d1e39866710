/**
 * What the page of the console asks its server, beside the calls that every client has. They are
 * methods like those, behind the same guards, but no gRPC client can call them: see `http/console`.
 *
 * All of them tell what this member has, so that they answer without a leader too.
 */

import { EMPTY_KEY, type Key } from '../../base/key.ts'
import { NO_MEMBER } from '../../raft/types.ts'
import type { Lease } from '../../lease/lease-table.ts'
import type { Codec } from '../../rpc/engine.ts'
import type { ClientCall } from '../../server/caller.ts'
import type { GiveWay } from '../../server/consensus/sliced-reads.ts'
import type { Datacenters } from '../../discovery/datacenters.ts'
import { checkKeyOf, homeKey, keyIn } from '../../discovery/service-keys.ts'
import type { ConsolePath } from '../../server/services/auth/call-rights.ts'
import type { MemberView } from '../../server/member-view.ts'
import { unary, type ServiceMethod } from '../../server/services/rpc.ts'
import { folderPage } from './folder-page.ts'
import { keyHistory } from './key-history.ts'
import { searchKeys } from './key-search.ts'
import { viewLocks } from './lock-view.ts'
import { viewMember } from './member-view.ts'
import { pairOfKey, pairOfPrefix, type KeyPair } from './prefix.ts'
import { Question, wrong } from './question.ts'
import { viewServices } from './service-view.ts'
import { viewSlow } from './slow-view.ts'
import { viewTraffic } from './traffic-view.ts'

const CODEC: Codec<Question, object> = {
  decode: (bytes) => new Question(parsed(Buffer.from(bytes).toString())),
  encode: (answer) => Buffer.from(JSON.stringify(answer)),
}

export interface ConsolePorts extends MemberView {
  readonly datacenters: Datacenters
}

type Read = (question: Question, giveWay: GiveWay, call: ClientCall) => Promise<object>

export class ConsoleService {
  readonly #ports: ConsolePorts

  constructor(ports: ConsolePorts) {
    this.#ports = ports
  }

  /** The page asks for them by the last part of their paths. */
  methods(): ServiceMethod[] {
    const { applier, clock, figures, access, datacenters } = this.#ports
    const { store, leases } = applier
    return [
      this.#read('/quorate.Keys/folder', belowPrefix, (question, giveWay) =>
        folderPage(store, question, giveWay),
      ),
      this.#read('/quorate.Keys/search', belowPrefix, (question, giveWay) =>
        searchKeys(store, question, clock, giveWay),
      ),
      this.#read('/quorate.Keys/history', ofKeyOrFolder, (question, giveWay) =>
        keyHistory(store, figures, question, giveWay),
      ),
      this.#read('/quorate.Keys/services', belowPrefix, (question, giveWay, { identity }) => {
        const prefix = question.key('prefix')
        const mayRead = (start: string): boolean => {
          const value = pairOfPrefix(start as Key)
          return access.problemWith({ case: 'range', value }, identity) === undefined
        }
        const copies = datacenters.list.filter(({ name }) => mayRead(keyIn(name, homeKey(prefix))))
        const showsChecks = mayRead(checkKeyOf(prefix))
        const ports = { store, times: figures, leases, datacenters: copies, showsChecks }
        return viewServices(ports, question, giveWay)
      }),
      this.#read('/quorate.Keys/traffic', everything, (_question, giveWay) =>
        viewTraffic(store, giveWay),
      ),
      own('/quorate.Keys/locks', (_question, call) => this.#locks(call)),
      own('/quorate.Member/member', () => viewMember(this.#ports)),
      own('/quorate.Member/slow', () => viewSlow(this.#ports)),
    ]
  }

  /** A read of the keys that `reach` tells, by a caller who may read them all. */
  #read(path: ConsolePath, reach: (question: Question) => KeyPair, read: Read): ServiceMethod {
    const { reads, access } = this.#ports
    return own(path, (question, call) =>
      reads.run(call, (giveWay) => {
        access.check({ case: 'range', value: reach(question) }, call)
        return read(question, giveWay, call)
      }),
    )
  }

  #locks(call: ClientCall): Promise<object> {
    const { applier, access, figures: times, leaseLoop, raftNode, reads } = this.#ports
    const hasLeader = (): boolean => raftNode.leader !== NO_MEMBER
    const mayRead = ({ id: lease }: Lease): boolean =>
      access.problemWith({ case: 'leaseKeys', value: { lease } }, call.identity) === undefined
    const ports = { store: applier.store, times, leaseLoop, hasLeader, reads, mayRead }
    return viewLocks(ports, call)
  }
}

function own(
  path: ConsolePath,
  answer: (question: Question, call: ClientCall) => Promise<object> | object,
): ServiceMethod {
  return unary({ path, codec: CODEC }, answer)
}

function belowPrefix(question: Question): KeyPair {
  return pairOfPrefix(question.key('prefix'))
}

function everything(): KeyPair {
  return pairOfPrefix(EMPTY_KEY)
}

function ofKeyOrFolder(question: Question): KeyPair {
  const key = question.key('key')
  return question.flag('isFolder') ? pairOfPrefix(key) : pairOfKey(key)
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text === '' ? '{}' : text)
  } catch {
    throw wrong('a question is JSON')
  }
}
