import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { Banners } from '../chat/Banners'
import { ChatMenu } from '../chat/ChatMenu'
import { InviteCard } from '../members/InviteCard'
import { PersonCards } from '../members/PersonCards'
import { PersonLink } from '../members/PersonLink'
import { whyApart } from '../members/versions'
import { useChatTitle, useNames, useSession, useStore } from '../state/context'
import { useKnowsPresence } from '../state/presence'
import { people } from '../state/people'
import { ownDevice, type Room } from '../state/state'
import { unreachableState } from '../state/unreachable'
import { Avatar } from '../ui/Avatar'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { tRich, t } from '../words/words'
import { Knocks } from './Knocks'
import { Measured } from './Measured'

function Guest({ member, name, you }: { member: Member; name: string; you: boolean }) {
  const knows = useKnowsPresence()
  const presence = member.online ? t('online') : (whyApart([member]) ?? unreachableState([member]) ?? t('offline'))
  return (
    <li className="guest">
      <PersonLink person={member}>
        <Avatar account={member.account} name={name} size="large" online={member.online} />
        <span className="guest-name"><Name you={you}>{name}</Name></span>
      </PersonLink>
      <span className="hint">
        {member.leaving === true ? t('left') : member.role === 'founder' ? t('admin') : knows && presence}
      </span>
    </li>
  )
}

interface StartPartProps {
  chat: Chat
  founder: string
  here: boolean
  gone: boolean
  mine: boolean
  alone: boolean
}

function StartPart({ chat, founder, here, gone, mine, alone }: StartPartProps) {
  const session = useSession()
  const [busy, setBusy] = useState(false)
  const who = <bdi><strong>{founder}</strong></bdi>
  if (gone) {
    return (
      <p className="inline-problem" role="status">
        {tRich('{name} left, and no one else can start this chat. Leave it and start a new one.', { name: who })}
      </p>
    )
  }
  if (!mine) {
    return (
      <div className="start-wait" role="status">
        <span className="ripple" aria-hidden="true" />
        {here ? (
          <p>{tRich('Waiting for {name} to start the chat.', { name: who })}</p>
        ) : (
          <p>{tRich('{name} is offline. The chat can start when {name} is back.', { name: who })}</p>
        )}
      </div>
    )
  }
  const start = async () => {
    setBusy(true)
    await session.attempt(session.api.start(chat.id))
    setBusy(false)
  }
  return (
    <Button look={alone ? 'plain' : 'primary'} className={alone ? '' : 'button-big'} disabled={busy} onClick={() => void start()}>
      {busy ? t('Starting…') : t('Start chat')}
    </Button>
  )
}

/** A chat that has not started: who is there, who wants to join, and the button to start it. */
export function LobbyScreen({ room }: { room: Room }) {
  const title = useChatTitle(room.chat)
  const session = useSession()
  const node = useStore((state) => state.node)
  const { chat } = room
  const names = useNames(chat)
  const me = ownDevice(chat, node)
  const founder = chat.members.find((member) => member.device === chat.founder || member.role === 'founder')
  const mine = founder?.device === me
  const persons = people(chat, me)
  const alone = persons.length === 1
  const knows = useKnowsPresence()
  const here = persons.filter((person) => person.devices.some((member) => member.online && member.leaving !== true)).length
  return (
    <main className="lobby" data-region tabIndex={-1}>
      <header className="bar">
        <IconButton label={t('All chats')} icon="back" className="only-narrow" onClick={() => session.select(null)} />
        <div className="bar-words">
          <h1 className="bar-title"><bdi>{title}</bdi></h1>
          <p className="bar-sub">{t('Not started yet')}</p>
        </div>
        <ChatMenu chat={chat} />
      </header>
      <Banners chat={chat} />
      <div className="lobby-body">
        <Knocks chat={chat} />
        <section className="card lobby-here" aria-labelledby="here">
          <h2 id="here">{alone ? t('Just you so far') : knows ? t('{n} online', { n: here }) : t('Not connected')}</h2>
          <ul className="guests">
            <PersonCards chat={chat} me={me}>
              {persons.map(({ account, primary, you }) => <Guest key={account} member={primary} name={names.get(primary.device) ?? ''} you={you} />)}
            </PersonCards>
          </ul>
          <StartPart
            chat={chat}
            founder={names.get(founder?.device ?? '') ?? t('an admin')}
            here={founder?.online ?? false}
            gone={founder === undefined || founder.leaving === true}
            mine={mine}
            alone={alone}
          />
        </section>
        <section className="card" aria-labelledby="bring">
          <h2 id="bring">{t('Invite people')}</h2>
          <InviteCard key={chat.id} chat={chat} primary={alone} />
        </section>
        <details className="connection">
          <summary><Icon name="chevron" /> {t('Connection')}</summary>
          <Measured chat={chat} />
        </details>
      </div>
    </main>
  )
}
