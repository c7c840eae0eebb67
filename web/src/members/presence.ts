/** What the page says about where a person is, and what they are in a chat. */
import type { Chat, Member } from '../api/types'
import { isPhoneChat } from '../state/host'
import { partnerOf } from '../state/partner'
import { people, type Person } from '../state/people'
import { unreachableState } from '../state/unreachable'
import { lastSeen } from '../text/time'
import { t } from '../words/words'
import { whyApart } from './versions'

export function roleName(role: Member['role']): string {
  if (role === 'founder') return t('founder')
  return role === 'member' ? t('member') : t('admin')
}

/** In a chat of phones, being away is the usual state, and needs no word but the last visit. */
export function presence(person: Pick<Person, 'devices' | 'online' | 'asleep' | 'lastSeen'>, isAmongPhones = false): string {
  if (person.devices.every((device) => device.leaving === true)) return t('leaving…')
  if (person.online) return person.asleep ? t('reachable') : t('online')
  const unreachable = unreachableState(person.devices)
  if (unreachable !== null) return unreachable
  const seen = person.lastSeen === null ? [] : [lastSeen(person.lastSeen, Date.now())]
  if (isAmongPhones) return seen[0] ?? ''
  if (person.devices.some((device) => device.by_mail === true || device.browser === true)) return [...seen, t('reachable by mailbox')].join(' · ')
  return whyApart(person.devices) ?? seen[0] ?? t('offline')
}

/** Takes the place of who is online in a chat, on a node without connections. */
export function headcount(chat: Chat): string {
  if (partnerOf(chat) === undefined) return t('{n} members', { n: people(chat, chat.me).length })
  return isPhoneChat(chat) ? '' : t('reachable by mailbox')
}

export const usesBrowser = ({ devices }: Pick<Person, 'devices'>) => devices.some((device) => device.browser === true)

export function devicePresence(device: Member): string {
  if (device.revoked === true) return t('removed by its owner')
  return presence({ devices: [device], online: device.online, asleep: device.asleep === true, lastSeen: device.last_seen ?? null })
}
