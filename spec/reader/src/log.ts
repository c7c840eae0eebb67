import { sha256, signedBy } from "./crypto.js"
import { takeEffect } from "./effects.js"
import { bigEndian, Broken, decode, id, KiB, need, size, ZERO } from "./encoding.js"
import type { Hex, SettledEntry, Signed, State } from "./messages.js"
import { encodeGroup, foundGroup } from "./mls.js"
import { checkCert, checkEvent, Kind, validAddresses, validName, type CheckedEvent } from "./objects.js"
import { DAY, find, FOUNDER, type Chat } from "./state.js"

export type Outcome = "applied" | "void" | "early" | "ignored" | "malformed"
export interface Result { outcome: Outcome; why?: string }

/** The log needs something that the reader lacks, so it cannot judge this entry or any later one. */
export class Unsupported extends Error {}

const LAMPORT_LEAD = 2n ** 20n
const [BASE_RULES, NEWEST_RULES] = [2, 4]

function advance(s: State, entry: SettledEntry, hash: Hex) {
  if (entry.log_ms > s.log_ms || s.log_ms - entry.log_ms > DAY) s.log_ms = entry.log_ms
  s.index++
  s.hash = sha256(s.hash + bigEndian(s.log_ms, 8) + hash)
  if (entry.slot !== 0n) s.slot = entry.slot
}

async function begin(chat: Hex, entry: SettledEntry, event: CheckedEvent): Promise<Chat> {
  need(event.kind === Kind.found && event.hash === chat, "not the chat's found event")
  need(event.seq === 1n && event.lamport <= LAMPORT_LEAD, "bad number or clock")
  const found = decode("Found", event.payload)
  const { format, suite, title, name, addresses } = found
  const cert = checkCert(found.cert)
  const { device } = cert
  need(format === 1 && device === event.device, "another format, or another device's certificate")
  need(validName(name) && validAddresses(addresses) && (title === "" || validName(title, 100)), "bad name, addresses or title")
  const group = await foundGroup(found, chat)
  const owner = group.owners.get(0)
  need(owner?.device === device && owner.account === cert.account, "not the founder's leaf")

  const state: State = {
    chat, format, suite, title, founder: device, line: 0n, term: 0n, host: ZERO, index: 0n, position: 0n, hash: ZERO,
    log_ms: 0n, lamport: event.lamport, epoch: 0n, live: false, members: [], gone: [], invites: [], plan: [],
    council: [device], slot: 0n, group: encodeGroup(group), keepers: [], rules: 0,
    settings: { admins_invite: false, disappear_after_ms: 0n, copies: 0 },
  }
  advance(state, entry, event.hash)
  state.members.push({
    device, cert, name, addresses, role: FOUNDER, since_index: 1n, since_ms: state.log_ms, since_epoch: 0n,
    last_seq: 1n, last_hash: event.hash, leaving: false, history: false, shown_from: 1n,
  })
  return { state, group, firstRelease: false }
}

/** Throws if the record is ignored. */
function applyRecord(chat: Chat, entry: SettledEntry, record: Signed) {
  const s = chat.state
  need(size(record.body) <= 24 * KiB, "the record is too large")
  need(find(s.members, record.device) && signedBy(record.device, "record", record.body, record.signature), "no member has signed it")
  const { host, plan, rules, ...body } = decode("RecordBody", record.body)
  need(body.chat === s.chat && body.line === entry.line && body.term === entry.term, "another chat, line or term")
  const byHost = body.term === s.term && record.device === s.host

  if (chat.firstRelease) throw new Unsupported("a further record in a chat of the first release")
  if (s.index === 1n && host?.council.length === 0) {
    chat.firstRelease = true
    s.host = record.device
  } else if (host) {
    const council = [...new Set(host.council)].filter((device) => find(s.members, device)).sort()
    need(body.term > s.term || byHost, "an old term, or not its host")
    need(host.council.length <= 5 && council.length > 0, "bad council")
    s.term = body.term
    s.host = record.device
    s.council = council
  } else if (plan) {
    need(byHost && plan.ranks.length <= 256, "not by the host, or too many ranks")
    s.plan = plan.ranks.map((rank) => ({ ...rank, device: id(rank.device) }))
  } else {
    need(rules && byHost && rules.rules > Math.max(s.rules, BASE_RULES), "no newer rules by the host")
    if (rules.rules > NEWEST_RULES) throw new Unsupported(`the log needs rules ${rules.rules}`)
    s.rules = rules.rules
  }
  advance(s, entry, sha256(record.body))
}

function lacksDependency(s: State, event: CheckedEvent): boolean {
  return event.after.some((mark) => {
    const member = find(s.members, mark.device)
    return member && !member.leaving && mark.seq > member.last_seq
  })
}

export class Log {
  #chat?: Chat

  constructor(readonly id: Hex) {}

  get state(): State | undefined {
    return this.#chat?.state
  }

  /** Applies one encoded SettledEntry. Wait for each call before the next. */
  async apply(encoded: Hex): Promise<Result> {
    // What it means to break a rule depends on how far the entry has come.
    let otherwise: Outcome = "malformed"
    try {
      const entry = decode("SettledEntry", encoded)
      if (entry.held) throw new Unsupported("an entry that only names its event")
      need(entry.event || entry.record, "neither an event nor a record")
      const event = entry.event && checkEvent(entry.event)

      otherwise = "ignored"
      need(entry.line === (this.state?.line ?? 0n), "another line")
      const chat = this.#chat
      if (!chat) {
        need(event, "a record before the found event")
        this.#chat = await begin(this.id, entry, event)
      } else if (entry.record) {
        applyRecord(chat, entry, entry.record)
      } else if (event) {
        const s = chat.state
        const author = find(s.members, event.device)
        need(event.chat === s.chat, "another chat, or a second found event")
        need(author && !author.leaving, "no member, or a silenced one")
        need(event.seq > author.last_seq, "an old sequence number")
        need(s.rules >= 3 || size(event.payload) <= 1024 * KiB, "too large for the base rules")

        otherwise = "early"
        const fork = event.prev !== author.last_hash
        need(event.seq === author.last_seq + 1n, "a gap in the author's events")
        need(fork || !lacksDependency(s, event), "a dependency has not settled")

        otherwise = "void"
        advance(s, entry, event.hash)
        author.last_seq = event.seq
        author.last_hash = event.hash
        if (fork) author.leaving = true
        need(!fork, "a fork")
        need(event.lamport <= s.lamport + LAMPORT_LEAD, "the clock is too far ahead")
        if (event.lamport > s.lamport) s.lamport = event.lamport
        await takeEffect(chat, author, event)
      }
      return { outcome: "applied" }
    } catch (error) {
      if (error instanceof Broken) return { outcome: otherwise, why: error.message }
      throw error
    }
  }
}

/** Returns the state after a settled log. Throws at the first entry that does not settle. */
export async function readSettled(chat: Hex, entries: Hex[]): Promise<State> {
  const log = new Log(chat)
  for (const [i, entry] of entries.entries()) {
    const { outcome, why } = await log.apply(entry)
    need(outcome === "applied" || outcome === "void", `entry ${i + 1} is ${outcome}: ${why}`)
  }
  need(log.state, "an empty log")
  return log.state
}
