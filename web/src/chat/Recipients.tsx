import { useEffect, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Message, Receipt } from '../api/types'
import { PersonCards } from '../members/PersonCards'
import { PersonLink } from '../members/PersonLink'
import { useSession, useStore } from '../state/context'
import { people } from '../state/people'
import { Icon, type IconName } from '../ui/Icon'
import { Name } from '../ui/Name'
import { titleOf } from '../words/fromNode'
import { t, type Text } from '../words/words'

const SIGNS: Record<Receipt['state'], [IconName, Text]> = {
  joined_later: ['people', 'Joined later'],
  waiting: ['clock', 'Not delivered yet'],
  lacks_files: ['clock', 'Has the message, files not confirmed'],
  delivered: ['check', 'Delivered'],
  read: ['checks', 'Read'],
}

/** Loads the receipts of a message, and again whenever the chat's receipts or the message change. */
function useReceipts({ chat, id }: Message) {
  const session = useSession()
  const runs = useStore((state) => JSON.stringify([state.rooms[chat]?.chat.receipts, state.rooms[chat]?.chat.pending_receipts]))
  const current = useStore((state) => state.rooms[chat]?.messages.find((message) => message.id === id))
  const [loaded, setLoaded] = useState<{ id: string; receipts: Receipt[] }>()
  const { problem, run } = useRequest()
  useEffect(() => {
    let isLatest = true
    void run(async () => {
      const { receipts } = await session.api.receipts(chat, id)
      if (isLatest) setLoaded({ id, receipts })
    })
    return () => { isLatest = false }
  }, [session, run, chat, id, runs, current])
  return { receipts: loaded?.id === id ? loaded.receipts : [], problem }
}

/** Lists who has received and read a message. Somebody who has left has no card. */
export function Recipients({ message, names, me }: { message: Message; names: Map<string, string>; me: string }) {
  const chat = useStore((state) => state.rooms[message.chat]?.chat)
  const { receipts, problem } = useReceipts(message)
  if (problem !== null) return <p className="hint">{titleOf(problem)}</p>
  if (receipts.length === 0 || chat === undefined) return null
  const byAccount = new Map(people(chat, me).map((person) => [person.account, person]))
  return (
    <PersonCards chat={chat} me={me}>
      <ul className="recipients">
        {receipts.map(({ account, name, state, has }) => {
          const person = byAccount.get(account)
          const [icon, words] = SIGNS[state]
          return (
            <li key={account}>
              <Icon name={icon} />
              {person === undefined
                ? <Name>{name}</Name>
                : <PersonLink person={person.primary}><Name you={person.you}>{names.get(person.primary.device) ?? ''}</Name></PersonLink>}
              <span className="hint">{has === true ? t('Joined later, and has it') : t(words)}</span>
            </li>
          )
        })}
      </ul>
    </PersonCards>
  )
}
