import { type KeyboardEvent, useState } from 'react'
import type { Chat, Named } from '../api/types'
import { useStore } from '../state/context'
import { everybody, sharedChats } from '../state/directory'
import { knownPeople } from '../state/people'
import { directionOfField } from '../text/direction'
import { fitting } from '../text/fit'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'

/** With more people than this, there is a field to find one. */
const FIND_FROM = 12

interface KnownPeopleProps {
  title: string
  /** Leaves out the members of this chat, and who is invited to it. */
  outside?: Chat
  /** What a click on a person does, for its label. */
  label: (name: string) => string
  /** The selected accounts. With them, each person is a toggle, and stays visible while selected. */
  selected?: readonly string[]
  onChoose: (account: string) => void
}

/** Who has a namesake is shown with the chats from which the user knows them. */
function OnePerson({ person: { account, name }, label, selected, onChoose }: Pick<KnownPeopleProps, 'label' | 'selected' | 'onChoose'> & { person: Named }) {
  const rooms = useStore((state) => state.rooms)
  const shown = everybody(rooms).label(account, name)
  const from = shown === harmlessName(name) ? [] : sharedChats(rooms, account)
  const isSelected = selected?.includes(account)
  return (
    <li>
      <button type="button" className="known-person" aria-pressed={isSelected} onClick={() => onChoose(account)}>
        <Avatar account={account} name={shown} size="small" />
        <span className="known-words">
          <span className="visually-hidden">{label(shown)}</span><bdi aria-hidden="true">{shown}</bdi>
          {from.length > 0 && <span className="hint">{formatList(from)}</span>}
        </span>
        <Icon name={isSelected === true ? 'check' : 'plus'} />
      </button>
    </li>
  )
}

/** Keeps Enter in the search field from submitting the form around it. */
function preventSubmit(event: KeyboardEvent): void {
  if (event.key === 'Enter') event.preventDefault()
}

/** The people who share a chat with the user, as buttons. */
export function KnownPeople({ title, outside, label, selected, onChoose }: KnownPeopleProps) {
  const rooms = useStore((state) => state.rooms)
  const [words, setWords] = useState('')
  const known = knownPeople(rooms, outside)
  if (known.length === 0) return null
  const found = fitting(known, words, 'inside', ({ name }) => name).slice(0, FIND_FROM)
  const shown = new Set([...found, ...known.filter(({ account }) => selected?.includes(account))])
  return (
    <section className="known" aria-label={title}>
      {selected !== undefined && <p className="known-title">{title}</p>}
      {known.length > FIND_FROM && (
        <input
          className="input" aria-label={t('Find a person')} placeholder={t('Find a person')} value={words} dir={directionOfField(words)}
          onChange={(event) => setWords(event.target.value)} onKeyDown={preventSubmit}
        />
      )}
      <ul className="known-people">
        {[...shown].map((person) => <OnePerson key={person.account} person={person} label={label} selected={selected} onChoose={onChoose} />)}
      </ul>
    </section>
  )
}
