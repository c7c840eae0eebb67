import { type ReactNode, useMemo } from 'react'
import { ChatFace } from '../chat/ChatFace'
import { LeftOut } from '../search/LeftOut'
import { Result } from '../search/Result'
import { keyOf } from '../search/useHits'
import { useSearch } from '../search/useSearch'
import { chatTitle } from '../state/directory'
import { partnerOf } from '../state/partner'
import { knownPeople } from '../state/people'
import { sortedRooms } from '../state/state'
import { fitting } from '../text/fit'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { isTouchScreen } from '../ui/touchScreen'
import { PersonWords } from '../welcome/People'
import { t } from '../words/words'
import { matching } from '../chat/ChatSearch'
import { useSession, useStore } from '../state/context'

/** More chats or people would push the messages out of sight. */
const SHOWN_LIMIT = 6

function Group({ title, children }: { title: string; children: ReactNode[] }) {
  if (children.length === 0) return null
  return <div role="group" aria-label={title}><p className="matches-title" aria-hidden="true">{title}</p>{children}</div>
}

/** The chats, people and messages that fit some words. Opening a message keeps them, so that the next one is a click away. */
export function Matches({ words, onOpened }: { words: string; onOpened: () => void }) {
  const session = useSession()
  const rooms = useStore((state) => state.rooms)
  const { hits, skipped, problem, more, loadMore, isStale } = useSearch({ q: words }, true)
  const chats = useMemo(() => matching(sortedRooms(rooms), words).slice(0, SHOWN_LIMIT), [rooms, words])
  const partners = new Set(chats.map(({ chat }) => partnerOf(chat)?.account))
  const people = fitting(knownPeople(rooms), words, 'inside', ({ name }) => name).filter(({ account }) => !partners.has(account)).slice(0, SHOWN_LIMIT)
  const isEmpty = chats.length + people.length + hits.length === 0
  const openChat = (chat: string) => {
    session.select(chat)
    onOpened()
    if (!isTouchScreen()) requestAnimationFrame(() => document.querySelector<HTMLElement>('.composer-field')?.focus())
  }
  const openPerson = async (account: string) => {
    if (await session.createChat('', [account])) onOpened()
  }
  return (
    <div className="list-chats matches">
      <Group title={t('Chats')}>
        {chats.map(({ chat }) => (
          <button key={chat.id} type="button" className="member row-button" onClick={() => openChat(chat.id)}>
            <ChatFace chat={chat} /><span className="member-name"><bdi>{chatTitle(rooms, chat)}</bdi></span>
          </button>
        ))}
      </Group>
      <Group title={t('People')}>
        {people.map((person) => (
          <button key={person.account} type="button" className="member row-button" onClick={() => void openPerson(person.account)}><PersonWords person={person} /></button>
        ))}
      </Group>
      <Group title={t('Messages')}>
        {hits.map((hit) => (
          <button key={keyOf(hit)} type="button" className="search-hit" onClick={() => session.showMessage(hit.chat, hit.message, hit.position)}><Result hit={hit} withChat /></button>
        ))}
      </Group>
      {loadMore !== undefined && <Button look="quiet" onClick={loadMore}>{t('More results')}</Button>}
      <ProblemText problem={problem} />
      <LeftOut skipped={skipped} />
      <p role="status" className="hint">
        {isEmpty && !isStale && problem === null && t('Nothing found.')}
        {more && !isStale && loadMore === undefined && t('To find older ones, add a word or a filter.')}
      </p>
    </div>
  )
}
