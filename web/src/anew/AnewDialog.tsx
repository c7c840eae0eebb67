import { useState } from 'react'
import type { Chat } from '../api/types'
import { usePersonName, useSession, useStore } from '../state/context'
import { people, type Person } from '../state/people'
import { formatDate, formatList, lastSeen } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'
import { mayCome } from './rules'

/** How many of the left-out the first message names. */
const MAX_NAMED = 20
/** A sentence of the page has them around names, and a message does not. */
const ISOLATES = /[\u2066-\u2069]/gu

interface ChoiceProps {
  chat: Chat
  person: Person
  comes: boolean
  onChange: (comes: boolean) => void
}

/** Tells a lost phone from its owner's new one also by when each has joined, because closed phones seldom see each other online. */
function Choice({ chat, person, comes, onChange }: ChoiceProps) {
  const name = usePersonName()(person.primary)
  const joinedAt = useStore(({ rooms }) => rooms[chat.id]?.changes.findLast(({ kind, member }) => kind === 'joined' && member?.account === person.account)?.at)
  const since = person.primary.role === 'founder' ? t('founder') : joinedAt !== undefined && t('joined on {date}', { date: formatDate(joinedAt) })
  const visit = person.online ? t('online') : person.lastSeen !== null && lastSeen(person.lastSeen, Date.now())
  return (
    <li>
      <label className="member check">
        <input type="checkbox" checked={comes} disabled={!mayCome(chat, person)} onChange={(event) => onChange(event.target.checked)} />
        <Avatar account={person.account} name={name} />
        <span className="member-words">
          <bdi className="member-name">{name}</bdi>{' '}
          <span className="hint">{[person.primary.blocked === true && t('blocked'), since, visit].filter(Boolean).join(' · ')}</span>
        </span>
      </label>
    </li>
  )
}

function firstMessage(leftOut: readonly string[]): string {
  if (leftOut.length === 0) return t('I have started this group anew.')
  const named = leftOut.length > MAX_NAMED ? [...leftOut.slice(0, MAX_NAMED), '…'] : leftOut
  return t('I have started this group anew, without {names}.', { names: formatList(named) }).replaceAll(ISOLATES, '')
}

interface AnewDialogProps {
  chat: Chat
  /** The account that is unticked at first. */
  without?: string
  open: boolean
  onClose: () => void
}

/** Asks who is left out, and starts the group anew. */
export function AnewDialog({ chat, without, open, onClose }: AnewDialogProps) {
  const session = useSession()
  const nameOf = usePersonName()
  const [unticked, setUnticked] = useState(without === undefined ? [] : [without])
  const others = people(chat, chat.me).filter(({ you }) => !you).sort((a, b) => a.primary.name.localeCompare(b.primary.name))
  const leftOut = others.filter((person) => unticked.includes(person.account) || !mayCome(chat, person))
  const text = firstMessage(leftOut.map(({ primary }) => nameOf(primary)))
  const choose = (account: string, comes: boolean) => setUnticked((before) => (comes ? before.filter((one) => one !== account) : [...before, account]))
  return (
    <ConfirmDialog
      open={open}
      title={t('Start this group anew')}
      description={t('The new group gets the same name, picture, settings and server. You are its admin. The messages stay in the old chat.')}
      action={t('Start anew')}
      look="primary"
      onConfirm={() => session.startAnew(chat.id, leftOut.map(({ account }) => account), text)}
      onClose={onClose}
    >
      <div className="stack-small" role="group" aria-labelledby="anew-question">
        <p id="anew-question"><strong>{t('Who is left out? Untick them.')}</strong></p>
        <ul className="people-list">
          {others.map((person) => (
            <Choice key={person.account} chat={chat} person={person} comes={!leftOut.includes(person)} onChange={(comes) => choose(person.account, comes)} />
          ))}
        </ul>
        <p className="hint" role="status">{t('Your first message there: “{text}”', { text })}</p>
        {leftOut.length > 0 && <p className="hint">{t('Whoever is left out can still read the old chat, and their private chats.')}</p>}
      </div>
    </ConfirmDialog>
  )
}
