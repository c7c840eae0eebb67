import { commit, forgetOldest } from "./commit.js"
import { Broken, decode, id, need, size, ZERO } from "./encoding.js"
import type { Hex, InviteState, Member, State } from "./messages.js"
import { checkRequest, Kind, validAddresses, validName, type CheckedEvent } from "./objects.js"
import { ADMIN, DAY, devicesOf, find, FOUNDER, mayInvite, MEMBER, shownFrom, useInvite, without, type Chat } from "./state.js"

function profile(author: Member, payload: Hex) {
  const { name, addresses } = decode("Profile", payload)
  need(validName(name) && validAddresses(addresses), "bad name or addresses")
  author.name = name
  author.addresses = addresses
}

function role(s: State, author: Member, payload: Hex) {
  const change = decode("Role", payload)
  const devices = devicesOf(s, change.account)
  const [first] = devices.toSorted((a, b) => Number(a.since_index - b.since_index) || (a.device < b.device ? -1 : 1))
  need(first && change.account !== author.cert.account, "not another member's account")
  const namesAdmin = s.rules >= 4 && author.role === ADMIN && change.role === ADMIN && first.role === MEMBER
  need((author.role === FOUNDER || namesAdmin) && change.role <= (s.rules >= 4 ? FOUNDER : ADMIN), "no right, or no such role")
  if (change.role === FOUNDER) {
    need(first.role === ADMIN && devices.some((m) => !m.leaving), "the new founder is no admin")
    s.founder = first.device
    for (const m of devicesOf(s, author.cert.account)) m.role = ADMIN
  }
  for (const m of devices) m.role = change.role
}

function settings(s: State, author: Member, payload: Hex) {
  const next = decode("Settings", payload)
  need(author.role > MEMBER, "settings by a mere member")
  need(next.disappear_after_ms >= 0n && next.disappear_after_ms <= 365n * DAY && next.copies <= 256, "settings out of range")
  s.settings = next
}

function invite(s: State, author: Member, payload: Hex) {
  const { uses, ...rest } = decode("Invite", payload)
  need(mayInvite(s, author), "only admins invite")
  need(size(rest.invite_key) === 32 && !s.invites.some((i) => i.invite_key === rest.invite_key), "a bad or known key")
  need(uses >= 1 && uses <= 1000, "uses out of range")
  const lasting = s.rules >= 4 && rest.lasting
  need(!lasting || author.role > MEMBER, "a mere member's lasting invite")
  s.invites = s.invites.filter((i) => i.not_after_ms >= s.log_ms && !(lasting && i.lasting))
  need(s.invites.length < 256, "too many invites")
  const made: InviteState = { ...rest, author: author.device, uses_left: uses, by_setting: false, guest: "", guest_name: "", shown_from: 0n, position: 0n, lasting, approval: lasting && rest.approval, decisions: [] }
  s.invites.push(made)
  if (s.rules < 4) return
  made.history = false
  made.by_setting = lasting ? rest.approval : rest.by_setting || rest.history
  made.keeper &&= !lasting
  if (lasting || id(rest.guest) === ZERO) return
  const authorsFrom = shownFrom(s, author.cert.account)
  made.guest = rest.guest
  if (validName(rest.guest_name)) made.guest_name = rest.guest_name
  made.shown_from = rest.shown_from === 0n ? s.index : rest.shown_from > authorsFrom ? rest.shown_from : authorsFrom
  made.position = rest.shown_from === 0n ? s.position : 0n
}

function history(s: State, author: Member, payload: Hex) {
  need(s.rules >= 4, "an unknown kind")
  const { on, chosen_at } = decode("HistoryChoice", payload)
  need(chosen_at <= s.index, "a choice from the future")
  need(author.role > MEMBER || (!s.history && chosen_at > 0n && !on), "only admins choose")
  const at = chosen_at || s.index
  if (at >= (s.history?.chosen_at ?? 0n)) s.history = { on, chosen_at: at }
}

function approval(s: State, author: Member, payload: Hex) {
  need(s.rules >= 4, "an unknown kind")
  const { invite_key, request, admit } = decode("Approval", payload)
  const target = s.invites.find((i) => i.invite_key === invite_key)
  need(author.role > MEMBER && size(request) === 32, "no admin, or a bad request")
  need(target?.approval && !target.decisions.some((d) => d.request === request), "no invite with approval, or decided already")
  target.decisions = [...target.decisions.slice(-127), { invite_key: "", request, admit }]
}

function revoke(s: State, author: Member, payload: Hex) {
  const { invite_key } = decode("Revoke", payload)
  const target = s.invites.find((i) => i.invite_key === invite_key)
  need(target && (author.role > MEMBER || (target.author === author.device && !target.lasting)), "no invite that the author may revoke")
  s.invites = s.invites.filter((i) => i !== target)
}

function keeper(s: State, author: Member, payload: Hex) {
  const { add, remove, new_addresses } = decode("KeeperChange", payload)
  if (add) {
    const request = checkRequest(add, s.chat)
    const { cert, name, addresses } = request
    const { device } = cert
    need(request.keeper && s.keepers.length < 8, "no keeper's request, or too many keepers")
    need(!find(s.members, device) && !find(s.keepers, device) && find(s.gone, device)?.keeper !== false, "a member, a keeper or a former member")
    const inviter = find(s.members, useInvite(s, request).author)
    need(inviter, "the invite's author is no member")
    s.gone = without(s.gone, device)
    s.keepers.push({ device, cert, name, addresses, since_index: s.index, by: inviter.cert.account })
    return
  }
  const target = find(s.keepers, new_addresses?.device ?? remove ?? "")
  need(target, "no such keeper")
  if (new_addresses) {
    need(new_addresses.addresses.length > 0 && validAddresses(new_addresses.addresses), "bad addresses")
    target.addresses = new_addresses.addresses
    return
  }
  need(author.role > MEMBER || target.by === author.cert.account, "another person's keeper")
  s.keepers = without(s.keepers, target.device)
  s.gone.push({ device: target.device, name: target.name, index: s.index, last_seq: 0n, last_hash: ZERO, revoked: false, keeper: true })
  forgetOldest(s)
}

/** Gives a settled event its effect. Throws if it is void. */
export async function takeEffect(chat: Chat, author: Member, event: CheckedEvent): Promise<void> {
  const s = chat.state
  switch (event.kind) {
    case Kind.message:
    case Kind.amend:
      need(s.live, "content in the lobby")
      if (event.kind === Kind.message) s.position++
      return
    case Kind.start:
      need(!s.live && author.device === s.founder, "a second start, or not the founder's")
      s.live = true
      return
    case Kind.leave:
      author.leaving = true
      return
    case Kind.profile: return profile(author, event.payload)
    case Kind.role: return role(s, author, event.payload)
    case Kind.settings: return settings(s, author, event.payload)
    case Kind.invite: return invite(s, author, event.payload)
    case Kind.revoke: return revoke(s, author, event.payload)
    case Kind.keeper: return keeper(s, author, event.payload)
    case Kind.history: return history(s, author, event.payload)
    case Kind.approval: return approval(s, author, event.payload)
    case Kind.commit: return commit(chat, author, event)
    default: throw new Broken("an unknown kind")
  }
}
