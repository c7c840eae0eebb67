import { type ReactNode, useRef, useState } from 'react'
import type { Named } from '../api/types'
import { useSession, useStore } from '../state/context'
import { everybody, sharedChats } from '../state/directory'
import { knownPeople } from '../state/people'
import { directionOfField } from '../text/direction'
import { fitting } from '../text/fit'
import { formatList } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Form } from '../ui/Form'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { useInviteCatcher } from './useInviteCatcher'

/** Stands for the user's notes among the people. No account is empty. */
const NOTES = ''

/** The face and name of a person, with the chats that the user shares with them. */
export function PersonWords({ person: { account, name } }: { person: Named }) {
  const rooms = useStore((state) => state.rooms)
  if (account === NOTES) {
    return <><span className="avatar tile-notes" aria-hidden="true"><Icon name="pen" /></span><span className="member-name">{name}</span></>
  }
  const shown = everybody(rooms).label(account, name)
  return (
    <>
      <Avatar account={account} name={shown} />
      <span className="member-words">
        <span className="visually-hidden">{t('Message {name}', { name: shown })}</span>
        <span className="member-name" aria-hidden="true"><bdi>{shown}</bdi></span>{' '}
        <span className="hint people-from">{formatList(sharedChats(rooms, account))}</span>
      </span>
    </>
  )
}

/** Everybody whom the user can message without a link, themselves included. Enter in the field chooses the first. The children show until the user types. */
export function People({ onDone, children }: { onDone: () => void; children: ReactNode }) {
  const session = useSession()
  const rooms = useStore((state) => state.rooms)
  const [words, setWords] = useState('')
  const changeWords = useInviteCatcher(setWords)
  const busy = useRef(false)
  const known = knownPeople(rooms)
  const found = fitting([{ account: NOTES, name: t('Note to self') }, ...known], words, 'inside', ({ name }) => name)
  const choose = async ({ account }: Named) => {
    if (busy.current) return
    busy.current = true
    if (await (account === NOTES ? session.openNotes() : session.createChat('', [account]))) onDone()
    busy.current = false
  }
  const chooseFirst = () => {
    if (found[0] !== undefined && words.trim() !== '') void choose(found[0])
  }
  return (
    <section className="people" aria-label={t('Message someone you know')}>
      {known.length > 0 && (
        <Form onSubmit={chooseFirst}>
          <input className="input" aria-label={t('Find a person')} placeholder={t('Find a person')} autoComplete="off" value={words} dir={directionOfField(words)} onChange={(event) => changeWords(event.target.value)} />
        </Form>
      )}
      {words.trim() === '' && children}
      <ul className="people-list">
        {found.map((person) => (
          <li key={person.account}><button type="button" className="member row-button" onClick={() => void choose(person)}><PersonWords person={person} /></button></li>
        ))}
      </ul>
      <p role="status" className="hint">{found.length === 0 ? t('Nobody in your chats has this name.') : ''}</p>
    </section>
  )
}
