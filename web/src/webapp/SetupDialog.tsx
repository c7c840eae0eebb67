/** What follows when somebody opens a server's setup link: a new chat on it, or the server for a chat that exists. */
import { useCallback, useEffect, useRef, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat, Server } from '../api/types'
import { hostOf, serverTrust } from '../server/trust'
import { useSession, useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import { canAddServer } from '../state/rights'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { shared } from '../ui/shared'
import { t, tRich } from '../words/words'

interface Setup {
  link: string
  /** Of the chat that the user has agreed already to start at the server of this page. */
  title: string | null
}

export const openedSetup = shared<Setup | null>(null)

const close = () => openedSetup.set(null)

/** A chat that exists, or the title of a new one. */
type Target = { id: string } | { title: string }

const isCurrentGroup = (chat: Chat) => chat.notes !== true && chat.untitled !== true && chat.successor === undefined

function Targets({ server, onChoose }: { server: Server; onChoose: (target: Target) => void }) {
  const [title, setTitle] = useState('')
  const rooms = useStore((state) => state.rooms)
  const chats = Object.values(rooms).map(({ chat }) => chat).filter((chat) => isCurrentGroup(chat) && canAddServer(chat, chat.me, server.origin))
  const start = () => onChoose({ title: title.trim() })
  return (
    <Form className="stack server-words" isIncomplete={title.trim() === ''} onSubmit={start}>
      <p className="hint">{tRich('Server at {host}', { host: <bdi>{hostOf(server)}</bdi> })}. {serverTrust(server)}</p>
      {chats.map((chat) => <Button key={chat.id} onClick={() => onChoose(chat)}>{t('Use it for “{title}”', { title: chatTitle(rooms, chat) })}</Button>)}
      <Field label={t('Chat name')} value={title} onChange={setTitle} autoComplete="off" />
      <Submit look="plain">{t('Start a new chat there')}</Submit>
    </Form>
  )
}

export function SetupDialog({ link, title }: Setup) {
  const session = useSession()
  const [server, setServer] = useState<Server | null>(null)
  const { problem, busy, run } = useRequest()
  const add = useCallback(async (target: Target) => {
    const { id } = 'id' in target ? target : await session.api.createChat(target.title, [], false, true)
    await session.api.addServer(id, link)
    await session.refetch()
    session.select(id)
    close()
  }, [session, link])
  const begin = useCallback(async () => {
    const found = await session.api.checkSetupLink(link)
    setServer(found)
    if (title !== null && found.origin === location.origin) await add({ title })
  }, [session, link, title, add])
  const hasBegun = useRef(false)
  useEffect(() => {
    if (!hasBegun.current) void run(begin)
    hasBegun.current = true
  }, [run, begin])
  return (
    <Dialog open onClose={close} title={t('Set up your server')}>
      {busy && <p role="status" className="hint">{t('Checking the server…')}</p>}
      <ProblemText problem={problem} />
      {!busy && server !== null && <Targets server={server} onChoose={(target) => void run(() => add(target))} />}
      {server === null && problem?.code === 'unreachable' && <Button onClick={() => void run(begin)}>{t('Try again')}</Button>}
    </Dialog>
  )
}

export function OpenedSetup() {
  const setup = openedSetup.useValue()
  return setup === null ? null : <SetupDialog key={setup.link} link={setup.link} title={setup.title} />
}
