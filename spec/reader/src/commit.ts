import { Broken, compare, decode, need, ZERO } from "./encoding.js"
import type { Commit, Hex, Instant, Member, State } from "./messages.js"
import { applyCommit, encodeGroup, type PublicCommit } from "./mls.js"
import { checkRequest, checkVoucher, eventContext, type CheckedEvent, type GoodRequest } from "./objects.js"
import { devicesOf, find, FOUNDER, mayInvite, MEMBER, MINUTE, shownFrom, useInvite, without, type Chat } from "./state.js"

export function forgetOldest(s: State) {
  s.gone = s.gone.sort((a, b) => compare(a.index, b.index) || compare(a.device, b.device)).slice(-1024)
}

const mayRemove = (author: Member, target: Member) =>
  target.device !== author.device && (target.leaving || target.cert.account === author.cert.account || target.role < author.role)

/** Returns the present, unless it is too soon after `last`. */
function notTooSoon(chat: Chat, last: Instant | undefined, wait: bigint, byEntries = true): Instant {
  const s = chat.state
  if (last?.index) {
    const passed = s.log_ms - last.ms
    need(passed < 0n || passed >= wait || (byEntries && s.index - last.index >= 64n), "too soon")
  }
  return { ms: s.log_ms, index: chat.firstRelease ? 1n : s.index }
}

function takeOut(s: State, member: Member, revoked: boolean, successor: Hex) {
  const { device, last_seq, last_hash, name } = member
  s.members = without(s.members, device)
  s.invites = s.invites.filter((i) => (i.lasting || i.author !== device) && (i.guest !== member.cert.account || devicesOf(s, i.guest).length > 0))
  s.gone.push({ device, last_seq, last_hash, name, index: s.index, revoked, keeper: false })
  if (revoked && s.founder === device) s.founder = successor
}

function checkWithoutInvite({ state: s, firstRelease }: Chat, author: Member, request: GoodRequest) {
  const known = devicesOf(s, request.cert.account).length > 0
  const gone = find(s.gone, request.cert.device)
  need(request.not_after_ms >= s.log_ms, "the request has expired")
  const knock = s.live ? !firstRelease && !known && !gone && mayInvite(s, author) : author.device === s.founder
  need((known && !gone) || knock, "the device needs an invite")
}

/** The lower-case base32 of 32 bytes, without padding. */
function base32(id: Hex) {
  const digits = (BigInt("0x" + id) << 4n).toString(32).padStart(52, "0")
  return digits.replace(/./gu, (digit) => "abcdefghijklmnopqrstuvwxyz234567".charAt(parseInt(digit, 32)))
}

const requestAddresses = (own: string[], inviter: Hex) => [`/request/${base32(inviter)}`, ...own.filter((a) => a === "/browser").slice(0, 1)]

function add(chat: Chat, author: Member, request: GoodRequest) {
  const s = chat.state
  const { cert, name } = request
  const { device, account } = cert
  const addresses = request.prekey ? requestAddresses(request.addresses, author.cert.account) : request.addresses
  const former = find(s.gone, device)
  const siblings = devicesOf(s, account)
  need(!request.keeper, "a keeper's request")
  need(!find(s.members, device) && !find(s.keepers, device) && !former?.revoked, "a member, a keeper or a revoked device")
  const replaced = find(siblings, request.replaces)
  if (request.replaces !== "") need(replaced, "it replaces no device of its account")
  else need(s.members.length < (s.rules >= 3 ? 1024 : 256) && siblings.length < 8, "too many devices")

  const invite = request.invite_key === "" ? undefined : useInvite(s, request)
  if (!invite) checkWithoutInvite(chat, author, request)
  if (request.prekey) {
    need(s.rules >= 4 && !former && !replaced, "a prekey for a former device, or in place of another")
    need(invite && invite.guest !== "" && invite.author === author.device && author.role === FOUNDER, "a prekey without the founder's offer")
  }

  const founderAccount = find(s.members, s.founder)?.cert.account
  const firstGuest = s.live && !chat.firstRelease && account !== founderAccount &&
    s.gone.every((g) => g.keeper) && s.members.every((m) => m.cert.account === founderAccount)
  const bySetting = !invite || invite.by_setting ? s.history?.on : invite.history && (s.history?.on ?? true)
  const shared = s.rules >= 4 ? siblings.length === 0 && bySetting : firstGuest || invite?.history
  const from = shared ? 1n : shownFrom(s, account)
  const wasAddedEarlier = invite && invite.guest !== "" && siblings.length === 0 && (s.position > invite.position || invite.shown_from === 1n) && invite.shown_from < from

  if (replaced) takeOut(s, replaced, true, device)
  s.gone = without(s.gone, device)
  s.members.push({
    device, cert, name, addresses,
    role: siblings[0]?.role ?? MEMBER,
    since_index: s.index, since_ms: s.log_ms, since_epoch: s.epoch + 1n,
    last_seq: former?.last_seq ?? 0n, last_hash: former?.last_hash ?? ZERO, leaving: false,
    history: from < s.index, shown_from: !s.live ? 1n : wasAddedEarlier ? invite.shown_from : from,
  })
}

function applyChanges(chat: Chat, author: Member, changes: Commit["changes"], mls: PublicCommit) {
  const s = chat.state
  const adds = [...mls.adds]
  const removes: Hex[] = []
  need(chat.firstRelease || adds.length <= 32, "too many adds")
  for (const change of changes) {
    if (change.add) {
      const request = checkRequest(change.add, s.chat)
      const proposal = adds.shift()
      need(proposal?.keyPackageHash === request.key_package_hash, "not the request's key package")
      need(proposal.cert.device === request.cert.device, "the leaf of another device")
      add(chat, author, request)
      if (request.replaces !== "") removes.push(request.replaces)
    } else {
      const target = find(s.members, change.remove ?? "")
      need(target && mayRemove(author, target), "no member that the author may remove")
      takeOut(s, target, target.cert.account === author.cert.account, author.device)
      removes.push(target.device)
    }
  }
  need(adds.length === 0 && removes.sort().join() === mls.removes.toSorted().join(), "the proposals are not those of the changes")
}

function rejoin(chat: Chat, commit: Commit, mls: PublicCommit) {
  const s = chat.state
  const { device } = mls.committer
  const member = find(s.members, device)
  need(commit.changes.length === 0 && mls.removes.join() === device, "a rejoin changes only its own leaf")
  need(mls.leafKey && checkVoucher(mls.authenticatedData, s.chat, s.epoch, mls.leafKey) === device, "the voucher of another device")
  need(member && !member.leaving, "no member, or a silenced one")
  member.rejoined = notTooSoon(chat, member.rejoined, MINUTE)
}

function chooseHeir(s: State) {
  const [heir] = s.members.toSorted((a, b) => b.role - a.role || compare(a.since_index, b.since_index) || compare(a.device, b.device))
  need(heir, "no member is left")
  s.founder = heir.device
  for (const m of devicesOf(s, heir.cert.account)) m.role = FOUNDER
}

export async function commit(chat: Chat, author: Member, event: CheckedEvent) {
  const payload = decode("Commit", event.payload)
  if (payload.epoch !== chat.state.epoch) {
    for (const change of chat.firstRelease ? [] : payload.changes) {
      const target = find(chat.state.members, change.remove ?? "")
      if (target && mayRemove(author, target) && target.since_epoch <= payload.epoch) target.leaving = true
    }
    throw new Broken("a commit for another epoch")
  }

  // The changes go to a copy, since a commit takes effect as a whole.
  const s = structuredClone(chat.state)
  const draft = { ...chat, state: s }
  const mls = await applyCommit(chat.group, payload.mls, s.chat)
  if (mls.external) {
    rejoin(draft, payload, mls)
  } else {
    need(mls.committer.device === author.device, "not from the author's leaf")
    need(mls.leafKey || s.rules >= 4, "no path")
    need(mls.authenticatedData === eventContext(event.body), "the commit of another event")
    applyChanges(draft, author, payload.changes, mls)
    if (payload.changes.length === 0) s.refreshed = notTooSoon(draft, s.refreshed, 10n * MINUTE, !chat.firstRelease)
  }
  const leaves = [...mls.next.owners.values()].map((cert) => cert.device + cert.account)
  const members = s.members.map(({ cert }) => cert.device + cert.account)
  need(leaves.sort().join() === members.sort().join(), "the leaves are not the members")

  s.epoch++
  s.group = encodeGroup(mls.next)
  if (!find(s.members, s.founder) && !chat.firstRelease) chooseHeir(s)
  forgetOldest(s)
  chat.state = s
  chat.group = mls.next
}
