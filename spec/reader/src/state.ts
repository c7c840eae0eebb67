import { compare, encode, need } from "./encoding.js"
import type { Hex, InviteState, Member, State } from "./messages.js"
import type { Group } from "./mls.js"
import type { GoodRequest } from "./objects.js"

export const [MEMBER, ADMIN, FOUNDER] = [0, 1, 2]
export const MINUTE = 60_000n
export const DAY = 24n * 60n * MINUTE

/** The state, and what a reader must keep beside it. */
export interface Chat { state: State; group: Group; firstRelease: boolean }

export const find = <T extends { device: Hex }>(list: T[], device: Hex) => list.find((item) => item.device === device)
export const without = <T extends { device: Hex }>(list: T[], device: Hex) => list.filter((item) => item.device !== device)
export const devicesOf = (s: State, account: Hex) => s.members.filter((m) => m.cert.account === account)
export const mayInvite = (s: State, author: Member) => author.role > MEMBER || !s.settings.admins_invite

/** Takes one use off the invite of a request, and returns the invite. */
export function useInvite(s: State, request: GoodRequest): InviteState {
  const invite = s.invites.find((i) => i.invite_key === request.invite_key)
  const author = invite && find(s.members, invite.author)
  need(invite && (author || invite.lasting), "no such invite")
  need(invite.not_after_ms >= s.log_ms && request.not_after_ms >= s.log_ms, "the invite or the request has expired")
  need(request.keeper || !invite.keeper, "an invite for keepers")
  need(invite.guest === "" || invite.guest === request.cert.account, "an invite for somebody else")
  need(s.rules < 4 || invite.lasting || (author && mayInvite(s, author)), "its author may no longer invite")
  need(!request.keeper || !invite.lasting, "a keeper by the lasting link")
  const decision = invite.decisions.find((d) => d.request === request.key_package_hash)
  need(!invite.approval || decision?.admit || devicesOf(s, request.cert.account).length > 0, "no admin has approved the guest")
  if (decision) decision.admit = false
  if (--invite.uses_left === 0) s.invites = s.invites.filter((i) => i !== invite)
  return invite
}

/** The lowest `shown_from` of an account's devices, or this entry's index. */
export const shownFrom = (s: State, account: Hex) => devicesOf(s, account).reduce((low, m) => (m.shown_from < low ? m.shown_from : low), s.index)

const byDevice = <T extends { device: Hex }>(list: T[]) => list.toSorted((a, b) => compare(a.device, b.device))

export const encodeState = (s: State): Hex =>
  encode("State", {
    ...s,
    members: byDevice(s.members),
    gone: byDevice(s.gone),
    keepers: byDevice(s.keepers),
    invites: s.invites.toSorted((a, b) => compare(a.invite_key, b.invite_key)),
  })
