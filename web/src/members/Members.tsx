import { type ReactNode, useContext, useState } from 'react'
import type { Chat, Named } from '../api/types'
import { isPhoneChat } from '../state/host'
import { useHasLinks, useKnowsPresence } from '../state/presence'
import { isGroup } from '../state/partner'
import { people, type Person } from '../state/people'
import { fitting } from '../text/fit'
import { displayName } from '../text/namesakes'
import { formatDate, fullTime } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t } from '../words/words'
import { PersonCards } from './PersonCards'
import { OpenCard } from './PersonLink'
import { presence, usesBrowser } from './presence'
import { RoleTag } from './RoleTag'
import { versionNote } from './versions'

/** A longer list begins with so many people, and has a search. */
const FIRST_SHOWN = 8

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

interface OnePersonProps {
  chat: Chat
  person: Person
  name: string
  group: boolean
  hosts: boolean
  isAmongPhones: boolean
}

/** One member with all their devices. Only the role and the host’s mark stand beside the name, which needs the room. */
function OnePerson({ chat, person, name, group, hosts, isAmongPhones }: OnePersonProps) {
  const { primary, devices, online, you } = person
  const back = devices.find((device) => device.rejoined_at !== undefined)?.rejoined_at
  const version = versionNote(devices)
  const knows = useKnowsPresence(chat)
  const canConnect = useHasLinks(chat)
  const facts = [
    devices.some(({ device }) => device === chat.steady_host?.device) && t('always-on member'),
    knows && presence(person, isAmongPhones),
    !isAmongPhones && usesBrowser(person) && t('uses a browser'),
    devices.length > 1 && t('{n} devices', { n: devices.length }),
    primary.verified && t('verified'),
    primary.blocked === true && t('blocked'),
  ]
  return (
    <Row who={primary} online={online || !canConnect || isAmongPhones}>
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

/** Sorts the user first, then the host, the admins, and members who are online. */
function sorted(all: Person[], host: Person | undefined): Person[] {
  const weight = ({ you, account, primary, online }: Person) => [you, account === host?.account, primary.role !== 'member', online, true].indexOf(true)
  return all.toSorted((a, b) => weight(a) - weight(b) || a.primary.name.localeCompare(b.primary.name))
}

/** The one list of a chat's members. In a chat of two, it has only the other person. */
export function Members({ chat, names, me, children }: MembersProps) {
  const [words, setWords] = useState('')
  const [showsAll, setShowsAll] = useState(false)
  const group = isGroup(chat)
  const knows = useKnowsPresence(chat)
  const isAmongPhones = isPhoneChat(chat)
  const everybody = people(chat, me)
  const namesHost = knows && chat.phase === 'live' && !isAmongPhones
  const host = namesHost ? everybody.find(({ devices }) => devices.some(({ device }) => device === chat.host?.device)) : undefined
  const all = sorted(everybody, host).filter((person) => group || !person.you)
  const here = all.filter((person) => person.online).length
  const isLong = all.length + (chat.invited?.length ?? 0) > FIRST_SHOWN
  const typed = isLong ? words.trim() : ''
  const limit = isLong && !showsAll && typed === '' ? FIRST_SHOWN : Infinity
  const found = fitting(all, typed, 'inside', ({ primary }) => primary.name).slice(0, limit)
  const invited = fitting(chat.invited ?? [], typed, 'inside', ({ name }) => name).slice(0, limit - found.length)
  return (
    <PersonCards chat={chat} me={me}>
      <section className="panel-part" aria-labelledby={group ? 'members' : undefined}>
        {group && <h2 id="members">{t('Members')} {knows && <span className="hint">{t('{here} of {n} online', { here, n: all.length })}</span>}</h2>}
        {isLong && (
          <input type="search" className="input" dir="auto" aria-label={t('Find a member')} placeholder={t('Find a member')} value={words} onChange={(event) => setWords(event.target.value)} />
        )}
        <ul className="members">
          {found.map((person) => (
            <OnePerson
              key={person.account} chat={chat} person={person} name={names.get(person.primary.device) ?? ''}
              group={group} hosts={person.account === host?.account} isAmongPhones={isAmongPhones}
            />
          ))}
          {invited.map((who) => (
            <Row key={who.account} who={who} online={false}>
              <Avatar account={who.account} name={displayName(names, who)} />
              <span className="member-words"><span className="member-name"><Name>{displayName(names, who)}</Name></span> <span className="hint">{t('invited')}</span></span>
            </Row>
          ))}
        </ul>
        {typed !== '' && found.length + invited.length === 0 && <p role="status" className="hint">{t('No member has that name.')}</p>}
        {isLong && typed === '' && (
          <Button look="quiet" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>{showsAll ? t('Show fewer members') : t('Show all members')}</Button>
        )}
        {host?.you === true && <p className="hint">{t('You host: your device puts this chat’s messages in order.')}</p>}
        {children}
      </section>
    </PersonCards>
  )
}
