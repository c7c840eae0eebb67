import { useState } from 'react'
import type { Chat, Named } from '../api/types'
import { useStore } from '../shell/context'
import { everybody, sharedChats } from '../state/directory'
import { knownPeople } from '../state/people'
import { directionOfField } from '../text/direction'
import { fitting } from '../text/fit'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { t } from '../words/words'

/** With more people than this, there is a field to find one. */
const FIND_FROM = 12

interface KnownPeopleProps {
  title: string
  /** Leaves out the members of this chat, and who is invited to it. */
  outside?: Chat
  /** What a click on a person does, for its label. */
  label: (name: string) => string
  onChoose: (account: string) => void
}

/** Who has a namesake is shown with the chats from which the user knows them. */
function OnePerson({ person: { account, name }, label, onChoose }: Pick<KnownPeopleProps, 'label' | 'onChoose'> & { person: Named }) {
  const rooms = useStore((state) => state.rooms)
  const shown = everybody(rooms).label(account, name)
  const from = shown === harmlessName(name) ? [] : sharedChats(rooms, account)
  return (
    <li>
      <button type="button" className="known-person" onClick={() => onChoose(account)}>
        <Avatar account={account} name={shown} size="small" />
        <span className="known-words">
          <span className="visually-hidden">{label(shown)}</span><bdi aria-hidden="true">{shown}</bdi>
          {from.length > 0 && <span className="hint">{formatList(from)}</span>}
        </span>
      </button>
    </li>
  )
}

/** The people who share a chat with the user, as buttons. */
export function KnownPeople({ title, outside, label, onChoose }: KnownPeopleProps) {
  const rooms = useStore((state) => state.rooms)
  const [words, setWords] = useState('')
  const known = knownPeople(rooms, outside)
  if (known.length === 0) return null
  const found = fitting(known, words, 'inside', ({ name }) => name)
  return (
    <section className="known" aria-label={title}>
      {known.length > FIND_FROM && (
        <input className="input" aria-label={t('Find a person')} placeholder={t('Find a person')} value={words} dir={directionOfField(words)} onChange={(event) => setWords(event.target.value)} />
      )}
      <ul className="known-people">
        {found.slice(0, FIND_FROM).map((person) => <OnePerson key={person.account} person={person} label={label} onChoose={onChoose} />)}
      </ul>
    </section>
  )
}
