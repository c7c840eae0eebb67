/**
 * Reads an invitation before there is a node, so that a link that cannot work costs no download. The node checks it again.
 * Both keep to spec/vectors/links.json.
 */
import { hasServerTag } from '../server/relays'
import { LINK_PREFIX } from '../text/link'
import { type LinkContent, readLinkContent } from './linkContent'
import { readings } from './readings'

export interface Invitation {
  /** The link in its `demes:` form. This and the next two are empty if no link can be read. */
  link: string
  chat: string
  /** What the link's maker calls themselves: untrusted text. */
  inviter: string
  /** Why a browser cannot use it. */
  problem: 'damaged' | 'several' | 'no mailbox' | null
}

/** What is left of a link's prefix in a reading. After `#join=`, whose `=` a reading lacks, the content may follow at once. */
const LINK_START = /demes(?::\/+|\/\/)(?:join|device)\/?[#*]?|(?:(?:join|device)\/?)?[#*]join(?=ci[a-d])|(?:join|device)\/?#/giu

/** Returns the content of each invite link that begins in a reading; null for a damaged one. */
function contentsIn(reading: string): (LinkContent | null)[] {
  const starts = [...reading.matchAll(LINK_START)]
  return starts.flatMap(({ 0: prefix, index }, i) => (/device/iu.test(prefix) ? [] : [readLinkContent(reading.slice(index + prefix.length, starts[i + 1]?.index))]))
}

const unreadable = (problem: Invitation['problem']): Invitation => ({ link: '', chat: '', inviter: '', problem })

/** Finds the invitation in an address or a pasted message; null if there is none. A damaged link beside a whole one does not count. */
export function findInvitation(text: string): Invitation | null {
  const contents = readings(text).flatMap(contentsIn)
  const [first, ...others] = contents.filter((content) => content !== null)
  if (first === undefined) return contents.length > 0 || text.includes('#join=') ? unreadable('damaged') : null
  if (others.some(({ secret }) => secret !== first.secret)) return unreadable('several')
  // The first copy may have lost its optional fields. Its last letter differs if more bytes follow.
  const whole = others.find(({ base64url }) => base64url.length > first.base64url.length && base64url.startsWith(first.base64url.slice(0, -1))) ?? first
  return { link: LINK_PREFIX + whole.base64url, chat: first.chat, inviter: first.inviter, problem: first.relays.length > 0 ? null : 'no mailbox' }
}

/** Reports whether all relays of a link are at its chat's own server, so that joining needs no consent to public relays (spec/server.md#known-servers). */
export function namesOnlyServer(link: string): boolean {
  const relays = readings(link).flatMap(contentsIn).flatMap((content) => (content?.namesKeeper === true ? content.relays : []))
  return relays.length > 0 && relays.every(hasServerTag)
}
