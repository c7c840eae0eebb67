import { memo, type ReactNode, useContext } from 'react'
import type { Change } from '../api/types'
import { Partner, PersonLink } from '../members/PersonLink'
import { harmlessName } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { clockTime, formatDuration } from '../text/time'
import { useToday } from '../text/today'
import { Icon, type IconName } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t, tRich } from '../words/words'
import { Mentioned } from './MessageText'

const ICONS: Record<Change['kind'], IconName> = {
  joined: 'people', left: 'leave', removed: 'leave', device_added: 'system', device_removed: 'system', role: 'people', name: 'pen', title: 'pen',
  timer: 'hourglass', keeper_added: 'archive', keeper_removed: 'archive', started: 'people', history: 'settings', admins_post: 'settings',
  admins_invite: 'settings', copies: 'settings', removal_failed: 'people',
}

/** The name that somebody had then. If it is still theirs, it keeps what tells it from a lookalike. */
function nameOf(person: Change['member'], names: ReadonlyMap<string, string>): ReactNode {
  if (person === undefined) return null
  const [then, now] = [harmlessName(person.name), displayName(names, person)]
  return <PersonLink person={person} tab={false}><Name>{now.startsWith(`${then} · `) ? now : then}</Name></PersonLink>
}

/** Whether a server has the name that `demes serve` gives it. */
const hasDefaultName = ({ member }: Change) => member?.name.toLowerCase() === 'server'

/** Says who did what to whom. `by` is null if nobody did. */
export function changeWords(change: Change, by: ReactNode, who: ReactNode): ReactNode {
  switch (change.kind) {
    case 'joined':
      return tRich('{who} joined', { who })
    case 'left':
      return tRich('{who} left', { who })
    case 'removed':
      return by === null ? tRich('{who} was removed', { who }) : tRich('{by} removed {who}', { by, who })
    case 'removal_failed':
      return tRich('{who} was not removed: only the founder can remove an admin', { who })
    case 'device_added':
      return tRich('{who} added a device', { who })
    case 'device_removed':
      return by === null ? tRich('A device of {who} is no longer in the chat', { who }) : tRich('{by} removed a device of {who}', { by, who })
    case 'role':
      if (change.role === 'founder') return tRich('{who} now chooses the admins', { who })
      return change.role === 'admin' ? tRich('{by} made {who} an admin', { by, who }) : tRich('{by} made {who} an ordinary member', { by, who })
    case 'name':
      return tRich('{former} is now called {who}', { former: <Name>{harmlessName(change.former_name ?? '')}</Name>, who })
    case 'title':
      return tRich('{by} changed the chat’s name to “{title}”', { by, title: <bdi>{harmlessName(change.title ?? '')}</bdi> })
    case 'timer': {
      const seconds = change.disappear_after_s ?? 0
      return seconds === 0 ? tRich('{by} turned off disappearing messages', { by }) : tRich('{by} set messages to disappear after {time}', { by, time: formatDuration(seconds) })
    }
    case 'keeper_added':
      return hasDefaultName(change) ? t('A server was added. It stores encrypted messages') : tRich('The server {who} was added. It stores encrypted messages', { who })
    case 'keeper_removed':
      return hasDefaultName(change) ? tRich('{by} removed a server', { by }) : tRich('{by} removed the server {who}', { by, who })
    case 'history':
      return change.on === true ? tRich('{by} let new members see earlier messages', { by }) : tRich('{by} hid earlier messages from new members', { by })
    case 'admins_post':
      return change.on === true ? tRich('{by} let only admins post', { by }) : tRich('{by} let everyone post', { by })
    case 'admins_invite':
      return change.on === true ? tRich('{by} let only admins invite people', { by }) : tRich('{by} let everyone invite people', { by })
    case 'copies':
      return tRich('{by} set the number of copies of large files to {n}', { by, n: change.copies ?? 0 })
    case 'started':
      return t('The chat has started')
  }
}

/** A line between messages: who came or went, or what was changed. */
export const ChangeLine = memo(function ChangeLine({ change, names, pending = false }: { change: Change; names: ReadonlyMap<string, string>; pending?: boolean }) {
  useToday()
  const two = [useContext(Partner), useContext(Mentioned)]
  const isFirstServer = change.kind === 'keeper_added' && change.after_position === 0
  const isOneOfTwo = change.kind === 'joined' && two.includes(change.member?.account)
  if (two[0] !== undefined && (isFirstServer || isOneOfTwo)) return null // that is how a chat of two begins
  return (
    <p className="notice change">
      <Icon name={ICONS[change.kind]} />
      <span>{changeWords(change, nameOf(change.by, names), nameOf(change.member, names))} {pending ? t('(waiting)') : <time dateTime={change.at}>{clockTime(change.at)}</time>}</span>
    </p>
  )
})
