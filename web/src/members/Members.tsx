import { type ReactNode, useContext } from 'react'
import type { Chat, Named } from '../api/types'
import { useHasLinks, useKnowsPresence } from '../state/presence'
import { isGroup } from '../state/partner'
import { people, type Person } from '../state/people'
import { displayName } from '../text/namesakes'
import { formatDate, fullTime } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t } from '../words/words'
import { PersonCards } from './PersonCards'
import { OpenCard } from './PersonLink'
import { presence, usesBrowser } from './presence'
import { RoleTag } from './RoleTag'
import { versionNote } from './versions'

interface MembersProps {
  chat: Chat
  names: Map<string, string>
  me: string
  /** Shown below the list. */
  children?: ReactNode
}

/** A row that opens the card of a person. */
function Row({ who, online, children }: { who: Named; online: boolean; children: ReactNode }) {
  const open = useContext(OpenCard)
  return (
    <li>
      <button type="button" className={online ? 'member row-button' : 'member member-away row-button'} aria-haspopup="dialog" onClick={() => open?.(who)}>{children}</button>
    </li>
  )
}

/** One member with all their devices. Only the role and the host’s mark stand beside the name, which needs the room. */
function OnePerson({ chat, person, name, group, hosts }: { chat: Chat; person: Person; name: string; group: boolean; hosts: boolean }) {
  const { primary, devices, online, you } = person
  const back = devices.find((device) => device.rejoined_at !== undefined)?.rejoined_at
  const version = versionNote(devices)
  const knows = useKnowsPresence(chat)
  const canConnect = useHasLinks(chat)
  const facts = [
    knows && presence(person),
    usesBrowser(person) && t('uses a browser'),
    devices.length > 1 && t('{n} devices', { n: devices.length }),
    primary.verified && t('verified'),
    primary.blocked === true && t('blocked'),
  ]
  return (
    <Row who={primary} online={online || !canConnect}>
      <Avatar account={primary.account} name={name} online={canConnect ? online : undefined} asleep={person.asleep} />
      <span className="member-words">
        <span className="member-name"><Name you={you}>{name}</Name></span>{' '}
        <span className="hint">{facts.filter(Boolean).join(' · ')}</span>
        {version !== null && <span className="hint member-back">{version}</span>}
        {back !== undefined && (
          <span className="hint member-back" title={fullTime(back)}>{t('rejoined with new keys on {date}', { date: formatDate(back) })}</span>
        )}
      </span>
      {hosts && <span className="tag tag-host"><Icon name="crown" className="host-sign" />{t('host')}</span>}
      {group && <RoleTag chat={chat} member={primary} />}
    </Row>
  )
}

const weight = (person: Person) => (person.you ? 0 : person.online ? 1 : 2)

/** Sorts the user first, then members who are online. */
function sorted(all: Person[]): Person[] {
  return [...all].sort((a, b) => weight(a) - weight(b) || a.primary.name.localeCompare(b.primary.name))
}

/** The one list of a chat's members. In a chat of two, it has only the other person. */
export function Members({ chat, names, me, children }: MembersProps) {
  const group = isGroup(chat)
  const all = sorted(people(chat, me)).filter((person) => group || !person.you)
  const knows = useKnowsPresence(chat)
  const here = all.filter((person) => person.online).length
  const host = knows && chat.phase === 'live' ? people(chat, me).find(({ devices }) => devices.some(({ device }) => device === chat.host?.device)) : undefined
  return (
    <PersonCards chat={chat} me={me}>
      <section className="panel-part" aria-labelledby={group ? 'members' : undefined}>
        {group && <h2 id="members">{t('Members')} {knows && <span className="hint">{t('{here} of {n} online', { here, n: all.length })}</span>}</h2>}
        <ul className="members">
          {all.map((person) => <OnePerson key={person.account} chat={chat} person={person} name={names.get(person.primary.device) ?? ''} group={group} hosts={person.account === host?.account} />)}
          {chat.invited?.map((who) => (
            <Row key={who.account} who={who} online={false}>
              <Avatar account={who.account} name={displayName(names, who)} />
              <span className="member-words"><span className="member-name"><Name>{displayName(names, who)}</Name></span> <span className="hint">{t('invited')}</span></span>
            </Row>
          ))}
        </ul>
        {host?.you === true && <p className="hint">{t('You host: your device puts this chat’s messages in order.')}</p>}
        {children}
      </section>
    </PersonCards>
  )
}
