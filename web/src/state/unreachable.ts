/** What the page says about people whose networks cannot connect to this one. They may have gone offline since, so it speaks only of the networks. */
import type { Chat, Member } from '../api/types'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { t } from '../words/words'
import { people } from './people'

/** With more people, a sentence names nobody. */
const MAX_NAMES = 3

const isUnreachable = (device: Member) => device.unreachable === true && device.revoked !== true && device.leaving !== true

/** Returns the devices that cannot connect, of other people who have none online. */
export function unreachableDevices(chat: Chat): Member[] {
  return people(chat, chat.me).filter(({ you, online }) => !you && !online).flatMap(({ devices }) => devices.filter(isUnreachable))
}

/** Takes the place of "offline" for one person's devices; null if none of them is unreachable. */
export function unreachableState(devices: readonly Pick<Member, 'unreachable'>[]): string | null {
  return devices.some((device) => device.unreachable === true) ? t('your networks can’t connect') : null
}

/** Names the people of a chat who cannot connect; null if there are none. */
export function unreachableTitle(chat: Chat, names: ReadonlyMap<string, string> = new Map()): string | null {
  const who = [...new Set(unreachableDevices(chat).map((device) => displayName(names, device)))]
  const [name] = who
  if (name === undefined) return null
  if (who.length === 1) return t('Your network and {name}’s can’t connect.', { name })
  return who.length > MAX_NAMES ? t('Your network can’t connect to those of {n} members.', { n: who.length }) : t('Your network can’t connect to those of {who}.', { who: formatList(who) })
}

/** Says what helps. Members learn of a new mailbox or keeper only over a connection. */
export function unreachableAdvice(chat: Chat): string {
  return chat.mailbox === true
    ? t('Try another network, such as a home Wi-Fi: the mailbox helps only once both sides have heard of it and agreed to it.')
    : t('Connect once in another network, such as a home Wi-Fi: from then on, a mailbox or a server keeps you in touch.')
}

export const connectionAdvice = () => t('Calls and large files need another network, such as a home Wi-Fi, or a server.')
